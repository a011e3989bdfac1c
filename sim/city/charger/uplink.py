"""The station's side of the connection to the central system: registration, heartbeats, and ordered messages."""

import asyncio
from collections import deque
from collections.abc import Callable
from dataclasses import dataclass
from enum import StrEnum
from functools import partial

from nodes.features.stations.ocpp.connection import Connection, Disconnected, Link, Respond
from nodes.features.stations.ocpp.schemas import CallFailed, ErrorCode, Version
from nodes.ports import Clock
from nodes.util.supervisor import Supervisor
from sim.city.charger.dialect import Call, Dialect
from sim.city.charger.firmware import Firmware, FirmwareLink
from sim.city.charger.memory import Memory, StoredMessage, Transaction
from sim.city.charger.timers import Timers
from sim.records.history import Json
from sim.scenario.stations.quirks import Quirk

_RESPONSE_MAX_S = 30.0
"""How long the station waits for a response."""
_REGISTER_AGAIN_S = 60
"""Time until the next ``BootNotification`` if the central system names no interval."""
_INTERVAL_MAX_S = 2**31 - 1
_SLOW_QUEUE_S = 0.3
"""Pause between stored messages with the quirk ``wipes-queue``, as over a mobile network."""


class Registration(StrEnum):
    """The central system's response to ``BootNotification``."""

    NONE = "None"
    """No response has arrived since the station's start."""
    ACCEPTED = "Accepted"
    PENDING = "Pending"
    REJECTED = "Rejected"


@dataclass(slots=True)
class _Notice:
    """A transient message, which is dropped when the connection ends."""

    serial: int
    action: str
    payload: Json
    on_response: Callable[[Json], None] | None


