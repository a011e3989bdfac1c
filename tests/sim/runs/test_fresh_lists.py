"""A busy network without faults marks hardly any list as stale, and an exploration's audit sees the opposite."""

import pytest

from nodes.cluster.gossip.view import View
from tests.sim.report.load_tests import play

pytestmark = pytest.mark.slow

BUSY = {
    "network": {"nodes": 3, "points_per_node": 10},
    "fleet": {"look_radius_m": 20_000, "rate_per_s": 10},
    "virtual": {"shuffle": True},
}


def violations_of_p7(folder):
    return [violation["check"] for violation in play(folder, 5, **BUSY)[1]["promises"]["P7"]["violations"]]


def test_lists_are_fresh_without_a_fault(tmp_path):
    assert violations_of_p7(tmp_path / "run") == []


def test_the_audit_objects_to_views_that_wait_for_the_next_digest(tmp_path, monkeypatch):
    apply_state = View._apply_state
    monkeypatch.setattr(
        View,
        "_apply_state",
        lambda view, event, node: apply_state(view, event.model_copy(update={"pointshash": None}), node),
    )
    assert violations_of_p7(tmp_path / "run") == ["stale-without-fault"]
