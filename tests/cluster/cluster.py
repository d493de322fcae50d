"""The suite's own way to the cluster: root's SSH login and the site's commands. Nothing here asks pitlane."""
import concurrent.futures
import dataclasses
import io
import json
import os
import pathlib
import shlex
import subprocess
import zipapp
from collections.abc import Callable, Iterable
from typing import Any, Self

from judging import STEP_SECONDS, Failure, log, narrate, wait_until
from site_file import Site

# Runs the package `node` from standard input. The variable is for the simulated cluster, which answers from its own state.
NODE_COMMAND = os.environ.get("PITLANE_NODE_COMMAND", """sh -c 'f=$(mktemp -p /run); trap "rm $f" 0; cat >$f; python3 $f "$@"' sh""")
# Servers test their memory before they boot.
BOOT_SECONDS = 20 * 60
SSH_FAILED = 255


class NodeSilent(Failure):
    """SSH does not reach the node."""


@dataclasses.dataclass(frozen=True)
class Task:
    """One of Proxmox's tasks, such as `qmigrate` or `vzrestore`."""

    node: str
    kind: str
    guest: int
    # In seconds since 1970.
    began: int = dataclasses.field(repr=False)


@dataclasses.dataclass(frozen=True)
class NodeState:
    boot_id: str
    # The members that this node sees. Empty without quorum.
    online: list[str]
    # The nodes for which HA maintenance mode is requested or in force.
    maintenance: list[str]
    # The guests that have a process here, wherever their configuration is.
    processes: list[int]
    # The guests whose configuration is here, and those of them that are locked or have a running task.
    configured: list[int]
    busy: list[int]
    tasks: list[str]
    # Proxmox's error for each task that has failed.
    task_errors: dict[str, str]
    # How often the update of the suite's own package was installed.
    installations: int


@dataclasses.dataclass(frozen=True)
class Observation:
    """What the nodes that answer show at one moment."""

    nodes: dict[str, NodeState]

    def find_processes(self, guest: int) -> list[str]:
        return [node for node, state in self.nodes.items() if guest in state.processes]

    def find_settled_node(self, guest: int) -> str | None:
        """The node on which the guest runs, if it runs only there, is configured there, and nothing works on it."""
        running_on = self.find_processes(guest)
        if len(running_on) != 1 or any(guest in state.busy for state in self.nodes.values()):
            return None
        return running_on[0] if guest in self.nodes[running_on[0]].configured else None

    def list_nodes_in_maintenance(self) -> set[str]:
        return {node for state in self.nodes.values() if state.online for node in state.maintenance}


