"""The client that sends requests to the nodes, and records them in the history."""

from collections import Counter
from collections.abc import Callable, Coroutine, Generator
from dataclasses import dataclass, field
from typing import Any, ClassVar, Protocol

from simpy import Environment
from simpy.events import Event

from nodes.domain.commands import ReserveAny
from nodes.domain.frozen import replaced
from nodes.requests.actions import CancelTrip, LeaveLine, PlanTrip, ReadBookings, ReadEntry, ReadTrip
from nodes.requests.request import Request
from nodes.responses.response import Response
from sim.city.city import City
from sim.city.generated_points import Place
from sim.engine.pacing import Lateness
from sim.engine.randomness import Randomness
from sim.fleet.client.request_outcome import RequestOutcome, read_response, recorded_response, trip_of
from sim.fleet.client.target import ALL_NODES, NoResponseError, NotSentError, PointSearch, Target
from sim.fleet.client.waits import Waits
from sim.records.history import HistoryWriter, Json
from sim.scenario.schema import Scenario

_BUSY_STATUSES = (429, 503)
"""HTTP statuses whose ``Retry-After`` the history keeps."""
_OF_NO_POINT = (PlanTrip, CancelTrip, ReadTrip, ReadEntry, LeaveLine)
_CIRCLE_POINTS_MAX = 200
LONG_TIMEOUT_MS = 10_000
"""Timeout of requests in the liveness phase: long enough for slow disks and links."""

ObservedVersion = tuple[int, int, int]
"""A point's version as a driver last saw it, and when: ``(epoch, seq, civil_ms)``."""
NO_VEHICLE = -1
"""The history's number for a client that is no vehicle, such as an operator or a reader."""


@dataclass(slots=True)
class Identity:
    """A client in the history: the vehicle and its present process number."""

    vehicle: int
    """The vehicle's number, or ``NO_VEHICLE``."""
    class_name: str
    process: int
    serial: int = 0
    """Number of logical requests, for their idempotency keys."""

    def renew(self, fleet_size: int) -> None:
        """Continue under a new process number.

        A process whose last request has an unknown outcome may not send another one: that request may still take
        effect at any time (Jepsen's rule for histories).
        """
        self.process += max(1, fleet_size)

    def next_key(self, run_id: str) -> str:
        """Return a new idempotency key."""
        self.serial += 1
        return f"{run_id}-{self.vehicle}-{self.serial}"


class SingleUseIdentities:
    """Identities of a client that is not a vehicle: a new one for each request, so that none is used again after an
    unknown outcome.
    """

    FIRST_PROCESSES: ClassVar = {
        "aftermath": -3_000_000,
        "nuisance": -4_000_000,
        "operator": -5_000_000,
        "station": -6_000_000,
        "greedy": -7_000_000,
        "hoarder": -8_000_000,
        "repeater": -9_000_000,
        "crowd": -10_000_000,
    }
    """Process numbers count down from here, by class. Vehicles and read-only clients use higher numbers."""

    def __init__(self, class_name: str) -> None:
        self._class_name = class_name
        self._process = self.FIRST_PROCESSES[class_name]

    def new(self) -> Identity:
        """Return an identity for one request."""
        self._process -= 1
        return Identity(NO_VEHICLE, self._class_name, self._process)


class Bridge(Protocol):
    """The link between SimPy processes, which yield events, and the coroutines that talk to nodes.

    ``sim.engine.pacing`` has a bridge for virtual time and a bridge for real time. A process awaits a coroutine so::

        answer = yield bridge.event_of(target.ask("server1", request, timeout_ms=2_000))
    """

    def event_of(self, coroutine: Coroutine[Any, Any, Any]) -> Event:
        """Run a coroutine; return a SimPy event that gets its result."""

    def elapsed_ns(self) -> int:
        """Return the time since the start of the run, as recorded in the history."""

    def due_ns(self, simulated_s: float) -> int:
        """Convert a simulated time to the history's time."""


class Answered(Event):
    """The event of a request that took no time. The event counts as processed, so a process that yields it goes on at once."""

    __slots__ = ("outcome",)
    _ok = True
    callbacks: ClassVar[None] = None  # type: ignore[assignment, misc] # what SimPy sets once an event is processed

    def __init__(self, outcome: RequestOutcome) -> None:
        self.outcome = outcome

    @property
    def _value(self) -> RequestOutcome:
        return self.outcome


@dataclass(frozen=True, slots=True)
class UnknownOutcome:
    """A request whose outcome is unknown. The liveness phase repeats it under its idempotency key."""

    vehicle: int
    class_name: str
    f: str
    request: Request
    value: Json


