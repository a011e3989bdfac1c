"""Laws about the spread of changes, over drawn scenarios.

The laws read the run's files as plain JSON, and recount by brute force, so they share no code with the measures.
``PROPAGATION_SEEDS=100:150`` plays other seeds.
"""

import json
import os
import warnings
from collections import Counter, defaultdict
from dataclasses import dataclass, field
from itertools import product
from math import inf
from pathlib import Path
from random import Random
from typing import Any

import pytest

import recarga
from sim.measure.propagation.lags import read_propagation
from sim.report.files import read_report
from sim.runs.version_sampler import VirtualVersionSampler
from tests.sim.cli.commands import command

pytestmark = pytest.mark.slow

LOAD_S = 24
ROUNDING_S = 2e-6
KINDS = (
    *("crash", "restore", "partition", "move", "gossip_loss", "pause", "broker_crash", "takeover", "gossip_forge"),
    *("one_way", "disk_full", "loss", "failover", "broker_pause", "delay", "clock_jump", "duplicate", "disk_slow"),
    *("reorder", "gossip_repeat", "cpu_slow", "store_lock", "clock_drift"),
)
FAULTS_OF_A_RUN = 3
Json = dict[str, Any]


def seeds(quick: int, nightly: int) -> list[Any]:
    if given := os.environ.get("PROPAGATION_SEEDS"):
        return list(range(*map(int, given.split(":"))))
    return [*range(quick), *(pytest.param(seed, marks=pytest.mark.nightly) for seed in range(quick, nightly))]


def drawn_fault(rng: Random, kind: str, nodes: list[str]) -> Json:
    node = rng.choice(nodes)
    others = [host for host in (*nodes, "broker") if host != node]
    of_node = {"node": node}
    parameters = {
        "crash": of_node | {"during_commit": rng.random() < 0.5},
        "restore": of_node | {"old_s": 4},
        "move": of_node | {"old_s": 4, "paused": rng.random() < 0.5},
        "takeover": of_node | {"after": rng.choice(["kill", "stop", "freeze"])},
        "partition": {"groups": [others, [node]]},
        "one_way": {"from": others, "to": [node]},
        "gossip_forge": {"per_s": 2},
        "delay": {"delay_ms": 200},
        "reorder": {"share": 0.3, "delay_ms": 200},
        "clock_jump": of_node | {"by_s": rng.choice([-30, 30])},
        "clock_drift": of_node | {"ppm": 50_000},
        **dict.fromkeys(("pause", "disk_full", "store_lock"), of_node),
        **dict.fromkeys(("disk_slow", "cpu_slow"), of_node | {"factor": 20}),
        **{name: {"share": 0.3} for name in ("loss", "duplicate", "gossip_loss", "gossip_repeat")},
    }
    return {"kind": kind, "at_s": rng.uniform(2, 12), "for_s": rng.uniform(1, 10)} | parameters.get(kind, {})


def steady_scenario(seed: int, nodes: int, faults: list[Json], lists_per_s: float = 2) -> Json:
    """Return a scenario with two reservations a second, whatever the rate of the drivers who only read lists."""
    return {
        "name": "laws",
        "seed": seed,
        "time": {"duration_s": LOAD_S, "drain_s": 1},
        "network": {"nodes": nodes, "points_per_node": 6},
        "fleet": {
            "rate_per_s": lists_per_s,
            "look_radius_m": 20_000,
            "classes": [{"name": "looker", "looks_only": True}],
            "crowds": [{"drivers": 1, "at_s": 0.5, "every_s": 0.5}],
        },
        "virtual": {"view_reads_per_hour": 20_000},
        "faults": faults,
        "slo": [],
    }


def drawn_scenario(seed: int) -> Json:
    """Return a scenario with the seed's share of all kinds of fault. Every third network has cells."""
    rng = Random(seed)
    has_cells = seed % 3 == 2
    nodes = [f"server{number}" for number in range(1, 1 + (5 if has_cells else rng.randint(2, 4)))]
    kinds = [KINDS[(FAULTS_OF_A_RUN * seed + step) % len(KINDS)] for step in range(FAULTS_OF_A_RUN)]
    scenario = steady_scenario(seed, len(nodes), [drawn_fault(rng, kind, nodes) for kind in kinds])
    if has_cells:
        scenario["virtual"]["limits"] = {"small_network_nodes": 2}
    return scenario


def play(scenario: Json, folder: Path) -> Path:
    with warnings.catch_warnings(action="ignore"):
        recarga.run(scenario).save(folder)
    return folder


def lines_of(path: Path) -> list[Json]:
    return list(map(json.loads, path.read_text().splitlines()))


