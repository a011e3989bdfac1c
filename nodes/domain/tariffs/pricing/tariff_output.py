"""Writes a tariff as OCPI 2.2.1 or 2.3.0.

Features that OCPI can't express go into members of our own, which other readers ignore.
"""

import json
from decimal import ROUND_UP, Context
from fractions import Fraction
from typing import Any

from nodes.domain.tariffs.pricing.calendar import day_text, instant_text, time_text
from nodes.domain.tariffs.pricing.numbers import json_number
from nodes.domain.tariffs.pricing.tariff import WEEKDAYS, Component, Limit, Restrictions, Tariff, Tax
from nodes.domain.tariffs.pricing.tariff_input import BOUNDS, LIMIT_KEYS, VAT

NO_PARTY = "ZZ-REC"
PARTY_PATTERN = r"^[A-Z]{2}-[A-Z0-9]{3}$"
"""Pattern of an operator's id in OCPI. ``NO_PARTY`` stands in for an unknown id: no country has the code ``ZZ``."""
_NET_DIGITS = Context(prec=14, rounding=ROUND_UP)
"""Decimal context for deriving a net price from a gross price.

It rounds up, so that a total of exactly half a cent is still rounded up.
"""


def write_tariff(tariff: Tariff, version: str = "2.3.0", **identity: str) -> dict[str, Any]:
    """Return a tariff as JSON data. Version 2.3.0 reads back as the same tariff; 2.2.1 has only net prices.

    ``identity`` holds OCPI's ``country_code``, ``party_id``, ``id`` and ``last_updated``.
    """
    if version not in LIMIT_KEYS:
        raise ValueError(f"expected OCPI 2.2.1 or 2.3.0, found {version!r}")
    elements = []
    for components, restrictions in tariff.elements:
        element = {
            "price_components": [_component(tariff, component, version) for component in components],
            "restrictions": restrictions_json(restrictions) or None,
        }
        elements.append(given(element))
    members = {
        **identity,
        "currency": tariff.currency,
        "tax_included": tariff.tax_included,
        "elements": elements,
        "idle": _idle(tariff, version) or None,
        "min_price": _limit(tariff, tariff.min_price, version),
        "max_price": _limit(tariff, tariff.max_price, version),
        "start_date_time": None if tariff.valid_from_s is None else instant_text(tariff.valid_from_s),
        "end_date_time": None if tariff.valid_until_s is None else instant_text(tariff.valid_until_s),
        "tariff_alt_text": [{"language": language, "text": text} for language, text in tariff.texts] or None,
        **json.loads(tariff.other_members),
    }
    if version == "2.2.1":
        members.update(tax_included=None, preauthorize_amount=None)
    return given(members)


def party_members(party: str) -> dict[str, str]:
    """Return the members by which OCPI names the owner of an object."""
    return {"country_code": party[:2], "party_id": party[3:]}


def _idle(tariff: Tariff, version: str) -> dict[str, Any]:
    members = {"after_min": json_number(Fraction(tariff.idle_grace_s, 60)) or None}
    if tariff.idle_max is not None:
        net, _ = tariff.net_and_gross(tariff.idle_max, tariff.idle_tax_percent)
        members["max"] = _net_number(net) if version == "2.2.1" else json_number(tariff.idle_max)
    return given(members)


def given(members: dict[str, Any]) -> dict[str, Any]:
    """Return the members that aren't ``None``."""
    return {key: value for key, value in members.items() if value is not None}


def restrictions_json(each: Restrictions) -> dict[str, Any]:
    """Return restrictions as OCPI has them."""
    members: dict[str, Any] = {
        "start_time": time_text(each.from_s) if each.has_hours else None,
        "end_time": time_text(each.until_s) if each.has_hours else None,
        "day_of_week": [WEEKDAYS[day] for day in each.weekdays] or None,
        "start_date": None if each.days.low is None else day_text(int(each.days.low)),
        "end_date": None if each.days.high is None else day_text(int(each.days.high)),
        "reservation": each.reservation,
    }
    for attribute, (name, size) in BOUNDS.items():
        for side, bound in zip(("min", "max"), getattr(each, attribute), strict=True):
            members[f"{side}_{name}"] = None if bound is None else json_number(Fraction(bound, size))
    return given(members)


def _component(tariff: Tariff, component: Component, version: str) -> dict[str, Any]:
    net, _ = tariff.net_and_gross(component.price, component.tax_percent)
    is_converted = version == "2.2.1" and net != component.price
    has_names = [tax.name for tax in component.taxes] not in ([], [VAT]) or any(
        tax.is_of_gross for tax in component.taxes
    )
    members = {
        "type": component.dimension,
        "price": _net_number(net) if is_converted else json_number(component.price),
        "vat": json_number(component.tax_percent) if component.taxes else None,
        "taxes": {tax.name: _tax(tax) for tax in component.taxes} if has_names else None,
        "step_size": component.step,
    }
    return given(members)


def _tax(tax: Tax) -> Any:
    return {"percent": json_number(tax.percent), "basis": "gross"} if tax.is_of_gross else json_number(tax.percent)


def _limit(tariff: Tariff, limit: Limit | None, version: str) -> dict[str, Any] | None:
    if limit is None:
        return None
    net_key, gross_key = LIMIT_KEYS[version]
    if limit.net is not None:
        return given(
            {net_key: json_number(limit.net), gross_key: None if limit.gross is None else json_number(limit.gross)}
        )
    assert limit.gross is not None
    net = limit.gross * 100 / (100 + tariff.components[0].tax_percent)  # OCPI requires one
    return {net_key: _net_number(net), gross_key: json_number(limit.gross), "gross_only": True}


def _net_number(net: Fraction) -> int | float:
    return json_number(Fraction(_NET_DIGITS.divide(net.numerator, net.denominator)))
