"""Bills as charge detail records (CDRs) of OCPI 2.2.1 and 2.3.0."""

import re
from dataclasses import dataclass, replace
from fractions import Fraction
from hashlib import sha256

from nodes.domain.amounts import minor_digits
from nodes.domain.billing.bill import Bill, BillKind
from nodes.domain.billing.rules import REFUND
from nodes.domain.json_object import Json
from nodes.domain.partners.contract import home_of
from nodes.domain.tariffs.pricing import Period, Priced, Tariff, TaxAmount, cdr_members, simple_tariff, write_tariff
from nodes.domain.tariffs.pricing.calendar import instant_text
from nodes.domain.tariffs.pricing.numbers import decimal_text
from nodes.domain.tariffs.pricing.tariff import UNBOUNDED, Limit
from nodes.domain.tariffs.pricing.tariff_output import NO_PARTY, party_members
from nodes.store.codec import decoder

_ID_CHARS = 36
_AC_CONNECTORS = ("IEC_62196_T2", "IEC_62196_T1", "GBT_AC")
_ONE_PHASE_MAX_W = 7_400
_AC_MAX_W = 43_500
_POSTAL_CODE = r"(?:CEP:? )?(?P<code>\d{4,5}-\d{3,4}|\d{2}-\d{3}|\d{4} ?[A-Z]{2}\b|\d{3} \d{2}|\d{4,8}|[A-Z]{1,2}\d[A-Z\d]? \d[A-Z]{2})"
_CITY = r"(?P<city>[^\W\d][^\d,]+?)"
_STATE = r"(?: ?[-/,] ?| )[A-Z]{2}"
_PLACES = (
    re.compile(rf"(?!\D+, ?\d{{4}} )(?P<street>.+?), ?{_POSTAL_CODE} {_CITY}(?:{_STATE})?(?:,\D*)?"),
    re.compile(rf"(?P<street>.+?), ?{_CITY}(?:{_STATE})?,? {_POSTAL_CODE}(?<!, \d{{4}})(?:,\D*)?"),
    re.compile(rf"(?P<street>.+?), ?{_CITY} ?[-/,] ?[A-Z]{{2}}(?:,\D*)?"),
)
"""Patterns that split an address into street, city and postal code.

A city is recognised by the adjacent postal code or state: ``80331 München``; ``Leeds, LS1 4AB``; ``Recife - PE``. Any
other part of an address may as well be a district or a country. Four digits are a house number if the digits stand
alone, or if the street has no number.
"""
_NOT_IN_2_2_1 = {"SAE_J3400": "TESLA_S", "MCS": "IEC_62196_T2_COMBO"}
"""Connector standards missing from OCPI 2.2.1, each with the nearest standard of 2.2.1."""


