"""Fault injection for mailboxes. Simulation only."""

from collections.abc import Callable

from nodes.actors.mailbox import Backpressure
from nodes.ports import Buggify


class InjectedBackpressure:
    """Fault injection: reports that there is no room for one turn of the event loop. Simulation only.

    Implements ``Backpressure``.
    """

    def __init__(
        self, backpressure: Backpressure, call_soon: Callable[[Callable[[], None]], object], buggify: Buggify
    ) -> None:
        self._backpressure = backpressure
        self._call_soon = call_soon
        self._buggify = buggify

    @property
    def has_room(self) -> bool:
        """Whether the wrapped resource has room and no fault is injected this time."""
        return self._backpressure.has_room and not self._buggify("journal.no_room")

    def when_room(self, callback: Callable[[], None]) -> None:
        """Call back in the next loop turn after an injected fault, or else when the wrapped resource has room."""
        if self._backpressure.has_room:
            self._call_soon(callback)
        else:
            self._backpressure.when_room(callback)
