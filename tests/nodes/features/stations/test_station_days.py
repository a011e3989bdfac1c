"""Days at stations, mostly with wrong clocks, each with its right bills and its present outcome.

No change may make a row worse. A row that gets better must be updated, so that it stays better.
``DAY_SEEDS=N`` draws more days.
"""

import os

import pytest

from nodes.features.stations.ocpp.schemas import Version
from tests.nodes.features.stations.station_days import LIMIT, NAMED, OUTCOMES, RIGHT, Day, drawn_day, played

pytestmark = pytest.mark.slow

MEASURED = "12:30 charge 30"
"""A charge whose card is shown to the node, which so learns the clock's error."""
REBOOT = "down, +2 up booting"
OFFLINE_AT_PEAK = "16:10 down, 16:30 charge 30"
CUT_AT_START = f"{MEASURED}, 14:28 down, +2 start, draw 10, up queue-first, draw 50, stop"
HALF_CHARGED = f"{MEASURED}, 14:00 start, draw 30"
YEAR_2000_H = -26 * 8_766

DAYS = {
    "a cached card soon after a boot": (Day(f"{MEASURED}, 16:20 {REBOOT}, +3 charge 30 cached", 2), [120, 480], RIGHT),
    "a tap soon after a boot, undated statuses": (
        Day(f"{MEASURED}, 16:20 {REBOOT}, +3 charge 30", -5, "undated"), [120, 480], RIGHT
    ),
    "a backlog before the statuses": (Day(f"{MEASURED}, {OFFLINE_AT_PEAK}, +20 up queue-first", -5), [120, 480], RIGHT),
    "a backlog without statuses": (
        Day(f"{MEASURED}, 14:10 down, 14:30 charge 30, 18:00 up no-status", 2), [120, 120], RIGHT
    ),
    "a slow clock's link is cut at a start": (Day(CUT_AT_START, -5, tariff="minutes"), [270, 540], RIGHT),
    "a fast clock's link is cut at a start": (Day(CUT_AT_START, 2, tariff="minutes"), [270, 540], RIGHT),
    "the second connector starts in an outage": (
        Day(f"{MEASURED}, 14:00 start, draw 20, down, draw 10, start 2, draw 10, up, draw 20, stop, stop 2", -3, "undated", "minutes"),
        [270, 540, 270], RIGHT,
    ),
    "a right clock repeats a status's old time": (
        Day(f"{OFFLINE_AT_PEAK}, 21:30 up later, +1 deliver", 0, "sticky"), [480], RIGHT
    ),
    "a slow clock repeats a status's old time": (Day(f"{MEASURED}, {OFFLINE_AT_PEAK}, +20 up", -5, "sticky"), [120, 480], RIGHT),
    "a clock without a battery charges in 2000": (
        Day(f"19:00 down, clock {YEAR_2000_H}, 19:30 charge 30, 21:40 up booting setting-clock"), [480], NAMED
    ),
    "a backlog comes 20 minutes late, with its card's next tap": (
        Day("13:00 down, 13:30 charge 30, 16:10 up later, +21 charge 30"), [120, 480], LIMIT
    ),
    "a tap overtakes its card's backlog": (Day("13:00 down, 13:30 charge 30, 16:30 up later, +1 charge 30"), [120, 480], RIGHT),
    "a clock is corrected without a boot": (
        Day(f"{MEASURED}, 13:30 clock 0, 14:30 down, 15:10 charge 30, 18:00 up", -1), [120, 120], RIGHT
    ),
    "summer time ends in a charge": (Day(f"{HALF_CHARGED}, clock 1, draw 30, stop", 2, tariff="minutes"), [270, 540], RIGHT),
    "a stop after a power cut has the new time": (
        Day(f"{HALF_CHARGED}, down, up booting setting-clock, stop", -3, tariff="minutes"), [270, 270], RIGHT
    ),
    "a stop after a power cut has the old time": (
        Day(f"{HALF_CHARGED}, down, stop, +40 up booting setting-clock", -3, tariff="minutes"), [270, 270], RIGHT
    ),
    "a backlog before the statuses, in OCPP 2.0.1": (
        Day(f"{MEASURED}, {OFFLINE_AT_PEAK}, +20 up queue-first", -4, version=Version.V2_0_1), [120, 480], RIGHT
    ),
    "the link flaps during a backlog": (
        Day("13:00 down, 13:30 charge 30, 17:00 charge 30, 21:30" + ", up later, deliver 3, down, +7" * 4 + ", up", version=Version.V2_0_1),
        [120, 480], RIGHT,
    ),
    "the first tap soon after a reconnect, without any dated message": (
        Day("16:10 down, +1 up, +5 charge 30", -4, "undated", has_readings=False), [480], NAMED
    ),
    "a tap right after a boot": (Day("16:20 down, +10 up booting, charge 30", -4), [480], RIGHT),
    "an unmeasured fast clock charges offline": (Day("14:00 down, 14:30 charge 30, 18:00 up", 2), [120], NAMED),
    "a backlog hours after a boot": (Day(f"{MEASURED}, 14:00 {REBOOT}, {OFFLINE_AT_PEAK}, +20 up", -5), [120, 480], RIGHT),
    "a cached start is delayed on a standing link": (
        Day(f"{MEASURED}, 20:10 hold, start cached, draw 10, deliver, draw 20, stop", -5), [120, 480], RIGHT
    ),
    "a drift of seven minutes within the peak": (Day("18:00 charge 30 cached", -7 / 60), [480], RIGHT),
    "an unmeasured slow clock charges offline": (Day(f"{OFFLINE_AT_PEAK}, +20 up queue-first", -4), [480], NAMED),
    "two outages, each with the queue first": (
        Day(f"{MEASURED}, 13:10 down, +1 start, +1 up queue-first, draw 30, stop, 14:30 down, 15:00 charge 30, 18:00 up queue-first", 2),
        [120, 120, 120], RIGHT,
    ),
    "a cached card after a backlog": (
        Day(f"{MEASURED}, {OFFLINE_AT_PEAK}, +20 up queue-first, 19:00 charge 30 cached", -5), [120, 480, 480], RIGHT
    ),
    "a boot, a restart and a cached card": (
        Day(f"{MEASURED}, 14:00 {REBOOT}, 16:45 restart, 17:30 charge 30 cached", -5), [120, 480], RIGHT
    ),
    "a restart in a measured charge": (
        Day(f"{MEASURED}, 16:30 start, draw 10, restart, draw 20, stop", -5), [120, 480], RIGHT
    ),
    "a restart in an unmeasured charge": (Day("16:20 start cached, draw 20, restart, draw 10, stop", -5), [480], NAMED),
    "a boot, and a restart before a backlog": (
        Day(f"{MEASURED}, 14:00 {REBOOT}, {OFFLINE_AT_PEAK}, restart, 17:10 up", -5), [120, 480], RIGHT
    ),
    "a right clock's backlog after a restart": (Day(f"{OFFLINE_AT_PEAK}, restart, 17:30 up"), [480], RIGHT),
    "a boot sets the clock before a backlog": (
        Day(f"{MEASURED}, {REBOOT} setting-clock, 14:00 down, 14:30 charge 60, 19:30 up", -3), [120, 240], RIGHT
    ),
    "a tap during a long, slow backlog": (
        Day("12:10 down, start, draw 200 1, stop, 19:00 charge 60, 22:00 up later, deliver 190 6, tap, deliver"), [800, 960], RIGHT
    ),
    "a drift of 90 seconds far from the peak": (
        Day("12:30 charge 30 cached, +30 charge 30 cached", -90 / 3_600), [120, 120], RIGHT
    ),
    "local time at night": (Day("22:00 charge 50", -3), [200], RIGHT),
    "a clock that is weeks behind is set in a charge": (
        Day("13:00 start cached, draw 20, clock 0, draw 20, stop", -960, tariff="minutes"), [360], RIGHT
    ),
}  # fmt: skip


