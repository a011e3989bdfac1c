"""A node whose machine's clock leaps, in virtual time."""

import asyncio
from unittest.mock import patch

import pytest

from nodes.actors.point_actor import PointActor
from nodes.domain.billing.bill import BillCause
from nodes.domain.commands import (
    Cancel,
    ChangePoint,
    PlugIn,
    Reserve,
    ReserveAny,
    ReserveNow,
    StartReservation,
    Stop,
)
from nodes.errors import ClockInDoubt, StoreFailed
from nodes.features.timekeeping.queries import find_server_time
from nodes.requests.actions import ReadReservation
from nodes.requests.request import Request
from tests.nodes.features.billing.charges import bills, with_tariff
from tests.nodes.features.stations.virtual_site import POINT, SECOND, VERSIONS, charging, play
from tests.nodes.features.timekeeping.machine import (
    DAY_MS,
    HOUR_MS,
    MINUTE_MS,
    PLAIN,
    booked,
    by_the_minute,
    clock_alerts,
    leap_and_wait,
    misdated_alerts,
    price_minor,
    restart_with_leap,
    status_of,
)

pytestmark = pytest.mark.slow

LEAPS_MS = [2 * HOUR_MS, 30 * DAY_MS, 3_650 * DAY_MS, -2 * HOUR_MS, -365 * DAY_MS]


def test_a_driver_who_stays_away_pays_if_the_clock_is_right(tmp_path):
    async def story(place):
        reservation_id = await booked(place, HOUR_MS)
        await asyncio.sleep(3 * 3_600)
        assert (await status_of(place, reservation_id), await bills(place)) == (
            "NO_SHOW",
            [(BillCause.NO_SHOW, 0, 500)],
        )
        assert await clock_alerts(place) == []

    play(tmp_path, story)


@pytest.mark.parametrize("leap_ms", LEAPS_MS)
def test_a_running_node_follows_only_a_leap_forward_and_keeps_its_bookings_until_the_clock_returns(tmp_path, leap_ms):
    async def story(place):
        reservation_id = await booked(place, HOUR_MS)
        place.clock.jump(leap_ms)
        await asyncio.sleep(600)
        true_ms = place.clock.now_ms() - leap_ms
        assert place.node.clock.counted_ms() == pytest.approx(true_ms, abs=2)
        now_ms = max(true_ms, place.clock.now_ms())
        [alert] = await clock_alerts(place)
        assert "recarga alerts confirm-clock" in alert
        another = await place.ask(Reserve("bia", now_ms + DAY_MS, now_ms + DAY_MS + HOUR_MS))
        assert another["created_ms"] == pytest.approx(now_ms, abs=1_000)
        place.clock.jump(-leap_ms)
        await asyncio.sleep(60)
        assert (await status_of(place, reservation_id), await clock_alerts(place)) == ("RESERVED", [])
        await asyncio.sleep(3 * 3_600)
        assert await bills(place) == [
            (BillCause.NO_SHOW, 0, 500)
        ]  # the driver is excused no longer than the doubt lasts

    play(tmp_path, story)


@pytest.mark.parametrize("step_ms", [50 * MINUTE_MS, 30 * DAY_MS])
def test_no_fee_is_charged_for_a_window_that_a_step_has_skipped_or_that_passes_in_doubt(tmp_path, step_ms):
    async def story(place):
        reservation_id = await booked(place, 10 * MINUTE_MS)
        place.clock.jump(step_ms)
        await asyncio.sleep(23 * 3_600)
        assert await status_of(place, reservation_id) == "RESERVED"
        await asyncio.sleep(2 * 3_600)  # a day of steady time ends the doubt
        assert (await status_of(place, reservation_id), await bills(place)) == ("CANCELED", [])
        assert await clock_alerts(place) == []

    play(tmp_path, story)