def requests_of(folder: Path) -> list[tuple[Json, Json, float, float]]:
    """Return each completed request with its response, and the times of both."""
    under_way = {}
    found = []
    for line in lines_of(folder / "history.jsonl"):
        identity = line["process"], line["f"], line.get("point"), line.get("key")
        if line["type"] == "invoke":
            under_way[identity] = line
        elif identity in under_way:
            asked = under_way.pop(identity)
            found.append((asked, line, asked["time_ns"] / 1e9, line["time_ns"] / 1e9))
    return found


@dataclass
class Record:
    """The raw record of versions, as periods."""

    durable_s: dict[tuple[str, int, int], list[float]] = field(default_factory=dict)
    """When each version became durable. A restored backup repeats versions."""
    held: defaultdict[tuple[str, str], list[list[Any]]] = field(default_factory=lambda: defaultdict(list))
    """``[from_s, until_s, version]`` for each version that a node's view had of a point."""
    marks: defaultdict[tuple[str, str], list[list[Any]]] = field(default_factory=lambda: defaultdict(list))
    end_s: float = 0.0

    @classmethod
    def of(cls, folder: Path) -> Record:
        record = cls()
        readings = lines_of(folder / "versions.jsonl")
        for reading in readings:
            node = reading["node"]
            offset_s = min(other["read_s"] - other["now_s"] for other in readings if other["node"] == node)
            for own_s, kind, subject, epoch, seq in reading["entries"]:
                record.take(node, own_s + offset_s, kind, subject, (epoch, seq))
            if reading["end"]:
                record.end_s = reading["now_s"] + offset_s
                for (holder, _), periods in (*record.held.items(), *record.marks.items()):
                    if holder == node and periods:
                        periods[-1][1] = min(periods[-1][1], record.end_s)
        return record

    def take(self, node: str, at_s: float, kind: str, subject: str, version: tuple[int, int]) -> None:
        if kind == "durable":
            self.durable_s.setdefault((subject, *version), []).append(at_s)
        elif kind != "owned":
            periods = (self.marks if kind in ("stale", "trusted") else self.held)[node, subject]
            if periods:
                periods[-1][1] = min(periods[-1][1], at_s)
            if kind not in ("trusted", "dropped"):
                periods.append([at_s, inf, version])

    def versions_between(self, node: str, point: str, from_s: float, until_s: float) -> list[tuple[int, int]]:
        return [version for begin_s, end_s, version in self.held[node, point] if begin_s <= until_s and from_s <= end_s]

    def marks_between(self, node: str, from_s: float, until_s: float) -> list[tuple[str, float, float]]:
        return [
            (peer, begin_s, end_s)
            for (observer, peer), periods in self.marks.items()
            for begin_s, end_s, _ in periods
            if observer == node and begin_s <= until_s and from_s <= end_s
        ]


@pytest.fixture(scope="module", params=seeds(8, 40))
def run(request, tmp_path_factory) -> tuple[Json, Path]:
    scenario = drawn_scenario(request.param)
    return scenario, play(scenario, tmp_path_factory.mktemp("laws") / "run")


def has_fault(scenario: Json, *kinds: str) -> bool:
    return any(fault["kind"] in kinds for fault in scenario["faults"])


def nodes_with_two_processes(scenario: Json) -> set[str]:
    """Return the nodes whose former process may still answer. The record follows only a node's latest process."""
    return {fault["node"] for fault in scenario["faults"] if fault["kind"] in ("move", "takeover")}


def check_order_of_times(folder: Path, tolerance_s: float, left_out: set[str], *, is_forged: bool = False) -> None:
    record = Record.of(folder)
    first_sent_s: dict[str, float] = {}
    compared = 0
    for asked, response, sent_s, done_s in requests_of(folder):
        sent_s = first_sent_s.setdefault(asked.get("key", ""), sent_s)  # noqa: PLW2901
        if (asked["f"], response["type"]) == ("reserve", "ok") and done_s < record.end_s:
            durable_s = record.durable_s.get((asked["point"], *response["witness"]))
            if durable_s is None:  # the process was killed between the commit and its notice, or was replaced
                assert sent_s < asked["time_ns"] / 1e9 or asked["point"].partition(".")[0] in left_out
            else:
                assert any(sent_s - tolerance_s <= at_s <= done_s + tolerance_s for at_s in durable_s), asked
                compared += 1
    assert compared >= 5
    for (_, point), periods in () if is_forged else record.held.items():
        for applied_s, _, version in periods:
            assert record.durable_s.get((point, *version), [-inf])[0] <= applied_s + tolerance_s


