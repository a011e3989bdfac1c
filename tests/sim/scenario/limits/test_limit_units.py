"""Limits as people type them: short forms, units, and sides that can't be compared."""

import pytest

from nodes.util.documents import DocumentError
from sim.scenario.limits.parser import parse_limit
from sim.scenario.limits.terms import COUNTS, DISTRIBUTIONS, OF_STATIONS, SCALARS, Figure
from sim.scenario.limits.units import unit_of
from sim.scenario.load import scenario_from_data


@pytest.mark.parametrize(
    ("short", "long"),
    [
        ("p95 < 200ms", "p95(latency_ms) < 200"),
        ("p(95)<200", "p95(latency_ms) < 200"),
        ("p(99.9) < 0.2 s", "p99_9(latency_ms) < 200"),
        ("avg(latency) < 500us", "mean(latency_ms) < 0.5"),
        ("1s > med(reserve)", "1000 > p50(reserve.latency_ms)"),
        ("p99(trip.accepted) < p50 + 1s", "p99(trip.accepted.latency_ms) < p50(latency_ms) + 1000"),
        ("p90(waited_s) <= 10min", "p90(waited_s) <= 600"),
        ("peak_w < 150 kW", "peak_w < 150000"),
        ("rate(goodput) > 100/s from 1m until 1h", "rate(goodput) > 100 from 60 s until 3600 s"),
        ("goodput >= 70 %", "goodput / offered >= 0.7"),
        ("5% > reserve.refused until 9 s", "0.05 > reserve.refused / reserve.offered until 9 s"),
        ("offered - goodput < 5 %", "(offered - goodput) / offered < 0.05"),
        ("ocpp.Authorize.errors < 1 %", "ocpp.Authorize.errors / ocpp.Authorize.calls < 0.01"),
        ("p99 / 2 < 1s", "p99 / 2 < 1000"),
        ("(p99 - 1s) / 1000 < 2s + 500ms", "(p99 - 1000) / 1000 < 2 + 0.5"),
        ("peak_w / 1000 < 150 kW", "peak_w / 1000 < 150"),
        ("goodput / 5m > 10/s", "goodput / 300 > 10"),
        ("rate(goodput) > 30/min", "rate(goodput) > 0.5"),
        ("errors == 0", "unavailable + unknown == 0"),
        ("error_rate < 1 %", "(unavailable + unknown) / offered < 0.01"),
        ("errors < 1 %", "error_rate < 0.01"),
    ],
)
def test_a_short_form_means_the_long_one(short, long):
    assert parse_limit(short) == parse_limit(long)
    assert parse_limit(short).mismatch is None


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("served_share >= 60", "it compares a share with 60; you probably meant 'served_share >= 60 %'"),
        ("goodput >= 1.000", "you probably meant 'goodput >= 1000'"),
        ("error_rate < 1s", "it compares a share with 1s"),
        ("error_rate < 1/s", "you probably meant 'rate(errors) < 1/s'"),
        ("reserve.goodput > 100/s from 1m", "you probably meant 'rate(reserve.goodput) > 100/s from 1m'"),
        ("goodput >= 99.999", "you probably meant 'goodput >= 99.999 %'"),
        ("errors / offered < 1", "you probably meant 'errors / offered < 1 %'"),
        ("goodput > 10/h", "you probably meant 'rate(goodput) > 10/h'"),
        ("100 - error_rate > 99", "it compares a share with 99"),
        ("goodput >= 1.250", "you probably meant 'goodput >= 1250'"),
        ("errors < 2.5", "you probably meant 'errors < 2.5 %'"),
        ("errors / offered < 5", "you probably meant 'errors / offered < 5 %'"),
        ("60 >= served_share", "you probably meant '60 % >= served_share'"),
        ("goodput >= 0.9 from 9 s", "you probably meant 'goodput >= 90 % from 9 s'"),
        ("error_rate < 1", "you probably meant 'error_rate < 1 %'"),
        ("p95 < 95 %", "it compares a time with 95 %"),
        ("rate(goodput) >= 70 %", "you probably meant 'goodput >= 70 %'"),
        ("offered >= 70 %", "it compares a count with 70 %"),
        ("ocpp.lost_connections < 5 %", "it compares a count with 5 %"),
        ("unavailable < 5ms", "it compares a count with 5ms"),
        ("served_share >= 90 % * offered", "it compares a share with a count"),
        ("p99 < mean(waited_s)", "latency_ms and waited_s have different units"),
    ],
)
def test_unlike_sides_get_a_warning_with_the_line_that_was_probably_meant(text, message):
    loaded = scenario_from_data({"name": "s", "time": {"duration_s": 600}, "slo": [text]}, "s")
    warning, *_ = loaded.warnings()
    assert "slo[0]: this limit can't hold" in warning
    assert message in warning


@pytest.mark.parametrize(
    "text",
    [
        "goodput >= 90 % * offered",
        "100 * goodput / offered >= 90",
        "offered / accepted < 5",
        "rate(goodput) > offered / 3600",
        "rate(goodput) > 0.5",
        "unknown < 0.5",
        "attempts_per_intent <= 500 %",
        "served_share >= 1",
        "p99 < 1000 * mean(waited_s)",
        "attempts_per_intent < 1.5",
    ],
)
def test_limits_with_their_own_arithmetic_are_no_mismatch(text):
    assert parse_limit(text).mismatch is None


def test_a_fraction_of_a_request_as_an_upper_bound_gets_a_warning_and_keeps_its_meaning():
    loaded = scenario_from_data({"name": "s", "time": {"duration_s": 600}, "slo": ["unavailable < 0.01"]}, "s")
    (warning,) = loaded.warnings()
    assert warning.endswith("for a share of the requests, write 'unavailable < 1 %'")


def test_a_quantile_in_place_of_a_percentile_gets_a_warning():
    loaded = scenario_from_data({"name": "s", "time": {"duration_s": 600}, "slo": ["p(0.95) < 200ms"]}, "s")
    (warning,) = loaded.warnings()
    assert warning.endswith("write p95")


def test_a_refusal_shows_limits_that_work():
    with pytest.raises(DocumentError) as caught:
        scenario_from_data({"name": "s", "time": {"duration_s": 600}, "slo": ["http_req_failed < 1 %"]}, "s")
    examples = str(caught.value).splitlines()[0].partition("limits look like ")[2].replace(" or ", ", ").split(", ")
    assert [parse_limit(example).mismatch for example in examples] == [None] * 3


def test_only_figures_that_count_something_are_counts():
    """A new figure gets its unit from the end of its name, or else needs an entry in ``sim.scenario.limits.units``."""
    counts = {name for name in (*DISTRIBUTIONS, *SCALARS, *OF_STATIONS) if unit_of(Figure(name)) == "count"}
    of_stations = {f"ocpp.{name}" for name in ("calls", "refused", "errors", "accepted_stations", "lost_connections")}
    assert counts == {
        "double_bookings",
        "races",
        "missed_duties",
        "vehicles_without_energy",
        "longest_queue",
        "mailbox_length",
        *of_stations,
    }
    assert {unit_of(Figure(name)) for name in COUNTS} == {"count"}
