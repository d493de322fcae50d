"""The report that a user can send: versions, and each story's result and time."""
import dataclasses
import enum
import re
import time


class Outcome(enum.Enum):
    PASSED = "passed"
    FAILED = "FAILED"
    NOT_RUN = "not run"


@dataclasses.dataclass(frozen=True)
class Row:
    story: str
    outcome: Outcome
    seconds: float | None
    reason: str


class Report:
    def __init__(self, versions: dict[str, str]) -> None:
        self.versions = versions
        self.rows: list[Row] = []
        self.began = time.monotonic()
        self.was_interrupted = False

    def add(self, story: str, outcome: Outcome, seconds: float | None = None, reason: str = "") -> None:
        self.rows.append(Row(story, outcome, seconds, reason.partition("\n")[0]))

    def count(self, outcome: Outcome) -> int:
        return sum(row.outcome is outcome for row in self.rows)

    def exit_code(self) -> int:
        if self.was_interrupted:
            return 130
        return 1 if self.count(Outcome.FAILED) else 0

    def render(self, secrets: list[str], addresses: dict[str, str]) -> str:
        lines = [f"# pitlane's cluster suite, {time.strftime('%Y-%m-%d')}", ""]
        lines += [f"- {part}: {version}" for part, version in self.versions.items()]
        lines += ["", "| story | result | time | reason |", "|---|---|---:|---|"]
        for row in self.rows:
            took = "" if row.seconds is None else format_time(row.seconds)
            reason = redact(row.reason, secrets, addresses).replace("|", "\\|")
            lines.append(f"| {row.story} | {row.outcome.value} | {took} | {reason} |")
        counts = ", ".join(f"{self.count(outcome)} {outcome.value.lower()}" for outcome in Outcome)
        lines += ["", f"{counts}, in {format_time(time.monotonic() - self.began)}", ""]
        return "\n".join(lines)


def redact(reason: str, secrets: list[str], addresses: dict[str, str]) -> str:
    """A reason may quote pitlane or Proxmox. Links go too, because that of a job sheet gives access."""
    for secret in secrets:
        reason = reason.replace(secret, "SECRET")
    reason = re.sub(r"https?://\S+", "URL", reason)
    for node, address in addresses.items():
        reason = re.sub(rf"\b{re.escape(address)}\b", node, reason)
    return reason


def format_time(seconds: float) -> str:
    minutes, rest = divmod(round(seconds), 60)
    return f"{minutes}m{rest:02}s"
