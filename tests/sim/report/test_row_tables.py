"""The tables with a row per vehicle, session and request: they must say the same as the report's own figures."""

import csv
import tracemalloc
from collections import Counter
from datetime import datetime
from pathlib import Path

import pytest

from sim.audit import audit
from sim.report.build import build_report
from sim.report.files import write_report
from sim.report.model import Report
from sim.report.tables import row_tables
from sim.report.tables.row_tables import REQUESTS, SESSIONS, VEHICLES, write_requests, write_row_tables
from sim.runs.model_run import ModelRun
from sim.runs.run_folder import RunFolder
from sim.runs.virtual_run import VirtualRun
from sim.scenario.load import load_scenario, scenario_from_data
from tests.sim.measure.made_run import MadeRun

pytestmark = pytest.mark.slow

DOCUMENTED = Path(__file__).parents[3] / "docs/reference/tables.md"
SCENARIO = {
    "name": "mixed",
    "time": {"start": "2026-03-07T09:00:00-03:00", "duration_s": 3600, "drain_s": 3600},
    "network": {"nodes": 2, "points_per_node": 4},
    "fleet": {
        "vehicles": 60,
        "classes": [
            {"name": "walk-in", "walk_up_share": 1, "queue_share": 1},
            {"name": "planner", "no_show_share": 0.1, "cancel_share": 0.1},
            {"name": "traveller", "trip_share": 1, "trip_stops": {"uniform": [2, 3]}, "trip_drive_s": 300},
        ],
    },
}


def rows_of(folder: Path, name: str) -> list[dict[str, str]]:
    with (folder / "tables" / f"{name}.csv").open(encoding="utf-8", newline="") as file:
        return list(csv.DictReader(file))


def total(rows: list[dict[str, str]], column: str) -> int:
    return sum(int(row[column] or 0) for row in rows)


