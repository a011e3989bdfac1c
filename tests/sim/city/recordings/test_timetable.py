"""Own vehicles by a timetable, duties that can't be driven, and vehicles on one phase."""

import pytest

from nodes.util.documents import DocumentError
from sim.fleet.fleet import Fleet
from sim.report.html import render
from sim.report.site_power import power
from sim.runs.virtual_run import VirtualRun
from tests.sim.measure.planning import play, report_of, scenario

BUS = {"name": "bus", "wh_per_km": 1_000, "battery": {"capacity_wh": 100_000, "max_power_w": 50_000, "taper_from": 1}}
SITE = {"own_vehicles": {"duties": "duties.csv"}}
TWO_A_DAY = "vehicle,out,back,kwh\n7,06:00,10:00,80\n7,13:00,18:00,60\n"


def stays(folder, text, **options):
    plans = Fleet(scenario(folder, SITE, {"duties.csv": text}, classes=[BUS], **options).scenario)._plans()
    return [(plan.arrival_s / 3_600, plan.leaves_s / 3_600, plan.wanted_wh) for plan in plans]


@pytest.mark.parametrize(
    "text",
    [
        TWO_A_DAY,
        "vehicle,out,back,kwh\nBus 7,06:00,10:00,80\nBus\u00a07,13:00,18:00,60\n",
        "Fahrzeug;Tage;Ausfahrt;Einfahrt;km\n7;Mo-Fr;6:00;10:00;80,0\n7;Mo,Di;13:00;18:00;60,0\n7;So;01:00;02:00;5\n",
        "Bus;Linie;Verkehrstage;Ausfahrt;Einfahrt;km\n7;3;Mo-Fr;6:00;10:00;80\n7;3;Mo-Fr;13:00;18:00;60\n7;9;Sa;07:00;09:00;5\n",
        "Plan\n\nBus,Departure,Arrival,Energy (kWh)\n7,1:00 PM,6:00 PM,60\n7,6:00 AM,8:00 AM,30\n7,08:05,10:00,50\nTotal,,,140\n",
        "vehicle,out,back,kwh\n7,2026-06-01 06:00,2026-06-01 10:00,80\n7,2026-06-01 13:00,18:00,60\n7,2026-06-02 06:00,2026-06-02 10:00,1\n",
    ],
)
def test_a_vehicle_stays_from_each_return_until_its_next_duty(tmp_path, text):
    assert stays(tmp_path, text) == [(10, 13, 80_000), (18, 30, 60_000)]


@pytest.mark.parametrize("back", ["25:30", "01:30"])
def test_a_duty_may_end_after_midnight(tmp_path, back):
    assert stays(tmp_path, f"vehicle,out,back,kwh\n7,20:00,{back},10\n") == [(1.5, 20, 10_000)]


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("vehicle,out,kwh\n7,06:00,3\n", "1:1: .*no column is named back. There are vehicle, out, kwh"),
        (TWO_A_DAY + "7,09:00,11:00,5\n", "4:2: out: '7' is still out on the duty of line 2"),
        (TWO_A_DAY + "8,09:00,soon,5\n", "4:3: back: expected a time"),
        (TWO_A_DAY + "8,09:00,11:00,80000\n", "4:4: kwh: expected 0 to 5,000 kWh"),
        (TWO_A_DAY + ",09:00,11:00,8\n", "4:1: vehicle: expected the name"),
        ("vehicle,class,out,back,km\n7,buss,06:00,07:00,3\n", "2:2: class: .*did you mean 'bus'"),
        ("vehicle,days,out,back,km\n7,Sa,06:00,07:00,3\n", "no vehicle comes back during the run"),
    ],
)
def test_a_flaw_is_named_with_its_place(tmp_path, text, message):
    with pytest.raises(DocumentError, match=message):
        stays(tmp_path, text)


def test_a_short_break_leaves_too_little_for_the_next_duty(tmp_path):
    """It comes back with 20 kWh, gets 30 in three hours, and needs 60."""
    report = play(tmp_path, SITE, {"duties.csv": TWO_A_DAY}, classes=[BUS])
    assert (report.verdict, report.power[0].missed_duties, report.power[0].first_missed_duty.missing_wh) == (
        "FAIL",
        1,
        10_000,
    )
    assert power.first_sentences(report)[0].startswith("1 duty at Yard could not be driven")
    faster = SITE | {"chargers": {"count": 1, "max_power_w": 14_000}}
    report = play(tmp_path, faster, {"duties.csv": TWO_A_DAY}, classes=[BUS])
    assert (report.verdict, report.power[0].missed_duties, report.power[0].satisfied) == ("PASS", 0, 1)


