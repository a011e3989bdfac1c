"""OCPI's commands to start and stop a session.

The immediate response says whether the node accepted the command. The result, sent later, reports the station's response.
"""

import asyncio
from dataclasses import replace
from functools import partial

import orjson

from nodes.actors.node_actor import NodeActor
from nodes.auth.rate_limits import RateLimit, RateLimiter
from nodes.config import CALL_TIMEOUT_S
from nodes.domain.commands import PlugIn, Stop
from nodes.domain.ids import point_of
from nodes.domain.json_object import Json
from nodes.domain.ocpi import Party, origin_of
from nodes.domain.session import Session
from nodes.features.ocpi import queries
from nodes.features.ocpi.client import Client
from nodes.features.ocpi.messages import Refused, StartSession, Status, StopSession
from nodes.features.ocpi.parties import Parties
from nodes.features.ocpi.publication import Publication
from nodes.features.partners.agreements import PARTNERS_MAX
from nodes.features.partners.books import Books
from nodes.features.stations.gateway import StationGateway
from nodes.features.stations.ocpp.messages import ACCEPTING
from nodes.ports import Clock
from nodes.requests.request import Ask, Request
from nodes.util.own_commands import ask_until_decided
from nodes.util.supervisor import Supervisor

TIMEOUT_S = 60
_STATION_S = CALL_TIMEOUT_S - 5
"""How long the node waits for a station. A start can be cancelled only until the station's call times out."""
_RESULT_PAUSES_S = (0, 2, 4, 8)
"""Pause before each attempt to send a result."""
_STARTS = RateLimit(per_s=5, burst=200)
"""Rate limit for one party's starts. Each start is stored permanently, even if it is stopped at once."""
_NO_ORIGIN = "response_url isn't at one of the origins that the operator has named"


def command_response(result: str, text: str | None = None) -> Json:
    """Return OCPI's CommandResponse."""
    message = {} if text is None else {"message": [{"language": "en", "text": text}]}
    return {"result": result, "timeout": TIMEOUT_S} | message


