"""A week of history for the network of ``recarga up``, simulated per node in virtual time, with drivers and a
station.
"""

import asyncio
import shutil
import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory

import orjson
from simpy import Environment

from nodes.config import NodeConfig
from nodes.domain.commands import Command, Meter, PlugIn, Reserve, Stop
from nodes.domain.ids import owner_of
from nodes.domain.json_object import Json
from nodes.domain.stations.station import Card, CardStatus
from nodes.errors import PeerUnreachable
from nodes.features.points_files import read_points_file
from nodes.features.stations.ocpp.connection import Connection
from nodes.features.stations.operator import StationOperator
from nodes.node import Node
from nodes.ports import Batch, Loader, Query, Recovered
from nodes.requests.request import Request
from nodes.responses.response import Response
from nodes.store.database import SqliteDatabase
from nodes.store.sqlite.file import FLEETING
from nodes.util.supervisor import Supervisor
from nodes.util.trusted_clock import TrustedClock
from sim.city.charger.background import DRIVERS, StationPlan, dialect
from sim.city.charger.energy import Vehicle
from sim.city.charger.station import Model, Station
from sim.city.city import City
from sim.engine.loop import VirtualLoop
from sim.worlds.virtual.clock import VirtualClock

_MINUTE_MS = 60_000
_HOUR_MS = 3_600_000
_WEEK_MS = 7 * 24 * _HOUR_MS
_NAMES = """Márcia João Conceição André Inês Sebastião Lúcia Antônio Cecília Vinícius Letícia Fábio Débora Cauã Mônica Júlio
Patrícia Rogério Vitória Otávio Luísa Célio Tânia Álvaro Beatriz Rafael Camila Thiago Helena Diego Larissa Murilo"""
_CARDS = {name: name.upper() for name in DRIVERS} | {
    name: f"04{Random(name).getrandbits(48):012X}"  # noqa: S311 - an example
    for name in _NAMES.split()
}
"""Each driver's card id, by name."""
_LOST_CARD = "04D15AB1ED0042"
_UNKNOWN_CARD = "04C0FFEE123480"
_ARRIVALS = (2, 1, 1, 1, 1, 3, 6, 11, 14, 11, 9, 10, 13, 12, 9, 9, 11, 15, 17, 14, 10, 7, 5, 3)
"""Weights of arrivals in each hour of a day, in this machine's time zone."""
_POINTS_MAX = 60
"""Maximum number of points with a history, besides the stations' points.

Together with ``_CHARGES_MAX`` this bounds the simulation's time.
"""
_CHARGES_MAX = 420
_CHARGES_PER_POINT = 14
_FILLS = (0.29, 0.58, 0.84, 1.0)
"""The share of a charge's energy at each reading: the power falls towards the end."""


@dataclass(frozen=True, slots=True)
class _Charge:
    point_id: str
    driver_id: str
    start_ms: int
    charging_ms: int
    idle_ms: int
    energy_wh: int
    is_reserved: bool

    @property
    def end_ms(self) -> int:
        return self.start_ms + self.charging_ms + self.idle_ms


