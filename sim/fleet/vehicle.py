"""One vehicle: search, reserve, drive, plug in, charge, leave; or give up on the way."""

from collections.abc import Generator
from math import inf
from typing import Any

from simpy.events import Event

from nodes.domain.commands import Cancel, MoveReservation, Reserve
from nodes.requests.request import Request
from sim.client.fleet_client import FleetClient
from sim.client.request_outcome import RequestOutcome
from sim.fleet.asking import Asker
from sim.fleet.charging_stay import CLOSING, Stay
from sim.fleet.driver import Driver
from sim.fleet.journey import Journey
from sim.fleet.plan import Plan
from sim.fleet.walk_in import WalkIn
from sim.history import Json

_MS = 1000
_WINDOW_TAKEN = "window-taken"
_LATER_SHARE = 0.5
_EARLIER_SHARE = 0.25
"""Share of the moves that go to an earlier time. Moves that go neither later nor earlier extend the window."""
_AGAIN_SHARE = 0.5
"""Share of drivers who, after moving a reservation, also extend the running charge."""


class Mover:
    """Moves or extends a reserved window by up to the window's length.

    After a refusal, or without a response, the driver keeps to the old window.
    """

    def __init__(self, driver: Driver) -> None:
        plan = driver.plan
        self._driver = driver
        self._rng = driver.client.randomness.stream("moving", plan.vehicle if plan.stream is None else plan.stream)

    def move(self, reservation: Json) -> Generator[Event, Any, Json]:
        """Move or extend the reservation at some time before the driver would have arrived. Return it as it is then."""
        driver = self._driver
        start_ms = reservation["start_ms"]
        end_ms = reservation["end_ms"]
        arrival_s = driver.simulated_s(start_ms) + driver.plan.lateness_s
        yield from driver.wait(self._rng.random() * (arrival_s - driver.now_s))
        by_ms = self._rng.randint(1, end_ms - start_ms)
        choice = self._rng.random()
        if choice >= _LATER_SHARE + _EARLIER_SHARE:
            window = {"end_ms": end_ms + by_ms}
        else:
            to_ms = max(driver.civil_ms(driver.now_s), start_ms + (by_ms if choice < _LATER_SHARE else -by_ms))
            window = {"start_ms": to_ms, "end_ms": to_ms + end_ms - start_ms}
        return (yield from self._ask(reservation["point_id"], reservation["id"], window)) or reservation

    def extend(self, session: Json, end_ms: int) -> Generator[Event, Any, int]:
        """Ask, with a fixed probability, to extend the window of a session that has just started.

        Return the window's end.
        """
        if self._rng.random() >= _AGAIN_SHARE:
            return end_ms
        window = {"end_ms": end_ms + self._rng.randint(1, max(1, end_ms - session["started_ms"]))}
        moved = yield from self._ask(session["point_id"], session["reservation_id"], window)
        return end_ms if moved is None else int(moved["end_ms"])

    def _ask(self, point_id: str, reservation_id: str, window: Json) -> Generator[Event, Any, Json | None]:
        driver = self._driver
        if driver.client.closing.triggered:
            return None
        request = Request(point_id, MoveReservation(reservation_id, driver_id=driver.id, **window), driver.new_key())
        outcome = yield from driver.request("move", request, {"id": reservation_id, **window})
        return outcome.body if outcome.kind == "ok" else None


