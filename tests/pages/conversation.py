"""Question and answer between a technician's phone and an operator's console, and the same by the command line.

walk.py calls this while a node of the demo is with its technician, once with scripts and once without.
"""

import json
import os
import subprocess
import tempfile
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from layout import look_now
from playwright.sync_api import FilePayload, Page, expect  # type: ignore[import-untyped, import-not-found, unused-ignore]

QUESTION = "PSU is scorched, may I switch it on?"
REFUSAL = "No, do not switch it on. Pull PS2 out and send me a photo of its slot."
PRIVATE_NOTE = "Ask the vendor for our money back"


@dataclass
class Conversation:
    """`phone` has the job sheet open and `console` the case; `audit` runs axe-core on an address, under a name."""

    phone: Page
    console: Page
    scripts: bool
    audit: Callable[[str, str], None]

    def catch_up(self, page: Page) -> None:
        """With scripts the page fetches the news by itself, as it does when its tab is shown. Without, the reader reloads it."""
        if self.scripts:
            look_now(page)
        else:
            page.reload()

    def ask_and_answer(self) -> None:
        sheet, case = self.phone.url.split("?")[0], self.console.url.split("?")[0]
        self.report_damage()
        self.audit("case-conversation", case)
        self.audit("sheet-waiting", sheet)
        self.answer_from_an_outdated_page(case)
        self.keep_it_off()
        self.audit("sheet-conversation", sheet)
        self.read_and_reply()
        self.let_the_work_go_on()

    def report_damage(self) -> None:
        phone, console = self.phone, self.console
        phone.get_by_text("I found more damage").click()
        form = phone.locator("form:has([value=more-damage])")
        form.locator("textarea").fill(QUESTION)
        photo: FilePayload = {"name": "psu.png", "mimeType": "image/png", "buffer": phone.screenshot()}
        form.locator("input[type=file]").set_input_files([photo])
        form.locator("button").click()
        expect(phone.locator(".board.pit h1")).to_have_text("WAIT FOR THE ANSWER")
        expect(phone.get_by_role("button", name="The work is done")).to_have_count(0)
        self.catch_up(console)
        expect(console.locator("section.call.you h2")).to_contain_text(QUESTION)
        expect(console.get_by_label("Your answer")).to_have_value("")
        expect(console.locator("section.call img")).not_to_have_js_property("naturalWidth", 0)
        assert "The technician asks" in console.title(), console.title()

    def answer_from_an_outdated_page(self, case: str) -> None:
        """The form is made to look as if it had been loaded before the report."""
        console = self.console
        console.get_by_label("Your answer").fill("Go on, the part is in locker 3")
        console.locator("section.call input[name=seen]").evaluate("field => field.value = '0'")
        console.click("section.call button[value=go-on]")
        expect(console.locator("main")).to_contain_text("is a further report")
        expect(console.get_by_label("Your answer")).to_have_value("Go on, the part is in locker 3")
        expect(console.locator("section.call input[name=seen]")).not_to_have_value("0")
        console.goto(case)

    def keep_it_off(self) -> None:
        phone, console = self.phone, self.console
        console.get_by_text("Add a note").click()
        console.fill("form[action$='/note'] textarea", PRIVATE_NOTE)
        console.click("form[action$='/note'] button")
        expect(console.locator("section.call.you h2")).to_contain_text(QUESTION)
        console.get_by_label("Your answer").fill(REFUSAL)
        console.click("section.call button[value=stop]")
        expect(console.locator("#messages")).to_contain_text("not read yet")
        if self.scripts:
            # The answer has to arrive even while the technician is typing.
            phone.get_by_label("Your message").fill("PS2 is")
        self.catch_up(phone)
        expect(phone.locator(".board.no h1")).to_have_text("LEAVE IT OFF")
        expect(phone.locator(".board .said")).to_contain_text(REFUSAL)
        expect(phone.locator("input[name^=step]").last).to_be_disabled()
        assert PRIVATE_NOTE not in phone.content()

    def read_and_reply(self) -> None:
        phone, console = self.phone, self.console
        phone.get_by_role("button", name="I have read it").click()
        expect(phone.get_by_role("button", name="I have read it")).to_have_count(0)
        expect(phone.get_by_label("Your message")).to_have_value("PS2 is" if self.scripts else "")
        phone.get_by_label("Your message").fill("Done: PS2 is out")
        phone.get_by_role("button", name="Send", exact=True).click()
        expect(phone.locator("#messages")).to_contain_text("Done: PS2 is out")
        self.catch_up(console)
        expect(console.locator("section.call button[value=go-on]")).to_be_visible()
        expect(console.get_by_label("Your answer")).to_be_visible()
        expect(console.locator("#messages li", has_text=REFUSAL)).to_contain_text("read at")

    def let_the_work_go_on(self) -> None:
        phone, console = self.phone, self.console
        console.get_by_label("Your answer").fill("Thank you. Switch it on with PS1 alone.")
        console.click("section.call button[value=go-on]")
        expect(console.locator("section.call button[value=go-on]")).to_have_count(0)
        self.catch_up(phone)
        expect(phone.locator(".board .said")).to_contain_text("with PS1 alone")
        expect(phone.get_by_role("button", name="The work is done")).to_be_visible()

    def replace_the_link(self) -> str:
        """Returns the path of the new link."""
        self.console.get_by_text("The wrong person has the link?").click()
        self.console.get_by_role("button", name="Make a new link").click()
        expect(self.console.locator("main")).to_contain_text("makes a new link")
        self.catch_up(self.phone)
        expect(self.phone.locator("h1")).to_have_text("This link is not valid")
        return self.console.get_attribute("a[href*='/job/']", "href") or ""


def use_the_command_line(program: str, base: str, token: str, node: str, picture: bytes) -> str:
    """Reports, lists, answers and reads, saves the photo, and replaces the link. Returns the new link."""
    with tempfile.TemporaryDirectory(prefix="conversation") as directory:
        Path(directory, "token").write_text(token)
        Path(directory, "cage.png").write_bytes(picture)
        environment = {**os.environ, "PITLANE_URL": base, "PITLANE_TOKEN_FILE": f"{directory}/token"}

        def pitlane(*arguments: str, succeeds: bool = True) -> str:
            done = subprocess.run([program, *arguments], env=environment, capture_output=True, text=True, check=False)
            assert (done.returncode == 0) == succeeds, f"{arguments}: {done.stdout}{done.stderr}"
            return done.stdout if succeeds else done.stderr

        pitlane("say", node, "the cage is bent", "--report", "cannot-finish", "--photo", f"{directory}/cage.png")
        assert "the cage is bent" in pitlane("conversation")
        assert "before an operator lets the work go on" in pitlane("done", node, succeeds=False)
        saved = pitlane("photos", node, "--save", f"{directory}/saved").splitlines()
        assert Path(saved[-1]).read_bytes() == picture
        pitlane("answer", node, "Bend it back", "--go-on")
        assert "not read yet" in pitlane("conversation", node, "--read-as", "technician")
        answer = json.loads(pitlane("--json", "conversation", node))["messages"][-1]
        assert (answer["text"], answer["then"], bool(answer["read_at"])) == ("Bend it back", "go-on", True), answer
        assert "No technician waits" in pitlane("conversation")
        old, new = pitlane("sheet", node).strip(), pitlane("sheet", node, "--new-link").strip()
        assert old != new, new
        assert f"Job sheet: {new}" in pitlane("show", node)
        return new
