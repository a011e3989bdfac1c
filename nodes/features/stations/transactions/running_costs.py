"""Sends a running cost that grows with time alone to stations of OCPP 2.0.1 (I02.FR.01).

The response to each ``TransactionEvent`` has the cost, but many stations send no events while a full car is idle.
"""

from functools import partial

from nodes.config import CALL_TIMEOUT_S
from nodes.domain.amounts import minor_digits
from nodes.domain.billing.usage import as_of
from nodes.features.stations.actor import StationActor
from nodes.features.stations.connections.calls import StationCalls
from nodes.features.stations.ocpp.connection import Connection, Disconnected
from nodes.features.stations.ocpp.schemas import CallFailed, Version
from nodes.ports import Clock

_INTERVAL_MS = 300_000


class RunningCosts:
    """Sends ``CostUpdated`` on connections that have sessions under a tariff."""

    def __init__(self, calls: StationCalls, clock: Clock) -> None:
        self._calls = calls
        self._clock = clock
        self._watched: dict[str, Connection] = {}
        """The watched connections, by station.

        A connection on which the call has failed stays here, so that the call isn't tried again.
        """

    def watch(self, actor: StationActor) -> None:
        """Start sending costs on a station's connection, if not yet started. Called when a session has changed."""
        connection = actor.connection
        if connection is None or connection.version is Version.V1_6 or self._watched.get(actor.id) is connection:
            return
        self._watched[actor.id] = connection
        self._calls.later(0, partial(self._run, actor, connection))

    async def _run(self, actor: StationActor, connection: Connection) -> None:
        told_minor: dict[str, int] = {}
        while True:
            await self._clock.sleep_s(_INTERVAL_MS / 1000)
            sessions = list(actor.states.sessions()) if actor.connection is connection else []
            if not sessions:
                break
            told_minor = {session.id: told_minor.get(session.id, 0) for _, session in sessions}
            for point, session in sessions:
                now_ms = self._clock.now_ms()
                cost_minor = as_of(session, point, now_ms).cost_minor
                has_reported = bool(session.curve) and now_ms - session.curve[-1][0] < _INTERVAL_MS
                if has_reported or not actor.is_ready or cost_minor in (session.cost_minor, told_minor[session.id]):
                    continue
                told_minor[session.id] = cost_minor
                total = cost_minor / 10 ** minor_digits(session.currency)
                payload = {"totalCost": total, "transactionId": session.transaction_id}
                try:
                    await connection.call("CostUpdated", payload, CALL_TIMEOUT_S, is_lenient=True)
                except CallFailed, TimeoutError, Disconnected:
                    return  # without a warning: showing costs is optional for a station
        if self._watched.get(actor.id) is connection:
            del self._watched[actor.id]
