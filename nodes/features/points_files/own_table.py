"""Reads an operator's own table of charging points, with a row for each point or for several identical points."""

import re
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path as FilePath

from nodes.domain.amounts import minor_digits
from nodes.domain.fields import POWER_W_MAX
from nodes.domain.ids import slug_from
from nodes.domain.point import Connector
from nodes.features.points_files.columns import Column, currency_code, fields_of, written_price
from nodes.features.points_files.context import UNUSABLE, Context
from nodes.features.points_files.draft import Draft, exact
from nodes.features.points_files.free_text import (
    OTHER_SOCKET,
    Price,
    combo_at,
    connectors_in,
    degrees_in,
    degrees_mark,
    is_no_value,
    power_in,
    power_text_of,
    read_amount,
)
from nodes.features.points_files.stations import Plug, Station, drafts_of
from nodes.features.points_files.table_document import TableDocument
from nodes.util.documents import Path, Plain, Problem
from nodes.util.documents.problems import found
from nodes.util.documents.table_cells import is_total
from nodes.util.documents.table_json import JsonTable
from nodes.util.documents.tables import Row, Table, simplified

_COLUMNS_ADVICE = (
    "add what is missing to the table, or name the right columns{or_defaults} in a file that names this one "
    "(docs/reference/points_files.md#files-that-somebody-else-writes)"
)
_NAMELESS = (
    "rows without a name and an id are named by their coordinates, and get ids by their order; "
    "give them ids that stay when rows are added"
)
_LEAST_W = 1_000
"""Lowest power of a charging point for cars. A smaller number is therefore in kilowatts."""
_REQUIRED = {
    "latitude": "latitude",
    "longitude": "longitude",
    "power": "power_kw or power_w",
    "connector": "connector",
}


def read_own_table(
    document: TableDocument,
    columns: dict[str, Column],
    defaults: dict[str, Plain],
    problems: list[Problem],
    context: Context,
    *,
    skips_invalid_rows: bool = False,
) -> Iterator[Draft]:
    """Yield a draft per charging point; adds problems of missing columns and cells that can't be read.

    With ``skips_invalid_rows``, a faulty row is left out with a note, as in a public register.
    """
    table = document.table
    given = {"power": "max_power_w", "connector": "connector"}
    has_place = "coordinates" in columns
    missing = {
        field: names
        for field, names in _REQUIRED.items()
        if field not in columns and given.get(field) not in defaults and not (has_place and field.endswith("itude"))
    }
    if missing:
        keys = " and ".join(given[field] for field in missing if field in given)  # coordinates can have no default
        advice = _COLUMNS_ADVICE.format(or_defaults=keys and f" or give defaults for {keys}")
        message = f"found no column for {', '.join(missing.values())}; there are {', '.join(table.header)}; {advice}"
        if isinstance(table, JsonTable):
            message += "; a nested member is named like location.lat"
        problems.append(table.problem(table.header_line, None, message))
        return
    if problem := _nested_coordinates(table, columns):
        problems.append(problem)
        return
    skipped: list[Problem] = []
    reader = _Reader(document, columns, defaults, skipped if skips_invalid_rows else problems, context)
    seen: dict[str, int] = {}
    for row in table.rows():
        if reader.is_total(row):
            context.notes.add(
                "rows without a place and a connector, such as totals, are left out", table.place(row.line)
            )
            continue
        if reader.is_household_socket(row):
            context.notes.add("rows with only a household or industrial socket are left out", table.place(row.line))
            continue
        station = reader.station(row)
        station.is_public = skips_invalid_rows
        if skips_invalid_rows and station.faulty:
            context.notes.add(UNUSABLE, f"{table.place(row.line)}: {skipped[-1].message}")
            continue
        reader.note_unknown_cells(row)
        if not station.name:
            station.name = f"{station.lat}, {station.lon}"
            context.notes.add(_NAMELESS, table.place(row.line))
        if "id" not in columns or not station.id:  # several points of a site mostly have its name
            slug = slug_from(str(station.id))
            seen[slug] = seen.get(slug, 0) + 1
            station.id = slug if seen[slug] == 1 else f"{slug}-{seen[slug]}"
            station.has_own_id = False
        yield from drafts_of(document, station, context)
    for line, broken in (table.broken or {}).items():
        context.notes.add(UNUSABLE, f"{table.place(line)}: {broken.message}")


