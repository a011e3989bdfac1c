"""Central systems made with the library ``ocpp``, on free ports of this machine."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from datetime import UTC, datetime
from typing import Any

from ocpp import v16, v201
from ocpp.routing import on
from websockets.asyncio.server import basic_auth, serve
from websockets.exceptions import ConnectionClosed


class Central16(v16.ChargePoint):
    """OCPP 1.6. Everything is accepted."""

    def __init__(self, connection: Any, central: Central) -> None:
        super().__init__("station", connection)
        self.central = central

    def keep(self, action: str, payload: dict[str, Any]) -> None:
        self.central.received.append((action, payload))

    @on("BootNotification")
    def boot(self, **payload: Any) -> Any:
        self.keep("BootNotification", payload)
        return v16.call_result.BootNotification(datetime.now(UTC).isoformat(), 60, "Accepted")

    @on("Heartbeat")
    def heartbeat(self) -> Any:
        return v16.call_result.Heartbeat(datetime.now(UTC).isoformat())

    @on("StatusNotification")
    def status(self, **payload: Any) -> Any:
        self.keep("StatusNotification", payload)
        return v16.call_result.StatusNotification()

    @on("Authorize")
    def authorize(self, id_tag: str) -> Any:
        return v16.call_result.Authorize({"status": "Invalid" if id_tag == "STOLEN" else "Accepted"})

    @on("StartTransaction")
    def start_transaction(self, **payload: Any) -> Any:
        self.keep("StartTransaction", payload)
        return v16.call_result.StartTransaction(7, {"status": "Accepted"})

    @on("MeterValues")
    def meter_values(self, **payload: Any) -> Any:
        self.keep("MeterValues", payload)
        return v16.call_result.MeterValues()

    @on("StopTransaction")
    def stop_transaction(self, **payload: Any) -> Any:
        self.keep("StopTransaction", payload)
        return v16.call_result.StopTransaction()


class Central201(v201.ChargePoint):
    """OCPP 2.0.1. Everything is accepted."""

    def __init__(self, connection: Any, central: Central) -> None:
        super().__init__("station", connection)
        self.central = central

    @on("BootNotification")
    def boot(self, **payload: Any) -> Any:
        self.central.received.append(("BootNotification", payload))
        return v201.call_result.BootNotification(datetime.now(UTC).isoformat(), 60, "Accepted")

    @on("Heartbeat")
    def heartbeat(self) -> Any:
        return v201.call_result.Heartbeat(datetime.now(UTC).isoformat())

    @on("StatusNotification")
    def status(self, **payload: Any) -> Any:
        self.central.received.append(("StatusNotification", payload))
        return v201.call_result.StatusNotification()

    @on("Authorize")
    def authorize(self, id_token: dict[str, Any]) -> Any:
        return v201.call_result.Authorize({"status": "Invalid" if id_token["id_token"] == "STOLEN" else "Accepted"})

    @on("TransactionEvent")
    def transaction_event(self, **payload: Any) -> Any:
        self.central.received.append(("TransactionEvent", payload))
        return v201.call_result.TransactionEvent()


class Central:
    """What a central system has received, and its connections."""

    def __init__(self) -> None:
        self.url = ""
        self.received: list[tuple[str, dict[str, Any]]] = []
        self.paths: list[str] = []
        self.stations: list[Any] = []
        self.passwords = {"CP1": "secret"}

    def of(self, action: str) -> list[dict[str, Any]]:
        return [payload for name, payload in self.received if name == action]

    async def serve(self, socket: Any) -> None:
        self.paths.append(socket.request.path)
        if socket.subprotocol is None:
            await socket.wait_closed()
            return
        self.stations.append({"ocpp1.6": Central16, "ocpp2.0.1": Central201}[socket.subprotocol](socket, self))
        with suppress(ConnectionClosed):
            await self.stations[-1].start()


@asynccontextmanager
async def central_system(*subprotocols: str) -> AsyncIterator[Central]:
    """Serve stations until the end of the block."""
    central = Central()

    async def check(name: str, password: str) -> bool:
        return central.passwords.get(name) == password

    authentication = basic_auth(check_credentials=check)
    async with serve(
        central.serve, "127.0.0.1", 0, subprotocols=subprotocols or None, process_request=authentication
    ) as server:
        central.url = f"ws://127.0.0.1:{server.sockets[0].getsockname()[1]}/ocpp"
        yield central