@pytest.mark.parametrize("leap_ms", [2 * DAY_MS, 365 * DAY_MS, -2 * DAY_MS, -20_000 * DAY_MS])
def test_a_start_with_a_wrong_clock_changes_nothing(tmp_path, leap_ms):
    async def story(place):
        reservation_id = await booked(place)
        later = Reserve("bia", place.clock.now_ms() + 2 * DAY_MS, place.clock.now_ms() + 2 * DAY_MS + HOUR_MS)
        await restart_with_leap(place, leap_ms)
        await asyncio.sleep(7_200)
        assert (await status_of(place, reservation_id), len(await clock_alerts(place))) == ("RESERVED", 1)
        if leap_ms < 0:
            with pytest.raises(ClockInDoubt, match="--trust-clock"):
                await place.ask(later)
        else:
            assert "clock has leapt" in (await place.ask(later, status=422))["detail"]
        await restart_with_leap(place, -leap_ms)
        await (await place.box()).shows("Available")
        await place.ask(later)
        assert (await status_of(place, reservation_id), await clock_alerts(place)) == ("RESERVED", [])

    play(tmp_path, story)


def test_a_clock_that_is_set_after_the_start_ends_the_doubt(tmp_path):
    """A machine without a clock battery starts in 1970, and gets the time from the network five hours after its stop."""

    async def story(place):
        await booked(place)
        await restart_with_leap(place, -20_000 * DAY_MS)
        place.clock.jump(20_000 * DAY_MS + 5 * HOUR_MS)
        place.node.timekeeping.refuse_unknown_time(None, None)
        assert place.node.clock.now_ms() == place.clock.now_ms()
        assert await clock_alerts(place) == []

    play(tmp_path, story)


@pytest.mark.parametrize(
    ("has_booking", "off_days", "is_doubted"), [(True, 0.9, False), (False, 27, False), (False, 29, True)]
)
def test_how_long_a_node_may_be_off_depends_on_its_bookings(tmp_path, caplog, has_booking, off_days, is_doubted):
    async def story(place):
        if has_booking:
            await booked(place, 20 * DAY_MS)
        await asyncio.sleep(3 * 86_400)  # a node that is only idle isn't off
        await restart_with_leap(place, off_days * DAY_MS)
        assert place.node.clock.is_in_doubt() == is_doubted
        await asyncio.sleep(10)
        assert place.node.clock.is_in_doubt() == is_doubted
        assert caplog.text.count("clock has leapt from") == is_doubted

    play(tmp_path, story)


def test_a_confirmation_after_a_long_time_off_ends_old_bookings_without_fees(tmp_path):
    async def story(place):
        reservation_id = await booked(place)
        await restart_with_leap(place, 7 * DAY_MS)
        await (await place.box()).shows("Available")
        await place.node.timekeeping.confirm()
        await asyncio.sleep(1)
        assert (await status_of(place, reservation_id), await bills(place)) == ("CANCELED", [])
        await place.restart()
        assert await clock_alerts(place) == []

    play(tmp_path, story)


def test_a_machine_that_wakes_after_a_week_is_believed_at_once(tmp_path):
    async def story(place):
        slept_s = [0.0]
        place.clock.slept_s = lambda: slept_s[0]
        await place.restart()
        reservation_id = await booked(place)
        slept_s[0] = 7 * 86_400
        place.clock.jump(7 * DAY_MS)
        assert place.node.clock.now_ms() == place.clock.now_ms()
        assert await clock_alerts(place) == []
        assert (await status_of(place, reservation_id), await bills(place)) == ("CANCELED", [])

    play(tmp_path, story)


def test_a_confirmation_brings_points_back_from_the_future_with_their_charges(tmp_path):
    async def story(place):
        box = await place.box()
        await box.shows("Available")
        await box.shows("Preparing", 2)
        await leap_and_wait(place, 365 * DAY_MS)
        await place.node.timekeeping.confirm()  # the operator's mistake
        await place.ask(ChangePoint(name="Centro 1"))
        session = await place.ask(PlugIn("bia"), SECOND)
        place.clock.jump(-365 * DAY_MS)
        tomorrow = Reserve("ana", place.clock.now_ms() + DAY_MS, place.clock.now_ms() + DAY_MS + HOUR_MS)
        await place.node.timekeeping.confirm()
        await place.ask(tomorrow)
        await place.ask(tomorrow, SECOND)
        stopped = await place.ask(Stop(session["id"]), SECOND)
        assert stopped["reason"] == "driver"
        assert stopped["started_ms"] == pytest.approx(place.clock.now_ms(), abs=5_000)
        await place.restart()
        assert await clock_alerts(place) == []
        assert (await place.point(SECOND))["updated_ms"] <= place.clock.now_ms()

    play(tmp_path, story)


