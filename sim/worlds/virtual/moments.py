"""Watches the nodes for the moments at which faults are aimed (``faults[].moment``).

Most moments last for one turn of the event loop, so a fault at a random time would hardly ever meet one. When an awaited moment
comes, the node's process is held until the fault begins, at the same virtual instant.
"""

import asyncio
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from typing import Protocol

from nodes.domain.events import ReservationPrepared
from nodes.domain.timekeeping import ClockMark
from nodes.domain.trips.trip import TripCancelAsked, TripConfirmed
from nodes.node import Node
from nodes.ports import JournalEvent
from nodes.requests.actions import ReadSnapshot
from nodes.requests.request import Request
from sim.scenario.faults import Moment
from sim.worlds.virtual.clock import VirtualClock
from sim.worlds.virtual.disk import VirtualDisk

_WHEN_DURABLE: dict[type, Moment] = {
    ReservationPrepared: "trip_prepared",
    TripConfirmed: "trip_confirmed",
    TripCancelAsked: "trip_cancelling",
}
"""The moment that comes when an event of each type has reached the disk."""
_BEFORE_TIMER_MS = 200
"""Longest time by which the moment ``timer`` precedes the timer."""
_BACKLOG_POLL_S = 0.05


class Host(Protocol):
    """A machine whose node's process can be held."""

    id: str
    node: Node | None
    clock: VirtualClock
    disk: VirtualDisk

    def hold(self) -> bool:
        """Suspend the process. Returns False if no process is running freely."""

    def resume(self) -> None:
        """Continue the process."""


class Moments:
    """Lets faults wait for a moment at a node. ``hosts`` has the host on which each node runs now."""

    def __init__(self, hosts: Mapping[str, Host]) -> None:
        self._hosts = hosts
        self._waiting: dict[tuple[str, Moment], list[asyncio.Future[Host]]] = {}

    async def wait_for(self, node_id: str, moment: Moment, at_most_s: float) -> bool:
        """Wait for a moment at a node, and return whether the moment came.

        The node does nothing between the moment and the caller's next ``await``.
        """
        with suppress(TimeoutError):
            async with asyncio.timeout(at_most_s):
                if moment == "timer":
                    await self._until_state(node_id, _is_timer_near, _BEFORE_TIMER_MS / 1000)
                elif moment == "backlog":
                    await self._until_state(node_id, _has_backlog, _BACKLOG_POLL_S)
                else:
                    await self._until_reported(node_id, moment)
            return True
        return False

    def watch(self, host: Host, node: Node) -> None:
        """Observe the journal of a host's new process."""

        def on_records(records: Sequence[object]) -> None:
            if any(isinstance(record, TripConfirmed) for record in records):
                self.report(host, "trip_decided")
            if list(map(type, records)) != [ClockMark]:
                self.report(host, "change")

        def on_durable(events: Sequence[JournalEvent]) -> None:
            for journal_event in events:
                if (moment := _WHEN_DURABLE.get(type(journal_event.event))) is not None:
                    self.report(host, moment)
            self.report(host, "answer")

        node.actor.journal.on_records.append(on_records)
        node.events.durable.append(on_durable)

    def on_peer_request(self, node_id: str, request: Request) -> None:
        """Report a request for a page of a node's snapshot. Of several pages, the first is too early."""
        if not isinstance(request.action, ReadSnapshot):
            return
        host = self._hosts.get(node_id)
        if host is not None and host.node is not None:
            has_one_page = len(host.node.actor.actors) <= request.action.limit
            if request.action.after or has_one_page:
                self.report(host, "snapshot")

    def report(self, host: Host, moment: Moment) -> None:
        """Hold a host's process for the first fault that waits for this moment, if any."""
        if moment in ("commit", "answer") and host.disk.has_only_marked_time:
            return  # no request depends on this commit
        waiting = self._waiting.get((host.id, moment))
        if waiting and not waiting[0].done() and host is self._hosts[host.id] and host.hold():
            waiting[0].set_result(host)

    async def _until_reported(self, node_id: str, moment: Moment) -> None:
        held: asyncio.Future[Host] = asyncio.get_running_loop().create_future()
        waiting = self._waiting.setdefault((node_id, moment), [])
        waiting.append(held)
        try:
            await held
        finally:
            waiting.remove(held)
            if not held.cancelled():
                held.result().resume()

    async def _until_state(self, node_id: str, is_reached: Callable[[Host], bool], poll_s: float) -> None:
        while not is_reached(self._hosts[node_id]):  # noqa: ASYNC110 - waiting costs no time
            await asyncio.sleep(poll_s)


def _is_timer_near(host: Host) -> bool:
    if host.node is None:
        return False
    soon_ms = host.clock.now_ms() + _BEFORE_TIMER_MS
    return any(actor.is_due(soon_ms) for actor in host.node.actor.actors.values())


def _has_backlog(host: Host) -> bool:
    if host.node is None or host.node.actor.journal.has_room:
        return False
    return any(len(actor.mailbox) for actor in host.node.actor.actors.values())
