"""Compares two runs, or two sweeps, and finds regressions.

A regression is a newly failing run (a broken promise, or a strict limit that doesn't hold), or a figure that is worse
by more than the tolerance. Where there are replications, the whole confidence interval must be worse.

Replications with the same seed have the same vehicles, and are compared in pairs. Seeds present on only one side are
left out: different vehicles alone change every figure.

Two load tests are judged by their observations instead (``sim.studies.gate``), and their figures only describe them.
"""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, field, replace
from enum import StrEnum
from pathlib import Path
from statistics import fmean
from typing import NamedTuple

from sim.errors import ExperimentError
from sim.measure.run_metadata import INVALID, VIRTUAL
from sim.scenario.limits.terms import BYSTANDERS, OWN
from sim.studies.experiments.agreement import DIFFERS, agreement_of, are_different_worlds
from sim.studies.experiments.changes import BETTER, SAME, UNCLEAR, WORSE, Change, verdict_of
from sim.studies.experiments.comparison_sides import Side, is_sweep, sides, values_by_seed
from sim.studies.experiments.measures import (
    ALL_P99,
    DECIDED,
    ERRORS,
    MEASURES,
    OF_CLASS,
    OF_LOAD,
    REVENUE,
    UNDECIDED,
    UNDECIDED_MAX,
    Measure,
    further_measures,
)
from sim.studies.gate.judging import REAL_LEEWAY, VIRTUAL_LEEWAY, Judgement, judge
from sim.studies.gate.sources import Leeway
from sim.util.statistics.estimate import CONFIDENCE, difference, paired_difference, pooled_difference
from sim.util.wording import duration_ms, listed, share

_NEGLIGIBLE = 0.001
"""Relative difference up to which two values count as the same.

Requests take milliseconds of virtual time, and no time without nodes, so all waiting times of such runs differ a
little.
"""
_TOLERANCE = 0.05
"""The default tolerance, except for load tests."""
_WITHOUT_OBSERVATIONS = {ALL_P99: -1, "reserve_p50_ms": -1, ERRORS: -1, "served_share": 1}
"""The figures that judge a load test's sweep without observations, each with its better direction."""
_BYSTANDERS_FACTOR = 1.5
_BYSTANDERS_MARGINS = 10
"""The bystanders' p99 rests on a few requests. It raises a doubt beyond this factor on the tolerance, and so many margins."""
_SET_BY_REMOTE_RUNS = ("time.start", "network.points_files")
"""Keys that a remote run writes into its scenario, so that they say nothing about the user's file."""
_VIRTUAL_NOTE = (
    "virtual time finds changes of behaviour and settings, but takes CPU times from a profile; to find slower code, "
    "compare runs on real processes (--mode local)"
)


_FLATTERED = {
    "refused_share": {"after": (BETTER,), "before": (WORSE,)},
    "reserve_p50_ms": {"after": (BETTER,)},
    "reserve_p99_ms": {"after": (BETTER,)},
}
"""The verdicts that undecided requests alone can cause, by measure and by the side with more undecided requests."""


class ComparisonOutcome(StrEnum):
    """The outcome of a comparison, from which the exit code and every headline follow."""

    WORSE = "WORSE"
    INVALID = "INVALID"
    UNCLEAR = "UNCLEAR"
    BETTER = "BETTER"
    CHANGED = "CHANGED"
    """Only figures without a better and a worse direction differ."""
    SAME = "SAME"


class OneSided(NamedTuple):
    """A figure of the bystanders, of a class or of the user's own, which only one side has."""

    cell: str
    measure: Measure
    before: float | None
    after: float | None


