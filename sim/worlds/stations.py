"""The charging stations of a run and their drivers, in virtual or real time, with the stations' faults and
measurements.
"""

import asyncio
from abc import ABC, abstractmethod
from collections.abc import Coroutine, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import partial
from random import Random
from typing import Any

from nodes.ports import Clock
from sim.city.charger.measuring import MeasuredConnection, MessageLog
from sim.city.charger.memory import Charge
from sim.city.charger.station import Model, Station
from sim.city.charger.v16 import Dialect16
from sim.city.charger.v201 import Dialect201
from sim.city.city import CityStation
from sim.city.site_power.power_sites import PowerSite
from sim.engine.randomness import Randomness
from sim.fleet.background.station_drivers import StationDriver, StationDrivers
from sim.fleet.client.fleet_client import FleetClient
from sim.fleet.client.request_client import SingleUseIdentities
from sim.records.history import Json
from sim.scenario.schema import Scenario
from sim.scenario.stations.quirks import Quirk
from sim.scenario.stations.section import Stations, Storm
from sim.worlds.station_meters import StationMeters

_FAILURE_S = (1.0, 600.0)
"""How long a connector is out of order."""
_AT_A_PROFILE_SHARE = 0.7
"""Share of outages that begin just after the station has received a charging profile, so that the node can't know
whether the profile arrived.
"""
_PROFILE_WAIT_S = 300.0
_WITHOUT_CARD = 3
"""Every third driver has no card."""
_USED_WH = (26_000, 150_000)
"""Range of the register of a meter that has counted a few charges.

Lower readings couldn't be told from readings that count from 0.
"""


@dataclass(frozen=True, slots=True)
class StationAccount:
    """A station's registration at the central system."""

    place: CityStation
    drivers: Sequence[StationDriver] = field(repr=False)
    name: str
    """The station's id in the scenario.

    This name seeds the station's random numbers, whatever id the central system uses.
    """
    password: str = field(default="", repr=False)


def account_of(place: CityStation, settings: Stations) -> StationAccount:
    """Return the account of a station on nodes that are the run's own."""
    drivers = [
        StationDriver(place.driver_id(number), _card(place.id, number) if has_card(settings, number) else None)
        for number in (driver_numbers(settings) if place.ocpp is None else ())
    ]
    return StationAccount(place, drivers, place.id)


def driver_numbers(settings: Stations) -> range:
    """Return the numbers of a station's drivers."""
    return settings.driver_numbers


def has_card(settings: Stations, number: int) -> bool:
    """Whether the station's driver with the given number has a card."""
    return settings.cards_only or number % _WITHOUT_CARD != 0


def _card(station_id: str, number: int) -> str:
    """Return a card's id. OCPP 1.6 allows 20 characters; the end tells the drivers of a node apart."""
    return f"{station_id}-{number}".upper()[-20:]


