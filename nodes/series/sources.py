"""The table in a file of a series: CSV and workbooks as they are, JSON and ENTSO-E's XML as a row for each value."""

import re
from collections.abc import Iterator
from datetime import datetime, timedelta
from typing import Any
from xml.etree import ElementTree as ET

from nodes.documents.parsing import Mark, fail
from nodes.documents.problems import Path, one_line
from nodes.documents.table_json import JsonTable, is_json, parse_json, read_records
from nodes.documents.tables import Table, read_content
from nodes.series.layouts import LISTS

_Object = dict[str, Any]
_FOR_ALL_ROWS = ("unit", "currency")
_DEPTH_MAX = 10
_ROWS_MAX = 1_000_000
"""Of an XML file, where one element can stand for many: 28 years in quarters of an hour."""


def table_of(path: str) -> Table:
    """Read a file. Raises ``DocumentError``."""
    content = read_content(path)
    if is_json(content):
        return _from_json(content, path)
    if content[:1000].lstrip(b"\xef\xbb\xbf \t\r\n").startswith((b"<?xml", b"<Publication_MarketDocument")):
        return _as_table(path, b"", (), _from_xml(content, path))
    return read_records(path)


def _as_table(path: str, content: bytes, at: Path, objects: list[_Object]) -> Table:
    return JsonTable(
        path, list(dict.fromkeys(key for each in objects for key in each)), 0, "", "utf-8", content, at, objects
    )


def _from_json(content: bytes, path: str) -> Table:
    text, data = parse_json(content, path)
    members = data if isinstance(data, dict) else {}
    lists = list(_lists_in(data, ()))
    objects = [_flat(each) for _, items in lists for each in items]
    if not lists:  # Energy-Charts has a list for each column
        columns = {key: value for key, value in members.items() if isinstance(value, list)}
        if len(set(map(len, columns.values()))) != 1:
            fail(path, "expected a list of objects with a time and a value, or two lists of equal length")
        objects = [dict(zip(columns, row, strict=True)) for row in zip(*columns.values(), strict=True)]
    shared = {key: members[key] for key in _FOR_ALL_ROWS if key in members}
    return _as_table(path, text.encode(), lists[0][0] if lists else (), [shared | each for each in objects])


def _lists_in(data: object, at: Path) -> Iterator[tuple[Path, list[_Object]]]:
    """Yield the lists of rows, wherever they are nested."""
    if isinstance(data, list) and data and (not at or at[-1] in LISTS) and all(isinstance(each, dict) for each in data):
        yield at, data
    elif isinstance(data, dict | list) and len(at) < _DEPTH_MAX:
        for key, value in data.items() if isinstance(data, dict) else enumerate(data):
            yield from _lists_in(value, (*at, key))


def _flat(item: _Object) -> _Object:
    """Return an object with ``entryPerArea.SE3`` for what is nested in it."""
    nested = {
        f"{key}.{name}": each for key, value in item.items() if isinstance(value, dict) for name, each in value.items()
    }
    return item | nested


def _from_xml(content: bytes, path: str) -> list[_Object]:
    if b"<!DOCTYPE" in content:  # its entities could fill the memory
        fail(path, "expected ENTSO-E's XML, found a document with a DOCTYPE")
    objects: list[_Object] = []
    try:
        root = ET.fromstring(content)  # noqa: S314 - without a DOCTYPE there are no entities
        for series in root.iterfind("{*}TimeSeries"):
            shared = {
                "unit": f"{_text(series, 'currency_Unit.name')}/{_text(series, 'price_Measure_Unit.name')}",
                "sequence": _text(series, "classificationSequence_AttributeInstanceComponent.position"),
            }
            for period in series.iterfind("{*}Period"):
                for row in _rows_of(period, fills=_text(series, "curveType") == "A03"):
                    objects.append(shared | row)
                    if len(objects) > _ROWS_MAX:
                        fail(path, f"expected at most {_ROWS_MAX:,} prices")
    except ET.ParseError as error:
        fail(path, f"expected ENTSO-E's XML: {error}", Mark(error.position[0], error.position[1] + 1))
    except (ValueError, OverflowError, LookupError) as error:  # the last: an unknown encoding
        fail(path, f"expected ENTSO-E's periods with start, end, resolution and positions: {one_line(str(error))}")
    if not objects:  # the platform answers a query without data with a document that gives the reason
        fail(
            path, f"expected ENTSO-E's day-ahead prices, found none. {one_line(_text(root, 'Reason/{*}text'))}".strip()
        )
    return objects


def _text(element: ET.Element, name: str) -> str:
    return element.findtext(f"{{*}}{name}", "").strip()


def _rows_of(period: ET.Element, *, fills: bool) -> Iterator[_Object]:
    """Yield a period's rows. ``fills``: its curve type leaves out a price that is the same as the one before."""
    start, end = (datetime.fromisoformat(_text(period, f"timeInterval/{{*}}{name}")) for name in ("start", "end"))
    resolution = re.fullmatch(r"PT([1-9]\d*)([MH])", _text(period, "resolution"))
    if resolution is None:
        raise ValueError("a resolution is such as PT15M")
    step = timedelta(minutes=int(resolution[1]) * (60 if resolution[2] == "H" else 1))
    prices = {int(_text(point, "position")): _text(point, "price.amount") for point in period.iterfind("{*}Point")}
    price = ""
    for before in range((end - start) // step):
        price = prices.get(before + 1, price if fills else "")
        yield {"start": str(start + before * step), "end": str(start + (before + 1) * step), "price": price}
