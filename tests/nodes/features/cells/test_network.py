"""A large network over HTTP and a broker. Five nodes are one here."""

import asyncio
from contextlib import AsyncExitStack
from dataclasses import dataclass, field
from random import Random

import pytest
import pytest_asyncio

from nodes.config import Limits
from nodes.core.point_search.places import Near
from nodes.domain.cells import cell_at
from nodes.domain.ids import owner_of
from nodes.features.cells import holding
from tests.nodes.brokers import new_broker
from tests.nodes.running import Client, running_node
from tests.support.waiting import until

pytestmark = [pytest.mark.slow, pytest.mark.asyncio(loop_scope="module")]

LIMITS = Limits(
    small_network_nodes=2, anti_entropy_ms=100, feed_ms=20, gossip_flush_ms=20, cell_overlap_ms=300, pull_pause_ms=1
)
CENTRE = Near(-8.0, -35.0, 30_000)
NEAR = f"near={CENTRE.lat},{CENTRE.lon}&radius_m={CENTRE.radius_m}"


@dataclass
class NodesWithCells:
    nodes: dict[str, Client] = field(default_factory=dict)
    places: dict[str, tuple[float, float]] = field(default_factory=dict)

    def holders(self, point_id: str) -> list[Client]:
        holders = self.nodes["server1"].node.cells.holding.placement.holders_of(cell_at(*self.places[point_id]))
        return [self.nodes[each] for each in holders]

    def stranger_to(self, point_id: str) -> Client:
        """A node that neither owns nor holds a point."""
        owner = self.nodes[owner_of(point_id)]
        return next(each for each in self.nodes.values() if each is not owner and each not in self.holders(point_id))

    def is_settled(self) -> bool:
        nodes = [each.node for each in self.nodes.values()]
        members = {each.cells.holding.placement and each.cells.holding.placement.members for each in nodes}
        return members == {tuple(sorted((each.id, each.view.own_sample) for each in nodes))} and all(
            node.cells.holding.is_settled and not any(map(node.view.needs_sync, node.view.nodes.values()))
            for node in nodes
        )


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def running(tmp_path_factory):
    folder = tmp_path_factory.mktemp("cells")
    rng = Random(1)
    made = NodesWithCells()
    broker = new_broker("embedded", folder)
    await broker.start()
    async with AsyncExitStack() as stack:
        stack.push_async_callback(broker.stop)
        stack.enter_context(pytest.MonkeyPatch.context()).setattr(holding, "_GATHER_S", 0.05)
        for node_id in (f"server{number}" for number in range(1, 6)):
            starting = running_node(folder, node_id, limits=LIMITS, broker=broker.url)
            client = made.nodes[node_id] = await stack.enter_async_context(starting)
            for slug in "abcdefgh":
                lat, lon = made.places[f"{node_id}.{slug}"] = rng.uniform(-8.1, -7.9), rng.uniform(-35.1, -34.9)
                assert (await client.create(slug, location={"lat": lat, "lon": lon})).status == 201
        assert (await client.create("nowhere", location={})).status == 201
        yield made


@pytest_asyncio.fixture(loop_scope="module")
async def network(running: NodesWithCells) -> NodesWithCells:
    await until(running.is_settled)
    return running


async def all_pages(client: Client, query: str) -> list[str]:
    found = []
    cursor = ""
    while True:
        page = (await client.get(f"/v1/points?{query}{cursor}")).body
        assert page["missing"] == []
        found += [item["id"] for item in page["items"]]
        if page["next_cursor"] is None:
            return found
        cursor = f"&cursor={page['next_cursor']}"


async def found_at(client: Client, place: tuple[float, float]) -> dict:
    return (await client.get(f"/v1/points?near={place[0]:.9f},{place[1]:.9f}&radius_m=1")).body


async def test_a_node_holds_only_its_cells(network: NodesWithCells) -> None:
    for node_id, client in network.nodes.items():
        held = {each for each in network.places if client in network.holders(each) and owner_of(each) != node_id}
        assert set(client.node.view.points) == held
        assert not any("disponibilidade" in each for each in client.node.bus._subscribed)


@pytest.mark.parametrize("limit", [1, 7, 100])
async def test_pages_cover_the_network_in_order(network: NodesWithCells, limit: int) -> None:
    client = network.nodes["server2"]
    by_distance = sorted(network.places, key=lambda each: CENTRE.distance_m(*network.places[each]))
    assert await all_pages(client, f"{NEAR}&limit={limit}") == by_distance
    assert await all_pages(client, f"near=8,145&radius_m=20100000&limit={limit}") == by_distance[::-1]
    assert await all_pages(client, f"limit={limit}") == sorted([*network.places, "server5.nowhere"])
    assert await all_pages(client, f"{NEAR}&node=server4&limit={limit}") == [
        each for each in by_distance if owner_of(each) == "server4"
    ]


async def test_a_text_is_searched_at_all_nodes(network: NodesWithCells) -> None:
    client = network.stranger_to("server4.h")
    assert await all_pages(client, f"{NEAR}&q=R4.H") == ["server4.h"]
    assert await all_pages(client, "q=.h+server&limit=2") == [f"{node_id}.h" for node_id in network.nodes]
    assert (await client.get(f"/v1/points?q={'a' * 101}")).status == 422


