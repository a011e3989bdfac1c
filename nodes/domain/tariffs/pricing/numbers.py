"""Rounding of exact numbers, and their decimal text."""

from collections.abc import Sequence
from fractions import Fraction
from heapq import nlargest

from nodes.domain.amounts import minor_digits
from nodes.domain.tariffs.pricing.tariff import Number


def rounded(value: Number) -> int:
    """Round to the nearest whole number, with halves rounded away from zero."""
    whole = (2 * abs(value.numerator) + value.denominator) // (2 * value.denominator)
    return -whole if value.numerator < 0 else whole


def apportioned(total: int, shares: Sequence[Number]) -> list[int]:
    """Round shares so that they add up to their rounded total, by the largest remainder. A share of 0 stays 0."""
    parts = [rounded(share) for share in shares]
    while missing := total - sum(parts):
        assert any(shares), "there is no share to round"
        sign = 1 if missing > 0 else -1
        remainders = [(sign * (share - parts[index]), index) for index, share in enumerate(shares) if share]
        for _, index in nlargest(abs(missing), remainders):
            parts[index] += sign
    return parts


def decimal_text(value: Number, least_digits: int = 0, most_digits: int = 6) -> str:
    """Format a number with as many decimals as needed, from ``least_digits`` to ``most_digits``."""
    scaled = rounded(value * 10**most_digits)
    whole, rest = divmod(abs(scaled), 10**most_digits)
    decimals = str(rest).zfill(most_digits).rstrip("0").ljust(least_digits, "0")
    return f"{'-' if scaled < 0 else ''}{whole}{'.' if decimals else ''}{decimals}"


def money_text(amount_minor: int, currency: str) -> str:
    """Return an amount with the currency's decimals: ``12.30``."""
    digits = minor_digits(currency)
    return decimal_text(Fraction(amount_minor, 10**digits), digits, digits)


def json_number(value: Number) -> int | float:
    """Convert an exact decimal to the number that JSON writes with the same digits. Not for calculations."""
    return value.numerator if value.denominator == 1 else float(value)
