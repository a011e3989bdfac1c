"""The actions that all drivers share: request with retries, search, wait."""

import math
from collections.abc import Callable, Generator, Hashable, Iterable
from functools import cached_property
from math import degrees
from operator import itemgetter
from random import Random
from typing import Any

from simpy.events import Event

from nodes.core.point_search.places import EARTH_RADIUS_M
from nodes.domain.commands import Cancel, MoveReservation, PlugIn, StartReservation, Stop
from nodes.domain.frozen import replaced
from nodes.domain.ids import owner_of, point_of
from nodes.requests.actions import ReadReservation
from nodes.requests.request import Request
from sim.city.city import City
from sim.fleet.client.fleet_client import FleetClient
from sim.fleet.client.request_client import Identity, ObservedVersion
from sim.fleet.client.request_outcome import RequestOutcome
from sim.fleet.client.target import PointSearch
from sim.fleet.plan import Plan
from sim.fleet.tab import Tab
from sim.records.history import Json
from sim.scenario.vehicle_class import VehicleClass
from sim.scenario.visits import TERMS_BY_ERROR

_SEARCH_LIMIT = 50
_SITE_SEARCH_LIMIT = 1_000
"""Result limit of a search at a site: the nodes' maximum, because a driver at a site sees all of its chargers."""
_REQUESTS_PER_LANE = 1_000_000
"""Distance between the lanes' numbers of keys and of processes."""
_STOP_PATIENCE_S = 900
_GIVING_UP_SHARE = 0.3
"""Share of the attempts without a response after which a driver of an exploration gives up."""
_STOP_PAUSE_S = 30
"""For how long, and how often, a driver's app tries to end a charge whose node is out of reach, in the drivers' time."""
_MS = 1000
_id_of = itemgetter("id")


