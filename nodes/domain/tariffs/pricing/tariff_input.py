"""Reads a tariff in the form of OCPI 2.2.1 or 2.3.0, or in the short form (docs/guides/write_a_tariff.md)."""

import json
import re
from collections.abc import Iterator
from dataclasses import replace
from fractions import Fraction
from typing import Any, NamedTuple, cast

from nodes.domain.amounts import CURRENCY_PATTERN, NO_CURRENCY, minor_digits
from nodes.domain.tariffs.pricing.fields import Field, Remark, Remarks, Slip
from nodes.domain.tariffs.pricing.numbers import json_number, rounded
from nodes.domain.tariffs.pricing.tariff import (
    DAY_S,
    KINDS,
    UNRESTRICTED,
    WEEKDAYS,
    Bounds,
    Component,
    Dimension,
    Element,
    Limit,
    Restrictions,
    Tariff,
    Tax,
)
from nodes.domain.tariffs.pricing.unreachable import unreachable, with_last_minute

ELEMENTS_MAX = 500  # five days of prices by the quarter of an hour
BOUNDS = {
    "energy_wh": ("kwh", 1000),
    "duration_s": ("duration", 1),
    "power_w": ("power", 1000),
    "current_a": ("current", 1),
}
"""Fields of ``Restrictions``: OCPI's name after ``min_`` and ``max_``, and how many of our units its unit has."""
LIMIT_KEYS = {"2.2.1": ("excl_vat", "incl_vat"), "2.3.0": ("before_taxes", "after_taxes")}
VAT = "VAT"
_NEVER = "the element never applies"
_OCPI_KEYS = (
    *("currency", "elements", "tax_included", "min_price", "max_price", "idle", "start_date_time", "end_date_time"),
    *("tariff_alt_text", "tariff_alt_url", "type", "energy_mix", "preauthorize_amount"),
    *("id", "country_code", "party_id", "last_updated"),
)
_RESTRICTION_KEYS = (
    *("start_time", "end_time", "start_date", "end_date", "day_of_week", "reservation"),
    *(f"{side}_{name}" for name, _ in BOUNDS.values() for side in ("min", "max")),
)
_TYPES = ("AD_HOC_PAYMENT", "PROFILE_CHEAP", "PROFILE_FAST", "PROFILE_GREEN", "REGULAR")
_TIME_PRICE_KEYS = ("per_min", "per_hour")
_PRICE_KEYS = ("energy", *_TIME_PRICE_KEYS, "start_fee")
_HOURS_KEYS = ("from", "until", "days")
_SHORT_KEYS = (
    *("currency", *_PRICE_KEYS, "idle", "reservation", "times"),
    *("vat", "taxes", "tax_included", "min_price", "max_price", "text"),
)


class TariffReading(NamedTuple):
    """The result of reading a tariff: the tariff, or the problems for which the tariff is refused."""

    tariff: Tariff | None
    problems: tuple[Remark, ...]
    warnings: tuple[Remark, ...]


def read_tariff(data: object, currency: str | None = None, is_foreign: bool = False) -> TariffReading:
    """Read a tariff from parsed JSON or YAML. Data with ``elements`` is in OCPI's form, other data in the short form.

    ``currency`` is the only accepted currency, and the default. ``is_foreign`` means that the tariff is another
    company's, so unknown keys and impossible restrictions in OCPI's form are only warnings.
    """
    remarks = Remarks(is_foreign)
    tariff = tariff_at(Field(data, (), remarks), currency)
    return TariffReading(tariff, tuple(remarks.problems), tuple(remarks.warnings))


def without_groups(data: Any) -> Any:
    """Return a tariff's data without ``groups``, which name other tariffs and mean nothing without them."""
    return {key: value for key, value in data.items() if key != "groups"} if isinstance(data, dict) else data


