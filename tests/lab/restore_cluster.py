"""A cluster of three nodes in a temporary directory, for restore-test. Each node has a root of its own, and all share etc/pve."""
import fcntl
import itertools
import json
import os
import pathlib
import shutil
import subprocess
import sys

import labkit
from checks import check

HERE = pathlib.Path(__file__).resolve().parent
SCRIPT = HERE.parents[1] / "src/adapters/helper/pitlane-restore"
NODES = ("pve1", "pve2", "pve3")
UUID = "6f1c2a9e-0d4b-4c58-9a57-0123456789ab"
VM = "agent: 1\nname: web\nnet0: virtio=BC:24:11:00:00:01,bridge=vmbr0\nonboot: 1\nscsi0: local:vm-101-disk-0,size=1G\nsmbios1: uuid=%s\n" % UUID
CONTAINER = "hostname: db\nnet0: name=eth0,bridge=vmbr0,hwaddr=BC:24:11:00:00:02\nonboot: 1\nrootfs: local:subvol-101-disk-0,size=1G\n"
CONFIGS = {"qemu": VM, "lxc": CONTAINER}
STORAGES = "".join("dir: %s\n\tcontent images,rootdir\n\n" % name for name in ("local", "scratch", "shared")) + "dir: backups\n\tcontent backup\n"
# The unit is a session of its own, so that a test can kill all its processes, as systemd would.
SYSTEMD_RUN = """#!/bin/sh
while [ "${1#-}" != "$1" ]; do shift; done
KILL_AT=$KILL_UNIT_AT setsid "$@" </dev/null >/dev/null 2>&1 &
echo $! >"$PITLANE_RESTORE_ROOT/unit.pid"
"""
# Every change that the script makes is a rename, an unlink or a command. This module kills it before the KILL_AT-th.
KILL_MODULE = """package KillAt;
my $left = $ENV{KILL_AT} || 0;
sub count { return if --$left; open my $note, '>', "$ENV{PITLANE_RESTORE_ROOT}/killed"; kill KILL => $$ }
*CORE::GLOBAL::rename = sub { count(); CORE::rename $_[0], $_[1] };
*CORE::GLOBAL::unlink = sub { count(); CORE::unlink @_ };
*CORE::GLOBAL::fork = sub { count(); CORE::fork };
1;
"""


def step(name, **fields):
    return {"step": name, **fields}


def find_backup(**fields):
    return step("find-backup", **{"storage": "backups", "volume": None, "identifiers": [], "not_before": None, **fields})


