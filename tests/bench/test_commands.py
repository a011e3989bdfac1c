"""The benchmark of whole commands."""

import pytest

from bench.laboratory import compare_commands
from bench.result import Options

pytestmark = pytest.mark.slow


def test_commands_are_measured_without_a_release_that_is_missing(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(compare_commands, "RELEASE", "no-such-commit")
    monkeypatch.setattr(compare_commands, "COMMANDS", {"--help": ""})
    result = compare_commands.run(Options(rounds=1))
    assert [row["CPU s, now"] > 0 for row in result.rows] == [True]
    assert not result.ratios
    assert "left out" in result.notes[0]
