"""P7: a view lacks an acknowledged change only for a limited time. With two nodes, that is 40 s, or 160 s if it is marked."""

import pytest

from tests.sim.audit.run_folder import NODE, POINT
from tests.sim.audit.scripted_run import A, scripted_run

LOST_BROKER = ("one_way", {"from": ["server2"], "to": ["broker"]})
PARTITION = ("partition", {"groups": [["server1", "broker"], ["server2"]]})


@pytest.mark.parametrize(
    ("age_s", "is_marked", "fault", "expected"),
    [
        (39, False, None, []),
        (41, False, None, ["view-old"]),
        (41, False, PARTITION, ["view-old"]),
        (41, False, ("pause", {}), []),
        (41, False, ("gossip_forge", {}), []),
        (159, True, LOST_BROKER, []),
        (161, True, LOST_BROKER, ["view-frozen"]),
        (161, True, ("partition", {"groups": [["server1", "server2"], ["broker"]]}), ["view-frozen"]),
        (161, True, PARTITION, []),
    ],
)
def test_a_view_that_lacks_a_change(tmp_path, age_s, is_marked, fault, expected):
    run = scripted_run().copy().run
    if fault is not None:
        kind, members = fault
        run.add_line("nemesis", kind, node="server2" if kind == "pause" else None, value={"state": "broken"} | members)
    reservation = run.rows("reservation")[0]
    run.acknowledge(reservation | {"point_id": A, "epoch": 9})
    run.lines[-1]["time_ns"] += age_s * 1_000_000_000
    run.add_view("server2", A, [run.nodes["server1"][NODE][0]["epoch"], run.row(POINT, A)["seq"]], stale=is_marked)
    violations = run.audit_in(tmp_path).promises["P7"].violations
    assert [violation.check for violation in violations] == expected


@pytest.mark.parametrize(
    ("age_s", "is_marked", "expected"),
    [(8, False, []), (9, False, ["view-old"]), (28, True, []), (29, True, ["view-frozen"])],
)
def test_the_allowed_age_follows_from_the_limits_of_the_run(tmp_path, age_s, is_marked, expected):
    run = scripted_run().copy().run
    limits = {"probe_interval_ms": 1_000, "probe_timeout_ms": 1_000, "anti_entropy_retry_ms_max": 5_000}
    run.lines[0]["value"] = {"limits": limits}
    run.acknowledge(run.rows("reservation")[0] | {"point_id": A, "epoch": 9})
    run.lines[-1]["time_ns"] += age_s * 1_000_000_000
    run.add_view("server2", A, [run.nodes["server1"][NODE][0]["epoch"], run.row(POINT, A)["seq"]], stale=is_marked)
    violations = run.audit_in(tmp_path).promises["P7"].violations
    assert [violation.check for violation in violations] == expected
