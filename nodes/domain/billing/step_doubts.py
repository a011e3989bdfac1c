"""Decides which bills a step of the node's own clock may have changed (docs/explanation/clocks.md).

A node doesn't know on which side of a step its clock was right, so a bill is priced for both sides.
"""

from collections.abc import Iterator, Sequence

from nodes.domain.billing.time_doubt import MOVE_MS_MAX, TimeDoubt
from nodes.domain.clock_steps import ClockStep, steps_between
from nodes.domain.session import OF_BAY, Session


def doubts_of(steps: Sequence[ClockStep], session: Session) -> Iterator[TimeDoubt]:
    """Yield the errors that steps may have given the times of an ended session."""
    until_ms = max(session.ended_ms or 0, session.metered_ms or 0, session.last_of(OF_BAY)[0])
    for step in steps_between(steps, session.started_ms, until_ms):
        # A session records a step forward as skipped time, which has a rule of its own.
        is_of_duration = step.by_ms < 0 or step.wrong_since_ms is not None
        yield TimeDoubt(step.by_ms, is_of_duration)
        yield TimeDoubt(-step.by_ms)


def misdatings_at(steps: Sequence[ClockStep], at_ms: int) -> Iterator[int]:
    """Yield the errors that the node may have given its changes of tariffs, groups and cards around a time."""
    for step in steps:
        from_ms = step.first_ms
        until_ms = step.last_ms
        if step.wrong_since_ms is not None:  # the clock was wrong until the time that this step has set
            from_ms = step.wrong_since_ms
            until_ms += max(0, step.by_ms)
        if from_ms <= at_ms <= until_ms:
            error_ms = min(abs(step.by_ms), MOVE_MS_MAX)
            yield from (error_ms, -error_ms)
