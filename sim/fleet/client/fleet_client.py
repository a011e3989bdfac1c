"""The vehicles' client, with what the vehicles share at the chargers: queues, stations and power."""

from collections.abc import Callable, Sequence
from contextlib import AbstractContextManager
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from sim.city.point_queue import PointQueue
from sim.fleet.client.request_client import RequestClient
from sim.records.power_log import PowerLog

if TYPE_CHECKING:
    from sim.city.charger.station import Station
    from sim.city.site_power.power_sites import PowerSite
    from sim.city.site_power.shared_power import SharedPower


@dataclass(slots=True)
class FleetClient(RequestClient):
    """A ``RequestClient`` with the state that vehicles share. Code that only sends requests takes the base class."""

    queue: PointQueue = field(default_factory=PointQueue)
    """Drivers without a reservation who wait for a point."""
    power_log: PowerLog = field(default_factory=PowerLog, kw_only=True)
    stations: dict[str, tuple[Station, dict[str, str]]] = field(default_factory=dict, kw_only=True)
    """The simulated station at which vehicles plug in, and the driver of each of the station's transactions,
    by point.
    """
    behind_bays: list[str] = field(default_factory=list, kw_only=True)
    """Points at which a driver has started by app and waits for the previous car to leave, once per driver."""
    watch: Callable[[str, list[str]], AbstractContextManager[None]] | None = field(default=None, kw_only=True)
    """Lets a node receive some points' events for a tab, within the context. Only in virtual time."""
    behaviours: dict[str, tuple[str, Callable[..., Any]]] = field(default_factory=dict, init=False)
    """The address and the function of the user's own behaviour, by the name of the vehicles' class."""
    own_figures: set[str] = field(default_factory=set, init=False)
    """The names under which behaviours have recorded values so far."""
    is_queue_told_all: bool = field(default=False, init=False)
    """Whether points become free only when vehicles leave, so that waiting drivers need not search again."""

    def __post_init__(self) -> None:
        RequestClient.__post_init__(self)  # a dataclass with slots has no plain ``super()``
        for site in self.city.power_sites:
            site.log(self.power_log)

    def tell_pauses(self, point_id: str, pauses_s: Sequence[tuple[float, float]]) -> None:
        """Report the intervals in which the site gave no power to a point's session.

        Does nothing here, because nodes know the intervals themselves.
        """

    def reading_due_s(self, window_left_s: float) -> float:
        """Return the time until a vehicle's next meter reading. ``window_left_s``: until its window ends."""
        del window_left_s
        return self.scenario.fleet.meter_every_s

    def shared_power(self, site: PowerSite) -> SharedPower | None:
        """Return the model that shares the power of a site with a limit. None: the site's node shares the power."""
        del site
        return None
