"""Makes a payload that violates its schema fit it, where its meaning is clear. Much firmware deviates in small ways."""

from typing import Any

from nodes.ocpp.schemas import Json, Version, request_schema

_TEXT_CHARS = 36
"""Texts are cut to their limit, but not to less than this: a card's identifier may be as long."""
_OTHER = ("Other", "OtherError", "Trigger")
"""What the standard's enumerations offer for a value that they lack."""
_MEANING_OF_SAMPLE = frozenset({"format", "location", "measurand", "multiplier", "phase", "unit", "unitOfMeasure"})
"""Members whose default would turn another measurement into an energy register, or change its size."""


class _Unreadable(Exception):
    """A value can't be made to fit."""


def repaired(version: Version, action: str, payload: object) -> Json | None:
    """Return the payload of a call with the types and values that its schema demands; None: something required is unreadable.

    Unknown members are dropped, and so are optional members and items of lists that are unreadable.
    """
    schema = request_schema(version, action)
    try:
        return None if schema is None else _object(schema, payload, schema.get("definitions", {}))
    except _Unreadable:
        return None


def _value(schema: Json, value: object, definitions: Json) -> Any:
    if "$ref" in schema:
        schema = definitions[schema["$ref"].rpartition("/")[2]]
    match schema.get("type"):
        case "object":
            return _object(schema, value, definitions)
        case "array":
            return _array(schema, value, definitions)
        case "string":
            return _text(schema, value)
        case "integer":
            return round(_number(value))
        case "number":
            return _number(value)
        case "boolean" if not isinstance(value, bool):
            raise _Unreadable
    return value


def _object(schema: Json, value: object, definitions: Json) -> Json:
    if not isinstance(value, dict):
        raise _Unreadable
    found = {}
    for name, member in schema.get("properties", {}).items():
        if value.get(name) is not None:
            try:
                found[name] = _value(member, value[name], definitions)
            except _Unreadable:
                if name in _MEANING_OF_SAMPLE:
                    raise
    if not found.keys() >= {*schema.get("required", ())}:
        raise _Unreadable
    return found


def _array(schema: Json, value: object, definitions: Json) -> list[Any]:
    found = []
    for item in value if isinstance(value, list) else [value]:
        try:
            found.append(_value(schema["items"], item, definitions))
        except _Unreadable:
            continue
    if len(found) < schema.get("minItems", 0):
        raise _Unreadable
    return found


def _text(schema: Json, value: object) -> str:
    if isinstance(value, bool) or not isinstance(value, (str, int, float)):
        raise _Unreadable
    text = str(value)
    if "enum" not in schema:
        return text[: max(_TEXT_CHARS, schema["maxLength"])] if "maxLength" in schema else text
    known: dict[str, str] = {each.lower(): each for each in schema["enum"]}
    for each in (text.strip(), *_OTHER):
        if each.lower() in known:
            return known[each.lower()]
    raise _Unreadable


def _number(value: object) -> float:
    if isinstance(value, str) and len(value) <= 20 and value.removeprefix("-").replace(".", "", 1).isdecimal():
        value = float(value) if "." in value else int(value)
    if isinstance(value, bool) or not isinstance(value, (int, float)) or not -(2**63) <= value < 2**64:
        raise _Unreadable
    return value
