"""A call of ``recarga sweep``: shows the progress, prints the result, and returns the exit code."""

from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from itertools import chain

from rich.table import Table
from rich.text import Text

from sim.cli.progress import SweepDisplay
from sim.cli.terminal import CommandError, ExitCode, console, say, stopping_in_order, warn
from sim.report import text_table
from sim.report.wording import listed
from sim.scenario.limits.terms import HEADROOM
from sim.studies.experiments.figures import format_estimate, format_range
from sim.studies.experiments.limit_figures import further_tables, limit_table
from sim.studies.experiments.measures import OF_BOOKINGS, OF_CONTENTION, OF_GOSSIP, OF_LOAD, REVENUE, TOO_DEAR, Measure
from sim.studies.experiments.model import SweepReport
from sim.studies.experiments.page import CSV_FILE, HTML_FILE, JSON_FILE
from sim.studies.experiments.payback import Ranking, ranking
from sim.studies.experiments.running import OnProgress
from sim.studies.experiments.schedule import Schedule
from sim.studies.experiments.setting_names import value_words
from sim.studies.experiments.sweeping import PlayedSweep, SweepInterrupted, SweepPlan, cores, settings_of

__all__ = ["Sweeping", "cores", "settings_of"]

_OF_DRIVERS = ("served_share", TOO_DEAR, "satisfied_share", "energy_share", "waiting_mean_s", "busy_share", REVENUE)
_OF_SITES = (
    "peak_w", "peak_15min_w", "longest_queue", "vehicles_without_energy", "energy_cost_minor", "demand_charge_minor",
    "optimum_share",
)  # fmt: skip
_OF_BALANCE = (
    "missed_duties",
    "delay_mean_s",
    "grid_peak_w",
    "overload_w",
    "bill_per_year_minor",
    "saving_per_year_minor",
)
_SIDE_BY_SIDE_MAX = 4
"""Number of settings that fit a terminal as columns."""
_EXIT_CODES = {
    "PASS": ExitCode.PASS,
    "INVALID": ExitCode.INVALID,
    "ERROR": ExitCode.ERROR,
    "FAIL": ExitCode.VIOLATION,
}


@dataclass(frozen=True, slots=True, kw_only=True)
class Sweeping(SweepPlan):
    """The options and actions of a call of ``recarga sweep``."""

    json: bool

    def run(self) -> ExitCode:
        """Play the missing replications, write and print the report, and return the exit code.

        Raises ``BadSweep`` and ``DocumentError`` before the first replication.
        """

        def on_warnings(messages: Iterable[str]) -> None:
            warn(messages, json=self.json)

        try:
            played = self.play(on_warnings, self._display)
        except SweepInterrupted as interrupt:
            raise CommandError(str(interrupt)) from None
        self._print_result(played)
        return _EXIT_CODES[played.report.verdict]

    @contextmanager
    def _display(self, schedule: Schedule, slots: int) -> Iterator[OnProgress]:
        shown = SweepDisplay(schedule, slots, json=self.json, has_nodes=self.has_nodes)
        with stopping_in_order(), shown as display:
            yield display.show

    def _print_result(self, played: PlayedSweep) -> None:
        report = played.report
        folder = played.folder
        page = folder / HTML_FILE
        if self.json:
            say(
                event="result",
                verdict=report.verdict,
                explanation=report.explanation,
                answer=report.answer,
                warnings=report.warnings,
                assumptions=report.assumptions,
                cells=len(report.cells),
                runs=report.runs,
                reused=played.reused,
                folder=str(folder),
                report=str(page),
            )
            return
        if report.answer:
            console().print(f"{report.answer}\n", markup=False)
        for table in _tables(report):
            console().print(table)
        if (ranked := ranking(report.cells)) is not None:
            console().print(_ranking_table(report, ranked))
        if report.assumptions and not report.leading_measures:  # most are about drivers; the page has them
            lines = ["Defaults and terms that shaped these figures:", *(f"  {text}." for text in report.assumptions)]
            console().print(Text("\n".join(lines)))
        for message in [
            *report.warnings,
            *_cut_short(report),
        ]:  # beside the figures: what was printed at the start has scrolled away
            console().print(Text(f"WARNING: {message}", style="bold yellow"))
        verdict = (
            f"{report.scope} That makes the exit code 99."
            if report.scope
            else f"{report.verdict}: {report.explanation}"
        )
        console().print(verdict)
        if played.reused:
            console().print(
                f"{played.reused:,} of the results {'is' if played.reused == 1 else 'are'} from earlier sweeps"
            )
        console().print(f"report: {page}; in the same folder {JSON_FILE}, {CSV_FILE}")


