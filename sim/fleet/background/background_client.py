"""Base of the clients besides the vehicles, which act at random times, such as the operator and the misbehaving client."""

from abc import ABC, abstractmethod
from collections.abc import Callable, Generator
from random import Random
from typing import Any, ClassVar

from simpy.events import Event

from sim.fleet.client.fleet_client import FleetClient
from sim.fleet.client.request_client import SingleUseIdentities


class BackgroundClient(ABC):
    """Acts ``per_hour`` times on average until ``until_s``: a Poisson process that pauses during each action."""

    class_name: ClassVar[str]
    """The client's class in the history, a key of ``SingleUseIdentities.FIRST_PROCESSES``."""
    rate_key: ClassVar[str] = ""
    """The scenario's key of ``per_hour``, under which the report compares the actions with the rate."""

    def __init__(self, client: FleetClient, rng: Random, *, per_hour: float, until_s: float) -> None:
        self._client = client
        self._rng = rng
        self._per_hour = per_hour
        self._until_s = until_s
        self._identities = SingleUseIdentities(self.class_name)

    def run(self) -> Generator[Event, Any]:
        """The SimPy process. One action is completed before the next begins."""
        return self._repeat(self._act, self._rng, self._per_hour, self.rate_key)

    def _repeat(
        self, act: Callable[[], Generator[Event, Any]], rng: Random, per_hour: float, rate_key: str
    ) -> Generator[Event, Any]:
        """Act at random times, and count the actions."""
        if per_hour <= 0:
            return
        environment = self._client.environment
        self._client.actions[rate_key] = 0
        while (pause_s := rng.expovariate(per_hour / 3600)) < self._until_s - environment.now:
            yield environment.timeout(pause_s)
            self._client.actions[rate_key] += 1
            yield from act()

    @abstractmethod
    def _act(self) -> Generator[Event, Any]:
        """Perform one action, as a part of the SimPy process."""
