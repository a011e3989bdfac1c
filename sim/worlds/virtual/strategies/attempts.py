"""Plays a strategy in a simulated node: each request that reserves becomes an ``Attempt`` in a task of its own.

A retry counts as endless if an attempt commits an outdated row again with ``if_unchanged``, reads an unchanged row 100
times, or waits 10,000 times while no time passes.

A lock counts as never released if an attempt still waits 10 s after its request's deadline. The time in which the node
is paused, an attempt waits for the disk, or the point's queue moves doesn't count. The same mistake is assumed if a
point's requests are refused at least 10 times over 60 s without a commit, while no other attempt runs and ``shared``
isn't empty.
"""

import asyncio
from collections import defaultdict
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from random import Random
from types import TracebackType
from typing import Any

from nodes.actors.envelopes import Envelope
from nodes.actors.point_actor import PointActor
from nodes.config import Limits
from nodes.domain.commands import PrepareStop, Reserve, ReserveAny, ReserveNow, Tick
from nodes.domain.ids import reservation_id
from nodes.domain.waiting.entry import asked_window
from nodes.errors import PointBusy, StoreError
from nodes.ports import Store
from nodes.store.journal import Journal
from nodes.store.queries import in_force
from sim.own_code.attempt import Attempt, Row, Strategy
from sim.worlds.virtual.strategies.overlapping import Overlapping

_SAME_READS_MAX = 100
"""Number of reads of a current and unchanged row from which an attempt's retries count as endless."""


class Attempts:
    """The attempts of one node's process. Implements ``nodes.actors.strategies.Transactions``."""

    def __init__(self, store: Store, journal: Journal, limits: Limits, *, strategy: Strategy, rng: Random) -> None:
        del limits
        self.store = store
        self.journal = journal
        self.store_calls = 0
        """Number of reads and commits that are waiting for the disk."""
        self.made: defaultdict[str, set[str]] = defaultdict(set)
        """Ids of the reservations that attempts have made, by point. Ended reservations are dropped at each commit."""
        self._strategy = strategy
        self._rng = rng
        self._shared: dict[Any, Any] = {}

    async def take(self, actor: PointActor, envelope: Envelope) -> None:
        """Start the attempt that completes the envelope's reply.

        The attempt outlives a caller that gives up. Otherwise its lock would be released during its commit.
        """
        transaction = PointTransaction(self, actor, envelope)
        attempt = Attempt(actor.point.id, _window(actor, envelope), self._shared, self._rng, transaction)
        asyncio.get_running_loop().create_task(self._play(attempt, transaction))

    async def _play(self, attempt: Attempt, transaction: PointTransaction) -> None:
        try:
            await self._strategy(attempt)
        except StoreError as error:
            transaction.fail(error)


class PointTransaction:
    """The reads and the commit of one attempt. Implements ``sim.own_code.attempt.Transaction``."""

    def __init__(self, attempts: Attempts, actor: PointActor, envelope: Envelope) -> None:
        self.is_answered = False
        self.refusal_place: TracebackType | None = None
        """The place at which the strategy has refused the request, if it has."""
        self.deadline_s = envelope.deadline_s
        self.store_error: StoreError | None = None
        """The last error of the store that the strategy has met."""
        self._attempts = attempts
        self._actor = actor
        self._envelope = envelope
        self._version = -1
        self._same_reads = 0

    async def read(self) -> Row:
        """Read the point's row from the disk. Raises ``StoreError``."""
        point = self._actor.point
        with self._store_call():
            version, reservations = await self._attempts.store.read(in_force, point.id)
        is_same = version == self._version == point.seq
        self._same_reads = self._same_reads + 1 if is_same else 0
        self._version = version
        if self._same_reads >= _SAME_READS_MAX:
            raise RuntimeError(f"the strategy has read the same row {_SAME_READS_MAX} times; its retry never ends")
        return Row(point.id, version, tuple(reservations))

    async def commit(self, row: Row, *, if_unchanged: bool) -> bool:
        """Decide on the row's reservations, and wait for the disk. Raises ``StoreError``.

        Returns False if the version check fails. As in a database, that check waits for the commit in progress.
        """
        journal = self._attempts.journal
        reply = self._envelope.reply
        with self._store_call():
            if journal.failure is not None:
                raise journal.failure
            if if_unchanged and row.version < self._actor.point.seq and not reply.done():
                await journal.flushed()
                return False
            self.is_answered = True
            self._decide(row)
            if not reply.done():
                await journal.flushed()
        return True

    def refuse(self, place: TracebackType) -> None:
        """Respond with 429."""
        self.is_answered = True
        self.refusal_place = place
        self.fail(PointBusy(f"another transaction holds or has changed the row of {self._actor.point.id}"))

    def fail(self, error: Exception) -> None:
        """Respond with an error, unless the request has its response or has expired."""
        if not self._envelope.reply.done():
            self._envelope.reply.set_exception(error)

    def _decide(self, row: Row) -> None:
        """Execute the request on the live point, without the reservations of other attempts that the row lacks."""
        actor = self._actor
        point = actor.point
        made = self._attempts.made[point.id]
        try:
            # Timers and the waiting line act first: their changes are not this attempt's, and belong in the copy below.
            actor.handle(Tick())
            made.intersection_update(point.reservations)
            overlooked = made.difference(reservation.id for reservation in row.reservations)
            if overlooked:
                seen = {key: held for key, held in point.reservations.items() if key not in overlooked}
                point.calendar = Overlapping(point.reservations, point.overdue)
                self._envelope.assumed = replace(point, reservations=seen, calendar=Overlapping(seen, point.overdue))
            own_id = reservation_id(point.id, point.id_epoch, point.seq + 1)
            actor.handle(self._envelope)
        except Exception as error:  # noqa: BLE001 - an error of the node's code is no mistake of the strategy
            asyncio.get_running_loop().call_exception_handler({"message": "a commit failed", "exception": error})
        else:
            if own_id in point.reservations:
                made.add(own_id)

    @contextmanager
    def _store_call(self) -> Iterator[None]:
        self._attempts.store_calls += 1
        try:
            yield
        except StoreError as error:
            self.store_error = error
            raise
        finally:
            self._attempts.store_calls -= 1


def _window(actor: PointActor, envelope: Envelope) -> tuple[int, int]:
    """Return the start and the end of the window that a request asks for."""
    command = envelope.request.action
    if isinstance(command, (Reserve, PrepareStop)):
        return command.start_ms, command.end_ms
    now_ms = actor._context.clock.now_ms()  # noqa: SLF001 - real strategies need no clock, so ``Transactions`` get none
    if isinstance(command, ReserveNow):
        return now_ms, now_ms + command.duration_s * 1000
    assert isinstance(command, ReserveAny)
    return asked_window(command.start_ms, command.end_ms, command.duration_s, now_ms)
