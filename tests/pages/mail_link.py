#!/usr/bin/env python3
"""Follows the link in a mail about a case, signs in, and approves the plan, in a real browser. axe-core checks each of pitlane's pages.
tests/end_to_end/sign_in.rs starts the service, the mail server and the providers.

usage: mail_link.py MAIL_DIRECTORY CASE token|proxmox|oidc SECRET
With PITLANE_PICTURES, a picture of each page is saved in that directory.
"""

import email
import email.policy
import json
import os
import re
import sys
import time
from pathlib import Path

from axe_playwright_python.sync_playwright import Axe  # type: ignore[import-untyped, import-not-found, unused-ignore]
from playwright.sync_api import Page, expect, sync_playwright  # type: ignore[import-untyped, import-not-found, unused-ignore]

CHROMIUM = "/usr/bin/chromium"
TIMEOUT_SECS = 90
APPROVE_BUTTON = "form[action$=approve] button"


def wait_for_link(directory: Path, case: str) -> str:
    """The case's address, as a mail program reads it from the first mail that has it."""
    end = time.monotonic() + TIMEOUT_SECS
    while time.monotonic() < end:
        for file in sorted(directory.glob("*.json")):
            message = email.message_from_string(json.loads(file.read_text())["text"], policy=email.policy.default)
            body = message.get_body(("plain",))
            if body and (found := re.search(rf"http://\S+/cases/{case}\b\S*", body.get_content())):
                return found[0]
        time.sleep(0.2)
    raise SystemExit(f"no mail has a link to case {case}")


def check_page(page: Page, name: str) -> None:
    if pictures := os.environ.get("PITLANE_PICTURES"):
        page.screenshot(path=Path(pictures, f"{name}.png"), full_page=True)
    violations = [(found["id"], found["nodes"][0]["target"]) for found in Axe().run(page).response["violations"]]
    assert not violations, f"{name}: {violations}"


def sign_in_with_token(page: Page, token: str) -> None:
    page.get_by_text("Use a token instead").click()
    page.fill("input[name=token]", token)
    page.get_by_role("button", name="Sign in with the token").click()


def sign_in_with_proxmox(page: Page, password: str) -> None:
    """Makes two mistakes first: the link must survive them."""
    for typed, code, refusal in [("wrong", "123456", "is wrong"), (password, "", "has a second factor"), (password, "123456", None)]:
        page.fill("input[name=user]", "approver")
        page.fill("input[name=password]", typed)
        page.select_option("select[name=realm]", "pam")
        page.fill("input[name=code]", code)
        page.get_by_role("button", name="Sign in with Proxmox").click()
        if refusal:
            expect(page.locator("main")).to_contain_text(refusal)
            assert password not in page.content()
            check_page(page, "proxmox-refused")


def sign_in_with_oidc(page: Page, password: str) -> None:
    page.get_by_text("Continue with single sign-on").click()
    # These are glewlwyd's own pages.
    page.fill("#username", "approver")
    page.fill("#password", password)
    page.click("#loginbut")
    page.get_by_text("Continue", exact=True).click()


def main() -> None:
    directory, case, way, secret = sys.argv[1:]
    link = wait_for_link(Path(directory), case)
    expect.set_options(timeout=TIMEOUT_SECS * 1000)
    with sync_playwright() as playwright:
        page = playwright.chromium.launch(executable_path=CHROMIUM).new_page()
        page.set_default_timeout(TIMEOUT_SECS * 1000)
        # The link is clicked on a page of another site, as in webmail; cookies then follow stricter rules.
        page.set_content(f'<a href="{link}">the link</a>')
        page.click("a")
        expect(page.locator("h1")).to_have_text("Sign in")
        check_page(page, f"{way}-sign-in")
        {"token": sign_in_with_token, "proxmox": sign_in_with_proxmox, "oidc": sign_in_with_oidc}[way](page, secret)
        expect(page).to_have_url(re.compile(rf"^http://[^/]+/cases/{case}(#.*)?$"))
        expect(page.locator(APPROVE_BUTTON)).to_be_visible()
        check_page(page, f"{way}-case")
        with page.expect_response(lambda response: response.request.method == "POST") as posted:
            page.click(APPROVE_BUTTON)
        assert posted.value.status < 400, posted.value.status


if __name__ == "__main__":
    main()
