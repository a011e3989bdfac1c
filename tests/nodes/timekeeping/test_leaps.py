"""A node whose machine's clock leaps, in virtual time."""

import asyncio

import pytest

from nodes.domain.billing.bill import BillCause
from nodes.domain.commands import (
    Cancel,
    ChangePoint,
    CreatePoint,
    Meter,
    PlugIn,
    Reserve,
    ReserveAny,
    ReserveNow,
    StartReservation,
    Stop,
)
from nodes.errors import ClockInDoubt
from nodes.requests.request import ReadReservation
from tests.nodes.billing.charges import bills, with_tariff
from tests.nodes.stations.idle_cars import assign_tariff
from tests.nodes.stations.virtual_site import POINT, SECOND, VERSIONS, charging, play

MINUTE_MS = 60_000
HOUR_MS = 60 * MINUTE_MS
DAY_MS = 24 * HOUR_MS
PLAIN = "server1.plain"
"""A point without a station."""
LEAPS_MS = [2 * HOUR_MS, 30 * DAY_MS, 3_650 * DAY_MS, -2 * HOUR_MS, -365 * DAY_MS]


async def booked(place, in_ms=DAY_MS, point_id=POINT):
    """Return the id of a reservation whose no-show costs 5.00."""
    await with_tariff(place, energy=0.4, reservation={"no_show_fee": 5})
    await (await place.box()).shows("Available")
    start_ms = place.node.clock.now_ms() + in_ms
    return (await place.ask(Reserve("ana", start_ms, start_ms + HOUR_MS), point_id))["id"]


async def status_of(place, reservation_id):
    return (await place.ask(ReadReservation(reservation_id)))["status"]


async def clock_alerts(place):
    return [alert["text"] for alert in await place.node.alerts.read() if alert["kind"] == "clock_in_doubt"]


async def restart_with_leap(place, by_ms):
    await place.node.stop()
    place.clock.jump(by_ms)
    await place.start()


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


@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.parametrize("leap_ms", [10 * MINUTE_MS, 30 * DAY_MS, -365 * DAY_MS])
def test_a_running_charge_is_billed_as_without_the_leap(tmp_path, version, leap_ms):
    async def story(place):
        await assign_tariff(place.node)
        box, session_id = await charging(place, version)
        place.clock.jump(leap_ms)
        await asyncio.sleep(1_200)
        await box.meter(9_000, ago_s=leap_ms / 1000)  # the station's own clock is right
        await box.end(9_000, ago_s=leap_ms / 1000)
        await box.shows("Available")
        await asyncio.sleep(120)
        session = await place.session(session_id)
        assert session["ended_ms"] - session["started_ms"] == pytest.approx(2_400_000, abs=5_000)
        assert await bills(place) == [(BillCause.SESSION, 8_000, 400)]

    play(tmp_path, story)


def test_a_charge_goes_on_at_once_when_the_slow_clock_of_a_start_is_corrected(tmp_path):
    async def story(place):
        await (await place.box()).shows("Available")
        await place.ask(CreatePoint(place.node.actor.point(POINT).spec), PLAIN)
        session = await place.ask(PlugIn("bia"), PLAIN)
        await restart_with_leap(place, -50 * MINUTE_MS)
        place.clock.jump(50 * MINUTE_MS)
        await asyncio.sleep(300)
        stopped = await place.ask(Stop(session["id"], 500), PLAIN)
        assert 240_000 < stopped["ended_ms"] - stopped["started_ms"] <= 300_000  # from the moment the node notices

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
        assert await place.node.timekeeping.confirm() == []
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


def test_a_confirmation_brings_points_back_from_the_future_when_their_charges_end(tmp_path):
    async def story(place):
        box = await place.box()
        await box.shows("Available")
        await box.shows("Preparing", 2)
        place.clock.jump(365 * DAY_MS)
        await place.node.timekeeping.confirm()  # the operator's mistake
        await place.ask(ChangePoint(name="Centro 1"))
        session = await place.ask(PlugIn("bia"), SECOND)
        place.clock.jump(-365 * DAY_MS)
        tomorrow = Reserve("ana", place.clock.now_ms() + DAY_MS, place.clock.now_ms() + DAY_MS + HOUR_MS)
        assert await place.node.timekeeping.confirm() == [SECOND]
        await place.ask(tomorrow)
        await place.ask(tomorrow, SECOND, status=422)
        [alert] = await clock_alerts(place)
        assert f"the point {SECOND} is at 2027-05-04" in alert
        await place.ask(Stop(session["id"]), SECOND)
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


