#!/usr/bin/env python3
"""The pages in a real browser: a fan of the demo's cluster fails, and its case is followed from the first alarm to the report by the
pages alone, on a desktop and on a phone, light and dark, then once more without scripts. On every page axe-core looks for what keeps
people out, and nothing may be wider than the screen.

usage: walk.py PITLANE [PICTURES]    the program, and a directory for a picture of each page
"""

import os
import re
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import hardware
import layout
from axe_playwright_python.sync_playwright import Axe  # type: ignore[import-untyped, import-not-found, unused-ignore]
from conversation import Conversation, use_the_command_line
from described import Description
from fan import Fan
from playwright.sync_api import (  # type: ignore[import-untyped, import-not-found, unused-ignore]
    Browser,
    FilePayload,
    Page,
    expect,
    sync_playwright,
)

CHROMIUM = "/usr/bin/chromium"
# Width and colours. Everybody has one of these.
SCREENS = [("desktop", 1440, "light"), ("phone", 390, "dark")]
NARROWEST = 320
PATIENCE = int(os.environ.get("PITLANE_PATIENCE", "300")) * 1000
DEMO_START = "2026-03-02T08:00:00Z"
# The walk moves the demo's clock itself. At a higher speed, a slow browser would miss states that end with time.
WALK_SPEED = 1
# Of a minute each. The longest wait is a soak of 20 minutes and the failback.
SKIPS_MAX = 60
# Compressed by nothing, with the style sheet.
SHEET_MAX = 44_000
OVERVIEW_MAX = 67_000
# On each node.
GUESTS = 8
REPAIR = "connector reseated"
# live.js does not refresh a page until a test allows it, so nothing depends on the moment at which it asks.
HOLD_REFRESHES = """{
    const ask = fetch;
    window.fetch = (address, options) => window.mayRefresh || options.method ? ask(address, options) : new Promise(() => {});
}"""


class Walk:
    """Counts what was looked at, and keeps every fault until the end."""

    def __init__(self, browser: Browser, base: str, token: str, pictures: Path | None) -> None:
        self.browser, self.base, self.token, self.pictures = (
            browser,
            base,
            token,
            pictures,
        )
        self.looked = 0
        self.faults: list[str] = []
        # Playwright's five seconds are too short on a busy machine.
        expect.set_options(timeout=PATIENCE)
        self.description = Description(browser.new_context().request, base, token)
        self.screens = [(screen, self.visitor(width, scheme)) for screen, width, scheme in SCREENS]
        for _, page in self.screens:
            # A page must not change while axe-core judges it.
            page.add_init_script(HOLD_REFRESHES)

    def fault(self, text: str) -> None:
        print(f"pages: {text}", flush=True)
        self.faults.append(text)

    def visitor(self, width: int, scheme: str, scripts: bool = True) -> Page:
        """Somebody with a browser of their own, who is logged in."""
        context = self.browser.new_context(
            viewport={"width": width, "height": 900},
            color_scheme="dark" if scheme == "dark" else "light",
            java_script_enabled=scripts,
        )
        page = context.new_page()
        page.set_default_timeout(PATIENCE)
        page.on("pageerror", lambda error: self.fault(f"{page.url}: {error}"))
        page.goto(self.base + "/login")
        page.fill("input[name=token]", self.token)
        page.click("button.main")
        expect(page.locator("h1")).to_be_visible()
        return page

    def look(self, name: str, address: str) -> None:
        """The same page on every screen."""
        for screen, page in self.screens:
            page.goto(address if "://" in address else self.base + address)
            self.judge(f"{name} ({screen})", page)
            if self.pictures:
                page.screenshot(path=self.pictures / f"{name}-{screen}.png", full_page=True)

    def describe(self, state: str, status_page: bool = True) -> None:
        """Every answer of the API, as it is now."""
        self.looked += 1
        for fault in self.description.faults(status_page=status_page):
            self.fault(f"{state}: {fault}")

    def judge(self, name: str, page: Page) -> None:
        self.looked += 1
        for violation in Axe().run(page).response["violations"]:
            where = "; ".join(str(node["target"]) for node in violation["nodes"][:3])
            self.fault(f"{name}: {violation['id']}: {violation['help']}: {where}")
        size = page.viewport_size or {"width": NARROWEST, "height": 900}
        for width in (size["width"], NARROWEST):
            page.set_viewport_size({"width": width, "height": size["height"]})
            over = page.evaluate("document.documentElement.scrollWidth - document.documentElement.clientWidth")
            if over > 0:
                self.fault(f"{name}: {over} pixels wider than {width}")
        page.set_viewport_size({"width": size["width"], "height": size["height"]})

    def weigh(self, name: str, address: str, limit: int) -> None:
        page = self.screens[0][1]
        answer = page.goto(self.base + address)
        style = page.request.get(self.base + "/style.css")
        weight = len(answer.body() if answer else b"") + len(style.body())
        print(f"pages: {name} has {weight} bytes with its style", flush=True)
        if weight > limit:
            self.fault(f"{name}: {weight} bytes with its style, at most {limit}")