@dataclass(frozen=True, slots=True)
class Comparison:
    """The result of a comparison."""

    changes: list[Change]
    newly_broken: dict[str, str]
    """Settings with a newly failing run, with the reason."""
    proves_nothing: list[str]
    """Settings with an invalid run on either side."""
    unlike: list[str]
    """Paths at which the scenarios of two single runs differ, which may explain a difference."""
    only_before: list[str]
    only_after: list[str]
    """Settings that only one side has; they are not compared."""
    confidence: float
    """Confidence level of each interval, so that all together hold with 95 % (Bonferroni correction)."""
    left_out: int = 0
    """Number of replications left out because the other side lacks the seed, while other seeds are shared."""
    left_out_failed: int = 0
    """Number of failed replications among ``left_out``."""
    without_nodes: list[str] = field(default_factory=list)
    """Which sides ran without nodes: ``before``, ``after``."""
    settings: dict[str, tuple[str | None, str | None]] = field(default_factory=dict)
    """Both values at each path at which the scenarios of two single runs differ.

    None means that a scenario lacks the path.
    """
    notes: list[str] = field(default_factory=list)
    """Figures that were not compared, with the reason."""
    warnings: list[str] = field(default_factory=list)
    """Warnings about differing versions, and about limits that changed the figures of a side, per side and key."""
    modes: tuple[str, str] = (VIRTUAL, VIRTUAL)
    """The modes of the runs before and after."""
    tolerance: float = _TOLERANCE
    """The tolerance that was given, or the default for these runs."""
    is_of_load_tests: bool = False
    """Whether both sides are load tests, and both simulated or both real."""
    judgements: dict[str, Judgement] = field(default_factory=dict)
    """The gate's verdict on each setting of two load tests."""
    runs: tuple[Side, Side] | None = None
    """The two runs, if single runs of load tests were compared."""
    invalid_runs: list[str] = field(default_factory=list)
    """A sentence for each side with an invalid run, which names the run and gives the reason."""
    still_failing: dict[str, str] = field(default_factory=dict)
    """Settings of load tests with a run that fails as a run of the baseline did, with the reason."""
    has_one_pace: bool = True
    """Whether both sides were played at the same ``time.scale``. Virtual time has the scale 1."""
    one_sided: list[OneSided] = field(default_factory=list)

    @property
    def outcome(self) -> ComparisonOutcome:
        """The outcome. A regression comes before an invalid run, because a slow node can make its run invalid."""
        if self.has_regressed:
            return ComparisonOutcome.WORSE
        if self.proves_nothing or self.has_judged_nothing:
            return ComparisonOutcome.INVALID
        if any(judgement.doubts for judgement in self.judgements.values()):
            return ComparisonOutcome.UNCLEAR
        if any(change.verdict == BETTER for change in self.changes):
            return ComparisonOutcome.BETTER
        unclear = [] if self.is_of_load_tests else [change for change in self.changes if change.verdict == UNCLEAR]
        if not all(change.has_moved for change in unclear):
            return ComparisonOutcome.UNCLEAR
        return ComparisonOutcome.CHANGED if unclear else ComparisonOutcome.SAME

    @property
    def has_judged_nothing(self) -> bool:
        """Whether every setting of two load tests has too few requests."""
        return self.is_of_load_tests and all(judgement.has_too_few for judgement in self.judgements.values())

    @property
    def spans_worlds(self) -> bool:
        """Whether one side is simulated and the other side is real."""
        return are_different_worlds(*self.modes)

    @property
    def disagreements(self) -> list[Change]:
        """Figures that should agree between a simulated and a real side, but differ."""
        return [change for change in self.changes if change.agreement == DIFFERS]

    @property
    def regressions(self) -> list[Change]:
        """Figures that became worse."""
        return [change for change in self.changes if change.verdict == WORSE]

    @property
    def has_regressed(self) -> bool:
        """Whether there is a regression."""
        return bool(self.regressions or self.newly_broken)


def compare(before: Path, after: Path, tolerance: float | None) -> Comparison:
    """Compare two run folders, or the folders of two sweeps. ``tolerance`` is relative to the value before; None
    stands for the default.

    Raises ``ExperimentError`` if a folder holds neither, if the folders differ in kind, or have no setting in common.
    """
    one = sides(before)
    other = sides(after)
    if is_sweep(before) != is_sweep(after):
        raise ExperimentError("a run and a sweep cannot be compared")
    if one.keys().isdisjoint(other):
        raise ExperimentError(f"{before} and {after} have no setting in common")
    return compare_sides(one, other, tolerance)


