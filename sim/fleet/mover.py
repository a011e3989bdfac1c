"""A driver who moves or extends a reservation."""

from collections.abc import Generator
from typing import Any

from simpy.events import Event

from nodes.domain.commands import MoveReservation
from nodes.requests.request import Request
from sim.fleet.driver import Driver
from sim.records.history import Json

_LATER_SHARE = 0.5
_EARLIER_SHARE = 0.25
"""Share of the moves that go to an earlier time. Moves that go neither later nor earlier extend the window."""
_SAME_END_SHARE = 0.3
"""Share of the drivers who come earlier that name only the new start, and so keep the end."""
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
            if to_ms < start_ms and self._rng.random() < _SAME_END_SHARE:
                del window["end_ms"]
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
        window = {edge: driver.on_grid(at_ms) for edge, at_ms in window.items()}
        request = Request(point_id, MoveReservation(reservation_id, driver_id=driver.id, **window), driver.new_key())
        outcome = yield from driver.send_with_retries("move", request, {"id": reservation_id, **window})
        if outcome.kind == "ok":
            return dict(outcome.body)
        # On a grid, a driver sees the neighbour's slot, and settles for the time up to that slot.
        end_ms = window.get("end_ms", 0)
        shorter_ms = end_ms - driver.client.scenario.virtual.window_grid_s * 1000
        if outcome.error == "window-taken" and window.get("start_ms", 0) < shorter_ms < end_ms:
            return (yield from self._ask(point_id, reservation_id, window | {"end_ms": shorter_ms}))
        return None
