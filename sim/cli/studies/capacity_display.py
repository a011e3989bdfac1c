"""The output of ``recarga capacity``: a line per step, the step under way, and the result."""

from collections.abc import Sequence
from dataclasses import asdict
from pathlib import Path

from rich.text import Text

from sim.cli.progress import ProgressDisplay
from sim.cli.terminal import ExitCode, console, say
from sim.runs.progress import Progress
from sim.studies.capacity import HTML_FILE, CapacityReport, Listener, Step
from sim.util.wording import NOTHING, figure, milliseconds, percent, share

_COLUMNS = ("vehicles/s", "offered/s", "goodput/s", "  p99 ms", " errors", "node CPU", "generator")
_EXIT_CODES = {"PASS": ExitCode.PASS, "INVALID": ExitCode.INVALID, "FAIL": ExitCode.VIOLATION}


class CapacityDisplay(ProgressDisplay, Listener):
    """Prints a line for each finished step. In a terminal, a bar below the lines shows the step under way."""

    def __init__(self, *, json: bool) -> None:
        super().__init__(json=json)
        self._console = console() if self._bar is None else self._bar.console

    def warn(self, message: str) -> None:
        """Print a warning, as a yellow line or as a JSON event."""
        if self._json:
            say(event="warning", message=message)
        else:
            self._console.print(Text(f"warning: {message}", style="yellow"))

    def begin(self, limits: Sequence[str]) -> None:
        """Print the limits and the table's header, unless the output is JSON."""
        if not self._json:
            self._console.print(f"limits: {'; '.join(limits)}\n{' '.join(_COLUMNS)}")

    def progress(self, rate: float, progress: Progress) -> None:
        """Show the progress of the running step in the bar, if there is a bar."""
        if self._bar is not None:
            progress.phase = f"{figure(rate)} vehicles/s" if progress.phase == "driving" else progress.phase
            self.show(progress)

    def step(self, step: Step) -> None:
        """Print a finished step, as a row of the table or as a JSON event."""
        if self._json:
            say(event="step", **asdict(step))
            return
        rates = map(figure, (step.vehicles_per_s, step.offered_per_s, step.goodput_per_s))
        busy = (
            NOTHING if busy_share is None else percent(round(busy_share, 2))
            for busy_share in (step.busy.node, step.busy.generator)
        )
        cells = (*rates, milliseconds(step.p99_ms), share(step.error_share, 1), *busy)
        row = Text(" ".join(cell.rjust(len(title)) for cell, title in zip(cells, _COLUMNS, strict=True)))
        outcome = "BROKEN PROMISE" if step.audit == "FAIL" else "held" if step.held else "failed"
        self._console.print(row.append(f"  {outcome}", "green" if step.held else "red"))


def print_result(report: CapacityReport, *, json: bool) -> ExitCode:
    """Print the result, with the summary sentence last, and return the exit code."""
    page = Path(report.folder) / HTML_FILE
    if json:
        say(event="result", **asdict(report), report=str(page))
    else:
        console().print(f"\n{report.explanation}\npage: {page}\n")
        console().print(Text(report.sentence, style="bold" if report.verdict == "PASS" else "bold red"))
    return _EXIT_CODES[report.verdict]
