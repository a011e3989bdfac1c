"""Typed client for operators' requests about charging stations (OCPP) and drivers' cards, on all nodes."""

import asyncio
import secrets
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, TypeVar
from urllib.parse import quote, urlencode

from nodes.clients.api import ListResult, Network
from nodes.clients.errors import (
    OUTCOME_UNKNOWN,
    PROBLEM_PREFIX,
    ClientError,
    InvalidResponse,
    NotAllowed,
    NotFound,
    Refused,
    TemporaryFailure,
    Undecided,
    Unreachable,
)
from nodes.clients.objects import ApiObject, Card, Json, Station

T = TypeVar("T", bound=ApiObject)

COMMAND_TIMEOUT_S = 70.0
"""For a request that waits for a station: nodes give it 30 s to respond, and as long for a call before."""
_ACCEPTED = frozenset({"Accepted", "Scheduled", "Unlocked"})
_GONE = frozenset({"LEFT", "REMOVED"})

Call = tuple[str, Json]
"""Action and payload of a call to a station."""


# Calls to stations, as their OCPP version writes them


def restart_call(station: Station, *, is_hard: bool = False) -> Call:
    """Return the call that restarts a station. A soft restart lets running charges end as the station prefers."""
    if _is_16(station):
        return "Reset", {"type": "Hard" if is_hard else "Soft"}
    return "Reset", {"type": "Immediate" if is_hard else "OnIdle"}


def unlock_call(station: Station, connector: int) -> Call:
    """Return the call that releases a connector's lock."""
    if _is_16(station):
        return "UnlockConnector", {"connectorId": connector}
    return "UnlockConnector", {"evseId": connector, "connectorId": 1}


def start_call(station: Station, connector: int, card: str) -> Call:
    """Return the call that begins a charge with a card, as if its driver had shown it."""
    if _is_16(station):
        return "RemoteStartTransaction", {"connectorId": connector, "idTag": card}
    token = {"idToken": card, "type": "ISO14443"}
    return "RequestStartTransaction", {"evseId": connector, "remoteStartId": secrets.randbelow(2**31), "idToken": token}


def _is_16(station: Station) -> bool:
    return station.protocol in (None, "ocpp1.6")


@dataclass(frozen=True, slots=True)
class CommandResult:
    """What became of a command: ``status`` is ANSWERED, FAILED (an error response) or TIMED_OUT."""

    status: str
    response: Json
    raw: Json

    def check(self, station: Station, action: str) -> None:
        """Raise ``Refused`` or ``Undecided`` unless the station has done, or will do, what the command says."""
        if self.status == "TIMED_OUT":
            raise Undecided(f"{station.id} did not respond to {action}", outcome=OUTCOME_UNKNOWN)
        if self.status != "ANSWERED" or self.response.get("status") not in _ACCEPTED:
            words = self.response.get("status") or " ".join(
                str(self.response.get(name) or "") for name in ("code", "description")
            )
            problem = {"type": f"{PROBLEM_PREFIX}station-refused", "title": "The station refused", "status": 409}
            detail = f"{station.id}, {action}: {words.strip()}"
            raise Refused(409, problem | {"detail": detail, "outcome": "none", "response": self.response})


