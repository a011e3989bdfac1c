"""Where a plugged-in vehicle's power comes from: all of its point's, or a share of a site's."""

from collections.abc import Generator
from typing import TYPE_CHECKING, Any

from simpy.events import Event

from sim.fleet.driver import Driver
from sim.fleet.intake import Intake
from sim.fleet.limit_follower import LimitFollower
from sim.history import Json

if TYPE_CHECKING:
    from sim.fleet.shared_power import SharedPower


class Supply:
    """Changes a vehicle's offer from now until ``unplug``."""

    def __init__(self, driver: Driver, full: Event | None) -> None:
        self._driver = driver
        self._full = full
        """Triggered when the vehicle has its energy."""

    def wait(self, duration_s: float) -> Generator[Event, Any, None]:
        """Wait, at most until the run closes or the vehicle becomes full."""
        if self._full is None or self._full.triggered:
            return self._driver.wait(duration_s)
        return self._driver.client.pause_until(self._full, duration_s)

    def unplug(self) -> None:
        """End the supply."""


class _ModelSupply(Supply):
    """A share that the laboratory itself decides."""

    def __init__(
        self,
        driver: Driver,
        full: Event | None,
        shared: "SharedPower",
        point_id: str,
        intake: Intake,
        departure_s: float,
    ) -> None:
        super().__init__(driver, full)
        self._shared = shared
        self._plug = shared.plug_in(point_id, intake, departure_s, full, "" if driver.plan.walks_up else point_id)

    def unplug(self) -> None:
        self._shared.unplug(self._plug)


class _NodeSupply(Supply):
    """A share that the point's node decides. A vehicle that becomes full sends a reading at once."""

    def __init__(self, driver: Driver, session: Json, intake: Intake, reserved_w: float) -> None:
        full = driver.client.environment.event()
        super().__init__(driver, full)
        self._follower = LimitFollower(driver, session, intake, reserved_w, full)

    def unplug(self) -> None:
        self._follower.stop()


def stated_needs(driver: Driver, point_id: str, departure_ms: int, wanted_wh: int) -> dict[str, int]:
    """Return what a driver tells the node when plugging in, as members of the command."""
    site = driver.client.city.power_site_of.get(point_id) if driver.client.has_nodes else None
    if site is None or site.power is None or not (site.definition and site.power.knows_departures):
        return {}
    return {"departure_ms": departure_ms, "wanted_wh": max(1, wanted_wh)}


def connect(
    driver: Driver, session: Json, intake: Intake, departure_s: float, *, tells_when_full: bool
) -> Supply | None:
    """Begin to offer power to a vehicle. None: its site has no limit, so the offer will not change."""
    client = driver.client
    site = client.city.power_site_of.get(session["point_id"])
    if site is None or site.power is None or site.definition is None:
        intake.offer(driver.now_s, intake.max_w)
        return None
    if (shared := client.shared_power(site)) is None:
        return _NodeSupply(driver, session, intake, site.power.reserved_w)
    full = client.environment.event() if tells_when_full else None
    return _ModelSupply(driver, full, shared, session["point_id"], intake, departure_s)
