"""The same table as a data frame of each library, with and without Arrow."""

import importlib.util
from datetime import datetime
from pathlib import Path

import pytest

import recarga
from recarga import _frames
from sim.report.tables.row_tables import write_row_tables
from tests.sim.measure.made_run import MadeRun


@pytest.fixture(scope="module")
def path(tmp_path_factory: pytest.TempPathFactory) -> Path:
    run = MadeRun()
    run.request(10, f="start", told={"started_ms": 1_777_921_800_000})
    run.served(50, 12.5, class_name="=taxi")
    run.fate(55, "gave_up", attempts=3)
    folder = run.write(tmp_path_factory.mktemp("frames") / "run")
    write_row_tables(folder)
    return folder / "tables" / "vehicles.csv"


@pytest.fixture(params=[True, False], ids=["arrow", "csv"])
def _arrow(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> None:
    if not request.param:
        _hide(monkeypatch, "pyarrow")


def _hide(monkeypatch: pytest.MonkeyPatch, *names: str) -> None:
    """Let these libraries look as if they weren't installed."""
    monkeypatch.setattr(_frames, "find_spec", lambda name: None if name in names else importlib.util.find_spec(name))


@pytest.mark.slow
@pytest.mark.usefixtures("_arrow")
def test_pandas_has_types_and_keeps_whole_numbers(path: Path) -> None:
    frame = _frames.read_frame(path, "pandas")
    assert frame["class"].tolist() == ["=taxi", "car"]
    assert frame["energy_wh"].sum() == 8_000
    assert frame["energy_wh"].isna().tolist() == [False, True]
    assert str(frame["energy_wh"].dtype) == "Int64"
    assert frame["waited_s"].mean() == 12.5
    assert frame["plugged_in_at"].dt.year.iloc[0] == 2026
    assert frame.set_index("ended_at").resample("1h").size().sum() == 2


@pytest.mark.usefixtures("_arrow")
@pytest.mark.slow
def test_polars_has_types(path: Path) -> None:
    frame = _frames.read_frame(path, "polars")
    assert frame["class"].to_list() == ["=taxi", "car"]
    assert frame["energy_wh"].to_list() == [8_000, None]
    assert frame["plugged_in_at"].dt.year()[0] == 2026


def test_without_both_a_plain_table_does(path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    _hide(monkeypatch, "pandas", "polars")
    table = _frames.read_frame(path)
    assert table[0]["class"] == "=taxi"
    assert table["energy_wh"] == [8_000, None]
    assert isinstance(table["plugged_in_at"][0], datetime)
    assert [row["outcome"] for row in table] == ["served", "gave_up"]
    assert "gave_up" in repr(table)
    assert "<td>=taxi</td>" in table._repr_html_()
    assert len(table[1:]) == 1


def test_polars_is_taken_where_pandas_is_missing(path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    _hide(monkeypatch, "pandas")
    assert type(_frames.read_frame(path)).__module__.startswith("polars")


def test_a_missing_library_is_named(path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    _hide(monkeypatch, "polars")
    with pytest.raises(recarga.Error, match="polars is not installed: pip install polars"):
        _frames.read_frame(path, "polars")
    with pytest.raises(recarga.Error, match="expected pandas, polars or plain, found 'numpy'"):
        _frames.read_frame(path, "numpy")
