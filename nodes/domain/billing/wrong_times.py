"""Finds in the steps of a node's clock when that clock was wrong, and which bills have dates from such a time."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from nodes.domain.billing.bill import Bill
from nodes.domain.clock_steps import ClockStep
from nodes.domain.stations.starts import RIGHT_MS
from nodes.domain.timekeeping import LEAP_MIN_MS, STEADY_MS


@dataclass(frozen=True, slots=True)
class WrongTime:
    """A time in which the node's clock was wrong, from the step that began the error to the step that corrected it."""

    beginning: ClockStep | None
    """None if the clock was fast, and the node has not seen the error begin."""
    correction: ClockStep

    @property
    def bill_numbers(self) -> range:
        """The numbers of the bills that the node may have issued meanwhile."""
        first = 0 if self.beginning is None else self.beginning.bill_number + 1
        return range(first, self.correction.bill_number + 1)

    @property
    def is_certain(self) -> bool:
        """False for a lone step back to before the last trusted time, which may be the error instead of its correction."""
        return self.beginning is not None or self.correction.last_ms < self.correction.from_ms

    def has_dated(self, bill: Bill) -> bool:
        """Whether the charge of a bill that was issued after the correction has a date of the wrong clock."""
        if self.correction.by_ms > 0:
            was_slow = self.beginning is not None and self.beginning.is_set_back
            return was_slow and bill.started_ms <= self.correction.from_ms
        if bill.ended_ms > bill.issued_ms + LEAP_MIN_MS:
            return True
        if self.beginning is None or self.beginning.by_ms < LEAP_MIN_MS:
            return False
        # The right clock shows these dates too, but then the bill usually follows the charge's end at once.
        has_waited = abs(bill.issued_ms - bill.ended_ms) >= RIGHT_MS
        return has_waited and self.beginning.to_ms <= bill.ended_ms <= self.correction.from_ms


def wrong_times(steps: Sequence[ClockStep]) -> Iterator[WrongTime]:
    """Yield a wrong time for each step that corrects an earlier step, and for each other leap back."""
    for place, step in enumerate(steps):
        earlier = steps[:place]
        beginning = _undone(earlier, step) or _uncorrected_set_back(earlier, step)
        if (beginning is not None and step.changes_amounts) or step.by_ms <= -LEAP_MIN_MS:
            yield WrongTime(beginning, step)


def _undone(earlier: Sequence[ClockStep], step: ClockStep) -> ClockStep | None:
    return next((other for other in reversed(earlier) if other.first_ms == step.wrong_since_ms), None)


def _uncorrected_set_back(earlier: Sequence[ClockStep], step: ClockStep) -> ClockStep | None:
    """Return the step back that a leap forward corrects, whatever their sizes: the node may have been off in between."""
    set_back = next((other for other in reversed(earlier) if other.is_set_back), None)
    if set_back is None or step.by_ms < LEAP_MIN_MS or step.from_ms > set_back.last_ms + STEADY_MS:
        return None
    leaps = (other for other in earlier if other.id > set_back.id and other.by_ms >= LEAP_MIN_MS)
    is_corrected = any(leap.to_ms >= set_back.last_ms - LEAP_MIN_MS for leap in leaps)
    return None if is_corrected else set_back
