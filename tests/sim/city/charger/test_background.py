"""Which stations ``recarga up`` starts. That they charge: ``tests/sim/cli/demo/test_up.py``."""

import asyncio

from sim.city.charger import background
from sim.city.charger.background import charge_in_background, plan_quiet_station, plan_stations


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


async def test_the_stations_end_only_when_the_slowest_has_reported_its_charges(monkeypatch):
    """The caller stops the nodes next, and a station without a charge ends much sooner than the others."""
    running = asyncio.Barrier(3)
    ended = []

    async def run(plan, number, *_):
        try:
            await running.wait()
            await asyncio.Event().wait()
        finally:
            for _ in range(20 * number):
                await asyncio.sleep(0)
            ended.append(plan.id)

    monkeypatch.setattr(background, "_run", run)
    plans = [plan_quiet_station("http://a", point_id, 22_000) for point_id in ("a.quick", "a.slow")]
    charging = asyncio.create_task(charge_in_background(plans, print))
    await running.wait()
    charging.cancel()
    await asyncio.wait([charging])
    assert ended == ["DEMO-a.quick", "DEMO-a.slow"]