def test_the_report_counts_buses_and_draws_their_charge(tmp_path):
    faster = SITE | {"chargers": {"count": 1, "max_power_w": 14_000}}
    report = play(tmp_path, faster, {"duties.csv": TWO_A_DAY}, classes=[BUS])
    assert power.first_sentences(report)[1:] == [
        "The 1 bus at Yard left with the wanted energy after 1 of 2 stays (50.0 %).",
        "The lowest charge on return was 2.0 % (7).",
    ]
    own = report.power[0].own_vehicles
    (curve,) = own.curves
    by_hour = {(at_ms - own.from_ms) / 3_600_000: soc for at_ms, soc in curve.points}
    assert (by_hour[10], by_hour[13], by_hour[18], by_hour[30]) == (0.2, 0.62, 0.02, 1.0)
    assert "State of charge of the 1 bus at Yard" in render(report)


def test_the_duty_after_the_last_night_counts(tmp_path):
    site = SITE | {"chargers": {"count": 1, "max_power_w": 5_000}}
    report = play(tmp_path, site, {"duties.csv": "vehicle,out,back,kwh\n7,06:00,20:00,90\n"}, classes=[BUS])
    assert report.power[0].first_missed_duty.missing_wh == 90_000 - 10_000 - 50_000


def test_vehicles_that_need_more_than_their_battery_fail_without_a_timetable_too(tmp_path):
    bus = {"name": "bus", "ready_by": "06:00", "daily_wh": 150_000, "battery": BUS["battery"]}
    report = play(tmp_path, {"own_vehicles": {"count": 2, "returns": "18:00-19:00"}}, classes=[bus])
    assert (report.verdict, report.power[0].missed_duties, report.power[0].satisfied) == ("FAIL", 2, 2)


def single_phase(folder, limit, chargers=None, **battery):
    car = {"name": "car", "battery": {"capacity_wh": 50_000, "max_power_w": 7_400, "taper_from": 1} | battery}
    duties = "vehicle,out,back,kwh\n" + "".join(f"{n},01:10,00:10,40\n" for n in range(3))
    site = SITE | {"chargers": {"count": 3, "max_power_w": 11_040} | (chargers or {}), "power": limit}
    return scenario(folder, site, {"duties.csv": duties}, classes=[car], days=0.02, slo=["missed_duties <= 9"])


@pytest.mark.parametrize(
    ("limit", "battery", "peak_w"),
    [
        ({"limit_a": 16}, {}, 3 * 3_680),
        ({"limit_a": 16, "rotates_phases": False, "min_power_w": 0}, {}, 3_680),
        ({"limit_a": 32}, {"phases": 3}, 22_080),
        ({"limit_w": 30_000}, {}, 3 * 7_400),
        ({"limit_w": 30_000}, {"phases": 1}, 3 * 3_680),
    ],
)
def test_a_car_on_one_phase_takes_that_phases_current(tmp_path, limit, battery, peak_w):
    assert report_of(tmp_path, single_phase(tmp_path, limit, **battery)).power[0].peak_w == pytest.approx(peak_w, abs=2)


@pytest.mark.slow
@pytest.mark.parametrize("chargers", [{}, {"ocpp": "1.6"}])
def test_with_nodes_it_takes_a_third_of_what_it_is_granted(tmp_path, chargers):
    loaded = single_phase(tmp_path, {"limit_a": 63}, chargers)
    assert report_of(tmp_path, loaded, VirtualRun).power[0].peak_w == pytest.approx(3 * 3_680, rel=0.01)


@pytest.mark.slow
def test_a_fleet_that_runs_down_is_warned_of_in_a_week_and_fails_in_four(tmp_path):
    """It uses 52 kWh a day, and gets 50."""
    site = SITE | {"power": {"limit_w": 5_000, "min_power_w": 1_000}}
    files = {"duties.csv": "vehicle,out,back,kwh\n7,06:00,20:00,52\n"}
    week, month = (play(tmp_path, site, files, classes=[BUS], days=days) for days in (7, 28))
    assert power.first_sentences(week)[0].startswith("Every duty could be driven.")
    assert (week.verdict, month.verdict) == ("PASS", "FAIL")
    assert ["own_vehicles.duties" in [note.key for note in each.notes] for each in (week, month)] == [True, False]


