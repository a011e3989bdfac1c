"""The oracle of overload: arithmetic on the CPU costs says how many requests the nodes must decide."""

import os
from collections import Counter
from random import Random
from typing import NamedTuple

import pytest

from nodes.actors.admission import Admission
from sim.audit import audit
from sim.records.history import read_history
from sim.runs.run_folder import RunFolder
from sim.runs.virtual_run import VirtualRun
from sim.scenario.cpu import default_profile
from sim.scenario.load import scenario_from_data
from sim.studies.planted_bugs import find
from sim.worlds.virtual.cpu import REFUSAL_SHARE

pytestmark = pytest.mark.slow

SEEDS = range(int(os.environ.get("OVERLOAD_SEEDS", "3")))
RESERVE_S = 0.004
FORWARD_S = 0.005
TIMEOUT_S = 5
LOAD_S = 14
CROWD = 50


class Exchange(NamedTuple):
    due_s: float
    answered_s: float
    status: int | None
    point: str

    @property
    def is_decided(self):
        return self.status in (201, 409)


def play(folder, crowds, nodes=1, points_per_node=1, faults=(), **virtual):
    """Play crowds against nodes with a slow CPU, and return the requests to reserve."""
    profile = default_profile().model_dump()
    profile["loop_us"] |= {"reserve": RESERVE_S * 1e6, "forward": FORWARD_S * 1e6}
    scenario = {
        "name": "overload",
        "time": {"duration_s": LOAD_S + 3 * TIMEOUT_S},
        "network": {"nodes": nodes, "points_per_node": points_per_node},
        "fleet": {"crowds": crowds},
        "faults": list(faults),
        "virtual": {"cpu": profile, **virtual},
    }
    VirtualRun(scenario_from_data(scenario, "overload"), RunFolder(folder), "test", lambda _: None).play()
    asked = {}
    found = []
    for line in read_history(folder / "history.jsonl"):
        if (line.get("class"), line["f"], line["type"]) == ("crowd", "reserve", "invoke"):
            asked[line["process"]] = line
        elif invoke := asked.pop(line["process"], None):
            found.append(Exchange(invoke["time_ns"] / 1e9, line["time_ns"] / 1e9, line.get("status"), invoke["point"]))
    return found


def steady(per_s, points):
    """Return crowds that ask at an even rate, for each point in turn."""
    gap_s = round(CROWD / per_s, 4)
    every = {"drivers": CROWD, "within_s": gap_s, "every_s": gap_s * len(points), "until_s": LOAD_S}
    return [
        every | {"at_s": turn * gap_s, "point": point} for turn, point in enumerate(points) if turn * gap_s < LOAD_S
    ]


def drawn_network(rng):
    """Return the network's size, the wanted points, and the rate at which the busiest node is saturated."""
    nodes = rng.randint(1, 5)
    wanted = rng.choice([1, 2, rng.randint(3, 50)])
    per_node = -(-wanted // nodes)
    points = [f"server{n % nodes + 1}.p{n // nodes + 1:0{len(str(per_node))}}" for n in range(wanted)]
    owned = Counter(point.partition(".")[0] for point in points)
    shares = [owned[f"server{number + 1}"] / wanted for number in range(nodes)]
    cost_s = max(share * RESERVE_S + (1 - share) / nodes * (RESERVE_S + FORWARD_S) for share in shares)
    return {"nodes": nodes, "points_per_node": per_node}, points, 1 / cost_s


def violations(folder):
    return {found["check"] for promise in audit(folder).to_json().values() for found in promise["violations"]}


@pytest.mark.parametrize("seed", SEEDS)
def test_nodes_keep_deciding_under_any_load_and_recover(tmp_path, seed):
    rng = Random(seed)
    network, points, capacity = drawn_network(rng)
    load = rng.uniform(0.5, 3)
    afterwards = {"drivers": 10, "at_s": LOAD_S + 2 * TIMEOUT_S, "within_s": 1, "point": points[0]}
    requests = play(tmp_path, [*steady(load * capacity, points), afterwards], **network)

    from_s = TIMEOUT_S + 1
    rate = sum(each.is_decided and from_s <= each.answered_s < LOAD_S for each in requests) / (LOAD_S - from_s)
    bound = min(load, (1 - load * REFUSAL_SHARE) / (1 - REFUSAL_SHARE))
    assert rate >= 0.8 * bound * capacity
    late = [each for each in requests if each.due_s >= afterwards["at_s"]]
    assert [each.is_decided and each.answered_s - each.due_s < 0.1 for each in late] == [True] * 10
    assert not violations(tmp_path)


@pytest.mark.parametrize("seed", SEEDS)
def test_a_burst_that_fits_into_its_deadline_is_decided(tmp_path, seed):
    network, points, capacity = drawn_network(Random(seed))
    drivers = int(capacity * TIMEOUT_S / 2 / len(points))
    requests = play(tmp_path, [{"drivers": drivers, "at_s": 1, "point": point} for point in points], **network)
    assert [each.is_decided for each in requests] == [True] * drivers * len(points)


def test_a_stampede_hardly_delays_another_point_and_is_refused_early(tmp_path):
    other = {"drivers": 1, "every_s": 1, "until_s": LOAD_S, "point": "server1.p2"}
    requests = play(tmp_path, [*steady(1.6 / RESERVE_S, ["server1.p1"]), other], points_per_node=2)
    assert all(
        each.is_decided and each.answered_s - each.due_s < 1.5 for each in requests if each.point == "server1.p2"
    )
    refused_after_s = sorted(each.answered_s - each.due_s for each in requests if each.status == 503)
    assert refused_after_s[len(refused_after_s) // 2] < 1


@pytest.mark.parametrize(("limit", "status"), [("mailbox_capacity", 429), ("requests_max", 503)])
def test_a_users_limit_turns_a_burst_away(tmp_path, limit, status):
    requests = play(tmp_path, [{"drivers": 400, "at_s": 1}], limits={limit: 100})
    assert {each.status for each in requests} == {201, 409, status}
    assert not violations(tmp_path)


def test_the_audit_notices_a_collapse(tmp_path, monkeypatch):
    (change,) = find("admission-switched-off").changes
    monkeypatch.setattr(Admission, "try_begin", change.replacement)
    play(tmp_path, steady(2 / RESERVE_S, ["server1.p1"]))
    assert violations(tmp_path) == {"collapse"}


def test_a_frozen_node_has_not_collapsed(tmp_path):
    freeze = {"kind": "pause", "node": "server1", "at_s": 1, "for_s": 10}
    requests = play(tmp_path, steady(0.5 / RESERVE_S, ["server1.p1"]), faults=[freeze])
    assert sum(each.status is None for each in requests) > 500
    assert not violations(tmp_path)
