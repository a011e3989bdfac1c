"""Demo stations whose drivers charge in the background of a trial network (``recarga up``, ``make demo``)."""

import asyncio
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from random import Random
from typing import Any
from uuid import uuid4

import aiohttp

from nodes.util.clocks import LiveClock
from nodes.util.http_sessions import direct_session
from sim.city.charger.client import Client
from sim.city.charger.connector import Connector
from sim.city.charger.drivers import Driver
from sim.city.charger.energy import Vehicle
from sim.city.charger.station import Model, Station
from sim.city.charger.v16 import Dialect16
from sim.city.charger.v201 import Dialect201
from sim.errors import LaboratoryError

DRIVERS = ("ana", "bruno", "carla", "davi", "elisa", "felipe", "gabi", "heitor")
"""Names of the demo drivers. A driver's card has the driver's name; the card of a partner's driver also has the station's id."""
_CONNECTORS = 3
_DRIVERS = 2
"""Number of drivers per station: fewer than the connectors, so that one connector is free."""
_SHARE = 4
"""A station gets at most one in this many of a node's points.

The last points are taken, because people try the first points first.
"""
_INTERVAL_S = 5
"""Interval between two meter values: short, so that energy and cost visibly rise."""
_END_MAX_S = 3.0
_SITE_ID = "demo"
_RESERVED_W = 4_140
"""Power reserved per point of the demo site: 6 A on three phases, so that vehicles charge in the minute until the
node trusts a new station.
"""


@dataclass(frozen=True, slots=True)
class StationPlan:
    """The set-up of one demo station: the node, the points of the connectors, and the drivers."""

    id: str
    node_url: str
    point_ids: tuple[str, ...]
    power_w: int
    drivers: tuple[str, ...]
    site_limit_w: int | None = None
    """Power limit of the station's site, or None if the station belongs to no site."""
    partner_url: str | None = None
    """URL of another company's node, which is the home of the station's last driver; None if that driver is the station's own."""
    token: str = field(default="", repr=False)
    """An operator's token, if the nodes have keys. The station then gets a password."""

    @property
    def cards(self) -> list[tuple[str, str, str]]:
        """Each driver's name and card, and the URL of the card's node.

        The card of a partner's driver is unique, although names repeat.
        """
        cards = [(name, name.upper(), self.node_url) for name in self.drivers]
        if self.partner_url and len(cards) > 1:
            cards[-1] = self.drivers[-1], f"{self.drivers[-1].upper()}-{self.id}", self.partner_url
        return cards