@contextmanager
def demo(program: str) -> Iterator[tuple[str, str]]:
    """The demo's cluster after its story, with its pages: their address, and the operator's token."""
    with tempfile.TemporaryDirectory(prefix="pages") as state, serve_demo(program, Path(state)) as access:
        yield access


@contextmanager
def slow_demo_with_state(program: str) -> Iterator[tuple[str, str, Path]]:
    """Like `demo`, but only its story is played fast. It also yields the demo's directory."""
    with tempfile.TemporaryDirectory(prefix="pages") as state:
        story = [program, "demo", "--speed", "60", "--start", DEMO_START, "--dir", state]
        subprocess.run(story, stdout=subprocess.DEVNULL, check=True)
        with serve_demo(program, Path(state), WALK_SPEED) as access:
            yield *access, Path(state)


@contextmanager
def serve_demo(program: str, state: Path, speed: int = 30) -> Iterator[tuple[str, str]]:
    """Like `demo`, in a directory that may hold an earlier demo."""
    command = [program, "demo", "--speed", str(speed), "--serve", "--start", DEMO_START, "--dir", str(state)]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as running:
        try:
            assert running.stdout
            for line in running.stdout:
                if found := re.search(r"The web UI is at (http://[^/ ]+)", line):
                    yield found[1], (state / "operator.token").read_text().strip()
                    return
            raise SystemExit("the demo ended before it served its pages")
        finally:
            running.terminate()


def play_scenario(walk: Walk, scenario: str, **fields: str) -> str:
    """The path of the page that shows the result."""
    api = walk.description
    answer = api.ask.post(f"{walk.base}/api/v1/demo/scenarios", headers=api.headers, data={"scenario": scenario, **fields}, timeout=PATIENCE)
    assert answer.ok, answer.text()
    return str(answer.json()["page"])


def ask_for_a_drain(page: Page, base: str, node: str) -> str:
    """By the node's page; the address of the case that opens."""
    page.goto(f"{base}/nodes/{node}")
    page.fill("form[action$=drain] input[name=text]", "new firmware")
    page.click("form[action$=drain] button")
    return wait_for(page, f"{base}/", f"{node} waits for your approval", "section.call a")


def load_text(page: Page, address: str) -> str:
    """The text of the page's main part."""
    # Leaving the page could drop a form that is being sent.
    expect(page.locator("form[aria-busy]")).to_have_count(0)
    page.goto(address)
    return str(page.inner_text("main"))


def wait_for(page: Page, address: str, words: str, link: str) -> str:
    """Looks again until the page says so, as somebody without scripts would; where that link leads."""
    end = time.monotonic() + PATIENCE / 1000
    while words not in (text := load_text(page, address)):
        if time.monotonic() > end:
            raise SystemExit(f"{address} never says {words!r}:\n{text}")
        time.sleep(0.5)
    return (page.get_attribute(link, "href") or "") if link else ""


def skip_until(walk: Walk, page: Page, address: str, words: str) -> None:
    """Moves the demo's clock forward, a minute at a time, until the page says so."""
    skips = 0
    while words not in (text := load_text(page, address)):
        if skips == SKIPS_MAX:
            raise SystemExit(f"{address} does not say {words!r} after {skips} skips:\n{text}")
        play_scenario(walk, "skip", time="1m")
        skips += 1


