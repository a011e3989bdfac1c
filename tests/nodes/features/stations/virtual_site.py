"""A real node and scripted stations in virtual time, for what takes minutes or hours."""

import asyncio
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager
from contextvars import copy_context
from itertools import count
from pathlib import Path
from random import Random
from typing import Any
from unittest.mock import patch

import orjson
from simpy import Environment

from nodes.cluster.lease import Lease
from nodes.config import NodeConfig
from nodes.domain.point import Location, PointSpec
from nodes.domain.stations.station import Card, Registration
from nodes.features.stations.ocpp.connection import Connection
from nodes.features.stations.ocpp.schemas import Version
from nodes.features.stations.ocpp.times import time_text
from nodes.features.stations.operator import StationOperator
from nodes.node import Node
from nodes.ports import Mailer, Web
from nodes.requests.actions import ReadPoint, ReadSession
from nodes.requests.request import Request
from nodes.responses.response import Response
from nodes.util.supervisor import Supervisor
from nodes.util.trusted_clock import TrustedClock
from sim.engine.loop import VirtualLoop
from sim.scenario.virtual import Virtual
from sim.worlds.virtual.clock import VirtualClock
from sim.worlds.virtual.disk import VirtualDisk
from sim.worlds.virtual.store import VirtualStore

POINT = "server1.p1"
SECOND = "server1.p2"
ELSEWHERE = "server1.p3"
START_MS = 1_777_878_000_000
VERSIONS = (Version.V1_6, Version.V2_0_1)


class _NoPeers:
    async def ask(self, node_id: str, url: str, request: Request, timeout_ms: int) -> Response:
        raise AssertionError("there is no other node")

    async def close(self) -> None:
        pass


class VirtualSite:
    """A node with three points: two of station CP1, one of CP2. The card ``ANA1`` is ana's."""

    node: Node
    operator: StationOperator
    mailer: Mailer | None = None
    web: Web | None = None
    lease: Lease | None = None

    def __init__(self, loop: VirtualLoop, folder: Path, start_ms: int) -> None:
        self.clock = VirtualClock(loop, start_ms, Random(1))
        self._disk = VirtualDisk(
            loop, copy_context(), folder, "server1", Virtual(), Random(1), answer_retention_s=86_400
        )

    async def start(self, *, trusts_clock: bool = False) -> None:
        store = VirtualStore(self._disk)
        self.node = Node(
            NodeConfig("server1"),
            TrustedClock(self.clock, trusts_start=trusts_clock),
            store,
            None,
            _NoPeers(),
            url="http://server1",
            mailer=self.mailer,
            web=self.web,
            lease=self.lease,
            supervisor=Supervisor(),
        )
        self.operator = StationOperator(self.node.stations, self.node.actor, self.clock)
        is_new = not self.node.actor.points()
        await self.node.import_points(
            (f"p{n}", PointSpec("Centro", Location(), 22_000, None, 1_000)) for n in (1, 2, 3)
        )
        await self.node.start()
        if is_new:
            await self.operator.put("CP1", Registration.ACCEPTED, {"1": POINT, "2": SECOND}, None)
            await self.operator.put("CP2", Registration.ACCEPTED, {"1": ELSEWHERE}, None)
            await self.operator.put_card(Card(id_tag="ANA1", driver_id="ana", created_ms=0))

    async def stop(self) -> None:
        await self.node.stop()
        self._disk.close()

    @contextmanager
    def stalled_disk(self) -> Iterator[None]:
        """No commit ends within the context."""
        store = self.node.store
        append = store.append
        is_free = asyncio.Event()

        async def append_later(batch: Any) -> None:
            await is_free.wait()
            await append(batch)

        with patch.object(store, "append", append_later):
            try:
                yield
            finally:
                is_free.set()

    @contextmanager
    def locked_database(self) -> Iterator[None]:
        """Another program holds the write lock within the context."""
        self._disk.locks += 1
        try:
            yield
        finally:
            self._disk.locks -= 1

    async def restart(self) -> None:
        await self.node.stop()
        await self.start()

    async def ask(self, action: Any, point_id: str = POINT, *, status: int | None = None) -> Any:
        """Return the response to a request, which succeeds or has that status, when stations have heard what follows."""
        response = await self.node.handle(Request(point_id, action))
        assert response.status < 300 if status is None else response.status == status, response.body
        await asyncio.sleep(0.5)
        return orjson.loads(response.body)

    async def point(self, point_id: str = POINT) -> Any:
        return await self.ask(ReadPoint(), point_id)

    async def session(self, session_id: str, point_id: str = POINT) -> Any:
        return await self.ask(ReadSession(session_id), point_id)

    def warning(self) -> str | None:
        return self.node.stations.actor("CP1").warnings.last

    async def box(self, version: Version = Version.V1_6, station_id: str = "CP1") -> Box:
        """Return a station that has connected and booted."""
        box = Box(self, version, station_id)
        box.connect()
        await box.boot()
        return box


