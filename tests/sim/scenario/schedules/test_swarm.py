"""The scenarios of an exploration: different, valid, and repeated by their seeds."""

import json
from collections import Counter
from dataclasses import replace
from pathlib import Path
from typing import Any, get_args

import pytest

from nodes.config import Limits
from nodes.util.fault_points import FAULT_POINTS
from sim.scenario.load import load_scenario
from sim.scenario.partners import Lie
from sim.scenario.random_faults import RandomFaults
from sim.scenario.schedules.plan import plan_faults
from sim.scenario.schedules.swarm import TINY, swarm
from sim.scenario.schema import Scenario

pytestmark = pytest.mark.slow

Json = dict[str, Any]
EXPLORATION = Path(__file__).parents[4] / "scenarios" / "exploration.yaml"
SEEDS = range(1, 201)


@pytest.fixture(scope="module")
def data() -> Json:
    return load_scenario(EXPLORATION).resolved


@pytest.fixture(scope="module")
def worlds(data: Json) -> list[Json]:
    return [swarm(data, seed) for seed in SEEDS]


def scenario(data: Json) -> Scenario:
    return Scenario.model_validate_json(json.dumps(data))


def test_every_seed_gives_a_valid_scenario_with_all_faults_listed(worlds: list[Json]) -> None:
    """It is written to the run's folder, replayed from there, and shrunk fault by fault."""
    for seed, world in zip(SEEDS, worlds, strict=True):
        played = scenario(world)
        assert played.seed == seed
        assert "random_faults" not in world
        assert plan_faults(played) == played.faults
        assert played.virtual.shuffle
        assert played.virtual.exploration
        assert isinstance(played.virtual.node_limits(), Limits)


def test_the_same_seed_draws_the_same_scenario(data: Json, worlds: list[Json]) -> None:
    """Reports name the seed only."""
    before = json.dumps(data)
    assert swarm(data, 5) == worlds[4]
    assert json.dumps(data) == before, "the scenario itself is not changed"
    assert len({json.dumps(world) for world in worlds}) == len(worlds)


def test_each_feature_occurs_in_some_seeds_and_not_in_others(worlds: list[Json]) -> None:
    """That is the idea of swarm testing: features mask one another."""
    kinds = Counter(kind for world in worlds for kind in {fault["kind"] for fault in world["faults"]})
    assert 0 < kinds.pop("restore") < 0.1 * len(worlds), "a world in which nothing else breaks"
    assert set(kinds) == set(RandomFaults.model_fields) - {"takeover", "failover", "aimed"}, (
        "these need rates of the scenario"
    )
    places = Counter(place for world in worlds for place in world["virtual"]["buggify"])
    assert set(places) == set(FAULT_POINTS)
    limits = Counter(name for world in worlds for name in world["virtual"]["limits"])
    assert set(limits) == set(TINY)
    for counts, low, high in ((kinds, 0.15, 0.5), (places, 0.1, 0.4), (limits, 0.15, 0.4)):
        assert all(low * len(worlds) < count < high * len(worlds) for count in counts.values()), counts
    for name in ("through_api", "links", "crash_at_commit_share", "repeat_share", "nuisance_per_hour", "faults"):
        having = sum(bool(world["virtual"].get(name, world.get(name))) for world in worlds)
        assert 0 < having < len(worlds), name


def test_settings_of_the_scenario_are_kept(data: Json) -> None:
    """Everything else varies around them."""
    said = data | {
        "virtual": {"latency_ms": 7, "limits": {"mailbox_capacity": 3}, "through_api": True, "shuffle": False},
        "random_faults": {"crash": {"per_hour": 0}, "loss": {"per_hour": 30, "for_s": 5, "share": 0.5}},
    }
    for seed in range(1, 21):
        world = swarm(said, seed)
        assert world["virtual"] | said["virtual"] == world["virtual"]
        losses = [fault for fault in world["faults"] if fault["kind"] == "loss"]
        assert losses
        assert all(fault["share"] == 0.5 and fault["for_s"] <= 5 for fault in losses)
        assert all(fault["kind"] != "crash" for fault in world["faults"])


def test_faults_of_the_scenario_are_kept(data: Json) -> None:
    own = {"at_s": 100.0, "kind": "crash", "for_s": 60.0, "node": "server2"}
    for seed in range(1, 6):
        assert own in swarm(data | {"faults": [own]}, seed)["faults"]


