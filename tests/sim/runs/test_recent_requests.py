"""What the terminal shows of a run on real nodes."""

import pytest

from sim.cli.progress import ProgressDisplay
from sim.runs.progress import Progress
from sim.runs.recent_requests import RecentRequests

MS = 1_000_000


def test_the_terminal_shows_the_latest_rate_and_p99_and_all_errors(capsys: pytest.CaptureFixture[str]) -> None:
    """Latency counts from when a request was due. A refusal is no error, and an observer's read is no load."""
    recent = RecentRequests()
    ended = [
        (0, 900, "info", None),
        (3_000, 3_040, "fail", 409),
        (3_100, 3_102, "fail", 429),
        (3_200, 3_201, "ok", 201),
    ]
    for due_ms, done_ms, kind, status in [*ended, (3_300, 3_301, "ok", 200)]:
        recent.record({"type": "invoke", "process": 1, "intended_ns": due_ms * MS, "time_ns": done_ms * MS - 1})
        recent.record({"type": "info", "process": "run", "time_ns": done_ms * MS})
        recent.record({"type": kind, "process": 1, "time_ns": done_ms * MS, "status": status})
    recent.record({"type": "invoke", "process": -1, "vehicle": -1, "class": "watcher", "intended_ns": 3_400 * MS})
    recent.record({"type": "info", "process": -1, "time_ns": 3_900 * MS})
    with ProgressDisplay(json=False) as display:
        display.show(Progress("driving", 4, 10, departed=3, vehicles=9, recent=recent.figures(4_000 * MS)))
    assert capsys.readouterr().out == "driving: 2 requests/s, p99 40.0 ms, 2 errors, 3/9 vehicles done\n"
