"""The view's rules: its size, the state of hosts and points, and who may press its buttons."""

import json
from random import Random
from types import SimpleNamespace

import pytest

from sim.measure.drivers.point_waits import PointPeriod, PointWaits
from sim.measure.faults.effects import Faults
from sim.measure.gossip_counts import GossipCounts
from sim.report.watch.hosts import is_active, state_of
from sim.report.watch.layout import PLACES_MAX, Layout
from sim.report.watch.occupancy import Occupancy, Use
from sim.report.watch.server import create_app
from sim.runs.spectator import Order


def test_a_large_network_gets_groups_and_coarser_frames():
    rng = Random(1)
    node_ids = [f"n{number}" for number in range(200)]
    locations = {f"{node_id}.p{number}": (rng.random(), rng.random()) for node_id in node_ids for number in range(20)}
    layout = Layout(node_ids, locations, {"n77"})
    assert layout.rows == ["n77", "n0", "n1", "n2", "n3", "195 others"]
    assert len(layout.places) <= PLACES_MAX
    assert sum(place.points for place in layout.places) == 4_000
    assert layout.replay_frame_s(900) > Layout(["n0"], {}, ()).replay_frame_s(900)
    assert 31_536_000 / layout.replay_frame_s(31_536_000) < 250


@pytest.mark.parametrize(
    ("kind", "node", "more", "from_s", "states"),
    [
        ("crash", "a", {}, 5, ["up", "up", "up"]),
        ("crash", "a", {}, 15, ["dead", "up", "up"]),
        ("crash", "a", {}, 25, ["starting", "up", "up"]),
        ("crash", "a", {}, 35, ["up", "up", "up"]),
        ("broker_pause", None, {}, 15, ["up", "up", "paused"]),
        ("partition", None, {"groups": [["a"], ["b"]]}, 15, ["up", "cut off", "up"]),
        ("partition", None, {"groups": [["a"], ["b", "vehicles"]]}, 15, ["cut off", "up", "cut off"]),
        ("loss", None, {}, 15, ["up", "up", "up"]),
    ],
)
def test_a_fault_changes_the_state_of_its_hosts(kind, node, more, from_s, states):
    faults = Faults()
    for at_s, state in ((10, "broken"), (20, "mending"), (30, "mended")):
        faults.add(kind, node, at_s * 10**9, 0, {"state": state, **more})
    active = [fault for fault in faults.without_requests() if is_active(fault, from_s, from_s + 1)]
    assert [state_of(host, active, from_s) for host in ("a", "b", "broker")] == states


@pytest.mark.parametrize(("is_exact", "overlap"), [(True, [[0, 1, 0, 0, 0, 0]]), (False, [])])
def test_only_stored_reservations_that_overlap_are_a_double_booking(is_exact, overlap):
    occupancy = Occupancy({"a.p": 0}, is_exact=is_exact)
    for window in ((0, 10), (10, 30), (20, 30)):
        occupancy.add(Use.RESERVED, PointPeriod("a.p", *window))
    assert occupancy.changes_until(10) == [[0, 0, 0, 0, 1, 0]]
    assert occupancy.changes_until(20) == overlap
    assert occupancy.changes_until(30) == [[0, 0, 0, 0, 0, 0]]


def test_a_driver_waits_from_a_refusal_until_the_next_decision():
    waits = PointWaits()
    waits.take({"vehicle": 1, "point": "a.p", "error": "window-taken"}, 5)
    waits.take({"vehicle": -1, "point": "a.p", "error": "window-taken"}, 6)
    waits.take({"vehicle": 1, "point": "a.q"}, 9)
    assert waits.periods == [PointPeriod("a.p", 5, 9)]


def test_gossip_has_no_rate_across_a_restart_or_beyond_the_samples():
    counts = GossipCounts([0, 10], [{"a": (10, 20), "b": (9, 9)}, {"a": (15, 40), "b": (1, 1), "c": (1, 1)}])
    assert counts.rates_at(5) == {"a": (0.5, 2.0)}
    assert counts.rates_at(11) == {}


@pytest.mark.parametrize(
    ("path", "host", "takes_faults", "status"),
    [
        ("/secret/faults", "a", True, 202),
        ("/guess/faults", "a", True, 404),
        ("/gü/end", "a", True, 404),
        ("/secret/faults", "another", True, 409),
        ("/secret/faults", "a", False, 409),
    ],
)
async def test_an_order_needs_the_secret_and_a_host_of_the_run(path, host, takes_faults, status):
    orders = []
    run = SimpleNamespace(breakable=["a"], takes_faults=takes_faults, accept=lambda order: order, status=dict)
    app = create_app(run, "secret", orders.append)
    sent = []

    async def receive():
        return {"type": "http.request", "body": json.dumps({"action": "kill", "host": host, "seconds": 5}).encode()}

    async def send(message):
        sent.append(message)

    headers = [(b"content-type", b"application/json")]
    await app({"type": "http", "method": "POST", "path": path, "query_string": b"", "headers": headers}, receive, send)
    assert sent[0]["status"] == status
    assert orders == ([Order("kill", "a", 5)] if status == 202 else [])
