"""P2: a message must not report anything that wasn't on disk when the message was sent."""

import pytest

from sim.errors import AuditError
from tests.sim.audit.scripted_run import A, at, scripted_run

TRIP = "server1.trip.t1-1"


@pytest.mark.parametrize("is_delivered", [True, False])
@pytest.mark.parametrize(
    ("record", "is_early"),
    [
        ([A, 3, 3, True], False),
        ([A, 3, 4, None], False),
        ([A, 3, 2, True], True),
        ([A, 3, 3, False], True),
        ([TRIP, "PENDING", 1, None], False),
        ([TRIP, "PENDING", 0, None], True),
        ([TRIP, "CONFIRMED", 2, True], False),
        ([TRIP, "CONFIRMED", 1, None], True),
        ([TRIP, "CANCELED", 5, None], False),
        ([TRIP, "CANCELED", 4, None], True),
    ],
)
def test_a_message_is_compared_with_the_disk(tmp_path, record, is_early, is_delivered):
    run = scripted_run().copy().run
    run.add_trip(TRIP, "k-trip", at(106), "ABORTED", [])["seq"] = 5
    if is_delivered:
        run.completions("reserve")[0]["on_disk"] = record
    else:
        run.add_line("run", "sent", value={"on_disk": [record]})
    violations = run.audit_in(tmp_path).promises["P2"].violations
    assert any(violation.check == "not-on-disk" for violation in violations) == is_early


def test_a_malformed_record_is_an_error(tmp_path):
    run = scripted_run().copy().run
    run.completions("reserve")[0]["on_disk"] = [A, 3]
    with pytest.raises(AuditError, match="on_disk"):
        run.audit_in(tmp_path)
