"""The interface of a strategy: one request that reserves, and the point's row that the request reads and commits."""

import sys
from collections.abc import Awaitable, Callable, Coroutine
from dataclasses import dataclass
from inspect import CORO_CREATED, getcoroutinestate
from random import Random
from types import TracebackType
from typing import Any, Protocol

from nodes.domain.reservation import Reservation


@dataclass(frozen=True, slots=True, eq=False)
class Row:
    """A point as it was on disk when an attempt read the point."""

    point_id: str
    version: int
    """A number that every change of the point raises."""
    reservations: tuple[Reservation, ...]
    """The reservations in force, sorted by time."""


class Transaction(Protocol):
    """The node's side of an attempt."""

    is_answered: bool
    """Whether the attempt has committed or refused."""

    async def read(self) -> Row:
        """Read the point's row from the disk."""

    async def commit(self, row: Row, *, if_unchanged: bool) -> bool:
        """Decide on the row's reservations, and wait for the disk. Returns False if the version check fails."""

    def refuse(self, place: TracebackType) -> None:
        """Respond with 429. ``place`` is the strategy's line, for a message about a mistake."""


class Attempt:
    """One request to reserve a point, as a strategy gets it. The strategy must end with one commit or one refusal.

    ::

        async def locked(attempt: recarga.Attempt) -> None:
            async with attempt.shared.setdefault(attempt.point_id, asyncio.Lock()):
                row = await attempt.read()
                await attempt.commit(row)
    """

    def __init__(
        self, point_id: str, window: tuple[int, int], shared: dict[Any, Any], rng: Random, transaction: Transaction
    ) -> None:
        self.point_id = point_id
        """The point that the driver asks for."""
        self.start_ms = window[0]
        """The start of the window that the driver asks for, in milliseconds since the Unix epoch."""
        self.end_ms = window[1]
        """The end of the window that the driver asks for."""
        self.shared = shared
        """A dictionary for all attempts of one node. A crash empties the dictionary."""
        self.rng = rng
        """A ``random.Random`` that follows the run's seed."""
        self._transaction = transaction
        self._outdated: Row | None = None
        self._calls: list[tuple[Coroutine[Any, Any, Any], TracebackType]] = []

    def read(self) -> Coroutine[Any, Any, Row]:
        """Return the point's row as it is on disk now, with its ``version`` and ``reservations``. Await the call.

        A read takes a query's time.
        """
        return self._noted(self._transaction.read())

    def commit(self, row: Row, *, if_unchanged: bool = False) -> Coroutine[Any, Any, bool]:
        """Decide the request on the reservations of ``row``, and return True when the result is on disk. Await the call.

        The driver gets the response, which may be a refusal by the node's rules. Reservations that other attempts have
        made since the read are overlooked. With ``if_unchanged``, the call returns False and has no effect if the
        point has changed since the read. After the request's deadline, the call returns True and has no effect.
        """
        if not isinstance(row, Row):
            raise TypeError(f"commit needs the result of 'await attempt.read()', but got a {type(row).__name__}")
        if row.point_id != self.point_id:
            raise ValueError(f"commit needs a row of {self.point_id}, but got a row of {row.point_id}")
        return self._noted(self._commit(row, if_unchanged=if_unchanged))

    def refuse(self) -> None:
        """Respond with 429, as ``SKIP LOCKED`` does."""
        self._check_unanswered()
        self._transaction.refuse(_place_of_call(depth=1))

    async def _commit(self, row: Row, *, if_unchanged: bool) -> bool:
        self._check_unanswered()
        if if_unchanged and row is self._outdated:
            raise RuntimeError("this row is outdated, so the retry would never end; read the row again before each try")
        is_committed = await self._transaction.commit(row, if_unchanged=if_unchanged)
        if not is_committed:
            self._outdated = row
        return is_committed

    def _check_unanswered(self) -> None:
        if self._transaction.is_answered:
            raise RuntimeError("the request has its answer already; a strategy commits or refuses only once")

    def _noted[T](self, call: Coroutine[Any, Any, T]) -> Coroutine[Any, Any, T]:
        """Remember the line of the strategy that makes a call, in case the call is never awaited."""
        self._calls.append((call, _place_of_call(depth=2)))
        return call


Strategy = Callable[[Attempt], Awaitable[None]]


def _place_of_call(depth: int) -> TracebackType:
    """Return a traceback of the line that is ``depth`` calls above the caller."""
    frame = sys._getframe(depth + 1)  # noqa: SLF001 - documented, and much faster than ``inspect.stack``
    return TracebackType(None, frame, frame.f_lasti, frame.f_lineno)


def close_calls(attempt: Attempt) -> Exception | None:
    """Close the calls that a strategy has made without ``await``, and return an error with the first call's line."""
    error = None
    for call, place in attempt._calls:  # noqa: SLF001 - no member of ``Attempt``, whose members are offered to users
        if getcoroutinestate(call) == CORO_CREATED:
            call.close()
            error = error or RuntimeError("this call has no effect without 'await'").with_traceback(place)
    attempt._calls.clear()  # noqa: SLF001
    return error
