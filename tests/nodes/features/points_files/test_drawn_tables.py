"""Drawn tables with repeated names and unused columns are read whole."""

from datetime import UTC
from random import Random

import pytest

from nodes.features.points_files import read_points
from nodes.features.series_files.layouts import LOAD, PRICE
from nodes.features.series_files.reader import Reader, read_series
from nodes.util.documents import DocumentError

NAMES = ["Depot", "Depot 2", "depot-2", "Depot 2 2", "Depot 3", "車庫", "A long name " * 6]
DEFAULTS = "defaults: {connector: Tesla, price_per_kwh_minor: 30, currency: USD}"


def points_of(folder, table, keys=DEFAULTS):
    (folder / "a.csv").write_text(table)
    (folder / "a.yaml").write_text(f"file: a.csv\n{keys}")
    return read_points(folder / "a.yaml")


@pytest.mark.parametrize("seed", range(20))
def test_every_point_gets_an_id_of_its_own(tmp_path, seed):
    rng = Random(seed)
    rows = [(rng.choice(NAMES), power_kw, rng.randint(1, 4)) for power_kw in range(11, 23)]
    table = "name,lat,lon,power_kw,quantity,remark\n" + "".join(f"{name},41,-72,{kw},{n},0\n" for name, kw, n in rows)
    points = points_of(tmp_path, table, f"{DEFAULTS}\ninvalid_rows: {rng.choice(['skip', 'error'])}")
    assert [point.spec.max_power_w for point in points] == [1000 * kw for _, kw, n in rows for _ in range(n)]
    assert len({point.slug for point in points}) == len(points)


@pytest.mark.parametrize(
    ("rows", "rule", "ids"),
    [("a a-2", "error", "a a-2-3 a-2 a-2-2"), ("a a-2", "skip", "a a-2 a-2-3 a-2-2"), ("a a", "skip", "a a-2")],
)
def test_known_ids_stay_and_a_repeated_station_is_read_once(tmp_path, rows, rule, ids):
    table = "id,lat,lon,power_kw,quantity\n" + "".join(f"{name},41,-72,11,2\n" for name in rows.split())
    assert [point.slug for point in points_of(tmp_path, table, f"{DEFAULTS}\ninvalid_rows: {rule}")] == ids.split()


def test_a_register_without_connectors_needs_a_default(tmp_path):
    table = "Station Name,EV Level2 EVSE Num,Longitude,Latitude\nLibrary,2,-72.5,41.5\n"
    assert [point.spec.connector for point in points_of(tmp_path, table)] == ["SAE_J3400"] * 2
    with pytest.raises(DocumentError, match=r"found none.*defaults.*connector"):
        points_of(tmp_path, table, "")


def write_day(folder, columns):
    rows = (",".join([f"2026-03-02T{hour:02}:00Z", *(str(hour * n) for n in columns.values())]) for hour in range(24))
    (folder / "day.csv").write_text("\n".join([",".join(["Time", *columns]), *rows]))
    return str(folder / "day.csv")


@pytest.mark.parametrize("seed", range(20))
def test_the_one_column_with_values_is_read_or_advised(tmp_path, seed):
    rng = Random(seed)
    names = rng.sample(["Load (kW)", "power_kw", "AVG_P_Avg [kW]", "Pt+_Avg [kW]", "Channel 7 [kW]", "kW"], 3)
    used = rng.choice(names)
    file = write_day(tmp_path, {name: int(name == used) for name in names})
    assert Reader(UTC, LOAD).trial({"file": file}).summary.total == 1000 * sum(range(24))


def test_a_load_of_zeros_gets_a_warning_and_demand_is_no_price(tmp_path):
    series = read_series(write_day(tmp_path, {"Load (kW)": 0, "Temperature": 1}), UTC, LOAD)
    assert "are 0" in series.notes[-1]
    with pytest.raises(DocumentError, match="expected columns with the time and the price"):
        read_series(write_day(tmp_path, {"TOTALDEMAND": 100}), UTC, PRICE)
