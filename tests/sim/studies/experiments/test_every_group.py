"""The gate sees a harm to any kind of request and to any tag, and blames no repair. The harms follow from the table."""

import json
import shutil
import warnings
from dataclasses import replace
from functools import cache
from random import Random
from types import SimpleNamespace

import pytest

import recarga
from sim.measure.columns import Outcome
from sim.scenario.limit_terms import KINDS, NAMED_TAGS, ROUTES
from sim.studies.experiments.comparison import compare, compare_sides
from sim.studies.experiments.load_comparison_page import load_sentences
from tests.sim.studies.experiments.drawn_loads import LOAD_S, History, Load, draw, gate, side_of

NODES = ("server1", "server2", "server3")
VALUES = {"class": ("taxi", "van", "bus"), "node": NODES, "owner": NODES}
TARGETS = [
    *({"kind": kind} for kind in KINDS),
    *({"kind": "reserve", tag: VALUES[tag][1]} for tag in NAMED_TAGS),
    *({"kind": "reserve", "route": route} for route in ROUTES),
    {"kind": "reserve", "class": "crowd"},
]


def history(seed, target=None, way=None):
    """Draw a load of all kinds, in which crowds make most of the requests to reserve."""
    rng = Random(seed)
    drawn = []
    for kind in (*KINDS, "crowd", "crowd"):
        for _ in range(rng.randint(200, 240)):
            tags = {tag: rng.choice(VALUES[tag]) for tag in NAMED_TAGS} | {"kind": kind}
            tags |= {"kind": "reserve", "class": "crowd"} if kind == "crowd" else {}
            tags["route"] = "local" if tags["node"] == tags["owner"] else "forwarded"
            tags["point"] = f"{tags['owner']}.p{rng.randrange(30)}"
            outcome = Outcome.REFUSED if rng.random() < (0.5 if kind == "crowd" else 0.05) else Outcome.ACCEPTED
            ms = rng.lognormvariate(1.4, 0.3) + 5 * (tags["route"] == "forwarded")
            is_unlucky = rng.random() < 0.4
            is_hit = (
                target and target.items() <= tags.items() and (kind != "crowd" or {"class", "point"} & target.keys())
            )
            if is_hit and way == "refuse":
                outcome = Outcome.REFUSED
                ms = 0.5
            elif is_hit and way == "fail" and is_unlucky:
                outcome = Outcome.UNAVAILABLE
                ms = 0.5
            elif is_hit and way in ("slow", "stall"):
                ms += 60 if way == "slow" else 3_000
            drawn.append(((tags["kind"], rng.uniform(0, LOAD_S), ms, outcome), tags))
    requests, all_tags = zip(*drawn, strict=True)
    return History(Load(), seed, list(requests), visits=600, tags=all_tags)


@cache
def sound(seed):
    return side_of(history(seed))


@pytest.mark.slow
@pytest.mark.parametrize("way", ["refuse", "fail", "slow"])
@pytest.mark.parametrize("target", TARGETS, ids=lambda target: ".".join(target.values()))
def test_every_harm_is_worse_and_no_repair_is(target, way):
    harmed = side_of(history(2, target, way))
    assert compare_sides(sound(1), harmed, None).outcome == "WORSE"
    assert compare_sides(harmed, sound(1), None).regressions == []


def test_unchanged_runs_give_a_quiet_table():
    found = compare_sides(sound(1), sound(2), None)
    assert (found.outcome, {change.verdict for change in found.changes} & {"better", "worse"}) == ("SAME", set())


def test_one_slow_point_is_worse():
    found = compare_sides(sound(1), side_of(history(2, {"point": "server2.p7", "kind": "reserve"}, "stall")), None)
    assert "slowest_point_ms" in [change.measure.name for change in found.regressions]


def p95_verdict(share_before, share_after):
    before, after = (
        draw(Load(rate_per_s=60, late_share=share, late_ms=3_000), 1) for share in (share_before, share_after)
    )
    return next(change.verdict for change in gate([before], [after]).changes if change.measure.name == "request_p95_ms")


def test_a_tail_at_the_edge_of_a_stall_is_far_worse_only_if_the_stall_has_doubled():
    assert (p95_verdict(0.04, 0.06), p95_verdict(0.01, 0.06)) == ("unclear", "worse")


