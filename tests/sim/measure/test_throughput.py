"""Rates and peaks agree with a recount that reads only ``history.jsonl``."""

import json
import re
from collections import Counter
from pathlib import Path
from random import Random

import pytest

from sim.measure.limits.judging import Measured, judge_limit
from sim.measure.recording import read_recording
from sim.report.build import build_report
from sim.report.run_files import read_run_files
from sim.scenario.limits.parser import Limit
from sim.studies.experiments.comparison import compare
from sim.studies.experiments.figures import format_value
from sim.studies.experiments.measuring import measure, records_of
from tests.sim.cli.commands import recarga
from tests.sim.measure.made_run import MadeRun

SERIES = {"sent": "offered", "decided": "goodput", "failed": "errors"}
"""The series of ``report.json``, with their names in limits."""


class Recount:
    """The times at which the drivers' requests were sent, decided and failed, without the final tidying up."""

    def __init__(self, history: Path, load_s: float) -> None:
        self.events = []
        self.ends_s = dict.fromkeys(SERIES, load_s)
        due_s = {}
        tidying = set()
        for line in map(json.loads, history.read_text().splitlines()):
            if line.get("class") not in ("crowd", "car") or line["process"] == "run":
                continue
            if "tidying" in line:
                tidying.add(line["process"])
            if line["process"] in tidying:
                continue
            at_s = line["time_ns"] / 1e9
            if line["type"] == "invoke":
                due_s[line["process"]] = line["intended_ns"] / 1e9
                name = "sent"
            else:
                status = line.get("status") or 500
                is_undecided = (
                    status >= 500 or status == 429 or line.get("error") in ("request-abandoned", "outcome-lost")
                )
                name = "failed" if is_undecided else "decided"
            self.events.append((name, line["f"], at_s))
            if due_s[line["process"]] < load_s <= at_s:
                self.ends_s |= dict.fromkeys(["sent"] if name == "sent" else ["decided", "failed"], at_s + 1e-10)

    def times_s(self, name, kind=None):
        return [at_s for series, f, at_s in self.events if series == name and kind in (None, f)]

    def seconds(self, name, kind=None):
        return Counter(map(int, self.times_s(name, kind)))

    def peak(self, name, kind=None):
        return max(self.seconds(name, kind).values(), default=0)

    def mean(self, name, kind=None):
        end_s = self.ends_s[name]
        return min(sum(at_s < end_s for at_s in self.times_s(name, kind)) / end_s, self.peak(name, kind))


