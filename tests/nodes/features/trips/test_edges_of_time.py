"""Trips and sessions whose times are at an edge."""

import sqlite3
from contextlib import closing

from nodes.domain.point import Point
from tests.nodes.running import CENTRO, MINUTE, ok, running_node


async def plan(client, start_ms):
    stop = {"point_id": "server1.centro-01", "start_ms": start_ms, "end_ms": start_ms + 30 * MINUTE}
    return await client.post("/v1/trips", {"driver_id": "ana", "stops": [stop]}, headers={"Idempotency-Key": "trip"})


async def test_a_stop_that_has_just_begun_is_booked_from_now(tmp_path):
    async with running_node(tmp_path) as client:
        await client.create()
        now_ms = client.node.clock.now_ms()
        trip = await plan(client, now_ms - 5_000)
    assert (trip.status, trip.body["stops"][0]["start_ms"] >= now_ms) == (201, True)


async def test_a_refused_cancellation_stays_refused_under_its_key(tmp_path, monkeypatch):
    async with running_node(tmp_path) as client:
        await client.create()
        trip = await plan(client, client.node.clock.now_ms() + 60 * MINUTE)

        async def cancel(key):
            path = f"/v1/trips/{trip.body['id']}?driver_id=ana"
            return (await client.send("DELETE", path, headers={"Idempotency-Key": key})).status

        with monkeypatch.context() as too_late:  # as while the owner's clock is ahead
            too_late.setattr(Point, "cancel_until_ms", lambda *_: 0)
            assert await cancel("first") == 409
        assert [await cancel("first"), await cancel("second")] == [409, 200]


async def test_a_restart_finds_the_last_session_although_an_older_one_is_dated_later(tmp_path):
    sessions = []
    async with running_node(tmp_path) as client:
        await client.create()
        for driver in ("ana", "bia"):
            started = await client.post(f"{CENTRO}/start", {"driver_id": driver}, headers={"Idempotency-Key": driver})
            sessions.append((await ok(client, "POST", f"/v1/sessions/{started.body['id']}/stop"))["id"])
    with closing(sqlite3.connect(tmp_path / "server1.db")) as database, database:
        database.execute("UPDATE session SET ended_ms = ended_ms + 600000 WHERE id = ?", sessions[:1])
    async with running_node(tmp_path) as client:
        assert client.node.actor.points()[0].ended_session.id == sessions[1]
