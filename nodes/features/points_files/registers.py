"""Reads public registers of charging stations: France (IRVE), Germany (Ladesäulenregister), and the USA and Canada (AFDC)."""

from collections.abc import Callable, Iterator
from typing import NamedTuple

from nodes.domain.point import Connector
from nodes.features.points_files.context import UNUSABLE, Context
from nodes.features.points_files.draft import Draft
from nodes.features.points_files.free_text import (
    MOST_KW,
    amount_in,
    connectors_in,
    degrees_in,
    degrees_mark,
    power_in,
    price_in,
    without_fraction,
)
from nodes.features.points_files.stations import Plug, Station, drafts_of
from nodes.features.points_files.table_document import TableDocument
from nodes.util.documents.tables import DecimalMark, Row, Table


class Cells:
    """Reads cells of a register's rows by the names of their columns, which are the same in all files of a register."""

    def __init__(self, table: Table) -> None:
        self.table = table
        self._indices: dict[str, int | None] = {}
        self._marks: dict[int, DecimalMark | None] = {}
        self.row = Row(0, [])

    def text(self, *names: str) -> str:
        """Return the text in the first of these columns that exists, or an empty string if none exists."""
        index = self.index(*names)
        return "" if index is None else without_fraction(self.row.cells[index])

    def index(self, *names: str) -> int | None:
        """Return the index of the first existing column among ``names``."""
        if names[0] not in self._indices:
            self._indices[names[0]] = self.table.find(*names)
        return self._indices[names[0]]

    def number(self, *names: str) -> float | None:
        """Return the number in the first of these columns that exists. None if the cell is empty or not a number."""
        index = self.index(*names)
        if index is None or not self.row.cells[index]:
            return None
        if index not in self._marks:
            is_degrees = "itude" in names[0].lower() or "grad" in names[0].lower()
            self._marks[index] = degrees_mark(self.table, index) if is_degrees else self.table.decimal_mark(index)
        return amount_in(self.row.cells[index], self._marks[index])


class Register(NamedTuple):
    """A public register."""

    name: str
    read: Callable[[Cells], Station | None]
    """Function that reads a row, and returns None if the row has no charging point."""


def register_of(table: Table) -> Register | None:
    """Return the register that a table comes from; None for other tables."""
    if table.find("id_pdc_itinerance") is not None and table.find("puissance_nominale") is not None:
        return Register("IRVE", _french)
    if table.find("Steckertypen1") is not None:
        return Register("Ladesäulenregister", _german)
    if table.find("EV Level2 EVSE Num") is not None:
        return Register("AFDC", _american)
    return None


def read_register(document: TableDocument, register: Register, context: Context) -> Iterator[Draft]:
    """Yield a draft per charging point. Rows without coordinates or a known connector are left out, with a note."""
    cells = Cells(document.table)
    for row in document.table.rows():
        cells.row = row
        station = register.read(cells)
        place = document.table.place(row.line)
        if station is None:
            context.notes.add("rows of stations that are out of service or for other fuels are left out", place)
        elif not station.plugs:
            context.notes.add("rows without a connector that points can have are left out", place)
        elif not station.lat or not station.lon:
            context.notes.add("rows without coordinates are left out", place)
        else:
            if any(plug.connector is None and plug.power_w is None for plug in station.plugs):
                context.notes.add(
                    "fast chargers get the default connector too; keep them in a file of their own", place
                )
            yield from drafts_of(document, station, context)
    for line, problem in sorted((document.table.broken or {}).items()):
        context.notes.add(UNUSABLE, f"{document.table.place(line)}: {problem.message.partition(';')[0]}")


_FRENCH_SOCKETS = {
    "prise_type_combo_ccs": Connector.IEC_62196_T2_COMBO,
    "prise_type_chademo": Connector.CHADEMO,
    "prise_type_2": Connector.IEC_62196_T2,
}
_YES = ("true", "1", "vrai", "oui", "yes")


def _french(cells: Cells) -> Station:
    """Read a row of https://schema.data.gouv.fr/etalab/schema-irve-statique: a charging point."""
    lon, lat = degrees_in(cells.text("coordonneesXY")) or (None, None)
    has = [connector for column, connector in _FRENCH_SOCKETS.items() if cells.text(column).lower() in _YES]
    lacks_columns = all(cells.index(column) is None for column in _FRENCH_SOCKETS)
    power_w = _watts(cells.number("puissance_nominale"))
    is_free = cells.text("gratuit").lower() in _YES
    own = cells.text("id_pdc_itinerance")
    return Station(
        (cells.row.line,),
        own if own and "concern" not in own.lower() else cells.text("id_pdc_local") or f"ligne {cells.row.line}",
        cells.text("nom_station") or cells.text("nom_enseigne"),
        cells.number("consolidated_latitude") or lat,
        cells.number("consolidated_longitude") or lon,
        [Plug(next(iter(has), None), power_w)] if has or lacks_columns else [],
        address=cells.text("adresse_station"),
        price=price_in("free" if is_free else cells.text("tarification")),
        currency="EUR",
        price_text=cells.text("tarification"),
    )


