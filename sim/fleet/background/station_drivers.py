"""Drivers who charge at stations that speak OCPP: with a card, with a reservation, or by app."""

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass
from math import inf
from random import Random

from nodes.domain.commands import Cancel, PlugIn, Reserve, Stop
from nodes.requests.request import Request
from nodes.util.backoff import backoff
from sim.city.charger.connector import Connector
from sim.city.charger.energy import MJ_PER_WH, Vehicle, Visit
from sim.city.charger.station import Station
from sim.city.city import CityStation
from sim.city.site_power.power_sites import ONE_PHASE_W_MAX
from sim.fleet.client.fleet_client import FleetClient
from sim.fleet.client.request_client import SingleUseIdentities
from sim.fleet.client.request_outcome import RequestOutcome
from sim.records.history import Json
from sim.scenario.stations.quirks import Quirk
from sim.scenario.stations.section import Stations

_LOOK_S = 30.0
"""How often a driver looks at the vehicle."""
_APP_S = 240.0
"""How long a driver who has started by app waits for the energy."""
_CARD_S = 0.25
"""Shortest time between two drivers with cards."""
_CARD_TRIES = 3
_REQUEST_TRIES = 8
_REQUEST_PAUSE_S = (0.5, 20.0)
_AHEAD_S = (30.0, 1_200.0)
"""How long before its start a window is reserved."""
_OVERSTAY_SHARE = 0.2
"""Share of drivers who stay until the battery is full, whatever they have reserved."""
_DODGING_SHARE = 0.3
"""Share of reservations in which the driver tries to avoid the no-show fee. Applies only where drivers stay idle."""
_NEARLY_FULL_PERCENT = (85, 98)
_MIN_CURRENTS_A = (6, 6, 6, 6, 6, 6, 8)
_SECOND_CAR_SHARE = 0.5
"""Share of visits that use a card which is already charging at another connector.

Applies only at a station that loses the ids of refused transactions.
"""
_RESISTED_STOP_S = 1_200.0
"""Time that a driver allows a station which is slow to stop or start.

After a stop by app, the driver stays away this long from a station that goes on charging. The driver also waits this
long at a station that doesn't begin to charge.
"""


@dataclass(frozen=True, slots=True)
class StationDriver:
    """A driver at a station. A driver without a card uses the app."""

    id: str
    card: str | None
    party_app: Callable[[str, PlugIn | Stop], Awaitable[RequestOutcome]] | None = None
    """Callback that starts or stops at a point through an outside party. Set for the party's customers, who can't
    reserve.
    """


