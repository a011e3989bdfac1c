"""The timeline of a failing seed."""

import json

from sim.studies.explore.outcome import MAILBOX, ReportedViolation, SeedOutcome
from sim.studies.explore.story import failure_story


def test_a_finding_without_requests_shows_a_killed_process_but_not_the_end_of_the_run(tmp_path):
    process_end = {"process": "run", "type": "info", "f": "gauges", "node": "server1"}
    request = {"process": 1, "type": "invoke", "f": "search", "node": "server1", "vehicle": 1}
    history = tmp_path / "history.jsonl"
    lines = enumerate([process_end, request, process_end])
    history.write_text("".join(json.dumps(line | {"index": at, "time_ns": at * 10**9}) + "\n" for at, line in lines))
    finding = ReportedViolation(MAILBOX, "updated_ms", "server1.p1", "the field changed", [], [])

    story = failure_story(SeedOutcome(1, "FAIL", violations=[finding]), (MAILBOX, "updated_ms"), history)

    assert [line.strip() for line in story[1:]] == [
        "0.000000 s: server1's process ends: what is not on its disk is lost"
    ]
