"""The oracle of drawn races: every step comes after its cause, and the latency's parts are where the time went."""

import os
import re
from random import Random

import pytest

from sim.report.audited import audit_and_report
from sim.runs.run_folder import RunFolder
from sim.runs.virtual_run import VirtualRun
from sim.scenario.cpu import default_profile
from sim.scenario.load import scenario_from_data

pytestmark = pytest.mark.slow


def play(folder, crowd, **sections):
    scenario = {"name": "race", "time": {"duration_s": 6}, "fleet": {"crowds": [crowd]}} | sections
    VirtualRun(scenario_from_data(scenario, "race"), RunFolder(folder), "test", lambda _: None).play()
    return audit_and_report(folder)


def check_order(texts):
    def place(pattern):
        return next(at for at, text in enumerate(texts) if re.search(pattern, text))

    versions = [int(found[1]) for text in texts if (found := re.search(r"version 1-(\d+)", text))]
    assert versions == sorted(versions)
    entered = [text[0] for text in texts if "enters the mailbox" in text]
    decisions = re.findall(r"\b([A-E]) (?:gets the window|is refused)", "\n".join(texts))
    assert [who for who in entered if who in decisions] == [who for who in decisions if who in entered]
    for at, text in enumerate(texts):
        if decided := re.search(r"\b([A-E]) (gets the window|is refused)", text):
            who = decided[1]
            assert place(rf"^{who} \(") < place(rf"^{who}\b.* (enters|locks|reads) ") < at < place(f"{who} is answered")
        if refused := re.search(r"([A-E]) is refused: ([A-E]) has", text):
            assert place(f"{refused[2]} gets the window") < at
        if locked_out := re.search(r"\b([A-E]) holds the lock", text):
            assert place(rf"^{locked_out[1]}\b.* locks ") < at


@pytest.mark.parametrize("seed", range(int(os.environ.get("RACE_SEEDS", "6"))))
def test_a_race_is_drawn_in_the_order_in_which_it_happened(tmp_path, seed):
    rng = Random(seed)
    crowd = {"drivers": rng.choice([3, 20, 250]), "every_s": 2, "windows": rng.choice(["same", "overlapping"])}
    strategy = rng.choice(["mailbox", "mailbox", "mailbox", "row_lock", "optimistic", "none"])
    if strategy in ("optimistic", "none"):  # retries and double bookings grow with the square of the crowd
        crowd["drivers"] = min(crowd["drivers"], 20)
    network = {"nodes": rng.randint(1, 3), "points_per_node": 1, "strategy": strategy}
    virtual = rng.choice([{}, {}, {"cpu": "none"}]) | rng.choice([{}, {"latency_ms": 1}, {"fsync_ms": 20}])
    diagrams = play(tmp_path, crowd, seed=seed, network=network, virtual=virtual).diagrams
    assert diagrams
    for diagram in diagrams:
        check_order([step.text for step in diagram.steps])


@pytest.mark.parametrize("drivers", [40, 1_000])
def test_the_last_driver_of_a_crowd_waits_for_the_decisions_of_all_others(tmp_path, drivers):
    network = {"nodes": 1, "points_per_node": 1}
    report = play(tmp_path, {"drivers": drivers, "at_s": 1}, network=network, virtual={"latency_ms": 1})
    reserve = next(way for way in report.ways if way.kind == "reserve")
    decision_ms = default_profile().loop_us.reserve / 1000
    assert reserve.decide.mean_ms == pytest.approx(decision_ms, rel=0.01)
    commits_ms = max(0, drivers - 64) * default_profile().loop_us.record / 1000  # those of the earlier turns
    assert reserve.queue.max_ms == pytest.approx(drivers * decision_ms + commits_ms, rel=0.2)
    assert report.queues.nodes[0].deepest >= drivers - 64


def test_without_cpu_time_the_wait_is_not_tested(tmp_path):
    sections = {"network": {"points_per_node": 12}, "virtual": {"cpu": "none", "fsync_ms": 50}}
    report = play(tmp_path, {"drivers": 50, "point": "server1.p1"}, slo=["max(queue_ms) < 1ms"], **sections)
    assert not report.slo[0].tested
    assert not report.has_waits
    assert [queue.node for queue in report.queues.nodes if queue.requests >= 50] == ["server1"]
