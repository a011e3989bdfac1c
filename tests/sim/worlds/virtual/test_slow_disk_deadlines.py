"""Requests that wait for a slow disk outside a mailbox are answered at their deadline. ``CheckingAdapter`` raises otherwise."""

import asyncio

import pytest

from nodes.domain.commands import PlugIn, Reserve, ReserveAny
from nodes.requests.actions import FollowPower, LeaveLine
from nodes.requests.request import Request
from sim.scenario.faults import DiskSlow
from tests.sim.worlds.virtual.forwarding import HOUR_MS
from tests.sim.worlds.virtual.small_world import SmallWorld

SITE = "network.sites=[{name: Yard, chargers: {count: 1, max_power_w: 11000}, power: {limit_w: 8000}, vehicles_per_day: 1}]"
POINT = "server1.yard-1"
TIMEOUT_MS = 1_000


async def ask(small, action, key=None, subject=POINT):
    return await small.world.target.ask("server1", Request(subject, action, key=key), TIMEOUT_MS)


def slow_down(small):
    small.world.fault_injector.begin(small.fault(DiskSlow, kind="disk_slow", node="server1", factor=500))


async def full_point(small):
    """Reserve the point, and return the wish to wait for the same time."""
    start_ms = (small.world.hosts["server1"].clock.now_ms() // HOUR_MS + 2) * HOUR_MS
    assert (await ask(small, Reserve("ana", start_ms, start_ms + HOUR_MS), "taken")).status == 201
    return ReserveAny("bia", None, POINT, start_ms, start_ms + HOUR_MS, wait=True)


async def join_the_line(small):
    wish = await full_point(small)
    slow_down(small)
    return wish, "join", POINT


async def leave_the_line(small):
    entry_id = (await ask(small, await full_point(small), "join")).json()["id"]
    slow_down(small)
    return LeaveLine(entry_id), None, entry_id


async def follow_the_power(small):
    session_id = (await ask(small, PlugIn("ana"), "plug")).json()["id"]
    slow_down(small)
    return FollowPower(session_id), None, POINT


@pytest.mark.parametrize("prepare", [join_the_line, leave_the_line, follow_the_power])
def test_the_outcome_is_unknown_at_the_deadline_and_a_retry_gets_it(tmp_path, prepare):
    async def body(small):
        request = await prepare(small)
        assert (await ask(small, *request)).status == 504
        await asyncio.sleep(30)
        assert (await ask(small, *request)).status < 300

    SmallWorld(tmp_path, SITE, "virtual.fsync_ms=10").play(body)