@dataclass(frozen=True, slots=True)
class CdrFormat:
    """Converts bills to CDRs, adding the values that a CDR needs and a node doesn't know.

    ``ZZ`` and ``ZZZ`` are unassigned country codes of ISO 3166.
    """

    version: str = "2.2.1"
    party: str = NO_PARTY
    country: str = "ZZZ"
    driver_party: str | None = None
    """The OCPI party of drivers charging under a partner's contract."""

    def cdr(self, json: Json, tariff: Tariff | None, signed_data: Json | None = None) -> Json:
        """Return the CDR of a bill's JSON. A credit has the cancelled bill's data, with only ``total_cost`` negated."""
        bill = bill_from(json)
        is_credit = bill.kind is BillKind.CREDIT
        periods = tuple(period.period() for period in bill.periods) or (_whole_charge(bill),)
        priced = Priced(bill.currency, bill.excl_minor, bill.incl_minor, bill.lines, bill.taxes, periods)
        priced = priced.negated() if is_credit else priced
        owner = party_members(self.party)
        tariff_id = bill.tariff_id or flat_tariff_id(bill.price_per_kwh_minor, bill.currency)
        tariff = tariff or simple_tariff(bill.price_per_kwh_minor, bill.currency)
        if of_gross := {tax.name for component in tariff.components for tax in component.taxes if tax.is_of_gross}:
            rates = {tax: decimal_text(_net_rate(tax, tariff), 0, 4) for tax in priced.taxes if tax.name in of_gross}
            priced = replace(
                priced, taxes=tuple(replace(tax, percent=rates.get(tax, tax.percent)) for tax in priced.taxes)
            )
        is_capped = tariff.idle_max is not None and any(line.kind == "limit" for line in priced.lines)
        has_durations = any(restrictions.duration_s != UNBOUNDED for _, restrictions in tariff.elements)
        skips_duration = has_durations and any(period.is_skipped for period in bill.periods)
        if not priced.lines or priced.lines[-1].kind == REFUND or is_capped or skips_duration:
            # OCPI has no refund, no waived fee, no maximum of the idle fee, and no time that counts towards no duration.
            # A tariff whose least and greatest price are the total says the same.
            scale = 10 ** minor_digits(bill.currency)
            total = Limit(Fraction(priced.excl_minor, scale), Fraction(priced.incl_minor, scale))
            tariff = replace(tariff, min_price=total, max_price=total)
            tariff_id = f"{bill.credits or bill.id}.total"
        tariff_id = ocpi_id(tariff_id)
        ended = instant_text(bill.ended_ms // 1000)
        cdr: Json = {
            **owner,
            "id": ocpi_id(bill.id),
            "session_id": ocpi_id(bill.session_id or bill.reservation_id or f"{bill.point_id}.{bill.started_ms}"),
            "cdr_token": {
                **party_members(self._token_party(bill)),
                "uid": ocpi_id(bill.id_tag or bill.driver_id),
                "type": "APP_USER" if bill.id_tag is None else "RFID",
                "contract_id": ocpi_id(bill.driver_id),
            },
            "auth_method": "COMMAND" if bill.id_tag is None else "WHITELIST",
            "cdr_location": self._location(bill),
            "tariffs": [write_tariff(tariff, self.version, **owner, id=tariff_id, last_updated=ended)],
            **cdr_members(priced, self.version, is_credit, tariff_id),
            "last_updated": instant_text(bill.issued_ms // 1000),
        }
        for period in cdr["charging_periods"]:
            period["dimensions"] = _without_misleading_zeros(period["dimensions"], tariff)
        if tariff.needs_time_zone:  # OCPI has it only in the Location, which the reader may not have
            cdr["cdr_location"]["time_zone"] = bill.time_zone or "UTC"
        if signed_data is not None:
            cdr["signed_data"] = signed_data
        return cdr if bill.credits is None else cdr | {"credit": True, "credit_reference_id": ocpi_id(bill.credits)}

    def _token_party(self, bill: Bill) -> str:
        """Return the driver's company.

        If a partner's party isn't given, an unassigned code stands for the partner's node.
        """
        home = home_of(bill.driver_id)
        if home is None:
            return self.party
        return self.driver_party or f"ZZ-{sha256(home.encode()).hexdigest()[:3].upper()}"

    def _location(self, bill: Bill) -> Json:
        place = bill.place
        connector = connector_json(place.connector, place.max_power_w)
        found = next(filter(None, (pattern.fullmatch(place.address or "") for pattern in _PLACES)), None)
        parts = {"street": place.address or "unknown", "city": "unknown"} if found is None else found.groupdict()
        return {
            "id": ocpi_id(bill.site_id or bill.point_id),
            "name": place.name,
            "address": parts["street"][:45],
            "city": parts["city"][:45],
            **({"postal_code": parts["code"]} if "code" in parts else {}),
            "country": self.country,
            "coordinates": {"latitude": f"{place.lat or 0:.6f}", "longitude": f"{place.lon or 0:.6f}"},
            "evse_uid": ocpi_id(bill.point_id),
            "evse_id": evse_id_of(self.party, bill.point_id),
            "connector_id": connector["id"],
            "connector_standard": standard_in(self.version, connector["standard"]),
            "connector_format": connector["format"],
            "connector_power_type": connector["power_type"],
        }


def connector_json(connector: str | None, max_power_w: int) -> Json:
    """Return a point's connector in OCPI's form. Missing values are inferred from the standard and the power."""
    is_ac = max_power_w <= _AC_MAX_W if connector is None else connector in _AC_CONNECTORS
    standard = connector or ("IEC_62196_T2" if is_ac else "IEC_62196_T2_COMBO")
    phases = "AC_1_PHASE" if max_power_w <= _ONE_PHASE_MAX_W else "AC_3_PHASE"
    return {
        "id": "1",
        "standard": standard,
        "format": "SOCKET" if standard == "IEC_62196_T2" else "CABLE",
        "power_type": phases if is_ac else "DC",
    }


def standard_in(version: str, standard: str) -> str:
    """Return the name of a connector's standard in a version of OCPI."""
    return _NOT_IN_2_2_1.get(standard, standard) if version == "2.2.1" else standard


def evse_id_of(party: str, point_id: str) -> str:
    """Return the default EVSE id of a point, derived from the party and the point's id."""
    return f"{party.replace('-', '*')}*E{sha256(point_id.encode()).hexdigest()[:12].upper()}"


def flat_tariff_id(price_per_kwh_minor: int, currency: str) -> str:
    """Return the id of the tariff that stands for a point's own price."""
    return f"{price_per_kwh_minor}-{currency}-per-kwh"


def _without_misleading_zeros(dimensions: list[Json], tariff: Tariff) -> list[Json]:
    """Leave out a volume of 0 if the dimension has steps and several prices.

    Readers of a CDR round up by the last period that names a dimension, whereas the bill rounds up by the last period
    with a positive volume.
    """

    def misleads(dimension: Json) -> bool:
        components = {component for component in tariff.components if component.dimension == dimension["type"]}
        has_steps = len(components) > 1 and any(component.step > 1 for component in components)
        return has_steps and dimension["volume"] == 0 and dimension["type"] != "PARKING_TIME"

    return [dimension for dimension in dimensions if not misleads(dimension)] or [{"type": "MAX_POWER", "volume": 0}]


def _whole_charge(bill: Bill) -> Period:
    """Return a period that covers the whole charge. A CDR needs a period, and a partner's bill may have none."""
    duration_s = max(0, bill.ended_ms - bill.started_ms) // 1000
    return Period(bill.started_ms // 1000, duration_s, "charging", abs(bill.energy_wh))


def _net_rate(tax: TaxAmount, tariff: Tariff) -> Fraction:
    """Return a tax on the gross price in percent of the net price, which is how OCPI has all rates."""
    added = next(
        component.tax_percent for component in tariff.components if tax.name in [name for name, *_ in component.taxes]
    )
    return Fraction(tax.percent or 0) * (100 + added) / 100


def bill_from(json: Json) -> Bill:
    """Return the bill parsed from JSON, which may have further members, or lack members of later versions."""
    bill: Bill = decoder(Bill)({name: json[name] for name in Bill.__dataclass_fields__ if name in json})
    return bill


def ocpi_id(text: str) -> str:
    """Return an identifier valid in OCPI: up to 36 characters of printable ASCII.

    Other text is cut and gets a digest.
    """
    if len(text) <= _ID_CHARS and text.isascii() and text.isprintable():
        return text
    head = "".join(char for char in text if char.isascii() and char.isprintable())[:19]
    return f"{head}~{sha256(text.encode()).hexdigest()[:16]}"
