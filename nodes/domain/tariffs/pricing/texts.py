"""A tariff and a bill's lines for people, and as JSON for clients."""

import re
from collections.abc import Callable
from fractions import Fraction
from itertools import groupby
from typing import Any

from nodes.domain.amounts import CURRENCY_SIGNS, minor_digits
from nodes.domain.tariffs.pricing.calculator import Line, Priced
from nodes.domain.tariffs.pricing.numbers import decimal_text, money_text
from nodes.domain.tariffs.pricing.tariff import KINDS, WEEKDAYS, Component, Limit, Number, Restrictions, Tariff
from nodes.domain.tariffs.pricing.tariff_output import restrictions_json

_ORDER = ("energy", "time", "idle", "start", "reservation", "no_show")
"""Order in which prices are shown. The EU's AFIR wants prices per kWh first, then per minute, then per session."""
_WORDS = {
    "energy": ("{}", "{}"),
    "time": ("{} charging", "{} em recarga"),
    "idle": ("{} idle", "{} de ociosidade"),
    "start": ("{} per session", "{} por recarga"),
    "reservation": ("{} reserved", "{} de reserva"),
    "reservation_fee": ("{} per reservation", "{} por reserva"),
    "no_show": ("{} for a no-show", "{} se não comparecer"),
    "after": ("{} after {} min", "{} após {} min"),
    "idle_max": ("{}, up to {}", "{}, até {}"),
    "min_price": ("at least {}", "no mínimo {}"),
    "max_price": ("at most {}", "no máximo {}"),
    "free": ("Free", "Grátis"),
    "plus_taxes": ("plus taxes", "mais impostos"),
    "range": ("{} to {}", "{} a {}"),
    "count": ("{} ({} prices)", "{} ({} preços)"),
    "step": ("{} in steps of {}", "{} em frações de {}"),
    "else": ("else {}", "senão {}"),
    "days": ("Mon Tue Wed Thu Fri Sat Sun", "seg ter qua qui sex sáb dom"),
    "start_date": ("from {}", "a partir de {}"),
    "end_date": ("before {}", "antes de {}"),
    "min_kwh": ("from {} kWh", "a partir de {} kWh"),
    "max_kwh": ("up to {} kWh", "até {} kWh"),
    "min_duration": ("from {} after plugging in", "a partir de {} conectado"),
    "max_duration": ("up to {} after plugging in", "até {} conectado"),
    "min_power": ("from {} kW", "a partir de {} kW"),
    "max_power": ("below {} kW", "abaixo de {} kW"),
    "min_current": ("from {} A", "a partir de {} A"),
    "max_current": ("below {} A", "abaixo de {} A"),
}
"""The parts of a tariff's line, in English and Portuguese."""
_Say = Callable[..., str]
_LINE_NAMES = {
    "energy": "Energy",
    "time": "Charging time",
    "idle": "Idle time",
    "start": "Start fee",
    "reservation": "Reservation",
}
_MOST_PRICES_OF_A_KIND = 3


def summary(tariff: Tariff) -> dict[str, Any]:
    """Return what a driver needs to know, with gross prices as decimal text.

    Each of ``prices`` has ``kind``, ``price``, ``unit`` (kWh, min, h or empty), ``step`` (Wh or seconds) and ``when``
    (OCPI's restrictions). Of one kind and unit, the first whose ``when`` holds applies. ``is_plus_taxes``: taxes are added
    whose rates the tariff doesn't give. ``lines``: all that as one line, by language.
    """
    prices = [
        _price(tariff, component, restrictions)
        for components, restrictions in tariff.elements
        for component in components
    ]
    rates = [component.tax_percent for component in tariff.components] or [0]
    idle_max = (
        None if tariff.idle_max is None else Limit(*tariff.net_and_gross(tariff.idle_max, tariff.idle_tax_percent))
    )
    data = {
        "currency": tariff.currency,
        "is_plus_taxes": tariff.tax_included == "NO" and not any(component.taxes for component in tariff.components),
        "prices": sorted(prices, key=lambda price: (_ORDER.index(price["kind"]), not price["unit"])),
        "idle_after_min": decimal_text(Fraction(tariff.idle_grace_s, 60), 0, 2),
        "idle_max": _gross_limit(tariff, idle_max, 0),
        "min_price": _gross_limit(tariff, tariff.min_price, min(rates)),
        "max_price": _gross_limit(tariff, tariff.max_price, max(rates)),
        "texts": dict(tariff.texts),
    }
    sign = f"{CURRENCY_SIGNS.get(tariff.currency, tariff.currency)} "
    return data | {"lines": {language: _line(data, sign, language) for language in ("en", "pt")}}


def _price(tariff: Tariff, component: Component, restrictions: Restrictions) -> dict[str, Any]:
    when = restrictions_json(restrictions)
    kind = {"RESERVATION": "reservation", "RESERVATION_EXPIRES": "no_show"}.get(when.pop("reservation", ""))
    gross = tariff.gross_price(component)
    unit = {"ENERGY": "kWh", "FLAT": ""}.get(component.dimension)
    if unit is None:
        unit, seconds = tariff.time_unit
        gross = gross * seconds / 3600
    text = decimal_text(gross, minor_digits(tariff.currency), 4)
    return {
        "kind": kind or KINDS[component.dimension],
        "price": text,
        "unit": unit,
        "step": component.step,
        "when": when,
    }


