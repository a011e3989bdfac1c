"""Vehicles that share a site's power without nodes, and the scenario's section ``power``."""

import json
from itertools import pairwise
from pathlib import Path
from random import Random

import pytest
from simpy import Environment

from nodes.util.documents import DocumentError
from sim.audit import audit
from sim.city.battery import Battery, linear_taper, typical_curve
from sim.city.point_queue import PointQueue
from sim.city.site_power.intake import Intake, ended_at
from sim.city.site_power.shared_power import SharedPower
from sim.fleet.fleet import Fleet
from sim.records.history import read_history
from sim.records.power_log import PowerLog, read_power_log
from sim.report.build import build_report
from sim.runs.model_run import ModelRun
from sim.runs.run_folder import RunFolder
from sim.scenario.advice.modes import check_remote
from sim.scenario.load import load_scenario
from sim.studies.experiments.file_hashes import file_hashes

HOUR = 3_600
TIME = {"start": "2026-05-04T00:00:00-03:00", "duration_s": 24 * HOUR}


def loaded(folder: Path, power, chargers=3, **more):
    site = {"name": "Yard", "chargers": {"count": chargers, "max_power_w": 10_000}, "power": power} | more.pop(
        "site", {}
    )
    data = {"name": "yard", "time": TIME, "network": {"sites": [site]}} | more
    (folder / "yard.yaml").write_text(json.dumps(data, indent=1))
    return load_scenario(folder / "yard.yaml")


def site_of(folder: Path, power, chargers=3):
    scenario = loaded(folder, power, chargers)
    return Fleet(scenario.scenario, scenario.problem).city.power_sites[0]


def share(site, visits, records=None, taper_from=1.0):
    """Play ``(arrival, departure, energy)`` at one charger each, and return what the vehicles took."""
    environment = Environment()
    shared = SharedPower(environment, site, PowerLog(([] if records is None else records).append), PointQueue())
    intakes = []

    def visit(point_id, arrival_s, departure_s, energy_wh):
        intake = Intake(Battery(energy_wh, 0, 10_000, linear_taper(taper_from)), 10_000, energy_wh, arrival_s)
        intakes.append(intake)
        yield environment.timeout(arrival_s)
        plug = shared.plug_in(point_id, intake, departure_s)
        yield environment.timeout(departure_s - arrival_s)
        shared.unplug(plug)

    for point_id, each in zip(site.points, visits, strict=False):
        environment.process(visit(point_id, *each))
    environment.run()
    return intakes


def energies(intakes):
    return [round(sum(segment[4] for segment in intake.segments)) for intake in intakes]


def power_at(intakes, at_s):
    segments = (each for intake in intakes for each in intake.segments if each[0] <= at_s < each[1])
    return sum(first * (last / first) ** ((at_s - a) / (b - a)) for a, b, first, last, _ in segments)


def test_freed_power_is_handed_on_at_once_between_two_decisions(tmp_path):
    site = site_of(tmp_path, {"limit_w": 15_000, "scheduler": "first_come", "period_s": HOUR})
    first, second = share(site, [(100, 5 * HOUR, 5_000), (200, 3_000, 50_000)])
    assert first.segments == [(100, 1_900, 10_000, 10_000, 5_000)]
    assert [each[:3] for each in second.segments] == [(200, 1_900, 5_000), (1_900, 3_000, 10_000)]


@pytest.mark.parametrize(("knows", "got"), [(True, [10_000, 10_000]), (False, [10_000, 0])])
def test_the_scheduler_knows_departures_only_if_the_scenario_says_so(tmp_path, knows, got):
    site = site_of(tmp_path, {"limit_w": 10_000, "scheduler": "earliest_deadline", "knows_departures": knows})
    assert energies(share(site, [(0, 2 * HOUR, 10_000), (0, HOUR, 10_000)])) == got
    assert any("is told none" in each for each in load_scenario(tmp_path / "yard.yaml").warnings()) != knows


