"""The report of a sweep, as stored in ``sweep.json`` (``docs/guides/sweep_and_compare.md``)."""

from collections.abc import Iterable
from dataclasses import dataclass, field
from math import isclose
from typing import Any

from sim.measure.conclusion import Conclusion
from sim.measure.run_metadata import FAIL, MODEL, PASS, VIRTUAL
from sim.scenario.report_kind import OF_WISHES
from sim.studies.experiments.measures import DECIDED, MEASURES, OF_CONTENTION, OF_LOAD, Measure, further_measures
from sim.studies.experiments.setting_names import STRATEGY, shapes_contention
from sim.util.statistics.estimate import estimate

SCHEMA_VERSION = 2
"""Version of the file's schema, raised when a member is removed or changes its meaning."""


@dataclass(frozen=True, slots=True)
class Interval:
    """An estimate with a confidence interval. The interval's members are None if there are too few replications."""

    value: float
    low: float | None
    high: float | None
    half_width: float | None
    """Half the distance from ``low`` to ``high``."""
    count: int
    """Number of replications."""

    @property
    def is_symmetric(self) -> bool:
        """Whether the value is in the middle. An interval that was cut to the possible values may be one-sided."""
        if self.low is None or self.high is None:
            return True
        return isclose(self.value, (self.low + self.high) / 2, abs_tol=1e-9)

    def is_below(self, other: Interval) -> bool:
        """Whether both intervals are known, and this interval ends before the other begins."""
        return self.high is not None and other.low is not None and self.high < other.low


@dataclass(frozen=True, slots=True)
class Payback:
    """Years to pay back, at the mean margin and at the ends of the margin's interval. None means never."""

    years: float | None
    low: float | None
    high: float | None
    has_interval: bool
    """Whether there are enough replications for an interval. If False, ``low`` and ``high`` mean nothing."""


@dataclass(frozen=True, slots=True)
class RunRow:
    """One replication."""

    seed: int
    verdict: str
    explanation: str
    trace_hash: str | None
    from_s: float
    """Length of the discarded warm-up."""
    settled: bool
    """False if no steady state was found."""
    report: str | None
    """Path of the replication's HTML report, relative to the sweep's folder; None if the report was not kept."""
    command: str
    """Command that repeats the replication, with a folder and a report."""
    figures: dict[str, float | None]
    key: str = ""
    """Name of the replication's file in ``results``, which has the distributions; empty in files of older versions."""
    currency: str | None = None
    """Currency of the replication's revenue; None if there is no revenue."""
    warnings: dict[str, str] = field(default_factory=dict)
    """Warnings about limits that changed the replication's figures, by the scenario's key."""
    failures: dict[str, str] = field(default_factory=dict)
    """A sentence for each promise, strict limit and check that has failed, by its name; empty in files of older versions."""

    @property
    def why_failed(self) -> str:
        """What has failed, without the promises that were kept."""
        return " ".join(self.failures.values()) or self.explanation


@dataclass(frozen=True, slots=True)
class CellRow(Conclusion):
    """One cell of the grid."""

    number: int
    settings: dict[str, Any]
    label: str
    scenario_hash: str
    verdicts: dict[str, int]
    """Number of replications by verdict."""
    settled: int
    """Number of replications with a steady state; all replications if no steady state was looked for."""
    precise: bool | None
    """Whether the intervals are as narrow as requested; None: no precision was requested."""
    lost: list[str]
    """The reason for each replication that could not be run."""
    estimates: dict[str, Interval]
    against: int | None
    """Number of the cell that ``differences`` refer to: the previous value of the first axis. None: there is none."""
    differences: dict[str, Interval]
    """This cell's estimates minus the estimates of the cell ``against``, with replications of the same seed paired."""
    runs: list[RunRow]
    margins: dict[str, Interval | None] = field(default_factory=dict)
    """The distance of each limit's figure to the bound, by limit of the scenario: negative if the limit doesn't hold,
    None without data.

    If there are strict limits, other limits are left out.
    """
    currency: str | None = None
    """Currency of the cell's revenue; None if there is no revenue."""
    payback: Payback | None = None
    """Payback time of all sites with ``economics`` together; None if no investment is given."""
    load_s: float | None = None
    """The cell's ``time.duration_s``; None in files of older versions."""
    scale: float = 1.0
    """The ``time.scale`` at which the cell was played; 1 in files of older versions, whose rates are by the drivers' clock."""
    load_hash: str = ""
    """A hash of the load that the cell's scenario asks for; empty in files of older versions."""
    nameless_load_hash: str = ""
    """A hash of the load that leaves out the names of the vehicle classes."""
    limit_figures: dict[str, Interval] = field(default_factory=dict)
    """The mean of each limit's figure, by limit of the scenario; empty in files of older versions."""

    def shown(self, measure: Measure) -> Measure:
        """Return a measure with the currency and the unit in which the cell's values are shown."""
        return measure.in_currency(self.currency).for_load(self.load_s, self.scale)

    def exceeds(self, other: CellRow, name: str, *, factor: float = 1, by: float = 0) -> bool:
        """Whether a figure is higher than in another cell beyond chance, judged by the runs of the same seeds.

        The other cell's figure is multiplied by ``factor``, and the whole interval of the difference must be above ``by``.
        """
        own, others = (
            {run.seed: value for run in cell.runs if (value := run.figures.get(name)) is not None}
            for cell in (self, other)
        )
        lead = estimate([own[seed] - factor * others[seed] for seed in own if seed in others])
        return lead is not None and lead.low > by


