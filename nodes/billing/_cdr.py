"""Bills as charge detail records (CDRs) of OCPI 2.2.1 and 2.3.0."""

import re
from dataclasses import dataclass, replace
from fractions import Fraction
from hashlib import sha256

from nodes.domain._bill_rules import REFUND
from nodes.domain.bill import Bill, BillKind, BillPeriod
from nodes.domain.pricing import Period, Priced, Tariff, cdr_members, simple_tariff, write_tariff
from nodes.domain.pricing._calendar import instant_text
from nodes.domain.pricing._tariff import Limit
from nodes.domain.tariff import minor_digits
from nodes.responses.record_json import Json
from nodes.store.codec import decoder

_ID_CHARS = 36
_AC_CONNECTORS = ("IEC_62196_T2", "IEC_62196_T1", "GBT_AC")
_ONE_PHASE_MAX_W = 7_400
_AC_MAX_W = 43_500
_POSTAL_CODE = re.compile(r"(\d[\d-]{3,6}(?: [A-Z]{2}|\d{0,3})) (.+)")
"""80331 München, 50030-230 Recife, 1012 AB Amsterdam."""
_NOT_IN_2_2_1 = {"SAE_J3400": "TESLA_S", "MCS": "IEC_62196_T2_COMBO"}
"""Standards that 2.2.1 doesn't have, with its nearest."""


@dataclass(frozen=True, slots=True)
class CdrFormat:
    """What a CDR needs and a node doesn't know. ``ZZ`` and ``ZZZ`` are codes of ISO 3166 that no country has."""

    version: str = "2.2.1"
    party: str = "ZZ-REC"
    country: str = "ZZZ"

    def cdr(self, json: Json, tariff: Tariff | None, signed_data: Json | None = None) -> Json:
        """Return the CDR of a bill's JSON. A credit has its bill's data, with only ``total_cost`` negated."""
        bill: Bill = decoder(Bill)({name: json[name] for name in Bill.__dataclass_fields__})
        is_credit = bill.kind is BillKind.CREDIT
        periods = tuple(map(_period, bill.periods))
        priced = Priced(bill.currency, bill.excl_minor, bill.incl_minor, bill.lines, bill.taxes, periods)
        priced = priced.negated() if is_credit else priced
        country_code, _, party_id = self.party.partition("-")
        owner = {"country_code": country_code, "party_id": party_id}
        tariff_id = bill.tariff_id or f"{bill.price_per_kwh_minor}-{bill.currency}-per-kwh"
        tariff = tariff or simple_tariff(bill.price_per_kwh_minor, bill.currency)
        if not priced.lines or priced.lines[-1].kind == REFUND:
            # OCPI has no refund and no waived fee. A tariff whose least and greatest price are the total says the same.
            scale = 10 ** minor_digits(bill.currency)
            total = Limit(Fraction(priced.excl_minor, scale), Fraction(priced.incl_minor, scale))
            tariff, tariff_id = replace(tariff, min_price=total, max_price=total), f"{bill.credits or bill.id}.total"
        tariff_id, ended = _id(tariff_id), instant_text(bill.ended_ms // 1000)
        cdr: Json = {
            **owner,
            "id": _id(bill.id),
            "session_id": _id(bill.session_id or bill.reservation_id or f"{bill.point_id}.{bill.started_ms}"),
            "cdr_token": {
                **owner,
                "uid": _id(bill.id_tag or bill.driver_id),
                "type": "APP_USER" if bill.id_tag is None else "RFID",
                "contract_id": _id(bill.driver_id),
            },
            "auth_method": "COMMAND" if bill.id_tag is None else "WHITELIST",
            "cdr_location": self._location(bill),
            "tariffs": [write_tariff(tariff, self.version, **owner, id=tariff_id, last_updated=ended)],
            **cdr_members(priced, self.version, is_credit, tariff_id),
            "last_updated": instant_text(bill.issued_ms // 1000),
        }
        if tariff.needs_time_zone:  # OCPI has it only in the Location, which a node doesn't publish
            cdr["cdr_location"]["time_zone"] = bill.time_zone or "UTC"
        if signed_data is not None:
            cdr["signed_data"] = signed_data
        return cdr if bill.credits is None else cdr | {"credit": True, "credit_reference_id": _id(bill.credits)}

    def _location(self, bill: Bill) -> Json:
        place = bill.place
        is_ac = place.max_power_w <= _AC_MAX_W if place.connector is None else place.connector in _AC_CONNECTORS
        standard = place.connector or ("IEC_62196_T2" if is_ac else "IEC_62196_T2_COMBO")
        phases = "AC_1_PHASE" if place.max_power_w <= _ONE_PHASE_MAX_W else "AC_3_PHASE"
        street, comma, city = (place.address or "").rpartition(",")
        postal = _POSTAL_CODE.fullmatch(city.strip()) if comma else None
        evse = sha256(bill.point_id.encode()).hexdigest()[:12].upper()
        return {
            "id": _id(bill.site_id or bill.point_id),
            "name": place.name,
            "address": (street.strip() if comma else place.address or "")[:45] or "unknown",
            "city": ((postal[2] if postal else city).strip()[:45] if comma else "") or "unknown",
            **({"postal_code": postal[1]} if postal else {}),
            "country": self.country,
            "coordinates": {"latitude": f"{place.lat or 0:.6f}", "longitude": f"{place.lon or 0:.6f}"},
            "evse_uid": _id(bill.point_id),
            "evse_id": f"{self.party.replace('-', '*')}*E{evse}",
            "connector_id": "1",
            "connector_standard": _NOT_IN_2_2_1.get(standard, standard) if self.version == "2.2.1" else standard,
            "connector_format": "SOCKET" if standard == "IEC_62196_T2" else "CABLE",
            "connector_power_type": phases if is_ac else "DC",
        }


def _period(period: BillPeriod) -> Period:
    power_w, current_a = (
        None if texts is None else (Fraction(texts[0]), Fraction(texts[1]))
        for texts in (period.power_w, period.current_a)
    )
    return Period(period.start_s, period.duration_s, period.state, period.energy_wh, power_w, current_a)


def _id(text: str) -> str:
    """Return an identifier that OCPI allows: up to 36 characters of printable ASCII. Any other gets a digest."""
    if len(text) <= _ID_CHARS and text.isascii() and text.isprintable():
        return text
    head = "".join(char for char in text if char.isascii() and char.isprintable())[:19]
    return f"{head}~{sha256(text.encode()).hexdigest()[:16]}"
