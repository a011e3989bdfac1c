"""No limit and no default changes a run's answer in silence; and whether drivers got the energy that they wanted."""

import csv
from pathlib import Path
from typing import Any, Literal

import orjson
import pytest

import recarga
from sim.report.answers import shortage
from sim.report.files import read_report
from sim.report.model import Report
from tests.sim.runs.yard import DAY_S, yard

pytestmark = pytest.mark.slow

Mode = Literal["model", "virtual"]
both_modes = pytest.mark.parametrize("mode", ["model", "virtual"])
RESERVES = {"walk_up_share": 0, "no_show_share": 0, "cancel_share": 0, "overstay_share": 0, "lateness_s": 0}


def played(folder: Path, scenario: dict[str, Any], mode: Mode = "model") -> Report:
    recarga.run(scenario, mode=mode, out=folder / "run", progress=False)
    report = read_report(folder / "run")
    assert report.run.vehicles >= 3
    return report


def rows(folder: Path) -> list[dict[str, str]]:
    return list(csv.DictReader((folder / "run/tables/vehicles.csv").read_text().splitlines()))


def warned(report: Report) -> dict[str, int | None]:
    return {note.key: note.vehicles for note in report.notes if note.is_warning}


@pytest.mark.parametrize(
    ("kind", "mode"),
    [
        ({"stay_s": 3 * DAY_S, "leaves_when_full": False}, "model"),
        ({"stay_s": DAY_S + 1, "leaves_when_full": True}, "virtual"),
        ({"stay_s": 2 * DAY_S, "leaves_when_full": False, "open_ended_share": 1}, "model"),
        ({"stay_s": 2 * DAY_S, **RESERVES, "leaves_when_full": True}, "model"),
        ({"stay_s": {"lognormal": [2 * DAY_S, 0.3]}, "leaves_when_full": True}, "model"),
        ({"stay_s": {"uniform": [20, 400]}}, "model"),
        ({"stay_s": 300}, "virtual"),
        ({"lead_s": 120 * DAY_S, **RESERVES}, "model"),
        ({"ready_by": "08:00"}, "virtual"),
    ],
)
def test_terms_and_drain_admit_what_drivers_ask_for(tmp_path: Path, kind: dict[str, Any], mode: Mode) -> None:
    report = played(tmp_path, yard(kind), mode)
    assert report.drivers.outcomes == {"served": report.run.vehicles}
    assert warned(report) == {}


def test_guests_stay_overnight_without_a_drain(tmp_path: Path) -> None:
    played(tmp_path, yard({"ready_by": "08:00"}))
    assert {row["ended_at"][:15] for row in rows(tmp_path)} <= {"2026-06-02 08:0", "2026-06-02 07:5"}


def test_a_replay_lasts_until_its_last_departure(tmp_path: Path) -> None:
    file = tmp_path / "sessions.csv"
    sessions = (f"2026-06-01T17:0{n}:00+01:00,2026-06-04T09:00:00+01:00,30,s{n}\n" for n in range(3))
    file.write_text("arrival,departure,delivered_energy (kWh),station_id\n" + "".join(sessions))
    scenario = {"name": "replay", "time": yard({})["time"], "fleet": {"replay": {"path": str(file), "format": "acn"}}}
    report = played(tmp_path, scenario)
    assert {(row["ended_at"], row["satisfied"]) for row in rows(tmp_path)} == {("2026-06-04 09:00:00", "1")}
    assert [key for key in warned(report) if key.startswith(("time", "network.terms"))] == []


@both_modes
@pytest.mark.parametrize(
    ("kind", "term", "value"),
    [
        ({"stay_s": 7_200}, "max_window_s", 3_600),
        ({"stay_s": 7_200, **RESERVES}, "max_window_s", 3_600),
        ({"stay_s": {"triangular": [300, 300, 1_200]}}, "min_window_s", 1_200),
        ({"lead_s": 7_200, **RESERVES}, "horizon_s", 600),
    ],
)
def test_a_term_that_is_set_is_kept_and_named(
    tmp_path: Path, kind: dict[str, Any], term: str, value: int, mode: Mode
) -> None:
    report = played(tmp_path, yard(kind, network={"terms": {term: value}}), mode)
    assert report.drivers.outcomes == {"not_allowed": report.run.vehicles}
    assert warned(report) == {f"network.terms.{term}": report.run.vehicles}
    assert shortage(report) == []
    assert {row["limited_by"] for row in rows(tmp_path)} == {term}
    assert f"network.terms.{term}" in (tmp_path / "run/report.html").read_text().partition("Were the drivers")[0]


