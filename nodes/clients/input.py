"""Parsers for typed prices, power, coordinates and stops, and the choice of the driver.

The module ``times`` parses times.
"""

import getpass
import re
from decimal import Decimal
from typing import TYPE_CHECKING

from nodes.clients.errors import BadInput
from nodes.clients.output import plain
from nodes.clients.times import parse_day, parse_duration_ms, parse_time_ms
from nodes.domain.amounts import CURRENCY_PATTERN, minor_digits
from nodes.domain.ids import is_point_id

if TYPE_CHECKING:
    from nodes.clients.api import Network
    from nodes.clients.objects import Identity
    from nodes.domain.json_object import Json
    from nodes.requests.actions import StopWish

# Numbers have a point or a comma before the decimals, and no separator between thousands. Prices and powers are never
# rounded: with too many decimals, such as in 1.500, 1500 may be meant, so they are rejected.

_AMOUNT = re.compile(r"\d{1,9}(?:[.,]\d{1,6})?", re.ASCII)
_POWER_DECIMALS = 2
"""Decimals of a power in kW, as in the web client."""
_CURRENCY = re.compile(CURRENCY_PATTERN)
_DEGREES = r"[+-]?\d{1,3}(?:[.,]\d{1,15})?"
_POSITION = re.compile(rf"({_DEGREES})\s*[,; ]\s*({_DEGREES})", re.ASCII)
_OTHER_POSITION = re.compile(rf"({_DEGREES}?)\s*[,; ]\s*({_DEGREES})", re.ASCII)
"""Matches a latitude and a longitude, and prefers the shorter latitude, unlike ``_POSITION``.

Detects ambiguous input: 8,34,87 may have latitude 8 or 8.34.
"""
_NUMBER_LIMIT = 1e9


def parse_currency(text: str) -> str:
    """Parse a currency code (ISO 4217) in upper or lower case. Raises ``BadInput``."""
    if not _CURRENCY.fullmatch(text.strip().upper()):
        raise BadInput("bad.currency", typed=text[:40])
    return text.strip().upper()


def parse_price(text: str, currency: str) -> int:
    """Parse a price into the currency's minor unit: 1.89, BRL -> 189. Raises ``BadInput``."""
    digits = minor_digits(currency)
    return int(parse_amount(text, digits, 1.89 if digits else 150).scaleb(digits))


def price_text(minor: int, currency: str, separator: str = ".") -> str:
    """Format a price in the form that ``parse_price`` reads: 189, BRL -> 1.89."""
    return str(Decimal(minor).scaleb(-minor_digits(currency))).replace(".", separator)


def parse_power(text: str) -> int:
    """Parse a power in kW into W: 7.4 -> 7400. Raises ``BadInput``."""
    amount = parse_amount(text, _POWER_DECIMALS, 7.4)
    if not amount:
        raise BadInput("bad.number", typed=text[:40], example=7.4)
    return int(amount.scaleb(3))


def parse_thousandths(text: str | float) -> int:
    """Parse a number that is not negative into thousandths, such as kWh into Wh: 0.05 -> 50. Raises ``BadInput``.

    Comma and point both separate decimals, also in 1.234: as programs write 1234 Wh.
    """
    try:
        number = float(str(text).strip().replace(",", "."))
    except ValueError:
        number = -1.0
    if not 0 <= number < _NUMBER_LIMIT:
        raise BadInput("bad.number", typed=str(text)[:40], example=0.05)
    return round(1000 * number)


def parse_degrees(text: str, most: int) -> float:
    """Parse a latitude or longitude from ``-most`` to ``most``. Raises ``BadInput``."""
    typed = text.strip()
    if not re.fullmatch(_DEGREES, typed, re.ASCII) or abs(degrees := float(typed.replace(",", "."))) > most:
        raise BadInput("bad.degrees", typed=text[:40], most=most)
    return degrees


def parse_position(text: str) -> tuple[float, float]:
    """Parse latitude and longitude: ``-8.06,-34.87``, also with decimal commas, ``-8,06,-34,87``. Raises ``BadInput``."""
    found = _POSITION.fullmatch(text.strip())
    other = _OTHER_POSITION.fullmatch(text.strip())
    if found is None or other is None or found.groups() != other.groups():
        raise BadInput("bad.position", typed=text[:60])
    return parse_degrees(found[1], 90), parse_degrees(found[2], 180)