class Stations:
    """Operators' requests about stations and cards. Each station belongs to one node; any node passes requests on to it."""

    def __init__(self, network: Network, timeout_s: float = COMMAND_TIMEOUT_S) -> None:
        """``timeout_s``: for requests that wait for a station."""
        self._network = network
        self._client = network.client
        self._timeout_s = timeout_s

    async def list(self) -> ListResult:
        """Return the stations of all nodes; those that wait to be accepted come first."""

        async def read(node_id: str) -> Sequence[Station]:
            return _read_items(Station, (await self._client.ask("GET", "/v1/stations", query={"node": node_id})).data)

        found = await _everywhere(self._network, read)
        found.items.sort(key=lambda each: (not each.is_waiting, each.node, each.id))
        return found

    async def get(self, station_id: str) -> Station:
        """Return a station, on whichever node it is. Raises ``NotFound``."""
        missing: list[NotFound] = []

        async def read(node_id: str) -> Sequence[Station]:
            try:
                reply = await self._client.ask("GET", _path(station_id, node_id))
            except NotFound as error:
                missing.append(error)
                return ()
            return (Station.read(reply.data),)

        found = await _everywhere(self._network, read)
        if found.items:
            stations: Sequence[Station] = found.items
            return max(stations, key=lambda each: (each.connected, each.registration == "ACCEPTED"))
        raise found.errors[0] if found.errors else missing[0]

    async def change(
        self,
        station_id: str,
        node_id: str,
        *,
        registration: str | None = None,
        connectors: Mapping[str, str] | None = None,
        password: str | None = None,
        certificate_name: str | None = None,
        lenient: bool | None = None,
        meter_keys: Sequence[str] | None = None,
    ) -> Station:
        """Accept, reject or change a station; what is None stays as it is."""
        body: Json = {
            "registration": registration,
            "connectors": connectors,
            "password": password,
            "certificate_name": certificate_name,
        }
        if lenient is not None:  # older nodes refuse the member
            body["lenient"] = lenient
        if meter_keys is not None:
            body["meter_keys"] = list(meter_keys)
        path = _path(station_id, node_id)
        if password is None:
            return Station.read((await self._client.ask("PUT", path, body=body)).data)
        return Station.read((await self._client.ask_once("PUT", path, body=body, timeout_s=self._timeout_s)).data)

    async def delete(self, station: Station, *, is_forced: bool = False) -> Station:
        """Delete a station, and return it as it was. ``is_forced``: even if it may have energy to report."""
        path = _path(station.id, station.node) + ("&force=true" if is_forced else "")
        return Station.read((await self._client.ask_once("DELETE", path, body=None, timeout_s=self._timeout_s)).data)

    async def dismiss(self, station: Station, number: int) -> Station:
        """Remove one of a station's unassigned reports, and return the station."""
        path = _path(station.id, station.node, f"/unassigned/{number}")
        return Station.read((await self._client.ask("DELETE", path)).data)

    async def command(self, station: Station, action: str, payload: Json) -> CommandResult:
        """Send a call to a station, and return what it responds."""
        path = _path(station.id, station.node, "/commands")
        body = {"action": action, "payload": payload}
        data = (await self._client.ask_once("POST", path, body=body, timeout_s=self._timeout_s)).data
        match data:
            case {"status": str(status), "response": dict(response)}:
                return CommandResult(status, response, data)
        raise InvalidResponse("expected the result of a command")

    async def cards(self) -> ListResult:
        """Return the cards of all nodes. One that is the same on several nodes is listed once."""

        async def read(node_id: str) -> Sequence[Card]:
            cards: list[Card] = []
            cursor: str | None = None
            while True:
                page = (await self._client.ask("GET", "/v1/cards", query={"node": node_id, "cursor": cursor})).data
                cards += _read_items(Card, page)
                if (cursor := page.get("next_cursor")) is None:
                    return cards

        found = await _everywhere(self._network, read)
        distinct = {tuple(getattr(card, name) for name in Card.model_fields): card for card in found.items}
        return ListResult(sorted(distinct.values(), key=lambda card: card.id_tag), found.errors)

    async def put_card(
        self,
        id_tag: str,
        driver_id: str,
        status: str,
        expires_ms: int | None = None,
        parent: str | None = None,
        *,
        concurrent: bool = False,
        if_new: bool = False,
    ) -> ListResult:
        """Add or change a card on all nodes. Returns each node's answer. ``if_new``: raise ``Refused`` instead of changing one."""
        body: Json = {"driver_id": driver_id, "status": status, "expires_ms": expires_ms, "parent": parent}
        if concurrent:  # older nodes refuse the member
            body["concurrent"] = True

        async def put(node_id: str) -> Sequence[Card]:
            path = _card_path(id_tag, node_id) + ("&if_new=true" if if_new else "")
            return (Card.read((await self._client.ask("PUT", path, body=body)).data),)

        async def put_if_known(node_id: str) -> Sequence[Card]:
            page = (await self._client.ask("GET", "/v1/cards", query={"node": node_id, "id_tag": id_tag})).data
            return await put(node_id) if _read_items(Card, page) else ()

        if if_new:  # nodes that know it refuse before the others get it
            await _everywhere(self._network, put_if_known)
        return await _everywhere(self._network, put)

    async def delete_card(self, id_tag: str) -> ListResult:
        """Delete a card on all nodes. Returns it as each had it. Raises ``NotFound``, and ``Refused`` if a node keeps it."""
        missing: list[NotFound] = []

        async def delete(node_id: str) -> Sequence[Card]:
            try:
                return (Card.read((await self._client.ask("DELETE", _card_path(id_tag, node_id))).data),)
            except NotFound as error:  # a node that is down may still have it
                missing.append(error)
                return ()

        deleted = await _everywhere(self._network, delete)
        if not deleted.items:
            raise deleted.errors[0] if deleted.errors else missing[0]
        return deleted


async def _everywhere(network: Network, ask: Callable[[str], Awaitable[Sequence[T]]]) -> ListResult:
    """Ask every node that is there; one that has crashed is an error. Those that the token isn't for, and older ones without
    the route, are left out, unless there is no other.
    """
    nodes = [node for node in await network.nodes() if node.state not in _GONE]
    dead = [node.id for node in nodes if node.state == "DEAD"]
    results = await asyncio.gather(*(ask(node.id) for node in nodes if node.id not in dead), return_exceptions=True)
    items: list[Any] = []
    errors: list[ClientError] = [Unreachable(f"{node_id}: it is down; repeat this when it is back") for node_id in dead]
    useless: list[ClientError] = []
    for result in results:
        match result:
            case NotAllowed() | NotFound():
                useless.append(result)
            case TemporaryFailure() | Unreachable():
                errors.append(result)
            case BaseException():
                raise result
            case _:
                items += result
    if useless and len(useless) == len(results):
        raise useless[0]
    return ListResult(items, errors)


def _path(station_id: str, node_id: str, more: str = "") -> str:
    return f"/v1/stations/{quote(station_id, safe='')}{more}?{urlencode({'node': node_id})}"


def _card_path(id_tag: str, node_id: str) -> str:
    return f"/v1/cards/{quote(id_tag, safe='')}?{urlencode({'node': node_id})}"


def _read_items(kind: type[T], page: Any) -> list[T]:
    items = page.get("items") if isinstance(page, dict) else None
    if not isinstance(items, list):
        raise InvalidResponse("expected a page with a list of items")
    return [kind.read(item) for item in items]
