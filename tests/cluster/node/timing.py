"""What drain-speed measures on a node."""
import concurrent.futures
import contextlib
import datetime
import http.client
import json
import os
import re
import sys
import time
import urllib.parse

from .state import find_guest_processes, list_configs
from .system import NODE, PVE, has_ceph, is_ours, read_file, read_json, run, wait_for

PVEDAEMON_PORT = 85
PRINT_TICKET = """PVE::Cluster::cfs_update();
print PVE::AccessControl::assemble_ticket('root@pam'), ' ', PVE::AccessControl::assemble_csrf_prevention_token('root@pam');"""

# Ceph's command line, which is Python, writes a space after each colon. Proxmox's own calls of librados do not.
CEPH_CLIENT_COMMAND = re.compile(r"""from='client\.\S+ (\S+/\d+)' entity='client\.admin' cmd=\[?{"prefix": "([^"]+)".*: dispatch""")
AUDIT_LINES = 10000
AUDIT_WITHIN_SECONDS = 60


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


def migrate_without_pauses(moves: list[tuple[int, str]], ha_guests: list[int], workers: int) -> tuple[float, float]:
    """Sends the migrations as pitlane does: HA chooses its targets first, and its migrations count as workers.

    Returns the seconds until the last has ended and HA has recorded it, and the processor seconds of this script itself.
    """
    api = LocalApi()
    options = {guest: api.choose_migration_options(guest) for guest, _ in moves}
    preparation = os.times()

    def read_ha_status() -> dict:
        return read_json(PVE / "ha/manager_status")

    def is_empty() -> bool:
        services = read_ha_status().get("service_status", {})
        return not count_running_migrations() and all(services[f"vm:{guest}"]["node"] != NODE for guest in ha_guests)

    began = time.monotonic()
    if ha_guests:
        run("ha-manager", "crm-command", "node-maintenance", "enable", NODE)
        wait_for(f"{NODE} is in maintenance", lambda: read_ha_status()["node_status"][NODE] == "maintenance", poll_seconds=0.1)
    for guest, target in moves:
        wait_for("a worker is free", lambda: count_running_migrations() < workers, poll_seconds=0.1)
        api.call("POST", f"/nodes/{NODE}/qemu/{guest}/migrate", options[guest] | {"target": target})
    wait_for("all migrations have ended", is_empty, poll_seconds=0.1)
    return time.monotonic() - began, time.process_time() + preparation.children_user + preparation.children_system


def count_running_migrations() -> int:
    return len(re.findall(r"^UPID:\S+:qmigrate:\S+ 0$", read_file("/var/log/pve/tasks/active"), re.MULTILINE))


def read_processor_seconds() -> float:
    """What the node has used since its boot, without its VMs. Unlike /proc/stat, this holds for nodes that share a kernel."""
    def read_usage(path: str) -> float:
        found = re.search(r"usage_usec (\d+)", read_file(path))
        return int(found[1]) / 1e6 if found else 0

    total = read_usage("/sys/fs/cgroup/cpu.stat")
    if not total:
        sys.exit("the processor time cannot be read without cgroup v2")
    return total - read_usage("/sys/fs/cgroup/qemu.slice/cpu.stat")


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


def find_first_migration(since: int) -> float:
    """When the first migration's process started. A task's ID holds that in clock ticks since the boot; its date has only whole seconds."""
    lists = read_file("/var/log/pve/tasks/index") + read_file("/var/log/pve/tasks/active")
    tasks = re.findall(r"^UPID:[^:]+:\w+:(\w+):(\w+):qmigrate:", lists, re.MULTILINE)
    ticks = min(int(ticks, 16) for ticks, began in tasks if int(began, 16) >= since)

    booted = time.time() - time.clock_gettime(time.CLOCK_BOOTTIME)
    return booted + ticks / os.sysconf("SC_CLK_TCK")


def read_audit_log(until: float) -> list[tuple[float, str]]:
    """Ceph's audit log, once the monitors have committed an entry from after `until`. Each request for the log adds one."""
    deadline = time.monotonic() + AUDIT_WITHIN_SECONDS
    while time.monotonic() < deadline:
        entries = json.loads(run("ceph", "log", "last", AUDIT_LINES, "debug", "audit", "--format", "json"))
        log = [(datetime.datetime.fromisoformat(entry["stamp"]).timestamp(), entry["message"]) for entry in entries]
        if any(at > until for at, _ in log):
            return log
    raise TimeoutError("Ceph's audit log has no entry from after the drain")


def list_ceph_clients(since: float, until: float) -> list[tuple[float, str]] | None:
    """Each run of the command `ceph` on any node: the time of its first command to a monitor, and all of those. None without Ceph."""
    if not has_ceph():
        return None

    clients: dict[str, list[tuple[float, str]]] = {}
    for at, message in read_audit_log(until):
        found = CEPH_CLIENT_COMMAND.match(message)
        if found and since <= at <= until:
            address, command = found.groups()
            clients.setdefault(address, []).append((at, command))
    return [(commands[0][0], ", ".join(command for _, command in commands)) for commands in clients.values()]
