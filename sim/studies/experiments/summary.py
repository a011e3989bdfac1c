"""Summarizes the results of a sweep in its report: estimates, differences between neighbouring cells, verdict."""

import platform
from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from datetime import datetime
from math import isfinite
from statistics import fmean
from typing import Any

from nodes.util.version import VERSION
from sim.measure.load_samples import load_hash
from sim.measure.run_metadata import MODEL, VIRTUAL
from sim.measure.simulated_latency import has_fixed_latency, is_about_latency
from sim.report.findings import rank
from sim.report.model import Note
from sim.report.wording import count, duration
from sim.scenario.report_kind import has_wishes
from sim.scenario.schema import Scenario
from sim.studies.experiments.answers.limits import (
    IMPLIED,
    axis_title,
    delay_answer,
    limits_answer,
    needs_titles,
    setting_name,
    titled,
)
from sim.studies.experiments.answers.saving import saving_answer
from sim.studies.experiments.answers.strategy import strategy_answer
from sim.studies.experiments.grid import Axis, Cell
from sim.studies.experiments.limit_figures import limit_measure
from sim.studies.experiments.measures import GOODPUT, MEASURES, UNDECIDED, UNDECIDED_MAX, Measure
from sim.studies.experiments.model import SCHEMA_VERSION, AxisRow, CellRow, Interval, RunRow, SweepReport
from sim.studies.experiments.payback import payback_answer, payback_of
from sim.studies.experiments.replication import Result
from sim.studies.experiments.schedule import (
    CellState,
    Schedule,
    StoppingRule,
    currency_of,
    estimates_of,
    measures_of,
    pooled_percentile,
)
from sim.studies.experiments.setting_names import shapes_contention
from sim.util.statistics.estimate import CONFIDENCE, Estimate, estimate, paired_difference, pooled_difference
from sim.util.wording import flow_text, listed, share

_LATER_ENERGY_MAX = 1 / 3
"""Share of the energy that may be delivered after the measured time without a warning."""
_LATER_ENERGY_MIN = 0.02
"""Share of the energy that may be delivered after the measured time without even a note."""
ReportOf = Callable[[Result], str | None]
"""Returns the path of a replication's HTML report, relative to the sweep's folder; None if it was not kept."""


@dataclass(frozen=True, slots=True)
class SweepOptions:
    """The options of a sweep that are shown in the report."""

    scenario: str
    command: str
    engine: str
    warm_up: float | str
    axes: list[Axis]
    stopping_rule: StoppingRule
    started: datetime
    command_of: Callable[[CellState, int], str]
    """Returns the command that repeats a cell's replication with the given seed."""
    has_nodes: bool = True
    is_local: bool = False


def summarise(options: SweepOptions, schedule: Schedule, report_of: ReportOf) -> SweepReport:
    """Return the report of a finished sweep."""
    varied = [axis for axis in options.axes if len(axis.values) > 1]
    rows = [_row(options, schedule, state, varied, report_of) for state in schedule.cells]
    first = schedule.cells[0].cell.loaded
    results = [result for state in schedule.cells for result in state.in_order]
    axes = [AxisRow(axis.path, list(axis.values), axis_title(axis.path, first.scenario)) for axis in varied]
    verdict, explanation = _judge(schedule, has_nodes=options.has_nodes)
    is_about_contention = any(shapes_contention(axis.path) for axis in axes)
    later_energy_max = 1 if is_about_contention else _LATER_ENERGY_MAX
    answers = (
        strategy_answer(axes, rows),
        payback_answer(axes, rows),
        limits_answer(axes, rows, first.scenario),
        saving_answer(axes, rows),
        delay_answer(axes, rows),
    )
    return SweepReport(
        schema_version=SCHEMA_VERSION,
        name=first.scenario.name,
        description=first.scenario.description,
        scenario=options.scenario,
        scenario_hash=first.hash,
        command=options.command,
        started=options.started.isoformat(timespec="seconds"),
        versions={"recarga": VERSION, "python": platform.python_version(), "machine": platform.platform()},
        engine=options.engine,
        confidence=CONFIDENCE,
        warm_up=options.warm_up,
        replications=options.stopping_rule.replications,
        until_half_width=options.stopping_rule.until_half_width,
        replications_max=options.stopping_rule.replications_max,
        measures=list(options.stopping_rule.measures),
        axes=axes,
        verdict=verdict,
        explanation=explanation,
        cpu_s=round(sum(result.cpu_s for result in results), 1),
        cells=rows,
        answer=" ".join(filter(None, answers)),
        has_wishes=has_wishes(first.scenario),
        mode="local" if options.is_local else VIRTUAL if options.has_nodes else MODEL,
        warnings=[
            *_notes(schedule, is_warning=True),
            *_later_energy(results, later_energy_max, 1),
            *_undecided(rows, MEASURES[GOODPUT if is_about_contention else "granted_per_h"].title),
            *(_untested(schedule) if options.has_nodes and not options.is_local else ()),
        ],
        assumptions=[
            *_warm_up(results),
            *_drawn_fleet(first.scenario),
            *_later_energy(results, _LATER_ENERGY_MIN, later_energy_max),
            *_notes(schedule, is_warning=False),
        ],
    )