def test_trips_that_the_terms_refuse_are_no_scarcity(tmp_path: Path) -> None:
    fleet = {"vehicles": 3, "classes": [{"trip_share": 1, "trip_near_share": 0, "stay_s": 7_200}]}
    scenario = {"name": "trips", "time": {"duration_s": 600}, "network": {"terms": {"max_window_s": 3_600}}}
    report = played(tmp_path, scenario | {"fleet": fleet})
    assert warned(report) == {"network.terms.max_window_s": 3}
    assert shortage(report) == []


def test_the_terms_of_a_points_file_are_kept_and_named(tmp_path: Path) -> None:
    file = tmp_path / "points.json"
    file.write_bytes(
        orjson.dumps(
            {
                "points": [
                    {
                        "id": "a",
                        "name": "A",
                        "connector": "IEC_62196_T2",
                        "location": {"lat": -8.063, "lon": -34.871},
                        "max_power_w": 11_000,
                        "price_per_kwh_minor": 30,
                    }
                ]
            }
        )
    )
    network = {"nodes": 1, "points_files": {"server1": str(file)}}
    fleet = {"vehicles": 3, "classes": [{"stay_s": 2 * DAY_S, **RESERVES}]}
    report = played(tmp_path, {"name": "file", "time": {"duration_s": 600}, "network": network, "fleet": fleet})
    assert report.drivers.outcomes == {"not_allowed": 3}
    assert "terms.max_window_s in the points file" in report.warnings[0]


def test_who_is_refused_by_the_terms_keeps_nobody_waiting(tmp_path: Path) -> None:
    scenario = yard({"stay_s": 7_200, "patience_s": 7_200}, network={"terms": {"max_window_s": 3_600}})
    scenario["network"]["sites"][0]["vehicles_per_h"] = 20
    scenario["fleet"]["classes"].append({"name": "car", "stay_s": 600, "patience_s": 0})
    played(tmp_path, scenario)
    outcomes = {(row["class"], row["outcome"]) for row in rows(tmp_path)}
    assert outcomes == {("van", "not_allowed"), ("car", "served")}


@both_modes
@pytest.mark.parametrize(
    ("kind", "sections", "key"),
    [
        ({"ready_by": "08:00"}, {"time": {"drain_s": 3_600}}, "time.drain_s"),
        ({"lead_s": 20_000, **RESERVES}, {"time": {"drain_s": 3_600}}, "time.drain_s"),
        ({"stay_s": 7_200, **RESERVES, "lateness_s": 1_000}, {}, "network.terms.no_show_s"),
        ({"stay_s": 9_000, "open_ended_share": 1}, {"network": {"terms": {"max_window_s": 3_600}}}, "network.terms.max_window_s"),
        ({"wanted_wh": 45_000}, {}, "fleet.classes[].battery.capacity_wh"),
    ],
)  # fmt: skip
def test_what_cuts_visits_is_named(
    tmp_path: Path, kind: dict[str, Any], sections: dict[str, Any], key: str, mode: Mode
) -> None:
    report = played(tmp_path, yard(kind, **sections), mode)
    assert warned(report) == {key: report.run.vehicles}
    assert not any("scarce" in words for words in shortage(report))
    assert report.service is not None
    assert report.service.wanted_wh == 40_000 * report.run.vehicles


def test_vehicles_that_no_charger_fits_are_no_scarcity(tmp_path: Path) -> None:
    with pytest.warns(UserWarning, match="no charger that fits"):
        report = played(tmp_path, yard({"connectors": ["CHAdeMO"]}))
    assert warned(report) == {"network": None, "fleet.classes[].connectors": report.run.vehicles}
    assert shortage(report) == []


def test_chargers_out_of_sight_are_no_scarcity(tmp_path: Path) -> None:
    fleet = {"vehicles": 3, "look_radius_m": 1, "classes": [{"walk_up_share": 1}]}
    with pytest.warns(UserWarning, match="a driver sees"):
        report = played(tmp_path, {"name": "far", "time": {"duration_s": 600}, "fleet": fleet})
    assert warned(report) == {"network": None, "fleet.look_radius_m": 3}
    assert shortage(report) == []


@pytest.mark.parametrize(("kind", "is_named"), [({}, True), ({"stay_s": 1_800}, False)])
def test_a_short_stay_is_named_if_it_is_the_default(tmp_path: Path, kind: dict[str, Any], is_named: bool) -> None:
    report = played(tmp_path, yard(kind))
    expected = [("fleet.classes[].stay_s", report.run.vehicles, False)] * is_named
    assert [(note.key, note.vehicles, note.is_warning) for note in report.notes] == expected


