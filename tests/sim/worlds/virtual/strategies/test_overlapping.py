"""The calendar of the strategies for study."""

from types import SimpleNamespace

from sim.worlds.virtual.strategies.overlapping import Overlapping


def test_a_reservation_that_is_set_aside_blocks_nobody_until_it_is_put_back():
    held = {name: SimpleNamespace(id=name, start_ms=0, end_ms=10) for name in ("r1", "r2")}
    overdue = {"r1": held["r1"]}
    calendar = Overlapping(held, overdue)
    assert (len(calendar), calendar.first().reservation_id) == (1, "r2")
    overdue.clear()
    assert (len(calendar), calendar.first().reservation_id) == (2, "r1")
