"""Which points a race may use, and which results of an adapter are refused."""

from math import inf

import pytest

from sim.errors import TargetError
from tests.sim.studies.outside.records import (
    OWNER,
    bench_of,
    bench_with,
    booking,
    call,
    point,
    reserve_window,
    returning,
)


@pytest.mark.parametrize("function", ["create", "cancel"])
async def test_points_run_out_unless_they_can_be_created_or_cancelled(function):
    scarce, _ = await bench_with(["p1"])
    ample, _ = await bench_with(["p1"], **{function: returning()})
    assert (scarce.supply.is_scarce, scarce.supply.free_count(OWNER)) == (True, 1)
    assert (ample.supply.is_scarce, ample.supply.free_count(OWNER)) == (False, inf)


async def test_only_existing_points_with_windows_are_offered_on_further_days():
    (windows,) = await bench_with(["p1"], reserve=reserve_window)
    (created,) = await bench_with(["p1"], reserve=reserve_window, create=returning())
    plain, _ = await bench_with(["p1"])
    assert not windows.supply.is_scarce
    assert [bench.supply.add_day([OWNER]) for bench in (windows, created, plain)] == [True, False, False]


@pytest.mark.parametrize("result", [["p1", 2], ("p1", 0), ("p1", 101), ("p1", ["a"])])
async def test_a_created_point_needs_a_usable_id_and_number_of_places(result):
    with pytest.raises(TargetError, match=r"expected a (point's id|number of places)"):
        await bench_of(create=returning(result)).supply.create(OWNER)


async def test_an_id_may_be_created_only_once():
    with pytest.raises(TargetError, match="twice"):
        await bench_of(create=returning("p1", "p1")).supply.take(OWNER, 2)


@pytest.mark.parametrize(
    ("result", "expected"),
    [(("p1", 2), ("p1", 2)), (7, (7, 1)), (("p1", 2, 3), (("p1", 2, 3), 1)), (("p1", "a"), (("p1", "a"), 1))],
)
async def test_only_a_pair_that_ends_with_a_number_gives_places(result, expected):
    created = await bench_of(create=returning(result)).supply.create(OWNER)
    assert (created.id, created.places) == expected


@pytest.mark.parametrize("method", ["take", "offer"])
async def test_points_are_created_until_a_creation_fails(method):
    supply = bench_of(create=returning("p1", ConnectionResetError(), "p3")).supply
    assert [created.id for created in await getattr(supply, method)(OWNER, 3)] == ["p1"]


@pytest.mark.parametrize(("result", "words"), [("p1", "a list of ids"), ({"p1": 1.5}, "a number of places")])
async def test_existing_points_need_ids_and_whole_numbers_of_places(result, words):
    with pytest.raises(TargetError, match=words):
        await bench_with(result)


async def test_existing_points_that_cannot_be_filled_or_read_are_left_out():
    _, usable = await bench_with({"closed": 0, "huge": 101, "p1": 100})
    assert usable.id == "p1"
    (unread,) = await bench_with(ConnectionResetError())
    assert unread.supply.existing == {}


async def test_a_failed_list_offers_nothing_and_drops_no_point():
    bench, bay = await bench_with(["p1"], taken=returning(ConnectionResetError(), {"p1": False}))
    assert await bench.supply.offer(OWNER, 1) == []
    assert await bench.supply.offer(OWNER, 1) == [bay]


async def test_points_that_a_list_lacks_or_shows_as_full_are_dropped():
    bench, _, _, free = await bench_with(["missing", "full", "free"], taken=returning({"full": True, "free": False}))
    assert await bench.supply.take(OWNER, 3) == [free]
    assert bench.supply.existing[OWNER] == [free]


@pytest.mark.parametrize(("is_doubtful", "is_held"), [(False, False), (True, True)])
async def test_a_booking_that_may_hold_the_last_place_explains_a_refusal(is_doubtful, is_held):
    bench, bay = await bench_with({"p1": 2})
    bay.is_doubtful = is_doubtful
    for status in (200, 0, 409):
        booking(status, bay)
    assert bool(bench.supply.held_by_others()) is is_held


async def test_after_an_unexplained_refusal_only_created_or_filled_points_were_certainly_free():
    bench, filled, unused, refusing = await bench_with(["p1", "p2", "p3"])
    booking(200, filled)
    assert bench.supply.was_free(unused)
    booking(409, refusing)
    created = point(creation=call("create", 200))
    assert [bench.supply.was_free(bay) for bay in (created, filled, unused)] == [True, True, False]
