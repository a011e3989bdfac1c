"""A tariff's summary, as nodes send it, in one line of the user's language."""

from collections.abc import Callable
from decimal import Decimal
from itertools import groupby
from typing import Any

_DAYS = ("MONDAY", "TUESDAY", "WEDNESDAY", "THURSDAY", "FRIDAY", "SATURDAY", "SUNDAY")
_BOUNDS = {"date": "", "kwh": " kWh", "duration": " min", "power": " kW", "current": " A"}
"""OCPI's restrictions with a lower and an upper bound, and their units."""
_MOST_PRICES_OF_A_KIND = 4


def tariff_line(summary: dict[str, Any], text: Callable[..., str], amount: Callable[[str], str]) -> str:
    """Return the gross prices in the summary's order. ``text`` translates a key, ``amount`` formats decimal text as money."""
    parts = []
    for (kind, _), group in groupby(summary["prices"], key=lambda each: (each["kind"], not each["unit"])):
        prices = list(group)
        prices = prices[: 1 + next((index for index, each in enumerate(prices) if not each["when"]), len(prices))]
        if any(Decimal(each["price"]) for each in prices):
            part = text(f"tariff.{kind}", price=_prices_text(prices, text, amount))
            has_grace = kind == "idle" and Decimal(summary["idle_after_min"])
            parts.append(text("tariff.after", price=part, n=summary["idle_after_min"]) if has_grace else part)
    parts += (text(f"tariff.{key}", price=amount(summary[key])) for key in ("min_price", "max_price") if summary[key])
    return "; ".join(parts) or text("tariff.free")


def _prices_text(prices: list[dict[str, Any]], text: Callable[..., str], amount: Callable[[str], str]) -> str:
    def rate(each: dict[str, Any]) -> str:
        return f"{amount(each['price'])}/{each['unit']}" if each["unit"] else amount(each["price"])

    if len(prices) > _MOST_PRICES_OF_A_KIND:
        ordered = sorted(prices, key=lambda each: Decimal(each["price"]) * (60 if each["unit"] == "min" else 1))
        return f"{rate(ordered[0])} – {rate(ordered[-1])}"
    texts = [f"{rate(each)} ({_when_text(each['when'], text)})" if each["when"] else rate(each) for each in prices]
    if len(prices) > 1 and not prices[-1]["when"]:
        texts[-1] = text("tariff.else", price=texts[-1])
    return ", ".join(texts)


def _when_text(when: dict[str, Any], text: Callable[..., str]) -> str:
    names = dict(zip(_DAYS, text("weekdays").split(), strict=True))
    parts = ["/".join(names.get(day, day) for day in when.get("day_of_week", ()))]
    if "start_time" in when:
        parts.append(f"{when['start_time']}–{when['end_time']}")
    for name, unit in _BOUNDS.items():
        for side, word in zip(("start", "end") if name == "date" else ("min", "max"), ("from", "below"), strict=True):
            if (value := when.get(f"{side}_{name}")) is not None:
                parts.append(text(f"tariff.{word}", value=f"{value // 60 if name == 'duration' else value}{unit}"))
    return " ".join(filter(None, parts))
