"""A queue of objects due at a single module of a party, with the task that sends the objects.

After a failure the pause doubles from 2 up to 30 seconds, and other objects go first. Objects that fail again share
that pause, down to 2 seconds each.
"""

import asyncio
import logging
from collections import OrderedDict
from collections.abc import Awaitable, Callable, Iterable
from typing import NamedTuple

from nodes.errors import StoreError, StoreUnreadable
from nodes.features.ocpi.client import Reply
from nodes.ports import Clock, Timer
from nodes.util.backoff import backoff
from nodes.util.supervisor import Supervisor

_RETRY_S = (2.0, 30.0)
"""The first and the longest pause after a failure."""
_REFUSED_S = 600
"""After this time, objects that the party has refused are sent again."""
DONE = Reply(None)

_log = logging.getLogger(__name__)


class Failure(NamedTuple):
    """Why sending an object fails, since when, and after how many attempts."""

    problem: str
    since_ms: int
    attempts: int


class RetryQueue:
    """A send queue with retries, for one module of one receiver.

    The queue holds keys, not messages. Each attempt sends the object's present state, so repeated changes during an
    outage don't make the queue grow.
    """

    def __init__(
        self, name: str, clock: Clock, send: Callable[[str], Awaitable[Reply]], supervisor: Supervisor
    ) -> None:
        self.failing: dict[str, Failure] = {}
        """Objects whose last attempt failed, by key. The object that has been failing longest comes first."""
        self.refused: dict[str, str] = {}
        """The party's reason for each refused object, by key."""
        self._name = name
        self._clock = clock
        self._send = send
        self._supervisor = supervisor
        self._fresh: OrderedDict[str, None] = OrderedDict()
        self._backlog: OrderedDict[str, None] = OrderedDict()
        """Keys of low priority, which are sent only while ``_fresh`` is empty."""
        self._wake = asyncio.Event()
        self._failures = 0
        self._timer: Timer | None = None

    @property
    def problem(self) -> str | None:
        """The error of the object that has been failing longest."""
        return next((failure.problem for failure in self.failing.values()), None)

    @property
    def is_idle(self) -> bool:
        """Whether no further object waits to be sent."""
        return not (self._fresh or self._backlog)

    def add(self, key: str) -> None:
        """Queue an object that has just changed, ahead of the backlog."""
        self._backlog.pop(key, None)
        self._fresh[key] = None
        self._wake.set()

    def catch_up(self, keys: Iterable[str]) -> None:
        """Queue objects in the backlog, which is sent when no fresh change is waiting."""
        self._backlog.update(dict.fromkeys(keys))
        self._wake.set()

    async def run(self) -> None:
        """Send queued objects until the task is cancelled. Raises ``StoreError``."""
        while True:
            if not self._fresh and not self._backlog:
                self._wake.clear()
                await self._wake.wait()
                continue
            key, _ = (self._fresh or self._backlog).popitem(last=False)
            self._backlog.pop(key, None)
            is_repetition = key in self.failing
            pause_s = self._note(key, await self._attempt(key))
            if pause_s and is_repetition:
                # The failed objects share the pause, or each that fails for ever would delay the others by all of it.
                await self._pause_until_news(max(_RETRY_S[0], pause_s / len(self.failing)))
            else:
                await self._clock.sleep_s(pause_s)

    async def _pause_until_news(self, pause_s: float) -> None:
        """Pause after an object has failed again.

        The fault may be in that object, so a fresh change of an object that isn't failing ends the pause early.
        """
        is_over = asyncio.Event()

        def end() -> None:
            is_over.set()
            self._wake.set()

        timer = self._clock.call_later_s(pause_s, end)
        while not is_over.is_set() and self._fresh.keys() <= self.failing.keys():
            self._wake.clear()
            await self._wake.wait()
        timer.cancel()

    async def _attempt(self, key: str) -> Reply:
        try:
            return await self._send(key)
        except StoreUnreadable as error:
            return Reply(str(error))
        except StoreError:
            raise
        except Exception as error:  # noqa: BLE001 - one object must not end all others
            self._supervisor.report("ocpi_queue", error)
            _log.error("%s: %s could not be made", self._name, key)
            return Reply("an error of the node; its log has the details")

    def _note(self, key: str, reply: Reply) -> float:
        """Note the outcome of an attempt, and return the pause before the next."""
        if reply.problem is not None and not reply.is_refusal:
            return self._note_failure(key, reply.problem)
        self._failures = 0
        self.failing.pop(key, None)
        if reply.problem is None:
            self.refused.pop(key, None)
        else:
            self.refused[key] = reply.problem
            self._timer = self._timer or self._clock.call_later_s(_REFUSED_S, self._retry_refused)
        return 0

    def _note_failure(self, key: str, problem: str) -> float:
        self.retry_later(key, problem)
        self._failures += 1
        return backoff(*_RETRY_S, self._failures - 1)

    def retry_later(self, key: str, problem: str) -> None:
        """Record an object's failure, and queue the object again behind the others."""
        if self.problem is None:
            _log.warning("%s: %s; this is tried again", self._name, problem)
        former = self.failing.get(key) or Failure(problem, self._clock.now_ms(), 0)
        self.failing[key] = Failure(problem, former.since_ms, former.attempts + 1)
        self._backlog[key] = None  # the others go first: the fault may be in this one
        self._wake.set()

    def _retry_refused(self) -> None:
        self._timer = None
        self.catch_up(self.refused)
