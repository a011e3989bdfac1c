"""The same local time on some days of each week."""

from dataclasses import replace
from datetime import UTC, datetime
from zoneinfo import ZoneInfo

import pytest

from nodes.errors import NodeBusy
from nodes.features.waiting.weekly import windows
from nodes.requests.actions import ReserveWeekly
from tests.nodes.features.stations.virtual_site import POINT, SECOND
from tests.nodes.features.waiting.yard import YARD, in_yard

WEEK = ReserveWeekly("ana", YARD, None, ("tue", "thu", "fri"), "08:00", "17:00", "2026-05-05", "2026-05-11")


@pytest.mark.parametrize(
    ("day", "start", "end", "expected"),
    [
        ("2027-03-21", "08:00", "17:00", ("21 07:00", "21 16:00")),
        ("2027-03-28", "08:00", "17:00", ("28 06:00", "28 15:00")),
        ("2027-03-28", "02:30", "06:00", ("28 01:30", "28 04:00")),  # skipped: 03:30 in summer time
        ("2027-10-31", "02:30", "06:00", ("31 00:30", "31 05:00")),  # repeated: the first
        ("2027-03-21", "22:00", "06:00", ("21 21:00", "22 05:00")),
    ],
)
def test_local_times_in_berlin_as_utc(day, start, end, expected):
    weekly = replace(WEEK, days=("sun",), start=start, end=end, first_day=day, last_day=day)
    ((_, window),) = windows(weekly, ZoneInfo("Europe/Berlin"))
    assert tuple(f"{datetime.fromtimestamp(at_ms / 1000, UTC):%d %H:%M}" for at_ms in window) == expected


def statuses(response):
    return [(item["day"][-2:], item["status"]) for item in response["items"]]


@in_yard
async def test_a_conflict_spoils_no_other_day_and_a_new_key_fills_the_gap(yard):
    yard.define(POINT, time_zone="UTC")
    other = await yard.send(YARD, replace(WEEK, driver_id="bia", days=("thu",)))
    first = await yard.send(YARD, WEEK, "week")
    assert statuses(first) == [("05", 201), ("07", 409), ("08", 201)]
    assert statuses(await yard.send(YARD, replace(WEEK, driver_id="caio", wait=True)))[0] == ("05", 202)
    yard.node.waiting.cancel_blocked(lambda _: True)
    await yard.cancel(other["items"][0]["body"]["id"])
    assert await yard.send(YARD, WEEK, "week") == first
    assert (await yard.send(YARD, replace(WEEK, end="16:00"), "week"))["problem"] == "idempotency-key-reused"
    assert statuses(await yard.send(YARD, WEEK)) == [("05", 409), ("07", 201), ("08", 409)]


@in_yard
async def test_a_repetition_continues_after_an_overload(yard):
    await yard.change(POINT, time_zone="UTC")
    weekly = replace(WEEK, site_id=None, point_id=POINT)
    handle = yard.node.actor.handle

    async def busy_on_the_second_day(request):
        if yard.node.actor.reservations_of("ana"):
            raise NodeBusy("too many")
        return await handle(request)

    yard.node.actor.handle = busy_on_the_second_day
    assert (await yard.send(POINT, weekly, "week"))["problem"] == "node-busy"
    del yard.node.actor.handle
    assert statuses(await yard.send(POINT, weekly, "week")) == [("05", 201), ("07", 201), ("08", 201)]
    assert len(yard.node.actor.reservations_of("ana")) == 3


@in_yard
async def test_a_place_needs_one_time_zone(yard):
    assert "time_zone" in (await yard.send(YARD, WEEK))["detail"]
    await yard.change(POINT, time_zone="Europe/Lisbon")
    assert (await yard.send(YARD, WEEK))["code"] == 200
    await yard.change(SECOND, time_zone="Europe/Madrid")
    assert (await yard.send(YARD, WEEK))["code"] == 422


@in_yard
async def test_points_show_the_time_zone_of_their_site_and_follow_it(yard):
    for zone in ("Europe/Lisbon", "Europe/Madrid"):
        yard.define(POINT, time_zone=zone)
        await yard.node.tariffs.settled()
        spec = yard.node.actor.point(POINT).spec
        assert (spec.time_zone, spec.site_time_zone) == (None, zone)
