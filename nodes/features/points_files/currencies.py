"""Chooses the currency of the points for which a node's points file names none."""

from collections.abc import Mapping, Sequence
from dataclasses import replace

from nodes.domain.amounts import NO_CURRENCY, minor_digits, only_currency
from nodes.domain.point import Point, PointSpec
from nodes.domain.point_rules import currencies_of
from nodes.features.points_files.points_file import PointEntry, digest_of
from nodes.util.documents import DocumentError


def with_currencies(entries: Sequence[PointEntry], stored: Mapping[str, Point]) -> list[tuple[str, PointSpec]]:
    """Return the slugs and settings to import into a node that has the points ``stored``, by slug.

    A stored point keeps its currency. A new point takes the only currency of the node's and the file's other points.
    If no other point has a currency, a point in Brazil is in BRL. Otherwise ``DocumentError`` asks for the currency.
    A code that isn't in ISO 4217 also raises ``DocumentError``, unless the point has been imported with that code.
    """
    others = currencies_of(stored.values()) | {entry.spec.currency for entry in entries if not entry.without_currency}
    return [(entry.slug, _with_currency(entry, stored.get(entry.slug), others)) for entry in entries]


def _with_currency(entry: PointEntry, point: Point | None, others: set[str]) -> PointSpec:
    spec = entry.spec
    draft = entry.without_currency
    is_stored = point is not None and (point.spec.currency == spec.currency or point.spec.file_digest == entry.digest)
    if entry.unknown_currency is not None and not is_stored:
        raise DocumentError([entry.unknown_currency])
    if draft is None:
        return spec
    # This digest doesn't depend on the chosen currency, and changes as soon as the file names one.
    digest = digest_of(entry.slug, replace(spec, currency=NO_CURRENCY, file_digest=None))
    if point is not None and point.spec.file_digest in (entry.digest, digest):
        return point.spec
    currency = only_currency(others) if point is None else point.spec.currency
    if currency == spec.currency or (currency is None and not others and spec.location.is_surely_in_brazil):
        return spec
    # The price was read with two decimals, and a price with more has become a tariff in BRL.
    if currency is None or minor_digits(currency) != minor_digits(spec.currency) or draft.tariff is not None:
        message = (
            f"the price of {entry.slug} has no currency, and the node can't take one from its other points; "
            f"add currency: {currency or 'EUR'} or another code to the point, or to the file's defaults"
        )
        raise DocumentError([draft.document.problem(draft.at, message)])
    return replace(spec, currency=currency, file_digest=digest)
