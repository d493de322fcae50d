"""pitlane-work behind a real sshd, with real apt, dpkg, systemd and molly-guard. The tests follow each other on one node."""
import concurrent.futures
import json
import os
import subprocess

import labkit
import work_real_routine
from checks import check
from work_container import Container, Repository, call, container_guest
from work_node import NEW, OLD

HOLD = "touch /run/reached; while [ -e /run/hold ]; do sleep 0.1; done"
OLD_KERNEL, NEW_KERNEL = ("proxmox-kernel-%s-signed" % release for release in (OLD, NEW))


class Member(Container):
    def __init__(self, suite, top, recordings):
        super().__init__(suite, top)
        self.recordings, self.repository = recordings, Repository(suite, top / "repository")
        self.write({"etc/apt/sources.list": "deb [signed-by=/key.asc] %s\n" % self.repository.source, "key.asc": self.repository.key})
        self.boot(OLD)
        call("sh", "-ec", "ip link add vmbr0 up type bridge; ip link add nic0 up master vmbr0 type veth peer switch; ip link set switch up")
        call("ip", "address", "add", "192.0.2.11/24", "dev", "vmbr0")  # with no address but loopback, apt uses no IPv4
        self.repository.add(OLD_KERNEL, "7.0.9-1", files={"boot/vmlinuz-" + OLD: "old"})
        self.repository.add("proxmox-ve", "9.2.0", "Depends: %s\n" % OLD_KERNEL)
        self.offer("9.2.10")
        self.must("apt-get install -y proxmox-ve pve-manager")

    def offer(self, version, postinst="true", fields=""):
        configuration = {"etc/%s.conf" % name: version for name in ("changed", "deleted", "untouched")}
        self.repository.add("pve-manager", version, fields, {
            **configuration, "DEBIAN/conffiles": "".join("/%s\n" % name for name in configuration),
            "DEBIAN/postinst": "#!/bin/sh\necho %s >>/runs\n%s\n" % (version, postinst)})
        self.must("apt-get update")

    def runs(self, word):
        return self.path("runs").read_text().split().count(word)

    def hold(self):
        self.must("rm -f /run/reached; touch /run/hold")

    def reached(self):
        labkit.wait_for("the place where it is held", 60, lambda: self.shell("test -e /run/reached").returncode == 0)

    def ends(self, name, code, words="", state="ended"):
        shown = labkit.wait_for("the end of " + name, 120, lambda: (work := self.answer("work-show " + name))["state"] != "runs" and work)
        check("%s is %s with %s" % (name, state, code), (shown["state"], shown["code"]) == (state, code) and words in str(shown), shown)
        return shown

    def record(self, name, look):
        if self.recordings:
            labkit.put(self.recordings / (name + ".json"), json.dumps(look, indent=1) + "\n")


def bridges(node):
    node.must("ip link add vmbr1 up type bridge; ip link add fwbr101i0 up type bridge;"
              "ip link add fwpr101p0 up master vmbr1 type veth peer fwln101i0; ip link set fwln101i0 up master fwbr101i0;"
              "ip link add veth101i1 up master vmbr0 type veth peer guest; ip link set guest up")
    node.sees("guests add no bridge", bridges=["vmbr0"])
    node.must("ip link set switch down")
    node.sees("a guest is no uplink", bridges=[])
    node.must("ip link set switch up; for link in vmbr1 fwbr101i0 fwpr101p0 veth101i1; do ip link del $link; done")


