"""The waiting list: who is booked when, who keeps their place, and what ends an entry."""

import asyncio
from unittest.mock import patch

import pytest

from nodes.domain.commands import AbortStop, ClearFault, CommitStop, MoveReservation, PlugIn, PrepareStop, ReportFault
from nodes.features.drivers.blocks import driver_subject
from nodes.features.drivers.notices import Notices
from nodes.requests.actions import LeaveLine, ReadEntry
from nodes.requests.request import Request
from tests.nodes.features.history.erasures import erase, progress
from tests.nodes.features.stations.virtual_site import ELSEWHERE, POINT, SECOND
from tests.nodes.features.waiting.yard import DAY, HOUR, MINUTE, YARD, hours, in_yard, with_station

pytestmark = pytest.mark.slow

TRIP = "server2.trip.t1-1"


@in_yard
async def test_a_freed_point_goes_to_the_oldest_before_the_next_request(yard):
    held, _ = await yard.fill()
    first = await yard.wait("ana")
    second = await yard.wait("bia", point_id=POINT)
    assert (first["position"], second["position"]) == (1, 2)
    _, newcomer = await asyncio.gather(yard.cancel(held["id"]), yard.reserve("caio"))
    assert newcomer["problem"] == "window-taken"
    booking = await yard.booking_of(first)
    assert booking.items() >= (DAY | {"driver_id": "ana", "point_id": POINT, "entry_id": first["id"]}).items()
    assert (await yard.entry(second))["position"] == 1


@in_yard
async def test_an_entry_ends_in_the_transaction_of_its_reservation(yard):
    held, _ = await yard.fill()
    entry = await yard.wait("ana")
    batches = []
    append = yard.node.store.append
    yard.node.store.append = lambda batch: batches.append(batch) or append(batch)
    await yard.cancel(held["id"])
    assert [event.event.type for event in batches[0].events] == ["reservation.released", "reservation.reserved"]
    assert entry["id"] in [record.id for record in batches[0].registered.values()]


@in_yard
async def test_who_does_not_fit_keeps_their_place_and_blocks_nobody(yard):
    morning, _ = await yard.fill(**hours(0, 4))
    await yard.reserve("other", POINT, **hours(4, 9))
    entries = [await yard.wait("ana"), await yard.wait("bia", **hours(0, 2)), await yard.wait("caio", **hours(2, 4))]
    assert [entry["position"] for entry in entries] == [1, 2, 2]
    await yard.cancel(morning["id"])
    assert await yard.statuses(*entries) == ["WAITING", "BOOKED", "BOOKED"]


@in_yard
async def test_a_site_and_a_point_of_the_same_name_have_their_own_lines(yard):
    await yard.reserve("holder", ELSEWHERE)
    await yard.fill()
    await yard.wait("ana")
    assert (await yard.wait("bia", point_id=ELSEWHERE))["position"] == 1
    assert yard.node.actor.context.line.waiting_for(ELSEWHERE) == []


@in_yard
async def test_a_move_an_aborted_stop_and_a_cleared_fault_serve_the_line(yard):
    held = await yard.reserve("holder", POINT, **hours(0, 2))
    await yard.node.actor.handle(Request(SECOND, PrepareStop(TRIP, 0, "traveller", **hours(0, 2))))
    entries = [await yard.wait(name, **hours(0, 2)) for name in ("ana", "bia", "caio")]
    await yard.send(POINT, MoveReservation(held["id"], **hours(5, 7)))
    assert await yard.statuses(*entries) == ["BOOKED", "WAITING", "WAITING"]
    await yard.send(SECOND, ReportFault("burnt"))
    await yard.node.actor.handle(Request(SECOND, AbortStop(TRIP, 0)))
    assert await yard.statuses(*entries) == ["BOOKED", "WAITING", "WAITING"]
    await yard.send(SECOND, ClearFault())
    assert await yard.statuses(*entries) == ["BOOKED", "BOOKED", "WAITING"]


@in_yard
async def test_a_new_point_of_the_site_and_a_new_member_of_a_group_are_served(yard):
    await yard.fill()
    entries = [await yard.wait(name) for name in ("ana", "bia")]
    yard.node.tariffs.put_group("board", [], points=[ELSEWHERE])
    yard.define(POINT, SECOND, ELSEWHERE)
    await asyncio.sleep(1)
    assert await yard.statuses(*entries) == ["WAITING", "WAITING"]
    yard.node.tariffs.put_group("board", ["bia"])
    await asyncio.sleep(1)
    assert await yard.statuses(*entries) == ["WAITING", "BOOKED"]


