"""``recarga show`` reads the drawn values of tables that pandas, Polars, ``csv`` and openpyxl have written.

A file is read at once, or after the line that its refusal advises. ``DRAWN_TABLES=1000`` draws more tables of each kind.
"""

import csv
import json
import os
import re
from datetime import UTC, datetime, timedelta
from random import Random
from zoneinfo import ZoneInfo

import openpyxl
import pandas as pd
import polars as pl
import pytest
import yaml

from sim.cli import app
from tests.support.cli_runner import CliRunner

pytestmark = pytest.mark.slow

_SEEDS = range(int(os.environ.get("DRAWN_TABLES", "25")))
_START = datetime(2026, 6, 1)  # noqa: DTZ001 - a table's times may have no zone
_MARKS = ((",", "."), (",", "."), (";", ","), (";", "."), ("\t", "."), ("\t", ","), (",", ","))
"""Separators, each with a decimal mark."""


def _rows(columns):
    return list(zip(*columns.values(), strict=True))


def _has_zones(columns):
    return any(getattr(cell, "tzinfo", None) for cell in _rows(columns)[0])


def _by_pandas(draw, columns, path):
    frame = pd.DataFrame(columns)
    index = draw.choice(("none", "numbers", "first column", "unnamed first column", "unnamed first column"))
    if "first" in index:
        frame = frame.set_index(frame.columns[0])
    if "unnamed" in index and isinstance(frame.index, pd.DatetimeIndex) and len(columns) <= 3:
        frame.index.name = None
    form = draw.choice(("csv", "csv", "csv", "json", "xlsx"))
    if form == "xlsx" and not _has_zones(columns):
        frame.to_excel(path := path.with_suffix(".xlsx"), index=index != "none")
    elif form == "json":
        pd.DataFrame(columns).to_json(path := path.with_suffix(".json"), orient="records", date_format="iso")
    else:
        separator, mark = draw.choice(_MARKS)
        frame.to_csv(path, index=index != "none", sep=separator, decimal=mark)
    return path


def _by_polars(draw, columns, path):
    frame = pl.DataFrame(columns, strict=False)
    if draw.random() < 0.3:
        frame = frame.with_row_index()
    if draw.random() < 0.2:
        frame.write_json(path := path.with_suffix(".json"))
    else:
        separator, mark = draw.choice(_MARKS)
        frame.write_csv(path, separator=separator, decimal_comma=mark == ",")
    return path


def _by_csv(draw, columns, path):
    with path.open("w", newline="", encoding=draw.choice(("utf-8", "utf-8-sig"))) as file:
        csv.writer(file, draw.choice(("excel", "excel-tab", "unix"))).writerows([columns, *_rows(columns)])
    return path


def _by_openpyxl(draw, columns, path):
    if _has_zones(columns):  # workbooks have none
        return _by_csv(draw, columns, path)
    workbook = openpyxl.Workbook()
    for row in (list(columns), *_rows(columns)):
        workbook.active.append(row)
    workbook.save(path := path.with_suffix(".xlsx"))
    return path


def _written(draw, columns, folder):
    write = draw.choice((_by_pandas, _by_pandas, _by_polars, _by_csv, _by_openpyxl))
    return write(draw, columns, folder / "table.csv")


def _shown(path, *changes):
    """Return what ``show`` has read. A refusal's advice for a series is followed once."""
    options = [word for change in changes for word in ("--set", change)]
    result = CliRunner().invoke(app, ["show", str(path), "--json", *options], env={"COLUMNS": "500"})
    advice = re.search(r"(?:^|\\n) *(?:load|solar|prices): (\{.*?\})(?:$|\\n)", result.output, re.MULTILINE)
    if result.exit_code and advice and not changes:
        keys = yaml.safe_load(advice[1].replace('\\"', '"'))
        return _shown(path, *(f"{key}={json.dumps(value)}" for key, value in keys.items() if key != "file"))
    assert result.exit_code == 0, result.output
    return json.loads(result.stdout.splitlines()[-1])


def _start(draw):
    return _START.replace(tzinfo=draw.choice((None, UTC, ZoneInfo("Europe/Berlin"), ZoneInfo("America/Recife"))))


