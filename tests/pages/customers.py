"""What the forty customers of tests/end_to_end/customers.rs do with their mail.

usage: customers.py STEP MAILBOXES CONSOLE    with PITLANE_PICTURES=DIR a picture of each page is kept
"""

import email
import email.policy
import json
import os
import re
import sys
import time
from email.message import EmailMessage
from pathlib import Path
from urllib.error import HTTPError
from urllib.request import Request, urlopen

from circuit_maintenance_parser import NotificationData, init_provider  # type: ignore[import-untyped, import-not-found, unused-ignore]
from icalendar import Calendar  # type: ignore[import-untyped, import-not-found, unused-ignore]
from playwright.sync_api import expect, sync_playwright  # type: ignore[import-untyped, import-not-found, unused-ignore]
from walk import CHROMIUM, Walk

STEP, MAILBOXES, CONSOLE = sys.argv[1:]
# In English, German and French.
IN_A_BROWSER = {"firm3": "later", "firm4": "later", "firm5": "call"}
SILENT = "firm6"


def mailboxes() -> dict[str, list[EmailMessage]]:
    """As a mail program shows them: a second copy has the same id, and is dropped."""
    found: dict[str, dict[str, EmailMessage]] = {}
    files = sorted(Path(MAILBOXES).glob("*.json"))
    for file in files:
        kept = json.loads(file.read_text())
        [to] = kept["to"]
        letter = email.message_from_string(kept["text"], policy=email.policy.default)
        assert isinstance(letter, EmailMessage)
        first = found.setdefault(to.split("@")[0], {}).setdefault(letter["Message-ID"], letter)
        assert text(first) == text(letter)
    # One was cut off after its text, and one may have been under way when the service was killed.
    assert len(files) - sum(map(len, found.values())) in (1, 2)
    del found["ops"]
    assert len(found) == 39 and "live" not in found, sorted(found)
    return {name: list(letters.values()) for name, letters in found.items()}


def text(letter: EmailMessage) -> str:
    return str(next(letter.iter_parts()).get_content())


def link(letter: EmailMessage) -> str:
    [address] = re.findall(r"http://\S+/a/[0-9a-f]{32}", text(letter))
    return str(address)


def fetch(address: str, method: str = "GET", form: str | None = None) -> tuple[int, str]:
    try:
        with urlopen(Request(address, None if form is None else form.encode(), method=method), timeout=60) as answer:
            assert answer.headers["Cache-Control"] == "no-store" and "Set-Cookie" not in answer.headers
            return answer.status, answer.read().decode()
    except HTTPError as refusal:
        return refusal.code, refusal.read().decode()


def answer() -> None:
    links = {name: link(letters[0]) for name, letters in mailboxes().items()}
    # All that a mail scanner does.
    scanned = links[SILENT]
    tried = [fetch(scanned, "HEAD"), fetch(scanned + "?question=0&answer=read"), fetch(scanned, "POST", "question=0&text=")]
    assert [status for status, _ in tried] == [200, 200, 422]
    for name in links.keys() - IN_A_BROWSER.keys() - {SILENT}:
        assert fetch(links[name], "POST", "question=0&answer=read")[0] == 200
    pictures = os.environ.get("PITLANE_PICTURES")
    with sync_playwright() as playwright:
        walk = Walk(playwright.chromium.launch(executable_path=CHROMIUM), CONSOLE, "alice", Path(pictures) if pictures else None)
        page = walk.visitor(390, "light", scripts=False)
        calls = walk.visitor(1440, "light")
        calls.goto(f"{CONSOLE}/cases/1/customers")
        for name, choice in IN_A_BROWSER.items():
            page.goto(links[name])
            expect(page.locator("tbody th")).to_have_text(f"shop-{name}")
            expect(page.locator("input:checked")).to_have_count(0)
            page.check(f"input[value={choice}]")
            page.fill("input[name=text]", "<i>inventory</i> that night")
            page.click("button.main")
            expect(page.locator(".call.ok")).to_be_visible()
        # The list was opened before these answers, and shows them by itself.
        expect(calls.locator("#to-call")).to_contain_text("<i>inventory</i> that night")
        assert "to call" in calls.title()
        walk.look("notice", links[SILENT])
        walk.look("notice-sent", links["firm4"])
        for name, path in [("planned", ""), ("customers", "/customers"), ("customer", "/customers/firm4")]:
            walk.look(name, f"/cases/1{path}")
        expect(walk.screens[0][1].locator("h1")).to_have_text("<b>firm4</b> & Söhne")
        faults = walk.faults + walk.description.faults(["firm4", "gone"])
        assert not faults, faults


def agree() -> None:
    """With the new date. A page that still shows the old one does not answer."""
    for letters in mailboxes().values():
        assert fetch(link(letters[0]), "POST", "question=0&answer=read")[0] == 422
        assert fetch(link(letters[0]), "POST", "question=1&answer=read")[0] == 200


def read() -> None:
    """Announced, moved, begun, finished: one thread, and one event in the calendar."""
    deadline = time.monotonic() + 120
    while any(len(letters) < 4 for letters in mailboxes().values()):
        assert time.monotonic() < deadline, "not everybody was thanked"
        time.sleep(0.5)
    for name, letters in mailboxes().items():
        assert [letter["In-Reply-To"] for letter in letters] == [None] + [letters[0]["Message-ID"]] * 3
        assert all(re.findall(r"shop-\w+", text(letter)) == [f"shop-{name}"] for letter in letters)
        assert re.search("Thank you|Danke|Merci", text(letters[-1]))
        files = [next(letter.iter_attachments()).get_content() for letter in letters]
        files.append(fetch(link(letters[0]).replace("/a/", "/c/") + "/maintenance.ics")[1])
        assert len({str(Calendar.from_ical(file).walk("VEVENT")[0]["UID"]) for file in files}) == 1
        parser, notifications = init_provider(), [NotificationData.init_from_raw("ical", file.encode()) for file in files]
        events = [parser.get_maintenances(notification)[0] for notification in notifications if parser and notification]
        expected = [(0, "CONFIRMED"), (1, "CONFIRMED"), (2, "IN-PROCESS"), (3, "COMPLETED"), (3, "COMPLETED")]
        assert [(event.sequence, event.status.value) for event in events] == expected
        assert (events[0].account, events[0].circuits[0].impact.value) == (name, "DEGRADED")


def forgotten() -> None:
    address = link(mailboxes()["firm4"][0])
    assert fetch(address) == fetch(address[:-32] + "0" * 32) and fetch(address)[0] == 404


{"answer": answer, "agree": agree, "read": read, "forgotten": forgotten}[STEP]()
