"""Who ends the doubt about a clock: operators and peers, with their tokens, on running nodes."""

import asyncio
import os
import subprocess
import sys
from collections import defaultdict
from dataclasses import replace

import pytest
from sqlalchemy import make_url

from nodes.auth.key_file import signing_key
from nodes.auth.tokens import Grant, sign
from nodes.requests.principal import Role
from nodes.runtime import assembly
from nodes.util.clocks import LiveClock, MachineTime
from tests.nodes.features.drivers.companies import companies
from tests.nodes.running import running_node
from tests.support.waiting import until

pytestmark = pytest.mark.slow

DAY_MS = 86_400_000
ANA = Grant("recarga", Role.DRIVER, "ana")


class _WrongTime(MachineTime):
    ahead_ms = 0

    def now_ms(self):
        return super().now_ms() + self.ahead_ms


@pytest.fixture
def machines(monkeypatch):
    """The time of each node's machine, by node id."""
    times = defaultdict(_WrongTime)
    monkeypatch.setattr(assembly, "clock_of", lambda settings: LiveClock(times[settings.config.node_id]))
    return times


async def use_long_ago(folder, machines):
    machines["server1"].ahead_ms = -7 * DAY_MS
    async with running_node(folder) as client:
        await client.create()
        assert (await client.reserve()).status == 201
    machines["server1"].ahead_ms = 0


@pytest.mark.system
async def test_an_old_database_names_the_step_that_ends_the_doubt(tmp_path, machines):
    await use_long_ago(tmp_path, machines)
    async with running_node(tmp_path) as client:
        english = os.environ | {"RECARGA_LANGUAGE": "en", "COLUMNS": "400"}
        listing = [sys.executable, "-m", "sim", "alerts", "list", "--node", client.url]
        listed = await asyncio.to_thread(subprocess.run, listing, capture_output=True, text=True, env=english)
        assert "recarga alerts confirm-clock" in listed.stdout, listed.stderr
        confirming = [sys.executable, "-m", "sim", "alerts", "confirm-clock", "--node", client.url]
        said = await asyncio.to_thread(subprocess.run, confirming, capture_output=True, text=True, env=english)
        assert (said.returncode, said.stdout) == (0, "server1: the clock is confirmed\n"), said.stderr
        assert (await client.reserve(minute=120)).status == 201


async def test_an_old_database_is_usable_at_once_with_the_option(tmp_path, machines, caplog):
    await use_long_ago(tmp_path, machines)
    async with running_node(tmp_path, trusts_clock=True) as client:
        assert (await client.reserve()).status == 201
    assert [record.levelname for record in caplog.records if "--trust-clock" in record.message] == ["WARNING"]


async def test_an_operator_whose_own_clock_differs_confirms_nothing(tmp_path, machines):
    async with running_node(tmp_path) as client:
        machines["server1"].ahead_ms = 30 * DAY_MS
        refused = await client.post("/v1/clock/confirm", {"now_ms": MachineTime().now_ms()})
        assert (refused.status, client.node.clock.is_in_doubt()) == (422, True)
        assert "correct the wrong one first" in refused.body["detail"]


@pytest.mark.parametrize("has_own_time", [True, False])
async def test_an_operator_confirms_with_or_without_an_own_time(tmp_path, machines, has_own_time):
    await use_long_ago(tmp_path, machines)
    async with running_node(tmp_path) as client:
        confirmed = await client.post("/v1/clock/confirm", {"now_ms": MachineTime().now_ms()} if has_own_time else {})
        assert (confirmed.status, confirmed.body["points_ahead"], client.node.clock.is_in_doubt()) == (200, [], False)


async def test_a_peer_with_the_same_time_ends_the_doubt(tmp_path, machines):
    machines["server1"].ahead_ms = -40 * DAY_MS
    async with running_node(tmp_path):
        pass
    machines["server1"].ahead_ms = 0
    async with companies(tmp_path) as net:
        await until(lambda: not net.nodes["server1"].clock.is_in_doubt())


@pytest.mark.parametrize("leaping", [["server1"], ["server1", "server2"]])
async def test_a_peer_with_another_time_or_its_own_doubt_ends_no_doubt(tmp_path, machines, leaping):
    async with companies(tmp_path) as net:
        driver = net.caller(net.token(Role.DRIVER, "ana"))
        for node_id in leaping:
            machines[node_id].ahead_ms = 365 * DAY_MS
        for _ in range(3):
            assert await net.nodes["server1"].membership.prober.reach("server2")
        assert net.nodes["server1"].clock.is_in_doubt()
        assert (await driver.get("/v1/points/server2.a")).status == 200


