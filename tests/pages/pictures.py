#!/usr/bin/env python3
"""The picture in README.md, made anew from the demo.

usage: pictures.py PITLANE
"""

import sys
from pathlib import Path

from playwright.sync_api import sync_playwright  # type: ignore[import-untyped, import-not-found, unused-ignore]
from walk import CHROMIUM, Walk, ask_for_a_drain, demo

PLACE = Path(__file__).resolve().parents[2] / "docs" / "pictures"


def main() -> int:
    PLACE.mkdir(exist_ok=True)
    with demo(sys.argv[1]) as (base, token), sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=CHROMIUM, args=["--no-sandbox"])
        walk = Walk(browser, base, token, None)
        page = walk.visitor(1280, "light")
        ask_for_a_drain(page, base, "pve4")
        page.goto(base)
        page.screenshot(
            path=PLACE / "overview.png",
            clip={"x": 0, "y": 0, "width": 1280, "height": 808},
        )
        browser.close()
    return 0


if __name__ == "__main__":
    sys.exit(main())
