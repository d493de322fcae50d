#!/usr/bin/env python3
"""A page is loaded, a colleague changes its subject through the API, and then its form is sent. The form must be refused, the refusal
must say who changed what, and no typed text may be lost. Everything is done with and without scripts.

usage: old_pages.py PITLANE
"""

import hashlib
import re
import sys
import tempfile
import time
from datetime import datetime, timedelta
from pathlib import Path
from typing import Any

from playwright.sync_api import Page, expect, sync_playwright  # type: ignore[import-untyped, import-not-found, unused-ignore]
from walk import CHROMIUM, HOLD_REFRESHES, PATIENCE, Walk, play_scenario, serve_demo, wait_for

COLLEAGUE = "night"
COLLEAGUE_TOKEN = "demo-night"
TYPED = "half a sentence"
# The field of the form that every page has in its head.
PAUSE_REASON = "form[action$=pause] input[name=text]"


class Colleague:
    """A second operator, who uses the API."""

    def __init__(self, walk: Walk, state: Path) -> None:
        self.walk = walk
        digest = hashlib.sha256(COLLEAGUE_TOKEN.encode()).hexdigest()
        with (state / "tokens.yaml").open("a") as tokens:
            tokens.write(f"  - {{name: {COLLEAGUE}, role: operate, sha256: {digest}}}\n")
        assert walk.description.ask.post(f"{walk.base}/api/v1/reload", headers=walk.description.headers).ok

    def post(self, path: str, **body: Any) -> Any:
        headers = {"Authorization": f"Bearer {COLLEAGUE_TOKEN}"}
        answer = self.walk.description.ask.post(f"{self.walk.base}/api/v1{path}", headers=headers, data=body, timeout=PATIENCE)
        assert answer.ok, answer.text()
        return answer.json()

    def ask(self, kind: str, **fields: Any) -> Any:
        """Stores a request, and returns once it is accepted."""
        request = self.post("/requests", ask=kind, **fields)["request"]
        deadline = time.monotonic() + PATIENCE / 1000
        while not (reply := self.walk.description.get(f"/api/v1/requests/{request}").get("reply")):
            assert time.monotonic() < deadline, f"{kind} got no reply"
            time.sleep(0.1)
        assert "why" not in reply, reply
        return reply

    def schedule(self, node: str, in_days: int) -> str:
        """Plans work without approving it, or moves its date; the address of its case."""
        at = datetime.fromisoformat(self.walk.description.get("/api/v1/status")["now"]) + timedelta(days=in_days)
        reply = self.ask("schedule", node=node, reason="new firmware", yes=False, at=at.isoformat())
        return f"{self.walk.base}/cases/{reply['case']}"


class Operator:
    """The person whose page grows old."""

    def __init__(self, walk: Walk, scripts: bool) -> None:
        self.page: Page = walk.visitor(1440, "light", scripts)
        self.scripts = scripts
        self.page.add_init_script(HOLD_REFRESHES)

    def open_and_type(self, address: str, words: str) -> None:
        """With scripts, text in one form outlasts the sending of another."""
        wait_for(self.page, address, words, "")
        if self.scripts:
            self.page.click("details.kill summary")
            self.page.fill(PAUSE_REASON, TYPED)
            self.page.click("details.kill summary")

    def send_and_expect_refusal(self, button: str, *words: str) -> None:
        self.page.click(button)
        refusal = self.page.locator("main [role=status], main .reply, main .call:has(+ #typed)").first
        expect(refusal).to_contain_text(re.compile("Refused|not accepted"))
        for expected in ("was changed after you looked at it", COLLEAGUE, *words):
            expect(refusal).to_contain_text(expected)

    def expect_text_in_other_form(self) -> None:
        if self.scripts:
            expect(self.page.locator(PAUSE_REASON)).to_have_value(TYPED)

    def expect_text_on_refusal(self) -> None:
        expect(self.page.locator("#typed textarea, form:has(.reply) [name=text]")).to_have_value(TYPED)


def a_newer_pause_is_not_lifted(walk: Walk, operator: Operator, colleague: Colleague) -> None:
    colleague.ask("pause", reason="five minutes")
    operator.open_and_type(walk.base, "five minutes")
    colleague.ask("pause", reason="move NOTHING")
    operator.send_and_expect_refusal("form[action$=resume] button", "move NOTHING")
    operator.expect_text_in_other_form()
    assert walk.description.get("/api/v1/status")["paused"]
    # The same button on a page that shows both pauses is accepted.
    operator.open_and_type(walk.base, "move NOTHING")
    operator.page.click("form[action$=resume] button")
    expect(operator.page.locator("main [role=status]")).to_contain_text("Accepted")


def another_date_is_not_approved(walk: Walk, operator: Operator, colleague: Colleague) -> None:
    page = operator.page
    case = colleague.schedule("pve4", in_days=20)
    operator.open_and_type(case, "May pitlane")
    colleague.schedule("pve4", in_days=10)
    operator.send_and_expect_refusal("form[action$=approve] button", "it is planned from")
    operator.expect_text_in_other_form()

    # The plan still waits for its approval. The form that closes the case is refused once it has one.
    wait_for(page, case, "May pitlane", "")
    page.fill("form[action$=abort] input[name=text]", TYPED)
    number = int(case.rsplit("/", 1)[1])
    colleague.ask("approve", case=number, hash=page.input_value("input[name=plan]"))
    operator.send_and_expect_refusal("form[action$=abort] button", "its plan is approved")
    operator.expect_text_on_refusal()
    colleague.ask("abort", case=number, reason="not needed")


def an_objection_is_not_overruled(walk: Walk, operator: Operator, colleague: Colleague, customer: str) -> None:
    page = operator.page
    wait_for(page, walk.base + customer, "They agree", "")
    page.get_by_label("They agree").check()
    page.fill("form[action$=answer] input[name=text]", TYPED)
    colleague.post(f"{customer}/answer", answer="later", text="stocktaking")
    operator.send_and_expect_refusal("form[action$=answer] button", "wrote down at")
    operator.expect_text_on_refusal()
    page.goto(walk.base + customer)
    expect(page.locator("main")).to_contain_text("stocktaking")
    expect(page.locator("main")).not_to_contain_text(TYPED)


def main() -> int:
    with (
        tempfile.TemporaryDirectory(prefix="pages") as state,
        serve_demo(sys.argv[1], Path(state)) as (base, token),
        sync_playwright() as playwright,
    ):
        walk = Walk(playwright.chromium.launch(executable_path=CHROMIUM, args=["--no-sandbox"]), base, token, None)
        colleague = Colleague(walk, Path(state))
        maintenance = play_scenario(walk, "plan-maintenance", node="pve5")
        for scripts, customer in ((True, "acme"), (False, "globex")):
            operator = Operator(walk, scripts)
            a_newer_pause_is_not_lifted(walk, operator, colleague)
            another_date_is_not_approved(walk, operator, colleague)
            an_objection_is_not_overruled(walk, operator, colleague, f"{maintenance}/customers/{customer}")
            walk.looked += 3
    print(f"pages: {walk.looked} passed, {len(walk.faults)} failed")
    return 1 if walk.faults else 0


if __name__ == "__main__":
    sys.exit(main())
