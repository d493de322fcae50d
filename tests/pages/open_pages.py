#!/usr/bin/env python3
"""Pages that stay open while things happen, on a desktop and on a phone: all of a page is current, and nothing that was typed or chosen
is lost.

usage: open_pages.py PITLANE
"""

import sys

from layout import look_now
from old_pages import Colleague
from playwright.sync_api import FilePayload, Page, Route, expect, sync_playwright  # type: ignore[import-untyped, import-not-found, unused-ignore]
from walk import CHROMIUM, Walk, play_scenario, skip_until, slow_demo_with_state, wait_for

NOTE = "half a sentence"
# The width of a screen, the node that is repaired on it, and the end of that node's serial number.
SCREENS = [(1440, "pve4", "4D4W"), (360, "pve5", "4D5W")]


def choose_photo(page: Page) -> None:
    photo: FilePayload = {"name": "label.png", "mimeType": "image/png", "buffer": page.screenshot()}
    page.locator("input[type=file]").first.set_input_files([photo])


def count_chosen_photos(page: Page) -> int:
    return int(page.locator("input[type=file]").first.evaluate("field => field.files.length"))


def a_refused_form_comes_back_whole(walk: Walk, width: int) -> None:
    for scripts in (True, False):
        page = walk.visitor(width, "light", scripts)
        page.goto(f"{walk.base}/nodes/pve3")
        page.get_by_label("Why is it drained?").fill("   ")
        page.get_by_text("Shut guests down instead of moving them").click()
        page.get_by_label("Their IDs").fill("web3")
        page.click("form[action$=drain] button")
        expect(page.locator(".reply")).to_contain_text("only spaces")
        page.get_by_label("Why is it drained?").fill("new firmware")
        page.click("form[action$=drain] button")
        expect(page.locator(".reply")).to_contain_text("is not a list of guest IDs")
        expect(page.get_by_label("Their IDs")).to_be_visible()
        expect(page.get_by_label("Their IDs")).to_have_value("web3")
        expect(page.get_by_label("Why is it drained?")).to_have_value("new firmware")
        page.close()


def typed_text_outlasts_an_approval(page: Page, colleague: Colleague, case: str) -> None:
    """The note's form stays. The form that closes the case goes, and leaves its text."""
    wait_for(page, case, "May pitlane", "")
    page.fill("form[action$=abort] input[name=text]", "not today")
    page.get_by_text("Add a note", exact=True).click()
    page.fill("form[action$=note] textarea", NOTE)
    colleague.ask("approve", case=int(case.rsplit("/", 1)[1]), hash=page.input_value("input[name=plan]"))
    expect(page.locator("form[action$=approve]")).to_have_count(0)
    expect(page.locator("#plan")).to_have_count(0)
    expect(page.locator("form[action$=note] textarea")).to_have_value(NOTE)
    expect(page.locator("form[action$=note] textarea")).to_be_focused()
    expect(page.locator("input[name=text]:visible").first).to_have_value("not today")
    expect(page.locator(".stale")).to_be_hidden()


def undo_commands_and_ages_are_current(walk: Walk, overview: Page, page: Page, case: str) -> None:
    """`overview` was loaded before the drain, and `page` shows the case."""
    overview.get_by_text("Undo the changes without pitlane").click()
    age = page.inner_text("main > .head .dim")
    skip_until(walk, walk.screens[0][1], case, "Safe to power off")
    play_scenario(walk, "skip", time="3m")
    commands = "".join(f"{command}\n" for owed in walk.description.get("/api/v1/owed") for command in owed["shell"])
    expect(overview.locator("details[open] pre")).to_have_text(commands)
    expect(page.locator("main > .head .dim")).not_to_have_text(age)


def the_serial_field_is_in_reach_below_the_red_board(page: Page, serial: str) -> None:
    size = page.viewport_size
    assert size
    page.set_viewport_size({"width": size["width"], "height": 560})
    page.fill("input[name=serial]", "XXXX")
    page.click("form[action$=serial] button")
    expect(page.locator(".board h1")).to_have_text("WRONG SERVER")
    page.click("input[name=serial]", trial=True)
    page.fill("input[name=serial]", serial)
    page.click("form[action$=serial] button")
    expect(page.locator(".board h1")).to_have_text("SAFE TO POWER OFF")
    page.set_viewport_size({"width": size["width"], "height": size["height"]})


