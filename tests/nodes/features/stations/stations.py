"""Stations made with the library ``ocpp``, which nobody here wrote, and a node for them."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import is_dataclass
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import websockets
from ocpp.exceptions import NotImplementedError as UnknownAction
from ocpp.routing import on
from ocpp.v16 import ChargePoint as ChargePoint16
from ocpp.v16 import call as call16
from ocpp.v16 import call_result as result16
from ocpp.v201 import ChargePoint as ChargePoint201
from ocpp.v201 import call as call201
from ocpp.v201 import call_result as result201
from websockets.exceptions import InvalidStatus

from nodes.domain.point import Location, PointSpec
from nodes.features.stations.ocpp.v16 import Dialect16
from nodes.features.stations.ocpp.v201 import Dialect201
from tests.nodes.running import Client, running_node

POINTS = ("server1.centro-01", "server1.centro-02")
PASSWORD = "a-long-password-1"


class Site:
    """A running node with two charging points, and its API."""

    def __init__(self, client: Client) -> None:
        self.node = client.node
        self.url = client.url.replace("http", "ws") + "/ocpp"
        self._client = client
        self._keys = iter(range(1_000_000))

    async def ask(self, method: str, path: str, status: int = 200, /, **body: Any) -> Any:
        """Send a request, and return the response, which must have that status."""
        key = {"Idempotency-Key": f"{self.node.actor.epoch}-{next(self._keys)}"}
        reply = await self._client.send(method, path, body or None, headers=key)
        assert reply.status == status, reply.body
        return reply.body

    async def accept(self, station_id: str = "CP1", **more: Any) -> Any:
        """Let a station charge at both points."""
        connectors = {str(number): point_id for number, point_id in enumerate(POINTS, 1)}
        wanted = {"connectors": connectors, "registration": "ACCEPTED", **more}
        return await self.ask("PUT", f"/v1/stations/{station_id}", **wanted)

    async def sessions(self, driver_id: str) -> list[Any]:
        """Return a driver's sessions, the newest first."""
        items: list[Any] = (await self.ask("GET", f"/v1/sessions?driver_id={driver_id}"))["items"]
        return items


@asynccontextmanager
async def site(folder: Path, **settings: Any) -> AsyncIterator[Site]:
    """Have a running node."""
    async with running_node(folder, **settings) as client:
        spec = PointSpec("Centro", Location(), 22_000, None, 1_000)
        await client.node.import_points((point_id.partition(".")[2], spec) for point_id in POINTS)
        yield Site(client)


@asynccontextmanager
async def site_with_cards(folder: Path) -> AsyncIterator[Site]:
    """Have a running node that has accepted a station, and cards in each state."""
    async with site(folder) as running:
        await running.accept()
        for tag, more in {
            "TAG1": {"driver_id": "ana", "parent": "Family"},
            "TAG2": {"driver_id": "rui", "parent": "Family"},
            "EXPIRED": {"driver_id": "eva", "expires_ms": 1_000},
            "BLOCKED": {"driver_id": "ivo", "status": "BLOCKED"},
        }.items():
            await running.ask("PUT", f"/v1/cards/{tag}", **more)
        yield running


async def command(place: Site, action: str, **payload: Any) -> Any:
    """Have the operator send a call, and return the station's response."""
    response = await place.ask("POST", "/v1/stations/CP1/commands", action=action, payload=payload)
    assert response["status"] == "ANSWERED", response
    return response["response"]


class Recorder:
    """Answers the calls of a node, and keeps them."""

    responses: dict[str, Any]
    """By action: the status, or the whole payload. None: the station doesn't implement it."""
    calls: list[tuple[str, dict[str, Any]]]

    def __init__(self, station_id: str, connection: Any) -> None:
        super().__init__(station_id, connection, response_timeout=60)  # type: ignore[call-arg]
        self.calls = []
        self.responses = {}
        self.task = asyncio.ensure_future(self.start())  # type: ignore[attr-defined]

    async def heard(self, action: str) -> dict[str, Any]:
        """Wait for a call, and return its payload."""
        async with asyncio.timeout(60):
            while True:
                for name, payload in self.calls:
                    if name == action:
                        self.calls.remove((name, payload))
                        return payload
                await asyncio.sleep(0.01)


def _answering(action: str, payloads: Any, usual: dict[str, Any]) -> Any:
    """Return the method of a station that answers that call."""

    def respond(self: Recorder, **payload: Any) -> Any:
        if action == "GetVariables" and "TxStartedMeasurands" in str(payload):  # a node asks every station for it
            return payloads.GetVariables(**usual)
        self.calls.append((action, payload))
        wanted = self.responses.get(action, usual)
        if wanted is None:
            raise UnknownAction(description=f"{action} isn't known")
        return getattr(payloads, action)(**({"status": wanted} if isinstance(wanted, str) else wanted))

    respond.__name__ = f"on_{action}"  # by which the library finds it
    return on(action)(respond)


