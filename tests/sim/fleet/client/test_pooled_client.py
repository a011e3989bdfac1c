"""Requests that wait for one of the load generator's own connections."""

import asyncio
from dataclasses import fields

from nodes.requests.actions import ReadPoint
from nodes.requests.request import Request
from nodes.responses.response import Response
from sim.fleet.client.fleet_client import FleetClient
from sim.fleet.client.pooled_client import PooledClient
from sim.fleet.client.request_client import Identity
from tests.sim.fleet.examples import scenario
from tests.sim.fleet.scripted_city import ScriptedCity

MS = 1_000_000


class SlowNodes:
    """Each request is answered when the test says so."""

    def __init__(self) -> None:
        self.asked: asyncio.Queue[tuple[str, asyncio.Event]] = asyncio.Queue()

    async def ask(self, node_id: str, request: Request, timeout_ms: int) -> Response:
        self.asked.put_nowait((node_id, answered := asyncio.Event()))
        await answered.wait()
        return Response(200, b"{}")


async def test_the_wait_for_a_connection_is_lateness_and_begins_no_timeout() -> None:
    """A node's connections don't hold up requests to another."""
    city = ScriptedCity(spec=scenario(client={"connections_max": 1}))
    nodes = SlowNodes()
    members = {each.name: getattr(city.client, each.name) for each in fields(FleetClient) if each.init}
    client = PooledClient(**members | {"target": nodes})
    sending = asyncio.gather(
        *(
            client.send(Identity(at, "car", at), "read", node, Request(f"{node}.p1", ReadPoint()), {"what": "point"})
            for at, node in enumerate(["server1", "server1", "server2"])
        )
    )
    at_once = dict([await nodes.asked.get(), await nodes.asked.get()])
    assert (sorted(at_once), nodes.asked.empty()) == (["server1", "server2"], True)
    city.bridge.behind_ns = 400 * MS
    for answered in at_once.values():
        answered.set()
    _, answered = await nodes.asked.get()
    city.bridge.behind_ns = 450 * MS
    answered.set()
    await sending
    sent, done = (line for line in city.lines if line["process"] == 1)
    assert (sent["intended_ns"], sent["time_ns"], done["time_ns"]) == (0, 400 * MS, 450 * MS)
    assert (client.connection_waits, client.lateness.max_ms) == (1, 400)
