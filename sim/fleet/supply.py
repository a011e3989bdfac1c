"""Power supply of a plugged-in vehicle: the point's full power, or a share of a site's power."""

from collections.abc import Generator
from functools import partial
from math import inf
from typing import TYPE_CHECKING, Any

from simpy.events import Event

from nodes.domain.ids import owner_of
from nodes.requests.actions import FollowPower
from nodes.requests.request import Request
from sim.city.site_power.intake import Intake
from sim.fleet.client.request_outcome import read_response
from sim.fleet.client.target import NoResponseError, NotSentError
from sim.fleet.driver import Driver
from sim.records.history import Json

if TYPE_CHECKING:
    from sim.city.site_power.shared_power import SharedPower
_ASK_S = 20.0
_STARTING_ASK_S = 10.0
"""Interval between requests for the limit while the node waits for other vehicles to lower their power."""
_FULL_ASK_S = 60.0
"""Interval between requests for the limit once the vehicle has its energy: lower limits must still be acknowledged."""


class LimitFollower:
    """Polls the node for a session's power limit and applies the limit, for a charging point without a station.

    These requests are not in the history.

    A limit (``power``) allows ``limit_w`` until ``until_ms``, and ``then_w`` afterwards. Its ``version`` tells new
    limits from old.
    """

    def __init__(
        self, driver: Driver, session: Json, intake: Intake, reserved_w: float, full: Event, phase_share: float = 1.0
    ) -> None:
        self._driver = driver
        self._phase_share = phase_share
        """Share of a limit's watts that the vehicle gets. A limit is a current on each phase, so fewer phases give
        less.
        """
        self._environment = driver.client.environment
        self._session = session
        self._intake = intake
        self._full = full
        self._applied: int | None = None
        """Version of the limit in force."""
        self._is_plugged = True
        self._offer(reserved_w)
        self._environment.process(self._follow())

    def stop(self) -> None:
        """Stop following limits, because the vehicle is unplugged."""
        self._is_plugged = False

    def _follow(self) -> Generator[Event, Any]:
        """Poll the power that the site offers, and apply each new offer, until the vehicle is unplugged."""
        client = self._driver.client
        while self._is_plugged:
            power = yield client.bridge.event_of(self._ask())
            if power is not None and power["version"] != self._applied:
                self._apply(power)
            elif self._full.triggered:
                yield self._environment.timeout(_FULL_ASK_S)
            else:
                yield self._environment.timeout(_STARTING_ASK_S if power and power["reason"] == "starting" else _ASK_S)

    async def _ask(self) -> Json | None:
        """Acknowledge the limit in force, and return the node's newest; None: there is no response."""
        client = self._driver.client
        point_id = self._session["point_id"]
        request = Request(point_id, FollowPower(self._session["id"], self._applied, self._driver.id))
        node_id = owner_of(point_id)
        if client.city.companies is not None:
            node_id, request = client.city.companies.through_home(node_id, request)
        try:
            outcome = read_response(await client.target.ask(node_id, request, client.scenario.client.timeout_ms))
        except NotSentError, NoResponseError:
            return None
        power: Json | None = outcome.body["power"] if outcome.kind == "ok" else None
        return power

    def _apply(self, power: Json) -> None:
        """Put a new limit into force, and set a timer for its expiry."""
        self._applied = power["version"]
        left_s = inf if power["until_ms"] is None else self._driver.simulated_s(power["until_ms"]) - self._driver.now_s
        self._offer(power["limit_w"] if left_s > 0 else power["then_w"])
        if 0 < left_s < inf:
            self._environment.timeout(left_s).callbacks.append(partial(self._on_limit_expired, power))

    def _on_limit_expired(self, power: Json, _: Event) -> None:
        if power["version"] == self._applied:
            self._offer(power["then_w"])

    def _offer(self, watts: float) -> None:
        """Let the battery take up to this power from now on, and set a timer for when it is then full."""
        if not self._is_plugged:
            return
        intake = self._intake
        now_s = self._driver.now_s
        before_s = self._intake.full_s
        intake.offer(now_s, watts * self._phase_share)
        if now_s < intake.full_s < inf and intake.full_s != before_s:
            self._environment.timeout(intake.full_s - now_s).callbacks.append(
                partial(self._on_full_timer, intake.full_s)
            )

    def _on_full_timer(self, full_s: float, _: Event) -> None:
        """Announce that the vehicle is full, unless a later offer has changed that time, or the vehicle has left."""
        if self._is_plugged and self._intake.full_s == full_s and not self._full.triggered:
            self._intake.full_s = self._driver.now_s  # they may differ by rounding
            self._full.succeed()


class Supply:
    """Base of the supplies that vary the power offered to a vehicle, from now until ``unplug``."""

    def __init__(self, driver: Driver, full: Event | None) -> None:
        self._driver = driver
        self._full = full
        """Triggered when the vehicle has its energy."""

    def wait(self, duration_s: float) -> Generator[Event, Any]:
        """Wait, at most until the run closes or the vehicle becomes full."""
        if self._full is None or self._full.triggered:
            return self._driver.wait(duration_s)
        return self._driver.client.pause_until(self._full, duration_s)

    def unplug(self) -> None:
        """End the supply."""


class _ModelSupply(Supply):
    """A supply whose share of the site's power is decided by the simulation itself (``SharedPower``)."""

    def __init__(
        self,
        driver: Driver,
        full: Event | None,
        shared: SharedPower,
        point_id: str,
        intake: Intake,
        departure_s: float,
        phases: int | None,
    ) -> None:
        super().__init__(driver, full)
        self._shared = shared
        self._plug = shared.plug_in(
            point_id, intake, departure_s, full, "" if driver.plan.walks_up else point_id, phases
        )

    def unplug(self) -> None:
        self._shared.unplug(self._plug)


class _NodeSupply(Supply):
    """A supply whose share is decided by the point's node. A vehicle that becomes full sends a reading at once."""

    def __init__(self, driver: Driver, session: Json, intake: Intake, reserved_w: float, phase_share: float) -> None:
        full = driver.client.environment.event()
        super().__init__(driver, full)
        self._follower = LimitFollower(driver, session, intake, reserved_w, full, phase_share)

    def unplug(self) -> None:
        self._follower.stop()


def stated_needs(driver: Driver, point_id: str, departure_ms: int, wanted_wh: int) -> dict[str, int]:
    """Return the departure and wanted energy that a driver tells the node when plugging in, as members of the
    command.
    """
    site = driver.client.city.power_site_of.get(point_id) if driver.client.has_nodes else None
    if site is None or site.power is None or not (site.definition and site.power.knows_departures):
        return {}
    return {"departure_ms": departure_ms, "wanted_wh": max(1, wanted_wh)}


def connect(
    driver: Driver,
    session: Json,
    intake: Intake,
    departure_s: float,
    phases: int | None = None,
    phase_share: float = 1.0,
    *,
    tells_when_full: bool,
) -> Supply | None:
    """Begin to offer power to a vehicle. None: its site has no limit, so the offer will not change."""
    client = driver.client
    site = client.city.power_site_of.get(session["point_id"])
    if site is None or site.power is None or site.definition is None:
        intake.offer(driver.now_s, intake.max_w)
        return None
    if (shared := client.shared_power(site)) is None:
        return _NodeSupply(driver, session, intake, site.power.reserved_w, phase_share)
    full = client.environment.event() if tells_when_full else None
    return _ModelSupply(driver, full, shared, session["point_id"], intake, departure_s, phases)
