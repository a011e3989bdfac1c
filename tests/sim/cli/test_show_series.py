"""``recarga show`` for files of prices, load and solar power."""

from pathlib import Path

from openpyxl import Workbook

from tests.sim.cli.commands import recarga


def meter(folder: Path, column: str) -> Path:
    """Write the hours in which summer time ends in Europe, with an empty cell."""
    cells = ("01:00;2", "02:00;3", "02:00;1", "03:00;", "04:00;4")
    path = folder / "meter.csv"
    path.write_text("\n".join([f"Zeit;{column}", *(f"25.10.2026 {cell}" for cell in cells)]))
    return path


def test_show_says_how_a_meters_export_is_read(tmp_path: Path) -> None:
    assert recarga("show", meter(tmp_path, "Verbrauch (kWh)")).out.splitlines()[1:] == [
        "column: Verbrauch (kWh)",
        "unit: kWh",
        "time: Zeit, each interval's start",
        "zone: the site's; here Europe/Berlin",
        "period: 2026-10-25 01:00+0200 until 2026-10-25 05:00+0100",
        "gaps: 1 of 1 h in all, the first at 2026-10-25 03:00+0100; the value before a gap holds for up to a day, also in the total",
        "total: 11.000 kWh, with a peak of 4.000 kW at 04:00",
        "# or time_is: end",
        "#   gives 11.000 kWh, with a peak of 4.000 kW at 03:00",
    ]


def test_show_takes_what_a_file_leaves_open(tmp_path: Path) -> None:
    path = meter(tmp_path, "Verbrauch")
    assert recarga("show", path).code == 2
    (event,) = recarga("show", path, "--set", "unit=Wh", "--json").events
    assert (event["kind"], event["total_kwh"]) == ("load", 0.011)


def test_show_gives_the_mean_of_prices(tmp_path: Path) -> None:
    (path := tmp_path / "prices.csv").write_text("time,price (ct/kWh)\n00:00,10\n06:00,30\n")
    assert recarga("show", path).out.splitlines()[-1] == "mean: 0.25 per kWh, from 0.1 to 0.3"


def test_a_meter_with_columns_like_those_of_sessions_is_shown_as_a_site_reads_it(tmp_path: Path) -> None:
    path = tmp_path / "meter.csv"
    rows = (f"2026-06-01,{hour}:00,60,{1 + (hour == 18)},{3 * (hour == 12)}" for hour in range(24))
    path.write_text("\n".join(["Date,Start Time,Duration,Consumption (kWh),Export (kWh)", *rows]))
    assert recarga("show", path).out.splitlines()[-3:] == [
        "total: 25.000 kWh, with a peak of 2.000 kW at 18:00",
        '# or column: "Export (kWh)"',
        "#   gives 3.000 kWh, with a peak of 3.000 kW at 12:00; it stops every night, so it may belong under solar (--as solar)",
    ]


def test_the_end_of_summer_time_is_no_duplicate(tmp_path: Path) -> None:
    rows = [f"25.10.2026 {hour:02}:00 Uhr;{20 + hour % 2} kWh" for hour in range(24)]
    rows.insert(3, "25.10.2026 02:00 Uhr;19 kWh")
    (path := tmp_path / "meter.csv").write_text("\n".join(["Zeit;Verbrauch", *rows]))
    assert "total: 511.000 kWh" in recarga("show", path).out


def test_a_zone_can_be_set_for_a_meter_that_looks_like_sessions(tmp_path: Path) -> None:
    rows = (f"Hall;2026-06-15 {hour:02}:00;2" for hour in range(24))
    (path := tmp_path / "meter.csv").write_text("\n".join(["Station;Zeit;kWh", *rows]))
    assert "zone: Europe/Vienna" in recarga("show", path, "--set", "time_zone=Europe/Vienna").out


def test_the_user_may_say_which_key_of_a_site_a_file_is_for(tmp_path: Path) -> None:
    path = tmp_path / "home.csv"
    path.write_text("\n".join(["Time,PV (kW),Load (kW)", *(f"2026-06-01 {hour}:00,3,1" for hour in range(10, 14))]))
    events = [recarga("show", path, "--as", key, "--json").events[0] for key in ("load", "solar")]
    assert [(event["kind"], event["total_kwh"]) for event in events] == [("load", 4), ("solar", 12)]


def test_a_meter_with_unknown_times_is_not_taken_for_points(tmp_path: Path) -> None:
    path = tmp_path / "meter.csv"
    rows = (f"7,20260615{hour:02}00,2" for hour in range(24))
    path.write_text("\n".join(["Meter,Stamp,Power (kW)", *rows]))
    assert "# gives 48.000 kWh" in recarga("show", path).err


def test_other_zones_are_tried_before_another_sheet_is_offered(tmp_path: Path) -> None:
    book = Workbook()
    for line in ["Zeit;kWh", *(f"25.10.2026 0{hour}:00;{at % 2 + 1}" for at, hour in enumerate((0, 1, 2, 2, 3, 4)))]:
        book.active.append(line.split(";"))
    peaks = book.create_sheet("Peaks")
    for line in ("Zeit;kW", "25.10.2026 01:00;2", "26.10.2026 01:00;3"):
        peaks.append(line.split(";"))
    book.save(path := tmp_path / "meter.xlsx")
    assert "total: 9.000 kWh" in recarga("show", path).out


def test_show_says_where_a_timetable_belongs(tmp_path: Path) -> None:
    path = tmp_path / "duties.csv"
    path.write_text("vehicle,out,back,kwh\nVan 1,06:00,10:00,50\n")
    said = recarga("show", path)
    assert said.code == 2
    assert "own_vehicles.duties" in said.err
