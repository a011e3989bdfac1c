"""Which requests are expensive, who shares a turn, and what a greedy caller gets."""

import asyncio
from types import SimpleNamespace

import pytest

from nodes.api import costs
from nodes.api.costs import trip_cost_ms
from nodes.api.middleware.caller import SCOPE_KEY, CallerIdentity
from nodes.api.middleware.fair_share import FairShare, flow_of
from nodes.cluster.foreign_nodes import ForeignNodes
from nodes.config import Limits
from nodes.requests.principal import Principal, Role
from nodes.runtime.application import create_app
from nodes.util import fair_queue
from nodes.util.fair_queue import ANONYMOUS, CHEAP_MS, CallerClass, Flow
from tests.nodes.features.drivers.companies import companies

OURS = frozenset({"a1", "a2"})
THEIRS = frozenset({"b1", "b2"})


@pytest.fixture
async def app(tmp_path):
    async with companies(tmp_path, ["server1"]) as net:
        yield create_app(net.nodes["server1"])


def cost_of(app, target, points, limits=None):
    config = SimpleNamespace(limits=limits or Limits())
    node = SimpleNamespace(fair_queue=None, config=config, point_index=SimpleNamespace(size=points))
    path, _, query = target.partition("?")
    return FairShare(app, node, routes=app.routes)._read_cost_ms({"path": path, "query_string": query.encode()})


@pytest.mark.parametrize(
    ("target", "points", "is_cheap"),
    [
        ("/v1/points/server1.a", 20_000, True),
        ("/v1/reservations?driver_id=ana&limit=20", 20_000, True),
        ("/v1/reservations?driver_id=ana", 20_000, False),
        ("/v1/points/server1.a/calendar", 0, False),
        ("/v1/points/server1.a/calendar?limit=20", 0, True),
        ("/v1/tariffs/cards", 0, True),
        ("/v1/points?limit=20&near=52,5&radius_m=2500&available=true", 20_000, True),
        ("/v1/points?limit=1000", 20, True),
        ("/v1/points?limit=1000", 1_000, False),
        ("/v1/points?%6cimit=1000", 1_000, False),
        ("/v1/points?limit=1&limit=1000", 1_000, False),
        ("/v1/points?limit=nan", 1_000, False),
        ("/v1/points?limit=1&q=nowhere", 20_000, False),
        ("/v1/snapshot?limit=1000", 0, False),
        ("/v1/snapshot?%6cimit=1000", 0, False),
        ("/v1/points?q=nowhere", 20_000, False),
        ("/v1/cards?limit=1", 0, False),
        ("/v1/driver-notices?for=server2", 0, False),
        ("/openapi.json", 0, False),
        ("/", 20_000, False),
    ],
)
def test_the_cost_of_a_read_follows_from_its_kind_and_size(app, target, points, is_cheap):
    assert (cost_of(app, target, points) < CHEAP_MS) == is_cheap


@pytest.mark.parametrize("path", ["/v1/points", "/v1/snapshot"])
def test_the_cost_of_a_list_grows_up_to_the_largest_page_of_the_node(app, path):
    def cost_ms(limit):
        return cost_of(app, f"{path}?limit={limit}", 20_000, Limits(page_size_max=5_000))

    assert cost_ms(5_000) == pytest.approx(5 * cost_ms(1_000))
    assert cost_ms(5_001) < cost_ms(1_000)  # the route refuses it


@pytest.mark.slow
def test_every_list_declares_a_cost_and_costs_the_same_with_its_default_limit(app):
    document = app.openapi()
    lists = 0
    for route in app.routes:
        if "GET" not in route.methods or route.path_format not in document["paths"]:
            continue
        operation = document["paths"][route.path_format]["get"]
        schema = operation["responses"]["200"].get("content", {}).get("application/json", {}).get("schema", {})
        schema = document["components"]["schemas"].get(schema.get("$ref", "").rpartition("/")[2], schema)
        limit = next((each["schema"] for each in operation.get("parameters", ()) if each["name"] == "limit"), None)
        if limit is not None or schema.get("type") == "array" or "items" in schema.get("properties", ()):
            lists += 1
            assert route.cost is not None, f"declare the cost of {route.path}: see nodes.api.costs.Cost"
        if limit is not None:
            plain_ms = cost_of(app, route.path, 20_000)
            assert plain_ms == cost_of(app, f"{route.path}?limit={limit.get('default', 100)}", 20_000) > 0, route.path
    assert lists > 30


