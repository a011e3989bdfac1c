"""The lease of a process with standbys, which says whether the process may still act for the node.

The database refuses the writes of a replaced process. The lease covers actions without a write, such as a read, a
station's authorization or gossip. The lease lasts ``lease_s`` from the moment a confirmed renewal was sent, and a
standby takes over only after a silence of ``takeover_silence_s``, which is longer. So the two processes need clocks of
about the same speed, not the same time.
"""

import logging
from collections.abc import Callable, Sequence
from math import inf
from typing import Protocol

from nodes.config import Limits
from nodes.errors import BusError, Draining, StoreError, StoreFailed
from nodes.ports import Bus, BusListener, Clock, Message, Peers
from nodes.requests.request import Request
from nodes.responses.response import Response
from nodes.util.supervisor import Supervisor

_log = logging.getLogger(__name__)


class Lock(Protocol):
    """The lock for which the processes of a node compete, held by this process."""

    name: str
    """The name of the lock in error messages."""
    has_standby: bool
    """Whether another process waited for the lock at the last renewal."""

    async def renew(self) -> None:
        """Return when the database has confirmed that this process holds the lock. Raises ``StoreError`` otherwise."""

    async def release(self) -> None:
        """Let a standby take over. May be called again."""


class Lease:
    """Renews a lock from ``start`` until ``release``.

    An expired lease is valid again after the next renewal: the process only pauses, since nobody has taken over.
    """

    def __init__(
        self, lock: Lock, clock: Clock, limits: Limits, supervisor: Supervisor, now_s: Callable[[], float] | None = None
    ) -> None:
        """Create the lease, not valid before ``start``.

        ``now_s`` returns a time that also runs while the machine is suspended; by default the clock's process time.
        """
        self.lock = lock
        self.is_released = False
        self._clock = clock
        self._limits = limits
        self._now_s = now_s or clock.monotonic_s
        self._until_s = -inf
        self._on_lost: Callable[[StoreError], None] | None = None
        """The callback for a lost lease; None before ``start`` and after ``revoke``."""
        self._supervisor = supervisor
        self._supervisor.on_fatal.add(self._lose)

    @property
    def is_valid(self) -> bool:
        """Whether this process may act now."""
        return self._now_s() < self._until_s

    def check(self) -> None:
        """Raise ``Draining`` unless this process may act now."""
        if not self.is_valid:
            raise Draining("this process doesn't serve, because its lease on the database has run out")

    async def start(self, on_lost: Callable[[StoreError], None]) -> None:
        """Renew now, which may raise ``StoreError``, and then at intervals.

        ``on_lost`` is called once if a renewal fails.
        """
        self._on_lost = on_lost
        await self._renew()
        self._supervisor.vital("lease", self._keep)

    def revoke(self) -> None:
        """Invalidate the lease for good. The lock stays taken."""
        self._until_s = -inf
        self._on_lost = None
        self._supervisor.halt()

    async def release(self) -> None:
        """Invalidate the lease, and let a standby take over."""
        self.is_released = True
        self.revoke()
        await self._supervisor.stop()
        await self.lock.release()

    async def _keep(self) -> None:
        """Renew the lease at intervals, until it is revoked or a renewal fails."""
        try:
            while self._on_lost is not None:
                await self._clock.sleep_s(self._limits.lease_renewal_s)
                await self._renew()
        except StoreError as error:
            self._lose(error)

    async def _renew(self) -> None:
        """Renew the database's lock, and extend the lease from the time at which the renewal was sent."""
        sent_s = self._now_s()
        # A timer, because a server that hangs doesn't confirm a cancellation either.
        timer = self._clock.call_later_s(self._limits.lease_patience_s, self._give_up)
        try:
            await self.lock.renew()
        finally:
            timer.cancel()
        if self._on_lost is None:  # revoked during the renewal
            return
        if self._supervisor.tasks and not self.is_valid:  # the first renewal has no task, and no lease before it
            _log.warning("this process did not serve for a while: it was stalled, or its database confirmed no commit")
        self._until_s = sent_s + self._limits.lease_s

    def _give_up(self) -> None:
        waited = f"no commit was confirmed for {self._limits.lease_patience_s:g} s"
        self._lose(StoreFailed(self.lock.name, f"{waited}; check the server and its synchronous standby"))

    def _lose(self, error: StoreError) -> None:
        """Revoke the lease and report its loss, unless the lease has been revoked before."""
        if (on_lost := self._on_lost) is not None:
            self.revoke()
            on_lost(error)


class LeasedPeers:
    """The ``Peers`` port, which sends nothing without the lease."""

    def __init__(self, peers: Peers, lease: Lease) -> None:
        self._peers = peers
        self._lease = lease

    async def ask(self, node_id: str, url: str, request: Request, timeout_ms: int) -> Response:
        """Send a request to a peer, and return the response. Also raises ``Draining``, without the lease."""
        self._lease.check()
        return await self._peers.ask(node_id, url, request, timeout_ms)

    async def close(self) -> None:
        """Close the connections to all peers."""
        await self._peers.close()


class LeasedBus:
    """The ``Bus`` port, which publishes nothing without the lease."""

    def __init__(self, bus: Bus, lease: Lease) -> None:
        self._bus = bus
        self._lease = lease

    async def start(self, listener: BusListener, subscriptions: Sequence[str]) -> None:
        """Start the wrapped bus, with or without the lease."""
        await self._bus.start(listener, subscriptions)

    async def set_subscriptions(self, subscriptions: Sequence[str]) -> None:
        """Replace the topic filters of the wrapped bus, with or without the lease."""
        await self._bus.set_subscriptions(subscriptions)

    async def publish(self, *messages: Message) -> None:
        """Publish messages on the wrapped bus. Raises ``BusError`` if the lease has run out."""
        if not self._lease.is_valid:
            raise BusError("the lease has run out")
        await self._bus.publish(*messages)

    async def stop(self) -> None:
        """Stop the wrapped bus."""
        await self._bus.stop()