def _calls_of(payloads: Any, from_station: frozenset[str]) -> list[str]:
    """Return the actions of a central system."""
    return [name for name, kind in vars(payloads).items() if is_dataclass(kind) and name not in from_station]


def ago(**duration: float) -> str:
    """Return a time in the past, as stations write it."""
    return (datetime.now(UTC) - timedelta(**duration)).isoformat(timespec="seconds").replace("+00:00", "Z")


class Station16(Recorder, ChargePoint16):  # type: ignore[misc]
    """An OCPP 1.6 station that accepts everything."""

    async def boot(self) -> Any:
        return await self.call(call16.BootNotification(charge_point_model="M1", charge_point_vendor="Acme"))

    async def shows(self, status: str, connector: int = 1, error: str = "NoError") -> None:
        """Report a connector's state."""
        reported = call16.StatusNotification(connector_id=connector, error_code=error, status=status)
        assert await self.call(reported) == result16.StatusNotification()

    async def may_charge(self, tag: str) -> dict[str, Any]:
        """Show a card, and return what is said about it."""
        info: dict[str, Any] = (await self.call(call16.Authorize(id_tag=tag))).id_tag_info
        return info


_OTHERS_16: dict[str, dict[str, Any]] = {
    "GetCompositeSchedule": {"status": "Accepted", "connector_id": 1},
    "GetConfiguration": {"configuration_key": [{"key": "HeartbeatInterval", "readonly": False, "value": "300"}]},
    "GetDiagnostics": {"file_name": "CP1.log"},
    "GetLocalListVersion": {"list_version": 0},
    "UnlockConnector": {"status": "Unlocked"},
    "UpdateFirmware": {},
}
for _action in _calls_of(call16, Dialect16.from_station):
    _usual = _OTHERS_16.get(_action, {"status": "Accepted"})
    setattr(Station16, f"on_{_action}", _answering(_action, result16, _usual))


class Station201(Recorder, ChargePoint201):  # type: ignore[misc]
    """An OCPP 2.0.1 station that accepts everything."""

    async def boot(self) -> Any:
        station = {"model": "M2", "vendor_name": "Acme"}
        return await self.call(call201.BootNotification(charging_station=station, reason="PowerUp"))

    async def shows(self, status: str, evse: int = 1) -> None:
        """Report the state of an EVSE's only connector."""
        reported = call201.StatusNotification(
            connector_status=status, evse_id=evse, connector_id=1, timestamp=ago(seconds=0)
        )
        assert await self.call(reported) == result201.StatusNotification()


_OTHERS_201: dict[str, dict[str, Any]] = {
    "ClearVariableMonitoring": {"clear_monitoring_result": [{"id": 1, "status": "Accepted"}]},
    "CostUpdated": {},
    "GetLocalListVersion": {"version_number": 0},
    "GetTransactionStatus": {"messages_in_queue": False},
    "GetVariables": {
        "get_variable_result": [
            {
                "attribute_status": "Accepted",
                "attribute_value": "300",
                "component": {"name": "OCPPCommCtrlr"},
                "variable": {"name": "HeartbeatInterval"},
            }
        ]
    },
    "SetVariables": {
        "set_variable_result": [
            {
                "attribute_status": "Accepted",
                "component": {"name": "SecurityCtrlr"},
                "variable": {"name": "BasicAuthPassword"},
            }
        ]
    },
    "UnlockConnector": {"status": "Unlocked"},
}
for _action in _calls_of(call201, Dialect201.from_station):
    _usual = _OTHERS_201.get(_action, {"status": "Accepted"})
    setattr(Station201, f"on_{_action}", _answering(_action, result201, _usual))


@asynccontextmanager
async def connected(url: str, station_id: str = "CP1", kind: Any = Station16, **options: Any) -> AsyncIterator[Any]:
    """Have a station that is connected."""
    protocol = "ocpp1.6" if kind is Station16 else "ocpp2.0.1"
    async with websockets.connect(f"{url}/{station_id}", subprotocols=[protocol], **options) as connection:
        station = kind(station_id, connection)
        try:
            yield station
        finally:
            station.task.cancel()


@asynccontextmanager
async def strict(place: Site, kind: Any = Station16, **options: Any) -> AsyncIterator[Any]:
    """Have a station that must hear nothing but what the test asks for."""
    async with connected(place.url, kind=kind, **options) as station:
        yield station
        heartbeat = call16.Heartbeat() if kind is Station16 else call201.Heartbeat()
        assert (await station.call(heartbeat)).current_time
        assert station.calls == []


def basic(user: str, password: str) -> dict[str, dict[str, str]]:
    return {"additional_headers": {"Authorization": websockets.headers.build_authorization_basic(user, password)}}


async def status_of(place: Site, name: str, password: str | None) -> int:
    """Return the HTTP status of a handshake."""
    try:
        async with connected(place.url, name, **({} if password is None else basic(name, password))):
            return 101
    except InvalidStatus as refusal:
        return refusal.response.status_code