def _nested_coordinates(table: Table, columns: dict[str, Column]) -> Problem | None:
    """Return a problem if the coordinates are a list or a mapping in JSON, whose parts the user has to name."""
    column = columns.get("coordinates")
    if not isinstance(table, JsonTable) or column is None or {"latitude", "longitude"} <= columns.keys():
        return None
    name = table.header[column.index]
    nested = next((item[name] for item in table.objects if isinstance(item.get(name), (list, dict))), None)
    if any(table.column(column.index)) or nested is None:
        return None
    members = {field: key for key in nested for field in fields_of([key])} if isinstance(nested, dict) else {}
    if {"latitude", "longitude"} <= members.keys():
        what = "the coordinates are members of a mapping"
        note = ""
        longitude = f"{name}.{members['longitude']}"
        latitude = f"{name}.{members['latitude']}"
    elif isinstance(nested, dict) and "coordinates" not in members:
        what = f"a mapping of {', '.join(nested)} doesn't tell which member is the latitude"
        note = ""
        longitude = latitude = f"{name}.MEMBER"
    else:
        what = "a list doesn't tell which number is the latitude"
        note = " for GeoJSON's order"
        pair = f"{name}.{members['coordinates']}" if members else name
        longitude = f"{pair}.0"
        latitude = f"{pair}.1"
    example = f"{{file: {FilePath(table.path).name}, columns: {{longitude: {longitude}, latitude: {latitude}}}}}"
    return table.problem(1, column.index, f"{what}; name both in another points file, such as {example}{note}")


_NATIVE = {
    "coordinates": "location",
    "latitude": "location",
    "longitude": "location",
    "power": "max_power_w",
    "price": "price_per_kwh_minor",
}


_UNIT = re.compile(r"[A-Za-z€£$¢]")
_AMOUNT = re.compile(r"[\d.,' ]+")


