"""``/v1/journal``, ``/v1/snapshot`` and ``/v1/attested``."""

from pathlib import Path

from tests.nodes.running import Client, running_node


async def test_the_journal_comes_in_pages_without_gaps_and_without_drivers(client: Client) -> None:
    await client.create()
    for minute in range(100, 500, 100):
        assert (await client.reserve(minute)).status == 201
    after: int | None = 0
    vers: list[int] = []
    while after is not None:
        page = (await client.get(f"/v1/journal?after={after}&limit=2")).body
        assert (page["node"], page["first_ver"], page["head_ver"], page["epoch"]) == ("server1", 1, 5, 1)
        assert [point["id"] for point in page["points"]] == ["server1.centro-01"]
        assert page["points"][0]["witness"] == [1, 5]
        assert set(page["items"][0]) == {"ver", "epoch", "type", "point_id", "point_seq", "at_ms"}
        assert "ana" not in str(page)
        vers += [item["ver"] for item in page["items"]]
        after = page["next_after"]
    assert vers == [1, 2, 3, 4, 5]
    beyond = (await client.get("/v1/journal?after=5")).body
    assert (beyond["items"], beyond["points"], beyond["next_after"]) == ([], [], None)


async def test_a_snapshot_comes_in_pages_sorted_by_id(client: Client) -> None:
    """Each page has the journal's head."""
    for slug in ("b", "a", "c"):
        await client.create(slug)
    first = (await client.get("/v1/snapshot?limit=2")).body
    assert [point["id"] for point in first["items"]] == ["server1.a", "server1.b"]
    assert (first["next_after"], first["count"], first["head_ver"]) == ("server1.b", 3, 3)
    second = (await client.get(f"/v1/snapshot?limit=2&after={first['next_after']}")).body
    assert ([point["id"] for point in second["items"]], second["next_after"]) == (["server1.c"], None)
    assert second["points_hash"] == first["points_hash"]
    await client.create("d")
    third = (await client.get("/v1/snapshot?after=server1.c")).body
    assert ([point["id"] for point in third["items"]], third["count"]) == (["server1.d"], 4)
    assert third["points_hash"] != first["points_hash"]


async def test_a_request_for_another_nodes_journal_is_forwarded(tmp_path: Path) -> None:
    async with running_node(tmp_path, "server2") as owner:
        await owner.create("a")
        async with running_node(tmp_path, "server1", peers={"server2": owner.url}) as node:
            for path in ("journal", "snapshot"):
                reply = await node.get(f"/v1/{path}?node=server2")
                assert (reply.status, reply.body["node"], reply.body["head_ver"]) == (200, "server2", 1)
            assert (await node.get("/v1/journal?node=server9")).problem == "unknown-node"


async def test_a_node_that_never_confirmed_a_position_has_none(client: Client) -> None:
    """Gossip doesn't count."""
    reply = await client.get("/v1/attested?of=server7")
    assert reply.body == {"of": "server7", "epoch": 0, "ver": 0, "vouched": False}


async def test_a_trimmed_journal_is_a_problem(tmp_path: Path) -> None:
    """Nodes don't trim their journal, but an operator might."""
    async with running_node(tmp_path) as client:
        for slug in ("a", "b", "c"):
            await client.create(slug)
    import sqlite3

    database = sqlite3.connect(tmp_path / "server1.db")
    with database:
        database.execute("DELETE FROM journal WHERE ver < 3")
    database.close()
    async with running_node(tmp_path) as client:
        reply = await client.get("/v1/journal?after=1")
        assert (reply.status, reply.problem, reply.body["first_ver"]) == (410, "journal-trimmed", 3)
        assert [item["ver"] for item in (await client.get("/v1/journal?after=2")).body["items"]] == [3]
