"""The gate's rules, on drawn histories with known noise and known harms. ``GATE_PAIRS=N`` draws more pairs."""

import os
from dataclasses import replace
from random import Random
from statistics import fmean, median, quantiles

import pytest

from sim.measure.columns import Outcome
from sim.studies.experiments.comparison import compare_sides
from tests.sim.studies.experiments.drawn_loads import LOAD_S, Load, draw, gate, side_of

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
        or after.load.ended_s < 0.7 * before.load.ended_s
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
        if all(map(is_plainly_worse, sound, ailing)):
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
        {"factor": 2},
        {"factor_of_reads": 2.5},
        {"error_share": 0.02},
        {"late_share": 0.04},
        {"spike": (12, 14, 50)},
        {"stalls": ((5.5, 6.3), (14.3, 15.1))},
    ],
    ids=str,
)
@pytest.mark.parametrize("load", [OPEN, REAL], ids=["virtual", "real"])
def test_moderate_regressions_fail_too(load, harm):
    assert failing_share(load, replace(load, **harm), PAIRS // 4) >= (0.6 if load.is_real else 0.95)


def verdicts(before, after, *, replications=1, is_repeat=False, tolerance=None):
    """Return the outcome and the changes by name."""
    first_seed = 0 if is_repeat else 10
    early = [draw(before, seed) for seed in range(replications)]
    late = [draw(after, seed) for seed in range(first_seed, first_seed + replications)]
    found = gate(early, late, tolerance)
    return found.outcome, {change.measure.name: change for change in found.changes}


def worse(*loads, **options):
    return {name for name, change in verdicts(*loads, **options)[1].items() if change.verdict == "worse"}


@pytest.mark.parametrize(
    ("load", "harm", "figure"),
    [
        (CLOSED, {"stalls": ((2, 5), (8, 11), (14, 17))}, "decided_per_h"),
        (OPEN, {"outage": (5, 5.8)}, "error_share"),
        (OPEN, {"refusal": (4, 12)}, "granted_share"),
        (Load(rate_per_s=60, booking_share=0.05), {"finds_points": False}, "granted_per_h"),
        (OPEN, {"double_share": 1}, "double_bookings"),
        (OPEN, {"ended_s": 12}, "played_s"),
        (OPEN, {"spike": (0, 13, 20)}, "request_p50_ms"),
        (OPEN, {"stalls": ((5, 9),)}, "request_p95_ms"),
        (Load(rate_per_s=5), {"stalls": ((5, 8),)}, "request_p99_ms"),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_a_far_worse_total_is_worse_also_if_the_harm_lasts_only_a_while(load, harm, figure):
    for replications in (1, 2):
        change = verdicts(load, replace(load, **harm), replications=replications)[1][figure]
        assert change.verdict == "worse"
        assert verdicts(replace(load, **harm), load, replications=replications)[1][figure].verdict == "better"


@pytest.mark.parametrize(
    ("harm", "figure"), [({"factor": 1.4}, "request_p50_ms"), ({"refused_share": 0.29}, "granted_share")]
)
def test_intervals_find_what_is_above_the_floor(harm, figure):
    busy = Load(rate_per_s=50)
    for replications in (1, 5):
        change = verdicts(busy, replace(busy, **harm), replications=replications)[1][figure]
        assert (change.verdict, change.difference.holds(change.after - change.before)) == ("worse", True)
        assert change.difference.half_width is not None


def test_only_a_repeat_shows_a_small_regression_in_a_part_of_the_load():
    harmed = replace(OPEN, spike=(10, 20, 1.2))
    assert "request_p50_ms" in worse(OPEN, harmed, is_repeat=True)
    assert "request_p50_ms" not in worse(OPEN, harmed)
    assert verdicts(OPEN, OPEN, is_repeat=True)[0] == "SAME"


def test_the_first_errors_of_a_repeat_are_no_chance():
    harmed = replace(OPEN, outage=(5, 5.1))
    assert "error_share" in worse(OPEN, harmed, is_repeat=True)
    assert not worse(OPEN, harmed)


def test_real_runs_are_no_repeat_and_have_wider_tolerances():
    assert not worse(REAL, replace(REAL, factor=1.1), is_repeat=True)
    assert not worse(REAL, replace(REAL, error_share=0.002), is_repeat=True)


def test_a_given_tolerance_holds_for_every_figure_also_beyond_its_floor():
    assert not worse(OPEN, replace(OPEN, factor=2.5), tolerance=3)
    assert worse(OPEN, replace(OPEN, factor=1.3), tolerance=0)


@pytest.mark.parametrize("replications", [1, 2])
def test_rates_are_judged_only_for_the_same_load(replications):
    for before, after in ((OPEN, Load(rate_per_s=8)), (CLOSED, Load(users=2))):
        outcome, changes = verdicts(before, after, replications=replications)
        assert (outcome != "WORSE", "loads differ" in changes["decided_per_h"].note) == (True, True)


def test_a_limit_that_ends_both_runs_at_about_the_same_time_leaves_the_rate_unclear():
    outcome, changes = verdicts(Load(ended_s=15), Load(ended_s=14))
    assert (outcome, bool(changes["decided_per_h"].note)) == ("UNCLEAR", True)
    assert "played_s" not in verdicts(OPEN, OPEN)[1]


@pytest.mark.parametrize("is_repeat", [False, True])
def test_too_few_requests_prove_nothing(is_repeat):
    few = Load(rate_per_s=0.2)
    assert verdicts(few, few, is_repeat=is_repeat)[0] == "INVALID"
    assert verdicts(few, replace(few, factor=5), is_repeat=is_repeat)[0] == "INVALID"


def test_a_percentile_says_how_many_requests_its_interval_needs():
    _, changes = verdicts(Load(rate_per_s=4), Load(rate_per_s=4, factor=1.9))
    assert (changes["request_p50_ms"].verdict, changes["request_p99_ms"].verdict) == ("worse", "unclear")
    assert "500" in changes["request_p99_ms"].note


def test_a_rate_that_has_fallen_to_nearly_nothing_is_worse():
    assert "decided_per_h" in worse(CLOSED, replace(CLOSED, stalls=((0.15, 20),)))


def test_a_slow_stretch_has_a_row_only_if_the_whole_run_is_not_worse():
    assert {name.partition("_")[0] for name in worse(OPEN, replace(OPEN, spike=(12, 13.6, 20)))} == {"stretch"}
    assert not any(name.startswith("stretch") for name in worse(OPEN, replace(OPEN, factor=8)))


def test_a_short_stretch_on_a_real_machine_may_be_a_few_milliseconds_slower():
    harm = {"spike": (12, 14, 8)}
    assert "stretch_read:local_p50_ms" in worse(OPEN, replace(OPEN, **harm))
    assert not worse(REAL, replace(REAL, **harm))


def test_a_burst_that_the_baseline_lacks_is_no_slow_stretch():
    assert not worse(Load(rate_per_s=4), Load(rate_per_s=40, spike=(12, 13.6, 30)))


def test_an_unclear_but_large_change_of_a_main_figure_is_named():
    outcome, changes = verdicts(CLOSED, replace(CLOSED, stalls=((4, 7.3),)))
    assert (outcome, changes["decided_per_h"].is_suspect) == ("UNCLEAR", True)


@pytest.mark.parametrize("replications", [1, 4])
def test_more_work_may_cost_some_latency(replications):
    """The baseline was down, so its nodes had less to do, or missed the load's peak."""
    options = {"replications": replications, "is_repeat": True}
    assert not worse(replace(OPEN, outage=(4, 10)), replace(OPEN, factor=1.3), **options)
    assert worse(replace(OPEN, outage=(4, 10)), replace(OPEN, factor=4), **options)
    assert not worse(replace(OPEN, outage=(4, 20)), replace(OPEN, spike=(6, 20, 300)), **options)
    assert not worse(replace(OPEN, ended_s=6), replace(OPEN, spike=(9, 20, 300)), **options)
    assert not worse(replace(OPEN, refused_share=1), replace(OPEN, factor=1.5), **options)
    assert worse(replace(OPEN, outage=(4, 16)), replace(OPEN, refused_share=1), **options)


def test_the_end_of_double_bookings_may_cost_grants():
    contended = Load(refused_share=0.6)
    assert verdicts(replace(contended, double_share=1), contended)[0] == "BETTER"


def test_a_busier_machine_widens_the_tolerance_of_the_tails_within_a_bound():
    for lateness_ms, tails in ((1, 0.5), (4, 1), (100, 2)):
        found = gate([draw(REAL, 1)], [draw(replace(REAL, lateness_ms=lateness_ms), 2)])
        assert (found.tolerances.usual, found.tolerances.tails) == (0.25, tails)


def test_errors_have_a_narrow_tolerance_and_a_given_tolerance_holds_on_real_machines_too():
    found = gate([draw(REAL, 1)], [draw(REAL, 2)])
    tolerances = {change.measure.name: found.tolerances.of_measure(change.measure) for change in found.changes}
    assert (tolerances["error_share"], tolerances["double_bookings"], tolerances["read:local_p50_ms"]) == (
        0.05,
        0.05,
        0.25,
    )
    assert gate([draw(REAL, 1)], [draw(REAL, 2)], 0.1).tolerances.tails == 0.1


def test_a_repeat_shows_a_slightly_earlier_end_but_only_for_the_same_load():
    assert worse(Load(ended_s=15), Load(ended_s=13), is_repeat=True) == {"played_s"}
    assert not worse(Load(ended_s=15), Load(rate_per_s=40, ended_s=8), is_repeat=True)


def test_the_same_seed_with_another_load_is_no_repeat():
    assert not worse(OPEN, Load(rate_per_s=21, outage=(5, 5.1)), is_repeat=True)


def test_a_few_more_errors_are_chance_in_a_repeat_too():
    assert not worse(Load(outage=(6, 6.1)), Load(outage=(6, 6.3)), is_repeat=True)


def test_the_rate_of_a_run_that_a_limit_ended_is_not_judged():
    for loads in ((OPEN, Load(ended_s=18)), (Load(ended_s=18), OPEN)):
        assert "limit" in verdicts(*loads)[1]["decided_per_h"].note


def test_sweeps_that_do_not_record_their_load_have_no_judged_rate():
    before, after = (
        {"": replace(side_of(draw(CLOSED, seed), draw(CLOSED, seed + 1))[""], load_hashes=frozenset())}
        for seed in (1, 3)
    )
    assert any(
        change.note for change in compare_sides(before, after, None).changes if change.measure.name == "decided_per_h"
    )


def test_latencies_are_compared_by_their_ratios():
    """The differences of blocks of a quick and of a slow time would scatter too widely."""
    uneven = Load(spike=(16, 20, 100))
    assert "request_p50_ms" in worse(uneven, replace(uneven, factor=1.6, spike=(16, 20, 160)))


def test_a_stretch_needs_enough_requests_of_the_baseline():
    harmed = Load(rate_per_s=2.2, spike=(0, 5, 6))
    assert "stretch_read:local_p50_ms" not in worse(replace(harmed, spike=(0, 0, 0)), harmed, is_repeat=True)


def test_whether_a_stall_of_both_sides_hits_a_rare_kind_is_luck():
    stalling = Load(users=6, booking_share=0.25, stalls=((4, 6), (12, 14)))
    assert failing_share(stalling, stalling, 10) == 0


def test_a_stall_among_few_requests_counts_only_in_virtual_time():
    few = Load(rate_per_s=1.2)
    assert "request_p99_ms" in worse(few, replace(few, stalls=((5, 9),)), is_repeat=True)
    real = replace(few, is_real=True)
    assert "request_p99_ms" not in worse(real, replace(real, stalls=((5, 9),)), is_repeat=True)


def test_only_a_large_gain_widens_the_tolerance_of_other_latencies():
    slower = Load(factor_of_reads=1.35)
    assert not worse(Load(stalls=((5, 5.6),)), slower, is_repeat=True)
    assert "read:local_p50_ms" in worse(Load(error_share=0.05), slower, is_repeat=True)
    assert "read:local_p50_ms" in worse(Load(stalls=((5, 5.6),)), Load(factor_of_reads=2.2), is_repeat=True)
