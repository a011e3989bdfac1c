"""A simulated charging station without a network: the external events, and the station's reactions."""

import asyncio
from collections.abc import Callable, Coroutine
from dataclasses import dataclass
from typing import Any

from nodes.features.stations.ocpp.connection import Connection, Link
from nodes.features.stations.ocpp.schemas import Version
from nodes.ports import Clock
from sim.city.battery import typical_curve
from sim.city.charger.cards import Cards
from sim.city.charger.charging import Charging
from sim.city.charger.configuration import STARTED_MEASURANDS, Configuration
from sim.city.charger.connector import Connector, Status
from sim.city.charger.dialect import Call, Dialect
from sim.city.charger.energy import Vehicle
from sim.city.charger.firmware import Firmware
from sim.city.charger.limits import OWN_LIMIT_A, VOLTAGE_V, read_profile
from sim.city.charger.memory import Charge, Memory
from sim.city.charger.statuses import Statuses
from sim.city.charger.timers import Timers
from sim.city.charger.uplink import Uplink
from sim.scenario.stations.quirks import Quirk

ABNORMAL_CLOSURE = 1006
"""Close code of a broken connection. With this code, a ``Link`` sends nothing more."""


@dataclass(frozen=True, slots=True)
class Model:
    """The fixed properties of a station: identity, hardware and firmware."""

    id: str = "CP1"
    connectors: int = 2
    power_w: int = 11_000
    """Maximum power of each connector."""
    register_wh: int = 1_234_567
    """Initial register of connector 1's meter. Each further connector's meter shows 10,007 Wh more."""
    password: str = ""
    """Initial password for Basic authentication. The setting ``AuthorizationKey`` changes the password."""
    free_card: str | None = None
    """A card that is presented automatically at plugging in, so that everybody may charge."""
    restart_s: float = 5.0
    """How long a restart takes."""
    vendor: str = "Recarga"
    name: str = "Simulated charger"
    firmware: str = "1.0.0"
    quirks: tuple[Quirk, ...] = ()
    """The firmware's deviations from OCPP."""
    standard: str | None = None
    """The connectors' standard, such as ``IEC_62196_T2``, which decides between AC and DC.

    If None, ``power_w`` decides.
    """
    reaction_s: float = 0.0
    """Time from a new limit until the vehicle's current follows. Real stations take 10 to 60 s."""
    wired_phases: int | None = None
    """Number of connected phases. If None, the number follows from ``power_w``."""
    voltage_v: int = VOLTAGE_V

    @property
    def phases(self) -> int:
        """Number of phases of a connector: as wired, or else one phase up to 32 A and three phases above."""
        return self.wired_phases or (1 if self.power_w <= 7_360 else 3)


