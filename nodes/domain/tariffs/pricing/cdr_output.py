"""Writes a priced charge as the members of an OCPI CDR."""

from collections.abc import Sequence
from fractions import Fraction
from typing import Any

from nodes.domain.amounts import minor_digits
from nodes.domain.tariffs.pricing.calculator import Priced, TaxAmount
from nodes.domain.tariffs.pricing.calendar import instant_text
from nodes.domain.tariffs.pricing.numbers import json_number
from nodes.domain.tariffs.pricing.periods import RESERVED_STATES, Period
from nodes.domain.tariffs.pricing.tariff_output import given

_COSTS = {
    "start": "total_fixed_cost",
    "energy": "total_energy_cost",
    "time": "total_time_cost",
    "idle": "total_parking_cost",
    "reservation": "total_reservation_cost",
}


def cdr_members(
    priced: Priced, version: str = "2.2.1", is_credit: bool = False, tariff_id: str | None = None
) -> dict[str, Any]:
    """Return a CDR's times, periods, quantities and costs. ``priced`` is the bill, also for its credit.

    A grace period has a ``PARKING_TIME`` of 0, and a pause a ``TIME`` of 0, so that any reader finds the same totals.
    """
    periods = priced.periods
    session = [period for period in periods if period.state not in RESERVED_STATES]
    total = priced.negated() if is_credit else priced
    members = {
        "start_date_time": instant_text(periods[0].start_s),
        "end_date_time": instant_text(periods[-1].start_s + periods[-1].duration_s),
        "currency": priced.currency,
        "charging_periods": [_period(period, tariff_id, has_session=bool(session)) for period in periods],
        "total_cost": price_json(total.excl_minor, total.incl_minor, total.taxes, priced.currency, version),
        "total_energy": json_number(Fraction(sum(period.energy_wh for period in periods), 1000)),
        "total_time": _hours(sum(period.duration_s for period in session)),
        "total_parking_time": _hours(sum(period.duration_s for period in session if period.state != "charging")),
    }
    for kind, key in _COSTS.items():
        if lines := [line for line in priced.lines if line.kind == kind]:
            excl_minor = sum(line.excl_minor for line in lines)
            incl_minor = sum(line.incl_minor for line in lines)
            name = priced.taxes[0].name if len({tax.name for tax in priced.taxes}) == 1 else "Taxes"
            taxes = [TaxAmount(name, None, excl_minor, incl_minor - excl_minor)] if incl_minor != excl_minor else []
            members[key] = price_json(excl_minor, incl_minor, taxes, priced.currency, version)
    return members


def _period(period: Period, tariff_id: str | None, has_session: bool) -> dict[str, Any]:
    if period.state in RESERVED_STATES:
        volumes = {"RESERVATION_TIME": _hours(period.duration_s)}
    else:
        time = "PARKING_TIME" if period.state in ("grace", "idle") else "TIME"
        volumes = {
            "ENERGY": json_number(Fraction(period.energy_wh, 1000)),
            time: _hours(period.duration_s) if period.state in ("charging", "idle") else 0,
        }
    for name, extremes, size in (("POWER", period.power_w, 1000), ("CURRENT", period.current_a, 1)):
        for side, value in zip(("MIN", "MAX"), extremes or (), strict=False):
            volumes[f"{side}_{name}"] = json_number(Fraction(value, size))
    members = {
        "start_date_time": instant_text(period.start_s),
        "dimensions": [{"type": name, "volume": volume} for name, volume in volumes.items()],
        "tariff_id": tariff_id,
        # In OCPI, a reservation without a session has expired.
        "cancelled": True if period.state == "reserved" and not has_session else None,
    }
    return given(members)


def _hours(seconds: int) -> int | float:
    """Return hours with OCPI's four decimals, rounded down: a reader who doesn't snap to seconds begins no further step."""
    return json_number(Fraction(seconds * 10_000 // 3600, 10_000))


def price_json(
    excl_minor: int, incl_minor: int, taxes: Sequence[TaxAmount], currency: str, version: str
) -> dict[str, Any]:
    """Return OCPI's Price."""

    def amount(minor: int) -> int | float:
        return json_number(Fraction(minor, 10 ** minor_digits(currency)))

    if version == "2.2.1":
        return {"excl_vat": amount(excl_minor), "incl_vat": amount(incl_minor)}
    named = [
        {
            "name": tax.name,
            "percentage": tax.percent and json_number(Fraction(tax.percent)),
            "amount": amount(tax.amount_minor),
        }
        for tax in taxes
    ]
    return {"before_taxes": amount(excl_minor), "taxes": [given(tax) for tax in named]}
