"""The comparison of a simulated and a real run."""

from pathlib import Path

import pytest

from sim.studies.experiments.agreement import MACHINE_DEPENDENT, agreement_of, are_different_worlds
from sim.studies.experiments.measures import MEASURES
from sim.util.statistics.estimate import Estimate
from tests.sim.cli.commands import QUICK, command, recarga


@pytest.mark.parametrize(
    ("name", "before", "after", "vehicles", "expected"),
    [
        ("reserve_p99_ms", 10, 1_000, 1_000, "depends"),
        ("served_share", 0.45, 0.55, 40, "agrees"),
        ("served_share", 0.45, 0.55, 1_000, "differs"),
        ("served_share", 0.55, 0.45, 1_000, "differs"),
        ("served_share", 0.9, 1.0, 200, "differs"),
        ("served_share", 0.50, 0.51, 1_000_000, "agrees"),
        ("energy_kwh_per_h", 100, 120, 40, "agrees"),
        ("energy_kwh_per_h", 100, 120, 1_000, "differs"),
        ("energy_kwh_per_h", 100, 120, 0, "differs"),
        ("energy_kwh_per_h", 0, 0, 40, "zero"),
        ("waiting_mean_s", 0, 3, 1_000, "agrees"),
        ("waiting_mean_s", 0, 30, 1_000, "differs"),
        ("busy_share", 0, 0.000_004, 0, "agrees"),
        ("double_bookings", 0, 0, 40, "zero"),
        ("double_bookings", 0, 1, 40, "differs"),
        ("double_bookings", 3, 9, 40, "depends"),
        ("longest_queue", 1, 2, 1_000, "agrees"),
        ("longest_queue", 1, 20, 1_000, "differs"),
    ],
)
def test_single_runs_differ_only_beyond_chance_and_tolerance(
    name: str, before: float, after: float, vehicles: int, expected: str
) -> None:
    assert agreement_of(MEASURES[name], before, Estimate(after - before, None, 1), vehicles, 0.05) == expected


@pytest.mark.parametrize(("half_width", "expected"), [(0.2, "agrees"), (0.02, "differs")])
def test_replications_are_judged_by_their_interval(half_width: float, expected: str) -> None:
    assert agreement_of(MEASURES["served_share"], 0.5, Estimate(0.1, half_width, 5), 40, 0.05) == expected


def test_the_table_names_known_measures_and_every_latency() -> None:
    latencies = {name for name, measure in MEASURES.items() if measure.unit == "ms"}
    assert latencies < MACHINE_DEPENDENT < set(MEASURES)


def test_only_a_simulated_and_a_real_mode_are_different_worlds() -> None:
    assert are_different_worlds("virtual", "compose")
    assert are_different_worlds("remote", "model")
    assert not are_different_worlds("virtual", "model")
    assert not are_different_worlds("local", "compose")


@pytest.mark.system
def test_terminal_json_and_page_say_which_figures_agree(tmp_path: Path) -> None:
    scenario = tmp_path / "quick.yaml"
    scenario.write_text(QUICK)
    page = tmp_path / "page.html"
    with command(tmp_path, "run", scenario, "--mode", "local", "--workers", "1", "--out", "real") as running:
        running.end()
    recarga("run", scenario, "--set", "fleet.vehicles=200", "--out", tmp_path / "crowded")
    compare = ("compare", tmp_path / "crowded", tmp_path / "real", "--out", page)

    *changes, result = recarga(*compare, "--json").events
    agreements = {change["measure"]: change["agreement"] for change in changes}
    assert (agreements["offered_per_h"], agreements["granted_per_h"]) == ("differs", "depends")
    assert result["modes"] == ["virtual", "local"]
    assert ["quick", "offered_per_h"] in result["disagreements"]

    said = recarga(*compare)
    assert said.code == 0
    assert "regression" not in said.out
    for text in (said.out, page.read_text()):
        assert "virtual (before) and local (after) differ beyond chance in: vehicles that came" in text
        assert "should agree, but DIFFERS" in text
        assert "depends on the machine or on time.scale" in text

    assert "agree on what drivers experience" in recarga(*compare, "--tolerance", "10").out
    assert "regression" in recarga(*compare, "--fail-on-regression").out