class Uplink:
    """Sends the station's messages, one at a time.

    Messages about transactions are stored until answered. Without a response, as after a lost connection, a message is
    sent again with the same content. An error is a response, too: after ``TransactionMessageAttempts`` errors the
    message is given up, as the standard says.
    """

    def __init__(
        self,
        clock: Clock,
        memory: Memory,
        timers: Timers,
        dialect: Dialect,
        new_id: Callable[[], str],
        on_accepted: Callable[[], None],
        on_change: Callable[[], None],
        tell: Callable[[str], None],
        firmware: Firmware | None = None,
    ) -> None:
        self.registration = Registration.NONE
        self.firmware = firmware or Firmware(clock, memory, timers, dialect)
        self.supervisor = Supervisor()
        """The root of the tasks of the station's connections."""
        self.new_connection: Callable[[Version, Link, Respond, Callable[[], str]], Connection] = partial(
            Connection, supervisor=self.supervisor
        )
        """Factory for connections. A run replaces the factory to measure the calls."""
        self._clock = clock
        self._memory = memory
        self._timers = timers
        self._dialect = dialect
        self._new_id = new_id
        self._on_accepted = on_accepted
        """Called when messages can be sent: after a registration, or after a new connection if the registration is
        still valid.
        """
        self._on_change = on_change
        """Called after each response."""
        self._tell = tell
        self._connection: Connection | None = None
        self._link: FirmwareLink | None = None
        self._is_ready = False
        """Whether the present connection has got as far as ``on_accepted``."""
        self._task: asyncio.Task[None] | None = None
        self._notices: deque[_Notice] = deque()
        self._wake = asyncio.Event()
        self._serial = 0
        self._retry_s = 0.0
        """Process time at which the first stored message may be sent again."""
        self._boot_reason = "PowerUp"
        self._may_register = asyncio.Event()
        """Event that is unset while the station has to wait before sending ``BootNotification`` again."""
        self._may_register.set()

    @property
    def is_connected(self) -> bool:
        """Whether there is a connection."""
        return self._connection is not None and not self._connection.ended.done()

    @property
    def is_online(self) -> bool:
        """Whether there is a connection, and the central system has accepted the station."""
        return self._is_ready and self.registration is Registration.ACCEPTED

    @property
    def is_idle(self) -> bool:
        """Whether all queued messages have been answered."""
        return not self._notices and not self._memory.messages

    def connect(self, link: Link) -> Connection:
        """Begin to talk over a new connection."""
        self.disconnect()
        self._link = FirmwareLink(link)
        connection = self.new_connection(self._dialect.version, self._link, self._respond, self._new_id)
        connection.ended.add_done_callback(lambda _: self._on_ended(connection))
        self._connection = connection
        self._task = asyncio.create_task(self._run(connection))
        return connection

    def disconnect(self, code: int = 1000, reason: str = "") -> None:
        """Close the connection, if there is one."""
        connection = self._connection
        self._connection = None
        self._is_ready = False
        if self._task is not None:
            self._task.cancel()
            self._task = None
        self._notices.clear()
        self._timers.cancel("heartbeat")
        if connection is not None and not connection.ended.done():
            connection.close(code, reason)

    def restart(self, reason: str) -> None:
        """Begin anew after a start of the station, which has to register again."""
        self.disconnect()
        self.registration = Registration.NONE
        self._boot_reason = reason
        self._retry_s = 0.0
        self._may_register.set()

    def register(self) -> None:
        """Send ``BootNotification`` now."""
        if self.registration is Registration.ACCEPTED:
            self.notify("BootNotification", self._dialect.boot("Triggered"), self._on_boot_response)
        else:
            self._may_register.set()

    def notify(self, action: str, payload: Json, on_response: Callable[[Json], None] | None = None) -> None:
        """Send a message if the station is online."""
        if self.is_online:
            self._serial += 1
            self._notices.append(_Notice(self._serial, action, payload, on_response))
            self._wake.set()

    def store(self, call: Call, transaction: Transaction | None) -> StoredMessage:
        """Send a message about a transaction, now or when the station is online."""
        self._serial += 1
        message = StoredMessage(self._serial, *call, transaction)
        self._memory.messages.append(message)
        self._wake.set()
        return message

    async def ask(self, action: str, payload: Json) -> Json | None:
        """Send a call ahead of all queued messages, and return the response; None if there is none."""
        if self._connection is None or not self.is_online:
            return None
        try:
            return await self._connection.call(action, payload, _RESPONSE_MAX_S)
        except Disconnected, TimeoutError, CallFailed:
            return None

    def beat(self) -> None:
        """Send a heartbeat after each interval from now on."""
        interval_s = self._memory.configuration.number("HeartbeatInterval")
        self._timers.after_s("heartbeat", interval_s, self._heartbeat)

    def _heartbeat(self) -> None:
        if not any(notice.action == "Heartbeat" for notice in self._notices):
            self.notify("Heartbeat", {})
        self.beat()

    def _on_ended(self, connection: Connection) -> None:
        if connection is self._connection:
            self.disconnect()

    async def _respond(self, action: str, payload: Json) -> Json:
        if self.registration is Registration.REJECTED:
            raise CallFailed(ErrorCode.SECURITY_ERROR, "the central system has rejected this station")
        response = await self.firmware.respond(action, payload)
        self._tell(f"command {action}: {response.get('status', 'answered')}")
        return response

    async def _run(self, connection: Connection) -> None:
        try:
            while True:
                await self._register(connection)
                self._is_ready = True
                self._on_accepted()
                self.beat()
                while self.registration is Registration.ACCEPTED:
                    await self._send_next(connection)
        except Disconnected:
            pass

    async def _register(self, connection: Connection) -> None:
        """Repeat ``BootNotification`` until the station is accepted."""
        while self.registration is not Registration.ACCEPTED:
            await self._may_register.wait()
            try:
                boot = self._dialect.boot(self._boot_reason)
                self._on_boot_response(await connection.call("BootNotification", boot, _RESPONSE_MAX_S))
            except (TimeoutError, CallFailed) as error:
                self._tell(f"BootNotification {_failure(error)}")
                self._register_after(_REGISTER_AGAIN_S)

    def _on_boot_response(self, response: Json) -> None:
        self.registration = Registration(response["status"])
        interval_s = min(int(response["interval"]), _INTERVAL_MAX_S)
        if self.registration is not Registration.ACCEPTED:
            interval_s = interval_s if interval_s > 0 else _REGISTER_AGAIN_S
            self._tell(f"registration: {self.registration}; the station asks again after {interval_s} s")
            if self.registration is Registration.PENDING:
                self._tell(
                    "the central system must accept the station; at a Recarga node, use 'recarga station accept'"
                )
            self._register_after(interval_s)
        elif interval_s > 0:
            self._memory.configuration["HeartbeatInterval"] = str(interval_s)
            self.beat()
        self._on_change()

    def _register_after(self, delay_s: float) -> None:
        self._may_register.clear()
        self._timers.after_s("register", delay_s, self._may_register.set)

    async def _send_next(self, connection: Connection) -> None:
        """Send the oldest message that may be sent, or wait for a message."""
        notice = self._notices[0] if self._notices else None
        stored = self._memory.messages[0] if self._memory.messages else None
        pause_s = self._retry_s - self._clock.monotonic_s()
        if stored is not None and pause_s <= 0 and (notice is None or stored.serial < notice.serial):
            await self._send_stored(connection, stored)
        elif notice is not None:
            await self._send_notice(connection, notice)
        else:
            self._wake.clear()
            if stored is not None:
                self._timers.after_s("retry", pause_s, self._wake.set)
            await self._wake.wait()

    async def _send_notice(self, connection: Connection, notice: _Notice) -> None:
        try:
            response = await connection.call(notice.action, notice.payload, _RESPONSE_MAX_S)
        except (TimeoutError, CallFailed) as error:
            self._tell(f"{notice.action} {_failure(error)}")
        else:
            if notice.on_response is not None:
                notice.on_response(response)
        self._notices.popleft()
        self._on_change()

    async def _send_stored(self, connection: Connection, message: StoredMessage) -> None:
        """Send a message about a transaction. The message leaves the queue only after a response."""
        response: Json | None = None
        payload = self._dialect.complete(message)
        message_id = self._with_quirks(message)
        try:
            response = await connection.call(message.action, payload, _RESPONSE_MAX_S, message_id)
        except (TimeoutError, CallFailed) as error:
            self._tell(f"{message.action} {_failure(error)}")
            if self._has_to_repeat(message, error):
                return
        self._memory.messages.popleft()
        is_end = message.action == "StopTransaction" or payload.get("eventType") == "Ended"
        if is_end and response is not None and message.transaction is not None:
            message.transaction.charge.is_confirmed = True
        self._dialect.on_stored_response(message, response)
        self._on_change()
        if self._memory.messages and Quirk.WIPES_QUEUE in self.firmware.quirks:
            await self._clock.sleep_s(_SLOW_QUEUE_S)

    def _with_quirks(self, message: StoredMessage) -> str | None:
        """Prepare the link for the firmware's quirks on a message.

        Return the message id to use; None if no quirk applies.
        """
        hangs_up = self.firmware.hangs_up_after(message)
        if self._link is None or not (hangs_up or message.is_broken):
            return None
        message_id = self._new_id()
        on_sent = partial(self._hang_up, message_id) if hangs_up else None
        self._link.expect(message_id, is_broken=message.is_broken, on_sent=on_sent)
        message.is_broken = False
        return message_id

    def _hang_up(self, message_id: str) -> None:
        """Treat the stop message just sent as delivered, and close the connection."""
        transaction = self._memory.messages.popleft().transaction
        assert transaction is not None and self._connection is not None
        transaction.charge.unanswered_stop = message_id
        self._connection.close(1000, "")
        self._tell("hangs up without waiting for the response to its stop")

    def _has_to_repeat(self, message: StoredMessage, error: TimeoutError | CallFailed) -> bool:
        """Whether a failed message is sent again, after a pause. A message without a response is always repeated."""
        pause_s = self._memory.configuration.number("TransactionMessageRetryInterval")
        if isinstance(error, CallFailed):
            if error.code == ErrorCode.SECURITY_ERROR:  # the central system doesn't know the station any more
                self.registration = Registration.NONE
                self._register_after(pause_s)
                return True
            message.attempts += 1
            if message.attempts >= self._memory.configuration.number("TransactionMessageAttempts"):
                self._tell(f"{message.action} is given up")
                return False
            pause_s *= message.attempts
        self._retry_s = self._clock.monotonic_s() + pause_s
        return True


def _failure(error: TimeoutError | CallFailed) -> str:
    return f"failed: {error}" if isinstance(error, CallFailed) else f"got no response within {_RESPONSE_MAX_S:.0f} s"
