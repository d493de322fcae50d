"""Recovery in a browser: by hand for tests/end_to_end/recovery.rs, and with the restore script in the demo.

usage: recovery.py STEP CONSOLE | recovery.py demo PITLANE    with PITLANE_PICTURES=DIR a picture of each page is kept
"""

import os
import sys
from pathlib import Path

from described import Description
from playwright.sync_api import Page, expect, sync_playwright  # type: ignore[import-untyped, import-not-found, unused-ignore]
from rounds import run_step
from walk import CHROMIUM, PATIENCE, Walk, demo, wait_for


def send(page: Page, button: str) -> None:
    page.get_by_role("button", name=button, exact=True).click()
    expect(page.get_by_text("Accepted")).to_be_visible(timeout=PATIENCE)


def before(walk: Walk, page: Page) -> None:
    page.get_by_role("link", name="What to fix").click()
    page.get_by_role("link", name="Test <b>db</b> next").click()
    walk.look("recovery-guest", page.url)
    page.get_by_label("How long did the restore take?").fill("2m")
    send(page, "It worked")
    walk.look("recovery-cards", "/recovery")
    walk.look("recovery-paper", "/recovery/pve2")


def on_the_day(walk: Walk, page: Page) -> None:
    api = Description(page.request, page.url.rstrip("/"), "alice")
    expect(page.locator(".failed [aria-current]")).to_contain_text("Confirm it is off")
    expect(page.locator(".tile.no")).to_contain_text("3 guests down")
    overview = page.url
    page.goto(f"{overview}cases/1")
    sheet = page.locator("a[href*='/job/']").first.get_attribute("href")
    assert sheet
    for name, path in [("overview", "/"), ("node", "/nodes/pve2"), ("sheet", sheet), ("off", f"{sheet}/off?serial=4D2W")]:
        walk.look(f"failed-{name}", path)
    page.goto(overview)
    page.get_by_role("link", name="Open the recovery plan").click()
    expect(page.locator("li pre").first).to_contain_text("#   mv ")
    page.get_by_label("The serial number on the server").fill("5n81-4d2w")
    send(page, "I have seen that it is off")
    block = page.locator("li pre").first
    expect(block).not_to_contain_text("#   mv ")
    # The explanations in a block are indented; a disabled line is not.
    assert not any(line.startswith("#") for line in block.inner_text().splitlines()), block.inner_text()
    walk.look("recovery-plan", "/recovery/pve2")
    walk.faults += api.judge("/api/v1/recovery?node=pve2", api.spec["paths"]["/api/v1/recovery"]["get"])
    metrics = page.request.get(f"{api.base}/metrics", headers=api.headers).text()
    assert 'pitlane_recovery_guests_down{node="pve2"} 3' in metrics and 'pitlane_recovery_cards{colour="red"} 1' in metrics
    page.get_by_text("Mark files").click()
    send(page, "Skip it")


def after(walk: Walk, page: Page) -> None:
    page.goto(f"{page.url}cases/1")
    page.get_by_text("More actions", exact=True).click()
    page.get_by_text("Record a vendor ticket").click()
    page.get_by_label("Who is asked next").fill("the duty manager")
    send(page, "Save the vendor's ticket")
    walk.look("recovery-case", "/cases/1")
    walk.look("recovery-report", "/cases/1/report")
    walk.describe("recovered", status_page=False)
    page.locator("a[href*='/job/']").first.click()
    for text in ["SR-4711", "the duty manager"]:
        expect(page.locator(".sheet #vendor")).to_contain_text(text)


def play(walk: Walk, page: Page, scenario: str, **fields: str) -> None:
    address, headers = f"{walk.base}/api/v1/demo/scenarios", walk.description.headers
    answer = page.request.post(address, headers=headers, data={"scenario": scenario, **fields}, timeout=PATIENCE)
    assert answer.ok, answer.text()


