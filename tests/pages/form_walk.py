"""Reads the forms of the demo's pages, and sends them as a browser does, for `forms.py`."""

import json
import re
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from html import unescape
from html.parser import HTMLParser
from http.cookiejar import CookieJar
from pathlib import Path
from typing import Any
from urllib.error import HTTPError
from urllib.parse import urlencode, urlsplit
from urllib.request import HTTPCookieProcessor, Request, build_opener

TABLE = Path(__file__).parents[2] / "src/web/tests/form_ties.md"
PATIENCE = 300
FOREIGN_REVISION = "0123456789"
OUTDATED = "was changed after you looked at it"
# The same route has a form that only stops or adds.
MAY_HAVE_NO_REVISION = {"/cases/N/abort", "/news/preview"}
PAGES = re.compile(r"/(cases/\d+(/customers(/[\w-]+)?)?|rounds(/[\w-]+(/customers)?)?|schedules(/[\w-]+)?|news|alerts)?")


@dataclass
class Form:
    page: str
    actions: set[str]
    fields: dict[str, str] = field(default_factory=dict)


class PageReader(HTMLParser):
    """Collects the links and the forms of a page. Required fields get a value."""

    def __init__(self, page: str, markup: str) -> None:
        super().__init__()
        self.page = page
        self.links: set[str] = set()
        self.forms: list[Form] = []
        self.form: Form | None = None
        self.select = ""
        self.feed(markup)

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        given = {name: value or "" for name, value in attrs}
        if tag == "a":
            self.links.add(urlsplit(given.get("href", "")).path)
        elif tag == "form" and given.get("method") == "post":
            self.form = Form(self.page, {given["action"]})
            self.forms.append(self.form)
        elif self.form and "formaction" in given:
            self.form.actions.add(given["formaction"])
        elif self.form and tag == "select":
            self.select = given["name"]
        elif self.form and tag == "option" and ("selected" in given or self.select not in self.form.fields):
            self.form.fields[self.select] = given.get("value") or ("pve1" if self.select == "node" else "")
        elif self.form and tag in ("input", "textarea") and "name" in given:
            kind = given.get("type")
            if kind not in ("checkbox", "radio") or "checked" in given or "required" in given:
                typed = "2026-08-01T22:00" if kind == "datetime-local" else "typed"
                self.form.fields[given["name"]] = given.get("value") or (typed if "required" in given else "")

    def handle_endtag(self, tag: str) -> None:
        if tag == "form":
            self.form = None


def read_ties() -> dict[str, str]:
    rows = [line.split("|") for line in TABLE.read_text().splitlines() if line.startswith("| `")]
    return {route: cells[2].strip() for cells in rows for route in re.findall(r"`(.+?)`", cells[1])}