def test_a_battery_that_takes_less_frees_power(tmp_path):
    site = site_of(tmp_path, {"limit_w": 10_000, "scheduler": "first_come", "min_power_w": 0})
    intakes = share(site, [(0, 2 * HOUR, 10_000), (0, 2 * HOUR, 90_000)], taper_from=0.5)
    assert intakes[0].full_s > 1.4 * HOUR
    assert 19_900 < sum(energies(intakes)) <= 20_000


def test_nothing_is_decided_while_all_get_what_they_take(tmp_path, monkeypatch):
    monkeypatch.delattr("nodes.sites.decision.Decider.decide_now")
    site = site_of(tmp_path, {"limit_w": 20_000})
    assert energies(share(site, [(0, 9 * HOUR, 10_000), (7, 9 * HOUR, 30_000), (2 * HOUR, 9 * HOUR, 5_000)])) == [
        10_000, 30_000, 5_000,
    ]  # fmt: skip


@pytest.mark.parametrize("scheduler", ["fair", "least_laxity", "equal_share"])
def test_no_circuit_phase_or_scheduled_limit_is_exceeded(tmp_path, scheduler):
    power = {
        "limit_a": 32,
        "phases": 1,
        "scheduler": scheduler,
        "period_s": 600,
        "knows_departures": True,
        "schedule": {"02:10-03:05": 10, "04:00-04:30": 0},
        "circuits": [{"name": "wall", "limit_w": 5_000, "chargers": [1, 2, "yard-3"]}],
    }
    rng = Random(1)
    visits = [
        (at_s := rng.uniform(0, 4 * HOUR), at_s + rng.uniform(1, 6) * HOUR, rng.uniform(2e3, 2e4)) for _ in range(9)
    ]
    intakes = share(site_of(tmp_path, power, 9), visits, taper_from=0.7)
    for at_s in {7_800, 4 * HOUR, *(each[0] for intake in intakes for each in intake.segments)}:
        amperes = 10 if 7_800 <= at_s < 11_100 else 0 if 4 * HOUR <= at_s < 4.5 * HOUR else 32
        assert power_at(intakes[:3], at_s) <= 5_000.001
        assert max(power_at(intakes[phase::3], at_s) for phase in range(3)) <= 230 * amperes + 0.001
    assert all(0 < got <= wanted + 1 for got, (*_, wanted) in zip(energies(intakes), visits, strict=True))


def test_segments_of_a_tapering_battery_add_up_also_when_cut():
    battery = Battery(60_000, 0.2, 100_000, typical_curve(None, 150_000))
    segments = list(battery.segments(80_000, 10, 3_000))
    assert all(a[1] == b[0] and a[3] == pytest.approx(b[2]) for a, b in pairwise(segments))
    for end_s in (100, 1_500, 2_900, 3_000):
        assert sum(each[4] for each in ended_at(segments, end_s)) == pytest.approx(
            battery.energy_wh(80_000, end_s - 10)
        )


def test_load_and_solar_change_the_limit_and_nodes_get_the_safest_week(tmp_path):
    (tmp_path / "load.csv").write_text("time;power_kw\n2026-05-04 00:00;5,5\n2026-05-04 08:05;25\n2026-05-04 18:00;2\n")
    (tmp_path / "sun.csv").write_text("time,power_w\n2026-05-04T00:00,0\n2026-05-04T12:05,9000\n2026-05-04T23:00,0\n")
    site = site_of(tmp_path, {"limit_w": 20_000, "load": "load.csv", "solar": "sun.csv"})
    assert [(at_s / 60, rows[0]) for at_s, rows in site.limits] == [
        (0, 14_500), (485, 0), (725, 4_000), (1_080, 27_000), (1_380, 18_000),
    ]  # fmt: skip
    assert site.definition["time_zone"] == "UTC"
    assert site.definition["load"][1] == {"days": ["mon"], "start": "11:00", "power_w": 25_000}
    assert site.definition["solar"][1] == {"days": ["mon"], "start": "15:15", "power_w": 9_000}


