"""The simulated world notices a view that goes back, however briefly."""

from tests.sim.worlds.virtual.small_world import SmallWorld


def test_only_an_older_version_of_a_point_that_is_still_in_the_view_is_a_setback(tmp_path):
    setbacks = []

    async def body(small):
        small.world.record_view_setbacks(lambda *setback: setbacks.append(setback))
        view = small.world.hosts["server1"].node.view
        point_id, known = next(iter(view.points.items()))
        view.put(point_id, (1, 9), known.data)
        view.put(point_id, (1, 8), known.data)
        view.forget(point_id)
        view.put(point_id, known.version, known.data)
        assert setbacks == [("server1", point_id, (1, 9), (1, 8))]

    SmallWorld(tmp_path).play(body)
