"""helper-test's checks of the verb ipmi-read."""
import fcntl
import os
import shutil
from collections.abc import Callable

from helper_member import FAILED, LATE, REFUSED, USAGE, Member, check, equal

NO_BMC, NO_PACKAGE, WATCHDOG = 5, 6, 7
PROGRAMS = ("ipmi-sensors", "ipmi-fru", "bmc-info", "ipmi-sel", "ipmi-raw")
IN_BAND = "--driver-type=OPENIPMI --config-file=/dev/null"
CSV = "--comma-separated-output --no-header-output"
TYPES = "--shared-sensors --sensor-types=Temperature,Fan,Power_Supply,Power_Unit,Cooling_Device,Memory,Drive_Slot"
CACHE = "--quiet-cache --sdr-cache-recreate --sdr-cache-directory=DIR"
OVERVIEW = "00 0a 40\n00 0a 43 00 00 00 00 00 ff\n00 0a 43 00 00 ff ff 00 ff\n"
# The request after the node's name; the program, its options and its input.
READS = {
    "readings": ("ipmi-sensors", f"{CSV} --output-event-bitmask {TYPES} {CACHE}", ""),
    "definitions": ("ipmi-sensors", f"--verbose {TYPES} {CACHE}", ""),
    "slots": ("ipmi-sensors", f"{CSV} --output-sensor-state {CACHE}", ""),
    "parts": ("ipmi-fru", CACHE, ""),
    "server": ("ipmi-fru", "--device-id=0 --ignore-sdr-cache", ""),
    "device": ("bmc-info", "--get-device-id", ""),
    "system": ("bmc-info", "--get-system-info", ""),
    "log": ("ipmi-sel", "--hex-dump --ignore-sdr-cache", ""),
    "log 258": ("ipmi-sel", "--hex-dump --ignore-sdr-cache --display-range=258-65534", ""),
    "overview": ("ipmi-raw", "", OVERVIEW),
    "overview 0": ("ipmi-raw", "", OVERVIEW + "00 0a 43 00 00 00 00 00 ff\n"),
    "overview 266": ("ipmi-raw", "", OVERVIEW + "00 0a 43 00 00 0a 01 00 ff\n"),
    "overview 65535": ("ipmi-raw", "", OVERVIEW + "00 0a 43 00 00 ff ff 00 ff\n"),
}
NO_READS = ("", "pve1", "readings", "pve1 Readings", "pve1 read", "pve1 chassis", "pve1 power", "pve1 raw", "pve1 ipmi-raw", "pve1 --clear",
            "pve1 readings 1", "pve1 parts 0", "pve1 server 1", "pve1 readings slots", "pve1 log --clear", "pve1 log 1 --clear", "pve1 log 1-2",
            "pve1 log -1", "pve1 log 010", "pve1 log 00", "pve1 log 0x10", "pve1 log 1e3", "pve1 log 1.0", "pve1 log 65536",
            "pve1 overview 4294967297", "pve1 overview 18446744073709551617", "pve1 overview PATH", "pve1 overview 00 00 02 00",
            "-h readings", "a" * 64 + " readings")


def ipmi_read(new: Callable[[], Member]) -> None:
    def with_freeipmi(script: str) -> Member:
        member = new()
        (member.root / "dev").mkdir()
        (member.root / "dev/ipmi0").touch()
        for program in PROGRAMS:
            member.tool(program, '#!/bin/sh\necho "${0##*/} $*" >>"$FAKES/calls"\n' + script)
        return member

    check_reads(with_freeipmi("cat"))
    check_bad_requests(with_freeipmi("cat"))
    check_missing_parts(with_freeipmi("cat"))
    check_watchdog(with_freeipmi("cat"))
    check_lock(with_freeipmi("cat"))

    for status, passed_on in ((1, 1), (64, 64), (2, FAILED), (3, FAILED), (5, FAILED), (6, FAILED), (7, FAILED), (127, FAILED), (255, FAILED)):
        member = with_freeipmi("echo PSU 1; echo 'FRU read error' >&2; exit %d" % status)
        done = check("FreeIPMI exits with %d" % status, member, "ipmi-read pve1 parts", passed_on, logs=False)
        equal("its output is passed on with %d" % status, (done.stdout, done.stderr), ("PSU 1\n", "FRU read error\n"))

    member = with_freeipmi("exec sleep 60")
    check("a BMC that hangs", member, "ipmi-read pve1 readings", LATE, says="ipmi-sensors did not answer in 400 s")
    equal("is not logged", member.calls[1:], [])
    equal("and had minutes", int((member.fakes / "limits").read_text()) > 300, True)


