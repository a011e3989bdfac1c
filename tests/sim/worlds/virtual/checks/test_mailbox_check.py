"""An exploration fails if a point changes between two of its messages."""

import json

import pytest

from nodes.actors.node_actor import NodeActor
from sim.studies.explore.one_seed import play
from sim.studies.explore.outcome import MAILBOX
from sim.studies.explore.task import Task
from tests.sim.cli.commands import command, recarga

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


def test_a_write_that_no_message_follows_is_found(monkeypatch):
    drain = NodeActor.drain

    async def drain_and_write(self, *arguments, **options):
        await drain(self, *arguments, **options)
        for point in self.points():
            change_a_number(point)

    monkeypatch.setattr(NodeActor, "drain", drain_and_write)
    assert [field for field, _ in outside_writes(monkeypatch, lambda _: None)] == ["station_changed_ms"]


@pytest.mark.slow
def test_the_run_of_a_finding_fails_and_its_report_says_why(tmp_path):
    scenario = tmp_path / "mailbox.yaml"
    scenario.write_text(json.dumps(SCENARIO | {"time": {"duration_s": 1800}, "virtual": {"exploration": True}}))
    assert recarga("run", scenario, "--out", tmp_path / "sound").code == 0
    with command(tmp_path, "run", scenario, "--planted", "written-outside-mailbox", "--out", "planted") as running:
        assert running.end().code == 99
    assert "the field updated_ms changed from" in (tmp_path / "planted" / "report.html").read_text("utf-8")