@dataclass(slots=True)
class RequestClient:
    """Sends requests and records them in the history. All clients of a run share one.

    Each request is recorded as an operation in Jepsen's sense: ``f`` names the operation and ``value`` holds its
    arguments. A SimPy process and a coroutine send a request like this::

        outcome = yield client.send_as_event(identity, "cancel", "server1", request, {"id": reservation_id})
        outcome = await client.send(identity, "cancel", "server1", request, {"id": reservation_id})
    """

    has_nodes: ClassVar[bool] = True
    """False in a run without nodes, whose responses have no versions."""

    scenario: Scenario
    environment: Environment
    bridge: Bridge
    target: Target
    history: HistoryWriter
    randomness: Randomness
    city: City
    run_id: str
    closing: Event
    """Triggers when the run closes: vehicles must unplug and leave."""
    scale: float
    """Simulated seconds per wall-clock second. Timeouts and retry pauses are in wall-clock time."""
    fleet_size: int
    counts: Counter[str] = field(default_factory=Counter)
    """Number of vehicles by outcome, and of requests by kind, outcome and error."""
    actions: Counter[str] = field(default_factory=Counter, kw_only=True)
    """Number of actions of each client that acts at a rate, by the scenario's key of the rate."""
    lateness: Lateness = field(default_factory=Lateness)
    """How much later than intended each request was sent."""
    unknown: dict[str, UnknownOutcome] = field(default_factory=dict)
    """Requests of unknown outcome, by idempotency key, until a repetition is decided."""
    _change_waiters: list[Event] = field(default_factory=list, init=False)
    """Events that ``next_change`` returned and that have not triggered yet."""
    driver_suffix: str = field(default="", kw_only=True)
    """Suffix of every driver id, for nodes that have other clients and earlier runs. Empty: the run owns the nodes."""
    on_disk: Callable[[Request, Response], object] | None = field(default=None, kw_only=True)
    """Returns what was durable when the owner sent a response, for the history. Only in virtual time."""
    on_decided: Callable[[str, Request, Json], None] | None = field(default=None, kw_only=True)
    """Called with ``f``, the request and ``value`` when a request with an idempotency key has got a decision."""

    waits: Waits = field(init=False)
    start_ms: int = field(init=False)
    """Civil time at the scenario's start."""
    _closed_ns: int | None = field(default=None, init=False)
    """The history's time at which the run closed."""

    def __post_init__(self) -> None:
        self.closing.callbacks.append(self._note_closing)
        self.waits = Waits(self.closing)
        self.start_ms = int(self.scenario.time.start.timestamp() * 1000)

    def _note_closing(self, _closing: Event) -> None:
        self._closed_ns = self.bridge.due_ns(self.environment.now)

    def is_tidying(self, caller: Identity, due_ns: int) -> bool:
        """Whether a request that is due at this time is sent only because the run ends.

        A run closes early if all vehicles are done. Other clients then go on with their load until ``time.duration_s``.
        """
        if self._closed_ns is None or due_ns < self._closed_ns:
            return False
        return caller.vehicle > NO_VEHICLE or self.environment.now >= self.scenario.time.duration_s

    @property
    def requests(self) -> int:
        """Number of requests that were answered or timed out."""
        return sum(n for name, n in self.counts.items() if name.endswith((".ok", ".fail", ".info")))

    def civil_ms(self) -> int:
        """Return the scenario's civil time."""
        return self.start_ms + int(self.environment.now * 1000)

    def pause(self, duration_s: float) -> Generator[Event, Any]:
        """Wait that long, at most until the run closes."""
        if not self.closing.triggered:
            yield from self.waits.for_any(self.environment.timeout(duration_s))

    def pause_until(self, event: Event, duration_s: float) -> Generator[Event, Any]:
        """Wait for an event, at most that long or until the run closes. A run that has closed before ends no wait."""
        return self.waits.for_any(event, self.environment.timeout(duration_s))

    def next_change(self) -> Event:
        """Return an event that triggers, with the point's id, when the next request to change a point is sent."""
        event = self.environment.event()
        self._change_waiters.append(event)
        return event

    def send_as_event(
        self,
        caller: Identity,
        f: str,
        node_id: str,
        request: Request,
        value: Json,
        seen: ObservedVersion | None = None,
    ) -> Event:
        """Begin ``send``, and return a SimPy event that gets the ``RequestOutcome``.

        ``seen`` is the version by which the driver chose the point.
        """
        return self.bridge.event_of(self.send(caller, f, node_id, request, value, seen=seen))

    def search_points(self, caller: Identity, node_id: str, search: PointSearch) -> Event:
        """Search for points; the event gets the ``RequestOutcome``."""
        answering = self.target.search_points(node_id, search, self.scenario.client.timeout_ms)
        intended_ns = self.bridge.due_ns(self.environment.now)
        return self.bridge.event_of(
            self._send_and_record(caller, "read", node_id, answering, intended_ns, {"value": {"what": "points"}})
        )

    def search_circle(
        self, caller: Identity, node_id: str, place: Place, *, last: bool = False
    ) -> Coroutine[Any, Any, RequestOutcome]:
        """Return a coroutine that searches for all points near a place, and records them for the audit."""
        search = PointSearch(place.lat, place.lon, self.scenario.fleet.look_radius_m, _CIRCLE_POINTS_MAX)
        answering = self.target.search_points(node_id, search, LONG_TIMEOUT_MS)
        circle = [search.lat, search.lon, search.radius_m]
        value = {"what": "points", "circle": circle, "limit": search.limit, "last": last}
        due_ns = None if last else self.bridge.due_ns(self.environment.now)
        return self._send_and_record(caller, "read", node_id, answering, due_ns, {"value": value})

    def read_view(
        self, caller: Identity, node_id: str, point_id: str, *, last: bool = False
    ) -> Coroutine[Any, Any, RequestOutcome]:
        """Return a coroutine that reads a node's view of another node's point. ``last``: one of the final reads of a
        run.
        """
        answering = self.target.read_view(
            node_id, point_id, LONG_TIMEOUT_MS if last else self.scenario.client.timeout_ms
        )
        invoke = {"value": {"what": "view"} | ({"last": True} if last else {}), "point": point_id}
        return self._send_and_record(
            caller, "read", node_id, answering, None if last else self.bridge.due_ns(self.environment.now), invoke
        )

    def send(
        self,
        caller: Identity,
        f: str,
        node_id: str,
        request: Request,
        value: Json,
        timeout_ms: int | None = None,
        seen: ObservedVersion | None = None,
        *,
        is_scheduled: bool = True,
    ) -> Coroutine[Any, Any, RequestOutcome]:
        """Return a coroutine that sends a request. ``timeout_ms`` replaces the vehicles' timeout.

        A scheduled request is due at the present simulated time, however late it starts. Others are due when they are
        sent: those of the laboratory after the scenario's end, when simulated time stands still.
        """
        timed = replaced(request, is_timed=True)
        if self.city.companies is not None:
            node_id, timed = self.city.companies.through_home(node_id, timed)
        answering = self.target.ask(node_id, timed, timeout_ms or self.scenario.client.timeout_ms)
        invoke = _invoke_members(request, value, seen)
        if self._change_waiters and (changed := _changed_point(request)) is not None:
            self._notify_change_waiters(changed)
        intended_ns = self.bridge.due_ns(self.environment.now) if is_scheduled else None
        return self._send_and_record(caller, f, node_id, answering, intended_ns, invoke, request)

    def record_vehicle_outcome(self, caller: Identity, outcome: str, **facts: Any) -> None:
        """Record how a vehicle ended."""
        self.counts[f"fate.{outcome}"] += 1
        ended_ms = facts.pop("ended_ms", None) or self.civil_ms()
        self.history.append(
            {
                "index": 0,
                "time_ns": self.bridge.elapsed_ns(),
                "process": "run",
                "type": "info",
                "f": "fate",
                "value": {"fate": outcome, **facts},
                "vehicle": caller.vehicle,
                "class": caller.class_name,
                "civil_ms": ended_ms,
            }
        )

    async def _send_and_record(
        self,
        caller: Identity,
        f: str,
        node_id: str,
        answering: Coroutine[Any, Any, Response],
        intended_ns: int | None,
        invoke: Json,
        request: Request | None = None,
        sent_ns: int | None = None,
    ) -> RequestOutcome:
        """Record the request, await its response, and record the outcome.

        ``intended_ns`` is when the request was due; None: now. Latencies count from then, to avoid coordinated omission.
        ``sent_ns`` is given for a request that has already left.
        """
        if sent_ns is None:
            sent_ns = self.bridge.elapsed_ns()
        is_tidying = intended_ns is not None and self.is_tidying(caller, intended_ns)
        if intended_ns is None or is_tidying:
            intended_ns = sent_ns
        else:
            self.lateness.add(sent_ns - intended_ns)
        # 1. Record the invocation.
        # The records are built here, member by member: ``HistoryWriter.write`` would take twice as long.
        process = caller.process
        line: Json = {"index": 0, "time_ns": sent_ns, "process": process, "type": "invoke", "f": f, **invoke}
        line["vehicle"] = caller.vehicle
        line["class"] = caller.class_name
        line["node"] = node_id
        line["intended_ns"] = min(intended_ns, sent_ns)
        line["civil_ms"] = self.civil_ms()
        if is_tidying:
            line["tidying"] = True
        self.history.append(line)
        # 2. Await the response. The outcome is "ok", "fail" (no effect) or "info" (unknown), as in Jepsen.
        try:
            response = await answering
            outcome = read_response(response)
        except NotSentError:
            response = None
            outcome = RequestOutcome("fail", error="unreachable", retry_after_s=1.0)
        except NoResponseError as error:
            response = None
            outcome = RequestOutcome("info", error=error.reason, retry_after_s=0.2)
        if request is not None and request.key is not None:
            self._track_unknown(caller, f, request, invoke["value"], outcome)
        if outcome.kind == "info":
            caller.renew(self.fleet_size)
        self.counts[f"{f}.{outcome.kind}"] += 1
        if outcome.error:
            self.counts[f"error.{outcome.error}"] += 1
        # 3. Record the completion.
        line = {"index": 0, "time_ns": self.bridge.elapsed_ns(), "process": process, "type": outcome.kind, "f": f}
        _add_completion(line, invoke, outcome, response)
        if self.on_disk and request and response and (on_disk := self.on_disk(request, response)):
            line["on_disk"] = on_disk
        line["vehicle"] = caller.vehicle
        line["class"] = caller.class_name
        line["node"] = node_id
        self.history.append(line)
        return outcome

    def _notify_change_waiters(self, point_id: str) -> None:
        """Trigger the events that ``next_change`` has returned, with the id of the point that a request will change."""
        waiters = self._change_waiters
        self._change_waiters = []
        for event in waiters:
            event.succeed(point_id)

    def _track_unknown(self, caller: Identity, f: str, request: Request, value: Json, outcome: RequestOutcome) -> None:
        """Keep requests of unknown outcome until a repetition is decided."""
        key = request.key
        assert key is not None
        if request.is_given_up:
            if outcome.error == "precondition-invalid":  # a node of 0.16.0 settles nothing
                return
            request = replaced(request, is_given_up=False, age_s=None)
        if outcome.kind == "info" and outcome.may_be_retried:
            self.unknown[key] = UnknownOutcome(caller.vehicle, caller.class_name, f, request, value)
        elif not outcome.may_be_retried:
            self.unknown.pop(key, None)
            if self.on_decided is not None:
                self.on_decided(f, request, value)