@pytest.mark.parametrize(
    ("kind", "key"),
    [
        ({"stay_s": 8 * 3_600}, "fleet.classes[].leaves_when_full"),
        ({"stay_s": 600, "battery": {"max_power_w": 50_000}}, "fleet.classes[].battery.capacity_wh"),
        ({"stay_s": 36_000, **RESERVES, "overstay_share": 1}, "network.terms.late_stop_s"),
    ],
)
def test_assumptions_are_named(tmp_path: Path, kind: dict[str, Any], key: str) -> None:
    assert key in [note.key for note in played(tmp_path, yard(kind)).notes if not note.is_warning]


def test_the_default_start_is_named_where_clock_times_matter(tmp_path: Path) -> None:
    scenario = yard({"ready_by": "18:00"}) | {"time": {"duration_s": 3_600}}
    assert played(tmp_path, scenario).assumptions == ["The run begins on a Monday at 07:00, the default of time.start."]


@pytest.mark.parametrize("kind", [{}, RESERVES])
def test_a_server_that_is_down_is_no_scarcity(tmp_path: Path, kind: dict[str, Any]) -> None:
    crash = {"at_s": 0, "kind": "crash", "node": "server1", "for_s": 3_600}
    report = played(tmp_path, yard({"stay_s": 600, **kind}, faults=[crash]), "virtual")
    assert warned(report) == {"client": report.run.vehicles}
    assert shortage(report) == []


def test_chargers_fail_after_the_last_arrival_too(tmp_path: Path) -> None:
    scenario = yard({"ready_by": "08:00"}, chargers={"mtbf_h": 20, "repair_h": 1})
    played(tmp_path, scenario)
    lines = map(orjson.loads, (tmp_path / "run/history.jsonl").read_bytes().splitlines())
    assert any(line["f"] == "operate" and line["time_ns"] > 3 * 3_600e9 for line in lines)


@both_modes
def test_charged_is_not_satisfied(tmp_path: Path, mode: Mode) -> None:
    """An hour gives 10 of the wanted 40 kWh."""
    limits = ["served_share >= 100 %", "satisfied_share >= 50 %", "energy_share >= 50 %"]
    report = played(tmp_path, yard({"stay_s": 3_600}, slo=limits), mode)
    assert [limit.figure for limit in report.slo] == pytest.approx([1, 0, 0.25], abs=0.001)
    assert "0 left with the energy they wanted (0 %); 25.0 % of the wanted energy was delivered" in report.explanation
    summary = recarga.open(tmp_path / "run").summary
    assert (summary["satisfied"], summary["energy_share"]) == (0, pytest.approx(0.25, abs=0.001))


@both_modes
def test_a_full_vehicle_is_idle_and_not_charging(tmp_path: Path, mode: Mode) -> None:
    """Four hours of charging, then six of standing."""
    limits = ["satisfied_share >= 1", "charging_share >= 0", "idle_share >= 0", "utilisation >= 0"]
    report = played(tmp_path, yard({"stay_s": 36_000, "leaves_when_full": False}, slo=limits), mode)
    satisfied, charging, idle, busy = (limit.figure or 0 for limit in report.slo)
    assert (satisfied, charging / busy, idle / busy) == pytest.approx((1, 0.4, 0.6), abs=0.001)
    hours = [
        sum(each) * report.timeline.civil_bucket_ms / 3.6e6 for each in (report.drivers.charging, report.drivers.idle)
    ]
    assert hours == pytest.approx([4 * report.run.vehicles, 6 * report.run.vehicles], rel=0.01)
    (charged,) = report.occupancy.rows[0].charging
    (stood,) = report.occupancy.rows[0].idle
    assert charged[1] == stood[0]
    assert {round(float(row["idle_s"]), -1) for row in rows(tmp_path)} == {21_600}


def test_unplugging_early_in_a_long_stay_is_a_warning(tmp_path: Path) -> None:
    """At an airport nobody comes back after four hours: the default would free the chargers for days."""
    report = played(tmp_path, yard({"stay_s": 3 * DAY_S}))
    assert warned(report) == {"fleet.classes[].leaves_when_full": report.run.vehicles}


