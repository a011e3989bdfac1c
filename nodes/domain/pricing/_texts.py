"""A tariff and a bill's lines for people, and as JSON for clients that have their own words."""

from fractions import Fraction
from itertools import groupby
from typing import Any

from nodes.domain.pricing._calculator import Line, Priced
from nodes.domain.pricing._numbers import decimal_text, money_text
from nodes.domain.pricing._tariff import KINDS, WEEKDAYS, Component, Limit, Number, Restrictions, Tariff
from nodes.domain.pricing._writing import restrictions_json
from nodes.domain.tariff import minor_digits

_ORDER = ("energy", "time", "idle", "start", "reservation", "no_show")
"""The EU's AFIR wants prices per kWh first, then per minute, then per session."""
_PRICE_WORDS = {
    "time": " charging",
    "idle": " idle",
    "start": " per session",
    "reservation": " reserved",
    "no_show": " for a no-show",
}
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
    whose rates the tariff doesn't give.
    """
    prices = [_price(tariff, each, restrictions) for components, restrictions in tariff.elements for each in components]
    rates = [each.tax_percent for each in tariff.components] or [0]
    return {
        "currency": tariff.currency,
        "is_plus_taxes": tariff.tax_included == "NO" and not any(each.taxes for each in tariff.components),
        "prices": sorted(prices, key=lambda each: (_ORDER.index(each["kind"]), not each["unit"])),
        "idle_after_min": decimal_text(Fraction(tariff.idle_grace_s, 60), 0, 2),
        "min_price": _gross_limit(tariff, tariff.min_price, min(rates)),
        "max_price": _gross_limit(tariff, tariff.max_price, max(rates)),
        "texts": dict(tariff.texts),
    }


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
    data = summary(tariff)
    parts = []
    for (kind, is_fee), group in groupby(data["prices"], key=lambda each: (each["kind"], not each["unit"])):
        prices = list(group)
        always = next((index for index, each in enumerate(prices) if not each["when"]), len(prices))
        prices = prices[: always + 1]
        if any(Fraction(each["price"]) for each in prices):
            words = " per reservation" if is_fee and kind == "reservation" else _PRICE_WORDS.get(kind, "")
            if kind == "idle" and tariff.idle_grace_s:
                words += f" after {data['idle_after_min']} min"
            parts.append(_prices_text(prices, words))
    parts += [
        f"{words} {data[key]}" for key, words in (("min_price", "at least"), ("max_price", "at most")) if data[key]
    ]
    if not parts:
        return "Free"
    return f"{tariff.currency} {'; '.join(parts)}{'; plus taxes' if data['is_plus_taxes'] else ''}"


def _prices_text(prices: list[dict[str, Any]], words: str) -> str:
    def amount(each: dict[str, Any]) -> str:
        return f"{each['price']}/{each['unit']}" if each["unit"] else each["price"]

    if len(prices) > _MOST_PRICES_OF_A_KIND:
        ordered = sorted(prices, key=lambda each: Fraction(each["price"]) * (60 if each["unit"] == "min" else 1))
        return f"{amount(ordered[0])} to {amount(ordered[-1])}{words} ({len(prices)} prices)"
    texts: list[str] = []
    for each in prices:
        text = amount(each) + ("" if texts else words)
        if each["unit"] and each["step"] > 1:
            is_energy = each["unit"] == "kWh"
            text += f" in steps of {each['step']} Wh" if is_energy else f" in steps of {_minutes(each['step'])}"
        texts.append(f"{text} ({_when_text(each['when'])})" if each["when"] else f"else {text}" if texts else text)
    return ", ".join(texts)


def _minutes(seconds: float) -> str:
    return f"{decimal_text(Fraction(str(seconds)) / 60, 0, 2)} min"


def _when_text(when: dict[str, Any]) -> str:
    parts = []
    days = [WEEKDAYS.index(day) for day in when.get("day_of_week", ())]
    names = [WEEKDAYS[day][:3].title() for day in days]
    if days:
        is_run = len(days) > 2 and days[-1] - days[0] == len(days) - 1
        parts.append(f"{names[0]}-{names[-1]}" if is_run else "/".join(names))
    if "start_time" in when:
        parts.append(f"{when['start_time']}-{when['end_time'].replace('00:00', '24:00')}")
    for key, template in (
        ("start_date", "from {}"),
        ("end_date", "before {}"),
        ("min_kwh", "from {} kWh"),
        ("max_kwh", "up to {} kWh"),
        ("min_duration", "from {} after plugging in"),
        ("max_duration", "up to {} after plugging in"),
        ("min_power", "from {} kW"),
        ("max_power", "below {} kW"),
        ("min_current", "from {} A"),
        ("max_current", "below {} A"),
    ):
        if key in when:
            parts.append(template.format(_minutes(when[key]) if key.endswith("duration") else when[key]))
    return " ".join(parts)


def line_text(line: Line, currency: str) -> str:
    """Return what a line is for: ``Energy: 20.5 kWh at 0.25 EUR/kWh``."""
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
    excl, incl = money_text(priced.excl_minor, currency), money_text(priced.incl_minor, currency)
    return {"currency": currency, "excl_vat": excl, "incl_vat": incl, "lines": lines, "taxes": taxes}