class StationFleet(ABC):
    """All stations of a run. A subclass gives them clocks and connections."""

    def __init__(self, scenario: Scenario, messages: MessageLog, scale: float) -> None:
        """``scale``: seconds of the scenario per second of the event loop."""
        self._scenario = scenario
        self._settings = scenario.network.stations
        self._randomness = Randomness(scenario.seed)
        self.messages = messages
        self._scale = scale
        self._accounts: list[StationAccount] = []
        self._stations: list[Station] = []
        self._visits: list[StationDrivers] = []
        self._identities = SingleUseIdentities("station")
        self._tasks: list[asyncio.Task[Any]] = []
        self._visiting: list[asyncio.Task[None]] = []
        self._is_healed = False
        self._site_of: Mapping[str, PowerSite] = {}
        """The power site of each point. Empty if the central system isn't the run's own."""
        self._skews_ms: list[float] = []
        self._meters: list[StationMeters] = []

    @abstractmethod
    def _clock(self, rng: Random, skew_ms: float) -> Clock:
        """Return a station's clock."""

    @abstractmethod
    async def _keep_connected(self, account: StationAccount, station: Station) -> None:
        """Connect a station whenever the station wants a connection."""

    @abstractmethod
    def _break_connection(self, station: Station, rng: Random) -> None:
        """Let a station's connection break."""

    @abstractmethod
    def _tell(self, station_id: str, text: str) -> None:
        """Handle a log line about an event at a station."""

    def _is_received(self, station: Station, message_id: str) -> bool:
        """Whether the central system is known to have a message whose response the station didn't wait for."""
        del station, message_id
        return False

    def _new_station(self, account: StationAccount, kind: type[Station] = Station) -> Station:
        place = account.place
        rng = self._randomness.stream("station", account.name)
        is_201 = rng.random() < self._settings.ocpp201_share if place.ocpp is None else place.ocpp == "2.0.1"
        register_wh = rng.choice((0, rng.randint(1, 50_000_000)))
        quirks = self._draw_quirks(account, is_201=is_201)
        register_wh += 10**6 * (Quirk.WH_AS_KWH in quirks)  # else its start might be the value with the wrong unit
        if any(quirk.counts_from_zero for quirk in quirks):
            register_wh += rng.randint(*_USED_WH)
        power_w = place.points[0].max_power_w
        standard = place.points[0].connector
        model = Model(
            place.id, len(place.points), power_w, register_wh, account.password, quirks=quirks, standard=standard
        )
        self._skews_ms.append(1000 * self._settings.clock_skew_s.draw(rng))
        clock = self._clock(rng, self._skews_ms[-1])
        model = self._as_wired(model, account)
        station = kind(model, clock, Dialect201 if is_201 else Dialect16, partial(self._tell, place.id))
        if Quirk.RARE_READINGS not in quirks and Quirk.SAMPLES_NOTHING not in quirks:
            station.configuration["MeterValueSampleInterval"] = str(round(self._scenario.fleet.meter_every_s))
        station.uplink.new_connection = partial(
            MeasuredConnection, self.messages, place.id, station.dialect, supervisor=station.uplink.supervisor
        )
        self._stations.append(station)
        return station

    def _as_wired(self, model: Model, account: StationAccount) -> Model:
        """Return a station's model with the wiring of its site and a reaction time, if the site has a power limit."""
        site = self._site_of.get(account.place.points[0].id)
        if site is None or site.power is None or site.definition is None:
            return model
        reaction_s = self._settings.reaction_s.draw(self._randomness.stream("station_reaction", account.name))
        slug = account.place.points[0].id.partition(".")[2]
        phases = next(len(point["phases"]) for point in site.definition["points"] if point["point_id"] == slug)
        return replace(model, reaction_s=reaction_s, wired_phases=phases, voltage_v=site.power.voltage_v)

    def _draw_quirks(self, account: StationAccount, *, is_201: bool) -> tuple[Quirk, ...]:
        """Draw the quirks of a station.

        Each quirk has a separate random stream, so omitting a quirk changes no other.
        """
        stream = self._randomness.stream
        rolls = {quirk: stream(f"quirk.{quirk}", account.name).random() for quirk in self._settings.quirks}
        quirks: list[Quirk] = []
        for quirk in sorted(rolls, key=rolls.__getitem__):
            needs_other_version = quirk.needs_ocpp16 if is_201 else quirk.needs_ocpp201
            is_possible = not needs_other_version and quirk.excluded_by(quirks) is None
            if is_possible and rolls[quirk] < self._settings.quirk_share:
                quirks.append(quirk)
        if quirks:
            self._tell(account.place.id, f"has the quirks {', '.join(quirks)}")
        return tuple(quirks)

    def _switch_on(self, number: int, client: FleetClient | None) -> None:
        """Let a station connect at its place in the ramp, and drivers come from then on."""
        account = self._accounts[number]
        station = self._stations[number]
        rng = self._randomness.stream("station_drivers", account.name)
        visits = StationDrivers(client, station, account.place, account.drivers, self._settings, self._identities, rng)
        self._visits.append(visits)
        if client is not None and account.place.ocpp is not None:
            client.stations[account.place.points[0].id] = station, visits.visitors
        if client is not None and account.place.points[0].id in self._site_of:
            self._meters.append(StationMeters(station, account.place, client, self._skews_ms[number]))
        delay_s = self._place_in_ramp(number) * self._settings.ramp_s

        async def run_drivers() -> None:
            await visits.pause(delay_s)
            await visits.run()

        async def connect() -> None:
            await self._sleep(delay_s)
            await self._keep_connected(account, station)

        self._visiting.append(asyncio.create_task(run_drivers()))
        self._spawn(connect())
        self._spawn(self._disturb(station, account.name, delay_s))

    def _place_in_ramp(self, number: int) -> float:
        """Return the station's position in the ramp-up, from 0 to 1. The stations of all nodes connect side by side."""
        per_node = self._settings.per_node
        nodes = len(self._scenario.network.node_ids)
        if self._accounts[number].place.ocpp is not None:  # the fleet's chargers are there from the start
            return 0.0
        return (number % per_node * nodes + number // per_node) / min(len(self._accounts), per_node * nodes)

    def _spawn(self, coroutine: Coroutine[Any, Any, None]) -> None:
        self._tasks.append(asyncio.create_task(coroutine))

    async def _sleep(self, civil_s: float) -> None:
        if civil_s > 0:
            await asyncio.sleep(civil_s / self._scale)

    def _start_storms(self) -> None:
        for number, storm in enumerate(self._settings.storms if self._stations else ()):
            self._spawn(self._storm(number, storm))

    async def _storm(self, number: int, storm: Storm) -> None:
        """Take many stations offline at the same moment, and bring all back together later."""
        await self._sleep(storm.at_s)
        if self._is_healed:
            return
        rng = self._randomness.stream("station_storm", number)
        hit = rng.sample(self._stations, round(storm.share * len(self._stations)))
        ids = [station.model.id for station in hit]
        self.messages.add("storm", "", "began", number=number, restart=storm.restart, stations=ids)
        for station in hit:
            if storm.restart:
                station.lose_power()
            else:
                station.lose_network()
        await self._sleep(storm.for_s)
        self.messages.add("storm", "", "ended", number=number)
        for station in hit:
            if storm.restart:
                station.regain_power()
            else:
                station.regain_network()

    async def _disturb(self, station: Station, name: str, delay_s: float) -> None:
        """Break connections, take the station offline, and restart it, at random times."""
        settings = self._settings
        rates = (
            settings.breaks_per_hour,
            settings.offline_per_hour,
            settings.restarts_per_hour,
            settings.failures_per_hour,
        )
        if not any(rates):
            return
        rng = self._randomness.stream("station_faults", name)
        await self._sleep(delay_s)
        while True:
            await self._sleep(rng.expovariate(sum(rates) / 3_600))
            if self._is_healed:
                return
            match rng.choices(("break", "offline", "restart", "failure"), rates)[0]:
                case "break":
                    self._break_connection(station, rng)
                case "offline":
                    if station.memory.profiles and rng.random() < _AT_A_PROFILE_SHARE:
                        await self._until_next_profile(station)
                    await self._stay_offline(station, settings.offline_s.draw(rng))
                case "failure":
                    number = rng.choice(list(station.connectors))
                    station.fail(number, rng.choice(("InternalError", "GroundFailure")))
                    await self._sleep(rng.uniform(*_FAILURE_S))
                    station.repair(number)
                case _:
                    station.restart(keeps_memory=rng.random() >= settings.forgets_share)

    async def _stay_offline(self, station: Station, for_s: float) -> None:
        if self._is_healed:
            return
        station.lose_network()
        await asyncio.sleep(for_s / self._scale)
        if not station.has_network and not self._is_healed:  # after that, it has finished for good
            station.regain_network()

    async def _until_next_profile(self, station: Station) -> None:
        """Wait, for some minutes at most, until a station has accepted a charging profile.

        The response is then under way.
        """
        last = station.memory.profiles[-1]
        with suppress(TimeoutError):
            async with asyncio.timeout(_PROFILE_WAIT_S / self._scale):
                await station.until(lambda: any(profile is not last for profile in station.memory.profiles[-1:]))

    def heal(self) -> None:
        """End all faults of the stations: every station has power and network from now on."""
        self._is_healed = True
        for station in self._stations:
            if not station.has_network:
                station.regain_network()
            station.regain_power()

    async def _send_drivers_away(self) -> None:
        """Tell drivers to leave, station by station as in the ramp: all at once would be a storm of its own."""
        self.messages.tidying_from_s = self.messages.now_s()
        span_s = min(self._settings.ramp_s, self._scenario.time.drain_s)
        loop = asyncio.get_running_loop()
        began_s = loop.time()
        for number in sorted(range(len(self._visits)), key=self._place_in_ramp if span_s else None):
            await self._sleep(self._place_in_ramp(number) * span_s - (loop.time() - began_s) * self._scale)
            self._visits[number].close()

    def _close_meters(self) -> None:
        for meters in self._meters:
            meters.close()

    def record(self) -> Json:
        """Return the transactions that the stations have measured, and the driver of each card."""
        cards = {driver.card: driver.id for account in self._accounts for driver in account.drivers if driver.card}
        return {"cards": cards, "stations": [self._record_of(number) for number in range(len(self._visits))]}

    def _record_of(self, number: int) -> Json:
        place = self._accounts[number].place
        station = self._stations[number]
        visitors = self._visits[number].visitors
        return {
            "id": place.id,
            "node": place.node_id,
            "points": [point.id for point in place.points],
            "protocol": station.dialect.version.value,
            "quirks": station.model.quirks,
            "clock_skew_ms": round(self._skews_ms[number]),
            "undelivered": len(station.memory.messages),
            "transactions": [
                _transaction(charge, place.points[charge.connector_id - 1].id, visitors.get(charge.transaction))
                | self._stop_of(station, charge)
                | (_in_kwh(charge) if Quirk.KWH_AS_WH in station.model.quirks else {})
                for charge in station.charges
            ],
        }

    def _stop_of(self, station: Station, charge: Charge) -> Json:
        """Return the state of the stop and the sampled energy of a transaction whose stop message the node may lack."""
        if not charge.has_no_stop and (
            charge.unanswered_stop is None or self._is_received(station, charge.unanswered_stop)
        ):
            return {}
        has_start = Quirk.START_FROM_ZERO not in station.model.quirks  # else only the samples have the same scale
        first_wh = charge.start_wh if has_start else charge.first_sample_wh
        sampled_wh = 0 if charge.last_sample_wh is None or first_wh is None else charge.last_sample_wh - first_wh
        is_withheld = charge.has_no_stop and not charge.is_end_shown
        return {"stop": "withheld" if is_withheld else "uncertain", "sampled_wh": sampled_wh}


def _in_kwh(charge: Charge) -> Json:
    """Return the registers of a station that labels kWh as Wh, and the energy that these registers hide."""
    end_wh = charge.start_wh if charge.end_wh is None else charge.end_wh
    hidden_wh = (charge.last_sample_wh or 0) - (charge.first_sample_wh or 0)
    return {"start_wh": charge.start_wh // 1000, "end_wh": end_wh // 1000, "hidden_wh": hidden_wh}


def _transaction(charge: Charge, point_id: str, visitor: str | None) -> Json:
    return {
        "id": charge.transaction if charge.remote_id is None else str(charge.remote_id),
        "point": point_id,
        "card": charge.card,
        "visitor": visitor,
        "start_ms": charge.start_ms,
        "start_wh": charge.start_wh,
        "end_ms": charge.end_ms,
        "end_wh": charge.end_wh,
        "reason": charge.reason,
        "is_forgotten": charge.is_forgotten,
        "connector": charge.connector_id,
        "is_confirmed": charge.is_confirmed,
        "full_ms": charge.full_ms,
        "told_cost": charge.told_cost,
        "left_ms": charge.left_ms,
        "behind_ms": charge.behind_ms,
    }