def tariff_at(root: Field, currency: str | None) -> Tariff | None:
    """Read the tariff at a place in a document. Returns None if the document has problems."""
    if not isinstance(root.value, dict):
        root.expected("a tariff, such as {energy: 0.289}")
        return None
    is_ocpi = "elements" in root.value
    root.remarks.is_foreign &= is_ocpi
    root.has_keys(_OCPI_KEYS if is_ocpi else _SHORT_KEYS)
    currency = _currency(root["currency"], currency)
    if is_ocpi:
        placed = [
            (element_field, _element(element_field))
            for element_field in root["elements"].required().items(ELEMENTS_MAX, 1)
        ]
    else:
        placed = list(_short_elements(root, currency))
    placed += _idle_elements(root["idle"], currency, needs_price=not is_ocpi and not root["times"])
    elements = [element for _, element in placed]
    if not is_ocpi:
        elements = _with_short_taxes(root, elements)
    elif placed and placed[-1][0].path == root["idle"].path:
        elements[-1] = _taxed_like(elements[-1], elements[:-1], root["idle"])
    tax_included = _tax_included(root, elements, is_ocpi)
    if tax_included == "N/A":
        elements = [
            element._replace(components=tuple(part._replace(taxes=()) for part in element.components))
            for element in elements
        ]
    tariff = Tariff(
        currency=currency,
        elements=with_last_minute(elements),
        tax_included=tax_included,
        min_price=_limit(root["min_price"], tax_included, currency),
        max_price=_limit(root["max_price"], tax_included, currency),
        idle_grace_s=rounded((root["idle"]["after_min"].number(0, 7 * 24 * 60) or 0) * 60),
        valid_from_s=root["start_date_time"].instant(),
        valid_until_s=root["end_date_time"].instant(),
        texts=_texts(root),
        other_members=_other_members(root),
        idle_max=_money(root["idle"]["max"], currency, 0),
    )
    _check_whole(root, tariff)
    if root.remarks.problems:
        return None
    for index, reason in unreachable(tariff.elements):
        placed[index][0].warn(reason)
    return tariff


def _check_whole(root: Field, tariff: Tariff) -> None:
    if not tariff.elements and not root.remarks.problems:
        root.refuse("expected a price, such as energy: 0.289 (0 for a free charge), or OCPI's elements")
    for least, most in zip(tariff.min_price or (), tariff.max_price or (), strict=False):
        if least is not None and most is not None and least > most:
            root["max_price"].object_to("is below min_price", "the maximum applies")
            break
    if (
        tariff.valid_from_s is not None
        and tariff.valid_until_s is not None
        and tariff.valid_from_s >= tariff.valid_until_s
    ):
        root["end_date_time"].object_to("is not after start_date_time", "the tariff is never valid")
    if (tariff.idle_grace_s or tariff.idle_max) and not tariff.has_idle_fee:
        root["idle"].warn("has no effect, because idle time has no price")
    if tariff.needs_current and not root.remarks.is_foreign:
        root["elements"].warn("restrictions of the current hold only at stations that report it")


def _currency(field: Field, wanted: str | None) -> str:
    if not field and wanted is not None:
        return wanted
    if not isinstance(field.value, str) or not re.fullmatch(CURRENCY_PATTERN, field.value.upper()):
        field.expected("a currency's code of ISO 4217, such as EUR or BRL")
        return NO_CURRENCY
    if wanted not in (None, field.value.upper()):
        field.refuse(f"expected {wanted}, found {field.value}: currencies can't be mixed")
    return field.value.upper()


def _tax_included(root: Field, elements: list[Element], is_ocpi: bool) -> str:
    field = root["tax_included"]
    has_taxes = any(part.tax_percent for element in elements for part in element.components)
    if isinstance(field.value, bool):  # YAML 1.1 reads YES and NO so
        return "YES" if field.value else "NO"
    if not field and has_taxes and not is_ocpi:
        field.refuse("is required with taxes: yes if the prices contain them, no if they are added")
    has_rates = any(part.taxes for element in elements for part in element.components)
    in_2_2_1 = "NO" if has_rates else "N/A"  # there, a component without a rate has no VAT
    included = field.choice(("YES", "NO", "N/A")) or (in_2_2_1 if is_ocpi else "YES")
    if included == "N/A" and has_taxes:
        field.warn("says that no tax applies, so the tax rates are ignored")
    return included


