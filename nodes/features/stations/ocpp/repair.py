"""Repairs a payload that violates its schema, where its meaning is clear. Much firmware deviates in small ways.

Harmless deviations (``Repaired.is_harmless``) are accepted from every station. Deviations that need a guess are
accepted only from lenient stations: a number as text or the reverse, an unknown enum value, an enum value or member
name in another case, an unreadable time or optional member, a sample's unit under the other version's name, and a
transaction id that is too long. A card's identifier is never merely cut: an identifier of over 36 characters is an
unknown card. Responses to commands may deviate harmlessly; a lenient station's responses aren't checked.
"""

import hashlib
from contextlib import suppress
from typing import Any, NamedTuple

from nodes.domain.json_object import Json
from nodes.features.stations.ocpp.schemas import Version, request_schema, response_schema
from nodes.features.stations.ocpp.times import UnreadableTime, read_time

_TEXT_CHARS = 100
"""Texts are cut to their limit, but not to less than this, so that serial numbers stay whole."""
_ID_CHARS = 36
"""Maximum length of the identifier of a card or transaction."""
_CARDS = frozenset({"idTag", "idToken"})
_NEEDED_WHOLE = frozenset({"transactionId", "csr"})
"""Members whose text is useless when it is cut."""
_OTHER = ("Other", "OtherError", "Trigger", "ISO14443")
"""Replacements for an unknown or missing enum value. A replacement applies only in enumerations that contain it."""
_MEANING_OF_SAMPLE = frozenset({"format", "location", "measurand", "multiplier", "phase", "unit", "unitOfMeasure"})
"""Members whose default would turn another measurement into an energy register, or change its size."""
_ITEMS_MAX = 20_000
"""Maximum number of list items that are read in a payload, which takes about 0.2 s.

The largest real messages have half as many.
"""
_UNSET_CLOCK = "1970-01-01T00:00:00Z"


class Repaired(NamedTuple):
    """A payload that was repaired to fit the schema."""

    payload: Json
    is_harmless: bool
    """Whether the repair neither guessed nor dropped anything that the node uses.

    That is the case if there were only overlong texts, unknown members, and optional members that are ``null`` or
    empty.
    """


class _Unreadable(Exception):
    """A value can't be made to fit."""


class _TooManyItems(Exception):
    """The payload has more than ``_ITEMS_MAX`` list items, so no more items are read."""


def repair(version: Version, action: str, payload: object, *, is_response: bool = False) -> Repaired | None:
    """Return a payload with the types and values that its schema demands; None: something required is unreadable.

    Unknown members are dropped, and so are unreadable optional members and list items. An unreadable time is replaced
    by the message's timestamp, or else by the time of a clock that was never set.
    """
    schema = (response_schema if is_response else request_schema)(version, action)
    if schema is None or not isinstance(payload, dict):
        return None
    walk = _Repair(schema.get("definitions", {}), _time(payload.get("timestamp"), _UNSET_CLOCK))
    with suppress(_Unreadable):
        return Repaired(walk.of_object(schema, payload), walk.is_harmless)
    return None


