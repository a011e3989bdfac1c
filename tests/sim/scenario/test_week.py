"""Amounts by weekday and clock time."""

from datetime import datetime
from zoneinfo import ZoneInfo

import pytest

from sim.scenario.week import DAY_MIN, mean_arrivals, rates_per_day, steps_by_time, week_minutes

RECIFE = ZoneInfo("America/Recife")
BERLIN = ZoneInfo("Europe/Berlin")
SATURDAY = datetime(2026, 5, 9, tzinfo=RECIFE)
DAY_S = 86_400
WEEK_S = 7 * DAY_S


@pytest.mark.parametrize(
    ("text", "hours"),
    [
        ("Mo-Fr 07:00-09:00", 10),
        ("mon-fri 7-9", 10),
        ("Monday - Friday 07:00\u201309:00", 10),
        ("Sa", 24),
        ("Sa,Su", 48),
        ("Fr-Mo", 96),
        ("08:00-22:00", 98),
        ("Mo 07:00-09:00, 17:00-19:30", 4.5),
        ("Mo,We-Fr 00:00-24:00", 96),
        ("Su 22:00-06:00", 8),
        ("Sat 8am-10:30 pm", 14.5),
        ("12am-12pm", 84),
        ("Sa 8h-22h30", 14.5),
        ("weekdays 7-9, 17-19", 20),
        ("weekend", 48),
    ],
)
def test_weekdays_and_times_as_people_write_them(text: str, hours: float) -> None:
    assert week_minutes(text).bit_count() == 60 * hours


def test_a_period_past_midnight_belongs_to_the_day_on_which_it_begins() -> None:
    assert week_minutes("Su 22:00-06:00") == week_minutes("Su 22:00-24:00") | week_minutes("Mo 00:00-06:00")
    assert week_minutes("Mo 00:00-00:01") == 1
    assert week_minutes("Tu 00:00-00:01") == 1 << DAY_MIN


@pytest.mark.parametrize(
    "text", ["", "noon", "T 7-9", "Mo 7", "07:00", "25:00-26:00", "07:60-08:00", "07:00-07:00", "Mo Fr"]
)
def test_other_texts_are_rejected(text: str) -> None:
    with pytest.raises(ValueError, match="expected"):
        week_minutes(text)


def test_the_inner_one_of_two_periods_counts() -> None:
    """Whatever their order is."""
    for amounts in ({"Mo-Su": 1, "Sa 11:00-14:00": 3}, {"Sa 11:00-14:00": 3, "Mo-Su": 1}):
        steps = steps_by_time(amounts, SATURDAY, WEEK_S, RECIFE)
        assert steps == [(0, 1), (11 * 3_600, 3), (14 * 3_600, 1)]


def test_times_are_those_of_the_zone_also_when_clocks_change() -> None:
    """On 29 March 2026 clocks in Berlin go from 02:00 to 03:00, on 25 October from 03:00 to 02:00."""
    for day, hour_s in ((datetime(2026, 3, 29, tzinfo=BERLIN), 6), (datetime(2026, 10, 25, tzinfo=BERLIN), 8)):
        steps = steps_by_time({"07:00-09:00": 1}, day, DAY_S, BERLIN)
        assert steps[:3] == [(0, 0), (hour_s * 3_600, 1), ((hour_s + 2) * 3_600, 0)]


def test_a_run_that_begins_in_a_period_has_its_rest() -> None:
    late = SATURDAY.replace(hour=12)
    assert steps_by_time({"Sa 11:00-14:00": 3}, late, DAY_S, RECIFE) == [(0, 3), (2 * 3_600, 0)]


def test_as_many_come_on_a_day_as_the_scenario_says() -> None:
    """However the day is divided, and also on days of 23 and 25 hours."""
    shape = {"08:00-22:00": 1, "11:00-14:00": 5}
    for start, zone in ((SATURDAY, RECIFE), (datetime(2026, 3, 29, tzinfo=BERLIN), BERLIN)):
        day_s = DAY_S if zone is RECIFE else 23 * 3_600
        assert mean_arrivals(rates_per_day(60, shape, start, day_s, zone), day_s) == pytest.approx(60)
    by_day = {"Mo-Fr": 10, "Sa": 60}
    assert mean_arrivals(rates_per_day(by_day, shape, SATURDAY, WEEK_S, RECIFE), WEEK_S) == pytest.approx(110)
    morning_s = 11 * 3_600
    assert mean_arrivals(rates_per_day(60, shape, SATURDAY, morning_s, RECIFE), morning_s) == pytest.approx(60 * 3 / 26)
