"""Converts the bills of outside parties to CDRs. A CDR is built only from data that never changes."""

from dataclasses import replace

import orjson

from nodes.domain.json_object import Json
from nodes.domain.ocpi import party_session_id
from nodes.domain.partners.bills import PartnerBill
from nodes.features.billing.cdr_export import CdrFormat, standard_in
from nodes.features.ocpi.messages import time_text
from nodes.features.ocpi.parties import Parties
from nodes.features.ocpi.prices import for_other_readers
from nodes.features.ocpi.publication import Publication
from nodes.features.ocpi.queries import StoredCdr
from nodes.features.ocpi.sessions import connector_of, consent_json
from nodes.features.tariffs.catalog import TariffCatalog


def cdr_id(entry: PartnerBill) -> str:
    """Return a CDR's id: the bill's number plus its time of issue, because a restored node reuses numbers."""
    return f"{entry.bill_id.partition('.')[2].upper()}-{entry.issued_ms}"


class Cdrs:
    """Completes the entries of parties' bills, and writes their CDRs."""

    def __init__(self, tariffs: TariffCatalog, parties: Parties, publication: Publication) -> None:
        self._tariffs = tariffs
        self._parties = parties
        self._publication = publication

    def completed(self, entry: PartnerBill) -> PartnerBill:
        """Return a new bill of an outside party with the location and time of its CDR. Other bills are returned unchanged."""
        if entry.partner not in self._parties.by_name:
            return entry
        place = orjson.dumps(self._publication.cdr_location(entry.point_id)).decode()
        return replace(entry, cdr_location=place, updated_ms=self._parties.next_time_ms(entry.partner))

    async def json(self, stored: StoredCdr, version: str) -> Json:
        """Return a CDR in OCPI's form. A credit has the location of the cancelled CDR."""
        entry, bill, consent, credited = stored
        tariff = None if bill.tariff_id is None else await self._tariffs.find(bill.tariff_id)
        cdr = CdrFormat(version, self._publication.own_id).cdr(orjson.loads(orjson.dumps(bill)), tariff)
        cdr["id"] = cdr_id(entry)
        cdr["session_id"] = party_session_id(entry.booking_id or entry.id, entry.contract_id)
        cdr["last_updated"] = time_text(entry.updated_ms or bill.issued_ms)
        if consent is not None:
            cdr |= consent_json(consent)
        if credited is not None:
            cdr["credit_reference_id"] = cdr_id(credited)
        if place := orjson.loads((credited or entry).cdr_location or "null"):
            place |= connector_of(consent)
            cdr["cdr_location"] = place | {"connector_standard": standard_in(version, place["connector_standard"])}
        for written in cdr["tariffs"]:
            for_other_readers(written, tariff, version)
        for period in cdr["charging_periods"]:
            period.pop("cancelled", None)
        return cdr
