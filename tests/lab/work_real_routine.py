"""Refreshes, updates in place and checks, with real apt, dpkg and systemd, while a guest runs and the node is not in maintenance."""
import contextlib
import fcntl
import socket

import labkit
from checks import check
from work_container import Repository, call, container_guest
from work_node import HA_STATUS, PVECM

SERVICE = {"lib/systemd/system/a.service": "[Service]\nExecStart=/bin/true\n"}


@contextlib.contextmanager
def in_service(node):
    with node.having({"etc/pve/ha/manager_status": HA_STATUS % "online"}), container_guest():
        yield


def added_repository(node, name, release):
    repository = Repository(node.repository.suite, node.top / name, release)
    repository.publish()
    node.write({"etc/apt/sources.list.d/%s.list" % name: "deb [signed-by=/%s.asc] %s\n" % (name, repository.source),
                name + ".asc": repository.key})
    return repository


def refreshes(node):
    def fails(name, source, words):
        node.answer("work-begin %s refresh" % name)
        lines = node.ends(name, 100, words)["lines"]
        check(name + " is named", lines[-1].endswith("could not be fetched from " + " ".join(source.split()[:2])), lines)

    vendor, sources = added_repository(node, "vendor", "Origin: Vendor"), "etc/apt/sources.list.d/other.list"
    vendor.add("agent", "1")
    with in_service(node):
        with open(node.path("var/lib/apt/lists/lock"), "w") as lock:
            fcntl.lockf(lock, fcntl.LOCK_EX)
            node.answer("work-begin refresh refresh")
            look = node.sees("no simulation during a refresh", upgrade=None)
            check("it waits for the daily update", look["works"]["refresh"] == {"state": "runs", "code": None, "lines": []}, look["works"])
        node.ends("refresh", 0)
        check("the lists are new", "Candidate: 1" in node.must("apt-cache policy agent"))

        with socket.socket() as closed:
            # apt would give up the other ports of the same address too.
            closed.bind(("127.0.0.2", 0))
            source = "http://127.0.0.2:%d %s main" % (closed.getsockname()[1], vendor.suite)
            with node.having({sources: "deb %s\n" % source}):
                check("apt by itself hides that", node.shell("apt-get update -o Acquire::Retries=0").returncode == 0)
                fails("no-server", source, "Connection refused")
        vendor.error = 401
        fails("no-subscription", vendor.source, "401")
        vendor.error = None
        vendor.publish()
        with node.having({"vendor.asc": node.repository.key}):
            fails("wrong-key", vendor.source, "signature")
        with node.having({sources: "deb [signed-by=/vendor.asc] %s-typo\n" % vendor.source}):
            fails("no-component", vendor.source, "Skipping acquire")
    node.write({"etc/apt/sources.list.d/vendor.list": None})


def downloads(node):
    mirror = added_repository(node, "mirror", "Origin: Mirror")
    mirror.add("driver", "1")
    node.must("apt-get update; apt-get install -y driver")
    mirror.add("driver", "2")
    node.must("apt-get update")
    before = node.answer("work-look")
    check("what apt's cache lacks is counted", before["upgrade"]["download_bytes"] > 0, before["upgrade"])

    with in_service(node):
        mirror.error = 404
        node.answer("work-begin not-found download")
        node.ends("not-found", 100, "E: Failed to fetch")
        mirror.error = None
        mirror.asked.clear()
        mirror.open.clear()
        node.answer("work-begin fetches download")
        check("the mirror is asked", mirror.asked.wait(60))
        check("a download does not hide the upgrade", node.upgrade() == "upgrade " + before["upgrade"]["hash"])
        node.refuses("download", "other work runs: fetches")
        node.refuses("reboot", "other work runs: apt or dpkg holds")
        mirror.open.set()
        node.ends("fetches", 0)

    after = node.sees("a download installs nothing", packages=before["packages"])["upgrade"]
    check("the same upgrade lacks nothing", (after["hash"], after["download_bytes"]) == (before["upgrade"]["hash"], 0), after)
    mirror.error = 404
    node.answer("work-begin from-the-cache " + node.upgrade())
    node.ends("from-the-cache", 0)
    node.write({"etc/apt/sources.list.d/mirror.list": None})


