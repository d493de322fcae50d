"""Counts the checks of a test, and prints the closing line that tests/run reads."""
import sys

checked, failed = 0, 0


def check(what, good, said=""):
    global checked, failed
    checked += 1
    if not good:
        failed += 1
        print("FAILED %s\n%s" % (what, str(said)[-3000:]), flush=True)


def finish(name):
    print("%s: %d passed, %d failed" % (name, checked - failed, failed))
    sys.exit(1 if failed else 0)
