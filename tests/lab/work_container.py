"""A Debian system that boots its own systemd and sshd, and a repository for it.

A reboot inside cannot reach this machine: the container has its own processes, root directory, /dev and network, its /proc/sys and /sys
are read-only, and it lacks CAP_SYS_BOOT. Its systemd just ends. `boot` checks this before any request is sent.
"""
import email.utils
import hashlib
import http.server
import os
import pathlib
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
import uuid

import debian_system
import labkit
from work_node import EMPTIED_MEMBER, SCRIPT, Node

INCLUDED = "adduser,perl,procps,systemd,systemd-sysv,dbus,openssh-server,molly-guard,iproute2,openvswitch-switch"
KEPT = labkit.cache_directory("work-test", INCLUDED)
CAP_SYS_BOOT = 22
BOOT = """
mount --rbind root root
cd root
mount -t proc proc proc
mount --bind -o ro proc/sys proc/sys
[ ! -e proc/sysrq-trigger ] || mount --bind -o ro proc/sysrq-trigger proc/sysrq-trigger
mount --bind ../boot_id proc/sys/kernel/random/boot_id
mount --bind ../osrelease proc/sys/kernel/osrelease
mount -t sysfs -o ro sysfs sys
mount -t cgroup2 cgroup2 sys/fs/cgroup
mount -t tmpfs -o mode=755 tmpfs run
mount -t tmpfs -o mode=755 tmpfs dev
cp -a /dev/null /dev/zero /dev/random /dev/urandom /dev/tty dev
mkdir dev/net
mknod dev/net/tun c 10 200
pivot_root . mnt
/usr/bin/umount -l /mnt
exec env -i container=work-test setpriv --bounding-set=-sys_boot,-sys_module,-sys_rawio,-sys_time,-syslog,-mknod /lib/systemd/systemd
"""


def call(*command):
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True, timeout=300).stdout


def isolated(command):
    """Runs the command with processes, mounts, a network and a cgroup of its own, and gives it a directory. Nothing outlives it."""
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    ours = pathlib.Path("/proc/self/cgroup").read_text().split("0::")[-1].strip()
    cgroup = tempfile.mkdtemp(prefix="work-test-", dir=call("findmnt", "-nft", "cgroup2", "-o", "TARGET").strip() + ours)
    with tempfile.TemporaryDirectory(prefix="work-test-") as top:
        try:
            return subprocess.run(["unshare", "--mount", "--net", "--pid", "--kill-child", "--mount-proc", *command, top],
                                  env={**os.environ, "WORK_TEST_CGROUP": cgroup}).returncode
        finally:
            labkit.wait_for("the container's end", 30, lambda: "populated 0" in pathlib.Path(cgroup, "cgroup.events").read_text())
            call("find", cgroup, "-type", "d", "-delete")


