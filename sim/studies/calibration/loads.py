"""The loads of a calibration.

Each load has a different mix of work, counted in the units that ``sim.worlds.virtual.cpu`` charges.
"""

import asyncio
import time
from collections import defaultdict
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from datetime import UTC, datetime
from functools import partial
from itertools import count
from random import Random
from typing import Any

import aiohttp
import orjson

from nodes.domain.commands import Cancel, Meter, PlugIn, Reserve, Stop
from nodes.domain.ids import owner_of
from nodes.requests.actions import Action, PlanTrip, ReadPoint, StopWish
from nodes.requests.request import Request
from nodes.responses.response import Response
from sim.city.city import City, build_city
from sim.engine.randomness import Randomness
from sim.errors import LaboratoryError
from sim.fleet.client.target import PointSearch, Target
from sim.scenario.schema import Network

MAIN = "main"
PEER = "peer"
LOCKING = "locking"
"""Ids of the three nodes.

``LOCKING`` has the strategy ``row_lock``, and so reads the database for every reservation.
"""
_POINTS = {MAIN: 400, PEER: 32, LOCKING: 32}
"""Number of points of each node, together fewer than ``SEARCHED_POINTS_MAX``."""
_CLIENTS = 32
_FEW_CLIENTS = 16
_PAUSE_S = 0.02
"""Mean pause of a client of a mix, which keeps a node busy most of the time, but not saturated."""
_BOOKINGS = ("refusals", "reservations of many points", "cancellations at few points")
_VISITS = (*_BOOKINGS, "reads", "sessions", "long searches", "trips over two nodes", "stations")
"""The loads of which the two mixes consist."""
_ROWS = 30
"""Number of reservations on each of half of the locking node's points. The other points have a single reservation."""
_WINDOW_MS = 600_000
_DAY_MS = 86_400_000
_TIMEOUT_MS = 30_000


class CalibrationError(LaboratoryError):
    """The costs cannot be measured."""


@dataclass(frozen=True, slots=True)
class Load:
    """A load: a number of clients that each repeat ``step``, which gets the client's number."""

    name: str
    clients: int
    step: Callable[[int], Awaitable[object]]
    has_reads: bool = False
    """Whether the load uses the reader thread of the node ``LOCKING``.

    That node's event loop then also sleeps for the interpreter lock, which is no ``wake``.
    """
    is_mix: bool = False
    """Whether the load mixes the steps of other loads, as real traffic does."""


def calibration_city() -> City:
    """Return the points of the nodes."""
    city = build_city(Network(nodes=list(_POINTS), points_per_node=max(_POINTS.values())), 0, Randomness(1))
    for node_id, points in _POINTS.items():
        del city.files[node_id]["points"][points:]
    return city


