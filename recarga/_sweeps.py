"""Sweeps over settings."""

import os
import shlex
import warnings
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from functools import cached_property
from pathlib import Path
from typing import Any, Literal

import orjson

from nodes.util.documents import check
from nodes.util.documents.problems import dotted
from recarga._errors import ScenarioError, readable_errors
from recarga._finished_run import TemporaryFolder
from recarga._frames import frame_of_rows
from recarga._page import Page, page_at
from recarga._progress import ProgressLine
from recarga._scenarios import ScenarioLike, plain, scenario_file
from sim.scenario.sweep import Sweep as SweepSettings
from sim.studies.experiments.measures import FURTHER, MEASURES
from sim.studies.experiments.model import CellRow, SweepReport
from sim.studies.experiments.page import HTML_FILE
from sim.studies.experiments.running import OnProgress
from sim.studies.experiments.schedule import Schedule
from sim.studies.experiments.sweeping import SweepInterrupted, SweepPlan, cores, settings_of
from sim.util.wording import count


class Sweep:
    """A finished sweep, as returned by ``sweep``: the figures as data frames, and the HTML page."""

    def __init__(self, folder: Path, report: SweepReport, temporary: TemporaryFolder | None = None) -> None:
        self.folder = folder
        """The sweep's folder. Without ``out=`` the folder disappears with this object."""
        self._report = report
        self._temporary = temporary

    @property
    def verdict(self) -> str:
        """The worst run's verdict (``PASS``, ``FAIL`` or ``INVALID``), or ``ERROR`` if some runs could not be played.

        ::

            assert sweep.verdict == "PASS"
        """
        return self._report.verdict

    @property
    def warnings(self) -> list[str]:
        """Warnings to read before the figures, for example about a limit of the scenario that has cut runs short.

        ::

            assert not sweep.warnings
        """
        return list(self._report.warnings)

    @property
    def assumptions(self) -> list[str]:
        """Defaults and terms that shaped the figures.

        ::

            print(sweep.assumptions)
        """
        return list(self._report.assumptions)

    @cached_property
    def figures(self) -> Any:
        """A data frame with a row per combination of settings: the means over all seeds, with units in the column names.

        ``…_low`` and ``…_high`` are the ends of the 95 % confidence interval. ``docs/reference/sweeps.md`` explains the figures.
        ``revenue_minor_per_h`` is in the minor unit of ``currency``, such as cents. ``payback_years`` is infinite
        where a setting never pays back.

        ::

            sweep.figures.plot(x="network.points_per_node", y="served_share")
        """
        measures = [name for name in MEASURES if any(name in cell.estimates for cell in self._report.cells)]
        measures += (measure.name for prefix in FURTHER.values() for measure in self._report.further(prefix))
        return frame_of_rows(self._settings(cell) | _estimates(cell, measures) for cell in self._report.cells)

    @cached_property
    def runs(self) -> Any:
        """A data frame with a row per run: settings, seed, verdict and figures.

        ::

            sweep.runs.query("verdict != 'PASS'")
        """
        return frame_of_rows(
            self._settings(cell) | {"seed": run.seed, "verdict": run.verdict} | run.figures | {"currency": run.currency}
            for cell in self._report.cells
            for run in cell.runs
        )

    def report(self) -> Page:
        """Return the path of the sweep's page. As the last line of a notebook's cell, the call shows the page.

        ::

            sweep.report()
        """
        return page_at(self.folder / HTML_FILE, self._temporary)

    def __repr__(self) -> str:
        return f"<Sweep {_with_warnings(self)}>"

    @property
    def headline(self) -> str:
        """A one-line summary: name, verdict, and the numbers of settings and runs.

        ::

            print(sweep.headline)
        """
        return f"{self._report.name}: {self.verdict}, {count(len(self._report.cells), 'setting')}, {count(self._report.runs, 'run')}"

    def _settings(self, cell: CellRow) -> dict[str, Any]:
        return {axis.path: cell.settings.get(axis.path) for axis in self._report.axes}


def _with_warnings(finished: Sweep) -> str:
    return f"{finished.headline}; see its warnings" if finished.warnings else finished.headline