def open_vswitch(node):
    """In user space: the container may load no module."""
    node.must("systemctl start ovsdb-server; systemd-run --unit=switch ovs-vswitchd")
    for bridge, port in (("vmbr2", "nic2"), ("vmbr3", "veth101i0")):
        node.must(f"ip link add {port} up type veth peer to-{port}; ip link set to-{port} up;"
                  f"ovs-vsctl add-br {bridge} -- set Bridge {bridge} datapath_type=netdev -- add-port {bridge} {port}"
                  f" -- add-port {bridge} in-{bridge} -- set Interface in-{bridge} type=internal;"
                  f"ip link set {bridge} up; ip link set in-{bridge} up; ovs-vsctl wait-until Interface in-{bridge} link_state=up")
    node.sees("neither a guest nor an internal port is an uplink", bridges=["vmbr0", "vmbr2"])
    node.must("ip link set to-nic2 down; ovs-vsctl wait-until Interface nic2 link_state=down")
    node.sees("Open vSwitch without a cable", bridges=["vmbr0"])
    node.must("ovs-vsctl del-br vmbr2 -- del-br vmbr3; ip link del nic2; ip link del veth101i0; systemctl stop switch ovsdb-server")


def age_of_the_lists(node):
    def age():
        return node.answer("work-look")["lists_age"]

    url, unsigned = node.repository.source.split()[0], "etc/apt/sources.list.d/unsigned.list"
    node.write({unsigned: "deb [trusted=yes] %s flat/\n" % url})
    labkit.put(node.repository.top / "flat/Packages", node.repository.records["proxmox-ve"])
    node.must("apt-get update")
    with node.having({"usr/local/bin/dpkg-query": "#!/bin/sh\nexec sleep 600\n"}):
        done = node.ask("work-look")
        check("a tool that hangs", done.returncode == 4 and "did not answer in time" in done.stderr, done)
    before = age()
    check("the age is not that of the server's files", 8 <= before < 86400, before)
    for node.repository.error in (401, 503):
        node.shell("apt-get update -o Acquire::Retries=0")
        check("an update that fails with %d does not count" % node.repository.error, age() >= before)
    node.repository.error, before = None, age()
    check("an update without news counts", "Hit:" in node.must("apt-get update") and age() < before)
    node.write({unsigned: None})


def refused_upgrades(node):
    node.offer("9.2.11~1", fields="Essential: yes\nConflicts: proxmox-ve\n")
    node.refuses_upgrade("would remove proxmox-ve")
    node.repository.add(NEW_KERNEL, "7.0.14-2", files={"boot/vmlinuz-" + NEW: "new"})
    node.repository.add("intel-microcode", "3.1")
    node.repository.add("proxmox-ve", "9.2.1", "Depends: %s, intel-microcode\n" % NEW_KERNEL)
    node.offer("9.2.11", "env >/environment; systemctl daemon-reexec; systemctl restart ssh; " + HOLD)
    node.must("fallocate -l 70M /boot/filler")
    node.refuses_upgrade("too little space in /boot: 29 MB free")
    node.must("rm /boot/filler; mount -t tmpfs -o size=4k tmpfs /var/cache/apt/archives")
    node.refuses_upgrade("too little space in /var/cache/apt/archives")
    node.must("umount /var/cache/apt/archives")
    node.script("firmware", "true")
    with container_guest():
        node.record("before", node.sees("before the upgrade", guests=[101], next_kernel=OLD, new_microcode=False, works={},
                                        suite=node.repository.suite, repositories=[node.repository.source], repository_problems=[]))
        node.refuses(node.upgrade(), "guests run here: 101")


def trouble_during_the_download(node):
    node.repository.error = 404
    node.answer("work-begin no-download " + node.upgrade())
    node.ends("no-download", 100, "404")
    node.repository.error = None
    node.repository.open.clear()
    node.answer("work-begin guest-arrives " + node.upgrade())
    with container_guest():
        node.repository.open.set()
        node.ends("guest-arrives", 3, "nothing is installed: guests run here: 101")
    node.must("apt-get clean")
    node.repository.asked.clear()
    node.repository.open.clear()
    node.answer("work-begin other-packages " + node.upgrade())
    labkit.wait_for("the download", 60, node.repository.asked.is_set)
    with node.having({"etc/apt/preferences": "Package: proxmox-ve\nPin: version 9.2.1\nPin-Priority: -1\n"}):
        node.repository.open.set()
        node.ends("other-packages", 3, "nothing is installed: the upgrade has another hash")
    check("nothing was installed", node.runs("9.2.11") == 0)


