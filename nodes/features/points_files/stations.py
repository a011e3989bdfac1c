"""Converts stations from registers and tables, each with one or more charging points, to drafts of points."""

import re
from collections.abc import Collection, Iterator
from dataclasses import dataclass, field
from decimal import ROUND_HALF_UP

from nodes.domain.fields import ADDRESS_CHARS_MAX, NAME_CHARS_MAX
from nodes.domain.ids import slug_from
from nodes.domain.point import Connector
from nodes.features.points_files.context import Context
from nodes.features.points_files.draft import Draft
from nodes.features.points_files.free_text import Price, dollar_in, without_fraction
from nodes.util.documents import Document, Path, Plain

PER_STATION_MAX = 1_000
"""Maximum number of charging points per station. The largest stations have a few hundred."""

USUAL_POWER_W = {
    Connector.IEC_62196_T2: 22_000,
    Connector.IEC_62196_T1: 7_200,
    Connector.GBT_AC: 7_000,
    Connector.CHADEMO: 50_000,
    Connector.GBT_DC: 60_000,
    Connector.SAE_J3400: 150_000,
    Connector.IEC_62196_T1_COMBO: 150_000,
    Connector.IEC_62196_T2_COMBO: 150_000,
    Connector.MCS: 1_000_000,
}
"""The typical power of a public charging point, by connector."""


def usual_power_w(connector: Plain) -> int | None:
    """Return the usual power of a connector, by its name."""
    return USUAL_POWER_W.get(Connector(connector)) if connector in list(Connector) else None


_CONTROL = re.compile("[\x00-\x1f\x7f-\x9f]")


@dataclass(slots=True)
class Plug:
    """A set of identical charging points of a station. ``connector`` is each point's most powerful connector."""

    connector: Connector | None
    power_w: int | None = None
    count: int = 1
    former_power_w: int | None = None
    """The highest of several listed powers, which earlier versions gave to any connector."""


@dataclass(slots=True)
class Station:
    """A station as described in a file. The values are checked later, when points are made from the station."""

    at: Path
    id: Plain
    name: Plain
    lat: Plain
    lon: Plain
    plugs: list[Plug]
    address: str = ""
    price: Price | None = None
    currency: str | None = None
    """The currency of a price that names none."""
    time_zone: str | None = None
    is_public: bool = True
    """Whether the station comes from a public register, whose unusable entries are left out."""
    faulty: set[str] = field(default_factory=set)
    """Fields of a point that have a problem already."""
    origins: dict[str, Path] = field(default_factory=dict)
    """The path at which each value was read, by field name. Values that aren't listed are at ``at``."""
    price_text: str = ""
    """The file's full text about the price and its currency, used to tell which dollar ``$`` means."""
    has_own_id: bool = True
    """False if ``id`` is made from the name."""
    with_unit: Collection[str] = ()
    """See ``Draft.with_unit``."""


def drafts_of(document: Document, station: Station, context: Context) -> Iterator[Draft]:
    """Yield a draft for each charging point. Points after the first get a numbered id: ``a``, ``a-2``."""
    if not context.is_near(station.lat, station.lon):
        return
    number = 0
    for plug in station.plugs:
        if plug.count > PER_STATION_MAX:
            note = f"only {PER_STATION_MAX:,} points of a station are read; give the others in further entries"
            context.notes.add(note, f"{_text(station.id)} has {plug.count:,}")
        for _ in range(min(plug.count, PER_STATION_MAX)):
            number += 1
            yield _draft(document, station, plug, number, context)


def _draft(document: Document, station: Station, plug: Plug, number: int, context: Context) -> Draft:
    draft = Draft(document, station.at)
    suffix = f"-{number}" if number > 1 else ""
    draft.give_id(_text(station.id) + suffix, station.origins.get("id", station.at))
    if not station.has_own_id:
        draft.id_made_from = station.at, number
    elif number > 1:
        draft.id_made_from = slug_from(_text(station.id)), number
    name = _text(station.name) or _text(station.id)
    suffix = f" ({number})" if number > 1 else ""
    draft.give("name", name[: NAME_CHARS_MAX - len(suffix)] + suffix, station.origins.get("name", station.at))
    location = {"lat": station.lat, "lon": station.lon, "address": _text(station.address)[:ADDRESS_CHARS_MAX] or None}
    draft.give("location", location, station.at)
    for part in ("lat", "lon"):
        draft.origins["location", part] = station.origins.get(part, station.at)
    if plug.connector is not None:
        draft.give("connector", plug.connector.value, station.origins.get("connector", station.at))
    if plug.power_w is not None:
        draft.give("max_power_w", plug.power_w, station.origins.get("power_w", station.at))
    if plug.former_power_w not in (None, plug.power_w):
        draft.former["max_power_w"] = plug.former_power_w
    if station.time_zone:
        draft.give("time_zone", station.time_zone, station.at)
        draft.drop_unknown_time_zone()
    currency = (station.price and station.price.currency) or station.currency
    if currency == "USD" and station.price is not None and "$" in station.price_text:
        currency = _dollar(draft, station.price, station.price_text, context)
    if station.price is not None:
        draft.give_price(station.price.amount, currency or context.currency, station.origins.get("price", station.at))
    if currency and station.price is not None:
        draft.give("currency", currency, station.origins.get("currency", station.at))
    draft.usual = {"currency": currency} if currency else {}
    draft.is_public = station.is_public
    draft.with_unit = station.with_unit
    draft.faulty |= station.faulty
    return draft


def _dollar(draft: Draft, price: Price, text: str, context: Context) -> str:
    """Return the currency of a price with ``$``: as its text or the defaults say, or else USD, with a note."""
    currency = dollar_in(text) or (dollar_in(context.currency) if context.is_currency_given else None)
    if currency is None:
        note = "$ is taken for USD; name the currency, such as USD or CAD, in a column currency or in defaults"
        context.notes.add_about_value(note, str(draft.fields.get("id")))
    elif currency != "USD":
        cents = (price.amount * 100).to_integral_value(ROUND_HALF_UP)
        draft.former |= {"currency": "USD", "price_per_kwh_minor": int(cents)}
    return currency or "USD"


def _text(value: Plain) -> str:
    """Return a text on one line."""
    return "" if value is None else without_fraction(" ".join(_CONTROL.sub(" ", str(value)).split()))
