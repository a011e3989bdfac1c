"""The points of a run without nodes."""

import random

import pytest

from nodes.domain.commands import Cancel, PlugIn, Reserve, Stop
from nodes.requests.request import Request
from sim.fleet.client.target import PointSearch
from sim.worlds.model.points import ModelPoints

MINUTE = 60_000
POINT = {"name": "P", "max_power_w": 11_000, "price_per_kwh_minor": 99, "connector": "IEC_62196_T2"}
TERMS = {"no_show_s": 300, "cancel_until_s": 0}


@pytest.mark.parametrize("seed", range(10))
def test_a_search_finds_all_free_points_whatever_earlier_ones_found(seed: int) -> None:
    """While windows become free by cancellations, no-shows and early stops."""
    chance = random.Random(seed)
    now_ms = 1_800_000_000_000
    entries = [
        {"id": f"p{number}", **POINT, "location": {"lat": 1.0, "lon": 1.0}, "terms": TERMS} for number in range(4)
    ]
    points = ModelPoints({"node": {"points": entries}}, now_ms, lambda _: None)
    for _ in range(1_500):
        now_ms += chance.randrange(MINUTE)
        start_ms = now_ms + chance.randrange(60 * MINUTE)
        end_ms = start_ms + chance.randrange(5 * MINUTE, 60 * MINUTE)
        search = PointSearch(lat=1.0, lon=1.0, radius_m=100, limit=10, free_from_ms=start_ms, free_until_ms=end_ms)
        found = points.search(search, now_ms)
        points.catch_up(now_ms)
        assert found == [each.id for each in points if each.calendar.conflict(start_ms, end_ms) is None]

        point = chance.choice(list(points))
        commands = [Reserve("ana", start_ms, end_ms)] * 9 + [PlugIn("ana")]
        if point.reservations:
            commands.append(Cancel(chance.choice(list(point.reservations)), "ana"))
        if point.session is not None:
            commands.append(Stop(point.session.id))
        points.ask(Request(point.id, chance.choice(commands)), now_ms)
