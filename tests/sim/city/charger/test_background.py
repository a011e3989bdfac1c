"""Which stations ``recarga up`` starts. That they charge: ``tests/sim/cli/demo/test_up.py``."""

from sim.city.charger.background import plan_stations


def points(node_id: str, count: int) -> list[tuple[str, int]]:
    return [(f"{node_id}.p{number}", 22_000 + number) for number in range(count)]


def test_each_node_with_enough_points_gets_a_station_for_the_last_ones() -> None:
    """People begin with the first points, so those stay free."""
    urls = {"server1": "http://a", "server2": "http://b", "server3": "http://c"}
    first, third = plan_stations(
        urls, {"server1": points("server1", 20), "server2": points("server2", 3), "server3": points("server3", 4)}
    )
    assert (first.node_url, first.point_ids) == ("http://a", ("server1.p17", "server1.p18", "server1.p19"))
    assert (first.power_w, first.site_limit_w, third.site_limit_w) == (22_017, 22_017, None)
    assert (third.node_url, third.point_ids, third.id) == ("http://c", ("server3.p3",), "DEMO-3")
    assert not set(first.drivers) & set(third.drivers)
    assert len(first.drivers) < len(first.point_ids)
