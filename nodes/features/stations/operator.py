"""An operator's operations on stations and cards: list, accept, delete, send commands. The API's routes call them."""

from collections.abc import AsyncIterator, Callable, Mapping, Sequence
from dataclasses import replace
from typing import Any

import orjson

from nodes.actors.node_actor import NodeActor
from nodes.config import CALL_TIMEOUT_S
from nodes.domain.json_object import Json
from nodes.domain.stations.history import EventKind
from nodes.domain.stations.station import Card, CardStatus, ConnectorPoint, Registration, Station, canonical_tag
from nodes.features.stations.actor import PENDING_S, StationActor
from nodes.features.stations.connections.credentials import give_password
from nodes.features.stations.connections.setting_calls import SettingCalls
from nodes.features.stations.gateway import StationGateway
from nodes.features.stations.ocpp.connection import Disconnected
from nodes.features.stations.ocpp.messages import ACCEPTING, status_in
from nodes.features.stations.ocpp.schemas import CallFailed, ErrorCode, check
from nodes.features.stations.profiles import PROFILE_ACTIONS
from nodes.features.stations.recorder import event_json
from nodes.features.stations.transactions.delivery import is_delivering
from nodes.features.stations.warnings import MAKE_LENIENT, NEEDS_RESTART
from nodes.ports import Clock
from nodes.responses.problem_types import PROBLEM_TYPES
from nodes.responses.problems import (
    CARD_IN_USE,
    INVALID_REQUEST,
    REPORTS_OUTSTANDING,
    STATION_IN_USE,
    STATION_OFFLINE,
    STATION_REFUSED,
    UNKNOWN_CARD,
    UNKNOWN_STATION,
    problem,
)
from nodes.responses.record_json import record_json
from nodes.responses.response import Response
from nodes.responses.versions import check_version, version_of
from nodes.util.long_work import paced
from nodes.util.names import folded

BOOT_AGAIN_S = 3.0 * PENDING_S
"""Wait before a boot is triggered at a station whose registration has changed.

Stations should boot again by themselves after ``PENDING_S``, but some don't.
"""
REPORTED_MS = 10_000
"""Time without a report after which a station has no more stored reports.

Stations send their backlog without pauses.
"""
_NEEDS_CREDENTIALS = (
    "without a password or a certificate, anybody could connect as this station and bill its drivers. "
    "Give it a password or a certificate_name, or choose without_credentials (recarga station accept --without-credentials)"
)
_REFUSED_CARDS = 10
_HEARTBEAT = "TriggerMessage", {"requestedMessage": "Heartbeat"}


