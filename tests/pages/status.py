#!/usr/bin/env python3
"""The status page from outside: a fire with the real program, rsync and git; its feeds; its pages in a real browser.

usage: status.py PITLANE [PICTURES]    the program, and a directory for a picture of each page
"""

# mypy: disable-error-code="import-untyped, import-not-found"

import gzip
import json
import os
import re
import signal
import sys
import tempfile
from pathlib import Path

import status_readers as readers
from playwright.sync_api import expect, sync_playwright
from status_lab import TOKEN, Lab, fetch, files, text, until
from walk import CHROMIUM, Walk


def nothing_leaves_in_mode_observe(lab: Lab) -> None:
    lab.config["mode"] = "observe"
    lab.start()
    lab.shell("pitlane shift Robin --note 'The door code is 4711#'; pitlane post --say known --title Fire --next 1s 'Smoke.'")
    until("the page says that the update is late", lambda: "is late" in text(lab.public))
    assert not files(lab.web) and not lab.paged


def a_late_update_calls_the_operator(lab: Lab) -> None:
    lab.config["mode"] = "approve"
    lab.save()
    lab.shell("pitlane reload")
    lab.pushed("is late")
    until("the pager", lambda: any("is late since" in notice and "Robin" in notice for notice in lab.paged))
    assert "4711#" in lab.shell("pitlane news")


def killed_in_a_push_the_old_site_is_whole(lab: Lab) -> None:
    names, copy = files(lab.web).keys(), lab.config["public"]["copy"]
    lab.config["public"]["copy"] = {**copy, "push": f"echo $$ >../pid; {copy['push']} --bwlimit=8"}
    lab.save()
    lab.shell("pitlane reload; pitlane post --say found 'We switch off.'")
    until("a part has arrived", lambda: list(lab.web.glob(".~tmp~/index.html")))
    # An earlier push can still change the copy until this one begins.
    old = files(lab.web)
    assert old.keys() == names and not any(b"We switch off" in content for content in old.values())
    lab.kill()
    os.killpg(os.getpgid(int((lab.root / "state/public/pid").read_text())), signal.SIGKILL)
    lab.config["public"]["copy"] = copy
    assert files(lab.web) == old


def shift_leads_post_from_a_laptop(lab: Lab) -> None:
    assert "--copy DIR" in lab.shell("pitlane post Hello", code=2, laptop=True)
    assert "fetch the copy" in lab.shell("pitlane post Hello --copy nowhere", code=2, laptop=True)
    for lead in ["Kim", "Noor", "Sam"]:
        lab.shell(lab.block("from a laptop").replace("Kim", lead), laptop=True)
        assert f"Shift lead: {lead}" in text(f"{lab.copy}/")
    lab.shell("pitlane post --copy status 'Never pushed.'", laptop=True)


def pitlane_comes_back_and_nothing_is_lost(lab: Lab) -> None:
    before = {entry.id for entry in readers.entries(lab.copy)}
    lab.start()
    until("the merged feed", lambda: "We switch off." in text(f"{lab.copy}/feed.atom"))
    assert "Merged 1 new post" in lab.shell("pitlane news merge status")
    assert "Merged no new posts" in lab.shell("pitlane news merge status")
    lab.shell("pitlane post --say resolved")
    lab.pushed("Everything works")
    assert len(before) == 4 and before < {entry.id for entry in readers.entries(lab.public)}
    (incident,) = json.loads(text(f"{lab.copy}/api/v2/incidents.json"))["incidents"]
    leads = [update["body"].split()[-1] for update in reversed(incident["incident_updates"])]
    assert leads == ["Robin", "Robin", "Kim", "Noor", "Sam", "Sam", "Sam"], leads
    assert not [name for name, data in files(lab.web).items() if re.search(b"4711#|alice|pve1", data)]
    assert (lab.web / "index.html").stat().st_mode & 0o004, "a web server can read it"


