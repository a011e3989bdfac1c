"""Which requests are expensive, who shares a turn, and what a greedy caller gets."""

import asyncio
from types import SimpleNamespace

import pytest

from nodes.api import costs
from nodes.api.costs import read_cost_ms, trip_cost_ms
from nodes.api.middleware.caller import SCOPE_KEY, CallerIdentity
from nodes.api.middleware.fair_share import flow_of
from nodes.cluster.rivals import Rivals
from nodes.config import Limits
from nodes.requests.principal import Principal, Role
from nodes.util import fair_queue
from nodes.util.fair_queue import ANONYMOUS, CHEAP_MS, CallerClass, Flow
from tests.nodes.drivers.companies import companies

OURS = frozenset({"a1", "a2"})
THEIRS = frozenset({"b1", "b2"})


@pytest.mark.parametrize(
    ("target", "points", "is_cheap"),
    [
        ("/v1/points/server1.a", 20_000, True),
        ("/v1/reservations?driver_id=ana", 20_000, True),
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
def test_the_cost_of_a_read_follows_from_its_kind_and_size(target, points, is_cheap):
    path, _, query = target.partition("?")
    assert (read_cost_ms(path, query, points, Limits()) < CHEAP_MS) == is_cheap


@pytest.mark.parametrize("path", ["/v1/points", "/v1/snapshot"])
def test_the_cost_of_a_list_grows_up_to_the_largest_page_of_the_node(path):
    def cost_ms(limit):
        return read_cost_ms(path, f"limit={limit}", 20_000, Limits(page_size_max=5_000))

    assert cost_ms(5_000) == pytest.approx(5 * cost_ms(1_000))
    assert cost_ms(5_001) < cost_ms(1_000)  # the route refuses it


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
    node = SimpleNamespace(id="a1", rivals=Rivals("a1", lambda: [OURS, THEIRS], lambda _: False))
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
