"""The option ``--control`` of ``recarga run``: the same drivers once more, without concurrency control."""

from collections.abc import Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager
from dataclasses import dataclass, replace
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING

from sim.cli.terminal import BadOption, CommandError
from sim.engine.processes.child import Child
from sim.engine.processes.python import usable_cores
from sim.errors import LaboratoryError, ReportError, WorkerError
from sim.records.files import replace_file
from sim.runs.progress import OnProgress, Progress

if TYPE_CHECKING:
    from sim.runs.run_folder import RunFolder
    from sim.scenario.schema import Scenario

_PHASE = "control run"


def check_control(scenario: Scenario, *, is_virtual: bool) -> None:
    """Raise ``BadOption`` if the run can't have a control run."""
    if not is_virtual or scenario.race is not None:
        raise BadOption("--control is for virtual runs: only simulated nodes can do without concurrency control")
    if scenario.network.strategy == "none":
        raise BadOption("--control: network.strategy is none, so the run has no concurrency control to leave out")


@dataclass(frozen=True, slots=True)
class ControlRun:
    """A control run requested with ``begin_control``."""

    arguments: tuple[Path, Sequence[str], str, str, Path]
    """The arguments of ``play_control``, without ``on_progress``."""
    worker: Child | None
    """The process that plays the control run beside the main run; None on a machine with a single core."""

    def finish(self, folder: RunFolder, on_progress: OnProgress) -> None:
        """Wait for the control run, or play the control run now, and write ``control.json`` into the main run's
        folder.
        """
        advice = f"for the run itself: recarga report {folder.path}"
        try:
            content = self._result(on_progress)
        except KeyboardInterrupt:
            raise CommandError(f"the control run was interrupted; {advice}") from None
        except WorkerError as error:
            raise CommandError(f"the process of the control run failed: {error}; {advice}") from error
        except LaboratoryError as error:
            raise CommandError(f"the control run failed: {error}; {advice}") from error
        replace_file(folder.control, content, ReportError)

    def _result(self, on_progress: OnProgress) -> bytes:
        on_progress(Progress(_PHASE))
        if self.worker is None:
            from sim.report.control.control_run import play_control

            return play_control(*self.arguments, lambda progress: on_progress(replace(progress, phase=_PHASE)))
        content: bytes = self.worker.result()
        return content


@contextmanager
def begin_control(path: Path, changes: Sequence[str], strategy: str, command: str) -> Iterator[ControlRun]:
    """Start the control run on a second core, if available. The arguments describe the main run.

    Leaving the context ends the worker process, and removes the files of the control run.
    """
    with ExitStack() as stack:
        scratch = Path(stack.enter_context(TemporaryDirectory(prefix="recarga-control-")))
        arguments = (path, changes, strategy, command, scratch)
        worker = None
        if usable_cores() > 1:
            worker = stack.enter_context(closing(Child("sim.report.control.control_run")))
            worker.channel.send(arguments)
        yield ControlRun(arguments, worker)
