"""What pitlane-work offers beside running guests, on files in a temporary directory: channels, reasons for a drain, checks and records."""
import fcntl
import functools
import json
import os
import subprocess
import time

from checks import check
from work_node import HA_STATUS, NEW, OLD, PVECM, SCRIPT_SOURCES
from work_quick import SOURCES, STATUS, installed, offered

INFO, TRIGGERS, WORKS = "var/lib/dpkg/info/", "var/lib/dpkg/triggers/", "var/lib/pitlane-work/works/"
GUEST = {"proc/net/unix": "00000000: 00000002 00000000 00010000 0001 01 4711 @/var/lib/lxc/101/command\n",
         "etc/pve/ha/manager_status": HA_STATUS % "online"}


def repository(name, release, packages, component="main"):
    """The files of a repository whose lists were fetched."""
    lists = "var/lib/apt/lists/mirror.invalid_%s_dists_trixie_" % name
    return {"%s.d/%s.list" % (SOURCES, name): "deb [trusted=yes] http://mirror.invalid/%s trixie %s\n" % (name, component),
            lists + "Release": release + "\nCodename: trixie\n", lists + component + "_binary-amd64_Packages": packages}


def channels(node):
    ceph = offered(name="ceph-common", version="2:19.2.3-pve1")
    for name, origin, packages, component in (
        ("a", "Proxmox", "", "pve-enterprise"), ("b", "aptly", "", "pve-no-subscription"), ("c", "Proxmox", "", "pvetest"),
        ("d", "Proxmox", "", "pve-test"), ("latest", "aptly", ceph, "enterprise"), ("ceph-reef", "Proxmox", "", "main"),
        ("e", "Proxmox\nLabel: Proxmox Ceph Tentacle", "", "test"), ("ceph-next", "Proxmox", "", "no-subscription"),
        ("debian-squid", "ceph.com", "", "main"), ("debian", "Debian", ceph, "main"), ("driver", "NVIDIA", "", "enterprise"),
    ):
        node.write(repository(name, "Origin: " + origin, packages, component))
    node.sees("channels, whatever the mirror", channels=[
        "ceph-next no-subscription", "ceph-reef no-subscription", "ceph-squid enterprise", "ceph-squid upstream", "ceph-tentacle test",
        "pve enterprise", "pve no-subscription", "pve test"])


def version_order(node):
    versions = ["6.8.12-9-pve", "6.8.12-10-pve", "6.14.0-1-pve", "6.14.0~rc1-1-pve", "6.14.0-1-bpo12-pve", "6.14-1-pve", "6.14.0a-1-pve",
                "6.14.0+deb13-amd64", "1:0.9", "6.14.00-1-pve~1", "6.14.0", "6.14.0-0.1", "6.14.0.1"]

    def ask_dpkg(first, second):
        return 1 if subprocess.run(["dpkg", "--compare-versions", first, "lt", second]).returncode else -1

    ours = subprocess.run(["perl", "-I", SCRIPT_SOURCES, "-MPitlaneWork::Versions=compare_versions", "-E",
                           "say for sort { compare_versions($a, $b) } @ARGV", *versions], capture_output=True, text=True)
    check("the order is dpkg's", ours.stdout.split() == sorted(versions, key=functools.cmp_to_key(ask_dpkg)), ours)
    node.write({"boot/vmlinuz-7.1.0-1-pve": "", "boot/vmlinuz-7.1.0~rc9-1-pve": ""})
    node.sees("a release boots before its candidate", next_kernel="7.1.0-1-pve")


def reboot_due(node):
    def install(package, seconds_ago, files):
        node.write({INFO + package + ".list": "", **files})
        os.utime(node.root / (INFO + package + ".list"), (time.time() - seconds_ago,) * 2)

    def is_due_for(what, seconds):
        age = node.answer("work-look")["reboot_due_age"]
        check(what, age is not None and seconds <= age < seconds + 100, age)

    install("proxmox-kernel-%s-signed" % OLD, 5000, {})
    install("amd64-microcode", 5000, {})
    node.sees("no reboot is due", reboot_due_age=None)
    install("proxmox-kernel-7.0.10-1-pve-signed", 600, {"boot/vmlinuz-7.0.10-1-pve": ""})
    install("proxmox-kernel-" + NEW, 200, {"boot/vmlinuz-" + NEW: ""})
    is_due_for("since the first kernel that was not booted", 600)
    with node.having({"etc/kernel/proxmox-boot-pin": NEW}):
        is_due_for("since the pin", 0)
    install("intel-microcode:amd64", 900, {})
    is_due_for("since the microcode", 900)


