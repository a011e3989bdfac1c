"""Charges and their windows when a leap makes them overdue, or when the clock that has dated them returns."""

import asyncio

import pytest

from nodes.domain.commands import Meter, PlugIn, Reserve, ReserveAny, ReserveNow, StartReservation, Stop
from nodes.requests.actions import ReadReservation
from tests.nodes.features.billing.charges import bills
from tests.nodes.features.stations.virtual_site import START_MS, play
from tests.nodes.features.timekeeping.machine import HOUR_MS, MINUTE_MS, PLAIN, by_the_minute, price_minor, status_of

pytestmark = pytest.mark.slow


async def held_charge(place):
    """Return a charge with a window of an hour, after ten minutes of which the clock has leapt by nine hours."""
    await by_the_minute(place)
    session = await place.ask(PlugIn("bia", duration_s=3_600), PLAIN)
    await asyncio.sleep(600)
    await place.ask(Meter(session["id"], 1_000), PLAIN)
    place.clock.jump(9 * HOUR_MS)
    assert await is_active(place, session)
    return session


async def is_active(place, session):
    return (await place.session(session["id"], PLAIN))["status"] == "ACTIVE"


async def reserve(place, driver_id, from_min, until_min):
    window_ms = (START_MS + minute * MINUTE_MS for minute in (from_min, until_min))
    return (await place.ask(Reserve(driver_id, *window_ms), PLAIN))["id"]


async def window_min(place, session):
    reservation = await place.ask(ReadReservation(session["reservation_id"]), PLAIN)
    return tuple(round((reservation[name] - START_MS) / MINUTE_MS) for name in ("start_ms", "end_ms"))


def test_a_held_charge_ends_when_it_would_be_over_without_the_leap(tmp_path):
    async def story(place):
        session = await held_charge(place)
        await asyncio.sleep(59 * 60)  # a charge may outlast its window by ten minutes
        assert await is_active(place, session)
        await asyncio.sleep(3 * 60)
        assert not await is_active(place, session)

    play(tmp_path, story)


@pytest.mark.parametrize("command", [PlugIn("ana"), ReserveNow("ana", 600)], ids=["starts", "books"])
def test_a_held_charge_gives_way_to_another_driver_and_costs_no_skipped_time(tmp_path, command):
    async def story(place):
        session = await held_charge(place)
        await place.ask(command, PLAIN)
        assert not await is_active(place, session)
        await asyncio.sleep(3_600)
        assert await bills(place, "driver_id", "incl_minor") == [("bia", price_minor(10, 1_000))]

    play(tmp_path, story)


def test_a_held_charge_lasts_until_the_next_window_comes(tmp_path):
    async def story(place):
        session = await held_charge(place)
        await reserve(place, "ana", 570, 600)
        await asyncio.sleep(19 * 60)
        assert await is_active(place, session)
        await asyncio.sleep(2 * 60)
        assert not await is_active(place, session)

    play(tmp_path, story)


def test_the_driver_of_a_held_charge_starts_a_new_session(tmp_path):
    async def story(place):
        held = await held_charge(place)
        await place.ask(StartReservation(held["reservation_id"]), PLAIN, status=422)
        new = await place.ask(PlugIn("bia", duration_s=4 * 3_600), PLAIN)
        assert not await is_active(place, held)
        await asyncio.sleep(2 * 3_600)
        assert await is_active(place, new)
        assert await bills(place, "incl_minor") == [(price_minor(10, 1_000),)]

    play(tmp_path, story)


def test_the_driver_of_a_held_charge_can_stop(tmp_path):
    async def story(place):
        session = await held_charge(place)
        await asyncio.sleep(600)
        await place.ask(Stop(session["id"], 2_000), PLAIN)
        assert await bills(place, "incl_minor") == [(price_minor(20, 2_000),)]

    play(tmp_path, story)


@pytest.mark.parametrize(
    ("leap_min", "next_min", "window"), [(540, 700, (2, 60)), (540, 40, (2, 40)), (10, 700, (2, 70)), (540, 1, None)]
)
def test_a_window_moves_back_with_its_charge_but_takes_no_other_drivers_time(tmp_path, leap_min, next_min, window):
    async def story(place):
        await by_the_minute(place)
        next_id = await reserve(place, "ana", next_min, next_min + 30)
        place.clock.jump(leap_min * MINUTE_MS)
        session = await place.ask(PlugIn("bia", duration_s=3_600), PLAIN)
        await asyncio.sleep(120)
        place.clock.jump(-leap_min * MINUTE_MS)
        assert await status_of(place, next_id, PLAIN) == "RESERVED"
        assert await is_active(place, session) == (window is not None)
        if window is not None:
            assert await window_min(place, session) == window

    play(tmp_path, story)


@pytest.mark.parametrize(
    ("duration_s", "leap_min", "end_min"), [(None, 540, 10), (None, 20, 120), (3_600, 65, 70), (3_600, 540, 60)]
)
def test_a_return_takes_back_only_what_the_leap_has_added_to_an_open_window(tmp_path, duration_s, leap_min, end_min):
    async def story(place):
        await by_the_minute(place)
        session = await place.ask(PlugIn("bia", duration_s=duration_s), PLAIN)
        place.clock.jump(leap_min * MINUTE_MS)
        await asyncio.sleep(120)
        place.clock.jump(-leap_min * MINUTE_MS)
        assert await window_min(place, session) == (0, end_min)
        assert await is_active(place, session)

    play(tmp_path, story)


@pytest.mark.parametrize("leap_ms", [-2 * HOUR_MS, 2 * HOUR_MS])
def test_a_charge_ends_with_its_window_after_a_leap_is_confirmed(tmp_path, leap_ms):
    async def story(place):
        await by_the_minute(place)
        session = await place.ask(PlugIn("bia", duration_s=600), PLAIN)
        place.clock.jump(leap_ms)
        await place.node.timekeeping.confirm()
        await asyncio.sleep(90)
        assert (await place.point(PLAIN))["as_of_ms"] == pytest.approx(place.clock.now_ms(), abs=1_000)
        await asyncio.sleep(1_200)
        assert not await is_active(place, session)

    play(tmp_path, story)


def test_a_point_with_a_held_charge_and_the_waiting_line_have_the_same_time(tmp_path):
    """The entry is overdue by the leapt time, so the point must not become free at a time at which the entry fits."""

    async def story(place):
        await by_the_minute(place)
        session = await place.ask(PlugIn("bia", duration_s=600), PLAIN)
        place.node.waiting.add(ReserveAny("ana", point_id=PLAIN, duration_s=600), place.clock.now_ms() + HOUR_MS)
        place.clock.jump(9 * HOUR_MS)
        await asyncio.sleep(90)
        assert (await place.point(PLAIN))["as_of_ms"] == pytest.approx(place.clock.now_ms(), abs=1_000)
        await place.ask(Stop(session["id"]), PLAIN)
        place.clock.jump(-9 * HOUR_MS)
        await asyncio.sleep(90)
        assert [held.point_id for held in place.node.actor.reservations_of("ana")] == [PLAIN]

    play(tmp_path, story)
