"""A recount gives a number only if the server's responses prove that number."""

import pytest

from sim.studies.outside.recount import recount_stops
from tests.sim.studies.outside.records import bench_with, booking, exchange, point


async def recounted(*statuses, has_other_holders=False, chooses_points=False):
    """Return the taken places of a stop with two places, whose server answers bookings with the statuses."""
    remaining = list(statuses)

    async def reserve(_http, _point, _driver):
        bench.servers.history[-1].exchanges.append(exchange(remaining.pop(0)))
        return True

    bench, stop, other = await bench_with({"p1": 2, "p2": 1}, reserve=reserve)
    bench.servers.chooses_points = chooses_points
    if has_other_holders:
        booking(409, other)
    full = point("full")
    booking(200, full)
    (reading,) = await recount_stops([booking(0, stop, full)], bench)
    assert remaining == []
    return reading.shown and list(reading.shown)


@pytest.mark.parametrize(("statuses", "taken"), [((200, 200), [0]), ((200, 409), [1]), ((409,), [2])])
async def test_the_places_that_cannot_be_booked_are_taken(statuses, taken):
    assert await recounted(*statuses) == taken


@pytest.mark.parametrize("status", [401, 500])
async def test_an_expired_sign_in_or_an_error_does_not_mean_full(status):
    assert await recounted(200, status) is None


async def test_a_refusal_counts_nothing_where_others_hold_places():
    assert await recounted(200, 409, has_other_holders=True) is None


async def test_grants_count_nothing_where_the_server_chooses_the_point():
    assert await recounted(200, 200, chooses_points=True) is None