def plan_stations(urls: Mapping[str, str], points: Mapping[str, Sequence[tuple[str, int]]]) -> list[StationPlan]:
    """Plan a station for each node that has enough points. ``points`` has id and power of each node's points, in order.

    The points of the first station share a grid connection that is as strong as a single point.
    """
    plans: list[StationPlan] = []
    for number, (node_id, url) in enumerate(urls.items()):
        count = min(_CONNECTORS, len(points[node_id]) // _SHARE)
        if count:
            chosen = points[node_id][-count:]
            names = [DRIVERS[(number * _DRIVERS + at) % len(DRIVERS)] for at in range(min(_DRIVERS, count))]
            ids, powers = zip(*chosen, strict=True)
            limit_w = None if plans else max(min(powers), count * _RESERVED_W)
            partner_url = list(urls.values())[number - 1] if len(urls) > 1 else None
            plans.append(StationPlan(f"DEMO-{number + 1}", url, ids, min(powers), tuple(names), limit_w, partner_url))
    return plans


def plan_quiet_station(url: str, point_id: str, power_w: int, token: str = "") -> StationPlan:
    """Plan a station for one point, without drivers: a vehicle plugs in when somebody starts a charge by app."""
    return StationPlan(f"DEMO-{point_id}", url, (point_id,), power_w, (), token=token)


async def charge_in_background(
    plans: Sequence[StationPlan], tell: Callable[[str], None], on_online: Callable[[str], None] = lambda _: None
) -> None:
    """Run the stations until cancelled, then end all charges so that bills are issued.

    ``tell`` gets error messages, and ``on_online`` the id of each station that its node has accepted.
    """
    stations = (_run(plan, number, tell, on_online) for number, plan in enumerate(plans))
    # Without ``return_exceptions``, a cancellation would wait only for the station that ends first.
    await asyncio.gather(*stations, return_exceptions=True)


def dialect(number: int) -> type[Dialect16 | Dialect201]:
    """Return the OCPP version of the station with this number: every other station speaks 2.0.1."""
    return Dialect201 if number % 2 else Dialect16


async def _run(plan: StationPlan, number: int, tell: Callable[[str], None], on_online: Callable[[str], None]) -> None:
    """Register a station and its cards, connect the station, and let the drivers charge."""
    password = uuid4().hex if plan.token else ""
    try:
        await _register(plan, password)
    except (aiohttp.ClientError, TimeoutError) as error:
        tell(f"{plan.id} could not be registered: {error}")
        return
    model = Model(plan.id, len(plan.point_ids), plan.power_w, password=password)
    station = Station(model, LiveClock(), dialect(number))
    station.configuration["MeterValueSampleInterval"] = str(_INTERVAL_S)
    client = Client(station, plan.node_url.replace("http", "ws", 1) + "/ocpp", lambda _: None)
    connecting = asyncio.ensure_future(client.run())
    using = asyncio.ensure_future(_drive(station, [card[1] for card in plan.cards], on_online))
    try:
        done, _ = await asyncio.wait((connecting, using), return_when=asyncio.FIRST_COMPLETED)  # cancels neither
        for task in done:
            task.result()
    except LaboratoryError as error:
        tell(str(error))
    finally:
        using.cancel()
        await asyncio.gather(using, return_exceptions=True)
        await _end_charges(station)
        await client.close()
        station.close()
        connecting.cancel()
        await asyncio.gather(connecting, return_exceptions=True)


async def _drive(station: Station, cards: Sequence[str], on_online: Callable[[str], None]) -> None:
    await station.until(lambda: station.uplink.is_online)
    on_online(station.model.id)
    random = Random()  # noqa: S311 - a simulation
    drivers = (Driver(station, card, None, random).drive() for card in cards)
    await asyncio.gather(_drive_for_apps(station), *drivers)


async def _drive_for_apps(station: Station) -> None:
    """Plug in a vehicle wherever somebody begins a charge by app, and unplug the vehicle when the charge is over."""
    mine: dict[int, Vehicle] = {}

    def is_awaited(connector: Connector) -> bool:
        return connector.vehicle is None and connector.permit is not None and connector.permit.is_remote

    def is_over(connector: Connector) -> bool:
        return (
            connector.vehicle is not None and connector.vehicle is mine.get(connector.id) and not connector.transaction
        )

    while True:
        await station.until(
            lambda: any(is_awaited(connector) or is_over(connector) for connector in station.connectors.values())
        )
        for connector in station.connectors.values():
            if is_awaited(connector):
                mine[connector.id] = Vehicle(power_w=station.model.power_w)
                station.plug_in(connector.id, mine[connector.id])
            elif is_over(connector):
                station.unplug(connector.id)


async def _end_charges(station: Station) -> None:
    """Unplug all vehicles, and wait until the node has been told."""
    for connector in station.connectors.values():
        if connector.vehicle is not None:
            station.unplug(connector.id)
    with suppress(TimeoutError):
        async with asyncio.timeout(_END_MAX_S):
            await station.until(lambda: station.uplink.is_idle)


async def _register(plan: StationPlan, password: str) -> None:
    """Register a station with its cards and site before the station connects.

    Sessions left open by an earlier, killed start are stopped.
    """
    headers = {"Authorization": f"Bearer {plan.token}"} if plan.token else {}
    async with direct_session(timeout=aiohttp.ClientTimeout(total=30), headers=headers) as session:

        async def ask(method: str, path: str, body: Any = None, url: str = plan.node_url) -> Any:
            async with session.request(
                method, url + path, json=body, headers={"Idempotency-Key": uuid4().hex}
            ) as response:
                response.raise_for_status()
                return await response.json()

        for point_id in plan.point_ids:
            for charge in (await ask("GET", f"/v1/sessions?point_id={point_id}&active=true"))["items"]:
                if charge["station_id"] == plan.id:
                    await ask("POST", f"/v1/sessions/{charge['id']}/stop", {"driver_id": charge["driver_id"]})
        for name, card, url in plan.cards:
            await ask("PUT", f"/v1/cards/{card}", {"driver_id": name}, url)
        connectors = {str(number): point_id for number, point_id in enumerate(plan.point_ids, 1)}
        settings = {"registration": "ACCEPTED", "connectors": connectors} | ({"password": password} if password else {})
        await ask("PUT", f"/v1/stations/{plan.id}", settings)
        # A site of an earlier start stays as the operator has left it.
        if plan.site_limit_w is not None and not (await ask("GET", "/v1/sites"))["items"]:
            points = [{"point_id": point_id, "reserved_w": _RESERVED_W} for point_id in plan.point_ids]
            site = {"name": "Demo garage", "limit_w": plan.site_limit_w, "points": points}
            await ask("PUT", f"/v1/sites/{_SITE_ID}", site)
