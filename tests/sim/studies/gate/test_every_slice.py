"""The gate sees a harm to any kind of request and to any tag, and blames no repair."""

import shutil
import warnings
from functools import cache
from random import Random

import pytest

import recarga
from sim.measure.columns import Outcome
from sim.scenario.limits.terms import KINDS, NAMED_TAGS, ROUTES
from sim.studies.experiments.comparison import compare, compare_sides
from sim.studies.experiments.load_comparison_page import load_sentences
from tests.sim.studies.gate.drawn_loads import LOAD_S, History, Load, side_of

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
                tags["error"] = "point-restricted"
                ms = 0.5
            elif is_hit and way == "fail" and is_unlucky:
                outcome = Outcome.UNAVAILABLE
                ms = 0.5
            elif is_hit and way in ("slow", "stall"):
                ms += 60 if way == "slow" else 3_000
            drawn.append(((tags["kind"], rng.uniform(0, LOAD_S), ms, outcome), tags))
    requests, all_tags = zip(*drawn, strict=True)
    return History(Load(), seed, list(requests), tags=all_tags)


@cache
def sound(seed):
    return side_of(history(seed))


@pytest.mark.slow
@pytest.mark.parametrize("way", ["refuse", "fail", "slow"])
@pytest.mark.parametrize("target", TARGETS, ids=lambda target: ".".join(target.values()))
@pytest.mark.nightly_but_one_in(4)
def test_every_harm_is_worse_and_no_repair_is(target, way):
    harmed = side_of(history(2, target, way))
    assert compare_sides(sound(1), harmed, None).outcome == "WORSE"
    assert compare_sides(harmed, sound(1), None).regressions == []


def test_unchanged_runs_are_the_same():
    assert compare_sides(sound(1), sound(2), None).outcome == "SAME"


@pytest.mark.parametrize(
    ("target", "way", "words"),
    [
        ({"point": "server2.p7"}, "stall", "requests at server2.p7 from"),
        ({"kind": "cancel", "node": "server3"}, "slow", "accepted cancel requests sent to server3 went from"),
        ({"kind": "start", "class": "van"}, "refuse", "start requests of the class van were not accepted"),
        ({"kind": "stop"}, "slow", "accepted stop requests went from"),
    ],
)
def test_the_verdict_names_the_harmed_slice(target, way, words):
    assert words in load_sentences(compare_sides(sound(1), side_of(history(2, target, way)), None))[0]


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
    assert found.outcome == "SAME"
    assert "lookers fails, as it did before" in load_sentences(found)[0]


@pytest.mark.slow
def test_a_sweep_without_observations_is_judged_by_its_main_figures_and_says_so(tmp_path):
    with warnings.catch_warnings(action="ignore"):
        recarga.sweep(LOOKERS, replications=3, out=tmp_path / "whole", progress=False)
        recarga.sweep(LOOKERS | {"virtual": {"latency_ms": 90}}, replications=3, out=tmp_path / "slow", progress=False)
    shutil.copytree(tmp_path / "whole", tmp_path / "bare", ignore=shutil.ignore_patterns("*.observations"))
    assert compare(tmp_path / "whole", tmp_path / "whole", None).outcome == "SAME"
    found = compare(tmp_path / "bare", tmp_path / "whole", None)
    assert found.outcome == "UNCLEAR"
    assert f"missing in {tmp_path / 'bare'}. Repeat that sweep" in load_sentences(found)[0]
    assert compare(tmp_path / "bare", tmp_path / "slow", None).outcome == "WORSE"
