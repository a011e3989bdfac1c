"""Bounds for a partner's bill.

The bounds are far above any bill that a node issues. They keep pricing, storing and exporting a bill quick and free of
errors.
"""

import re
from collections.abc import Iterator
from typing import Any

import orjson

from nodes.domain.amounts import CURRENCY_PATTERN
from nodes.domain.billing.bill import Bill, BillKind
from nodes.domain.fields import MS_MAX, NAME_CHARS_MAX
from nodes.domain.ids import BILL_ID_PATTERN, is_point_id
from nodes.domain.partners.contract import home_of

BILL_BYTES_MAX = 2_000_000
"""Maximum size of a partner's bill as JSON. It is enough for thousands of periods."""
TARIFF_BYTES_MAX = 1_000_000
"""Maximum size of a partner's tariff as JSON: 2 kB for each element that a tariff may have."""
_TEXT_CHARS_MAX = 2_000
_NUMBER_MAX = 10**15
_LATEST_S = MS_MAX // 2_000
_NUMBER_TEXT = re.compile(r"-?[0-9]{1,40}(\.[0-9]{1,40}|/[1-9][0-9]{0,39})?")
"""A decimal or a fraction. Exponents aren't allowed, because ``Fraction("1e90000000")`` computes for minutes."""


def is_within_bounds(bill: Bill) -> bool:
    """Whether a bill is for a contract, and all its texts, numbers and times are within their bounds."""
    try:
        document = orjson.dumps(bill)
    except orjson.JSONEncodeError:  # a number beyond 64 bits
        return False
    return (
        len(document) <= BILL_BYTES_MAX
        and all(map(_is_small, _values_in(orjson.loads(document))))
        and all(map(_NUMBER_TEXT.fullmatch, _number_texts(bill)))
        and all(0 <= at_s < _LATEST_S for at_s in _times_s(bill))
        and _has_valid_ids(bill)
        and _has_valid_periods(bill)
    )


def _values_in(data: Any) -> Iterator[Any]:
    if isinstance(data, dict | list):
        for member in data.values() if isinstance(data, dict) else data:
            yield from _values_in(member)
    else:
        yield data


def _is_small(value: Any) -> bool:
    if isinstance(value, str):
        return len(value) <= _TEXT_CHARS_MAX and "\0" not in value
    return value is None or abs(value) <= _NUMBER_MAX


def _number_texts(bill: Bill) -> Iterator[str]:
    """Yield the texts that are read as exact numbers."""
    for period in bill.periods:
        yield from period.power_w or ()
        yield from period.current_a or ()
    for line in bill.lines:
        yield from (line.quantity, line.unit_price, line.step_surplus)
        yield from filter(None, [line.tax_percent])
    yield from filter(None, (tax.percent for tax in bill.taxes))


def _times_s(bill: Bill) -> Iterator[int]:
    yield from (at_ms // 1000 for at_ms in (bill.started_ms, bill.ended_ms, bill.issued_ms))
    for period in bill.periods:
        yield from (period.start_s, period.start_s + period.duration_s)
    for line in bill.lines:
        yield from (line.from_s, line.until_s)


def _has_valid_ids(bill: Bill) -> bool:
    named = filter(None, (bill.session_id, bill.reservation_id, bill.credits))
    return bool(
        re.fullmatch(BILL_ID_PATTERN, bill.id)
        and bill.id.endswith(f".b{bill.number}")
        and re.fullmatch(CURRENCY_PATTERN, bill.currency)
        and is_point_id(bill.point_id)
        and home_of(bill.driver_id)
        and (bill.kind is BillKind.CREDIT) == bool(bill.credits)
        and all(name.isprintable() and len(name) < NAME_CHARS_MAX for name in named)
    )


def _has_valid_periods(bill: Bill) -> bool:
    """Whether every range of power or current in the periods is a pair: its minimum and its maximum."""
    for period in bill.periods:
        for extremes in (period.power_w, period.current_a):
            if extremes is not None and len(extremes) != 2:
                return False
    return True
