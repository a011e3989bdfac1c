"""What the readings of two nodes say about lags, holes, limits and recoveries."""

from pathlib import Path
from types import SimpleNamespace

import orjson
import pytest

from nodes.features.load_tests.versions import VersionEntry, Versions
from sim.errors import MeasureError
from sim.measure.limits.figures import Measured
from sim.measure.limits.judging import LimitResult, judge_limit
from sim.measure.node_record import GossipRates
from sim.measure.observations import Observations, Series
from sim.measure.propagation.figures import oldest_missing_ms, staleness_figures
from sim.measure.propagation.lags import Hole, Lag, Propagation, StaleMark, read_propagation
from sim.measure.recording import read_recording
from sim.report.load_summary import propagation_words
from sim.report.watch.live_record import LiveStaleness
from sim.runs.version_recorder import VersionRecorder
from sim.scenario.limits.parser import Limit
from tests.sim.measure.made_run import MadeRun

NODES = ("a", "b")
POINT = "a.p"


class Script:
    """A record in which ``a`` owns a point that ``b`` holds. The clock of ``b`` is 1,000 s ahead."""

    def __init__(self, folder: Path) -> None:
        self.path = folder / "versions.jsonl"
        self._recorder = VersionRecorder(self.path)
        self.read("a", 0, (0, "owned", POINT, 1, 1), is_snapshot=True)
        self.read("b", 0, (0, "held", POINT, 1, 1), is_snapshot=True)

    def read(self, node, at_s, *entries, is_snapshot=False, end=None, takes_s=0.0) -> None:
        ahead_s = 1_000 * (node == "b")
        shifted = [VersionEntry(entry_s + ahead_s, *rest) for entry_s, *rest in entries]
        self._recorder.add(node, at_s + takes_s, Versions(at_s + ahead_s, 0, is_snapshot, shifted), end)

    def finish(self, *nodes: str) -> Propagation:
        for node in nodes:
            self.read(node, 60, end="run")
        return read_propagation(self.path, NODES)


def periods(propagation: Propagation) -> list[tuple[float, float, str]]:
    return [(lag.from_s, lag.until_s, lag.ended_by) for lag in propagation.lags]


def lag(from_s: float, until_s: float, node: str = "b", ended_by: str = "gossip") -> Lag:
    return Lag(from_s, POINT, (1, 2), node, until_s, ended_by)


def test_a_later_version_brings_all_earlier_changes_however_slow_its_reading_was(tmp_path):
    script = Script(tmp_path)
    script.read("b", 9, (5, "repair", POINT, 1, 3), takes_s=3)
    script.read("a", 9, *((seq, "durable", POINT, 1, seq) for seq in (2, 3, 4)))
    found = script.finish(*NODES)
    assert periods(found) == [(2, 5, "repair"), (3, 5, "repair"), (4, 60, "run")]
    assert (found.holes, found.settled_s(3), found.settled_s(4)) == ([], 5, float("inf"))


def test_a_node_that_holds_no_point_lacks_no_change(tmp_path):
    script = Script(tmp_path)
    script.read("a", 9, (2, "durable", POINT, 1, 2), (4, "durable", POINT, 1, 3))
    script.read("b", 9, (3, "dropped", POINT), (8, "gossip", POINT, 1, 3))
    assert periods(script.finish(*NODES)) == [(2, 3, "dropped")]


def test_a_forged_version_hides_no_later_change(tmp_path):
    script = Script(tmp_path)
    script.read("a", 9, (5, "durable", POINT, 1, 2))
    script.read("b", 9, (1, "gossip", POINT, 1, 99), (8, "repair", POINT, 1, 2))
    assert periods(script.finish(*NODES)) == [(5, 8, "repair")]


@pytest.mark.parametrize(("end", "lags"), [("process", [(5, 21, "gossip")]), (None, [])])
def test_a_commit_that_a_killed_process_never_noticed_counts_if_the_time_of_the_kill_is_known(end, lags, tmp_path):
    script = Script(tmp_path)
    script.read("a", 5, end=end)
    script.read("a", 20, (20, "owned", POINT, 2, 2), is_snapshot=True)
    script.read("b", 22, (21, "gossip", POINT, 2, 2))
    found = script.finish(*NODES)
    assert periods(found) == lags
    assert found.holes == ([] if end else [Hole("a", 5, 20)])


def test_lost_entries_and_a_missing_last_reading_are_holes(tmp_path):
    script = Script(tmp_path)
    script.read("a", 9, (2, "durable", POINT, 1, 2), (7, "durable", POINT, 1, 3))
    script.read("b", 4, (3, "stale", "a"), (3, "stale", "stranger"))
    script.read("b", 30, (30, "held", POINT, 1, 3), is_snapshot=True)
    found = script.finish("a")
    assert periods(found) == [(2, 4, "hole")]
    assert found.marks == [StaleMark(3, 4, "b", "a")]
    assert found.holes == [Hole("b", 4, 30), Hole("b", 30, None)]