FILES = {
    "short.csv": "time,price\n2026-05-04 00:00,0.2\n2026-05-04 01:00,0.3\n2026-05-04 02:00,0.3\n",
    "kw.csv": "time,power_w\n2026-05-04 00:00,12\n2026-05-05 00:00,14\n",
    "late.csv": "time,power_w\n2026-05-04 06:00,1200\n2026-05-05 00:00,1400\n",
    "broken.py": "x = 1\ndef schedule(situation:\n",
}
WALL = {"name": "wall", "limit_w": 11_000}


@pytest.mark.parametrize(
    ("power", "message"),
    [
        ({"limit_w": 100}, r"yard\.yaml:16:\d+: network\.sites\[0\]\.power\.limit_w: 100 W is below 1 kW.* 100000"),
        ({"limit_w": 3_000}, r"yaml:16:\d+: .*needs at least 4,140 W"),
        ({"limit_w": 9_000, "reserved_w": 5_000}, r"yaml:16:\d+: .*can't hold the reserved shares"),
        ({"limit_w": 9_000, "schedule": {"Mo": 5}}, r"yaml:17:\d+: .*5 W for 'Mo' is below 1 kW"),
        ({"limit_w": 9_000, "scheduler": "fiar"}, r"yaml:17:\d+: .*scheduler: .*did you mean 'fair'"),
        ({"limit_w": 9_000, "scheduler": "broken.py:schedule"}, r"yaml:17:\d+: .*cannot be loaded.*line 2"),
        ({"limit_w": 9_000, "scheduler": "cheapest"}, "cheapest needs prices"),
        ({"prices": "none.csv"}, r"yaml:16:\d+: .*power\.prices: there is no file .*none\.csv"),
        ({"limit_w": 9_000, "min_power_w": 6}, r"yaml:17:\d+: .*no car charges with 6 W"),
        ({"prices": "short.csv"}, r"short\.csv:.*but they are needed"),
        ({"limit_w": 9_000, "load": "kw.csv"}, r"kw\.csv:1:2: .*are these kilowatts"),
        ({"limit_w": 9_000, "load": "late.csv"}, r"late\.csv:2:1: .*the run is from 2026-05-04 00:00"),
        ({"limit_w": 9_000, "circuits": [WALL | {"chargers": [4]}]}, r"chargers\[0\]: expected a number up to 3"),
        ({"circuits": [WALL]}, "circuits: expected limit_w or limit_a too"),
    ],
)
def test_mistakes_are_named_with_their_place(tmp_path, power, message):
    for name, text in FILES.items():
        (tmp_path / name).write_text(text)
    with pytest.raises(DocumentError, match=message):
        site_of(tmp_path, power)


def test_a_point_has_one_connection(tmp_path):
    sites = [{"name": name, "points": ["a"], "power": {"limit_w": 9_000}} for name in "AB"]
    with pytest.raises(DocumentError, match=r"sites\[1\]\.points\[0\]: a is in the site 'A' already"):
        loaded(tmp_path, None, network={"sites": sites, "points_files": {"server1": "points.yaml"}})


def test_points_of_several_nodes_share_no_connection_unless_each_node_has_one(tmp_path):
    def sites(**network):
        return [site.name for site in Fleet(loaded(tmp_path, None, network=network).scenario).city.power_sites]

    assert sites(nodes=2) == sites(power={"limit_w": 9_000}) == ["network"]
    assert sites(nodes=2, power={"limit_w": 9_000, "per_node": True}) == ["network server1", "network server2"]
    with pytest.raises(DocumentError, match=r"these are on server1, server2; set network\.nodes: 1"):
        sites(nodes=2, power={"limit_w": 9_000})


def test_a_remote_run_refuses_a_limit(tmp_path):
    with pytest.raises(DocumentError, match=r"network\.power\.limit_w: a remote run sets no limits"):
        check_remote(loaded(tmp_path, None, network={"power": {"limit_w": 9_000}}))


def played(scenario, path):
    ModelRun(scenario, RunFolder(path), "recarga run", lambda _: None).play()
    fates = [line["value"] for line in read_history(path / "history.jsonl") if line["f"] == "fate"]
    return fates, [each for each in read_power_log(path / "power.jsonl") if each["type"] == "charge"]


