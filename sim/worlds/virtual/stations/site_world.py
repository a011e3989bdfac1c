"""The surroundings of a site of stations.

A building's meter and a grid operator tell the site's node of limits, and an observer records for the audit when the
node had the chance to act.
"""

import asyncio
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from functools import partial
from itertools import count
from random import Random

from nodes.domain.alerts import AlertKind
from nodes.domain.sites.site import GridLimit, MeterValue
from nodes.errors import RecargaError
from nodes.node import Node
from sim.city.charger.connector import Connector
from sim.city.charger.energy import Conduct
from sim.city.charger.station import Station
from sim.city.city import City
from sim.city.site_power.power_sites import PowerSite
from sim.records.power_log import PowerLog
from sim.scenario.faults import ClockDrift, ClockJump
from sim.scenario.schedules.plan import plan_faults
from sim.scenario.schema import Scenario
from sim.scenario.stations.quirks import Quirk
from sim.worlds.station_meters import NODE_CLOCK_ERROR_MS
from sim.worlds.virtual.host import Host
from sim.worlds.virtual.stations.connections import StationConnection, StationConnections

_LOOK_S = 10.0
_RESPONSE_S = 10.0
"""How long the meter and the grid operator wait for the node."""
_METER_MAX_AGE_S = 600
_FIRM_SHARE = 1 / 3
"""Share of the grid connection that is always left for charging. The building never takes more than the rest."""
_NEW_LOAD_SHARE = 0.15
"""Share of meter values at which the building's load has changed."""
_SILENCE_SHARE = 0.04
_SILENCE_S = (200.0, 1_500.0)
_GRID_NOTICES_S = (0.0, 0.0, 120.0, 900.0)
_GRID_LIMIT_S = (300.0, 1_800.0)
_GRID_LIMIT_SHARES = (0.0, 0.3, 0.6)
_UNMANAGEABLE = {Quirk.REJECTS_PROFILES, Quirk.IGNORES_PROFILES, Quirk.DROPS_GRANT}
_ALERTS = AlertKind.SITE_PROBLEM, AlertKind.POWER_LIMIT_IGNORED


def sites_of_stations(city: City) -> list[PowerSite]:
    """Return the sites with a limit whose points are all stations'."""
    points = {point.id for point in city.station_points}
    return [site for site in city.power_sites if site.definition is not None and site.points.keys() <= points]


def add_meters(city: City, scenario: Scenario) -> None:
    """Enter the buildings' meters in the sites' definitions, before the nodes read them."""
    if not scenario.virtual.meter_values_per_hour:
        return
    for site in sites_of_stations(city):
        assert site.definition is not None
        reserved_w = sum(point["reserved_w"] for point in site.definition["points"])
        firm_w = max(reserved_w, int(_FIRM_SHARE * _rated_w(site)), 1_000)
        site.definition["meter"] = {"max_age_s": _METER_MAX_AGE_S, "firm_limit_w": firm_w}


def _rated_w(site: PowerSite) -> int:
    power = site.power
    assert power is not None
    return power.limit_w or 3 * power.voltage_v * (power.limit_a or 0)


def _may_charge(station: Station, connector: Connector) -> bool:
    """Whether a connector has a transaction that the node has neither refused nor tried to stop."""
    if (transaction := connector.transaction) is None or transaction.is_refused:
        return False
    return not any(charge.stop_requests for charge in station.charges if charge.transaction == transaction.key)


