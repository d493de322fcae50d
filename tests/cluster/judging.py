"""How a story states what must be true, and how it ends without a pass."""
import logging
import time
from collections.abc import Callable
from typing import TypeVar

POLL_SECONDS = 1
# For one step of pitlane or Proxmox with guests of a few megabytes. HA's fencing is the slowest, at about three minutes.
STEP_SECONDS = 6 * 60

log = logging.getLogger("suite")
Value = TypeVar("Value")


class Failure(Exception):
    """The story has failed. The first line goes into the report."""


class NotRun(Exception):
    """The site lacks what the story needs."""


def narrate(text: str) -> None:
    log.info("--- %s", text)
    try:
        print(time.strftime("  %H:%M:%S"), text, flush=True)
    except OSError:
        # The clean-up must go on when the terminal is gone.
        pass


def expect(claim: str, is_true: object, seen: object = None) -> None:
    if not is_true:
        raise Failure(f"not true: {claim}" + ("" if seen is None else f" (seen: {seen})"))


def wait_until(claim: str, read: Callable[[], Value | None], seconds: float = STEP_SECONDS, poll_seconds: float = POLL_SECONDS) -> Value:
    """Returns the first reading that is true."""
    deadline = time.monotonic() + seconds
    while not (value := read()):
        if time.monotonic() > deadline:
            raise Failure(f"not within {seconds:.0f} s: {claim}")
        time.sleep(poll_seconds)
    narrate(claim)
    return value


def expect_for(seconds: float, claim: str, read: Callable[[], object]) -> None:
    """For what must not happen. A story shows afterwards that it does happen once it may, so that the silence proves something."""
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        expect(claim, read())
        time.sleep(POLL_SECONDS)
    expect(claim, read())
    narrate(f"{claim}, for {seconds:.0f} s")
