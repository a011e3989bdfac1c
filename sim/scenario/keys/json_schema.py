"""JSON Schema of scenario files, for completion and checks in editors.

``python -m sim.scenario.keys.json_schema`` prints it. ``scenarios/scenario.schema.json`` holds the output; CI checks that it
is up to date.
"""

import json
import sys
from copy import deepcopy
from functools import cache
from typing import Any

from nodes.domain.fields import members
from nodes.domain.point import TERMS_RANGES, Terms
from nodes.runtime.api_documents.json_schema import DescribedJsonSchema
from sim.scenario.distribution import Distribution
from sim.scenario.durations import DURATION_PATTERN, PERCENT_PATTERN, RATE_KEY, RATE_PATTERN, SHARE_KEY, unit_of_key
from sim.scenario.random_faults import RandomFaults
from sim.scenario.schema import Scenario, TermsModel, Time

DATE_PATTERN = r"^\d{4}-\d\d-\d\d"
_TIME_DISTRIBUTION = "DistributionOfDurations"


@cache
def _schema_of_model() -> str:
    """Return pydantic's schema of a scenario. The result is JSON text, so that each caller gets a copy to change."""
    return json.dumps(Scenario.model_json_schema(by_alias=True, schema_generator=DescribedJsonSchema))


def plain_json_schema() -> dict[str, Any]:
    """Return the schema of a scenario file whose durations are plain numbers, including ``extends``."""
    schema: dict[str, Any] = json.loads(_schema_of_model())
    schema["properties"]["extends"] = {
        "type": "string",
        "description": "Path of a scenario file, relative to this one, or the name of a scenario that comes with Recarga. Its "
        "settings are the defaults of this one: mappings are merged, all else is replaced.",
    }
    # The model of the terms derives from the nodes' record, which has the descriptions, ranges and defaults.
    terms = schema["$defs"][TermsModel.__name__]["properties"]
    for term in members(Terms):
        low, high = TERMS_RANGES[term.name]
        description = term.value.description or ""
        terms[term.name] = {
            "default": term.default,
            "description": f"{description[:1].upper()}{description[1:]}.",
            "maximum": high,
            "minimum": low,
            "type": ["integer", "null"],
        }
    start = schema["$defs"][Time.__name__]["properties"]["start"]
    del start["format"]  # RFC 3339's, but ``2026-05-09 08:00`` is valid with a time zone beside it
    start["pattern"] = DATE_PATTERN
    _describe_sections(schema)
    schema["$schema"] = "https://json-schema.org/draft/2020-12/schema"
    schema["title"] = "Recarga scenario"
    schema.pop("required", None)  # a file with ``extends`` may omit required keys
    return schema


def scenario_json_schema() -> dict[str, Any]:
    """Return the schema of a scenario file, in which the keys that want a duration also accept text such as ``1h30m``."""
    schema = plain_json_schema()
    models = schema["$defs"]
    for model in (schema, *models.values()):
        for name, key in properties_of(model).items():
            if unit_of_key(name):
                _accept_units(key)
            elif RATE_KEY.fullmatch(name):
                _accept_units(key, RATE_PATTERN)
            elif SHARE_KEY.fullmatch(name):
                _accept_units(key, PERCENT_PATTERN)
    models[_TIME_DISTRIBUTION] = deepcopy(models[Distribution.__name__])
    for parameter in properties_of(models[_TIME_DISTRIBUTION]).values():
        _accept_units(parameter)
    _accept_units(models[_TIME_DISTRIBUTION]["anyOf"][0])
    return schema


def _accept_units(value: dict[str, Any], pattern: str = DURATION_PATTERN) -> None:
    """Let the schema of a value accept text of a pattern wherever the schema accepts a number."""
    for part in (*value.get("anyOf", ()), *value.get("prefixItems", ())):
        _accept_units(part, pattern)
    if value.get("$ref") == f"#/$defs/{Distribution.__name__}":
        value["$ref"] = f"#/$defs/{_TIME_DISTRIBUTION}"
    kind = value.get("type", [])
    kinds = [kind] if isinstance(kind, str) else kind
    if "number" in kinds or "integer" in kinds:
        value["type"] = [*kinds, "string"]
        value["pattern"] = pattern


def properties_of(model: dict[str, Any]) -> dict[str, Any]:
    """Return the ``properties`` of a model's JSON Schema, also if the model accepts a plain value as an alternative."""
    variants = [model, *model.get("anyOf", ())]
    return next((variant["properties"] for variant in variants if "properties" in variant), {})


def _as_written(default: Any) -> Any:
    """Return a default as a user would write it: without unset keys, and with constants as plain numbers."""
    if isinstance(default, list):
        return [_as_written(item) for item in default]
    if not isinstance(default, dict):
        return default
    given = {key: _as_written(value) for key, value in default.items() if value is not None}
    return given["constant"] if list(given) == ["constant"] else given


def _describe_sections(schema: dict[str, Any]) -> None:
    """Add descriptions to keys that have none, and shorten the defaults.

    A section takes the description of its model. A fault's ``kind`` and the fault's rate under ``random_faults`` take
    the description of the fault.
    """
    models = schema["$defs"]
    faults = {
        model["properties"]["kind"]["const"]: model["description"]
        for model in models.values()
        if "const" in model.get("properties", {}).get("kind", {})
    }
    for kind, rate in models[RandomFaults.__name__]["properties"].items():
        rate["description"] = " ".join(filter(None, (faults.get(kind), rate.get("description"))))
    for model in (schema, *models.values()):
        for key in properties_of(model).values():
            if "default" in key:
                key["default"] = _as_written(key["default"])
            section = models.get(key.get("$ref", "").removeprefix("#/$defs/"), {})
            inherited = faults.get(key.get("const")) or ("properties" in section and section["description"])
            if inherited:
                key.setdefault("description", inherited)


if __name__ == "__main__":
    sys.stdout.write(json.dumps(scenario_json_schema(), indent=2, ensure_ascii=False) + "\n")
