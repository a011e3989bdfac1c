"""Fifty real nodes on a RabbitMQ cluster: their start, their cost, and the time until gossip flows after a member fails."""

import asyncio
import tempfile
import time
from pathlib import Path
from statistics import median

import aiohttp

from bench.release import ROOT
from bench.result import Options, Result, Row
from nodes.domain.ids import owner_of
from sim.city.city import City, CityPoint
from sim.fleet.fleet import Fleet
from sim.scenario.faults import BrokerCrash, BrokerFault, BrokerPause
from sim.scenario.load import load_scenario
from sim.worlds.local import LocalWorld
from sim.worlds.process import BrokerKind
from sim.worlds.rabbitmq import find_rabbitmq

FAULTS = {
    "killed": BrokerCrash(kind="broker_crash", at_s=0, member=1),
    "frozen": BrokerPause(kind="broker_pause", at_s=0, member=2),
}
_GOSSIP_S = 3.0
"""A change that shows within this time has come by gossip: a node asks an owner after 3.75 s at the earliest."""
_ROUNDS_IN_A_ROW = 3
_PATIENCE_S = 180.0
_IDLE_S = 20.0


def run(options: Options) -> Result:
    """Measure the largest network of ``options.nodes``."""
    nodes = max(options.nodes)
    title = f"{nodes} real nodes on a RabbitMQ cluster of three members"
    if find_rabbitmq() is None:
        return Result(title, [], notes=["nothing is measured: rabbitmq-server is not on the PATH"])
    loaded = load_scenario(ROOT / "scenarios" / "fifty_nodes.yaml", [f"network.nodes={nodes}", "faults=[]"])
    with tempfile.TemporaryDirectory(prefix="recarga-cluster-") as folder:
        return Result(title, asyncio.run(_measure(Fleet(loaded.scenario, loaded.problem).city, Path(folder))))


async def _measure(city: City, folder: Path) -> list[Row]:
    world = LocalWorld(city, folder, broker=BrokerKind.RABBITMQ)
    began_s = time.monotonic()
    await world.start()
    try:
        await world.wait_until_ready()
        rows: list[Row] = [
            {"figure": "seconds until all nodes hold their cells", "value": round(time.monotonic() - began_s)}
        ]
        await seconds_until_gossip_flows(world, city)
        before = world.resource_usage()
        await asyncio.sleep(_IDLE_S)
        after = world.resource_usage()
        cpu_s = median(after[node_id]["cpu_s"] - before[node_id]["cpu_s"] for node_id in city.node_ids)
        memory_bytes = median(after[node_id]["rss_peak_bytes"] for node_id in city.node_ids)
        rows.append({"figure": "% of a core for an idle node, median", "value": round(100 * cpu_s / _IDLE_S, 1)})
        rows.append({"figure": "MB of a node's main process, median", "value": round(memory_bytes / 1e6)})
        for how, fault in FAULTS.items():
            outage_s = await outage_after(fault, world, city)
            rows.append({"figure": f"seconds until gossip flows after a member is {how}", "value": round(outage_s, 1)})
            await seconds_until_gossip_flows(world, city)
        return rows
    finally:
        await world.stop()


async def outage_after(fault: BrokerFault, world: LocalWorld, city: City) -> float:
    """Inject a fault, and return the seconds until gossip flows again while the fault lasts."""
    outages_s = []

    async def hold() -> None:
        outages_s.append(await seconds_until_gossip_flows(world, city))

    await world.inject(fault, hold)
    return outages_s[0]


async def seconds_until_gossip_flows(world: LocalWorld, city: City) -> float:
    """Change a point of every node, round after round, and return when the first of three good rounds in a row ended.

    In a good round, a search at the next node shows each change within three seconds. Raises ``TimeoutError``.
    """
    points = list({owner_of(point.id): point for point in city.points}.values())
    began_s = time.monotonic()
    good_rounds_s: list[float] = []
    async with aiohttp.ClientSession() as session, asyncio.timeout(_PATIENCE_S):
        while len(good_rounds_s) < _ROUNDS_IN_A_ROW:
            readers = (owner_of(point.id) for point in (*points[1:], points[0]))
            arrivals = (
                _arrives(session, world.urls[owner_of(point.id)], world.urls[reader], point)
                for point, reader in zip(points, readers, strict=True)
            )
            if all(await asyncio.gather(*arrivals)):
                good_rounds_s.append(time.monotonic() - began_s)
            else:
                good_rounds_s.clear()
    return good_rounds_s[0]


async def _arrives(session: aiohttp.ClientSession, owner_url: str, reader_url: str, point: CityPoint) -> bool:
    """Rename a point at its owner. Returns whether another node's search shows the new name in time."""
    name = f"Bay {time.monotonic_ns()}"
    path = f"/v1/points/{point.id}"
    headers = {"Idempotency-Key": name.replace(" ", "-")}
    async with session.patch(owner_url + path, json={"name": name}, headers=headers, raise_for_status=True):
        until_s = time.monotonic() + _GOSSIP_S
    search = {"near": f"{point.place.lat},{point.place.lon}", "radius_m": "1"}
    while time.monotonic() < until_s:
        await asyncio.sleep(_GOSSIP_S / 6)
        async with session.get(f"{reader_url}/v1/points", params=search) as response:
            if any(item["name"] == name for item in (await response.json()).get("items", ())):
                return True
    return False
