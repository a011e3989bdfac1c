"""Reads charging stations of OpenStreetMap: GeoJSON of Overpass turbo and osmtogeojson, and the JSON of the Overpass API.

The tags are those of https://wiki.openstreetmap.org/wiki/Tag:amenity=charging_station.
"""

import re
from collections.abc import Iterator
from decimal import Decimal

from nodes.domain.point import Connector
from nodes.features.points_files.context import Context
from nodes.features.points_files.draft import Draft
from nodes.features.points_files.free_text import FASTEST_FIRST, Price, amount_in, power_in, price_in
from nodes.features.points_files.stations import Plug, Station, drafts_of
from nodes.util.documents import Document, Path, Plain

ELEMENTS_KEY = "elements"
FEATURES_KEY = "features"
SOCKETS = {
    "type2": Connector.IEC_62196_T2,
    "type2_cable": Connector.IEC_62196_T2,
    "type2_combo": Connector.IEC_62196_T2_COMBO,
    "type1": Connector.IEC_62196_T1,
    "type1_cable": Connector.IEC_62196_T1,
    "type1_combo": Connector.IEC_62196_T1_COMBO,
    "chademo": Connector.CHADEMO,
    "nacs": Connector.SAE_J3400,
    "tesla_supercharger_ccs": Connector.IEC_62196_T2_COMBO,
    "gb_ac": Connector.GBT_AC,
    "gb_dc": Connector.GBT_DC,
    "mcs": Connector.MCS,
}
"""Connectors by the key that follows ``socket:``."""
_SOCKET = re.compile(r"socket:[a-z0-9_]+")


def is_openstreetmap(root: dict[str, Plain]) -> bool:
    """Whether these are elements of OpenStreetMap, rather than features with properties of Recarga's."""
    if isinstance(root.get(ELEMENTS_KEY), list):
        return True
    features = root.get(FEATURES_KEY)
    return isinstance(features, list) and any(_is_station(_tags(feature)) for feature in features)


def _tags(element: Plain) -> dict[str, Plain]:
    """Return an element's tags, from the member ``tags`` or else from a GeoJSON feature's properties."""
    if not isinstance(element, dict):
        return {}
    properties = element.get("properties", element)
    tags = properties.get("tags") if isinstance(properties, dict) else None
    return tags if isinstance(tags, dict) else properties if isinstance(properties, dict) else {}


def _is_station(tags: dict[str, Plain]) -> bool:
    return "charging_station" in (tags.get("amenity"), tags.get("man_made")) or any(map(_SOCKET.match, tags))


def read_openstreetmap(document: Document, context: Context) -> Iterator[Draft]:
    """Yield a draft per charging point; other elements are left out."""
    root = document.data
    assert isinstance(root, dict)
    key = ELEMENTS_KEY if isinstance(root.get(ELEMENTS_KEY), list) else FEATURES_KEY
    elements = root[key]
    assert isinstance(elements, list)
    for index, element in enumerate(elements):
        tags = _tags(element)
        if not isinstance(element, dict) or not _is_station(tags):
            continue
        place = _place(element)
        name = _id(element, tags) or (f"{key} {index}" if place is None else f"at {place[0]} {place[1]}")
        plugs = _plugs(tags)
        if place is None:
            context.notes.add("stations without coordinates are left out", name)
        elif not plugs and any(_SOCKET.fullmatch(tag) and value != "no" for tag, value in tags.items()):
            context.notes.add("stations without a connector that points can have are left out", name)
        else:
            yield from drafts_of(document, _station((key, index), name, tags, place, plugs), context)


def _station(at: Path, name: str, tags: dict[str, Plain], place: tuple[Plain, Plain], plugs: list[Plug]) -> Station:
    street = " ".join(str(tags[key]) for key in ("addr:street", "addr:housenumber") if key in tags)
    town = " ".join(str(tags[key]) for key in ("addr:postcode", "addr:city") if key in tags)
    called = next((tags[key] for key in ("name", "brand", "network", "operator") if tags.get(key)), name)
    charge = str(tags.get("charge") or tags.get("charge:conditional") or "")
    price = price_in(charge)
    if price is None and tags.get("fee") == "no":
        price = Price(Decimal(0), None)
    capacity = _count(tags.get("capacity"))
    return Station(
        at,
        name,
        called,
        *place,
        plugs or [Plug(None, power_in(str(tags.get("charging_station:output", ""))), capacity or 1)],
        address=", ".join(text for text in (street, town) if text),
        price=price,
        price_text=charge,
    )


def _id(element: dict[str, Plain], tags: dict[str, Plain]) -> str | None:
    """Return ``node/123``, as OpenStreetMap names its elements. None: the export has dropped the id."""
    given = element.get("id") or tags.get("@id") or tags.get("id") or tags.get("osm_id")
    if given is None:
        return None
    kind = element.get("type")
    return f"{kind}/{given}" if kind in ("node", "way", "relation") else str(given)


def _place(element: dict[str, Plain]) -> tuple[Plain, Plain] | None:
    """Return an element's latitude and longitude. For an area, return the centre of its bounding box."""
    centre = element.get("center", element)
    if isinstance(centre, dict) and "lat" in centre and "lon" in centre:
        return centre["lat"], centre["lon"]
    geometry = element.get("geometry")
    corners = list(_corners(geometry.get("coordinates") if isinstance(geometry, dict) else geometry))
    if not corners:
        return None
    lons, lats = zip(*corners, strict=True)
    return round((min(lats) + max(lats)) / 2, 7), round((min(lons) + max(lons)) / 2, 7)


def _corners(coordinates: Plain) -> Iterator[tuple[float, float]]:
    if not isinstance(coordinates, list):
        return
    lon, lat = (*(amount_in(coordinate) for coordinate in coordinates[:2]), None, None)[:2]
    if lon is not None and lat is not None:
        yield lon, lat
        return
    for coordinate in coordinates:  # rings of a polygon, or places as the Overpass API writes them
        yield from _corners(
            [coordinate.get("lon"), coordinate.get("lat")] if isinstance(coordinate, dict) else coordinate
        )


def _plugs(tags: dict[str, Plain]) -> list[Plug]:
    """Return a station's charging points, fastest first, limited to the number of vehicles that can charge at once."""
    capacity = _count(tags.get("capacity"))
    plugs = []
    for socket, connector in SOCKETS.items():
        given = tags.get(f"socket:{socket}")
        output = tags.get(f"socket:{socket}:output")
        if given in ("no", "0", 0) or (given is None and output is None):
            continue
        output = output or tags.get("charging_station:output") or tags.get("maxpower")
        plugs.append(Plug(connector, power_in(str(output or "")), _count(given) or 0))
    plugs.sort(key=lambda plug: (-(plug.power_w or 0), FASTEST_FIRST.index(plug.connector or Connector.IEC_62196_T1)))
    left = capacity or sum(plug.count or 1 for plug in plugs)
    for plug in plugs:  # "yes" says that there are some: as many as the capacity has left, or one
        plug.count = min(left, plug.count or ((capacity and max(1, left)) or 1))
        left -= plug.count
    return [plug for plug in plugs if plug.count]


def _count(value: Plain) -> int | None:
    text = str(value)
    return int(text) if text.isdecimal() and len(text) < len("1000000") else None