class Commands:
    """Executes parties' start and stop commands, and sends the results.

    Pending results are kept only in memory. After a crash, the party learns the outcome from the session.
    """

    def __init__(
        self,
        node_actor: NodeActor,
        clock: Clock,
        ask: Ask,
        stations: StationGateway,
        books: Books,
        parties: Parties,
        client: Client,
        publication: Publication,
        supervisor: Supervisor,
    ) -> None:
        self._node_actor = node_actor
        self._clock = clock
        self._ask = ask
        self._registry = stations.registry
        self._books = books
        self._parties = parties
        self._client = client
        self._publication = publication
        self._supervisor = supervisor
        self._rates = RateLimiter(clock, PARTNERS_MAX)
        self._responses: dict[tuple[str, str], asyncio.Future[str]] = {}
        """Futures for the station's next response, by command and session."""
        stations.instructions.on_start_answered.add(lambda *response: self._on_response("start", *response))
        stations.instructions.stops.on_answered.add(lambda *response: self._on_response("stop", *response))

    async def start(self, party: Party, asked: StartSession) -> Json:
        """Start a session under a new pass. The party has checked the token."""
        point_id = self._point_of(asked)
        if origin_of(asked.response_url) not in party.origins:
            return command_response("REJECTED", _NO_ORIGIN)
        if not (self._parties.sends_drivers(party.id) and self._parties.acts_for(party, asked.token.owner)):
            return command_response(
                "REJECTED", f"the drivers of {asked.token.owner} aren't accepted from this platform"
            )
        if point_id is None:
            return command_response("REJECTED", "expected a published location, and evse_uid if it has several EVSEs")
        if point_id not in self._registry.connectors:
            return command_response("NOT_SUPPORTED", "the EVSE can't be started from afar")
        consent = self._parties.new_pass(party.id, asked.token, "COMMAND", asked.authorization_reference)
        if asked.connector_id:
            if (connector := self._publication.cdr_connector(point_id, asked.connector_id)) is None:
                return command_response("REJECTED", "the EVSE has no such connector")
            consent = replace(consent, connector=orjson.dumps(connector).decode())
        self._rates.take(party.id, _STARTS)
        journal = self._node_actor.journal
        journal.register(consent)
        # Not through the dispatcher, which lets only a node book under a contract.
        response = await self._node_actor.handle(Request(point_id, PlugIn(consent.id)))
        if response.status >= 500:
            raise Refused(response.json()["title"], Status.SERVER_ERROR, response.status)
        if response.status >= 300:
            journal.register(replace(consent, is_deleted=True))
            return command_response("REJECTED", response.json()["title"])
        session_id = response.json()["id"]
        follow = partial(self._follow_start, party.id, asked, session_id, self._expect("start", session_id))
        self._supervisor.once("ocpi_command", follow)
        return command_response("ACCEPTED")

    async def stop(self, party: Party, asked: StopSession, owner: str | None) -> Json:
        """Stop one of a party's sessions. If ``owner`` is given, the session must belong to a driver of that eMSP."""
        if origin_of(asked.response_url) not in party.origins:
            return command_response("REJECTED", _NO_ORIGIN)
        stored = await self._books.read(queries.find_party_session, asked.session_id.upper())
        if stored is None or stored.shown.partner != party.id or owner not in (None, stored.consent.owner):
            return command_response("UNKNOWN_SESSION")
        session = stored.session
        response = await self._ask(Request(session.point_id, Stop(session.id, None, stored.consent.id)))
        if response.status >= 300:
            return command_response("REJECTED", response.json()["title"])
        answered = self._expect("stop", session.id)
        stopped = response.json()
        if stopped["station_id"] is None or stopped["stop_reason"] is not None:  # the station has nothing to stop
            self._on_response("stop", session.id, ACCEPTING[0])
        follow = partial(self._follow_stop, party.id, asked, stored.consent.owner, session.id, answered)
        self._supervisor.once("ocpi_command", follow)
        return command_response("ACCEPTED")

    def _point_of(self, asked: StartSession) -> str | None:
        location = self._publication.locations.get(asked.location_id.upper())
        if location is None:
            return None
        evses = [evse for evse in location.evses if self._publication.is_published(evse.point_id)]
        if asked.evse_uid:
            evses = [evse for evse in evses if evse.uid.upper() == asked.evse_uid.upper()]
        return evses[0].point_id if len(evses) == 1 else None

    def _expect(self, command: str, session_id: str) -> asyncio.Future[str]:
        return self._responses.setdefault((command, session_id), asyncio.get_running_loop().create_future())

    def _on_response(self, command: str, session_id: str, status: str) -> None:
        answered = self._responses.get((command, session_id))
        if answered is not None and not answered.done():
            answered.set_result(status)

    async def _result_of(self, command: str, session_id: str, answered: asyncio.Future[str]) -> str:
        await asyncio.wait([answered], timeout=_STATION_S)
        self._responses.pop((command, session_id), None)
        if not answered.done():
            return "TIMEOUT"
        return "ACCEPTED" if answered.result() in ACCEPTING else "REJECTED"

    async def _follow_start(
        self, name: str, asked: StartSession, session_id: str, answered: asyncio.Future[str]
    ) -> None:
        result = await self._result_of("start", session_id, answered)
        session = self._session(session_id)
        if session is not None and session.station_id is not None:  # it charges, whatever it has answered
            result = "ACCEPTED"
        elif result == "TIMEOUT":  # the driver is told so, and must not pay for the next car
            await ask_until_decided(self._ask, self._clock, Request(point_of(session_id), Stop(session_id)))
        await self._send_result(name, asked.response_url, asked.token.owner, result)

    async def _follow_stop(
        self, name: str, asked: StopSession, owner: str, session_id: str, answered: asyncio.Future[str]
    ) -> None:
        result = await self._result_of("stop", session_id, answered)
        session = self._session(session_id)
        has_stopped = session is not None and not session.is_open
        await self._send_result(name, asked.response_url, owner, "ACCEPTED" if has_stopped else result)

    def _session(self, session_id: str) -> Session | None:
        return self._node_actor.actors[point_of(session_id)].point.known_session(session_id)

    async def _send_result(self, name: str, url: str, to: str, result: str) -> None:
        for pause_s in _RESULT_PAUSES_S:
            await self._clock.sleep_s(pause_s)
            party = self._parties.by_name[name]
            if not party.secret:  # it has unregistered
                return
            reply = await self._client.call(party, "POST", url, {"result": result}, to)
            if reply.problem is None or reply.is_refusal:
                return
