"""A site's rules hold after faults, repairs and moves to another point."""

import asyncio

from nodes.domain.commands import ClearFault, MoveReservation, Relocate, ReportFault, StartReservation, Stop
from nodes.domain.mail import MailKind, mails_of
from nodes.requests.request import Request
from tests.nodes.features.stations.virtual_site import ELSEWHERE, POINT, SECOND
from tests.nodes.features.waiting.yard import DAY, HOUR, hours, in_yard, with_station


def points_of(yard, driver_id):
    return [held.point_id for held in yard.node.actor.reservations_of(driver_id)]


async def displaced(yard):
    return [alert["subject"] for alert in await yard.node.alerts.read() if alert["kind"] == "driver_displaced"]


async def hemmed_in(yard):
    """Return ana's reservation for any point, which ends when bia's begins, and the move that lengthens it."""
    hers = await yard.ask("ana")
    await yard.reserve("bia", POINT, start_ms=DAY["end_ms"], end_ms=DAY["end_ms"] + HOUR)
    return hers, MoveReservation(hers["id"], end_ms=DAY["end_ms"] + HOUR)


@in_yard
async def test_a_repair_gives_the_second_bay_to_the_line_also_after_a_restart(yard):
    yard.define(POINT, SECOND, max_parallel_reservations=1)
    first = await yard.reserve("ana", POINT)
    await yard.change(POINT, maintenance=True)
    assert await displaced(yard) == [POINT]
    await yard.ask("ana")
    assert await displaced(yard) == []
    await yard.wait("bia")
    await yard.place.restart()
    await yard.change(POINT, maintenance=False)
    assert (points_of(yard, "ana"), points_of(yard, "bia")) == ([SECOND], [POINT])
    assert (await yard.reservation(first["id"]))["reason"] == "over-limit"


@in_yard
async def test_a_repair_cancels_only_the_days_beyond_the_weekly_limit(yard):
    yard.define(POINT, SECOND, max_days_per_week=2)
    for window in (hours(0, 1), hours(24, 25), hours(26, 27)):
        await yard.reserve("ana", POINT, **window)
    await yard.send(POINT, ReportFault("burnt"))
    assert (await yard.reserve("ana", SECOND, **hours(48, 49)))["code"] == 201
    await yard.send(POINT, ClearFault())
    starts_ms = [held.start_ms for held in yard.node.actor.reservations_of("ana")]
    assert starts_ms == [hours(0, 1)["start_ms"], hours(48, 49)["start_ms"]]


@in_yard
async def test_a_repair_spares_what_was_reserved_before_the_limit(yard):
    await yard.reserve("ana", POINT)
    await yard.reserve("ana", SECOND)
    yard.define(POINT, SECOND, max_parallel_reservations=1)
    await yard.send(POINT, ReportFault("burnt"))
    await yard.send(POINT, ClearFault())
    assert points_of(yard, "ana") == [POINT, SECOND]


@in_yard
async def test_a_fault_during_a_charge_gives_the_rest_of_the_window_another_point(yard):
    hers = await yard.ask("ana", duration_s=8 * 3_600)
    await yard.send(POINT, StartReservation(hers["id"]))
    await asyncio.sleep(3_600)
    await yard.send(POINT, ReportFault("burnt"))
    (new,) = yard.node.actor.reservations_of("ana")
    assert (new.point_id, new.end_ms, new.replaces) == (SECOND, hers["end_ms"], hers["id"])


@in_yard
async def test_a_fault_after_the_drivers_own_stop_books_nothing(yard):
    hers = await yard.ask("ana", duration_s=8 * 3_600)
    session = await yard.send(POINT, StartReservation(hers["id"]))
    await yard.send(POINT, Stop(session["id"]))
    await yard.send(POINT, ReportFault("burnt"))
    assert points_of(yard, "ana") == []


@with_station
async def test_a_box_that_fails_as_its_charge_stops_is_given_to_nobody(yard):
    box = await yard.place.box()
    await yard.ask("ana", duration_s=8 * 3_600)
    await yard.ask("holder", duration_s=8 * 3_600)
    await box.begin()
    late = await yard.wait("late", duration_s=3_600)
    await box.shows("Faulted")
    await asyncio.sleep(5)
    await box.end(1_010)
    assert await yard.statuses(late) == ["WAITING"]
    assert (await yard.entry(late))["position"] == 2
    assert await displaced(yard) == [POINT]


@in_yard
async def test_a_longer_stay_gets_a_free_point_once_and_keeps_its_fees(yard):
    yard.define(POINT, SECOND, max_parallel_reservations=1)
    hers, longer = await hemmed_in(yard)
    await asyncio.sleep(600)
    moved = await yard.send(POINT, longer, "key")
    assert (moved["code"], moved["replaces"], moved["end_ms"]) == (200, hers["id"], longer.end_ms)
    assert (moved.get("entry_id"), moved["created_ms"]) == (None, hers["created_ms"])
    assert await yard.send(POINT, longer, "key") == moved
    assert points_of(yard, "ana") == [SECOND]


