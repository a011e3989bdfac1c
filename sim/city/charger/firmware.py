"""The quirks of a station's firmware. Quirks change the station's reports and answers; the meter stays correct."""

from collections.abc import Callable
from dataclasses import replace
from math import inf

from nodes.features.stations.ocpp.connection import Link
from nodes.features.stations.ocpp.schemas import CallFailed, ErrorCode
from nodes.ports import Clock
from sim.city.charger.dialect import Call, Dialect
from sim.city.charger.memory import Charge, Memory, Reading, StoredMessage, Transaction
from sim.city.charger.timers import Timers
from sim.city.charger.times import to_text
from sim.records.history import Json
from sim.scenario.stations.quirks import Quirk

BROKEN_JSON = '"sampledValue":[,'
"""The invalid fragment in a message with the quirk ``broken-json``."""
_NO_TRANSACTION = -1
"""Id in the messages of a transaction whose start the central system has never accepted (1.6)."""
_CONSTANT_IDS = {Quirk.ID_MAX: 2**63 - 1, Quirk.ID_MINUS_ONE: -1, Quirk.ID_ZERO: 0}
_ID_MASK = 0xFFFF
_FORGETS_AFTER_S = 300.0
_STOPS_RESISTED = 2
"""Number of failing requests to stop a transaction, before a request works."""
_LATE_S = 45.0
"""Delay of a late response: longer than central systems wait."""
_BROKEN_EVERY = 5
_PROFILE_LATE_EVERY = 3
_BEHIND_H = (1, 3, 960)
_SET_AFTER_S = (20, 200, 400, 700)
"""Possible delays from the first transaction until a late clock is set; ``_BEHIND_H`` has the possible errors of the
clock.

The transaction's start time selects the delay, and the station's quirks select the error.
"""
_REMOTE_STOPS = ("RemoteStopTransaction", "RequestStopTransaction")
_OF_START_AND_STOP = ("Transaction.Begin", "Transaction.End")