def compare_sides(one: dict[str, Side], other: dict[str, Side], tolerance: float | None) -> Comparison:
    """Compare the settings that two results of ``sides`` have in common."""
    common = [key for key in one if key in other]
    matched = [_matched(one[key], other[key]) for key in common]
    modes = matched[0][0].mode, matched[0][1].mode
    are_load_tests = all(side.is_load_test for both in matched for side in both) and not are_different_worlds(*modes)
    found: list[Change] = []
    judgements: dict[str, Judgement] = {}
    if are_load_tests:
        leeway = REAL_LEEWAY if matched[0][0].is_real else VIRTUAL_LEEWAY
        tolerance = leeway.tolerance if tolerance is None else tolerance
        pairs: list[tuple[Side, Side, Measure]] = []
        for before, after in matched:
            judged = _judged(before, after, replace(leeway, tolerance=tolerance), len(matched))
            directions = {} if judged else _WITHOUT_OBSERVATIONS | ({DECIDED: 1} if before.has_load_of(after) else {})
            judged = judged or Judgement(doubts=[_without_observations(before, after)])
            if doubt := _bystanders_doubt(before, after, replace(leeway, tolerance=tolerance)):
                judged = replace(judged, doubts=[doubt, *judged.doubts], scope="")
            judgements[after.label] = judged
            found += (Change.of_finding(after.label, harm, WORSE) for harm in judged.harms)
            found += (Change.of_finding(after.label, gain, BETTER) for gain in judged.gains)
            pairs += (
                (before, after, replace(what, better=directions.get(what.name, 0)))
                for what in _comparable(before, after)
            )
        confidence = 1 - (1 - CONFIDENCE) / max(len(matched), sum(bool(what.better) for *_, what in pairs))
    else:
        tolerance = _TOLERANCE if tolerance is None else tolerance
        pairs = [(*both, compared) for both in matched for compared in _comparable(*both)]
        confidence = 1 - (1 - CONFIDENCE) / max(1, len(pairs))
    found += filter(None, (_change(*pair, tolerance, confidence) for pair in pairs))
    failed = ((second.label, second.why_newly_broken(first)) for first, second in matched)
    everything = [side[key] for key in common for side in (one, other)]
    compared = [side for both in matched for side in both]
    settings = _scenario_differences(*matched[0])
    return Comparison(
        changes=found,
        newly_broken={label: why for label, why in failed if why},
        proves_nothing=[second.label for first, second in matched if first.invalid or second.invalid],
        unlike=list(settings),
        only_before=[side.label for key, side in one.items() if key not in other],
        only_after=[side.label for key, side in other.items() if key not in one],
        confidence=confidence,
        left_out=sum(len(side.runs) for side in everything) - sum(len(side.runs) for side in compared),
        left_out_failed=sum(len(side.failed) for side in everything) - sum(len(side.failed) for side in compared),
        without_nodes=[
            name
            for name, side in (("before", one), ("after", other))
            if not all(cell.has_nodes for cell in side.values())
        ],
        settings=settings,
        notes=list(dict.fromkeys(note for both in matched for note in _notes(*both, are_load_tests) if note)),
        warnings=[
            *_version_warning(*matched[0]),
            *_warnings("before", [cell for cell, _ in matched]),
            *_warnings("after", [cell for _, cell in matched]),
        ],
        modes=modes,
        tolerance=tolerance,
        judgements=judgements,
        is_of_load_tests=are_load_tests,
        runs=matched[0] if are_load_tests and matched[0][0].report else None,
        still_failing={
            late.label: run.why_failed for _, late in matched if are_load_tests for run in late.failed.values()
        },
        has_one_pace=all(first.scale == second.scale for first, second in matched),
        invalid_runs=[words for both in matched for words in _invalid_runs(*both)],
        one_sided=[figure for both in matched for figure in _one_sided(*both)],
    )


def _judged(before: Side, after: Side, leeway: Leeway, settings: int) -> Judgement | None:
    """Return the gate's verdict on one setting; None if a side lacks observations."""
    if (early := before.played()) is None or (late := after.played()) is None:
        return None
    return judge(early, late, leeway, settings=settings, is_real=after.is_real, has_same_load=before.has_load_of(after))


