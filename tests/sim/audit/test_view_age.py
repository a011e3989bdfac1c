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
        (41, False, ("restore", {}), []),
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


GAUGES = {"gauges": [{"name": "points", "value": 1, "bound": 1}]}


def after_fault(kind, node, calm_s):
    """Return a run in which a change was acknowledged, then a fault lasted 100 s, and then some time has passed."""
    run = scripted_run().copy().run
    run.acknowledge(run.rows("reservation")[0] | {"point_id": A, "epoch": 9})
    for state, then_s in (("broken", 100), ("mended", calm_s)):
        run.add_line("nemesis", kind, node=node, value={"state": state})
        run.lines[-1]["time_ns"] += then_s * 1_000_000_000
    return run


def checks_of(run, folder):
    return [violation.check for violation in run.audit_in(folder).promises["P7"].violations]


@pytest.mark.parametrize(
    ("process", "f", "value", "expected"),
    [
        ("run", "fate", {}, ["view-frozen"]),
        ("nemesis", "crash", {"state": "broken"}, []),
        ("run", "restart", {"after_line": 1, "before_line": 2}, []),
    ],
)
def test_no_time_limit_holds_after_a_second_fault(tmp_path, process, f, value, expected):
    run = after_fault("crash", "server1", 161)
    run.add_line(process, f, node="server3", value=value)
    run.add_view("server2", A, [1, 1], stale=True)
    assert checks_of(run, tmp_path) == expected


def add_failed_read(run, status=404, error="unknown-point"):
    run.add_operation("read", A, {"what": "view"}, "fail", asked_node="server2", status=status, error=error)


@pytest.mark.parametrize(
    ("kind", "node", "calm_s", "expected"),
    [
        ("crash", "server1", 159, []),
        ("crash", "server1", 161, ["view-frozen"]),
        ("partition", None, 159, []),
        ("partition", None, 161, ["view-frozen"]),
        ("crash", "server3", 61, ["view-frozen"]),
    ],
)
def test_a_fault_excuses_its_nodes_until_a_repair_has_had_its_time(tmp_path, kind, node, calm_s, expected):
    run = after_fault(kind, node, calm_s)
    run.add_view("server2", A, [1, 1], stale=True)
    assert checks_of(run, tmp_path) == expected


@pytest.mark.parametrize(
    ("kind", "node", "calm_s", "small_network_nodes", "expected"),
    [
        ("crash", "server2", 119, 8, []),
        ("crash", "server2", 121, 8, ["view-missing"]),
        ("crash", "server2", 121, 1, []),
        ("crash", "server1", 159, 8, []),
        ("partition", None, 159, 8, []),
        ("partition", None, 161, 8, ["view-missing"]),
    ],
)
def test_a_404_for_a_point_that_exists(tmp_path, kind, node, calm_s, small_network_nodes, expected):
    run = after_fault(kind, node, calm_s)
    run.lines[0]["value"] = {"limits": {"small_network_nodes": small_network_nodes}}
    add_failed_read(run)
    assert checks_of(run, tmp_path) == expected


def test_a_view_that_vanishes_has_gone_back(tmp_path):
    run = after_fault("partition", None, 0)
    run.add_view("server2", A, [9, 99])
    add_failed_read(run)
    assert checks_of(run, tmp_path) == ["view-went-back"]


@pytest.mark.parametrize(("status", "calm_s", "expected"), [(500, 1, ["view-unreadable"]), (500, 0, []), (503, 1, [])])
def test_a_read_fails_only_for_a_reason(tmp_path, status, calm_s, expected):
    run = after_fault("crash", "server2", calm_s)
    add_failed_read(run, status, "store-failed")
    assert checks_of(run, tmp_path) == expected


@pytest.mark.parametrize(("process_ends", "is_judged"), [(2, True), (3, False)])
def test_a_process_that_ends_unplanned_is_a_second_fault(tmp_path, process_ends, is_judged):
    """One process ends by the planned crash, and one with the run."""
    run = after_fault("crash", "server1", 161)
    crashed_ns = next(line["time_ns"] for line in run.lines if line["f"] == "crash")
    for later_s in (0, 150)[: process_ends - 1]:
        run.add_line("run", "gauges", node="server1", value=GAUGES)
        run.lines[-2]["time_ns"] = crashed_ns + later_s * 1_000_000_000
    run.lines.sort(key=lambda line: line["time_ns"])
    run.add_view("server2", A, [1, 1], stale=True)
    run.add_line("run", "gauges", node="server1", value=GAUGES)
    assert ("view-frozen" in checks_of(run, tmp_path)) == is_judged


@pytest.mark.parametrize(("kind", "expected"), [("partition", ["view-went-back"]), ("gossip_forge", [])])
def test_a_view_that_went_back_without_being_read(tmp_path, kind, expected):
    run = after_fault(kind, None, 0)
    run.add_line("run", "setback", node="server2", value={"point": A, "from": [1, 3], "to": [1, 2]})
    assert checks_of(run, tmp_path) == expected


@pytest.mark.parametrize("kind", ["crash", "pause"])
def test_a_second_fault_excuses_no_earlier_view(tmp_path, kind):
    run = after_fault("crash", "server1", 161)
    run.add_view("server2", A, [1, 1], stale=True)
    run.lines[-1]["time_ns"] += 1_000_000_000
    run.add_line("nemesis", kind, node="server1", value={"state": "broken"})
    run.lines[-1]["time_ns"] += 1_000_000_000
    assert checks_of(run, tmp_path) == ["view-frozen"]