def until_approval(walk: Walk, page: Page, fan: Fan, looks: bool) -> str:
    """Two failures are only watched, the third is believed; the address of the case."""
    fan.stutters(minutes_ago=9)
    case = wait_for(page, walk.base, "being confirmed", "ol.lane a")
    if looks:
        walk.look("watched", "/")
    fan.stutters(minutes_ago=1)
    wait_for(page, walk.base + case, "2 of 3 episodes seen", "")
    expect(page.locator("form[action$=approve]")).to_have_count(0)
    if looks:
        walk.look("confirming", case)
    if looks:
        with layout.banner_and_title_follow(page, walk.base + case, "May pitlane move"):
            fan.fails()
    else:
        fan.fails()
    wait_for(page, walk.base, f"{fan.node} waits for your approval", "")
    page.click("section.call a")
    expect(page.locator("#evidence")).to_contain_text("failed 3 times")
    return case


def approve(page: Page, address: str) -> None:
    """The drain shows the forecast that was approved, and all eight guests, also the three of HA."""
    forecast = re.findall(r"It takes about ([^;]+);", page.inner_text("section.call"))[0]
    expect(page.locator("main")).to_contain_text(f"Expected: about {forecast}")
    page.click("form[action$=approve] button")
    wait_for(page, address, f"planned {forecast}", "")
    assert page.locator("#progress ul.gantt").first.locator("li b").count() == GUESTS, page.inner_text("main")


def read_the_report(walk: Walk, page: Page, address: str, fan: Fan) -> None:
    skip_until(walk, page, address, "All changes were undone")
    expect(page.locator("section.call h2")).to_have_text("Back in service")
    expect(page.locator("#progress ul.gantt li b")).to_have_count(2 * GUESTS)
    page.click("a[href$='/report']")
    for words in (Fan.PART, REPAIR, "out of service for"):
        expect(page.locator("main")).to_contain_text(words)
    assert fan.dealt_with()


def with_scripts(walk: Walk) -> None:
    """A whole maintenance, with a look at every page and state on its way."""
    walk.look("quiet", "/")
    walk.describe("quiet")
    walk.look("node", "/nodes/pve4")
    hardware.good_parts_are_folded(walk.screens[1][1], f"{walk.base}/nodes/pve4", walk.judge)
    page = walk.visitor(1440, "light")
    fan = Fan(page.request, walk.base, walk.token, "pve4")
    case = until_approval(walk, page, fan, looks=True)
    walk.look("needs-you", "/")
    walk.describe("approval")
    walk.look("approval", case)
    hardware.both_sources_of_a_bad_part_are_shown(page, f"{walk.base}/nodes/pve4", Fan.PART)
    walk.look("cases", "/cases")
    layout.an_outdated_approval_is_replaced(page, walk.base + case)
    layout.the_case_is_short(page, walk.base + case)
    what_is_typed_stays(walk, page, walk.base + case)
    approve(page, walk.base + case)
    walk.look("draining", case)
    skip_until(walk, page, walk.base + case, "Safe to power off")
    walk.look("handed-over", case)
    layout.the_case_is_short(walk.screens[0][1], walk.base + case)
    layout.a_moving_guest_keeps_its_name(walk.screens[1][1], walk.base + case)
    walk.describe("handed over")
    walk.look("node-out", "/nodes/pve4")
    walk.look("overview", "/")
    walk.weigh("the overview", "/", OVERVIEW_MAX)
    sheet(walk, page.get_attribute("a[href*='/job/']", "href") or "", case, fan)
    walk.look("not-now", "/nodes/pve3")
    walk.look("no-such-node", "/nodes/pve99")
    walk.look("login", "/login")
    walk.look("sessions", "/sessions")
    read_the_report(walk, page, walk.base + case, fan)
    walk.look("closed", case)
    page.goto(walk.base + case)
    page.wait_for_function("document.querySelector('img.photo')?.naturalWidth > 0")
    walk.describe("closed")
    walk.look("report", f"{case}/report")
    walk.look("reports", "/reports")
    walk.look("recovery", "/recovery")
    pages_for_rare_days(walk, page)
    page.goto(walk.base)
    page.click("details.kill summary")
    page.fill("details.kill input[name=text]", "network work")
    page.click("details.kill button")
    wait_for(page, walk.base, "pitlane is paused", "")
    walk.look("paused", "/")
    page.click("form[action$=resume] button")