VISITORS = {"classes": [{"wanted_wh": 10_000, "stay_s": 2 * HOUR, "patience_s": 600}]}


def test_stays_bills_and_the_log_agree_under_a_limit(tmp_path):
    scenario = loaded(tmp_path, {"limit_w": 10_000}, site={"vehicles_per_day": 40}, fleet=VISITORS)
    fates, charges = played(scenario, tmp_path / "run")
    assert len(fates) == len(charges)
    assert {"power", "leaves_when_full", "patience_s"} <= {key for fate in fates for key in fate["limited_by"]}
    for fate, charge in zip(fates, charges, strict=True):
        assert fate["wanted_wh"] == charge["wanted_wh"]
        assert fate.get("energy_wh", 0) == pytest.approx(sum(each[4] for each in charge["segments"]), abs=1)
        assert "idle_s" not in fate
        assert "stay_s" not in fate["limited_by"]
        if "leaves_when_full" in fate["limited_by"]:
            assert (fate["energy_wh"], charge["unplugged_s"]) == (fate["wanted_wh"], charge["segments"][-1][1])


def test_replayed_vehicles_take_the_chargers_power_and_stay(tmp_path):
    rows = [f"{name},2026-05-04T08:00-03:00,2026-05-04T18:00-03:00,10" for name in "AB"]
    (tmp_path / "sessions.csv").write_text("\n".join(["station,arrival,departure,energy_kwh", *rows]))
    network = {"kinds": [{"max_power_w": 10_000}], "power": {"limit_w": 10_000, "scheduler": "first_come"}}
    scenario = loaded(tmp_path, None, network=network, fleet={"replay": {"path": "sessions.csv"}})
    fates, charges = played(scenario, tmp_path / "run")
    assert [each["segments"] for each in charges] == [
        [[hour * HOUR, (hour + 1) * HOUR, 10_000, 10_000, 10_000]] for hour in (8, 9)
    ]
    assert [(fate["energy_wh"], fate["idle_s"]) for fate in fates] == [(10_000, 9 * HOUR), (10_000, 8 * HOUR)]


def test_a_scheduler_that_raises_is_a_warning_and_its_file_is_part_of_the_scenario(tmp_path):
    own = tmp_path / "own.py"
    own.write_text("def schedule(situation):\n    return 1 / 0\n")
    power = {"limit_w": 10_000, "scheduler": "own.py:schedule", "period_s": HOUR}
    scenario = loaded(tmp_path, power, site={"vehicles_per_day": 6}, fleet=VISITORS)
    played(scenario, run := tmp_path / "run")
    before = file_hashes(scenario)
    own.write_text("def schedule(situation):\n    return {}\n")
    assert file_hashes(scenario) != before
    own.unlink()
    notes = {note.key: note for note in build_report(run, audit(run).to_json()).notes}
    assert notes["power.scheduler"].is_warning
    assert "ZeroDivisionError: division by zero (own.py, line 2); fair is used" in notes["power.scheduler"].text
    assert not notes["power.knows_departures"].is_warning
    assert "4,140 W" in notes["power.min_power_w"].text


def test_the_sites_of_a_points_file_are_not_ignored_in_silence(tmp_path):
    points = Fleet(loaded(tmp_path, {"limit_w": 9_000}).scenario).city.files["server1"]
    (tmp_path / "points.json").write_text(json.dumps(points))
    city = Fleet(loaded(tmp_path, None, network={"nodes": 1, "points_files": {"server1": "points.json"}}).scenario).city
    assert any("its sites and their limits are not played" in warning for warning in city.warnings)


def test_cheapest_fills_batteries_that_slow_down_at_a_full_connection(tmp_path):
    (tmp_path / "prices.csv").write_text("time,price\n2026-05-04 00:00,0.9\n2026-05-04 08:00,0.2\n")
    power = {"limit_w": 15_000, "scheduler": "cheapest", "prices": "prices.csv", "knows_departures": True}
    site = site_of(tmp_path, power | {"period_s": 300})
    intakes = share(site, [(0, 12 * HOUR, 40_000)] * 3, taper_from=0.9)
    assert energies(intakes) == [40_000] * 3