class StationOperator:
    """Answers requests about the stations and cards of a node."""

    def __init__(self, gateway: StationGateway, node_actor: NodeActor, clock: Clock) -> None:
        self._gateway = gateway
        self._registry = gateway.registry
        self._node_actor = node_actor
        self._clock = clock

    def stations(self) -> list[Json]:
        """Return all stations, sorted by id."""
        return list(map(self._json, self._sorted_stations()))

    async def each_station(self) -> AsyncIterator[Json]:
        """Yield the same items as ``stations``, letting other tasks run in between."""
        async for station in paced(self._sorted_stations()):
            yield self._json(station)

    def _sorted_stations(self) -> list[Station]:
        return [station for _, station in sorted({**self._registry.unknown, **self._registry.stations}.items())]

    def station_version(self, station_id: str) -> int:
        """Return the version of a station's settings, without its password; 0 if the station isn't stored."""
        station = self._registry.stations.get(station_id)
        if station is None:
            return 0
        credentials = station.certificate_name, station.without_credentials
        return version_of((station.registration, station.connectors, station.lenient, station.meter_keys, credentials))

    def card_version(self, id_tag: str) -> int:
        """Return the version of a card; 0: there is none."""
        card = self._registry.cards.get(id_tag)
        return 0 if card is None else version_of(record_json(card))

    def station(self, station_id: str) -> Response:
        """Return a station."""
        station = self._registry.find(station_id)
        return _unknown(station_id) if station is None else Response(200, orjson.dumps(self._json(station)))

    async def with_refused_cards(self, station_id: str) -> Response:
        """Return a station with the most recently refused cards."""
        refused = await self._gateway.history.read(station_id, (EventKind.CARD,), _REFUSED_CARDS)
        if (station := self._registry.find(station_id)) is None:
            return _unknown(station_id)
        more = {"refused_cards": [event_json(event) for event in refused]} if refused else {}
        return Response(200, orjson.dumps(self._json(station) | more))

    async def put(
        self,
        station_id: str,
        registration: Registration | None,
        connectors: Mapping[str, str] | None,
        password: str | None,
        certificate_name: str | None = None,
        lenient: bool | None = None,
        meter_keys: Sequence[str] | None = None,
        without_credentials: bool | None = None,
    ) -> Response:
        """Change or add a station. At a node with keys, only ``without_credentials`` opens a station to anybody.

        An empty ``certificate_name`` means that the station no longer needs a certificate.
        """
        if (flaw := self._flaw(station_id, connectors or {}, certificate_name)) is not None:
            return flaw
        given = {"lenient": lenient, "meter_keys": None if meter_keys is None else tuple(dict.fromkeys(meter_keys))}
        changes: dict[str, Any] = {name: value for name, value in given.items() if value is not None}
        if without_credentials is not None:
            changes["without_credentials"] = without_credentials
        if without_credentials:
            changes |= {"password_hash": None, "next_password_hash": None, "certificate_name": None}
        status: str | None = None
        # Only the present connection may get the password. Whoever connects from now on could be a stranger.
        actor = self._gateway.actors.get(station_id)
        recipient = None if actor is None else actor.connection
        if password is not None:
            new_hash = await self._registry.hash_of(password)
            if actor is None or recipient is None or actor.connection is not recipient:
                changes |= {"password_hash": new_hash, "next_password_hash": None}
            else:
                status, failure = await give_password(SettingCalls(actor, recipient), password, self._clock)
                if status is None:
                    await self._allow_password(station_id, new_hash, None)
                if failure is not None:
                    return problem(STATION_REFUSED, f"{station_id} {failure}")
                changes |= self._new_password(actor.record, new_hash, status)
        if connectors is not None:
            points = sorted((int(connector), point_id) for connector, point_id in connectors.items())
            changes["connectors"] = tuple(ConnectorPoint(*point) for point in points)
        if certificate_name is not None:
            changes["certificate_name"] = certificate_name or None
        # Read only now: the record may have changed while the password was set
        station = self._registry.find(station_id) or Station(id=station_id, created_ms=self._clock.now_ms())
        was = station.registration
        is_new = station_id not in self._registry.stations
        station = replace(station, registration=registration or (Registration.ACCEPTED if is_new else was), **changes)
        if self._opens_without_choice(station):
            return _invalid("password", _NEEDS_CREDENTIALS)
        actor = self._gateway.actors.get(station_id)
        unchecked = None if actor is None else actor.connection  # later connections are checked against the new record
        await self._registry.save(station)
        self._gateway.history.on_stored(station_id)
        if actor is not None and lenient:
            actor.warnings.withdraw(MAKE_LENIENT)
        if actor is not None and not actor.is_deleted:
            lacks_password = password is not None and actor.connection is unchecked and unchecked is not recipient
            self._update_connection(actor, was, status, lacks_password=lacks_password)
        self._gateway.on_ready(station)
        return self.station(station_id)

    async def delete(self, station_id: str, seen_version: int | None = None, *, is_forced: bool = False) -> Response:
        """Delete a station, and return its last state. ``is_forced``: delete even if it may have energy to report."""
        if (station := self._registry.find(station_id)) is None:
            return _unknown(station_id)
        actor = self._gateway.actor(station_id)
        is_silent = False
        if not is_forced and station.connectors and self._unreported(actor) is None:
            # A broken connection looks open until a ping fails. Any response will do, also an error.
            is_silent = await self._gateway.outcome(station_id, _HEARTBEAT) is None
        async with actor.turn:
            if actor.is_deleted:
                return _unknown(station_id)
            check_version(seen_version, self.station_version(station_id))
            if (point_id := self._point_in_use(actor)) is not None:
                return problem(STATION_IN_USE, f"{station_id} is charging at {point_id}; stop that session first")
            doubt = "doesn't respond" if is_silent else self._unreported(actor)
            if doubt is not None and not is_forced:
                return problem(REPORTS_OUTSTANDING, f"{station_id} {doubt}; let it report, or force the deletion")
            response = self.station(station_id)
            await self._gateway.delete(actor)
        return response

    async def dismiss(self, station_id: str, number: int) -> Response:
        """Remove an unassigned report, if it is still there, and return the station."""
        if station_id in self._registry.stations:
            self._gateway.actor(station_id).transactions.unassigned.dismiss(number)
            await self._node_actor.flushed()
        return self.station(station_id)

    async def command(self, station_id: str, action: str, payload: Json) -> Response:
        """Send a call to a station, and return its response."""
        if (station := self._registry.find(station_id)) is None:
            return _unknown(station_id)
        actor = self._gateway.actors.get(station_id)
        connection = None if actor is None else actor.connection
        if actor is None or connection is None:
            return problem(STATION_OFFLINE, f"{station_id} is not connected")
        if action in actor.dialect.from_station:
            return _invalid("action", f"{action} is sent by stations")
        in_sites = [
            connector.point_id
            for connector in station.connectors
            if self._gateway.limit_w(connector.point_id) is not None
        ]
        if action in PROFILE_ACTIONS and in_sites:
            advice = "Set a grid limit for the site, or take the station's points out of it"
            return _invalid("action", f"{in_sites[0]} is in a site, which sets the profiles of {station_id}. {advice}")
        try:
            check(connection.version, action, payload)
        except CallFailed as error:
            if error.code is ErrorCode.NOT_IMPLEMENTED:
                return _invalid("action", error.description)
            place = ["payload", *filter(None, error.details.get("place", "").split("/"))]
            return _invalid(".".join(place), error.description)
        new_password = actor.dialect.password_in(action, payload)
        command_id = self._gateway.new_id()
        status = "ANSWERED"
        response = dict[str, object]()
        is_lost = False
        try:
            response = await connection.call(action, payload, CALL_TIMEOUT_S, command_id, is_lenient=station.lenient)
        except CallFailed as error:
            status = "FAILED"
            response = {"code": str(error.code), "description": error.description, "details": error.details}
        except Disconnected:
            status = "FAILED"
            is_lost = True
            response = {"code": "Disconnected", "description": "the connection was lost", "details": {}}
        except TimeoutError:
            status = "TIMED_OUT"
            is_lost = True
        if new_password is not None and (is_lost or status_in(response) in ACCEPTING):
            await self._allow_password(station_id, await self._registry.hash_of(new_password), status_in(response))
        return Response(200, orjson.dumps({"id": command_id, "status": status, "response": response}))

    def cards(
        self, after: str, limit: int, search: str = "", driver_id: str | None = None, id_tags: Sequence[str] = ()
    ) -> Json:
        """Return a page of cards, without the cards that the node has made for apps.

        ``search``: part of the identifier or of the driver's name.
        """
        cards = self._registry.cards
        part_of_tag = canonical_tag(search)
        part_of_name = folded(search)
        named = (cards[canonical] for canonical in dict.fromkeys(map(canonical_tag, id_tags)) if canonical in cards)
        ids = sorted(
            card.id_tag
            for card in (named if id_tags else cards.values())
            if card.id_tag > after and not card.is_app and driver_id in (None, card.driver_id)
            if part_of_tag in card.id_tag or part_of_name in folded(card.driver_id)
        )
        items = [self._listed_card(cards[id_tag]) for id_tag in ids[:limit]]
        return {"items": items, "next_cursor": ids[limit - 1] if len(ids) > limit else None}

    def _listed_card(self, card: Card) -> Json:
        json = self._card_json(card)
        withdrawals = self._gateway.withdrawals
        json["version"] = self.card_version(card.id_tag)
        if behind := withdrawals.stations_behind(card.id_tag):
            json["stations_behind"] = behind
        return json

    def _card_json(self, card: Card) -> Json:
        json = record_json(card.at(self._clock.now_ms()))
        if self._gateway.registry.is_blocked(card.driver_id):
            json["driver_blocked"] = True
        return json

    async def put_card(
        self, card: Card, announce: Callable[[], None] | None = None, *, if_new: bool = False
    ) -> Response:
        """Add or change a card.

        With ``if_new``, no existing card is changed, and an identical card counts as a repeated request.
        ``announce`` is called in the transaction that stores the card.
        """
        if card.status is CardStatus.CONCURRENT_TX:
            return _invalid("status", "expected ACCEPTED, BLOCKED, EXPIRED or INVALID")
        known = self._registry.cards.get(card.id_tag)
        if if_new and known is not None and record_json(known) != record_json(card):
            await self._node_actor.flushed()
            detail = f"{card.id_tag} is registered for {known.driver_id}, and {known.at(self._clock.now_ms()).status}"
            return problem(PROBLEM_TYPES["card-exists"], f"{detail}; nothing was changed")
        self._registry.note_card(card)
        await self._commit(announce)
        if known is None or record_json(known) != record_json(card):
            self._gateway.on_cards_changed(card.driver_id)
        if known is not None and known.driver_id != card.driver_id:
            self._gateway.on_cards_changed(known.driver_id)
        return Response(200, orjson.dumps(self._card_json(card)))

    async def delete_card(self, id_tag: str, announce: Callable[[], None] | None = None) -> Response:
        """Delete a card, and return the deleted card. ``announce`` is called in the transaction that deletes it."""
        card = self._registry.card(id_tag)
        if card is None or card.is_app:
            return problem(UNKNOWN_CARD, f"this node knows no card {id_tag}")
        if (point_id := self._gateway.point_charging_with(card)) is not None:
            return problem(CARD_IN_USE, f"{card.id_tag} is charging at {point_id}; stop that session first")
        self._registry.drop_card(card, self._clock.now_ms())
        await self._commit(announce)
        self._gateway.on_cards_changed(card.driver_id)
        return Response(200, orjson.dumps(record_json(card)))

    async def _commit(self, announce: Callable[[], None] | None) -> None:
        if announce is not None:
            announce()
        await self._node_actor.flushed()

    def _point_in_use(self, actor: StationActor) -> str | None:
        """Return a point at which a connected station charges, or at which a driver has just started by app."""
        for point in self._node_actor.points():
            if (session := point.session) is not None:
                place = self._registry.connectors.get(point.id)
                is_starting = session.station_id is None and place is not None and place[0] == actor.id
                if is_starting or (session.station_id == actor.id and actor.connection is not None):
                    return point.id
        return None

    def _unreported(self, actor: StationActor) -> str | None:
        """Return why a station may have unreported energy, or None if there is no such reason."""
        for point in self._node_actor.points():
            for session in (point.session, *point.open_sessions.values()):
                if session is not None and session.station_id == actor.id:
                    return f"hasn't reported the end of session {session.id}"
        station = actor.record
        if not station.connectors or station.last_seen_ms is None:
            return None
        if actor.connection is None:
            return "is not connected"
        if station.registration is not Registration.ACCEPTED:
            return "can't report new charges, because it is not accepted"
        if actor.may_be_charging:
            return "has a connector in use"
        if not actor.is_ready or self._clock.now_ms() - max(actor.ready_ms, actor.reported_ms) < REPORTED_MS:
            return "has connected or reported only seconds ago"
        return None

    def _update_connection(
        self, actor: StationActor, was: Registration, status: str | None, *, lacks_password: bool
    ) -> None:
        """Apply a station's changed record to the station's connection. ``status`` is its response to a new password."""
        station = actor.record
        if actor.connection is None:
            return
        if station.certificate_name not in (None, actor.certificate_name):
            actor.connection.close(1008, "the station needs its certificate")
        elif lacks_password:
            actor.connection.close(1008, "the station needs its password")
        elif station.registration is not was:
            self._gateway.later(BOOT_AGAIN_S, lambda: self._gateway.boot_again(station.id))
        if status == "RebootRequired":
            self._restart_for_password(actor)

    def _opens_without_choice(self, changed: Station) -> bool:
        """Whether a change would open a station of a node with keys to anybody, although no operator has chosen that."""
        stored = self._registry.stations.get(changed.id)
        was_open = stored is not None and stored.is_open
        return self._node_actor.config.has_keys and changed.is_open and not (was_open or changed.without_credentials)

    def _new_password(self, station: Station, new_hash: str, status: str | None) -> dict[str, Any]:
        """Return the changes to a station's record after a password was sent to the station.

        The old password stays valid until the station uses the new one. A first password is required as soon as the
        station has accepted it. Only a node without keys waits for a station that needs a restart first.
        """
        is_required = status in ACCEPTING if self._node_actor.config.has_keys else status == "Accepted"
        if station.password_hash is None and is_required:
            return {"password_hash": new_hash, "next_password_hash": None}
        return {"next_password_hash": new_hash}

    async def _allow_password(self, station_id: str, new_hash: str, status: str | None) -> None:
        """Store a new password that was sent to a station. ``status`` is the station's response, if there was one."""
        if (station := self._registry.find(station_id)) is not None:
            await self._registry.save(replace(station, **self._new_password(station, new_hash, status)))

    def _restart_for_password(self, actor: StationActor) -> None:
        """Restart a station to activate a new password, unless a restart may end or lose a charge."""
        is_in_use = actor.may_be_charging or self._point_in_use(actor) is not None
        if is_in_use or is_delivering(actor, self._clock.now_ms()):
            actor.warnings.warn(NEEDS_RESTART)
        else:
            self._gateway.send_later(actor.id, actor.dialect.restart())

    def _flaw(self, station_id: str, connectors: Mapping[str, str], certificate_name: str | None) -> Response | None:
        """Validate the connectors' points and the certificate name. Returns the problem, or None if both are valid."""
        if certificate_name is None and station_id in self._registry.unknown:
            certificate_name = self._registry.unknown[station_id].certificate_name
        holder = self._registry.certificate_holder(certificate_name) if certificate_name else None
        if holder not in (None, station_id):
            return _invalid("certificate_name", f"{certificate_name} is the certificate of {holder}")
        for connector, point_id in connectors.items():
            where = f"connectors.{connector}"
            if self._node_actor.point(point_id) is None:
                return _invalid(where, f"this node has no point {point_id}")
            other, number = self._registry.connectors.get(point_id, (station_id, 0))
            if other != station_id:
                return _invalid(where, f"{point_id} is connector {number} of {other}")
            if list(connectors.values()).count(point_id) > 1:
                return _invalid(where, f"{point_id} is named twice")
        return None

    def _json(self, station: Station) -> Json:
        actor = self._gateway.actors.get(station.id)
        status = {} if actor is None else actor.status
        numbers = sorted({connector.connector for connector in station.connectors} | (status.keys() - {0}))
        return {
            "id": station.id,
            "version": self.station_version(station.id),
            "node": self._node_actor.config.node_id,
            "protocol": station.protocol,
            "vendor": station.vendor,
            "model": station.model,
            "serial": station.serial,
            "firmware": station.firmware,
            "connected": actor is not None and actor.connection is not None,
            "last_seen_ms": max(0 if actor is None else actor.heard_ms, station.last_seen_ms or 0) or None,
            "registration": station.registration,
            "certificate_name": station.certificate_name,
            "certificate_request": None if actor is None else actor.certificate_request,
            "has_password": station.password_hash is not None,
            "without_credentials": station.without_credentials,
            "lenient": station.lenient,
            "meter_keys": station.meter_keys,
            "warning": None if actor is None else actor.warnings.last,
            "warning_ms": None if actor is None else actor.warnings.last_ms,
            "unassigned": [
                record_json(unassigned_report) | {"energy_wh": unassigned_report.energy_wh}
                for unassigned_report in station.unassigned
                if unassigned_report.bill_id is None
            ],
            "connectors": {
                str(number): self._connector_json(station, number, status.get(number)) for number in numbers
            },
        }

    def _connector_json(self, station: Station, number: int, status: str | None) -> Json:
        point_id = station.point_of(number)
        point = None if point_id is None else self._node_actor.point(point_id)
        fault = {} if point is None or point.fault is None else {"fault": point.fault}
        site = {} if (site_id := self._gateway.site_of(point_id)) is None else {"site_id": site_id}
        return {"point_id": point_id, "status": status} | fault | site


def _unknown(station_id: str) -> Response:
    return problem(UNKNOWN_STATION, f"this node knows no station {station_id}")


def _invalid(field: str, message: str) -> Response:
    return problem(INVALID_REQUEST, f"{field}: {message}", errors=[{"field": field, "message": message}])
