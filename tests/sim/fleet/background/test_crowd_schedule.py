"""The oracle of crowds: arithmetic on a drawn scenario says when each request is due, and who wins."""

import os
from collections import Counter, defaultdict
from random import Random

import pytest

from nodes.util.documents import DocumentError
from sim.audit import audit
from sim.records.history import read_history
from sim.report.build import build_report
from sim.report.html import render
from sim.runs.event_loop import run_loop
from sim.runs.real_time_run import RealTimeRun
from sim.runs.run_folder import RunFolder
from sim.runs.virtual_run import VirtualRun
from sim.scenario.load import scenario_from_data

pytestmark = pytest.mark.slow

SEEDS = int(os.environ.get("CROWD_SEEDS", "12"))
DURATION_MS = 12_000


def drawn_crowd(rng):
    """Return an entry, and the milliseconds at which its crowds come."""
    at_ms = rng.choice([0, rng.randrange(8_000)])
    entry = {
        "drivers": rng.choice([1, 2, 7, 40]),
        "at_s": at_ms / 1000,
        "within_s": rng.choice([0, 0, 0.01, 3]),
        "windows": rng.choice(["same", "overlapping", "separate"]),
        "point": rng.choice([None, "server1.p1"]),
    }
    if rng.random() < 0.3:
        return entry, [at_ms]
    every_ms = rng.choice([100, 700, 2_000])
    until_ms = min(DURATION_MS, at_ms + rng.randint(1, 8) * every_ms + rng.choice([0, 1]))
    return entry | {"every_s": every_ms / 1000, "until_s": until_ms / 1000}, range(at_ms, until_ms, every_ms)


def play(folder, mode="virtual", **sections):
    scenario = {
        "name": "crowds",
        "time": {"duration_s": DURATION_MS / 1000},
        "network": {"nodes": 2, "points_per_node": 1},
    }
    arguments = scenario_from_data(scenario | sections, "crowds"), RunFolder(folder), "test", lambda _: None
    if mode == "local":
        run_loop(RealTimeRun(*arguments).play())
    else:
        VirtualRun(*arguments).play()
    return build_report(folder, audit(folder).to_json())


def exchanges(folder, f):
    """Return the crowds' requests of one kind, each as its two lines."""
    by_process = defaultdict(list)
    for line in read_history(folder / "history.jsonl"):
        if (line.get("class"), line["f"]) == ("crowd", f):
            by_process[line["process"]].append(line)
    return list(by_process.values())


def check_schedule(folder, drawn):
    due_ms = [
        at_ms + 1000 * entry["within_s"] * driver / entry["drivers"]
        for entry, times_ms in drawn
        for at_ms in times_ms
        for driver in range(entry["drivers"])
    ]
    asked = [invoke for invoke, _ in exchanges(folder, "reserve")]
    assert sorted(invoke["intended_ns"] / 1e6 for invoke in asked) == pytest.approx(sorted(due_ms), abs=0.001)
    for part in (0, 1):  # of each entry, and of each crowd
        turns = Counter((invoke["value"]["crowd"][part], invoke["node"]) for invoke in asked)
        assert all(abs(turns[group, "server1"] - turns[group, "server2"]) <= 1 for group, _ in turns)


def check_winners(folder, drawn):
    canceled_ns = {invoke["value"]["id"]: invoke["time_ns"] for invoke, _ in exchanges(folder, "cancel")}
    crowds = defaultdict(list)
    for invoke, response in exchanges(folder, "reserve"):
        crowds[tuple(invoke["value"]["crowd"])].append((invoke, response))
    for (place, _), pairs in crowds.items():
        entry = drawn[place][0]
        starts = {invoke["value"]["start_ms"] for invoke, _ in pairs}
        won = [response["value"]["id"] for _, response in pairs if response["type"] == "ok"]
        assert len(starts) == (1 if entry["windows"] == "same" else entry["drivers"])
        assert len(won) == (entry["drivers"] if entry["windows"] == "separate" else 1)
        assert min(map(canceled_ns.get, won)) >= max(response["time_ns"] for _, response in pairs)
        assert entry["point"] in (None, pairs[0][0]["point"])


@pytest.mark.parametrize("seed", [0, *(pytest.param(seed, marks=pytest.mark.slow) for seed in range(1, SEEDS))])
def test_crowds_come_as_written_whatever_the_nodes_answer(tmp_path, seed):
    rng = Random(seed)
    drawn = [drawn_crowd(rng) for _ in range(rng.randint(1, 3))]
    fault = {"kind": rng.choice(["pause", "crash"]), "node": rng.choice(["server1", "server2"])}
    faults = [fault | {"at_s": rng.uniform(0, 4), "for_s": rng.uniform(1, 8)}] if seed % 2 else []
    fleet = {"vehicles": rng.choice([0, 0, 3]), "crowds": [entry for entry, _ in drawn]}
    report = play(tmp_path, seed=seed, fleet=fleet, faults=faults)
    check_schedule(tmp_path, drawn)
    assert report.verdict != "FAIL"
    for figures, (entry, times_ms) in zip(report.crowds, drawn, strict=True):
        assert figures.asked == figures.played == len(times_ms)
        assert figures.won + figures.lost + figures.turned_away + figures.unanswered == entry["drivers"] * len(times_ms)
    if not faults:
        check_winners(tmp_path, drawn)


