"""Warnings and refusals that come before a run starts."""

import pytest

from nodes.util.documents import DocumentError
from sim.fleet.fleet import Fleet
from sim.scenario.advice.size import check_size
from sim.scenario.load import scenario_from_data

HUGE_NETWORK = {"nodes": 500, "points_per_node": 20_000}


def loaded(**sections):
    return scenario_from_data({"name": "s", "time": {"duration_s": 3_600}} | sections, "s")


@pytest.mark.parametrize("mode", ["virtual", "model"])
@pytest.mark.parametrize(("section", "value"), [("fleet", {"vehicles": 1_000_000}), ("network", HUGE_NETWORK)])
def test_a_huge_run_gets_a_warning_about_time_and_memory(section, value, mode):
    (warning,) = loaded(**{section: value}).warnings(mode)
    assert f"{section}: a run of this size needs roughly" in warning


def test_a_long_run_fits_unless_something_ties_its_points_together(monkeypatch):
    monkeypatch.setattr("sim.scenario.advice.size._machine_gb", lambda: 4)
    fleet = {"vehicles": 200_000}
    (split,) = loaded(fleet=fleet).warnings()
    limited = loaded(fleet=fleet, network={"terms": {"max_reservations": 2}})
    (tied,) = limited.warnings()
    assert "limits per driver" in tied
    assert "audit" not in split
    check_size(loaded(fleet=fleet).scenario, limited.problem, has_nodes=True)
    with pytest.raises(DocumentError, match="can't fit"):
        check_size(limited.scenario, limited.problem, has_nodes=True)


def test_thousands_of_vehicles_get_no_warning():
    assert not list(loaded(fleet={"vehicles": 5_000}).warnings())


def test_a_run_that_cannot_fit_is_refused_before_anything_is_built(monkeypatch):
    monkeypatch.setattr("sim.scenario.advice.size._machine_gb", lambda: 64)
    with pytest.raises(DocumentError, match="network: the run can't fit"):
        Fleet(loaded(network=HUGE_NETWORK).scenario, has_nodes=True)


@pytest.mark.parametrize(
    ("sections", "hint"),
    [
        ({"slo": ["availability > 99 %"]}, "did you mean 'goodput'"),
        ({"faults": [{"kind": "crash", "node": "broker", "at_s": 1, "for_s": 1}]}, "kind: broker_crash"),
    ],
)
def test_a_common_mistake_gets_the_right_hint(sections, hint):
    with pytest.raises(DocumentError, match=hint):
        loaded(**sections)