class Driver:
    """The driver of one vehicle, who chooses a node, retries, and records how the visit ended.

    Methods that take time are parts of the vehicle's SimPy process::

        points = yield from driver.find_points(start_s)
        request = Request(points[0], Reserve(driver.id, start_ms, end_ms), driver.new_key())
        outcome = yield from driver.send_with_retries("reserve", request, value)

    ``_home`` is the driver's company, if the scenario has companies. ``_observed`` has the points' versions that the
    driver saw last (``witness`` in a response), which the history records with a reservation.
    """

    def __init__(self, plan: Plan, client: FleetClient, lane: int = 0) -> None:
        """A driver sends one request at a time. For requests that overlap, a vehicle has a further driver in each ``lane``."""
        self.plan = plan
        self.client = client
        self.id = plan.driver_id + client.driver_suffix
        self.attempts = 0
        """Number of reservations, trips or points tried."""
        self.barred_by = ""
        """The last refusal by a point's terms, if there was one."""
        self.limited_by: set[str] = set()
        """Keys of the scenario that limited the visit (docs/reference/runs.md, *Defaults and limits*)."""
        self.full: list[tuple[str, int, int]] = []
        """Sessions in which the vehicle stayed plugged in with its energy: point, start, and when it had the energy."""
        self.idle_s = 0.0
        """Total time that the vehicle stood idle in the sessions of ``full``."""
        self.energy_wh = 0
        """Energy that the vehicle has left with."""
        self.has_charged = False
        """Whether the vehicle has been plugged in, so that the power log has its visit."""
        self.judge_price: Callable[[str], bool] | None = None
        """Callback that tells whether the driver accepts the price at a point. None: the driver accepts any price."""
        self._accepts: dict[Hashable, bool] = {}
        """Cached results of ``judge_price``, by the point's prices and kind (``City.first_alike``)."""
        self._was_answered = True
        """Whether a server decided the last request."""
        first = lane * _REQUESTS_PER_LANE
        self._identity = Identity(plan.vehicle, plan.class_name, plan.vehicle + first * client.fleet_size, first)
        self._node_index = plan.home
        companies = client.city.companies
        self._home = None if companies is None else companies.home_of(self.id, plan.destination)
        self._nodes = client.city.node_ids if self._home is None else self._home.nodes
        self._node_id = self._nodes[plan.home % len(self._nodes)]
        self._observed: dict[str, ObservedVersion] = {}
        """Versions of the points in the driver's last search result."""
        self.tab: Tab | None = None
        share = client.scenario.client.tab_share
        if share and not lane and client.has_nodes and client.randomness.stream("tab", plan.vehicle).random() < share:
            self.tab = Tab(plan, client, self.id, self._nodes)

    @cached_property
    def rng(self) -> Random:
        """Random stream for the driver's choices. Created lazily: many drivers make no choice, and seeding is slow."""
        plan = self.plan
        return self.client.randomness.stream("act", plan.vehicle if plan.stream is None else plan.stream)

    @cached_property
    def kind(self) -> VehicleClass:
        """The settings of the driver's vehicle class; the defaults for a recorded session."""
        classes = self.client.scenario.fleet.classes
        return (
            next((vehicle_class for vehicle_class in classes if vehicle_class.name == self.plan.class_name), None)
            or VehicleClass()
        )

    @property
    def now_s(self) -> float:
        """The civil time, in seconds since the scenario's start."""
        return self.client.environment.now

    def new_key(self) -> str:
        """Return a new idempotency key."""
        return self._identity.next_key(self.client.run_id)

    def send_with_retries(
        self, f: str, request: Request, value: Json, *, patient: bool = True
    ) -> Generator[Event, Any, RequestOutcome]:
        """Send a request, and repeat it with the same key, through another node, while its outcome is unknown.

        A driver who gives up without knowing the outcome settles the request.

        A ``patient`` driver also retries when the owner is unreachable or overloaded; others choose another point. A
        request that the node has accepted but not decided (202) is not repeated, because the caller can poll for the
        decision. A stop is repeated also beyond ``client.retries_max``.
        """
        client = self.client
        began_s = self.now_s
        attempt = 0
        while True:
            # 1. Send the request. ``f`` is the operation's name in the history.
            seen = self._observed.get(request.point_id) if f == "reserve" else None
            outcome: RequestOutcome = yield client.send_as_event(self._identity, f, self._node_id, request, value, seen)
            self._was_answered = outcome.kind == "ok" or not outcome.may_be_retried
            if outcome.kind == "ok" or outcome.is_under_way:
                if self.tab is not None and f not in ("read", "meter"):
                    self.tab.refresh()
                if client.scenario.client.follows_owner and (owner := owner_of(request.point_id)) in self._nodes:
                    self._node_id = owner
                    self._node_index = self._nodes.index(owner)
                return outcome
            # 2. Learn from the failure: the terms that bar the driver, the point's version, a node that doesn't answer.
            if outcome.error in TERMS_BY_ERROR and f != "move":
                self.barred_by = outcome.error
            if f == "reserve" and outcome.kind == "fail" and outcome.version is not None:
                self._observed = {request.point_id: (*outcome.version, client.civil_ms())}
            if outcome.needs_another_node:
                self._use_next_node()
            elif not (patient and outcome.may_be_retried):
                return (yield from self._settle(f, request, value, outcome, began_s))
            # 3. Pause before the next attempt, or give up.
            if attempt < client.scenario.client.retries_max and not self._gives_up_early(request):
                yield client.environment.timeout(max(outcome.retry_after_s, self._backoff_s(attempt)) * client.scale)
            elif f == "stop" and self._still_tries_to_stop(self.now_s - began_s):
                pause_s = max(outcome.retry_after_s * client.scale, _STOP_PAUSE_S)
                yield client.environment.timeout(pause_s) | client.closing
            else:
                return (yield from self._settle(f, request, value, outcome, began_s))
            attempt += 1
            if request.key is None:  # the history shows other retries by their key
                value = value | {"retry": True}

    def _gives_up_early(self, request: Request) -> bool:
        """Draw whether an exploration's driver gives up a request of unknown outcome while an attempt may be on its way."""
        client = self.client
        if not client.scenario.virtual.is_exploration or request.key not in client.unknown:
            return False
        return client.randomness.stream("giving_up", f"{self.plan.vehicle} {self.now_s}").random() < _GIVING_UP_SHARE

    def _settle(
        self, f: str, request: Request, value: Json, last: RequestOutcome, began_s: float
    ) -> Generator[Event, Any, RequestOutcome]:
        """Give up a request, and return its outcome; ``last`` if that is known, or if the node doesn't tell."""
        client = self.client
        if request.key not in client.unknown or not client.scenario.client.retries_max:
            return last
        given_up = replaced(request, is_given_up=True, age_s=math.ceil(self.now_s - began_s))
        outcome: RequestOutcome = yield client.send_as_event(self._identity, f, self._node_id, given_up, value)
        return outcome if request.key not in client.unknown or outcome.is_under_way else last

    def press(
        self, f: str, point_id: str, action: StartReservation | PlugIn | Stop, value: Json, version: int | None
    ) -> Generator[Event, Any, RequestOutcome]:
        """Start or stop a charge, whose reservation the driver has seen in ``version``; None if the driver has seen none.

        If the reservation has changed, the driver, who stands at the point, presses again.
        """
        request = Request(point_id, action, self.new_key(), if_version=version if self.client.has_nodes else None)
        outcome = yield from self.send_with_retries(f, request, value)
        if outcome.error == "record-changed":
            outcome = yield from self.send_with_retries(f, Request(point_id, action, self.new_key()), value)
        return outcome

    def change(
        self, f: str, action: Cancel | MoveReservation, value: Json, version: int | None
    ) -> Generator[Event, Any, RequestOutcome]:
        """Cancel or move a reservation that the driver has seen in ``version``; None if the driver has seen no version.

        If the reservation has changed, the driver reads it, and repeats the request for the present version.
        """
        point_id = point_of(action.reservation_id)
        while True:
            request = Request(point_id, action, self.new_key(), if_version=version)
            outcome = yield from self.send_with_retries(f, request, value)
            if outcome.error != "record-changed" or (present := (yield from self.read(action.reservation_id))) is None:
                return outcome
            version = present["version"]

    def read(self, reservation_id: str) -> Generator[Event, Any, Json | None]:
        """Return one of the driver's reservations as it is now, or None if it can't be read."""
        request = Request(point_of(reservation_id), ReadReservation(reservation_id, self.id))
        read = yield from self.send_with_retries("read", request, {"what": "reservation", "id": reservation_id})
        return dict(read.body) if read.kind == "ok" else None

    def _still_tries_to_stop(self, tried_s: float) -> bool:
        """Whether the driver's app sends a stop once more, after the usual retries have failed.

        An outage that outlasts the scenario's duration counts as final, so that a short test stays short. The drivers of
        explorations give up, because an abandoned session is one more thing for the nodes to get right.
        """
        scenario = self.client.scenario
        if not scenario.client.retries_max or scenario.virtual.is_exploration or self.client.closing.triggered:
            return False
        return tried_s < min(_STOP_PATIENCE_S, scenario.time.duration_s)

    def _backoff_s(self, earlier_pauses: int) -> float:
        """Draw the pause before a retry, in seconds of the wall clock."""
        settings = self.client.scenario.client
        spread = 1 - settings.backoff_jitter + 2 * settings.backoff_jitter * self.rng.random()
        return settings.backoff_ms / 1000 * settings.backoff_factor**earlier_pauses * spread

    def any_point(self) -> list[str]:
        """Draw a point by popularity that fits the vehicle, at the driver's site if there is one. Empty: none fits."""
        city = self.client.city
        site = self.plan.site
        if self._home is not None or (self.judge_price is not None and not self.plan.insists):
            return city.choose(self.affordable(self._fitting_points()), 1, self.rng)
        if site is None and self.plan.connectors is None:
            return self.affordable([city.favourite(self.rng).id])
        return self.affordable(city.group(site=site, connectors=self.plan.connectors).choose(1, self.rng))

    def permitted(self, ids: list[str]) -> list[str]:
        """Return the points or nodes that belong to the driver's company or to its partners."""
        companies = self.client.city.companies
        if companies is None or self._home is None:
            return ids
        return [point_id for point_id in ids if companies.may_use(self._home, point_id)]

    def affordable(self, ids: list[str]) -> list[str]:
        """Return the points whose price the driver accepts."""
        if self.judge_price is None:
            return ids
        city = self.client.city
        accepts = self._accepts
        found = []
        for point_id in ids:
            offer = city.prices.get(point_id, city.by_id[point_id].price_per_kwh), city.first_alike[point_id]
            if offer not in accepts:
                accepts[offer] = self.judge_price(point_id)
            if accepts[offer]:
                found.append(point_id)
        return found

    def _fitting_points(self) -> list[str]:
        """Return the points that fit the vehicle, at the driver's site if there is one."""
        by_id = self.client.city.by_id
        site = self.plan.site
        connectors = self.plan.connectors
        ids: Iterable[str] = by_id if site is None else site.points
        return self.permitted(
            [point_id for point_id in ids if connectors is None or by_id[point_id].connector in connectors]
        )

    def _finds_too_expensive(self) -> bool:
        """Whether the driver refuses the price at all points of the site or, without a site, at all points
        considered.
        """
        if (
            self.judge_price is not None
            and self.plan.site is not None
            and (self.plan.walks_up or not self.plan.insists)
        ):
            return bool(fitting := self._fitting_points()) and not self.affordable(fitting)
        return bool(self._accepts) and not any(self._accepts.values())

    def find_points(self, start_s: float | None, *, elsewhere: bool = False) -> Generator[Event, Any, list[str]]:
        """Search for points that the driver can use, nearest first. Return an empty list if the search fails.

        With ``start_s``, only points that are free for the stay from then on are returned; with None, all points.
        Drivers who come to a site see only the site's points; with ``elsewhere``, only other points nearby.
        """
        outcome = yield self._send_search(start_s, elsewhere=elsewhere)
        return self._read_search(outcome, elsewhere=elsewhere)

    def _send_search(self, start_s: float | None, *, elsewhere: bool) -> Event:
        """Send a search around the driver's place: within the driver's site, or else within ``look_radius_m``.

        With ``start_s``, the search asks for points that are free for the stay from then on.
        """
        plan = self.plan
        client = self.client
        if plan.site is None or elsewhere:
            radius_m = client.scenario.fleet.look_radius_m
            limit = max(_SEARCH_LIMIT, client.scenario.fleet.candidates)
        else:
            radius_m = plan.site.radius_m
            limit = _SITE_SEARCH_LIMIT
        from_ms = until_ms = None
        if start_s is not None:
            from_ms = self.civil_ms(start_s)
            until_ms = self.civil_ms(plan.end_of_stay_s(start_s))
        connector = next(iter(plan.connectors)) if plan.connectors is not None and len(plan.connectors) == 1 else None
        search = PointSearch(plan.place.lat, plan.place.lon, radius_m, limit, from_ms, until_ms, connector)
        return client.search_points(self._identity, self._node_id, search)

    def _read_search(self, outcome: RequestOutcome, *, elsewhere: bool) -> list[str]:
        """Return the points found that the driver can use, and note their versions."""
        self._was_answered = outcome.kind == "ok"
        if outcome.kind != "ok":
            self._use_next_node()
            return []
        client = self.client
        items = outcome.body["items"]
        ids = list(map(_id_of, items))
        if self.tab is not None:
            self.tab.show(ids)
        ids = self._usable(ids, elsewhere=elsewhere)
        if client.has_nodes:
            now_ms = client.civil_ms()
            usable = set(ids)
            self._observed = {}
            for item in items:
                if item["id"] in usable and (version := item.get("witness")):
                    epoch, seq = version
                    self._observed[item["id"]] = (epoch, seq, now_ms)
        return ids

    def _usable(self, ids: list[str], *, elsewhere: bool) -> list[str]:
        """Return the points among ``ids`` that the driver can use: at the driver's site, or ``elsewhere``."""
        plan = self.plan
        city = self.client.city
        if city.stations:  # the stations' points have drivers of their own
            others = {point.id for point in city.station_points}
            ids = [point_id for point_id in ids if point_id not in others]
        # Nodes that are shared may have points that are not the scenario's, and a company may invent some.
        if self.client.driver_suffix or city.companies is not None or plan.connectors is not None:
            ids = [point_id for point_id in ids if point_id in city.by_id]
        if plan.connectors is not None:
            ids = [point_id for point_id in ids if city.by_id[point_id].connector in plan.connectors]
        if plan.site is not None and elsewhere:
            ids = [point_id for point_id in ids if point_id not in plan.site.point_set]
        elif plan.site is not None and not plan.site.point_set.issuperset(ids):
            ids = [point_id for point_id in ids if point_id in plan.site.point_set]
        return self.affordable(self.permitted(ids))

    def wait(self, duration_s: float) -> Generator[Event, Any]:
        """Wait, at most until the run closes."""
        if duration_s > 0:
            yield from self.client.pause(duration_s)

    def think(self) -> Generator[Event, Any]:
        """Wait as long as drivers of this class do after a refusal, at most until the run closes."""
        yield from self.wait(self.kind.think_s.draw(self.rng))

    def take_over(self, lane: Driver) -> None:
        """Add what the driver of a further lane has noted for the vehicle's outcome."""
        self.limited_by |= lane.limited_by
        self.barred_by = lane.barred_by or self.barred_by
        self.full += lane.full
        self.idle_s += lane.idle_s
        self.has_charged |= lane.has_charged

    def give_up(self, wanted_wh: int) -> None:
        """Record that the driver got no charger, and why."""
        client = self.client
        facts = {"attempts": self.attempts, "wanted_wh": wanted_wh}
        if self._finds_too_expensive():
            self.limited_by.add("accepted_price_per_kwh")
            self.end("too_expensive", **facts)
        elif self.barred_by:
            self.limited_by.add(TERMS_BY_ERROR[self.barred_by])
            self.end("not_allowed", error=self.barred_by, **facts)
        elif client.closing.triggered:
            self.limited_by.add("drain_s")
            self.end("left", error="closing", **facts)
        else:
            if not self._was_answered:
                self.limited_by.add("client")
            elif self.plan.station is None:  # a recorded session has no choice
                radius_m = client.scenario.fleet.look_radius_m
                self.limited_by.add(reason_to_give_up(self.plan, self.attempts, client.city, radius_m))
            self.end("gave_up", **facts)

    def end(self, outcome: str, ended_s: float | None = None, **facts: Any) -> None:
        """Record how the vehicle ended, now or at ``ended_s``.

        ``wished_ms`` and ``wanted_wh`` are None if a user's behaviour hasn't said them.
        """
        if ended_s is not None:
            facts["ended_ms"] = self.civil_ms(ended_s)
        decided_ms = self.civil_ms(self.plan.arrival_s)
        wished_ms = facts.pop("wished_ms", self.civil_ms(self.plan.wished_s))
        if self.plan.site is not None:
            facts["site"] = self.plan.site.name
        if self.plan.own is not None:
            facts["own"] = self.plan.own
            self.energy_wh = facts.get("energy_wh", 0)
            if not self.plan.soc:  # the day's use has emptied the battery
                self.limited_by.add("daily_wh")
        if self.plan.books_only:  # such a driver never meant to charge
            facts["books_only"] = True
            facts.pop("wanted_wh", None)
            self.limited_by.discard("drain_s")
        if self.limited_by:
            facts["limited_by"] = sorted(self.limited_by)
        if self.full:
            facts["full"] = self.full
            facts["idle_s"] = round(self.idle_s, 1)
        self.client.record_vehicle_outcome(self._identity, outcome, decided_ms=decided_ms, wished_ms=wished_ms, **facts)
        if not self.has_charged and "wanted_wh" in facts:
            self._log_visit_without_charger(facts["wanted_wh"], ended_s or self.now_s)

    def _log_visit_without_charger(self, wanted_wh: int | None, ended_s: float) -> None:
        """Write a visit that got no charger to the power log, so that its unmet demand counts at a site.

        That site is the driver's own, or else the site of the recorded or the nearest point.
        """
        plan = self.plan
        city = self.client.city
        if not city.power_sites:
            return
        if plan.site is not None:
            name = plan.site.name
        elif plan.station is None and len(city.power_sites) == len(city.sites) + 1:
            # All points outside the scenario's sites form one further site, so no search for the nearest is needed.
            name = city.power_sites[-1].name
        else:
            point_id = plan.station or min(city.points, key=lambda point: plan.place.distance_m(point.place)).id
            name = city.power_site_of[point_id].name
        self.client.power_log.charge(
            name,
            None,
            plan.vehicle,
            plan.class_name,
            arrival_s=plan.wished_s,
            plugged_s=None,
            departure_s=plan.end_of_stay_s(plan.wished_s),
            unplugged_s=max(ended_s, plan.wished_s),
            wanted_wh=wanted_wh,
            max_w=plan.power_w,
            own=plan.own_record(),
        )

    def civil_ms(self, simulated_s: float) -> int:
        """Convert simulated time to a node's civil time."""
        return self.client.start_ms + int(simulated_s * _MS)

    def on_grid(self, time_ms: int) -> int:
        """Round a time or a length up to ``virtual.window_grid_s``."""
        grid_ms = self.client.scenario.virtual.window_grid_s * _MS
        return time_ms + -time_ms % grid_ms if grid_ms else time_ms

    def window(self, start_s: float, end_s: float) -> tuple[int, int]:
        """Return the window that the driver asks for, in civil time."""
        start_ms = self.on_grid(self.civil_ms(start_s))
        return start_ms, start_ms + self.on_grid(self.civil_ms(end_s) - self.civil_ms(start_s))

    def simulated_s(self, civil_ms: int) -> float:
        """Convert a node's civil time to simulated time."""
        return (civil_ms - self.client.start_ms) / _MS

    def _use_next_node(self) -> None:
        self._node_index += 1
        self._node_id = self._nodes[self._node_index % len(self._nodes)]


def reason_to_give_up(plan: Plan, attempts: int, city: City, look_radius_m: float) -> str:
    """Return the scenario key that made a driver give up, for a driver whom no point's terms have refused."""
    is_walk_in = plan.walks_up and not plan.trip_stops
    if not attempts and plan.connectors is not None and not city.group(site=plan.site, connectors=plan.connectors):
        return "connectors"
    if not attempts and is_walk_in and plan.site is None and not _sees_a_point(plan, city, look_radius_m):
        return "look_radius_m"
    waits_at_site = is_walk_in and plan.queues and plan.site is not None
    if attempts >= plan.attempts_max and not waits_at_site:
        return "attempts_max"
    return "queue_share" if is_walk_in and not plan.queues else "patience_s"


def _sees_a_point(plan: Plan, city: City, radius_m: float) -> bool:
    """Whether a point that fits the vehicle is within the radius, free or not."""
    here = plan.place
    band = degrees(radius_m / EARTH_RADIUS_M)
    return any(
        abs(point.place.lat - here.lat) <= band
        and (plan.connectors is None or point.connector in plan.connectors)
        and here.distance_m(point.place) <= radius_m
        for point in city.points
    )