def _german(cells: Cells) -> Station | None:
    """Read a row of the Bundesnetzagentur: a station with up to six or more charging points."""
    if cells.text("Status").lower().startswith("außer betrieb"):
        return None
    plugs = []
    number_of_slot = 1
    while (index := cells.index(f"Steckertypen{number_of_slot}")) is not None:
        power = cells.text(f"Nennleistung Stecker{number_of_slot}", f"P{number_of_slot} [kW]")
        found = connectors_in(cells.row.cells[index], Connector.IEC_62196_T2_COMBO)
        if found:
            plugs.append(Plug(found[0], power_in(power) or _watts(cells.number("Nennleistung Ladeeinrichtung [kW]"))))
        number_of_slot += 1
    street = " ".join(filter(None, (cells.text("Straße", "Strasse"), cells.text("Hausnummer"))))
    town = " ".join(filter(None, (cells.text("Postleitzahl"), cells.text("Ort"))))
    return Station(
        (cells.row.line,),
        cells.text("Ladeeinrichtungs-ID") or f"zeile {cells.row.line}",
        cells.text("Anzeigename (Karte)") or cells.text("Betreiber"),
        cells.number("Breitengrad"),
        cells.number("Längengrad", "Laengengrad"),
        plugs,
        address=", ".join(filter(None, (street, town))),
        currency="EUR",
        time_zone="Europe/Berlin",
    )


_AMERICAN_DC = (
    ("J1772COMBO", Connector.IEC_62196_T1_COMBO, "EV CCS Power Output (kW)"),
    ("TESLA", Connector.SAE_J3400, "EV J3400 Power Output (kW)"),
    ("J3400", Connector.SAE_J3400, "EV J3400 Power Output (kW)"),
    ("CHADEMO", Connector.CHADEMO, "EV CHAdeMO Power Output (kW)"),
)
_AMERICAN_AC = (
    ("J1772", Connector.IEC_62196_T1, "EV J1772 Power Output (kW)"),
    ("TESLA", Connector.SAE_J3400, "EV J3400 Power Output (kW)"),
    ("J3400", Connector.SAE_J3400, "EV J3400 Power Output (kW)"),
)
_LEVEL_W = {"EV Level1 EVSE Num": 1_400, "EV Level2 EVSE Num": 7_200, "EV DC Fast Count": None}
"""Default power by charging level: 120 V x 12 A for level 1, 240 V x 30 A for level 2, and none for DC."""


def _american(cells: Cells) -> Station | None:
    """Read a row of the Alternative Fuels Data Center (https://afdc.energy.gov/data_download): a station."""
    if cells.text("Fuel Type Code") not in ("", "ELEC"):
        return None
    types = cells.text("EV Connector Types").upper().split()
    plugs = []
    for column, usual_w in _LEVEL_W.items():
        count = cells.number(column)
        known = next((kind for kind in (_AMERICAN_AC if usual_w else _AMERICAN_DC) if kind[0] in types), None)
        if count is not None and count >= 1 and known is not None:
            plugs.append(Plug(known[1], power_in(cells.text(known[2])) or usual_w, int(count)))
        elif count is not None and count >= 1 and cells.index("EV Connector Types") is None:
            plugs.append(Plug(None, usual_w, int(count)))
    currency = "CAD" if cells.text("Country") == "CA" else "USD"
    street = cells.text("Street Address")
    town = cells.text("City")
    state = " ".join(filter(None, (cells.text("State"), cells.text("ZIP"))))
    return Station(
        (cells.row.line,),
        cells.text("ID") or f"row {cells.row.line}",
        cells.text("Station Name"),
        cells.number("Latitude"),
        cells.number("Longitude"),
        plugs,
        address=", ".join(filter(None, (street, town, state))),
        price=price_in(cells.text("EV Pricing")),
        currency=currency,
        price_text=f"{cells.text('EV Pricing')} {currency}",
    )


def _watts(power_kw: float | None) -> int | None:
    """Return a register's power in W. Some rows have watts where kilowatts belong."""
    if not power_kw:
        return None
    return round(power_kw if power_kw > MOST_KW else power_kw * 1000)
