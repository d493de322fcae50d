"""What is measured in one drain or one return."""
import collections
import dataclasses
import itertools
import statistics
from collections.abc import Callable, Iterable

FLOOR = "floor"
MIGRATEALL = "pvenode migrateall"
SCRIPT = "script"
# The default of pitlane's `packing.slots_out`.
SLOTS = 3


@dataclasses.dataclass
class Migration:
    """The times are seconds from the start of the run."""

    guest: int
    began: float
    ended: float
    sent_bytes: int


@dataclasses.dataclass
class Run:
    seconds: float
    migrations: list[Migration]
    # By service, of all nodes.
    processor_seconds: dict[str, float]
    # The method and path of each of pitlane's calls to the API.
    calls: list[str]
    ceph_clients: int

    def sum_processor_seconds(self) -> float:
        return sum(self.processor_seconds.values())

    def seconds_to_first_migration(self) -> float:
        return min(migration.began for migration in self.migrations)

    def seconds_after_last_migration(self) -> float:
        return self.seconds - max(migration.ended for migration in self.migrations)

    def count_seconds_by_running_migrations(self) -> dict[int, float]:
        """Between the start of the first migration and the end of the last, how long none ran, one, two, and so on."""
        moments = sorted(at for migration in self.migrations for at in (migration.began, migration.ended))
        seconds: dict[int, float] = collections.defaultdict(float)
        for start, end in itertools.pairwise(moments):
            running = sum(migration.began <= start < migration.ended for migration in self.migrations)
            seconds[running] += end - start
        return seconds


# The runs of each contestant.
Results = dict[str, list[Run]]


def find_median(runs: Iterable[Run], figure: Callable[[Run], float] = lambda run: run.seconds) -> float:
    return statistics.median(map(figure, runs))
