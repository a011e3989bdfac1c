"""A node doesn't start while another process serves under its id."""

import time
from collections.abc import AsyncIterator
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from aiohttp import web
from aiohttp.test_utils import TestServer
from sqlalchemy import make_url

from nodes.auth.key_file import write_key_file
from nodes.auth.keys import Algorithm, new_key
from nodes.config import NodeConfig
from nodes.errors import ConfigError
from nodes.runtime.assembly import Settings, broker_addresses
from nodes.runtime.process import running
from nodes.runtime.second_process import find_serving_process
from sim.worlds.process import free_port
from tests.nodes.brokers import new_broker
from tests.support import refusing
from tests.support.tcp_server import stay_silent, tcp_server
from tests.support.waiting import until

pytestmark = pytest.mark.slow


def settings_of(node_id: str, folder: Path, **changes: Any) -> Settings:
    return Settings(NodeConfig(node_id), port=free_port(), data=folder, **changes)


async def assert_refused(copy: Settings, url: str) -> None:
    with pytest.raises(ConfigError, match=f"another process already serves as vale at {url}"):
        async with running(copy):
            pass
    assert not list(copy.data.glob("*.db"))


@pytest.fixture
async def broker_url(tmp_path: Path) -> AsyncIterator[str]:
    broker = new_broker("embedded", tmp_path)
    await broker.start()
    yield f"mqtt://127.0.0.1:{broker.port}"
    await broker.stop()


async def test_a_copy_finds_the_real_node_at_its_url(tmp_path: Path) -> None:
    async with running(settings_of("vale", tmp_path / "real")) as real:
        await assert_refused(settings_of("vale", tmp_path / "copy", url=real.url), real.url)


@pytest.mark.parametrize("has_keys", [False, True])
async def test_a_copy_finds_the_real_node_through_a_peer(tmp_path: Path, has_keys: bool) -> None:
    write_key_file(tmp_path / "keys.json", [new_key(Algorithm.EDDSA)], is_new=True)
    keys = tmp_path / "keys.json" if has_keys else None
    async with running(settings_of("vale", tmp_path / "real", auth_keys=keys)) as real:
        async with running(settings_of("hill", tmp_path, auth_keys=keys, peers={"vale": real.url})) as hill:
            peers = {"down": refusing.URL, "hill": hill.url}
            await assert_refused(settings_of("vale", tmp_path / "copy", auth_keys=keys, peers=peers), real.url)


async def test_a_copy_finds_the_real_node_through_the_broker_and_starts_after_its_end(
    tmp_path: Path, broker_url: str
) -> None:
    copy = settings_of("vale", tmp_path / "copy", broker=broker_url, broker_client_id="vale")
    async with running(settings_of("hill", tmp_path, broker=broker_url)) as hill:
        async with running(replace(copy, port=free_port(), data=tmp_path / "real")) as real:
            await until(lambda: "vale" in hill.view.nodes)
            await assert_refused(copy, real.url)
    async with running(copy) as successor:
        assert successor.actor.epoch == 1


@pytest.mark.long
async def test_a_standby_on_a_copy_is_refused(tmp_path: Path, new_database: Any) -> None:
    copy = settings_of("vale", tmp_path / "copy", database=make_url(new_database()), standby=True)
    async with running(copy):
        pass
    async with running(settings_of("vale", tmp_path / "real")) as real:
        await assert_refused(replace(copy, port=free_port(), url=real.url), real.url)


async def test_a_listed_address_gets_no_token_and_another_node_there_is_no_obstacle(tmp_path: Path) -> None:
    has_token: dict[str, bool] = {}

    async def respond(request: web.Request) -> web.Response:
        has_token[request.path] = "Authorization" in request.headers
        listed = {"id": "vale", "url": f"{request.url.origin()}/listed"}
        return web.json_response({"items": [listed], "status": "ready", "node": "other"})

    app = web.Application()
    app.router.add_get("/{path:.*}", respond)
    write_key_file(tmp_path / "keys.json", [new_key(Algorithm.EDDSA)], is_new=True)
    async with TestServer(app) as server:
        settings = settings_of(
            "vale", tmp_path, auth_keys=tmp_path / "keys.json", peers={"hill": str(server.make_url(""))}
        )
        assert await find_serving_process(settings, ()) is None
    assert has_token == {"/v1/nodes": True, "/listed/readyz": False}


async def test_frozen_peers_and_brokers_are_awaited_together(tmp_path: Path) -> None:
    async with tcp_server(stay_silent) as port:
        address = f"127.0.0.1:{port}"
        peers = {f"peer{number}": f"http://{address}" for number in range(10)}
        settings = settings_of("vale", tmp_path, peers=peers, url=f"http://{address}", broker=f"mqtt://{address}")
        began_s = time.monotonic()
        assert await find_serving_process(settings, broker_addresses(settings)) is None
        assert time.monotonic() - began_s < 4
