"""Only events that a broken node would not have survived count as challenges."""

import json

import pytest

from sim.measure.columns import Operations, Outcome, Tally
from sim.measure.faults.effects import Fault, Moment
from sim.report.challenges import _hits_a_change
from tests.sim.cli.commands import recarga

SMALL = "name: small\ntime: {duration_s: 120}\nfleet: {vehicles: 2, classes: [{stay_s: 300, lead_s: 60}]}\n"


@pytest.mark.slow
@pytest.mark.parametrize(("nodes", "kind", "count"), [(1, "crash", 0), (2, "crash", 1), (2, "disk_slow, factor: 2", 0)])
def test_p7_needs_a_second_node_and_a_fault_that_disturbs_views(tmp_path, nodes, kind, count):
    scenario = tmp_path / "small.yaml"
    network = f"network: {{nodes: {nodes}, points_per_node: 2}}\n"
    scenario.write_text(f"{SMALL}{network}faults: [{{kind: {kind}, node: server1, at_s: 30, for_s: 5}}]")
    recarga("run", str(scenario), "--out", str(tmp_path / "run"))
    assert json.loads((tmp_path / "run/report.json").read_text())["promises"]["P7"]["challenge"]["count"] == count


@pytest.mark.parametrize(
    ("function", "owner", "sent_s", "done_s", "outcome", "counts"),
    [
        ("reserve", "server1", 9.9, 10.1, Outcome.UNKNOWN, True),
        ("reserve", "server1", 9.4, 9.5, Outcome.ACCEPTED, True),
        ("reserve", "server1", 8.4, 8.5, Outcome.ACCEPTED, False),
        ("reserve", "server1", 10.1, 10.2, Outcome.UNKNOWN, False),
        ("reserve", "server1", 9.4, 9.5, Outcome.UNAVAILABLE, False),
        ("reserve", "server2", 9.4, 9.5, Outcome.ACCEPTED, False),
        ("read", "server1", 9.4, 9.5, Outcome.ACCEPTED, False),
    ],
)
def test_a_real_crash_counts_only_near_a_change_of_its_node(function, owner, sent_s, done_s, outcome, counts):
    operations = Operations()
    operations.function.append(operations.functions.number(function))
    operations.node.append(operations.nodes.number("server1"))
    operations.point.append(operations.points.number(f"{owner}.p1"))
    operations.sent_ns.append(int(sent_s * 1e9))
    operations.done_ns.append(int(done_s * 1e9))
    operations.outcome.append(outcome)
    crash = Fault("crash", "server1", 5, Moment(10, 0), None, None, Tally())
    assert _hits_a_change(crash, operations) == counts