class _Repair:
    """Repairs a single payload, by walking through the payload and the schema together."""

    def __init__(self, definitions: Json, time: str) -> None:
        self.is_harmless = True
        self._definitions = definitions
        self._time = time
        self._items_left = _ITEMS_MAX
        self._open_lists = 0

    def of_object(self, schema: Json, value: object) -> Json:
        """Return an object with the members that are readable. Raises ``_Unreadable``."""
        if not isinstance(value, dict):
            raise _Unreadable
        members = schema.get("properties", {})
        required = schema.get("required", ())
        if not value.keys() <= members.keys():
            value = self._respelled(members, value)
        found = {}
        for name, member in members.items():
            if name in required or value.get(name) not in (None, ""):
                try:
                    found[name] = self._of_value(name, member, value.get(name))
                except _Unreadable:
                    self.is_harmless = False
                    if name in required or name in _MEANING_OF_SAMPLE:
                        raise
        return found

    def _respelled(self, members: Json, value: Json) -> Json:
        """Return an object with its member names in the schema's case.

        If ``Unit`` were dropped, kWh would count as Wh.
        """
        names = {name.lower(): name for name in members}
        unknown = [name for name in value if name not in members]
        respelled = {names[name.lower()]: value[name] for name in unknown if name.lower() in names}
        has_foreign_meaning = "measurand" in members and not _MEANING_OF_SAMPLE.isdisjoint(unknown)
        if respelled or has_foreign_meaning:
            self.is_harmless = False
        return respelled | value

    def _of_value(self, name: str, schema: Json, value: object) -> Any:
        if "$ref" in schema:
            schema = self._definitions[schema["$ref"].rpartition("/")[2]]
        found: object = value
        match schema.get("type"):
            case "object":
                return self.of_object(schema, value)
            case "array":
                return self._of_array(name, schema, value)
            case "string" if "enum" in schema:
                found = _word(schema["enum"], value)
            case "string" if schema.get("format") == "date-time":
                found = _time(value, self._time)
            case "string":
                return self._of_text(name, schema.get("maxLength"), value)
            case "integer":
                found = round(_number(value))
            case "number":
                found = _number(value)
            case "boolean" if not isinstance(value, bool):
                raise _Unreadable
        if found != value:
            self.is_harmless = False
        return found

    def _of_text(self, name: str, chars_max: int | None, value: object) -> str:
        if isinstance(value, bool) or not isinstance(value, (str, int, float)):
            raise _Unreadable
        text = str(value)
        is_too_long = chars_max is not None and len(text) > chars_max
        if not isinstance(value, str) or (is_too_long and name in _NEEDED_WHOLE):
            self.is_harmless = False
        if chars_max is None or not is_too_long:
            return text
        return _identifier(text) if name in _CARDS or name == "transactionId" else text[: max(_TEXT_CHARS, chars_max)]

    def _of_array(self, name: str, schema: Json, value: object) -> list[Any]:
        """Return the readable items.

        If there are too many, the first and last items are kept, because their readings decide the bill.
        """
        items = value if isinstance(value, list) else [value]
        found: dict[int, Any] = {}
        self._open_lists += 1
        try:
            for step in range(len(items)):
                self._count_item()
                index = len(items) - 1 - step // 2 if step % 2 else step // 2
                with suppress(_Unreadable):
                    found[index] = self._of_value(name, schema["items"], items[index])
        except _TooManyItems:
            if self._open_lists > 1:  # a part of a reading's samples could be a part of its phases
                raise
        finally:
            self._open_lists -= 1
        if items is not value or len(found) < len(items):
            self.is_harmless = False
        if len(found) < schema.get("minItems", 0):
            raise _Unreadable
        return [found[index] for index in sorted(found)]

    def _count_item(self) -> None:
        self._items_left -= 1
        if self._items_left < 0:
            raise _TooManyItems


def _identifier(text: str) -> str:
    """Shorten an identifier so that it can be stored.

    A merely truncated identifier could equal that of another card or transaction. So the result ends with a digest of
    the whole identifier, after a character that no registered card has.
    """
    text = text.strip()
    if len(text) <= _ID_CHARS:
        return text
    digest = hashlib.sha256(text.upper().encode()).hexdigest()[:12].upper()
    return f"{text[: _ID_CHARS - len(digest) - 1]}…{digest}"


def _word(words: list[str], value: object) -> str:
    if value in words:
        return str(value)
    known = {word.lower(): word for word in words}
    for candidate in (value.strip() if isinstance(value, str) else "", *_OTHER):
        if candidate.lower() in known:
            return known[candidate.lower()]
    raise _Unreadable


def _time(value: object, otherwise: str) -> str:
    if isinstance(value, str):
        with suppress(UnreadableTime):
            read_time(value, 0)
            return value
    return otherwise


def _number(value: object) -> float:
    if isinstance(value, str) and len(value) <= 20 and value.removeprefix("-").replace(".", "", 1).isdecimal():
        value = float(value) if "." in value else int(value)
    if isinstance(value, bool) or not isinstance(value, (int, float)) or not -(2**63) <= value < 2**64:
        raise _Unreadable
    return value
