"""Charging stations in local and remote runs."""

from collections.abc import AsyncIterator, Callable, Generator, Iterable, Mapping
from contextlib import asynccontextmanager
from dataclasses import dataclass, replace
from secrets import token_hex
from typing import Any

from simpy.events import Event

from sim.city.city import City, CityStation, build_city
from sim.engine.randomness import Randomness
from sim.fleet.client.fleet_client import FleetClient
from sim.runs.event_loop import uninterrupted
from sim.scenario.schema import Scenario
from sim.worlds.live_stations import LiveStations
from sim.worlds.remote import RemoteWorld
from sim.worlds.station_registry import StationRegistry
from sim.worlds.stations import account_of

_TICK_S = 0.02


async def own_stations(
    scenario: Scenario, city: City, urls: Mapping[str, str], headers: Mapping[str, str] | None = None
) -> LiveStations:
    """Register and return the stations, at nodes that the run has started. ``headers`` have an operator's token."""
    registry = StationRegistry(urls, headers or {})
    accounts = [account_of(place, scenario.network.stations) for place in city.stations]
    if headers:  # a node with keys accepts no station without credentials
        accounts = [replace(account, password=token_hex(10)) for account in accounts]
    await registry.register(accounts)
    return LiveStations(scenario, accounts, registry.endpoints, city.power_site_of)


@dataclass(frozen=True, slots=True)
class RemoteStations:
    """Stations registered at remote nodes."""

    places: list[CityStation]
    stations: LiveStations


@asynccontextmanager
async def remote_stations(
    scenario: Scenario, world: RemoteWorld, warn: Callable[[Iterable[str]], None]
) -> AsyncIterator[RemoteStations | None]:
    """Register the scenario's stations, if any, for the duration of the context.

    Raises ``RemoteError``, and ``ConnectError`` if no WebSocket gets through to the first node.
    """
    if not scenario.network.stations.per_node:
        yield None
        return
    registry = StationRegistry(world.urls, world.credentials.operator)
    try:
        city = build_city(scenario.network, 0, Randomness(scenario.seed))
        accounts = await registry.register_at_remote_nodes(city, scenario.network.stations, world.run_id)
        world.point_ids |= registry.point_ids
        stations = LiveStations(scenario, accounts, registry.endpoints)
        await stations.probe()
        yield RemoteStations([account.place for account in accounts], stations)
    finally:
        warn(await uninterrupted(registry.remove()))


def keep_time(client: FleetClient) -> Generator[Event, Any]:
    """SimPy process that keeps the simulated time advancing.

    SimPy's time only advances with events, and the stations' drivers read the time from coroutines.
    """
    while True:
        yield client.environment.timeout(_TICK_S * client.scale)


def with_lateness_of(stations: LiveStations, client: FleetClient) -> dict[str, Any]:
    """Return the members of the history's ``end`` about lateness, each the higher of the vehicles' and the
    stations' value.
    """
    both = (stations.lateness, client.lateness)
    return {
        "late_ms_p99": max(histogram.percentile_ms(0.99) for histogram in both),
        "late_ms_max": max(histogram.max_ms for histogram in both),
    }