@pytest.fixture(scope="module", params=[VirtualRun, ModelRun])
def played(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> tuple[Report, Path]:
    folder = RunFolder(tmp_path_factory.mktemp("rows") / "run")
    request.param(scenario_from_data(dict(SCENARIO), "test"), folder, "recarga run", lambda _: None).play()
    report = build_report(folder.path, audit(folder.path).to_json())
    write_report(report, folder.path)
    return report, folder.path


def test_vehicles_add_up_to_the_classes_of_the_report(played: tuple[Report, Path]) -> None:
    report, folder = played
    vehicles = rows_of(folder, "vehicles")
    assert len({row["vehicle"] for row in vehicles}) == len(vehicles) == 60
    for kind in report.fates:
        rows = [row for row in vehicles if row["class"] == kind.name]
        served = [row for row in rows if row["outcome"] == "served"]
        assert Counter(row["outcome"] for row in rows) == kind.fates
        assert (total(served, "energy_wh"), total(served, "cost_minor")) == (kind.energy_wh, kind.cost_minor)
        assert total(served, "wanted_wh") == kind.wanted_wh
        assert served
        assert max(0, *(float(row["waited_s"]) for row in served)) == kind.waiting.max_s


def test_sessions_add_up_to_the_points_of_the_report(played: tuple[Report, Path]) -> None:
    report, folder = played
    sessions = rows_of(folder, "sessions")
    for point in report.points:
        rows = [row for row in sessions if row["point"] == point.id]
        assert len(rows) == point.sessions
        assert total(rows, "energy_wh") == point.energy_wh
        assert total(rows, "cost_minor") == sum(point.revenue_minor.values())


def test_a_vehicle_and_its_sessions_agree(played: tuple[Report, Path]) -> None:
    _, folder = played
    sessions = rows_of(folder, "sessions")
    served = [row for row in rows_of(folder, "vehicles") if row["outcome"] == "served"]
    for vehicle in served:
        own = [row for row in sessions if row["vehicle"] == vehicle["vehicle"]]
        assert int(vehicle["charges"]) == len(own) >= 1
        assert (vehicle["point"], vehicle["node"]) == (own[0]["point"], own[0]["node"])
        assert (vehicle["plugged_in_at"], vehicle["currency"]) == (own[0]["started_at"], own[0]["currency"])
        assert int(vehicle["energy_wh"]) == total(own, "energy_wh")
        assert int(vehicle["cost_minor"]) == total(own, "cost_minor")
        wished, plugged_in = (datetime.fromisoformat(vehicle[name]) for name in ("wished_at", "plugged_in_at"))
        assert float(vehicle["waited_s"]) == pytest.approx((plugged_in - wished).total_seconds(), abs=1.5)
    assert any(int(row["charges"]) > 1 for row in served)


def test_times_are_those_of_the_scenarios_clock(played: tuple[Report, Path]) -> None:
    """Somebody who asks about Saturday morning looks for 9 o'clock, wherever the computer stands."""
    decided = [row["decided_at"] for row in rows_of(played[1], "vehicles")]
    assert "2026-03-07 09:00:00" <= min(decided) < max(decided) < "2026-03-07 10:00:00"


def test_requests_add_up_to_the_operations_of_the_report(played: tuple[Report, Path]) -> None:
    report, folder = played
    write_requests(folder)
    found = Counter((row["kind"], row["outcome"]) for row in rows_of(folder, "requests"))
    for kind, counts in report.operations.items():
        for outcome in ("accepted", "refused", "unavailable", "unknown"):
            assert found[kind, outcome] == getattr(counts.total, outcome)


def test_parquet_has_the_same_rows_with_types(played: tuple[Report, Path]) -> None:
    parquet = pytest.importorskip("pyarrow.parquet", reason="the extra parquet is not installed")
    _, folder = played
    found = parquet.read_table(folder / "tables" / "vehicles.parquet").to_pylist()
    rows = rows_of(folder, "vehicles")
    assert [str(row["vehicle"]) for row in found] == [row["vehicle"] for row in rows]
    assert [str(row["plugged_in_at"] or "") for row in found] == [row["plugged_in_at"] for row in rows]


def test_a_vehicle_has_the_site_to_which_it_came(tmp_path: Path) -> None:
    run = MadeRun()
    run.fate(50, "gave_up", site="Market")
    run.fate(55, "gave_up")
    folder = run.write(tmp_path / "run")
    write_row_tables(folder)
    assert [row["site"] for row in rows_of(folder, "vehicles")] == ["Market", ""]


def test_text_stays_text(tmp_path: Path) -> None:
    """A spreadsheet must not calculate a name, and a name like ``NA`` is not a missing one."""
    run = MadeRun()
    run.served(50, 0, class_name='=HYPERLINK("x")')
    run.fate(50, "gave_up", "NA")
    folder = run.write(tmp_path / "run")
    write_row_tables(folder)
    assert [row["class"] for row in rows_of(folder, "vehicles")] == ['\'=HYPERLINK("x")', "NA"]
    parquet = pytest.importorskip("pyarrow.parquet", reason="the extra parquet is not installed")
    assert parquet.read_table(folder / "tables" / "vehicles.parquet")["class"].to_pylist()[1] == "NA"


def test_rows_are_not_kept_in_memory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    run = MadeRun()
    for number in range(5_000):
        run.fate(number / 100, "gave_up", attempts=1)
    folder = run.write(tmp_path / "run")
    write_row_tables(folder)  # imports what it needs
    loaded = load_scenario(folder / "scenario.yaml")  # reading a file reserves 32 MB for a moment
    monkeypatch.setattr(row_tables, "load_scenario", lambda _: loaded)
    tracemalloc.start()
    try:
        write_row_tables(folder)
        _, most = tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()
    assert len(rows_of(folder, "vehicles")) == 5_000
    assert most < 500_000


def test_every_column_is_documented() -> None:
    sections = DOCUMENTED.read_text().split("\n## ")
    for name, columns in {"vehicles": VEHICLES, "sessions": SESSIONS, "requests": REQUESTS}.items():
        section = next(each for each in sections if each.startswith(f"`{name}`"))
        listed = [line.split("|")[1] for line in section.splitlines() if line.startswith("| `")]
        assert [name for cell in listed for name in cell.replace("`", "").replace(",", " ").split()] == list(columns)


def test_an_attempt_has_its_times_its_driver_and_its_key_as_text(tmp_path: Path) -> None:
    run = MadeRun()
    run.request(1, 0.5, late_s=0.25, vehicle=3, key="=1+1")
    run.request(2, None, key="lost")
    folder = run.write(tmp_path / "run")
    write_requests(folder)
    cells = [[row[name] for name in ("sent_s", "answered_s", "driver", "key")] for row in rows_of(folder, "requests")]
    assert cells == [["1.25", "1.75", "driver-3", "'=1+1"], ["2.0", "", "driver-0", "lost"]]
