"""The row lock of a point, which exists only for comparison with the mailbox."""

from collections.abc import Callable

from nodes.actors.mailbox import Backpressure


class PointLock:
    """A point's row lock, for ``strategies.RowLock``. The point's mailbox is paused while the lock is held.

    Implements ``Backpressure``.
    """

    def __init__(self, backpressure: Backpressure, call_soon: Callable[[Callable[[], None]], object]) -> None:
        self.is_held = False
        self._backpressure = backpressure
        self._call_soon = call_soon
        self._waiting: list[Callable[[], None]] = []

    @property
    def has_room(self) -> bool:
        """Whether the lock is free and the wrapped resource has room."""
        return not self.is_held and self._backpressure.has_room

    def when_room(self, callback: Callable[[], None]) -> None:
        """Call back once when the lock is released or, if the lock is free, when the wrapped resource has room."""
        if self.is_held:
            self._waiting.append(callback)
        else:
            self._backpressure.when_room(callback)

    def hold(self) -> None:
        """Take the lock. It must be free."""
        assert not self.is_held
        self.is_held = True

    def release(self) -> None:
        """Release the lock and resume the mailbox."""
        self.is_held = False
        waiting = self._waiting
        self._waiting = []
        for callback in waiting:
            self._call_soon(callback)
