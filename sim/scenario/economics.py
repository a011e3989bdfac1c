"""The key ``economics`` of a site: what it costs to build and to run."""

import re
from collections.abc import Iterable
from typing import Annotated, Literal

from pydantic import AfterValidator, Field

from sim.scenario.quantities import ScenarioModel, Share
from sim.wording import numeral

OF_ECONOMICS: dict[str, str] = {
    "revenue_per_year_minor": "revenue without tax, scaled to a year",
    "margin_per_year_minor": "that revenue, less the cost of energy, the demand charge and the yearly costs",
    "investment_minor": "the investment",
    "interest_per_year_minor": "the first year's interest on the investment",
    "payback_years": "the years until the margins have paid for the investment and its interest",
}
"""Figures of sites with ``economics``. Without a site: of all of them together."""
PAYBACK = "payback_years"

_POWER = re.compile(r"(\d+(?:\.\d+)?) ?kW")


def watts_of(text: str) -> int:
    """Return the power of a key such as ``150 kW``. Raises ``ValueError``."""
    found = _POWER.fullmatch(text)
    if found is None:
        raise ValueError(f"expected the power of a charger, such as '150 kW', found {text!r}")
    return round(1000 * float(found[1]))


def _by_power(amounts: dict[str, float]) -> dict[str, float]:
    if len({watts_of(text) for text in amounts}) < len(amounts):
        raise ValueError("expected each power once")
    return amounts


Money = Annotated[float, Field(ge=0, le=1e12, allow_inf_nan=False)]
PerCharger = Money | Annotated[dict[str, Money], AfterValidator(_by_power)]


def amount_of(per_charger: PerCharger, power_w: int) -> float | None:
    """Return the amount for a charger of that power; None if there is none."""
    if not isinstance(per_charger, dict):
        return per_charger
    return next((amount for text, amount in per_charger.items() if watts_of(text) == power_w), None)


class Investment(ScenarioModel):
    """What the site costs once, in ``network.currency`` and without tax."""

    fixed: Money | None = None
    """For the site as a whole, such as planning and civil works."""
    per_charger: PerCharger | None = None
    """For each charger, installed: one amount, or by power, such as ``{150 kW: 60000, 300 kW: 95000}``."""
    per_kw: Money | None = None
    """For each kW of the grid connection: the limit of ``power``, or else the power of all chargers together."""


class YearlyCosts(ScenarioModel):
    """What the site costs each year beside its energy, in ``network.currency`` and without tax."""

    fixed: Money | None = None
    """For the site as a whole, such as rent."""
    per_charger: PerCharger | None = None
    """For each charger, such as maintenance: one amount, or by power, such as ``{150 kW: 2500, 300 kW: 3500}``."""
    revenue_share: Share | None = None
    """Share of the revenue without tax, 0 to 1, such as payment fees."""


class Economics(ScenarioModel):
    """What the site costs. The report then says whether it pays off, and names what isn't given (docs/guides/estimate_payback.md)."""

    investment: Investment = Investment()
    yearly_costs: YearlyCosts = YearlyCosts()
    energy_price_per_kwh: Annotated[float, Field(ge=0, le=1_000_000, allow_inf_nan=False)] | None = None
    """What the site pays per kWh without tax, in ``network.currency``. It is added to ``power.prices``, if there are any."""
    loss_share: Annotated[float, Field(ge=0, le=0.5, allow_inf_nan=False)] | None = None
    """Share of the bought energy that is lost before the chargers' meters, such as 0.06."""
    demand_charge_period: Literal["month", "year"] = "month"
    """How often ``power.demand_charge_per_kw`` is paid, unless ``power`` says so itself."""
    interest_rate: Annotated[float, Field(ge=0, le=0.5, allow_inf_nan=False)] | None = None
    """Yearly interest on the part of the investment that isn't paid back yet: 0.06 for 6 %."""

    def check_covers(self, powers_w: Iterable[int]) -> None:
        """Raise ``ValueError`` if there are amounts by power, and none for one of these chargers."""
        for power_w in powers_w:
            for key, section in (("investment", self.investment), ("yearly_costs", self.yearly_costs)):
                if section.per_charger is not None and amount_of(section.per_charger, power_w) is None:
                    power = numeral(power_w / 1000, grouped=False)
                    raise ValueError(f"economics.{key}.per_charger: expected an amount for the chargers of {power} kW")
