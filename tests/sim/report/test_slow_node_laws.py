"""Laws about slow nodes and recoveries, which the report of every drawn scenario must obey."""

import warnings
from pathlib import Path
from random import Random
from typing import Any

import pytest

import recarga
from sim.report.files import read_report
from sim.report.model import Report
from sim.report.routes import outlier_words

pytestmark = pytest.mark.slow

DURATION_S = 12
SEEDS = [1, *(pytest.param(seed, marks=pytest.mark.nightly) for seed in range(2, 12))]


def play(folder: Path, rng: Random, nodes: int, faults: list[dict[str, Any]], **fleet: Any) -> Report:
    """Play enough visits for each node to get some local changes, which are one in ``nodes`` squared."""
    scenario = {
        "name": "laws",
        "extends": "short_visits",
        "seed": rng.randrange(10**6),
        "time": {"duration_s": DURATION_S},
        "network": {"nodes": nodes, "points_per_node": 40},
        "fleet": {"look_radius_m": 20_000, "rate_per_s": 4 * nodes} | fleet,
        "faults": faults,
        "slo": [],
    }
    with warnings.catch_warnings(action="ignore"):
        recarga.run(scenario).save(folder / "run")
    return read_report(folder / "run")


def drawn_network(rng: Random) -> tuple[int, str]:
    """Return a number of nodes, and one of the nodes."""
    nodes = rng.randint(2, 6)
    return nodes, f"server{rng.randint(1, nodes)}"


@pytest.mark.parametrize("kind", ["delay", "disk_slow", "cpu_slow"])
@pytest.mark.parametrize("seed", SEEDS)
def test_the_one_slow_node_is_named(seed: int, kind: str, tmp_path: Path) -> None:
    rng = Random(f"{seed} {kind}")
    nodes, node = drawn_network(rng)
    parameters = {
        "delay": {"hosts": [node], "delay_ms": rng.randint(30, 300)},
        "disk_slow": {"node": node, "factor": rng.randint(20, 150)},
        "cpu_slow": {"node": node, "factor": rng.randint(40, 100)},
    }[kind]
    report = play(tmp_path, rng, nodes, [{"kind": kind, "at_s": 0, "for_s": DURATION_S} | parameters])
    assert report.requests is not None
    (slow,) = report.requests.slow_nodes
    assert slow.until_s - slow.from_s >= 0.75 * DURATION_S
    assert outlier_words(report).startswith(f"{node} was slow")
    assert f"<strong>{node} was slow" in (tmp_path / "run" / "report.html").read_text()
    assert node in report.faults[0].words
    assert report.verdict == "PASS"


@pytest.mark.parametrize(("at_s", "for_s", "factor"), [(0, DURATION_S, 9), (5, DURATION_S / 3, 50)])
def test_a_node_is_named_although_it_was_only_a_little_slow_or_for_a_third_of_the_run(
    at_s: float, for_s: float, factor: int, tmp_path: Path
) -> None:
    fault = {"kind": "disk_slow", "node": "server2", "at_s": at_s, "for_s": for_s, "factor": factor}
    report = play(tmp_path, Random(1), 3, [fault], rate_per_s=30)
    assert report.requests is not None
    medians_ms = report.requests.owner_medians["changes"].local_ms
    assert medians_ms["server2"] < medians_ms["server1"] + 20
    assert [slow.node for slow in report.requests.slow_nodes] == ["server2"]


@pytest.mark.parametrize("seed", SEEDS)
def test_no_node_is_called_slow_for_a_crowd_or_a_crash(seed: int, tmp_path: Path) -> None:
    rng = Random(seed)
    nodes, node = drawn_network(rng)
    crowd = {"drivers": rng.randint(100, 400), "at_s": rng.randint(1, 10), "point": "server1.p01"}
    crash = {"kind": "crash", "node": node, "at_s": rng.randint(1, 6), "for_s": rng.randint(1, 5)}
    report = play(tmp_path, rng, nodes, [crash][: seed % 2], crowds=[crowd][: seed % 3])
    assert report.requests is not None
    assert len(report.requests.owner_medians["changes"].local_ms) > 1
    failed = [(node, None)] * (seed % 2)
    assert [(slow.node, slow.median_ms) for slow in report.requests.slow_nodes] in ([], failed)


@pytest.mark.parametrize("seed", SEEDS)
def test_no_recovery_ends_while_its_node_is_down(seed: int, tmp_path: Path) -> None:
    rng = Random(seed)
    nodes, node = drawn_network(rng)
    down = {"kind": "crash", "node": node, "at_s": 2, "for_s": rng.uniform(5, 7)}
    kinds = [{"kind": "crash"}, {"kind": "pause"}, {"kind": "disk_slow", "factor": 5}]
    others = [kind | {"node": node, "at_s": rng.uniform(0.5, 5), "for_s": rng.uniform(0.2, 1.9)} for kind in kinds]
    report = play(tmp_path, rng, nodes, [down, *others], rate_per_s=8)
    (outage,) = (fault for fault in report.faults if fault.for_s == down["for_s"])
    assert outage.mending is not None
    assert outage.recovery_s is not None
    for fault in report.faults:
        if fault.mending is not None and fault.recovery_s is not None:
            end_s = fault.mending.at_s + fault.recovery_s
            assert not outage.broken.at_s + 1e-6 < end_s < outage.mending.at_s, fault
