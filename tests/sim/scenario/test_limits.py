"""Limits (``slo``): their syntax, and the errors in invalid ones."""

import re
from contextlib import suppress
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from nodes.util.documents import DocumentError
from sim.records.history import FUNCTIONS
from sim.scenario.limits.parser import parse_limit
from sim.scenario.limits.terms import COUNTS, DISTRIBUTIONS, KINDS, SCALARS, Comparison, Figure, Number, Term
from sim.scenario.load import load_scenario


def test_a_percentile_of_one_kind_of_request() -> None:
    assert parse_limit("p99(reserve.latency_ms) < 50") == Comparison(
        "<", Figure("latency_ms", "reserve", None, "p99"), Number(50)
    )


@pytest.mark.parametrize("text", ["staleness_ms_p99 < 1", "p99(staleness_ms)<1", " p99 ( staleness_ms ) < 1.0 "])
def test_the_short_form_means_the_same(text: str) -> None:
    assert parse_limit(text) == Comparison("<", Figure("staleness_ms", function="p99"), Number(1))


def test_a_percentile_may_be_written_with_a_point() -> None:
    assert parse_limit("p99.9(latency_ms) < 1") == parse_limit("p99_9(latency_ms) < 1")


def test_products_bind_tighter_than_sums_and_both_from_the_left() -> None:
    found = parse_limit("offered - accepted - 2 * refused >= 10")
    two = Term("*", Number(2), Figure("refused"))
    assert found == Comparison(">=", Term("-", Term("-", Figure("offered"), Figure("accepted")), two), Number(10))


def test_brackets_come_first() -> None:
    assert parse_limit("(1 + 2) * 3 <= offered").left == Term("*", Term("+", Number(1), Number(2)), Number(3))


def test_figures_of_requests_can_be_restricted_to_a_kind_and_an_outcome() -> None:
    assert parse_limit("mean(trip.accepted.latency_ms) < 1").left == Figure("latency_ms", "trip", "accepted", "mean")
    assert parse_limit("meter.offered > 1").left == Figure("offered", "meter")


@pytest.mark.parametrize(
    ("text", "complaint"),
    [
        ("jain_fairnes > 0", "at character 1: there is no figure 'jain_fairnes'; did you mean 'jain_fairness'?"),
        ("1 < 2", "expected a figure of the run on one side at least"),
        ("offered", "at the end: expected <, <=, >, >= or =="),
        ("offered > ", "at the end: expected a number or a figure"),
        ("offered $ 5", "at character 8: expected a number, a figure or an operator"),
        ("offered > 5 5", "at character 13: expected the end of the limit, found '5'"),
        (
            "latency_ms < 5",
            "at character 1: latency_ms is a distribution; expected a function of it, such as p99\\(latency_ms\\)",
        ),
        ("p999(latency_ms) < 5", "at character 1: expected mean, .* before a bracket, as in p99.5.*, found 'p999'"),
        ("p95 < 200 millis", "expected the end of the limit, found 'millis'"),
        ("p99(error_rate) < 1 %", "error_rate is a single value"),
        ("eror_rate < 1 %", "did you mean 'error_rate'"),
        ("rate(latency_ms) < 5", "latency_ms is a distribution"),
        ("rate(gini) < 5", "gini is a single value: it has no rate"),
        ("p99(offered) < 5", "offered is a single value: it has no p99"),
        ("gini < 1 from 5 s", "gini exists for the whole run only; from and until need figures of requests"),
        ("ocpp.errors < 1 until 5 s", "ocpp.errors exists for the whole run only"),
        ("offered > 1 from 5 s until 5 s", "expected a window that ends after it begins"),
        ("offered > 1 from 5", "at character 13: expected a window with units"),
        ("p99(gini) < 5", "at character 5: gini is a single value: it has no p99"),
        ("reserve.gini < 5", "gini exists for the whole run only, not for reserve requests"),
        ("p99(reserve.waited_s) < 5", "waited_s exists for the whole run only"),
        ("accepted.offered < 5", "offered is not counted by outcome"),
        ("(offered < 5", r"at character 10: expected \), found '<'"),
        ("(" * 30 + "offered" + ")" * 30 + " < 5", "expected fewer brackets within one another"),
    ],
)
def test_an_error_names_its_position(text: str, complaint: str) -> None:
    with pytest.raises(ValueError, match=complaint):
        parse_limit(text)


@given(st.text(alphabet="p9_.()<>=+-*/% offeredlatncyms", max_size=60))
def test_any_text_is_a_limit_or_a_value_error(text: str) -> None:
    with suppress(ValueError):
        assert parse_limit(text).figures


def test_an_invalid_limit_is_located_in_its_scenario(tmp_path: Path) -> None:
    path = tmp_path / "s.yaml"
    path.write_text("name: s\ntime: {duration_s: 60}\nslo:\n  - offered > 5\n  - limit: gini > x\n  - 7\n")
    with pytest.raises(DocumentError) as caught:
        load_scenario(path)
    lines = str(caught.value).splitlines()
    assert lines[0].startswith(f"{path}:5:12: slo[1].limit: at character 8: there is no figure 'x'")
    assert lines[1] == f"{path}:6:5: slo[2]: expected a mapping, found 7"


def test_a_limit_that_aborts_the_run_needs_figures_that_are_known_during_it(tmp_path: Path) -> None:
    path = tmp_path / "s.yaml"
    path.write_text("name: s\ntime: {duration_s: 60}\nslo:\n  - {limit: staleness_ms_p99 < 5, abort_after_s: 9}\n")
    with pytest.raises(DocumentError, match=r"abort_after_s: staleness_ms is known only when the run is over"):
        load_scenario(path)


def test_kinds_are_those_of_histories() -> None:
    """The scenario's layer cannot import the history's."""
    assert KINDS == FUNCTIONS


def test_every_name_is_documented() -> None:
    text = (Path(__file__).parents[3] / "docs/reference/limits.md").read_text()
    assert all(re.search(rf"`{name}`", text) for name in [*COUNTS, *DISTRIBUTIONS, *SCALARS])


@pytest.mark.parametrize("text", ["p99.5(latency_ms)", "p99_5(latency_ms)", "latency_ms_p99.5", "latency_ms_p99_5"])
def test_a_percentile_has_several_spellings(text: str) -> None:
    assert parse_limit(f"{text} < 1.5") == Comparison("<", Figure("latency_ms", function="p99_5"), Number(1.5))