def test_a_run_without_the_record_is_one_hole_unless_it_has_a_single_node(tmp_path):
    assert read_propagation(tmp_path / "none", NODES).holes == [Hole("a", 0, None), Hole("b", 0, None)]
    assert read_propagation(tmp_path / "none", ["a"]) == Propagation()


def test_a_damaged_record_is_named_and_an_unfinished_line_is_left_out(tmp_path):
    script = Script(tmp_path)
    script.path.write_bytes(script.path.read_bytes() + b'{"node"')
    assert len(script.finish().holes) == 2
    script.path.write_bytes(orjson.dumps({"node": "a"}) + b"\n")
    with pytest.raises(MeasureError, match=r"versions\.jsonl: is damaged"):
        script.finish()


def test_the_live_view_shows_a_missing_change_until_it_arrives(tmp_path):
    script = Script(tmp_path)
    live = LiveStaleness(script.path, NODES)
    script.read("a", 3, (2, "durable", POINT, 1, 2))
    assert live(0) == {"a": 0, "b": 0}
    script.read("b", 4)
    assert live(1) == {"b": 2_000}
    script.read("b", 6, (5, "gossip", POINT, 1, 2))
    assert live(2) == {"b": 3_000}
    script.read("b", 7)
    assert live(3) == {"b": 0}


def test_the_figures_tell_when_the_last_holder_knew():
    lags = [lag(1, 1.1), lag(1, 3.5, "c"), lag(5, 5.2), lag(5, 5.3, "c", "process")]
    propagation = Propagation([lags[0].change, lags[2].change], lags)
    figures = staleness_figures(propagation, GossipRates(1, [], [], mean_per_s=3), 6, 1, 6)
    assert (figures.changes, figures.looked, figures.never_arrived, figures.messages_per_change) == (2, 4, 1, 9)
    assert (figures.all_know_p50_ms, figures.all_know_p99_ms) == (300, 2_500)
    assert figures.worst_ms == [-1, 1_000, 2_000, 2_500, -1, 300]
    assert oldest_missing_ms(lags, 2) == {"b": {0: 100, 2: 200}, "c": {0: 1_000, 1: 2_500, 2: 300}}


def test_a_change_that_a_holder_still_lacks_at_the_end_has_no_time_until_all_knew():
    lags = [lag(1, 1.1), lag(2, 2.2), lag(3, 3.3), lag(3, 3.4, "c", "run")]
    figures = staleness_figures(Propagation([one.change for one in lags[:3]], lags), None, 6, 1, 6)
    assert (figures.all_know_p50_ms, figures.all_know_p99_ms, figures.unfinished) == (200, None, 1)
    assert propagation_words(SimpleNamespace(staleness=figures)) == (
        "All running nodes that hold a point knew its change after 200 ms in the median. "
        "When the run ended, 1 of 3 changes had not reached every node that holds the point."
    )


@pytest.mark.parametrize(
    ("limit", "hole", "result", "figure"),
    [
        ("max(staleness_ms) < 9s", None, LimitResult.PASS, 8_000),
        ("max(staleness_ms) < 3s until 4s", None, LimitResult.PASS, 2_000),
        ("max(staleness_ms) < 3s from 9s", None, LimitResult.FAIL, 8_000),
        ("max(staleness_ms) < 3s from 11s", None, LimitResult.NO_DATA, None),
        ("max(staleness_ms) < 9s", (20, 30), LimitResult.NOT_TESTED, 8_000),
        ("max(staleness_ms) < 3s", (20, 30), LimitResult.FAIL, 8_000),
        ("max(staleness_ms) < 9s until 20s", (20, 30), LimitResult.PASS, 8_000),
        ("recovery_s < 6", None, LimitResult.PASS, 5),
        ("recovery_s < 6", (20, 30), LimitResult.PASS, 5),
        ("recovery_s < 6", (1, 10.5), LimitResult.PASS, 5.5),
        ("recovery_s < 6", (1, None), LimitResult.NOT_TESTED, 5),
        ("recovery_s < 4", (1, None), LimitResult.FAIL, 5),
    ],
)
def test_no_limit_passes_on_a_hole(limit, hole, result, figure, tmp_path):
    run = MadeRun(scale=1)
    run.fault("broker_crash", None, 1, 5, 5)
    recording = read_recording(run.write(tmp_path / "run") / "history.jsonl")
    propagation = Propagation(lags=[lag(2, 10)], holes=[Hole("b", *hole)] if hole else [])
    judged = judge_limit(Limit(limit=limit), Measured(recording, propagation=propagation))
    assert (judged.result, judged.figure) == (result, figure)


@pytest.mark.parametrize(("label", "values"), [("view", []), ("change", [7])])
def test_the_views_that_an_older_sweep_has_stored_are_no_lags(label, values):
    stored = Observations(Series(), Series(), Series(), Series(), Series.of([(0.5, 1, 7, (label,))]), {}).to_bytes()
    assert Observations.from_bytes(stored).staleness_ms.value == values
