"""What drain-speed reads of the load on a node: processor time, calls to the API, and runs of Ceph's client."""
import contextlib
import datetime
import http.client
import json
import os
import pathlib
import re
import ssl
import sys
import time

from .system import has_ceph, read_file, run
from .timing import LocalApi

CGROUPS = pathlib.Path("/sys/fs/cgroup")
# The patterns of their control groups.
SERVICES = {"pveproxy": "pveproxy.service", "pvedaemon": "pvedaemon.service", "pvestatd": "pvestatd.service", "HA": "pve-ha-*.service",
            "Ceph's daemons": "system-ceph*.slice"}
PVEPROXY_PORT = 8006
ACCESS_LINE = re.compile(r'''^(?:::ffff:)?(\S+) - \S+ \[(.+?)\] "(\w+) /api2/json(\S+)''', re.MULTILINE)

# Ceph's command line, which is Python, writes a space after each colon. Proxmox's own calls of librados do not.
CEPH_CLIENT_COMMAND = re.compile(r"""from='client\.\S+ (\S+/\d+)' entity='client\.admin' cmd=\[?{"prefix": "([^"]+)".*: dispatch""")
AUDIT_LINES = 10000
AUDIT_WITHIN_SECONDS = 60


def read_processor_seconds() -> dict[str, float]:
    """What each service has used since the boot, without the VMs. Unlike /proc/stat, this holds for nodes that share a kernel."""
    def read_usage(group: pathlib.Path) -> float:
        found = re.search(r"usage_usec (\d+)", read_file(group / "cpu.stat"))
        return int(found[1]) / 1e6 if found else 0

    total = read_usage(CGROUPS)
    if not total:
        sys.exit("the processor time cannot be read without cgroup v2")
    seconds = {name: sum(map(read_usage, CGROUPS.glob(f"system.slice/{pattern}"))) for name, pattern in SERVICES.items()}
    return seconds | {"others": total - read_usage(CGROUPS / "qemu.slice") - sum(seconds.values())}


def list_api_calls(since: float, until: float) -> list[str]:
    """The method and path of each call from the host that runs the benchmark. The node that a call is passed on to logs it again."""
    own_address = os.environ["SSH_CLIENT"].split()[0]
    calls = []
    for address, date, method, path in ACCESS_LINE.findall(read_file("/var/log/pveproxy/access.log")):
        if address == own_address and int(since) <= datetime.datetime.strptime(date, "%d/%m/%Y:%H:%M:%S %z").timestamp() <= until:
            calls.append(f"{method} {path}")
    return calls


def repeat_read(path: str, times: int) -> None:
    """Asks as pitlane does: through the proxy, on one connection."""
    headers = LocalApi().headers
    own_node = ssl.create_default_context()
    own_node.check_hostname = False
    own_node.verify_mode = ssl.CERT_NONE
    with contextlib.closing(http.client.HTTPSConnection("127.0.0.1", PVEPROXY_PORT, timeout=60, context=own_node)) as connection:
        for _ in range(times):
            connection.request("GET", f"/api2/json{path}", headers=headers)
            connection.getresponse().read()


def time_ceph_client() -> float:
    """The processor seconds of the client itself, without those of the login and the helper that start it."""
    run("ceph", "health")
    used = os.times()
    return used.children_user + used.children_system


def read_audit_log(until: float) -> list[tuple[float, str]]:
    """Ceph's audit log, once the monitors have committed an entry from after `until`. Each request for the log adds one."""
    deadline = time.monotonic() + AUDIT_WITHIN_SECONDS
    while time.monotonic() < deadline:
        entries = json.loads(run("ceph", "log", "last", AUDIT_LINES, "debug", "audit", "--format", "json"))
        log = [(datetime.datetime.fromisoformat(entry["stamp"]).timestamp(), entry["message"]) for entry in entries]
        if any(at > until for at, _ in log):
            return log
    raise TimeoutError("Ceph's audit log has no entry from after the drain")


def list_ceph_clients(since: float, until: float) -> list[tuple[float, str]]:
    """Each run of the command `ceph` on any node: the time of its first command to a monitor, and all of those."""
    if not has_ceph():
        return []

    clients: dict[str, list[tuple[float, str]]] = {}
    for at, message in read_audit_log(until):
        found = CEPH_CLIENT_COMMAND.match(message)
        if found and since <= at <= until:
            address, command = found.groups()
            clients.setdefault(address, []).append((at, command))
    return [(commands[0][0], ", ".join(command for _, command in commands)) for commands in clients.values()]
