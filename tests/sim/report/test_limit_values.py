"""The figures beside a limit's verdict."""

from dataclasses import replace

import pytest

from sim.measure.limits.judging import LimitVerdict
from sim.report.verdict import failed_words, limit_value


def failed(limit):
    return LimitVerdict(
        limit, strict=True, abort_after_s=None, verdict="FAIL", figure=4, bound=5, margin=None, note="x"
    )


@pytest.mark.parametrize(("limit", "shown"), [("rate(goodput) > 5/s", "4/s"), ("goodput > 5/s", "\N{EN DASH}")])
def test_a_count_is_not_shown_in_the_unit_of_a_rate(limit, shown):
    assert limit_value(failed(limit), 4) == shown


def test_a_limit_that_compares_unlike_things_names_no_bound():
    assert "the bound" not in failed_words(failed("p99 < 90 % * goodput"))


@pytest.mark.parametrize("value", [0, 0.27, 1, 1.5, 27])
@pytest.mark.parametrize(
    ("limit", "is_share"),
    [
        ("ocpp.errors <= 1 % * ocpp.calls", False),
        ("offered * 5 % >= refused", False),
        ("100 * refused / offered < 1 %", False),
        ("p99 / p50 < 2", False),
        ("p99 / p50 < 150 %", True),
        ("refused < 5 %", True),
        ("5 % > refused / offered", True),
        ("simultaneity < 50 %", True),
    ],
)
def test_only_a_share_is_shown_as_a_percentage_however_small_the_values_are(limit, is_share, value):
    verdict = replace(failed(limit), figure=0, bound=value)
    assert limit_value(verdict, value) == (f"{100 * value:,g} %" if is_share else f"{value:g}")
