"""The log of the steps of a node's clock."""

from collections.abc import Callable, Iterable
from dataclasses import replace

from nodes.domain.clock_steps import ClockStep, undone_by
from nodes.util.hooks import Observers

_STEPS_MAX = 200
"""Number of steps that a node remembers. A healthy machine's clock steps a few times in a year."""


class StepLog:
    """The latest steps of a node's time, of any size and in either direction. No observer may read the clock."""

    def __init__(self) -> None:
        self.latest: list[ClockStep] = []
        """The steps, oldest first."""
        self.on_step: Observers[[ClockStep]] = Observers()
        self.on_forgotten: Observers[[ClockStep]] = Observers()
        self._last_bill_number: Callable[[], int] = lambda: 0

    def resume(self, stored: Iterable[ClockStep], last_bill_number: Callable[[], int]) -> None:
        """Put the steps of former processes first, and announce the steps of this start again, after them."""
        self._last_bill_number = last_bill_number
        at_start = self.latest.copy()
        self.latest[:] = stored
        for step in at_start:
            self._append(step.by_ms, step.first_ms, step.last_ms)

    def note(self, from_ms: int, to_ms: int, leap_ms: int) -> None:
        """Log a step. ``leap_ms`` is the part of the step that the points follow."""
        first_ms = min(from_ms, to_ms)
        self._append(to_ms - from_ms, first_ms, max(first_ms, from_ms + min(0, leap_ms)))

    def _append(self, by_ms: int, first_ms: int, last_ms: int) -> None:
        undone = undone_by(self.latest, by_ms)
        step = ClockStep(
            id=self.latest[-1].id + 1 if self.latest else 1,
            by_ms=by_ms,
            first_ms=first_ms,
            last_ms=last_ms,
            bill_number=self._last_bill_number(),
            wrong_since_ms=None if undone is None else undone.first_ms,
        )
        # The dates after this step will be shown again, and belong to other charges then.
        kept = [earlier for earlier in self.latest[1 - _STEPS_MAX :] if earlier.first_ms <= last_ms]
        for earlier in self.latest:
            if earlier not in kept:
                self.on_forgotten(replace(earlier, is_deleted=True))
        self.latest[:] = [*kept, step]
        self.on_step(step)
