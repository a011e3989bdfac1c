"""The fleet's client in a world without nodes: it answers every request at once, by the domain's rules."""

import math
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, ClassVar

from simpy.events import Event

from nodes.domain.session import ChargeState
from nodes.requests.actions import CancelTrip, PlanTrip
from nodes.requests.request import Request
from nodes.responses.response import Response
from sim.fleet.client.fleet_client import FleetClient
from sim.fleet.client.request_client import Answered, Identity, ObservedVersion
from sim.fleet.client.request_outcome import RequestOutcome, recorded_response, trip_of
from sim.fleet.client.target import NotSentError, PointSearch
from sim.records.history import Json
from sim.scenario.schema import Scenario
from sim.worlds.model.points import ModelPoints
from sim.worlds.model.trips import ModelTrips

if TYPE_CHECKING:
    from sim.city.site_power.power_sites import PowerSite
    from sim.city.site_power.shared_power import SharedPower

_SEARCH: Json = {"what": "points"}


def _has_plain_visits(scenario: Scenario) -> bool:
    """Whether the scenario has only simple visits.

    All chargers work, and drivers either repeat recorded sessions, or walk in and leave at the announced time.
    """
    fleet = scenario.fleet
    if scenario.network.has_outages or fleet.user_ramp:
        return False
    if fleet.replay is not None:
        return True
    may_overstay = fleet.mean_vehicles(scenario.time.duration_s) > 0  # those who come to a site don't
    return all(
        kind.walk_up_share == 1
        and not (kind.behaviour or kind.looks_only)
        and not (
            kind.trip_share or kind.elsewhere_share or kind.open_ended_share or (may_overstay and kind.overstay_share)
        )
        for kind in fleet.classes
    )


class NoNodes:
    """Placeholder for the port to the nodes in a world without nodes. ``ModelClient`` never sends anything."""

    async def _refuse(self, *_: Any, **__: Any) -> Response:
        raise NotSentError

    ask = search_points = read_view = _refuse


@dataclass(slots=True, kw_only=True)
class ModelClient(FleetClient):
    """Carries out requests and records them as ``FleetClient`` does. Requests take no time."""

    has_nodes: ClassVar[bool] = False

    points: ModelPoints
    _trips: ModelTrips = field(init=False)
    _items: dict[str, Json] = field(init=False)
    """The item that a search returns for each point, by point id."""
    _chargers_fail: bool = field(init=False)
    _shared: dict[str, SharedPower] = field(init=False, default_factory=dict)
    """The shared power of each site, by the site's name."""

    def __post_init__(self) -> None:
        super(ModelClient, self).__post_init__()  # a dataclass with slots is another class than the one being defined
        self._trips = ModelTrips(self.points)
        self._items = {point.id: {"id": point.id} for point in self.points}
        self._chargers_fail = self.scenario.network.has_outages
        self.is_queue_told_all = _has_plain_visits(self.scenario)

    def send_as_event(
        self,
        caller: Identity,
        f: str,
        node_id: str,
        request: Request,
        value: Json,
        seen: ObservedVersion | None = None,
    ) -> Event:
        """Carry out a request on the model at once, record the request, and return an event with the outcome."""
        del seen
        now_ms = self.civil_ms()
        action = request.action
        if type(action) is PlanTrip:
            about = None
            outcome = self._trips.plan(request.point_id, action, now_ms)
        elif type(action) is CancelTrip:
            about = None
            outcome = self._trips.cancel(action, now_ms)
        else:
            about = request.point_id
            outcome = self.points.ask(request, now_ms)
        self._record(caller, f, node_id, about, value, outcome, recorded_response(f, outcome.kind, outcome.body, value))
        return Answered(outcome)

    def search_points(self, caller: Identity, node_id: str, search: PointSearch) -> Event:
        """Search the model's points at once, record the search, and return an event with the ids, nearest first."""
        items = list(map(self._items.__getitem__, self.points.search(search, self.civil_ms())))
        outcome = RequestOutcome("ok", 200, {"items": items})
        self._record(caller, "read", node_id, None, _SEARCH, outcome, {"count": len(items), "stale": 0})
        return Answered(outcome)

    def shared_power(self, site: PowerSite) -> SharedPower:
        """Return the model that shares a site's power among the vehicles, created on first use."""
        if site.name not in self._shared:
            from sim.city.site_power.shared_power import SharedPower  # runs without a limit don't import the schedulers

            self._shared[site.name] = SharedPower(self.environment, site, self.power_log, self.queue)
        return self._shared[site.name]

    def tell_pauses(self, point_id: str, pauses_s: Sequence[tuple[float, float]]) -> None:
        """Add the intervals without power to a point's session, as the states that a node would have recorded."""
        if (session := self.points[point_id].state.session) is not None:
            for pause_s in pauses_s:
                times_ms = (self.start_ms + int(at_s * 1000) for at_s in pause_s)
                session.states += tuple(zip(times_ms, (ChargeState.LIMITED, ChargeState.OFFERED), strict=True))

    def reading_due_s(self, window_left_s: float) -> float:
        """Return the time until the first meter reading after the window's end. Earlier readings change nothing.

        If chargers can fail, the next regular reading is due instead, because the driver learns of a failure from a
        reading.
        """
        interval_s = self.scenario.fleet.meter_every_s
        if self._chargers_fail:
            return interval_s
        return interval_s * max(1, math.ceil(window_left_s / interval_s))

    def _record(
        self,
        caller: Identity,
        f: str,
        node_id: str,
        point_id: str | None,
        value: Json,
        outcome: RequestOutcome,
        response: Json | None,
    ) -> None:
        """Record a request and its outcome, both with the same time.

        ``response`` is the part of the body that the history keeps.
        """
        time_ns = self.bridge.elapsed_ns()
        self.counts[f"{f}.{outcome.kind}"] += 1
        invoke: Json = {
            "index": 0,
            "time_ns": time_ns,
            "process": caller.process,
            "type": "invoke",
            "f": f,
            "value": value,
            "vehicle": caller.vehicle,
            "class": caller.class_name,
            "node": node_id,
        }
        if point_id is not None:
            invoke["point"] = point_id
        completion = invoke.copy()
        invoke["intended_ns"] = time_ns
        invoke["civil_ms"] = self.civil_ms()
        if self.is_tidying(caller, time_ns):
            invoke["tidying"] = True
        completion["type"] = outcome.kind
        completion["value"] = response
        completion["status"] = outcome.status
        if outcome.error:
            self.counts[f"error.{outcome.error}"] += 1
            completion["error"] = outcome.error
        if f == "trip":
            completion["trip"] = trip_of(f, outcome.body)
        self.history.append(invoke)
        self.history.append(completion)
