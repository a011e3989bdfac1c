"""A node tells each load test how long its queues have been since that test last asked."""

import asyncio

from nodes.actors.peaks import Peaks
from tests.nodes.running import POINT, ok, running_node


def test_a_queue_that_stays_long_keeps_its_mark():
    lengths = {"a": 3, "b": 0}
    peaks = Peaks(lengths.__getitem__)
    for name, length in (("a", 7), ("a", 3), ("b", 1)):
        peaks.note(name, length)
    assert [peaks.take(), peaks.take()] == [{"a": 7, "b": 1}, {"a": 3}]


async def test_one_reader_takes_no_marks_from_another(tmp_path):
    async with running_node(tmp_path) as client:

        async def used_points(after):
            periods = (await ok(client, "GET", f"/v1/load-tests/activity?after={after}"))["periods"]
            return periods[-1]["number"], {point_id for period in periods for point_id in period["mailboxes"]}

        first, _ = await used_points(0)
        await asyncio.gather(*(ok(client, "POST", "/v1/points", {"id": name, **POINT}) for name in "ab"))
        second, seen_by_one = await used_points(first)
        _, seen_by_other = await used_points(first)
        assert seen_by_one == seen_by_other == {"server1.a", "server1.b"}
        assert (await used_points(second))[1] == set()