class StationDrivers:
    """Simulates the drivers of one station. A connector has at most one driver at a time, until the next
    driver comes.

    ``_away`` has the drivers who are at no connector. Connectors are numbered from 1, in the order of the station's
    points.
    """

    def __init__(
        self,
        client: FleetClient | None,
        station: Station,
        place: CityStation,
        drivers: Sequence[StationDriver],
        settings: Stations,
        identities: SingleUseIdentities,
        rng: Random,
    ) -> None:
        """Set up the drivers. Without a ``client``, all drivers have to use cards, and time passes as on the clock."""
        self.visitors: dict[str, str] = {}
        """The driver who was at the connector when a transaction began, by the station's transaction key."""
        self._client = client
        self._scale = 1.0 if client is None else client.scale
        self._uses_api = client is not None and not settings.cards_only
        self._station = station
        self._place = place
        self._settings = settings
        self._rng = rng
        self._drivers = drivers
        self._away = list(drivers)
        self._identities = identities
        self._serial = 0
        self._closing: asyncio.Future[None] = asyncio.get_running_loop().create_future()

    def close(self) -> None:
        """Let everybody unplug and leave."""
        if not self._closing.done():
            self._closing.set_result(None)

    async def run(self) -> None:
        """Visit all connectors until ``close``."""
        while not self._uses_api and not self._station.uplink.is_online and not self._closing.done():
            await self.pause(_CARD_S * self._scale)  # until then it would refuse every card
        await asyncio.gather(*(self._use(connector) for connector in self._station.connectors.values()))

    async def _use(self, connector: Connector) -> None:
        """Send one driver after the other to a connector until the run closes, and note whose each charge was."""
        while not self._closing.done():
            # a start by app that comes late must not find the next driver's vehicle
            await self.pause(max(_APP_S if self._uses_api else _CARD_S, self._settings.pause_s.draw(self._rng)))
            if self._closing.done() or not self._away:
                continue
            if await self._bring_second_car(connector):
                continue
            driver = self._away.pop(self._rng.randrange(len(self._away)))
            before = len(self._station.charges)
            await self._visit(connector, driver)
            for charge in self._station.charges[before:]:
                if charge.connector_id == connector.id:
                    self.visitors[charge.transaction] = driver.id
            self._away.append(driver)

    async def _bring_second_car(self, connector: Connector) -> bool:
        """Perhaps try a card that is charging at another connector, which the node refuses. Return whether somebody did."""
        station = self._station
        if Quirk.REFUSED_WITHOUT_ID not in station.model.quirks:
            return False
        in_use = [
            other.transaction.charge.card for other in station.connectors.values() if other.transaction is not None
        ]
        owner = next((driver for driver in self._drivers if driver.card in in_use), None)
        if owner is None or self._rng.random() >= _SECOND_CAR_SHARE:
            return False
        station.plug_in(connector.id)
        await self._show_card(connector, owner)
        await self.pause(self._rng.uniform(5, 120))
        station.unplug(connector.id)
        return True

    async def _visit(self, connector: Connector, driver: StationDriver) -> None:
        """Play one driver's visit to a connector, from the optional reservation to the unplugging."""
        rng = self._rng
        station = self._station
        # 1. Some drivers reserve first.
        energy_wh = max(1, int(self._settings.energy_wh.draw(rng)))
        uses_app = self._uses_api and (driver.card is None or rng.random() < self._settings.app_share)
        reserves = self._uses_api and driver.party_app is None and rng.random() < self._settings.reserve_share
        reserved = await self._reserve(connector, driver) if reserves else None
        if self._closing.done():
            return await self._cancel(connector, driver, reserved)
        if reserved is not None and self._settings.idle_share > 0 and rng.random() < _DODGING_SHARE:
            return await self._dodge_no_show(connector, driver, reserved)
        # 2. Draw the vehicle.
        power_w = rng.choice((3_700, 11_000, 22_000, 50_000))
        vehicle = Vehicle(max(20_000, 2 * energy_wh), rng.randint(5, 75), power_w)
        stays_idle = self._settings.idle_share > 0 and rng.random() < self._settings.idle_share
        if stays_idle:
            vehicle.soc_percent = rng.randint(*_NEARLY_FULL_PERCENT)
        self._describe(vehicle, connector, driver, energy_wh)
        # 3. Start by app or by card.
        session: str | None = None
        if uses_app:
            session = await self._start_by_app(connector, driver, vehicle)
        else:
            station.plug_in(connector.id, vehicle)
            await self._show_card(connector, driver)
        if (
            connector.transaction is None
            and connector.permit is not None
            and Quirk.STARTS_WITH_ENERGY in station.model.quirks
        ):
            await self.pause(_RESISTED_STOP_S)  # such a station begins the transaction only when energy flows
        # 4. Charge, perhaps stand idle, and leave.
        if connector.transaction is not None:
            await self._charge(connector, vehicle, vehicle.capacity_wh if stays_idle else energy_wh)
        if connector.transaction is not None and stays_idle:
            await self.pause(self._settings.idle_s.draw(rng))
        await self._end(connector, driver, session)
        if connector.vehicle is vehicle:
            station.unplug(connector.id)
        return None

    async def _dodge_no_show(self, connector: Connector, driver: StationDriver, reservation_id: str) -> None:
        """Stay away, and cancel late, or start and stop from afar."""
        if self._rng.random() < 0.5:
            return await self._cancel(connector, driver, reservation_id)
        outcome = await self._ask(connector, "start", PlugIn(driver.id), {"driver_id": driver.id})
        await self.pause(self._rng.uniform(0, _APP_S))
        return await self._end(connector, driver, outcome.body["id"] if outcome.kind == "ok" else None)

    def _describe(self, vehicle: Vehicle, connector: Connector, driver: StationDriver, energy_wh: int) -> None:
        """Set the energy that a vehicle wants and, where power is shared, the vehicle's phases and minimum current."""
        room_wh = vehicle.capacity_wh * (100 - vehicle.soc_percent) / 100
        vehicle.visit = Visit(driver.id, "station", min(energy_wh, room_wh))
        point_id = self._place.points[connector.id - 1].id
        site = None if self._client is None else self._client.city.power_site_of.get(point_id)
        if site is not None and site.definition is not None:
            vehicle.phases = 1 if vehicle.power_w <= ONE_PHASE_W_MAX else 3
            vehicle.min_current_a = self._rng.choice(_MIN_CURRENTS_A)

    async def _start_by_app(self, connector: Connector, driver: StationDriver, vehicle: Vehicle) -> str | None:
        """Start through the API, plug in before or after that, and wait for the energy. Return the session."""
        is_plugged = self._rng.random() < 0.5
        if is_plugged:
            self._station.plug_in(connector.id, vehicle)
        outcome = await self._use_app(connector, driver, "start", PlugIn(driver.id), {"driver_id": driver.id})
        if not is_plugged:
            await self.pause(self._rng.uniform(0, 60))
            self._station.plug_in(connector.id, vehicle)
        until_s = self._now_s() + _APP_S
        while outcome.kind != "fail" and connector.transaction is None and self._now_s() < until_s:
            await self.pause(_LOOK_S / 6)
            if self._closing.done():
                break
        return outcome.body["id"] if outcome.kind == "ok" else None

    async def _show_card(self, connector: Connector, driver: StationDriver) -> None:
        """Show the card until it is accepted, a few times."""
        assert driver.card is not None
        for _ in range(_CARD_TRIES):
            task = self._station.present_card(connector.id, driver.card)
            await asyncio.wait([task])  # cancelled if the station loses its power
            if (not task.cancelled() and task.result()) or self._closing.done():
                return
            await self.pause(self._rng.uniform(5, 120))

    async def _charge(self, connector: Connector, vehicle: Vehicle, energy_wh: int) -> None:
        """Wait until the vehicle has that energy, the transaction is over, or the driver has to leave."""
        transaction = connector.transaction
        stays_until_full = self._rng.random() < _OVERSTAY_SHARE
        until_s = inf if self._settings.stay_s is None else self._now_s() + self._settings.stay_s.draw(self._rng)
        while connector.transaction is transaction and not self._closing.done() and self._now_s() < until_s:
            connector.read(self._station.clock.now_ms())
            if vehicle.wanted_w() == 0 or (vehicle.charged_mj >= energy_wh * MJ_PER_WH and not stays_until_full):
                return
            await self.pause(_LOOK_S)

    async def _end(self, connector: Connector, driver: StationDriver, session: str | None) -> None:
        """End by app, by card, or just unplug."""
        chance = self._rng.random()
        if session is not None and (chance < 0.5 or connector.transaction is None):
            await self._use_app(connector, driver, "stop", Stop(session, None, driver.id), {"id": session})
            await self.pause(self._rng.uniform(0, 600 if self._settings.idle_share else 10))
            if any(quirk.resists_stop for quirk in self._station.model.quirks):
                await self._wait_for_end(connector)
        elif driver.card is not None and connector.transaction is not None and chance < 0.7:
            await asyncio.wait([self._station.present_card(connector.id, driver.card)])
            await self.pause(self._rng.uniform(0, 600))

    async def _wait_for_end(self, connector: Connector) -> None:
        """Wait until a station that resists a stop has ended the transaction, for ``_RESISTED_STOP_S`` at most."""
        until_s = self._now_s() + _RESISTED_STOP_S
        while connector.transaction is not None and self._now_s() < until_s and not self._closing.done():
            await self.pause(_LOOK_S)

    async def _reserve(self, connector: Connector, driver: StationDriver) -> str | None:
        """Reserve, and wait for the window. Return the reservation."""
        assert self._client is not None
        terms = self._client.scenario.network.terms.terms()
        rng = self._rng
        start_ms = self._client.civil_ms() + int(rng.uniform(*_AHEAD_S) * 1000)
        length_s = min(terms.max_window_s, max(terms.min_window_s, rng.randint(600, 5_400)))
        end_ms = start_ms + length_s * 1000
        value = {"driver_id": driver.id, "start_ms": start_ms, "end_ms": end_ms}
        outcome = await self._ask(connector, "reserve", Reserve(driver.id, start_ms, end_ms), value)
        if outcome.kind != "ok":
            return None
        late_s = rng.uniform(-terms.early_start_s, terms.no_show_s * 1.1)
        await self.pause((start_ms - self._client.civil_ms()) / 1000 + late_s)
        return str(outcome.body["id"])

    async def _cancel(self, connector: Connector, driver: StationDriver, reservation_id: str | None) -> None:
        if reservation_id is not None:
            await self._ask(connector, "cancel", Cancel(reservation_id, driver.id), {"id": reservation_id})

    async def _use_app(
        self, connector: Connector, driver: StationDriver, f: str, action: PlugIn | Stop, value: Json
    ) -> RequestOutcome:
        """Start or stop by app: through the nodes' API, or through the outside party whose customer the driver is."""
        if driver.party_app is None:
            return await self._ask(connector, f, action, value)
        return await driver.party_app(self._place.points[connector.id - 1].id, action)

    async def _ask(
        self, connector: Connector, f: str, action: Reserve | Cancel | PlugIn | Stop, value: Json
    ) -> RequestOutcome:
        """Send a request, and retry through random nodes until the request is decided, ``_REQUEST_TRIES`` times at
        most.
        """
        client = self._client
        assert client is not None
        self._serial += 1
        point_id = self._place.points[connector.id - 1].id
        request = Request(point_id, action, f"{client.run_id}-{self._place.id}-{self._serial}")
        # All attempts have the same idempotency key, so the request takes effect at most once.
        outcome = RequestOutcome("fail", error="unreachable")
        for attempt in range(_REQUEST_TRIES):
            node_id = self._rng.choice(client.city.node_ids)
            outcome = await client.send(self._identities.new(), f, node_id, request, value, is_scheduled=False)
            if not outcome.may_be_retried:
                break
            await asyncio.sleep(max(outcome.retry_after_s, backoff(*_REQUEST_PAUSE_S, attempt)))
        return outcome

    def _now_s(self) -> float:
        return asyncio.get_running_loop().time() * self._scale

    async def pause(self, duration_s: float) -> None:
        """Wait that long in the scenario's time, at most until ``close``."""
        if duration_s > 0 and not self._closing.done():
            await asyncio.wait([self._closing], timeout=duration_s / self._scale)
