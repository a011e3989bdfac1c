"""Which doubts a step of the node's clock casts on a charge."""

from types import SimpleNamespace

import pytest

from nodes.domain.billing.step_doubts import doubts_of
from nodes.domain.billing.time_doubt import TimeDoubt
from nodes.domain.clock_steps import ClockStep

SESSION = SimpleNamespace(started_ms=0, ended_ms=900_000, metered_ms=None, last_of=lambda _track: (0, ""))


@pytest.mark.parametrize(
    ("by_ms", "wrong_since_ms", "is_of_duration"),
    [(120_000, None, False), (-120_000, None, True), (120_000, 1_000, True)],
    ids=["forward", "back", "forward again"],
)
def test_only_a_first_step_forward_leaves_the_duration_certain(by_ms, wrong_since_ms, is_of_duration):
    step = ClockStep(id=1, by_ms=by_ms, first_ms=5_000, last_ms=5_000, bill_number=0, wrong_since_ms=wrong_since_ms)
    assert list(doubts_of([step], SESSION)) == [TimeDoubt(by_ms, is_of_duration), TimeDoubt(-by_ms)]
