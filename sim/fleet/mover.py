"""A driver who moves or extends a reservation."""

from collections.abc import Generator
from typing import Any

from simpy.events import Event

from nodes.domain.commands import Cancel, MoveReservation
from nodes.requests.request import Request
from sim.fleet.driver import Driver
from sim.records.history import Json

_LATER_SHARE = 0.5
_EARLIER_SHARE = 0.25
"""Share of the moves that go to an earlier time. Moves that go neither later nor earlier extend the window."""
_SAME_END_SHARE = 0.3
"""Share of the drivers who come earlier that name only the new start, and so keep the end."""
_EXTENDS_CHARGE_SHARE = 0.5
"""Share of drivers who, after moving a reservation, also extend the running charge."""
_DELAYED_SHARE = 0.5
"""Share of an exploration's moves that overtake an earlier request from the driver's other device."""


class Mover:
    """Moves or extends a reserved window by up to the window's length.

    After a refusal, or without a response, the driver keeps to the old window.

    ``on_grid`` rounds a time up to the scenario's grid of windows, if there is one.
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
        moved = yield from self._ask(reservation["id"], reservation.get("version"), window)
        if moved is not None and driver.client.has_nodes and driver.client.scenario.virtual.is_exploration:
            yield from self._deliver_delayed(reservation, moved)
        return moved or reservation

    def _deliver_delayed(self, seen: Json, moved: Json) -> Generator[Event, Any]:
        """Perhaps deliver a cancellation or an extension that was decided on ``seen``, and that a move has overtaken.

        The driver has given that request up, and ignores the response.
        """
        driver = self._driver
        is_overtaken = (moved["id"], moved["version"]) != (seen["id"], seen["version"])
        draw = driver.client.randomness.stream("delaying", driver.plan.vehicle).random()
        if not is_overtaken or draw >= _DELAYED_SHARE:
            return
        f = "cancel" if draw < _DELAYED_SHARE / 2 else "move"
        window = {} if f == "cancel" else {"end_ms": moved["end_ms"] + 1_000}
        action = (Cancel if f == "cancel" else MoveReservation)(seen["id"], driver_id=driver.id, **window)
        request = Request(seen["point_id"], action, driver.new_key(), if_version=seen["version"])
        yield from driver.send_with_retries(f, request, {"id": seen["id"], **window}, patient=False)

    def extend(self, session: Json, end_ms: int) -> Generator[Event, Any, int]:
        """Ask, with a fixed probability, to extend the window of a session that has just started.

        Return the window's end.
        """
        if self._rng.random() >= _EXTENDS_CHARGE_SHARE:
            return end_ms
        window = {"end_ms": end_ms + self._rng.randint(1, max(1, end_ms - session["started_ms"]))}
        version = None
        if self._driver.client.has_nodes:
            # The start has changed the reservation too, whose version is now the point's sequence number at the start.
            _epoch, version = session["witness"]
        moved = yield from self._ask(session["reservation_id"], version, window)
        return end_ms if moved is None else int(moved["end_ms"])

    def _ask(self, reservation_id: str, version: int | None, window: Json) -> Generator[Event, Any, Json | None]:
        """Ask to move a reservation to a window, or to a shorter one if that is taken. Return it if it was moved."""
        driver = self._driver
        if driver.client.closing.triggered:
            return None
        window = {edge: driver.on_grid(at_ms) for edge, at_ms in window.items()}
        action = MoveReservation(reservation_id, driver_id=driver.id, **window)
        outcome = yield from driver.change("move", action, {"id": reservation_id, **window}, version)
        if outcome.kind == "ok":
            return dict(outcome.body)
        # On a grid, a driver sees the neighbour's slot, and settles for the time up to that slot.
        end_ms = window.get("end_ms", 0)
        shorter_ms = end_ms - driver.client.scenario.virtual.window_grid_s * 1000
        if outcome.error == "window-taken" and window.get("start_ms", 0) < shorter_ms < end_ms:
            return (yield from self._ask(reservation_id, version, window | {"end_ms": shorter_ms}))
        return None
