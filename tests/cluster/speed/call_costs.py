"""What each kind of pitlane's calls costs the nodes. The calls are counted in the runs, and repeated on the idle cluster afterwards."""
import collections
import re
import statistics

from cluster import Cluster

from .runs import Run
from .tables import print_table

REPEATS = 5
API_SERVICES = ("pveproxy", "pvedaemon")
CEPH_CLIENT = "a run of Ceph's client"


class CallCosts:
    def __init__(self, cluster: Cluster, home: str) -> None:
        """All guests must be on `home`."""
        self.cluster = cluster
        self.home = home
        self.seconds_by_kind: dict[str, float] = {}

    def print_costs(self, title: str, runs: list[Run]) -> None:
        """Calls that change something are left out, because the floor makes them too."""
        reads = [[call for call in run.calls if call.startswith("GET ")] for run in runs]
        counts = [collections.Counter(map(name_kind, calls)) for calls in reads]
        for count, run in zip(counts, runs):
            count[CEPH_CLIENT] = run.ceph_clients
        examples = {name_kind(call): call for calls in reads for call in calls}

        rows = []
        for kind in set().union(*counts):
            calls = statistics.median(count[kind] for count in counts)
            if calls and kind not in self.seconds_by_kind:
                self.seconds_by_kind[kind] = self.measure_ceph_client() if kind == CEPH_CLIENT else self.measure_read(examples[kind])
            seconds = self.seconds_by_kind.get(kind, 0)
            rows.append((kind, calls, round(1000 * seconds), calls * seconds))
        print_table([title, "calls", "processor milliseconds for one", "seconds for all"], sorted(rows, key=lambda row: -row[3]))

    def measure_ceph_client(self) -> float:
        return self.cluster.call(self.home, "time_ceph_client")

    def measure_read(self, call: str) -> float:
        path = re.sub(r"/nodes/[^/]+/qemu/", f"/nodes/{self.home}/qemu/", call.removeprefix("GET "))
        before = self.read_api_seconds()
        self.cluster.call(self.cluster.nodes[0], "repeat_read", path=path, times=REPEATS)
        return (self.read_api_seconds() - before) / REPEATS

    def read_api_seconds(self) -> float:
        nodes = self.cluster.call_everywhere("read_processor_seconds").values()
        return sum(services[name] for services in nodes for name in API_SERVICES)


def name_kind(call: str) -> str:
    for pattern, placeholder in [(r"/nodes/[^/]+", "/nodes/NODE"), (r"/qemu/\d+", "/qemu/ID"), (r"UPID[^/]+", "UPID")]:
        call = re.sub(pattern, placeholder, call)
    return call