@in_yard
async def test_a_no_show_passes_on_what_is_left_and_an_unused_booking_is_no_no_show(yard):
    now_ms = yard.node.clock.now_ms()
    window = {"start_ms": now_ms, "end_ms": now_ms + 4 * HOUR}
    await yard.change(POINT, terms=(("cancel_until_s", 7_200),))
    await yard.reserve("absent", **window)
    first, second = [await yard.wait(name, point_id=POINT, **window) for name in ("ana", "bia")]
    await asyncio.sleep(40 * 60)
    missed = await yard.booking_of(first)
    assert (missed["status"], missed["reason"]) == ("CANCELED", "not-taken")
    given = await yard.booking_of(second)
    assert (given["start_ms"] - now_ms) // MINUTE == 30
    assert given["end_ms"] == window["end_ms"]
    assert (await yard.cancel(given["id"]))["reason"] == "declined"


@in_yard
async def test_an_entry_expires_in_the_middle_of_its_window_or_after_four_hours(yard):
    await yard.fill()
    assert (await yard.wait("ana"))["wait_until_ms"] == hours(4.5, 9)["start_ms"]
    assert (await yard.wait("bia", wait_until_ms=DAY["end_ms"] + HOUR))["wait_until_ms"] == DAY["end_ms"]
    too_late = await yard.ask("caio", wait=True, wait_until_ms=1)
    assert (too_late["problem"], "wait_until_ms has passed" in too_late["detail"]) == ("site-full", True)
    for point_id in (POINT, SECOND):
        await yard.send(point_id, PlugIn(f"parked-{point_id}", duration_s=6 * 3_600))
    entry = await yard.wait("dora", duration_s=600)
    await yard.place.restart()
    await asyncio.sleep(4 * 3_600 - 10)
    assert await yard.statuses(entry) == ["WAITING"]
    await asyncio.sleep(20)
    assert await yard.statuses(entry) == ["EXPIRED"]


@in_yard
async def test_the_order_outlasts_restarts_and_a_clock_that_goes_back(yard):
    held, _ = await yard.fill()
    entries = [await yard.wait(f"early-{number}") for number in range(11)]
    await yard.place.restart()
    yard.place.clock.jump(-HOUR)
    entries.append(await yard.wait("late"))
    await yard.place.restart()
    assert [(await yard.entry(entry))["position"] for entry in entries] == list(range(1, 13))
    await yard.cancel(held["id"])
    assert await yard.statuses(*entries[:2]) == ["BOOKED", "WAITING"]


@in_yard
async def test_an_entry_that_comes_within_a_points_horizon_is_booked_then(yard):
    await yard.change(SECOND, terms=(("horizon_s", 3_600),))
    await yard.reserve("holder", POINT)
    entry = await yard.wait("ana")
    await yard.place.restart()
    await asyncio.sleep((DAY["start_ms"] - yard.node.clock.now_ms() - HOUR) / 1000 - 2)
    assert await yard.statuses(entry) == ["WAITING"]
    await asyncio.sleep(4)
    assert (await yard.booking_of(entry))["point_id"] == SECOND


@in_yard
async def test_entries_count_in_a_drivers_limits_but_not_against_their_own_booking(yard):
    held, _ = await yard.fill()
    for point_id in (POINT, SECOND):
        await yard.change(point_id, terms=(("max_reservations", 1),))
    entry = await yard.wait("ana")
    assert (await yard.reserve("ana", **hours(20, 21)))["problem"] == "too-many-reservations"
    assert (await yard.ask("holder-1", wait=True, **hours(-5, -4)))["problem"] == "too-many-reservations"
    await yard.cancel(held["id"])
    assert await yard.statuses(entry) == ["BOOKED"]


@in_yard
async def test_nobody_overtakes_an_entry_whose_driver_has_just_come_below_the_limit(yard):
    await yard.change(SECOND, terms=(("max_reservations", 1),))
    await yard.reserve("holder", POINT)
    other = await yard.reserve("ana", ELSEWHERE, **hours(20, 21))
    entry = await yard.wait("ana")
    await yard.cancel(other["id"])
    assert (await yard.reserve("newcomer", SECOND))["problem"] == "window-taken"
    assert await yard.statuses(entry) == ["BOOKED"]


@in_yard
async def test_a_driver_and_a_node_have_a_limit_of_entries(yard):
    await yard.fill()
    with patch.multiple("nodes.features.waiting.choice", DRIVER_ENTRIES_MAX=2, ENTRIES_MAX=3):
        responses = [await yard.ask(name, wait=True, **hours(at, at + 1)) for at, name in enumerate("aaabc")]
    assert [response["problem"] for response in responses] == ["", "", "line-full", "", "line-full"]


