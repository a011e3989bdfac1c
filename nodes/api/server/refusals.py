"""Counts and logs the requests that the HTTP server refuses before the application sees them."""

import asyncio
import logging
from collections import Counter
from collections.abc import Callable
from http import HTTPStatus

_LOG_INTERVAL_S = 5.0
_OVERLOAD = (HTTPStatus.TOO_MANY_REQUESTS, HTTPStatus.SERVICE_UNAVAILABLE)

_log = logging.getLogger("nodes.requests")


class Refusals:
    """The record of a server's refusals. The log gets sums, because a line would cost more than the refusal."""

    def __init__(self, count_response: Callable[[str, int, float], None]) -> None:
        self._count_response = count_response
        self._unlogged: Counter[int] = Counter()

    def add(self, operation: str, status: int, waited_s: float) -> None:
        """Record a refusal that was sent."""
        self._count_response(operation, status, waited_s)
        if not self._unlogged:
            asyncio.get_running_loop().call_later(_LOG_INTERVAL_S, self.log)
        self._unlogged[status] += 1

    def log(self) -> None:
        """Write a line for each status that was sent since the last lines."""
        for status, count in self._unlogged.items():
            level = logging.WARNING if status in _OVERLOAD else logging.INFO
            members = {"status": status, "count": count}
            _log.log(level, "requests refused with status %d before they were read: %d", status, count, extra=members)
        self._unlogged.clear()