async def test_the_summary_counts_the_points_of_all_nodes(network: NodesWithCells) -> None:
    summary = (await network.nodes["server2"].get("/v1/point-summary")).body
    assert sum(group["count"] for group in summary["groups"]) == len(network.places)
    assert (summary["without_location"], summary["missing"]) == (1, [])
    assert set(summary["companies"]) == set(network.nodes)


async def test_a_change_reaches_the_holders_by_their_feeds_and_no_other_node(network: NodesWithCells) -> None:
    owner = network.nodes["server1"]
    stranger = network.stranger_to("server1.a")
    asked = sum(each.node.anti_entropy.questions for each in network.nodes.values())
    witness = tuple((await owner.send("PATCH", "/v1/points/server1.a", {"name": "New"})).body["witness"])
    for holder in (each for each in network.holders("server1.a") if each is not owner):
        await until(lambda: holder.node.view.points["server1.a"].version == witness)  # noqa: B023 - awaited in this round
    (item,) = (await found_at(stranger, network.places["server1.a"]))["items"]
    assert (item["name"], item["stale"]) == ("New", False)
    assert "server1.a" not in stranger.node.view.points
    assert sum(each.node.anti_entropy.questions for each in network.nodes.values()) == asked


async def test_a_point_that_moves_leaves_its_former_holders(network: NodesWithCells) -> None:
    before = network.places["server2.b"]
    other = next(each for each in network.places if network.holders(each) != network.holders("server2.b"))
    lat, lon = network.places["server2.b"] = network.places[other][0] + 1e-4, network.places[other][1]
    await network.nodes["server2"].send("PATCH", "/v1/points/server2.b", {"location": {"lat": lat, "lon": lon}})
    holders = {each.node.id for each in network.holders("server2.b")} - {"server2"}
    await until(lambda: {key for key, each in network.nodes.items() if "server2.b" in each.node.view.points} == holders)
    assert (await found_at(network.nodes["server3"], before))["items"] == []


async def test_a_search_goes_on_with_one_holder_and_names_the_area_without_any(
    network: NodesWithCells, monkeypatch
) -> None:
    place = network.places["server3.c"]
    stranger = network.stranger_to("server3.c")
    first, second = network.holders("server3.c")

    held = first.node.cells.search.held

    async def hang(query):
        await asyncio.sleep(1.5)
        return await held(query)

    monkeypatch.setattr(first.node.cells.search, "held", hang)
    for page in await asyncio.gather(found_at(stranger, place), found_at(stranger, place)):
        assert ([item["id"] for item in page["items"]], page["missing"]) == (["server3.c"], [])
    monkeypatch.setattr(second.node.cells.search, "held", hang)
    page = await found_at(stranger, place)
    area = page["missing"][0]["area"]
    assert (
        page["items"] == [] and area["south"] <= place[0] <= area["north"] and area["west"] <= place[1] <= area["east"]
    )


async def test_a_trip_finds_a_stop_in_a_cell_that_others_hold(network: NodesWithCells) -> None:
    stranger = network.stranger_to("server4.d")
    lat, lon = network.places["server4.d"]
    start_ms = stranger.node.clock.now_ms() + 7_200_000
    stop = {"near": {"lat": lat, "lon": lon, "radius_m": 5}, "start_ms": start_ms, "end_ms": start_ms + 3_600_000}
    body = {"driver_id": "ana", "stops": [stop], "coordinator": stranger.node.id}
    reply = await stranger.post("/v1/trips", body, headers={"Idempotency-Key": "trip"})
    assert (reply.status, reply.body["stops"][0]["point_id"]) == (201, "server4.d")


async def test_a_stream_of_named_points_has_these_and_the_drivers_events_only(network: NodesWithCells) -> None:
    client = network.stranger_to("server5.e")
    owner = network.nodes["server5"]
    own = f"{client.node.id}.a"
    async with client.session.get(f"{client.url}/v1/events?points=server5.e&driver_id=bia") as stream:
        assert sorted(each for each in client.node.bus._subscribed if each.startswith("pontos/")) == [
            f"pontos/server5.e/{kind}" for kind in ("carregamento", "disponibilidade", "reserva")
        ]
        for at, point_id, driver_id in ((owner, "server5.f", "ana"), (client, own, "ana"), (client, own, "bia")):
            minute = 600 if driver_id == "ana" else 700
            assert (await at.reserve(minute, point_id=point_id, driver_id=driver_id)).status == 201
        await owner.reserve(point_id="server5.e")
        types = []
        async with asyncio.timeout(20):
            while "point.reservations" not in types:
                if (line := (await stream.content.readline()).decode()).startswith("event: "):
                    types.append(line.split()[1])
    assert types == ["bookings.changed", "point.availability", "point.reservations"]

    async def has_unsubscribed() -> bool:
        return not any(each.startswith("pontos/") for each in client.node.bus._subscribed)

    await until(has_unsubscribed)


@pytest.mark.parametrize("near", [{"lat": 91, "lon": 0, "radius_m": 1}, {"lat": 0, "lon": 0, "radius_m": 1e300}])
async def test_a_forwarded_search_off_the_earth_is_refused(network: NodesWithCells, near: dict) -> None:
    body = {"filters": {"near": near}, "after": "", "limit": 1}
    assert (await network.nodes["server1"].post("/v1/held-points", body)).status == 422