def drain_reasons(node):
    service = "has or restarts a service that is not known to be harmless"
    # Name, repository, source package, the installed version's files, its other control files, and the expected reason.
    table = [
        ("libssl3t64", "security", "openssl (3.5)", "/usr/lib/libssl.so.3", {"triggers": "activate-noawait ldconfig\n"}, None),
        ("openssh-server", "security", "openssh", "/usr/lib/systemd/system/ssh.service", {"postinst": "deb-systemd-invoke restart"}, None),
        ("curl", "debian", "", "/usr/share/man/man1/curl.1.gz", {}, None), ("tzdata", "debian", "", "", {"postinst": "# systemctl\n"}, None),
        ("python3.13-minimal", "debian", "", "/usr/lib/binfmt.d/python.conf", {}, None), ("pve-docs", "proxmox", "", "", {}, None),
        ("proxmox-kernel-7.0", "proxmox", "", "", {}, "kernel"), ("intel-microcode", "debian", "", "", {}, "microcode"),
        ("pve-firmware", "proxmox", "", "", {}, "firmware"), ("pve-qemu-kvm", "proxmox", "", "", {}, "QEMU"),
        ("lxcfs", "proxmox", "", "", {}, "containers"), ("libcpg4", "debian", "corosync", "", {}, "cluster communication"),
        ("python3-rados", "debian", "ceph", "", {}, "Ceph"), ("libdevmapper1", "debian", "lvm2 (2.03)", "", {}, "storage"),
        ("frr", "debian", "", "", {}, "networking"), ("libudev1", "debian", "systemd", "", {}, "systemd, udev or D-Bus"),
        ("r8168-dkms", "debian", "", "", {}, "driver"), ("libjson-perl", "debian", "", "", {}, "Perl, on which Proxmox's daemons run"),
        ("pve-manager", "proxmox", "", "", {}, "part of Proxmox"), ("agent", "vendor", "", "", {}, "from a third party"),
        ("chrony", "debian", "", "/lib/systemd/system/chrony.service", {}, service),
        ("restarter", "debian", "", "", {"prerm": "invoke-rc.d pvedaemon stop"}, service),
        ("plugin", "debian", "", "/usr/share/perl5/PVE/Storage/Custom/A.pm", {}, "extends Proxmox's daemons"),
        ("pve-i18n", "proxmox", "", "", {"triggers": "activate-noawait pve-api-updates\n"}, "triggers pve-manager"),
        ("caller", "debian", "", "", {"postinst": "dpkg-trigger --no-await pve-api-updates"}, "triggers pve-manager"),
        ("polkit", "debian", "", "/usr/share/dbus-1/system.d/a.conf", {}, "triggers dbus"),
        ("xfsprogs", "debian", "", "", {"postinst": "update-initramfs -u"}, "changes what the node boots"),
        ("wireless-regdb", "debian", "", "/lib/firmware/regulatory.db", {}, "changes what the node boots"),
        ("unlisted", "debian", "", None, {}, "its files are unknown"),
        *(("ordinary%d" % number, "debian", "", "/usr/share/doc/a\n" * 500, {}, None) for number in range(300)),
    ]
    releases = {"debian": "Origin: Debian", "security": "Origin: Debian\nLabel: Debian-Security", "proxmox": "Origin: Proxmox",
                "vendor": "Origin: Vendor"}
    node.write({TRIGGERS + "ldconfig": "libc-bin\n", TRIGGERS + "pve-api-updates": "pve-manager/noawait\n", TRIGGERS + "File":
                "/usr/share/man man-db/noawait\n/usr/lib/binfmt.d systemd/noawait\n/usr/share/dbus-1/system.d dbus/noawait\n", **GUEST})
    for name, _, _, files, control, _ in table:
        node.write({INFO + "%s.%s" % (name, kind): text for kind, text in {"list": files, **control}.items() if text is not None})

    def offer(rows, **more):
        node.write({STATUS: "".join(map(installed, [row[0] for row in rows] + ["old", "vim"])), INFO + "vim.list": ""})
        for name, release in releases.items():
            packages = "".join(offered("Source: " + (row[2] or row[0]), row[0]) for row in rows if row[1] == name)
            node.write(repository(name, release, packages + more.get(name, "")))
        return node.answer("work-look")["upgrade"]

    upgrade = offer(table, debian=offered("Priority: required\nDepends: fresh\nConflicts: old", "vim", "3") + offered(name="fresh"),
                    security=offered(name="vim") + offered(name="curl", version="1"))
    expected = {"old": "is removed", "fresh": "is a new package", **{row[0]: row[5] for row in table if row[5]}}
    check("the reasons for a drain", upgrade["needs_drain"] == expected, set(upgrade["needs_drain"].items()) ^ set(expected.items()))
    check("security updates, also a skipped one", upgrade["security"] == ["libssl3t64", "openssh-server", "vim"], upgrade["security"])
    node.refuses("in-place " + upgrade["hash"], "the upgrade needs a drain: agent (from a third party), caller")

    upgrade = offer(table[:6])
    work = "in-place " + upgrade["hash"]
    check("an ordinary month needs no drain", upgrade["needs_drain"] == {} and len(upgrade["installs"]) == 6, upgrade)
    node.accepts("in place, beside a guest and without maintenance", work)
    node.refuses("in-place " + "0" * 64, "the upgrade has another hash")
    with node.having({"usr/local/bin/pvecm": PVECM % "No"}):
        node.refuses(work, "has no quorum")
    with node.having({"usr/local/bin/apt-get": '#!/bin/sh\n[ "$1" != dist-upgrade ] && exec /usr/bin/apt-get "$@"\n'}):
        upgrade = node.answer("work-look")["upgrade"]
        check("unknown after a failed simulation", upgrade["needs_drain"] is None, upgrade)


