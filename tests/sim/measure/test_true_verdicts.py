"""Limits, recoveries, charts and comparisons, judged by figures that are counted from the histories of real runs."""

import json
import os
import random
import re
import warnings

import pytest

import recarga
from sim.measure.limits.judging import Measured, judge_limit
from sim.measure.recording import read_recording
from sim.report.files import read_report
from sim.scenario.limits.parser import Limit
from sim.scenario.load import scenario_from_data
from sim.studies.experiments.comparison import compare

pytestmark = pytest.mark.slow

DURATION_S = 120
CROWDS = {"crowds": [{"drivers": 5, "every_s": 2}]}
SPELLINGS = {
    "share of goodput": [
        "goodput >= {percent} %",
        "goodput >= {percent}",
        "goodput >= {whole_percent}",
        "goodput >= {value}",
        "rate(goodput) > {percent}%",
        "goodput / offered > {value}",
        "goodput / offered > {percent}",
        "100 * goodput / offered > {percent} %",
    ],
    "share of errors": [
        "errors < {percent} %",
        "errors < {percent}",
        "errors < {value}",
        "rate(errors) < {percent} %",
        "error_rate < {value}",
        "error_rate <= {percent}",
        "errors / offered < {percent}",
        "error_rate * 100 < {percent} %",
    ],
    "goodput per second": ["goodput > {value}/s", "accepted + refused > {value} /s", "rate(goodput) > {value}"],
    "errors per second": ["errors < {value}/s", "error_rate < {value}/s", "rate(errors) < {value}/s"],
    "slowest second": [
        "max < {value}s",
        "p100 < {thousandths}",
        "max(latency_ms) / 1000 < {value}s",
        "max * 0.001 < {thousandths} ms",
        "max / 1000 < {value}",
        "max * 1000 < {value}s",
    ],
}


def play(folder, **sections):
    scenario = {"name": "s", "time": {"duration_s": DURATION_S}, "network": {"nodes": 1, "points_per_node": 3}}
    with warnings.catch_warnings(action="ignore"):
        recarga.run(scenario | sections).save(folder)
    return folder


def requests(folder):
    pending = {}
    for line in map(json.loads, (folder / "history.jsonl").read_text().splitlines()):
        if line["type"] == "invoke" and line.get("class") in ("car", "crowd"):
            pending[line["process"]] = line
        elif line["process"] in pending:
            yield pending.pop(line["process"]), line


def counted(folder):
    pairs = list(requests(folder))
    failed = [
        (asked["intended_ns"] < DURATION_S * 1e9, response.get("status", 500) >= 429) for asked, response in pairs
    ]
    errors = sum(has_failed for _, has_failed in failed) / len(pairs)
    return {
        "share of goodput": 1 - errors,
        "share of errors": errors,
        "goodput per second": failed.count((True, False)) / DURATION_S,
        "errors per second": failed.count((True, True)) / DURATION_S,
        "slowest second": max(response["time_ns"] - asked["intended_ns"] for asked, response in pairs) / 1e9,
    }


def drawn_limit(draw, healthy, disastrous):
    figure = draw.choice(list(SPELLINGS))
    value = round(healthy[figure] + draw.uniform(0.1, 0.9) * (disastrous[figure] - healthy[figure]), 3) + 0.0001
    numbers = {"value": value, "percent": value * 100, "thousandths": value * 1000, "whole_percent": round(value * 100)}
    text = draw.choice(SPELLINGS[figure]).format(**{name: round(number, 4) for name, number in numbers.items()})
    left, relation, right = re.split(" ([<>]=?) ", text)
    mirrored = relation.translate(str.maketrans("<>", "><"))
    return draw.choice([text, f"{right} {mirrored} {left}"])


def test_each_limit_or_its_advice_tells_a_healthy_run_from_a_disaster(tmp_path):
    frozen = [{"kind": "pause", "node": "server1", "at_s": 10, "for_s": 100}]
    folders = play(tmp_path / "healthy", fleet=CROWDS), play(tmp_path / "disaster", fleet=CROWDS, faults=frozen)
    figures = [counted(folder) for folder in folders]
    runs = [Measured(read_recording(folder / "history.jsonl"), load_s=DURATION_S) for folder in folders]
    for seed in range(int(os.environ.get("DRAWN_LIMITS", "300"))):
        text = drawn_limit(random.Random(seed), *figures)
        said = " ".join(scenario_from_data({"name": "s", "time": {"duration_s": 600}, "slo": [text]}, "s").warnings())
        advice = re.search("'([^']+)'$", said)
        limit = Limit(limit=advice[1] if advice else text)
        assert [judge_limit(limit, run).verdict for run in runs] == ["PASS", "FAIL"], (text, said)


def test_a_recovery_lasts_as_long_as_lists_are_stale(tmp_path):
    cut = {"kind": "partition", "groups": [["server1", "broker", "vehicles"], ["server2"]], "at_s": 5, "for_s": 70}
    network = {"nodes": 2, "points_per_node": 20}
    time = {"duration_s": 150, "drain_s": 0}
    folder = play(tmp_path / "run", time=time, network=network, fleet={"vehicles": 150}, faults=[cut])
    stale_s = [
        asked["time_ns"] / 1e9 - 75 for asked, response in requests(folder) if response.get("value", {}).get("stale")
    ]
    (fault,) = read_report(folder).faults
    assert 0 < max(stale_s) <= fault.recovery_s < max(stale_s) + 10


def test_a_short_load_fills_its_charts_and_another_seed_is_no_regression(tmp_path):
    network = {"nodes": 1, "points_per_node": 30}
    one, two = (play(tmp_path / str(seed), seed=seed, network=network, fleet={"vehicles": 12}) for seed in (1, 2))
    report = read_report(one)
    assert report.timeline.span_s < report.run.duration_s / 2
    assert report.timeline.bucket_s <= DURATION_S / 20
    assert sum(report.timeline.offered) == report.bookings.offered
    assert len(report.activity.charging) * report.activity.civil_bucket_ms >= report.run.duration_s * 1000
    for comparison in (compare(one, two, 0), compare(two, one, 0)):
        assert not comparison.has_regressed
        assert not any(change.verdict == "better" for change in comparison.changes)
