"""Prices periods. Amounts are exact until each of the two totals is rounded, once."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from fractions import Fraction
from typing import NamedTuple

from nodes.domain.amounts import minor_digits
from nodes.domain.tariffs.pricing.calendar import clock_cuts, local_seconds
from nodes.domain.tariffs.pricing.numbers import apportioned, decimal_text, rounded
from nodes.domain.tariffs.pricing.periods import RESERVED_STATES, Period, Usage, matches_of, moments_of, periods_of
from nodes.domain.tariffs.pricing.tariff import DAY_S, Component, Moment, Number, Tariff, Tax

_VOLUME_PER_PRICE = {"ENERGY": 1000, "TIME": 3600, "PARKING_TIME": 3600, "FLAT": 1}
_KINDS = ("energy", "time", "idle", "start", "reservation")


@dataclass(frozen=True, slots=True)
class Line:
    """A line of a bill: the cost of one component, or the adjustment by a minimum or maximum price."""

    kind: str
    """The kind of line: ``energy``, ``time``, ``idle``, ``start``, ``reservation`` or ``limit``."""
    volume: int
    """The billed Wh or seconds; 1 for a fee."""
    quantity: str
    """The billed volume in ``unit``, as decimal text."""
    unit: str
    """``kWh``, ``min`` or ``h``; empty for a fee or a limit."""
    unit_price: str
    """The price per ``unit``, net or gross as the tariff states it."""
    tax_percent: str | None
    excl_minor: int
    incl_minor: int
    from_s: int
    until_s: int
    step_surplus: str = "0"
    """The part of ``quantity`` that comes from rounding up to the component's step."""


@dataclass(frozen=True, slots=True)
class TaxAmount:
    """The amount of one tax."""

    name: str
    percent: str | None
    base_minor: int
    amount_minor: int


@dataclass(frozen=True, slots=True)
class Priced:
    """The cost of a charge. The lines add up to both totals, the taxes to their difference."""

    currency: str
    excl_minor: int
    incl_minor: int
    lines: tuple[Line, ...]
    taxes: tuple[TaxAmount, ...]
    periods: tuple[Period, ...]

    def negated(self) -> Priced:
        """Return the cost with all amounts negated, for a credit."""
        lines = tuple(replace(line, excl_minor=-line.excl_minor, incl_minor=-line.incl_minor) for line in self.lines)
        taxes = tuple(replace(tax, base_minor=-tax.base_minor, amount_minor=-tax.amount_minor) for tax in self.taxes)
        return Priced(self.currency, -self.excl_minor, -self.incl_minor, lines, taxes, self.periods)


@dataclass(slots=True)
class Item:
    """The volume priced by one price component, accumulated over periods."""

    kind: str
    tariff: Tariff
    component: Component
    from_s: int
    until_s: int = 0
    volume: Number = 0
    surplus: Number = 0


class Amount(NamedTuple):
    """An exact amount, before and after taxes."""

    net: Fraction
    gross: Fraction


def price_usage(tariff: Tariff, usage: Usage, zone: str | None) -> Priced:
    """Return the cost of a usage."""
    return price(tariff, periods_of(tariff, usage, zone), zone)


def price(tariff: Tariff, periods: Sequence[Period], zone: str | None) -> Priced:
    """Return the cost of periods, each at the prices of its start. The tariff's validity isn't checked."""
    items = _items(tariff, periods, zone)
    amounts = [_amount(item) for item in items]
    metered = Amount(
        sum((amount.net for amount in amounts), Fraction()), sum((amount.gross for amount in amounts), Fraction())
    )
    has_session = any(period.state not in RESERVED_STATES for period in periods)
    total = _limited(tariff, metered, has_session)
    scale = 10 ** minor_digits(tariff.currency)
    excl_minor = rounded(total.net * scale)
    incl_minor = rounded(total.gross * scale)
    taxes = _taxes(tariff, items, amounts, total, incl_minor - excl_minor)
    if total != metered:
        amounts.append(Amount(total.net - metered.net, total.gross - metered.gross))

    # Readers multiply a line's quantity by its price, so the amounts on that side of the tax are rounded first.
    taxes_minor = apportioned(incl_minor - excl_minor, [(amount.gross - amount.net) * scale for amount in amounts])
    if tariff.tax_included == "YES":
        grosses_minor = apportioned(incl_minor, [amount.gross * scale for amount in amounts])
        nets_minor = [gross - tax for gross, tax in zip(grosses_minor, taxes_minor, strict=True)]
    else:
        nets_minor = apportioned(excl_minor, [amount.net * scale for amount in amounts])
    lines = [_line(item, net, net + tax) for item, net, tax in zip(items, nets_minor, taxes_minor, strict=False)]
    if total != metered:
        net = nets_minor[-1]
        gross = nets_minor[-1] + taxes_minor[-1]
        stated = decimal_text(
            Fraction(gross if tariff.tax_included == "YES" else net, scale), minor_digits(tariff.currency)
        )
        end_s = periods[-1].start_s + periods[-1].duration_s
        lines.append(Line("limit", 1, "1", "", stated, None, net, gross, periods[0].start_s, end_s))
    return Priced(tariff.currency, excl_minor, incl_minor, tuple(lines), taxes, tuple(periods))