def upgrade_over_a_broken_connection(node):
    node.write({"etc/changed.conf": "ours", "etc/deleted.conf": None})
    before, request = node.answer("work-look"), "work-begin upgrade " + node.upgrade()
    node.hold()
    # The caller is kept from ending, so that there is a connection to break. Then its whole session is killed.
    with node.having({"usr/local/bin/systemd-run": '#!/bin/sh\nps -o sid= $$ >/session\n/usr/bin/systemd-run "$@"\nsleep 600\n'}):
        caller = subprocess.Popen([*node.ssh, request], stdin=subprocess.DEVNULL)
        node.reached()
        caller.kill()
        caller.wait()
        node.must("kill -9 $(ps -o pid= -s $(cat /session))")
    look = node.sees("no simulation while it runs", upgrade=None)
    node.record("running", look)
    check("the unit outlives its caller", look["works"]["upgrade"]["state"] == "runs", look["works"])
    check("the lists cannot change meanwhile", "Could not get lock" in node.shell("apt-get update").stderr)
    node.answer(request)
    node.refuses("reboot", "other work runs: upgrade")
    node.must("rm /run/hold")
    node.ends("upgrade", 0, "Setting up")
    node.answer(request)
    look = node.sees("installed as simulated", packages=before["packages"] | before["upgrade"]["installs"], broken=[], kernel=OLD,
                     next_kernel=NEW, new_microcode=True)
    check("once, and nothing is left", node.runs("9.2.11") == 1 and not look["upgrade"]["installs"], look["upgrade"])
    files = [node.path("etc/%s.conf" % name).read_text() for name in ("changed", "untouched")]
    check("only the changed configuration is kept", files == ["ours", "9.2.11"], files)
    check("a deleted configuration stays deleted", not node.path("etc/deleted.conf").exists())
    environment = set(node.path("environment").read_text().split())
    check("no questions", {"NEEDRESTART_SUSPEND=1", "APT_LISTCHANGES_FRONTEND=none", "DEBIAN_FRONTEND=noninteractive"} <= environment)


def reboot(node):
    check("molly-guard is in place", "molly-guard" in node.must("readlink -f /usr/sbin/reboot"))
    with node.having({"usr/local/bin/systemctl": "#!/bin/sh\necho inhibited\nexit 1\n"}):
        node.answer("work-begin no-reboot reboot")
        node.ends("no-reboot", 1, "inhibited")
    node.answer("work-begin reboot reboot")
    node.process.wait(120)
    node.boot(NEW)
    node.answer("work-begin reboot reboot")
    node.ends("reboot", 0)
    check("no second reboot", node.must("systemctl list-units --all --no-legend 'pitlane-work-*'") == "")
    node.sees("after the reboot", kernel=NEW, next_kernel=NEW, new_microcode=False)


def failed_upgrade(node):
    node.offer("9.2.12", "[ -e /mended ]")
    node.answer("work-begin fails " + node.upgrade())
    node.ends("fails", 100, "error processing package pve-manager")
    node.record("failed", node.sees("half installed", broken=["pve-manager"]))
    node.refuses_upgrade("dpkg is broken")
    node.refuses("reboot", "dpkg is broken")
    node.must("touch /mended; dpkg --configure -a")


def power_cut(node):
    node.offer("9.2.13", HOLD)
    node.hold()
    request = "work-begin cut " + node.upgrade()
    node.answer(request)
    node.reached()
    node.cut_power()
    node.boot(NEW)
    node.answer(request)
    node.ends("cut", None, "Setting up", state="lost")
    node.sees("an interrupted dpkg", broken=["dpkg", "pve-manager"])
    check("not run again", node.runs("9.2.13") == 1)
    node.must("dpkg --configure -a")


