"""``Car``: the calls with which a user's own behaviour steers one vehicle.

A driver sends one request at a time. A behaviour's calls may overlap, so each call gets a *lane*: a ``Driver`` of its
own.
"""

from collections.abc import Generator
from dataclasses import dataclass, field
from itertools import count
from math import inf
from numbers import Real
from typing import Any

from simpy.events import Event, Process

from nodes.domain.commands import Cancel, MoveReservation, Reserve
from nodes.domain.frozen import replaced
from nodes.requests.actions import Action
from nodes.requests.request import Request
from nodes.util.documents.problems import suggestion
from sim.fleet.charging_stay import Stay
from sim.fleet.client.request_outcome import RequestOutcome
from sim.fleet.driver import Driver
from sim.fleet.plan import Plan
from sim.records.history import Json
from sim.scenario.limits.terms import OWN_NAME, OWN_NAME_WORDS, OWN_NAMES_MAX

_MS = 1000
_VALUE_MAX = 1e18
"""Largest size of an own figure's value. Sums and variances of such values stay finite."""


@dataclass(frozen=True, slots=True)
class Reply:
    """The value of a request's event. Without a response from a node, ``status`` is 0 and ``body`` is None."""

    ok: bool
    status: int
    body: Any


class Call(Process):
    """The event of one call of a ``Car``. The call goes on to its end, whether or not a process waits."""

    @property
    def ok(self) -> bool:
        """Whether the call has ended without an exception, as for any event. ``value.ok`` has the node's response."""
        if not self.triggered:
            raise AttributeError("this call has no value yet; yield the call first")
        return super().ok

    def interrupt(self, _cause: object = None) -> None:
        """Raise ``TypeError``, because a request can't be taken back."""
        raise TypeError("a call of car can't be interrupted; interrupt the process that waits for the call")


@dataclass(slots=True)
class Record:
    """The calls, reservations and charges of one behaviour."""

    calls: list[Event] = field(default_factory=list)
    """The calls that are under way."""
    last_call_s: float | None = None
    """When the last call ended."""
    first_wish: Plan | None = None
    """The vehicle's plan with the point and the window that the behaviour asked for first."""
    denied_s: float = inf
    """The earliest start that the vehicle has asked or searched for in vain since its last granted reservation."""
    delays_s: dict[str, float] = field(default_factory=dict)
    """How much later than wished each granted reservation starts, by id."""
    given_up_delay_s: float = 0.0
    """The delay of the reservation that was cancelled last, which the next reservation inherits."""
    held: dict[str, Json] = field(default_factory=dict)
    """The reservations that were granted and are not cancelled, by id, with their present windows."""
    charges: list[Json] = field(default_factory=list)
    """The figures of each call of ``charge``, as in a vehicle's outcome."""


