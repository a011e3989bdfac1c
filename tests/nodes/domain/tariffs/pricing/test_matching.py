"""The index of a tariff's restrictions finds what testing them one by one finds."""

from fractions import Fraction

import pytest
from hypothesis import given
from hypothesis import strategies as st

from nodes.domain.tariffs.pricing.tariff import (
    DAY_S,
    Bounds,
    Component,
    Element,
    Moment,
    Restrictions,
    Tariff,
    weekday_of,
)

pytestmark = pytest.mark.slow

small = st.integers(0, 4)
hours = small.map(lambda quarter: quarter * DAY_S // 4)
bounds = st.builds(Bounds, st.none() | small, st.none() | small).filter(lambda b: None in b or b.low < b.high)
spans = st.none() | st.tuples(small, small).map(lambda pair: tuple(sorted(pair)))
restrictions = st.builds(Restrictions, hours, hours, st.lists(small, unique=True).map(tuple), *[bounds] * 5)
moments = st.builds(Moment, st.integers(0, 20).map(lambda quarter: quarter * DAY_S // 4), small, small, spans, spans)


def hold(each, moment):
    day, time_s = divmod(moment.local_s, DAY_S)
    is_after = time_s >= each.from_s
    is_before = time_s < each.until_s
    used = (each.days, day), (each.energy_wh, moment.energy_wh), (each.duration_s, moment.duration_s)
    flows = (each.power_w, moment.power_w), (each.current_a, moment.current_a)
    return (
        ((is_after and is_before) if each.from_s <= each.until_s else (is_after or is_before))
        and weekday_of(day) in (each.weekdays or range(7))
        and all(limits.contains(value, value) for limits, value in used)
        and all(limits.contains(*span) if span else limits == Bounds() for limits, span in flows)
    )


@given(st.lists(restrictions, min_size=1, max_size=12), st.lists(moments, min_size=10, max_size=10))
def test_the_elements_that_hold_are_found(all_restrictions, tried):
    price = Component("ENERGY", Fraction(1))
    tariff = Tariff("EUR", tuple(Element((price,), each) for each in all_restrictions))
    for moment in tried:
        holding = [index for index, each in enumerate(all_restrictions) if hold(each, moment)]
        assert [index for index in range(len(all_restrictions)) if tariff.holding(moment) >> index & 1] == holding
        assert tariff.match("ENERGY", moment) == ((holding[0], price) if holding else None)
