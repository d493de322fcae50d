"""A real Debian system in a directory, made by mmdebstrap. Needs root."""
import subprocess

from checks import check

PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"


def archive(suite, kept, included):
    """The system with the packages `included`, which stays in the directory `kept` for the next time."""
    path = kept / (suite + ".tar")
    if not path.exists():
        kept.mkdir(parents=True, exist_ok=True)
        new = kept / (suite + ".new.tar")
        # With mounts of its own: killed, it leaves none in the chroot.
        subprocess.run(["unshare", "--mount", "mmdebstrap", "--quiet", "--mode=root", "--variant=apt", "--include=" + included, suite,
                        str(new)], check=True)
        new.rename(path)
    return path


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