@pytest.mark.system
def test_crowds_come_as_written_on_real_processes(tmp_path):
    usual = {"within_s": 0, "windows": "same", "point": None}
    drawn = [
        (usual | {"drivers": 200}, [0]),
        (usual | {"drivers": 5, "at_s": 1, "every_s": 0.5, "until_s": 2, "within_s": 0.2}, [1_000, 1_500]),
    ]
    patient = {"generator": {"late_ms_p99_max": 60_000}, "client": {"timeout_ms": 60_000}}
    report = play(tmp_path, "local", fleet={"crowds": [entry for entry, _ in drawn]}, **patient)
    check_schedule(tmp_path, drawn)
    check_winners(tmp_path, drawn)
    assert (report.verdict, report.run.scale, report.generator.connection_waits) == ("PASS", 1, 0)


def test_random_crowds_come_at_the_same_times_while_a_node_is_frozen(tmp_path):
    times = []
    for name, faults in (("calm", []), ("frozen", [{"kind": "pause", "node": "server1", "at_s": 1, "for_s": 10}])):
        play(tmp_path / name, fleet={"vehicles": 0, "crowds_per_hour": 7_200, "crowd_size": 2}, faults=faults)
        times.append([invoke["intended_ns"] for invoke, _ in exchanges(tmp_path / name, "reserve")])
    assert len(times[0]) > 20
    assert times[0] == times[1]


def test_a_limit_that_holds_only_by_the_cancellations_gets_a_warning(tmp_path):
    crash = {"kind": "crash", "node": "server1", "at_s": 6, "for_s": 6}
    fleet = {"crowds": [{"drivers": 1, "every_s": 0.5, "point": "server1.p1"}]}
    report = play(tmp_path, fleet=fleet, faults=[crash], slo=["error_rate < 40 %", "error_rate < 60 %"])
    assert [warning.partition(" holds only ")[0] for warning in report.warnings] == ["error_rate < 40 %"]


def test_a_run_that_could_not_play_its_crowds_is_invalid(tmp_path):
    network = {"nodes": 1, "points_per_node": 1, "terms": {"horizon_s": 900}}
    frozen = [{"kind": "pause", "node": "server1", "at_s": 1.5, "for_s": 9}]
    report = play(tmp_path, network=network, faults=frozen, fleet={"crowds": [{"drivers": 2, "every_s": 1}]})
    assert report.verdict == "INVALID"
    assert "of the 12 crowds of fleet.crowds[0] were played" in report.explanation


def test_the_report_tells_a_full_line_from_a_full_mailbox(tmp_path):
    report = play(tmp_path, fleet={"crowds": [{"drivers": 400}]}, virtual={"limits": {"mailbox_capacity": 100}})
    (note,) = (note.text for note in report.notes if note.key == "mailbox_capacity")
    assert report.actors.mailboxes[0].greatest_length < 100
    assert "the line before a point's mailbox was full" in note


def test_the_report_names_a_full_mailbox_and_load_that_never_came(tmp_path):
    fleet = {"crowds": [{"drivers": 20}], "crowds_per_hour": 0.01}
    virtual = {"limits": {"mailbox_capacity": 1}, "operator_acts_per_hour": 36_000}
    report = play(tmp_path, fleet=fleet, virtual=virtual)
    notes = {note.key: note.text for note in report.notes}
    assert "it holds 1 waiting request (virtual.limits.mailbox_capacity)" in notes["mailbox_capacity"]
    assert "No random crowd came" in notes["fleet.crowds_per_hour"]
    assert "asks for 120 actions" in notes["virtual.operator_acts_per_hour"]
    page = render(report)
    assert page.index("Requests by kind") < page.index("it holds 1") < page.index('id="crowds"')


@pytest.mark.parametrize(
    ("crowd", "terms", "message"),
    [
        ({"point": "server1.p9"}, {}, r"point: there is no point 'server1.p9'"),
        ({"at_s": 12}, {}, "at_s: expected a time before time.duration_s"),
        ({"every_s": 1, "until_s": 13}, {}, "until_s: expected at most"),
        ({"until_s": 3}, {}, "until_s: expected every_s"),
        ({"at_s": 3, "every_s": 1, "until_s": 3}, {}, "until_s: expected a time after"),
        ({"at_s": 10, "within_s": 3}, {}, "within_s: expected the crowd to be over"),
        ({"every_s": 0.001}, {}, "24,000,000 requests; expected at most 1,000,000"),
        ({"windows": "separate"}, {"horizon_s": 86_400}, "needs 2,000 free windows"),
        ({"windows": "overlapping"}, {"min_window_s": 1, "max_window_s": 1}, "can't share a moment"),
        ({}, {"max_reserved_s": 10}, "max_reserved_s"),
    ],
)
def test_a_crowd_that_cannot_be_played_is_refused(tmp_path, crowd, terms, message):
    with pytest.raises(DocumentError, match=rf"fleet\.crowds\[0\].*{message}"):
        play(tmp_path, network={"points_per_node": 1, "terms": terms}, fleet={"crowds": [{"drivers": 2_000} | crowd]})


def test_a_crowd_without_a_connection_for_each_driver_is_refused(tmp_path):
    with pytest.raises(DocumentError, match=r"need 250 connections to each node.*raise client.connections_max"):
        play(tmp_path, "local", client={"connections_max": 64}, fleet={"crowds": [{"drivers": 500}]})
