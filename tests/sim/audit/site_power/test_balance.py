"""The share of a demand charge with which the audit judges a site's battery."""

from datetime import UTC, datetime

import pytest

from sim.audit.site_power.balance import Terms, _Run


@pytest.mark.parametrize(("is_billed_monthly", "period_days"), [(True, 30), (False, 365)])
def test_a_day_pays_its_share_of_the_billing_periods_demand_charge(is_billed_monthly, period_days):
    terms = Terms(datetime(2026, 6, 1, tzinfo=UTC), 86_400, None, 0, 0, is_billed_monthly)
    site = {"type": "site", "curves": {"load": [(0, 10_000)]}, "demand_charge_per_kw": 100}
    run = _Run([site], terms)
    cost, peak_w = run.bill(run.grid_w)
    assert (cost, peak_w) == pytest.approx((10 * 100 / period_days, 10_000))
