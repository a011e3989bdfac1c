"""The figures beside a limit's verdict."""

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
