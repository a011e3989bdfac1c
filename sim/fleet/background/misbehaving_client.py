"""A client that takes random steps, as a stateful property test does.

Besides ordinary requests, the client acts on others' bookings and on ended bookings, reuses idempotency keys, and sends
outdated ``If-Match`` versions. The client reads lists page by page. At the end of a visit it gives its bookings back, as
far as the terms allow.
"""

from collections.abc import Generator
from contextlib import suppress
from dataclasses import replace
from itertools import count
from random import Random
from typing import Any, ClassVar

from simpy.events import Event

from nodes.domain.commands import Cancel, Reserve, Stop
from nodes.domain.ids import owner_of
from nodes.requests.actions import is_command
from nodes.requests.request import Request
from nodes.responses.response import PointVersion
from sim.fleet.background.background_client import BackgroundClient
from sim.fleet.background.random_steps import STEPS, Step, Visit, next_page, variations
from sim.fleet.client.fleet_client import FleetClient
from sim.fleet.client.request_outcome import RequestOutcome

_STEPS_PER_VISIT = 14
_PAUSE_S = (0.0, 1.0)
_REUSE_SHARE = 0.15
_VARIED_SHARE = 0.6
"""Share of the requests under a used key that differ from the key's first request in one field."""
_CONDITIONAL_SHARE = 0.4
_PAGES_MAX = 5
"""Maximum number of pages read of one list, so that a cursor that doesn't advance can't prolong a visit."""

_Process = Generator[Event, Any]


class MisbehavingClient(BackgroundClient):
    """Visits two popular points ``per_hour`` times on average, until ``until_s``, each time as three new drivers."""

    class_name: ClassVar = "nuisance"
    rate_key: ClassVar = "virtual.nuisance_per_hour"

    def __init__(self, client: FleetClient, rng: Random, *, per_hour: float, until_s: float) -> None:
        super().__init__(client, rng, per_hour=per_hour, until_s=until_s)
        self._names = (f"nuisance-{number}" for number in count(1))

    def _act(self) -> _Process:
        """Play one visit of random requests, some with a used idempotency key or an old version in ``If-Match``.

        In the end, the visit's sessions are stopped, and its reservations cancelled.
        """
        rng = self._rng
        visit = self._new_visit()
        # The commands that have succeeded, each with its idempotency key and the point's version after it.
        granted: list[tuple[Step, str, PointVersion | None]] = []
        for _ in range(_STEPS_PER_VISIT):
            step = self._draw_step(visit)
            if granted and rng.random() < _REUSE_SHARE:
                earlier, key, _ = rng.choice(granted)
                yield from self._send(self._resembling(visit, earlier, step), key)
                continue
            versions = [version for earlier, _, version in granted if earlier.point_id == step.point_id]
            if versions and isinstance(step.action, Reserve) and rng.random() < _CONDITIONAL_SHARE:
                step = step._replace(if_match=rng.choice(versions))
            key = self._new_key()
            outcome = yield from self._send(step, key)
            if outcome.kind == "ok":
                _remember(visit, step, outcome)
                if is_command(step.action):
                    granted.append((step, key, outcome.version))
        for f, kind, bookings in (("stop", Stop, visit.sessions), ("cancel", Cancel, visit.reservations)):
            for booking in bookings:
                action = kind(booking["id"], driver_id=booking["driver_id"])
                yield from self._send(Step(f, booking["point_id"], action, {"id": booking["id"]}), self._new_key())

    def _new_visit(self) -> Visit:
        """Draw the scene of a visit: three new drivers, two popular points, and windows of the shortest allowed length."""
        client = self._client
        length_ms = 1000 * client.scenario.network.terms.terms().min_window_s
        drivers = [next(self._names) for _ in range(3)]
        points = [client.city.favourite(self._rng).id for _ in range(2)]
        return Visit(self._rng, drivers, points, client.civil_ms() + self._rng.randrange(length_ms), length_ms)

    def _draw_step(self, visit: Visit) -> Step:
        """Draw a kind of step, and draw again until the visit has the bookings that the step needs."""
        while True:
            with suppress(IndexError):  # the step needs a booking that the visit hasn't made yet
                return self._rng.choice(list(STEPS.values()))(visit)

    def _resembling(self, visit: Visit, earlier: Step, drawn: Step) -> Step:
        """Return a step for a used key: the earlier step with one field changed, another command, or the same step."""
        if self._rng.random() < _VARIED_SHARE:
            siblings = [
                point.id for point in self._client.city.points if owner_of(point.id) == owner_of(earlier.point_id)
            ]
            same_kind = STEPS[type(earlier.action)](replace(visit, points=siblings))
            steps = list(variations(earlier, same_kind))
        else:
            steps = [drawn, earlier]
        return self._rng.choice([step for step in steps if self._shares_keys(earlier, step)] or [earlier])

    def _shares_keys(self, earlier: Step, step: Step) -> bool:
        """Whether a step is a command whose key is looked up among the same keys as the earlier step's key."""
        if not is_command(step.action) or owner_of(step.point_id) != owner_of(earlier.point_id):
            return False
        # Companies' nodes have keys, and so keep each driver's idempotency keys apart.
        return self._client.city.companies is None or step.value["driver_id"] == earlier.value["driver_id"]

    def _send(self, step: Step, key: str) -> Generator[Event, Any, RequestOutcome]:
        """Send a request once, to any node, after a short pause. Read a list's further pages from the same node."""
        client = self._client
        node_id = self._rng.choice(client.city.node_ids)
        pages = 1
        while True:
            yield client.environment.timeout(self._rng.uniform(*_PAUSE_S))
            request = Request(step.point_id, step.action, None if step.f == "read" else key, step.if_match)
            value = step.value | ({} if step.if_match is None else {"if_match": list(step.if_match)})
            identity = self._identities.new()
            outcome: RequestOutcome = yield client.send_as_event(identity, step.f, node_id, request, value)
            following = next_page(step, outcome.body) if outcome.kind == "ok" else None
            if following is None or pages == _PAGES_MAX:
                return outcome
            step = following
            pages += 1

    def _new_key(self) -> str:
        return f"{self._client.run_id}-{next(self._names)}"


def _remember(visit: Visit, step: Step, outcome: RequestOutcome) -> None:
    """Add the bookings that a step has made to the visit."""
    made = {"reserve": visit.reservations, "start": visit.sessions, "trip": visit.trips}.get(step.f)
    if made is not None:
        made.append(outcome.body)
        visit.reservations += outcome.body.get("stops", ())
