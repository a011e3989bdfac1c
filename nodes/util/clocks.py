"""Clocks: the live adapter of the ``Clock`` port, with civil time from the machine or from a laboratory."""

import asyncio
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Protocol

import orjson
from pydantic import BaseModel, ConfigDict, Field, ValidationError

from nodes.errors import ConfigError
from nodes.ports import Timer
from nodes.util.files import replacing

_TIMER_WAIT_MAX_S = 60.0
"""Longest timer on the machine's time, so that a jump of the clock is noticed."""
_CLOCK_WITH_SLEEP: int = getattr(time, "CLOCK_BOOTTIME", time.CLOCK_MONOTONIC)
"""The system's monotonic clock that runs on during a suspend: the first on Linux, the second on macOS."""
_LAB_READ_S = 0.02
"""How often the file is read while laboratory time stands still, to see whether the time has been started."""
_LAB_WAIT_MAX_S = 1.0
"""Longest timer on laboratory time, whose rate may change."""


class CivilTime(Protocol):
    """A source of civil time."""

    def now_ms(self) -> int:
        """Return the civil time in milliseconds since the Unix epoch."""

    def seconds_until(self, when_ms: int) -> float:
        """Return how long to wait before checking again whether ``when_ms`` has come; 0 if the time has come."""


class MachineTime:
    """The machine's UTC. Implements ``CivilTime``."""

    def now_ms(self) -> int:
        """Return the machine's time in milliseconds since the Unix epoch."""
        return time.time_ns() // 1_000_000

    def seconds_until(self, when_ms: int) -> float:
        """Return how long to wait before checking again whether ``when_ms`` has come.

        Long waits are taken in steps, so that a jump of the time is noticed.
        """
        return min(_TIMER_WAIT_MAX_S, max(0, when_ms - self.now_ms()) / 1000)


class ClockRate(BaseModel):
    """The relation of laboratory time to the wall clock, a line of JSON in a file read by all nodes of a run.

    ``{"wall_ms": W, "civil_ms": C, "factor": F}``: at the wall-clock time W, laboratory time is C, and runs F times as
    fast from there. Before W, and while F is 0, laboratory time stands still at C.
    """

    model_config = ConfigDict(extra="forbid", frozen=True, strict=True, defer_build=True)

    wall_ms: int = Field(ge=0)
    civil_ms: int = Field(ge=0)
    factor: float = Field(ge=0, le=1_000_000, allow_inf_nan=False)

    def write(self, path: Path) -> None:
        """Write the rate to the file atomically."""
        with replacing(path) as draft:
            draft.write_bytes(orjson.dumps(self.model_dump()))


class LaboratoryTime:
    """A laboratory's civil time, defined by the ``ClockRate`` at ``path``.

    Raises ``ConfigError`` for an invalid file.

    Implements ``CivilTime``.
    """

    def __init__(self, path: Path) -> None:
        self._path = path
        self._read_s = 0.0
        self._rate = self._read()

    def now_ms(self) -> int:
        """Return the laboratory's time in milliseconds since the Unix epoch.

        While the time stands still, the file is read again at intervals.
        """
        if self._rate.factor == 0 and time.monotonic() - self._read_s > _LAB_READ_S:
            self._read_again()
        passed_ms = max(0.0, time.time_ns() / 1e6 - self._rate.wall_ms)
        return self._rate.civil_ms + int(passed_ms * self._rate.factor)

    def seconds_until(self, when_ms: int) -> float:
        """Return how many real seconds to wait before checking again whether ``when_ms`` has come; 0 if it has."""
        left_ms = max(0, when_ms - self.now_ms())
        if self._rate.factor == 0:
            return _LAB_READ_S if left_ms else 0.0
        begins_s = max(0.0, self._rate.wall_ms / 1000 - time.time())
        return min(_LAB_WAIT_MAX_S, begins_s + left_ms / self._rate.factor / 1000) if left_ms else 0.0

    def _read_again(self) -> None:
        """Read the file again. If the file has been deleted, as with a run's folder, time stands still."""
        with suppress(ConfigError):
            self._rate = self._read()

    def _read(self) -> ClockRate:
        self._read_s = time.monotonic()
        try:
            return ClockRate.model_validate_json(self._path.read_bytes())
        except (OSError, ValidationError) as error:
            raise ConfigError(f"civil time: {self._path}: {error}") from error


class LiveClock:
    """The ``Clock`` port on the running event loop."""

    def __init__(self, civil: CivilTime | None = None) -> None:
        self._loop = asyncio.get_running_loop()
        self._civil = civil or MachineTime()
        self.now_ms = self._civil.now_ms
        self.runs_in_process_time = isinstance(self._civil, MachineTime)

    def call_at_ms(self, when_ms: int, callback: Callable[[], None]) -> Timer:
        """Call back when civil time reaches ``when_ms``, or earlier: the callback must check the clock."""
        return self._loop.call_later(self._civil.seconds_until(when_ms), callback)

    def monotonic_s(self) -> float:
        """Return the event loop's time in seconds."""
        return self._loop.time()

    def awake_s(self) -> float:
        """Return the time without suspends, from an arbitrary start. uvloop's time includes suspends on macOS."""
        return time.monotonic()

    def slept_s(self) -> float:
        """Return how long the machine has been suspended, from an arbitrary start."""
        return time.clock_gettime(_CLOCK_WITH_SLEEP) - time.monotonic()

    def stopwatch_s(self) -> float:
        """Return the performance counter in seconds: with uvloop, the loop's time has whole milliseconds only."""
        return time.perf_counter()

    def call_later_s(self, delay_s: float, callback: Callable[[], None]) -> Timer:
        """Call back after ``delay_s`` of the event loop's time."""
        return self._loop.call_later(delay_s, callback)

    async def sleep_s(self, delay_s: float) -> None:
        """Wait for ``delay_s`` of the event loop's time."""
        await asyncio.sleep(delay_s)