def _notes(schedule: Schedule, *, is_warning: bool) -> list[str]:
    """Return a note for each key of the replications' notes: the number of runs, and the most affected run's text."""
    by_key: dict[str, list[tuple[Note, Result, str]]] = {}
    for state in schedule.cells:
        for result in state.in_order:
            for name, note in _by_name(result.notes, is_warning=is_warning).items():
                by_key.setdefault(name, []).append((note, result, _label(state.cell)))
    runs = sum(len(state.results) for state in schedule.cells)
    texts = []
    for found in by_key.values():
        note, result, label = max(found, key=lambda candidate: candidate[0].vehicles or 0)
        text = note.text.removesuffix(".")
        if note.vehicles is not None or len(found) < runs:
            text = f"In {len(found):,} of {count(runs, 'run')}, such as that with {_run_label(label, result)}: {text}"
        texts.append(text)
    return texts


def _by_name(notes: Sequence[Note], *, is_warning: bool) -> dict[str, Note]:
    """Return a run's notes by key. Further notes with the same key get a number."""
    seen: Counter[str] = Counter()
    found = {}
    for note in (note for note in notes if note.is_warning == is_warning):
        seen[note.key] += 1
        found[note.key if seen[note.key] == 1 else f"{note.key} ({seen[note.key]})"] = note
    return found


def _run_label(cell_label: str, result: Result) -> str:
    return ", ".join(filter(None, (cell_label, f"seed {result.seed}")))


def _warm_up(results: Sequence[Result]) -> list[str]:
    """Return a note on how much time the warm-up has left out, if any."""
    mean_s = fmean(result.from_s for result in results) if results else 0.0
    text = f"The first {duration(mean_s)} of a run, on average, are left out as warm-up; --warm-up none counts all vehicles"
    return [text] if mean_s else []


def _drawn_fleet(scenario: Scenario) -> list[str]:
    """Return a note if vehicles that look like a depot's fleet come in a random number: the busiest days then
    decide.
    """
    has_mean = any(site.vehicles_per_day is not None for site in scenario.visited_sites)
    is_fleet = any(
        kind.ready_by is not None and not any(site.owns(kind.name) for site in scenario.network.sites)
        for kind in scenario.fleet.classes
    )
    text = (
        "vehicles_per_day is a mean, and some runs have more vehicles; a fleet of a fixed size may need fewer chargers"
    )
    return [text] if has_mean and is_fleet else []


def _undecided(rows: Sequence[CellRow], better_figure: str) -> list[str]:
    """Return a warning if so many requests got no decision that refusals and latencies look too good."""
    shares = {row.label: row.estimates[UNDECIDED].value for row in rows if UNDECIDED in row.estimates}
    worst = max(shares, key=shares.__getitem__, default=None)
    if worst is None or shares[worst] <= UNDECIDED_MAX:
        return []
    message = (
        f"{share(shares[worst], 1)} of the requests to reserve got no decision with {worst}; they are not among the refused "
        f"ones, and those turned away at once lower the latency, so compare the {better_figure}"
    )
    return [message]


def _untested(schedule: Schedule) -> list[str]:
    """Return a warning about latency limits that no load can break in some settings."""
    scenarios = [state.cell.loaded.scenario for state in schedule.cells]
    fixed = [scenario for scenario in scenarios if has_fixed_latency(scenario)]
    limits = dict.fromkeys(
        limit.limit for scenario in fixed for limit in scenario.slo if is_about_latency(limit.comparison)
    )
    message = (
        f"not tested in {len(fixed):,} of {count(len(scenarios), 'setting')}, where load can't slow requests in virtual "
        f"time: {listed(limits)}; recarga run --mode local measures real latency"
    )
    return [message] if limits else []