@pytest.mark.parametrize(("share", "is_warning"), [(0.03, False), (0.5, True)])
@pytest.mark.parametrize(
    ("kind", "sections", "key"),
    [
        ({"stay_s": 9_000}, {"time": {"drain_s": 3_600}}, "time.drain_s"),
        ({**RESERVES, "lead_s": 0, "lateness_s": 400}, {"network": {"terms": {"no_show_s": 300}}}, "network.terms.no_show_s"),
    ],
)  # fmt: skip
def test_a_limit_that_is_set_and_cuts_off_few_is_named_without_a_warning(
    tmp_path: Path, kind: dict[str, Any], sections: dict[str, Any], key: str, share: float, is_warning: bool
) -> None:
    scenario = yard(kind | {"share": share}, chargers={"count": 80}, **sections)
    scenario["network"]["sites"][0]["vehicles_per_h"] = 100
    scenario["fleet"]["classes"].append({"name": "car", "stay_s": 600, "share": 1 - share})
    assert [note.is_warning for note in played(tmp_path, scenario).notes if note.key == key] == [is_warning]


@pytest.mark.parametrize("name", ["smoke", "supermarket", "load_knee", "one_hot_charger"])
@pytest.mark.filterwarnings("ignore:without nodes")
def test_shipped_scenarios_do_not_warn_about_their_settings(tmp_path: Path, name: str) -> None:
    recarga.run(name, mode="model", out=tmp_path, progress=False)
    assert read_report(tmp_path).warnings == []


@both_modes
def test_warnings_about_a_replayed_file_are_at_the_head_of_the_report(tmp_path: Path, mode: Mode) -> None:
    file = tmp_path / "<b>.csv"
    rows = "".join(f"s{n},2026-06-01,23:5{n},00:05,1\n" for n in range(3))
    file.write_text(f"station,date,start time,end time,kWh\n{rows}s9,2026-06-01,23:55,23:59,\n")
    replay = {"path": str(file), "time_zone": "Europe/Lisbon", "invalid_rows": "skip"}
    time = {"start": "2026-06-01T23:45:00+01:00", "duration_s": 900}
    with pytest.warns(UserWarning, match="next day|left out"):
        report = played(tmp_path, {"name": "replay", "time": time, "fleet": {"replay": replay}}, mode)
    assert warned(report) == {"fleet.replay.path": None}
    head = (tmp_path / "run/report.html").read_text().partition("Were the drivers")[0]
    assert "&lt;b&gt;.csv: an end at an earlier time of day" in head
    assert "1 of 4 rows" in head
    assert str(tmp_path) not in report.warnings[0]


def test_probable_mistakes_in_the_scenario_are_warnings_of_the_report(tmp_path: Path) -> None:
    scenario = yard({"stay_s": 600}, chargers={"max_power_w": 22})
    site = scenario["network"]["sites"][0]
    site["vehicles_per_day"] = 24 * site.pop("vehicles_per_h")
    with pytest.warns(UserWarning, match="below 1 kW|spread evenly"):
        power, demand = played(tmp_path, scenario).warnings
    assert power == "network.sites[0].chargers.max_power_w: 22 W is below 1 kW; the unit is watts, not kilowatts."
    assert demand.startswith("Yard: vehicles_per_day are spread evenly")


def test_drivers_choose_among_more_than_50_candidates(tmp_path: Path) -> None:
    """Drivers come one by one, see the same 80 free points, and take one at random."""
    scenario = yard({"stay_s": 600, **RESERVES}, chargers={"count": 80}, time={"duration_s": 20 * DAY_S})
    scenario["network"]["sites"][0].pop("vehicles_per_h")
    scenario["network"]["area"] = {"radius_m": 100}
    scenario["fleet"] |= {"vehicles": 150, "candidates": 80, "popularity_zipf_s": 0}
    with pytest.warns(UserWarning, match="come anywhere"):
        report = played(tmp_path, scenario)
    assert sum(point.sessions > 0 for point in report.points) > 55


def test_a_driver_waits_for_all_chargers_of_a_site_that_one_search_cannot_list(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("sim.fleet.driver._SITE_SEARCH_LIMIT", 2)
    scenario = yard({"stay_s": 3_600, "patience_s": DAY_S}, chargers={"count": 4})
    scenario["network"]["sites"][0]["vehicles_per_h"] = 20
    report = played(tmp_path, scenario)
    assert min(point.sessions for point in report.points) >= report.run.vehicles // 4 - 1


def test_a_margin_is_in_the_unit_of_its_limit(tmp_path: Path) -> None:
    played(tmp_path, yard({"stay_s": 600}, slo=["served_share >= 90 %"]))
    assert '<td class="number">+10 %</td>' in (tmp_path / "run/report.html").read_text()