def _invoke_members(request: Request, value: Json, seen: ObservedVersion | None) -> Json:
    """Return the members of a request's ``invoke`` record in the history.

    The record's subject is a point or an existing trip. A site or a waiting entry is named in ``value``.
    """
    members: Json = {"value": value if request.if_version is None else value | {"if_version": request.if_version}}
    action = request.action
    if request.point_id == ALL_NODES and isinstance(action, ReadBookings):
        return members
    if _names_a_point(request):
        members["point"] = request.point_id
    elif isinstance(action, (CancelTrip, ReadTrip)):
        members["trip"] = action.trip_id
    if request.key is not None:
        members["key"] = request.key
    if request.is_given_up:
        members["given_up"] = True
    if seen is not None:
        members["seen"] = seen
    return members


def _add_completion(line: Json, invoke: Json, outcome: RequestOutcome, response: Response | None) -> None:
    """Add the known details of a request's outcome to the completion record ``line``."""
    f = line["f"]
    if (value := recorded_response(f, outcome.kind, outcome.body, invoke["value"])) is not None:
        line["value"] = value
    if outcome.error:
        line["error"] = outcome.error
    if response is not None:
        line["status"] = response.status
        if response.version is not None:
            line["witness"] = response.version
    if "point" in invoke:
        line["point"] = invoke["point"]
    if (trip := invoke.get("trip") or trip_of(f, outcome.body)) is not None:
        line["trip"] = trip
    if "key" in invoke:
        line["key"] = invoke["key"]
    if response is not None and response.retry_after_s is not None and response.status in _BUSY_STATUSES:
        line["retry_after_s"] = response.retry_after_s
    if response is not None and response.timing is not None:
        line["way_us"] = [round(s * 1e6) if s else 0 for s in response.timing]


def _changed_point(request: Request) -> str | None:
    """Return the point that a request would change. For a trip, return the first point that the trip names."""
    match request.action:
        case PlanTrip():
            return next((point_id for stop in request.action.stops for point_id in stop.points), None)
        case _:
            return request.point_id if request.key is not None and _names_a_point(request) else None


def _names_a_point(request: Request) -> bool:
    action = request.action
    return action.site_id is None if isinstance(action, ReserveAny) else not isinstance(action, _OF_NO_POINT)
