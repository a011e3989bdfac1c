"""Makes a payload that violates its schema fit it, where its meaning is clear. Much firmware deviates in small ways."""

from contextlib import suppress
from typing import Any

from nodes.ocpp.schemas import Json, Version, request_schema
from nodes.ocpp.times import UnreadableTime, read_time

_TEXT_CHARS = 36
"""Texts are cut to their limit, but not to less than this: a card's identifier may be as long."""
_OTHER = ("Other", "OtherError", "Trigger", "ISO14443")
"""What stands for an unknown or missing word, in those enumerations that have one of these."""
_MEANING_OF_SAMPLE = frozenset({"format", "location", "measurand", "multiplier", "phase", "unit", "unitOfMeasure"})
"""Members whose default would turn another measurement into an energy register, or change its size."""
_UNSET_CLOCK = "1970-01-01T00:00:00Z"


class _Unreadable(Exception):
    """A value can't be made to fit."""


def repaired(version: Version, action: str, payload: object) -> Json | None:
    """Return the payload of a call with the types and values that its schema demands; None: something required is unreadable.

    Unknown members are dropped, and so are optional members and items of lists that are unreadable. An unreadable time is
    replaced by that of the message, or else by that of a clock that was never set.
    """
    schema = request_schema(version, action)
    if schema is None or not isinstance(payload, dict):
        return None
    time = _time(payload.get("timestamp"), _UNSET_CLOCK)
    with suppress(_Unreadable):
        return _Repair(schema.get("definitions", {}), time).of_object(schema, payload)
    return None


class _Repair:
    """Walks through one payload and its schema."""

    def __init__(self, definitions: Json, time: str) -> None:
        self._definitions = definitions
        self._time = time

    def of_object(self, schema: Json, value: object) -> Json:
        """Return an object with the members that are readable. Raises ``_Unreadable``."""
        if not isinstance(value, dict):
            raise _Unreadable
        found = {}
        for name, member in schema.get("properties", {}).items():
            is_required = name in schema.get("required", ())
            if is_required or value.get(name) not in (None, ""):
                try:
                    found[name] = self._of_value(member, value.get(name))
                except _Unreadable:
                    if is_required or name in _MEANING_OF_SAMPLE:
                        raise
        return found

    def _of_value(self, schema: Json, value: object) -> Any:
        if "$ref" in schema:
            schema = self._definitions[schema["$ref"].rpartition("/")[2]]
        match schema.get("type"):
            case "object":
                return self.of_object(schema, value)
            case "array":
                return self._of_array(schema, value)
            case "string" if "enum" in schema:
                return _word(schema["enum"], value)
            case "string" if schema.get("format") == "date-time":
                return _time(value, self._time)
            case "string":
                return _text(value, schema.get("maxLength"))
            case "integer":
                return round(_number(value))
            case "number":
                return _number(value)
            case "boolean" if not isinstance(value, bool):
                raise _Unreadable
        return value

    def _of_array(self, schema: Json, value: object) -> list[Any]:
        found = []
        for item in value if isinstance(value, list) else [value]:
            with suppress(_Unreadable):
                found.append(self._of_value(schema["items"], item))
        if len(found) < schema.get("minItems", 0):
            raise _Unreadable
        return found


def _word(words: list[str], value: object) -> str:
    known = {each.lower(): each for each in words}
    for each in (value.strip() if isinstance(value, str) else "", *_OTHER):
        if each.lower() in known:
            return known[each.lower()]
    raise _Unreadable


def _time(value: object, otherwise: str) -> str:
    if isinstance(value, str):
        with suppress(UnreadableTime):
            read_time(value, 0)
            return value
    return otherwise


def _text(value: object, chars_max: int | None) -> str:
    if isinstance(value, bool) or not isinstance(value, (str, int, float)):
        raise _Unreadable
    return str(value) if chars_max is None else str(value)[: max(_TEXT_CHARS, chars_max)]


def _number(value: object) -> float:
    if isinstance(value, str) and len(value) <= 20 and value.removeprefix("-").replace(".", "", 1).isdecimal():
        value = float(value) if "." in value else int(value)
    if isinstance(value, bool) or not isinstance(value, (int, float)) or not -(2**63) <= value < 2**64:
        raise _Unreadable
    return value
