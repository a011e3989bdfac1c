"""Somebody else's central system, on the library ``ocpp``, which validates every message against the standard."""

import asyncio
from base64 import b64decode
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import Any

from ocpp import v16, v201
from ocpp.routing import on
from websockets import ConnectionClosed
from websockets.asyncio.server import ServerConnection, serve
from websockets.http11 import Request, Response
from websockets.typing import Subprotocol

Hook = Callable[[Any, str], Awaitable[Any]]
"""Takes the station and the action. What it returns, if anything, is the response."""


async def _as_usual(_station: Any, _action: str) -> None:
    return None


@dataclass
class CentralSystem:
    """What it has seen, and how it behaves."""

    hook: Hook = _as_usual
    passwords: dict[str, str] = field(default_factory=dict)
    protocols: tuple[str, ...] = ("ocpp1.6", "ocpp2.0.1")
    redirect: str = ""
    url: str = ""
    paths: list[str] = field(default_factory=list)
    actions: list[str] = field(default_factory=list)
    cards: set[str] = field(default_factory=set)
    starts: dict[str, int] = field(default_factory=dict)
    bills: dict[str, int] = field(default_factory=dict)
    """Wh by transaction id."""

    async def respond(self, station: Any, action: str, usual: Any) -> Any:
        self.actions.append(action)
        return await self.hook(station, action) or usual

    def admit(self, connection: ServerConnection, request: Request) -> Response | None:
        self.paths.append(request.path)
        if self.redirect:
            response = connection.respond(307, "")
            response.headers["Location"] = self.redirect
            return response
        name, _, password = b64decode(request.headers.get("Authorization", "")[6:]).decode().partition(":")
        return connection.respond(401, "") if self.passwords and self.passwords.get(name) != password else None


def now() -> str:
    return datetime.now(UTC).isoformat()


class _V16(v16.ChargePoint):  # type: ignore[misc] # the library carries no types
    system: CentralSystem

    @on("BootNotification")
    async def boot(self, **_: Any) -> Any:
        return await self.system.respond(
            self, "BootNotification", v16.call_result.BootNotification(now(), 1, "Accepted")
        )

    @on("Heartbeat")
    async def heartbeat(self) -> Any:
        return await self.system.respond(self, "Heartbeat", v16.call_result.Heartbeat(now()))

    @on("StatusNotification")
    async def status(self, **_: Any) -> Any:
        return await self.system.respond(self, "StatusNotification", v16.call_result.StatusNotification())

    @on("Authorize", skip_schema_validation=True)  # so that a hook can answer against the schema
    async def authorize(self, id_tag: str) -> Any:
        self.system.cards.add(id_tag)
        return await self.system.respond(self, "Authorize", v16.call_result.Authorize({"status": "Accepted"}))

    @on("StartTransaction")
    async def start_transaction(self, meter_start: int, **_: Any) -> Any:
        number = len(self.system.starts) + 1
        self.system.starts[str(number)] = meter_start
        usual = v16.call_result.StartTransaction(number, {"status": "Accepted"})
        return await self.system.respond(self, "StartTransaction", usual)

    @on("MeterValues")
    async def meter_values(self, **_: Any) -> Any:
        return await self.system.respond(self, "MeterValues", v16.call_result.MeterValues())

    @on("StopTransaction")
    async def stop_transaction(self, transaction_id: int, meter_stop: int, **_: Any) -> Any:
        response = await self.system.respond(self, "StopTransaction", v16.call_result.StopTransaction())
        self.system.bills[str(transaction_id)] = meter_stop - self.system.starts[str(transaction_id)]
        return response


class _V201(v201.ChargePoint):  # type: ignore[misc]
    system: CentralSystem

    @on("BootNotification")
    async def boot(self, **_: Any) -> Any:
        return v201.call_result.BootNotification(now(), 300, "Accepted")

    @on("StatusNotification")
    async def status(self, **_: Any) -> Any:
        return v201.call_result.StatusNotification()

    @on("Authorize")
    async def authorize(self, **_: Any) -> Any:
        return v201.call_result.Authorize({"status": "Accepted"})

    @on("TransactionEvent")
    async def event(self, event_type: str, transaction_info: Any, meter_value: Any = (), **_: Any) -> Any:
        if event_type == "Ended":
            first, last = (each["sampled_value"][0]["value"] for each in meter_value)
            self.system.bills[transaction_info["transaction_id"]] = last - first
        return v201.call_result.TransactionEvent()


@asynccontextmanager
async def central_system(**settings: Any) -> AsyncIterator[CentralSystem]:
    """Serve on a free port of this machine."""
    system = CentralSystem(**settings)

    async def connected(connection: ServerConnection) -> None:
        assert connection.request is not None
        kind = _V16 if connection.subprotocol == "ocpp1.6" else _V201
        station = kind(connection.request.path.rpartition("/")[2], connection)
        station.system = system
        station.socket = connection
        serving = asyncio.create_task(station.start())
        await connection.wait_closed()
        serving.cancel()
        with suppress(ConnectionClosed, asyncio.CancelledError):
            await serving

    protocols = [Subprotocol(each) for each in system.protocols]
    async with serve(connected, "127.0.0.1", 0, subprotocols=protocols, process_request=system.admit) as server:
        system.url = f"ws://127.0.0.1:{next(iter(server.sockets)).getsockname()[1]}/csms"
        yield system
