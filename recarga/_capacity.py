"""The capacity of nodes."""

import os
import warnings
from collections.abc import Mapping, Sequence
from dataclasses import asdict, replace
from functools import cached_property
from pathlib import Path
from typing import Any, Literal

from recarga._errors import ScenarioError, readable_errors
from recarga._finished_run import TemporaryFolder
from recarga._frames import frame_of_rows
from recarga._page import Page, page_at
from recarga._progress import ProgressLine
from recarga._runs import _ONE_AT_A_TIME
from recarga._scenarios import ScenarioLike, overrides, scenario_file
from sim.engine.processes.dask import LOCAL, WORKERS_MAX, engine_problem
from sim.runs.progress import Progress
from sim.runs.workers import load_workers
from sim.studies.capacity import HTML_FILE, CapacityPlan, CapacityReport, Listener, find_capacity
from sim.util.wording import figure
from sim.worlds.credentials import Credentials, token_issuer


class Capacity:
    """The result of ``capacity``: the highest load that the nodes take, and the resource that limits the load.

    ::

        found = recarga.capacity(mode="local")
        print(found.sentence)
    """

    def __init__(self, report: CapacityReport, temporary: TemporaryFolder | None = None) -> None:
        self.folder = Path(report.folder)
        """The folder with the page and a run folder per step.

        Without ``out=`` the folder disappears with this object.
        """
        self.verdict = report.verdict
        """``PASS``; ``FAIL``: a promise was broken, or the limits hold at no rate; ``INVALID``: the generator failed."""
        self.requests_per_s = report.capacity.requests_per_s
        """Decided requests a second, at the highest rate that held; None unless the verdict is ``PASS``."""
        self.vehicles_per_s = report.capacity.vehicles_per_s
        """The highest arrival rate that held, in vehicles a second; None unless the verdict is ``PASS``."""
        self.limited_by = None if report.limited_by is None else report.limited_by.value
        """The resource that ran out, such as ``node_cpu``; ``docs/guides/measure_capacity.md`` lists the values."""
        self.is_lower_bound = report.is_lower_bound
        """Whether the result is only a lower bound, so that the nodes may take more load."""
        self.sentence = report.sentence
        """The result in one sentence."""
        self.explanation = report.explanation
        """The verdict's reasons, and the evidence for the limiting resource."""
        self.warnings = list(report.warnings)
        """Warnings to read before relying on the figures."""
        self._report = report
        self._temporary = temporary

    @cached_property
    def steps(self) -> Any:
        """A data frame with a row per step of the search, in the order of playing.

        ::

            found.steps.plot(x="offered_per_s", y="p99_ms", kind="scatter")
        """
        return frame_of_rows(
            {name: value for name, value in asdict(step).items() if not isinstance(value, list | dict)}
            | {"limited_by": step.limited_by and step.limited_by.value}
            | {"node_busy_share": step.busy.node, "generator_busy_share": step.busy.generator}
            for step in self._report.steps
        )

    def report(self) -> Page:
        """Return the path of the page. As the last line of a notebook's cell, the call shows the page.

        ::

            found.report()
        """
        return page_at(self.folder / HTML_FILE, self._temporary)

    def __repr__(self) -> str:
        return f"<Capacity {self._report.name}: {self.sentence}>"


class _Line(Listener):
    def __init__(self, line: ProgressLine) -> None:
        self._line = line

    def progress(self, rate: float, progress: Progress) -> None:
        self._line.show(f"{figure(rate)} vehicles a second: {progress.phase}")


