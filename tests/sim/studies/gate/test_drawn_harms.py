"""The gate's rules, on drawn histories with known noise and known harms. ``GATE_PAIRS=N`` draws more pairs."""

import os
import re
from dataclasses import replace
from random import Random
from statistics import fmean, median, quantiles

import pytest

from sim.measure.columns import Outcome
from sim.studies.experiments.comparison import compare_sides
from sim.studies.experiments.load_comparison_page import load_sentences
from tests.sim.studies.gate.drawn_loads import LOAD_S, Load, draw, gate, side_of

PAIRS = int(os.environ.get("GATE_PAIRS", "20"))
OPEN = Load()
CLOSED = Load(users=5)
REAL = Load(is_real=True)


def drawn_period(rng, shortest_s, longest_s):
    length_s = rng.uniform(shortest_s, longest_s)
    from_s = rng.uniform(0, LOAD_S - length_s)
    return from_s, from_s + length_s


HARMS = {
    "slower": lambda rng: {"factor": rng.uniform(1.5, 6)},
    "slow tail": lambda rng: {"late_share": rng.uniform(0.01, 0.1), "late_ms": rng.uniform(100, 3000)},
    "stalled": lambda rng: {"stalls": (drawn_period(rng, 3, 14),)},
    "failing": lambda rng: {"error_share": rng.uniform(0.01, 0.7)},
    "down": lambda rng: {"outage": drawn_period(rng, 0.5, 16)},
    "refusing": lambda rng: {"refused_share": rng.uniform(0.4, 1)},
    "refusing for a while": lambda rng: {"refusal": drawn_period(rng, 6, 20)},
    "finding nothing": lambda _: {"finds_points": False},
    "double-booking": lambda rng: {"double_share": rng.uniform(0.4, 1)},
    "ended early": lambda rng: {"ended_s": rng.uniform(3, 16)},
}


def drawn_load(rng):
    shape = {"users": rng.randint(4, 12)} if rng.random() < 0.5 else {"rate_per_s": rng.uniform(20, 40)}
    return Load(**shape, is_real=rng.random() < 0.5, booking_share=rng.choice([1, 1, 0.4]))


def totals(history):
    decided = [ms for _, _, ms, outcome in history.requests if outcome != Outcome.UNAVAILABLE]
    granted = sum(kind == "reserve" and outcome == Outcome.ACCEPTED for kind, _, _, outcome in history.requests)
    errors = 1 - len(decided) / len(history.requests)
    return len(decided), granted, errors, median(decided), quantiles(decided, n=100)[-1]


def is_plainly_worse(before, after):
    """Judge two runs as a person would at a glance, without statistics."""
    decided, granted, errors, p50_ms, p99_ms = totals(before)
    now = totals(after)
    return (
        now[0] < 2 / 3 * decided
        or now[1] < 0.6 * granted
        or now[2] > errors + 0.02
        or now[3] > 2.1 * p50_ms
        or now[4] > 6 * p99_ms + 250
        or after.double_bookings >= 10
        or after.load.ended_s < 0.65 * before.load.ended_s
    )