class Cluster:
    """pve1 has guest 101, of the kind given to `reset`. Jobs run on pve2 unless they say otherwise."""

    def __init__(self, top, name):
        self.top, self.name, self.ids = top, name, itertools.count(1)
        self.reset()

    def reset(self, kind="qemu", config=None, offline=()):
        shutil.rmtree(self.top, ignore_errors=True)
        self.kind, self.folder = kind, "lxc" if kind == "lxc" else "qemu-server"
        for node in NODES:
            self.write(node + "/proc/sys/kernel/hostname", node + ".example.com\n")
            self.write(node + "/proc/meminfo", "MemAvailable: %d kB\n" % (16 << 20))
            (self.top / node / "etc").mkdir()
            (self.top / node / "etc/pve").symlink_to(self.top / "pve")
            for folder in ("qemu-server", "lxc"):
                (self.top / "pve/nodes" / node / folder).mkdir(parents=True)
        labkit.put(self.top / "bin/systemd-run", SYSTEMD_RUN, 0o755)
        # A shell reads these, so a thread that forks while they are written cannot make them "text file busy".
        for program in ("hostname", "qm", "qmrestore", "pct", "pvesh", "pvesm", "pvesr", "zfs"):
            labkit.put(self.top / "bin" / program, '#!/bin/sh\nexec %s -S %s %s "$@"\n' % (sys.executable, HERE / "restore_proxmox.py", program), 0o755)
        self.write("bin/KillAt.pm", KILL_MODULE)
        self.write("pve/storage.cfg", STORAGES)
        self.set_members(offline)
        self.write(self.config_path("pve1"), config or CONFIGS[kind])
        self.write("volumes/pve1/local:%s-101-disk-0" % ("subvol" if kind == "lxc" else "vm"), "data")
        self.backup = self.add_backup(config or CONFIGS[kind], day=10)

    def set_members(self, offline=(), quorate=1):
        nodes = {node: {"online": int(node not in offline)} for node in NODES}
        self.write("pve/.members", json.dumps({"cluster": {"quorate": quorate}, "nodelist": nodes}))

    def add_backup(self, config, day, **fields):
        name = "vzdump-%s-101-2026_08_%02d-00_00_00.%s" % (self.kind, day, "tar" if self.kind == "lxc" else "vma")
        row = {"volid": "backups:backup/" + name, "ctime": 1785542400 + (day - 1) * 86400, "size": 4096, "subtype": self.kind, "vmid": 101, **fields}
        self.write("backups/" + name, json.dumps({"row": row, "config": config}))
        return row["volid"]

    def config_path(self, node, guest=101):
        return "pve/nodes/%s/%s/%d.conf" % (node, self.folder, guest)

    def write(self, path, text=""):
        labkit.put(self.top / path, text)

    def read(self, path):
        return (self.top / path).read_text() if (self.top / path).exists() else None

    def remove(self, path):
        (self.top / path).unlink()

    def guest_files(self):
        """Everything that a restore test must leave as it was."""
        return {str(path.relative_to(self.top)): path.read_text() for folder in ("pve", "volumes", "running")
                for path in (self.top / folder).rglob("*") if path.is_file() and ".tmp." not in path.name}

    def calls(self, beginning):
        return [line for line in (self.read("calls") or "").splitlines() if line.startswith(beginning)]

    def check(self, what, good, said=""):
        check("%s: %s" % (self.name, what), good, said)

    def ask(self, request, text="", node="pve2", options=(), **variables):
        environment = {"PATH": "%s:%s" % (self.top / "bin", os.environ["PATH"]), "PITLANE_RESTORE_ROOT": str(self.top / node),
                       "SSH_ORIGINAL_COMMAND": request, "PERL5OPT": "-I%s -MKillAt" % (self.top / "bin"), **variables}
        return subprocess.run([SCRIPT, *options], input=text, env=environment, capture_output=True, text=True, check=False)

    def paste(self, block, node="pve2"):
        environment = {"PATH": "%s:%s" % (self.top / "bin", os.environ["PATH"]), "PITLANE_RESTORE_ROOT": str(self.top / node), "TIMEFORMAT": ""}
        commands = block.replace("/etc/pve", str(self.top / "pve"))
        done = subprocess.run(["bash", "-c", commands], stdin=subprocess.DEVNULL, env=environment, capture_output=True, text=True, check=False)
        self.check("Proxmox is not misused", self.read("violations") is None, self.read("violations"))
        return done

    def look(self, node="pve2"):
        done = self.ask("restore-look", node=node)
        if done.returncode or done.stderr:
            raise labkit.Trouble("restore-look: %s" % done)
        return json.loads(done.stdout)

    def job(self, steps, **fields):
        return {"id": "job-%d" % next(self.ids), "node": "pve2", "guest": 101, "kind": self.kind, "copy": None, "steps": steps, **fields}

    def begin(self, job, **how):
        done = self.ask("restore-begin", json.dumps(job, ensure_ascii=False), node=job["node"], **how)
        if done.returncode or done.stderr:
            raise labkit.Trouble("restore-begin %s: %s" % (job, done))
        return job

    def result(self, job):
        directory = os.open(self.top / job["node"] / "var/lib/pitlane-restore/jobs" / job["id"], os.O_RDONLY)
        fcntl.flock(directory, fcntl.LOCK_SH)
        os.close(directory)
        status = self.look(job["node"])["jobs"][job["id"]]
        self.check("Perl does not warn", not any(".pm line" in line for line in status["lines"]), status)
        self.check("Proxmox is not misused", self.read("violations") is None, self.read("violations"))
        return status

    def succeeds(self, steps, **fields):
        status = self.result(self.begin(self.job(steps, **fields)))
        self.check("succeeds: %s" % steps, (status["state"], status["steps_done"]) == ("succeeded", len(steps)), status)
        return status

    def refuses(self, cause, words, steps, options=(), **fields):
        """The job must also leave guests and volumes as they were."""
        before = self.guest_files()
        status = self.result(self.begin(self.job(steps, **fields), options=options))
        self.check("%s, %s: %s" % (cause, words, steps), status["refusal"] == cause and words in status["reason"], status)
        self.check("nothing changes: %s" % steps, self.guest_files() == before, self.guest_files())
        return status

    def wait_for_file(self, path):
        labkit.wait_for(path, 60, (self.top / path).exists)

    def kill_unit(self, node="pve2"):
        session = int(self.read(node + "/unit.pid"))
        members = []
        for pid in sorted(int(name) for name in os.listdir("/proc") if name.isdigit()):
            try:
                members += [pid] if os.getsid(pid) == session else []
            except ProcessLookupError:
                continue
        for pid in sorted(members, key=lambda pid: pid != session):
            os.kill(pid, 9)
