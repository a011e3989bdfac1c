"""All keys of scenario files, from their JSON Schema: for docs/reference/scenario_keys.md and ``recarga show --keys``."""

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path
from typing import Any

import yaml

from nodes.features.series_files.series_file import SeriesFile
from nodes.util.documents import Plain, read_document
from nodes.util.documents.validation import with_whole_numbers
from sim.scenario.distribution import VALUE_MAX, Distribution
from sim.scenario.keys.json_schema import DATE_PATTERN, plain_json_schema, properties_of
from sim.scenario.schema import Scenario
from sim.scenario.shipped import shipped_scenarios
from sim.scenario.site_power.power import FILE_KEYS

Schema = dict[str, Any]

QUANTITY = "QUANTITY"
"""Placeholder in paths for every key whose value is a ``Distribution``."""
SERIES = "SERIES"
"""Placeholder in paths for every key whose value is a ``SeriesFile``."""
_EXAMPLES = Path(__file__).with_name("key_examples.yaml")
"""File with example values for the keys that no shipped scenario uses."""
_TEXT_CHARS = 70
"""Maximum length of the default and the example shown for a whole section of a scenario file.

Longer texts are left out, because the section's keys have their own defaults and examples.
"""
_UNITS = {
    "zipf_s": "",
    "per_hour": "per hour",
    "per_h": "per hour",
    "per_s": "per second",
    "per_day": "per day",
    "kwh_minor": "minor unit per kWh",
    "ms": "ms",
    "s": "s",
    "h": "h",
    "wh": "Wh",
    "w": "W",
    "m": "m",
    "ppm": "ppm",
    "lat": "degrees",
    "lon": "degrees",
}
"""Units by the last words of a key's name. The first matching entry applies."""


_QUOTED_TIME = re.compile(r"'(\d{4}-\d\d-\d\d[\dT:+Z -]*)'")
"""Matches a quoted time in PyYAML's output.

PyYAML quotes times because PyYAML would read unquoted times as ``datetime``. Recarga reads both forms as text.
"""


@dataclass(frozen=True, slots=True)
class Key:
    """A key of a scenario file. ``default`` and ``example`` are YAML, or empty."""

    path: str
    """Dotted path of the key, such as ``fleet.classes[].stay_s``; ``[]`` stands for an index."""
    value: str
    """Type and range of the key's value."""
    unit: str
    is_required: bool
    default: str
    description: str
    """Description in Markdown. Has several lines if the key's meaning differs between the variants of its section."""
    example: str

    @property
    def type_and_range(self) -> str:
        """Type, unit and range of the value: ``number (s), from 0``."""
        kind, comma, limits = self.value.partition(", ")
        return f"{kind} ({self.unit}){comma}{limits}" if self.unit else self.value


@dataclass(frozen=True, slots=True)
class Section:
    """A section of a scenario file, with its keys. An empty path stands for the top level."""

    path: str
    description: str
    keys: list[Key]


@dataclass(slots=True)
class _Part:
    """A section that is still to be described, with its models by variant name.

    Only a section with variants has several models.
    """

    description: str
    models: dict[str, Schema] = field(default_factory=dict)


def sections() -> list[Section]:
    """Return all sections of a scenario file, each followed by its nested sections."""
    schema = plain_json_schema()
    schema["required"] = [name for name, model_field in Scenario.model_fields.items() if model_field.is_required()]
    reference = _Reference(schema["$defs"], _examples())
    quantity = schema["$defs"][Distribution.__name__]
    series = schema["$defs"][SeriesFile.__name__]
    return [
        *reference.sections("", _Part("", {"": schema})),
        *reference.sections(SERIES, _Part(series["description"], {"": series})),
        *reference.sections(QUANTITY, _Part(quantity["description"], {"": quantity})),
    ]


@cache
def all_paths() -> tuple[str, ...]:
    """Return the paths of all keys. Cached, because a file may have many unknown keys, and ``sections`` is slow."""
    return tuple(key.path for section in sections() for key in section.keys)