@pytest.mark.slow
@pytest.mark.parametrize("harm", HARMS)
def test_no_plainly_worse_pair_is_green_and_no_mend_is_worse_in_runs_and_sweeps_alike(harm):
    plain = 0
    failed_mends = []
    for number in range(PAIRS // 2):
        rng = Random(f"{harm} {number}")
        load = drawn_load(rng)
        harmed = replace(load, **HARMS[harm](rng))
        seeds = range(100 * number, 100 * number + rng.randint(2, 3))
        other_seeds = rng.choice([0, 10])
        sound = [draw(load, seed) for seed in seeds]
        ailing = [draw(harmed, seed + other_seeds) for seed in seeds]
        if all(map(is_plainly_worse, sound, ailing, strict=False)):
            plain += 1
            for count in (1, len(seeds)):
                before = side_of(*sound[:count])
                after = side_of(*ailing[:count])
                assert compare_sides(before, after, None).outcome == "WORSE", (harmed, count)
                failed_mends += compare_sides(after, before, None).regressions[:1]
    assert plain >= PAIRS // 8
    assert len(failed_mends) <= 2 * plain // 40, "more than unchanged pairs fail by chance"


def failing_share(before, after, pairs, replications=1):
    failed = 0
    for first in range(0, 100 * pairs, 100):
        seeds = range(first, first + replications)
        early = [draw(before, seed) for seed in seeds]
        failed += gate(early, [draw(after, seed + 10) for seed in seeds]).has_regressed
    return failed / pairs


@pytest.mark.slow
def test_at_most_one_in_fifty_unchanged_pairs_fails():
    loads = [
        OPEN,
        CLOSED,
        REAL,
        Load(is_real=True, outage=(5, 7)),
        Load(is_real=True, error_share=0.03),
        Load(is_real=True, rate_per_s=2),
        Load(rate_per_s=4, refused_share=0.6, double_share=0.1),
    ]
    assert fmean(failing_share(load, load, PAIRS) for load in loads) <= 1 / 50
    assert fmean(failing_share(load, load, PAIRS // 2, replications=3) for load in loads) <= 1 / 50


@pytest.mark.slow
@pytest.mark.parametrize(
    "harm",
    [
        {"error_share": 0.02},
        {"late_share": 0.04},
        {"spike": (12, 14, 300)},
        {"stalls": ((5.5, 6.3), (14.3, 15.1))},
    ],
    ids=str,
)
@pytest.mark.parametrize("load", [OPEN, REAL], ids=["virtual", "real"])
def test_moderate_regressions_fail_too(load, harm):
    assert failing_share(load, replace(load, **harm), PAIRS // 4) >= (0.6 if load.is_real else 0.95)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("load", "harm"),
    [(OPEN, {"factor": 2}), (OPEN, {"factor_of_reads": 2.5}), (REAL, {"factor": 3}), (REAL, {"factor_of_reads": 3.5})],
    ids=["virtual-all", "virtual-reads", "real-all", "real-reads"],
)
def test_a_slowdown_beyond_the_tolerance_fails(load, harm):
    """On real nodes, 50 % and 2 ms are tolerated: twice a reservation's 4 ms, and 2.5 times a read's 2 ms."""
    assert failing_share(load, replace(load, **harm), PAIRS // 4) >= 0.95


def judged(before, after, tolerance=None, replications=1):
    """Return the outcome and the headline."""
    early = [draw(before, seed) for seed in range(replications)]
    found = gate(early, [draw(after, seed + 10) for seed in range(replications)], tolerance)
    return found.outcome, load_sentences(found)[0]


@pytest.mark.parametrize(
    ("load", "harm", "words"),
    [
        (CLOSED, {"stalls": ((2, 5), (8, 11), (14, 17))}, r"The rate of decided requests went from [\d.]+ a second to"),
        (OPEN, {"error_share": 0.2}, r"\d+ of \d+ \w+ requests failed; before, 0 of \d+"),
        (OPEN, {"refused_share": 0.5}, r"\d+ of \d+ reserve requests were not accepted; before, \d+ of \d+"),
        (OPEN, {"finds_points": False}, r"(\d+) of \1 visits got no charger"),
        (OPEN, {"double_share": 1}, r"The number of double bookings went from 0 to \d+"),
        (OPEN, {"ended_s": 12}, r".* before a limit ended the run went from 100 % to 60 %"),
        (
            OPEN,
            {"factor_of_reads": 3},
            r"The median wait of accepted read requests went from [12][\d.]* to [56][\d.]* ms",
        ),
        (
            OPEN,
            {"spike": (12, 12.6, 500)},
            r"\d+ drivers waited 50\d to 5\d\d ms for .* at about 12 s; before, at most",
        ),
    ],
    ids=lambda value: "" if isinstance(value, Load | str) else str(value),
)
def test_a_harm_is_named_in_known_figures_and_its_repair_is_better(load, harm, words):
    outcome, headline = judged(load, replace(load, **harm))
    assert (outcome, bool(re.match(words, headline))) == ("WORSE", True), headline
    assert judged(replace(load, **harm), load)[0] == "BETTER"


@pytest.mark.parametrize(("drivers", "outcome"), [(4, "SAME"), (5, "WORSE")])
def test_a_short_harm_needs_five_drivers(drivers, outcome):
    after = draw(OPEN, 2)
    for row, (kind, due_s, _, response) in enumerate(after.requests):
        if 200 <= after.drivers[row] < 200 + drivers:
            after.requests[row] = kind, due_s, 2000, response
    assert gate([draw(OPEN, 1)], [after]).outcome == outcome


def test_a_stall_that_has_only_moved_is_no_harm():
    assert judged(replace(OPEN, stalls=((4, 4.5),)), replace(OPEN, stalls=((15, 15.5),)))[0] == "SAME"


@pytest.mark.parametrize("replications", [1, 3])
def test_the_slowdown_that_same_promises_to_show_is_shown(replications):
    early = [draw(OPEN, seed) for seed in range(replications)]
    late = [draw(OPEN, seed + 10) for seed in range(replications)]
    words = load_sentences(gate(early, late))[0]
    assert f"No harm was found in {sum(len(run.requests) for run in late):,} requests" in words
    factor = 1 + int(re.search(r"slowdown of (\d+) %", words)[1]) / 100
    for run in late:
        run.requests = [(kind, due_s, factor * ms, outcome) for kind, due_s, ms, outcome in run.requests]
    assert gate(early, late).outcome == "WORSE"


def test_a_given_tolerance_holds_for_both_rules():
    assert judged(OPEN, replace(OPEN, factor=2.5), tolerance=3)[0] == "SAME"
    assert judged(OPEN, replace(OPEN, factor=1.35), tolerance=0)[0] == "WORSE"
    stalling, longer = (replace(OPEN, spike=(12, 12.6, ms)) for ms in (200, 900))
    assert [judged(stalling, longer, tolerance)[0] for tolerance in (None, 5)] == ["WORSE", "SAME"]


def test_totals_are_judged_only_for_the_same_load():
    outcome, headline = judged(CLOSED, Load(users=2))
    assert (outcome, "the loads differ" in headline) == ("UNCLEAR", True)


@pytest.mark.parametrize(
    ("name", "before", "similar", "worse"), [("peak_memory_mb", 100, 160, 180), ("cpu_ms_per_request", 0.4, 1.5, 1.7)]
)
def test_cpu_and_memory_may_grow_by_half_and_a_margin(name, before, similar, worse):
    runs = [replace(draw(OPEN, 1), totals={name: value}) for value in (before, similar, worse)]
    assert [gate(runs[:1], [run]).has_regressed for run in runs[1:]] == [False, True]


def test_too_few_requests_prove_nothing():
    few = Load(rate_per_s=0.2)
    assert judged(few, few)[0] == "INVALID"


def test_the_end_of_double_bookings_may_cost_grants():
    contended = Load(refused_share=0.6)
    assert judged(replace(contended, double_share=1), contended)[0] == "BETTER"


@pytest.mark.parametrize(
    ("load", "harm", "outcome"),
    [
        (REAL, {"factor": 3.5}, "WORSE"),
        (REAL, {"factor": 3.5, "generator_ms": 3}, "UNCLEAR"),
        (REAL, {"factor": 12, "generator_ms": 1.5}, "WORSE"),
        (REAL, {"error_share": 0.2, "generator_ms": 3}, "WORSE"),
        (REAL, {"spike": (12, 12.6, 2000), "generator_ms": 3}, "WORSE"),
        (OPEN, {"factor": 3.5, "generator_ms": 3}, "WORSE"),
    ],
)
def test_a_busier_machine_explains_only_a_lasting_slowdown_of_its_own_size(load, harm, outcome):
    found, headline = judged(load, replace(load, **harm))
    assert (found, "busier machine" in headline) == (outcome, outcome == "UNCLEAR")