class Container(debian_system.System, Node):
    def __init__(self, suite, top):
        if os.getpid() != 1:
            raise labkit.Trouble("a container is made only inside of isolated()")
        self.top, self.process, self.pid = top, None, None
        top.mkdir()
        call("ip", "link", "set", "lo", "up")
        call("mount", "-t", "tmpfs", "-o", "size=800m", "tmpfs", top)
        super().__init__(suite, top, KEPT, INCLUDED)
        call("mount", "-t", "tmpfs", "-o", "size=100m", "tmpfs", self.path("boot"))
        call("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", top / "key")
        (top / "known_hosts").write_text("127.0.0.1 " + self.path("etc/ssh/ssh_host_ed25519_key.pub").read_text())
        self.ssh = ["ssh", "-F", "none", "-T", "-i", top / "key", "-o", "UserKnownHostsFile=%s/known_hosts" % top, "-o", "BatchMode=yes",
                    "-o", "IdentitiesOnly=yes", "-o", "KexAlgorithms=curve25519-sha256", "root@127.0.0.1"]
        self.write({**EMPTIED_MEMBER, "etc/hostname": "pve1\n", "usr/local/sbin/pitlane-work": SCRIPT,
                    "root/.ssh/authorized_keys": 'restrict,command="/usr/local/sbin/pitlane-work" ' + (top / "key.pub").read_text(),
                    "etc/molly-guard/rc": "ALWAYS_QUERY_HOSTNAME=true\n"})
        for unit in ("timers.target", "getty.target", "openvswitch-switch.service", "systemd-binfmt.service",
                     "proc-sys-fs-binfmt_misc.automount", "dev-hugepages.mount",
                     "sys-kernel-debug.mount", "sys-kernel-tracing.mount", "sys-kernel-config.mount", "sys-fs-fuse-connections.mount"):
            self.path("etc/systemd/system/" + unit).symlink_to("/dev/null")

    def boot(self, kernel):
        """The kernel is this machine's; the container only reads another name, boot id and uptime."""
        labkit.put(self.top / "boot_id", "%s\n" % uuid.uuid4())
        labkit.put(self.top / "osrelease", kernel + "\n")
        self.process = subprocess.Popen(
            ["sh", "-ec", 'echo 0 >"$0/cgroup.procs"; exec "$@"', tempfile.mkdtemp(dir=os.environ["WORK_TEST_CGROUP"]),
             "unshare", "--mount", "--pid", "--uts", "--ipc", "--cgroup", "--kill-child", "--time",
             "--boottime=-%d" % time.clock_gettime(time.CLOCK_BOOTTIME), "sh", "-ec", BOOT],
            cwd=self.top, stdin=subprocess.DEVNULL, start_new_session=True)
        self.pid = labkit.wait_for("systemd", 60, lambda: int(call("pgrep", "-x", "-P", str(self.process.pid), "systemd")))
        init = pathlib.Path("/proc/%d" % self.pid)
        may_boot = int((init / "status").read_text().split("CapBnd:")[1].split()[0], 16) >> CAP_SYS_BOOT & 1
        if may_boot or (init / "ns/pid").samefile("/proc/self/ns/pid") or not (init / "root").samefile(self.root):
            raise labkit.Trouble("the container is not apart from this machine")
        labkit.wait_for("sshd", 120, lambda: self.ask("ready").returncode == 2)

    def cut_power(self):
        self.process.kill()  # unshare takes systemd with it
        self.process.wait()
        labkit.wait_for("the container's end", 60, lambda: labkit.start_time(self.pid) is None)

    def shell(self, commands):
        """What root types on the node."""
        inside = ["nsenter", "--all", "--target", str(self.pid), "env", "-i", "PATH=" + debian_system.PATH]
        return subprocess.run([*inside, "sh", "-ec", commands], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=300)

    def must(self, commands):
        done = self.shell(commands)
        if done.returncode:
            raise labkit.Trouble("%s: %s" % (commands, done.stdout + done.stderr))
        return done.stdout

    def ask(self, request):
        return subprocess.run([*self.ssh, request], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60)


def container_guest():
    guest = socket.socket(socket.AF_UNIX)
    guest.bind("\0/var/lib/lxc/101/command")
    return guest


class Repository:
    """Real packages with signed lists behind a web server. It answers with `error` if that is set, and waits while `open` is cleared."""

    def __init__(self, suite, top, origin="Origin: Proxmox"):
        self.origin = origin
        self.suite, self.top, self.records, self.error, self.open = suite, top, {}, None, threading.Event()
        self.date = int(time.time()) - 30 * 86400
        self.asked = threading.Event()
        self.open.set()
        top.mkdir()
        self.gpg = ["gpg", "--homedir", tempfile.mkdtemp(dir=top.parent), "--quiet", "--batch", "--yes", "--armor", "--passphrase", ""]
        call(*self.gpg, "--quick-generate-key", "work-test", "ed25519")
        self.key = call(*self.gpg, "--export")
        repository = self

        class Handler(http.server.SimpleHTTPRequestHandler):
            def do_GET(self):
                repository.asked.set()
                repository.open.wait()
                return self.send_error(repository.error) if repository.error else super().do_GET()

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), lambda *given: Handler(*given, directory=top))
        self.source = "http://127.0.0.1:%d %s main" % (self.server.server_port, suite)
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def add(self, name, version, fields="", files=None):
        tree, package = self.top / (name + version), self.top / ("%s_%s.deb" % (name, version.split(":")[-1]))
        control = "Package: %s\nVersion: %s\nArchitecture: all\nMaintainer: test\nDescription: test\n%s" % (name, version, fields)
        for path, text in {"DEBIAN/control": control, **(files or {})}.items():
            labkit.put(tree / path, text, 0o755 if text.startswith("#!") else 0o644)
        call("dpkg-deb", "-Znone", "--build", tree, package)
        data = package.read_bytes()
        self.records[name] = "%sFilename: %s\nSize: %d\nSHA256: %s\n" % (control, package.name, len(data), hashlib.sha256(data).hexdigest())
        self.publish()

    def publish(self):
        self.date += 60
        index, name = "\n".join(self.records.values()).encode(), "main/binary-all/Packages"
        release = "%s\nCodename: %s\nDate: %s\nArchitectures: all\nComponents: main\nSHA256:\n %s %d %s\n" % (
            self.origin, self.suite, email.utils.formatdate(self.date, usegmt=True), hashlib.sha256(index).hexdigest(), len(index), name)
        directory = self.top / "dists" / self.suite
        labkit.put(directory / name, index)
        labkit.put(directory / "Release", release)
        call(*self.gpg, "--output", directory / "InRelease", "--clearsign", directory / "Release")
        for path in (name, "Release", "InRelease"):
            os.utime(directory / path, (self.date, self.date))
