"""A central system in virtual time. It checks every message of the station against the schemas, and loses what it is told to."""

import asyncio
from collections.abc import Callable, Coroutine
from random import Random
from typing import Any

from simpy import Environment

from nodes.features.stations.ocpp.connection import Connection
from nodes.features.stations.ocpp.schemas import CallFailed, ErrorCode
from nodes.util.supervisor import Supervisor
from sim.city.charger.dialect import Dialect
from sim.city.charger.station import Model, Station
from sim.city.charger.times import to_text
from sim.city.charger.v16 import Dialect16
from sim.engine.loop import VirtualLoop
from sim.engine.trace import Trace
from sim.worlds.virtual.clock import VirtualClock

Json = dict[str, Any]
START_MS = 1_797_588_000_000
_LATENCY_S = 0.02
_RECONNECT_S = 1.0
_STORY_MAX_S = 5 * 86_400


class End:
    """One end of a connection: sends to the other one."""

    def __init__(self) -> None:
        self.other: Connection | None = None
        self.own: Connection | None = None
        self.loses: Callable[[str], bool] = lambda _: False

    def send(self, text: str) -> None:
        assert self.other is not None
        if not self.loses(text):
            asyncio.get_running_loop().call_later(_LATENCY_S, self._deliver, text)

    def _deliver(self, text: str) -> None:
        assert self.other is not None
        if not self.other.ended.done():
            self.other.receive(text)

    def close(self, code: int, reason: str) -> None:
        assert self.other is not None
        asyncio.get_running_loop().call_later(_LATENCY_S, self.other.end)


class Central:
    """Answers a station, keeps what it has received, and connects it whenever it wants to be."""

    def __init__(self, station: Station) -> None:
        self.station = station
        self.received: list[tuple[str, Json]] = []
        self.cards: dict[str, str] = {}
        """Status of cards that aren't accepted."""
        self.parents: dict[str, str] = {}
        self.boot: list[Json] = []
        """Responses to the next boots."""
        self.loses_response: Callable[[str], bool] = lambda _: False
        """Whether the response to an action is lost, and the connection with it."""
        self.fails: set[str] = set()
        """Actions that are answered with an error."""
        self.ids_from = 1
        """Id of the first transaction (1.6)."""
        self.connection: Connection | None = None
        self._transactions: dict[str, int] = {}
        self._connecting = asyncio.get_running_loop().create_task(self._connect())

    async def _connect(self) -> None:
        while True:
            await self.station.until(lambda: self.station.wants_connection)
            await asyncio.sleep(_RECONNECT_S)
            if self.station.wants_connection:
                here = End()
                there = End()
                self.connection = here.own = there.other = Connection(
                    self.station.dialect.version,
                    here,
                    self._respond,
                    iter(map(str, range(10**9))).__next__,
                    supervisor=Supervisor(),
                )
                here.other = self.station.connect(there)

    async def call(self, action: str, payload: Json) -> Json:
        assert self.connection is not None
        return await self.connection.call(action, payload, 30)

    def of(self, *actions: str) -> list[Json]:
        """Return what was received of these actions."""
        return [payload for action, payload in self.received if action in actions]

    async def _respond(self, action: str, payload: Json) -> Json:
        self.received.append((action, payload))
        if action in self.fails:
            raise CallFailed(ErrorCode.INTERNAL_ERROR, "no")
        response = self._response(action, payload)
        if self.loses_response(action):
            self.station.uplink.disconnect(1006)
        return response

    def info(self, card: str) -> Json:
        """Return what 1.6 says about a card."""
        parent = {"parentIdTag": self.parents[card]} if card in self.parents else {}
        return {"idTagInfo": {"status": self.cards.get(card, "Accepted"), **parent}}

    def token_info(self, card: str) -> Json:
        """The same in 2.0.1."""
        group = {"groupIdToken": {"idToken": self.parents[card], "type": "Central"}} if card in self.parents else {}
        return {"idTokenInfo": {"status": self.cards.get(card, "Accepted"), **group}}

    def _response(self, action: str, payload: Json) -> Json:
        now = to_text(self.station.clock.now_ms())
        match action:
            case "BootNotification":
                return {
                    "currentTime": now,
                    **(self.boot.pop(0) if self.boot else {"status": "Accepted", "interval": 300}),
                }
            case "Heartbeat":
                return {"currentTime": now}
            case "Authorize" | "TransactionEvent" if "idToken" in payload:
                return self.token_info(payload["idToken"]["idToken"])
            case "Authorize":
                return self.info(payload["idTag"])
            case "StartTransaction":
                place = f"{payload['connectorId']} {payload['timestamp']}"
                return {
                    "transactionId": self._transactions.setdefault(place, len(self._transactions) + self.ids_from),
                    **self.info(payload["idTag"]),
                }
            case _:
                return {}


def play(
    story: Callable[[Station, Central], Coroutine[Any, Any, None]],
    model: Model | None = None,
    dialect: type[Dialect] = Dialect16,
    seed: int | None = None,
    trace: Trace | None = None,
) -> Station:
    """Play a story with a station that is connected and accepted, in virtual time."""
    shuffle = None if seed is None else Random(seed)
    loop = VirtualLoop(Environment(), shuffle=shuffle, trace=trace)  # type: ignore[abstract]

    async def main() -> Station:
        station = Station(model or Model(), VirtualClock(loop, START_MS, Random(1)), dialect)
        central = Central(station)
        await station.until(lambda: station.uplink.is_online)
        async with asyncio.timeout(_STORY_MAX_S):
            await story(station, central)
        station.close()
        return station

    return loop.run_until_complete(main())
