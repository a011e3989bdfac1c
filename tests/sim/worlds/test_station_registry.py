"""What a run leaves at a node when the registration of its stations is cut short."""

import asyncio
from pathlib import Path

import pytest
from aiohttp import web
from aiohttp.test_utils import RawTestServer

from sim.city.city import build_city
from sim.engine.randomness import Randomness
from sim.scenario.load import load_scenario
from sim.worlds.remote import RemoteError
from sim.worlds.station_registry import StationRegistry

SCENARIO = Path(__file__).parents[3] / "scenarios" / "station_load.yaml"


@pytest.mark.parametrize(("is_refused", "closed"), [(False, ["/v1/points/server1.loadtest-1"]), (True, [])])
async def test_a_point_goes_into_maintenance_unless_its_creation_was_refused(
    is_refused: bool, closed: list[str]
) -> None:
    network = load_scenario(SCENARIO, ["network.stations.per_node=1", "network.stations.connectors=1"]).scenario.network
    patched: list[str] = []

    async def respond(request: web.BaseRequest) -> web.Response:
        if request.method == "GET":
            return web.json_response({"items": [], "next_cursor": None})
        if request.method == "PATCH":
            patched.append(request.path)
            return web.Response(status=404, text="a proxy's page")
        if not is_refused:
            registering.cancel()
        return web.json_response({}, status=409 if is_refused else 201)

    async with RawTestServer(respond, host="127.0.0.1") as server:
        registry = StationRegistry({"server1": f"http://127.0.0.1:{server.port}"}, {})
        city = build_city(network, 0, Randomness(1))
        registering = asyncio.create_task(registry.register_at_remote_nodes(city, network.stations, "run"))
        with pytest.raises(RemoteError if is_refused else asyncio.CancelledError):
            await registering
        assert (await registry.remove(), patched) == ([], closed)
