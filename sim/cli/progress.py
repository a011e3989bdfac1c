"""Progress of runs, explorations and sweeps: a bar in a terminal, occasional lines elsewhere, or JSON."""

import sys
import time
from dataclasses import asdict
from time import monotonic
from types import TracebackType
from typing import TYPE_CHECKING, Any, Self

from rich.progress import (
    BarColumn,
    MofNCompleteColumn,
    Progress,
    ProgressColumn,
    SpinnerColumn,
    TextColumn,
    TimeElapsedColumn,
    TimeRemainingColumn,
)

from sim.cli.terminal import console, say
from sim.util.wording import count, duration, duration_ms, numeral

if TYPE_CHECKING:
    from sim.runs.progress import Progress as RunProgress
    from sim.studies.experiments.replication import Result, Task
    from sim.studies.experiments.schedule import Schedule

_LINE_EVERY_S = 5.0


class Display:
    """Base class of progress displays: a context manager that shows a bar in a terminal. Subclasses add the content."""

    def __init__(self, *columns: ProgressColumn, json: bool, description: str = "", total: float | None = None) -> None:
        self._json = json
        self._next_line_s = 0.0
        self._bar: Progress | None = None
        if not json and sys.stdout.isatty():
            self._bar = Progress(*columns, console=console(), transient=True)
            self._task = self._bar.add_task(description, total=total, text="")

    def __enter__(self) -> Self:
        if self._bar is not None:
            self._bar.start()
        return self

    def __exit__(self, _: type[BaseException] | None, __: BaseException | None, ___: TracebackType | None) -> None:
        if self._bar is not None:
            self._bar.stop()

    def _is_line_due(self) -> bool:
        """Whether another line of progress is due."""
        return time.monotonic() >= self._next_line_s

    def _no_line_for_a_while(self) -> None:
        self._next_line_s = time.monotonic() + _LINE_EVERY_S


_SPEED_AFTER_S = 0.05
"""Shortest wall time over which a speed is meaningful."""


class ProgressDisplay(Display):
    """The progress of a run. With ``time_lapse``, the speed of the scenario's time is shown too."""

    def __init__(self, *, json: bool, time_lapse: bool = False) -> None:
        columns = (
            SpinnerColumn(),
            TextColumn("{task.description}"),
            BarColumn(bar_width=30 if time_lapse else None),  # leaves room for the figures of a live run
            TextColumn("{task.fields[text]}"),
            TimeElapsedColumn(),
        )
        super().__init__(*columns, json=json, description="starting")
        self._lapse = TimeLapse() if time_lapse else None
        self._phase = ""
        self._has_shown_nodes = False

    def show(self, progress: RunProgress) -> None:
        """Show the progress."""
        if progress.urls and not self._has_shown_nodes and not self._json:
            self._has_shown_nodes = True
            lines = [f"{node_id}: {url}/docs" for node_id, url in progress.urls.items()]
            factor = "in real time" if progress.scale == 1 else f"{numeral(progress.scale)} times as fast as real time"
            lines.append(f"The drivers' clock runs {factor} (time.scale).")
            if progress.left_s_max >= (progress.left_s or 0) + 1:
                longest = duration(round(progress.left_s_max))
                lines.append(f"The run ends when the last vehicle has left, in {longest} at most (time.drain_s).")
            (console() if self._bar is None else self._bar.console).print("\n".join(lines), markup=False)
        speed = None
        if self._lapse is not None and not progress.total_s:
            self._lapse = TimeLapse()  # a run is about to begin, such as the control run after the main run
        elif self._lapse is not None:
            speed = self._lapse.speed(progress.civil_s, time.monotonic())
        text = _text(progress, speed)
        if progress.left_s is not None and progress.left_s >= 1:
            text += f", about {duration(round(progress.left_s))} left"
        elif progress.left_s_max >= 1:
            text += (
                f", waiting for the last vehicles, at most {duration(round(progress.left_s_max))} more (time.drain_s)"
            )
        if self._bar is not None:
            total = progress.total_s or None
            self._bar.update(self._task, description=progress.phase, total=total, completed=progress.civil_s, text=text)
            return
        if progress.phase == self._phase and not self._is_line_due():
            return
        self._phase = progress.phase
        self._no_line_for_a_while()
        if self._json:
            more: dict[str, Any] = {} if speed is None else {"speed": round(speed)}
            more |= {} if progress.recent is None else asdict(progress.recent)
            more |= {} if progress.left_s is None else {"left_s": round(progress.left_s), "nodes": progress.urls}
            more |= {"scale": progress.scale} if progress.urls else {}
            civil_s = round(progress.civil_s)
            say(event="progress", phase=progress.phase, civil_s=civil_s, requests=progress.requests, **more)
        else:
            console().print(f"{progress.phase}: {text}" if text else progress.phase)


class TimeLapse:
    """The speed of the scenario's time relative to the wall clock, on average."""

    def __init__(self) -> None:
        self._began_s: float | None = None

    def speed(self, civil_s: float, wall_s: float) -> float | None:
        """Return the speed; None if too little time has passed. Both arguments in seconds, ``wall_s`` from any
        origin.
        """
        if self._began_s is None:
            self._began_s = wall_s
        passed_s = wall_s - self._began_s
        return civil_s / passed_s if passed_s >= _SPEED_AFTER_S else None