class _Reader:
    def __init__(
        self,
        document: TableDocument,
        columns: dict[str, Column],
        defaults: dict[str, Plain],
        problems: list[Problem],
        context: Context,
    ) -> None:
        self._default_currency = context.currency
        self._notes = context.notes
        self._table: Table = document.table
        self._columns = columns
        self._problems = problems
        self._needs_connector = "connector" not in defaults
        place = columns.get("latitude")
        of_degrees = None if place is None else degrees_mark(self._table, place.index)
        self._marks = {"latitude": of_degrees, "longitude": of_degrees} | {
            name: self._table.decimal_mark(columns[name].index) or of_degrees
            for name in ("power", "price", "quantity")
            if name in columns
        }
        power = columns.get("power")
        self._unit_w = (power and power.unit_w) or self._unit()
        self._has_default_currency = "currency" in defaults
        self._usual_currency = None if self._has_default_currency else self._only_currency()
        self._about_prices = ""
        """The price column's heading and one of its cells with ``$``. Both may tell the currency of other cells."""
        if (price := columns.get("price")) is not None:
            with_dollar = (text for text in self._table.column(price.index) if "$" in text and self._usual_currency)
            self._about_prices = f"{self._table.header[price.index]} {next(with_dollar, '')}"

    def is_total(self, row: Row) -> bool:
        """Whether a row holds totals or units: it has no connector, and no name other than a word like 'Total'."""
        if self._text(row, "connector"):
            return False
        name = self._text(row, "id") or self._text(row, "name")
        place = "".join(self._text(row, meaning) for meaning in ("latitude", "longitude", "coordinates"))
        if re.search(r"\d", place):  # a spreadsheet sums up degrees, too
            return self._needs_connector and is_total(name)
        return not simplified(name) or any(map(is_total, row.cells))

    def is_household_socket(self, row: Row) -> bool:
        """Whether a row names a household or industrial socket, and no connector that points can have."""
        text = self._text(row, "connector")
        return OTHER_SOCKET.search(text) is not None and not connectors_in(text)

    def station(self, row: Row) -> Station:
        self._faulty = set[str]()
        name = self._text(row, "name") or self._text(row, "id")
        count = self._count(row)
        lat, lon = self._coordinates(row)
        connector = self._connector(row, lat, lon)
        powers = self._text(row, "power")
        combo = None if lat is None or lon is None else combo_at(lat, lon)
        own_power = power_text_of(connector, self._text(row, "connector"), powers, combo)
        former_power_w = None if own_power == powers else power_in(powers)
        return Station(
            (row.line,),
            self._text(row, "id") or name,
            name,
            lat,
            lon,
            [Plug(connector, self._power_w(row, own_power), count, former_power_w)],
            address=self._text(row, "address"),
            price=self._price(row),
            currency=self._currency(row),
            time_zone=self._text(row, "time_zone") or None,
            is_public=False,
            faulty=self._faulty,
            origins=self._origins(row),
            price_text=f"{self._text(row, 'price')} {self._text(row, 'currency')} {self._about_prices}",
            with_unit=[name for name in ("power", "price") if _UNIT.search(self._text(row, name))],
        )

    def _origins(self, row: Row) -> dict[str, Path]:
        names = {"latitude": "lat", "longitude": "lon", "coordinates": "lat", "power": "power_w"}
        return {names.get(name, name): (row.line, column.index) for name, column in self._columns.items()}

    def _text(self, row: Row, name: str) -> str:
        column = self._columns.get(name)
        return "" if column is None or _is_unknown(name, row.cells[column.index]) else row.cells[column.index]

    def note_unknown_cells(self, row: Row) -> None:
        """Tell the user of a row's cells that stand for no value."""
        for name, column in self._columns.items():
            if _is_unknown(name, row.cells[column.index]):
                self._notes.add_unknown(f"{self._table.header[column.index]} in {self._table.place(row.line)}")

    def _count(self, row: Row) -> int:
        """Return the number of a row's points, which is 1 unless the row says otherwise."""
        count = self._number(row, "quantity")
        if count is None:
            return 1
        if count < 0 or count % 1:
            self._fault(row, "quantity", f"expected a whole number from 0, found {found(self._text(row, 'quantity'))}")
        elif count == 0:
            self._notes.add("rows with the quantity 0 are left out", self._table.place(row.line))
        return int(count)

    def _fault(self, row: Row, name: str, message: str) -> None:
        self._faulty.add(_NATIVE.get(name, name))
        self._problems.append(self._table.problem(row.line, self._columns[name].index, message))

    def _number(self, row: Row, name: str) -> float | None:
        text = self._text(row, name)
        if not text:
            return None
        try:
            return read_amount(text, self._marks[name])
        except ValueError as error:
            self._fault(row, name, str(error))
            return None

    def _coordinates(self, row: Row) -> tuple[float | None, float | None]:
        """Return latitude and longitude, from two columns or from one with both: ``48.137, 11.575``."""
        text = self._text(row, "coordinates")
        if not text or {"latitude", "longitude"} <= self._columns.keys():
            return self._number(row, "latitude"), self._number(row, "longitude")
        both = degrees_in(text)
        if both is None:
            self._fault(
                row, "coordinates", f"expected latitude and longitude such as 48.137, 11.575, found {found(text)}"
            )
            return None, None
        first, second = both
        is_wkt = text.upper().startswith("POINT")
        ends_in_latitude = text.rstrip(")] ").endswith(("N", "S"))
        return (second, first) if is_wkt or ends_in_latitude else (first, second)

    def _unit(self) -> int:
        """Return watts per unit for a power column that names no unit: kilowatts if all values are below 1,000."""
        column = self._columns.get("power")
        if column is None:
            return 1
        powers = []
        for row in self._table.rows():
            with suppress(ValueError):
                if not self.is_total(row):
                    powers.append(read_amount(row.cells[column.index], self._marks["power"]))
        if powers and min(powers) < _LEAST_W <= max(powers):
            message = f"{min(powers):.15g} and {max(powers):.15g} can't be in one unit; name it in the header, power_kw or power_w"
            raise self._table.error(self._table.header_line, column.index, message)
        return 1 if powers and min(powers) >= _LEAST_W else 1000

    def _power_w(self, row: Row, text: str) -> int | None:
        if not text:
            return None
        if simplified(text).endswith(("w", "kva")) and (power_w := power_in(text)):
            return power_w
        # Only the column's decimal mark tells what 1,000 kW means.
        digits, unit_w = (text[:-2].rstrip(), 1_000) if text.lower().endswith("kw") else (text, self._unit_w)
        try:
            power_w = round(read_amount(digits, self._marks["power"]) * unit_w)
        except ValueError as error:
            self._fault(row, "power", str(error).replace(found(digits), found(text)))
            return None
        if power_w > POWER_W_MAX and unit_w > 1:
            self._fault(row, "power", f"expected kilowatts, found {text}; a column of watts is named power_w")
        return power_w

    def _connector(self, row: Row, lat: float | None, lon: float | None) -> Connector | None:
        text = self._text(row, "connector")
        if not text:
            return None
        known = connectors_in(text)
        if (
            lat is not None
            and lon is not None
            and len(by_place := connectors_in(text, combo_at(lat, lon))) > len(known)
        ):
            known = by_place
            self._notes.add(
                f"CCS is taken for {known[0]}, as is usual at these coordinates",
                self._text(row, "id") or self._text(row, "name"),
            )
        if "tesla" in text.lower() and known in ((), (Connector.SAE_J3400,)):
            known = (Connector.SAE_J3400,)
            if lat is not None and lon is not None and combo_at(lat, lon) is Connector.IEC_62196_T2_COMBO:
                note = (
                    "Tesla is taken for NACS, but usually means CCS2 or Type 2 at these coordinates; if so, write that"
                )
                self._notes.add(note, self._table.place(row.line))
        if not known:
            self._fault(row, "connector", f"expected a connector such as Type 2 or CCS2, found {found(text)}")
        return known[0] if known else None

    def _currency(self, row: Row) -> str | None:
        """Return the currency of a row's price: the row's own, the column's, or the only currency in other rows."""
        price = self._columns.get("price")
        return currency_code(self._text(row, "currency")) or (price and price.currency) or self._usual_currency

    def _only_currency(self) -> str | None:
        """Return the currency that rows name; None if there is none, or several."""
        named = set[str]()
        if (column := self._columns.get("currency")) is not None:
            named.update(currency_code(text) for text in self._table.column(column.index) if not is_no_value(text))
        if (column := self._columns.get("price")) is not None:
            prices = (written_price(text) for text in self._table.column(column.index) if not _AMOUNT.fullmatch(text))
            named.update(price.currency for price in prices if price is not None and price.currency)
        return named.pop() if len(named) == 1 else None

    def _price(self, row: Row) -> Price | None:
        text = self._text(row, "price")
        if not text:
            return None
        currency = self._currency(row)
        if _AMOUNT.fullmatch(text):
            amount = self._number(row, "price")
            if amount is None:
                return None
            digits = minor_digits(currency or self._default_currency) if self._columns["price"].is_minor else 0
            price = Price(exact(amount) / 10**digits, currency)
        elif (written := written_price(text)) is not None:
            price = written
        else:
            self._fault(row, "price", f"expected a price per kWh such as 0.39, found {found(text)}")
            return None
        return price


def _is_unknown(name: str, text: str) -> bool:
    """Whether a field's cell stands for no value. Any text is a good name or address."""
    return name not in ("id", "name", "address") and is_no_value(text)
