"""Concurrency control without the mailbox, for comparison: a row lock, and optimistic versions.

Both strategies work like a node that keeps no points in memory: read the point's rows, decide, write, commit. Only
commands that reserve a window use a strategy. The mailbox serialises all other commands.
"""

from collections.abc import Callable
from typing import Protocol

from nodes.actors.envelopes import Envelope
from nodes.actors.point_actor import PointActor
from nodes.config import Limits, Strategy
from nodes.domain.commands import PrepareStop, Reserve, ReserveAny, ReserveNow
from nodes.errors import PointBusy
from nodes.ports import Store
from nodes.store.journal import Journal
from nodes.store.queries import in_force

RESERVING = (Reserve, ReserveAny, ReserveNow, PrepareStop)
"""The commands that reserve a window."""


class Transactions(Protocol):
    """Executes commands that reserve a window."""

    async def take(self, actor: PointActor, envelope: Envelope) -> None:
        """Execute the request, which completes the envelope's reply. Raises ``PointBusy`` or ``StoreError``."""


MakeTransactions = Callable[[Store, Journal, Limits], Transactions]


class RowLock:
    """Pessimistic locking, like ``SELECT … FOR UPDATE SKIP LOCKED``: a request for a locked row is refused at once.

    The lock is held from the read until the commit is on disk, as in a transaction.

    Implements ``Transactions``.
    """

    def __init__(self, store: Store, journal: Journal, limits: Limits) -> None:
        del limits
        self._store = store
        self._journal = journal

    async def take(self, actor: PointActor, envelope: Envelope) -> None:
        """Execute a request under the point's row lock. Raises ``PointBusy`` if the lock is held."""
        lock = actor.lock
        assert lock is not None, "a node of this strategy gives every point a lock"
        if lock.is_held:
            raise PointBusy(f"another transaction holds the row of {actor.point.id}")
        lock.hold()
        try:
            await self._store.read(in_force, actor.point.id)
            actor.handle(envelope)
            await self._journal.flushed()
        finally:
            lock.release()


class Optimistic:
    """Optimistic locking, like ``UPDATE … WHERE version = …``: a request whose version is outdated reads again.

    A write during another request's commit waits for that commit, as in a database, and then has an outdated version.
    After ``optimistic_tries`` reads the request is refused.

    Implements ``Transactions``.
    """

    def __init__(self, store: Store, journal: Journal, limits: Limits) -> None:
        self._store = store
        self._journal = journal
        self._tries = limits.optimistic_tries

    async def take(self, actor: PointActor, envelope: Envelope) -> None:
        """Read the point's version, and execute the request if the version is current.

        Raises ``PointBusy`` if the version is outdated in every try.
        """
        for _ in range(self._tries):
            version, _ = await self._store.read(in_force, actor.point.id)
            if version == actor.point.seq or envelope.reply.done():
                actor.handle(envelope)
                return
            await self._journal.flushed()
        raise PointBusy(f"{actor.point.id} has changed {self._tries} times while this request read it")


TRANSACTIONS: dict[Strategy, MakeTransactions] = {Strategy.ROW_LOCK: RowLock, Strategy.OPTIMISTIC: Optimistic}
"""The implementation of each strategy; the mailbox needs none."""
