"""Summaries of points, at a node whose points and peers are played by the test."""

import asyncio
from dataclasses import replace
from random import Random
from types import SimpleNamespace

import orjson
import pytest

from nodes.cluster.fan_out import FanOut
from nodes.domain.events import PointChanged
from nodes.domain.point import Connector, Location, PointSpec
from nodes.features.cells.summary import Summaries
from nodes.responses.response import Response
from tests.nodes.features.cells.played_node import DOWN, ME, Actor, alive, view_of
from tests.nodes.manual_clock import ManualClock

SPEC = PointSpec("Quay", Location(10, 10), 22_000, Connector.CHADEMO, 100, company="Volt")
GROUP = {"lat": -8.0, "lon": -35.0, "count": 7, "level": 5}
PART = {"groups": [GROUP], "without_location": 2, "connectors": ["MCS"], "companies": {"a": "Amp"}, "missing": []}


class Owner:
    """A node with these points. Its peers ``a`` and ``b`` give their ``replies``."""

    def __init__(self, *specs):
        self.specs = list(specs)
        self.actor = Actor()
        self.actor.points = lambda: [SimpleNamespace(spec=spec) for spec in self.specs]
        self.clock = ManualClock()
        self.replies = dict.fromkeys("ab", Response(200, orjson.dumps(PART)))
        self.asked = []
        fan_out = FanOut(self.actor.config, view_of(alive("a"), alive("b")), self.clock, self._ask)
        self.summaries = Summaries(self.actor, fan_out, self.clock)

    async def _ask(self, request):
        self.asked.append(request.point_id)
        return self.replies[request.point_id]

    async def own(self):
        return (await self.summaries.of_node()).json()

    async def network(self):
        return (await self.summaries.of_network()).json()


def total(summary):
    return sum(group["count"] for group in summary["groups"])


async def test_a_summary_has_the_durable_points_that_are_not_retired():
    retired = replace(SPEC, retired_ms=1, connector=Connector.MCS)
    owner = Owner(SPEC, SPEC, retired, replace(SPEC, location=Location(None, None), connector=None))
    assert await owner.own() == {
        "groups": [{"lat": 10, "lon": 10, "count": 2, "level": 18}],
        "without_location": 1,
        "connectors": ["CHADEMO"],
        "companies": {ME: "Volt"},
        "missing": [],
    }
    assert owner.actor.is_durable


async def test_many_points_make_few_groups_that_keep_towns_apart():
    rng = Random(1)
    places = [Location(town + rng.random() / 10, rng.random() / 10) for town in (10, 11) for _ in range(500)]
    groups = (await Owner(*(replace(SPEC, location=place) for place in places)).own())["groups"]
    assert 64 <= len(groups) <= 256
    assert [sum(group["count"] for group in groups if int(group["lat"]) == town) for town in (10, 11)] == [500, 500]


async def test_a_nodes_own_summary_is_kept_until_a_point_changes():
    owner = Owner(SPEC)
    await owner.own()
    owner.specs.append(SPEC)
    owner.summaries.on_durable([SimpleNamespace(event="a reservation")])
    assert total(await owner.own()) == 1
    owner.summaries.on_durable([SimpleNamespace(event=PointChanged(SPEC, False, None))])
    assert total(await owner.own()) == 2


async def test_many_pages_cost_each_node_one_request_a_minute():
    owner = Owner(SPEC)
    summary, *_ = await asyncio.gather(*(owner.network() for _ in range(5)))
    assert (total(summary), summary["without_location"], summary["connectors"]) == (15, 4, ["CHADEMO", "MCS"])
    assert summary["companies"] == {"a": "Amp", "b": None, ME: "Volt"}
    await owner.clock.advance(59)
    await owner.network()
    assert owner.asked == ["a", "b"]
    await owner.clock.advance(2)
    await owner.network()
    assert owner.asked == ["a", "b", "a", "b"]


async def test_only_a_missing_node_is_asked_again_sooner():
    owner = Owner()
    owner.replies["b"] = DOWN
    await owner.network()
    assert [lack["node"] for lack in (await owner.network())["missing"]] == ["b"]
    owner.replies["b"] = owner.replies["a"]
    await owner.clock.advance(11)
    summary = await owner.network()
    assert (total(summary), summary["missing"], owner.asked) == (14, [], ["a", "b", "b"])


@pytest.mark.parametrize(
    "flaw",
    [
        {"groups": [GROUP] * 257},
        *({"groups": [GROUP | wrong]} for wrong in ({"lat": 91}, {"count": 0}, {"count": 2**62}, {"level": 19})),
        {"connectors": ["x" * 41]},
        {"companies": {"b": "x" * 201}},
        {"companies": []},
        {"without_location": -1},
    ],
)
async def test_a_node_with_an_invalid_summary_is_missing(flaw):
    owner = Owner()
    owner.replies["b"] = Response(200, orjson.dumps(PART | flaw))
    summary = await owner.network()
    assert (total(summary), [lack["node"] for lack in summary["missing"]]) == (7, ["b"])
