"""The queue for occupied points: first come, first served."""

from collections.abc import Generator, Iterator
from typing import Any

import pytest
from simpy import Environment
from simpy.events import Event

from nodes.domain.commands import PlugIn
from nodes.responses.response import Response
from sim.city.point_queue import PointQueue, QueuePosition
from sim.fleet.client.target import PointSearch
from tests.sim.fleet.scripted_city import Reply, ScriptedCity, problem

A = "server1.p1"
B = "server1.p2"


@pytest.fixture
def queue() -> PointQueue:
    return PointQueue()


def join(queue: PointQueue, *wanted: str) -> QueuePosition:
    return queue.join(Environment(), wanted)


def test_drivers_are_called_in_order_of_arrival(queue: PointQueue) -> None:
    """Each vehicle that leaves a point calls one driver."""
    positions = [join(queue, A) for _ in range(3)]
    for number in range(3):
        queue.freed(A)
        assert [position.called_to for position in positions] == [A] * (number + 1) + [None] * (2 - number)


def test_drivers_are_called_to_acceptable_points_only(queue: PointQueue) -> None:
    """The point goes to the first driver who accepts it."""
    far = join(queue, B)
    near = join(queue, A, B)
    queue.freed(A)
    assert (far.called_to, near.called_to) == (None, A)


def test_a_driver_who_joins_after_a_point_was_left_is_called_to_it(queue: PointQueue) -> None:
    """The vehicle may leave between the driver's search and the joining."""
    queue.freed(A)
    assert join(queue, B).called_to is None
    assert join(queue, A).called_to == A
    assert join(queue, A).called_to is None, "it is another's now"


def test_nobody_is_called_to_a_point_that_was_taken_meanwhile(queue: PointQueue) -> None:
    """By a driver who did not queue."""
    queue.freed(A)
    queue.taken(A)
    assert join(queue, A).called_to is None


def test_an_unused_call_passes_to_the_next_driver(queue: PointQueue) -> None:
    """Otherwise that driver would wait for a free point."""
    first = join(queue, A)
    second = join(queue, A)
    queue.freed(A)
    queue.leave(first, None)
    assert second.called_to == A
    assert len(queue) == 1


def test_a_driver_keeps_the_position_if_the_point_cannot_be_used(queue: PointQueue) -> None:
    """For example because a reservation begins soon."""
    first = join(queue, A)
    second = join(queue, A)
    queue.freed(A)
    queue.keep_position(Environment(), first)
    assert (first.called_to, second.called_to) == (None, None)
    queue.freed(A)
    assert (first.called_to, second.called_to) == (A, None)


def test_a_free_point_is_claimed_by_the_first_driver_who_accepts_it(queue: PointQueue) -> None:
    first = join(queue, A)
    second = join(queue, A, B)
    assert queue.is_claimed_before(A)
    assert not queue.is_claimed_before(A, first)
    assert queue.is_claimed_before(A, second)
    assert not queue.is_claimed_before(B, second)
    queue.freed(A)
    assert queue.is_claimed_before(A, second)
    assert not queue.is_claimed_before("server1.p3")


def refusals(count: int) -> Iterator[Reply | None]:
    """Yield that many refusals, then None for success."""
    yield from (problem("point-occupied") for _ in range(count))
    while True:
        yield None


def queueing_city(refused: int = 0, free_from_s: float = float("inf")) -> ScriptedCity:
    """Return a city with a point that searches show as free from ``free_from_s`` on, and that refuses the first
    requests.
    """
    said = refusals(refused)
    city = ScriptedCity(lambda _, request: next(said) if isinstance(request.action, PlugIn) else None)
    shown = city.target.search_points

    async def search_points(node_id: str, search: PointSearch, timeout_ms: int) -> Response:
        is_seen = search.free_from_ms is None or city.environment.now >= free_from_s
        city.target.free = [A] if is_seen else []
        return await shown(node_id, search, timeout_ms)

    city.target.search_points = search_points  # type: ignore[method-assign] # in place of the scripted one
    return city


def leave_at(city: ScriptedCity, *times_s: float) -> None:
    """Have vehicles leave the point at these times."""

    def leave() -> Generator[Event, Any]:
        for time_s in times_s:
            yield city.environment.timeout(time_s - city.environment.now)
            city.client.queue.freed(A)

    city.environment.process(leave())