def _text(progress: RunProgress, speed: float | None) -> str:
    if not progress.total_s:
        return ""
    if progress.stations and not progress.vehicles:
        return f"{duration(round(progress.civil_s))}, {progress.stations}"
    if (recent := progress.recent) is not None:
        p99 = f"p99 {duration_ms(recent.p99_ms)}"
        done = f"{progress.departed:,}/{count(progress.vehicles, 'vehicle')} done"
        done = done if progress.vehicles else f"{progress.reserved:,} reserved"
        done += f"; {progress.stations}" if progress.stations else ""
        return f"{recent.requests_per_s:,.0f} requests/s, {p99}, {count(recent.errors, 'error')}, {done}"
    parts = [
        duration(round(progress.civil_s)),
        *([] if speed is None else [f"{speed:,.0f}x"]),
        *([f"{progress.departed:,}/{count(progress.vehicles, 'vehicle')} done"] if progress.vehicles else []),
        count(progress.requests, "request"),
        f"{progress.reserved:,} reserved",
        f"{progress.refused:,} refused",
    ]
    if progress.unknown:
        parts.append(f"{progress.unknown:,} unanswered")
    return ", ".join(parts)


class ExplorationDisplay(Display):
    """The progress of an exploration."""

    def __init__(self, *, json: bool) -> None:
        columns = (BarColumn(bar_width=30), MofNCompleteColumn(), TextColumn("{task.fields[text]}"))
        clocks = (TimeElapsedColumn(), TimeRemainingColumn())
        super().__init__(TextColumn("{task.description}"), *columns, *clocks, json=json)
        self._name = ""
        self._done = 0
        self._total = 0

    def phase(self, name: str, total: int, title: str = "") -> None:
        """Begin a phase of ``total`` steps (0: unknown).

        ``name`` is the noun for a step; ``title`` replaces the first line.
        """
        self._name = name
        self._done = 0
        self._total = total
        self._no_line_for_a_while()
        if self._bar is not None:
            self._bar.reset(self._task, total=total or None, description=name, text="")
        elif not self._json:
            self.print(title or (count(total, name) if total else name))

    def step(self, text: str, **members: Any) -> None:
        """Count a step. ``members`` are added to the JSON."""
        self._done += 1
        if self._bar is not None:
            self._bar.update(self._task, completed=self._done, text=text)
        elif self._json:
            say(event=self._name, **members)
        elif self._is_line_due():
            self._no_line_for_a_while()
            of = f"{self._done} of {count(self._total, self._name)}" if self._total else count(self._done, self._name)
            self.print(f"{of}, {text}")

    def print(self, line: str) -> None:
        """Print a line for people, above the bar."""
        if not self._json:
            (self._bar.console if self._bar is not None else console()).print(line)


_LONG_S = 120.0
"""Remaining time from which a sweep recommends the faster mode."""
_START_S = 5.0
"""Time that workers may take to start."""


class SweepDisplay(Display):
    """The progress of a sweep, with the estimated time left."""

    def __init__(self, schedule: Schedule, slots: int, *, json: bool, has_nodes: bool = True) -> None:
        from sim.studies.experiments.setting_names import shapes_contention

        columns = (
            SpinnerColumn(),
            TextColumn("replications"),
            BarColumn(bar_width=30),
            TextColumn("{task.completed:.0f}/{task.total:.0f} {task.fields[text]}"),
            TimeElapsedColumn(),
        )
        super().__init__(*columns, json=json, total=schedule.wanted)
        self._schedule = schedule
        self._slots = slots
        self._failed = 0
        self._started_s = monotonic()
        asks_nodes = any(state.cell.loaded.scenario.asking_classes for state in schedule.cells)
        is_about_contention = any(shapes_contention(path) for state in schedule.cells for path in state.cell.settings)
        self._may_advise = has_nodes and not asks_nodes and not is_about_contention
        self._failed_words = "failed" if has_nodes else "missed a limit"

    def show(self, task: Task | None, result: Result | None) -> None:
        """Show a result, or only the time if ``result`` is None."""
        if result is not None and result.failed:
            self._failed += 1
        if self._json:
            if task is not None:
                self._say(task, result)
            return
        self._advise_model()
        left = self._left()
        text = f"{'' if left is None else f'about {left} left'}{f', {self._failed} {self._failed_words}' if self._failed else ''}"
        if self._bar is not None:
            self._bar.update(self._task, total=self._schedule.wanted, completed=self._schedule.done, text=text)
        elif task is not None and self._is_line_due():
            self._no_line_for_a_while()
            console().print(f"{self._schedule.done}/{count(self._schedule.wanted, 'replication')}, {text}".rstrip(", "))

    def _say(self, task: Task, result: Result | None) -> None:
        left_s = self._left_s()
        say(
            event="replication",
            cell=task.cell,
            seed=task.seed,
            verdict="LOST" if result is None else result.verdict,
            trace_hash=None if result is None else result.trace_hash,
            done=self._schedule.done,
            wanted=self._schedule.wanted,
            left_s=None if left_s is None else round(left_s, 1),
        )

    def _advise_model(self) -> None:
        """Name the faster mode, once, if this sweep takes long."""
        if not self._may_advise:
            return
        left_s = self._left_s()
        if left_s is None:  # the others take at least as long as the first replications have so far
            left_s = (monotonic() - self._started_s - _START_S) * (self._schedule.wanted / self._slots - 1)
        if left_s > _LONG_S:
            self._may_advise = False
            out = console() if self._bar is None else self._bar.console
            out.print(
                "This takes long. For questions about chargers and drivers, --mode model answers many times faster."
            )

    def _left_s(self) -> float | None:
        return self._schedule.left_s(monotonic() - self._started_s, self._slots)

    def _left(self) -> str | None:
        left_s = self._left_s()
        return None if left_s is None else duration(left_s)