def checks(node):
    work, script = node.script("storage", "true", "check"), node.script("bios", "exit 0")
    node.write({**GUEST, "usr/local/bin/pvecm": PVECM % "No", STATUS: installed("tool", "install ok unpacked")})
    node.sees("checks apart from scripts", checks={"storage": work[-64:]}, scripts={"bios": script[-64:]},
              job_kinds=["check", "download", "in-place", "reboot", "refresh", "script", "upgrade"])
    with open(node.root / "var/lib/apt/lists/lock", "w") as lock:
        fcntl.lockf(lock, fcntl.LOCK_EX)
        node.accepts("a check, whatever the node's state", work)
        node.accepts("a refresh, whatever the node's state", "refresh")
    directory = node.root / "etc/pitlane-work/checks"
    node.refuses(script.replace("script", "check"), "there is no check bios")
    (directory / "bios").symlink_to("../scripts/bios")
    node.refuses(script.replace("script", "check"), "is a symbolic link")
    node.refuses("check storage " + "0" * 64, "the check storage has another hash")
    directory.chmod(0o775)
    node.refuses(work, "checks is not root's alone")


def frequent_jobs(node):
    """A directory with a lock on it is a running job."""
    def record(name, kind, number, script=""):
        node.write({WORKS + name + "/request": json.dumps({"kind": kind, "name": script, "number": number})})
        return os.open(node.root / WORKS / name, os.O_RDONLY)

    upgrade, hanging, refresh = record("upgrade", "upgrade", 1), record("hanging", "check", 2, "slow"), record("refresh", "refresh", 3)
    for number in range(10, 30):
        os.close(record("check-%d" % number, "check", number, "fast"))
    slow, fast = node.script("slow", "true", "check"), node.script("fast", "true", "check")
    fcntl.flock(hanging, fcntl.LOCK_EX)
    node.refuses(slow, "other work runs: hanging")
    node.accepts("a check does not block a reboot", "reboot")
    check("a check does not hide the upgrade", node.answer("work-look")["upgrade"] is not None)
    for name, lock in (("upgrade", upgrade), ("refresh", refresh)):
        fcntl.flock(lock, fcntl.LOCK_EX)
        node.refuses("reboot", "other work runs: " + name)
        node.refuses("refresh", "other work runs: " + name)
        node.accepts("a check beside the " + name, fast)
        os.close(lock)
    kept = {"upgrade", "hanging", "refresh", *("check-%d" % number for number in range(23, 30))}
    shown = set(node.answer("work-look")["works"])
    check("only old checks that have ended are pruned", kept == shown == set(os.listdir(node.root / WORKS)), shown)
    os.close(hanging)


TESTS = (channels, version_order, reboot_due, drain_reasons, checks, frequent_jobs)
