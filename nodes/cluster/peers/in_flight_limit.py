"""A limit on the requests in flight to each peer, enforced by every adapter of ``Peers``."""

from contextlib import AbstractContextManager

from nodes.errors import NodeBusy


class InFlightLimit:
    """Counts the requests in flight to each peer, up to ``requests_max``."""

    def __init__(self, requests_max: int) -> None:
        self._requests_max = requests_max
        self._counts: dict[str, _Count] = {}

    def one_to(self, node_id: str) -> AbstractContextManager[None, None]:
        """Count a request to a peer for the duration of the context. Raises ``NodeBusy`` at the limit."""
        count = self._counts.get(node_id)
        if count is None:
            count = self._counts[node_id] = _Count(node_id, self._requests_max)
        return count


class _Count:
    """Counts the requests in flight to a single peer."""

    def __init__(self, node_id: str, requests_max: int) -> None:
        self._node_id = node_id
        self._requests_max = requests_max
        self._in_flight = 0

    def __enter__(self) -> None:
        if self._in_flight >= self._requests_max:
            raise NodeBusy(f"{self._in_flight} requests to {self._node_id} are in flight, the limit")
        self._in_flight += 1

    def __exit__(self, *_: object) -> None:
        self._in_flight -= 1
