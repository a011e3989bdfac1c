"""The fleet's vehicles under a site's limit, with nodes: they follow their sessions' limits, and fare as in the model."""

import pytest

from sim.audit import audit
from sim.records.power_log import read_power_log
from sim.report.build import build_report
from sim.runs.model_run import ModelRun
from sim.runs.run_folder import RunFolder
from sim.runs.virtual_run import VirtualRun
from sim.scenario.load import scenario_from_data

pytestmark = pytest.mark.slow

HOUR = 3_600


def report_of(world, path, power, kind=None, **more):
    site = {"name": "Yard", "chargers": {"count": 6, "max_power_w": 11_000}, "vehicles_per_h": 3}
    data = {
        "name": "yard",
        "time": {"start": "2026-05-04T08:00:00-03:00", "duration_s": 2 * HOUR},
        "network": {"sites": [site | {"power": {"limit_w": 15_000} | power}]},
        "fleet": {"classes": [{"wanted_wh": {"uniform": [4_000, 20_000]}, "stay_s": 2 * HOUR} | (kind or {})]},
    } | more
    world(scenario_from_data(data, "test"), RunFolder(path), "recarga run", lambda _: None).play()
    report = build_report(path, audit(path).to_json())
    assert report.verdict == "PASS", report.explanation
    return report


@pytest.mark.parametrize(
    ("power", "kind"),
    [
        ({"scheduler": "least_laxity", "knows_departures": True}, {"leaves_when_full": False}),
        pytest.param({}, {}, marks=pytest.mark.long),
        pytest.param(
            {"schedule": {"09:00-10:00": 5_000}}, {"walk_up_share": 0, "no_show_share": 0}, marks=pytest.mark.long
        ),
    ],
)
def test_model_and_nodes_deliver_the_same_energy(tmp_path, power, kind):
    [model], [nodes] = (
        report_of(world, tmp_path / world.__name__, power, kind).power for world in (ModelRun, VirtualRun)
    )
    assert model.energy_wh < 0.9 * model.wanted_wh
    assert (nodes.wanted_wh, nodes.excess_w) == (model.wanted_wh, 0)
    assert nodes.energy_wh == pytest.approx(model.energy_wh, rel=0.03)


@pytest.mark.parametrize("walk_up_share", [1, 0])
def test_a_users_scheduler_gets_stated_needs_and_its_failure_is_a_warning(tmp_path, walk_up_share):
    (tmp_path / "own.py").write_text("def plan(situation):\n    raise KeyError(situation.cars[0].needed_wh)\n")
    power = {"scheduler": f"{tmp_path}/own.py:plan", "knows_departures": True, "limit_w": 70_000}
    kind = {"wanted_wh": 1_500, "stay_s": 1_800, "walk_up_share": walk_up_share, "lateness_s": 0}
    report = report_of(VirtualRun, tmp_path / "run", power, kind)
    [note] = (note for note in report.notes if note.key == "power.scheduler")
    assert note.is_warning
    assert "raised KeyError: 1500" in note.text
    assert report.power[0].satisfied == report.power[0].vehicles


@pytest.mark.long
def test_vehicles_keep_the_limit_while_their_node_is_down_or_cut_off(tmp_path):
    faults = [
        {"at_s": 2_400, "kind": "crash", "node": "server1", "for_s": 600},
        {"at_s": 3_300, "kind": "partition", "groups": [["server1"], ["vehicles"]], "for_s": 900},
    ]
    [site] = report_of(VirtualRun, tmp_path, {"schedule": {"09:00-10:00": 5_000}}, faults=faults).power
    segments = [each for line in read_power_log(tmp_path / "power.jsonl") for each in line.get("segments", ())]
    assert any(from_s <= 2_700 < until_s for from_s, until_s, *_ in segments)
    assert site.excess_w == 0