def drawn_scenario(seed: int) -> dict:
    """Return crowds with a fault. The last crowd is answered after the load's end."""
    rng = Random(seed)
    load_s = (6, 30, 600)[seed % 3]
    fault = {"kind": ("pause", "crash")[seed % 2], "at_s": rng.randint(1, load_s // 2), "for_s": load_s // 3}
    crowds = [
        {"drivers": rng.randint(5, 30), "every_s": load_s / rng.randint(5, 12)},
        {"drivers": rng.randint(20, 80), "at_s": load_s - 0.005},
    ]
    return {
        "name": "drawn",
        "seed": seed,
        "time": {"duration_s": load_s},
        "network": {
            "nodes": rng.randint(1, 2),
            "points_per_node": 2,
            "strategy": rng.choice(["mailbox", "optimistic", "row_lock"]),
        },
        "fleet": {"crowds": crowds, "vehicles": rng.choice([0, 3])},
        "faults": [fault | {"node": "server1"}],
    }


@pytest.mark.slow
@pytest.mark.parametrize("seed", [*range(6), *(pytest.param(seed, marks=pytest.mark.nightly) for seed in range(6, 40))])
@pytest.mark.nightly_except("2", "3", "4")
def test_every_rate_and_peak_agrees_with_the_history(tmp_path: Path, seed: int) -> None:
    scenario = drawn_scenario(seed)
    fault = scenario["faults"][0]
    during = range(fault["at_s"], fault["at_s"] + fault["for_s"])
    window = f"from {during.start}s until {during.stop}s"
    scenario["slo"] = [f"rate({count}) >= 0/s{when}" for count in SERIES.values() for when in ("", f" {window}")]
    (tmp_path / "drawn.yaml").write_text(json.dumps(scenario))
    out = tmp_path / "out"
    terminal = recarga("run", tmp_path / "drawn.yaml", "--out", out, "--details").out
    report = json.loads((out / "report.json").read_text())
    recount = Recount(out / "history.jsonl", scenario["time"]["duration_s"])

    limits = iter(limit["figure"] for limit in report["slo"])
    for name in SERIES:
        assert next(limits) == pytest.approx(recount.mean(name))
        assert next(limits) == pytest.approx(sum(recount.seconds(name)[second] for second in during) / len(during))
    assert measure(records_of(read_run_files(out))).figures["goodput_per_h"] == pytest.approx(
        3600 * recount.mean("decided", "reserve")
    )

    width_s = report["throughput"]["bucket_s"]
    for name in SERIES:
        seconds = recount.seconds(name)
        series = report["throughput"][name]
        starts_s = range(0, int(recount.ends_s["decided"]) + 1, width_s)
        assert series["peaks"] == [max(seconds[start_s + at] for at in range(width_s)) for start_s in starts_s]
        assert series["per_s"] == pytest.approx(recount.mean(name))
        assert series["peak"]["count"] == seconds[series["peak"]["at_s"]] == recount.peak(name)
        mean, peak = re.search(rf"{name} ([\d.]+)/s(?: \(peak (\d+)/s\))?", terminal).groups("0")
        assert (float(mean), int(peak)) == (pytest.approx(recount.mean(name), rel=0.006), recount.peak(name))

    page = (out / "report.html").read_text()
    assert f"Requests per second (peak {recount.peak('sent')})" in page
    assert f"peak {recount.peak('sent', 'reserve')} per second" in page


@pytest.mark.parametrize(
    ("limit", "figure"),
    [
        ("rate(offered) > 0", 50),
        ("rate(goodput) > 0", 200 / 5),
        ("rate(goodput) > 0 until 2s", 50),
        ("rate(goodput) > 0 from 2s until 4s", 0),
        ("rate(goodput) > 0 from 2s", 0),
        ("rate(goodput) > 0 from 4.9s until 5.1s", 100),  # not 500: no second had so many
        ("goodput > 0 from 2s until 4s", 0),
        ("goodput / offered > 0 from 2s until 4s", 1),
        ("goodput > 90 % from 2s until 4s", 1),
        ("max(latency_ms) > 0 from 2s until 4s", 3000),
    ],
)
def test_a_frozen_node_has_no_goodput_until_it_answers(tmp_path: Path, limit: str, figure: float) -> None:
    """The load has 50 requests a second for 4 s. The node is frozen from 2 s to 5 s, and the run ends at 60 s."""
    run = MadeRun(scale=1)
    for number in range(200):
        due_s = number / 50
        run.request(due_s, 0.001 if due_s < 2 else 5 - due_s)
    measured = Measured(read_recording(run.write(tmp_path / "run") / "history.jsonl"), load_s=4)
    assert judge_limit(Limit(limit=limit), measured).figure == pytest.approx(figure)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("time", "fault_time", "setting", "unit"),
    [
        ("duration_s: 20m", "12 min", "20 min, simulated", "s"),
        ("duration_s: 2h", "12 min", "2 h, simulated", "h"),
        ("duration_s: 20m, start: 2026-05-04T07:00:00Z", "07:12", "20 min from 04 May 2026, 07:00", "s"),
    ],
)
def test_times_and_units_follow_the_scenario(
    tmp_path: Path, time: str, fault_time: str, setting: str, unit: str
) -> None:
    (tmp_path / "quay.yaml").write_text(
        f"name: quay\ntime: {{{time}}}\n"
        "network: {nodes: 1, points_per_node: 1}\n"
        "fleet: {crowds: [{drivers: 6, every_s: 10m}]}\n"
        "faults: [{kind: crash, node: server1, at_s: 12m, for_s: 1m}]\n"
    )
    out = tmp_path / "out"
    terminal = recarga("run", tmp_path / "quay.yaml", "--out", out, "--details").out
    assert re.search(f"F1 crash of server1 +{fault_time}", terminal)
    assert "/s (peak 7/s)" in terminal
    assert setting in (out / "report.html").read_text()
    goodput = next(change for change in compare(out, out, 0).changes if change.measure.name == "goodput_per_h")
    assert format_value(goodput.measure, goodput.after) == {"s": "0.01 per s", "h": "36 per h"}[unit]


def test_a_year_has_few_buckets_and_the_peak_of_one_second(tmp_path: Path) -> None:
    run = MadeRun(scale=1, duration_s=365 * 86_400)
    for at_s in [*range(0, 365 * 86_400, 86_400), *[10_000_000] * 7]:
        run.request(at_s)
    decided = build_report(run.write(tmp_path / "run"), {}).throughput.decided
    assert (decided.peak.count, decided.peak.at_s, max(decided.peaks)) == (7, 10_000_000, 7)
    assert len(decided.peaks) <= 200
