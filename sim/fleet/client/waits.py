"""Waits of vehicles that end when the run closes."""

from collections.abc import Generator
from typing import Any

from simpy.events import Event


class Waits:
    """Gives each waiting vehicle its own event for the run's closing.

    A condition searches its events' callbacks when it ends, so one event for the whole fleet would cost quadratic time.
    """

    def __init__(self, closing: Event) -> None:
        self._environment = closing.env
        self._waiting: dict[Event, None] = {}
        closing.callbacks.append(self._end_all)

    def for_any(self, *events: Event) -> Generator[Event, Any]:
        """Wait for one of the events, at most until the run closes. A run that has closed before ends no wait."""
        closing = self._environment.event()
        self._waiting[closing] = None
        yield self._environment.any_of((*events, closing))
        del self._waiting[closing]

    def _end_all(self, _closing: Event) -> None:
        for closing in self._waiting:
            closing.succeed()