@in_yard
async def test_leaving_is_repeatable_and_only_for_the_own_entry_that_is_not_booked(yard):
    held, _ = await yard.fill()
    first, second = [await yard.wait(name) for name in ("ana", "bia")]
    assert (await yard.ask("ana", wait=True, **hours(8, 10)))["problem"] == "already-booked"
    for action in (LeaveLine(first["id"], "bia"), ReadEntry(first["id"], "bia")):
        assert (await yard.send(first["id"], action))["problem"] == "unknown-entry"
    for _ in range(2):
        left = await yard.send(first["id"], LeaveLine(first["id"], "ana"))
        assert (left["status"], left["reason"], left["position"]) == ("CANCELED", "driver", None)
    await yard.cancel(held["id"])
    refused = await yard.send(second["id"], LeaveLine(second["id"]))
    assert (refused["problem"], refused["reservation_id"]) == ("entry-booked", (await yard.booking_of(second))["id"])


@in_yard
async def test_a_reservation_there_ends_the_entry_but_one_elsewhere_or_in_doubt_does_not(yard):
    await yard.fill(**hours(0, 4))
    entry = await yard.wait("ana")
    await yard.reserve("ana", ELSEWHERE)
    stop = (await yard.node.actor.handle(Request(POINT, PrepareStop(TRIP, 0, "ana", **hours(5, 6))))).json()
    assert await yard.statuses(entry) == ["WAITING"]
    await yard.node.actor.handle(Request(POINT, CommitStop(stop["id"], TRIP)))
    assert (await yard.entry(entry))["reason"] == "booked-otherwise"


@in_yard
async def test_entries_end_with_their_site_their_point_and_a_block(yard):
    await yard.fill()
    entries = [await yard.wait("ana"), await yard.wait("bia", point_id=POINT), await yard.wait("caio")]
    await yard.node.drivers.take([Notices(yard.node.drivers, None).write(driver_subject("ana"), None, is_blocked=True)])
    assert (await yard.ask("ana", wait=True))["problem"] == "driver-blocked"
    await yard.change(POINT, retired=True)
    yard.node.sites.define((), deleted=[YARD])
    reasons = [(await yard.entry(entry))["reason"] for entry in entries]
    assert reasons == ["driver-blocked", "point-retired", "site-deleted"]


@in_yard
async def test_an_erasure_ends_the_entry_and_leaves_no_name(yard):
    await yard.fill()
    entry = await yard.wait("ana")
    await erase(yard.place)
    assert await progress(yard.place) == "done"
    erased = await yard.entry(entry)
    assert erased["status"] == "CANCELED"
    assert erased["driver_id"].startswith("erased-")


@with_station
async def test_an_occupied_point_is_kept_for_the_line_until_the_car_has_left(yard):
    box = await yard.place.box()
    for connector in (1, 2):
        await box.shows("Finishing", connector)
    first, second = [await yard.wait(name, duration_s=3_600) for name in ("bia", "caio")]
    now_ms = yard.node.clock.now_ms()
    soon = {"start_ms": now_ms + 20 * MINUTE, "end_ms": now_ms + 40 * MINUTE}
    assert (await yard.reserve("dora", **soon))["problem"] == "others-waiting"
    assert (await yard.send(POINT, PlugIn("caio")))["problem"] == "others-waiting"
    assert (await yard.reserve("dora"))["code"] == 201
    await box.shows("Available", 2)
    assert (await yard.booking_of(first))["point_id"] == SECOND
    assert (await yard.send(POINT, PlugIn("caio")))["code"] == 201
    assert (await yard.entry(second))["reason"] == "booked-otherwise"


@with_station
async def test_a_charge_that_a_station_reports_is_not_undone_for_the_line(yard):
    box = await yard.place.box()
    await box.shows("Preparing")
    entry = await yard.wait("bia", point_id=POINT, duration_s=3_600)
    assert await box.begin() == "Accepted"
    assert yard.node.actor.point(POINT).session.driver_id == "ana"
    assert await yard.statuses(entry) == ["WAITING"]


@in_yard
async def test_a_request_replaces_an_entry_only_if_it_succeeds_and_the_entry_still_waits(yard):
    await yard.fill(**hours(8, 10))
    first = await yard.wait("ana", **hours(8, 10))

    async def status_of(entry):
        return (await yard.send(entry["id"], ReadEntry(entry["id"], "ana")))["status"]

    assert (await yard.ask("ana", instead_of=first["id"], **hours(9, 11)))["problem"] == "site-full"
    assert await status_of(first) == "WAITING"
    second = await yard.wait("ana", instead_of=first["id"], **hours(9, 11))
    assert (await status_of(first), await status_of(second)) == ("CANCELED", "WAITING")
    for driver_id, gone in (("ana", first), ("bia", second)):
        refused = await yard.ask(driver_id, wait=True, instead_of=gone["id"], **hours(10, 12))
        assert refused["problem"] == "record-changed"
    assert (await yard.ask("ana", wait=True, instead_of=second["id"], **hours(10, 12)))["code"] == 201
    assert await status_of(second) == "CANCELED"