async def test_another_companys_node_ends_no_doubt(tmp_path, machines, monkeypatch):
    async with companies(tmp_path) as net:
        node = net.nodes["server1"]
        monkeypatch.setattr(node.foreign_nodes, "includes", lambda _node_id: True)
        machines["server1"].ahead_ms = 30 * DAY_MS
        lie = net.nodes["server2"].membership.write("server1", None)
        node.membership.read(replace(lie, time_ms=machines["server1"].now_ms()), None)
        assert node.clock.is_in_doubt()
        monkeypatch.undo()
        node.membership.read(replace(lie, time_ms=machines["server1"].now_ms()), None)
        assert not node.clock.is_in_doubt()


async def test_a_token_that_has_expired_by_both_times_stays_refused(tmp_path, machines):
    async with companies(tmp_path) as net:
        expired = sign(signing_key(net.keys, (Role.DRIVER, "ana")), ANA, MachineTime().now_ms() - DAY_MS, 3_600)
        for ahead_ms in (365 * DAY_MS, -365 * DAY_MS):
            machines["server1"].ahead_ms = ahead_ms
            assert (await net.caller(expired).get("/v1/points")).status == 401
            assert (await net.caller(net.token(Role.DRIVER, "ana")).get("/v1/points")).status == 200


async def test_a_leap_back_gives_an_expired_token_nothing_but_the_confirmation(tmp_path, machines):
    async with companies(tmp_path) as net:
        expired = net.caller(operators_token(net, issued_days_ago=30))
        machines["server1"].ahead_ms = -30 * DAY_MS
        assert (await expired.get("/v1/points")).status == 401
        assert (await expired.send("POST", "/v1/clock/confirm", {})).status == 200


async def test_a_token_from_the_wrong_time_ends_with_the_doubt(tmp_path, machines):
    async with companies(tmp_path) as net:
        early = net.caller(operators_token(net, issued_days_ago=-30))
        machines["server1"].ahead_ms = 30 * DAY_MS
        assert (await early.get("/v1/points")).status == 200
        machines["server1"].ahead_ms = 0
        assert (await early.get("/v1/points")).status == 401


async def test_a_token_that_may_have_expired_while_the_node_was_off_changes_nothing(tmp_path, machines):
    machines["server1"].ahead_ms = -40 * DAY_MS
    async with running_node(tmp_path):
        pass
    machines["server1"].ahead_ms = 0
    async with companies(tmp_path, ["server1"]) as net:
        doubtful = net.caller(operators_token(net, issued_days_ago=20))
        assert (await doubtful.get("/v1/points")).status == 200
        refused = await doubtful.send("POST", "/v1/webhooks/test", {})
        assert (refused.status, refused.problem) == (503, "clock-in-doubt")
        assert (await doubtful.send("POST", "/v1/clock/confirm", {})).status == 200
        assert (await doubtful.get("/v1/points")).status == 401


async def stop_three_hours_ago(folder, machines, **settings):
    machines["server1"].ahead_ms = -DAY_MS // 8
    async with running_node(folder, **settings) as client:
        await client.create()
    machines["server1"].ahead_ms = 0


@pytest.mark.parametrize("trusts_clock", [False, True])
async def test_the_option_or_an_operator_confirms_a_time_off(tmp_path, machines, trusts_clock):
    await stop_three_hours_ago(tmp_path, machines)
    async with running_node(tmp_path, trusts_clock=trusts_clock) as client:
        unreliable = client.node.clock.unreliable
        assert bool(unreliable.confirmed_start_ms) == trusts_clock
        await client.post("/v1/clock/confirm", {})
        assert unreliable.confirmed_start_ms


async def test_a_peer_confirms_a_time_off(tmp_path, machines):
    await stop_three_hours_ago(tmp_path, machines)
    async with companies(tmp_path) as net:
        await until(lambda: net.nodes["server1"].clock.unreliable.confirmed_start_ms)


async def test_postgresql_confirms_a_time_off_and_the_bookings_stay_held(tmp_path, machines, new_database):
    database = make_url(new_database())
    await stop_three_hours_ago(tmp_path, machines, database=database)
    async with running_node(tmp_path, database=database) as client:
        await until(lambda: client.node.clock.unreliable.confirmed_start_ms)
        assert client.node.clock.unreliable.held_before_ms


def operators_token(net, issued_days_ago):
    issued_ms = MachineTime().now_ms() - issued_days_ago * DAY_MS
    return sign(signing_key(net.keys, (Role.OPERATOR, "me")), Grant("recarga", Role.OPERATOR, "me"), issued_ms, 3_600)


@pytest.mark.parametrize("is_right", [True, False])
async def test_postgresql_ends_the_doubt_only_if_it_has_the_same_time(tmp_path, machines, new_database, is_right):
    machines["server1"].ahead_ms = -7 * DAY_MS if is_right else 0
    async with running_node(tmp_path, database=make_url(new_database())) as client:
        clock = client.node.clock
        machines["server1"].ahead_ms += 7 * DAY_MS
        assert clock.is_in_doubt()
        await client.node.timekeeping._compare_with_server()
        assert clock.is_in_doubt() != is_right
