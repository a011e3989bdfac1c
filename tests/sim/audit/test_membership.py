"""P7: nodes that are wrong about which other nodes are up."""

from pathlib import Path
from typing import Any

import pytest

from sim.audit import Verdict
from sim.audit.verdicts import PromiseResult
from tests.sim.audit.mutation import expect
from tests.sim.audit.run_folder import NODE, POINT, RunFolder
from tests.sim.audit.scripted_run import A, C, scripted_run

S = 1_000_000_000
IDS = ("server1", "server2")


def healed() -> RunFolder:
    run = scripted_run().copy().run
    run.add_line("run", "heal")
    return run


def later(run: RunFolder, seconds: float) -> int:
    """Let time pass at the end of the history. Return the new time."""
    run.lines[-1]["time_ns"] += int(seconds * S)
    return int(run.lines[-1]["time_ns"])


def epoch(run: RunFolder, node_id: str) -> int:
    return int(run.nodes[node_id][NODE][0]["epoch"])


def add_members(run: RunFolder, node_id: str, **believed: Any) -> None:
    """Record what a node lists about the others: all alive, except as ``believed`` says."""
    nodes = {other: ["ALIVE", epoch(run, other)] for other in IDS if other != node_id} | believed
    nodes = {other: each for other, each in nodes.items() if each is not None}
    run.add_line("run", "members", node=node_id, value={"epoch": epoch(run, node_id), "nodes": nodes})


def audited(run: RunFolder, folder: Path) -> PromiseResult:
    return run.audit_in(folder).promises["P7"]


def test_nodes_that_know_each_other_pass(tmp_path: Path):
    """Every comparison is counted."""
    run = healed()
    later(run, 38)
    for node_id in IDS:
        add_members(run, node_id)
    promise = audited(run, tmp_path)
    assert (promise.verdict, promise.checked) == (Verdict.PASS, 2)


@pytest.mark.parametrize("believed", [["DEAD", 1], ["SUSPECT", 1], ["LEFT", 1], ["ALIVE", 0], ["ALIVE", 7], None])
def test_a_node_with_a_wrong_member_list_at_the_end(tmp_path: Path, believed: list[Any] | None):
    """Dead, suspected, left, with another epoch, or missing."""
    run = healed()
    later(run, 38)
    add_members(run, "server1")
    add_members(run, "server2", server1=believed)
    promise = audited(run, tmp_path)
    assert [each.check for each in promise.violations] == ["members-differ"]
    assert "in the list of server2" in promise.violations[0].message


def test_membership_is_not_compared_soon_after_the_last_fault(tmp_path: Path):
    """Restarts and a round of pings take 37 s with two nodes."""
    run = healed()
    later(run, 36)
    add_members(run, "server2")
    add_members(run, "server1", server2=["DEAD", 1])
    promise = audited(run, tmp_path)
    assert promise.violation_count == 0
    assert "membership was not compared" in str(promise.note)


def down(run: RunFolder, node_id: str, *, asked_after_s: float, stale: bool, paused: bool = False) -> None:
    """Keep a node down, and read one of its points from the other node's view."""
    other, point = ("server2", A) if node_id == "server1" else ("server1", C)
    run.add_line("nemesis", "crash", node=node_id, value={"state": "broken"})
    if paused:
        run.add_line("nemesis", "pause", node=other, value={"state": "broken"})
    later(run, asked_after_s)
    run.add_view(other, point, [run.nodes[node_id][NODE][0]["epoch"], run.row(POINT, point)["seq"]], stale=stale)
    run.add_line("nemesis", "crash", node=node_id, value={"state": "mending"})


def test_a_crashed_node_that_has_moved_is_down_no_longer(tmp_path: Path):
    run = scripted_run().copy().run
    for kind in ("crash", "move"):
        run.add_line("nemesis", kind, node="server1", value={"state": "broken"})
    later(run, 60)
    run.add_view("server2", A, [epoch(run, "server1"), run.row(POINT, A)["seq"]], stale=False)
    run.add_line("nemesis", "crash", node="server1", value={"state": "mending"})
    assert audited(run, tmp_path).violation_count == 0


def test_a_view_of_a_node_that_is_long_down_must_be_stale(tmp_path: Path):
    """Otherwise drivers rely on a point that nobody can reserve."""
    run = scripted_run().copy().run
    down(run, "server1", asked_after_s=60, stale=False)
    story = expect(run, tmp_path, "P7", "dead-vouched-for")
    assert "down for 60 s" in story[0]


@pytest.mark.parametrize(
    "how", [{"asked_after_s": 30, "stale": False}, {"asked_after_s": 60, "stale": True}, {"asked_after_s": 60, "stale": False, "paused": True}], ids=str
)  # fmt: skip
def test_views_of_a_node_that_is_down_pass(tmp_path: Path, how: dict[str, Any]):
    """Read too early to know, marked as stale, or from a node that was paused itself."""
    run = scripted_run().copy().run
    down(run, "server1", **how)
    assert audited(run, tmp_path).violation_count == 0


def test_a_node_that_was_started_more_often_than_it_has_epochs(tmp_path: Path):
    """Versions of two processes with the same epoch can't be told apart."""
    run = healed()
    for _ in range(epoch(run, "server1")):
        run.add_line("run", "gauges", node="server1", value={"gauges": [{"name": "x", "value": 0, "bound": 1}]})
    assert audited(run, tmp_path / "as often").violation_count == 0
    run.add_line("run", "gauges", node="server1", value={"gauges": [{"name": "x", "value": 0, "bound": 1}]})
    assert [each.check for each in audited(run, tmp_path / "more often").violations] == ["epoch-reused"]


@pytest.mark.parametrize(
    ("down_s", "state", "other_fault", "expected"),
    [
        (161, "SUSPECT", None, ["never-dead"]),
        (161, "ALIVE", None, ["never-dead"]),
        (161, "ALIVE", ("partition", None), []),
        (161, "DEAD", None, []),
        (159, "SUSPECT", None, []),
        (161, "SUSPECT", ("pause", "server1"), []),
        (161, "ALIVE", ("gossip_forge", None), []),
    ],
)
def test_a_crashed_node_is_declared_dead_in_time(tmp_path, down_s, state, other_fault, expected):
    """With two nodes, two rounds of pings take 40 s, and the longest suspicion 120 s."""
    run = scripted_run().copy().run
    run.add_line("nemesis", "crash", node="server2", value={"state": "broken"})
    if other_fault is not None:
        run.add_line("nemesis", other_fault[0], node=other_fault[1], value={"state": "broken"})
    later(run, down_s)
    run.add_line("run", "crashed", node="server2", value={"server1": state})
    run.add_line("nemesis", "crash", node="server2", value={"state": "mending"})
    assert [violation.check for violation in audited(run, tmp_path).violations] == expected