def look_at_plan(walk: Walk, name: str) -> None:
    walk.look(name, "/recovery/pve3")
    walk.faults += walk.description.judge("/api/v1/recovery?node=pve3", walk.description.spec["paths"]["/api/v1/recovery"]["get"])


def test_a_guest_and_report_it(walk: Walk, page: Page) -> None:
    walk.look("readiness", "/recovery")
    page.goto(f"{walk.base}/guests/304")
    send(page, "Test it now")
    # The page follows the test by itself, and is loaded again with its result.
    expect(page.get_by_role("button", name="Test it now")).to_be_visible()
    expect(page.get_by_text("Restored and answered").first).to_be_visible()
    walk.look("tested-guest", "/guests/304")
    page.goto(f"{walk.base}/recovery")
    page.get_by_text("Make a report").click()
    page.get_by_label("For").select_option("initech")
    page.get_by_role("button", name="Show the report").click()
    expect(page.locator("h1")).to_contain_text("February 2026")
    expect(page.locator("table").first).to_have_css("table-layout", "fixed")  # The security policy lets the style through.
    assert "pve" not in page.inner_text("main"), page.inner_text("main")
    walk.look("monthly-report", page.url)


def bring_guests_back(walk: Walk, page: Page) -> None:
    plan = f"{walk.base}/recovery/pve3"
    play(walk, page, "kill-node", node="pve3")
    wait_for(page, plan, "May pitlane bring", "")
    look_at_plan(walk, "node-failed-approve")
    expect(page.locator(".order")).to_contain_text("go back to those of the backup")
    page.get_by_role("button", name="Bring these").click()
    expect(page.locator(".five")).to_contain_text(", by ")
    look_at_plan(walk, "node-failed-running")
    expect(page.locator(".order tr", has_text="Restore from backup").locator(".say.ok").first).to_be_attached()
    wait_for(page, plan, "build3 is still down", "")
    look_at_plan(walk, "node-failed-by-hand")
    # The page is loaded again when the last of the other guests is back.
    expect(page.get_by_text("guests are back, the last at")).to_be_visible()
    page.locator(".call").get_by_label("Reason").fill("it has no backup")
    send(page, "Leave build3 off")
    wait_for(page, plan, "Repair pve3 next", "")
    look_at_plan(walk, "node-failed-back")
    walk.look("report-with-outage", "/recovery-report?month=2026-03")
    walk.describe("recovered")
    report = walk.description.get("/api/v1/recovery/report?month=2026-03")
    assert report["outages"] and report["tests"], report
    walk.faults += walk.description.judge("/api/v1/recovery/report?month=2026-03", walk.description.spec["paths"]["/api/v1/recovery/report"]["get"])
    # While a technician has the node, nobody may switch it on.
    expect(page.locator(".call").last).to_contain_text("pitlane cannot switch it on yet")
    done = {"ask": "done", "case": walk.description.get("/api/v1/recovery?node=pve3")["plan"]["case"], "note": "repaired", "hands_off": False}
    assert page.request.post(f"{walk.base}/api/v1/requests", headers=walk.description.headers, data=done).ok
    send(page, "Switch pve3 on through its BMC")
    wait_for(page, plan, "pve3 is online", "")
    look_at_plan(walk, "node-returned")


def walk_through_demo(program: str) -> None:
    pictures = os.environ.get("PITLANE_PICTURES")
    with demo(program) as (base, token), sync_playwright() as playwright:
        walk = Walk(playwright.chromium.launch(executable_path=CHROMIUM), base, token, Path(pictures) if pictures else None)
        page = walk.visitor(1440, "light")
        test_a_guest_and_report_it(walk, page)
        bring_guests_back(walk, page)
    print(f"pages: {walk.looked} passed, {len(walk.faults)} failed")
    assert not walk.faults, walk.faults


if __name__ == "__main__":
    if sys.argv[1] == "demo":
        walk_through_demo(sys.argv[2])
    else:
        run_step({"before": before, "on-the-day": on_the_day, "after": after})