class Cluster:
    def __init__(self, site: Site, private: pathlib.Path) -> None:
        self.site = site
        self.nodes = list(site.addresses)
        self.powered_off: set[str] = set()
        self.cut_off: set[str] = set()
        self.known_tasks: set[str] = set()
        self.older_tasks: set[str] = set()
        self.task_errors: dict[str, str] = {}
        self.last_summary = ""
        self.node_package = pack_node_package()
        options = {"BatchMode": "yes", "ConnectTimeout": 5, "ServerAliveInterval": 5, "ServerAliveCountMax": 3,
                   "ControlMaster": "auto", "ControlPersist": 60, "ControlPath": private / "ssh-%n"}
        self.ssh = ["ssh", *(f"-o{name}={value}" for name, value in options.items())]

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        for node in self.nodes:
            self.close_connection(node)

    def login(self, node: str) -> str:
        return f"root@{self.site.addresses[node]}"

    def close_connection(self, node: str) -> None:
        subprocess.run([*self.ssh, "-O", "exit", self.login(node)], capture_output=True, check=False)

    def call(self, node: str, request: str, **arguments: object) -> Any:
        """Runs one function of the package `node` as root. Ctrl-C does not reach it, so that Proxmox's commands are not cut short."""
        command = f"{NODE_COMMAND} {request} {shlex.quote(json.dumps(arguments))}"
        try:
            result = subprocess.run([*self.ssh, self.login(node), command], input=self.node_package, capture_output=True,
                                    timeout=STEP_SECONDS, start_new_session=True, check=False)
        except subprocess.TimeoutExpired as error:
            raise NodeSilent(f"{request} on {node} does not end") from error
        errors = result.stderr.decode(errors="replace")
        if request != "read_state":
            log.info("%s: %s %s: %s%s", node, request, arguments, errors, result.stdout.decode(errors="replace").strip())
        if result.returncode != 0:
            kind = NodeSilent if result.returncode == SSH_FAILED else Failure
            raise kind(f"{request} on {node}: {(errors.strip().splitlines() or ['no answer'])[-1]}")
        return json.loads(result.stdout.splitlines()[-1])

    def call_everywhere(self, request: str, **arguments: object) -> dict[str, Any]:
        return map_at_once(lambda node: self.call(node, request, **arguments), self.nodes)

    def observe(self) -> Observation:
        readings = map_at_once(self.read_state, [node for node in self.nodes if node not in self.powered_off])
        states = {node: state for node, state in readings.items() if state}
        self.known_tasks.update(task for state in states.values() for task in state.tasks)
        for state in states.values():
            self.task_errors |= state.task_errors
        summary = "".join(f"\n  {node}: {dataclasses.replace(state, tasks=[], task_errors={})}" for node, state in states.items())
        if summary != self.last_summary:
            log.info("the nodes show:%s", summary)
            self.last_summary = summary
        return Observation(states)

    def read_state(self, node: str) -> NodeState | None:
        try:
            return NodeState(**self.call(node, "read_state"))
        except NodeSilent:
            return None

    def ignore_past_tasks(self) -> None:
        self.observe()
        self.older_tasks = set(self.known_tasks)

    def list_tasks(self, *kinds: str) -> list[Task]:
        """The tasks of these kinds since `ignore_past_tasks`, including those seen on a node that is off by now."""
        self.observe()
        fields = (upid.split(":") for upid in sorted(self.known_tasks - self.older_tasks))
        return [Task(node=field[1], kind=field[5], guest=int(field[6]), began=int(field[4], 16))
                for field in fields if field[5] in kinds]

    def describe_last_failed_task(self) -> str | None:
        """Of those that were seen since `ignore_past_tasks`."""
        failed = [upid for upid in self.task_errors if upid not in self.older_tasks]
        if not failed:
            return None
        upid = max(failed, key=lambda upid: upid.split(":")[4])
        fields = upid.split(":")
        return f"{fields[5]} of guest {fields[6]} on {fields[1]} failed: {self.task_errors[upid]}"

    def read_boot_id(self, node: str) -> str:
        return NodeState(**self.call(node, "read_state")).boot_id

    def read_noout(self) -> list[str]:
        """The hosts and OSDs that have Ceph's flag noout, and `cluster` if all have it."""
        return self.call(self.nodes[0], "read_noout")

    def power_off(self, node: str) -> None:
        self.powered_off.add(node)
        self.run_site_command("power_off", node)
        wait_until(f"{node} has lost its power", lambda: not self.read_state(node))

    def power_on(self, *nodes: str) -> None:
        """All get their power first, because one node alone may have no quorum."""
        for node in nodes:
            self.run_site_command("power_on", node)
            self.powered_off.discard(node)
        for node in nodes:
            self.wait_for_member(node)

    def cut_network(self, node: str) -> None:
        self.cut_off.add(node)
        self.run_site_command("cut_network", node)
        witness = next(other for other in self.nodes if other != node)
        wait_until(f"{node} is cut off", lambda: (state := self.read_state(witness)) and state.online and node not in state.online)

    def restore_network(self, node: str) -> None:
        self.run_site_command("restore_network", node)
        self.cut_off.discard(node)
        self.wait_for_member(node)

    def reboot(self, node: str) -> None:
        old_boot_id = self.read_boot_id(node)
        self.call(node, "reboot")
        wait_until(f"{node} has rebooted", lambda: (state := self.read_state(node)) and state.boot_id != old_boot_id, BOOT_SECONDS)
        self.wait_for_member(node)

    def wait_for_member(self, node: str) -> None:
        def has_joined() -> bool:
            state = self.read_state(node)
            return bool(state and node in state.online and self.call(node, "has_finished_booting"))

        wait_until(f"{node} is in the cluster", has_joined, BOOT_SECONDS)

    def run_site_command(self, name: str, node: str) -> None:
        """The command may contain a password, so it is not logged, and its errors go only to the terminal."""
        command = self.site.commands[name].replace("{node}", node)
        narrate(f"{name} {node}")
        try:
            result = subprocess.run(command, shell=True, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, timeout=STEP_SECONDS,
                                    start_new_session=True, check=False)
        except subprocess.TimeoutExpired:
            raise Failure(f"the site's command {name} does not end for {node}") from None
        if result.returncode != 0:
            raise Failure(f"the site's command {name} exits with {result.returncode} for {node}")
        self.close_connection(node)


def pack_node_package() -> bytes:
    archive = io.BytesIO()
    zipapp.create_archive(pathlib.Path(__file__).parent, archive, main="node:serve_request", filter=lambda path: path.match("node/*.py"))
    return archive.getvalue()


def map_at_once(function: Callable[[Any], Any], items: Iterable[Any]) -> dict[Any, Any]:
    """Returns each item's result. It waits for all calls even after Ctrl-C, so that none overlaps the clean-up."""
    items = list(items)
    with concurrent.futures.ThreadPoolExecutor() as threads:
        return dict(zip(items, threads.map(function, items)))
