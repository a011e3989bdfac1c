"""The sessions of outside parties' drivers."""

from collections.abc import Iterable, Sequence
from dataclasses import replace

import orjson

from nodes.actors.node_actor import NodeActor
from nodes.domain.billing.bill import Bill
from nodes.domain.billing.usage import priced
from nodes.domain.ids import point_of
from nodes.domain.json_object import Json
from nodes.domain.ocpi import PartySession, Pass, party_session_id
from nodes.domain.partners.contract import home_of
from nodes.domain.session import SessionStatus
from nodes.domain.tariffs.pricing import Priced, simple_tariff
from nodes.domain.tariffs.pricing.cdr_output import price_json
from nodes.domain.tariffs.pricing.tariff_output import given, party_members
from nodes.features.ocpi.messages import time_text
from nodes.features.ocpi.parties import Parties
from nodes.features.ocpi.publication import Publication
from nodes.features.ocpi.queries import StoredSession
from nodes.features.tariffs.catalog import TariffCatalog
from nodes.ports import Clock
from nodes.util.hooks import Observers

LAST_STATES = ("COMPLETED", "INVALID")


def consent_json(consent: Pass) -> Json:
    """Return the members in which a session and its CDR say who has allowed the charge, and how."""
    token = {"uid": consent.uid, "type": consent.token_type, "contract_id": consent.contract_id}
    members = {
        "cdr_token": party_members(consent.owner) | token,
        "auth_method": consent.auth_method,
        "authorization_reference": consent.reference,
    }
    return given(members)


def connector_of(consent: Pass | None) -> Json:
    """Return the members of CdrLocation about the connector that a start by app has named, if it has."""
    members: Json = {} if consent is None or consent.connector is None else orjson.loads(consent.connector)
    return members


class Sessions:
    """Tracks the sessions of parties' drivers, and renders them for OCPI.

    Each change of a session is noted in the same transaction as the change, so that a crash can't hide the change from
    the party.
    """

    def __init__(
        self,
        node_actor: NodeActor,
        clock: Clock,
        tariffs: TariffCatalog,
        parties: Parties,
        publication: Publication,
        unsettled: Iterable[PartySession],
    ) -> None:
        self.on_changed: Observers[[PartySession]] = Observers()
        self._node_actor = node_actor
        self._clock = clock
        self._tariffs = tariffs
        self._parties = parties
        self._publication = publication
        self._unsettled: dict[str, dict[str, PartySession]] = {}
        """Unsettled sessions by session id and pass. A session has several passes if another card took it over."""
        for shown in unsettled:
            self._unsettled.setdefault(shown.session_id, {})[shown.pass_id] = shown

    def unsettled_of(self, name: str) -> list[PartySession]:
        """Return the sessions whose final state the party hasn't received."""
        return [
            shown for of_session in self._unsettled.values() for shown in of_session.values() if shown.partner == name
        ]

    def on_records(self, records: Sequence[object]) -> None:
        """Note a change for each event of a session and for each of its bills. Observes ``Journal.on_records``."""
        for record in records:
            if (session_id := getattr(record, "session_id", None)) is not None:
                self._note(session_id, getattr(record, "driver_id", None) or self._driver_of(session_id))

    def settle(self, shown: PartySession) -> None:
        """Mark a session as settled, which ends its pushes, unless it has changed since the state ``shown``."""
        of_session = self._unsettled.get(shown.session_id, {})
        if of_session.get(shown.pass_id) == shown:
            del of_session[shown.pass_id]
            if not of_session:
                del self._unsettled[shown.session_id]
            self._node_actor.journal.register(replace(shown, is_settled=True))

    async def json(self, stored: StoredSession, version: str) -> Json:
        """Return OCPI's Session. The first bill completes a session, and later corrections don't change it."""
        shown, consent, session, bill = stored
        status = _status_of(stored)
        place = self._publication.cdr_location(session.point_id)
        assert place is not None
        place |= connector_of(consent)
        energy_wh = 0
        ended_ms = None
        cost: Bill | Priced | None = None
        if status == "COMPLETED" and bill is not None:
            energy_wh = bill.energy_wh
            ended_ms = bill.ended_ms
            cost = bill
        elif status == "ACTIVE" and session.energy_wh:
            energy_wh = session.energy_wh
            flat = simple_tariff(session.price_per_kwh_minor, session.currency)
            tariff = flat if session.tariff_id is None else await self._tariffs.find(session.tariff_id)
            cost = priced(session, tariff, self._node_actor.clock.now_ms())
        members = {
            **party_members(self._publication.own_id),
            "id": shown.id,
            "start_date_time": time_text(session.started_ms),
            "end_date_time": None if ended_ms is None else time_text(ended_ms),
            "kwh": energy_wh / 1000,
            **consent_json(consent),
            "location_id": place["id"],
            "evse_uid": place["evse_uid"],
            "connector_id": place["connector_id"],
            "currency": session.currency,
            "total_cost": cost and price_json(cost.excl_minor, cost.incl_minor, cost.taxes, session.currency, version),
            "status": status,
            "last_updated": time_text(shown.updated_ms),
        }
        return given(members)

    def _driver_of(self, session_id: str) -> str | None:
        point = self._node_actor.point(point_of(session_id))
        session = None if point is None else point.known_session(session_id)
        return None if session is None else session.driver_id

    def _note(self, session_id: str, driver_id: str | None) -> None:
        pass_ids = list(self._unsettled.get(session_id, ()))
        is_of_party = home_of(driver_id or "") in self._parties.by_name
        if driver_id and is_of_party and driver_id not in pass_ids and point_of(session_id) in self._publication.places:
            pass_ids.append(driver_id)
        for pass_id in pass_ids:
            name = home_of(pass_id) or ""
            shown = PartySession(
                id=party_session_id(session_id, pass_id),
                partner=name,
                session_id=session_id,
                pass_id=pass_id,
                updated_ms=self._parties.next_time_ms(name),
            )
            self._unsettled.setdefault(session_id, {})[pass_id] = shown
            self._node_actor.journal.register(shown)
            self.on_changed(shown)


def _status_of(stored: StoredSession) -> str:
    _, consent, session, bill = stored
    has_begun = session.station_id is not None or session.energy_wh > 0
    if bill is not None and (has_begun or bill.incl_minor > 0):
        return "COMPLETED"
    if session.driver_id != consent.id or session.status is SessionStatus.INVALID:
        return "INVALID"
    if has_begun:
        return "ACTIVE"
    return "PENDING" if session.ended_ms is None else "INVALID"