def the_sheet_loses_nothing(page: Page) -> None:
    choose_photo(page)
    page.check("input[name=step0]")
    page.fill("form[action$=done] textarea", "old 4711, new 4712")
    page.get_by_role("button", name="The work is done").click()
    expect(page.locator(".reply")).to_contain_text("These steps are not ticked")
    expect(page.locator("input[name=step0]")).to_be_disabled()
    page.get_by_role("link", name="Check again now").click()
    expect(page.locator("form[action$=done] textarea")).to_have_value("old 4711, new 4712")
    page.get_by_role("button", name="Save, I am not done yet").click()
    expect(page.locator("main")).to_contain_text("Stored. The operator sees it.")
    expect(page.locator("form[action$=done] textarea")).to_have_value("")
    assert count_chosen_photos(page) == 1


def a_message_counts_once(page: Page) -> None:
    """The first answer is lost on its way back. The photo is still chosen."""

    def lose_answer(route: Route) -> None:
        route.fetch()
        route.abort()

    send = page.get_by_role("button", name="Send", exact=True)
    page.get_by_label("Your message").fill("first line\nsecond line")
    page.route("**/message", lose_answer, times=1)
    send.click()
    expect(page.locator(".reply")).to_contain_text("No answer came")
    assert count_chosen_photos(page) == 1
    send.evaluate("button => { button.click(); button.click(); }")
    expect(page.get_by_label("Your message")).to_have_value("")
    expect(page.locator("#messages li", has_text="first line")).to_have_count(1)
    expect(page.locator("#messages li br")).to_have_count(1)
    expect(page.locator("main")).to_contain_text("1 photo stored")
    assert count_chosen_photos(page) == 0


def a_receipt_goes(page: Page) -> None:
    expect(page.locator("main")).to_contain_text("Stored. The operator sees it.")
    page.evaluate("{ const now = Date.now; Date.now = () => now() + 31000; }")
    look_now(page)
    expect(page.locator("main")).not_to_contain_text("Stored. The operator sees it.")


def repair_a_node(walk: Walk, colleague: Colleague, width: int, node: str, serial: str) -> None:
    overview, page = walk.visitor(width, "light"), walk.visitor(width, "light")
    number = colleague.ask("drain", node=node, reason="new firmware", yes=False)["case"]
    case = f"{walk.base}/cases/{number}"
    colleague.ask("proceed", case=number, reason="it cannot wait", emergency=True)
    typed_text_outlasts_an_approval(page, colleague, case)
    undo_commands_and_ages_are_current(walk, overview, page, case)
    page.get_by_role("link", name="Open the job sheet").click()
    the_serial_field_is_in_reach_below_the_red_board(page, serial)
    the_sheet_loses_nothing(page)
    a_message_counts_once(page)
    a_receipt_goes(page)
    colleague.ask("done", case=number, note="done", hands_off=False)
    skip_until(walk, overview, case, "Back in service")
    expect(page.locator("h1")).to_have_text("This job is over")
    overview.close()
    page.close()


def an_outage_appears_on_the_recovery_page(walk: Walk) -> None:
    pages = [walk.visitor(width, "light") for width, _, _ in SCREENS]
    for page in pages:
        page.goto(f"{walk.base}/recovery")
    play_scenario(walk, "kill-node", node="pve3")
    for page in pages:
        expect(page.get_by_role("link", name="The plan for pve3")).to_be_visible()


def main() -> int:
    with slow_demo_with_state(sys.argv[1]) as (base, token, state), sync_playwright() as playwright:
        walk = Walk(playwright.chromium.launch(executable_path=CHROMIUM, args=["--no-sandbox"]), base, token, None)
        colleague = Colleague(walk, state)
        for width, node, serial in SCREENS:
            a_refused_form_comes_back_whole(walk, width)
            repair_a_node(walk, colleague, width, node, serial)
            walk.looked += 2
        an_outage_appears_on_the_recovery_page(walk)
        walk.looked += 1
    print(f"pages: {walk.looked} passed, {len(walk.faults)} failed")
    return 1 if walk.faults else 0


if __name__ == "__main__":
    sys.exit(main())