def capacity(
    scenario: ScenarioLike = "short_visits",
    *,
    mode: Literal["virtual", "local", "remote"] = "virtual",
    target: str | Sequence[str] = (),
    set: Mapping[str, Any] | None = None,  # noqa: A002 - the name of the command line's option
    out: str | os.PathLike[str] | None = None,
    step_s: float = 5.0,
    start_rate: float | None = None,
    max_rate: float | None = None,
    precision: float | None = None,
    token: str | None = None,
    auth_keys: str | os.PathLike[str] | None = None,
    cluster: str = "recarga",
    live_nodes: bool = False,
    workers: int | None = None,
    engine: str = "local",
    progress: bool = True,
) -> Capacity:
    """Raise the arrival rate until a limit of ``slo`` fails, narrow the rate down, and audit every step.

    ``mode``: ``virtual`` predicts the capacity; ``local`` measures the capacity on processes of this machine.
    ``target``: the URL of a running node, or several; implies ``remote``. ``token``: an operator's token (default: the
    variable ``RECARGA_TOKEN``). ``auth_keys``, ``cluster``: the nodes' key file and their network's name, for a token per driver.
    ``live_nodes``: also test nodes that are in real use, where the bills of the test stay.
    ``scenario``, ``set``, ``out``: as in ``run``.
    ``step_s``: seconds for which each rate is measured. ``start_rate``, ``max_rate``: vehicles a second (default: 25
    and 10,000 per node). ``precision``: share by which the rates that held and failed may differ (default: 0.1).
    ``workers``, ``engine``: processes of the load generator for real nodes, here or on a cluster, ``dask://host:port``.

    Raises ``ScenarioError``, ``Error`` and ``OSError``. After a broken promise the verdict is ``FAIL``, and the figures are None.

    ::

        found = recarga.capacity(target="http://127.0.0.1:9001")
        found.requests_per_s, found.limited_by
    """
    targets = [target] if isinstance(target, str) else list(target)
    if mode not in ("virtual", "local", "remote"):
        raise ScenarioError(f"mode: expected virtual, local or remote, found {mode!r}")
    if mode == ("local" if targets else "remote"):
        raise ScenarioError(f"target: expected {'none' if targets else 'a URL'} with mode {mode!r}")
    if not all(url.startswith(("http://", "https://")) and "@" not in url for url in targets):
        raise ScenarioError("target: expected http://host:port or https://host:port")
    if problem := engine_problem(engine):
        raise ScenarioError(problem)
    if workers is not None and workers not in range(1, WORKERS_MAX + 1):
        raise ScenarioError(f"workers: expected 1 to {WORKERS_MAX}, found {workers!r}")
    if mode == "virtual" and not targets and (workers not in (None, 1) or engine != LOCAL):
        raise ScenarioError("workers and engine are for real nodes; a run in virtual time has one process")
    words = [word for url in targets for word in ("--target", url)]
    words += [] if auth_keys is None else ["--auth-keys", os.fspath(auth_keys), "--cluster", cluster]
    words += ["--live-nodes"] if live_nodes else []
    words += [] if workers is None else ["--workers", str(workers)]
    words += [] if engine == LOCAL else ["--engine", engine]
    temporary = TemporaryFolder() if out is None else None
    with scenario_file(scenario) as path, readable_errors(str(path) if isinstance(scenario, Mapping) else ""):
        mint = None if auth_keys is None else token_issuer(Path(auth_keys), cluster)
        plan = CapacityPlan(
            scenario=path,
            changes=overrides(set, None),
            mode="remote" if targets else mode,
            targets=targets,
            credentials=Credentials(token or os.environ.get("RECARGA_TOKEN") or None, mint)
            if targets
            else Credentials(),
            live_nodes=live_nodes,
            where_words=words,
            out=temporary.path / "capacity" if temporary is not None else Path(out or ""),
            step_s=step_s,
            start_rate=start_rate,
            max_rate=max_rate,
            precision=precision,
        )
        with _ONE_AT_A_TIME, ProgressLine(is_shown=progress) as line, load_workers(workers, engine) as started:
            report = find_capacity(replace(plan, workers=started), _Line(line))
            line.end(report.sentence)
    for message in [*report.warnings, *([] if report.verdict == "PASS" else [report.sentence])]:
        warnings.warn(message, stacklevel=2)
    return Capacity(report, temporary)
