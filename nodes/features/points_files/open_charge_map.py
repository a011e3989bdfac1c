"""Reads the JSON of Open Charge Map (https://openchargemap.org/site/develop/api), with keys in any case."""

from collections.abc import Iterator

from nodes.domain.point import Connector
from nodes.features.points_files.context import Context
from nodes.features.points_files.draft import Draft
from nodes.features.points_files.free_text import amount_in, connectors_in, price_in
from nodes.features.points_files.stations import Plug, Station, drafts_of
from nodes.util.documents import Document, Path, Plain

CONNECTION_TYPES = {
    1: Connector.IEC_62196_T1,
    2: Connector.CHADEMO,
    25: Connector.IEC_62196_T2,
    27: Connector.SAE_J3400,
    32: Connector.IEC_62196_T1_COMBO,
    33: Connector.IEC_62196_T2_COMBO,
    1036: Connector.IEC_62196_T2,
    1038: Connector.GBT_AC,
    1039: Connector.GBT_AC,
    1040: Connector.GBT_DC,
}
"""Connectors by ``ConnectionTypeID``."""
_THREE_PHASE_ID = 20
"""``CurrentTypeID`` of three-phase AC."""
_THREE_PHASE_V = 360
_GONE_IDS = (150, 200, 210)
"""``StatusTypeID`` of stations that are planned, removed, or listed twice."""


def is_open_charge_map(root: Plain) -> bool:
    """Whether a document is a list of Open Charge Map's stations, or a single station."""
    first = root[0] if isinstance(root, list) and root else root
    return isinstance(first, dict) and isinstance(_get(first, "AddressInfo"), dict)


def read_open_charge_map(document: Document, context: Context) -> Iterator[Draft]:
    """Yield a draft per charging point."""
    root = document.data
    for index, given in enumerate(root if isinstance(root, list) else [root]):
        at: Path = (index,) if isinstance(root, list) else ()
        place = _get(given, "AddressInfo")
        name = str(_get(given, "ID") or _get(given, "UUID"))
        if _whole(_get(given, "StatusTypeID")) in _GONE_IDS:
            context.notes.add("stations that are planned, removed or listed twice are left out", name)
            continue
        if not isinstance(place, dict) or amount_in(_get(place, "Latitude")) is None:
            context.notes.add("stations without coordinates are left out", name)
            continue
        plugs = list(_plugs(_get(given, "Connections"), _count(_get(given, "NumberOfPoints"))))
        if not plugs:
            context.notes.add("stations without a connector that points can have are left out", name)
            continue
        town = " ".join(str(text) for key in ("Postcode", "Town") if (text := _get(place, key)))
        address = ", ".join(str(text) for text in (_get(place, "AddressLine1"), town) if text)
        lat = amount_in(_get(place, "Latitude"))
        lon = amount_in(_get(place, "Longitude"))
        cost = str(_get(given, "UsageCost") or "")
        station = Station(
            at, name, _get(place, "Title"), lat, lon, plugs, address=address, price=price_in(cost), price_text=cost
        )
        yield from drafts_of(document, station, context)


def _get(fields: Plain, name: str) -> Plain:
    """Return the value of a key in the API's spelling or, as with ``camelcase=true``, with a small first letter."""
    if not isinstance(fields, dict):
        return None
    small = name.lower() if name.isupper() else name[0].lower() + name[1:]
    return fields.get(name, fields.get(small))


def _plugs(connections: Plain, points: int | None) -> Iterator[Plug]:
    given = connections if isinstance(connections, list) else []
    for connection in given:
        kind = _get(connection, "ConnectionType")
        connector = CONNECTION_TYPES.get(_whole(_get(connection, "ConnectionTypeID")) or _whole(_get(kind, "ID")) or 0)
        if connector is None:
            connector = next(iter(connectors_in(str(_get(kind, "Title") or ""))), None)
        if connector is not None:
            alone = points if len(given) == 1 else None
            yield Plug(connector, _power_w(connection), _count(_get(connection, "Quantity")) or alone or 1)


def _power_w(connection: Plain) -> int | None:
    power, volts, amperes = (_get(connection, key) for key in ("PowerKW", "Voltage", "Amps"))
    power = amount_in(power)
    volts = amount_in(volts)
    amperes = amount_in(amperes)
    if power:
        return round(power * 1000)
    if not volts or not amperes:
        return None
    is_three_phase = _whole(_get(connection, "CurrentTypeID")) == _THREE_PHASE_ID
    phases = 1.0 if not is_three_phase else 3**0.5 if volts >= _THREE_PHASE_V else 3.0
    return round(volts * amperes * phases) or None


def _whole(value: Plain) -> int | None:
    amount = amount_in(value)
    return int(amount) if amount is not None and amount == int(amount) else None


def _count(value: Plain) -> int | None:
    count = _whole(value)
    return count if count is not None and count > 0 else None