def test_a_confirmation_is_answered_only_when_it_is_on_disk(tmp_path):
    async def story(place):
        place.clock.jump(30 * DAY_MS)
        place.node.clock.believe("the test says so")
        with place.stalled_disk():
            await asyncio.sleep(0)
            confirming = asyncio.ensure_future(place.node.timekeeping.confirm())
            await asyncio.sleep(1)
            assert not confirming.done()
        await confirming

    play(tmp_path, story)


def test_a_confirmation_fails_if_the_store_fails_before_the_points_have_the_time(tmp_path):
    async def story(place):
        place.node.store.disconnect()
        with pytest.raises(StoreFailed):
            await place.ask(ChangePoint(name="Centro 1"))
        place.clock.jump(30 * DAY_MS)
        with patch.object(PointActor, "wake"), pytest.raises(StoreFailed):
            async with asyncio.timeout(5):
                await place.node.timekeeping.confirm()

    play(tmp_path, story)


def test_a_laboratorys_clock_may_leap(tmp_path):
    async def story(place):
        await booked(place)
        place.clock.runs_in_process_time = False
        await restart_with_leap(place, 30 * DAY_MS)
        place.clock.jump(30 * DAY_MS)
        assert place.node.clock.now_ms() == place.clock.now_ms()
        assert not place.node.clock.is_in_doubt()

    play(tmp_path, story)


def test_a_booking_that_displaces_a_held_one_is_answered_with_its_own_version(tmp_path):
    async def story(place):
        reservation_id = await booked(place, 2 * HOUR_MS)
        place.clock.jump(2 * HOUR_MS + 30 * MINUTE_MS)
        await asyncio.sleep(90)
        point = place.node.actor.point(POINT)
        next_version = (point.epoch, point.seq + 1)
        response = await place.node.handle(Request(POINT, ReserveNow("bia", 600)))
        assert (response.version, await status_of(place, reservation_id)) == (next_version, "CANCELED")

    play(tmp_path, story)


def test_an_overdue_reservation_blocks_nobody_and_ends_free_only_when_its_time_is_taken(tmp_path):
    async def story(place):
        reservation_id = await booked(place, 2 * HOUR_MS)
        await place.ask(ChangePoint(terms=(("max_reservations", 1),)))
        place.clock.jump(2 * HOUR_MS + 30 * MINUTE_MS)
        await asyncio.sleep(90)
        assert (await place.point(POINT))["status"] == "AVAILABLE"
        assert "clock" in (await place.ask(StartReservation(reservation_id), status=422))["detail"]
        tomorrow_ms = place.clock.now_ms() + DAY_MS
        await place.ask(Reserve("ana", tomorrow_ms, tomorrow_ms + HOUR_MS))
        assert await status_of(place, reservation_id) == "RESERVED"
        await place.ask(ReserveNow("bia", 600))
        await place.restart()
        assert (await status_of(place, reservation_id), await bills(place)) == ("CANCELED", [])

    play(tmp_path, story)


def test_a_held_reservation_whose_window_has_begun_can_be_started_or_cancelled_free(tmp_path):
    async def story(place):
        await with_tariff(place, energy=0.4, reservation={"fee": 1, "per_min": 1})
        box = await place.box()
        await box.shows("Available")
        start_ms = place.clock.now_ms() + 14 * HOUR_MS
        hers = await place.ask(Reserve("ana", start_ms, start_ms + HOUR_MS))
        his = await place.ask(Reserve("rui", start_ms, start_ms + HOUR_MS), SECOND)
        await leap_and_wait(place, 14 * HOUR_MS + 5 * MINUTE_MS)
        await place.ask(Cancel(his["id"]), SECOND)
        await place.ask(StartReservation(hers["id"]))
        assert await bills(place) == []

    play(tmp_path, story)


