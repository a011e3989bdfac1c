"""Base of the clients besides the vehicles, which act at random times: crowds, the operator, the misbehaving client."""

from abc import ABC, abstractmethod
from collections.abc import Generator
from random import Random
from typing import Any, ClassVar

from simpy.events import Event

from sim.client.fleet_client import FleetClient, SingleUseIdentities


class BackgroundClient(ABC):
    """Acts ``per_hour`` times on average until ``until_s``: a Poisson process that pauses during each action."""

    class_name: ClassVar[str]
    """The client's class in the history, a key of ``SingleUseIdentities.FIRST_PROCESSES``."""

    def __init__(self, client: FleetClient, rng: Random, *, per_hour: float, until_s: float) -> None:
        self._client = client
        self._rng = rng
        self._per_hour = per_hour
        self._until_s = until_s
        self._identities = SingleUseIdentities(self.class_name)

    def run(self) -> Generator[Event, Any, None]:
        """The SimPy process. One action is completed before the next begins."""
        environment = self._client.environment
        while self._per_hour > 0:
            yield environment.timeout(self._rng.expovariate(self._per_hour / 3600))
            if environment.now >= self._until_s:
                return
            yield from self._act()

    @abstractmethod
    def _act(self) -> Generator[Event, Any, None]:
        """Perform one action, as a part of the SimPy process."""
