"""Races with the disk, with time and with blocks, and entries that must not be booked."""

import asyncio

from nodes.domain.commands import PlugIn, ReserveAny
from nodes.domain.point import Connector
from nodes.features.drivers.blocks import driver_subject
from nodes.features.drivers.notices import Notices
from nodes.requests.actions import LeaveLine
from nodes.requests.request import Request
from tests.nodes.features.stations.virtual_site import ELSEWHERE, POINT, SECOND
from tests.nodes.features.waiting.yard import DAY, HOUR, MINUTE, YARD, hours, in_yard, with_station


@in_yard
async def test_an_entrys_end_is_told_only_when_it_is_on_disk(yard):
    await yard.fill()
    entry = await yard.wait("ana")
    with yard.place.stalled_disk():
        leaving = asyncio.create_task(yard.send(entry["id"], LeaveLine(entry["id"])))
        await asyncio.sleep(0.1)
        reading = asyncio.create_task(yard.entry(entry))
        await asyncio.sleep(1)
        assert not leaving.done()
    assert [response["status"] for response in await asyncio.gather(leaving, reading)] == ["CANCELED"] * 2
    assert (await yard.entry({"id": "server1.waiting.w9-9"}))["problem"] == "unknown-entry"


@in_yard
async def test_a_driver_who_is_blocked_while_the_node_chooses_gets_no_entry(yard):
    await yard.fill()
    block = Notices(yard.node.drivers, None).write(driver_subject("ana"), None, is_blocked=True)
    stored_response = yard.node.actor.stored_response

    async def block_meanwhile(request):
        await yard.node.drivers.take([block])
        return await stored_response(request)

    yard.node.actor.stored_response = block_meanwhile
    assert (await yard.ask("ana", wait=True))["problem"] == "driver-blocked"


@in_yard
async def test_a_point_whose_timer_is_late_is_not_taken_for_occupied(yard):
    await yard.fill(duration_s=3_600)
    yard.place.clock.jump(30 * MINUTE)  # both are no-shows now
    assert (await yard.ask("ana", duration_s=3_600))["code"] == 201


@in_yard
async def test_an_entry_whose_timer_is_late_is_not_booked_after_its_end(yard):
    held, _ = await yard.fill()
    entry = await yard.wait("ana", wait_until_ms=yard.node.clock.now_ms() + HOUR)
    yard.node.waiting.halt()
    await asyncio.sleep(2 * 3_600)
    await yard.cancel(held["id"])
    assert (await yard.reserve("bia"))["code"] == 201
    assert await yard.statuses(entry) == ["WAITING"]


@in_yard
async def test_a_request_is_refused_with_a_condition_and_when_its_time_is_up(yard):
    wish = ReserveAny("ana", site_id=YARD, **DAY)
    assert (await yard.node.dispatcher.ask(Request(YARD, wish, "a", if_match=(1, 1)))).status == 400
    stored_response = yard.node.actor.stored_response

    async def slowly(request):
        await asyncio.sleep(1)
        return await stored_response(request)

    yard.node.actor.stored_response = slowly
    response = await yard.node.dispatcher.ask(Request(YARD, wish, "b", timeout_ms=1_000))
    assert "each point that was chosen" in response.json()["detail"]


@in_yard
async def test_a_point_takes_no_request_that_was_meant_for_another_site_or_since_it_is_retired(yard):
    await yard.change(SECOND, retired=True)
    for point_id in (ELSEWHERE, SECOND):
        response = await yard.node.actor.handle(Request(point_id, ReserveAny("ana", site_id=YARD, **DAY)))
        assert response.json()["type"].endswith("no-point-fits")


@in_yard
async def test_each_refusal_names_its_own_reason(yard):
    await yard.change(POINT, terms=(("max_window_s", 3_600),))
    await yard.reserve("ana", SECOND)
    assert (await yard.ask("ana", wait=True))["problem"] == "already-booked"
    await yard.change(ELSEWHERE, retired=True)
    yard.define(ELSEWHERE, POINT, SECOND)
    assert (await yard.ask("bia", **hours(0, 0.0001)))["problem"] == "window-too-short"
    assert (await yard.ask("bia", point_id=SECOND, wait=True, wait_until_ms=1))["problem"] == "window-taken"
    await yard.reserve("ana", POINT, **hours(0, 1))
    assert (await yard.ask("ana", point_id=POINT, wait=True))["problem"] == "window-too-long"


@in_yard
async def test_a_reservation_elsewhere_does_not_keep_a_driver_from_the_site(yard):
    await yard.reserve("ana", ELSEWHERE)
    assert (await yard.ask("ana"))["code"] == 201


@in_yard
async def test_a_window_that_is_too_long_for_a_point_is_booked_when_its_rest_fits(yard):
    now_ms = yard.node.clock.now_ms()
    window = {"start_ms": now_ms, "end_ms": now_ms + 4 * HOUR}
    await yard.change(SECOND, terms=(("max_window_s", 3 * 3_600),))
    await yard.send(POINT, PlugIn("parked", duration_s=5 * 3_600))
    entry = await yard.wait("ana", **window)
    await asyncio.sleep(3_601)
    assert (await yard.booking_of(entry))["point_id"] == SECOND


@with_station
async def test_a_point_whose_station_is_not_ready_is_given_only_for_later(yard):
    await (await yard.place.box()).shows("Finishing")
    entry = await yard.wait("ana", point_id=POINT, duration_s=3_600)
    later = await yard.ask("bia", point_id=POINT, wait=True)
    assert later["code"] == 201
    await yard.cancel(later["id"])
    assert await yard.statuses(entry) == ["WAITING"]
    assert (await yard.ask("caio", point_id=POINT, duration_s=1, wait=True))["problem"] == "window-too-short"


@with_station
async def test_an_entry_that_could_not_be_booked_holds_nobody_back(yard):
    await (await yard.place.box()).shows("Finishing")
    await yard.wait("ana", point_id=POINT, duration_s=7_200)
    await yard.change(POINT, terms=(("max_window_s", 3_600),))
    assert (await yard.send(POINT, PlugIn("bia")))["code"] == 201
    assert (await yard.send(POINT, PlugIn("bia")))["code"] == 200


@in_yard
async def test_a_change_of_a_site_keeps_its_line(yard):
    await yard.fill()
    entry = await yard.wait("ana")
    yard.define(POINT, SECOND, limit_w=50_000)
    assert await yard.statuses(entry) == ["WAITING"]


@in_yard
async def test_a_node_that_is_stopping_cancels_no_entry_of_a_deleted_site(yard):
    await yard.fill()
    entry = await yard.wait("ana")
    yard.node.waiting.halt()
    yard.node.sites.define((), deleted=[YARD])
    assert await yard.statuses(entry) == ["WAITING"]


@in_yard
async def test_a_refusal_is_that_of_a_point_with_the_wanted_connector(yard):
    await yard.change(SECOND, connector=Connector.CHADEMO)
    assert (await yard.ask("ana", connector="CHADEMO", **hours(0, 0.01)))["problem"] == "window-too-short"
