"""The response to a request, as created by actors, stored by the journal and sent by the API."""

from typing import Any, NamedTuple

import orjson

from nodes.domain.frozen import statically_frozen

PointVersion = tuple[int, int]
"""A point's version ``(epoch, seq)``, called ``witness`` in JSON: the state that a response has read or created. Ordered like tuples."""
JournalPosition = tuple[int, int]
"""A node's epoch and the number of events in its journal: ``(epoch, ver)``."""


class Timing(NamedTuple):
    """The parts of a request's duration, in seconds.

    For a trip, measured at the coordinator (``nodes.features.trips.timing``).
    """

    queue_s: float
    """Time at the point's owner before the actor began: reads from the store, and waiting in the mailbox."""
    decide_s: float
    write_s: float
    """Time until the batch with the request's events was on disk."""
    forward_s: float = 0.0
    """Time between the asked node and the owner: both ways, and any delay at the owner outside the other parts.

    For a trip, also the time between the coordinator and the owners of the stops.
    """

    def forwarded(self, taken_s: float) -> Timing:
        """Return the timing of a forwarded request that took ``taken_s`` in total."""
        queue_s, decide_s, write_s, _ = self
        return Timing(queue_s, decide_s, write_s, max(0.0, taken_s - queue_s - decide_s - write_s))


@statically_frozen
class Response:
    """The response to a request, ready to be sent."""

    status: int
    body: bytes
    version: PointVersion | None = None
    location: str | None = None
    """API path of the created resource."""
    retry_after_s: int | None = None
    timing: Timing | None = None
    """The parts of the request's duration, if requested."""
    epoch: int | None = None
    """The epoch of the responding process; only in responses to other nodes."""
    ignored: str | None = None
    """The versions that an older owner has not checked, as the value of ``Recarga-Ignored-Parameters``."""

    def json(self) -> Any:
        """Return the parsed JSON body."""
        return orjson.loads(self.body)


@statically_frozen
class CachedResponse:
    """A response stored under an idempotency key."""

    key: str
    fingerprint: str
    """Digest of the request. Reusing the key with another digest is a client's error."""
    response: Response
    created_ms: int


@statically_frozen
class Redating:
    """A correction of the dates of the responses that were cached while the node doubted a leap of its clock.

    During a doubt, responses are dated without the leap. If the leap turns out right, they would all expire at once.
    """

    from_ms: int
    until_ms: int
    by_ms: int

    @property
    def id(self) -> int:
        """The key of the record in a batch."""
        return self.from_ms

    def corrected_ms(self, created_ms: int) -> int:
        """Return a response's true date."""
        return created_ms + self.by_ms if self.from_ms <= created_ms <= self.until_ms else created_ms
