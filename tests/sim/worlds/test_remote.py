"""Reading the export of a remote node."""

from pathlib import Path

import aiohttp
import pytest
from aiohttp import web
from aiohttp.test_utils import TestServer

from sim.worlds.remote import RemoteError, read_head, save_export


async def test_an_empty_export_is_reported(tmp_path: Path) -> None:
    """Something else than a node may answer at the URL."""
    app = web.Application()
    app.add_routes([web.get("/v1/export/{table}", _empty)])
    async with TestServer(app) as server, aiohttp.ClientSession() as session:
        url = str(server.make_url("")).rstrip("/")
        with pytest.raises(RemoteError, match="the export is empty"):
            await read_head(session, url)
        with pytest.raises(RemoteError, match="the export is empty"):
            await save_export(session, url, tmp_path / "a.db")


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