def scripts(node):
    work = node.script("loud", r"seq 100000; printf '%09999d\n'; printf 'ä \377 \033[1m https://me:secret@host/' >&2; exit 7")
    with node.having({"usr/local/bin/systemd-run": '#!/bin/sh\necho false >/etc/pitlane-work/scripts/loud\n/usr/bin/systemd-run "$@"\n'}):
        node.answer("work-begin changed-after-the-check " + work)
    lines = node.ends("changed-after-the-check", 7)["lines"]
    check("20 short and clean lines", lines[17:] == ["100000", "0" * 400, "ä \ufffd  [1m https://host/"], lines)
    work = node.script("theirs", "true")
    os.chown(node.path("etc/pitlane-work/scripts/theirs"), 1000, 0)
    node.refuses(work, "theirs is not root's alone")
    node.answer("work-begin full-disk " + node.script("fill", "cat /dev/zero >/filler; exit 5"))
    node.ends("full-disk", 5)
    node.must("rm /filler")
    check("requests are in the journal", "refused: " in node.must("journalctl -t pitlane-work"))


def callers_at_once(node):
    for word, names, codes in (("same", "aaaa", [0, 0, 0, 0]), ("different", "bcde", [0, 3, 3, 3])):
        work = node.script("count", "echo %s >>/runs; %s" % (word, HOLD))
        node.hold()
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            found = [done.returncode for done in pool.map(node.ask, ["work-begin %s %s" % (name, work) for name in names])]
        node.must("rm /run/hold")
        node.ends(names[found.index(0)], 0)
        check("four callers, %s IDs, one run" % word, sorted(found) == codes and node.runs(word) == 1, found)


def killed_callers(node):
    """Perl's debugger hook kills the caller before the first line that begins a work, then before the second, and so on."""
    hook = "sub DB::DB { my ($p, $f, $l) = caller; kill 9, $$ if $p eq q(PitlaneWork::JobStart) && !$DB::seen{$l}++ && ++$DB::n == %d }"
    names, killed = [], True
    while killed:
        name = "killed-%d" % len(names)
        names.append(name)
        request = "work-begin %s %s" % (name, node.script("count", "echo %s >>/runs" % name))
        killed = "137" in node.must("PERL5DB='%s' perl -d /usr/local/sbin/pitlane-work %s || echo $?; pitlane-work %s" % (
            hook % len(names), request, request))
        node.ends(name, 0)
    check("each ran once", len(names) > 25 and all(node.runs(name) == 1 for name in names), node.path("runs").read_text())
    check("the newest 8 are shown", set(node.answer("work-look")["works"]) == set(names[-8:]))


def late_unit(node):
    request = "work-begin late " + node.script("count", "echo late >>/runs")
    with node.having({"usr/local/bin/systemd-run": "#!/bin/sh\nkill -9 $(ps -o ppid= $PPID)\n"}):
        node.ask(request)
    with container_guest():
        check("refused at the second try", node.ask(request).returncode == 3)
    node.shell("pitlane-work in-unit late")
    node.ends("late", None, state="none")


def slow_reboot(node):
    with node.having({"usr/local/bin/systemctl": "#!/bin/sh\n"}):
        node.answer("work-begin slow reboot")
        node.ends("slow", 0)
        node.refuses(node.upgrade(), "slow has asked for a reboot")


def run(suite, top, recordings, only):
    node = Member(suite, top, recordings)
    for test in (bridges, open_vswitch, age_of_the_lists, refused_upgrades, trouble_during_the_download, upgrade_over_a_broken_connection,
                 reboot, failed_upgrade, power_cut, scripts, callers_at_once, killed_callers, late_unit, *work_real_routine.TESTS,
                 slow_reboot):
        if only and test.__name__ not in only:
            continue
        print("%s: %s" % (suite, test.__name__), flush=True)
        test(node)
    node.must("ip link del vmbr0; ip link del nic0")
    node.cut_power()