def test_a_laboratorys_clock_may_leap(tmp_path):
    async def story(place):
        await booked(place)
        place.clock.runs_in_process_time = False
        await restart_with_leap(place, 30 * DAY_MS)
        place.clock.jump(30 * DAY_MS)
        assert place.node.clock.now_ms() == place.clock.now_ms()
        assert not place.node.clock.is_in_doubt()

    play(tmp_path, story)


async def misdated_alerts(place):
    return [alert["text"] for alert in await place.node.alerts.read() if alert["kind"] == "bills_misdated"]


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
        place.clock.jump(14 * HOUR_MS + 5 * MINUTE_MS)
        await place.ask(Cancel(his["id"]), SECOND)
        await place.ask(StartReservation(hers["id"]))
        assert await bills(place) == []

    play(tmp_path, story)


@pytest.mark.parametrize("leap_ms", [2 * HOUR_MS, 365 * DAY_MS])
@pytest.mark.parametrize("ending", ["confirmed", "returned", "open"])
@pytest.mark.parametrize("begins_in_doubt", [False, True])
def test_a_charge_keeps_its_time_across_leaps_and_restarts(tmp_path, leap_ms, ending, begins_in_doubt):
    async def story(place):
        await with_tariff(place, energy=0, per_min=1)
        await place.ask(CreatePoint(place.node.actor.point(POINT).spec), PLAIN)
        place.clock.jump(leap_ms if begins_in_doubt else 0)
        session = await place.ask(PlugIn("bia"), PLAIN)
        await asyncio.sleep(60)
        await place.ask(Meter(session["id"], 100), PLAIN)
        place.clock.jump(0 if begins_in_doubt else leap_ms)
        await asyncio.sleep(120)
        await place.restart()
        if ending == "confirmed":
            await place.node.timekeeping.confirm()
        place.clock.jump(-leap_ms if ending == "returned" else 0)
        await asyncio.sleep(120)
        await place.restart()
        stopped = await place.ask(Stop(session["id"], 500), PLAIN)
        assert (stopped["reason"], stopped["energy_wh"]) == ("driver", 500)
        assert stopped["ended_ms"] - stopped["started_ms"] == pytest.approx(300_000, abs=10_000)
        booking = await place.ask(ReserveNow("ana", 600), PLAIN)
        assert booking["start_ms"] == pytest.approx(place.clock.now_ms(), abs=1_000)
        assert len(await misdated_alerts(place)) == (ending == "returned" and begins_in_doubt)

    play(tmp_path, story)


@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.parametrize(
    ("ago_h", "energy_wh", "least_h", "most_h"),
    [(0, 4_100, 0, 0.4), (52, 150_000, 10, 10.4), (0, 150_000, 5, 15)],
    ids=["only-the-told-time", "a-time-in-the-gap", "energy-that-needs-time"],
)
def test_skipped_time_is_billed_only_as_far_as_the_station_proves_it(
    tmp_path, version, ago_h, energy_wh, least_h, most_h
):
    async def story(place):
        await assign_tariff(place.node)
        box, session_id = await charging(place, version)
        register_wh = (await place.session(session_id))["meter_start_wh"] + energy_wh
        if energy_wh < 5_000:
            register_wh = (await place.session(session_id))["meter_stop_wh"] + 5
        place.clock.jump(62 * HOUR_MS)
        await box.end(register_wh, ago_s=ago_h * 3_600)
        await box.shows("Available")
        await asyncio.sleep(120)
        session = await place.session(session_id)
        assert session["meter_start_wh"] + session["energy_wh"] == register_wh
        assert least_h <= (session["metered_ms"] - session["started_ms"]) / HOUR_MS <= most_h

    play(tmp_path, story)


@pytest.mark.parametrize("returns_at_start", [False, True])
def test_a_clock_that_returns_brings_the_points_back_and_names_its_bills(tmp_path, returns_at_start):
    async def story(place):
        await (await place.box()).shows("Preparing", 2)
        for leap_ms in (0, 30 * DAY_MS):
            place.clock.jump(leap_ms)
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
        line = place.node.actor.line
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
