"""The week with which ``recarga up`` begins."""

import sqlite3
from contextlib import closing
from pathlib import Path

import pytest

from sim.cli.demo.history import write_history
from sim.cli.demo.up import _city, _stations

pytestmark = pytest.mark.slow

NOW_MS = 1_793_620_800_000
DAY_MS = 86_400_000


def test_every_charge_of_the_week_is_over_and_has_readings_and_one_bill(tmp_path: Path) -> None:
    city = _city(1, 4)
    count = write_history(city, tmp_path / "data", _stations(city, {"server1": ""}), NOW_MS)
    assert [path.name for path in (tmp_path / "data").iterdir()] == ["server1.db"]
    with closing(sqlite3.connect(tmp_path / "data" / "server1.db")) as database:
        charges = database.execute(
            "select s.status, s.started_ms, s.ended_ms, s.driver_id, s.station_id, s.energy_wh = b.energy_wh,"
            " b.energy_wh, b.incl_minor, (select count(*) from reading where session_id = s.id)"
            " from session s left join bill b on b.session_id = s.id"
        ).fetchall()
        assert database.execute("select count(*) from bill_due").fetchone() == (0,)
        assert database.execute("select fault from charging_point where fault is not null").fetchall() == []
    assert len(charges) == count > 40
    for status, started_ms, ended_ms, _, _, is_billed, energy_wh, incl_minor, readings in charges:
        assert (status, is_billed) == ("COMPLETED", 1)
        assert NOW_MS - 7 * DAY_MS < started_ms < ended_ms < NOW_MS
        assert 5_000 < energy_wh < 50_000 and incl_minor > 0 and readings >= 2
    assert {(NOW_MS - each[1]) // DAY_MS for each in charges} == set(range(7))
    assert {each[4] for each in charges} == {None, "DEMO-1"}
    assert any(not each[3].isascii() for each in charges)
