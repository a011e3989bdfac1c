"""A site limits each driver's reservations at the same time, and days per week. The node's clock begins on a Monday."""

import asyncio

import pytest

from nodes.domain.commands import MoveReservation, PlugIn
from tests.nodes.features.stations.virtual_site import ELSEWHERE, POINT, SECOND
from tests.nodes.features.waiting.yard import hours, in_yard

TUESDAY, WEDNESDAY, THURSDAY, NEXT_MONDAY = (hours(24 * day, 24 * day + 2) for day in (0, 1, 2, 6))


@in_yard
async def test_naming_the_points_gives_no_second_reservation_for_the_same_time(yard):
    yard.define(POINT, SECOND, max_parallel_reservations=1)
    await yard.ask("ana", **hours(0, 4))
    assert (await yard.reserve("ana", SECOND, **hours(3, 5)))["problem"] == "too-many-at-once"
    later = await yard.reserve("ana", SECOND, **hours(4, 6))
    assert (await yard.send(SECOND, MoveReservation(later["id"], **hours(3, 6))))["problem"] == "too-many-at-once"
    assert (await yard.reserve("ana", ELSEWHERE))["code"] == 201


@in_yard
async def test_days_count_once_and_by_week_with_waiting_entries(yard):
    yard.define(POINT, SECOND, max_days_per_week=2, time_zone="Europe/Lisbon")
    await yard.fill(**WEDNESDAY)
    held = await yard.ask("ana", **TUESDAY)
    await yard.wait("ana", **WEDNESDAY)
    assert (await yard.ask("ana", **THURSDAY))["problem"] == "too-many-days"
    assert (await yard.reserve("ana", SECOND, **THURSDAY))["problem"] == "too-many-days"
    assert (await yard.ask("ana", **NEXT_MONDAY))["code"] == 201
    assert (await yard.send(POINT, MoveReservation(held["id"], **THURSDAY)))["code"] == 200
    assert (await yard.ask("ana", **hours(52, 53)))["code"] == 201


@in_yard
@pytest.mark.slow
async def test_a_day_that_is_over_still_counts_after_a_restart_but_a_cancelled_day_does_not(yard):
    yard.define(POINT, SECOND, max_days_per_week=1)
    await yard.cancel((await yard.ask("ana", **WEDNESDAY))["id"])
    assert (await yard.ask("ana", **TUESDAY))["code"] == 201
    await asyncio.sleep(30 * 3_600)
    assert (await yard.ask("ana", **THURSDAY))["problem"] == "too-many-days"
    await yard.place.restart()
    assert (await yard.ask("ana", **THURSDAY))["problem"] == "too-many-days"
    await asyncio.sleep(24 * 3_600)
    assert (await yard.send(POINT, PlugIn("ana")))["code"] == 201
