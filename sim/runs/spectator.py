"""The port through which somebody watches a run on real nodes, and breaks the nodes by hand."""

from collections.abc import Mapping, Sequence
from typing import Literal, NamedTuple, Protocol

from sim.city.city import CityPoint
from sim.runs.progress import Progress
from sim.scenario.faults import BrokerCrash, BrokerPause, Crash, Fault, Pause
from sim.scenario.quantities import BROKER


class Order(NamedTuple):
    """A spectator's order to kill or pause a host for some wall-clock seconds, or to end the run."""

    action: Literal["kill", "pause", "end"]
    host: str = ""
    seconds: float = 0.0
    number: int = 0
    """The order's position among all orders of the run."""

    def fault(self, at_s: float, for_s: float) -> Fault:
        """Return the scenario's fault that kills or pauses the host. The times are the scenario's."""
        if self.host == BROKER and self.action == "kill":
            return BrokerCrash(kind="broker_crash", at_s=at_s, for_s=for_s)
        if self.host == BROKER:
            return BrokerPause(kind="broker_pause", at_s=at_s, for_s=for_s)
        if self.action == "kill":
            return Crash(kind="crash", node=self.host, at_s=at_s, for_s=for_s)
        return Pause(kind="pause", node=self.host, at_s=at_s, for_s=for_s)


class WatchedNetwork(NamedTuple):
    """The network of a run that is about to begin."""

    points: Sequence[CityPoint]
    urls: Mapping[str, str]
    headers: Mapping[str, str]
    """The headers with an operator's token."""
    breakable: Sequence[str]
    """The hosts that the run can kill and pause."""


class Spectator(Protocol):
    """Somebody who watches a run."""

    def begin(self, network: WatchedNetwork) -> None:
        """Take note that the nodes are ready, and that the history's file exists."""

    def show(self, progress: Progress) -> None:
        """Take note of the progress. The history's file is complete up to this moment."""

    def take_orders(self) -> list[Order]:
        """Return the orders since the last call, without waiting."""

    def respond(self, order: Order, refusal: str | None) -> None:
        """Take note that the run has begun to carry out an order, or has refused the order for a reason."""
