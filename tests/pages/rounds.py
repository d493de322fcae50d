"""What the operator of tests/end_to_end/rounds.rs does in a browser, and a scheduled update of the demo through each of its states.

usage: rounds.py STEP CONSOLE | rounds.py demo PITLANE    with PITLANE_PICTURES=DIR a picture of each page is kept
"""

import os
import re
import sys
from collections.abc import Callable
from pathlib import Path

from playwright.sync_api import Page, expect, sync_playwright  # type: ignore[import-untyped, import-not-found, unused-ignore]
from walk import CHROMIUM, PATIENCE, Walk, demo, wait_for

# In pixels, with the demo's five nodes and 40 guests.
PHONE_PAGE_MAX = 4_000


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
    expect(page.get_by_text("What guests will notice")).to_be_visible()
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
    expect(page.locator("section.call")).to_contain_text("FAN3 of pve5")
    walk.look("round-halted", "/rounds/december")
    page.get_by_role("button", name=re.compile("^Go on with pve")).click()
    expect(page.get_by_text("Accepted.")).to_be_visible(timeout=PATIENCE)


def report(walk: Walk, page: Page) -> None:
    page.get_by_role("link", name="Rolling updates").click()
    page.get_by_role("link", name="Rolling update december: 6 of 6 done, finished").click()
    expect(page.locator("h1")).to_have_text("Finished: 6 of 6 nodes updated")
    expect(page.locator(".gantt.nodes li:has(rect.done)")).to_have_count(6)
    walk.look("round-report", "/rounds/december")
    walk.describe("finished", status_page=False)


def play(walk: Walk, page: Page, button: str) -> None:
    page.goto(walk.base + "/demo")
    page.get_by_role("button", name=button).click()
    expect(page.locator("h1")).to_have_text("Done")


def look_at_round(walk: Walk, name: str, address: str) -> None:
    walk.look(name, address)
    height = walk.screens[1][1].evaluate("document.body.scrollHeight")
    if height > PHONE_PAGE_MAX:
        walk.fault(f"{name}: {height} pixels high on a phone, at most {PHONE_PAGE_MAX}")


def skip_until(walk: Walk, page: Page, address: str, words: str) -> None:
    """Moves the demo's clock in small steps until the page says so."""
    for _ in range(120):
        page.goto(address)
        if words in page.inner_text("main"):
            return
        skip = {"scenario": "skip", "time": "3m"}
        assert page.request.post(walk.base + "/api/v1/demo/scenarios", headers=walk.description.headers, data=skip, timeout=PATIENCE).ok
    raise SystemExit(f"{address} never says {words!r}:\n{page.inner_text('main')}")


def edit_schedules(walk: Walk, page: Page) -> None:
    """A second schedule is added with a mistake, corrected, changed and removed."""
    walk.look("rounds-list", "/rounds")
    walk.look("schedule", "/schedules/monthly")
    page.goto(walk.base + "/rounds")
    page.get_by_role("link", name="Add a schedule").click()
    page.fill("[name=name]", "reboots")
    page.fill("[name=reboot_due]", "a fortnight")
    page.fill("[name=every]", "")
    page.get_by_label("A reboot, for any reason").check()
    page.get_by_role("button", name="Save the schedule").click()
    expect(page.locator("[name=reboot_due]")).to_have_attribute("aria-invalid", "true")
    walk.judge("schedule with a mistake", page)
    page.fill("[name=reboot_due]", "14d")
    page.keyboard.press("Enter")
    page.get_by_role("link", name="reboots").click()
    expect(page.get_by_label("A reboot, for any reason")).to_be_checked()
    page.fill("[name=reboot_due]", "21d")
    page.keyboard.press("Enter")
    expect(page.locator("tr", has_text="reboots")).to_contain_text("21")
    page.get_by_role("link", name="reboots").click()
    page.get_by_text("Remove the schedule").click()
    page.get_by_role("button", name="Remove reboots").click()
    expect(page.locator("#schedules tbody tr")).to_have_count(1)


def follow_scheduled_update(walk: Walk, page: Page) -> None:
    """The plan goes beyond the standing approval, is approved and moved, halts once, and is finished."""
    play(walk, page, "Skip to the scheduled update")
    path = wait_for(page, walk.base, "waits for an approval", "section.call a")
    address = walk.base + path
    walk.look("round-asks-overview", "/")
    look_at_round(walk, "round-approve", path)
    walk.describe("planned by a schedule")
    page.goto(address)
    expect(page.locator("section.call")).to_contain_text("standing approval does not cover")
    expect(page.locator(".why li").first).to_contain_text("build2 is shut down")
    page.get_by_role("button", name="Approve and send 2 emails").click()
    page.get_by_text("Not on this date?").click()
    page.fill("[name=at]", "2026-03-25T22:00")
    page.get_by_role("button", name="Plan it for that date").click()
    wait_for(page, address, "on Wednesday 25", "")
    look_at_round(walk, "round-approved", path)
    play(walk, page, "Skip to the scheduled update")
    skip_until(walk, page, address, "no answer from 2 customers")
    for customer in ("acme", "globex"):
        answer = f"{walk.base}/api/v1{path}/customers/{customer}/answer"
        assert page.request.post(answer, headers=walk.description.headers, data={"answer": "read"}).ok
    skip_until(walk, page, address, "1 of 5")
    play(walk, page, "Make the next installation fail")
    skip_until(walk, page, address, "failed: no space left on device")
    look_at_round(walk, "round-halted", path)
    page.get_by_role("button", name=re.compile("^Try pve. again")).click()
    wait_for(page, address, "Pause after", "")
    look_at_round(walk, "round-running", path)
    walk.look("round-running-overview", "/")
    wait_for(page, walk.base, "Back at about", "")
    skip_until(walk, page, address, "Finished: 5 of 5 nodes updated")
    look_at_round(walk, "round-finished", path)
    walk.look("node-patches", "/nodes/pve3")


def walk_through_demo(program: str, pictures: Path | None) -> None:
    with demo(program) as (base, token), sync_playwright() as playwright:
        walk = Walk(playwright.chromium.launch(executable_path=CHROMIUM, args=["--no-sandbox"]), base, token, pictures)
        page = walk.visitor(1440, "light", scripts=True)
        edit_schedules(walk, page)
        follow_scheduled_update(walk, page)
    print(f"pages: {walk.looked} passed, {len(walk.faults)} failed")
    assert not walk.faults, walk.faults


def run_step(steps: dict[str, Callable[[Walk, Page], None]]) -> None:
    step, console = sys.argv[1:]
    pictures = os.environ.get("PITLANE_PICTURES")
    with sync_playwright() as playwright:
        walk = Walk(playwright.chromium.launch(executable_path=CHROMIUM), console, "alice", Path(pictures) if pictures else None)
        steps[step](walk, walk.visitor(1440, "light"))
    assert not walk.faults, walk.faults


if __name__ == "__main__":
    if sys.argv[1] == "demo":
        walk_through_demo(sys.argv[2], Path(folder) if (folder := os.environ.get("PITLANE_PICTURES")) else None)
    else:
        run_step({"start": start, "wait": wait, "resume": resume, "report": report})
