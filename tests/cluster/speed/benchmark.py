"""Lets pitlane and its references empty a node and fill it again, and measures each run."""
import collections
import contextlib
import datetime
import json
import os
import pathlib
import pty
import subprocess
import time
from typing import Any

import yaml
from cluster import map_at_once
from judging import STEP_SECONDS, expect, log, narrate, wait_until
from operator_host import EXIT_REFUSED, EXIT_UNKNOWN, find_program
from scene import Scene

from .runs import FLOOR, MIGRATEALL, SCRIPT, SLOTS, Migration, Results, Run

QUESTION = "[y/N]"
CLEARANCE = "Safe to power off"
SOAK_SECONDS = 20
# A new service first reads the packages and all guests. These metrics exist once it has.
METRICS_OF_FIRST_READINGS = ("pitlane_patch_reading_timestamp_seconds", "pitlane_recovery_read_timestamp_seconds")

# The seconds since 1970, who reports it, and what.
Event = tuple[float, str, str]


class Benchmark:
    def __init__(self, scene: Scene, output: pathlib.Path, with_service: bool) -> None:
        self.scene = scene
        self.cluster = scene.cluster
        self.pitlane = scene.pitlane
        self.output = output
        self.with_service = with_service
        self.ha_guests = [guest.id for guest in scene.guests if guest.has_ha]
        self.drains: Results = collections.defaultdict(list)
        self.returns: Results = collections.defaultdict(list)
        self.planned_moves: list[tuple[int, str | None]] = []
        self.processor_seconds_at_start: dict[str, float] = {}
        self.run_number = 0

    def compare(self, programs: list[str], runs: int) -> None:
        """The contestants alternate, so that a change in the cluster's load affects all of them."""
        for _ in range(runs):
            for program in programs:
                self.set_up_pitlane(program)
                self.keep_run(self.drains, program, self.time_drain())
                self.keep_run(self.returns, program, self.time_return())
                self.pitlane.stop()

            self.keep_run(self.drains, FLOOR, self.time_floor())
            self.keep_run(self.returns, SCRIPT, self.time_return_script())
            self.keep_run(self.drains, MIGRATEALL, self.time_migrateall())
            # This return is not compared, because all its guests come from one node.
            self.time_return_script()

    def keep_run(self, results: Results, contestant: str, run: Run) -> None:
        self.scene.expect_no_vm_stopped()
        work = "drain" if results is self.drains else "return"
        print(f"run-{self.run_number}: {run.seconds:.1f} s, {work}, {contestant}", flush=True)
        results[contestant].append(run)

    def time_floor(self) -> Run:
        self.start_processor_meter()
        began, ended, overhead = self.cluster.call(self.scene.node, "migrate_without_pauses", moves=self.planned_moves, workers=SLOTS,
                                                   ha_guests=self.ha_guests, maintenance="enable")
        return self.finish_run(began, ended, [], are_guests_home=False, overhead=overhead)

    def time_migrateall(self) -> Run:
        guests = [guest.id for guest in self.scene.guests]
        self.start_processor_meter()
        began, ended = self.cluster.call(self.scene.node, "migrate_all", guests=guests, target=self.cluster.nodes[0], workers=SLOTS)
        return self.finish_run(began, ended, [], are_guests_home=False)

    def time_return_script(self) -> Run:
        """All guests leave at once. At the end of its maintenance mode, HA moves its own back by itself."""
        home = self.scene.node
        brought_by_ha = self.ha_guests if self.cluster.observe().list_nodes_in_maintenance() else []
        places = self.scene.locate_guests()

        def send_home(node: str) -> tuple[float, float, float]:
            moves = [(guest, home) for guest, place in places.items() if place == node and guest not in brought_by_ha]
            return self.cluster.call(node, "migrate_without_pauses", moves=moves, workers=len(places),
                                     ha_guests=brought_by_ha if node == home else [], maintenance="disable")

        self.start_processor_meter()
        starts, ends, overheads = zip(*map_at_once(send_home, self.cluster.nodes).values())
        return self.finish_run(min(starts), max(ends), [], are_guests_home=True, overhead=sum(overheads))

    def time_drain(self) -> Run:
        events = wait_until("pitlane has run the drain", self.drain_at_terminal)
        answers = [at for at, _, text in events if QUESTION in text]
        clearances = [at for at, _, text in events if CLEARANCE in text]
        expect(f"pitlane asks, and calls {self.scene.node} safe to power off", answers and clearances, events[-1][2])
        run = self.finish_run(answers[0], clearances[0], events + list_events(self.read_journal()), are_guests_home=False)

        places = self.scene.locate_guests()
        in_order = sorted(run.migrations, key=lambda migration: migration.began)
        self.planned_moves = [(migration.guest, places[migration.guest]) for migration in in_order if migration.guest not in self.ha_guests]
        return run

    def time_return(self) -> Run:
        """From the moment at which the soak is over. The processor meter also runs during the soak."""
        self.start_processor_meter()
        self.pitlane.run("done", self.scene.node, "--wait")
        ended = time.time()

        journal = self.read_journal()
        soak_began = max(at for at, what in journal if what["noted"] == "proof-begins")
        return self.finish_run(soak_began + SOAK_SECONDS, ended, list_events(journal), are_guests_home=True)

    def start_processor_meter(self) -> None:
        self.processor_seconds_at_start = self.read_processor_seconds()

    def read_processor_seconds(self) -> dict[str, float]:
        nodes = list(self.cluster.call_everywhere("read_processor_seconds").values())
        return {service: sum(node[service] for node in nodes) for service in nodes[0]}

    def finish_run(self, began: float, ended: float, events: list[Event], *, are_guests_home: bool, overhead: float = 0) -> Run:
        """Reads what the nodes have recorded, and saves the timeline. `overhead` is the processor time of the benchmark's own script."""
        used = {service: seconds - self.processor_seconds_at_start[service] for service, seconds in self.read_processor_seconds().items()}
        used["others"] -= overhead
        self.wait_for_guests(are_guests_home)

        migrations = []
        for node, rows in self.cluster.call_everywhere("list_migrations", since=began).items():
            for guest, start, end, sent_bytes in rows:
                migrations.append(Migration(guest, start - began, end - began, sent_bytes))
                events += [(start, node, f"the migration of {guest} starts"), (end, node, f"the migration of {guest} ends")]

        calls = [call for rows in self.cluster.call_everywhere("list_api_calls", since=began, until=ended).values() for call in rows]
        clients = self.cluster.call(self.scene.node, "list_ceph_clients", since=began, until=ended)
        events += [(at, "ceph", commands) for at, commands in clients]

        self.run_number += 1
        self.save_timeline(began, events)
        return Run(ended - began, migrations, used, calls, len(clients))

    def wait_for_guests(self, are_guests_home: bool) -> None:
        scene = self.scene
        wait_until("every guest runs once, where it should", scene.are_guests_home if are_guests_home else scene.are_guests_away)
        if are_guests_home and self.ha_guests:
            wait_until("HA is settled", lambda: self.cluster.call(scene.node, "is_ha_settled"))

    def save_timeline(self, began: float, events: list[Event]) -> None:
        lines = (f"{at - began:7.1f}  {source:8}  {text}\n" for at, source, text in sorted(events, key=lambda event: event[0]))
        (self.output / f"run-{self.run_number}-timeline.txt").write_text("".join(lines))

    def read_journal(self) -> list[tuple[float, dict[str, Any]]]:
        entries = map(json.loads, self.pitlane.run("audit", "export").stdout.splitlines())
        return [(datetime.datetime.fromisoformat(entry["at"]).timestamp(), entry["note"]["what"]) for entry in entries]

    def set_up_pitlane(self, program: str) -> None:
        """Each program installs its own helper and writes its own defaults. Each drain has an empty store, as a site's first has."""
        pitlane = self.pitlane
        if not pitlane.has_access or pitlane.program != find_program(program):
            pitlane.program = find_program(program)
            pitlane.config.unlink(missing_ok=True)
            pitlane.run("init", self.scene.login, "--yes", "--runs-on", "outside")
            pitlane.has_access = True

        config = yaml.safe_load(pitlane.config.read_text())
        state = pitlane.directory / f"state-{self.run_number}"
        config |= {"mode": "approve", "state": str(state), "kill_file": str(pitlane.directory / "stop")}
        config["http"]["listen"] = pitlane.listen
        pitlane.config.write_text(yaml.safe_dump(config))

        policy_file = pitlane.config.parent / config["policies"] / "manual.yaml"
        policy = yaml.safe_load(policy_file.read_text())
        policy["prove"]["soak"] = f"{SOAK_SECONDS}s"
        policy_file.write_text(yaml.safe_dump(policy))

        if self.with_service:
            token = pitlane.run("token", "add", f"benchmark-{self.run_number}", "--role", "read").stdout.strip()
            pitlane.start_service()
            wait_until("the service has made its first readings", lambda: self.has_service_read_everything(token))

    def has_service_read_everything(self, token: str) -> bool:
        metrics = self.pitlane.send_http("/metrics", token=token)
        return all(f"\n{name}" in metrics for name in METRICS_OF_FIRST_READINGS)

    def drain_at_terminal(self) -> list[Event] | None:
        """Returns what pitlane prints, or None if it ends without its question, as when a busy cluster answers late.

        The yes is typed, because with --yes the time would include the first verdict.
        """
        command = [self.pitlane.program, "drain", self.scene.node, "--timeout", f"{2 * STEP_SECONDS}s"]
        narrate(f"pitlane drain {self.scene.node}")
        screen, terminal = pty.openpty()
        # Such a terminal gets plain lines, without a progress bar.
        environment = self.pitlane.environment | {"TERM": "dumb", "NO_COLOR": "1"}
        process = subprocess.Popen(command, env=environment, stdin=terminal, stdout=terminal, stderr=terminal, start_new_session=True)
        self.pitlane.started.append(process)
        os.close(terminal)

        events: list[Event] = []
        # Reading fails when the program has ended.
        with contextlib.suppress(OSError):
            while text := os.read(screen, 65536).decode(errors="replace"):
                if QUESTION in text:
                    self.start_processor_meter()
                events += [(time.time(), "terminal", line) for line in text.splitlines() if line.strip()]
                log.info("terminal: %s", text.strip())
                if QUESTION in text:
                    os.write(screen, b"y\n")
        os.close(screen)

        has_asked = any(QUESTION in text for _, _, text in events)
        if process.wait() in (EXIT_REFUSED, EXIT_UNKNOWN) and not has_asked:
            narrate("pitlane refuses; suite.log says why")
            return None
        return events


def list_events(journal: list[tuple[float, dict[str, Any]]]) -> list[Event]:
    return [(at, "journal", json.dumps(what)) for at, what in journal]
