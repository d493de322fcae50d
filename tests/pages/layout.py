"""What an open page does by itself, and how much room the pages take. walk.py calls these at the right moments of its case."""

import re
from collections.abc import Callable, Iterator
from contextlib import contextmanager

from playwright.sync_api import Locator, Page, expect  # type: ignore[import-untyped, import-not-found, unused-ignore]

# In pixels. The head is one line of buttons; the pages are measured with the demo's 40 guests.
HEAD_MAX = 72
PHONE_RECOVERY_MAX = 3_500
NAME_MIN = 20
NOTE = "half a sentence"


def height(locator: Locator) -> float:
    box = locator.bounding_box()
    assert box
    return float(box["height"])


def look_now(page: Page) -> None:
    """Makes live.js ask at once, as it does when its tab comes to the front."""
    page.evaluate("dispatchEvent(new Event('visibilitychange'))")


@contextmanager
def banner_and_title_follow(page: Page, address: str, words: str) -> Iterator[None]:
    """Keeps a case open with a note half typed, while the body of `with` makes it need a person."""
    page.goto(address)
    page.get_by_text("Add a note", exact=True).click()
    page.fill("form[action$=note] textarea", NOTE)
    banner = page.locator("section.call")
    expect(banner).not_to_have_class(re.compile(r"\byou\b"))
    icon = banner.locator(".i").first.inner_html()
    yield
    look_now(page)
    expect(banner).to_have_class(re.compile(r"\byou\b"))
    expect(banner).to_contain_text(words)
    assert words in page.title(), page.title()
    assert banner.locator(".i").first.inner_html() != icon
    expect(banner.locator("form[action$=approve] button")).to_be_visible()
    expect(page.locator("form[action$=note] textarea")).to_have_value(NOTE)
    expect(page.locator("form[action$=note] textarea")).to_be_visible()
    page.goto("about:blank")


def an_outdated_approval_is_replaced(page: Page, address: str) -> None:
    """The page is made to hold another plan than the service."""
    page.goto(address)
    plan = page.input_value("input[name=plan]")
    page.evaluate("document.querySelector('input[name=plan]').value = 'earlier'")
    look_now(page)
    expect(page.locator("input[name=plan]")).to_have_value(plan)


def the_case_is_short(page: Page, address: str) -> None:
    """On a desktop: the journal is folded and in the wide column, and rare actions are out of sight."""
    page.goto(address)
    expect(page.locator(".cols > div:first-child #progress")).to_be_visible()
    expect(page.locator("#progress ol.story:visible")).to_have_count(0)
    assert page.locator(".cols > div:last-child > .card:visible").count() <= 5
    expect(page.get_by_text("Record a vendor ticket")).to_be_hidden()
    page.get_by_text("More actions", exact=True).click()
    expect(page.get_by_text("Record a vendor ticket")).to_be_visible()


def a_moving_guest_keeps_its_name(page: Page, address: str) -> None:
    """On a phone, beside the longest text that a move has. The demo's moves end too soon to show it."""
    page.goto(address)
    row = page.locator("ul.gantt > li:has(> span > b[title])").first
    name, target, text = row.evaluate("""row => {
        row.closest('details')?.setAttribute('open', '');
        row.lastElementChild.textContent = 'moves for 12 min 30 s, about 14 min 10 s expected';
        return [row.querySelector('b'), row.querySelector('span small'), row.lastElementChild].map(part => part.getBoundingClientRect().toJSON());
    }""")
    assert name["width"] >= NAME_MIN, name
    assert target["right"] <= text["left"], (target, text)


def the_head_is_one_line(page: Page, base: str, judge: Callable[[str, Page], None]) -> None:
    """From the narrowest phone to a desktop. `page` is that of a phone."""
    page.goto(base + "/cases")
    size = page.viewport_size
    assert size
    for width in (1440, 1210, 1100, 320, size["width"]):
        page.set_viewport_size({"width": width, "height": size["height"]})
        assert height(page.locator("header.top")) <= HEAD_MAX, width
    page.get_by_text("Menu", exact=True).click()
    expect(page.locator(".menu")).to_contain_text("Connected")
    judge("menu (phone)", page)
    page.get_by_role("link", name="Recovery", exact=True).click()
    expect(page.locator("#guests")).to_be_visible()
    expect(page.locator("main")).to_contain_text("build3: it has no backup")
    expect(page.get_by_role("button", name="Test build3 now")).to_have_count(0)
    assert height(page.locator("body")) <= PHONE_RECOVERY_MAX, height(page.locator("body"))


def a_guest_is_found_and_its_commands_are_copied(page: Page, base: str) -> str:
    """The address of the guest's page."""
    page.context.grant_permissions(["clipboard-read", "clipboard-write"])
    page.goto(base + "/recovery")
    page.get_by_label("Guest, customer or node").fill("shop3")
    page.get_by_role("button", name="Filter").click()
    expect(page.locator("#guests tbody tr")).to_have_count(1)
    page.locator("#guests").get_by_role("link", name="shop3").click()
    page.get_by_text("Test it by hand").click()
    page.get_by_role("button", name="Copy").first.click()
    expect(page.get_by_role("button", name="Copied")).to_be_visible()
    assert page.evaluate("navigator.clipboard.readText()") == page.locator("pre").first.text_content()
    return str(page.url)


def a_refused_form_keeps_its_text(page: Page, base: str, judge: Callable[[str, Page], None]) -> None:
    page.goto(base + "/nodes/pve3")
    page.fill("form[action$=drain] input[name=text]", "new firmware")
    page.get_by_text("At a later date").click()
    page.fill("input[name=at]", "2099-01-12T21:00")
    page.fill("input[name=lasts]", "a while")
    page.click("form[action$=drain] button")
    expect(page.locator("form[action$=drain] .reply")).to_contain_text("It lasts: ")
    expect(page.get_by_label("Why is it drained?")).to_have_value("new firmware")
    expect(page.get_by_label("It begins at")).to_have_value("2099-01-12T21:00")
    judge("refused form", page)
