"""The feeds of the status page, read by other people's libraries."""

# mypy: disable-error-code="import-untyped, import-not-found"

import importlib
import json
import os
from contextlib import chdir
from datetime import UTC, datetime, timedelta
from typing import Any
from xml.etree import ElementTree

import feedparser
import icalendar
from circuit_maintenance_parser import NotificationData, init_provider
from status_lab import Lab, fetch, text

NOW = datetime.now(UTC).replace(microsecond=0)
HOSTILE = "<script>alert(1)</script> & ]]> \u202e \uffff " + "x" * 90


def maintenance(case: int, begins: int, harm: str, *steps: str) -> dict[str, Any]:
    """It begins in so many hours, and lasts three. A step is a stage, or STAGE/CHANGE."""

    def hour(n: float) -> str:
        return (NOW + timedelta(hours=n)).isoformat()

    updates = []
    for n, step in enumerate(steps):
        stage, _, change = step.partition("/")
        times = {"at": hour(min(begins, -1) + n / 10), "begins": hour(begins), "ends": hour(begins + 3)}
        eta = "late" if change == "late" else "on-time"
        updates.append({**times, "stage": stage, "change": change or "stage", "eta": eta, "harm": harm, "emergency": False})
    return {"case": case, "earlier": updates[:-1], "latest": updates[-1]}


def a_site_with_maintenances(lab: Lab) -> None:
    """Months of history cannot be waited for, so they are written into a copy, and the program makes its pages."""
    lab.shell("pitlane news export busy")
    state = json.loads((lab.root / "busy/state.json").read_text())
    state["settings"]["provider"]["name"] = 'Müller; "Söhne", Hosting'
    state["maintenances"] = [
        maintenance(1, -1000, "off", "announced", "announced/moved", "moving", "working", "working/late", "checking", "done"),
        maintenance(2, -48, "nothing", "announced", "cancelled"),
        maintenance(3, -1, "nothing", "announced", "moving", "working", "working/late"),
        maintenance(4, -2, "nothing", "announced", "postponed"),
        maintenance(5, 72, "restart", "announced", "announced/effect"),
    ]
    (lab.root / "busy/state.json").write_text(json.dumps(state))
    lab.shell(f"pitlane post --copy busy --say known --impact slow --service storage --eta 2h '{HOSTILE}'", laptop=True)


def calendar_readers(lab: Lab) -> None:
    raw = fetch(f"{lab.elsewhere}/busy/maintenance.ics")[2]
    assert max(len(line) for line in raw.split(b"\r\n")) <= 75
    calendar: Any = icalendar.Calendar.from_ical(raw)
    events = calendar.walk("VEVENT")
    assert "METHOD" not in calendar and not any(event.errors for event in events)
    assert len({event["UID"] for event in events}) == 5 and events[1]["STATUS"] == "CANCELLED"
    assert events[4].decoded("DTSTART") == NOW + timedelta(hours=72)
    provider: Any = init_provider()
    parsed = provider.get_maintenances(NotificationData.init_from_raw("ical", raw))
    assert [(one.maintenance_id, one.sequence, one.status.value, one.circuits[0].impact.value) for one in parsed] == [
        ("1", 6, "COMPLETED", "OUTAGE"),
        ("2", 1, "CANCELLED", "NO-IMPACT"),
        ("3", 3, "IN-PROCESS", "REDUCED-REDUNDANCY"),
        ("4", 1, "TENTATIVE", "NO-IMPACT"),
        ("5", 1, "CONFIRMED", "DEGRADED"),
    ], parsed
    assert (parsed[0].provider, parsed[0].account) == ('Müller; "Söhne", Hosting', "public"), parsed[0]


def entries(site: str) -> Any:
    feed = feedparser.parse(fetch(f"{site}/feed.atom")[2])
    assert not feed.bozo and feed.version == "atom10", feed
    assert len({entry.id for entry in feed.entries}) == len(feed.entries)
    return feed.entries


def feed_reader(lab: Lab) -> None:
    for language, words in [("", "We know of"), ("/fr", "Nous avons connaissance"), ("/de", "Wir wissen von")]:
        found = entries(f"{lab.elsewhere}/busy{language}")
        newest = found[0].content[0]
        assert newest.type == "text/plain" and newest.value.startswith(words) and "<script>" in newest.value, newest
    terms = [entry.tags[0].term for entry in found if entry.id.startswith("tag:status.example.org,2026:maintenance/1/")]
    assert terms == ["completed", "verifying"] + 3 * ["in-progress"] + 2 * ["scheduled"], terms
    assert "".join(ElementTree.fromstring(text(f"{lab.elsewhere}/busy/badge.svg")).itertext()) == "Some services are slow"


def statuspage_client(lab: Lab) -> None:
    # It reads its list of pages when it is imported, and keeps a cache in the working directory.
    (lab.root / "services.json").write_text("{}")
    os.environ["SERVICES_JSON_PATH"] = str(lab.root / "services.json")
    with chdir(lab.root):
        client = importlib.import_module("statuspage_prometheus_exporter.service_checker")
        quiet, busy = (
            client.check_status_page_service(name, {"name": name, "url": f"{site}/api/v2/summary.json"})
            for name, site in [("quiet", lab.public), ("busy", f"{lab.elsewhere}/busy")]
        )
    assert (quiet["raw_status"], busy["raw_status"]) == ("none", "minor"), (quiet, busy)
    assert [(one["status"], one["affected_components"]) for one in busy["incident_metadata"]] == [("investigating", ["Storage"])]
    assert [one["status"] for one in busy["maintenance_metadata"]] == ["in_progress", "scheduled", "scheduled"]
    assert [one["status"] for one in busy["component_metadata"]] == ["operational", "degraded_performance", "operational"]
