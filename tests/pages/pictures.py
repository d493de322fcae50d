#!/usr/bin/env python3
"""The pictures in README.md, made anew from the demo.

usage: pictures.py PITLANE
"""

import sys
from pathlib import Path

from playwright.sync_api import sync_playwright  # type: ignore[import-untyped, import-not-found, unused-ignore]
from walk import CHROMIUM, Walk, ask_for_a_drain, demo, wait_for

PLACE = Path(__file__).resolve().parents[2] / "docs" / "pictures"


def main() -> int:
    PLACE.mkdir(exist_ok=True)
    with demo(sys.argv[1]) as (base, token), sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=CHROMIUM, args=["--no-sandbox"])
        walk = Walk(browser, base, token, None)
        page = walk.visitor(1280, "light")
        case = ask_for_a_drain(page, base, "pve4")
        page.goto(base)
        page.screenshot(
            path=PLACE / "overview.png",
            clip={"x": 0, "y": 0, "width": 1280, "height": 760},
        )
        page.goto(base + case)
        page.click("form[action$=approve] button")
        wait_for(page, base + case, "Safe to power off", "")
        job = page.get_attribute("a[href*='/job/']", "href") or ""
        phone = walk.visitor(390, "light")
        phone.goto(base + job)
        phone.fill("input[name=serial]", "4D4W")
        phone.click("form[action$=serial] button")
        wait_for(phone, base + job, "SAFE TO POWER OFF", "")
        phone.screenshot(path=PLACE / "sheet.png", clip={"x": 0, "y": 0, "width": 390, "height": 760})
        browser.close()
    return 0


if __name__ == "__main__":
    sys.exit(main())
