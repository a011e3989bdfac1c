"""Faults of a node's machine, and what the tests of timekeeping look at afterwards."""

import asyncio

from nodes.domain.commands import ChangePoint, CreatePoint, Reserve
from nodes.requests.actions import ReadReservation
from nodes.util.trusted_clock import WAKING_S
from tests.nodes.domain.tariffs.pricing.tariffs import element
from tests.nodes.features.billing.charges import with_tariff
from tests.nodes.features.stations.virtual_site import POINT

MINUTE_MS = 60_000
HOUR_MS = 60 * MINUTE_MS
DAY_MS = 24 * HOUR_MS
PLAIN = "server1.plain"
"""A point without a station."""


async def by_the_minute(place):
    """Create ``PLAIN``, and give that point and ``POINT`` the tariff of ``price_minor``."""
    elements = [element("TIME", 18, min_duration=5_400), element("TIME", 6), element("ENERGY", 0.3)]
    await with_tariff(place, currency="BRL", elements=elements)
    await place.ask(CreatePoint(place.node.actor.point(POINT).spec), PLAIN)


async def by_time_of_day(place):
    """Create ``PLAIN``, and let a kWh cost 0.80 until 08:30 UTC, which is 90 minutes after the start, and then 0.20."""
    await by_the_minute(place)
    await place.ask(ChangePoint(time_zone="UTC"))
    await place.ask(ChangePoint(time_zone="UTC"), PLAIN)
    elements = [element("ENERGY", 0.8, start_time="00:00", end_time="08:30"), element("ENERGY", 0.2)]
    await with_tariff(place, currency="BRL", elements=elements)


def price_minor(minutes, energy_wh):
    """Return the price at 0.30 per kWh and 0.10 per minute, with a fee of 0.20 per minute after 90 minutes."""
    return 30 * energy_wh / 1000 + 10 * minutes + 20 * max(0, minutes - 90)


async def booked(place, in_ms=DAY_MS, point_id=POINT):
    """Return the id of a reservation whose no-show costs 5.00."""
    await with_tariff(place, energy=0.4, reservation={"no_show_fee": 5})
    await (await place.box()).shows("Available")
    start_ms = place.node.clock.now_ms() + in_ms
    return (await place.ask(Reserve("ana", start_ms, start_ms + HOUR_MS), point_id))["id"]


async def status_of(place, reservation_id, point_id=POINT):
    return (await place.ask(ReadReservation(reservation_id), point_id))["status"]


async def clock_alerts(place):
    return [alert["text"] for alert in await place.node.alerts.read() if alert["kind"] == "clock_in_doubt"]


async def misdated_alerts(place):
    return [alert["text"] for alert in await place.node.alerts.read() if alert["kind"] == "bills_misdated"]


def note_freeze(place, frozen_s):
    """Make the node's clock see that much process time and machine time pass without a reading."""
    clock = place.node.clock
    clock.now_ms()
    clock._read_s -= frozen_s
    place.clock.jump(1000 * frozen_s)


async def leap_and_wait(place, by_ms):
    """Step the clock, and wait until the node accepts starts at stations again."""
    place.clock.jump(by_ms)
    place.node.clock.now_ms()
    await asyncio.sleep(WAKING_S)


async def restart_with_leap(place, by_ms):
    await place.node.stop()
    place.clock.jump(by_ms)
    await place.start()
