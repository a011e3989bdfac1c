"""``Car``: the calls with which a user's own behaviour steers one vehicle."""

import inspect
from collections.abc import Generator
from dataclasses import dataclass
from itertools import count
from math import inf
from typing import Any

from simpy.events import Event, Process

from nodes.documents.problems import suggestion
from nodes.domain.commands import Cancel, MoveReservation, Reserve
from nodes.domain.frozen import replaced
from nodes.requests.request import Action, Request
from sim.client.request_outcome import RequestOutcome
from sim.fleet.charging_stay import Stay
from sim.fleet.driver import Driver
from sim.history import Json
from sim.own_code.mistakes import place_of

_MS = 1000


@dataclass(frozen=True, slots=True)
class Reply:
    """The value of a request's event. Without an answer from a node, ``status`` is 0 and ``body`` is None."""

    ok: bool
    status: int
    body: Any


class Call(Process):
    """The event of one call of a ``Car``, which notices whether the behaviour has heeded the event."""

    def __init__(self, driver: Driver, steps: Generator[Event, Any, Any], place: str) -> None:
        super().__init__(driver.client.environment, self._noting_waiters(steps))
        self.place = place
        """The user's file and line that made the call."""
        self.is_heeded = False

    @property
    def value(self) -> Any:
        """The call's result."""
        self.is_heeded = True
        if not self.triggered:
            raise ValueError("this call has no value yet; yield the call first")
        return super().value

    def _noting_waiters(self, steps: Generator[Event, Any, Any]) -> Generator[Event, Any, Any]:
        result = yield from steps
        self.is_heeded |= bool(self.callbacks)
        return result


@dataclass(slots=True)
class Record:
    """The calls, reservations and charges of one behaviour."""

    calls: list[Call]
    held: dict[str, Json]
    """The reservations that were granted and are not cancelled, by id, with their present windows."""
    charges: list[Json]
    """The figures of each completed charge, as in a vehicle's outcome."""
    has_cancelled: bool = False


class Car:
    """One vehicle, as a behaviour steers it. Every call returns a SimPy event, which the behaviour yields.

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
        return self._call(self._new_lane().find_points(self._driver.now_s))

    def reserve(self, point: str, *, in_s: float, for_s: float) -> Event:
        """Reserve a point from ``in_s`` seconds from now on, for ``for_s`` seconds.

        ::

            reservation = yield car.reserve(car.points[0], in_s=60, for_s=600)
        """
        if str(point) not in self._driver.client.city.by_id:
            raise ValueError(f"expected the id of a point, found {point!r:.80}{suggestion(str(point), self.points)}")
        window = self._window(in_s, for_s)
        self._driver.attempts += 1
        value = {"driver_id": self._driver.id, **window}
        action = Reserve(self._driver.id, window["start_ms"], window["end_ms"])
        return self._call(self._send("reserve", point, action, value))

    def move(self, reservation: Reply, *, in_s: float, for_s: float) -> Event:
        """Move a reservation to another window of its point.

        ::

            moved = yield car.move(reservation, in_s=300, for_s=600)
        """
        held = self._present(reservation)
        window: Json = self._window(in_s, for_s)
        action = MoveReservation(held["id"], driver_id=self._driver.id, **window)
        return self._call(self._send("move", held["point_id"], action, {"id": held["id"], **window}))

    def cancel(self, reservation: Reply) -> Event:
        """Cancel a reservation.

        ::

            yield car.cancel(reservation)
        """
        held = self._present(reservation)
        action = Cancel(held["id"], self._driver.id)
        return self._call(self._send("cancel", held["point_id"], action, {"id": held["id"]}))

    def charge(self, reservation: Reply, *, wh: float) -> Event:
        """Wait for a reservation's start, plug in, charge ``wh`` watt-hours or until the window ends, and unplug.

        The value is the answer to unplugging, or the refusal to plug in.

        ::

            yield car.charge(reservation, wh=1000)
        """
        held = self._present(reservation)
        if not 0 < wh < inf:
            raise ValueError(f"wh: expected a number above 0, found {wh!r}")
        plan = self._driver.plan
        capacity_wh = max(plan.capacity_wh, wh)
        battery = {"capacity_wh": capacity_wh, "soc": min(plan.soc, 1 - wh / capacity_wh), "wanted_wh": wh}
        punctual = {"lateness_s": 0.0, "overstay_s": 0.0, "leaves_when_full": True}
        lane = Driver(replaced(plan, **battery, **punctual), self._driver.client, next(self._lanes))
        return self._call(self._charge(lane, held))

    def wait(self, seconds: float) -> Event:
        """Wait by the scenario's clock.

        ::

            yield car.wait(60)
        """
        if not 0 <= seconds < inf:
            raise ValueError(f"expected a number of seconds from 0 on, found {seconds!r}")
        return self._call(self._driver.wait(seconds))

    def _call(self, steps: Generator[Event, Any, Any]) -> Call:
        frame = inspect.currentframe()
        user = frame and frame.f_back and frame.f_back.f_back
        self._record.calls.append(Call(self._driver, steps, place_of(user)))
        return self._record.calls[-1]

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

    def _send(self, f: str, point_id: str, action: Action, value: Json) -> Generator[Event, Any, Reply]:
        lane = self._new_lane()
        outcome = yield from lane.send_with_retries(f, Request(point_id, action, lane.new_key()), value)
        self._driver.take_over(lane)
        if outcome.kind == "ok" and f == "cancel":
            self._record.held.pop(value["id"], None)
            self._record.has_cancelled = True
        elif outcome.kind == "ok":
            self._record.held[outcome.body["id"]] = dict(outcome.body)
        return _reply(outcome)

    def _charge(self, lane: Driver, reservation: Json) -> Generator[Event, Any, Reply]:
        stay = Stay(lane)
        outcome = yield from stay.arrive(reservation, lane.simulated_s(reservation["end_ms"]))
        if outcome.kind == "ok":
            waited_s = max(0.0, lane.now_s - lane.simulated_s(reservation["start_ms"]))
            outcome = yield from stay.charge(outcome.body, reservation["end_ms"] / _MS)
            figures = {name: outcome.body[name] for name in ("energy_wh", "cost_minor") if outcome.kind == "ok"}
            self._record.charges.append({"waited_s": round(waited_s, 1), "wanted_wh": stay.wanted_wh, **figures})
        self._driver.take_over(lane)
        return _reply(outcome)


def _reply(outcome: RequestOutcome) -> Reply:
    return Reply(outcome.kind == "ok", outcome.status, outcome.body)
