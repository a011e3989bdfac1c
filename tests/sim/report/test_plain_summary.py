"""The summary fits one screen, and no figure in it contradicts its verdict."""

import json
import random
import re
from decimal import Decimal

import pytest

from sim.measure.limits.judging import LimitVerdict
from sim.report.verdict import limit_value
from tests.sim.cli.commands import recarga
from tests.sim.report.load_tests import history, play


def summary_of(text):
    return [line for line in text.splitlines() if not line.startswith(("starting", "driving"))]


@pytest.mark.parametrize("seed", range(3))
def test_a_passing_summary_has_at_most_40_lines_and_the_details_lose_nothing(tmp_path, seed):
    rng = random.Random(seed)
    slo = [f"p99 < {number}s" for number in range(1, rng.randint(15, 45))]
    faults = [
        {"kind": "pause", "node": "server1", "at_s": 0.5 + number / 4, "for_s": 0.05}
        for number in range(rng.randint(5, 12))
    ]
    kind = ["load", "load", "site"][seed]
    text, report = play(tmp_path / "run", 4, slo=slo, faults=faults, report=kind, fleet={"rate_per_s": 5})
    assert report["verdict"] == "PASS"
    assert len(summary_of(text)) <= 40
    assert summary_of(text)[-1].startswith("PASS: ")
    assert ("more lines in the details" in text) == (kind == "load")
    details = recarga("show", tmp_path / "run", "--details").out
    assert [limit for limit in slo if f"  {limit}  " not in details] == []


def test_a_failure_adds_its_evidence(tmp_path):
    sections = {"network": {"nodes": 2, "points_per_node": 20}, "fleet": {"rate_per_s": 10}}
    sections["faults"] = [{"kind": "crash", "node": "server2", "at_s": 1, "for_s": 1}]
    passed, _ = play(tmp_path / "passed", 4, slo=[], **sections)
    failed, _ = play(tmp_path / "failed", 4, slo=["error_rate < 1 %"], **sections)
    assert ("Reason of errors" in passed, "Reason of errors" in failed) == (False, True)
    page = (tmp_path / "failed" / "report.html").read_text()
    assert [page.count(f">{row}<") for row in ("node.server1", "owner.server1", "forwarded")] == [1, 1, 1]


@pytest.mark.parametrize(("text", "factor"), [("p99 <= {}ms", 1), ("error_rate <= {} %", 100)])
def test_a_printed_figure_is_on_the_same_side_of_the_bound_as_the_measured_one(text, factor):
    rng = random.Random(1)
    for _ in range(500):
        bound = Decimal(rng.randint(1, 99_999)) / 10 ** rng.randint(3 if factor == 100 else 0, 4)
        value = bound + rng.choice((-1, 0, 1)) * Decimal(rng.randint(1, 9)) / 10 ** rng.randint(4, 6)
        sides = {"figure": float(value) / factor, "bound": float(bound) / factor}
        limit = LimitVerdict(text.format(bound), True, None, "PASS", margin=0, note=None, **sides)
        printed = Decimal(limit_value(limit, limit.figure).split()[0].replace(",", ""))
        assert printed.compare(bound) == value.compare(bound), (limit.limit, value, printed)


@pytest.mark.slow
def test_a_driver_keeps_trying_to_stop_during_an_outage(tmp_path):
    car = {"name": "car", "walk_up_share": 1, "stay_s": "10m", "overstay_share": 0}
    play(
        tmp_path / "run",
        1200,
        network={"nodes": 1, "points_per_node": 60},
        fleet={"rate_per_s": 0.03, "classes": [car]},
        time={"duration_s": "20m", "drain_s": "1h"},
        faults=[{"kind": "crash", "node": "server1", "at_s": "10m", "for_s": "8m"}],
        slo=[],
    )
    lines = [line for line in history(tmp_path / "run") if line["f"] in ("start", "stop") and line["type"] != "invoke"]
    started, stopped = (sum((line["f"], line["type"]) == (f, "ok") for line in lines) for f in ("start", "stop"))
    assert sum((line["f"], line["type"]) == ("stop", "fail") for line in lines) > 10
    assert started == stopped


def test_the_worst_run_of_a_sweep_misses_the_limit_by_most(tmp_path):
    scenario = {"name": "disks", "extends": "short_visits", "time": {"duration_s": "2s"}, "slo": ["p99 < 25ms"]}
    scenario |= {"network": {"nodes": 1, "points_per_node": 30}, "fleet": {"rate_per_s": 5}}
    (tmp_path / "disks.yaml").write_text(json.dumps(scenario))
    options = ("--set", "virtual.fsync_ms=30,500,60", "--replications", "1", "--workers", "1")
    said = recarga("sweep", tmp_path / "disks.yaml", *options, "--out", tmp_path / "sweep")
    assert re.search(r"the worst \([^)]*500", said.out), said.out


@pytest.mark.parametrize(("receivers", "is_shadowed"), [(["server2"], True), (["server2", "server3"], False)])
def test_an_entry_of_links_that_never_applies_is_named(tmp_path, receivers, is_shadowed):
    links = [
        {"from": ["server1"], "to": ["server2"], "latency_ms": 80},
        {"from": ["server1"], "to": receivers, "loss_share": 0.5},
    ]
    (tmp_path / "links.yaml").write_text(
        json.dumps({"name": "links", "time": {"duration_s": 60}, "virtual": {"links": links}})
    )
    said = recarga("validate", tmp_path / "links.yaml")
    assert ("here links[0]" in said.out + said.err) == is_shadowed
