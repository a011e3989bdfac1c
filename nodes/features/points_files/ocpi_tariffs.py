"""OCPI Tariffs: the tariff of a connector, and its price per kWh before VAT."""

from datetime import UTC, datetime
from decimal import Decimal
from typing import NamedTuple

from nodes.domain.tariffs.pricing import TariffReading, read_tariff
from nodes.features.points_files.context import Context, Notes
from nodes.features.points_files.draft import Draft, exact, minor_units, rounded_minor_units
from nodes.util.documents import Document, Path, Plain, Problem
from nodes.util.documents.problems import found
from nodes.util.iso_time import iso_time

TARIFFS_KEY = "tariffs"
EXPLICIT = "; give price_per_kwh_minor at the EVSE or its Location instead"
_FOR_EVERYBODY = (None, "REGULAR")  # OCPI's other TariffTypes are for some drivers only


class TariffError(ValueError):
    """A tariff that is not a single price per kWh: it also charges for time, a start or parking, or depends on conditions.

    A point gets such a tariff whole or not at all, because a part of it would mislead drivers.
    """


class Tariffs:
    """The OCPI tariffs of a file, by id."""

    def __init__(self, document: Document, problems: list[Problem], context: Context | None = None) -> None:
        given = document.data.get(TARIFFS_KEY, []) if isinstance(document.data, dict) else []
        self._context = context or Context()
        self._by_id: dict[str, tuple[Path, dict[str, Plain]]] = {}
        self._readings: dict[Path, TariffReading] = {}
        if not isinstance(given, list):
            problems.append(document.problem((TARIFFS_KEY,), f"expected a list of tariffs, found {found(given)}"))
            return
        for index, tariff in enumerate(given):
            name = tariff.get("id") if isinstance(tariff, dict) else None
            if isinstance(tariff, dict) and isinstance(name, str):
                self._by_id[name] = ((TARIFFS_KEY, index), tariff)
            else:
                problems.append(document.problem((TARIFFS_KEY, index), "expected a tariff with an id that is text"))

    def give_tariff(self, draft: Draft, connector: dict[str, Plain], *, has_zone: bool, has_default: bool) -> None:
        """Give a draft its connector's tariff, if the tariff is readable and more than a plain price per kWh.

        A plain price is a whole number of minor units. A default price replaces a tariff that has more than a price per
        kWh.
        """
        if not (candidates := self._candidates(connector)):
            return
        at, data = next(
            (candidate for candidate in candidates if is_valid(candidate[1], self._context.at)), candidates[0]
        )
        if at not in self._readings:
            self._readings[at] = read_tariff(data, is_foreign=True)
        tariff = self._readings[at].tariff
        if tariff is None or (tariff.needs_time_zone and not has_zone):
            return
        try:
            price_of(data)
        except ValueError as error:
            if has_default and isinstance(error, TariffError):
                return
        else:
            if not any(
                component.price and (component.tax_percent or component.step > 1) for component in tariff.components
            ):
                return
        draft.tariff = str(data["id"]), data, at

    def _candidates(self, connector: dict[str, Plain]) -> list[tuple[Path, dict[str, Plain]]]:
        tariffs = [self._by_id[name] for name in _tariff_ids(connector) if name in self._by_id]
        return [tariff for tariff in tariffs if tariff[1].get("type") in _FOR_EVERYBODY] or tariffs

    def give_price(self, draft: Draft, at: Path, connector: dict[str, Plain], *, has_default: bool) -> None:
        """Set a draft's price from its connector's tariff; add a problem if there is none, and no default either."""
        names = _tariff_ids(connector)
        candidates = self._candidates(connector)
        if not candidates:
            if not has_default:
                lacking = f"; the file has no tariff {found(names[0])}" if names else ""
                message = (
                    f"required, but missing{lacking}; give it at the EVSE, its Location or in defaults, or give the "
                    "connector tariff_ids and the file tariffs"
                )
                draft.lack("price_per_kwh_minor", (*at, "price_per_kwh_minor"), message)
            return
        valid = [candidate for candidate in candidates if is_valid(candidate[1], self._context.at)]
        tariff_at, tariff = (valid or candidates)[0]
        notes = self._context.notes
        if not valid:
            notes.add(f"no tariff is valid on {self._context.at:%Y-%m-%d}; the first one is taken", str(tariff["id"]))
        try:
            price = energy_price(tariff)
            rounding = notes if draft.tariff is None else Notes()  # a tariff has the exact price
            price_minor = rounded_minor_units(price.amount, price.currency, rounding, str(tariff["id"]))
        except ValueError as error:
            if draft.tariff is not None:
                draft.former["currency"] = draft.fields.get("currency", self._context.currency)
                draft.give("currency", tariff["currency"], (*tariff_at, "currency"))
            elif isinstance(error, TariffError):
                draft.lack("price_per_kwh_minor", *self._why_unusable(tariff_at, error))
                if has_default or self._context.assumes:
                    which = "aren't a single price per kWh" if has_default else "can't be used"
                    notes.add(f"tariffs that {which} are ignored", str(tariff["id"]))
            else:
                draft.fault("price_per_kwh_minor", tariff_at, str(error))
            return
        if price.includes_tax and draft.tariff is None:
            notes.add(
                "prices that include tax at a rate that the tariff doesn't give are taken as they are",
                str(tariff["id"]),
            )
        draft.give("price_per_kwh_minor", price_minor, tariff_at)
        draft.give("currency", price.currency, (*tariff_at, "currency"))
        _note_former_price(draft, candidates[0][1])

    def _why_unusable(self, at: Path, error: TariffError) -> tuple[Path, str]:
        reading = self._readings.get(at)
        if reading is not None and reading.problems:
            return (*at, *reading.problems[0].path), reading.problems[0].message
        if reading is not None and reading.tariff is not None and reading.tariff.needs_time_zone:
            return at, "the tariff has local times, so its Location needs a time_zone"
        return at, str(error)


