"""A reservation for any point leaves a point that fails, and its driver always has exactly one booking."""

import asyncio

from nodes.domain.commands import Cancel, ClearFault, Relocate, ReportFault
from tests.nodes.features.stations.virtual_site import ELSEWHERE, POINT, SECOND
from tests.nodes.features.waiting.yard import DAY, HOUR, MINUTE, hours, in_yard, with_station


def points_of(yard, driver_id):
    return [held.point_id for held in yard.node.actor.reservations_of(driver_id)]


def from_now(yard, minutes):
    start_ms = yard.node.clock.now_ms() + minutes * MINUTE
    return {"start_ms": start_ms, "end_ms": start_ms + 2 * HOUR}


@in_yard
async def test_a_fault_moves_the_reservation_to_a_free_point(yard):
    old = await yard.ask("ana")
    await yard.send(POINT, ReportFault("burnt"))
    (new,) = yard.node.actor.reservations_of("ana")
    assert (new.point_id, new.replaces, new.start_ms, new.end_ms) == (SECOND, old["id"], *DAY.values())
    assert (await yard.reservation(old["id"]))["reason"] == "relocated"


@in_yard
async def test_a_retired_point_moves_even_distant_reservations_and_a_fault_waits_for_the_repair(yard):
    await yard.ask("ana", **hours(240, 244))
    await yard.send(POINT, ReportFault("burnt"))
    assert points_of(yard, "ana") == [POINT]
    await yard.change(POINT, retired=True)
    assert points_of(yard, "ana") == [SECOND]


@in_yard
async def test_a_distant_reservation_moves_three_days_ahead_if_the_fault_lasts(yard):
    await yard.ask("ana", **hours(72, 76))
    await yard.send(POINT, ReportFault("burnt"))
    await yard.place.restart()
    await asyncio.sleep(24 * 3_600 + 1)
    assert points_of(yard, "ana") == [SECOND]


@in_yard
async def test_the_driver_goes_ahead_of_the_line_also_after_a_restart(yard):
    _, other = await yard.fill()
    late = await yard.wait("late")
    await yard.send(POINT, ReportFault("burnt"))
    await yard.place.restart()
    assert (await yard.entry(late))["position"] == 2
    await yard.cancel(other["id"])
    assert (points_of(yard, "holder-0"), points_of(yard, "late")) == ([SECOND], [])
    await yard.send(POINT, ClearFault())
    assert points_of(yard, "late") == [POINT]


@in_yard
async def test_the_cancellation_and_the_entry_are_one_transaction(yard):
    await yard.fill()
    batches = []
    append = yard.node.store.append
    yard.node.store.append = lambda batch: batches.append(batch) or append(batch)
    await yard.send(POINT, ReportFault("burnt"))
    assert [event.event.type for event in batches[0].events] == ["point.changed", "reservation.released"]
    assert [entry.driver_id for entry in batches[0].registered.values()] == ["holder-0"]


@in_yard
async def test_a_named_point_keeps_its_reservation_and_the_driver_may_ask_for_another(yard):
    await yard.reserve("ana", POINT)
    assert (await yard.ask("ana"))["problem"] == "already-booked"
    await yard.send(POINT, ReportFault("burnt"))
    assert points_of(yard, "ana") == [POINT]
    assert (await yard.ask("ana"))["point_id"] == SECOND


@with_station
async def test_any_point_prefers_a_point_that_works(yard):
    box = await yard.place.box()
    await box.shows("Unavailable", 1)
    await box.shows("Available", 2)
    assert [(await yard.ask(name))["point_id"] for name in ("ana", "bia")] == [SECOND, POINT]


@with_station
async def test_a_station_that_stays_unavailable_loses_its_reservation_ten_minutes_ahead(yard):
    box = await yard.place.box()
    await yard.ask("bia", **from_now(yard, 13))
    await box.shows("Unavailable", 1)
    await asyncio.sleep(170)
    assert points_of(yard, "bia") == [POINT]
    await asyncio.sleep(15)
    assert points_of(yard, "bia") == [SECOND]


@with_station
async def test_a_car_that_stays_plugged_in_sends_the_next_driver_to_another_point(yard):
    box = await yard.place.box()
    await yard.ask("bia", **from_now(yard, 20))
    await box.shows("Preparing")
    assert await box.begin() == "Accepted"
    await box.end(5_000)
    await box.shows("Finishing")
    await asyncio.sleep(19 * 60)
    assert points_of(yard, "bia") == [POINT]
    await asyncio.sleep(61)
    assert points_of(yard, "bia") == [SECOND]


@with_station
async def test_a_driver_who_has_plugged_in_keeps_the_point(yard):
    box = await yard.place.box()
    await yard.ask("bia", **from_now(yard, 1))
    await box.shows("Preparing")
    await asyncio.sleep(5 * 60)
    assert points_of(yard, "bia") == [POINT]


@in_yard
async def test_an_operator_relocates_only_to_a_free_point_of_the_node(yard):
    hers = await yard.reserve("ana", POINT)
    his = await yard.reserve("bia", SECOND)
    assert (await yard.send(POINT, Relocate(hers["id"], SECOND)))["problem"] == "window-taken"
    assert (await yard.send(POINT, Relocate(hers["id"], POINT)))["problem"] == "cannot-relocate"
    assert points_of(yard, "ana") == [POINT]
    await yard.cancel(his["id"])
    assert (await yard.send(POINT, Relocate(hers["id"], SECOND)))["reason"] == "relocated"
    assert points_of(yard, "ana") == [SECOND]


@in_yard
async def test_of_two_relocations_to_one_point_one_is_refused_and_both_drivers_keep_a_reservation(yard):
    held = {POINT: await yard.reserve("ana", POINT), SECOND: await yard.reserve("bia", SECOND)}
    moves = (yard.send(point, Relocate(reservation["id"], ELSEWHERE)) for point, reservation in held.items())
    first, second = await asyncio.gather(*moves)
    assert (first["reason"], second["problem"]) == ("relocated", "cannot-relocate")
    assert (points_of(yard, "ana"), points_of(yard, "bia")) == ([ELSEWHERE], [SECOND])


@in_yard
async def test_a_relocation_to_another_nodes_point_is_refused_with_that_cause(yard):
    hers = await yard.reserve("ana", POINT)
    refusal = await yard.send(POINT, Relocate(hers["id"], "other.p1"))
    assert (refusal["problem"], "another node's point" in refusal["detail"]) == ("cannot-relocate", True)


@in_yard
async def test_an_operator_relocates_to_a_point_outside_the_site(yard):
    hers = await yard.reserve("ana", POINT)
    assert (await yard.send(POINT, Relocate(hers["id"], ELSEWHERE)))["reason"] == "relocated"
    assert points_of(yard, "ana") == [ELSEWHERE]


@in_yard
async def test_an_operator_cancels_after_the_deadline_only_when_asking_to(yard):
    await yard.change(POINT, terms=(("cancel_until_s", 2 * 86_400),))
    held = await yard.reserve("ana", POINT)
    await asyncio.sleep(301)
    assert (await yard.send(POINT, Cancel(held["id"], by_operator=True)))["problem"] == "too-late-to-cancel"
    assert (await yard.send(POINT, Cancel(held["id"], by_operator=True, ignores_deadline=True)))["reason"] == "operator"
