"""Subscribes to the topics that only the event stream needs while it has readers. A message costs CPU time even unread."""

import asyncio

from nodes.cluster.gossip.topics import subscriptions
from nodes.ports import Bus, BusListener, Resubscribes

_SUBSCRIBE_S = 1.0
"""How long a reader waits for the broker. A stream with the node's own events is better than none."""


class Watchers:
    """A node's subscriptions. A bus that can't change them always has all."""

    def __init__(self, bus: Bus | None, cluster: str) -> None:
        self._bus = bus
        self._cluster = cluster
        self._has_readers = False
        self._changes: set[asyncio.Task[None]] = set()

    async def start_bus(self, listener: BusListener) -> None:
        """Start the bus with the subscriptions that are needed now."""
        if self._bus is not None:
            has_watchers = self._has_readers or not isinstance(self._bus, Resubscribes)
            await self._bus.start(listener, subscriptions(self._cluster, has_watchers=has_watchers))

    def on_readers(self, count: int) -> None:
        """The event stream has that many readers now."""
        if self._has_readers != (count > 0) and isinstance(self._bus, Resubscribes):
            self._has_readers = count > 0
            wanted = subscriptions(self._cluster, has_watchers=self._has_readers)
            self._changes.add(task := asyncio.create_task(self._bus.set_subscriptions(wanted)))
            task.add_done_callback(self._changes.discard)

    async def subscribed(self) -> None:
        """Wait until the broker sends what the present readers need."""
        if self._changes:
            await asyncio.wait(self._changes, timeout=_SUBSCRIBE_S)
