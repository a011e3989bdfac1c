"""Named timers on a clock. Setting a timer replaces the previous timer of the same name."""

from collections.abc import Callable, Hashable

from nodes.ports import Clock, Timer


class Timers:
    """All timers of a station, kept together so that a loss of power can cancel them."""

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._timers: dict[Hashable, Timer] = {}

    def at_ms(self, name: Hashable, when_ms: int, callback: Callable[[], None]) -> None:
        """Call back when civil time reaches ``when_ms``. The clock may call earlier; then the timer is set again."""

        def check() -> None:
            if self._clock.now_ms() < when_ms:
                self._timers[name] = self._clock.call_at_ms(when_ms, check)
            else:
                self._timers.pop(name, None)
                callback()

        self.cancel(name)
        self._timers[name] = self._clock.call_at_ms(when_ms, check)

    def after_s(self, name: Hashable, delay_s: float, callback: Callable[[], None]) -> None:
        """Call back after ``delay_s`` of process time."""

        def fire() -> None:
            self._timers.pop(name, None)
            callback()

        self.cancel(name)
        self._timers[name] = self._clock.call_later_s(delay_s, fire)

    def cancel(self, name: Hashable) -> None:
        """Cancel the named timer, if there is one."""
        if (timer := self._timers.pop(name, None)) is not None:
            timer.cancel()

    def cancel_all(self) -> None:
        """Cancel all timers."""
        for timer in self._timers.values():
            timer.cancel()
        self._timers.clear()
