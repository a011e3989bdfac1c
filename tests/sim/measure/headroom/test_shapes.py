"""The headroom of drawn load tests is never too high, nothing that is added raises it, and its sentence is true.

The figures are recounted from the history and the nodes' record, without the laboratory's code.
"""

import csv
import json
import os
import re
from random import Random
from statistics import fmean

import pytest
from pydantic import TypeAdapter

from sim.scenario.faults import Fault
from tests.sim.measure.headroom.machines import failed_limits
from tests.sim.measure.headroom.shapes import FAULTS, LOAD_S, Drawn
from tests.sim.report.load_tests import history

NIGHTLY_SEEDS = range(*map(int, os.environ.get("HEADROOM_SEEDS", "200:240").split(":")))
TWO_VANS = [{"drivers": 2, "every_s": 1, "until_s": LOAD_S}]


def due_times_s(folder):
    """Return when the first attempts and the stations' calls were due."""
    times_s = []
    keys = set()
    for line in history(folder):
        if line["type"] != "invoke" or "tidying" in line or line.get("class") in ("watcher", "reader", "aftermath"):
            continue
        if "retry" not in line.get("value", {}) and line.get("key") not in keys:
            times_s.append(line["intended_ns"] / 1e9)
        keys |= {line["key"]} if "key" in line else set()
    if (folder / "ocpp.jsonl").exists():
        lines = map(json.loads, (folder / "ocpp.jsonl").read_text().splitlines())
        times_s += [line["at_s"] for line in lines if line["kind"] == "call" and "tidying" not in line]
    return times_s


def seconds(words):
    units = {"h": 3_600, "min": 60, "s": 1}
    return sum(float(number) * units[unit] for number, unit in re.findall(r"([\d.]+) (h|min|s)\b", words))


def check_sentence(folder, summary, report):
    first = report["headroom"]["resources"][0]
    (line,) = (line for line in summary.splitlines() if line.startswith("Headroom"))
    said = re.search(r"\((?:([\d.]+) % busy in|estimated for) the (.+?) from (.+?), w\w+ ([\d.,]+) requests a", line)
    share, length, begin, rate = said.groups()
    length_s = first["until_s"] - first["at_s"]
    assert seconds(length) == pytest.approx(length_s, abs=0.5)
    if ":" not in begin:
        assert seconds(begin) == pytest.approx(first["at_s"], abs=0.5)
    count = sum(first["at_s"] <= at_s < first["until_s"] for at_s in due_times_s(folder))
    assert first["requests_per_s"] == pytest.approx(count / length_s)
    assert float(rate.replace(",", "")) == pytest.approx(count / length_s, rel=0.05)
    if share is None:
        return
    busy = json.loads((folder / "steps.json").read_text())["busy"]
    steps = zip(busy["ends_s"], busy["seconds"][first["name"]], strict=True)
    busy_s = sum(time_s for end_s, time_s in steps if first["at_s"] < end_s <= first["until_s"])
    assert float(share) / 100 == pytest.approx(busy_s / length_s, rel=0.05)
    if not (folder / "tables/steps.csv").exists():  # a run with only stations has no charts of requests
        return
    rows = csv.DictReader((folder / "tables/steps.csv").read_text().splitlines())
    column = f"cpu_share.{first['name']}"
    shown = [
        float(row[column])
        for row in rows
        if row.get(column) and first["at_s"] <= float(row["from_s"]) < first["until_s"]
    ]
    if shown and first["until_s"] <= LOAD_S:
        assert float(share) / 100 == pytest.approx(fmean(shown), rel=0.05)


def busiest_share(folder, seconds):
    """Return the highest busy share of any resource in so many whole seconds."""
    busy = json.loads((folder / "steps.json").read_text())["busy"]
    assert busy["ends_s"][:LOAD_S] == list(range(1, LOAD_S + 1))
    starts = range(LOAD_S - seconds + 1)
    return max(fmean(times_s[at : at + seconds]) for times_s in busy["seconds"].values() for at in starts)


def judge(seed, folder):
    """Check the laws for one draw. Returns how busy the busiest resource is at the load that a drawn variant promises."""
    drawn = Drawn.of(seed)
    variants = {"calm": {}, "fault": {"has_fault": True}, "more": {"more_crowds": TWO_VANS}}
    if drawn.shape != "stations":  # stations are never quiet
        variants["quiet"] = {"has_quiet_time": True}
    factors = {}
    for name, changes in variants.items():
        summary, report = drawn.play(folder / name, **changes)
        if (factor := report["headroom"]["factor"]) is not None:
            factors[name] = factor
            check_sentence(folder / name, summary, report)
    promised = factors.get(Random(seed).choice(list(variants)), factors["calm"])
    _, report = drawn.play(folder / "promised", times=promised)
    share = busiest_share(folder / "promised", drawn.peak_s)
    print(drawn, {name: round(factor, 2) for name, factor in factors.items()}, f"then {share:.2f} busy", flush=True)
    assert share <= 0.95
    assert failed_limits(report) == []
    assert max(factors.values()) <= 1.1 * factors["calm"]
    return share


def test_every_kind_of_fault_is_drawn():
    assert set(FAULTS) == set(TypeAdapter(Fault).json_schema()["discriminator"]["mapping"])


@pytest.mark.slow
def test_the_laws_hold_for_a_crowd_whose_owner_is_paused(tmp_path):
    assert judge(1, tmp_path) >= 0.55


@pytest.mark.nightly
@pytest.mark.timeout(7_200)
def test_the_laws_hold_for_all_shapes_and_nine_of_ten_figures_are_near_the_truth(tmp_path_factory, subtests):
    shares = []
    for seed in NIGHTLY_SEEDS:
        with subtests.test(seed=seed):
            shares.append(judge(seed, tmp_path_factory.mktemp(f"seed{seed}")))
    assert sum(share >= 0.55 for share in shares) >= 0.9 * len(NIGHTLY_SEEDS)