def _bystanders_doubt(before: Side, after: Side, leeway: Leeway) -> str:
    """Return a sentence if the bystanders waited clearly longer after; else an empty text.

    The gate can't tell: an event is too short for a lasting harm, and the bystanders' waits too mild for a short harm.
    """
    name = f"{BYSTANDERS}.p99_ms"
    had_events = bool(_mean(before, f"{BYSTANDERS}.requests"))
    early_ms = _mean(before, name if had_events else ALL_P99)
    late_ms = _mean(after, name)
    allowed_ms = _BYSTANDERS_FACTOR * (1 + leeway.tolerance) * early_ms + _BYSTANDERS_MARGINS * leeway.wait_margin_ms
    if not early_ms or late_ms <= allowed_ms:
        return ""
    earlier = "it" if had_events else "the p99 of all requests"
    return (
        f"During crowds and faults, the bystanders' p99 was {duration_ms(late_ms)}; before, {earlier} was "
        f"{duration_ms(early_ms)}."
    )


def _further(before: Side, after: Side) -> list[Measure]:
    """Return the ``further_measures`` of both sides. A single class is left out, because it repeats the totals."""
    names = [name for side in (before, after) for run in side.runs for name in run.figures]
    classes = {name.rpartition(".")[0] for name in names if name.startswith(OF_CLASS)}
    return further_measures(name for name in names if len(classes) > 1 or not name.startswith(OF_CLASS))


def _one_sided(before: Side, after: Side) -> Iterator[OneSided]:
    for what in _further(before, after):
        early, late = (values_by_seed(side.runs, what.name).values() for side in (before, after))
        if bool(early) != bool(late):
            yield OneSided(after.label, what, fmean(early) if early else None, fmean(late) if late else None)


def _without_observations(before: Side, after: Side) -> str:
    lacking = listed(dict.fromkeys(str(side.source) for side in (before, after) if side.played() is None))
    return (
        "No main figure is clearly worse. Single points and short harms were not judged, because "
        f"observations are missing in {lacking}. Repeat that sweep with this version."
    )


def _invalid_runs(before: Side, after: Side) -> Iterator[str]:
    for name, side in (("before", before), ("after", after)):
        if side.invalid:
            run = next(run for run in side.runs if run.verdict == INVALID)
            yield f"The run in {side.source} ({name}: {side.label}, seed {run.seed}) is invalid. {run.explanation}"


def _version_warning(before: Side, after: Side) -> Iterator[str]:
    if before.version != after.version:
        yield (
            f"the versions of Recarga differ, {before.version} before and {after.version} after; a seed gives the same "
            "run only within one version, so a difference may be chance"
        )


def _warnings(name: str, settings: Sequence[Side]) -> Iterator[str]:
    """Yield the first warning about each key in the runs of one side."""
    runs = [run for side in settings for run in side.runs]
    for key in dict.fromkeys(key for run in runs for key in run.warnings):
        texts = [run.warnings[key] for run in runs if key in run.warnings]
        which = f", in {len(texts):,} of {len(runs):,} runs, such as" if len(runs) > 1 else ""
        yield f"{name}{which}: {texts[0]}"


def _comparable(before: Side, after: Side) -> list[Measure]:
    """Return the measures to compare: revenue only within one currency."""
    currency = before.currency if before.currency == after.currency else None
    measures = sorted(MEASURES.values(), key=lambda measure: measure.name not in OF_LOAD)
    # The latencies of simulated and of real groups are not comparable.
    are_alike = before.is_real == after.is_real
    further = [what for what in _further(before, after) if are_alike or what.name.startswith(OWN)]
    return [
        compared.in_currency(currency).for_load(after.load_s, after.scale)
        for compared in (*measures, *further)
        if currency is not None or not compared.is_money
    ]


def _notes(before: Side, after: Side, are_load_tests: bool) -> Iterator[str]:
    """Yield the reasons why figures can't be compared. A reason that doesn't apply is empty."""
    yield _revenue_note(before, after)
    if are_load_tests:
        yield _VIRTUAL_NOTE if before.mode == VIRTUAL else ""
        return
    yield _undecided_note(before, after)
    seeds = [[run.seed for run in side.runs] for side in (before, after)]
    if min(map(len, seeds)) == 1 and _shared(*seeds) is None:
        yield (
            "a single run is compared with another seed, so any difference may be chance, and no figure counts as better "
            "or worse; use the same seed, or compare sweeps with replications"
        )


