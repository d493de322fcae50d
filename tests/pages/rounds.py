"""What the operator of tests/end_to_end/rounds.rs does in a browser.

usage: rounds.py STEP CONSOLE    with PITLANE_PICTURES=DIR a picture of each page is kept
"""

import os
import sys
from collections.abc import Callable
from pathlib import Path

from playwright.sync_api import Page, expect, sync_playwright  # type: ignore[import-untyped, import-not-found, unused-ignore]
from walk import CHROMIUM, PATIENCE, Walk


def start(walk: Walk, page: Page) -> None:
    walk.look("round-new", "/rounds")
    page.get_by_role("link", name="Rolling updates").click()
    page.fill("[name=round]", "december")
    page.get_by_label("Hours").select_option("nights")
    page.get_by_label("Watch the first node for").fill("5s")
    page.get_by_text("More", exact=True).click()
    page.get_by_label("Soak of each node").fill("2s")
    page.get_by_role("button", name="Only show the plan").click()
    expect(page.get_by_text("Nothing was stored or touched")).to_be_visible(timeout=PATIENCE)
    expect(page.get_by_text("No guest stops")).to_be_visible()
    walk.judge("round-plan-only", page)
    page.get_by_role("button", name="Make the plan").click()
    expect(page.get_by_text("No guest stops")).to_be_visible(timeout=PATIENCE)
    walk.look("round-plan", "/rounds/december")
    walk.describe("planned", status_page=False)
    page.get_by_role("button", name="Approve the rolling update").click()
    expect(page.get_by_text("Accepted.")).to_be_visible(timeout=PATIENCE)


def wait(walk: Walk, page: Page) -> None:
    expect(page.get_by_role("link", name="Rolling update december: 2 of 6 done, next window")).to_contain_text("over by about")
    walk.look("round-overview", "/")
    walk.look("round-case", "/cases/1")


def resume(walk: Walk, page: Page) -> None:
    page.get_by_role("link", name="Open the rolling update").click()
    expect(page.locator("[data-live=call]")).to_contain_text("FAN3 of pve5")
    walk.look("round-halted", "/rounds/december")
    page.get_by_role("button", name="Resume").click()
    expect(page.get_by_text("Accepted.")).to_be_visible(timeout=PATIENCE)


def report(walk: Walk, page: Page) -> None:
    page.get_by_role("link", name="Rolling updates").click()
    page.get_by_role("link", name="Rolling update december: 6 of 6 done, finished").click()
    expect(page.locator("tbody tr")).to_have_count(6)
    walk.look("round-report", "/rounds/december")
    walk.describe("finished", status_page=False)


def run_step(steps: dict[str, Callable[[Walk, Page], None]]) -> None:
    step, console = sys.argv[1:]
    pictures = os.environ.get("PITLANE_PICTURES")
    with sync_playwright() as playwright:
        walk = Walk(playwright.chromium.launch(executable_path=CHROMIUM), console, "alice", Path(pictures) if pictures else None)
        steps[step](walk, walk.visitor(1440, "light"))
    assert not walk.faults, walk.faults


if __name__ == "__main__":
    run_step({"start": start, "wait": wait, "resume": resume, "report": report})