def _later_energy(results: Sequence[Result], above: float, up_to: float) -> list[str]:
    """Return a note on the share of energy delivered after the time of arrivals, if the share is within these
    bounds.
    """
    shares = [result.later_energy_share for result in results if result.later_energy_share is not None]
    later = fmean(shares) if shares else 0.0
    message = (
        f"{later * 100:.0f} % of the energy was delivered after time.duration_s, and is missing in energy, revenue and "
        "occupancy; to count it, lengthen time.duration_s, and say with arrivals when vehicles come"
    )
    return [message] if above < later <= up_to else []


def _row(
    options: SweepOptions, schedule: Schedule, state: CellState, varied: Sequence[Axis], report_of: ReportOf
) -> CellRow:
    cell = state.cell
    results = state.in_order
    before = _previous_cell(schedule, state, varied)
    estimates = {name: interval_of(estimated) for name, estimated in estimates_of(results).items()}
    return CellRow(
        number=cell.number,
        settings=dict(cell.settings),
        label=_label(cell) or cell.loaded.scenario.name,
        scenario_hash=cell.loaded.hash,
        verdicts=dict(Counter(result.verdict for result in results)),
        settled=sum(result.settled for result in results),
        precise=schedule.is_precise(state),
        lost=[f"replication {number}: {why}" for number, why in sorted(state.lost.items())],
        estimates=estimates,
        against=None if before is None else before.cell.number,
        differences={} if before is None else differences(before.in_order, results),
        runs=[_run(result, options.command_of(state, result.seed), report_of(result)) for result in results],
        margins=_margins(results, [result for other in schedule.cells for result in other.in_order]),
        limit_figures=_limit_figures(results),
        currency=currency_of(results),
        payback=payback_of(estimates),
        load_s=cell.loaded.scenario.time.duration_s,
        scale=cell.loaded.scenario.time.scale if options.is_local else 1.0,
        load_hash=load_hash(cell.loaded.scenario),
        nameless_load_hash=load_hash(cell.loaded.scenario, has_names=False),
    )


def _margins(results: Sequence[Result], of_sweep: Sequence[Result]) -> dict[str, Interval | None]:
    """Return the mean margin of each limit; None if a replication has no data for the limit.

    If only some runs of the sweep have an implied limit, the limit has held in the other runs.
    """
    found: dict[str, Interval | None] = {}
    implied = [limit for limit in IMPLIED if results and any(limit in result.margins for result in of_sweep)]
    for limit in dict.fromkeys([*(name for result in results for name in result.margins), *implied]):
        margins = [result.margins.get(limit, 0.0) for result in results if limit in result.margins or limit in implied]
        mean = estimate([margin for margin in margins if margin is not None])
        found[limit] = None if mean is None or None in margins else interval_of(mean)
    return found


def _limit_figures(results: Sequence[Result]) -> dict[str, Interval]:
    """Return the mean of each limit's figure over the replications that have the figure."""
    found = {}
    for limit in dict.fromkeys(limit for result in results for limit in result.limit_figures):
        values = [result.limit_figures[limit] for result in results if limit in result.limit_figures]
        mean = estimate(values)
        assert mean is not None
        lowest, highest = limit_measure(limit).bounds
        is_bounded = all(lowest <= value <= highest for value in values)  # a difference of two figures may be negative
        found[limit] = interval_of(mean.within(lowest, highest) if is_bounded else mean)
    return found


def _run(result: Result, command: str, report: str | None) -> RunRow:
    return RunRow(
        seed=result.seed,
        verdict=result.verdict,
        explanation=result.explanation,
        trace_hash=result.trace_hash,
        from_s=result.from_s,
        settled=result.settled,
        report=report,
        command=command,
        figures=dict(result.figures),
        key=result.key,
        currency=result.currency,
        warnings={name: note.text for name, note in _by_name(result.notes, is_warning=True).items()},
        failures=result.failures,
    )


def interval_of(estimate: Estimate) -> Interval:
    """Convert an estimate for JSON, which has no infinity."""
    low, high = (end if isfinite(end) else None for end in (estimate.low, estimate.high))
    is_cut = low == estimate.bounds[0] or high == estimate.bounds[1]
    half_width = (estimate.high - estimate.low) / 2 if is_cut else estimate.half_width
    return Interval(estimate.value, low, high, half_width, estimate.count)


def differences(before: Sequence[Result], after: Sequence[Result]) -> dict[str, Interval]:
    """Return ``after`` minus ``before`` for every measure, with replications of the same seed paired."""
    earlier = {result.seed: result for result in before}
    pairs = [(earlier[result.seed], result) for result in after if result.seed in earlier]
    found = ((measure, _difference(measure, pairs)) for measure in measures_of([*before, *after]).values())
    return {
        measure.name: interval_of(estimated.within(*measure.difference_bounds))
        for measure, estimated in found
        if estimated is not None
    }


