"""Revenue under tariffs, with and without nodes, and how drivers react to prices."""

import csv
import sqlite3
from collections import Counter
from contextlib import closing
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any, Literal

import pytest

import recarga
from sim.measure.billing import sales_of
from sim.measure.databases import NodeDatabase
from sim.records.history import select_history
from sim.report.build import report_of
from sim.report.files import read_report
from sim.report.run_files import read_run_files
from sim.report.tables.row_tables import _sessions
from sim.runs.model_run import ModelRun
from sim.runs.run_folder import RunFolder
from sim.scenario.load import scenario_from_data
from sim.studies.experiments.measures import REVENUE
from sim.studies.experiments.measuring import measure, records_of

pytestmark = pytest.mark.slow

Data = dict[str, Any]
IDLE = {"energy": 0.289, "start_fee": 1, "idle": {"after_min": 10, "per_min": 0.1}}
VAN = {
    "name": "van",
    "stay_s": 7_200,
    "leaves_when_full": False,
    "battery": {"capacity_wh": 20_000, "soc_at_arrival": 0.5, "max_power_w": 50_000, "taper_from": 1},
}
"""Charges 10 kWh in an hour, and stands for another."""


def yard(tariff: Data, /, *kinds: Data, count: int = 12, **site: Any) -> Data:
    place = {
        "name": "Yard",
        "chargers": {"count": count, "max_power_w": 10_000},
        "vehicles_per_h": 6,
        "tariff": "usual",
    }
    return {
        "name": "yard",
        "time": {"start": "2026-06-01 17:00", "time_zone": "Europe/Lisbon", "duration_s": 3_600},
        "tariffs": {"usual": tariff, "cheap": {"energy": 0.1}},
        "network": {"sites": [place | site], "currency": "EUR"},
        "fleet": {"meter_every_s": 900, "classes": [VAN | kind for kind in kinds or [{}]]},
    }


def play_model(scenario: Data, path: Path) -> RunFolder:
    folder = RunFolder(path)
    ModelRun(scenario_from_data(scenario, "test"), folder, "", lambda _: None).play()
    return folder


def without_nodes(scenario: Data) -> tuple[list[Data], Counter[str]]:
    """Return the vehicles' outcomes in the order of their arrival, and the revenue by kind."""
    with TemporaryDirectory() as path:
        folder = play_model(scenario, Path(path))
        outcomes = [line["value"] for line in select_history(folder.history, ("fate",))]
        revenue = by_kind(read_run_files(folder.path).databases)
    assert len(outcomes) >= 3
    return sorted(outcomes, key=lambda outcome: outcome["decided_ms"]), revenue


def by_kind(databases: list[NodeDatabase]) -> Counter[str]:
    found: Counter[str] = Counter()
    for sale in sales_of(databases):
        found.update({kind: gross for kind, (_, gross) in sale.kinds.items()} | {"net": sale.net_minor})
    return found


def played(scenario: Data, folder: Path, mode: Literal["model", "virtual", "local"] = "model") -> Counter[str]:
    assert recarga.run(scenario, mode=mode, out=folder, progress=False).verdict == "PASS"
    return by_kind(read_run_files(folder).databases)


def test_a_charge_costs_energy_start_fee_and_idle_time_after_the_grace() -> None:
    outcomes, revenue = without_nodes(yard(IDLE))
    assert {each["cost_minor"] for each in outcomes} == {289 + 100 + 500}
    assert [revenue[kind] / len(outcomes) for kind in ("energy", "start", "idle")] == [289, 100, 500]


def test_a_group_pays_by_its_own_tariff() -> None:
    tariff = IDLE | {"groups": {"staff": "cheap"}}
    assert {each["cost_minor"] for each in without_nodes(yard(tariff, {}, {"name": "own", "group": "staff"}))[0]} == {
        889,
        100,
    }


@pytest.mark.parametrize(
    ("delay_s", "idle_s", "fee"), [(120, 720, 20), (-300, 300, 0), (-900, 0, 0), (9_000, 3_600, 500)]
)
def test_drivers_unplug_when_the_idle_fee_begins(delay_s: int, idle_s: int, fee: int) -> None:
    outcomes, _ = without_nodes(yard(IDLE, {"avoids_idle_fee_share": 1, "idle_fee_delay_s": delay_s}))
    assert [each.get("idle_s", 0) for each in outcomes] == pytest.approx([idle_s] * len(outcomes), abs=1)
    assert {each["cost_minor"] for each in outcomes} == {389 + fee}