def check_reads(member: Member) -> None:
    directory = member.root / "run/pitlane-hand"
    member.answer("pvecm.status", "")
    for request, (program, options, given) in READS.items():
        done = check(request + ", without quorum", member, "ipmi-read pve1 " + request, 0, logs=False, stdin="00 00 02 00\n")
        command = " ".join([program, IN_BAND, options.replace("DIR", str(directory))]).strip()
        equal(request + ": one command", member.calls, [command])
        equal(request + ": none of the caller's input", done.stdout, given)
    equal("only its owner may write the cache", directory.stat().st_mode & 0o777, 0o700)


def check_bad_requests(member: Member) -> None:
    for request in NO_READS:
        check("no read: %r" % request[:40], member, "ipmi-read " + request, USAGE, says="usage:")
        equal("and the BMC is not asked: %r" % request[:40], [call for call in member.calls if call.startswith(PROGRAMS)], [])
    for record in ("", "1 2", "1 --clear"):
        check("no ID: %r" % record, member, None, USAGE, argv=("ipmi-read", "pve1", "log", record))

    check("another member's BMC", member, "ipmi-read pve2 readings", REFUSED, says="is not pve2", logs=False)
    equal("is not read here", member.calls, [])


def check_missing_parts(member: Member) -> None:
    # This machine may have FreeIPMI, so the helper gets a PATH with only the other tools.
    member.system_path = str(member.dir / "tools")
    os.mkdir(member.system_path)
    os.symlink(str(shutil.which("perl")), member.system_path + "/perl")
    for program in PROGRAMS:
        (member.bin / program).unlink()
    check("no package", member, "ipmi-read pve1 readings", NO_PACKAGE, says="pitlane-hand: freeipmi-tools is not installed")
    equal("is not logged", member.calls, [])

    (member.root / "dev/ipmi0").unlink()
    check("no BMC, so no need of the package", member, "ipmi-read pve1 readings", NO_BMC, says="pitlane-hand: no BMC")
    equal("is not logged either", member.calls, [])


def check_watchdog(member: Member) -> None:
    (member.root / "sys/module/ipmi_watchdog").mkdir(parents=True)
    for request in READS:
        check(request + " beside the watchdog", member, "ipmi-read pve1 " + request, WATCHDOG, says="pitlane init asks")
        equal(request + ": the BMC is not asked", member.calls, [])

    (member.pve / "priv").mkdir()
    member.state("priv/pitlane-ipmi-watchdog", "pve2\npve11\n")
    check("only the watchdogs of others are accepted", member, "ipmi-read pve1 readings", WATCHDOG)
    member.state("priv/pitlane-ipmi-watchdog", "pve2\npve1\n")
    check("its watchdog is accepted", member, "ipmi-read pve1 readings", 0, logs=False)


def check_lock(member: Member) -> None:
    directory = member.root / "run/pitlane-hand"
    directory.mkdir(parents=True)
    lock = os.open(directory, os.O_RDONLY)
    fcntl.flock(lock, fcntl.LOCK_EX)
    check("another read is running", member, "ipmi-read pve1 log", LATE, says="did not answer")
    equal("so this one does not start", member.calls, [])

    os.close(lock)
    check("the other read has ended", member, "ipmi-read pve1 log", 0, logs=False)
