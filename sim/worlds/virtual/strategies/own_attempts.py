"""Plays a user's strategy, and ends the run with the user's file and line if the strategy has a mistake."""

import asyncio
from collections import Counter
from contextlib import suppress
from random import Random
from types import TracebackType

from nodes.config import Limits
from nodes.errors import StoreError
from nodes.ports import Store
from nodes.store.journal import Journal
from sim.engine.loop import VirtualLoop
from sim.errors import OwnCodeError
from sim.own_code.attempt import Attempt, close_calls
from sim.own_code.loading import load
from sim.own_code.mistakes import blamed, mistake
from sim.own_code.tasks import OwnTasks, Running
from sim.worlds.virtual.strategies.attempts import Attempts, PointTransaction

_IDLE_S_MAX = 10
"""Seconds that an attempt may wait after its request's deadline, while no read or commit explains the wait."""
_LONE_REFUSALS_MAX = 10
_LONE_REFUSALS_S_MAX = 60
"""Number and time span of a point's refusals without a rival, from which a lock in ``shared`` counts as never released."""


class OwnAttempts(Attempts):
    """The attempts of one node's process under the strategy at ``address``."""

    def __init__(
        self, store: Store, journal: Journal, limits: Limits, *, address: str, rng: Random, loop: VirtualLoop
    ) -> None:
        self._function = load(address, "strategy")
        super().__init__(store, journal, limits, strategy=self._function, rng=rng)
        self._address = address
        self._loop = loop
        self._tasks = OwnTasks(address, loop)
        self._commits: Counter[str] = Counter()
        """Number of attempts that have ended with a commit, by point."""
        self._lone_refusals_s: dict[str, list[float]] = {}
        """Times of the refusals since each point's last commit at which no other attempt was running."""
        self._running = 0

    async def _play(self, attempt: Attempt, transaction: PointTransaction) -> None:
        running = self._function(attempt)
        watch = self._loop.create_task(self._watch(running, attempt.point_id, transaction.deadline_s))
        self._running += 1
        try:
            with blamed(self._address), suppress(StoreError, asyncio.CancelledError):
                await self._tasks.step_through(running)
            self._check_ending(attempt, transaction)
        except OwnCodeError as error:
            self._tasks.end_run(error)
        finally:
            self._running -= 1
            watch.cancel()
            close_calls(attempt)

    def _check_ending(self, attempt: Attempt, transaction: PointTransaction) -> None:
        """Raise ``OwnCodeError`` if a strategy has ended without a response, unless the store has failed."""
        if (forgotten := close_calls(attempt)) is not None:
            raise mistake(self._address, forgotten)
        if transaction.store_error is not None:
            transaction.fail(transaction.store_error)
        elif not transaction.is_answered:
            text = "the strategy ended without an answer; every path needs a successful commit, or attempt.refuse()"
            raise mistake(self._address, text, self._function)
        elif transaction.refusal_place is None:
            self._commits[attempt.point_id] += 1
            self._lone_refusals_s.pop(attempt.point_id, None)
        elif self._running == 1 and attempt.shared:
            self._check_lone_refusal(attempt.point_id, transaction.refusal_place)

    def _check_lone_refusal(self, point_id: str, place: TracebackType) -> None:
        """Raise ``OwnCodeError`` if a point's requests keep being refused although no attempt could hold a lock."""
        times_s = self._lone_refusals_s.setdefault(point_id, [])
        times_s.append(self._loop.time())
        if len(times_s) >= _LONE_REFUSALS_MAX and times_s[-1] - times_s[0] >= _LONE_REFUSALS_S_MAX:
            text = (
                f"every request for {point_id} has been refused for {_LONE_REFUSALS_S_MAX} s while no other attempt was "
                "running; a lock is never released"
            )
            raise mistake(self._address, RuntimeError(text).with_traceback(place))

    async def _watch(self, running: Running, point_id: str, deadline_s: float) -> None:
        """End the run if an attempt still waits long after its deadline.

        Faults cause no alarm: a second doesn't count while any attempt waits for the disk, and a suspended process
        doesn't count seconds. The count starts again while the queue for the point moves.
        """
        await asyncio.sleep(deadline_s - self._loop.time())
        idle_s = 0
        while idle_s < _IDLE_S_MAX:
            commits = self._commits[point_id]
            await asyncio.sleep(1)
            if self._commits[point_id] > commits:
                idle_s = 0
            elif not self.store_calls:
                idle_s += 1
        text = (
            f"the strategy still waits here {_IDLE_S_MAX} s after its request's deadline; "
            "a lock is never released, or a retry never ends"
        )
        self._tasks.end_run(mistake(self._address, text, running))
