"""A late response and a changed repetition are findings, with the listed exceptions."""

import asyncio
from types import SimpleNamespace

import pytest

from nodes.domain.commands import Cancel
from nodes.requests.actions import PlanTrip, ReadTrip, StopWish
from nodes.requests.principal import Caller, Principal, Role
from nodes.requests.request import Request
from nodes.responses.response import Response, Timing
from sim.worlds.virtual.checks.response_check import CheckingAdapter, WrongResponse

CANCEL = Request("server1.p1", Cancel("server1.p1.r1-1"), "key")
FIRST = Response(201, b"{}", (1, 5), "/v1/reservations/a")
PAST_MS = -600
"""A timeout whose deadline has passed at once, by more than the allowed time."""


def checking(*responses, pauses=lambda: 0):
    left = iter(responses)
    return CheckingAdapter(
        SimpleNamespace(ask=lambda *_: asyncio.sleep(0, next(left))), "server1", {"rival"}, pauses, {}
    )


@pytest.mark.parametrize("request_", [CANCEL, Request("server2.t1", ReadTrip("server2.t1"))])
async def test_a_late_response_is_found(request_):
    with pytest.raises(WrongResponse, match="after the deadline"):
        await checking(FIRST).ask(request_, PAST_MS, None)


async def test_a_suspended_process_a_trips_coordinator_and_a_home_may_be_late():
    assert await checking(FIRST, pauses=iter((0, 1)).__next__).ask(CANCEL, PAST_MS, None) == FIRST
    assert await checking(FIRST).ask(Request("server1.t1", ReadTrip("server1.t1")), PAST_MS, None) == FIRST
    assert await checking(FIRST).ask(Request("rival.p1", CANCEL.action), PAST_MS, None) == FIRST


async def test_only_a_companys_first_node_coordinates_trips_that_name_another_node():
    def trip(*company, point_id="rival.p1"):
        caller = Caller(Principal(Role.DRIVER, "ana", nodes=frozenset(company)), "token")
        return Request("server2", PlanTrip("ana", (StopWish(0, 1, (point_id,)),)), caller=caller)

    assert await checking(FIRST).ask(trip("server1", "server2"), PAST_MS, None) == FIRST
    with pytest.raises(WrongResponse, match="after the deadline"):
        await checking(FIRST).ask(trip("server0", "server1", "server2"), PAST_MS, None)
    with pytest.raises(WrongResponse, match="after the deadline"):
        await checking(FIRST).ask(trip("server1", "server2", point_id="server2.p1"), PAST_MS, None)


@pytest.mark.parametrize(
    "changed",
    [Response(201, b"{}", (1, 5)), Response(201, b"{}", (1, 5), "/elsewhere")],
)
async def test_a_repetition_may_differ_only_in_its_timing(changed):
    adapter = checking(FIRST, Response(201, b"{}", (1, 5), FIRST.location, timing=Timing(1, 1, 1), epoch=2), changed)
    for _ in range(2):
        await adapter.ask(CANCEL, 60_000, None)
    with pytest.raises(WrongResponse, match="the key key"):
        await adapter.ask(CANCEL, 60_000, None)


async def test_a_start_whose_key_has_expired_may_find_its_session_running():
    """The audit, which knows when keys expire, judges the status."""
    running = Response(200, FIRST.body, FIRST.version)
    adapter = checking(FIRST, running)
    assert [await adapter.ask(CANCEL, 60_000, None) for _ in range(2)] == [FIRST, running]