@pytest.mark.parametrize("is_chunked", [True, False])
async def test_a_body_costs_the_bytes_that_have_arrived(tmp_path, monkeypatch, is_chunked):
    async with companies(tmp_path, ["server1"]) as net:
        monkeypatch.setattr(fair_queue, "WAITING_MAX", 0)  # so whatever asks for a turn is refused
        headers = net.operator().headers | {"Content-Type": "application/json"}
        url = f"{net.nodes['server1'].url}/v1/points/server1.a"
        for size, status in ((10, 200), (20_000, 429), (Limits().body_bytes_max, 413)):
            body = b'{"name": "A"}' + b" " * size
            async with net.session.patch(url, data=body, headers=headers, chunked=is_chunked or None) as response:
                assert response.status == status


@pytest.mark.parametrize(
    ("identity", "flow"),
    [
        (CallerIdentity(), ANONYMOUS),
        (CallerIdentity(Principal(Role.DRIVER, "ana", nodes=OURS)), Flow(CallerClass.DRIVER, "ana")),
        (CallerIdentity(Principal(Role.DRIVER, "ana"), sent_by="a2"), Flow(CallerClass.DRIVER, "ana")),
        (CallerIdentity(Principal(Role.NODE, "b2")), Flow(CallerClass.COMPANY, "b1")),
        (CallerIdentity(Principal(Role.DRIVER, "guest"), sent_by="b2"), Flow(CallerClass.COMPANY, "b1")),
        (CallerIdentity(Principal(Role.DRIVER, "any", nodes=frozenset({"b2"}))), Flow(CallerClass.COMPANY, "b1")),
        (CallerIdentity(Principal(Role.NODE, "a2")), Flow(CallerClass.NODE, "('10.0.0.2', 4711)")),
        (None, Flow(CallerClass.ANONYMOUS, "('10.0.0.2', 4711)")),
    ],
)
def test_strangers_share_one_turn_and_so_do_all_callers_of_another_company(identity, flow):
    node = SimpleNamespace(id="a1", foreign_nodes=ForeignNodes("a1", lambda: [OURS, THEIRS], lambda _: False))
    assert flow_of({SCOPE_KEY: identity, "client": ("10.0.0.2", 4711)}, node) == flow


async def test_a_greedy_driver_waits_and_is_then_refused_while_others_are_served(tmp_path, monkeypatch):
    monkeypatch.setattr(fair_queue, "WAITING_MAX", 3)
    monkeypatch.setattr(fair_queue, "_SEAT_S_MIN", 300)
    async with companies(tmp_path, ["server1"]) as net:
        greedy, other = (net.caller(net.token(Role.DRIVER, name)) for name in ("ana", "bia"))
        async with net.nodes["server1"].fair_queue.turn(Flow(CallerClass.DRIVER, "ana"), 5):
            lists = [asyncio.ensure_future(greedy.get("/v1/reservations?limit=1000")) for _ in range(4)]
            refused = await next(asyncio.as_completed(lists))
            assert (refused.status, refused.headers["Retry-After"]) == (429, "1")
            assert (await greedy.get("/v1/points/server1.a")).status == 200
            assert (await other.get("/v1/reservations?limit=1000")).status == 200
        assert sorted(reply.status for reply in await asyncio.gather(*lists)) == [200, 200, 200, 429]
        metrics = net.nodes["server1"].metrics.text().decode()
        assert 'recarga_turns_refused_total{caller="driver"} 1.0' in metrics
        assert 'recarga_turns_delayed_total{caller="operator"} 0.0' in metrics


def test_a_trip_is_expensive_only_if_many_points_are_near_its_stops():
    assert trip_cost_ms(10_000, []) == 0
    assert trip_cost_ms(10_000, [2_000] * 20) < CHEAP_MS < trip_cost_ms(10_000, [20_000])


async def test_a_search_of_another_node_waits_for_the_turn_only_if_it_is_expensive(tmp_path, monkeypatch):
    monkeypatch.setattr(fair_queue, "WAITING_MAX", 0)  # so whatever asks for a turn is refused
    async with companies(tmp_path, ["server1"]) as net:
        peer = net.caller(net.token(Role.NODE, "server2"))
        search = {"filters": {}, "after": "", "limit": 1_000}
        assert (await peer.send("POST", "/v1/held-points", search)).status == 200
        monkeypatch.setattr(costs, "_ROW_MS", CHEAP_MS)
        assert (await peer.send("POST", "/v1/held-points", search)).status == 429
