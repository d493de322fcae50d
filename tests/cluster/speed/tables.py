"""Prints the results as Markdown tables. Each figure is the median of a contestant's runs."""
import statistics
from collections.abc import Iterable

from .runs import FLOOR, MIGRATEALL, SCRIPT, Results, Run, find_median

FIRST_MIGRATION_WITHIN_SECONDS = 8

# What is aimed at, its value in each run, and the limit for their median.
Aim = tuple[str, list[float], float]


def print_table(heads: Iterable[str], rows: Iterable[Iterable[str | float]]) -> None:
    heads = list(heads)
    print()
    for row in [heads, ["---"] * len(heads), *rows]:
        print("|", " | ".join(cell if isinstance(cell, str) else f"{round(cell, 1):g}" for cell in row), "|")


def join_values(values: Iterable[float]) -> str:
    return ", ".join(f"{round(value, 1):g}" for value in values)


def print_times(title: str, results: Results) -> None:
    counts = sorted({count for runs in results.values() for run in runs for count in run.count_seconds_by_running_migrations()})
    rows = []
    for contestant, runs in results.items():
        splits = [run.count_seconds_by_running_migrations() for run in runs]
        row: list[str | float] = [contestant, join_values(run.seconds for run in runs), find_median(runs)]
        row.append(find_median(runs, Run.seconds_to_first_migration))
        row += [statistics.median(split[count] for split in splits) for count in counts]
        row.append(find_median(runs, Run.seconds_after_last_migration))
        rows.append(row)
    at_once = [f"with {count} running" for count in counts]
    print_table([f"{title}, in seconds", "runs", "median", "before the first migration", *at_once, "after the last"], rows)


def print_processor_times(title: str, results: Results) -> None:
    services = list(results[next(iter(results))][0].processor_seconds)
    rows: list[list[str | float]] = []
    for contestant, runs in results.items():
        by_service = [statistics.median(run.processor_seconds[service] for run in runs) for service in services]
        rows.append([contestant, find_median(runs, Run.sum_processor_seconds), *by_service])
    print_table([f"{title}, in processor seconds", "all", *services], rows)


def list_drain_aims(drains: list[Run], results: Results, has_ha: bool, link_bytes_per_second: float | None) -> list[Aim]:
    seconds = [run.seconds for run in drains]
    allowance = 10 if has_ha else 5
    processor_floor = find_median(results[FLOOR], Run.sum_processor_seconds)
    aims: list[Aim] = [
        (f"the drain, against 1.1 times the floor plus {allowance}", seconds, 1.1 * find_median(results[FLOOR]) + allowance),
        ("its first migration", [run.seconds_to_first_migration() for run in drains], FIRST_MIGRATION_WITHIN_SECONDS),
    ]
    if link_bytes_per_second:
        link_seconds = find_median(drains, lambda run: sum(migration.sent_bytes for migration in run.migrations)) / link_bytes_per_second
        aims.append(("the drain, against 1.1 times the link's time plus 5", seconds, 1.1 * link_seconds + 5))
        aims.append(("the drain, against migrateall plus 5", seconds, find_median(results[MIGRATEALL]) + 5))
    elif not has_ha:
        aims.append(("its processor seconds above the floor's", [run.sum_processor_seconds() - processor_floor for run in drains], 15))
    return aims


def list_return_aims(returns: list[Run], results: Results) -> list[Aim]:
    return [
        ("the return, against 1.5 times the script", [run.seconds for run in returns], 1.5 * find_median(results[SCRIPT])),
        ("its first migration", [run.seconds_to_first_migration() for run in returns], FIRST_MIGRATION_WITHIN_SECONDS),
    ]


def print_aims(program: str, aims: list[Aim]) -> None:
    rows: list[list[str | float]] = []
    for subject, values, limit in aims:
        median = statistics.median(values)
        rows.append([subject, join_values(values), median, limit, "met" if median <= limit else "missed"])
    print_table([program, "runs", "median", "at most", "aim"], rows)
