"""Tariffs, and what a charge costs under one: pure functions with exact arithmetic (docs/reference/pricing_rules.md).

``read_tariff`` makes a ``Tariff``; ``periods_of`` cuts a ``Usage`` where its prices change; ``price`` turns periods into
lines and totals. A ``zone`` is the IANA name of the location's time zone, and may be ``None`` unless the tariff needs one.
"""

from nodes.domain.tariffs.pricing.calculator import (
    Line,
    Priced,
    TaxAmount,
    next_price_change_ms,
    price,
    price_now_minor,
    price_usage,
)
from nodes.domain.tariffs.pricing.cdr_input import CdrCheck, price_cdr
from nodes.domain.tariffs.pricing.cdr_output import cdr_members
from nodes.domain.tariffs.pricing.fields import Remark
from nodes.domain.tariffs.pricing.gaps import gap
from nodes.domain.tariffs.pricing.numbers import money_text
from nodes.domain.tariffs.pricing.periods import (
    Period,
    Usage,
    idle_fee_from_ms,
    periods_of,
    reservation_usage,
    simple_usage,
)
from nodes.domain.tariffs.pricing.tariff import Tariff, simple_tariff
from nodes.domain.tariffs.pricing.tariff_input import TariffReading, read_tariff, without_groups
from nodes.domain.tariffs.pricing.tariff_output import write_tariff
from nodes.domain.tariffs.pricing.texts import line_text, priced_json, summary, summary_line

__all__ = [
    "CdrCheck",
    "Line",
    "Period",
    "Priced",
    "Remark",
    "Tariff",
    "TariffReading",
    "TaxAmount",
    "Usage",
    "cdr_members",
    "gap",
    "idle_fee_from_ms",
    "line_text",
    "money_text",
    "next_price_change_ms",
    "periods_of",
    "price",
    "price_cdr",
    "price_now_minor",
    "price_usage",
    "priced_json",
    "read_tariff",
    "reservation_usage",
    "simple_tariff",
    "simple_usage",
    "summary",
    "summary_line",
    "without_groups",
    "write_tariff",
]