@in_yard
async def test_of_two_moves_for_the_last_point_the_loser_keeps_the_reservation(yard):
    hers, longer = await hemmed_in(yard)
    _, refused = await asyncio.gather(yard.reserve("quick", SECOND), yard.send(POINT, longer, "key"))
    assert refused["problem"] == "window-taken"
    assert refused["taken_start_ms"] == DAY["end_ms"]
    assert (await yard.reservation(hers["id"]))["status"] == "RESERVED"


@in_yard
async def test_a_restart_completes_a_move_between_its_steps(yard):
    _, longer = await hemmed_in(yard)
    yard.node.actor.booked.add(lambda *_: setattr(yard.node.actor.actors[POINT].duties, "successors", ()))
    await yard.send(POINT, longer)
    assert points_of(yard, "ana") == [POINT, SECOND]
    await yard.place.restart()
    await asyncio.sleep(1)
    assert points_of(yard, "ana") == [SECOND]


@in_yard
async def test_the_limit_holds_when_the_replacement_fails_too(yard):
    yard.define(POINT, SECOND, max_parallel_reservations=1)
    await yard.reserve("ana", POINT)
    await yard.reserve("bia", POINT, **hours(24, 25))
    await yard.send(POINT, ReportFault("burnt"))
    await yard.reserve("ana", SECOND)
    await yard.ask("bia", **hours(24, 25))
    await yard.send(SECOND, ReportFault("burnt"))
    await yard.send(POINT, ClearFault())
    await yard.send(SECOND, ClearFault())
    assert points_of(yard, "ana") == points_of(yard, "bia") == [POINT]


@in_yard
async def test_a_move_needs_no_key_and_stays_at_its_point_with_if_match_or_without_a_site(yard):
    _, longer = await hemmed_in(yard)
    ask = yard.node.dispatcher.ask
    assert (await ask(Request(POINT, longer, if_match=yard.node.actor.actors[POINT].version))).status == 409
    assert (await ask(Request(POINT, longer, if_match=yard.node.actor.actors[SECOND].version))).status == 412
    assert (await ask(Request(POINT, longer))).json()["point_id"] == SECOND
    alone = await yard.reserve("caio", ELSEWHERE)
    assert (await yard.send(ELSEWHERE, MoveReservation(alone["id"], end_ms=longer.end_ms)))["id"] == alone["id"]


@in_yard
async def test_a_point_without_a_site_books_an_entry_when_its_horizon_reaches_the_window(yard):
    taken = await yard.reserve("ana", ELSEWHERE)
    await yard.wait("bia", point_id=ELSEWHERE)
    await yard.change(ELSEWHERE, terms=(("horizon_s", 3_600),))
    await yard.cancel(taken["id"])
    assert points_of(yard, "bia") == []
    await asyncio.sleep((DAY["start_ms"] - yard.node.clock.now_ms()) / 1000 - 60)
    assert points_of(yard, "bia") == [ELSEWHERE]


@in_yard
async def test_the_line_books_no_second_day_after_a_repair(yard):
    yard.define(POINT, SECOND, max_days_per_week=1)
    first = await yard.reserve("ana", POINT)
    await yard.reserve("bia", SECOND, **hours(24, 25))
    await yard.change(POINT, maintenance=True)
    entry = await yard.wait("ana", **hours(24, 25))
    await yard.change(POINT, maintenance=False)
    assert await yard.statuses(entry) == ["WAITING"]
    await yard.cancel(first["id"])
    await asyncio.sleep(5)
    assert await yard.statuses(entry) == ["BOOKED"]


@in_yard
async def test_only_a_stranded_reservation_is_not_relocated_beyond_the_limits(yard):
    first = await yard.reserve("ana", POINT, **hours(0, 1))
    second = await yard.reserve("ana", POINT, **hours(24, 25))
    yard.define(POINT, SECOND, max_days_per_week=1)
    assert (await yard.send(POINT, Relocate(first["id"], SECOND)))["code"] == 200
    await yard.change(POINT, maintenance=True)
    assert (await yard.send(POINT, Relocate(second["id"], SECOND)))["code"] == 409


@in_yard
async def test_a_driver_is_warned_of_a_broken_point_that_has_left_its_site(yard):
    await yard.ask("ana")
    yard.define(SECOND)
    await yard.change(POINT, maintenance=True)
    assert MailKind.POINT_DOWN in {mail.kind for mail in mails_of(yard.node.actor.point(POINT), DAY["start_ms"])}


@in_yard
async def test_a_repair_under_a_wrong_clock_keeps_the_limit_for_the_clocks_return(yard):
    yard.define(POINT, SECOND, max_days_per_week=1)
    await yard.reserve("ana", POINT, **hours(24, 25))
    await yard.change(POINT, maintenance=True)
    await yard.reserve("ana", SECOND, **hours(48, 49))
    yard.place.clock.jump(720 * HOUR)
    await asyncio.sleep(20)
    await yard.change(POINT, maintenance=False)
    yard.place.clock.jump(-720 * HOUR)
    await asyncio.sleep(20)
    assert points_of(yard, "ana") == [SECOND]
    await yard.reserve("bia", POINT, **hours(24, 25))