def check_one_lag_for_each_holder(folder: Path, tolerance_s: float) -> None:
    record = Record.of(folder)
    lags = read_propagation(folder / "versions.jsonl", sorted({node for node, _ in record.held})).lags
    assert max(Counter((lag.node, lag.change) for lag in lags).values()) == 1
    expected = []
    for (point, *version), times_s in record.durable_s.items():
        for durable_s, ((node, held_point), periods) in product(times_s, record.held.items()):
            later = [period for period in periods if period[1] > durable_s] if held_point == point else []
            if later and later[0][0] <= durable_s:
                expected.append((node, point, *version, durable_s, *end_of_lag(later, tuple(version), durable_s)))
    found = [
        (lag.node, lag.point, *lag.version, lag.from_s, lag.until_s, lag.has_arrived)
        for lag in lags
        if any(abs(at_s - lag.from_s) <= tolerance_s for at_s in record.durable_s.get((lag.point, *lag.version), ()))
    ]
    for lag, recounted in zip(sorted(found), sorted(expected), strict=True):
        assert lag == pytest.approx(recounted, abs=tolerance_s)
    figures = read_report(folder).staleness
    # The figures have every change of the load, and none that the audit has made afterwards.
    audit_s = min((sent_s for asked, _, sent_s, _ in requests_of(folder) if is_audits_last(asked)), default=inf)
    assert sum(lag.from_s <= LOAD_S for lag in lags) <= figures.looked <= sum(lag.from_s < audit_s for lag in lags)
    lags = sorted(lags)[: figures.looked]
    assert (figures.looked, figures.never_arrived) == (len(lags), sum(not lag.has_arrived for lag in lags))
    for share, all_know_ms in ((0.5, figures.all_know_p50_ms), (0.99, figures.all_know_p99_ms)):
        lacking = (
            lag for lag in lags if lag.ended_by == "run" or lag.age_ms() > (inf if all_know_ms is None else all_know_ms)
        )
        slower = len({lag.change for lag in lacking})
        assert (slower > (1 - share) * figures.changes) == (all_know_ms is None)
    assert figures.max_ms == pytest.approx(1000 * max(lag.until_s - lag.from_s for lag in lags), abs=0.01)


def is_audits_last(asked: dict[str, Any]) -> bool:
    return asked["f"] == "reserve" and asked["value"].get("driver_id", "").startswith("aftermath-")


def end_of_lag(periods: list[list[Any]], version: tuple[int, ...], durable_s: float) -> tuple[float, bool]:
    """Return when a holder first had a version or stopped holding the point, and whether the version arrived."""
    held_until_s = periods[0][0]
    for begin_s, end_s, held in periods:
        if begin_s > held_until_s:
            break
        if held >= version and begin_s > durable_s - 1:  # a version from long before its commit is forged
            return max(begin_s, durable_s), True
        held_until_s = end_s
    return held_until_s, False


def check_reads(folder: Path, tolerance_s: float, left_out: set[str]) -> None:
    record = Record.of(folder)
    compared = 0
    for asked, response, sent_s, done_s in requests_of(folder):
        if (asked["f"], response["type"]) != ("read", "ok") or asked["node"] in left_out:
            continue
        if sent_s > record.end_s + tolerance_s:  # the first of the audit's last reads still count
            continue
        node = asked["node"]
        period = sent_s - tolerance_s, done_s + tolerance_s
        marks = record.marks_between(node, *period)
        if asked["value"]["what"] == "view" and record.versions_between(node, asked["point"], period[0], sent_s):
            versions = record.versions_between(node, asked["point"], *period)
            assert tuple(response["witness"]) in versions, asked
            of_owner = [mark[1:] for mark in marks if asked["point"].startswith(f"{mark[0]}.")]
            if response["value"]["stale"]:
                assert of_owner, asked
            else:
                assert not any(begin_s < period[0] and period[1] < end_s for begin_s, end_s in of_owner), asked
            compared += 1
        elif asked["value"]["what"] == "points" and response["value"].get("stale"):
            helpers = {observer for observer, _ in record.marks} if is_large(folder) else {node}
            assert any(record.marks_between(helper, *period) for helper in helpers), asked
    assert compared or left_out


def is_large(folder: Path) -> bool:
    """Whether the network has cells, so that a list may show the views of other nodes."""
    return "small_network_nodes: 2" in (folder / "scenario.yaml").read_text()


@pytest.mark.nightly_except("0", "3", "4")
def test_a_change_is_sent_then_durable_then_applied(run):
    scenario, folder = run
    is_forged = has_fault(scenario, "gossip_forge")
    check_order_of_times(folder, ROUNDING_S, nodes_with_two_processes(scenario), is_forged=is_forged)


def test_each_change_has_one_lag_for_each_holder(run):
    check_one_lag_for_each_holder(run[1], ROUNDING_S)


def test_the_record_has_every_change_up_to_the_last_that_was_acknowledged(run):
    _, folder = run
    end_s = Record.of(folder).end_s
    nodes = {reading["node"] for reading in lines_of(folder / "versions.jsonl")}
    changes = {
        (change.point, change.version[1]) for change in read_propagation(folder / "versions.jsonl", nodes).changes
    }
    acknowledged = [
        (asked["point"], response["witness"][1])
        for asked, response, _, done_s in requests_of(folder)
        if (asked["f"], response["type"]) == ("reserve", "ok") and done_s < end_s
    ]
    assert acknowledged
    for point, last_seq in acknowledged:  # a point's first event is its creation, before the load
        assert {(point, seq) for seq in range(2, last_seq + 1)} <= changes