def _limit(field: Field, tax_included: str, currency: str) -> Limit | None:
    if not isinstance(field.value, dict):
        amount = _money(field, currency, 0)
        if amount is None:
            return None
        return Limit(None, amount) if tax_included == "YES" else Limit(amount, None)
    net_key, gross_key = LIMIT_KEYS["2.2.1" if field["excl_vat"] or field["incl_vat"] else "2.3.0"]
    field.has_keys((net_key, gross_key, "taxes", "gross_only"))
    net = field[net_key].required().number()
    gross = field[gross_key].number()
    if net is not None and gross is None and field["taxes"].value:  # written as 2.3.0's class Price
        gross = net + sum(tax["amount"].required().number() or 0 for tax in field["taxes"].items(10))
    if net is not None and gross is not None and 0 <= gross < net:
        field[gross_key].object_to(f"is below {net_key}", "it bounds both totals")
    return Limit(None if field["gross_only"].value is True and gross is not None else net, gross)


def _texts(root: Field) -> tuple[tuple[str, str], ...]:
    if root["text"] and "elements" not in root.value:
        return (("en", root["text"].text(512) or ""),)
    return tuple(
        (alt_text["language"].required().text(8) or "", alt_text["text"].required().text(2000) or "")
        for alt_text in root["tariff_alt_text"].items(50)
        if not root.remarks.is_foreign and alt_text.has_keys(("language", "text"))
    )


def _other_members(root: Field) -> str:
    if root.remarks.is_foreign:
        return "{}"
    url = root["tariff_alt_url"].text(255)
    mix = root["energy_mix"]
    amount = root["preauthorize_amount"].number(0)
    if url and not url.startswith(("https://", "http://")):
        root["tariff_alt_url"].expected("an address that begins with https://")
    if mix and (not isinstance(mix.value, dict) or len(json.dumps(mix.value, default=str)) > 4000):
        mix.expected("a mapping of at most 4,000 characters")
    members = {
        "type": root["type"].choice(_TYPES),
        "tariff_alt_url": url,
        "energy_mix": mix.value,
        "preauthorize_amount": None if amount is None else json_number(amount),
    }
    return json.dumps({key: value for key, value in members.items() if value is not None}, default=str)


def _element(field: Field) -> Element:
    if not field.has_keys(("price_components", "restrictions")):
        return Element(())
    restrictions = _restrictions(field["restrictions"])
    components: dict[Dimension, Component] = {}
    for component_field in field["price_components"].required().items(20, 1):
        if not component_field.has_keys(("type", "price", "vat", "taxes", "step_size")):
            continue
        dimension = cast("Dimension | None", component_field["type"].required().choice(KINDS))
        price = component_field["price"].required().number()
        step = component_field["step_size"].whole()
        taxes = _component_taxes(component_field)
        if dimension in components:
            component_field["type"].object_to(f"the element has a price for {dimension} already", "the first applies")
        elif restrictions.reservation and dimension in ("ENERGY", "PARKING_TIME"):
            component_field["type"].object_to(
                "a reservation can only have the prices FLAT and TIME", "this one never applies"
            )
        elif dimension is not None and price is not None:
            components[dimension] = Component(dimension, price, taxes, 1 if step is None else step)
    return Element(tuple(components.values()), restrictions)


def _component_taxes(field: Field) -> tuple[Tax, ...]:
    vat = _stated_percent(field["vat"], -100, 1000)
    if vat is not None and vat < 0:
        field["vat"].object_to("a tax rate can't be negative", "it is ignored")
        return ()
    if field["taxes"] and (isinstance(field["taxes"].value, dict) or not field.remarks.is_foreign):
        taxes = tuple(tax for tax, _ in _named_taxes(field["taxes"]))
        # The sum may have endless decimals, so it is compared with a tolerance.
        if vat is not None and abs(vat - Component("FLAT", vat, taxes).tax_percent) > 1e-6:
            field["vat"].refuse("is not the sum of the component's taxes")
        return taxes
    return () if vat is None else (Tax(VAT, vat),)


