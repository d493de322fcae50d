"""Compares a JSON answer of a released version with today's. New keys and new entries of lists are allowed."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

# The ends of the paths whose values are computed for each request: forecasts, proposals, commands to paste, built-in texts, the
# current time, the program's version and fresh readings. Only their keys and types must stay. Never add a value that is stored.
COMPUTED = re.compile(r"""^\.(took|version)$ | \.(
    time_box\.(way_back|abort_by|done_by|basis) | cards\[\]\.(way_back|back_in|colour|findings) | trial | failure\.automatic | guests\[\]\.off
    | plan\.(at|first|home) | (phases|waits)\[\]\.took | todo | back_by | over_by | languages?(\[\])?\.texts
    | (findings\[\]|verdict)\.at | uptime | now | age | made_at | turn_at | config\.since | read_at(?<!messages\[\]\.read_at) | Ok
)$""", re.VERBOSE)

# The entries of two lists are paired by the first of these keys that tells them apart, or else by position.
IDENTIFYING_KEYS = ("id", "seq", "guest", "node", "name", "kind")


@dataclass
class Comparison:
    written_at: str
    """When the state was written, in ISO 8601."""
    stored_texts: set[str]
    saves_max: int
    """How often an open case may be saved after the start."""

    def find_losses(self, then: Any, now: Any, path: str = "") -> Iterator[str]:
        if COMPUTED.search(re.sub(r"\[.*?\]", "[]", path)):
            yield from find_shape_losses(then, now, path)
        elif isinstance(then, dict) and isinstance(now, dict):
            yield from self.find_entry_losses(then, now, path, ".{}")
        elif isinstance(then, list) and isinstance(now, list):
            # A report sorts its waits by their length, which may differ, so they are paired by their start.
            keys = ("first",) if path == ".waits" else IDENTIFYING_KEYS
            key = next((key for key in keys if is_identifying(key, then) and is_identifying(key, now)), None)
            yield from self.find_entry_losses(index_by(key, then), index_by(key, now), path, "[{}]")
        elif then != now and not self.may_differ(then, now, path):
            yield f"{path} was {then!r:.200} and is {now!r:.200}"

    def find_entry_losses(self, then: dict[str, Any], now: dict[str, Any], path: str, key_format: str) -> Iterator[str]:
        for key, value in then.items():
            entry_path = path + key_format.format(key)
            if key in now:
                yield from self.find_losses(value, now[key], entry_path)
            else:
                yield f"{entry_path} is gone"

    def may_differ(self, then: Any, now: Any, path: str) -> bool:
        if path.endswith(".revision") and isinstance(then, int):
            return now in range(then + 1, then + self.saves_max + 1)
        if not isinstance(then, str) or not isinstance(now, str) or not now:
            return False
        is_forecast = path.endswith(".back_at") and then > self.written_at
        is_unstored_sentence = " " in then and then not in self.stored_texts
        return is_forecast or is_unstored_sentence


def adopt_timetable(then: dict[str, Any], now: dict[str, Any]) -> None:
    """Gives a released proposal today's estimates. Its guests, targets, methods and hash must stay."""
    then["forecast"]["secs"] = int(now["forecast"]["secs"])

    moves_now = index_by("guest", now["moves"])
    for guest, move in index_by("guest", then["moves"]).items():
        move["expected"] |= {key: int(moves_now[guest]["expected"][key]) for key in ("begins", "ends")}
        # Every release leaves this list out for a move that waits for no other.
        move.pop("after", None)


def find_shape_losses(then: Any, now: Any, path: str) -> Iterator[str]:
    if then is None or now is None:
        return
    if type_name(then) != type_name(now):
        yield f"{path} was a {type_name(then)} and is a {type_name(now)}"
    elif isinstance(then, dict):
        for key, value in then.items():
            if key in now:
                yield from find_shape_losses(value, now[key], f"{path}.{key}")
            else:
                yield f"{path}.{key} is gone"
    elif isinstance(then, list) and now:
        for entry in then:
            by_candidate = [list(find_shape_losses(entry, candidate, f"{path}[]")) for candidate in now]
            by_candidate.sort(key=len)
            yield from by_candidate[0]


def type_name(value: Any) -> str:
    return "number" if type(value) in (int, float) else type(value).__name__


def is_identifying(key: str, entries: list[Any]) -> bool:
    return len({str(entry[key]) for entry in entries if isinstance(entry, dict) and key in entry}) == len(entries)


def index_by(key: str | None, entries: list[Any]) -> dict[str, Any]:
    return {str(entry[key] if key else position): entry for position, entry in enumerate(entries)}


def find_texts(value: Any) -> Iterator[str]:
    if isinstance(value, str):
        yield value
    elif isinstance(value, dict):
        yield from find_texts(list(value.values()))
    elif isinstance(value, list):
        for entry in value:
            yield from find_texts(entry)