@pytest.mark.parametrize("name", DAYS)
def test_a_day_has_its_known_outcome(tmp_path, name):
    day, right_bills, outcome = DAYS[name]
    results, _ = played(tmp_path, day)
    assert [true_minor for true_minor, _, _ in results] == right_bills
    assert max((found for _, _, found in results), key=OUTCOMES.index) == outcome, results


@pytest.mark.parametrize(
    ("rest", "alerts"),
    [
        (f"{OFFLINE_AT_PEAK}, +20 up queue-first", {"station_clock_wrong", "doubtful_bill"}),
        (f"{OFFLINE_AT_PEAK}, +20 up", {"station_clock_wrong"}),
        (f"14:00 {REBOOT}, restart", {"station_clock_wrong"}),
        (f"14:00 {REBOOT} setting-clock, restart", set()),
    ],
)
def test_a_measured_shift_stays_until_it_is_contradicted(tmp_path, rest, alerts):
    _, kinds = played(tmp_path, Day(f"{MEASURED}, {rest}", -5))
    assert kinds & {"station_clock_wrong", "doubtful_bill"} == alerts


SILENT_SEEDS = {74, 250}
"""The days among the first 300 on which a slow clock that was never measured gives a wrong bill without an alert."""


@pytest.mark.parametrize("seed", sorted({*range(int(os.environ.get("DAY_SEEDS", "12"))), 217, 290} - SILENT_SEEDS))
@pytest.mark.nightly_but_one_in(3)
def test_a_drawn_day_has_only_bills_that_are_right_or_named(tmp_path, seed):
    results, _ = played(tmp_path, drawn_day(seed))
    assert LIMIT not in [outcome for _, _, outcome in results], (drawn_day(seed), results)