def _difference(measure: Measure, pairs: Sequence[tuple[Result, Result]]) -> Estimate | None:
    rows = [
        (one, first, other, second)
        for one, other in pairs
        if (first := one.figures.get(measure.name)) is not None
        and (second := other.figures.get(measure.name)) is not None
    ]
    early = [first for _, first, _, _ in rows]
    late = [second for *_, second in rows]
    if measure.percentile is None:
        return paired_difference(early, late)
    before = pooled_percentile(measure, [one for one, *_ in rows])
    after = pooled_percentile(measure, [other for _, _, other, _ in rows])
    return None if before is None or after is None else pooled_difference(before, early, after, late, paired=True)


def label_of(settings: dict[str, Any]) -> str:
    """Return the name of a cell: ``rate_per_h 100, nodes 3``."""
    return ", ".join(f"{setting_name(path)} {flow_text(value)}" for path, value in settings.items())


def _label(cell: Cell) -> str:
    if not needs_titles(list(cell.settings)):
        return label_of(cell.settings)
    return titled([AxisRow(path, [], axis_title(path, cell.loaded.scenario)) for path in cell.settings], cell.settings)


def _previous_cell(schedule: Schedule, state: CellState, varied: Sequence[Axis]) -> CellState | None:
    """Return the cell with the previous value on the first axis, and the same other settings."""
    if not varied:
        return None
    axis = varied[0]
    settings = state.cell.settings
    at = axis.values.index(settings[axis.path])
    if at == 0:
        return None
    wanted = settings | {axis.path: axis.values[at - 1]}
    return next((cell_state for cell_state in schedule.cells if cell_state.cell.settings == wanted), None)


def _judge(schedule: Schedule, *, has_nodes: bool) -> tuple[str, str]:
    """Return the sweep's verdict and an explaining sentence."""
    results = [result for state in schedule.cells for result in state.in_order]
    lost = len(schedule.lost)
    verdicts = Counter(result.verdict for result in results)
    failed = verdicts["FAIL"] + verdicts["MISTAKE"]
    played = count(len(results), "replication")
    worst = _worst_run(schedule)
    if failed:
        what = "failed" if has_nodes else "did not keep the limits"
        return "FAIL", f"{failed} of {played} {what}{worst}"
    if lost:
        _, _, why = schedule.lost[0]
        reason = why.removeprefix("ExperimentError: ")
        return (
            "ERROR",
            f"{count(lost, 'replication')} could not be run; the same command tries again. The first: {reason}",
        )
    if worst or not results:
        return "INVALID", f"{verdicts['INVALID']} of {played} prove nothing{worst or '.'}"
    if not has_nodes:
        return "PASS", f"{played} without nodes, so no promise was checked."
    return "PASS", f"{played} audited; no promise was broken."


def _worst_run(schedule: Schedule) -> str:
    """Return a clause, after a semicolon, about the worst run; empty if no finding counts.

    Among the runs with the worst kind of finding, the worst is the run that misses a limit by most. If these runs have
    no such order, the first is named as an example.
    """
    runs = []
    for state in schedule.cells:
        # With rare arrivals, a run in which nobody comes is a valid sample among the setting's other runs.
        with_arrivals = [result for result in state.in_order if result.worst_finding != "no_arrival"]
        runs += [(result, state.cell) for result in with_arrivals or state.in_order if result.verdict != "PASS"]
    if not runs:
        return ""
    worst_rank = min(rank(result.worst_finding) for result, _ in runs)
    runs = [run for run in runs if rank(run[0].worst_finding) == worst_rank]
    missed = {limit for result, _ in runs for limit, margin in result.margins.items() if margin and margin < 0}
    is_ordered = len(missed) == 1 and runs[0][0].worst_finding == "failed_limit"  # two limits have no common scale
    shown, cell = min(runs, key=lambda run: run[0].margins.get(min(missed)) or 0) if is_ordered else runs[0]
    which = "the worst" if is_ordered or len(runs) == 1 else "for example"
    # A run's explanation goes on to count the limits that held, which would read as a count for the whole sweep.
    failures = " ".join(shown.failures.values()) if shown.worst_finding == "failed_limit" else ""
    return f"; {which} ({_run_label(_label(cell), shown)}): {failures or shown.explanation}"
