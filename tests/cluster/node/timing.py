"""The migrations with which drain-speed compares pitlane's, and the times of all."""
import concurrent.futures
import contextlib
import http.client
import json
import os
import pathlib
import re
import sys
import time
import urllib.parse

from .state import find_guest_processes, list_configs
from .system import NODE, PVE, is_ours, read_file, read_json, run, wait_for

PVEDAEMON_PORT = 85
TASKS = pathlib.Path("/var/log/pve/tasks")
PRINT_TICKET = """PVE::Cluster::cfs_update();
print PVE::AccessControl::assemble_ticket('root@pam'), ' ', PVE::AccessControl::assemble_csrf_prevention_token('root@pam');"""


class LocalApi:
    """The node's running daemon, which also forks pitlane's migrations. Starting `qm` for each would add seconds."""

    def __init__(self) -> None:
        ticket, csrf_token = run("perl", "-MPVE::AccessControl", "-e", PRINT_TICKET).split()
        self.headers = {"Cookie": f"PVEAuthCookie={urllib.parse.quote(ticket)}", "CSRFPreventionToken": csrf_token,
                        "Content-Type": "application/json"}

    def call(self, method: str, path: str, parameters: dict | None = None) -> dict:
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", PVEDAEMON_PORT, timeout=60)) as connection:
            body = json.dumps(parameters) if parameters else None
            connection.request(method, f"/api2/json{path}", body, self.headers)
            response = connection.getresponse()
            if response.status != http.client.OK:
                sys.exit(f"{method} {path} is refused: {response.reason}")
            return json.load(response)

    def choose_migration_options(self, guest: int) -> dict:
        """As pitlane, it moves connection tracking only if the firewalls of the datacenter, the VM and a card are on."""
        vm = f"/nodes/{NODE}/qemu/{guest}"
        switches = [self.call("GET", f"{owner}/firewall/options")["data"].get("enable", 0) for owner in ("/cluster", vm)]
        cards = [value for key, value in self.call("GET", f"{vm}/config")["data"].items() if key.startswith("net")]
        has_firewall = all(map(int, switches)) and any("firewall=1" in card for card in cards)

        if has_firewall and self.call("GET", f"{vm}/migrate")["data"].get("has-dbus-vmstate"):
            return {"online": 1, "with-conntrack-state": 1}
        return {"online": 1}


def migrate_without_pauses(moves: list[tuple[int, str]], workers: int, ha_guests: list[int], maintenance: str) -> list[float]:
    """Sends the migrations. For `ha_guests` it also switches this node's maintenance mode, and HA's migrations count as workers.

    Returns when it began, when the last migration had ended and HA had recorded it, and the processor seconds of this script itself.
    """
    api = LocalApi()
    options = {guest: api.choose_migration_options(guest) for guest, _ in moves}
    preparation = os.times()

    def has_ha_finished() -> bool:
        services = read_json(PVE / "ha/manager_status").get("service_status", {})
        return all((services[f"vm:{guest}"]["node"] == NODE) == (maintenance == "disable") for guest in ha_guests)

    def have_guests_left() -> bool:
        return not count_running_migrations() and {*list_configs()}.isdisjoint(options)

    began = time.time()
    with concurrent.futures.ThreadPoolExecutor() as threads:
        request = threads.submit(run, "ha-manager", "crm-command", "node-maintenance", maintenance, NODE) if ha_guests else None
        for guest, target in moves:
            wait_for("a worker is free", lambda: count_running_migrations() < workers, poll_seconds=0.1)
            api.call("POST", f"/nodes/{NODE}/qemu/{guest}/migrate", options[guest] | {"target": target})
    if request:
        request.result()  # Raises its failure.
    wait_for("all migrations have ended", lambda: have_guests_left() and has_ha_finished(), poll_seconds=0.1)
    return [began, time.time(), time.process_time() + preparation.children_user + preparation.children_system]


def count_running_migrations() -> int:
    return len(re.findall(r"^UPID:\S+:qmigrate:\S+ 0$", read_file(TASKS / "active"), re.MULTILINE))


def migrate_all(guests: list[int], target: str, workers: int) -> tuple[float, float]:
    """Returns when it began, and when the guests had left. The command's end says nothing, because it only requests HA's moves."""
    def have_guests_left() -> bool:
        if command.done():
            command.result()  # Raises its failure.
        return {*list_configs(), *find_guest_processes()}.isdisjoint(guests)

    began = time.time()
    with concurrent.futures.ThreadPoolExecutor() as threads:
        command = threads.submit(run, "pvenode", "migrateall", target, "--vms", ",".join(map(str, guests)), "--maxworkers", workers)
        wait_for(f"the guests have left {NODE}", have_guests_left, poll_seconds=0.2)
        return began, time.time()


def list_migrations(since: float) -> list[tuple[int, float, float, int]]:
    """The guest, start, end and bytes of each migration from this node.

    The task list has only whole seconds. A task's ID holds its start in clock ticks since the boot, and its log was last written at its end.
    """
    booted = time.time() - time.clock_gettime(time.CLOCK_BOOTTIME)
    migrations = []
    for log in TASKS.glob("?/UPID:*:qmigrate:*"):
        ticks, date, _, guest = log.name.split(":")[3:7]
        if is_ours(guest) and int(date, 16) >= int(since):
            sent = re.search(r"migration completed, transferred ([\d.]+) ([KMGT])iB", read_file(log))
            sent_bytes = float(sent[1]) * 1024 ** " KMGT".index(sent[2]) if sent else 0
            migrations.append((int(guest), booted + int(ticks, 16) / os.sysconf("SC_CLK_TCK"), log.stat().st_mtime, int(sent_bytes)))
    return migrations
