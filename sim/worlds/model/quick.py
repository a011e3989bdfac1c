"""The world of a quick run (``sim.experiments.quick_run``): points that never refuse, and drivers who rely on
acceptance.

Only the plain course of a visit is implemented: a free point, a window that the terms allow, a stop within the window.
Anything else raises ``NotQuick``, and the nodes' own rules (``ModelPoints``) play the run instead. At points with a
tariff the nodes' rules also follow each visit, to compute the bill.

The vehicles are ``QuickVehicle``, a subclass of ``Vehicle``.
"""

from collections.abc import Collection, Generator, Hashable, Iterator, Sequence
from dataclasses import dataclass, field
from itertools import islice
from typing import Any

from simpy.events import Event

from nodes.domain.amounts import cost_minor, plausible_energy_wh
from nodes.domain.billing.bill import Bill
from nodes.domain.commands import Meter, PlugIn, Reserve, StartReservation, Stop
from nodes.domain.ids import owner_of
from nodes.domain.point import Connector, Point
from nodes.domain.reservation_rules import against_terms
from nodes.requests.request import Request
from sim.city.point_queue import QueuePosition
from sim.city.power_sites import ONE_PHASE_W_MAX
from sim.client.request_client import Answered, Identity
from sim.client.request_outcome import RequestOutcome
from sim.client.target import PointSearch
from sim.fleet.charging_stay import Stay
from sim.fleet.driver import SEARCH_LIMIT, Driver
from sim.fleet.plan import Plan
from sim.fleet.supply import Supply
from sim.fleet.vehicle import Vehicle
from sim.fleet.walk_in import WalkIn
from sim.history import Json
from sim.measure.columns import Operations, Outcome
from sim.measure.databases import NodeDatabase, PointRecord, Sale, SessionRecord, WindowRecord, by_kind
from sim.site_power.intake import Intake
from sim.worlds.model.client import ModelClient

_SIGHT_MARGIN = 1.1
"""Safety factor on distances, because places are drawn on a flat map and searched on a sphere."""


class NotQuick(Exception):
    """Raised when a quick run meets a case that only the nodes' rules can decide."""


@dataclass(slots=True)
class _Pool:
    """A set of interchangeable points that the same drivers use.

    The choice among these points changes no figure of a sweep, so drivers skip the search.
    """

    points: frozenset[str]
    connector: Connector | None
    free: dict[str, None]


@dataclass(slots=True)
class _Window:
    """A reserved window."""

    start_ms: int
    end_ms: int


@dataclass(slots=True)
class _QuickPoint:
    """A point with its reserved windows and ended sessions."""

    state: Point
    """The point's domain state, which changes only if the point has a tariff."""
    pool: _Pool | None = None
    windows: dict[str, _Window] = field(default_factory=dict)
    """Windows in force, by the driver's id.

    Without a tariff, the driver's id also serves as reservation id and session id.
    """
    ended: list[SessionRecord] = field(default_factory=list)

    def reserve(self, driver_id: str, start_ms: int, end_ms: int, now_ms: int) -> None:
        """Reserve a window."""
        if start_ms < now_ms or against_terms(self.state, start_ms, end_ms, now_ms) is not None:
            raise NotQuick
        if self.windows:
            self._require_free(start_ms, end_ms)
        self.windows[driver_id] = _Window(start_ms, end_ms)

    def begin(self, driver_id: str, now_ms: int) -> None:
        """Check that a driver starts to charge when the reservation begins, or a millisecond earlier through rounding."""
        window = self.windows[driver_id]
        if not 0 <= window.start_ms - now_ms <= 1:
            raise NotQuick
        if now_ms < window.start_ms:
            self._require_free(now_ms, window.start_ms)
            window.start_ms = now_ms

    def _require_free(self, start_ms: int, end_ms: int) -> None:
        for other in self.windows.values():
            if start_ms < other.end_ms and other.start_ms < end_ms:
                raise NotQuick


