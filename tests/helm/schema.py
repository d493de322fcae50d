"""Copies the program's configuration schema into the chart's, so that helm refuses what pitlane would refuse.

  tests/helm/schema.py PROGRAM_SCHEMA      fails if helm/values.schema.json is stale; with PITLANE_BLESS=1 it rewrites the file
"""

import json
import os
import pathlib
import sys
from typing import Any

CHART_SCHEMA = pathlib.Path(__file__).resolve().parents[2] / "helm" / "values.schema.json"
# Definitions with this prefix are copies. They stand last in the file, one on each line.
PREFIX = "pitlane."
FIRST_COPY = f'    "{PREFIX}config": '
# Keywords that refuse nothing in helm. Without them a reworded description does not change the chart.
ANNOTATIONS = ("$schema", "title", "description", "default", "examples", "format")


def convert(schema: Any) -> Any:
    """The schema without annotations, and with references into the chart's definitions."""
    if isinstance(schema, list):
        return [convert(item) for item in schema]
    if not isinstance(schema, dict):
        return schema
    converted: dict[str, Any] = {}
    for keyword, value in schema.items():
        if keyword == "$ref":
            converted[keyword] = value.replace("#/$defs/", f"#/definitions/{PREFIX}")
        elif keyword == "properties":
            converted[keyword] = {name: convert(inner) for name, inner in value.items()}
        elif not keyword.startswith(ANNOTATIONS):
            converted[keyword] = convert(value)
    return converted


def main(program_schema: str) -> None:
    root = json.loads(pathlib.Path(program_schema).read_text(encoding="utf-8"))
    definitions = root.pop("$defs")
    copies = [f'    "{PREFIX}{name}": {json.dumps(convert(schema))}' for name, schema in {"config": root, **definitions}.items()]
    current = CHART_SCHEMA.read_text(encoding="utf-8")
    expected = current[: current.index(FIRST_COPY)] + ",\n".join(copies) + "\n  }\n}\n"
    if os.environ.get("PITLANE_BLESS"):
        CHART_SCHEMA.write_text(expected, encoding="utf-8")
    elif current != expected:
        sys.exit("helm/values.schema.json is stale; PITLANE_BLESS=1 tests/helm/run rewrites it")


if __name__ == "__main__":
    main(*sys.argv[1:])