class Loads:
    """Sends requests and stations' messages to the nodes of ``calibration_city``."""

    def __init__(self, city: City, target: Target) -> None:
        self.work: defaultdict[str, defaultdict[str, float]] = defaultdict(lambda: defaultdict(float))
        """Amount of work done so far, by node and kind."""
        self._area = city.area
        self._target = target
        self.points = {node: [f"{node}.{point['id']}" for point in file["points"]] for node, file in city.files.items()}
        self._first_ms = time.time_ns() // 1_000_000 + _DAY_MS
        self._windows: defaultdict[str, int] = defaultdict(int)
        """How many windows of each point were asked for."""
        self._serial = count()
        self._rng = Random(1)  # noqa: S311 - no secret
        self._stations: list[tuple[aiohttp.ClientWebSocketResponse, int]] = []

    async def prepare(self, session: aiohttp.ClientSession, peer_url: str) -> None:
        """Make the reservations that later requests will conflict with, and let stations begin to charge."""
        for point_id in self.points[MAIN][:_CLIENTS]:
            await self._reserve(MAIN, point_id)
        for number, point_id in enumerate(self.points[LOCKING]):
            for _ in range(1 if number < _FEW_CLIENTS else _ROWS):
                await self._reserve(LOCKING, point_id)
        for number, point_id in enumerate(self.points[PEER][_FEW_CLIENTS:]):
            station = {"connectors": {"1": point_id}}
            card = {"driver_id": f"card-{number}"}
            for path, body in ((f"stations/S{number}", station), (f"cards/C{number}", card)):
                async with session.put(f"{peer_url}/v1/{path}", json=body, raise_for_status=True):
                    pass
            socket = await session.ws_connect(f"{peer_url}/ocpp/S{number}", protocols=["ocpp1.6"])
            await self._call(socket, "BootNotification", {"chargePointVendor": "Recarga", "chargePointModel": "1"})
            begin = {"connectorId": 1, "idTag": f"C{number}", "meterStart": 0, "timestamp": _now()}
            self._stations.append((socket, (await self._call(socket, "StartTransaction", begin))["transactionId"]))

    async def close(self) -> None:
        """Disconnect the stations."""
        await asyncio.gather(*(socket.close() for socket, _ in self._stations))

    def all(self) -> list[Load]:
        """Return all loads.

        The loads with a single client reveal the costs of a wake and a batch, which many clients would share.
        """
        hot = self.points[MAIN][-4:]
        everywhere_m = 4 * self._area.radius_m
        alike = [
            Load("reads, one client", 1, partial(self._read, MAIN)),
            Load("reads", _CLIENTS, partial(self._read, MAIN)),
            Load("refusals, one client", 1, partial(self._refuse, MAIN)),
            Load("refusals", _CLIENTS, partial(self._refuse, MAIN)),
            Load("reservations of many points", _CLIENTS, lambda _: self._reserve(MAIN, self._any_point())),
            Load("cancellations at few points", _CLIENTS, lambda client: self._cancel(hot[client % len(hot)])),
            Load("sessions", _CLIENTS, self._charge),
            Load("empty searches", _CLIENTS, lambda _: self._search(1, 50, 0)),
            Load("wide searches", _CLIENTS, lambda _: self._search(everywhere_m, 1, sum(_POINTS.values()))),
            Load("long searches", _CLIENTS, lambda _: self._search(everywhere_m, 50, sum(_POINTS.values()))),
            Load("forwarded requests", _CLIENTS, partial(self._refuse, PEER)),
            Load("short trips", _CLIENTS, lambda _: self._plan_trip(1)),
            Load("long trips", _CLIENTS, lambda _: self._plan_trip(4)),
            Load("trips over two nodes", _FEW_CLIENTS, lambda _: self._plan_trip(1, at_peer=2)),
            Load("queries of one row", _FEW_CLIENTS, partial(self._query, 0, 1), has_reads=True),
            Load("queries of many rows", _FEW_CLIENTS, partial(self._query, _FEW_CLIENTS, _ROWS), has_reads=True),
            Load("stations", len(self._stations), self._report_meter),
        ]
        steps = {load.name: load.step for load in alike}
        return alike + [
            Load(name, _FEW_CLIENTS, partial(self._mix, [steps[part] for part in parts]), is_mix=True)
            for name, parts in (("a mix of bookings", _BOOKINGS), ("a mix of visits", _VISITS))
        ]

    async def _mix(self, steps: list[Callable[[int], Awaitable[object]]], client: int) -> None:
        await asyncio.sleep(self._rng.expovariate(1 / _PAUSE_S))
        await self._rng.choice(steps)(client)

    def _any_point(self) -> str:
        return self._rng.choice(self.points[MAIN])

    def _next_window(self, point_id: str) -> tuple[int, int]:
        start_ms = self._first_ms + self._windows[point_id] * _WINDOW_MS
        self._windows[point_id] += 1
        return start_ms, start_ms + _WINDOW_MS

    async def _read(self, node_id: str, client: int) -> None:
        await self.ask(node_id, "read", self.points[MAIN][client], ReadPoint(), 200)

    async def _reserve(self, node_id: str, point_id: str) -> Response:
        action = Reserve(f"driver-{next(self._serial)}", *self._next_window(point_id))
        return await self.ask(node_id, "reserve", point_id, action, 201)

    async def _refuse(self, node_id: str, client: int, owner: str = MAIN) -> None:
        taken = Reserve("late", self._first_ms, self._first_ms + _WINDOW_MS)
        await self.ask(node_id, "reserve", self.points[owner][client], taken, 409)

    async def _query(self, first: int, rows: int, client: int) -> None:
        await self._refuse(LOCKING, first + client, LOCKING)
        self.work[LOCKING]["query"] += 1
        self.work[LOCKING]["row"] += rows

    async def _cancel(self, point_id: str) -> None:
        reserved = await self._reserve(MAIN, point_id)
        await self.ask(MAIN, "change", point_id, Cancel(_id_of(reserved)), 200)

    async def _charge(self, client: int) -> None:
        point_id = self.points[MAIN][_CLIENTS + client]
        session_id = _id_of(await self.ask(MAIN, "change", point_id, PlugIn(f"walk-in-{client}", duration_s=600), 201))
        await self.ask(MAIN, "change", point_id, Meter(session_id, 1), 200)
        await self.ask(MAIN, "change", point_id, Stop(session_id, 1), 200)

    async def _search(self, radius_m: float, limit: int, points: int) -> None:
        """Search from a new place each time, because a node caches the points around places already searched."""
        lat = self._area.lat + self._rng.uniform(-0.01, 0.01)
        free_ms = self._first_ms - _WINDOW_MS
        search = PointSearch(lat, self._area.lon, radius_m, limit, free_ms, self._first_ms)
        self._count(MAIN, "search", await self._target.search_points(MAIN, search, _TIMEOUT_MS), 200)
        self.work[MAIN]["search_point"] += points

    async def _plan_trip(self, stops: int, at_peer: int = 0) -> None:
        """Plan a trip with ``stops`` stops at the coordinator, and ``at_peer`` stops at another node."""
        points = self._rng.sample(self.points[MAIN], stops)
        points += self._rng.sample(self.points[PEER][:_FEW_CLIENTS], at_peer)
        slot = max(self._windows[point_id] for point_id in points)
        wishes = []
        for number, point_id in enumerate(points):
            self._windows[point_id] = slot + number
            wishes.append(StopWish(*self._next_window(point_id), (point_id,)))
        await self.ask(MAIN, "trip", MAIN, PlanTrip(f"driver-{next(self._serial)}", tuple(wishes)), 201)
        self.work[MAIN]["trip_stop"] += len(points)
        self.work[MAIN]["forward"] += 2 * at_peer  # to prepare, and to commit
        self.work[PEER]["stop_call"] += 2 * at_peer

    async def _report_meter(self, client: int) -> None:
        """Send a reading with the measurands that a simulated station sends by default."""
        socket, transaction_id = self._stations[client]
        sampled = [
            {"value": str(value), "context": "Sample.Periodic", "measurand": measurand, "unit": unit}
            for measurand, value, unit in (
                ("Energy.Active.Import.Register", next(self._serial), "Wh"),
                ("Power.Active.Import", 11_000, "W"),
                ("SoC", 50, "Percent"),
            )
        ]
        values = [{"timestamp": _now(), "sampledValue": sampled}]
        await self._call(
            socket, "MeterValues", {"connectorId": 1, "transactionId": transaction_id, "meterValue": values}
        )

    async def _call(self, socket: aiohttp.ClientWebSocketResponse, action: str, payload: dict[str, Any]) -> Any:
        await socket.send_json([2, str(next(self._serial)), action, payload])
        message = await socket.receive(_TIMEOUT_MS / 1000)
        if message.type is not aiohttp.WSMsgType.TEXT or not message.data.startswith("[3,"):
            raise CalibrationError(f"the node {PEER} has answered {action} with {message.data}")
        self.work[PEER]["ocpp"] += 1
        return orjson.loads(message.data)[2]

    async def ask(self, node_id: str, kind: str, point_id: str, action: Action, status: int) -> Response:
        """Send a request, and count it as work of ``kind``. Raises ``CalibrationError`` unless it gets ``status``."""
        key = None if kind == "read" else f"key-{next(self._serial)}"
        response = await self._target.ask(node_id, Request(point_id, action, key, is_timed=True), _TIMEOUT_MS)
        self._count(node_id, kind, response, status)
        if (owner := owner_of(point_id)) != node_id:
            self._count(owner, kind, response, status)
            self.work[node_id]["forward"] += 1
        return response

    def _count(self, node_id: str, kind: str, response: Response, status: int) -> None:
        if response.status != status:
            raise CalibrationError(f"the node {node_id} has answered {response.status}: {response.body.decode()}")
        self.work[node_id][kind] += 1
        self.work[node_id]["response_kb"] += len(response.body) / 1_000


def _id_of(response: Response) -> str:
    return str(response.json()["id"])


def _now() -> str:
    return datetime.now(UTC).isoformat(timespec="milliseconds").replace("+00:00", "Z")