def _tariff_ids(connector: dict[str, Plain]) -> list[str]:
    ids = connector.get("tariff_ids") or [connector.get("tariff_id")]  # the latter in OCPI 2.1.1
    return [name for name in ids if isinstance(name, str)] if isinstance(ids, list) else []


def _note_former_price(draft: Draft, first: dict[str, Plain]) -> None:
    """Record the price that earlier versions read: from the first tariff, valid or not, ignoring included tax."""
    try:
        former = price_of(first | {"tax_included": None})
    except ValueError:
        return
    if former != (draft.fields["price_per_kwh_minor"], draft.fields["currency"]):
        draft.former["price_per_kwh_minor"], draft.former["currency"] = former


def is_valid(tariff: dict[str, Plain], at: datetime) -> bool:
    """Whether a tariff applies at that time. An unreadable date is ignored."""
    start = _moment(tariff.get("start_date_time"))
    end = _moment(tariff.get("end_date_time"))
    return (start is None or start <= at) and (end is None or at < end)


def _moment(text: Plain) -> datetime | None:
    try:
        moment = iso_time(text) if isinstance(text, str) else None
    except ValueError:
        return None
    return moment.replace(tzinfo=UTC) if moment is not None and moment.tzinfo is None else moment


class EnergyPrice(NamedTuple):
    """The price of a kWh."""

    amount: Decimal
    currency: str
    includes_tax: bool = False
    """Whether tax at an unknown rate is still in the amount."""


def price_of(tariff: Plain) -> tuple[int, str]:
    """Return a tariff's price per kWh in the currency's minor unit, before VAT, and the currency.

    Raises ``TariffError`` naming what a point can't express or what is missing, and ``ValueError`` for a price that
    isn't a whole number of minor units.
    """
    price = energy_price(tariff)
    return minor_units(price.amount, price.currency), price.currency


def energy_price(tariff: Plain) -> EnergyPrice:
    """Return a tariff's price per kWh, before VAT if the rate is known. A tariff with only zero prices is free.

    Raises ``TariffError`` naming what a point can't express or what is missing.
    """
    if not isinstance(tariff, dict):
        raise TariffError(f"expected a tariff, found {found(tariff)}")
    currency = tariff.get("currency")
    if not isinstance(currency, str):
        raise TariffError(f"the tariff has no currency{EXPLICIT}")
    for limit in ("min_price", "max_price"):
        if tariff.get(limit) is not None:
            raise TariffError(f"the tariff has a {limit}, which a point cannot express{EXPLICIT}")
    elements = tariff.get("elements")
    components = (
        [component for element in elements for component in _components(element)] if isinstance(elements, list) else []
    )
    prices = {(price, vat) for kind, price, vat in components if kind == "ENERGY"}
    if components and not prices:  # OCPI's tariff that is free of charge has only a FLAT component
        return EnergyPrice(Decimal(0), currency)
    if len(prices) != 1:
        raise TariffError(f"the tariff has {len(prices) or 'no'} prices of type ENERGY; a point has one{EXPLICIT}")
    price, vat = prices.pop()
    amount = exact(price)
    if tariff.get("tax_included") != "YES" or not amount:
        return EnergyPrice(amount, currency)
    return EnergyPrice(amount / (1 + exact(vat or 0) / 100), currency, includes_tax=vat is None)


def _components(element: Plain) -> list[tuple[str, float, float | None]]:
    """Return type, price and VAT rate of an element's price components.

    Raises ``TariffError`` if a component other than energy has a price, or if the energy price has restrictions.
    """
    given = element.get("price_components") if isinstance(element, dict) else None
    if not isinstance(element, dict) or not isinstance(given, list):
        raise TariffError(f"the tariff has an element without price_components{EXPLICIT}")
    components: list[tuple[str, float, float | None]] = []
    for component in given:
        fields = component if isinstance(component, dict) else {}
        kind = fields.get("type")
        price = fields.get("price")
        vat = fields.get("vat")
        if isinstance(price, bool) or not isinstance(price, (int, float)):
            raise TariffError(f"expected the price of a component to be a number, found {found(price)}")
        if kind != "ENERGY" and price != 0:
            raise TariffError(f"the tariff charges for {found(kind)}, which a point cannot express{EXPLICIT}")
        components.append((str(kind), price, _rate(vat)))
    if element.get("restrictions") and any(kind == "ENERGY" for kind, _, _ in components):
        raise TariffError(f"the tariff's price has restrictions, which a point cannot express{EXPLICIT}")
    return components


def _rate(percent: Plain) -> float | None:
    if isinstance(percent, bool) or not isinstance(percent, (int, float)) or not 0 <= percent <= 100:
        return None
    return percent