def pages_for_rare_days(walk: Walk, page: Page) -> None:
    """The menu of a phone, a restore test, a refused form, and the pages about pitlane itself."""
    desktop, phone = (screen for _, screen in walk.screens)
    layout.the_head_is_one_line(phone, walk.base, walk.judge)
    walk.look("guest", layout.a_guest_is_found_and_its_commands_are_copied(page, walk.base))
    layout.a_refused_form_keeps_its_text(phone, walk.base, walk.judge)
    for name in ("alerts", "doctor", "audit"):
        phone.goto(f"{walk.base}/{name}")
        walk.judge(name, phone)
    desktop.goto(walk.base + "/audit")
    desktop.get_by_role("button", name="Verify the journal").click()
    expect(desktop.locator("h1")).to_have_text("Nothing was changed")


def what_is_typed_stays(walk: Walk, page: Page, address: str) -> None:
    """Texts are renewed every five seconds; forms, focus and open folds are not."""
    page.goto(address)
    page.click("details.fold summary")
    page.get_by_text("Add a note", exact=True).click()
    page.fill("textarea", "half a sentence")
    before = page.inner_text("#progress small")
    play_scenario(walk, "skip", time="1m")
    expect(page.locator("#progress small").first).not_to_have_text(before)
    expect(page.locator("textarea")).to_have_value("half a sentence")
    expect(page.locator("textarea")).to_be_focused()
    expect(page.locator("details.fold").first).to_have_attribute("open", "")


def sheet(walk: Walk, job: str, case: str, fan: Fan) -> None:
    """The technician, with a phone and the link alone."""
    context = walk.browser.new_context(viewport={"width": 390, "height": 800})
    page = context.new_page()
    page.set_default_timeout(PATIENCE)
    page.goto(walk.base + job)
    expect(page.locator(".board.pit h1")).to_have_text("READ THE SERIAL FIRST")
    page.fill("input[name=serial]", "XXXX")
    page.click("form[action$=serial] button")
    expect(page.locator("main")).to_contain_text("WRONG SERVER")
    page.fill("input[name=serial]", "4D4W")
    page.click("form[action$=serial] button")
    wait_for(page, walk.base + job, "SAFE TO POWER OFF", "")
    walk.look("sheet", job)
    walk.weigh("the sheet", job, SHEET_MAX)
    # Without an answer for a minute it must not go on saying that the machine is safe.
    page.clock.install()
    page.goto(walk.base + job)
    context.set_offline(True)
    page.clock.fast_forward(70_000)
    expect(page.locator(".board.old")).to_be_visible()
    expect(page.locator(".board.ok")).to_be_hidden()
    context.set_offline(False)
    page.goto(walk.base + job)
    picture: FilePayload = {
        "name": "label.png",
        "mimeType": "image/png",
        "buffer": page.screenshot(),
    }
    page.set_input_files("input[type=file]", [picture])
    page.click("form[action$=message] button")
    expect(page.locator("main")).to_contain_text("1 photo stored")
    console = walk.visitor(1440, "light")
    console.goto(walk.base + case)
    conversation = Conversation(page, console, scripts=True, audit=walk.look)
    conversation.ask_and_answer()
    walk.describe("conversation")
    job = conversation.replace_the_link()
    console.close()
    page.goto(walk.base + job)
    repair(walk, page, walk.base + job, fan)
    walk.look("leave", job)
    walk.look("proving", case)
    context.close()


def repair(walk: Walk, page: Page, address: str, fan: Fan) -> None:
    """On the sheet, until its proof lets the technician go."""
    expect(page.locator("main")).to_contain_text("Clean the fan")
    page.check("input[name=step0]")
    fan.recovers()
    page.fill("form[action$=done] textarea", REPAIR)
    page.click("form[action$=done] button.main")
    page.click("text=Yes, the work is done")
    skip_until(walk, page, address, "YOU CAN LEAVE")
    expect(page.locator("main")).to_contain_text("It is repaired")


