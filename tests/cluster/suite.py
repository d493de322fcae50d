"""Plays the stories one after the other, and leaves the cluster as it was, however they end."""
import itertools
import signal
import time

from admission import Survey
from cluster import Cluster
from judging import Failure, NotRun, log, narrate
from node.system import FIRST_ID
from operator_host import OperatorHost
from report import Outcome, Report
from scene import Scene

import stories


class Suite:
    def __init__(self, cluster: Cluster, pitlane: OperatorHost, survey: Survey, report: Report) -> None:
        self.cluster = cluster
        self.pitlane = pitlane
        self.survey = survey
        self.report = report
        self.first_node = cluster.nodes[0]
        # No ID is used twice, so that one story's volumes and tasks cannot confuse the next.
        self.guest_ids = itertools.count(FIRST_ID)

    def run(self, names: list[str]) -> None:
        waiting = [name for name in stories.BY_NAME if name in names]
        try:
            self.claim_cluster()
            while waiting:
                self.play(waiting[0])
                waiting.pop(0)
                if waiting:
                    self.reset_cluster()
        except KeyboardInterrupt:
            self.report.was_interrupted = True
        except Failure as failure:
            self.report.add("between stories", Outcome.FAILED, reason=str(failure))
        finally:
            for name in waiting:
                self.report.add(name, Outcome.NOT_RUN, reason="the suite was ended early")
            self.clean_up()

    def claim_cluster(self) -> None:
        if self.survey.has_leftovers:
            narrate("removing what an earlier run has left")
            self.remove_everything()
        # The pool comes first and goes last: it tells the next run that the rest is the suite's.
        self.cluster.call(self.first_node, "create_pool")

    def play(self, name: str) -> None:
        print(f"\n{name}", flush=True)
        log.info("=== %s", name)
        self.pitlane.story = name
        began = time.monotonic()
        self.cluster.ignore_past_tasks()
        scene = Scene(name, self.cluster, self.pitlane, self.survey, self.guest_ids)
        try:
            stories.BY_NAME[name](scene)
        except NotRun as reason:
            narrate(f"not run: {reason}")
            self.report.add(name, Outcome.NOT_RUN, reason=str(reason))
        except Failure as failure:
            explanation = self.explain_failure(failure)
            narrate(f"FAILED: {explanation}")
            self.report.add(name, Outcome.FAILED, time.monotonic() - began, explanation)
            self.log_status()
        else:
            self.report.add(name, Outcome.PASSED, time.monotonic() - began)
        for part, lack in scene.parts_not_run.items():
            self.report.add(f"{name}: {part}", Outcome.NOT_RUN, reason=lack)

    def explain_failure(self, failure: Failure) -> str:
        """A failed task of Proxmox's is often the cause, and the report is all that a user sends."""
        first_line = str(failure).partition("\n")[0]
        task = self.cluster.describe_last_failed_task()
        return f"{first_line}; {task}" if task else first_line

    def log_status(self) -> None:
        if self.pitlane.has_access:
            for words in (["status"], ["show", self.cluster.nodes[-1]], ["recovery", self.cluster.nodes[-1]]):
                result = self.pitlane.attempt(*words)
                log.info("pitlane %s\n%s%s", " ".join(words), result.stdout, result.stderr)

    def reset_cluster(self) -> None:
        """Every node is on, whole and without guests afterwards. Volumes without a guest stay until the end."""
        self.pitlane.stop_everything()
        for node in sorted(self.cluster.cut_off):
            self.cluster.restore_network(node)
        self.cluster.power_on(*sorted(self.cluster.powered_off))
        # A rolling update may be rebooting one.
        for node in set(self.cluster.nodes) - {node for node, state in self.cluster.observe().nodes.items() if state.online}:
            self.cluster.wait_for_member(node)
        self.cluster.call_everywhere("repair_node")
        self.cluster.call(self.first_node, "release_guests_from_ha")
        self.cluster.call_everywhere("await_idle_guests")
        self.cluster.call_everywhere("remove_guests")
        self.cluster.call(self.first_node, "clear_flags")

    def remove_everything(self) -> None:
        self.reset_cluster()
        # One node at a time, because they share storages.
        for node in self.cluster.nodes:
            self.cluster.call(node, "remove_volumes_and_files", storages=list(self.cluster.site.storages.values()))
        if any(self.cluster.call_everywhere("list_traces_of_pitlane").values()):
            self.pitlane.remove_access(self.cluster.login(self.first_node))
        self.cluster.call(self.first_node, "remove_pool")

    def clean_up(self) -> None:
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            signal.signal(number, lambda *_: narrate("the clean-up goes on"))
        narrate("cleaning up")
        try:
            self.remove_everything()
        except Failure as failure:
            self.report.add("clean-up", Outcome.FAILED, reason=f"{failure}; fix that, and the next run cleans up first")