def a_slip_publishes_nothing_and_a_mistake_is_withdrawn(lab: Lab) -> None:
    before = json.loads(lab.shell("pitlane news --json"))["site"]
    assert "Usage" in lab.shell("pitlane post help") and "Usage" in lab.shell("pitlane shift help")
    assert "--say known" in lab.shell("pitlane post 'All good again'", code=2)
    assert "would open an incident" in lab.shell("pitlane post --say known -n")
    assert "Shift lead: Alex" in lab.shell("pitlane shift Alex --dry-run")
    assert "[y/N]" in lab.shell("echo n | script -qec 'pitlane post --say known' /dev/null", code=3)
    after = json.loads(lab.shell("pitlane news --json"))["site"]
    assert (after["posts"], after["shift"]) == (before["posts"], before["shift"])
    said = lab.shell("echo y | script -qec 'pitlane post --say known Flood' /dev/null")
    lab.pushed("Flood")
    lab.shell(re.findall(r"pitlane news withdraw \w+", said)[0] + " --reason 'A drill'")
    until("a clean copy", lambda: not [data for data in files(lab.web).values() if re.search(b"Flood|A drill", data)])
    assert "Withdrawn by alice" in lab.shell("pitlane news")
    journal = f"{lab.console}/api/v1/journal"
    until("the journal entry", lambda: b"A drill" in fetch(journal, {"Authorization": f"Bearer {TOKEN}"})[2])


def a_damaged_copy_stops_no_post(lab: Lab) -> None:
    post = json.loads(next((lab.root / "status/posts").glob("*.json")).read_text())
    (lab.root / "status/posts/half.json").write_text("{")
    (lab.root / "status/posts/path.json").write_text(json.dumps({**post, "id": "../../outside"}))
    said = lab.shell("pitlane post --copy status More", laptop=True)
    assert "half.json" in said and "path.json" in said and not (lab.root / "outside.json").exists(), said


def the_listener_serves_the_page_and_nothing_else(lab: Lab) -> None:
    before, page = text(f"{lab.public}/state.json"), f"{lab.public}/history/"
    _, headers, packed = fetch(page, {"Accept-Encoding": "br, gzip"})
    assert gzip.decompress(packed) == fetch(page, {"Accept-Encoding": "gzip;q=0"})[2] == fetch(f"{lab.copy}/history/")[2]
    assert fetch(page, {"Accept-Encoding": "gzip", "If-None-Match": headers["etag"]})[0] == 304
    assert "set-cookie" not in headers and "stale-if-error" in headers["cache-control"]
    assert "Alles funktioniert" in text(f"{lab.public}/de") and "Netzwerk" in text(f"{lab.public}/de/")
    for path in ["/metrics", "/api/v1/news", "/news", "/login", "/../pitlane.yaml"]:
        assert fetch(lab.public + path, {"Authorization": f"Bearer {TOKEN}"})[0] == 404, path
    for name in files(lab.web):
        assert [fetch(f"{lab.public}/{name}", method=how)[0] for how in ["HEAD", "GET", "POST"]] == [200, 200, 405], name
    assert text(f"{lab.public}/state.json") == before, "a scanner changes nothing"


def every_link_of_a_copy_leads_to_one_of_its_files(lab: Lab) -> None:
    pages = list((lab.root / "busy").rglob("*.html"))
    assert len(pages) >= 30
    for page in pages:
        assert "<script" not in page.read_text()
        for link in re.findall(r'href="([^"#]+)"', page.read_text()):
            assert link.startswith(lab.copy) or (page.parent / link).is_file(), f"{page}: {link}"


def a_reload_takes_git_and_other_texts(lab: Lab) -> None:
    lab.shell(
        "git init -q --bare status.git; git init -q first; mkdir texts; cd first;"
        "git -c user.name=a -c user.email=a@example.org commit -q --allow-empty -m Begin; git push -q ../status.git HEAD:main"
    )
    (lab.root / "texts/status.en.yaml").write_text(lab.block("texts/status.en.yaml"))
    lab.config["public"] |= {**lab.section("copy by git"), "texts": "texts"}
    lab.save()
    lab.shell("pitlane reload")
    until("the commit", lambda: "All systems are up" in lab.shell("git -C status.git show main:index.html || true"))