def _measures_by_table(report: SweepReport) -> list[Sequence[str]]:
    """Return the names of the measures in each table. A sweep about contention leaves drivers and sites to the page."""
    if report.is_about_contention:
        return [OF_CONTENTION]
    if report.leading_measures:
        return [
            OF_LOAD,
            (HEADROOM, *OF_GOSSIP),
            OF_BOOKINGS,
            [name for name in _OF_DRIVERS if name != REVENUE],
            _OF_SITES,
        ]
    is_nonzero = {name for cell in report.cells for name, estimate in cell.estimates.items() if estimate.value}
    of_balance = [name for name in _OF_BALANCE if name in is_nonzero]
    return [_OF_DRIVERS, _OF_SITES, of_balance, OF_BOOKINGS]


def _cut_short(report: SweepReport) -> Iterator[str]:
    """Yield warnings about settings with too short runs or too few replications, as on the page."""
    if unsteady := listed(cell.label for cell in report.cells if cell.settled < len(cell.runs)):
        yield f"no steady state with {unsteady}: the figures depend on time.duration_s"
    if imprecise := listed(cell.label for cell in report.cells if cell.precise is False):
        yield f"intervals of {imprecise} are wider than requested: --replications-max is {report.replications_max}"


def _ranking_table(report: SweepReport, ranked: Ranking) -> Table:
    table = Table(box=None)
    for axis in report.axes:
        table.add_column(Text(axis.title))
    for title in (*ranked.titles, "limits"):
        table.add_column(title, justify="right")
    for cell, figures, keeps_limits in ranked.rows:
        settings = (Text(value_words(axis.path, cell.settings[axis.path])) for axis in report.axes)
        limits = "missed" if not keeps_limits else "kept" if cell.margins else ""
        table.add_row(*settings, *("\n".join(filter(None, figure)) for figure in figures), limits)
    return table


type _Column = tuple[str, list[str]]
"""A title, and a cell for each setting."""


def _tables(report: SweepReport) -> list[Table]:
    """Return the figures in one table if the settings fit side by side, and otherwise in a table for each subject."""
    subjects = [_measure_columns(report, report.measured(names)) for names in _measures_by_table(report)]
    subjects += map(_figure_columns, (limit_table(report), *further_tables(report)))
    subjects = list(filter(None, subjects))
    settings = _setting_columns(report)
    if len(subjects) > 1 and len(report.cells) <= _SIDE_BY_SIDE_MAX:
        return [_table(_as_lines(chain(settings, *subjects)))]
    tables = []
    for columns in subjects:
        rows = zip(*_as_lines([*settings, *columns]), strict=True)
        tables.append(_table(rows))
    return tables


def _as_lines(columns: Iterable[_Column]) -> list[list[str]]:
    """Return each column as a list that begins with the column's title."""
    return [[title, *cells] for title, cells in columns]


def _figure_columns(table: text_table.Table) -> list[_Column]:
    """Return a table's columns after the first, which names the settings."""
    return [(title, [row[place] for row in table.rows]) for place, title in enumerate(table.columns) if place]


def _table(rows: Iterable[Sequence[str]]) -> Table:
    """Return a table whose first row is its header."""
    header, *body = rows
    table = Table(box=None)
    for title in header:
        table.add_column(Text(title))
    for row in body:
        table.add_row(*map(Text, row))
    return table


def _setting_columns(report: SweepReport) -> list[_Column]:
    """Return the columns that name the settings, and count their runs."""
    axes = report.axes if len(report.axes) == 1 or report.is_about_contention else []
    names = [(axis.title, [value_words(axis.path, cell.settings[axis.path]) for cell in report.cells]) for axis in axes]
    labels = ("", [cell.label for cell in report.cells])
    return [*(names or [labels]), ("runs", [str(len(cell.runs)) for cell in report.cells])]


def _measure_columns(report: SweepReport, measures: list[Measure]) -> list[_Column]:
    # Of one figure the lowest and the highest run are shown, too. With less power all still charge, but not in full.
    with_range = "satisfied_share" if any(".power." in axis.path for axis in report.axes) else "served_share"
    columns = []
    for measure in measures:
        estimates = [format_estimate(measure, cell) if measure.name in cell.estimates else "" for cell in report.cells]
        columns.append((measure.title, estimates))
        if measure.name == with_range:
            columns.append(("in single runs", [format_range(measure, cell) for cell in report.cells]))
    return columns