def play(folder: Path, story: Callable[[VirtualSite], Awaitable[None]], start_ms: int = START_MS) -> None:
    """Run a test with a node whose database is in that folder."""
    loop = VirtualLoop(Environment())  # type: ignore[abstract]

    async def main() -> None:
        place = VirtualSite(loop, folder, start_ms)
        await place.start()
        try:
            await story(place)
        finally:
            await place.stop()

    loop.run_until_complete(main())


class Box:
    """A station that says only what the test tells it to. It is the ``Link`` of the node's connection."""

    def __init__(self, place: VirtualSite, version: Version, station_id: str) -> None:
        self.is_16 = version is Version.V1_6
        self.calls: list[tuple[str, Any]] = []
        """All but ``reads``."""
        self.reads: list[Any] = []
        """Requests for settings, which are answered from ``settings`` unless they have one of the ``replies``."""
        self.settings: dict[str, str] = {}
        """By key, or by the name of the variable."""
        self.replies: dict[str, Any] = {}
        """By action: the status, or the payload. ``error``: an error. None: no response."""
        self.transaction: Any = None
        self.stop_action = "RemoteStopTransaction" if self.is_16 else "RequestStopTransaction"
        self.start_action = "RemoteStartTransaction" if self.is_16 else "RequestStartTransaction"
        self._place = place
        self._version = version
        self._id = station_id
        self._ids = count()
        self._seq_nos = count()
        self._waiting: dict[str, asyncio.Future[Any]] = {}
        self._connection: Connection | None = None

    def connect(self) -> None:
        self._connection = self._place.node.stations.connect(self._id, self._version, self)

    def disconnect(self) -> None:
        assert self._connection is not None
        self._place.node.stations.disconnected(self._id, self._connection)

    def close(self, code: int, reason: str) -> None:
        pass

    def send(self, text: str) -> None:
        kind, message_id, *rest = orjson.loads(text)
        if kind != 2:
            return self._waiting.pop(message_id).set_result(rest[0] if kind == 3 else rest)
        if rest[0] in ("GetConfiguration", "GetVariables") and rest[0] not in self.replies:
            self.reads.append(rest[1])
            return self._deliver([3, message_id, self._settings_for(rest[1])])
        self.calls.append((rest[0], rest[1]))
        usual = {"messagesInQueue": False} if rest[0] == "GetTransactionStatus" else "Accepted"
        reply = self.replies.get(rest[0], usual)
        if reply == "error":
            self._deliver([4, message_id, "InternalError", "busy", {}])
        elif reply is not None:
            self._deliver([3, message_id, {"status": reply} if isinstance(reply, str) else reply])
        return None

    def _settings_for(self, asked: Any) -> Any:
        if self.is_16:
            known = [key for key in asked.get("key", ()) if key in self.settings]
            return {"configurationKey": [{"key": key, "readonly": False, "value": self.settings[key]} for key in known]}
        results = []
        for wanted in asked["getVariableData"]:
            value = self.settings.get(wanted["variable"]["name"])
            found = {"attributeStatus": "Accepted", "attributeValue": value}
            results.append(wanted | ({"attributeStatus": "UnknownVariable"} if value is None else found))
        return {"getVariableResult": results}

    def _deliver(self, frame: list[Any]) -> None:
        assert self._connection is not None
        asyncio.get_running_loop().call_soon(self._connection.receive, orjson.dumps(frame))

    def heard(self, action: str) -> list[Any]:
        return [payload for name, payload in self.calls if name == action]

    def last_tag(self, action: str | None = None) -> str:
        """Return the identifier of the last start, or of the last such call."""
        payload = self.heard(action or self.start_action)[-1]
        return str(payload["idTag"] if self.is_16 else payload["idToken"]["idToken"])

    async def call(self, action: str, **payload: Any) -> Any:
        message_id = str(next(self._ids))
        self._waiting[message_id] = asyncio.get_running_loop().create_future()
        self._deliver([2, message_id, action, payload])
        response = await self._waiting[message_id]
        await asyncio.sleep(0.1)
        return response

    async def boot(self) -> None:
        if self.is_16:
            await self.call("BootNotification", chargePointVendor="Acme", chargePointModel="M1")
        else:
            await self.call("BootNotification", reason="PowerUp", chargingStation={"vendorName": "Acme", "model": "M2"})

    async def shows(self, status: str, connector: int = 1, ago_s: int = 0) -> None:
        """Report a state, given in the words of OCPP 1.6."""
        if self.is_16:
            dated = {"timestamp": self._time(ago_s)} if ago_s else {}
            await self.call("StatusNotification", connectorId=connector, status=status, errorCode="NoError", **dated)
        else:
            status = status if status in ("Available", "Reserved", "Unavailable", "Faulted") else "Occupied"
            place = {"evseId": connector, "connectorId": min(connector, 1)}
            await self.call("StatusNotification", connectorStatus=status, timestamp=self._time(ago_s), **place)

    async def authorize(self, tag: str) -> Any:
        if self.is_16:
            return (await self.call("Authorize", idTag=tag))["idTagInfo"]
        return (await self.call("Authorize", idToken={"idToken": tag, "type": "Central"}))["idTokenInfo"]

    async def begin(self, tag: str = "ANA1", register: int = 1_000, *, ago_s: float = 0, connector: int = 1) -> str:
        """Begin a transaction, and return what the node says about its card."""
        if self.is_16:
            start = {"connectorId": connector, "idTag": tag, "meterStart": register, "timestamp": self._time(ago_s)}
            response = await self.call("StartTransaction", **start)
            self.transaction = response["transactionId"]
            return str(response["idTagInfo"]["status"])
        self.transaction = f"T{next(self._ids)}"
        self._seq_nos = count()
        more = {"idToken": {"idToken": tag, "type": "Central"}, "evse": {"id": connector}}
        return str((await self._event("Started", "RemoteStart", register, ago_s, **more))["idTokenInfo"]["status"])

    async def meter(self, register: int, *, ago_s: float = 0) -> None:
        if self.is_16:
            value = {"timestamp": self._time(ago_s), "sampledValue": [{"value": str(register)}]}
            await self.call("MeterValues", connectorId=1, transactionId=self.transaction, meterValue=[value])
        else:
            await self._event("Updated", "MeterValuePeriodic", register, ago_s)

    async def tells(self, state: str, register: int) -> None:
        """Report a charging state of OCPP 2.0.1."""
        await self._event("Updated", "ChargingStateChanged", register, 0, {"chargingState": state})

    async def end(self, register: int, *, ago_s: float = 0) -> None:
        if self.is_16:
            end = {"transactionId": self.transaction, "meterStop": register, "timestamp": self._time(ago_s)}
            await self.call("StopTransaction", **end)
        else:
            await self._event("Ended", "EVCommunicationLost", register, ago_s)

    async def _event(self, kind: str, trigger: str, register: int, ago_s: float, info: Any = None, **more: Any) -> Any:
        at = self._time(ago_s)
        return await self.call(
            "TransactionEvent",
            eventType=kind,
            triggerReason=trigger,
            timestamp=at,
            seqNo=next(self._seq_nos),
            transactionInfo={"transactionId": self.transaction} | (info or {}),
            meterValue=[{"timestamp": at, "sampledValue": [{"value": register}]}],
            **more,
        )

    def _time(self, ago_s: float) -> str:
        return time_text(self._place.clock.now_ms() - int(ago_s * 1000))


async def charging(place: VirtualSite, version: Version) -> tuple[Box, str]:
    """Return a station at which ana has charged 4,000 Wh so far, and the id of her session."""
    box = await place.box(version)
    await box.shows("Preparing")
    assert await box.begin() == "Accepted"
    await box.shows("Charging")
    await asyncio.sleep(1_200)
    await box.meter(5_000)
    return box, (await place.point())["session_id"]
