"""The ordinary visit: search, reserve, drive, plug in, charge, leave; or give up on the way."""

from collections.abc import Generator
from typing import Any

from simpy.events import Event

from nodes.domain.commands import Cancel, Reserve
from nodes.requests.request import Request
from sim.fleet.asking import Asker
from sim.fleet.charging_stay import CLOSING, Stay
from sim.fleet.client.request_outcome import RequestOutcome
from sim.fleet.driver import Driver
from sim.fleet.mover import Mover
from sim.records.history import Json

_MS = 1000
_WINDOW_TAKEN = "window-taken"


class ReservedVisit:
    """The visit of a driver who reserves a single point. The methods are parts of the vehicle's SimPy process.

    ``on_grid`` rounds a time up to the scenario's grid of windows, if there is one.
    """

    def __init__(self, driver: Driver, stay: Stay) -> None:
        self._driver = driver
        self._plan = driver.plan
        self._client = driver.client
        self._stay = stay
        self._mover = Mover(driver) if driver.plan.moves else None
        self._wished_s = driver.now_s + driver.plan.lead_s
        """When the driver wants to plug in."""

    def make(self) -> Generator[Event, Any]:
        """Play the visit from the driver's decision to charge until the vehicle has left."""
        reservation = yield from self._search_and_reserve()
        if reservation is None:
            self._give_up()
            return

        reservation = yield from self._perhaps_move(reservation)
        if self._plan.cancels:
            yield from self._cancel(reservation)
            return
        if not self._plan.shows_up:
            self._driver.end("no_show", attempts=self._driver.attempts)
            return

        reservation, started = yield from self._drive_and_plug_in(reservation)
        if started.kind != "ok":
            self._leave_without_charge(started)
            return

        waited_s = self._driver.now_s - self._wished_s
        end_ms = yield from self._perhaps_extend(started.body, reservation["end_ms"])
        yield from self._stay.charge_and_leave(started.body, end_ms / _MS, waited_s)

    def _search_and_reserve(self) -> Generator[Event, Any, Json | None]:
        """Try to reserve until it succeeds, or attempts, patience or candidates are exhausted."""
        plan = self._plan
        driver = self._driver
        wished_s = self._wished_s
        candidates: list[str] = []
        retry: tuple[str, float] | None = None  # a refused point to ask again, and the later start to ask for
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
        """Ask once for a point from ``start_s`` on. If its owner is busy or unreachable, the driver doesn't insist."""
        driver = self._driver
        driver.attempts += 1
        start_ms = driver.on_grid(driver.civil_ms(start_s))
        end_ms = start_ms + driver.on_grid(int((self._plan.end_of_stay_s(start_s) - start_s) * _MS))
        value = {"driver_id": driver.id, "start_ms": start_ms, "end_ms": end_ms}
        request = Request(point_id, Reserve(driver.id, start_ms, end_ms), driver.new_key())
        return (yield from driver.send_with_retries("reserve", request, value, patient=False))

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

    def _cancel(self, reservation: Json) -> Generator[Event, Any]:
        """Cancel the reservation at a random time before its start."""
        driver = self._driver
        wait_s = max(0.0, driver.simulated_s(reservation["start_ms"]) - driver.now_s)
        yield from driver.wait(driver.rng.random() * wait_s)
        action = Cancel(reservation["id"], driver.id)
        outcome = yield from driver.change("cancel", action, {"id": reservation["id"]}, reservation.get("version"))
        driver.end("canceled" if outcome.kind == "ok" else "lost", error=outcome.error)

    def _give_up(self) -> None:
        self._driver.give_up(self._stay.wanted_wh)

    def _perhaps_move(self, reservation: Json) -> Generator[Event, Any, Json]:
        """Return the reservation, after moving it if the driver's plan says so."""
        if self._mover is None:
            return reservation
        moved = yield from self._mover.move(reservation)
        self._wished_s += (moved["start_ms"] - reservation["start_ms"]) / _MS  # the driver's choice is no wait
        return moved

    def _perhaps_extend(self, session: Json, end_ms: int) -> Generator[Event, Any, int]:
        """Return the end of a session's window, which a driver who moves reservations may extend."""
        return end_ms if self._mover is None else (yield from self._mover.extend(session, end_ms))

    def _drive_and_plug_in(self, reservation: Json) -> Generator[Event, Any, tuple[Json, RequestOutcome]]:
        """Return the reservation that the driver came with, and the outcome of plugging in."""
        until_s = self._wished_s + self._plan.patience_s + self._plan.stay_s
        started = yield from self._stay.arrive(reservation, until_s)
        return reservation, started

    def _leave_without_charge(self, started: RequestOutcome) -> None:
        """Record the outcome of a driver whose start was refused or unanswered, or came after the run's closing."""
        failure = "refused_at_start" if started.kind == "fail" else "lost"
        outcome = "left" if started is CLOSING else failure
        self._driver.end(outcome, error=started.error, wanted_wh=self._stay.wanted_wh)


class AskingVisit(ReservedVisit):
    """The visit of a driver who lets a node choose the point, and perhaps waits in the node's line."""

    def __init__(self, driver: Driver, stay: Stay, asker: Asker) -> None:
        super().__init__(driver, stay)
        self._asker = asker

    def _search_and_reserve(self) -> Generator[Event, Any, Json | None]:
        reservation = yield from self._asker.find_reservation(self._wished_s)
        return None if self._asker.has_left else reservation

    def _give_up(self) -> None:
        """Record that the driver got no reservation. Leaving the line by choice counts as a cancellation."""
        if self._asker.has_left:
            self._driver.end("canceled")
        else:
            super()._give_up()

    def _drive_and_plug_in(self, reservation: Json) -> Generator[Event, Any, tuple[Json, RequestOutcome]]:
        """Drive and plug in, at another point if the node has relocated the reservation."""
        reservation, started = yield from super()._drive_and_plug_in(reservation)
        if started.error == "reservation-over":
            replacement = yield from self._asker.find_replacement(reservation)
            if replacement is not None:
                return (yield from self._drive_and_plug_in(replacement))
        return reservation, started
