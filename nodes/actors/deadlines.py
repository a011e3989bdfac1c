"""Deadlines of all waiting requests on one timer: nearly all are answered in time, so a timer each would only be cancelled."""

from math import inf

from nodes.actors.mailbox import Envelope
from nodes.ports import Clock, Timer


class Deadlines:
    """Expires the envelopes that are still here at their deadline. There are at most ``requests_max``."""

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._waiting: dict[object, Envelope] = {}
        """By their reply."""
        self._timer: Timer | None = None
        self._timer_s = inf
        """When the timer fires: at the earliest deadline, or before it."""

    def add(self, envelope: Envelope) -> None:
        """Begin to watch a deadline."""
        self._waiting[envelope.reply] = envelope
        if envelope.deadline_s < self._timer_s:
            self._arm(envelope.deadline_s)

    def remove(self, envelope: Envelope) -> None:
        """Stop watching it. The timer stays, for the requests that follow."""
        del self._waiting[envelope.reply]

    def _arm(self, due_s: float) -> None:
        if self._timer is not None:
            self._timer.cancel()
        self._timer_s = due_s
        self._timer = self._clock.call_later_s(due_s - self._clock.monotonic_s(), self._expire)

    def _expire(self) -> None:
        now_s = max(self._timer_s, self._clock.monotonic_s())  # timers round their time
        self._timer, self._timer_s, next_s = None, inf, inf
        for envelope in self._waiting.values():
            if envelope.deadline_s <= now_s:
                envelope.expire()
            elif envelope.deadline_s < next_s:
                next_s = envelope.deadline_s
        if next_s < inf:
            self._arm(next_s)