@dataclass(slots=True, kw_only=True)
class QuickClient(ModelClient):
    """Answers requests without recording a history. Keeps only sessions, reservations and the vehicles' outcomes."""

    operations: Operations = field(default_factory=Operations)
    """The requests to reserve."""
    outcomes: list[Json] = field(default_factory=list)
    """The history's lines about the vehicles' outcomes, reduced to the members that measures read."""
    bills: list[Bill] = field(default_factory=list)
    """The bills that ``points`` has issued. A later bill replaces an earlier bill with the same id."""
    _by_id: dict[str, _QuickPoint] = field(init=False)
    _occupied: set[str] = field(default_factory=set)
    _pools: dict[str | None, _Pool] = field(default_factory=dict)
    """The pools by site slug. The key None stands for the points of a scenario without sites."""

    def __post_init__(self) -> None:
        super(QuickClient, self).__post_init__()  # a dataclass with slots is another class than the one being defined
        self._by_id = {point.id: _QuickPoint(point) for point in self.points}
        for state in self.points:
            terms = state.spec.terms
            if not (terms.early_start_s and terms.no_show_s and terms.late_stop_s):
                raise NotQuick  # without these tolerances a millisecond decides
            if terms.max_reservations or terms.max_reserved_s:
                raise NotQuick
        if any(kind.move_share for kind in self.scenario.fleet.classes):
            raise NotQuick
        for site, ids in self._car_parks():
            points = [self._by_id[point_id] for point_id in ids]
            if len({self._offer(point.state) for point in points}) == 1:
                pool = self._pools[site] = _Pool(frozenset(ids), points[0].state.spec.connector, dict.fromkeys(ids))
                for point in points:
                    point.pool = pool

    def _car_parks(self) -> Iterator[tuple[str | None, Sequence[str]]]:
        """Yield the sets of points of which every driver sees all or none, each with its site's slug."""
        network = self.scenario.network
        fleet = self.scenario.fleet
        city = self.city
        if fleet.replay is not None and fleet.replay.site is None:
            return
        if fleet.replay is not None or not fleet.mean_vehicles(self.scenario.time.duration_s):
            for spec, site in zip(network.sites, city.sites, strict=True):
                if spec.points is None:
                    yield site.slug, site.points
        is_in_sight = _SIGHT_MARGIN * 2 * network.area.radius_m < fleet.look_radius_m
        if (
            is_in_sight
            and not (network.sites or network.points_files or city.stations)
            and len(city.points) <= SEARCH_LIMIT
        ):
            yield None, list(city.by_id)

    def _offer(self, point: Point) -> Hashable:
        """Return a key of all properties of a point that affect a visit. Points with equal keys are interchangeable."""
        spec = point.spec
        site = self.city.power_site_of[point.id]
        is_told_apart = site.power is not None and ":" in site.power.scheduler  # a user's scheduler may go by the id
        power = site.name, site.loads.get(point.id), site.min_w.get(point.id), point.id if is_told_apart else None
        prices = self.city.prices.get(point.id)
        first_phase = site.loads_of(point.id, 1) if site.wiring is not None and self._has_fewer_phases() else None
        return (
            spec.max_power_w,
            spec.connector,
            spec.price_per_kwh_minor,
            spec.currency,
            spec.terms,
            power,
            prices,
            first_phase,
        )

    def _has_fewer_phases(self) -> bool:
        """Whether some vehicles may use only a part of their point's phases."""
        batteries = [kind.battery for kind in self.scenario.fleet.classes]
        powers = (
            power_w for battery in batteries for power_w in (battery.max_power_w, battery.max_ac_power_w) if power_w
        )
        return any(battery.phases for battery in batteries) or any(
            power.drawn_range()[0] <= ONE_PHASE_W_MAX for power in powers
        )

    def pool_of(self, plan: Plan) -> _Pool | None:
        """Return the pool of points that a driver can use, or None if these points are not interchangeable."""
        pool = self._pools.get(None if plan.site is None else plan.site.slug)
        return pool if pool is not None and (plan.connectors is None or pool.connector in plan.connectors) else None

    def search_points(self, caller: Identity, node_id: str, search: PointSearch) -> Event:
        """Return an event with the points near a place. A search with a window leaves out occupied points.

        Only drivers without reservations search, so every unoccupied point is free.
        """
        del caller, node_id
        without = () if search.free_from_ms is None else (self._occupied,)
        near = self.points._near(search, without)  # noqa: SLF001 - of this package
        return Answered(RequestOutcome("ok", 200, {"items": list(map(self._items.__getitem__, near[: search.limit]))}))

    def answer(self, request: Request, node_id: str, class_name: str) -> Json:
        """Carry out a request, and return the response's body. Raises ``NotQuick`` instead of refusing."""
        point = self._by_id[request.point_id]
        action = request.action
        now_ms = self.civil_ms()
        decided = None if point.state.spec.tariff_id is None else self._decide(request, now_ms)
        if type(action) is Stop:
            return self._stop(point, action, now_ms, decided)
        if type(action) is StartReservation and action.driver_id is not None:
            point.begin(action.driver_id, now_ms)
            started = self._start(point, action.driver_id, now_ms)
            return decided or started
        if type(action) is Reserve:
            start_ms = action.start_ms
            end_ms = action.end_ms
            time_ns = self.bridge.elapsed_ns()
            point.reserve(action.driver_id, start_ms, end_ms, now_ms)
            row = self.operations.send("reserve", node_id, request.point_id, time_ns, time_ns, class_name)
            self.operations.complete(row, Outcome.ACCEPTED, "", time_ns)
            return decided or {
                "id": action.driver_id,
                "point_id": point.state.id,
                "start_ms": start_ms,
                "end_ms": end_ms,
            }
        if type(action) is Meter and decided is not None:
            return decided
        raise NotQuick

    def _decide(self, request: Request, now_ms: int) -> Json:
        outcome = self.points.ask(request, now_ms)
        if outcome.kind != "ok":
            raise NotQuick
        body: Json = outcome.body
        return body

    def plug_in(self, point_id: str, driver_id: str, end_ms: int) -> Json:
        """Start the session of a driver without a reservation. Raises ``NotQuick``."""
        point = self._by_id[point_id]
        now_ms = self.civil_ms()
        point.reserve(driver_id, now_ms, end_ms, now_ms)
        started = self._start(point, driver_id, now_ms)
        if point.state.spec.tariff_id is None:
            return started
        return self._decide(Request(point_id, PlugIn(driver_id, end_ms)), now_ms)

    def _start(self, point: _QuickPoint, session_id: str, now_ms: int) -> Json:
        identifier = point.state.id
        self._occupied.add(identifier)
        if point.pool is not None:
            del point.pool.free[identifier]
        return {"id": session_id, "point_id": identifier, "started_ms": now_ms}

    def _stop(self, point: _QuickPoint, action: Stop, now_ms: int, decided: Json | None) -> Json:
        identifier = point.state.id
        spec = point.state.spec
        window = point.windows.pop(action.driver_id or "")
        started_ms = window.start_ms
        energy_wh = action.energy_wh or 0
        if now_ms > window.end_ms or energy_wh > plausible_energy_wh(spec.max_power_w, now_ms - started_ms, None):
            raise NotQuick
        is_billed = decided is not None
        cost = cost_minor(energy_wh, spec.price_per_kwh_minor) if decided is None else decided["cost_minor"]
        point.ended.append(
            SessionRecord(identifier, started_ms, now_ms, energy_wh, cost, spec.currency, False, is_billed)
        )
        self._occupied.discard(identifier)
        if point.pool is not None:
            point.pool.free[identifier] = None
        return {"ended_ms": now_ms, "energy_wh": energy_wh, "cost_minor": cost}

    def record_vehicle_outcome(self, caller: Identity, outcome: str, **facts: Any) -> None:
        """Record how a vehicle ended in ``outcomes``, instead of writing a line of the history."""
        facts["fate"] = outcome
        self.outcomes.append({"value": facts, "class": caller.class_name, "civil_ms": self.civil_ms()})

    def databases(self) -> list[NodeDatabase]:
        """Return the contents that the nodes' databases would have.

        Raises ``NotQuick`` if a window is still in force.
        """
        found = {node_id: NodeDatabase(node_id, 1, 0, [], [], [], {}) for node_id in self.city.node_ids}
        for identifier, point in sorted(self._by_id.items()):
            if point.windows:
                raise NotQuick
            database = found[owner_of(identifier)]
            spec = point.state.spec
            database.points.append(PointRecord(identifier, spec.name, spec.max_power_w, spec.connector, spec.currency))
            database.sessions.extend(point.ended)
            database.windows.extend([WindowRecord(identifier, window[1], window[2] or 0) for window in point.ended])
        for bill in {bill.id: bill for bill in self.bills}.values():
            lines = ((line.kind, line.excl_minor, line.incl_minor) for line in bill.lines)
            when = bill.point_id, bill.started_ms, bill.ended_ms, bill.currency
            found[owner_of(bill.point_id)].bills.append(Sale(*when, bill.excl_minor, bill.incl_minor, by_kind(lines)))
        return list(found.values())