def _restrictions(field: Field) -> Restrictions:
    if not field.has_keys(_RESTRICTION_KEYS):
        return UNRESTRICTED
    ranges = {"days": ("start_date", "end_date", Bounds(field["start_date"].day(), field["end_date"].day()))}
    for attribute, (name, size) in BOUNDS.items():
        low, high = (field[key].number(0) for key in (f"min_{name}", f"max_{name}"))
        bounds = Bounds(None if low is None else low * size, None if high is None else high * size)
        ranges[attribute] = (f"min_{name}", f"max_{name}", bounds)
    for low_key, high_key, bounds in ranges.values():
        if bounds.high is not None and bounds.high <= (bounds.low or 0):
            lower = low_key if bounds.low is not None else "0"
            field[high_key].object_to(f"must be above {lower}: the upper bound itself is excluded", _NEVER)
    weekdays = {
        WEEKDAYS.index(day) for day_field in field["day_of_week"].items(50) if (day := day_field.choice(WEEKDAYS))
    }
    from_s, until_s = _hours(field["start_time"], field["end_time"])
    return Restrictions(
        from_s=from_s,
        until_s=until_s,
        weekdays=tuple(sorted(weekdays)),
        reservation=field["reservation"].choice(("RESERVATION", "RESERVATION_EXPIRES")),
        **{attribute: bounds for attribute, (_, _, bounds) in ranges.items()},
    )


def _hours(start: Field, end: Field) -> tuple[int, int]:
    from_s = (start.time_of_day() or 0) % DAY_S
    until_s = end.time_of_day() or DAY_S
    if from_s == until_s:
        end.object_to("is the same as the start; leave both out for the whole day", _NEVER)
    return from_s, until_s


def _short_elements(root: Field, currency: str) -> Iterator[tuple[Field, Element]]:
    for time_field in root["times"].items(ELEMENTS_MAX - 4):
        if time_field.has_keys((*_HOURS_KEYS, *_PRICE_KEYS, "idle_per_min")):
            idle = _priced("PARKING_TIME", time_field["idle_per_min"], currency, 60)
            components = _short_prices(time_field, currency) + idle
            if not components and not time_field.remarks.problems:
                time_field.refuse("expected a price for these times, such as energy: 0.19")
            yield time_field, Element(components, _short_hours(time_field))
    if components := _short_prices(root, currency):
        yield root, Element(components)
    reservation = root["reservation"]
    if reservation.has_keys(("fee", *_TIME_PRICE_KEYS, "no_show_fee")):
        if components := _priced("FLAT", reservation["no_show_fee"], currency):
            yield reservation, Element(components, Restrictions(reservation="RESERVATION_EXPIRES"))
        if components := _priced("FLAT", reservation["fee"], currency) + _time_price("TIME", reservation, currency):
            yield reservation, Element(components, Restrictions(reservation="RESERVATION"))


def _idle_elements(field: Field, currency: str, needs_price: bool) -> Iterator[tuple[Field, Element]]:
    if field.has_keys(("after_min", "max", *_TIME_PRICE_KEYS, *_HOURS_KEYS)):
        if components := _time_price("PARKING_TIME", field, currency):
            yield field, Element(components, _short_hours(field))
        elif (needs_price or any(field[key] for key in _HOURS_KEYS)) and not field.remarks.problems:
            field.refuse("expected a price: per_min or per_hour")


def _short_prices(field: Field, currency: str) -> tuple[Component, ...]:
    energy = _priced("ENERGY", field["energy"], currency)
    fee = _priced("FLAT", field["start_fee"], currency)
    return energy + _time_price("TIME", field, currency) + fee


def _time_price(dimension: Dimension, field: Field, currency: str) -> tuple[Component, ...]:
    if field["per_min"] and field["per_hour"]:
        field["per_hour"].refuse("expected either per_min or per_hour, found both", on_key=True)
    return _priced(dimension, field["per_min"], currency, 60) or _priced(dimension, field["per_hour"], currency)


def _priced(dimension: Dimension, field: Field, currency: str, factor: int = 1) -> tuple[Component, ...]:
    price = _money(field, currency, -(10**7))
    # As many digits as JSON keeps, so that the written tariff is the same.
    return () if price is None else (Component(dimension, Fraction(repr(json_number(price * factor)))),)


def _money(field: Field, currency: str, least: int) -> Fraction | None:
    if minor_digits(currency) == 0 and re.fullmatch(r"[1-9][0-9]{0,2},[0-9]{3}", str(field.value).strip()):
        field.refuse(f"the comma in {field.value} may separate decimals or thousands; write a point, or nothing")
    return field.number(least, 10**7)