def test_an_idle_fee_shortens_the_queue_of_the_same_drivers() -> None:
    kind = {"avoids_idle_fee_share": 1, "idle_fee_delay_s": 0, "patience_s": 86_400}
    free, _ = without_nodes(yard({"energy": 0.289}, kind, count=2))
    with_fee, _ = without_nodes(yard(IDLE, kind, count=2))
    unaware, _ = without_nodes(yard(IDLE, {"patience_s": 86_400}, count=2))
    assert [each["decided_ms"] for each in free] == [each["decided_ms"] for each in with_fee]
    assert [each["waited_s"] for each in free] == [each["waited_s"] for each in unaware]
    assert free[2]["waited_s"] - with_fee[2]["waited_s"] == pytest.approx(3_000, abs=1)


@pytest.mark.parametrize(
    ("kind", "outcome"),
    [
        ({"accepted_price_per_kwh": 0.889}, "served"),
        ({"accepted_price_per_kwh": 0.88}, "too_expensive"),
        ({"accepted_price_per_kwh": 0.389, "leaves_when_full": True}, "served"),
        ({"accepted_price_per_kwh": 0.38, "leaves_when_full": True}, "too_expensive"),
        ({"accepted_price_per_kwh": 0.389, "avoids_idle_fee_share": 1, "idle_fee_delay_s": 0}, "served"),
    ],
)
def test_drivers_judge_the_probable_cost_of_their_own_charge(kind: Data, outcome: str) -> None:
    assert {each["fate"] for each in without_nodes(yard(IDLE, kind))[0]} == {outcome}


def test_a_higher_price_loses_a_part_of_the_same_drivers_also_without_a_tariff() -> None:
    kind = {"accepted_price_per_kwh": {"uniform": [0.2, 0.8]}}
    served = []
    for cents in (40, 60):
        chargers = {"count": 60, "price_per_kwh_minor": cents}
        outcomes, _ = without_nodes(yard(IDLE, kind, chargers=chargers, tariff="none", vehicles_per_h=30))
        served.append({each["decided_ms"] for each in outcomes if each["fate"] == "served"})
    assert set() < served[1] < served[0]


@pytest.mark.parametrize("kind", [{"elsewhere_share": 1, "patience_s": 3_600}, {"walk_up_share": 0}])
def test_drivers_go_to_a_cheaper_site_or_stay_away_and_the_report_says_so(kind: Data, tmp_path: Path) -> None:
    scenario = yard(IDLE, kind | {"accepted_price_per_kwh": 0.2}, location={"lat": 38.7, "lon": -9.1})
    other = {"name": "Next", "chargers": 12, "tariff": "cheap", "location": {"lat": 38.7, "lon": -9.1}}
    scenario["network"]["sites"].append(other)
    revenue = played(scenario, tmp_path / "run")
    report = read_report(tmp_path / "run")
    goes = "elsewhere_share" in kind
    vehicles = report.run.vehicles
    assert report.drivers.outcomes == {"served" if goes else "too_expensive": vehicles}
    assert revenue["energy"] == goes * 100 * vehicles
    assert {note.key: note.vehicles for note in report.notes}["fleet.classes[].accepted_price_per_kwh"] == (
        0 if goes else vehicles
    )
    assert report.drivers.shortest is None or not report.drivers.shortest.unserved


EVERYTHING = IDLE | {
    "per_min": 0.02,
    "times": [{"from": "18:00", "until": "22:00", "energy": 0.45}],
    "reservation": {"fee": 0.5, "no_show_fee": 5},
    "vat": 23,
    "tax_included": "yes",
    "groups": {"staff": "cheap"},
}


def mixed(**site: Any) -> Data:
    reserves = {"name": "plans", "walk_up_share": 0, "no_show_share": 0.5, "overstay_share": 0, "cancel_share": 0}
    kinds = {"avoids_idle_fee_share": 0.5}, {"name": "own", "group": "staff", "share": 0.5}, reserves
    scenario = yard(EVERYTHING, *kinds, vehicles_per_h=12, **site)
    scenario["network"]["sites"][0]["chargers"]["count"] = 20
    return scenario


def test_model_and_nodes_give_the_same_revenue(tmp_path: Path) -> None:
    """Requests take time only with nodes, which may move a bill by a second."""
    model, nodes = (played(mixed(), tmp_path / mode, mode) for mode in ("model", "virtual"))
    assert set(+model) == {"energy", "time", "idle", "start", "reservation", "net"}
    assert dict(model) == pytest.approx(dict(nodes), abs=3)
    points = read_report(tmp_path / "virtual").points
    assert sum(point.revenue_minor["EUR"] for point in points) == nodes.total() - nodes["net"]


