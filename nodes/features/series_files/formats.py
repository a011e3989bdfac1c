"""The formats of markets, meters and inverters that are no tables, and the readers of the markets' prices."""

import csv
import json
import re
from collections.abc import Callable, Iterable, Iterator
from datetime import UTC, datetime, timedelta
from itertools import islice
from typing import Any
from xml.etree import ElementTree as ET
from zoneinfo import ZoneInfo

from nodes.features.series_files.meter_formats import (
    FRONIUS_ENERGY,
    fronius_readings,
    green_button_readings,
    nem12_readings,
    sdat_readings,
    solar_log_readings,
)
from nodes.features.series_files.series_file import SeriesFile
from nodes.util.documents.parsing import Mark, fail
from nodes.util.documents.problems import one_line
from nodes.util.documents.text import open_text
from nodes.util.iso_time import iso_time


def rows_in_format(content: bytes, file: SeriesFile, rows_max: int) -> list[dict[str, Any]]:
    """Return up to ``rows_max`` rows of a file in one of the formats; none for other files. Raises ``DocumentError``."""
    names_plain_table = file.rows or file.day_columns or file.column == "value"
    for expected, beginning, parse, read in _FORMATS:
        has_format = re.match(rf"(\xef\xbb\xbf)?\s*{beginning}".encode(), content, re.DOTALL)
        if not has_format or (read is nem12_readings and names_plain_table):
            continue
        is_xml = parse is _xml  # XML names its own encoding
        source = content if is_xml else open_text(content, file.file).read()
        try:
            rows = list(islice(read(parse(source)), rows_max))
        except ET.ParseError as error:
            fail(file.file, f"expected {expected}: {error}", Mark(error.position[0], error.position[1] + 1))
        except (ValueError, ArithmeticError, LookupError, OSError, RecursionError, csv.Error) as error:
            fail(file.file, f"expected {expected}: {one_line(str(error))}")
        return rows or fail(file.file, f"expected {expected}, found none")
    return []


def _xml(content: bytes) -> ET.Element:
    if b"<!DOCTYPE" in content:  # its entities could fill the memory
        raise ValueError("found a document with a DOCTYPE")
    return ET.fromstring(content)  # noqa: S314 - without a DOCTYPE there are no entities


def _entso_e_prices(root: ET.Element) -> Iterator[dict[str, str]]:
    """Yield a row for each price in ENTSO-E's XML."""
    auction = "classificationSequence_AttributeInstanceComponent.position"
    every_series = root.findall("{*}TimeSeries")
    if not every_series:  # the platform answers a query without data with a document that gives the reason
        raise ValueError(_text(root, "Reason/{*}text") or "found another kind of XML; export the values as CSV")
    # Germany and Austria have a second auction.
    for series in [series for series in every_series if _text(series, auction) != "2"] or every_series:
        unit = f"{_text(series, 'currency_Unit.name')}/{_text(series, 'price_Measure_Unit.name')}"
        for period in series.iterfind("{*}Period"):
            for row in _rows_of(period, fills=_text(series, "curveType") == "A03"):
                yield {"unit": unit, "sequence": _text(series, auction)} | row


def _text(element: ET.Element, name: str) -> str:
    return element.findtext(f"{{*}}{name}", "").strip()


def _rows_of(period: ET.Element, *, fills: bool) -> Iterator[dict[str, str]]:
    """Yield the rows of an ENTSO-E period.

    ``fills`` says that the curve type omits a price which equals the previous price.
    """
    start, end = (iso_time(_text(period, f"timeInterval/{{*}}{name}")) for name in ("start", "end"))
    resolution = re.fullmatch(r"PT([1-9]\d*)([MH])", _text(period, "resolution"))
    if resolution is None:
        raise ValueError("a resolution is such as PT15M")
    step = timedelta(minutes=int(resolution[1]) * (60 if resolution[2] == "H" else 1))
    prices = {int(_text(point, "position")): _text(point, "price.amount") for point in period.iterfind("{*}Point")}
    price = ""
    for before in range((end - start) // step):
        price = prices.get(before + 1, price if fills else "")
        yield {"start": str(start + before * step), "end": str(start + (before + 1) * step), "price": price}


def _omie_prices(text: str) -> list[dict[str, str]]:
    """Return the prices of OMIE's report, which has a row for each country, and a column for each hour in Spain."""
    title, (_, *periods), *rows = (line.rstrip("; ").split(";") for line in text.splitlines() if line.strip("; "))
    midnight = datetime.strptime(title[3], "%d/%m/%Y").replace(tzinfo=ZoneInfo("Europe/Madrid")).astimezone(UTC)
    hours = [int(period) - 1 for period in periods]
    if not all(0 <= hour < 25 for hour in hours):
        raise ValueError("found shorter periods")
    of_eve = hours.index(0) if 0 in hours else 0  # an intraday session begins on the evening before
    hours[:of_eve] = range(-of_eve, 0)
    objects = [{"omie_start": str(midnight + timedelta(hours=hour)), "currency": "EUR"} for hour in hours]
    for name, *cells in rows:
        for row, cell in zip(objects, cells, strict=False):
            row[name] = cell.replace(".", "").replace(",", ".")
    return objects


_XML = r"(?=<\?xml|<(\w+:)?(Publication_MarketDocument|feed|entry|ValidatedMeteredData))"
_FORMATS: list[tuple[str, str, Callable[[Any], Any], Callable[[Any], Iterable[dict[str, Any]]]]] = [
    ("Green Button's readings of electrical energy", rf"{_XML}.*<(\w+:)?IntervalBlock\b", _xml, green_button_readings),
    ("SDAT's readings", rf"{_XML}.*<(\w+:)?ValidatedMeteredData", _xml, sdat_readings),
    ("ENTSO-E's day-ahead prices, or Green Button's XML", _XML, _xml, _entso_e_prices),
    ("OMIE's prices for the hours of a day", r"OM(IE|EL) - [^\n]*;Precio ", str, _omie_prices),
    ("Solar-Log's readings", r'm\[mi\+\+\]="', str, solar_log_readings),
    ("Fronius's readings", rf'(?=\{{.*?"Body").*{FRONIUS_ENERGY}', json.loads, fronius_readings),
    ("NEM12's records 200 and 300, or day_columns for a plain table", "100,NEM12", str, nem12_readings),
]
"""The known formats, each with its name in errors, the pattern of a file's beginning, its parser and its row reader."""
