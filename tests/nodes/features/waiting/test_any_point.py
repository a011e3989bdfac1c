"""One request for any point of a site: the choice, its refusals, its key, and points that are kept for groups."""

import asyncio

from nodes.domain.commands import MoveReservation, PlugIn, PrepareStop, ReportFault
from nodes.requests.actions import ReadPoint
from tests.nodes.features.stations.virtual_site import ELSEWHERE, POINT, SECOND
from tests.nodes.features.waiting.yard import DAY, HOUR, YARD, hours, in_yard, with_station


@in_yard
async def test_points_are_given_in_the_sites_order_until_it_is_full(yard):
    yard.define(SECOND, POINT)
    assert [held["point_id"] for held in await yard.fill()] == [SECOND, POINT]
    assert (await yard.ask("ana"))["problem"] == "site-full"
    assert (await yard.ask("ana", **hours(9, 10)))["point_id"] == SECOND


@in_yard
async def test_a_rush_gets_each_point_once(yard):
    responses = await asyncio.gather(*(yard.ask(f"driver-{number}") for number in range(20)))
    assert sorted(response["point_id"] for response in responses if response["code"] == 201) == [POINT, SECOND]
    assert [response["problem"] for response in responses].count("site-full") == 18


@in_yard
async def test_simultaneous_repetitions_book_one_point(yard):
    responses = await asyncio.gather(*(yard.ask("ana", "same") for _ in range(10)))
    assert responses[0]["code"] == 201
    assert all(response == responses[0] for response in responses)
    assert len(yard.node.actor.reservations_of("ana")) == 1


@in_yard
async def test_simultaneous_requests_of_one_driver_book_one_point(yard):
    responses = await asyncio.gather(yard.ask("ana"), yard.ask("ana", **hours(1, 2)))
    assert sorted(response["problem"] for response in responses) == ["", "already-booked"]


@in_yard
async def test_each_answer_is_repeated_after_a_restart_although_the_site_has_changed(yard):
    first = [await yard.ask(name, name, wait=name == "dora") for name in ("ana", "bia", "caio", "dora")]
    assert [response["code"] for response in first] == [201, 201, 409, 202]
    await yard.cancel(first[0]["id"])
    await yard.cancel(first[1]["id"])
    await yard.place.restart()
    assert [await yard.ask(name, name, wait=name == "dora") for name in ("ana", "bia", "caio", "dora")] == first
    assert (await yard.ask("caio", "caio", **hours(0, 1)))["problem"] == "idempotency-key-reused"


@in_yard
async def test_a_duration_is_never_shortened(yard):
    soon = yard.node.clock.now_ms() + HOUR
    await yard.reserve("bia", start_ms=soon, end_ms=soon + HOUR)
    held = await yard.ask("ana", duration_s=7_200)
    assert (held["point_id"], held["end_ms"] - held["start_ms"]) == (SECOND, 2 * HOUR)


@in_yard
async def test_nobody_waits_for_what_no_point_could_serve(yard):
    await yard.fill()
    assert (await yard.ask("ana", wait=True, **hours(0, 30)))["problem"] == "window-too-long"
    assert (await yard.ask("ana", wait=True, connector="CHADEMO"))["problem"] == "no-point-fits"
    assert (await yard.ask("ana", wait=True, site_id="server1.nowhere"))["problem"] == "unknown-site"
    assert (await yard.ask("ana", wait=True, point_id="server1.nowhere"))["problem"] == "unknown-point"
    for point_id in (POINT, SECOND):
        await yard.send(point_id, ReportFault("burnt"))
    assert (await yard.ask("ana", wait=True))["problem"] == "point-unavailable"
    assert not yard.node.actor.context.line.of_driver("ana")


@in_yard
async def test_a_point_shows_its_site_until_it_leaves(yard):
    shown = await yard.send(POINT, ReadPoint())
    assert (shown["site_id"], shown["site_name"]) == (YARD, "Yard")
    assert "site_id" not in await yard.send(ELSEWHERE, ReadPoint())
    yard.define(SECOND)
    assert "site_id" not in await yard.send(POINT, ReadPoint())


@in_yard
async def test_only_a_site_with_a_limit_has_its_power_controlled(yard):
    assert not yard.node.power.controllers
    yard.define(POINT, SECOND, limit_w=11_000)
    assert set(yard.node.power.by_point) == {POINT, SECOND}
    yard.define(POINT, SECOND)
    assert (yard.node.power.controllers, yard.node.power.by_point) == ({}, {})


@in_yard
async def test_a_kept_point_is_its_groups_first_choice_and_closed_to_others(yard):
    earlier = await yard.reserve("gus", SECOND, **hours(20, 22))
    yard.node.tariffs.put_group("board", ["gilda"], points=[SECOND])
    assert (await yard.ask("gilda"))["point_id"] == SECOND
    assert (await yard.ask("gus"))["point_id"] == POINT
    stop = PrepareStop("server1.trip.t1-1", 0, "gus", **hours(10, 11))
    for action in (PlugIn("gus"), stop, MoveReservation(earlier["id"], **hours(20, 23))):
        assert (await yard.send(SECOND, action))["problem"] == "point-restricted"
    assert (await yard.send(SECOND, MoveReservation(earlier["id"], **hours(20, 21))))["code"] == 200
    await yard.place.restart()
    assert (await yard.reserve("gus", SECOND, **hours(10, 11)))["problem"] == "point-restricted"
    yard.node.tariffs.put_group("board", ["gilda"], points=[])
    assert (await yard.reserve("gus", SECOND, **hours(10, 11)))["code"] == 201
    assert "is_restricted" not in await yard.send(SECOND, ReadPoint())


@with_station
async def test_a_strangers_card_is_blocked_at_kept_points(yard):
    box = await yard.place.box()
    yard.node.tariffs.put_group("board", ["gilda"], points=[POINT])
    assert (await box.call("Authorize", idTag="ANA1"))["idTagInfo"]["status"] == "Accepted"
    start = {"connectorId": 1, "idTag": "ANA1", "meterStart": 0, "timestamp": "2026-05-04T07:00:05Z"}
    assert (await box.call("StartTransaction", **start))["idTagInfo"]["status"] == "Blocked"
    yard.node.tariffs.put_group("board", ["gilda"], points=[POINT, SECOND])
    assert (await box.call("Authorize", idTag="ANA1"))["idTagInfo"]["status"] == "Blocked"
    recorder = yard.node.stations.actor("CP1").recorder
    assert recorder._why_refused("ANA1", "Blocked", None, is_start=False) == "restricted"


@with_station
async def test_a_card_still_serves_a_reservation_from_before_the_restriction(yard):
    box = await yard.place.box()
    await yard.reserve("ana", **DAY)
    yard.node.tariffs.put_group("board", ["gilda"], points=[POINT, SECOND])
    assert (await box.call("Authorize", idTag="ANA1"))["idTagInfo"]["status"] == "Accepted"