def without_scripts(walk: Walk, program: str) -> None:
    """The same again for another node, with nothing but links and forms."""
    page = walk.visitor(390, "light", scripts=False)
    fan = Fan(page.request, walk.base, walk.token, "pve5")
    case = walk.base + until_approval(walk, page, fan, looks=False)
    approve(page, case)
    skip_until(walk, page, case, "Safe to power off")
    job = walk.base + (page.get_attribute("a[href*='/job/']", "href") or "")
    wait_for(page, job, "READ THE SERIAL FIRST", "")
    page.fill("input[name=serial]", "4D5W")
    page.click("form[action$=serial] button")
    wait_for(page, job, "SAFE TO POWER OFF", "")
    console = walk.visitor(1440, "light", scripts=False)
    console.goto(case)
    # axe-core needs scripts, and has judged the same pages with them.
    Conversation(page, console, scripts=False, audit=lambda _name, _address: None).ask_and_answer()
    job = use_the_command_line(program, walk.base, walk.token, fan.node, page.screenshot())
    page.goto(job)
    repair(walk, page, job, fan)
    read_the_report(walk, page, case, fan)
    walk.looked += 1


def called_off(walk: Walk) -> None:
    """The case of a confirmed alarm is called off: the fan is as broken as before, and a person can drain the node later."""
    page = walk.visitor(390, "light", scripts=False)
    fan = Fan(page.request, walk.base, walk.token, "pve1")
    case = walk.base + until_approval(walk, page, fan, looks=False)
    page.fill("form[action$=abort] input[name=text]", "not today")
    page.click("form[action$=abort] button")
    skip_until(walk, page, case, "All changes were undone")
    wait_for(page, walk.base, "Nobody is needed, and there are no changes to undo", "")
    assert not fan.dealt_with()
    an_incident_needs_a_person(walk, page)
    ask_for_a_drain(page, walk.base, "pve1")
    walk.looked += 1


def an_incident_needs_a_person(walk: Walk, page: Page) -> None:
    page.goto(f"{walk.base}/news")
    page.fill("textarea[name=text]", "A switch has failed.")
    page.click("text=Preview the incident")
    page.click("text=Publish the incident")
    wait_for(page, walk.base, "An incident is open", "")


def no_name_is_public(walk: Walk) -> None:
    """The status page tells of the demo's maintenances, and names none of its nodes and guests."""
    walk.looked += 1
    api = walk.description
    site = api.get("/api/v1/news")["site"]
    assert site["maintenances"], "the demo has published its work"
    paths = ["", "history/", "feed.atom", "maintenance.ics", "state.json", "api/v2/scheduled-maintenances.json"]
    for path in paths + [f"m/{work['case']}.html" for work in site["maintenances"]]:
        answer = api.ask.get(f"{site['settings']['provider']['url']}/{path}")
        names = re.findall(r"\b(?:pve|shop|mail|db|web|wiki|cache|build|archive)[1-5]\b", answer.text())
        if names or not answer.ok:
            walk.fault(f"the public /{path}: status {answer.status}, names {names}")
    refusal = api.ask.post(f"{walk.base}/api/v1/news/posts", headers=api.headers, data={"text": "Shop3 on pve3 is down"})
    if "(pve3 and shop3)" not in refusal.text():
        walk.fault(f"a post with names is not refused: {refusal.text()}")


def main() -> int:
    program, *rest = sys.argv[1:]
    pictures = Path(rest[0]) if rest else None
    with slow_demo_with_state(program) as (base, token, _), sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=CHROMIUM, args=["--no-sandbox"])
        walk = Walk(browser, base, token, pictures)
        with_scripts(walk)
        without_scripts(walk, program)
        no_name_is_public(walk)
        called_off(walk)
        browser.close()
    print(f"pages: {walk.looked} passed, {len(walk.faults)} failed")
    return 1 if walk.faults else 0


if __name__ == "__main__":
    sys.exit(main())