def test_a_fleet_that_runs_down_on_slow_chargers_is_warned_of_without_a_limit_too(tmp_path):
    site = SITE | {"chargers": {"count": 1, "max_power_w": 5_000}}
    report = play(tmp_path, site, {"duties.csv": "vehicle,out,back,kwh\n7,06:00,20:00,52\n"}, classes=[BUS], days=7)
    assert "own_vehicles.duties" in [note.key for note in report.notes]


@pytest.mark.slow
def test_with_nodes_a_car_on_one_phase_keeps_to_the_granted_current(tmp_path):
    """10 A are granted as 6,900 W on three phases. On one phase, the car would take 16 A of that."""
    loaded = single_phase(tmp_path, {"limit_a": 10, "rotates_phases": False})
    assert report_of(tmp_path, loaded, VirtualRun).power[0].peak_w == pytest.approx(2_300, rel=0.01)


def warnings_of(folder, text, **options):
    loaded = scenario(folder, SITE, {"duties.csv": text}, classes=[BUS], **options)
    return [note.text for note in report_of(folder, loaded).notes if "timetable" in note.text]


@pytest.mark.parametrize("name", ["service_date", "Einsatztag"])
def test_dates_under_another_name_are_not_driven_daily(tmp_path, name):
    text = f"vehicle,{name},out,back,kwh\n7,2026-06-01,06:00,10:00,80\n7,2026-06-02,06:00,10:00,30\n"
    assert [wanted_wh for _, _, wanted_wh in stays(tmp_path, text, days=3)] == [80_000, 30_000]


def test_a_vehicles_type_gives_its_class(tmp_path):
    text = "vehicle,vehicle_type,out,back,km\n7,Bus,06:00,10:00,10\n8,long,06:00,11:00,10\n"
    classes = [BUS | {"name": "long", "wh_per_km": 2_000}, BUS]
    plans = Fleet(scenario(tmp_path, SITE, {"duties.csv": text}, classes=classes).scenario)._plans()
    assert [plan.wanted_wh for plan in plans] == [10_000, 20_000]


def test_unused_columns_are_named(tmp_path):
    (warning,) = warnings_of(tmp_path, "vehicle,driver,out,back,kwh\n7,A,06:00,10:00,80\n")
    assert "columns 'driver' are not used" in warning
    assert warnings_of(tmp_path, TWO_A_DAY) == []


def test_a_timetable_that_ends_long_before_the_run_is_warned_of(tmp_path):
    text = "vehicle,date,out,back,kwh\n7,2026-06-01,06:00,10:00,80\n"
    (warning,) = warnings_of(tmp_path, text, days=7)
    assert "no duties in the last 6 days" in warning
    assert warnings_of(tmp_path, text, days=2) == []


def wanted_wh(folder, amount, **keys):
    duties = {"file": "duties.csv", "vehicle_column": "run", "out_column": 2, "back_column": "t1"} | keys
    files = {"duties.csv": f"run,t0,t1,amount,length_m\n7,06:00,10:00,{amount},{amount}\n"}
    (plan,) = Fleet(scenario(folder, {"own_vehicles": {"duties": duties}}, files, classes=[BUS]).scenario)._plans()
    return plan.wanted_wh


@pytest.mark.parametrize(
    ("amount", "keys"),
    [
        (80_467, {"distance_column": "length_m"}),
        (50, {"distance_column": "amount", "distance_unit": "mi"}),
        (80_467, {"energy_column": "amount", "energy_unit": "Wh"}),
    ],
)
def test_keys_name_a_timetables_columns_and_units(tmp_path, amount, keys):
    assert wanted_wh(tmp_path, amount, **keys) == pytest.approx(80_467, abs=1)


@pytest.mark.parametrize(
    ("keys", "advice"),
    [
        ({}, "set energy_column or distance_column"),
        ({"distance_column": "amount"}, "set distance_unit"),
        ({"energy_column": "amount"}, "set energy_unit"),
    ],
)
def test_a_refused_timetable_names_the_key_that_helps(tmp_path, keys, advice):
    with pytest.raises(DocumentError, match=advice):
        wanted_wh(tmp_path, 50, **keys)


def test_a_dated_trip_may_end_in_the_minute_in_which_it_begins(tmp_path):
    assert warnings_of(tmp_path, "vehicle,out,back,kwh\n7,2026-06-01 06:00,2026-06-01 06:00,1\n") == []
    with pytest.raises(DocumentError, match="after the vehicle has left"):
        warnings_of(tmp_path, "vehicle,out,back,kwh\n7,06:00,06:00,1\n")