def _revenue_note(before: Side, after: Side) -> str:
    """Return the reason why revenue is not compared; empty if revenue is compared, or if neither side has any."""
    has_revenue = any(run.figures.get(REVENUE) is not None for side in (before, after) for run in side.runs)
    if before.currency == after.currency:
        return ""
    if not has_revenue:  # the currency is that of the sites' costs
        return f"costs are not compared: they are in {before.currency or 'no currency'} before, and in {after.currency or 'none'} after"
    if before.currency is not None and after.currency is not None:
        return f"revenue is not compared: it is in {before.currency} before, and in {after.currency} after"
    name, side = ("before", before) if before.currency is None else ("after", after)
    why = (
        "has several currencies or no prices"
        if any(REVENUE in run.figures for run in side.runs)
        else "did not measure it"
    )
    return f"revenue is not compared: the side {name} {why}"


def _mean(side: Side, name: str) -> float:
    """Return the mean of a figure over a side's runs; 0 if no run has the figure."""
    values = values_by_seed(side.runs, name).values()
    return fmean(values or [0.0])


def _more_undecided(before: Side, after: Side) -> str:
    """Return the side with clearly more undecided requests, ``before`` or ``after``; empty if there is none."""
    more = _mean(after, UNDECIDED) - _mean(before, UNDECIDED)
    return "" if abs(more) <= UNDECIDED_MAX else "after" if more > 0 else "before"


def _undecided_note(before: Side, after: Side) -> str:
    """Return the reason why refusals and latencies can't be compared; empty if there is none."""
    if not (side := _more_undecided(before, after)):
        return ""
    return (
        f"{after.label}: {share(_mean(before, UNDECIDED), 1)} of the requests to reserve got no decision before, and "
        f"{share(_mean(after, UNDECIDED), 1)} after; that lowers the refused reservations {side}, and may lower the latency"
    )


def _shared(one: Collection[int], other: Collection[int]) -> set[int] | None:
    """Return the seeds common to both sides; None if there are too few, so that all replications have to be
    compared.
    """
    seeds = {seed for seed in one if seed in other}
    return seeds if len(seeds) >= min(2, len(one), len(other)) else None


def _matched(before: Side, after: Side) -> tuple[Side, Side]:
    """Return both sides with only the replications of common seeds."""
    seeds = _shared([run.seed for run in before.runs], [run.seed for run in after.runs])
    return before.of_seeds(seeds), after.of_seeds(seeds)


def _scenario_differences(before: Side, after: Side) -> dict[str, tuple[str | None, str | None]]:
    """Return both values at each path at which the scenarios of two single runs differ."""
    ignored = _SET_BY_REMOTE_RUNS if "remote" in (before.mode, after.mode) else ()
    paths = sorted(path for path in before.scenario.keys() | after.scenario.keys() if not path.startswith(ignored))
    both = {path: (before.scenario.get(path), after.scenario.get(path)) for path in paths}
    return {path: (one, other) for path, (one, other) in both.items() if one != other}


def _change(before: Side, after: Side, what: Measure, tolerance: float, confidence: float) -> Change | None:
    one = values_by_seed(before.runs, what.name)
    other = values_by_seed(after.runs, what.name)
    if not one or not other:
        return None
    seeds = _shared(one, other)
    if seeds is not None:  # one side may lack the figure in some replications
        one, other = ({seed: value for seed, value in values.items() if seed in seeds} for values in (one, other))
    paired = seeds is not None and len(seeds) > 1
    early = list(one.values())
    late = list(other.values())
    first = fmean(early)
    second = fmean(late)
    if what.percentile is not None:
        both = before.percentile(what, list(one)), after.percentile(what, list(other))
        if both[0] is not None and both[1] is not None:
            first = both[0]
            second = both[1]
        found = pooled_difference(first, early, second, late, confidence, paired=paired)
    else:
        made = paired_difference(early, late, confidence) if paired else difference(early, late, confidence)
        assert made is not None
        found = made
    found = found.within(*what.difference_bounds)
    verdict = verdict_of(found, what.better, tolerance * abs(first), _NEGLIGIBLE * abs(first))
    if verdict in _FLATTERED.get(what.name, {}).get(_more_undecided(before, after), ()):
        verdict = UNCLEAR
    if verdict != SAME and seeds is None and found.half_width is None:
        verdict = UNCLEAR  # without an interval, the effect of another seed is unknown
    agreement = None
    if are_different_worlds(before.mode, after.mode):
        agreement = agreement_of(what, first, found, min(before.vehicles, after.vehicles), tolerance)
    return Change(before.label, what, first, second, found, paired, verdict, agreement)