class _QuickDriver(Driver):
    """A driver of a quick run, who needs no idempotency keys and no retries."""

    client: QuickClient

    def new_key(self) -> str:
        return ""

    def send_with_retries(
        self, f: str, request: Request, value: Json, *, patient: bool = True
    ) -> Generator[Event, Any, RequestOutcome]:
        del f, value, patient
        yield from ()
        return RequestOutcome("ok", 200, self.client.answer(request, self._node_id, self.plan.class_name))


class _QuickStay(Stay):
    """A stay in a quick run, which sends only the meter readings that a tariff needs.

    Within the reserved window, other readings change nothing.
    """

    def _stay_plugged(
        self,
        session: Json,
        intake: Intake,
        supply: Supply | None,
        window_end_s: float,
        leaves_s: float,
        when_full: bool,
    ) -> Generator[Event, Any, None]:
        driver = self.driver
        client = self.driver.client
        if client.city.prices and self._readings_count(session, intake, supply):
            yield from super()._stay_plugged(session, intake, supply, window_end_s, leaves_s, when_full)
            return
        if when_full and supply is None and intake.full_s < leaves_s:
            leaves_s = intake.full_s
        while (now_s := driver.now_s) < leaves_s and not (
            (when_full and now_s >= intake.full_s) or client.closing.triggered
        ):
            yield from client.pause(leaves_s - now_s) if supply is None else supply.wait(leaves_s - now_s)