class Station:
    """A simulated charging station. The methods are external events, to which the station reacts by itself.

    1. Create the station in a running event loop. A new station has power and a working network.
    2. While ``wants_connection``, connect with ``connection = station.connect(link)``; then pass messages to
       ``connection.receive``, and call ``connection.end`` when the connection is lost.
    3. ``plug_in``, ``present_card``, ``unplug``, ``lose_power`` and so on. ``until`` waits for the effects.
    4. ``close`` ends the timers and tasks.

    ``charges`` has the true record of every transaction.
    """

    def __init__(
        self,
        model: Model,
        clock: Clock,
        dialect: Callable[[Station], Dialect],
        tell: Callable[[str], None] = lambda _: None,
    ) -> None:
        """Create the station. ``dialect`` is ``Dialect16`` or ``Dialect201``. ``tell`` gets a line for each event."""
        self.model = model
        self.clock = clock
        self.configuration = Configuration(model.connectors)
        self.configuration["AuthorizationKey"] = model.password
        self.configuration["SecurityProfile"] = "1" if model.password else "0"
        self.memory = Memory(self.configuration)
        self.timers = Timers(clock)
        self.connectors = {
            number: Connector(number, model.power_w, model.register_wh + 10_007 * (number - 1), clock.now_ms())
            for number in range(1, model.connectors + 1)
        }
        is_ac = typical_curve(model.standard, model.power_w) == typical_curve(None, 0)
        for connector in self.connectors.values():
            connector.phases = model.phases
            connector.is_ac = is_ac
            connector.reaction_s = model.reaction_s
            connector.voltage_v = model.voltage_v
        self.dialect = dialect(self)
        self._configure()
        self.quirks = Firmware(clock, self.memory, self.timers, self.dialect, model.quirks, self.restart)
        self.uplink = Uplink(
            clock,
            self.memory,
            self.timers,
            self.dialect,
            self.new_id,
            self._on_accepted,
            self._wake,
            self.tell,
            self.quirks,
        )
        self.statuses = Statuses(self.memory, self.connectors, self.uplink, self.dialect, self.tell)
        self.cards = Cards(clock, self.memory, self.uplink, self.dialect)
        self.charging = Charging(
            clock,
            self.memory,
            self.timers,
            self.connectors,
            self.uplink,
            self.cards,
            self.statuses,
            self.dialect,
            self.new_id,
            self.tell,
        )
        self.has_power = True
        self.has_network = True
        self.firmware = model.firmware
        self.previous_password = model.password
        self.announcements: list[Call] = []
        """Messages to send when the station is online."""
        self.on_plug_in: Callable[[Connector], None] = lambda _: None
        self.on_unplug: Callable[[Connector], None] = lambda _: None
        """Called at unplugging. Like ``on_plug_in``, the callback runs while the vehicle is at the connector."""
        self._write = tell
        self._began_ms = clock.now_ms()
        self._serial = 0
        self._tasks: dict[asyncio.Task[Any], None] = {}  # in order: that of a set differs from run to run
        self._changed: list[asyncio.Future[None]] = []

    def _configure(self) -> None:
        """Apply the quirks to the configuration: the supported charging profiles, and the maker's and installer's
        settings.
        """
        quirks = self.model.quirks
        current, power = ("Current", "Power") if self.dialect.version is Version.V1_6 else ("A", "W")
        units = [
            unit
            for unit, lacking in ((current, Quirk.ONLY_WATTS), (power, Quirk.ONLY_AMPERES))
            if lacking not in quirks
        ]
        self.configuration["ChargingScheduleAllowedChargingRateUnit"] = ",".join(units)
        if Quirk.STACK_LEVEL_ZERO in quirks:
            self.configuration["ChargeProfileMaxStackLevel"] = "0"
        if Quirk.RARE_READINGS in quirks:
            self.configuration["MeterValueSampleInterval"] = "900"
        if Quirk.SAMPLES_NOTHING in quirks:
            self.configuration["MeterValueSampleInterval"] = "0"
            for name in (STARTED_MEASURANDS, "MeterValuesSampledData", "StopTxnSampledData"):
                self.configuration[name] = ""
        if Quirk.WIPES_QUEUE in quirks:
            self.configuration["AuthorizationCacheEnabled"] = "false"
            self.configuration.remove("AuthorizationCacheEnabled")
        self._install_own_limit()

    def _install_own_limit(self) -> None:
        if Quirk.OWN_LIMIT in self.model.quirks:
            schedule = {"chargingRateUnit": "A", "chargingSchedulePeriod": [{"startPeriod": 0, "limit": OWN_LIMIT_A}]}
            own = {
                "id": 90,
                "stackLevel": 0,
                "chargingProfilePurpose": "TxDefaultProfile",
                "chargingSchedule": schedule,
            }
            own["chargingProfileKind"] = "Relative"
            self.memory.profiles.append(read_profile(own, 0, None, self.model.phases, self.model.voltage_v))

    @property
    def charges(self) -> list[Charge]:
        """The true record of every transaction, whatever was reported."""
        return self.charging.charges

    @property
    def password(self) -> str:
        """The password for the next connection. In security profile 0 of OCPP 1.6, the station sends none."""
        is_in_profile_0 = self.dialect.version is Version.V1_6 and self.configuration["SecurityProfile"] == "0"
        return "" if is_in_profile_0 else self.configuration["AuthorizationKey"]

    @property
    def wants_connection(self) -> bool:
        """Whether the station tries to connect."""
        return self.has_power and self.has_network and not self.uplink.is_connected

    def connect(self, link: Link) -> Connection:
        """Talk to the central system over a new connection."""
        assert self.has_power
        assert self.has_network
        self.tell("connected")
        connection = self.uplink.connect(link)
        connection.ended.add_done_callback(lambda _: self._on_disconnected())
        return connection

    def _on_disconnected(self) -> None:
        self.tell("the connection has ended")
        if Quirk.LOSES_PROFILES in self.model.quirks and self.memory.profiles:
            self.tell("loses its charging profiles")
            self.memory.profiles.clear()
            if self.has_power:
                self.charging.refresh()

    def status(self, connector: int) -> Status:
        """Return the status of a connector."""
        return self.statuses.of(self.connectors[connector])

    async def until(self, condition: Callable[[], bool]) -> None:
        """Wait until a condition on this station holds."""
        while not condition():
            change: asyncio.Future[None] = asyncio.get_running_loop().create_future()
            self._changed.append(change)
            try:
                await change
            finally:
                self._changed.remove(change)

    def plug_in(self, connector: int, vehicle: Vehicle | None = None) -> None:
        """Plug in a vehicle."""
        assert self.connectors[connector].vehicle is None
        vehicle = vehicle or Vehicle(power_w=self.model.power_w)
        vehicle.curve = typical_curve(self.model.standard, self.model.power_w)
        self.charging.plug_in(self.connectors[connector], vehicle)
        self.on_plug_in(self.connectors[connector])
        if self.model.free_card is not None and self.connectors[connector].transaction is None:
            self.present_card(connector, self.model.free_card)

    def unplug(self, connector: int) -> None:
        """Unplug the vehicle."""
        self.on_unplug(self.connectors[connector])
        self.charging.unplug(self.connectors[connector])

    def present_card(self, connector: int, card: str) -> asyncio.Task[bool]:
        """Present a card, to begin or end a transaction. The task's result is whether the station accepts the card."""
        return self.start(self._present_card(connector, card))

    async def _present_card(self, connector: int, card: str) -> bool:
        return self.has_power and await self.charging.present_card(self.connectors[connector], card)

    def press_emergency_stop(self) -> None:
        """Press the emergency stop: everything ends, and no connector works until ``release_emergency_stop``."""
        self.tell("emergency stop")
        for number in self.connectors:
            self._fail(number, "OtherError", "EmergencyStop")

    def release_emergency_stop(self) -> None:
        """Release the emergency stop."""
        for number in self.connectors:
            self.repair(number)

    def fail(self, connector: int, error: str = "InternalError") -> None:
        """Give a connector a fault, and end the running transaction. Error codes are 1.6's."""
        self._fail(connector, error, "Other")

    def _fail(self, connector: int, error: str, reason: str) -> None:
        failing = self.connectors[connector]
        self.tell(f"connector {connector}: fault {error}")
        failing.error = error
        if failing.transaction is not None:
            if error == "GroundFailure":  # the protection trips before the transaction ends
                self.charging.refresh()
            self.charging.stop(failing, reason)
        else:
            self.charging.refresh()

    def repair(self, connector: int) -> None:
        """End a connector's fault."""
        self.tell(f"connector {connector}: repaired")
        self.connectors[connector].error = None
        self.charging.refresh()

    def lose_network(self) -> None:
        """Lose the network. The connection ends without a closing handshake; the station goes on charging."""
        self.tell("offline")
        self.has_network = False
        self.uplink.disconnect(ABNORMAL_CLOSURE, "the network is lost")

    def regain_network(self) -> None:
        """Regain the network, so that the station can connect again."""
        self.tell("the network works again")
        self.has_network = True

    def lose_power(self, reason: str = "PowerLoss") -> None:
        """Lose power: charging and the connection end at once.

        The stop reason (1.6's) is reported after the restart.
        """
        self.timers.cancel("start")
        if not self.has_power:
            return
        self.tell("no power")
        self.has_power = False
        self.charging.lose_power(reason)
        self.quirks.on_power_loss()
        self._stop()

    def regain_power(self, reason: str = "PowerUp", *, keeps_memory: bool = True) -> None:
        """Start again, with or without the memory of transactions, cards and reservations. Reasons are 2.0.1's.

        The configuration and the meters stay in any case.
        """
        if self.has_power:
            return
        self.tell("starts" if keeps_memory else "starts without its memory")
        if not keeps_memory:
            self.memory.forget()
            self._install_own_limit()
        self.has_power = True
        self.uplink.restart(reason)
        self.statuses.restart()
        for transaction in [*self.memory.transactions.values()]:
            self.charging.report_end(transaction)
        for reservation in [*self.memory.reservations.values()]:
            self.watch_reservation(reservation.id, reservation.expires_ms)
        self.charging.set_clocks()

    def restart(self, reason: str = "LocalReset", *, stop_reason: str = "Reboot", keeps_memory: bool = True) -> None:
        """Restart, which takes some seconds."""
        self.lose_power(stop_reason)
        self.timers.after_s("start", self.model.restart_s, lambda: self.regain_power(reason, keeps_memory=keeps_memory))

    def close(self) -> None:
        """End all timers and tasks. The station can't be used any more."""
        self.has_power = False
        self._stop()

    def watch_reservation(self, reservation_id: int, expires_ms: int) -> None:
        """Schedule the end of a reservation at ``expires_ms``."""

        def expire() -> None:
            self.tell(f"reservation {reservation_id} has expired")
            self.charging.end_reservation(reservation_id)
            self.dialect.reservation_ended(reservation_id)
            self.charging.refresh()

        self.timers.at_ms(("reservation", reservation_id), expires_ms, expire)

    def start(self, coroutine: Coroutine[Any, Any, Any]) -> asyncio.Task[Any]:
        """Run a coroutine in the background, as long as the station has power."""
        task = asyncio.create_task(coroutine)
        self._tasks[task] = None
        task.add_done_callback(self._tasks.pop)
        return task

    def new_id(self) -> str:
        """Return an id that this station never uses again, even after a loss of memory."""
        self._serial += 1
        return f"{self._began_ms:x}-{self._serial}"

    def _stop(self) -> None:
        self.timers.cancel_all()
        self.uplink.disconnect(ABNORMAL_CLOSURE, "no power")
        for task in self._tasks:
            task.cancel()

    def _on_accepted(self) -> None:
        self.tell("accepted by the central system")
        self.statuses.on_online()
        while self.announcements:
            self.uplink.notify(*self.announcements.pop(0))

    def tell(self, text: str) -> None:
        """Write a line about an event."""
        self._write(text)
        self._wake()

    def _wake(self) -> None:
        """Wake the callers of ``until`` after a change, to check their conditions."""
        for change in self._changed:
            if not change.done():
                change.set_result(None)