class Car:
    """One vehicle, as a behaviour steers it. Every call but ``record`` returns a SimPy event, which the behaviour yields.

    A request's value has ``ok``, ``status`` and ``body``. Requests are retried, recorded and audited like all others.

    ::

        def punctual(car: recarga.Car):
            reservation = yield car.reserve(car.rng.choice(car.points), in_s=60, for_s=600)
            if reservation.ok:
                yield car.charge(reservation, wh=1000)
    """

    def __init__(self, driver: Driver, record: Record) -> None:
        client = driver.client
        plan = driver.plan
        self.env = client.environment
        """SimPy's environment."""
        self.rng = client.randomness.stream("behaviour", plan.vehicle if plan.stream is None else plan.stream)
        """The vehicle's own ``random.Random``, which the scenario's seed determines."""
        self.points = list(client.city.by_id)
        """The ids of all points."""
        self._driver = driver
        self._record = record
        self._lanes = count(1)

    def search(self) -> Event:
        """Ask a node for the points nearby that are free now. The value is a list of ids, and empty if the search fails.

        ::

            free = yield car.search()
        """
        return self._call(self._search())

    def reserve(self, point: str, *, in_s: float, for_s: float) -> Event:
        """Reserve a point from ``in_s`` seconds from now on, for ``for_s`` seconds.

        ::

            reservation = yield car.reserve(car.points[0], in_s=60, for_s=600)
        """
        named = self._driver.client.city.point_named(str(point))
        if named is None:
            raise ValueError(f"expected the id of a point, found {point!r:.80}{suggestion(str(point), self.points)}")
        point = named.id
        window = self._window(in_s, for_s)
        start_s = self.env.now + in_s
        plan = self._driver.plan
        if self._record.first_wish is None:
            self._record.first_wish = replaced(plan, station=point, lead_s=start_s - plan.arrival_s, stay_s=for_s)
        self._driver.attempts += 1
        return self._call(self._reserve(point, window, start_s, min(start_s, self._record.denied_s)))

    def move(self, reservation: Reply, *, in_s: float, for_s: float) -> Event:
        """Move a reservation to another window of its point.

        ::

            moved = yield car.move(reservation, in_s=300, for_s=600)
        """
        held = self._present(reservation)
        window: Json = self._window(in_s, for_s)
        action = MoveReservation(held["id"], driver_id=self._driver.id, **window)
        return self._call(
            self._send("move", held["point_id"], action, {"id": held["id"], **window}, held.get("version"))
        )

    def cancel(self, reservation: Reply) -> Event:
        """Cancel a reservation.

        ::

            yield car.cancel(reservation)
        """
        held = self._present(reservation)
        action = Cancel(held["id"], self._driver.id)
        return self._call(self._send("cancel", held["point_id"], action, {"id": held["id"]}, held.get("version")))

    def charge(self, reservation: Reply, *, wh: float) -> Event:
        """Wait for a reservation's start, plug in, charge ``wh`` watt-hours or until the window ends, and unplug.

        The value is the response to unplugging, or the refusal to plug in.

        ::

            yield car.charge(reservation, wh=1000)
        """
        held = self._present(reservation)
        if not 0 < wh < inf:
            raise ValueError(f"wh: expected a number above 0, found {wh!r}")
        plan = self._driver.plan
        capacity_wh = max(plan.capacity_wh, wh)
        battery = {"capacity_wh": capacity_wh, "soc": min(plan.soc, 1 - wh / capacity_wh), "wanted_wh": wh}
        lane = Driver(replaced(plan, **battery), self._driver.client, next(self._lanes))
        return self._call(self._charge(lane, held))

    def wait(self, seconds: float) -> Event:
        """Wait by the scenario's clock.

        ::

            yield car.wait(60)
        """
        if not 0 <= seconds < inf:
            raise ValueError(f"expected a number of seconds from 0 on, found {seconds!r}")
        return self.env.timeout(seconds)

    def record(self, name: str, value: float = 1) -> None:
        """Record a value of your own figure, which limits call ``own.NAME``. Takes no time, and needs no ``yield``.

        A name has up to 40 lower-case letters, digits and ``_``, and a run may have 50 names.

        ::

            car.record("found_after_s", car.env.now - began_s)
            car.record("refusals")
        """
        client = self._driver.client
        is_text = isinstance(name, str)
        if not (is_text and OWN_NAME.fullmatch(name)):
            raise ValueError(f"expected a figure's name of {OWN_NAME_WORDS}; found {name!r:.80}")
        is_number = isinstance(value, Real)
        if not (is_number and abs(value) <= _VALUE_MAX):
            raise ValueError(
                f"{name}: expected a finite number of at most {_VALUE_MAX:,.0f} in size, found {value!r:.80}"
            )
        if name not in client.own_figures and len(client.own_figures) >= OWN_NAMES_MAX:
            raise ValueError(
                f"{name}: a run may have {OWN_NAMES_MAX} own figures; keep ids and times out of their names"
            )
        client.own_figures.add(name)
        client.history.write(
            client.bridge.elapsed_ns(),
            "run",
            "info",
            "figure",
            value={"name": name, "value": float(value)},
            vehicle=self._driver.plan.vehicle,
            civil_ms=client.civil_ms(),
        )

    def _call(self, steps: Generator[Event, Any, Any]) -> Call:
        """Run a call's steps as a process, which the record lists until it ends."""
        call = Call(self.env, steps)
        self._record.calls.append(call)
        call.callbacks.append(self._end_call)
        return call

    def _end_call(self, call: Event) -> None:
        self._record.calls.remove(call)
        self._record.last_call_s = self.env.now

    def _new_lane(self) -> Driver:
        return Driver(self._driver.plan, self._driver.client, next(self._lanes))

    def _window(self, in_s: float, for_s: float) -> dict[str, int]:
        start_ms = self._driver.civil_ms(self._driver.now_s + in_s)
        return {"start_ms": start_ms, "end_ms": start_ms + int(for_s * _MS)}

    def _present(self, reservation: Reply) -> Json:
        """Return a reservation as it is after any moves. Raises ``ValueError`` for anything but a granted reservation."""
        if not isinstance(reservation, Reply):
            raise TypeError("expected the value of a call: reservation = yield car.reserve(…)")
        if not reservation.ok:
            raise ValueError("this reservation was not granted; test its ok first")
        return self._record.held.get(reservation.body["id"]) or dict(reservation.body)

    def _search(self) -> Generator[Event, Any, list[str]]:
        """Return the points that are free now. A search in vain is recorded as the start of the driver's wait."""
        asked_s = self.env.now
        free = yield from self._new_lane().find_points(asked_s)
        if not free:
            self._record.denied_s = min(self._record.denied_s, asked_s)
        return free

    def _reserve(self, point_id: str, window: Json, start_s: float, wished_s: float) -> Generator[Event, Any, Reply]:
        """Reserve a window that begins at ``start_s``, and record its delay after the first wish, ``wished_s``."""
        value = {"driver_id": self._driver.id, **window}
        reply = yield from self._send("reserve", point_id, Reserve(**value), value)
        self._record.denied_s = inf if reply.ok else min(self._record.denied_s, wished_s)
        if reply.ok:
            self._record.delays_s[reply.body["id"]] = start_s - wished_s + self._record.given_up_delay_s
        return reply

    def _send(
        self, f: str, point_id: str, action: Action, value: Json, version: int | None = None
    ) -> Generator[Event, Any, Reply]:
        """Send a request to reserve, move or cancel, and keep the record of the held reservations up to date."""
        lane = self._new_lane()
        if isinstance(action, (Cancel, MoveReservation)):
            outcome = yield from lane.change(f, action, value, version)
        else:
            outcome = yield from lane.send_with_retries(f, Request(point_id, action, lane.new_key()), value)
        self._driver.take_over(lane)
        if outcome.kind == "ok" and f == "cancel":
            self._record.held.pop(value["id"], None)
            self._record.given_up_delay_s = self._record.delays_s.get(value["id"], 0)
        elif outcome.kind == "ok":
            self._record.held[outcome.body["id"]] = dict(outcome.body)
        return _reply(outcome)

    def _charge(self, lane: Driver, reservation: Json) -> Generator[Event, Any, Reply]:
        """Wait for a reservation's start, plug in and charge, and record the figures of the charge."""
        stay = Stay(lane)
        yield from lane.wait(lane.simulated_s(reservation["start_ms"]) - lane.now_s)
        reservation = self._record.held.get(reservation["id"], reservation)  # another process may have moved it
        outcome = yield from stay.arrive(reservation, lane.simulated_s(reservation["end_ms"]))
        wished_s = lane.simulated_s(reservation["start_ms"]) - self._record.delays_s.get(reservation["id"], 0)
        figures: Json = {"wished_ms": lane.civil_ms(wished_s), "wanted_wh": stay.wanted_wh}
        if outcome.kind == "ok":
            figures["waited_s"] = round(max(0.0, lane.now_s - wished_s), 1)
            outcome = yield from stay.charge(outcome.body, reservation["end_ms"] / _MS)
        if outcome.kind == "ok":
            figures |= {name: outcome.body[name] for name in ("energy_wh", "cost_minor")}
        else:
            figures["error"] = outcome.error
        if lane.has_charged or reservation["id"] in self._record.held:
            self._record.charges.append(figures)
        self._driver.take_over(lane)
        return _reply(outcome)


def _reply(outcome: RequestOutcome) -> Reply:
    return Reply(outcome.kind == "ok", outcome.status, outcome.body)