class SiteWorld:
    """Simulates one site's building meter and grid operator, and observes the site for the audit.

    The coroutines run until cancelled. Call ``close`` afterwards.
    """

    def __init__(
        self,
        scenario: Scenario,
        site: PowerSite,
        connectors: Mapping[str, tuple[Station, Connector]],
        hosts: Mapping[str, Host],
        connections: StationConnections,
        log: PowerLog,
    ) -> None:
        """``connectors`` maps each point of the site to its station and connector."""
        assert site.node_id is not None
        self._scenario = scenario
        self._site = site
        self._node_id = site.node_id
        self._id = f"{site.node_id}.{site.slug}"
        self._connectors = connectors
        self._stations = list(dict.fromkeys(station for station, _ in connectors.values()))
        self._hosts = hosts
        self._connections = connections
        self._log = log
        self._now_s = asyncio.get_running_loop().time
        self._open: dict[tuple[str, str | None], tuple[float, float]] = {}
        """Times of the first and last check at which each current condition held, by (type of log line, point)."""
        self._served: set[str] = set()
        """Transactions that have been offered power."""

    @property
    def energy_wh(self) -> int:
        """Energy that the site's stations have delivered in ended transactions."""
        charges = (charge for station in self._stations for charge in station.charges)
        return sum(charge.end_wh - charge.start_wh for charge in charges if charge.end_wh is not None)

    async def watch(self) -> None:
        """Note when the node can talk to all stations, and when a vehicle waits at an idle site."""
        self._note_wrong_clock()
        before: Sequence[StationConnection | None] = ()
        while True:
            await asyncio.sleep(_LOOK_S)
            working = [self._connections.working(station) for station in self._stations]
            holds: list[tuple[str, str | None]] = []
            # after a break, the node first has to learn what has happened meanwhile
            is_informed = ("reachable", None) in self._open or not any(
                station.memory.messages for station in self._stations
            )
            waiting = self._waiting()
            if working == before and all(working) and is_informed:
                holds = [("reachable", None), *(("withheld", point) for point in waiting)]
                holds += (("standstill", point) for point in self._standing())
            self.close(keep=holds)
            for key in holds:
                self._open[key] = self._open.get(key, (self._now_s(),))[0], self._now_s()
            before = working

    def close(self, keep: Sequence[tuple[str, str | None]] = ()) -> None:
        """Log and end the observed conditions, except the conditions in ``keep``."""
        for kind, point in [key for key in self._open if key not in keep]:
            from_s, until_s = self._open.pop((kind, point))
            self._write(kind, point=point, from_s=from_s, until_s=until_s)

    def _waiting(self) -> list[str]:
        """Return the points whose vehicles have never been offered power.

        The list is empty if any vehicle is being offered power, or any station disobeys.
        """
        waiting = []
        is_idle = True
        for point, (station, connector) in self._connectors.items():
            is_idle &= not _UNMANAGEABLE.intersection(station.model.quirks) and not connector.has_disobeyed
            if (transaction := connector.transaction) is None:
                continue
            key = f"{point} {transaction.key}"
            if connector.offered_w > 0 or connector.conduct is not Conduct.OBEYS:
                self._served.add(key)
                is_idle = False
            elif key not in self._served and _may_charge(station, connector):
                waiting.append(point)
        return waiting if is_idle else []

    def _standing(self) -> list[str]:
        """Return the points whose vehicles are authorised and want to charge while the site stands still.

        The list is empty if any vehicle charges, or the node has an alert about the site.
        """
        willing = []
        for point, (station, connector) in self._connectors.items():
            connector.measure(station.clock.now_ms())
            if connector.vehicle is None or not connector.vehicle.wanted_w():
                continue
            if connector.usable_w:
                return []
            if connector.permit is not None or (
                connector.transaction is not None and not connector.transaction.is_refused
            ):
                willing.append(point)
        host = self._hosts[self._node_id]
        if not willing or (node := host.node) is None:
            return []
        # Reading the node's clock may notice a step, which starts a write.
        alerts = host.call(lambda: list(node.alerts.conditions.present({}, node.clock.now_ms())))
        return [] if any(alert.kind in _ALERTS and alert.subject in self._connectors for alert in alerts) else willing

    def _note_wrong_clock(self) -> None:
        """Log when the node's clock will first be wrong by more than the safety rule allows for."""
        skews_ms = [abs(host.clock.now_ms() - 1000 * self._site.start_s) for host in self._hosts.values()]
        allowed_ms = NODE_CLOCK_ERROR_MS - max(skews_ms)
        times_s = [0.0] if allowed_ms < 0 else []
        for fault in plan_faults(self._scenario):
            if isinstance(fault, ClockJump | ClockDrift) and fault.node == self._node_id:
                error_s = fault.by_s if isinstance(fault, ClockJump) else fault.ppm / 1e6 * fault.for_s
                if 1000 * abs(error_s) > allowed_ms:
                    times_s.append(fault.at_s)
        if times_s:
            self._write("wrong_clock", from_s=min(times_s))

    async def push_meter_values(self, rng: Random) -> None:
        """Report the building's load to the node at regular times, and now and then fall silent."""
        assert self._site.definition is not None
        highest_w = max(0, _rated_w(self._site) - self._site.definition["meter"]["firm_limit_w"])
        power_w = 0
        while True:
            if rng.random() < _NEW_LOAD_SHARE:
                power_w = rng.choice((0, highest_w, rng.randint(0, highest_w)))
            if (host := self._hosts[self._node_id]).is_listening:
                await self._tell(host, partial(self._push, power_w))
            is_silent = rng.random() < _SILENCE_SHARE
            await asyncio.sleep(
                rng.uniform(*_SILENCE_S) if is_silent else 3_600 / self._scenario.virtual.meter_values_per_hour
            )

    def _push(self, power_w: int, node: Node) -> None:
        node.sites.push(self._id, MeterValue(at_ms=node.clock.now_ms(), power_w=power_w))
        self._write("meter", at_s=self._now_s(), power_w=power_w)

    async def set_grid_limits(self, rng: Random) -> None:
        """Lower the connection's limit at random times, with and without notice."""
        for number in count(1):
            await asyncio.sleep(rng.expovariate(self._scenario.virtual.grid_limits_per_hour / 3_600))
            from_s = round(self._now_s() + rng.choice(_GRID_NOTICES_S))
            until_s = round(from_s + rng.uniform(*_GRID_LIMIT_S))
            limit_w = int(rng.choice(_GRID_LIMIT_SHARES) * _rated_w(self._site))
            start_ms, end_ms = (round(1000 * (self._site.start_s + at_s)) for at_s in (from_s, until_s))
            limit = GridLimit(name=f"limit-{number}", start_ms=start_ms, end_ms=end_ms, limit_w=limit_w)
            host = self._hosts[self._node_id]
            is_taken = host.is_listening and await self._tell(host, partial(self._limit, limit))
            taken_s = self._now_s() if is_taken else None
            self._write("grid_limit", taken_s=taken_s, from_s=from_s, until_s=until_s, limit_w=limit_w)

    def _limit(self, limit: GridLimit, node: Node) -> None:
        site = node.sites.get(self._id)
        assert site is not None
        current = [grid_limit for grid_limit in site.grid_limits if grid_limit.end_ms > node.clock.now_ms() - 3_600_000]
        node.sites.change(replace(site, grid_limits=(*current, limit)))

    async def _tell(self, host: Host, change: Callable[[Node], None]) -> bool:
        """Make a change in the node's process, as the API does. Return whether the change was acknowledged."""

        async def make(node: Node) -> bool:
            try:
                if host.lease is not None:
                    host.lease.check()
                change(node)
                await node.actor.journal.flushed()
            except RecargaError:
                return False
            return True

        assert host.node is not None
        task = host.spawn(make(host.node))
        await asyncio.wait([task], timeout=_RESPONSE_S)
        return task.done() and not task.cancelled() and task.result()

    def _write(self, kind: str, **members: object) -> None:
        self._log.write({"type": kind, "site": self._site.name, **members})
