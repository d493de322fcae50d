"""What the operator of tests/end_to_end/recovery.rs does in a browser.

usage: recovery.py STEP CONSOLE    with PITLANE_PICTURES=DIR a picture of each page is kept
"""

from described import Description
from playwright.sync_api import Page, expect  # type: ignore[import-untyped, import-not-found, unused-ignore]
from rounds import run_step
from walk import PATIENCE, Walk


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
    expect(page.locator("li pre").first).not_to_contain_text("#")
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
        expect(page.locator(".sheet [data-live=vendor]")).to_contain_text(text)


if __name__ == "__main__":
    run_step({"before": before, "on-the-day": on_the_day, "after": after})
