"""Calls from a node to stations, and the tasks that make the calls."""

from collections.abc import Callable, Coroutine
from typing import Any

from nodes.config import CALL_TIMEOUT_S
from nodes.domain.json_object import Json
from nodes.domain.session import Session
from nodes.features.stations.actor import StationActor
from nodes.features.stations.ocpp.connection import Disconnected
from nodes.features.stations.ocpp.messages import ACCEPTING, Call, status_in
from nodes.features.stations.ocpp.schemas import CallFailed, Version
from nodes.util.supervisor import Supervisor
from nodes.util.trusted_clock import TrustedClock


class StationCalls:
    """Sends calls to stations and runs background tasks: the part of ``StationGateway`` that its components use."""

    def __init__(self, clock: TrustedClock, epoch: int, supervisor: Supervisor) -> None:
        self.actors: dict[str, StationActor] = {}
        self._clock = clock
        self._epoch = epoch
        self.supervisor = supervisor
        """The supervisor of the connections' tasks, which outlive ``close`` to send the closing frames."""
        self._background = supervisor.child()
        self._calls = 0
        self._is_closed = False

    def close(self) -> None:
        """Close all connections. Stations buffer measurements until the next connection."""
        self._is_closed = True
        for actor in self.actors.values():
            if actor.connection is not None:
                actor.connection.close(1001, "the node is stopping")
        self._background.halt()

    def new_id(self) -> str:
        """Return a message id that no process of this node has used."""
        self._calls += 1
        return f"{self._epoch}-{self._calls}"

    def new_number(self) -> int:
        """Return a request number that fits OCPP's integers and differs from operators' small numbers."""
        self._calls += 1
        return (self._epoch % 1_000 + 1) * 1_000_000 + self._calls % 1_000_000

    async def is_running(self, actor: StationActor, connector: int, session: Session) -> bool | None:
        """Ask a station whether a session's transaction is still running. None: the station doesn't say.

        OCPP 1.6 has no such question. There the station is asked to report the connector's state.
        """
        if actor.dialect.version is Version.V1_6:
            await self.status_of(actor.id, actor.dialect.ask_status(connector))
            return None
        response = await self._response_to(
            actor.id, ("GetTransactionStatus", {"transactionId": session.transaction_id})
        )
        is_ongoing = response.get("ongoingIndicator") if isinstance(response, dict) else None
        return is_ongoing if isinstance(is_ongoing, bool) else None

    async def call(self, station_id: str, call: Call) -> bool:
        """Send a call to a station, and return whether the station accepted it.

        A refusal or an error causes a warning.
        """
        response = await self._response_to(station_id, call)
        if not isinstance(response, dict):
            return False
        if (status := status_in(response)) not in ACCEPTING and (actor := self.actors.get(station_id)) is not None:
            actor.warnings.warn(f"{call[0]} has failed: the station answered {status[:60] or 'without a status'}")
        return status in ACCEPTING

    async def outcome(self, station_id: str, call: Call) -> bool | None:
        """Send a call to a station, and return whether the station accepted it.

        None: there was no response, so the station may have accepted the call.
        """
        status = await self.status_of(station_id, call)
        return None if status is None else status in ACCEPTING

    async def status_of(self, station_id: str, call: Call) -> str | None:
        """Send a call to a station, and return the response's status or the error's code. None: there was no response."""
        response = await self._response_to(station_id, call)
        return status_in(response) if isinstance(response, dict) else response

    async def _response_to(self, station_id: str, call: Call) -> Json | str | None:
        """Return a station's response to a call, or a text that names the error. None: the station didn't answer."""
        actor = self.actors.get(station_id)
        action, payload = call
        if actor is None or (connection := actor.connection) is None:
            return "Disconnected"
        try:
            return await connection.call(action, payload, CALL_TIMEOUT_S, is_lenient=actor.record.lenient)
        except (CallFailed, TimeoutError, Disconnected) as error:
            actor.warnings.warn(f"{action} has failed: {str(error)[:300] or type(error).__name__}")
            return f"error {error.code}" if isinstance(error, CallFailed) else None

    def send_later(self, station_id: str, call: Call) -> None:
        """Send a call to a station in a background task. Implements ``StationHost.send_later``."""

        async def send() -> None:
            await self.call(station_id, call)

        self.later(0, send)

    def later(self, delay_s: float, do: Callable[[], Coroutine[Any, Any, None]]) -> None:
        """Run ``do`` in a background task after ``delay_s``, unless the node stops first."""
        if self._is_closed:
            return

        async def run() -> None:
            if delay_s:
                await self._clock.sleep_s(delay_s)
            await do()

        self._background.once("station_call", run)