@dataclass(frozen=True, slots=True)
class AxisRow:
    """A varying setting and its values."""

    path: str
    values: list[Any]
    title: str = ""
    """Readable name; empty in files of older versions."""


@dataclass(frozen=True, slots=True)
class SweepReport:
    """The report of a sweep."""

    schema_version: int
    name: str
    description: str
    scenario: str
    scenario_hash: str
    """Hash of the first cell's scenario."""
    command: str
    started: str
    """Start time of the sweep, in RFC 3339."""
    versions: dict[str, str]
    engine: str
    confidence: float
    warm_up: float | str
    replications: int
    until_half_width: float | None
    replications_max: int
    measures: list[str]
    axes: list[AxisRow]
    verdict: str
    """``PASS``, ``FAIL``, ``INVALID``, or ``ERROR``: some replications could not be run."""
    explanation: str
    cpu_s: float
    """CPU time of all replications, including reused replications."""
    cells: list[CellRow]
    mode: str = VIRTUAL
    """``virtual``, ``local``, or ``model``: without nodes."""
    answer: str = ""
    """The sweep's answer in words, such as the setting that pays back first, or the value from which the limits hold.

    May be empty.
    """
    warnings: list[str] = field(default_factory=list)
    """Warnings to read before the figures, for example about a setting without effect."""
    assumptions: list[str] = field(default_factory=list)
    """Defaults and terms that shaped the figures."""
    has_wishes: bool = True
    """Whether the scenario is about the energy that drivers want. If not, a load test's tables leave that energy out."""

    def measured(self, names: Iterable[str]) -> list[Measure]:
        """Return the measures present in some cell. Accepted requests are included only if drivers asked to reserve."""
        known = {name for cell in self.cells for name in cell.estimates}
        known -= set() if "refused_share" in known else {"granted_per_h"}
        if DECIDED in known and not self.has_wishes:
            known -= set(OF_WISHES)
        return [MEASURES[name] for name in names if name in known]

    def further(self, prefix: str) -> list[Measure]:
        """Return the measures of the bystanders or of own figures, by the beginning of their names."""
        return further_measures(name for cell in self.cells for name in cell.estimates if name.startswith(prefix))

    @property
    def runs(self) -> int:
        """Number of replications."""
        return sum(len(cell.runs) for cell in self.cells)

    @property
    def scope(self) -> str:
        """A sentence to show instead of a ``FAIL`` that is only due to insufficient settings being tried too; else
        empty.
        """
        if self._fails_only_without_control:
            failed = sum(cell.verdicts.get(FAIL, 0) for cell in self.cells)
            return (
                f"{failed:,} of the {self.runs:,} runs failed, all with the strategy “none”. That is expected: it has no "
                "concurrency control, and shows what the other strategies prevent."
            )
        is_enough = any(all(margin and margin.value >= 0 for margin in cell.margins.values()) for cell in self.cells)
        if not self.answer or not is_enough or self.has_nodes or self.verdict != FAIL:
            return ""
        missed = sum(cell.verdicts.get(FAIL, 0) for cell in self.cells)
        return f"{missed:,} of the {self.runs:,} runs missed a limit, which is expected: a sweep tries settings on both sides of it."

    @property
    def _fails_only_without_control(self) -> bool:
        """Whether the strategy ``none`` failed, and all runs of the other strategies passed."""
        controlled = [cell for cell in self.cells if cell.settings.get(STRATEGY) != "none"]
        verdicts = {verdict for cell in controlled for verdict in cell.verdicts}
        is_complete = all(cell.verdicts.keys() <= {PASS, FAIL} and not cell.lost for cell in self.cells)
        return self.verdict == FAIL and verdicts == {PASS} and is_complete

    @property
    def is_about_contention(self) -> bool:
        """Whether the nodes' strategy varies, or the crowds that race for a point."""
        return self.has_nodes and any(shapes_contention(axis.path) for axis in self.axes)

    @property
    def leading_measures(self) -> list[Measure]:
        """The measures that a sweep about servers shows first; empty for a sweep about drivers, sites or prices."""
        if self.is_about_contention:
            return self.measured(OF_CONTENTION)
        return [] if self.varies_prices else self.measured(OF_LOAD)

    @property
    def varies_prices(self) -> bool:
        """Whether a price or a tariff varies."""
        return any("price" in axis.path or "tariff" in axis.path for axis in self.axes)

    @property
    def has_nodes(self) -> bool:
        """Whether nodes answered the requests."""
        return self.mode != MODEL