class _Reference:
    def __init__(self, models: dict[str, Schema], examples: Mapping[str, Plain]) -> None:
        self._models = models
        self._examples = examples

    def sections(self, path: str, part: _Part) -> Iterator[Section]:
        """Yield the section for ``part``, and then all nested sections."""
        found: dict[str, dict[str, Schema]] = {}
        for variant, model in part.models.items():
            for name, schema in properties_of(model).items():
                found.setdefault(name, {})[variant] = schema
        keys = list[Key]()
        within = dict[str, _Part]()
        for name, schemas in found.items():
            key = f"{path}.{name}".removeprefix(".")
            schema = next(iter(schemas.values()))
            is_required = any(name in model.get("required", ()) for model in part.models.values())
            keys.append(self._key(key, schemas, is_required=is_required, has_others=len(schemas) < len(part.models)))
            for suffix, variant, model in self._parts_of(schema):
                if path == "random_faults":
                    within.setdefault(f"{path}.KIND", _Part("How often and how each kind happens.")).models[name] = (
                        model
                    )
                elif not any(model in section.models.values() for section in within.values()):  # one, or a list of them
                    within.setdefault(f"{key}{suffix}", _Part(schema["description"])).models[variant] = model
        yield Section(path, part.description, keys)
        for inner_path, inner in within.items():
            yield from self.sections(inner_path, inner)

    def _key(self, path: str, schemas: dict[str, Schema], *, is_required: bool, has_others: bool) -> Key:
        """Build the reference entry of a key.

        ``schemas`` holds the key's schema for each variant of the section. ``has_others`` is true if some variants lack
        the key.
        """
        by_description: dict[str, list[str]] = {}
        for variant, schema in schemas.items():
            by_description.setdefault(flat(schema["description"]), []).append(variant)
        lines = list(by_description)
        if has_others or len(lines) > 1:
            lines = [f"`{'`, `'.join(variants)}`: {text}" for text, variants in by_description.items()]
        constants = [schema["const"] for schema in schemas.values() if "const" in schema]
        schema = {"enum": constants} if constants else next(iter(schemas.values()))
        default = yaml_flow(schema.get("default"))
        example = yaml_flow(self._examples.get(path, schema.get("default")))
        example = "" if example in ("[]", "{}") else example
        if any(self._parts_of(schema)):  # its keys have defaults and examples of their own
            default = "" if len(default) > _TEXT_CHARS else default
            example = "" if len(example) > _TEXT_CHARS else example
        return Key(path, self._value(schema), _unit(path), is_required, default, "\n".join(lines), example)

    def _value(self, schema: Schema) -> str:
        """Return type and range of a value."""
        if "$ref" in schema:
            return self._of_model(schema)
        if "anyOf" in schema or "oneOf" in schema:
            texts = [self._value(alternative) for alternative in (*schema.get("anyOf", ()), *schema.get("oneOf", ()))]
            return ", or ".join(dict.fromkeys(filter(None, texts)))
        if "enum" in schema:
            return f"one of {', '.join(dict.fromkeys(map(str, schema['enum'])))}"
        kind = schema.get("type")
        if kind == "array":
            if "prefixItems" in schema:
                return f"list of {len(schema['prefixItems'])} numbers"
            return f"list of {self._value(schema['items'])}"
        if kind == "object":
            values = [schema.get("additionalProperties"), *schema.get("patternProperties", {}).values()]
            return f"mapping to {next((self._value(value) for value in values if isinstance(value, dict)), 'values')}"
        if kind == "string":
            return "time" if schema.get("format") == "date-time" or schema.get("pattern") == DATE_PATTERN else "text"
        names = {"integer": "whole number", "number": "number", "boolean": "true or false"}
        text = next((names[name] for name in names if kind == name or (isinstance(kind, list) and name in kind)), "")
        return f"{text}{_range(schema)}"

    def _of_model(self, schema: Schema) -> str:
        name = schema["$ref"].rpartition("/")[2]
        model = self._models[name]
        if name == Distribution.__name__:
            return f"quantity{_range(schema)}"
        if name == SeriesFile.__name__:
            return "series"
        if "enum" in model:
            return f"one of {', '.join(model['enum'])}"
        return "text or mapping" if "anyOf" in model else "mapping"

    def _parts_of(self, schema: Schema) -> Iterator[tuple[str, str, Schema]]:
        """Yield ``(path suffix, variant name, model)`` for each model that a value may contain."""
        for alternative in (schema, *schema.get("anyOf", ()), *schema.get("oneOf", ())):
            if "$ref" in alternative:
                name = alternative["$ref"].rpartition("/")[2]
                model = self._models[name]
                if name not in (Distribution.__name__, SeriesFile.__name__) and properties_of(model):
                    yield "", _constant(model), model
            elif "items" in alternative:
                yield from (
                    (f"[]{suffix}", variant, model) for suffix, variant, model in self._parts_of(alternative["items"])
                )


def _constant(model: Schema) -> str:
    """Return the ``kind`` of a fault's model, or an empty string for other models."""
    kind: str = properties_of(model).get("kind", {}).get("const", "")
    return kind


def flat(text: str) -> str:
    """Return a docstring as one paragraph, in Markdown."""
    return " ".join(text.split()).replace("``", "`")


def _unit(path: str) -> str:
    name = path.rpartition(".")[2]
    return next((unit for end, unit in _UNITS.items() if name == end or name.endswith(f"_{end}")), "")


def _range(schema: Schema) -> str:
    low = schema.get("minimum", schema.get("exclusiveMinimum"))
    high = schema.get("maximum")
    if low is None:
        return ""
    above = "above " if "exclusiveMinimum" in schema else ""
    if high is None:
        return f", {above or 'from '}{low:,}"
    return "" if high == VALUE_MAX else f", {above}{low:,} to {high:,}"


def yaml_flow(value: Plain) -> str:
    """Return a value as a single line of YAML, or an empty string for None."""
    if value in (None, ""):
        return ""
    text: str = yaml.safe_dump(
        with_whole_numbers(value), default_flow_style=True, sort_keys=False, width=10**6, allow_unicode=True
    )
    return _QUOTED_TIME.sub(r"\1", text.removesuffix("\n").removesuffix("\n..."))


def _examples() -> dict[str, Plain]:
    """Return a value for each path in the scenarios that come with Recarga."""
    found: dict[str, Plain] = {}
    examples = read_document(_EXAMPLES).data
    assert isinstance(examples, list)
    for scenario in (*examples, *(read_document(path).data for path in shipped_scenarios().values())):
        for key, value in _values(scenario, ""):
            found.setdefault(key, value)
    return found


def _values(data: Plain, path: str) -> Iterator[tuple[str, Plain]]:
    """Yield ``(path, value)`` for every key in plain data, at any depth."""
    if isinstance(data, list):
        for item in data:
            yield from _values(item, f"{path}[]")
    elif isinstance(data, dict):
        is_quantity = path and data.keys() <= Distribution.model_fields.keys()
        for name, value in data.items():
            inner = f"{QUANTITY}.{name}" if is_quantity else f"{path}.{name}".removeprefix(".")
            yield inner, value
            yield from _values(value, inner)
            if path.rpartition(".")[2] in FILE_KEYS:
                yield f"{SERIES}.{name}", value
            if path.startswith("random_faults."):
                yield f"random_faults.KIND.{name}", value
