"""Crowds: many drivers who want the same point at the same moment, at listed or at random times."""

from collections import Counter
from collections.abc import Generator, Sequence
from dataclasses import dataclass
from functools import partial
from itertools import batched, count
from random import Random
from typing import Any, ClassVar

from simpy.events import Event

from nodes.domain.commands import Cancel, Reserve
from nodes.requests.request import Request
from sim.city.city import CityPoint
from sim.city.free_time import FreeTime, window_ms
from sim.fleet.client.request_client import RequestClient, SingleUseIdentities
from sim.fleet.client.request_outcome import RequestOutcome
from sim.fleet.client.volley import Call, Volleys
from sim.scenario.crowds import Crowd, Windows

_WITHIN_S = (0.0, 0.002, 0.05)
"""Times within which all drivers of a random crowd send their requests."""
_WINDOWS: tuple[Windows, ...] = ("same", "same", "overlapping", "overlapping", "separate")
"""Most random crowds race. The others fill mailboxes and commits."""
_AHEAD_S = (60.0, 900.0)
_HOLD_S = (0.0, 3.0)
"""How long the winner of a random crowd keeps the reservation."""
_CANCELS_AT_ONCE = 32
"""Number of a crowd's winners who cancel together. Thousands at once would be a second crowd, which nobody wrote."""
_MS = 1000

_Process = Generator[Event, Any]


