"""The queues of one module of a party: one for each receiver on the party's platform."""

from collections.abc import Awaitable, Callable
from functools import partial

from nodes.features.ocpi.client import Reply
from nodes.features.ocpi.retry_queue import Failure, RetryQueue
from nodes.ports import Clock
from nodes.util.supervisor import Supervisor


class ReceiverQueues:
    """A ``RetryQueue`` with its own task for each receiver, so that a failing receiver delays no other.

    The queue of the receiver None has the work that belongs to no single receiver, or whose receiver isn't known yet.
    """

    def __init__(
        self, name: str, clock: Clock, supervisor: Supervisor, send: Callable[[str | None, str], Awaitable[Reply]]
    ) -> None:
        self._name = name
        self._clock = clock
        self._supervisor = supervisor
        self._send = send
        self._queues: dict[str | None, RetryQueue] = {}

    def of(self, receiver: str | None) -> RetryQueue:
        """Return a receiver's queue, which runs from its first use."""
        if receiver not in self._queues:
            self._queues[receiver] = RetryQueue(
                self._name, self._clock, partial(self._send, receiver), self._supervisor
            )
            self._supervisor.restarting("ocpi_queue", self._queues[receiver].run)
        return self._queues[receiver]

    @property
    def failures(self) -> list[Failure]:
        """The failures at all receivers, the oldest first."""
        failures = (failure for queue in self._queues.values() for failure in queue.failing.values())
        return sorted(failures, key=lambda failure: failure.since_ms)

    @property
    def refused(self) -> dict[str, str]:
        """A reason for each object that any receiver has refused, by key."""
        return {key: reason for queue in self._queues.values() for key, reason in queue.refused.items()}

    @property
    def is_idle(self) -> bool:
        """Whether no further object waits to be sent to any receiver."""
        return all(queue.is_idle for queue in self._queues.values())

    def repeat_refused(self) -> None:
        """Send each receiver the objects again that the receiver has refused."""
        for queue in self._queues.values():
            queue.catch_up(queue.refused)