class _QuickWalkIn(WalkIn):
    """A walk-in of a quick run, without searches among interchangeable points and without precautions against
    refusals.
    """

    _driver: _QuickDriver

    def _visible_points(
        self, start_s: float | None, position: QueuePosition | None = None
    ) -> Generator[Event, Any, list[str]]:
        client = self._driver.client
        if (pool := client.pool_of(self._driver.plan)) is None:
            return (yield from super()._visible_points(start_s, position))
        if self._driver.judge_price is not None and not self._driver.affordable(list(islice(pool.free, 1))):
            return []
        for point_id in reversed(pool.free):
            if not client.queue.is_claimed_before(point_id):
                return [point_id]
        return []

    def _acceptable_points(self) -> Generator[Event, Any, Collection[str]]:
        pool = self._driver.client.pool_of(self._driver.plan)
        if pool is None:
            return (yield from super()._acceptable_points())
        return pool.points if self._driver.affordable([next(iter(pool.points))]) else ()

    def _choose(self, free: list[str]) -> list[str]:
        return free if len(free) < 2 else super()._choose(free)

    def _plug_in_at(self, point_id: str) -> Generator[Event, Any, RequestOutcome]:
        driver = self._driver
        driver.attempts += 1
        self.end_ms = driver.civil_ms(driver.plan.end_of_stay_s(driver.now_s))
        driver.client.queue.taken(point_id)
        yield from ()
        return RequestOutcome("ok", 200, driver.client.plug_in(point_id, driver.id, self.end_ms))


class QuickVehicle(Vehicle):
    """A vehicle whose client is a ``QuickClient``."""

    _DRIVER = _QuickDriver
    _STAY = _QuickStay
    _WALK_IN = _QuickWalkIn
