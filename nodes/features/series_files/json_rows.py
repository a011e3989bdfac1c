"""Finds the lists of readings in a JSON document, and turns their items into flat rows."""

import re
from collections.abc import Callable, Iterator
from typing import Any

from nodes.features.series_files.layouts import LISTS, OTHER_MEDIA
from nodes.features.series_files.shapes import is_time
from nodes.util.documents.parsing import fail
from nodes.util.documents.problems import Path, found

_Object = dict[str, Any]
_TIMES_MIN = 24
"""Number of times from which the keys of an object are a series."""
_DEPTH_MAX = 10
_LISTS_SHOWN = 10
_NUMBER = re.compile(r"-?\d+([.,]\d+)?")


def lists_of_rows(data: object, path: str, records: str | None) -> list[tuple[Path, list[_Object]]]:
    """Return the list at ``records``; by default the lists with a usual name, or else the only list. Raises ``DocumentError``."""
    usual = list(lists_in(data, (), lambda at: not at or at[-1] in LISTS))
    if usual and records is None:
        return [(at, items) for at, items in usual if not _names_other_medium(at)] or usual
    lists = list(lists_in(data, (), lambda _: True))
    chosen = [(at, items) for at, items in lists if records in (None, ".".join(map(str, at)))]
    if len(chosen) > 1 or (records is not None and not chosen):
        there = ", ".join(found(".".join(map(str, at))) for at, _ in lists[:_LISTS_SHOWN]) or "none"
        fail(path, f"set records beside file to the path of the list with the rows; there are {there}")
    return chosen


def lists_in(data: object, at: Path, may_have_rows: Callable[[Path], bool]) -> Iterator[tuple[Path, list[_Object]]]:
    """Yield the lists of objects at any depth of a JSON document, each with its path."""
    if may_have_rows(at) and (objects := _as_objects(data)):
        yield at, objects
    elif isinstance(data, dict | list) and len(at) < _DEPTH_MAX:
        children = data.items() if isinstance(data, dict) else enumerate(data)
        for key, value in children:
            yield from lists_in(value, (*at, key), may_have_rows)


def _as_objects(data: object) -> list[_Object]:
    """Return the rows of a list of objects, of a list of ``[time, value]``, or of an object whose keys are times."""
    if isinstance(data, dict) and len(data) >= _TIMES_MIN and all(map(is_time, data)):
        data = [[time, value] for time, value in data.items() if not isinstance(value, list)]
    if not isinstance(data, list):
        return []
    if all(map(_is_list_with_time, data)):
        return [{"time": time} | {str(at): value for at, value in enumerate(values, 2)} for time, *values in data]
    return data if all(isinstance(item, dict) for item in data) else []


def _is_list_with_time(item: object) -> bool:
    match item:
        case [str() | int() as first, *_]:
            return is_time(str(first))
    return False


def _names_other_medium(path: Path) -> bool:
    return any(str(key).lower() in OTHER_MEDIA for key in path)


def unnested(items: list[_Object]) -> list[_Object]:
    """Return the rows of meters or days that each have a list of readings, with the texts of the meter or day.

    Other lists are returned unchanged.
    """
    key = next((key for key, value in items[0].items() if _has_readings(value)), None)
    is_reading = _has_time(items[0]) and any(_NUMBER.fullmatch(str(value)) for value in flattened(items[0]).values())
    if key is None or is_reading:
        return items
    rows = []
    for item in items:
        labels = {name: value for name, value in item.items() if isinstance(value, str)}
        rows += [labels | reading for reading in _as_objects(item.get(key))]
    return rows


def _has_readings(data: object) -> bool:
    return any(map(_has_time, _as_objects(data)[:1]))


def _has_time(item: _Object) -> bool:
    return any(is_time(str(value)) for value in item.values() if isinstance(value, str | int))


def flattened(item: _Object, depth: int = 0) -> _Object:
    """Flatten an object: nested members get dotted names, such as ``entryPerArea.SE3``."""
    flat = dict(item)
    for key, value in item.items():
        if isinstance(value, dict) and depth < _DEPTH_MAX:
            flat |= {f"{key}.{name}": member for name, member in flattened(value, depth + 1).items()}
    return flat
