"""The interface that all classes of runs share, and the choice of a class by mode."""

from collections.abc import Coroutine, Sequence
from typing import TYPE_CHECKING, Protocol

from sim.runs.event_loop import run_loop
from sim.worlds.process import BrokerKind

if TYPE_CHECKING:  # ``recarga run --help`` imports this module
    from sim.runs.progress import OnProgress
    from sim.runs.run_folder import RunFolder
    from sim.runs.spectator import Spectator
    from sim.runs.workers import Worker
    from sim.scenario.load import LoadedScenario


class Run(Protocol):
    """A planned run of a scenario, which writes into a run folder."""

    @property
    def warnings(self) -> Sequence[str]:
        """The probable mistakes in the scenario that are known before the run."""

    def play(self) -> object:
        """Play the scenario. A run in real time returns a coroutine instead, which ``play_to_end`` runs."""


def run_in_mode(
    mode: str,
    loaded: LoadedScenario,
    folder: RunFolder,
    command: str,
    on_progress: OnProgress,
    *,
    planted: str | None = None,
    broker: BrokerKind = BrokerKind.EMBEDDED,
    workers: Sequence[Worker] | None = None,
    spectator: Spectator | None = None,
) -> Run:
    """Plan a run on nodes of its own, in the mode ``virtual``, ``model``, ``local`` or ``compose``.

    For ``planted``, see ``VirtualRun``; for the other options, ``RealTimeRun``. Only the chosen class is imported, because
    each class takes long to import.
    """
    if mode == "virtual":
        from sim.runs.virtual_run import VirtualRun

        return VirtualRun(loaded, folder, command, on_progress, planted=planted)
    if mode == "model":
        from sim.runs.model_run import ModelRun

        return ModelRun(loaded, folder, command, on_progress)
    from sim.runs.real_time_run import RealTimeRun

    on_containers = mode == "compose"
    return RealTimeRun(
        loaded, folder, command, on_progress, broker, workers=workers, on_containers=on_containers, spectator=spectator
    )


def play_to_end(run: Run) -> None:
    """Play a run of any class, and return when the run is over."""
    if isinstance(playing := run.play(), Coroutine):
        run_loop(playing)
