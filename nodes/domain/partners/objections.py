"""The reasons for which a home node disputes a bill that it has vouched for.

Each rule compares the bill with the facts that the home knew beforehand.
"""

from dataclasses import dataclass

from nodes.domain.amounts import cost_minor, plausible_energy_wh
from nodes.domain.billing.bill import Bill
from nodes.domain.fields import POWER_W_MAX
from nodes.domain.partners.contract import CLOCK_ERROR_MS, Authorization, PublishedPoint
from nodes.domain.tariffs.pricing import Tariff, money_text, price
from nodes.domain.tariffs.pricing.periods import RESERVED_STATES, TIME_DIMENSIONS

_UNTIMED_MS = 8 * 3_600_000
"""Assumed duration of a charge whose energy an operator has assigned: a night."""
_STATION_BEHIND_MS = 86_400_000
"""Maximum lag of a station's clock that raises no objection. Larger than the error from a wrong time zone."""
_ROUNDING_MS = 60_000
"""Tolerance for rounding: a bill's periods have whole seconds, and may exceed the charge's duration by this time."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Knowledge:
    """The facts that a home node knows about a charge independently of the bill."""

    now_ms: int
    authorization: Authorization | None
    point: PublishedPoint | None
    """The point as the owner publishes it now. Used only for values that the authorization lacks."""
    tariff_digest: str | None
    """The digest of the bill's version of its tariff, as the owner publishes it now."""

    @property
    def longest_ms(self) -> int | None:
        """How long the charge can have lasted, by the home's own clock. A station's times may be off by any amount."""
        if self.authorization is None or self.authorization.from_ms is None:
            return None
        return max(0, self.now_ms - self.authorization.from_ms)


def other_price(bill: Bill, known: Knowledge) -> str | None:
    """Return an objection if the bill's price differs from the confirmed price, or else from the published price."""
    # The price at the time of the booking counts. The present one is only a fallback, because it may have changed since.
    authorization = known.authorization
    has_price = authorization is not None and authorization.currency is not None
    stated = authorization if has_price else known.point
    if stated is None:
        return "its point isn't published, and no price was confirmed"
    is_confirmed = isinstance(stated, Authorization) and not stated.is_price_published
    per_kwh_minor = stated.price_per_kwh_minor or 0
    currency = stated.currency or ""

    if stated.tariff_id is None:
        fits = bill.tariff_id is None and bill.price_per_kwh_minor <= per_kwh_minor
    elif is_confirmed:
        fits = bill.tariff_id == stated.tariff_id
    else:
        fits = bill.tariff_id is not None  # the driver's group may have another one, which ``other_tariff`` checks
    if fits and bill.currency == currency:
        return None

    how = "booked" if is_confirmed else "published"
    if stated.tariff_id is not None:
        return f"it was {how} at the tariff {stated.tariff_id}, in {currency}"
    return f"it was {how} at {money_text(per_kwh_minor, currency)} {currency} per kWh"


def other_tariff(bill: Bill, digest: str | None, known: Knowledge) -> str | None:
    """Return an objection unless the owner has published the tariff that came with the bill, which has ``digest``."""
    if bill.tariff_id is None or digest is None:
        return None
    published = known.tariff_digest
    authorization = known.authorization
    if authorization is not None and authorization.tariff_id == bill.tariff_id:
        published = authorization.tariff_digest or published
    if published is None:
        return f"the tariff {bill.tariff_id} isn't published to this driver"
    return None if digest == published else f"its tariff differs from the published {bill.tariff_id}"


def impossible_energy(bill: Bill, known: Knowledge) -> str | None:
    """Return an objection if the bill has more energy than the point can have delivered."""
    # The power comes from the most trustworthy source. The bill's own claim is the last.
    if known.authorization is not None and known.authorization.max_power_w is not None:
        power_w = known.authorization.max_power_w
    elif known.point is not None:
        power_w = known.point.max_power_w
    else:
        power_w = min(max(0, bill.place.max_power_w), POWER_W_MAX)

    # The bill's times are the partner's claim too, so the home's own clock bounds them.
    duration_ms = max(0, bill.ended_ms - bill.started_ms)
    if bill.corrections is not None and bill.corrections.assigned_wh:
        duration_ms += _UNTIMED_MS
    if known.longest_ms is not None:
        duration_ms = min(duration_ms, known.longest_ms)

    most_wh = plausible_energy_wh(power_w, duration_ms + CLOCK_ERROR_MS, None)
    return f"its point delivers at most {most_wh:,} Wh in that time" if bill.energy_wh > most_wh else None


def impossible_time(bill: Bill, known: Knowledge) -> str | None:
    """Return an objection if a bill is too early, or its tariff prices more time than the charge has, or than has passed."""
    from_ms = None if known.authorization is None else known.authorization.from_ms
    if from_ms is not None and known.now_ms + CLOCK_ERROR_MS < from_ms:
        return "it has arrived before its booking's start"
    if from_ms is not None and bill.started_ms < from_ms - _STATION_BEHIND_MS:
        return "it is dated more than a day before its booking, or its card's check"
    if bill.tariff_id is None:
        return None
    if any(period.duration_s < 0 or period.energy_wh < 0 for period in bill.periods):
        return "one of its periods is negative"
    plugged_in_s = sum(period.duration_s for period in bill.periods if period.state not in RESERVED_STATES)
    if 1000 * plugged_in_s > bill.ended_ms - bill.started_ms + _ROUNDING_MS:
        return "its periods are longer than its charge"
    priced_s = sum(period.duration_s for period in bill.periods if period.state in TIME_DIMENSIONS)
    if known.longest_ms is not None and 1000 * priced_s > known.longest_ms + CLOCK_ERROR_MS + _ROUNDING_MS:
        return f"it has {priced_s // 60:,} minutes, but at most {known.longest_ms // 60_000:,} have passed"
    return None


def overcharge(bill: Bill, tariff: Tariff | None) -> str | None:
    """Return an objection if a bill is too high by its own tariff and periods.

    One minor unit is allowed for rounding.
    """
    if tariff is None and bill.tariff_id is not None:
        return "its tariff is missing, or can't be read"
    if tariff is None:
        due_minor = cost_minor(bill.energy_wh, bill.price_per_kwh_minor)
    elif tariff.currency != bill.currency or sum(period.energy_wh for period in bill.periods) > bill.energy_wh:
        return "its tariff and periods don't fit its currency and energy"
    else:
        periods = [period.period() for period in bill.periods]
        try:
            due_minor = price(tariff, periods, bill.time_zone or "UTC").incl_minor
        except ArithmeticError, AssertionError, LookupError, OSError, TypeError, ValueError:
            return "it can't be priced from its tariff and periods"
    if bill.incl_minor <= due_minor + 1:
        return None
    return f"its tariff gives {money_text(due_minor, bill.currency)} {bill.currency}"