def write_history(city: City, folder: Path, stations: Sequence[StationPlan] = (), now_ms: int | None = None) -> int:
    """Write each node's database into a folder without databases. Returns the number of charges, which are all over."""
    end_ms = (time.time_ns() // 1_000_000 if now_ms is None else now_ms) - _MINUTE_MS
    wired = {point_id for plan in stations for point_id in plan.point_ids}
    files: dict[str, Json] = {}
    powers_w: dict[str, int] = {}
    for node_id, file in city.files.items():
        share = _POINTS_MAX // len(city.files)
        points = [point for at, point in enumerate(file["points"]) if at < share or f"{node_id}.{point['id']}" in wired]
        files[node_id] = file | {"points": points}
        powers_w |= {f"{node_id}.{point['id']}": point["max_power_w"] for point in points}
    powers_w |= {point_id: plan.power_w for plan in stations for point_id in plan.point_ids}
    charges = _plan_charges(powers_w, end_ms)
    station_of = {owner_of(plan.point_ids[0]): (plan, number) for number, plan in enumerate(stations)}
    with TemporaryDirectory(prefix="recarga-history-") as name:  # an interruption leaves the data folder new
        for node_id, file in files.items():
            own = [charge for charge in charges if owner_of(charge.point_id) == node_id]
            station = station_of.get(node_id)
            loop = VirtualLoop(Environment())  # type: ignore[abstract] # the forbidden methods are added dynamically
            loop.run_until_complete(_live_week(loop, node_id, file, Path(name), own, station, end_ms))
            loop.close()
        folder.mkdir(parents=True, exist_ok=True)
        for node_id in files:
            shutil.move(Path(name, f"{node_id}.db"), folder)
    return len(charges)


def _plan_charges(powers_w: dict[str, int], end_ms: int) -> list[_Charge]:
    """Return charges in order of start. No point and no driver has two charges at once."""
    random = Random(1)  # noqa: S311 - a simulation
    count = min(_CHARGES_MAX, _CHARGES_PER_POINT * len(powers_w))
    hours_ms = range(end_ms - _WEEK_MS + _HOUR_MS, end_ms, _HOUR_MS)
    weights = [_ARRIVALS[datetime.fromtimestamp(at_ms / 1000).astimezone().hour] for at_ms in hours_ms]
    starts_ms = sorted(at_ms + random.randrange(_HOUR_MS) for at_ms in random.choices(hours_ms, weights, k=count))
    free_ms = dict.fromkeys([*powers_w, *_CARDS], 0)
    charges = []
    for start_ms in starts_ms:
        points, drivers = ([name for name in names if free_ms[name] <= start_ms] for names in (powers_w, _CARDS))
        if not points or not drivers:
            continue
        point_id = random.choice(points)
        energy_wh = random.randint(8_000, 42_000)
        charging_ms = int(energy_wh / (min(powers_w[point_id], 90_000) * 0.8) * _HOUR_MS)
        idle_ms = random.choice((1, 1, 2, 3, 4, 8, 12, 25)) * _MINUTE_MS
        charge = _Charge(
            point_id, random.choice(drivers), start_ms, charging_ms, idle_ms, energy_wh, random.random() < 0.3
        )
        if charge.end_ms < end_ms - _MINUTE_MS:
            charges.append(charge)
            free_ms[charge.point_id] = free_ms[charge.driver_id] = charge.end_ms + _HOUR_MS
    return charges


async def _live_week(
    loop: VirtualLoop,
    node_id: str,
    file: Json,
    folder: Path,
    charges: Sequence[_Charge],
    station: tuple[StationPlan, int] | None,
    end_ms: int,
) -> None:
    clock = VirtualClock(loop, end_ms - _WEEK_MS, Random(1))  # noqa: S311 - a simulation
    config = NodeConfig(node_id)
    database = SqliteDatabase(
        folder, node_id, answer_retention_s=config.limits.answer_retention_s, settings=FLEETING, is_sample=True
    )
    node = Node(
        config, TrustedClock(clock), _Store(database), None, _NoPeers(), url="http://127.0.0.1", supervisor=Supervisor()
    )
    path = folder / f"{node_id}.points.json"
    path.write_bytes(orjson.dumps(file))
    read = read_points_file(path)
    await node.import_tariffs(read.catalog)
    await node.import_points((entry.slug, entry.spec) for entry in read.entries)
    node.stations.history.save_s = 86_400  # ten thousand writes would take most of the time
    await node.start()
    wired = () if station is None else station[0].point_ids
    acts = [_charge_by_app(node, charge) for charge in charges if charge.point_id not in wired]
    if station is not None:
        acts.append(_run_station(node, *station, [charge for charge in charges if charge.point_id in wired], end_ms))
    await asyncio.gather(*acts)
    await node.stop()
    others = asyncio.all_tasks() - {asyncio.current_task()}
    for task in others:
        task.cancel()
    await asyncio.gather(*others, return_exceptions=True)


async def _charge_by_app(node: Node, charge: _Charge) -> None:
    async def ask(at_ms: int, command: Command) -> Json:
        await _until(node, at_ms)
        response = await node.handle(Request(charge.point_id, command))
        assert response.status < 300, response.body
        body: Json = response.json()
        return body

    if charge.is_reserved:
        await ask(
            charge.start_ms - 40 * _MINUTE_MS, Reserve(charge.driver_id, charge.start_ms, charge.end_ms + 300_000)
        )
    session_id = (await ask(charge.start_ms, PlugIn(charge.driver_id)))["id"]
    for number, share in enumerate(_FILLS, 1):
        at_ms = charge.start_ms + charge.charging_ms * number // len(_FILLS)
        await ask(at_ms, Meter(session_id, int(share * charge.energy_wh), state="idle" if share == 1 else None))
    await ask(charge.end_ms, Stop(session_id, charge.energy_wh))


async def _run_station(node: Node, plan: StationPlan, number: int, charges: Sequence[_Charge], end_ms: int) -> None:
    """Let drivers charge with cards at a station.

    In pauses, the station goes offline, has a fault, and refuses two cards.
    """
    operator = StationOperator(node.stations, node.actor, node.clock)
    now_ms = node.clock.now_ms()
    for driver_id, id_tag in _CARDS.items():
        await operator.put_card(Card(id_tag=id_tag, driver_id=driver_id, created_ms=now_ms))
    await operator.put_card(Card(id_tag=_LOST_CARD, driver_id="João", status=CardStatus.BLOCKED, created_ms=now_ms))
    await operator.put(plan.id, None, {str(at): point_id for at, point_id in enumerate(plan.point_ids, 1)}, None)
    station = Station(Model(plan.id, len(plan.point_ids), plan.power_w), node.clock, dialect(number))
    station.configuration["MeterValueSampleInterval"] = "600"

    async def connect() -> None:
        _connect(node, station)
        await station.until(lambda: station.uplink.is_online)
        station.configuration["HeartbeatInterval"] = "21600"  # thousands of heartbeats would take most of the time

    async def charge_by_card(charge: _Charge) -> None:
        connector = plan.point_ids.index(charge.point_id) + 1
        await _until(node, charge.start_ms)
        station.plug_in(
            connector, Vehicle(capacity_wh=charge.energy_wh * 10 // 7, soc_percent=30, power_w=plan.power_w)
        )
        await station.present_card(connector, _CARDS[charge.driver_id])
        await _until(node, charge.end_ms)
        station.unplug(connector)

    async def outage() -> None:
        station.lose_network()
        await asyncio.sleep(25 * 60)
        station.regain_network()
        await connect()

    async def fault() -> None:
        station.fail(1, "GroundFailure")
        await asyncio.sleep(20 * 60)
        station.repair(1)

    async def refusals() -> None:
        for id_tag in (_LOST_CARD, _UNKNOWN_CARD):
            await station.present_card(1, id_tag)
            await asyncio.sleep(10 * 60)

    async def incidents() -> None:
        pauses_ms = list(_pauses_ms(charges, now_ms, end_ms))
        for third, incident in enumerate((fault, outage, refusals), 1):
            await _until(node, pauses_ms[(len(pauses_ms) - 1) * third // 3])
            await incident()

    await connect()
    await asyncio.gather(incidents(), *map(charge_by_card, charges))
    await _until(node, end_ms)
    station.close()


def _pauses_ms(charges: Sequence[_Charge], from_ms: int, until_ms: int) -> Iterator[int]:
    """Yield moments at which nobody charges for half an hour."""
    for at_ms in range(from_ms + 7 * _MINUTE_MS, until_ms - _HOUR_MS, _HOUR_MS):
        if not any(
            charge.start_ms < at_ms + 30 * _MINUTE_MS and at_ms < charge.end_ms + _MINUTE_MS for charge in charges
        ):
            yield at_ms


async def _until(node: Node, at_ms: int) -> None:
    await asyncio.sleep(max(0, at_ms - node.clock.now_ms()) / 1000)


class _Link:
    """One direction of a connection in memory."""

    def __init__(self, on_close: Callable[[], None]) -> None:
        self.receiver: Connection | None = None
        self._on_close = on_close

    def send(self, text: str) -> None:
        assert self.receiver is not None
        asyncio.get_running_loop().call_soon(self.receiver.receive, text)

    def close(self, code: int, reason: str) -> None:
        del code, reason
        asyncio.get_running_loop().call_soon(self._on_close)


def _connect(node: Node, station: Station) -> None:
    def end() -> None:
        at_station.end()
        node.stations.disconnected(station.model.id, at_node)

    to_node = _Link(end)
    to_station = _Link(end)
    at_node = to_node.receiver = node.stations.connect(station.model.id, station.dialect.version, to_station)
    at_station = to_station.receiver = station.connect(to_node)


class _Store:
    """The ``Store`` port without threads, because virtual time forbids threads."""

    def __init__(self, database: SqliteDatabase) -> None:
        self._database = database

    def open(self, now_ms: int, loaders: Sequence[Loader]) -> Recovered:
        return self._database.open(now_ms, loaders, id_epoch=1)

    async def append(self, batch: Batch) -> None:
        self._database.append(batch)

    async def close(self) -> None:
        self._database.close()

    async def read[*Ts, T](self, query: Query[*Ts, T], *arguments: *Ts) -> T:
        return self._database.read(query, *arguments)

    read_long = read

    async def wipe(self) -> bool:
        return True


class _NoPeers:
    """The ``Peers`` port of a node without peers."""

    async def ask(self, node_id: str, url: str, request: Request, timeout_ms: int) -> Response:
        del url, request, timeout_ms
        raise PeerUnreachable(node_id, "each node makes its history alone")

    async def close(self) -> None:
        pass
