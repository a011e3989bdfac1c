"""Charging at a station: card checks, transactions with their readings, and the power of every connector."""

from collections.abc import Callable, Iterator, Mapping
from functools import partial

from nodes.ports import Clock
from sim.city.charger.cards import ACCEPTED, Cards
from sim.city.charger.connector import Connector, Permit
from sim.city.charger.dialect import Call, Dialect
from sim.city.charger.energy import Vehicle
from sim.city.charger.limits import Charging as Limited
from sim.city.charger.limits import Purpose, limit_w
from sim.city.charger.memory import Charge, Memory, Reading, Reservation, Transaction
from sim.city.charger.statuses import Statuses
from sim.city.charger.supply import Supply
from sim.city.charger.timers import Timers
from sim.city.charger.uplink import Uplink
from sim.scenario.stations.quirks import Quirk

_READINGS_MAX = 50
"""Maximum number of readings kept for a transaction's stop message.

Beyond this number, every other reading is dropped.
"""
_ENDS_AT_ZERO_S = 5.0
_RESERVED = "reserved for another card"


class Charging:
    """Starts, measures and ends transactions."""

    def __init__(
        self,
        clock: Clock,
        memory: Memory,
        timers: Timers,
        connectors: Mapping[int, Connector],
        uplink: Uplink,
        cards: Cards,
        statuses: Statuses,
        dialect: Dialect,
        new_id: Callable[[], str],
        tell: Callable[[str], None],
    ) -> None:
        self.charges: list[Charge] = []
        """The true record of every transaction since the station was created."""
        self._clock = clock
        self._memory = memory
        self._timers = timers
        self._connectors = connectors
        self._uplink = uplink
        self._cards = cards
        self._statuses = statuses
        self._dialect = dialect
        self._firmware = uplink.firmware
        self._supply = Supply(clock, memory, timers, uplink.firmware.quirks, self.refresh)
        self._new_id = new_id
        self._tell = tell

    def plug_in(self, connector: Connector, vehicle: Vehicle) -> None:
        """Plug a vehicle into a connector, and start a transaction if a card has been accepted."""
        connector.measure(self._clock.now_ms())
        connector.vehicle = vehicle
        self._tell(f"connector {connector.id}: a vehicle is plugged in, {vehicle.soc} % charged")
        if connector.permit is not None:
            self._start(connector, connector.permit, "CablePluggedIn")
        else:
            self.refresh()

    def unplug(self, connector: Connector) -> None:
        """Unplug the vehicle, and end the running transaction."""
        connector.measure(self._clock.now_ms())
        if connector.vehicle is not None:
            connector.permit = None  # one that has waited for energy
        connector.vehicle = None
        connector.is_finishing = False
        last = next((charge for charge in reversed(self.charges) if charge.connector_id == connector.id), None)
        if last is not None and last.left_ms is None:
            last.left_ms = self._clock.now_ms()
        self._tell(f"connector {connector.id}: unplugged")
        if connector.transaction is not None:
            self.stop(connector, "EVDisconnected")
        else:
            self.refresh()

    async def present_card(self, connector: Connector, card: str) -> bool:
        """Start or end a transaction with a card. Return whether the card was accepted."""
        refusal = await self._check_card(connector, card)
        if refusal is not None:
            self._tell(f"connector {connector.id}: card {card} is refused: {refusal}")
        return refusal is None

    async def _check_card(self, connector: Connector, card: str) -> str | None:
        """Start or end a transaction with a card. Return the reason for a refusal, or None."""
        transaction = connector.transaction
        reserved = self._reservation_of(connector)
        if transaction is not None and transaction.charge.card == card:
            self.stop(connector, "Local", card)
            return None
        if connector.is_reading:
            return "another card is being checked"
        if transaction is None and reserved is not None and reserved.card != card and reserved.parent is None:
            return _RESERVED
        connector.is_reading = True
        try:
            authorization = await self._cards.authorize(card)
        finally:
            connector.is_reading = False
        if authorization.status != ACCEPTED:
            return authorization.status
        if (transaction := connector.transaction) is None:
            return self.permit(connector, Permit(card, authorization))
        if authorization.parent is None or authorization.parent != transaction.parent:
            return "the transaction is another card's"
        self.stop(connector, "Local", card)
        return None

    def permit(self, connector: Connector, permit: Permit) -> str | None:
        """Let an accepted card start a transaction, now or when a vehicle is plugged in.

        Return the reason for a refusal, or None.
        """
        parent = permit.authorization.parent
        refusal = self.refusal(connector, permit.card, parent, is_remote=permit.is_remote)
        if refusal is not None:
            return refusal
        connector.permit = permit
        self._tell(f"connector {connector.id}: card {permit.card} may charge")
        if connector.vehicle is not None:
            self._start(connector, permit, "RemoteStart" if permit.is_remote else "Authorized")
            return None
        timeout_s = self._memory.configuration.number("ConnectionTimeOut")
        self._timers.after_s(("permit", connector.id), timeout_s, lambda: self._withdraw(connector))
        self.refresh()
        return None

    def _withdraw(self, connector: Connector) -> None:
        """End a card's permit, because no vehicle was plugged in."""
        if connector.permit is not None:
            self._tell(f"connector {connector.id}: no vehicle was plugged in for card {connector.permit.card}")
            connector.permit = None
            self.refresh()

    def refusal(
        self, connector: Connector, card: str, parent: str | None = None, *, is_remote: bool = False
    ) -> str | None:
        """Return the reason why a card can't start a transaction at a connector, or None.

        ``is_remote`` marks a start by app, which may come from afar while somebody else's vehicle is still plugged in.
        """
        if connector.error is not None or not self._statuses.is_operative(connector):
            return "out of service"
        if connector.transaction is not None or connector.permit is not None:
            return "occupied"
        if is_remote and connector.is_finishing:
            return "not yet available for a new user"
        reserved = self._reservation_of(connector)
        if reserved is not None:
            return None if _may_use(reserved, card, parent) else _RESERVED
        anywhere = [reservation for reservation in self._memory.reservations.values() if reservation.connector_id == 0]
        if any(_may_use(reservation, card, parent) for reservation in anywhere) or len(anywhere) < len(
            list(self.free())
        ):
            return None
        return _RESERVED

    def free(self) -> Iterator[Connector]:
        """Yield the connectors at which anybody could start a transaction, ignoring reservations for any connector
        (0).
        """
        for connector in self._connectors.values():
            is_used = connector.transaction is not None or connector.permit is not None or connector.error is not None
            if not is_used and self._statuses.is_operative(connector) and self._reservation_of(connector) is None:
                yield connector

    def _reservation_of(self, connector: Connector) -> Reservation | None:
        found = self._memory.reservations.values()
        return next((reservation for reservation in found if reservation.connector_id == connector.id), None)

    def _usable_reservation(self, connector: Connector, card: str, parent: str | None) -> Reservation | None:
        """Return the reservation that a card uses at a connector: preferably for this connector, else for any
        connector.
        """
        usable = [
            reservation for reservation in self._memory.reservations.values() if _may_use(reservation, card, parent)
        ]
        here = [reservation for reservation in usable if reservation.connector_id in (0, connector.id)]
        return max(here, key=lambda reservation: reservation.connector_id, default=None)

    def _start(self, connector: Connector, permit: Permit, trigger: str) -> None:
        self._timers.cancel(("permit", connector.id))
        if self._waits_for_energy(connector):
            self._statuses.report()
            return
        now_ms = self._clock.now_ms()
        card = permit.card
        parent = permit.authorization.parent
        if now_ms == connector.started_ms:  # a central system recognises a repeated start by its connector and time
            now_ms += 1
        connector.started_ms = now_ms
        reading = connector.read(now_ms, "Transaction.Begin")
        charge = Charge(self._new_id(), connector.id, card, now_ms, reading.register_wh)
        self.charges.append(charge)
        reading = self._firmware.shown(reading, charge)
        reserved = self._usable_reservation(connector, card, parent)
        transaction = Transaction(charge, parent, [reading], remote_start_id=permit.remote_start_id)
        if reserved is not None:
            transaction.reservation_id = reserved.id
            self.end_reservation(reserved.id)
        connector.permit = None
        connector.is_finishing = False
        connector.transaction = transaction
        self._memory.transactions[connector.id] = transaction
        transaction.number = len(self.charges)
        self._firmware.on_start(transaction)
        self._share_power()
        transaction.state = self._statuses.of(connector)
        self._uplink.store(self._dialect.started(transaction, reading, trigger), transaction)
        self._tell(f"connector {connector.id}: charging begins, the meter shows {charge.start_wh} Wh")
        self._sample_next(connector)
        self.refresh()

    def _waits_for_energy(self, connector: Connector) -> bool:
        quirks = self._firmware.quirks
        now_ms = self._clock.now_ms()
        return Quirk.STARTS_WITH_ENERGY in quirks and not limit_w(
            self._memory.profiles, self.limited(connector), now_ms
        )

    def _end_if_paused(self, connector: Connector) -> None:
        if connector.transaction is not None and not connector.offered_w:
            self.stop(connector, "Other")

    def stop(self, connector: Connector, reason: str, card: str | None = None) -> None:
        """End a connector's transaction. Reasons are 1.6's."""
        transaction = connector.transaction
        assert transaction is not None
        self._close(connector, transaction, reason)
        transaction.stop_card = card
        connector.is_finishing = connector.vehicle is not None
        self._firmware.on_stop(transaction)
        self.report_end(transaction)
        self.refresh()

    def _close(self, connector: Connector, transaction: Transaction, reason: str) -> None:
        """Take the last reading, and end the flow of energy."""
        charge = transaction.charge
        now_ms = max(self._clock.now_ms(), charge.start_ms)
        reading = connector.read(now_ms, "Transaction.End")
        transaction.readings.append(self._firmware.shown(reading, charge))
        charge.end_ms = now_ms
        charge.end_wh = reading.register_wh
        charge.reason = reason
        connector.transaction = None
        connector.offered_w = 0
        connector.usable_w = 0
        for profiles in (self._memory.profiles, self._memory.accepted_profiles):
            profiles[:] = [
                profile
                for profile in profiles
                if profile.purpose is not Purpose.TRANSACTION or profile.connector_id != connector.id
            ]
        self._timers.cancel(("sample", connector.id))
        energy_wh = charge.end_wh - charge.start_wh
        self._tell(f"connector {connector.id}: charging ends ({reason}) after {energy_wh} Wh, at {charge.end_wh} Wh")

    def report_end(self, transaction: Transaction) -> None:
        """Queue the message about a transaction's end, and remove the transaction from memory."""
        if not transaction.charge.has_no_stop:
            self._uplink.store(self._dialect.ended(transaction), transaction)
        self._memory.transactions.pop(transaction.charge.connector_id, None)

    def lose_power(self, reason: str) -> None:
        """Stop all charging at a loss of power. The transactions stay in memory, to be reported after the restart."""
        for connector in self._connectors.values():
            if connector.transaction is not None:
                self._close(connector, connector.transaction, reason)
            connector.permit = None
            connector.is_reading = False
            connector.is_finishing = False

    def deauthorize(self, transaction: Transaction, status: str) -> None:
        """Stop or block a running transaction whose card the central system has refused."""
        transaction.is_refused = True
        connector = self._connectors[transaction.charge.connector_id]
        if connector.transaction is not transaction:
            return
        self._tell(f"connector {connector.id}: the central system refuses card {transaction.charge.card}: {status}")
        if self._memory.configuration.is_on("StopTransactionOnInvalidId"):
            self.stop(connector, "DeAuthorized")
        else:
            transaction.is_blocked = True
            self.refresh()

    def end_reservation(self, reservation_id: int) -> None:
        """Remove a reservation."""
        self._memory.reservations.pop(reservation_id, None)
        self._timers.cancel(("reservation", reservation_id))

    def refresh(self) -> None:
        """Recompute the power of every connector after a change, and report new statuses."""
        self._share_power()
        for connector in self._connectors.values():
            if connector.permit is not None and connector.vehicle is not None and not self._waits_for_energy(connector):
                self._start(connector, connector.permit, "Authorized")
            if Quirk.ENDS_AT_ZERO in self._firmware.quirks:
                self._timers.after_s(("zero", connector.id), _ENDS_AT_ZERO_S, partial(self._end_if_paused, connector))
            transaction = connector.transaction
            status = self._statuses.of(connector)
            if transaction is not None and transaction.state != status:
                transaction.state = status
                self._store(transaction, self._dialect.updated(transaction, None, "ChargingStateChanged"))
        self._statuses.report()

    def _share_power(self) -> None:
        """Offer each vehicle the power that the charging profiles allow, and schedule a check for the next possible
        change.
        """
        now_ms = self._clock.now_ms()
        for connector in self._connectors.values():
            connector.measure(now_ms)
            if (transaction := connector.transaction) is None:
                self._timers.cancel(("power", connector.id))
            else:
                self._supply.offer(connector, transaction, self.limited(connector))

    def limited(self, connector: Connector | None) -> Limited:
        """Return the inputs for computing a connector's limit, or the station's limit if ``connector`` is None."""
        if connector is None:
            return Limited(0, None, self._clock.now_ms(), sum(other.power_w for other in self._connectors.values()))
        sharing = sum(other.transaction is not None for other in self._connectors.values())
        if (transaction := connector.transaction) is None:
            return Limited(connector.id, None, self._clock.now_ms(), connector.power_w, sharing + 1)
        return Limited(connector.id, transaction.key, transaction.charge.start_ms, connector.power_w, sharing)

    def set_clocks(self) -> None:
        """Reschedule the meter readings at the configured intervals, which may have changed."""
        for connector in self._connectors.values():
            self._sample_next(connector)
        interval_ms = self._memory.configuration.number("ClockAlignedDataInterval") * 1000
        now_ms = self._clock.now_ms()
        if interval_ms > 0:
            self._timers.at_ms("aligned", now_ms - now_ms % interval_ms + interval_ms, self._sample_aligned)
        else:
            self._timers.cancel("aligned")

    def _sample_next(self, connector: Connector) -> None:
        interval_ms = self._memory.configuration.number("MeterValueSampleInterval") * 1000
        if connector.transaction is None or interval_ms == 0:
            return self._timers.cancel(("sample", connector.id))
        now_ms = self._clock.now_ms()
        start_ms = connector.transaction.charge.start_ms
        due_ms = now_ms - (now_ms - start_ms) % interval_ms + interval_ms
        return self._timers.at_ms(("sample", connector.id), due_ms, lambda: self._sample(connector))

    def _sample(self, connector: Connector) -> None:
        transaction = connector.transaction
        now_ms = self._clock.now_ms()
        assert transaction is not None
        reading = connector.read(now_ms)
        transaction.readings.append(self._firmware.shown(reading, transaction.charge))
        if len(transaction.readings) > _READINGS_MAX:
            del transaction.readings[1::2]
        self._firmware.report(transaction, reading, "MeterValuePeriodic", self._uplink.store)
        self._tell(f"connector {connector.id}: {reading.register_wh} Wh, {reading.power_w} W, {reading.soc} % charged")
        self._sample_next(connector)

    def _sample_aligned(self) -> None:
        for connector in self._connectors.values():
            self.send_reading(connector, "Sample.Clock", "MeterValueClock")
        self.set_clocks()

    def send_reading(self, connector: Connector, context: str, trigger: str) -> None:
        """Read a connector's meter now, and send the reading."""
        reading: Reading = connector.read(self._clock.now_ms(), context)
        if connector.transaction is not None:
            self._firmware.report(connector.transaction, reading, trigger, self._uplink.store)
        else:
            if last := next((charge for charge in reversed(self.charges) if charge.connector_id == connector.id), None):
                last.is_end_shown = True
            self._uplink.notify(*self._dialect.idle(connector, reading))

    def _store(self, transaction: Transaction, call: Call | None) -> None:
        if call is not None:
            self._uplink.store(call, transaction)


def _may_use(reservation: Reservation, card: str, parent: str | None) -> bool:
    """Whether a reservation is for a card, or for the card's group."""
    return reservation.card == card or (parent is not None and reservation.parent == parent)