@dataclass(frozen=True, slots=True)
class _Arrival:
    """One coming of a crowd."""

    crowd: Crowd
    entry: int | None
    """The crowd's place in ``fleet.crowds``, or None for a random crowd."""
    due_s: float
    point: CityPoint
    start_ms: int
    """Start of the first driver's window."""
    length_ms: int

    def window_of(self, driver: int) -> tuple[int, int]:
        """Return the start and the end of a driver's window."""
        steps_ms = {"same": 0, "overlapping": self.length_ms // self.crowd.drivers, "separate": self.length_ms}
        start_ms = self.start_ms + driver * steps_ms[self.crowd.windows]
        return start_ms, start_ms + self.length_ms


class Crowds:
    """Plays the ``listed`` crowds, and random crowds of ``size`` drivers ``per_hour`` times on average.

    Every crowd is a SimPy process of its own, so crowds come on time whatever the nodes answer.

    A listed crowd asks for free time, and its winners cancel when the whole crowd has finished. A random crowd asks
    for the next minutes, and its winners cancel early, so that reservations also race with vehicles and cancellations.

    ``entry`` is a listed crowd's index in ``fleet.crowds``.
    """

    class_name: ClassVar = "crowd"

    def __init__(
        self,
        client: RequestClient,
        rng: Random,
        *,
        per_hour: float,
        size: int,
        until_s: float,
        listed: Sequence[Crowd] = (),
        volleys: Volleys | None = None,
    ) -> None:
        self._client = client
        self._environment = client.environment
        self._rng = rng
        self._per_hour = per_hour
        self._size = size
        self._until_s = until_s
        self._listed = listed
        self._volleys = volleys or Volleys(client)
        self._identities = SingleUseIdentities(self.class_name)
        self._numbers = count(1)
        self._drivers: Counter[int | None] = Counter()
        """Number of drivers so far, by entry. The drivers of each entry ask the nodes in turn."""
        self._free_time = FreeTime()
        self._unfinished: dict[Event, None] = {}
        self.latest: Event | None = None
        """Triggers when all drivers of the latest crowd have finished; None: there was none yet."""

    @classmethod
    def of_scenario(cls, client: RequestClient, volleys: Volleys | None = None) -> Crowds:
        """Return the crowds that the client's scenario asks for."""
        scenario = client.scenario
        return cls(
            client,
            client.randomness.stream("crowds"),
            per_hour=scenario.crowds_per_hour,
            size=scenario.crowd_size,
            until_s=scenario.time.duration_s,
            listed=scenario.fleet.crowds,
            volleys=volleys,
        )

    def run(self) -> _Process:
        """The SimPy process. It ends when no further crowd will come, and all crowds have finished."""
        environment = self._environment
        schedules = [self._schedule_listed(entry, crowd) for entry, crowd in enumerate(self._listed)]
        schedules.append(self._schedule_random())
        yield environment.all_of(map(environment.process, schedules)) | self._client.closing
        yield environment.all_of(self._unfinished)

    def _schedule_listed(self, entry: int, crowd: Crowd) -> _Process:
        """Start a listed crowd for each of its times, early enough to prepare the requests."""
        city = self._client.city
        rng = self._client.randomness.stream(f"crowds.{entry}")
        named = None if crowd.point is None else city.point_named(crowd.point)
        for due_s in crowd.times_s(self._until_s):
            yield self._volleys.time_to_prepare(due_s, crowd.drivers)
            if self._client.closing.triggered:
                return
            point = named or city.favourite(rng)
            self._start(self._play_listed(entry, crowd, due_s, point))

    def _schedule_random(self) -> _Process:
        """Start crowds at the times of a Poisson process, each with a drawn point, window and spread."""
        rng = self._rng
        due_s = max(0.0, self._environment.now)
        while self._per_hour and (due_s := due_s + rng.expovariate(self._per_hour / 3600)) < self._until_s:
            yield self._volleys.time_to_prepare(due_s, self._size)
            if self._client.closing.triggered:
                return
            crowd = Crowd(drivers=self._size, within_s=rng.choice(_WITHIN_S), windows=rng.choice(_WINDOWS))
            point = self._client.city.favourite(rng)
            start_ms = self._client.start_ms + int((due_s + rng.uniform(*_AHEAD_S)) * _MS)
            arrival = _Arrival(crowd, None, due_s, point, start_ms, window_ms(point, rng.randint(60, 600) * _MS))
            holds_s = [rng.uniform(*_HOLD_S) for _ in range(crowd.drivers)]
            self._start(self._play_random(arrival, holds_s))

    def _start(self, playing: _Process) -> None:
        """Run a crowd as a process of its own, and keep the process in ``_unfinished`` until it ends."""
        self.latest = self._environment.process(playing)
        self._unfinished[self.latest] = None
        self.latest.callbacks.append(self._unfinished.pop)

    def _play_listed(self, entry: int, crowd: Crowd, due_s: float, point: CityPoint) -> _Process:
        """Let a listed crowd race for free time at a point, and then cancel the winners' reservations.

        Later crowds may use the time again only if it is certainly free: no outcome is unknown, and all winners have
        cancelled.
        """
        environment = self._environment
        slots = self._free_time.take(point, crowd, due_s)
        if slots is None:  # the report finds the crowd missing, and calls the run invalid
            return
        start_ms = self._client.start_ms + slots.start * window_ms(point)
        asked = yield from self._ask(_Arrival(crowd, entry, due_s, point, start_ms, window_ms(point)))
        yield environment.all_of(response for _, response in asked)
        are_free = all(response.value.kind != "info" for _, response in asked)
        winners = [(call, response) for call, response in asked if response.value.kind == "ok"]
        for batch in batched(winners, _CANCELS_AT_ONCE):
            cancels = [environment.process(self._cancel(*won)) for won in batch]
            yield environment.all_of(cancels)
            are_free = are_free and all(cancel.value for cancel in cancels)
        self._free_time.give_back(point, slots, are_free=are_free)

    def _play_random(self, arrival: _Arrival, holds_s: list[float]) -> _Process:
        """Let a random crowd race. A driver who wins cancels after that driver's time in ``holds_s``."""

        def cancel_soon(call: Call, response: Event, hold_s: float) -> _Process:
            """Wait for a driver's outcome, and cancel a won reservation after ``hold_s``."""
            outcome: RequestOutcome = yield response
            if outcome.kind == "ok":
                yield self._environment.timeout(hold_s)
                yield from self._cancel(call, response)

        asked = yield from self._ask(arrival)
        drivers = (
            cancel_soon(call, response, hold_s) for (call, response), hold_s in zip(asked, holds_s, strict=False)
        )
        yield self._environment.all_of(map(self._environment.process, drivers))

    def _ask(self, arrival: _Arrival) -> Generator[Event, Any, list[tuple[Call, Any]]]:
        """Send every driver's request when it is due. Return the calls, each with the event of its outcome."""
        crowd = arrival.crowd
        first_turn = self._drivers[arrival.entry]
        self._drivers[arrival.entry] += crowd.drivers
        calls = map(partial(self._call_of, arrival, next(self._numbers), first_turn), range(crowd.drivers))
        return self._volleys.send(calls, crowd.drivers, arrival.due_s, crowd.within_s)

    def _call_of(self, arrival: _Arrival, number: int, first_turn: int, driver: int) -> Call:
        """Return the request of one driver of the crowd ``number``. The nodes take turns, from ``first_turn`` on."""
        client = self._client
        driver_id = f"crowd-{number}-{driver}{client.driver_suffix}"
        start_ms, end_ms = arrival.window_of(driver)
        key = f"{client.run_id}-{driver_id}-reserve"
        request = Request(arrival.point.id, Reserve(driver_id, start_ms, end_ms), key)
        value = {"driver_id": driver_id, "start_ms": start_ms, "end_ms": end_ms, "crowd": [arrival.entry, number]}
        node_ids = client.city.node_ids
        return Call(self._identities.new(), "reserve", node_ids[(first_turn + driver) % len(node_ids)], request, value)

    def _cancel(self, call: Call, response: Any) -> Generator[Event, Any, bool]:
        """Cancel a winner's reservation, with the vehicles' retries. Return whether the time is free again."""
        client = self._client
        driver_id = call.value["driver_id"]
        identifier = response.value.body["id"]
        request = Request(call.request.point_id, Cancel(identifier, driver_id), f"{client.run_id}-{driver_id}-cancel")
        for _ in range(1 + client.scenario.client.retries_max):
            outcome: RequestOutcome = yield client.send_as_event(
                self._identities.new(), "cancel", call.node_id, request, {"id": identifier}
            )
            if not outcome.may_be_retried:
                return outcome.kind == "ok"
            yield self._environment.timeout(outcome.retry_after_s * client.scale)
        return False
