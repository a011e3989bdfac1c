"""Points and sessions in Excel workbooks."""

# ruff: noqa: DTZ001 (a spreadsheet's dates have no zone)

import sys
import zipfile
from datetime import date, datetime, time, timedelta
from pathlib import Path

import pytest
from openpyxl import Workbook

from nodes.features.points_files import files_of, read_points
from tests.sim.cli.commands import recarga

ZONE = ("--set", "fleet.replay.time_zone=UTC")
SESSIONS = [
    ["Charger", "Start", "End", "Energy (kWh)"],
    [7, datetime(2026, 3, 2), datetime(2026, 3, 2, 11), 7.125],
    [7, datetime(2026, 3, 3, 8), datetime(2026, 3, 3, 9, 30), "8,5"],
]
POINTS = [
    ["Name", "Latitude", "Longitude", "Power (kW)", "Plug", "Price (€/kWh)"],
    ["Gate", 48.137, 11.575, 22, "Type 2", 0.49],
]


def book(sheets: dict[str, list]) -> Workbook:
    workbook = Workbook()
    workbook.remove(workbook.active)
    for name, rows in sheets.items():
        sheet = workbook.create_sheet(name)
        for row in rows:
            sheet.append(row)
    return workbook


def show(folder: Path, workbook: Workbook, *options: str):
    workbook.save(folder / "b.xlsx")
    return recarga("show", folder / "b.xlsx", "--json", *options)


def stays(said) -> list[tuple]:
    [event] = said.events
    return [
        (each["station"], each["arrival"][8:16], each["departure"][8:16], each["energy_wh"])
        for each in event["sessions"]
    ]


def test_sessions_are_found_below_a_title_and_among_other_sheets(tmp_path: Path) -> None:
    title = [["Charging in March"], ["Customer", "Depot"], []]
    rows = [[None, *row] for row in (*title, *SESSIONS, [7, datetime(2026, 3, 4, 8), None, 1])]
    said = show(tmp_path, book({"Empty": [], "Notes": [["what", "who"]] + [["a", 1]] * 9, "Log": rows}), *ZONE)
    assert stays(said) == [("7", "02T00:00", "02T11:00", 7_125), ("7", "03T08:00", "03T09:30", 8_500)]
    assert "b.xlsx[Log]:7:4: End: expected a time, found nothing" in said.err
    assert "the sheet 'Log' is read, not 'Notes'" in said.err


def test_dates_times_durations_and_merged_cells_keep_their_meaning(tmp_path: Path) -> None:
    rows = [
        ["Site", "Charger", "Date", "Start", "Duration", "Energy (Wh)"],
        ["Mill", 1, date(2026, 3, 2), time(22), timedelta(hours=26, minutes=30), 7250],
        ["Pier", 2, date(2026, 3, 2), time(0), time(1, 15), 912.125],
        [None, 1, date(2026, 3, 2), time(8), 1.25, 7250],
    ]
    workbook = book({"Log": rows})
    workbook["Log"].merge_cells("A3:A4")
    workbook["Log"]["E4"].number_format = "h:mm"
    assert stays(show(tmp_path, workbook, *ZONE)) == [
        ("Mill 1", "02T22:00", "04T00:30", 7_250),
        ("2", "02T00:00", "02T01:15", 912.125),
        ("Pier 1", "02T08:00", "03T14:00", 7_250),
    ]


def test_of_several_sheets_with_sessions_the_user_chooses(tmp_path: Path) -> None:
    workbook = book({"March": SESSIONS, "April": SESSIONS[::2]})
    assert (
        "the sheets 'March', 'April' all have such a table; choose one with fleet.replay.sheet"
        in show(tmp_path, workbook).err
    )
    assert len(stays(show(tmp_path, workbook, *ZONE, "--set", "fleet.replay.sheet=april"))) == 1
    assert "there is no sheet 'May'" in show(tmp_path, workbook, "--set", "fleet.replay.sheet=May").err
    workbook["April"].sheet_state = "hidden"
    assert len(stays(show(tmp_path, workbook, *ZONE))) == 2


def test_points_are_read_from_a_workbook(tmp_path: Path) -> None:
    [point] = show(tmp_path, book({"Notes": [["what", "who"], ["a", 1]], "Points": POINTS})).events[0]["points"]
    assert (point["location"]["lat"], point["max_power_w"], point["price_per_kwh_minor"], point["currency"]) == (
        48.137,
        22_000,
        49,
        "EUR",
    )
    assert files_of(tmp_path / "b.xlsx") == [str(tmp_path / "b.xlsx")]
    assert (
        "choose one with the key sheet"
        in show(tmp_path, book({"2025": POINTS, "Planned": [POINTS[0], ["Roof", *POINTS[1][1:]]]})).err
    )
    (tmp_path / "p.yaml").write_text("{file: b.xlsx, sheet: Planned}")
    assert [entry.slug for entry in read_points(tmp_path / "p.yaml")] == ["roof"]


def test_a_value_far_from_the_table_is_refused_before_it_takes_all_memory(tmp_path: Path) -> None:
    workbook = book({"Log": SESSIONS})
    workbook["Log"]["AA1048576"] = "x"
    assert (
        "expected at most 10,000,000 cells in a sheet, found values up to row 1,048,576 and column 27"
        in show(tmp_path, workbook).err
    )


def test_what_is_no_readable_workbook_is_named(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    path = tmp_path / "b.xlsx"
    assert "expected a sheet with a table" in show(tmp_path, book({"Empty": []})).err
    assert "found an Excel workbook" in recarga("validate", path).err
    with zipfile.ZipFile(tmp_path / "a.zip", "w") as archive:
        archive.writestr("s.csv", "a,b\n")
    for content in (path.read_bytes()[:900], (tmp_path / "a.zip").read_bytes(), b"\xd0\xcf\x11\xe0" + bytes(600)):
        path.write_bytes(content)
        said = recarga("show", path)
        assert (said.code, "found a damaged one or another archive" in said.err) == (2, True)
    monkeypatch.setitem(sys.modules, "python_calamine", None)
    assert " 'python-calamine" in recarga("show", path).err
