"""An exploration fails if a point changes between two of its messages."""

import pytest

from nodes.actors.node_actor import NodeActor
from sim.studies.explore.one_seed import play
from sim.studies.explore.outcome import MAILBOX
from sim.studies.explore.task import Task

SCENARIO = {
    "name": "mailbox",
    "time": {"duration_s": 5, "drain_s": 5},
    "network": {"nodes": 1, "points_per_node": 1},
    "fleet": {"vehicles": 6},
}


def outside_writes(monkeypatch, write, *, is_exploration=True):
    """Return field and point of each finding of a run in which ``write`` gets the point before every request."""
    deliver = NodeActor._deliver

    async def write_and_deliver(self, envelope, actor):
        write(actor.point)
        await deliver(self, envelope, actor)

    monkeypatch.setattr(NodeActor, "_deliver", write_and_deliver)
    outcome = play(Task(1, SCENARIO | {"virtual": {"exploration": is_exploration}}, swarm=False), planted="a test")
    assert outcome.mistake is None
    return [(found.check, found.point) for found in outcome.violations if found.promise == MAILBOX]


def change_a_number(point):
    point.station_changed_ms += 1


def change_the_reservations_in_place(point):
    for reservation in point.reservations.values():
        reservation.wanted_wh = (reservation.wanted_wh or 0) + 1


@pytest.mark.parametrize(
    ("write", "field"), [(change_a_number, "station_changed_ms"), (change_the_reservations_in_place, "reservations")]
)
def test_a_write_outside_the_mailbox_is_found_with_its_point_and_field(monkeypatch, write, field):
    ((found_field, point_id),) = outside_writes(monkeypatch, write)
    assert found_field == field
    assert point_id.startswith("server1.")


def test_a_load_run_is_not_checked(monkeypatch):
    assert outside_writes(monkeypatch, change_a_number, is_exploration=False) == []
