"""The event stream of a running node, resumed over HTTP while drivers reserve."""

import asyncio
from datetime import UTC, datetime
from pathlib import Path

import pytest

from nodes.cluster.event_reader import read_events
from nodes.cluster.event_stream import StreamItem
from nodes.store.backup import back_up, restore
from tests.nodes.running import Client, running_node
from tests.support.waiting import until

pytestmark = pytest.mark.slow

_DRIVERS = 8
_BOOKINGS = 4
_RESUMPTIONS = 10
_EVENTS_PER_RESUMPTION = 2 * _BOOKINGS * _DRIVERS


async def _reserve_and_cancel(client: Client, driver: int) -> None:
    for _ in range(_BOOKINGS):
        reply = await client.reserve(60 + 60 * driver, driver_id=f"driver-{driver}")
        assert reply.status == 201
        assert (await client.send("DELETE", f"/v1/reservations/{reply.body['id']}")).status == 200


async def _check_resumed(client: Client, after_ver: int) -> None:
    """Resume once there are events to replay, and read until the drivers' last event."""
    await until(lambda: client.node.actor.journal.durable_ver > after_ver, every_s=0.001)
    headers = {"Last-Event-ID": f"server1:{after_ver}"}
    async with asyncio.timeout(60), client.session.get(f"{client.url}/v1/events", headers=headers) as stream:
        ids = (line.decode().strip() async for line in stream.content if line.startswith(b"id:"))
        for ver in range(after_ver, after_ver + _EVENTS_PER_RESUMPTION):
            assert await anext(ids) == f"id: server1:{ver + 1}"


async def test_a_stream_that_is_resumed_under_load_delivers_every_event_once(tmp_path: Path) -> None:
    async with running_node(tmp_path) as client:
        await client.create()
        for _ in range(_RESUMPTIONS):
            async with asyncio.TaskGroup() as tasks:
                tasks.create_task(_check_resumed(client, client.node.actor.journal.durable_ver))
                for driver in range(_DRIVERS):
                    tasks.create_task(_reserve_and_cancel(client, driver))


async def test_a_replay_ends_although_every_read_of_the_journal_is_followed_by_a_booking(tmp_path: Path) -> None:
    """Only a reader that has caught up gets the items that are in no journal, such as other nodes' events."""
    async with running_node(tmp_path) as client:
        await client.create()
        node = client.node
        other = StreamItem("point.changed", "server2", "server2.a", b"{}")
        with node.event_stream.joined() as next_item:
            items = read_events(node.id, node.actor.journal, node.store, None, 0, next_item)
            node.event_stream.publish(lambda: other)
            for hour in range(1, 6):
                if await anext(items) is other:
                    break
                assert (await client.reserve(60 * hour, driver_id=f"driver-{hour}")).status == 201
            else:
                pytest.fail("the stream is still replaying")
            await items.aclose()


async def first_event(client, last_id):
    """Return the fields of the first event that follows an id."""
    async with (
        asyncio.timeout(60),
        client.session.get(f"{client.url}/v1/events", headers={"Last-Event-ID": last_id}) as stream,
    ):
        return dict(
            line.split(": ", 1) for line in (await stream.content.readuntil(b"\n\n")).decode().strip().splitlines()
        )


async def test_an_id_from_before_a_restore_gets_events_missed_and_one_from_before_a_restart_does_not(tmp_path):
    database = tmp_path / "server1.db"
    async with running_node(tmp_path) as client:
        await client.create()
        back_up(database, tmp_path / "copy.db")
        await client.reserve(60)
        last_id = (await first_event(client, "server1:1"))["id"]
    for _ in range(2):
        with (tmp_path / "copy.db").open("rb") as copy:
            restore(copy, database, datetime.now(UTC), discards_newer=True)
        async with running_node(tmp_path) as client:
            await client.reserve(120, key="second")
            await client.reserve(180, key="third")
            missed = await first_event(client, last_id)
            assert missed["event"] == "events.missed"
        async with running_node(tmp_path) as client:
            await client.reserve(240, key="fourth")
            assert (await first_event(client, missed["id"]))["event"] == "reservation.reserved"
        last_id = missed["id"]
