"""The names that the suite uses on a node, and its ways to run commands and read files."""
import json
import pathlib
import socket
import subprocess
import sys
import time
from collections.abc import Callable
from typing import Any

# Guests, volumes and backups with these IDs are the suite's. The last ten are for pitlane's test copies.
FIRST_ID = 987000
FIRST_COPY_ID = 987090
LAST_ID = 987099
VM_MEMORY_MIB = 64
NAME = "cluster-suite"
NODE = socket.gethostname().partition(".")[0]
PVE = pathlib.Path("/etc/pve")
FILES = pathlib.Path("/var/lib", NAME)
INTERFACES = pathlib.Path("/etc/network/interfaces")
APT_SOURCE = pathlib.Path(f"/etc/apt/sources.list.d/{NAME}.sources")
# What pitlane's scripts record of their jobs. `init --undo` keeps it, as it keeps pitlane's store.
JOB_RECORDS = ["/var/lib/pitlane-work", "/var/lib/pitlane-restore", "/etc/pve/priv/pitlane-restore"]


def run(*command: object, may_fail: bool = False) -> str:
    result = subprocess.run(list(map(str, command)), stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    if result.returncode != 0 and not may_fail:
        print(result.stdout + result.stderr, file=sys.stderr)
        sys.exit(f"{command[0]} {command[1]} fails: " + " ".join((result.stderr or result.stdout).strip().splitlines()[-2:]))
    return result.stdout


def read_api(path: str, *options: object) -> Any:
    return json.loads(run("pvesh", "get", path, *options, "--output-format", "json"))


def read_file(path: pathlib.Path | str) -> str:
    """Empty if the file is missing, as all of /etc/pve is while the node boots, or if its process has just ended."""
    try:
        return pathlib.Path(path).read_text(errors="replace")
    except OSError:
        return ""


def read_json(path: pathlib.Path) -> Any:
    return json.loads(read_file(path) or "{}")


def wait_for(what: str, is_true: Callable[[], object], poll_seconds: float = 1) -> None:
    deadline = time.monotonic() + 240
    while not is_true():
        if time.monotonic() > deadline:
            sys.exit(f"waited in vain until {what}")
        time.sleep(poll_seconds)


def is_ours(guest: object) -> bool:
    return str(guest).isdigit() and FIRST_ID <= int(str(guest)) <= LAST_ID


def has_ceph() -> bool:
    return (PVE / "ceph.conf").exists()