def test_reads_show_the_recorded_versions_and_marks(run):
    scenario, folder = run
    check_reads(folder, ROUNDING_S, nodes_with_two_processes(scenario))


def test_virtual_time_leaves_no_hole(run):
    assert read_report(run[1]).staleness.holes == []


def test_each_row_of_membership_is_true_of_the_record(run):
    _, folder = run
    held = json.loads((folder / "steps.json").read_text())["suspicions"]
    stated = []
    for row in read_report(folder).actors.suspicions:
        until_s = LOAD_S if row.until_s is None else row.until_s
        assert until_s - row.from_s >= 1
        for observer in row.observers:
            (own,) = (
                suspicion
                for suspicion in held
                if (suspicion["observer"], suspicion["peer"], suspicion["state"]) == (observer, row.node, row.state)
                if suspicion["from_s"] <= row.from_s and until_s <= until_of(suspicion)
            )
            assert until_of(own) - own["from_s"] <= until_s - row.from_s + 2
            stated.append(own)
    assert all(suspicion in stated for suspicion in held if until_of(suspicion) - suspicion["from_s"] >= 1)


def until_of(suspicion: Json) -> float:
    return LOAD_S if suspicion["until_s"] is None else suspicion["until_s"]


@pytest.mark.parametrize("seed", seeds(1, 8))
def test_recording_changes_no_history(seed, tmp_path, monkeypatch):
    recorded = play(drawn_scenario(seed), tmp_path / "recorded")
    monkeypatch.setattr(VirtualVersionSampler, "start", lambda _: None)
    unrecorded = play(drawn_scenario(seed), tmp_path / "unrecorded")
    assert Record.of(recorded).durable_s
    assert not (unrecorded / "versions.jsonl").exists()
    assert read_report(recorded).run.trace_hash == read_report(unrecorded).run.trace_hash
    assert requests_of(recorded) == requests_of(unrecorded)


def full_cut(rng: Random, others: list[str], node: str) -> list[Json]:
    """Return faults that cut a node off from the other nodes and the broker, while drivers reach every node."""
    period = {"kind": "one_way", "at_s": rng.uniform(2, 6), "for_s": rng.uniform(6, 14)}
    hosts = [*others, "broker"]
    return [period | {"from": hosts, "to": [node]}, period | {"from": [node], "to": hosts}]


@pytest.mark.parametrize("seed", seeds(1, 8))
def test_a_full_cut_shows_however_many_drivers_read(seed, tmp_path):
    faults = full_cut(Random(seed), ["server1", "server2"], "server3")
    from_s = faults[0]["at_s"]
    until_s = from_s + faults[0]["for_s"]
    reports = []
    for lists_per_s in (0.5, 5):
        folder = play(steady_scenario(seed, 3, faults, lists_per_s), tmp_path / str(lists_per_s))
        first_commit_s = min(
            done_s
            for asked, response, sent_s, done_s in requests_of(folder)
            if (asked["f"], response["type"]) == ("reserve", "ok") and sent_s > from_s
        )
        reports.append(read_report(folder))
        assert reports[-1].staleness.max_ms >= 1000 * (until_s - first_commit_s) > 0
    few, many = reports
    assert many.requests.by_kind["read"].outcomes.offered > 4 * few.requests.by_kind["read"].outcomes.offered
    assert few.staleness.max_ms == pytest.approx(many.staleness.max_ms, abs=1000)
    assert few.faults[0].recovery_s == pytest.approx(many.faults[0].recovery_s, abs=1)


@pytest.mark.system
def test_the_laws_hold_on_real_nodes(tmp_path):
    scenario = steady_scenario(1, 3, [{"kind": "broker_crash", "at_s": 2, "for_s": 3}])
    scenario["time"]["duration_s"] = 8
    folder = tmp_path / "run"
    (tmp_path / "laws.yaml").write_text(json.dumps(scenario))
    with command(tmp_path, "run", "laws.yaml", "--mode", "local", "--out", folder) as running:
        said = running.end()
    assert (folder / "report.json").exists(), said.err
    tolerance_s = 0.02  # the nodes' clocks are known only as well as their quickest response allows
    check_order_of_times(folder, tolerance_s, set())
    check_one_lag_for_each_holder(folder, tolerance_s)
    check_reads(folder, tolerance_s, set())
    report = read_report(folder)
    assert report.staleness.holes == []
    assert report.staleness.max_ms > 1000
    assert report.faults[0].recovery_s is not None