def started_s(city: ScriptedCity, lines: list[dict[str, Any]]) -> list[float]:
    """Return when the driver tried to plug in."""
    asked = (line["civil_ms"] for line in lines if line["f"] == "start" and line["type"] == "invoke")
    return [(civil_ms - city.client.start_ms) / 1000 for civil_ms in asked]


def test_a_queued_driver_plugs_in_when_a_vehicle_leaves() -> None:
    """At that very time. The history has the waiting time."""
    city = queueing_city()
    leave_at(city, 421.0)
    lines = city.drive(walks_up=True, queues=True)
    assert started_s(city, lines) == [421.0]
    (fate,) = (line["value"] for line in lines if line["f"] == "fate")
    assert (fate["fate"], fate["waited_s"]) == ("served", 421.0)
    assert len(city.client.queue) == 0


def test_patience_ends_the_waiting() -> None:
    city = queueing_city()
    leave_at(city, 1_801.0)
    city.drive(walks_up=True, queues=True, patience_s=1_800.0)
    assert city.fate == "gave_up"
    assert city.asked(PlugIn) == []
    assert len(city.client.queue) == 0


def test_a_refused_driver_stays_in_the_queue_until_all_attempts_are_used() -> None:
    city = queueing_city(refused=1)
    leave_at(city, 10.0, 20.0)
    assert started_s(city, city.drive(walks_up=True, queues=True)) == [10.0, 20.0]
    assert city.fate == "served"
    hopeless = queueing_city(refused=99)
    leave_at(hopeless, *range(10, 1_000, 10))
    hopeless.drive(walks_up=True, queues=True, attempts_max=3)
    assert (hopeless.fate, len(hopeless.asked(PlugIn))) == ("gave_up", 3)


def test_without_queueing_a_driver_gives_up_at_once() -> None:
    """The default."""
    city = queueing_city()
    city.drive(walks_up=True)
    assert city.fate == "gave_up"
    assert city.environment.now == 0.0


def test_queued_drivers_leave_when_the_run_closes() -> None:
    city = queueing_city()

    def close() -> Generator[Event, Any]:
        yield city.environment.timeout(100)
        city.client.closing.succeed()

    city.environment.process(close())
    city.drive(walks_up=True, queues=True)
    assert city.fate == "left"


def test_a_queued_driver_also_finds_free_points_by_searching() -> None:
    """A no-show frees a point, and no vehicle leaves it."""
    city = queueing_city(free_from_s=700)
    lines = city.drive(walks_up=True, queues=True)
    assert started_s(city, lines) == [900.0], "every 300 s"


def test_a_higher_priority_is_served_first() -> None:
    """Drivers of the same priority keep their order."""
    environment = Environment()
    queue = PointQueue()
    first, second, urgent = (queue.join(environment, {"a"}, priority) for priority in (0, 0, 1))
    assert queue.is_claimed_before("a", first)
    for position in (urgent, first, second):
        assert position.called_to is None
        queue.freed("a")
        assert position.called_to == "a"
        queue.leave(position, "a")


def test_drivers_who_accept_different_points_are_called_in_order_of_arrival(queue: PointQueue) -> None:
    positions = [join(queue, A, B), join(queue, A), join(queue, A, B), join(queue, A)]
    for number in range(4):
        queue.freed(A)
        assert [position.called_to for position in positions] == [A] * (number + 1) + [None] * (3 - number)


@pytest.mark.parametrize("is_called", [False, True])
def test_a_driver_searches_only_at_the_front_of_the_queue(is_called: bool) -> None:
    """Otherwise a run's time would grow with the square of the queue's length."""
    city = queueing_city(free_from_s=10_000)
    queue = city.client.queue
    ahead = queue.join(city.environment, {A})

    def move_on() -> Generator[Event, Any]:
        yield city.environment.timeout(10_000)
        if is_called:
            queue.freed(A)
        queue.leave(ahead, ahead.called_to)

    city.environment.process(move_on())
    lines = city.drive(walks_up=True, queues=True, patience_s=20_000.0)
    assert started_s(city, lines) == [10_200.0]
    assert sum(line["f"] == "read" and line["type"] == "invoke" for line in lines) == 3


def test_patience_also_ends_the_waiting_behind_others() -> None:
    city = queueing_city()
    city.client.queue.join(city.environment, {A})
    city.drive(walks_up=True, queues=True, patience_s=1_000.0)
    assert (city.fate, city.environment.now) == ("gave_up", 1_000.0)
