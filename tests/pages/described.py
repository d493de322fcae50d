"""Holds what the API answers against its own description: nothing may be missing, and nothing undescribed."""

import json
from collections.abc import Sequence
from typing import Any

import yaml  # type: ignore[import-untyped, import-not-found, unused-ignore]
from jsonschema import Draft202012Validator  # type: ignore[import-untyped, import-not-found, unused-ignore]
from openapi_spec_validator import validate  # type: ignore[import-untyped, import-not-found, unused-ignore]
from playwright.sync_api import APIRequestContext  # type: ignore[import-untyped, import-not-found, unused-ignore]

# They never end, or are no JSON.
NOT_JSON = {"/api/v1/events", "/api/v1/openapi.yaml", "/metrics", "/livez", "/readyz", "/api/v1/cases/{case}/photos/{photo}",
            "/api/v1/recovery/guests.csv"}


def closed(schema: Any) -> Any:
    """The same schema, in which an object has no other fields than those that it names."""
    if isinstance(schema, list):
        return [closed(part) for part in schema]
    if not isinstance(schema, dict):
        return schema
    whole = {key: closed(part) for key, part in schema.items()}
    if isinstance(whole.get("properties"), dict) and "type" in whole:
        whole.setdefault("additionalProperties", False)
    return whole


class Description:
    def __init__(self, ask: APIRequestContext, base: str, token: str) -> None:
        self.ask, self.base = ask, base
        self.headers = {"Authorization": f"Bearer {token}"}
        self.spec = yaml.safe_load(ask.get(f"{base}/api/v1/openapi.yaml").text())
        validate(self.spec)
        self.components = closed(self.spec["components"])
        self.answers = 0

    def get(self, path: str) -> Any:
        return self.ask.get(self.base + path, headers=self.headers).json()

    def faults(self, customers: Sequence[str] = (), status_page: bool = True) -> list[str]:
        """Asks for everything that can be read now."""
        nodes = [line["name"] for line in self.get("/api/v1/nodes")]
        cases = [str(line["id"]) for line in self.get("/api/v1/cases")]
        places = {"{node}": nodes, "{case}": cases, "{request}": ["none"], "{customer}": list(customers)}
        places["{round}"] = [one["id"] for one in self.get("/api/v1/rounds")]
        found = []
        for path, how in self.spec["paths"].items():
            if path in NOT_JSON or "get" not in how or ("/customers" in path and not customers) or ("/news" in path and not status_page):
                continue
            addresses = [path]
            for holder in (name for name in places if name in path):
                addresses = [address.replace(holder, value) for address in addresses for value in places[holder]]
            for address in addresses:
                found += self.judge(address, how["get"])
        return found

    def judge(self, path: str, how: dict[str, Any]) -> list[str]:
        answer = how["responses"]["200"]
        if "$ref" in answer:
            answer = self.spec["components"]["responses"][answer["$ref"].rsplit("/", 1)[1]]
        schema = closed(answer["content"]["application/json"]["schema"])
        validator = Draft202012Validator({**schema, "components": self.components})
        self.answers += 1
        return [f"{path}: {error.json_path}: {error.message[:300]}" for error in validator.iter_errors(self.get(path))][:5]


def told(faults: list[str]) -> str:
    return json.dumps(faults, indent=1)
