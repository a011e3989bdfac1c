"""The messages of a point's mailbox that have a reply: a request, and the erasure of a driver."""

import asyncio
from dataclasses import dataclass

from nodes.domain.history.erasure import Person
from nodes.domain.point import Point
from nodes.domain.reservation import Reservation
from nodes.domain.session import Session
from nodes.errors import DeadlineExceeded
from nodes.requests.request import Request
from nodes.responses.response import CachedResponse, Response, Timing


@dataclass(slots=True)
class Envelope:
    """A request in a point's mailbox, with the future of its response and the data read from the store beforehand."""

    request: Request
    reply: asyncio.Future[Response]
    deadline_s: float
    """The request's deadline, on the process's monotonic clock."""
    stored: CachedResponse | None = None
    """The response that the store holds under the idempotency key."""
    evicted: int = 0
    """The number of responses that the idempotency cache had evicted when the store was read.

    If the key's response has been evicted since then, ``stored`` may be outdated.
    """
    ended: Reservation | Session | None = None
    """The reservation or session that the request is about, if it had ended before the request arrived."""
    read_ended: bool = False
    """Whether ``ended`` was read from the store, because the subject was not in force."""
    assumed: Point | None = None
    """A point state to decide on in place of the actual state.

    Set only by the laboratory's strategies, which decide on a row that they have read.
    """
    started: bool = False
    """Whether the actor has begun to execute the request. If the reply is done earlier, the command has no effect."""
    taken_s: float = 0.0
    """Stopwatch time at which the actor began, if the request is timed."""
    decided_s: float = 0.0
    """Stopwatch time of the decision, if the request is timed."""
    is_in_mailbox: bool = False
    may_be_repeated: bool = False
    """Whether an earlier request with the same idempotency key may have taken effect."""

    def timing(self, asked_s: float, answered_s: float) -> Timing:
        """Divide the time between request and answer into waiting, deciding and writing."""
        taken_s = max(asked_s, self.taken_s)
        decided_s = max(taken_s, self.decided_s)
        return Timing(taken_s - asked_s, decided_s - taken_s, answered_s - decided_s)

    def expire(self, why_not_executed: str = "the request was not executed") -> None:
        """End the wait with ``DeadlineExceeded``, which says whether the command may have an effect."""
        if not self.reply.done():
            is_unknown = self.started or self.may_be_repeated
            text = "the outcome is unknown; retry with the same key" if is_unknown else why_not_executed
            self.reply.set_exception(DeadlineExceeded(text, started=is_unknown))


@dataclass(frozen=True, slots=True)
class Pseudonymise:
    """Tells a point to replace an erased driver's name and cards in the ended sessions that the point has in memory."""

    person: Person
    reply: asyncio.Future[None]


class RetryLookup(Exception):
    """Signals that the store must be read again for a request, because the point has changed since the last read."""
