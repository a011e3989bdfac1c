"""Parses the JSON of an OCPP-J message at a bounded cost, and finds the id of a malformed message."""

import json
import re
from collections.abc import Callable

import orjson

from nodes.features.stations.ocpp.schemas import CallFailed, ErrorCode

ID_CHARS_MAX = 36
"""Maximum length of a message id."""
LARGE_BYTES = 128 * 1024
"""Size above which a node reads a message in a thread."""
_CONTAINERS_MAX = 200_000
"""Maximum number of objects and arrays in a message.

Each takes up to 200 bytes of memory. 4 MiB of real readings have at most 175,000.
"""
_COMMAS_MAX = 250_000
"""Maximum number of commas in a message, which bounds the other values. Real readings have one comma in 20 bytes."""
_DEPTH_MAX = 64
"""Maximum nesting depth.

OCPP's own messages have about 10 levels, and the libraries that check and write JSON fail at 255.
"""
_HEAD = re.compile(rb'\W{0,20}?\[\s{0,20}([234])\s{0,20},\s{0,20}"([ !#-\[\]-~]{1,%d})"' % ID_CHARS_MAX)


def is_large(payload: object) -> bool:
    """Whether a payload is too large to be read on the event loop."""
    try:
        return len(orjson.dumps(payload)) > LARGE_BYTES
    except orjson.JSONEncodeError:  # a repaired payload may have an integer of any size
        return True


def parse_interruptibly(data: bytes) -> object:
    """Parse JSON as ``orjson.loads`` does, but let other threads run meanwhile. Raises ``ValueError``.

    orjson keeps the interpreter's lock to the end. Python's parser can give the lock up whenever it calls a hook.
    """

    def number(text: str) -> object:
        return orjson.loads(text)

    try:
        value = json.loads(
            data.decode(), object_hook=lambda found: found, parse_int=number, parse_float=number, parse_constant=number
        )
        orjson.dumps(value)  # refuses half a surrogate pair, which Python's parser accepts
    except (RecursionError, orjson.JSONEncodeError) as error:
        raise ValueError(str(error)) from None
    return value


def read_frame(data: bytes, parse: Callable[[bytes], object] = orjson.loads) -> object:
    """Return the JSON value of a message. Raises ``CallFailed``."""
    containers = data.count(b"{") + data.count(b"[")  # also those in texts, which is harmless for a bound
    if containers > _CONTAINERS_MAX:
        raise CallFailed(ErrorCode.FRAMEWORK_ERROR, f"more than {_CONTAINERS_MAX:,} objects and arrays")
    if len(data) > _COMMAS_MAX and data.count(b",") > _COMMAS_MAX:
        raise CallFailed(ErrorCode.FRAMEWORK_ERROR, f"more than {_COMMAS_MAX:,} values")
    try:
        frame = parse(data.rstrip(b"\0"))  # firmware in C may send the end of its string, too
    except ValueError as error:
        raise CallFailed(ErrorCode.FRAMEWORK_ERROR, f"malformed JSON: {error}") from None
    if containers > _DEPTH_MAX and _is_too_deep(frame):
        raise CallFailed(ErrorCode.FRAMEWORK_ERROR, f"nested more than {_DEPTH_MAX} levels deep")
    return frame


def head_of(data: bytes) -> tuple[int, str] | None:
    """Return the type and id with which a message begins, even if its JSON is unreadable."""
    found = _HEAD.match(data)
    return None if found is None else (int(found[1]), found[2].decode())


def _is_too_deep(frame: object) -> bool:
    level = [frame] if isinstance(frame, (dict, list)) else []
    for _ in range(_DEPTH_MAX):
        members = (container.values() if isinstance(container, dict) else container for container in level)
        level = [value for values in members for value in values if type(value) in (dict, list)]
    return bool(level)
