"""Tariffs, times and CDRs for the tests of pricing."""

from datetime import datetime
from zoneinfo import ZoneInfo

from nodes.domain.tariffs.pricing import Priced, Tariff, read_tariff

ZONE = "Europe/Berlin"
MINUTE = 60_000


def at(text: str, zone: str = ZONE) -> int:
    written = datetime.fromisoformat(text)
    return round(written.replace(tzinfo=written.tzinfo or ZoneInfo(zone)).timestamp() * 1000)


def tariff_of(**data) -> Tariff:
    reading = read_tariff(data, "EUR")
    assert reading.tariff is not None, reading.problems
    return reading.tariff


def element(dimension: str, price: float, step: int = 1, vat: float | None = None, **restrictions) -> dict:
    component = {"type": dimension, "price": price, "step_size": step, "vat": vat}
    return {"price_components": [component], "restrictions": restrictions}


def cdr_of(*periods: tuple[str, dict], end: str = "23:00", **members) -> dict:
    """Return a CDR of a Monday; its times are UTC."""
    charging_periods = [
        {
            "start_date_time": f"2026-03-02T{time}:00Z",
            "dimensions": [{"type": name, "volume": volume} for name, volume in volumes.items() if name.isupper()],
            "tariff_id": volumes.get("id"),
        }
        for time, volumes in periods
    ]
    times = {"start_date_time": charging_periods[0]["start_date_time"], "end_date_time": f"2026-03-02T{end}:00Z"}
    return {"currency": "EUR", **times, "charging_periods": charging_periods, **members}


def totals(priced: Priced) -> tuple[int, int]:
    return priced.excl_minor, priced.incl_minor
