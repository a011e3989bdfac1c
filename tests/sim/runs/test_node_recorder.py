"""The recorder puts each period of a node's activity into the step in which the period began."""

from nodes.domain.cluster import NodeState
from nodes.features.load_tests.activity import Activity, MemberChange, Period
from sim.runs.node_recorder import NodeRecorder
from sim.scenario.load import scenario_from_data


def test_a_late_or_repeated_period_counts_once_in_its_own_step_and_nothing_counts_after_the_load():
    scenario = scenario_from_data({"name": "s", "time": {"duration_s": 4}}, "s").scenario
    recorder = NodeRecorder(scenario, ["a"], 1)
    for end_s in recorder.ends_s:
        recorder.end_step(end_s, {})
    before_pause = Period(1, 9, {}, {"a.p": 7}, [MemberChange(101.5, "b", NodeState.SUSPECT)], began_s=100.97)
    after_load = Period(2, 50, {}, {"a.p": 50}, [MemberChange(106, "b", NodeState.ALIVE)], began_s=105)
    for _ in range(2):
        recorder.add_activity("a", 7, Activity(1, 107, [before_pause, after_load]))
    assert recorder.record.mailboxes == [{}, {"a.p": 7}, {}, {}]
    assert recorder.record.nodes["a"].admission_max == [None, 9, None, None]
    assert [(held.from_s, held.until_s) for held in recorder.record.suspicions] == [(1.5, None)]
