"""The key ``economics`` of a site: the costs of building and running the site."""

import re
from collections.abc import Iterable
from typing import Annotated, Literal

from pydantic import AfterValidator, Field

from sim.scenario.quantities import ScenarioModel, Share
from sim.util.wording import numeral

OF_ECONOMICS: dict[str, str] = {
    "revenue_per_year_minor": "revenue without tax, scaled to a year",
    "margin_per_year_minor": "that revenue, less the cost of energy, the demand charge and the yearly costs",
    "investment_minor": "the investment",
    "interest_per_year_minor": "the first year's interest on the investment",
    "payback_years": "the years until the margins have paid for the investment and its interest",
}
"""Descriptions of the figures of sites with ``economics``, by name.

A limit that names no site applies to the total of all these sites.
"""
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
    """Return the amount for a charger with ``power_w``, or None if no amount is given for this power."""
    if not isinstance(per_charger, dict):
        return per_charger
    return next((amount for text, amount in per_charger.items() if watts_of(text) == power_w), None)


class Investment(ScenarioModel):
    """One-off costs of the site, in ``network.currency`` and without tax."""

    fixed: Money | None = None
    """One-off cost of the site as a whole, such as planning and civil works."""
    per_charger: PerCharger | None = None
    """Cost of each charger, installed: a single amount, or amounts by power, such as ``{150 kW: 60000, 300 kW:
    95000}``.
    """
    per_kw: Money | None = None
    """Cost of each kW of the grid connection.

    The connection's size is the limit of ``power``, or else the power of all chargers together.
    """


class YearlyCosts(ScenarioModel):
    """Yearly costs of the site besides energy, in ``network.currency`` and without tax."""

    fixed: Money | None = None
    """Yearly cost of the site as a whole, such as rent."""
    per_charger: PerCharger | None = None
    """Yearly cost of each charger, such as maintenance: a single amount, or amounts by power, such as ``{150 kW:
    2500, 300 kW: 3500}``.
    """
    revenue_share: Share | None = None
    """Costs proportional to revenue, such as payment fees, as a share of the revenue without tax, 0 to 1."""


class Economics(ScenarioModel):
    """Costs of the site.

    The report then says whether the site pays off, and lists the costs that aren't given
    (docs/guides/estimate_payback.md).
    """

    investment: Investment = Investment()
    yearly_costs: YearlyCosts = YearlyCosts()
    energy_price_per_kwh: Annotated[float, Field(ge=0, le=1_000_000, allow_inf_nan=False)] | None = None
    """Price that the site pays per kWh without tax, in ``network.currency``.

    This price is added to ``power.prices``, if there are any.
    """
    loss_share: Annotated[float, Field(ge=0, le=0.5, allow_inf_nan=False)] | None = None
    """Share of the bought energy that is lost before the chargers' meters, such as 0.06."""
    demand_charge_period: Literal["month", "year"] = "month"
    """How often ``power.demand_charge_per_kw`` is paid, unless ``power.demand_charge_period`` is set."""
    interest_rate: Annotated[float, Field(ge=0, le=0.5, allow_inf_nan=False)] | None = None
    """Yearly interest on the part of the investment that isn't paid back yet: 0.06 for 6 %."""

    def check_covers(self, powers_w: Iterable[int]) -> None:
        """Raise ``ValueError`` if amounts are given by power and a power of ``powers_w`` has no amount."""
        for power_w in powers_w:
            for key, section in (("investment", self.investment), ("yearly_costs", self.yearly_costs)):
                if section.per_charger is not None and amount_of(section.per_charger, power_w) is None:
                    power = numeral(power_w / 1000, grouped=False)
                    raise ValueError(f"economics.{key}.per_charger: expected an amount for the chargers of {power} kW")


def is_yearly(figure: str) -> bool:
    """Whether a figure of limits and sweeps is missing if a run gives no year."""
    return figure in OF_ECONOMICS or "_per_year_" in figure