def updates_in_place(node):
    debian = added_repository(node, "debian", "Origin: Debian\nLabel: Debian-Security")

    def offer(version, files=None):
        debian.add("editor", version, files={"DEBIAN/postinst": "#!/bin/sh\necho editor-%s >>/runs\n" % version, **(files or {})})
        node.must("apt-get update")
        return node.upgrade("in-place")

    offer("1")
    node.repository.add("pve-docs", "1")
    node.must("apt-get update; apt-get install -y editor pve-docs")
    node.repository.add("pve-docs", "2")
    with in_service(node):
        work = offer("1:2")
        node.refuses(node.upgrade(), "not in HA maintenance")
        node.script("storage", "true", "check")
        look = node.sees("before the update in place", guests=[101])
        node.record("in-place", look)
        check("no drain is needed", (look["upgrade"]["needs_drain"], look["upgrade"]["security"]) == ({}, ["editor"]), look["upgrade"])
        node.answer("work-begin in-place " + work)
        node.ends("in-place", 0, "Setting up pve-docs")
        node.sees("installed beside the guest", packages=look["packages"] | {"editor": "1:2", "pve-docs": "2"}, guests=[101])

        work = offer("1:3")
        debian.open.clear()
        node.answer("work-begin quorum-lost " + work)
        with node.having({"usr/local/bin/pvecm": PVECM % "No"}):
            debian.open.set()
            node.ends("quorum-lost", 3, "nothing is installed: this member has no quorum")

        # Only the archive shows what a new version adds.
        for number, files, reason in ((4, SERVICE, "has or restarts a service"),
                                      (5, {"DEBIAN/triggers": "activate-noawait pve-api-updates\n"}, "triggers pve-manager")):
            with node.having({"var/lib/dpkg/triggers/pve-api-updates": "pve-manager/noawait\n"}):
                work = offer("1:%d" % number, files)
                node.answer("work-begin adds-%d %s" % (number, work))
                node.ends("adds-%d" % number, 3, "nothing is installed: the upgrade needs a drain: editor (" + reason)
                node.refuses(work, "needs a drain: editor (" + reason)
        node.record("needs-drain", node.answer("work-look"))
        check("only the harmless version was installed", [node.runs("editor-1:%d" % number) for number in range(2, 6)] == [1, 0, 0, 0])
    node.answer("work-begin drained " + node.upgrade())
    node.ends("drained", 0, "Setting up editor")

    # An offline mirror on a disk, whose archives apt does not copy.
    debian.add("editor", "1:6")
    call("cp", "-a", debian.top, node.path("mirror"))
    with node.having({"etc/apt/sources.list.d/debian.list": "deb [signed-by=/debian.asc] file:///mirror %s main\n" % debian.suite}):
        node.must("apt-get update")
        with in_service(node):
            node.answer("work-begin from-a-disk " + node.upgrade("in-place"))
            node.ends("from-a-disk", 0, "Setting up editor (1:6)")


def checks(node):
    before = set(node.answer("work-look")["works"])
    with in_service(node):
        node.answer("work-begin fails-first " + node.script("storage", "echo 'drbd: 1 resource is syncing' >&2; exit 2", "check"))
        node.ends("fails-first", 2, "1 resource is syncing")
        # The time limit of five minutes is shortened to a second.
        shortened = '#!/bin/sh\n[ "$2" != 300.01 ] || { shift 2; set -- --signal=KILL 1 "$@"; }\nexec /usr/bin/timeout "$@"\n'
        with node.having({"usr/local/bin/timeout": shortened}):
            node.answer("work-begin hangs " + node.script("slow", "trap '' TERM; setsid sleep 4711 & sleep 4711", "check"))
            node.ends("hangs", 124, "the check slow was killed; its time limit is 5 minutes")
        node.record("checks", node.answer("work-look"))
        work = node.script("storage", "echo in sync", "check")
        for number in range(9):
            node.answer("work-begin passes-%d %s" % (number, work))
            node.ends("passes-%d" % number, 0, "in sync")
        labkit.wait_for("the end of what the check left behind", 60, lambda: node.shell("pgrep -xf 'sleep 4711'").returncode == 1)
    shown = set(node.answer("work-look")["works"])
    check("checks push out only checks", shown == before | {"passes-%d" % number for number in range(1, 9)}, shown)


TESTS = (refreshes, downloads, updates_in_place, checks)