def _items(tariff: Tariff, periods: Sequence[Period], zone: str | None) -> list[Item]:
    """Return the volume that each component prices, rounded up to the steps."""
    items: dict[tuple[str, Component, str], Item] = {}
    last: dict[tuple[str, bool], Item] = {}
    """The last item of each kind, keyed by the kind and by whether the item is a fee."""
    has_priced_grace = False
    """Whether a grace period has a parking price.

    A grace period is parking, although it is free. So a grace period also keeps the charging time from being rounded
    up.
    """
    for period, moment in moments_of(tariff, periods, zone):
        own = period.tariff or tariff
        if period.state == "grace" and own.match("PARKING_TIME", moment) is not None:
            has_priced_grace = True
        if period.state in RESERVED_STATES:
            kinds = ("reservation", "reservation", "reservation")
        else:
            kinds = ("energy", "idle" if period.state == "idle" else "time", "start")
        volumes = (period.energy_wh, period.duration_s, 0 if (kinds[2], True) in last else 1)
        for kind, volume, found in zip(kinds, volumes, matches_of(own, period.state, moment), strict=True):
            if volume and found is not None:
                component = found[1]
                item = items.setdefault((kind, component, own.tax_included), Item(kind, own, component, period.start_s))
                is_fee = component.dimension == "FLAT"
                item.volume += volume
                item.until_s = period.start_s + (0 if is_fee else period.duration_s)
                last[kind, is_fee] = item

    for kind in ("energy", "reservation", "idle" if has_priced_grace or ("idle", False) in last else "time"):
        final = last.get((kind, False))
        if final is not None and final.component.step:
            priced = sum(
                item.volume for item in items.values() if item.kind == kind and item.component.dimension != "FLAT"
            )
            final.surplus = -priced % final.component.step if priced > 0 else 0
            final.volume += final.surplus
    return sorted(items.values(), key=lambda item: _KINDS.index(item.kind)) + _idle_reductions(tariff, items.values())


def _idle_reductions(tariff: Tariff, items: Iterable[Item]) -> list[Item]:
    """Return the items that lower the idle fee to its maximum: the same share of each price, with that price's
    taxes.
    """
    idle = [(item, item.component.price * item.volume / 3600) for item in items if item.kind == "idle"]
    total = sum(amount for _, amount in idle)
    if tariff.idle_max is None or total <= tariff.idle_max:
        return []
    share = tariff.idle_max / total - 1
    return [
        replace(
            idle_item,
            kind="limit",
            component=Component("FLAT", amount * share, idle_item.component.taxes),
            volume=1,
            surplus=0,
        )
        for idle_item, amount in idle
        if amount
    ]


def _amount(item: Item) -> Amount:
    stated = item.component.price * item.volume / _VOLUME_PER_PRICE[item.component.dimension]
    return Amount(*item.tariff.net_and_gross(stated, item.component.tax_percent))


def _limited(tariff: Tariff, metered: Amount, has_session: bool) -> Amount:
    """Apply the minimum and the maximum price.

    If a limit gives only the net or only the gross amount, the other amount keeps the average tax rate.
    """
    net, gross = metered
    for limit, bounded in ((tariff.min_price if has_session else None, max), (tariff.max_price, min)):
        if limit is None:
            continue
        if net * gross > 0:
            factor = gross / net
        else:
            factor = Fraction(100 + (tariff.components[0].tax_percent if _common_taxes(tariff) else 0), 100)
        if limit.net is not None and bounded(net, limit.net) != net:
            net = limit.net
            gross = net * factor if limit.gross is None else gross
        if limit.gross is not None and bounded(gross, limit.gross) != gross:
            gross = limit.gross
            net = gross / factor if limit.net is None else net
        if 0 <= gross < net:
            net = gross
    return Amount(net, gross)