def test_a_fixed_setting_changes_no_other_draw(data: Json, worlds: list[Json]) -> None:
    """A fixed latency must not give other faults, in a seed with mixed faults."""
    drawn = next(world for world in worlds if len(world["faults"]) > 2)
    fixed = swarm(data | {"virtual": {"latency_ms": 1}}, drawn["seed"])
    assert fixed["faults"] == drawn["faults"]
    assert fixed["virtual"] | {"latency_ms": None} == drawn["virtual"] | {"latency_ms": None}


def test_some_seeds_have_one_long_fault_and_no_other_cause_of_failure(worlds: list[Json]) -> None:
    single = [world for world in worlds if {fault["for_s"] for fault in world["faults"]} == {300}]
    assert 0.1 < len(single) / len(worlds) < 0.3
    kinds = {tuple(fault["kind"] for fault in world["faults"]) for world in single}
    assert kinds == {("crash",), ("broker_crash",), ("one_way", "one_way")}
    assert not any(world["virtual"][key] for world in single for key in ("links", "buggify", "crash_at_commit_share"))


def test_tiny_limits_are_below_the_defaults() -> None:
    """Runs would reach larger ones less often."""
    for name, values in TINY.items():
        for value in values:
            replace(Limits(), **{name: value})
            assert value < getattr(Limits(), name) or name in ("gossip_flush_ms", "digest_ms", "point_gossip_ms")


def test_only_scenarios_with_stations_draw_what_happens_to_them(data: Json, worlds: list[Json]) -> None:
    """Given settings are kept."""
    assert not any("stations" in world["network"] for world in worlds)
    given = {"per_node": 1, "restarts_per_hour": 7}
    with_stations = data | {"network": data["network"] | {"stations": given}}
    drawn = [swarm(with_stations, seed)["network"]["stations"] for seed in SEEDS]
    assert {each["restarts_per_hour"] for each in drawn} == {7}
    assert len({each["offline_per_hour"] for each in drawn}) > 2


def test_only_stations_with_quirks_draw_how_common_those_are(data: Json) -> None:
    """In some seeds all stations are well-behaved, because quirks hide other bugs."""

    def shares(stations: Json) -> set[float | None]:
        scenario = data | {"network": data["network"] | {"stations": stations}}
        return {swarm(scenario, seed)["network"]["stations"].get("quirk_share") for seed in range(1, 25)}

    assert shares({"per_node": 1}) == {None}
    assert shares({"per_node": 1, "quirks": ["no-stop"]}) == {0, 0.1, 0.25, 0.5}


def companies_of_seeds(*changes: str) -> list[list[Json]]:
    data = load_scenario(Path("companies_exploration"), changes).resolved
    return [swarm(data, seed)["network"]["companies"] for seed in range(1, 61)]


def test_some_seeds_have_one_liar_and_some_a_restored_owner() -> None:
    drawn = companies_of_seeds()
    liars = Counter(sum("lies" in company for company in companies) for companies in drawn)
    assert liars.keys() == {0, 1}
    assert 20 <= liars[1] <= 40
    assert {lie for companies in drawn for company in companies for lie in company.get("lies", ())} == set(
        get_args(Lie)
    )
    assert 5 <= sum("restored_after_bills" in company for companies in drawn for company in companies) <= 25


def test_a_scenario_that_sets_lies_gets_no_other_liar() -> None:
    drawn = companies_of_seeds("network.companies.1.lies=[]")
    assert not any(company.get("lies") for companies in drawn for company in companies)


def test_a_companys_only_node_never_starts_from_an_old_backup(monkeypatch: pytest.MonkeyPatch) -> None:
    """Nobody would stop it."""
    monkeypatch.setattr("sim.scenario.schedules.swarm._OLD_BACKUP_SHARE", 1)
    data = load_scenario(Path("companies"), ["time.duration_s=4200"]).resolved
    restored = {fault["node"] for seed in range(1, 13) for fault in swarm(data, seed)["faults"]}
    assert restored == {"brisa-north", "brisa-south"}


def test_companies_whose_searches_are_checked_keep_their_addresses(data: Json) -> None:
    """Otherwise a node that starts without the broker may know no other node."""
    companies = [{"name": "A", "nodes": ["a"], "lies": ["searches"]}, {"name": "B", "nodes": ["b"]}]
    moving = {"network": {"nodes": ["a", "b"], "companies": companies}, "random_faults": {"move": {"per_hour": 30}}}
    assert {fault["address"] for fault in swarm(data | moving, 1)["faults"] if fault["kind"] == "move"} == {"kept"}