def sweep(
    scenario: ScenarioLike,
    set: Mapping[str, Any] | None = None,  # noqa: A002 - the name of the command line's option
    *,
    replications: int | None = None,
    until_half_width: float | None = None,
    replications_max: int | None = None,
    seed: int | None = None,
    mode: Literal["virtual", "local", "model"] = "virtual",
    out: str | os.PathLike[str] | None = None,
    workers: int | None = None,
    progress: bool = True,
) -> Sweep:
    """Run a scenario with all combinations of settings, each with several seeds, and return means with intervals.

    ``set``: maps a scenario key to its values: a list, a ``range``, or text such as ``"4..32:4"`` (both ends included).
    Several keys make a grid. A single value applies to all runs. Without ``set``, the scenario's section ``sweep`` says what varies.
    ``replications``: runs per combination (default: 10), with the same seeds in each. ``until_half_width``: adds
    more runs, up to ``replications_max`` (default: 50), until half the interval is at most this share of the value.
    ``mode``, ``out``: as in ``run``; ``local`` runs node processes in real time, one run at a time.
    A sweep in the same folder is resumed.
    ``workers``: the number of processes (default: one per core).

    Raises ``ScenarioError``, ``Error`` and ``OSError``.

    ::

        sweep = recarga.sweep("supermarket.yaml", {"network.sites.0.chargers.count": [2, 4, 8]}, mode="model")
        sweep.figures[["network.sites.0.chargers.count", "served_share", "waiting_mean_s"]]
    """
    if mode not in ("virtual", "local", "model"):
        raise ScenarioError(f"mode: expected virtual, local or model, found {mode!r}")
    given = {
        "replications": replications,
        "until_half_width": until_half_width,
        "replications_max": replications_max,
    }
    problems = check(SweepSettings, {name: value for name, value in given.items() if value is not None})
    if isinstance(problems, list):
        raise ScenarioError("\n".join(f"{dotted(problem.path)}: {problem.message}" for problem in problems))
    changes = [_change(path, values) for path, values in plain(set or {}).items()]
    changes += [] if seed is None else [f"seed={seed}"]
    temporary = TemporaryFolder() if out is None else None
    folder = temporary.path / "sweep" if temporary is not None else Path(out or "")
    with scenario_file(scenario) as path, _interruptible(is_resumable=temporary is None):
        name = str(folder / "scenario.json") if isinstance(scenario, Mapping) else ""
        with readable_errors(str(path) if name else ""), ProgressLine(is_shown=progress) as line:
            played = SweepPlan(
                scenario=path,
                changes=changes,
                settings=settings_of(path, dict(given)),
                engine="local",
                workers=workers or (1 if mode == "local" else cores()),
                keep_reports="first",
                out=folder,
                command=shlex.join(["recarga", "sweep", name or str(path), *_options(changes), "--mode", mode]),
                has_nodes=mode != "model",
                is_local=mode == "local",
                scenario_name=name,
            ).play(_warn, _display(line))
            if name:
                Path(name).write_bytes(path.read_bytes())
            finished = Sweep(played.folder, played.report, temporary)
            line.end(_with_warnings(finished))
    return finished


@contextmanager
def _interruptible(*, is_resumable: bool) -> Iterator[None]:
    """Context manager that drops the advice on resuming from an interrupt, if the results are not kept."""
    try:
        yield
    except SweepInterrupted:
        if is_resumable:
            raise
        raise KeyboardInterrupt from None


def _change(path: str, values: Any) -> str:
    """Return a setting as the argument of ``--set``."""
    return f"{path}={','.join(orjson.dumps(value).decode() for value in (values if isinstance(values, list) else [values]))}"


def _options(changes: Sequence[str]) -> Iterator[str]:
    for change in changes:
        yield from ("--set", change)


def _warn(messages: Iterable[str]) -> None:
    for message in messages:
        warnings.warn(message, stacklevel=4)


def _display(line: ProgressLine) -> Any:
    @contextmanager
    def display(schedule: Schedule, _: int) -> Iterator[OnProgress]:
        yield lambda _task, _result: line.show(f"{schedule.done} of {count(schedule.wanted, 'run')}")

    return display


def _estimates(cell: CellRow, measures: Sequence[str]) -> dict[str, Any]:
    from sim.studies.experiments.payback import payback_columns

    found: dict[str, Any] = {"runs": len(cell.runs)}
    for name in measures:
        interval = cell.estimates.get(name)
        found |= {
            name: None if interval is None else interval.value,
            f"{name}_low": None if interval is None else interval.low,
            f"{name}_high": None if interval is None else interval.high,
        }
    if cell.payback is not None:
        found |= zip(
            ("payback_years", "payback_years_low", "payback_years_high"), payback_columns(cell.payback), strict=True
        )
    return found | {"currency": cell.currency}
