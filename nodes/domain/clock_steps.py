"""The steps of a node's own clock, and which step undoes which (docs/explanation/clocks.md).

A node notices each step of its clock by its monotonic clock, but doesn't know on which side of the step the clock was
right. Only a second step that undoes the first shows that the time in between was wrong.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from math import isclose
from typing import Annotated

from nodes.domain.fields import IN_MEMORY, Millis
from nodes.domain.stations.starts import JITTER_MS, RIGHT_MS
from nodes.domain.timekeeping import LEAP_MIN_MS

_DRIFT_SHARE = 0.02
"""Share by which a correction may differ from the step that it undoes, because the clock drifts in between."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ClockStep:
    """A step of the node's time. The step happened at a date between ``first_ms`` and ``last_ms``."""

    id: int
    by_ms: int
    """Size of the step; negative for a step back."""
    first_ms: Millis
    last_ms: Millis
    """Later than ``first_ms`` if the points wait for the clock, which shows the dates in between twice."""
    bill_number: int
    """Number of the last bill before the step."""
    wrong_since_ms: Millis | None = None
    """The ``first_ms`` of the step that this step undoes, if any."""
    is_deleted: Annotated[bool, IN_MEMORY] = False

    @property
    def from_ms(self) -> int:
        """The time that the clock showed before the step."""
        return self.first_ms - min(0, self.by_ms)

    @property
    def to_ms(self) -> int:
        """The time that the clock showed after the step."""
        return self.from_ms + self.by_ms

    @property
    def changes_amounts(self) -> bool:
        """Whether the step exceeds the minute within which the times of a bill are exact."""
        return abs(self.by_ms) >= RIGHT_MS

    @property
    def is_set_back(self) -> bool:
        """Whether the clock has leapt back to before the last trusted time, so that the clock may be slow now."""
        return self.last_ms - self.first_ms >= LEAP_MIN_MS


def standing_steps(steps: Sequence[ClockStep]) -> list[ClockStep]:
    """Return the steps that neither undo another step nor were undone."""
    undone_ms = {step.wrong_since_ms for step in steps}
    return [step for step in steps if step.wrong_since_ms is None and step.first_ms not in undone_ms]


def undone_by(steps: Sequence[ClockStep], by_ms: int) -> ClockStep | None:
    """Return the step that a new step of ``by_ms`` undoes: the last standing step of that size in the other direction."""
    opposite = (step for step in reversed(standing_steps(steps)) if step.by_ms * by_ms < 0)
    fitting = (step for step in opposite if isclose(-step.by_ms, by_ms, rel_tol=_DRIFT_SHARE, abs_tol=JITTER_MS))
    return next(fitting, None)


def steps_between(steps: Sequence[ClockStep], from_ms: int, until_ms: int) -> list[ClockStep]:
    """Return the steps that may have changed the length of a period, or its prices."""
    return [step for step in steps if step.changes_amounts and step.first_ms <= until_ms and from_ms <= step.last_ms]
