"""Runs the tests with one mutant awake, the quick ones first, until one notices.

A mutant may loop for ever or eat all memory: each run has a limit of processor time (a busy machine does not shorten it), of time and of memory.
A run that a limit ended was noticed by it: the same tests end without a mutant in a quarter of it.
"""

import collections
import os
import re
import resource
import signal
import subprocess
import threading
import time

# Name, test programs (by package or target) and their arguments. Slow stages only get the mutants that nothing else noticed.
STAGES = [
    ("units of the planner", ["pitlane-planner"], []),
    ("units", ["pitlane-model", "pitlane-decide"], []),
    ("stories", ["stories"], []),
    ("other simulations", ["all"], ["stories::", "--skip", "stories::crash::"]),
    ("front ends and loop", ["pitlane-cli", "pitlane-web", "pitlane-reconcile", "pitlane-config", "pitlane-sim", "pitlane"],
     ["--include-ignored"]),
    ("crashes", ["all"], ["stories::crash::"]),
]
STORIES = 2
QUICK, SLOW = range(3), range(3, 6)
MEMORY_MAX = 6 << 30
LOG_MAX = 1 << 20


def list_story_names(tree):
    root = os.path.join(tree, "tests", "stories")
    names = sorted(file.removesuffix(".story") for _, _, files in os.walk(root) for file in files if file.endswith(".story"))
    if not names:
        raise SystemExit(f"there are no stories in {root}")
    return names


class Trial:
    def __init__(self, programs, tree, scratch):
        self.programs, self.tree, self.scratch, self.limits = programs, tree, scratch, {}
        self.stories = list_story_names(tree)
        # Which stories noticed what: those that noticed something near it are asked first. That changes no answer, only how soon it is found.
        self.fame, self.lock = collections.Counter(), threading.Lock()

    def baseline(self, stage):
        """Without a mutant everything passes, and so long it takes. Anything else, and no mutant's death would mean anything."""
        name = STAGES[stage][0]
        began, before = time.monotonic(), resource.getrusage(resource.RUSAGE_CHILDREN)
        code, log = self.run_stage(0, stage, 3600)
        if code != 0 or not re.search(r"test result: ok\. [1-9]", log):
            raise SystemExit(f"mutants: without any mutant, {name} fail:\n{log[-4000:]}")
        after = resource.getrusage(resource.RUSAGE_CHILDREN)
        spent = after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime
        print(f"mutants: {name}: {spent:.0f} s of processor time, {time.monotonic() - began:.0f} s", flush=True)
        return int(spent * 4) + 10

    def noticed(self, number, file, stages):
        """Who noticed this mutant (stage, by which test or how it ended), or None."""
        for stage in stages:
            name = STAGES[stage][0]
            # The planner uses nothing of the rest, so its units have nothing to say about the rest.
            if stage == 0 and not file.startswith("src/planner/"):
                continue
            asked = self.by_fame(file) if stage == STORIES else [None]
            for story in asked:
                code, log = self.run_stage(number, stage, self.limits[stage], story)
                if code == 0:
                    continue
                self.remember(file, story)
                if code in (None, -signal.SIGXCPU):
                    return name, "does not end"
                failed = re.search(r"^    (\S+)$", log.split("failures:")[-1], re.MULTILINE)
                return name, story or (failed.group(1) if failed else f"ended with {code}")
        return None

    def remember(self, file, story):
        """A story noticed a change in this file."""
        with self.lock:
            self.fame.update([(file, story), (os.path.dirname(file), story), story])

    def by_fame(self, file):
        with self.lock:
            fame = {story: (self.fame[file, story], self.fame[os.path.dirname(file), story], self.fame[story]) for story in self.stories}
        return sorted(self.stories, key=lambda story: fame[story], reverse=True)

    def run_stage(self, number, stage, limit, story=None):
        """Runs the stage's programs until one fails. Returns its exit code (None: cut off) and the output so far."""
        _, programs, arguments = STAGES[stage]
        output = ""
        for program in programs:
            code, text = self.run(number, program, arguments, limit, story)
            output += text
            if code != 0:
                return code, output
        return 0, output

    def run(self, number, program, tests, limit, story):
        """Exit code (None: cut off) and output."""
        # Chance would be a mutant of its own: the properties try the same cases each time.
        environment = dict(os.environ, PITLANE_MUTANT=str(number), TMPDIR=self.scratch,
                           PROPTEST_RNG_SEED="1", PROPTEST_DISABLE_FAILURE_PERSISTENCE="1")
        if story:
            environment["STORY"] = story
        path = os.path.join(self.scratch, f"log-{number}")
        # Cargo runs a test in its package's directory.
        directory = os.path.join(self.tree, "src", program.removeprefix("pitlane-")) if program.startswith("pitlane-") else self.tree
        with open(path, "wb") as log:
            child = subprocess.Popen(
                [self.programs[program], "--test-threads=1", *tests], cwd=directory, env=environment,
                stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                preexec_fn=lambda: self.confine(limit),  # noqa: PLW1509 (it only sets limits, and takes no lock)
            )
            try:
                code = child.wait(limit * 30)
            except subprocess.TimeoutExpired:
                child.kill()
                child.wait()
                code = None
        with open(path, "rb") as log:
            text = log.read(LOG_MAX).decode(errors="replace")
        os.remove(path)
        return code, text

    @staticmethod
    def confine(limit):
        resource.setrlimit(resource.RLIMIT_CPU, (limit, limit + 5))
        resource.setrlimit(resource.RLIMIT_AS, (MEMORY_MAX, MEMORY_MAX))
        # A mutant that writes for ever fills no disk.
        resource.setrlimit(resource.RLIMIT_FSIZE, (1 << 28, 1 << 28))
        resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
        os.nice(10)