class Vehicle:
    """One vehicle's behaviour, as a SimPy process: ``environment.process(vehicle.run())``.

    1. Search for a free point and reserve it, at another point or later if it is refused. Or ask a site (``Asker``).
    2. Perhaps move the reservation. Cancel, not show up, or drive there and plug in.
    3. Charge, unplug, and record the outcome.

    Drivers on a trip (``Journey``) or without a reservation (``WalkIn``) replace steps 1 and 2.
    """

    _DRIVER = Driver
    _STAY = Stay
    _WALK_IN = WalkIn

    def __init__(self, plan: Plan, client: FleetClient) -> None:
        self._plan = plan
        self._client = client
        self._driver = self._DRIVER(plan, client)
        self._stay = self._STAY(self._driver)
        self._mover = Mover(self._driver) if plan.moves else None
        if plan.accepted_price < inf:
            self._driver.judge_price = self._stay.is_affordable

    @property
    def energy_wh(self) -> int:
        """Energy that one of a site's own vehicles has left with."""
        return self._driver.energy_wh

    def run(self) -> Generator[Event, Any, None]:
        """The SimPy process."""
        yield from self._visit()
        if self._driver.tab is not None:
            yield self._driver.tab.close()

    def _visit(self) -> Generator[Event, Any, None]:
        plan = self._plan
        driver = self._driver
        if plan.trip_stops:
            yield from Journey(driver).make()
            return
        wished_s = driver.now_s + plan.lead_s
        if plan.walks_up:
            yield from self._walk_in()
            return
        asker = self._asker()
        reservation = yield from self._find_reservation(wished_s) if asker is None else asker.find_reservation(wished_s)
        if asker is not None and asker.has_left:
            driver.end("canceled")
            return
        if reservation is None:
            driver.give_up(self._wanted_wh)
            return
        if self._mover is not None:
            booked_ms = reservation["start_ms"]
            reservation = yield from self._mover.move(reservation)
            wished_s += (reservation["start_ms"] - booked_ms) / _MS  # the driver's choice is no wait
        if plan.cancels:
            yield from self._cancel(reservation)
            return
        if not plan.shows_up:
            driver.end("no_show", attempts=driver.attempts)
            return
        yield from self._arrive_and_charge(reservation, wished_s, asker)

    def _asker(self) -> Asker | None:
        """Return an ``Asker`` for a site or a place in line; None: the driver asks for single points."""
        if self._plan.asks_for == "point" or not (drawn := self._driver.any_point()):
            return None
        is_alone = drawn[0] not in self._client.city.site_ids
        return None if is_alone and self._plan.asks_for == "site" else Asker(self._driver, drawn[0])

    def _find_reservation(self, wished_s: float) -> Generator[Event, Any, Json | None]:
        """Try to reserve until it succeeds, or attempts, patience or candidates are exhausted."""
        plan = self._plan
        driver = self._driver
        candidates: list[str] = []
        retry: tuple[str, float] | None = None
        while driver.attempts < plan.attempts_max and not self._client.closing.triggered:
            start_s = max(wished_s, driver.now_s)
            if start_s > wished_s + plan.patience_s:
                return None
            if retry is not None:
                point_id, start_s = retry
            else:
                if not candidates:
                    candidates = yield from self._candidates(start_s)
                if not candidates:
                    return None
                point_id = candidates.pop(0)
                start_s = max(start_s, driver.now_s)
            outcome = yield from self._reserve(point_id, start_s)
            if outcome.kind == "ok":
                body: Json = outcome.body
                return body
            if plan.watches and outcome.error == _WINDOW_TAKEN:
                retry = yield from self._watch(point_id, wished_s)
                if retry is None:
                    return None
                continue
            retry = self._same_point_later(point_id, outcome, wished_s)
            if retry is None and plan.station is None:
                yield from driver.think()
        return None

    def _candidates(self, start_s: float) -> Generator[Event, Any, list[str]]:
        """Return the points to try, in order: the points that a search shows as free, or else any popular point."""
        plan = self._plan
        city = self._client.city
        if plan.station is not None:
            return [plan.station]
        if plan.insists:
            return self._driver.any_point()
        seen = yield from self._driver.find_points(start_s)
        if not seen:
            return self._driver.any_point()
        return city.choose(seen, self._client.scenario.fleet.candidates, self._driver.rng)

    def _reserve(self, point_id: str, start_s: float) -> Generator[Event, Any, RequestOutcome]:
        driver = self._driver
        driver.attempts += 1
        start_ms = driver.civil_ms(start_s)
        end_ms = start_ms + int((self._plan.end_of_stay_s(start_s) - start_s) * _MS)
        value = {"driver_id": driver.id, "start_ms": start_ms, "end_ms": end_ms}
        request = Request(point_id, Reserve(driver.id, start_ms, end_ms), driver.new_key())
        return (yield from driver.request("reserve", request, value, patient=False))

    def _watch(self, point_id: str, wished_s: float) -> Generator[Event, Any, tuple[str, float] | None]:
        """Wait until a vehicle leaves the point. Return the point and the start to ask for; None: patience ran out
        first.
        """
        client = self._client
        driver = self._driver
        freed = client.queue.watch(client.environment, point_id)
        patience_left_s = max(0.0, wished_s + self._plan.patience_s - driver.now_s)
        if not client.closing.triggered:
            yield from client.pause_until(freed, patience_left_s)
        return (point_id, max(wished_s, driver.now_s)) if freed.triggered else None

    def _same_point_later(self, point_id: str, outcome: RequestOutcome, wished_s: float) -> tuple[str, float] | None:
        """Return the refused point and its next free time, if that is soon enough and the driver accepts it."""
        plan = self._plan
        driver = self._driver
        next_ms = outcome.body.get("next_free_start_ms") if isinstance(outcome.body, dict) else None
        if next_ms is None:
            return None
        next_s = driver.simulated_s(next_ms)
        if next_s > wished_s + plan.patience_s or not (plan.insists or driver.rng.random() < 0.5):
            return None
        return point_id, next_s

    def _cancel(self, reservation: Json) -> Generator[Event, Any, None]:
        """Cancel the reservation at a random time before its start."""
        driver = self._driver
        wait_s = max(0.0, driver.simulated_s(reservation["start_ms"]) - driver.now_s)
        yield from driver.wait(driver.rng.random() * wait_s)
        action = Cancel(reservation["id"], driver.id)
        request = Request(reservation["point_id"], action, driver.new_key())
        outcome = yield from driver.request("cancel", request, {"id": reservation["id"]})
        driver.end("canceled" if outcome.kind == "ok" else "lost", error=outcome.error)

    def _arrive_and_charge(
        self, reservation: Json, wished_s: float, asker: Asker | None = None
    ) -> Generator[Event, Any, None]:
        """Plug in, waiting if the point is still occupied, and charge. A driver follows a relocation to the new point."""
        plan = self._plan
        driver = self._driver
        started = yield from self._stay.arrive(reservation, wished_s + plan.patience_s + plan.stay_s)
        if asker is not None and started.error == "reservation-over":
            replacement = yield from asker.find_replacement(reservation)
            if replacement is not None:
                yield from self._arrive_and_charge(replacement, wished_s, asker)
                return
        if started.kind == "ok":
            waited_s = driver.now_s - wished_s
            end_ms = reservation["end_ms"]
            if self._mover is not None:
                end_ms = yield from self._mover.extend(started.body, end_ms)
            yield from self._charge(started.body, end_ms / _MS, waited_s)
        elif started is CLOSING:
            driver.end("left", error=started.error, wanted_wh=self._wanted_wh)
        else:
            outcome = "refused_at_start" if started.kind == "fail" else "lost"
            driver.end(outcome, error=started.error, wanted_wh=self._wanted_wh)

    def _walk_in(self) -> Generator[Event, Any, None]:
        """Charge without a reservation."""
        driver = self._driver
        walk_in = self._WALK_IN(self._driver, self._stay)
        wished_s = driver.now_s
        started = yield from walk_in.plug_in()
        if started is None or started is CLOSING:
            driver.give_up(self._wanted_wh)
        else:
            yield from self._charge(started.body, walk_in.end_ms / _MS, driver.now_s - wished_s)

    @property
    def _wanted_wh(self) -> int:
        """Energy that the driver would charge, if a point and time are available."""
        return self._stay.charge_of("").target_wh

    def _charge(self, session: Json, end_civil_s: float, waited_s: float) -> Generator[Event, Any, None]:
        driver = self._driver
        target_wh = self._stay.charge_of(session["point_id"]).target_wh
        outcome = yield from self._stay.charge(session, end_civil_s)
        facts = {"attempts": driver.attempts, "waited_s": round(waited_s, 1), "wanted_wh": target_wh}
        if outcome.kind == "ok":
            body = outcome.body
            driver.end("served", **facts, energy_wh=body["energy_wh"], cost_minor=body["cost_minor"])
        else:
            driver.end("lost", **facts, error=outcome.error)
