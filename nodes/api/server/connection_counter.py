"""Counts a server's connections, to hold them within the limits of one address and of all."""

from collections import Counter
from typing import Any

from nodes.api.server.forwarded import is_trusted
from nodes.auth.rate_limits import address_name
from nodes.config import Limits

_STATIONS = "stations"
"""The name under which accepted stations are counted, instead of by address."""
_SPARE = "spare"
"""The name under which connections over the limits are counted while they may be probes."""
_SPARE_MAX = 256
"""The number of spare places. A crowd takes 64 in each turn of the event loop, and is refused three turns later."""


class ConnectionCounter:
    """Counts the connections of a server by source address, from the moment of acceptance."""

    def __init__(self, limits: Limits) -> None:
        self._limits = limits
        self._by_address: Counter[str] = Counter()
        self._all = 0

    def add(self, peer: tuple[Any, ...] | None) -> tuple[str, bool]:
        """Count a connection. Returns the name of the counter used, and whether the connection is within the limits."""
        address = address_name(peer[0]) if peer else "unknown"
        self._by_address[address] += 1
        self._all += 1
        limits = self._limits
        fits = self._by_address[address] <= limits.connections_per_address_max
        if not fits and peer:  # a proxy's connections are counted again for the callers of their requests
            fits = is_trusted(peer[0], limits.trusted_proxies)
        return address, fits and self._all - self._by_address[_SPARE] <= limits.connections_max

    def move_to_spare(self, address: str) -> tuple[str, bool]:
        """Give a connection over the limits a spare place. Returns the name of its counter, and whether a place was free."""
        if self._by_address[_SPARE] >= _SPARE_MAX:
            return address, False
        self._rename(address, _SPARE)
        return _SPARE, True

    def remove(self, address: str) -> None:
        """Remove a connection."""
        self._all -= 1
        self._by_address[address] -= 1
        if not self._by_address[address]:
            del self._by_address[address]

    def _rename(self, old: str, new: str) -> None:
        self.remove(old)
        self._all += 1
        self._by_address[new] += 1


class WebSocketCount:
    """Counts a WebSocket for the source address, except while an accepted station uses the WebSocket.

    A node has few enough accepted stations.
    """

    def __init__(self, counter: ConnectionCounter, address: str) -> None:
        self._counter = counter
        self._address = address
        self._name: str | None = address

    def exempt(self, is_exempt: bool) -> None:
        """Say whether an accepted station uses the WebSocket."""
        name = _STATIONS if is_exempt else self._address
        if self._name is not None and self._name != name:
            self._counter._rename(self._name, name)  # noqa: SLF001 - this module's own
            self._name = name

    def leave(self) -> None:
        """Remove the WebSocket from the count."""
        if self._name is not None:
            self._counter.remove(self._name)
            self._name = None
