"""A node records its versions only for a load test, and tells each reader what the reader has missed."""

from nodes.features.load_tests import versions
from tests.nodes.running import POINT, ok, running_node


async def read(client, cursor):
    found = (await ok(client, "GET", f"/v1/load-tests/activity?versions_after={cursor}"))["versions"]
    return found["cursor"], found["is_snapshot"], [(entry["kind"], entry["subject"]) for entry in found["entries"]]


async def create(client, *names):
    for name in names:
        await ok(client, "POST", "/v1/points", {"id": name, **POINT})


async def test_each_reader_begins_with_a_snapshot_and_goes_on_from_its_own_cursor(tmp_path):
    async with running_node(tmp_path) as client:
        await create(client, "a")
        first, *found = await read(client, 0)
        assert found == [True, [("owned", "server1.a")]]
        await create(client, "b")
        client.node.view.know("server2")
        second, *found = await read(client, first)
        assert found == [False, [("durable", "server1.b"), ("stale", "server2")]]
        assert await read(client, first) == (second, *found)
        assert await read(client, second) == (second, False, [])
        snapshot = [("owned", "server1.a"), ("owned", "server1.b"), ("stale", "server2")]
        assert await read(client, 0) == await read(client, second + 1) == (second, True, snapshot)


async def test_a_node_that_nobody_reads_stops_recording_and_says_so(tmp_path, monkeypatch):
    monkeypatch.setattr(versions, "ENTRIES_MAX", 2)
    async with running_node(tmp_path) as client:
        durable = client.node.events.durable
        observers = len(durable)
        assert (await ok(client, "GET", "/v1/load-tests/activity"))["versions"] is None
        assert len(durable) == observers
        cursor, _, _ = await read(client, 0)
        commits = []
        durable.add(commits.append)
        await create(client, "a", "b")
        cursor, is_snapshot, entries = await read(client, cursor)
        assert (is_snapshot, len(entries)) == (False, 2)
        await create(client, "c", "d", "e", "f")
        assert (len(durable), len(commits)) == (observers + 1, 6)
        cursor, is_snapshot, entries = await read(client, cursor)
        assert (is_snapshot, len(entries)) == (True, 6)
        await create(client, "g")
        assert (await read(client, cursor))[1:] == (False, [("durable", "server1.g")])


async def test_a_slow_reader_is_told_that_a_quick_reader_has_let_the_ring_move_on(tmp_path, monkeypatch):
    monkeypatch.setattr(versions, "ENTRIES_MAX", 2)
    async with running_node(tmp_path) as client:
        slow, _, _ = await read(client, 0)
        quick = slow
        for name in "abc":
            await create(client, name)
            quick, is_snapshot, _ = await read(client, quick)
            assert not is_snapshot
        assert (await read(client, slow))[1]