def _gross_limit(tariff: Tariff, limit: Limit | None, tax_percent: Number) -> str | None:
    if limit is None:
        return None
    gross = Fraction(limit.net or 0) * (100 + tax_percent) / 100 if limit.gross is None else limit.gross
    return decimal_text(gross, minor_digits(tariff.currency), minor_digits(tariff.currency))


def summary_line(tariff: Tariff) -> str:
    """Return the gross prices in one line: ``EUR 0.289/kWh; 0.10/min idle after 10 min``."""
    line = _line(summary(tariff), "", "en")
    return line if line == _WORDS["free"][0] else f"{tariff.currency} {line}"


def _line(data: dict[str, Any], sign: str, language: str) -> str:
    """Return a summary as text, with ``sign`` before each amount."""

    def say(key: str, *values: object) -> str:
        return _WORDS[key][language == "pt"].format(*values)

    parts = []
    for (kind, is_fee), group in groupby(data["prices"], key=lambda price: (price["kind"], not price["unit"])):
        prices = list(group)
        always = next((index for index, price in enumerate(prices) if not price["when"]), len(prices))
        prices = prices[: always + 1]
        if any(Fraction(price["price"]) for price in prices):
            name = say("reservation_fee" if is_fee and kind == "reservation" else kind, "{}")
            if kind == "idle" and Fraction(data["idle_after_min"]):
                name = say("after", name, data["idle_after_min"])
            text = _prices_text(prices, name, sign, say)
            parts.append(
                say("idle_max", text, sign + data["idle_max"]) if kind == "idle" and data["idle_max"] else text
            )
    parts += [say(key, sign + data[key]) for key in ("min_price", "max_price") if data[key]]
    line = "; ".join([*parts, say("plus_taxes")] if parts and data["is_plus_taxes"] else parts) or say("free")
    return re.sub(r"(?<=\d)\.", ",", line) if language == "pt" else line


def _prices_text(prices: list[dict[str, Any]], name: str, sign: str, say: _Say) -> str:
    """Return the prices of one kind as text. ``name`` describes the kind, with a placeholder for the first amount."""

    def amount(price: dict[str, Any]) -> str:
        return sign + (f"{price['price']}/{price['unit']}" if price["unit"] else price["price"])

    if len(prices) > _MOST_PRICES_OF_A_KIND:
        ordered = sorted(prices, key=lambda price: Fraction(price["price"]) * (60 if price["unit"] == "min" else 1))
        return say("count", name.format(say("range", amount(ordered[0]), amount(ordered[-1]))), len(prices))
    texts: list[str] = []
    for price in prices:
        text = amount(price) if texts else name.format(amount(price))
        if price["unit"] and price["step"] > 1:
            text = say("step", text, f"{price['step']} Wh" if price["unit"] == "kWh" else _minutes(price["step"]))
        texts.append(
            f"{text} ({_when_text(price['when'], say)})" if price["when"] else say("else", text) if texts else text
        )
    return ", ".join(texts)


def _minutes(seconds: float) -> str:
    return f"{decimal_text(Fraction(str(seconds)) / 60, 0, 2)} min"


def _when_text(when: dict[str, Any], say: _Say) -> str:
    parts = []
    days = [WEEKDAYS.index(day) for day in when.get("day_of_week", ())]
    names = [say("days").split()[day] for day in days]
    if days:
        is_run = len(days) > 2 and days[-1] - days[0] == len(days) - 1
        parts.append(f"{names[0]}-{names[-1]}" if is_run else "/".join(names))
    if "start_time" in when:
        parts.append(f"{when['start_time']}-{when['end_time'].replace('00:00', '24:00')}")
    parts += (
        say(key, _minutes(value) if key.endswith("duration") else value) for key, value in when.items() if key in _WORDS
    )
    return " ".join(parts)


def line_text(line: Line, currency: str) -> str:
    """Return the description of a bill's line: ``Energy: 20.5 kWh at 0.25 EUR/kWh``."""
    if line.kind == "limit":
        return "Reduced to the maximum price" if line.unit_price.startswith("-") else "Raised to the minimum price"
    if not line.unit:
        return "Reservation fee" if line.kind == "reservation" else _LINE_NAMES[line.kind]
    text = f"{_LINE_NAMES[line.kind]}: {line.quantity} {line.unit} at {line.unit_price} {currency}/{line.unit}"
    return (
        text if line.step_surplus == "0" else f"{text}, of which {line.step_surplus} {line.unit} complete the last step"
    )


def priced_json(priced: Priced) -> dict[str, Any]:
    """Return totals, lines and taxes, with amounts as decimal text."""
    currency = priced.currency
    lines = [
        {
            "kind": line.kind,
            "text": line_text(line, currency),
            "quantity": line.quantity,
            "unit": line.unit,
            "unit_price": line.unit_price,
            "tax_percent": line.tax_percent,
            "excl_vat": money_text(line.excl_minor, currency),
            "incl_vat": money_text(line.incl_minor, currency),
        }
        for line in priced.lines
    ]
    taxes = [
        {
            "name": tax.name,
            "percent": tax.percent,
            "base": money_text(tax.base_minor, currency),
            "amount": money_text(tax.amount_minor, currency),
        }
        for tax in priced.taxes
    ]
    excl = money_text(priced.excl_minor, currency)
    incl = money_text(priced.incl_minor, currency)
    return {"currency": currency, "excl_vat": excl, "incl_vat": incl, "lines": lines, "taxes": taxes}
