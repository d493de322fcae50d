"""Takes the drain that release 1.2.0 has left unfinished to its end, while the nodes keep that release's helper, version 5.

The working directory is the state's, and has that helper as the file `pitlane-hand`.
"""

import json
import shlex
import subprocess
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import labkit

STATE = "old-approval"
CASE = "2"
NODE = "pve3"
GUESTS = ("301", "302", "303", "304", "305")
STEP_SECONDS = 300


def install_released_helper() -> None:
    """Writes the file `ssh`, the helper's tools, and the files that it reads on each node."""
    released_node = shlex.quote(str(Path(__file__).resolve().with_name("released-node")))
    state = shlex.quote(str(Path.cwd()))
    for path in map(Path, ("ssh", "bin/ceph", "bin/ha-manager", "bin/logger", "bin/pvecm")):
        labkit.put(path, f'#!/bin/sh\nSTATE={state} exec {released_node} {path.name} "$@"\n', mode=0o755)

    nodes = read_world()["nodes"]
    for name, node in nodes.items():
        labkit.put(Path("nodes", node["ip"], "etc/pve/.members"), json.dumps({"nodename": name, "nodelist": nodes}))


def read_world() -> Any:
    return json.loads(Path("world.json").read_text())


def is_cluster_as_before() -> bool:
    world = read_world()
    guests = [world["guests"][guest] for guest in GUESTS]
    are_guests_back = all(guest["node"] == NODE and guest.get("run", 1) for guest in guests)
    return are_guests_back and not world["maintenance"] and not world["noout"]


@dataclass
class Operator:
    program: str
    environment: dict[str, str]

    def has_succeeded(self, *words: str) -> bool:
        return subprocess.run([self.program, *words], env=self.environment, stdin=subprocess.DEVNULL, check=False).returncode == 0

    def read_case(self) -> Any:
        return json.loads(subprocess.check_output([self.program, "show", CASE, "--json"], env=self.environment))

    def has_approved_shown_plan(self) -> bool:
        """The new program may plan otherwise, and then shows another hash."""
        shown = self.read_case()["case"]["phase"].get("shown")
        return shown is not None and self.has_succeeded("approve", CASE, "--plan", shown)

    def finish_drain(self) -> None:
        labkit.wait_for("the approval", STEP_SECONDS, self.has_approved_shown_plan)
        labkit.wait_for("the hand-over", STEP_SECONDS, lambda: "Ok" in self.read_case()["safe_to_power_off"])

        if not self.has_succeeded("done", NODE):
            raise labkit.Trouble(f"pitlane done {NODE} has failed")
        labkit.wait_for("the end of the case", STEP_SECONDS, lambda: self.read_case()["case"]["phase"]["phase"] == "closed")
        labkit.wait_for("the guests' return, and the end of maintenance and noout", STEP_SECONDS, is_cluster_as_before)

        events = [entry["note"]["what"] for entry in self.read_case()["story"]]
        reasons = [event["why"] for event in events if event["noted"] == "cables-not-checked"]
        if not any("does not know `links`" in why and why.endswith("run pitlane init again") for why in reasons):
            raise labkit.Trouble(f"the journal does not say that the helper lacks `links`: {reasons}")