class FormWalk:
    def __init__(self, base: str, token: str) -> None:
        self.base, self.token = base, token
        self.opener = build_opener(HTTPCookieProcessor(CookieJar()))
        self.ties = read_ties()
        self.old_forms: dict[tuple[str, str], Form] = {}
        self.offered: set[str] = set()
        self.refused_foreign: set[str] = set()
        self.refused_old: set[str] = set()
        self.faults: list[str] = []
        self.browse("/login", {"token": token})

    def send(self, request: Request) -> tuple[int, str, str]:
        """The status, the last address and the body. It waits while the service limits the rate."""
        while True:
            try:
                with self.opener.open(request, timeout=PATIENCE) as answer:
                    return answer.status, answer.url, answer.read().decode()
            except HTTPError as refusal:
                if refusal.code != 429:
                    return refusal.code, refusal.url, refusal.read().decode()
                time.sleep(int(refusal.headers["Retry-After"]))

    def browse(self, path: str, fields: dict[str, str] | None = None) -> tuple[int, str, str]:
        body = None if fields is None else urlencode(fields).encode()
        return self.send(Request(self.base + path, body, {"Accept": "text/html", "Sec-Fetch-Site": "same-origin"}))

    def call(self, path: str, body: object = None) -> Any:
        data = None if body is None else json.dumps(body).encode()
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"}
        status, _, answer = self.send(Request(f"{self.base}/api/v1/{path}", data, headers))
        assert status < 300, answer
        return json.loads(answer)

    def ask(self, **request: object) -> None:
        receipt = self.call("requests", request)["request"]
        reply = wait_for(lambda: self.call(f"requests/{receipt}")["reply"])
        assert reply["reply"] == "accepted", reply

    def play(self, scenario: str, **fields: str) -> str:
        return str(self.call("demo/scenarios", {"scenario": scenario, **fields})["page"])

    def find_form(self, page: str, action_end: str) -> Form | None:
        forms = PageReader(page, self.browse(page)[2]).forms
        return next((form for form in forms if any(action.endswith(action_end) for action in form.actions)), None)

    def skip_time_until(self, step: str, find: Callable[[], Any]) -> Any:
        return wait_for(lambda: find() or (self.play("skip", time=step) and find()))

    def decide(self, page: str, action_end: str, **typed: str) -> None:
        """A colleague waits for the form and sends it from a fresh page, which must be accepted."""

        def is_accepted() -> bool:
            form = self.find_form(page, action_end)
            if not form:
                return False
            [action] = [action for action in form.actions if action.endswith(action_end)]
            return not self.submit(action, form.fields | typed)

        wait_for(is_accepted)

    def submit(self, action: str, fields: dict[str, str]) -> str:
        """The refusal, or nothing if the form was accepted."""
        status, address, page = self.browse(action, fields | {"key": str(time.time_ns())})
        if status >= 400:
            return unescape(re.sub(r"<[^>]+>", " ", page.partition("<main")[2]))
        receipt = re.search(r"request=(\w+)", address)
        return str(wait_for(lambda: self.call(f"requests/{receipt[1]}")["reply"]).get("why", "")) if receipt else ""

    def find_route(self, action: str) -> str | None:
        matching = [route for route in self.ties if re.fullmatch(route.replace("N", "[^/]+"), action)]
        return min(matching, key=lambda route: route.count("N"), default=None)

    def collect_forms(self, first_pages: tuple[str, ...]) -> list[Form]:
        forms: list[Form] = []
        pending, seen = set(first_pages), set()
        while pending:
            # The order of a set differs from run to run.
            page = min(pending)
            pending.remove(page)
            seen.add(page)
            reader = PageReader(page, self.browse(page)[2])
            forms += reader.forms
            pending |= {link for link in reader.links - seen if PAGES.fullmatch(link) and link.startswith(page + "/")}
        return forms

    def look(self, *pages: str) -> None:
        """Loads these pages and those below them."""
        for form in self.collect_forms(pages):
            for action in sorted(form.actions):
                route = self.find_route(action)
                revision = form.fields.get("revision")
                if not route:
                    self.faults.append(f"{form.page}: {action} is not in {TABLE.name}")
                elif self.ties[route] == "revision" and not revision and route not in MAY_HAVE_NO_REVISION:
                    self.faults.append(f"{form.page}: {action} has no revision")
                elif self.ties[route] == "revision" and revision:
                    self.offered.add(route)
                    self.old_forms.setdefault((action, revision), form)
                    self.send_with_foreign_revision(route, action, form)

    def send_with_foreign_revision(self, route: str, action: str, form: Form) -> None:
        if route not in self.refused_foreign:
            refusal = self.submit(action, form.fields | {"revision": FOREIGN_REVISION})
            if OUTDATED in refusal:
                self.refused_foreign.add(route)
            elif not refusal:
                self.faults.append(f"{form.page}: {action} was accepted with the revision of something else")

    def send_old_forms(self, *action_ends: str, guest: str | None = None) -> None:
        """Sends the forms of the pages that were loaded so far, whose subjects a colleague has changed."""
        for action_end in action_ends:
            old = [(action, form) for (action, _), form in self.old_forms.items() if action.endswith(action_end)]
            if guest:
                old = [(action, form) for action, form in old if form.fields.get("guest") == guest]
            assert old, f"no page had the form {action_end}"
            actions = {action for action, _ in old}
            assert len(actions) == 1, f"{action_end} may be any of {sorted(actions)}; name the one whose subject was changed"
            action, form = old[0]
            refusal = self.submit(action, form.fields)
            if OUTDATED in refusal:
                self.refused_old.add(str(self.find_route(action)))
            else:
                self.faults.append(f"{form.page}: the old form {action} was not refused as old: {refusal or 'accepted'}")
        self.old_forms.clear()


def wait_for(find: Callable[[], Any]) -> Any:
    end = time.monotonic() + PATIENCE
    while not (found := find()):
        assert time.monotonic() < end, "waited in vain"
        time.sleep(0.3)
    return found
