"""The power of a vehicle whose node shares a site: the vehicle reads its session's limit, follows it and acknowledges it."""

from collections.abc import Generator
from functools import partial
from math import inf
from typing import Any

from simpy.events import Event

from nodes.domain.ids import owner_of
from nodes.requests.request import FollowPower, Request
from sim.fleet.driver import Driver
from sim.fleet.intake import Intake
from sim.fleet.request_outcome import read_answer
from sim.fleet.target import NoAnswerError, NotSentError
from sim.history import Json

_ASK_S = 20.0
_STARTING_ASK_S = 10.0
"""While the node waits for others to lower their power."""
_FULL_ASK_S = 60.0
"""A vehicle that has its energy still has to acknowledge lower limits."""


class LimitFollower:
    """The part of a charging point without a station that obeys its node. Its requests are not in the history."""

    def __init__(self, driver: Driver, session: Json, intake: Intake, reserved_w: float, full: Event) -> None:
        self._driver = driver
        self._environment = driver.client.environment
        self._session = session
        self._intake = intake
        self._full = full
        self._applied: int | None = None
        """Version of the limit in force."""
        self._is_plugged = True
        self._offer(reserved_w)
        self._environment.process(self._follow())

    def stop(self) -> None:
        """End, because the vehicle is unplugged."""
        self._is_plugged = False

    def _follow(self) -> Generator[Event, Any, None]:
        client = self._driver.client
        while self._is_plugged:
            power = yield client.bridge.event_of(self._ask())
            if power is not None and power["version"] != self._applied:
                self._apply(power)
            elif self._full.triggered:
                yield self._environment.timeout(_FULL_ASK_S)
            else:
                yield self._environment.timeout(_STARTING_ASK_S if power and power["reason"] == "starting" else _ASK_S)

    async def _ask(self) -> Json | None:
        """Acknowledge the limit in force, and return the node's newest; None: there is no answer."""
        client, point_id = self._driver.client, self._session["point_id"]
        request = Request(point_id, FollowPower(self._session["id"], self._applied, self._driver.id))
        try:
            outcome = read_answer(
                await client.target.ask(owner_of(point_id), request, client.scenario.client.timeout_ms)
            )
        except (NotSentError, NoAnswerError):
            return None
        power: Json | None = outcome.body["power"] if outcome.kind == "ok" else None
        return power

    def _apply(self, power: Json) -> None:
        self._applied = power["version"]
        left_s = inf if power["until_ms"] is None else self._driver.simulated_s(power["until_ms"]) - self._driver.now_s
        self._offer(power["limit_w"] if left_s > 0 else power["then_w"])
        if 0 < left_s < inf:
            self._environment.timeout(left_s).callbacks.append(partial(self._fall, power))

    def _fall(self, power: Json, _: Event) -> None:
        if power["version"] == self._applied:
            self._offer(power["then_w"])

    def _offer(self, watts: float) -> None:
        if not self._is_plugged:
            return
        intake, now_s, before_s = self._intake, self._driver.now_s, self._intake.full_s
        intake.offer(now_s, watts)
        if now_s < intake.full_s < inf and intake.full_s != before_s:
            self._environment.timeout(intake.full_s - now_s).callbacks.append(partial(self._is_full, intake.full_s))

    def _is_full(self, full_s: float, _: Event) -> None:
        if self._is_plugged and self._intake.full_s == full_s and not self._full.triggered:
            self._intake.full_s = self._driver.now_s  # they may differ by rounding
            self._full.succeed()
