"""A client that takes random steps, as a stateful property test does.

Besides ordinary requests, the client acts on others' bookings and on ended bookings, reuses idempotency keys, and sends
outdated ``If-Match`` versions. At the end of a visit it gives its bookings back, as far as the terms allow.
"""

from collections.abc import Generator
from contextlib import suppress
from itertools import count
from random import Random
from typing import Any, ClassVar

from simpy.events import Event

from nodes.domain.commands import Cancel, Reserve, Stop
from nodes.domain.ids import owner_of
from nodes.requests.request import Request, is_command
from nodes.responses.answer import Witness
from sim.background.background_client import BackgroundClient
from sim.background.random_steps import STEPS, Step, Visit
from sim.client.fleet_client import FleetClient
from sim.client.request_outcome import RequestOutcome

_STEPS_PER_VISIT = 14
_PAUSE_S = (0.0, 1.0)
_REUSE_SHARE = 0.15
_CONDITIONAL_SHARE = 0.4

_Process = Generator[Event, Any, None]


class MisbehavingClient(BackgroundClient):
    """Visits two popular points ``per_hour`` times on average, until ``until_s``, each time as three new drivers."""

    class_name: ClassVar = "nuisance"
    rate_key: ClassVar = "virtual.nuisance_per_hour"

    def __init__(self, client: FleetClient, rng: Random, *, per_hour: float, until_s: float) -> None:
        super().__init__(client, rng, per_hour=per_hour, until_s=until_s)
        self._names = (f"nuisance-{number}" for number in count(1))

    def _act(self) -> _Process:
        rng = self._rng
        visit = self._new_visit()
        granted: list[tuple[Step, str, Witness | None]] = []
        for _ in range(_STEPS_PER_VISIT):
            step = self._draw_step(visit)
            if granted and rng.random() < _REUSE_SHARE:
                earlier, key, _ = rng.choice(granted)
                yield from self._send(self._resembling(earlier, step), key)
                continue
            versions = [version for earlier, _, version in granted if earlier.point_id == step.point_id]
            is_conditional = versions and isinstance(step.action, Reserve) and rng.random() < _CONDITIONAL_SHARE
            key = self._new_key()
            outcome = yield from self._send(step, key, rng.choice(versions) if is_conditional else None)
            if outcome.kind == "ok":
                _remember(visit, step, outcome)
                if is_command(step.action):
                    granted.append((step, key, outcome.witness))
        for f, kind, bookings in (("stop", Stop, visit.sessions), ("cancel", Cancel, visit.reservations)):
            for booking in bookings:
                action = kind(booking["id"], driver_id=booking["driver_id"])
                yield from self._send(Step(f, booking["point_id"], action, {"id": booking["id"]}), self._new_key())

    def _new_visit(self) -> Visit:
        client = self._client
        length_ms = 1000 * client.scenario.network.terms.terms().min_window_s
        drivers = [next(self._names) for _ in range(3)]
        points = [client.city.favourite(self._rng).id for _ in range(2)]
        return Visit(self._rng, drivers, points, client.civil_ms() + self._rng.randrange(length_ms), length_ms)

    def _draw_step(self, visit: Visit) -> Step:
        while True:
            with suppress(IndexError):  # the step needs a booking that the visit hasn't made yet
                return self._rng.choice(list(STEPS.values()))(visit)

    def _resembling(self, earlier: Step, drawn: Step) -> Step:
        """Return a step for a used key: another command at the key's node, or the same command, perhaps at another point."""
        owner = owner_of(earlier.point_id)
        # Companies' nodes have keys, and so keep each driver's idempotency keys apart.
        shares_keys = self._client.city.companies is None or drawn.value.get("driver_id") == earlier.value["driver_id"]
        if shares_keys and is_command(drawn.action) and owner_of(drawn.point_id) == owner and self._rng.random() < 0.5:
            return drawn
        siblings = [point.id for point in self._client.city.points if owner_of(point.id) == owner]
        return earlier._replace(point_id=self._rng.choice(siblings)) if earlier.f == "reserve" else earlier

    def _send(self, step: Step, key: str, if_match: Witness | None = None) -> Generator[Event, Any, RequestOutcome]:
        """Send a request once, to any node, after a short pause."""
        client = self._client
        yield client.environment.timeout(self._rng.uniform(*_PAUSE_S))
        node_id = self._rng.choice(client.city.node_ids)
        request = Request(step.point_id, step.action, None if step.f == "read" else key, if_match)
        value = step.value | ({} if if_match is None else {"if_match": list(if_match)})
        outcome: RequestOutcome = yield client.send_as_event(self._identities.new(), step.f, node_id, request, value)
        return outcome

    def _new_key(self) -> str:
        return f"{self._client.run_id}-{next(self._names)}"


def _remember(visit: Visit, step: Step, outcome: RequestOutcome) -> None:
    """Add the bookings that a step has made to the visit."""
    made = {"reserve": visit.reservations, "start": visit.sessions, "trip": visit.trips}.get(step.f)
    if made is not None:
        made.append(outcome.body)
        visit.reservations += outcome.body.get("stops", ())
