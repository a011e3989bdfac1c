"""The diagnosis of a step that doesn't end."""

import pytest

from sim.errors import OwnCodeError
from sim.own_code import mistakes


@pytest.mark.slow
def test_a_loop_that_meets_the_limit_of_real_time_first_is_still_called_a_loop(monkeypatch):
    monkeypatch.setattr(mistakes, "_STEP_S_MAX", 1.0)
    monkeypatch.setattr(mistakes, "_BLOCKED_CPU_S_MAX", 0.001)
    with pytest.raises(OwnCodeError, match="endless loop"), mistakes.blamed("mine.py:mine"), mistakes.guarded():
        while True:
            pass