def _common_taxes(tariff: Tariff) -> tuple[Tax, ...]:
    """Return the taxes of a tariff whose components all have the same rate, else none."""
    return tariff.components[0].taxes if len({component.tax_percent for component in tariff.components}) == 1 else ()


def _taxes(
    tariff: Tariff, items: list[Item], amounts: list[Amount], total: Amount, total_minor: int
) -> tuple[TaxAmount, ...]:
    """Divide the difference of the totals among the taxes. A limit changes all of them in proportion."""
    scale = 10 ** minor_digits(tariff.currency)
    bases: dict[Tax, Number] = {}
    for item, amount in zip(items, amounts, strict=False):
        for tax in item.component.taxes:
            bases[tax] = bases.get(tax, 0) + (amount.gross if tax.is_of_gross else amount.net)
    if not bases and total.gross == total.net:
        return ()
    net = sum(amount.net for amount in amounts)
    if not net and total.net:
        bases = {tax: total.gross if tax.is_of_gross else total.net for tax in _common_taxes(tariff)}
    elif net:
        bases = {tax: base * total.net / net for tax, base in bases.items()}
    weights = [base * tax.percent for tax, base in bases.items()]
    if total_minor and not sum(weights):  # a limit's two amounts differ, and no rate says why
        return (TaxAmount("Tax", None, rounded(total.net * scale), total_minor),)
    if sum(weights):
        shares = [total_minor * weight / sum(weights) for weight in weights]
    else:
        shares = [weight * scale / 100 for weight in weights]
    return tuple(
        TaxAmount(tax.name, decimal_text(tax.percent), rounded(base * scale), amount_minor)
        for (tax, base), amount_minor in zip(bases.items(), apportioned(total_minor, shares), strict=True)
    )


def _line(item: Item, excl_minor: int, incl_minor: int) -> Line:
    component = item.component
    unit, size = {"ENERGY": ("kWh", 1000), "FLAT": ("", 1)}.get(component.dimension) or item.tariff.time_unit
    unit_price = component.price * size / _VOLUME_PER_PRICE[component.dimension]
    return Line(
        kind=item.kind,
        volume=rounded(item.volume),
        quantity=decimal_text(Fraction(item.volume, size), 0, 4),
        unit=unit,
        unit_price=decimal_text(unit_price, minor_digits(item.tariff.currency)),
        tax_percent=decimal_text(component.tax_percent) if component.taxes else None,
        excl_minor=excl_minor,
        incl_minor=incl_minor,
        from_s=item.from_s,
        until_s=item.until_s,
        step_surplus=decimal_text(Fraction(item.surplus, size), 0, 4) if item.surplus else "0",
    )


def price_now_minor(tariff: Tariff, at_ms: int, zone: str | None, power_w: int | None = None) -> int:
    """Return the gross price of the first kWh of a charge that begins at ``at_ms``, rounded.

    A negative price gives 0.
    """
    power = None if power_w is None else (power_w, power_w)
    found = tariff.match("ENERGY", Moment(local_seconds(tariff, at_ms // 1000, zone), power_w=power))
    return max(0, rounded(tariff.gross_price(found[1]) * 10 ** minor_digits(tariff.currency))) if found else 0


def next_price_change_ms(tariff: Tariff, at_ms: int, zone: str | None, power_w: int | None = None) -> int | None:
    """Return when ``price_now_minor`` next changes, or ``None`` if the price never changes.

    If the price doesn't change within a week, return a time at which to ask again.
    """
    if not tariff.needs_time_zone:
        return None
    now_minor = price_now_minor(tariff, at_ms, zone, power_w)
    until_s = at_ms // 1000 + 7 * DAY_S
    cuts_ms = (at_s * 1000 for at_s in clock_cuts(tariff, at_ms // 1000, until_s, zone))
    return next(
        (cut_ms for cut_ms in cuts_ms if price_now_minor(tariff, cut_ms, zone, power_w) != now_minor), until_s * 1000
    )
