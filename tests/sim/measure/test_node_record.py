"""The record of the nodes over time, as older runs kept it."""

import json

from sim.measure.node_record import read_node_record


def test_the_files_of_an_older_run_give_a_record(tmp_path):
    counters = [{"a": [0, 0], "b": [0, 0]}, {"a": [4, 8]}]
    (tmp_path / "gossip.json").write_text(json.dumps({"at_s": [0, 2], "counters": counters}))
    gossip = read_node_record(tmp_path / "steps.json", 3).gossip()
    assert (gossip.published, gossip.received, gossip.mean_per_s) == ([2, 2, None], [4, 4, None], 6)

    nodes = {name: {"cpu_share": [0.1, 0.3], "memory_mb": [], "last_start": 0} for name in "ab"}
    (tmp_path / "usage.json").write_text(json.dumps({"step_s": 1.5, "nodes": nodes}))
    record = read_node_record(tmp_path / "steps.json", 3)
    assert (record.highest("peak_cpu_share"), record.gossip().received) == (0.3, [4, None])