@pytest.mark.parametrize("seed", _SEEDS)
def test_points(tmp_path, seed):
    draw = Random(seed)
    count = draw.randint(2, 12)
    powers = [draw.choice((3.7, 7.4, 11.0, 22.0, 50.0, 150.0)) for _ in range(count)]
    cents = [draw.randint(19, 89) for _ in range(count)]
    latitudes = [round(draw.uniform(-60, 60), draw.randint(2, 6)) for _ in range(count)]
    columns = {
        draw.choice(("id", "Station ID")): [f"p{number}" for number in range(count)],
        "name": [draw.choice(("Praça da Sé, 1", 'The "Quay"', "North; gate")) for _ in range(count)],
        draw.choice(("lat", "Latitude")): latitudes,
        draw.choice(("lon", "Longitude")): [round(draw.uniform(-170, 170), 4) for _ in range(count)],
        draw.choice(("power_kw", "Power (kW)")): powers,
        "connector": [draw.choice(("Type 2", "CCS2", "CHAdeMO")) for _ in range(count)],
        draw.choice(("price_per_kwh", "Price (EUR/kWh)")): [price / 100 for price in cents],
    }
    points = _shown(_written(draw, columns, tmp_path))["points"]
    read = [
        (point["id"], point["max_power_w"], point["price_per_kwh_minor"], point["location"]["lat"]) for point in points
    ]
    ids = next(iter(columns.values()))
    assert read == list(zip(ids, [round(1000 * power) for power in powers], cents, latitudes, strict=True))


@pytest.mark.parametrize("seed", _SEEDS)
def test_sessions(tmp_path, seed):
    draw = Random(seed)
    start = _start(draw)
    arrivals = sorted(start + timedelta(seconds=draw.randrange(500_000)) for _ in range(draw.randint(2, 30)))
    departures = [arrival + timedelta(seconds=draw.randint(3_600, 30_000)) for arrival in arrivals]
    energies = [round(draw.uniform(0.5, 20), draw.randint(1, 3)) for _ in arrivals]
    names = draw.choice((("arrival", "departure", "energy_kwh"), ("Start Time", "End Time", "Energy (kWh)")))
    columns = dict(zip(names, (arrivals, departures, energies), strict=True))
    columns["station"] = [f"box-{number}" for number in range(len(arrivals))]
    zone = [] if start.tzinfo else ["fleet.replay.time_zone=UTC"]
    sessions = _shown(_written(draw, columns, tmp_path), *zone)["sessions"]
    read = [
        (datetime.fromisoformat(session["arrival"]), datetime.fromisoformat(session["departure"]), session["energy_wh"])
        for session in sessions
    ]
    assert read == [
        (
            arrival.replace(tzinfo=start.tzinfo or UTC),
            departure.replace(tzinfo=start.tzinfo or UTC),
            pytest.approx(1000 * energy),
        )
        for arrival, departure, energy in zip(arrivals, departures, energies, strict=True)
    ]


_SERIES = (
    # the column's name, the kind, the highest value, and the kW, kWh or price per kWh of the value 1
    ("Load (kW)", "load", 90, "kW", 1),
    ("load_w", "load", 90_000, "kW", 0.001),
    ("consumption_kwh", "load", 20, "kWh", 1),
    ("Demand [MW]", "load", 2, "kW", 1_000),
    ("pv_power_kw", "solar", 60, "kW", 1),
    ("spot_price_eur_mwh", "prices", 200, "price", 0.001),
    ("Price (EUR/MWh)", "prices", 200, "price", 0.001),
    ("price_ct_kwh", "prices", 40, "price", 0.01),
    ("EUR_per_kWh", "prices", 0.5, "price", 1),
)


@pytest.mark.parametrize("seed", _SEEDS)
def test_series(tmp_path, seed):
    draw = Random(seed)
    name, kind, highest, measure, factor = draw.choice(_SERIES)
    start = _start(draw)
    step = timedelta(minutes=draw.choice((15, 30, 60)))
    times = [start + number * step for number in range(timedelta(days=2) // step)]
    digits = draw.choice((1, 2, 4))
    values = [round(draw.uniform(highest / 4, highest), digits) for _ in times]
    if kind == "solar":
        values = [value * (8 <= time.hour < 17) for value, time in zip(values, times, strict=True)]
    columns = {draw.choice(("time", "timestamp", "Date")): times, name: values}
    shown = _shown(_written(draw, columns, tmp_path))
    assert (shown["kind"], shown["values"]) == (kind, len(values))
    if measure == "price":
        assert shown["mean_per_kwh"] == pytest.approx(factor * sum(values) / len(values))
    else:
        hours = 1 if measure == "kWh" else step / timedelta(hours=1)
        assert shown["total_kwh"] == pytest.approx(factor * hours * sum(values))
    if start.tzinfo:
        assert datetime.fromisoformat(shown["period"].partition(" until")[0]) == start
