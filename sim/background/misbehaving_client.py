"""A client that sends unusual and invalid requests, to test authorization, idempotency and conditional requests.

It reserves immediately, reuses an idempotency key for another request, cancels and starts others' reservations, and
sends outdated ``If-Match`` versions. Everything that it reserves is cancelled again, as far as the terms allow.
"""

from collections.abc import Callable, Generator
from random import Random
from typing import Any, ClassVar

from simpy.events import Event

from nodes.domain.commands import Cancel, Reserve, ReserveNow, StartReservation
from nodes.requests.request import ReadCalendar, ReadReservation, Request
from nodes.responses.answer import Witness
from sim.background.background_client import BackgroundClient
from sim.client.fleet_client import FleetClient
from sim.client.request_outcome import RequestOutcome

_AHEAD_S = (60.0, 2_700.0)
_LONGER_S = 120
"""How much longer than the terms' minimum a window may be."""
_PAUSE_S = (0.0, 2.0)
"""Pause between two requests."""
_WINDOWS_MAX = 100
"""Page size when reading a calendar."""
_MS = 1000

_Process = Generator[Event, Any, None]
_OutcomeProcess = Generator[Event, Any, RequestOutcome]


class MisbehavingClient(BackgroundClient):
    """Visits a popular point ``per_hour`` times on average, until ``until_s``, each time as another driver."""

    class_name: ClassVar = "nuisance"
    rate_key: ClassVar = "virtual.nuisance_per_hour"

    def __init__(self, client: FleetClient, rng: Random, *, per_hour: float, until_s: float) -> None:
        super().__init__(client, rng, per_hour=per_hour, until_s=until_s)
        self._visits = 0
        self._point_id = ""
        self._keys = 0

    def _act(self) -> _Process:
        """Visit a point and perform one randomly chosen kind of misbehaviour there."""
        actions: tuple[Callable[[], _Process], ...] = (
            self._reserve_now,
            self._reuse_key,
            self._cancel_foreign_reservation,
            self._reserve_if_match,
        )
        self._visits += 1
        self._point_id = self._client.city.favourite(self._rng).id
        yield from self._rng.choice(actions)()

    def _reserve_now(self) -> _Process:
        """Reserve the point from now on, as ``POST /reservar`` does; then another driver tries to start the
        reservation.
        """
        duration_s = self._length_s()
        value = {"driver_id": self._driver, "duration_s": duration_s}
        outcome = yield from self._command("reserve", ReserveNow(self._driver, duration_s), value)
        if outcome.kind == "ok":
            yield from self._read_reservation(outcome)
            value = {"reservation_id": outcome.body["id"], "driver_id": self._other_driver}
            yield from self._command("start", StartReservation(outcome.body["id"], self._other_driver), value)
            yield from self._cancel(outcome)

    def _reuse_key(self) -> _Process:
        """Reserve, then send another window under the same idempotency key. The second request must be refused."""
        key = self._next_key()
        outcome = yield from self._reserve(self._window(), key=key)
        if outcome.kind != "ok":
            return
        start_ms, end_ms = self._window()
        yield from self._reserve((start_ms + _MS, end_ms + _MS), key=key)
        yield from self._cancel(outcome)

    def _cancel_foreign_reservation(self) -> _Process:
        """Try to cancel another driver's reservation, which must remain in force."""
        outcome = yield from self._reserve(self._window())
        if outcome.kind != "ok":
            return
        identifier = outcome.body["id"]
        other_driver = self._other_driver
        value = {"id": identifier, "driver_id": other_driver}
        yield from self._command("cancel", Cancel(identifier, other_driver), value)
        yield from self._read_reservation(outcome)
        yield from self._cancel(outcome)

    def _reserve_if_match(self) -> _Process:
        """Reserve under the condition (``If-Match``) that the point has not changed, with a current or an outdated
        version.
        """
        outcome = yield from self._reserve(self._window())
        if outcome.kind != "ok":
            return
        canceled = yield from self._cancel(outcome)
        seen = self._rng.choice((outcome.witness, canceled.witness))
        if canceled.kind != "ok" or seen is None:
            return
        again = yield from self._reserve(self._window(), if_match=seen)
        if again.kind == "ok":
            yield from self._cancel(again)

    def _read_reservation(self, outcome: RequestOutcome) -> _Process:
        """Read the reservation, and the calendar in its window."""
        body = outcome.body
        reading = {"what": "reservation", "id": body["id"]}
        yield from self._send("read", Request(self._point_id, ReadReservation(body["id"], self._driver)), reading)
        span = {"from_ms": body["start_ms"], "until_ms": body["end_ms"], "limit": _WINDOWS_MAX}
        yield from self._send("read", Request(self._point_id, ReadCalendar(**span)), {"what": "calendar", **span})

    def _reserve(
        self, window: tuple[int, int], *, key: str | None = None, if_match: Witness | None = None
    ) -> _OutcomeProcess:
        value: dict[str, Any] = {"driver_id": self._driver, "start_ms": window[0], "end_ms": window[1]}
        value |= {} if if_match is None else {"if_match": list(if_match)}
        return (yield from self._command("reserve", Reserve(self._driver, *window), value, key, if_match))

    def _cancel(self, outcome: RequestOutcome) -> _OutcomeProcess:
        identifier = outcome.body["id"]
        return (yield from self._command("cancel", Cancel(identifier, self._driver), {"id": identifier}))

    def _command(
        self,
        f: str,
        action: Reserve | ReserveNow | Cancel | StartReservation,
        value: dict[str, Any],
        key: str | None = None,
        if_match: Witness | None = None,
    ) -> _OutcomeProcess:
        request = Request(self._point_id, action, key or self._next_key(), if_match)
        return (yield from self._send(f, request, value))

    def _send(self, f: str, request: Request, value: dict[str, Any]) -> _OutcomeProcess:
        """Send a request once, to any node, after a short pause."""
        client = self._client
        yield client.environment.timeout(self._rng.uniform(*_PAUSE_S))
        node_id = self._rng.choice(client.city.node_ids)
        outcome: RequestOutcome = yield client.send_as_event(self._identities.new(), f, node_id, request, value)
        return outcome

    def _window(self) -> tuple[int, int]:
        start_ms = self._client.civil_ms() + int(self._rng.uniform(*_AHEAD_S) * _MS)
        return start_ms, start_ms + self._length_s() * _MS

    def _length_s(self) -> int:
        terms = self._client.scenario.network.terms.terms()
        return min(terms.max_window_s, terms.min_window_s + self._rng.randint(0, _LONGER_S))

    @property
    def _driver(self) -> str:
        return f"nuisance-{self._visits}"

    @property
    def _other_driver(self) -> str:
        return f"{self._driver}-trespasser"

    def _next_key(self) -> str:
        self._keys += 1
        return f"{self._client.run_id}-{self._driver}-{self._keys}"