def in_a_browser(lab: Lab) -> None:
    with sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=CHROMIUM, args=["--no-sandbox"])
        walk = Walk(browser, lab.console, TOKEN, Path(sys.argv[2]) if sys.argv[2:] else None)
        page = walk.visitor(390, "light", scripts=False)
        page.get_by_text("Menu", exact=True).click()
        page.get_by_role("link", name="Status page", exact=True).click()
        page.fill("input[name=lead]", "Kim")
        page.fill("textarea[name=note]", "The spare switch is in hall B.")
        page.click("text=Hand the shift over")
        page.fill("textarea[name=text]", "A swich has failed.")
        page.fill("input[name=next]", "soon")
        page.uncheck("input[value=Storage]")
        page.click("text=Preview the incident")
        expect(page.locator("h1")).to_have_text("Nothing was published")
        page.fill("input[name=next]", "30m")
        page.click("text=Preview the incident")
        expect(page.locator("h1")).to_contain_text("nothing is published yet")
        assert "A swich" not in text(lab.public)
        page.click("text=Publish the incident")
        until("what was typed", lambda: "A swich" in text(lab.public) and "Virtual servers, Network" in text(lab.public))
        page.click("text=Correct this post")
        page.fill("li textarea", "A switch has failed.")
        page.click("text=Replace the text")
        until("the correction", lambda: "A switch" in text(lab.public) and "swich" not in text(lab.public))
        page.goto(lab.console)
        expect(page.locator("header")).to_contain_text("Status update due by")
        walk.look("news", "/news")
        walk.faults += walk.description.judge("/api/v1/news", walk.description.spec["paths"]["/api/v1/news"]["get"])
        walk.base = lab.public
        walk.look("status", "/")
        walk.look("incident", "/" + re.findall(r'href="(i/\w+)', text(lab.public))[0])
        walk.base = f"{lab.elsewhere}/busy"
        for name, path in [("status-busy", "/de/"), ("maintenance", "/m/3.html"), ("history", "/fr/history/")]:
            walk.look(name, path)
        page.goto(f"{lab.console}/news")
        page.get_by_text("Withdraw this incident").first.click()
        page.get_by_label("Reason").locator("visible=true").fill("Wrong cluster")
        page.get_by_role("button", name="Withdraw the incident").click()
        expect(page.locator("main")).to_contain_text("Wrong cluster")
        until("the withdrawal", lambda: "A switch" not in text(lab.public) + text(f"{lab.public}/feed.atom"))
        browser.close()
    assert not walk.faults, walk.faults


# Each step begins where the last one ended.
STEPS = [
    nothing_leaves_in_mode_observe,
    a_late_update_calls_the_operator,
    killed_in_a_push_the_old_site_is_whole,
    shift_leads_post_from_a_laptop,
    pitlane_comes_back_and_nothing_is_lost,
    a_slip_publishes_nothing_and_a_mistake_is_withdrawn,
    a_damaged_copy_stops_no_post,
    the_listener_serves_the_page_and_nothing_else,
    readers.a_site_with_maintenances,
    readers.calendar_readers,
    readers.feed_reader,
    readers.statuspage_client,
    every_link_of_a_copy_leads_to_one_of_its_files,
    a_reload_takes_git_and_other_texts,
    in_a_browser,
]


def main() -> None:
    with tempfile.TemporaryDirectory(prefix="status", ignore_cleanup_errors=True) as root:
        lab = Lab(sys.argv[1], Path(root))
        try:
            for step in STEPS:
                step(lab)
                print(f"ok      {step.__name__}", flush=True)
        except Exception:
            print((lab.root / "log").read_text())
            raise
        finally:
            lab.kill()
    print(f"status-page: {len(STEPS)} passed, 0 failed")


if __name__ == "__main__":
    main()