def parse_amount(text: str, decimals: int, example: float) -> Decimal:
    """Parse an amount with at most ``decimals`` decimals. Raises ``BadInput``, whose message may show ``example``."""
    typed = text.strip()
    if not _AMOUNT.fullmatch(typed):
        raise BadInput("bad.number", typed=text[:40], example=example)
    amount = Decimal(typed.replace(",", "."))
    if -int(amount.as_tuple().exponent) > decimals:
        raise BadInput("bad.decimals", typed=text[:40], most=decimals)
    return amount


def parse_series(days: str, start: str, end: str, first_day: str, last_day: str, zone_name: str | None) -> Json:
    """Return the arguments of ``Waiting.weekly`` for a point's time zone. The node checks weekdays and times. Raises ``BadInput``."""
    return {
        "days": days.lower().replace(",", " ").split(),
        "start": start.strip().zfill(5),  # 8:00 -> 08:00
        "end": end.strip().zfill(5),
        "first_day": parse_day(first_day, zone_name),
        "last_day": parse_day(last_day, zone_name),
    }


# Stops of a trip: PLACE@TIME/DURATION

_MINUTE_MS = 60_000
_NEAR = re.compile(r"near:([^:]+):([\d.,]+)km", re.ASCII)


def parse_stops(texts: list[str], from_ms: int) -> list[StopWish]:
    """Parse the stops of a trip.

    A time of day means the next occurrence after the previous stop. Raises ``BadInput``.
    """
    stops: list[StopWish] = []
    for text in texts:
        stop = parse_stop(text, stops[-1].end_ms if stops else from_ms)
        if stops and 0 < (overlap_ms := stops[-1].end_ms - stop.start_ms) < _MINUTE_MS:
            # The stop before ends at 18:00:40, which people see and type as 18:00.
            stop = stop.moved(stop.start_ms + overlap_ms, stop.end_ms + overlap_ms)
        stops.append(stop)
    return stops


def parse_stop(text: str, from_ms: int) -> StopWish:
    """Parse a stop such as ``server1.centro-01@18:00/30m``, with times counted from ``from_ms``. Raises ``BadInput``.

    The place is a point's id, several ids separated by commas (the first available point is reserved), or a position
    with a radius: ``near:LAT,LON:3km``.
    """
    from nodes.requests.actions import Nearby, StopWish

    place, at, times = text.partition("@")
    start, slash, length = times.rpartition("/")
    if not at or not slash:
        raise BadInput("bad.stop", typed=text[:100])
    start_ms = parse_time_ms(start, from_ms)
    end_ms = start_ms + parse_duration_ms(length)
    if place.startswith("near:"):
        return StopWish(start_ms, end_ms, (), Nearby(*_parse_near(place)))
    points = tuple(place.split(","))
    if not all(map(is_point_id, points)):
        raise BadInput("bad.stop", typed=text[:100])
    return StopWish(start_ms, end_ms, points)


def _parse_near(place: str) -> tuple[float, float, float]:
    """Return latitude, longitude and the radius in metres."""
    found = _NEAR.fullmatch(place)
    if found is None:
        raise BadInput("bad.near", typed=place[:60])
    lat, lon = parse_position(found[1])
    return lat, lon, float(parse_thousandths(found[2]))


# The driver: --driver, else the token's subject, else the login name.


async def resolve_driver(option: str | None, network: Network) -> str:
    """Return the driver's id: ``option`` (the value of ``--driver``), else the token's driver, else the login name.

    Raises ``BadInput`` if ``--driver`` is needed and missing.
    """
    from nodes.clients.objects import Identity

    is_needed = option is None and network.client.has_token
    return driver_of(option, await network.identity() if is_needed else Identity(authentication=False))


def driver_of(option: str | None, identity: Identity) -> str:
    """Return the driver's id for a known identity. Raises ``BadInput`` as ``resolve_driver`` does."""
    if option is not None:
        return option
    if identity.role == "driver" and identity.sub is not None:
        return identity.sub
    if identity.is_operator and identity.authentication:
        raise BadInput("bad.no_driver", role=plain(identity.role))
    if identity.authentication:
        raise BadInput("bad.not_a_driver", role=plain(identity.role))
    try:
        return getpass.getuser()
    except OSError:
        raise BadInput("bad.no_login") from None
