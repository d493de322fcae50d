"""What drain-speed measures on a node."""
import concurrent.futures
import re
import time

from .state import find_guest_processes, list_configs
from .system import NODE, is_ours, read_file, run, wait_for


def migrate_all(guests: list[int], target: str, workers: int) -> float:
    """Returns the seconds until the guests have left. The command's end says nothing, because it only requests HA's moves."""
    def have_guests_left() -> bool:
        if command.done():
            command.result()  # Raises its failure.
        return {*list_configs(), *find_guest_processes()}.isdisjoint(guests)

    began = time.monotonic()
    with concurrent.futures.ThreadPoolExecutor() as threads:
        command = threads.submit(run, "pvenode", "migrateall", target, "--vms", ",".join(map(str, guests)), "--maxworkers", workers)
        wait_for(f"the guests have left {NODE}", have_guests_left, poll_seconds=0.2)
        return time.monotonic() - began


def list_task_events(since: int) -> list[tuple[int, str]]:
    """The start and the end of each finished task of the suite's guests, in whole seconds since 1970."""
    lists = read_file("/var/log/pve/tasks/index") + read_file("/var/log/pve/tasks/active")
    events = []
    for upid, ended, status in sorted(set(re.findall(r"^(UPID:\S+) (?:[01] )?([0-9A-F]{8}) (.+)$", lists, re.MULTILINE))):
        began, kind, guest = upid.split(":")[4:7]
        if is_ours(guest) and int(began, 16) >= since:
            events += [(int(began, 16), f"{kind} {guest} starts"), (int(ended, 16), f"{kind} {guest} ends: {status}")]
    return events
