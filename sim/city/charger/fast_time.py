"""Civil time that runs faster, so that a charge of hours takes minutes."""

import time


class FastTime:
    """A ``CivilTime`` that begins with the machine's time, and runs ``speed`` times as fast."""

    def __init__(self, speed: float) -> None:
        self._speed = speed
        self._start_ms = time.time_ns() / 1e6
        self._start_s = time.monotonic()

    def now_ms(self) -> int:
        """Return the accelerated civil time, in milliseconds since the Unix epoch."""
        return int(self._start_ms + (time.monotonic() - self._start_s) * 1000 * self._speed)

    def seconds_until(self, when_ms: int) -> float:
        """Return the real seconds until the accelerated time reaches ``when_ms``; 0 if that time has come."""
        return max(0.0, (when_ms - self.now_ms()) / 1000 / self._speed)
