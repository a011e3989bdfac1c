"""The sentence about a race says "double booking" only if there was one."""

import pytest

from sim.measure.columns import Operations, Outcome
from sim.measure.contention.race_count import Claim
from sim.report.watch.races import race_result


@pytest.mark.parametrize(
    ("kind", "start_ms", "cancel", "words"),
    [
        ("reserve", 10, None, "2 got different times"),
        ("reserve", 5, None, "a double booking"),
        ("reserve", 5, ("a.p1", 20, Outcome.ACCEPTED), "in turn"),
        ("reserve", 5, ("a.p1", 20, Outcome.UNKNOWN), "in turn"),
        ("reserve", 5, ("a.p1", 20, Outcome.REFUSED), "a double booking"),
        ("reserve", 5, ("a.p2", 20, Outcome.ACCEPTED), "a double booking"),
        ("reserve", 5, ("a.p1", 5, Outcome.ACCEPTED), "a double booking"),
        ("reserve", 5, ("a.p1", 40, Outcome.ACCEPTED), "a double booking"),
        ("trip", 5, None, "not all for a fixed time"),
    ],
)
def test_two_winners(kind, start_ms, cancel, words):
    operations = Operations()

    def request(f, point_id, sent_ns, done_ns, outcome=Outcome.ACCEPTED):
        row = operations.send(f, "a", point_id, sent_ns, sent_ns, "car", retried=False)
        operations.complete(row, outcome, "", done_ns, None)
        return row

    point = operations.points["a.p1"]
    first = Claim(request("reserve", "a.p1", 0, 10), point, 0, 10)
    second = Claim(request(kind, "a.p1", 1, 30), point, start_ms, 20)
    if cancel is not None:
        point_id, sent_ns, outcome = cancel
        request("cancel", point_id, sent_ns, sent_ns + 1, outcome)
    assert words in race_result([first, second], operations)
