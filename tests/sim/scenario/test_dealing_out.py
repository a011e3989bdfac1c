"""``network.points`` and the nodes of companies are dealt out, so that a scenario fits any number of nodes."""

import pytest

from nodes.domain.ids import owner_of
from nodes.util.documents import DocumentError
from sim.city.city import build_city, kinds_of
from sim.engine.randomness import Randomness
from sim.scenario.load import load_scenario, scenario_from_data


def network_of(**network):
    return scenario_from_data({"name": "s", "time": {"duration_s": 60}, "network": network}, "s").scenario.network


def test_points_keep_their_places_kinds_and_popularity_with_any_number_of_nodes():
    kinds = [{"max_power_w": 11_000}, {"max_power_w": 50_000}]
    networks = [network_of(nodes=nodes, points=100, kinds=kinds) for nodes in (1, 3)]
    one, three = (build_city(network, 1, Randomness(7)) for network in networks)
    assert [(point.place, point.max_power_w) for point in one.points] == [
        (point.place, point.max_power_w) for point in three.points
    ]
    assert [sum(owner_of(point.id) == node for point in three.points) for node in three.node_ids] == [33, 33, 34]
    powers_w = {point_id: kind.max_power_w for point_id, kind in kinds_of(networks[1], three, Randomness(7))}
    assert powers_w == {point.id: point.max_power_w for point in three.points}


def test_a_later_key_for_points_replaces_an_inherited_one(tmp_path):
    (tmp_path / "s.yaml").write_text("name: s\nextends: smoke\nnetwork: {points: 50}\n")
    inherited = load_scenario(tmp_path / "s.yaml").scenario.network
    overridden = load_scenario(tmp_path / "s.yaml", ["network.points_per_node=7"]).scenario.network
    assert (inherited.points, inherited.points_per_node) == (50, None)
    assert (overridden.points, overridden.points_per_node) == (None, 7)


def test_companies_get_named_nodes_then_counted_nodes_and_share_the_rest():
    companies = [
        {"name": "a"},
        {"name": "b", "nodes": 2},
        {"name": "c", "nodes": ["server1"]},
        {"name": "d", "share": 2},
    ]
    assert [company.nodes for company in network_of(nodes=6, companies=companies).companies] == [
        ["server5"],
        ["server2", "server3"],
        ["server1"],
        ["server4", "server6"],
    ]


@pytest.mark.parametrize(
    ("network", "path", "message"),
    [
        ({"points": 10, "points_per_node": 5}, "network.points", "can't be combined with points_per_node"),
        ({"points": 2, "nodes": 3}, "network.points", "expected 3 to 60000"),
        ({"points": 20_001, "nodes": 1}, "network.points", "expected 1 to 20000"),
        (
            {"nodes": 2, "companies": [{"name": "a", "nodes": 2}, {"name": "b"}]},
            "network.companies",
            "at least 3 nodes",
        ),
        ({"nodes": 2, "companies": [{"name": "a", "nodes": 1}]}, "network.companies", "none has server2"),
        ({"nodes": 51, "companies": [{"name": "a"}]}, "network.companies[0]", "at most 50"),
    ],
)
def test_what_cannot_be_dealt_out_is_refused_at_its_key(network, path, message):
    with pytest.raises(DocumentError) as caught:
        network_of(**network)
    (problem,) = caught.value.problems
    assert problem.path == path
    assert message in problem.message
