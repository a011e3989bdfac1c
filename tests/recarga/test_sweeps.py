"""``recarga.sweep`` and ``recarga.compare``."""

import subprocess
import sys
from pathlib import Path

import pytest

import recarga

HOUR = {"name": "hour", "time": {"duration_s": 3600}, "network": {"nodes": 1}, "fleet": {"vehicles": 30}}


@pytest.mark.slow
def test_a_script_without_a_guard_sweeps(tmp_path: Path) -> None:
    """Its workers must not run it again, and other processes of the program live on."""
    (tmp_path / "script.py").write_text(
        f"""
import subprocess, sys, recarga
other = subprocess.Popen([sys.executable, "-c", "input()"], stdin=subprocess.PIPE)
sweep = recarga.sweep({HOUR}, {{"network.points_per_node": [2, 8]}}, replications=2, mode="model", workers=1, out="out")
assert other.poll() is None
other.communicate(b"x")
assert sweep.figures["network.points_per_node"].tolist() == [2, 8]
assert sweep.figures["runs"].tolist() == [2, 2]
few, many = sweep.figures["served_share"]
assert 0 < few < many <= 1
assert (sweep.figures["served_share_low"] <= sweep.figures["served_share"]).all()
assert len(sweep.runs) == 4
print(sweep.headline, sweep.report())
"""
    )
    done = subprocess.run([sys.executable, "script.py"], cwd=tmp_path, capture_output=True, text=True)
    assert done.stderr == ""
    assert done.stdout == "hour: PASS, 2 settings, 4 runs out/sweep.html\n"
    assert f"recarga run {Path('out/scenario.json')} --set" in (tmp_path / "out" / "sweep.json").read_text()
    assert (tmp_path / "out" / "scenario.json").exists()


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ({"set": {"fleet.vehicles": [-1, 3]}}, "^fleet.vehicles: expected at least 0, found -1$"),
        ({"set": {"fleet.vehicles": "3..1"}}, "expected a range that rises"),
        ({"replications": 0}, "^replications: expected at least 1, found 0$"),
        ({"mode": "remote"}, "mode: expected virtual, local or model"),
    ],
)
def test_bad_settings_are_refused_before_the_first_run(arguments: dict[str, object], message: str) -> None:
    with pytest.raises(recarga.ScenarioError, match=message):
        recarga.sweep(HOUR, **arguments)


@pytest.mark.slow
def test_two_runs_are_compared_figure_by_figure() -> None:
    few, many = (recarga.run(HOUR, mode="model", set={"network.points_per_node": points}) for points in (2, 8))
    compared = recarga.compare(few, many)
    found = compared.figures.set_index("figure")
    assert found.loc["served_share", "before"] == pytest.approx(few.summary["served_share"])
    assert found.loc["served_share", "after"] == pytest.approx(many.summary["served_share"])
    assert found.loc["served_share", "verdict"] == "better"
    assert recarga.compare(many, few).has_regressed
    assert compared.report().read_text().startswith("<!doctype html>")
    with pytest.raises(recarga.Error, match="holds neither a run"):
        recarga.compare(few, "nowhere")
