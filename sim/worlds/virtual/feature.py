"""The life cycle of a feature in a virtual run. ``sim.worlds.virtual.features`` lists the features."""

from collections.abc import Iterable, Mapping
from pathlib import Path

from simpy.events import Event

from sim.fleet.client.fleet_client import FleetClient


class VirtualFeature:
    """The simulated counterpart of a node's feature, such as charging stations or partners' operators.

    A run calls the methods in the order below. Each method does nothing unless a feature overrides it.
    """

    async def set_up(self) -> None:
        """Configure the nodes, which are ready, before the scenario begins."""

    def start(self, client: FleetClient) -> None:
        """Start the feature's own load, together with the vehicles."""

    def start_operators(self) -> list[Event]:
        """Start the feature's operators, after all other callers. The liveness phase waits for the returned events."""
        return []

    def heal(self) -> None:
        """Stop causing faults, because the safety phase is over."""

    def end_load(self) -> Iterable[Event]:
        """End the feature's load once the vehicles have left. The run waits for each event in turn."""
        return ()

    async def drain(self) -> None:
        """Wait until the nodes have sent everything that they owe, just before the nodes stop."""

    def figures(self) -> Mapping[str, int]:
        """Return the feature's counts for the run's result."""
        return {}

    def write_logs(self, folder: Path) -> None:
        """Write the feature's files into the run folder, also after an error."""
