"""Plays one step of a search: in virtual time, on processes of this machine, or on nodes that already run."""

from collections.abc import Callable, Iterable
from typing import Protocol

from sim.measure.recording import Recording
from sim.runs.progress import OnProgress
from sim.runs.run_folder import RunFolder
from sim.scenario.load import load_scenario
from sim.scenario.quantities import BROKER
from sim.scenario.schema import Scenario
from sim.studies.capacity.model import Busy
from sim.studies.capacity.plan import LOWEST_RATE, CapacityPlan

Warn = Callable[[Iterable[str]], None]


class Player(Protocol):
    """Plays steps. The constructor raises any error in the scenario or the nodes, and sends no load."""

    nodes: list[str]
    cpu: str | None
    """Name of the CPU profile in virtual time, or None if there is no profile or the nodes are real."""

    def play(self, rate: float, folder: RunFolder, on_progress: OnProgress) -> None:
        """Play a step at ``rate`` vehicles a second into a run folder."""

    def busy(self, recording: Recording) -> Busy:
        """Return how busy the processes were in the last step, given the step's ``recording``."""


class VirtualPlayer:
    """Plays steps in virtual time."""

    def __init__(self, plan: CapacityPlan, scenario: Scenario, warn: Warn) -> None:
        self.nodes = scenario.network.node_ids
        profile = load_scenario(plan.scenario, plan.changes_at(scenario, LOWEST_RATE)).scenario.virtual.cpu_profile()
        self.cpu = None if profile is None else profile.name
        self._plan = plan
        self._scenario = scenario
        self._warn = warn

    def play(self, rate: float, folder: RunFolder, on_progress: OnProgress) -> None:
        """Play a step at ``rate`` vehicles a second as a virtual run, and write the run into ``folder``."""
        from sim.runs.virtual_run import VirtualRun

        loaded = load_scenario(self._plan.scenario, self._plan.changes_at(self._scenario, rate))
        run = VirtualRun(loaded, folder, self._plan.command, on_progress)
        self._warn(run.warnings)
        run.play()

    def busy(self, recording: Recording) -> Busy:
        """Return the busy shares of the busiest simulated node and of the broker, if any node has a recorded share."""
        known = {
            resource.name: resource.busy_share for resource in recording.resources if resource.busy_share is not None
        }
        broker = known.pop(BROKER, None)
        busiest = max(known, key=known.__getitem__, default=None)
        return Busy() if busiest is None else Busy(known[busiest], busiest, broker=broker)
