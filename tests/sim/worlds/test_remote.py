"""Reading the export of a remote node."""

import asyncio
import time
from pathlib import Path

import aiohttp
import pytest
from aiohttp import web
from aiohttp.test_utils import TestServer

from nodes.store.schema_version import SCHEMA_VERSION
from sim.worlds.credentials import Credentials
from sim.worlds.pseudonyms import Pseudonyms
from sim.worlds.remote import RemoteError, RemoteWorld, read_head, save_export


async def test_an_empty_export_is_reported(tmp_path: Path) -> None:
    """Something else than a node may answer at the URL."""
    app = web.Application()
    app.add_routes([web.get("/v1/export/{table}", _empty)])
    async with TestServer(app) as server, aiohttp.ClientSession() as session:
        url = str(server.make_url("")).rstrip("/")
        with pytest.raises(RemoteError, match="the export is empty"):
            await read_head(session, url)
        with pytest.raises(RemoteError, match="the export is empty"):
            await save_export(session, url, tmp_path / "a.db", Pseudonyms("1f3a9c02"))


async def _empty(_: web.Request) -> web.Response:
    return web.Response()


async def test_a_run_waits_for_the_export_of_another() -> None:
    """A node makes one at a time."""
    replies = [web.Response(text='{"node": "server1"}\n'), web.Response(status=503, headers={"Retry-After": "10"})]

    async def export(_: web.Request) -> web.Response:
        return replies.pop()

    app = web.Application()
    app.add_routes([web.get("/v1/export/{table}", export)])
    async with TestServer(app) as server, aiohttp.ClientSession() as session:
        assert await read_head(session, str(server.make_url("")).rstrip("/")) == {"node": "server1"}


@pytest.mark.slow
async def test_a_slow_first_response_does_not_falsify_the_rate_of_a_clock(tmp_path: Path) -> None:
    delays_s = [0.6]

    async def export(_: web.Request) -> web.Response:
        head = {"node": "server1", "schema_version": SCHEMA_VERSION, "ver": 1, "at_ms": time.monotonic() * 1000}
        await asyncio.sleep(delays_s.pop() if delays_s else 0)
        return web.json_response(head)

    app = web.Application()
    app.add_routes([web.get("/v1/export/{table}", export)])
    async with TestServer(app) as server:
        world = RemoteWorld([str(server.make_url(""))], tmp_path, Credentials())
        await world.discover()
    assert world.time.rate == 1


async def test_a_node_of_another_schema_is_refused_before_the_run(tmp_path: Path) -> None:
    async def export(_: web.Request) -> web.Response:
        return web.json_response({"node": "server1", "schema_version": 20, "ver": 1, "at_ms": 0})

    app = web.Application()
    app.add_routes([web.get("/v1/export/{table}", export)])
    async with TestServer(app) as server:
        with pytest.raises(RemoteError, match="has schema 20; this version needs"):
            await RemoteWorld([str(server.make_url(""))], tmp_path, Credentials()).discover()