def _short_hours(field: Field) -> Restrictions:
    hours = Restrictions(*_hours(field["from"], field["until"]))
    if not field["days"]:
        return hours
    written = field["days"].value
    weekdays: set[int] = set()
    for part in ",".join(map(str, written if isinstance(written, list) else [written])).split(","):
        names = [name.strip().upper() for name in re.split("[-\N{EN DASH}]", part, maxsplit=1)]
        ends = [index for name in names for index, day in enumerate(WEEKDAYS) if len(name) > 1 and day.startswith(name)]
        if len(ends) != len(names):
            field["days"].expected("weekdays such as mon-fri or [sat, sun]")
            return hours
        weekdays.update((ends[0] + count) % 7 for count in range((ends[-1] - ends[0]) % 7 + 1))
    if hours.from_s > hours.until_s and len(weekdays) < 7:
        field["days"].warn("these are the early and the late hours of each named day, not the night into the next day")
    return replace(hours, weekdays=tuple(sorted(weekdays)) if len(weekdays) < 7 else ())


def _named_taxes(field: Field) -> Iterator[tuple[Tax, set[str | None]]]:
    """Yield each tax with the kinds of price that it applies to. An empty set means all kinds."""
    if not isinstance(field.value, dict) or len(field.value) > 10:
        field.expected("up to 10 names with their percentages, such as {ICMS: 18}")
        return
    gross_percent = Fraction()
    for key in field.value:
        tax_field = field[key]
        name = Field(key, field.path, field.remarks).text(40)
        is_detailed = isinstance(tax_field.value, dict) and tax_field.has_keys(("percent", "for", "basis"))
        percent = _percent((tax_field["percent"] if is_detailed else tax_field).required())
        kinds = [tax_field["for"]] if isinstance(tax_field["for"].value, str) else tax_field["for"].items(10, 1)
        is_of_gross = tax_field["basis"].choice(("net", "gross")) == "gross"
        if (gross_percent := gross_percent + percent * is_of_gross) >= 100:
            tax_field.refuse("the taxes on the gross price must add up to less than 100 %")
            return
        yield Tax(name or "", percent, is_of_gross), {kind.choice((*KINDS.values(), "reservation")) for kind in kinds}


def _percent(field: Field) -> Fraction:
    return Fraction(rounded((_stated_percent(field, 0, 100) or 0) * 10**6), 10**6)


def _stated_percent(field: Field, lowest: int, highest: int) -> Fraction | None:
    """Read a tax rate. A tiny rate without a per cent sign is most likely a share, and so a slip."""
    value = field.value.removesuffix("%") if isinstance(field.value, str) else field.value
    percent = Field(value, field.path, field.remarks).number(lowest, highest)
    has_percent_sign = value != field.value
    if percent and 0 < percent < Fraction(3, 10) and not has_percent_sign and not field.remarks.is_foreign:
        read = f"{json_number(percent)} %"
        message = (
            f"is read as {read}; for {json_number(percent * 100)} %, write that number, or '{read}' if that is meant"
        )
        field.remarks.warnings.append(Slip(field.path, message))
    return percent


def _taxed_like(idle: Element, others: list[Element], field: Field) -> Element:
    """Give an idle fee that is stated beside OCPI's elements the same taxes as these elements."""
    taxes = {part.taxes for other in others for part in other.components} or {()}
    if len(taxes) > 1:
        field.refuse("the elements have several tax rates; write this price as a PARKING_TIME component with its vat")
    return idle._replace(components=(idle.components[0]._replace(taxes=taxes.pop()),))


def _with_short_taxes(root: Field, elements: list[Element]) -> list[Element]:
    taxes = list(_named_taxes(root["taxes"])) if root["taxes"] else []
    if root["vat"]:
        taxes.insert(0, (Tax(VAT, _percent(root["vat"])), set()))

    def taxed(component: Component, restrictions: Restrictions) -> Component:
        kind = "reservation" if restrictions.reservation else KINDS[component.dimension]
        return component._replace(taxes=tuple(tax for tax, kinds in taxes if not kinds or kind in kinds))

    return [
        Element(tuple(taxed(component, restrictions) for component in components), restrictions)
        for components, restrictions in elements
    ]
