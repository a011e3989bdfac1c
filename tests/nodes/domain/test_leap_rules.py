"""Which sessions a leap changes, which of their times move back, and which skipped minutes count."""

from dataclasses import replace

import pytest

from nodes.domain import leap_rules
from nodes.domain.billing.usage import usage_of
from nodes.domain.commands import Stop
from tests.nodes.domain.billing.charges import TARIFF, Charge
from tests.nodes.domain.examples import MINUTE_MS, at


def skipping(since, until):
    return (at(since), "skipped"), (at(until), "timed")


def moved_back(charge, by_min, to_minute):
    return next(leap_rules.rewound(charge.at_point.point, by_min * MINUTE_MS, at(to_minute)))


@pytest.mark.parametrize(
    ("station_id", "readings", "counted_min"),
    [
        pytest.param("CP1", [(70, 4_000)], 60, id="an hour apart"),
        pytest.param("CP1", [(130, 13_000)], 60, id="further apart"),
        pytest.param(None, [(70, 4_000)], 15, id="by app"),
        pytest.param("CP1", [(40, 4_000), (70, 4_000)], 30, id="full car"),
    ],
)
def test_skipped_minutes_count_as_far_as_the_readings_show(station_id, readings, counted_min):
    charge = Charge().begin()
    charge.read((10, 1_000), *readings)
    usage = usage_of(replace(charge.session, station_id=station_id, states=skipping(10, 600)))
    paused_ms = sum(until_ms - since_ms for since_ms, until_ms in usage.paused)
    assert usage.end_ms - paused_ms == at(10 + counted_min)


@pytest.mark.parametrize(
    ("members", "read_minute", "moved_min"),
    [
        pytest.param({"station_id": None, "tariff_id": None}, 10, 20, id="by app"),
        pytest.param({}, 10, 20, id="station without a lag"),
        pytest.param({"tariff_id": None}, 40, 20, id="reading in the future"),
        pytest.param({"lag_ms": 20 * MINUTE_MS}, 10, 0, id="station with the true time"),
    ],
)
def test_a_start_moves_back_only_if_the_wrong_clock_has_dated_it(members, read_minute, moved_min):
    charge = Charge().begin()
    charge.read((read_minute, 1_000))
    charge.at_point.point.open_sessions.clear()
    charge.at_point.point.session = replace(charge.session, **members)
    assert moved_back(charge, 20, 30).started_ms == at(-moved_min)


def test_only_the_nodes_times_move_back_if_the_station_has_the_true_time():
    charge = Charge().begin()
    charge.read((40, 1_000))
    charge.session.states = (*skipping(5, 25), (at(62), "offline"))
    event = moved_back(charge, 20, 45)
    assert event.curve == ((at(40), 1_000),)
    assert event.states == (*skipping(5, 5), (at(42), "offline"))


def test_a_stopped_session_that_awaits_its_station_moves_back_without_a_window():
    charge = Charge().begin()
    charge.do(Stop(charge.session.id), 10)
    event = moved_back(charge, 60, -45)
    assert (event.started_ms, event.ended_ms, event.window_ms) == (at(-60), at(-50), None)


@pytest.mark.parametrize(
    ("tariff", "is_parked", "hours", "is_noted"),
    [(TARIFF, False, 1, True), (TARIFF, False, 25, False), (TARIFF, True, 25, True), ({"energy": 1}, False, 1, False)],
)
def test_an_ended_session_notes_a_leap_only_while_an_idle_fee_may_follow(tariff, is_parked, hours, is_noted):
    charge = Charge(tariff).begin()
    charge.end(10, 1_000)
    if is_parked:
        charge.say("parked", 10)
    events = leap_rules.skipped(charge.at_point.point, 20 * MINUTE_MS, at(60 * hours))
    assert [event.skipped_ms for event in events] == [20 * MINUTE_MS] * is_noted
