"""A node that was down gets all notices of a responding peer before it serves."""

import asyncio
from itertools import count

import pytest

from nodes.errors import NodeBusy
from nodes.features.drivers import catch_up, notices
from nodes.features.drivers.blocks import Blocks
from nodes.features.drivers.routes import accounts
from tests.nodes.features.drivers.companies import companies
from tests.nodes.running import running_node
from tests.support.waiting import until

pytestmark = pytest.mark.slow

NODES = ("server1", "server2")


async def _miss_blocks(net, names):
    """Block drivers while server2 is down, and keep server1 from passing the notices on by itself."""
    await net.stop("server2")
    for name in names:
        await net.block(name)
    await net.nodes["server1"].drivers.stop()


async def test_the_time_limit_is_for_each_page_and_not_for_all(tmp_path, monkeypatch):
    monkeypatch.setattr(accounts, "_NOTICES_PAGE", 1)
    receive = notices.Notices.receive

    async def receive_slowly(*args, **options):
        await asyncio.sleep(0.3)
        return await receive(*args, **options)

    names = [f"driver{number}" for number in range(6)]
    async with companies(tmp_path, NODES) as net:
        await _miss_blocks(net, names)
        monkeypatch.setattr(notices.Notices, "receive", receive_slowly)
        await net.start("server2")
        assert all(map(net.nodes["server2"].drivers.is_blocked, names))


async def test_a_page_is_asked_for_again_if_the_peer_is_busy(tmp_path, monkeypatch):
    asked = count()

    def refuse_first(*_):
        if next(asked) == 0:
            raise NodeBusy("later")

    async with companies(tmp_path, NODES) as net:
        await _miss_blocks(net, ["ines"])
        monkeypatch.setattr(accounts, "check_node", refuse_first)
        await net.start("server2")
        assert net.nodes["server2"].drivers.is_blocked("ines")


async def test_a_peer_whose_pages_never_end_does_not_keep_a_node_from_serving(tmp_path, monkeypatch):
    monkeypatch.setattr(notices, "_PAGES_MAX", 3)
    monkeypatch.setattr(accounts, "_NOTICES_PAGE", 0)  # every page is full, and names itself as the next
    async with companies(tmp_path, NODES) as net:
        await net.stop("server2")
        async with asyncio.timeout(60):
            await net.start("server2")
        assert (await net.caller(at="server2").get("/readyz")).status == 200


def _alerts_of(node):
    """Return the kinds of the problems that a node would report after the time of grace."""
    now_ms = node.clock.now_ms()
    times_ms = now_ms, now_ms + catch_up._GRACE_MS
    return {found.kind for at_ms in times_ms for source in node.condition_sources for found in source(at_ms)}


async def test_a_node_that_starts_alone_serves_and_warns_until_it_has_caught_up(tmp_path, monkeypatch):
    monkeypatch.setattr(Blocks, "start", lambda _: None)  # no node passes notices on by itself
    async with companies(tmp_path, NODES) as net:
        await _miss_blocks(net, ["ines"])
        await net.stop("server1")
        await net.start("server2")
        late = net.nodes["server2"]
        assert (await net.caller(at="server2").get("/readyz")).status == 200
        assert "blocks_missing" in _alerts_of(late)
        assert not late.drivers.is_blocked("ines")

        await net.start("server1")
        await until(lambda: "blocks_missing" not in _alerts_of(late))
        assert late.drivers.is_blocked("ines")
        assert "blocks_missing" not in _alerts_of(net.nodes["server1"])


async def test_a_single_node_lacks_no_blocks(tmp_path):
    async with running_node(tmp_path) as client:
        assert "blocks_missing" not in _alerts_of(client.node)
