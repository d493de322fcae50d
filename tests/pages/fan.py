"""A fan of the demo's cluster, as Alertmanager reports it."""

import time
from datetime import datetime, timedelta
from typing import Any

from playwright.sync_api import APIRequestContext  # type: ignore[import-untyped, import-not-found, unused-ignore]

# As in src/demo/mod.rs.
ALERTS_TOKEN = "demo-alerts"


class Fan:
    PART = "FAN2"

    def __init__(self, http: APIRequestContext, base: str, token: str, node: str) -> None:
        self.http, self.base, self.token, self.node = http, base, token, node
        self.fails_since = self.now()

    def stutters(self, minutes_ago: int) -> None:
        """A short failure that is over when it is reported."""
        start = self.now() - timedelta(minutes=minutes_ago)
        self.report(start, start + timedelta(seconds=20))

    def fails(self) -> None:
        self.fails_since = self.now()
        self.report(self.fails_since, None)

    def recovers(self) -> None:
        self.report(self.fails_since, self.now())

    def dealt_with(self) -> bool:
        """By a turn that begins after this call: the turn that closes a case still shows its faults as open."""
        for _ in range(2):
            last = self.get("status")["turn_at"]
            while self.get("status")["turn_at"] == last:
                time.sleep(0.1)
        (part,) = [part for part in self.get("faults") if part["node"] == self.node]
        return bool(part["dealt_with"])

    def now(self) -> datetime:
        """The demo has a clock of its own."""
        return datetime.fromisoformat(self.get("status")["now"])

    def get(self, what: str) -> Any:
        return self.http.get(f"{self.base}/api/v1/{what}", headers={"Authorization": f"Bearer {self.token}"}).json()

    def report(self, start: datetime, end: datetime | None) -> None:
        status = "resolved" if end else "firing"
        alert = {
            "status": status,
            "labels": {"alertname": "IpmiFanState", "alarm_class": "fan", "component": self.PART, "node": self.node, "severity": "warning"},
            "startsAt": start.isoformat(),
            "endsAt": end.isoformat() if end else "0001-01-01T00:00:00Z",
        }
        answer = self.http.post(
            f"{self.base}/alerts/alertmanager",
            headers={"Authorization": f"Bearer {ALERTS_TOKEN}"},
            data={"version": "4", "status": status, "receiver": "pitlane", "alerts": [alert]},
        )
        assert answer.ok, answer.text()