class Firmware:
    """Applies the quirks of a station's model to messages and answers. Without quirks, nothing is changed."""

    def __init__(
        self,
        clock: Clock,
        memory: Memory,
        timers: Timers,
        dialect: Dialect,
        quirks: tuple[Quirk, ...] = (),
        restart: Callable[[str], None] = lambda _: None,
    ) -> None:
        self._clock = clock
        self._memory = memory
        self._timers = timers
        self._dialect = dialect
        self._quirks = quirks
        self._restart = restart
        self._ended: dict[int, Transaction] = {}
        """The last transaction that has ended at each connector since the station's start."""
        self._readings = 0
        self._profiles = 0
        self._behind_h = _BEHIND_H[sum("".join(quirks).encode()) % len(_BEHIND_H)]
        self._set_ms = inf if Quirk.CLOCK_SET_LATE in quirks else 0
        """The time at which the station's late clock is corrected."""

    @property
    def quirks(self) -> tuple[Quirk, ...]:
        """All quirks of the station. ``Supply`` applies the quirks that change the power."""
        return self._quirks

    def stamp(self, time_ms: int) -> str:
        """Return a time as the timestamp that the station reports, which may be behind."""
        return to_text(time_ms - self._behind_ms(time_ms))

    def _behind_ms(self, time_ms: int) -> int:
        return 3_600_000 * self._behind_h if time_ms < self._set_ms else 0

    # Transactions

    def on_start(self, transaction: Transaction) -> None:
        """Apply the quirks to a new transaction.

        Quirks that lose the stop affect every other transaction, from the first.
        """
        charge = transaction.charge
        if self._set_ms == inf:
            self._set_ms = charge.start_ms + 1000 * _SET_AFTER_S[charge.start_ms % len(_SET_AFTER_S)]
        charge.behind_ms = self._behind_ms(charge.start_ms)
        if transaction.number % 2 == 0:
            return
        charge.has_no_stop = Quirk.NO_STOP in self._quirks
        if Quirk.FORGETS_CHARGE in self._quirks:
            self._timers.after_s(("forget", charge.connector_id), _FORGETS_AFTER_S, lambda: self._forget(charge))

    def _forget(self, charge: Charge) -> None:
        """Restart as by a watchdog. Stored messages stay, running transactions are lost."""
        if charge.end_ms is None:
            for transaction in self._memory.transactions.values():
                transaction.charge.has_no_stop = True
            self._restart("Watchdog")

    def on_stop(self, transaction: Transaction) -> None:
        """Apply the quirks to a transaction that has ended while the station has power, before the stop message is
        built.
        """
        if transaction.is_refused and Quirk.REFUSED_WITHOUT_ID in self._quirks:
            transaction.stop_card = transaction.charge.card
        self._ended[transaction.charge.connector_id] = transaction

    def on_power_loss(self) -> None:
        """Forget the ended transactions at a loss of power."""
        self._ended.clear()

    def shown(self, reading: Reading, charge: Charge) -> Reading:
        """Return a reading of a charge with the register that the station reports."""
        if Quirk.KWH_AS_WH in self._quirks:
            return replace(reading, register_wh=reading.register_wh // 1000)
        quirk = Quirk.START_FROM_ZERO if reading.context in _OF_START_AND_STOP else Quirk.SAMPLES_FROM_ZERO
        return replace(reading, register_wh=reading.register_wh - charge.start_wh) if quirk in self._quirks else reading

    def report(
        self,
        transaction: Transaction,
        reading: Reading,
        trigger: str,
        store: Callable[[Call, Transaction], StoredMessage],
    ) -> None:
        """Pass the message with a reading of a running transaction to ``store``."""
        charge = transaction.charge
        if charge.first_sample_wh is None:
            charge.first_sample_wh = reading.register_wh
        charge.last_sample_wh = reading.register_wh
        before = self._ended.get(charge.connector_id)
        named = before if before is not None and Quirk.STALE_ID in self._quirks else transaction
        shown = self.shown(reading, charge)
        if Quirk.STILL_REGISTER in self._quirks:
            shown = replace(shown, register_wh=charge.first_sample_wh)
        if (call := self._dialect.updated(named, shown, trigger)) is not None:
            for value in call[1].get("meterValue", ()):
                value["sampledValue"] = (
                    list(filter(None, map(self._garbled, value["sampledValue"]))) or value["sampledValue"]
                )
            message = store(call, named)
            self._readings += 1
            message.is_stray = named is not transaction
            message.is_broken = Quirk.BROKEN_JSON in self._quirks and self._readings % _BROKEN_EVERY == 1
        if before is not None and Quirk.SECOND_STOP in self._quirks and not before.is_stopped_twice:
            before.is_stopped_twice = True
            before.readings[-1] = self.shown(replace(reading, context="Transaction.End"), before.charge)
            store(self._dialect.ended(before), before).is_stray = True

    def _garbled(self, sample: Json) -> Json | None:
        """Return a sample of a running transaction as changed by the quirks; None if the sample is left out."""
        without_unit = {name: value for name, value in sample.items() if not name.startswith("unit")}
        if not sample["measurand"].startswith("Energy"):
            phase = {"phase": f"{sample['phase']}-N"} if "phase" in sample else {}
            return without_unit | phase | {"location": "Body"} if Quirk.ODD_SAMPLES in self._quirks else sample
        if Quirk.WH_AS_KWH in self._quirks:
            return sample | ({"unit": "kWh"} if "unit" in sample else {"unitOfMeasure": {"unit": "kWh"}})
        return None if Quirk.NO_REGISTER in self._quirks else sample

    def id_of(self, transaction: Transaction) -> int:
        """Return the id by which a station of 1.6 knows a transaction."""
        given = transaction.charge.remote_id
        if given is None or (transaction.is_refused and Quirk.REFUSED_WITHOUT_ID in self._quirks):
            return _NO_TRANSACTION
        if Quirk.ID_COUNTER in self._quirks:
            return transaction.number
        if Quirk.ID_TRUNCATED in self._quirks:
            return given & _ID_MASK
        return next((constant for quirk, constant in _CONSTANT_IDS.items() if quirk in self._quirks), given)

    # Messages

    def hangs_up_after(self, message: StoredMessage) -> bool:
        """Whether the station closes the connection after a message, without waiting for the response."""
        is_stop = message.action == "StopTransaction" or message.payload.get("eventType") == "Ended"
        return is_stop and Quirk.HANGS_UP in self._quirks

    async def respond(self, action: str, payload: Json) -> Json:
        """Respond to a call of the central system. Raises ``CallFailed``."""
        if action == "ReserveNow" and Quirk.REJECTS_RESERVATION in self._quirks:
            return {"status": "Rejected"}
        if action in _REMOTE_STOPS and (response := await self._resist_stop(payload["transactionId"])) is not None:
            return response
        response = await self._dialect.respond(action, payload)
        if action == "SetChargingProfile" and Quirk.PROFILE_TIMES_OUT in self._quirks:
            self._profiles += 1
            if self._profiles % _PROFILE_LATE_EVERY == 0:
                await self._clock.sleep_s(_LATE_S)
        return response

    async def _resist_stop(self, meant: int | str) -> Json | None:
        """Count a request to stop a transaction.

        Return the response if the station goes on charging, or None if it obeys.
        """
        running = [transaction for _, transaction in sorted(self._memory.transactions.items())]
        charges = [
            transaction.charge
            for transaction in running
            if meant in (transaction.key, transaction.charge.remote_id, self.id_of(transaction))
        ]
        for charge in charges:
            charge.stop_requests += 1
        if Quirk.REJECTS_STOP in self._quirks:
            return {"status": "Rejected"}
        if not charges or charges[0].stop_requests > _STOPS_RESISTED:
            return None
        if Quirk.STOP_TIMES_OUT in self._quirks:
            await self._clock.sleep_s(_LATE_S)
            return {"status": "Rejected"}
        if Quirk.FAILS_STOP in self._quirks:
            raise CallFailed(ErrorCode.INTERNAL_ERROR, "busy")
        return {"status": "Accepted"} if Quirk.IGNORES_STOP in self._quirks else None


class FirmwareLink:
    """A ``Link`` that can corrupt the JSON of one call, or call back after the call has been sent."""

    def __init__(self, link: Link) -> None:
        self._link = link
        self._begin: str | None = None
        """Prefix of the call that ``expect`` has announced."""
        self._is_broken = False
        self._on_sent: Callable[[], None] | None = None

    def expect(self, message_id: str, *, is_broken: bool, on_sent: Callable[[], None] | None) -> None:
        """Set the treatment of the call with the given id: broken JSON, a callback after sending, or both."""
        self._begin = f'[2,"{message_id}"'
        self._is_broken = is_broken
        self._on_sent = on_sent

    def send(self, text: str) -> None:
        """Send a message. For the call that ``expect`` has announced, break the JSON or call back, as requested."""
        if self._begin is None or not text.startswith(self._begin):
            return self._link.send(text)
        self._link.send(text.replace(BROKEN_JSON.removesuffix(","), BROKEN_JSON) if self._is_broken else text)
        return None if self._on_sent is None else self._on_sent()

    def close(self, code: int, reason: str) -> None:
        """Close the wrapped link with a WebSocket close code."""
        self._link.close(code, reason)