@pytest.mark.parametrize(("returns_at_start", "wrong_s"), [(False, 0), (True, 0), (False, 1_800)])
@pytest.mark.parametrize("is_named", [False, True])
@pytest.mark.parametrize("may_wait", [False, True])
def test_a_named_window_outlasts_a_wrong_clock_that_took_it_for_the_present(
    tmp_path, may_wait, is_named, returns_at_start, wrong_s
):
    async def story(place):
        await by_the_minute(place)
        start_ms = place.clock.now_ms() + 2 * HOUR_MS
        await leap_and_wait(place, 2 * HOUR_MS + 30_000)
        window = {"start_ms": start_ms, "end_ms": start_ms + HOUR_MS} if is_named else {"duration_s": 3_600}
        plain = Reserve if is_named else ReserveNow
        wish = ReserveAny("ana", point_id=PLAIN, wait=True, **window) if may_wait else plain("ana", **window)
        reservation = await place.ask(wish, PLAIN)
        await asyncio.sleep(wrong_s)
        if returns_at_start:
            await restart_with_leap(place, -2 * HOUR_MS - 30_000)
        else:
            place.clock.jump(-2 * HOUR_MS - 30_000)
        await asyncio.sleep(90)
        assert await status_of(place, reservation["id"], PLAIN) == ("RESERVED" if is_named else "CANCELED")

    play(tmp_path, story)


@pytest.mark.parametrize("step_ms", [10_000, 4 * MINUTE_MS, 9 * HOUR_MS])
def test_a_step_forward_costs_nothing_even_if_it_is_confirmed(tmp_path, step_ms):
    async def story(place):
        await by_the_minute(place)
        session = await place.ask(PlugIn("bia"), PLAIN)
        await asyncio.sleep(300)
        place.clock.jump(step_ms)
        await place.node.timekeeping.confirm()
        await asyncio.sleep(300)
        await place.ask(Stop(session["id"], 1_000), PLAIN)
        assert await bills(place) == [(BillCause.SESSION, 1_000, price_minor(10, 1_000))]

    play(tmp_path, story)


def test_ten_skipped_years_have_only_the_periods_of_one_week(tmp_path):
    async def story(place):
        await place.ask(ChangePoint(time_zone="UTC"))
        await with_tariff(place, energy=0.5, per_min=0.1, times=[{"from": "22:00", "until": "06:00", "energy": 0.2}])
        box, _ = await charging(place, VERSIONS[0])
        place.clock.jump(3_650 * DAY_MS)
        await asyncio.sleep(600)
        await box.end(7_000)
        [(periods, billed_minor)] = await bills(place, "periods", "incl_minor")
        shown = [(period.state, period.is_skipped) for period in periods]
        assert shown == [("charging", None), *[("paused", True)] * (2 * 7 + 1), ("charging", None)]
        assert billed_minor == 6 * 50 + 30 * 10

    play(tmp_path, story)


@pytest.mark.parametrize("returns_at_start", [False, True])
def test_a_clock_that_returns_brings_the_points_back_and_names_its_bills(tmp_path, returns_at_start):
    async def story(place):
        await (await place.box()).shows("Preparing", 2)
        for leap_ms in (0, 30 * DAY_MS):
            await leap_and_wait(place, leap_ms)
            session = await place.ask(PlugIn("bia"), SECOND)
            await asyncio.sleep(60)
            await place.ask(Stop(session["id"], 100), SECOND)
        for_now = await place.ask(ReserveNow("ana", 600), SECOND)
        assert await misdated_alerts(place) == []
        if returns_at_start:
            await restart_with_leap(place, -30 * DAY_MS)
        else:
            place.clock.jump(-30 * DAY_MS)
        await asyncio.sleep(90)
        assert (await place.point(SECOND))["updated_ms"] <= place.clock.now_ms()
        assert (await place.ask(ReadReservation(for_now["id"]), SECOND))["status"] == "CANCELED"
        [alert] = await misdated_alerts(place)
        assert "the bill server1.b2." in alert

    play(tmp_path, story)


