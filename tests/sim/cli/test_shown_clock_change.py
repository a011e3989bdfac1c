"""``recarga show`` on a meter's file whose repeated autumn hour has the same values twice."""

from datetime import UTC, datetime, timedelta
from zoneinfo import ZoneInfo

from sim.cli.show.shown_series import show_series


def test_the_repeated_hour_counts_twice(tmp_path, capsys):
    first = datetime(2026, 10, 24, 22, tzinfo=UTC)
    starts = [(first + timedelta(minutes=15 * step)).astimezone(ZoneInfo("Europe/Berlin")) for step in range(100)]
    path = tmp_path / "meter.csv"
    path.write_text("Zeit;Verbrauch (kWh)\n" + "".join(f"{start:%d.%m.%Y %H:%M};2\n" for start in starts))
    show_series(path, [], json=False)
    assert "total: 200.000 kWh" in capsys.readouterr().out