def test_a_slow_stretch_during_a_fault_of_the_baseline_is_luck():
    before = side_of(draw(Load(), 1))
    after = side_of(draw(Load(spike=(12, 13.6, 20)), 2))
    assert compare_sides(before, after, None).has_regressed
    fault = SimpleNamespace(broken=SimpleNamespace(at_s=11), mended=SimpleNamespace(at_s=14))
    before[""].load_run.report.faults.append(fault)
    assert not compare_sides(before, after, None).has_regressed


def with_totals(seed, totals):
    return [replace(draw(Load(), seed), totals={name: (value, 1) for name, value in totals.items()})]


@pytest.mark.parametrize(
    ("name", "before", "similar", "far_worse"),
    [
        ("staleness_mean_ms", 2, 60, 2_000),
        ("recovery_s", 1, 4, 20),
        ("peak_memory_mb", 100, 120, 200),
        ("mean_cpu_share", 0.2, 0.3, 0.6),
        ("p99(reserve) < 100ms:limit", 110, 200, 11_000),
        ("served_share > 90 %:limit", 0.85, 0.7, 0.1),
    ],
)
def test_the_reports_other_figures_have_floors(name, before, similar, far_worse):
    baseline = with_totals(1, {name: before})
    assert gate(baseline, with_totals(2, {name: similar})).outcome == "SAME"
    assert [change.measure.name for change in gate(baseline, with_totals(2, {name: far_worse})).regressions] == [name]


def test_a_rate_that_was_not_judged_is_unclear_and_says_why():
    found = gate([draw(Load(), 1)], [draw(Load(rate_per_s=30), 2)])
    assert (found.outcome, "the loads differ" in load_sentences(found)[0]) == ("UNCLEAR", True)


def test_a_gain_beside_a_main_figure_that_has_slipped_is_not_better():
    found = gate([draw(Load(error_share=0.1), 1)], [draw(Load(late_share=0.02, late_ms=15), 2)])
    assert (found.outcome, [change.measure.name for change in found.suspects]) == ("UNCLEAR", ["request_p99_ms"])


def test_grants_that_come_with_double_bookings_are_no_gain():
    contended = Load(refused_share=0.6)
    found = gate([draw(contended, 1)], [draw(replace(contended, double_share=1), 2)])
    assert [change.measure.name for change in found.changes if change.verdict == "better"] == []


LOOKERS = {
    "name": "lookers",
    "time": {"duration_s": 6, "drain_s": 2, "scale": 1},
    "network": {"nodes": 1, "points_per_node": 5},
    "fleet": {"users": 2, "pause_s": 0.05, "classes": [{"name": "looker", "looks_only": True}]},
}


@pytest.mark.slow
def test_a_renamed_class_keeps_its_rate_and_the_headline_names_a_run_that_fails_again(tmp_path):
    failing = LOOKERS | {"slo": ["offered < 10"]}
    renamed = failing | {"fleet": LOOKERS["fleet"] | {"classes": [{"name": "browser", "looks_only": True}]}}
    with warnings.catch_warnings(action="ignore"):
        recarga.run(failing).save(tmp_path / "before")
        recarga.run(renamed).save(tmp_path / "after")
    found = compare(tmp_path / "before", tmp_path / "after", None)
    assert (found.outcome, found.why_no_rate) == ("SAME", "")
    assert "lookers fails, as it did before" in load_sentences(found)[0]


@pytest.mark.slow
def test_a_sweep_without_the_figures_of_groups_is_judged_by_its_kinds(tmp_path):
    with warnings.catch_warnings(action="ignore"):
        recarga.sweep(LOOKERS, replications=2, out=tmp_path / "whole", progress=False)
    shutil.copytree(tmp_path / "whole", tmp_path / "bare", ignore=shutil.ignore_patterns("results"))
    (run, _) = json.loads((tmp_path / "bare" / "sweep.json").read_text())["cells"][0]["runs"]
    assert not any(":" in name for name in run["load_totals"])
    for baseline, judged, absent in (
        ("whole", "read:local_p50_ms", "read_p50_ms"),
        ("bare", "read_p50_ms", "read:local_p50_ms"),
    ):
        names = {change.measure.name for change in compare(tmp_path / baseline, tmp_path / "whole", None).changes}
        assert (judged in names, absent in names) == (True, False)