@pytest.mark.parametrize("is_right", [False, True])
def test_a_waiting_entry_expires_only_when_the_leap_is_right(tmp_path, is_right):
    async def story(place):
        wish = ReserveAny("ana", point_id=POINT, duration_s=600)
        await place.ask(ChangePoint(maintenance=True))
        entry = place.node.waiting.add(wish, place.clock.now_ms() + HOUR_MS)
        line = place.node.actor.context.line
        place.clock.jump(2 * DAY_MS)
        await asyncio.sleep(90)
        assert (entry.id in line.entries, line.of_driver("ana")) == (True, [])
        if is_right:
            await place.node.timekeeping.confirm()
        else:
            place.clock.jump(-2 * DAY_MS)
        await asyncio.sleep(90)
        assert (entry.id in line.entries, len(line.of_driver("ana"))) == (not is_right, not is_right)

    play(tmp_path, story)


def test_a_doubt_outlasts_a_restart_right_after_the_leap(tmp_path):
    async def story(place):
        await asyncio.sleep(901)
        place.clock.jump(2 * HOUR_MS)
        await place.point()
        await place.restart()
        assert len(await clock_alerts(place)) == 1

    play(tmp_path, story)


def test_sqlite_has_no_time_to_compare_with(tmp_path):
    async def story(place):
        assert await place.node.store.read(find_server_time) is None

    play(tmp_path, story)


@pytest.mark.parametrize("version", VERSIONS)
def test_a_late_end_from_a_station_whose_clock_is_ahead_adds_no_time_offline(tmp_path, version):
    async def story(place):
        await by_the_minute(place)
        box = await place.box(version)
        await box.begin(ago_s=-7_200)
        await asyncio.sleep(1_200)
        await box.meter(5_000, ago_s=-7_200)
        box.disconnect()
        await asyncio.sleep(3_000)
        box.connect()
        await box.end(5_000, ago_s=3_000 - 7_200)
        assert await bills(place, "incl_minor") == [(price_minor(20, 4_000),)]

    play(tmp_path, story)


@pytest.mark.parametrize("is_restarted", [False, True])
@pytest.mark.parametrize("is_confirmed_by_start", [False, True])
def test_a_key_from_the_time_of_a_doubt_lasts_a_day_after_the_leap_is_confirmed(
    tmp_path, is_restarted, is_confirmed_by_start
):
    async def story(place):
        place.clock.jump(30 * DAY_MS)
        await asyncio.sleep(60)
        start_ms = place.node.clock.now_ms() + 2 * DAY_MS
        request = Request(POINT, Reserve("ana", start_ms, start_ms + HOUR_MS), "once")
        first = await place.node.handle(request)
        if is_confirmed_by_start:
            await place.node.stop()
            await place.start(trusts_clock=True)
        else:
            await place.node.timekeeping.confirm()
        await place.node.handle(Request(SECOND, request.action, "another"))  # each write removes expired responses
        if is_restarted:
            await restart_with_leap(place, 0)
        await asyncio.sleep(23 * 3_600)
        assert (first.status, (await place.node.handle(request)).body) == (201, first.body)
        await asyncio.sleep(2 * 3_600)
        assert (await place.node.handle(request)).status == 409

    play(tmp_path, story)


def test_a_key_from_the_time_of_a_doubt_outlasts_a_second_doubt(tmp_path):
    async def story(place):
        place.clock.jump(30 * DAY_MS)
        await asyncio.sleep(60)
        start_ms = place.node.clock.now_ms() + 2 * DAY_MS
        request = Request(POINT, Reserve("ana", start_ms, start_ms + HOUR_MS), "once")
        first = await place.node.handle(request)
        await place.node.timekeeping.confirm()
        await asyncio.sleep(900)
        place.clock.jump(HOUR_MS // 10)
        await asyncio.sleep(60)
        await place.node.timekeeping.confirm()
        assert (first.status, (await place.node.handle(request)).body) == (201, first.body)

    play(tmp_path, story)
