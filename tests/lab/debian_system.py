"""A real Debian system in a directory, made by mmdebstrap. Needs root."""
import fcntl
import subprocess

from checks import check

PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"


def archive(suite, kept, included, options=()):
    """The system with the packages `included`, which stays in the directory `kept` for the next time. `options` are mmdebstrap's."""
    return make_once(kept / (suite + ".tar"), suite, included, options)


def directory(suite, kept, included):
    """The same unpacked, for those who change nothing in it."""
    return make_once(kept / suite, suite, included)


def make_once(path, suite, included, options=()):
    """mmdebstrap tells an archive from a directory by the name's ending. Another lab that comes meanwhile waits."""
    path.parent.mkdir(parents=True, exist_ok=True)
    with open(path.parent / (suite + ".lock"), "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not path.exists():
            new = path.with_name("new-" + path.name)
            subprocess.run(["rm", "-rf", "--one-file-system", str(new)], check=True)
            # With mounts of its own: killed, it leaves none in the chroot.
            subprocess.run(["unshare", "--mount", "mmdebstrap", "--quiet", "--mode=root", "--variant=apt", "--include=" + included,
                            *host_apt_options(), *options, suite, str(new)], check=True)
            new.rename(path)
    return path


def host_apt_options():
    """mmdebstrap ignores this machine's apt configuration, which says whether its mirror may be a snapshot with expired lists."""
    dump = subprocess.run(["apt-config", "dump", "Acquire::Check-Valid-Until"], capture_output=True, text=True, check=True)
    return ["--aptopt=" + line for line in dump.stdout.splitlines()]


class System:
    """A Debian system of its own for one run."""

    def __init__(self, suite, top, kept, included):
        self.root = top / "root"
        self.root.mkdir()
        subprocess.run(["tar", "-C", str(self.root), "-xpf", str(archive(suite, kept, included))], check=True)

    def path(self, name):
        return self.root / name.lstrip("/")

    def argv(self, user, *command):
        return ["chroot", *(["--userspec=%s:" % user] if user else []), str(self.root), "/usr/bin/env", "-i", "PATH=" + PATH,
                "HOME=/tmp", "LC_ALL=C.UTF-8", "DEBIAN_FRONTEND=noninteractive", *command]

    def run(self, *command, user=None, timeout=300):
        """Whatever the command starts ends with it."""
        alone = ["unshare", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc=%s/proc" % self.root]
        done = subprocess.run([*alone, *self.argv(user, *command)], capture_output=True, text=True, timeout=timeout, cwd="/")
        return done.returncode, done.stdout, done.stderr

    def works(self, *command, **how):
        code, out, err = self.run(*command, **how)
        check(" ".join(command), code == 0, out + err)
        return out