@pytest.mark.long
@pytest.mark.parametrize("ocpp", ["1.6", "2.0.1"])
def test_vehicles_at_stations_pay_and_avoid_idle_fees_as_in_the_model(ocpp: str, tmp_path: Path) -> None:
    scenario = yard(IDLE, {"avoids_idle_fee_share": 0.5, "idle_fee_delay_s": 300})
    _, model = without_nodes(scenario)
    scenario["network"]["sites"][0]["chargers"]["ocpp"] = ocpp
    nodes = played(scenario, tmp_path / "run", "virtual")
    assert dict(model) == pytest.approx(dict(nodes), rel=0.02)


def test_waiting_for_a_sites_power_costs_no_time_and_no_idle_fee() -> None:
    power = {"limit_w": 10_000, "scheduler": "first_come"}
    scenario = yard(IDLE | {"per_min": 0.1}, {"stay_s": 36_000}, power=power)
    outcomes, revenue = without_nodes(scenario)
    assert revenue["time"] == pytest.approx(600 * len(outcomes), abs=3)
    assert revenue["idle"] == pytest.approx(sum(each["idle_s"] - 600 for each in outcomes) / 6, abs=5)


def test_a_credit_leaves_the_revenue_of_report_table_and_sweep(tmp_path: Path) -> None:
    run = tmp_path / "run"
    before = played(yard(IDLE), run)
    per_h = measure(records_of(read_run_files(run))).figures[REVENUE]
    with closing(sqlite3.connect(run / "nodes/server1.db")) as connection, connection:
        connection.executescript(
            "CREATE TEMP TABLE credit AS SELECT * FROM bill WHERE number = 1;"
            "UPDATE credit SET number = 99, id = 'server1.b99', excl_minor = -excl_minor, incl_minor = -incl_minor;"
            "INSERT INTO bill SELECT * FROM credit"
        )
    assert sum(point.revenue_minor["EUR"] for point in report_of(read_run_files(run), {}).points) == before["net"] - 889
    assert 0 < (measure(records_of(read_run_files(run))).figures[REVENUE] or 0) < (per_h or 0)
    assert sorted(row[9] for row in _sessions(RunFolder(run)))[:2] == [0, 889]


@pytest.mark.parametrize(
    ("header", "cells", "columns"),
    [
        ("connectionTime,disconnectTime,stationID,kWhDelivered,doneChargingTime", ("2026-05-04 02:00", "null"), {}),
        ("start,end,station,kwh,full", ("02:00", ""), {"done_charging": "full"}),
        ("UTCTransactionStart,UTCTransactionStop,ChargePoint,TotalEnergy,ChargeTime", ("1.0", "NA"), {}),
        ("Start Date,End Date,Station Name,Energy (kWh),Charging Time (hh:mm:ss)", ("1:00:00", "0:00:00"), {}),
    ],
)
def test_recorded_sessions_pay_idle_fees_from_their_time_of_done_charging(
    header: str, cells: tuple[str, str], columns: Data, tmp_path: Path
) -> None:
    with (tmp_path / "sessions.csv").open("w", newline="") as file:
        rows = [
            ["2026-05-04 01:00", "2026-05-04 03:00", f"S{n}", 10, cell] for n, cell in enumerate([*cells, cells[0]])
        ]
        csv.writer(file).writerows([header.split(","), *rows])
    replay = {"path": str(tmp_path / "sessions.csv"), "time_zone": "UTC", "columns": columns}
    scenario = {
        "name": "replay",
        "time": {"start": "2026-05-04T00:00:00Z", "duration_s": 36_000},
        "network": {"currency": "EUR", "tariff": IDLE},
        "fleet": {"replay": replay},
    }
    outcomes, revenue = without_nodes(scenario)
    assert sorted(each["cost_minor"] for each in outcomes) == [389, 889, 889]
    assert revenue["idle"] == 1_000
    (tmp_path / "run").mkdir()
    files = read_run_files(play_model(scenario, tmp_path / "run").path)
    assert "1 of 3 sessions have no time of done charging" in files.recording.begin.warnings[-1]


@pytest.mark.parametrize("leaves_when_full", [True, False])
@pytest.mark.parametrize("tariff", [IDLE, IDLE | {"per_min": 0.1}, {"energy": 0.3}])
def test_readings_that_the_model_leaves_out_change_no_bill(
    tariff: Data, leaves_when_full: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    kind = {"stay_s": 36_000, "leaves_when_full": leaves_when_full}
    scenario = yard(tariff, kind, power={"limit_w": 10_000, "scheduler": "first_come"})
    revenue = without_nodes(scenario)[1]
    monkeypatch.setattr("sim.fleet.charging_stay.Stay._readings_affect_bill", lambda *_: True)
    assert without_nodes(scenario)[1] == revenue
