"""``recarga show`` for files, whose kind is recognised by content."""

import re
import sys
from dataclasses import replace
from itertools import islice
from json import loads
from pathlib import Path
from typing import TYPE_CHECKING, Any, Literal

import typer

from sim.cli.terminal import BadOption, console, say
from sim.util.wording import numeral

if TYPE_CHECKING:
    from nodes.util.documents import Problem
    from nodes.util.documents.tables import Table

_Kind = Literal["scenario", "points", "sessions", "series"]
_SCENARIO_KEYS = {"time", "fleet", "network", "extends"}
_POINTS_KEYS = {"points", "defaults", "file", "features", "evses", "locations", "coordinates"}
_OF_POINTS = r"lat|breit|coord|power|puissance|leistung|connect|price"
"""Pattern of the column names in files of charging points."""
_OF_ENERGY = re.compile(r"(?i)^(?!.*(/|per|pri[cx]|preis|pre[cç]|tarif|cost)).*(wh\b|[eé]nerg|consum|verbr)")
_WITH_TIME = re.compile(r"\d:\d\d")
_OPENING_HOURS = re.compile(r"\D*\d\d?:\d\d[^\d:+]+\d\d?:\d\d")
"""Matches a range of times without a date, such as ``Mo-Fr 08:00-20:00``."""
_SERIES_KEYS = (
    "column",
    "unit",
    "time_column",
    "time_is",
    "time_format",
    "negative",
    "signed",
    "rows",
    "running_total",
    "kwp",
    "vat",
    "plus",
    "minus",
    "records",
    "duplicates",
    "header_line",
    "day_columns",
)
"""Keys of ``--set`` by which the user declares a file to be a series."""
_TIMETABLE_ADVICE = (
    "this looks like a timetable; name it in a site's own_vehicles.duties, and check the scenario with 'recarga validate'. "
    "If it has charging sessions instead:"
)
_KIND_ADVICE = "if the file holds something else, say what with --as points, sessions, load, solar or prices"
_ROWS_COMPARED = 20
_ROWS = 10
"""Number of a file's rows that are printed."""


def show_file(path: Path, changes: list[str], *, json: bool) -> None:
    """Print a file's contents: a scenario with all defaults, charging points, recorded sessions, or a series.

    The kind is decided first. A mistake in the file is then an error, and never leads to another kind.
    """
    from sim.cli.show.shown_series import show_series
    from sim.scenario.shipped import exists

    kind = _kind_of(path) if exists(path) else "scenario"  # the name of a shipped one, or an error
    if kind == "scenario":
        _show_scenario(path, changes, json=json)
    elif kind == "series" or _is_series_after_all(path, changes):
        show_series(path, changes, json=json)
    else:
        _show_table(path, kind, changes, json=json)


def show_file_as(kind: str, path: Path, changes: list[str], *, json: bool) -> None:
    """Print a file as the kind that the user has named: points, sessions, or a site's key for a series."""
    from sim.cli.show.shown_series import show_series
    from sim.cli.show.shown_sessions import show_sessions

    if kind == "sessions":
        show_sessions(path, changes, json=json)
    elif kind != "points":
        show_series(path, changes, json=json, site_key=kind)
    elif changes:
        raise BadOption("--set doesn't change points; give columns or defaults in a points file that names this file")
    else:
        _show_points(path, json=json)


def _is_series_after_all(path: Path, changes: list[str]) -> bool:
    """Whether a file that resembles points or sessions is a series, by the keys of ``--set`` or by its columns."""
    from nodes.features.points_files.source import has_places
    from sim.city.recordings.session_columns import has_sessions
    from sim.cli.show.shown_series import reads_as_series
    from sim.scenario.schema import ReplayColumns

    keys = [change.partition("=")[0] for change in changes]
    if any(key in _SERIES_KEYS for key in keys):
        return True
    if keys:  # such as time_zone; the keys of sessions begin with "fleet."
        return not keys[0].startswith("fleet.") and reads_as_series(path)
    table = _table_in(path)
    if table is not None and (has_places(table) or _has_equipment(table) or has_sessions(table, ReplayColumns())):
        return False
    return reads_as_series(path)


def _show_table(path: Path, kind: _Kind, changes: list[str], *, json: bool) -> None:
    """Print points or recorded sessions. If the kind may have been guessed wrongly, the error says how to go on."""
    from nodes.util.documents import DocumentError
    from sim.city.recordings.timetable import has_duties
    from sim.cli.show.shown_sessions import show_sessions

    try:
        if kind == "points" and not changes:
            _show_points(path, json=json)
        else:
            show_sessions(path, changes, json=json)
    except DocumentError as error:
        table = _table_in(path)
        if table is not None and has_duties(table):
            raise BadOption(f"{path}: {_TIMETABLE_ADVICE}\n{error}") from None
        first, *others = error.problems
        if changes or table is None or not _lacks_columns(table, kind, first):
            raise
        raise DocumentError([replace(first, message=f"{first.message}; {_KIND_ADVICE}"), *others]) from None


def _table_in(path: Path) -> Table | None:
    """Return the table in a file; None if the file has another shape, such as the elements of OpenStreetMap."""
    from nodes.util.documents import DocumentError
    from nodes.util.documents.table_json import read_records

    try:
        return read_records(str(path))
    except DocumentError:
        return None


def _lacks_columns(table: Table, kind: _Kind, problem: Problem) -> bool:
    """Whether a table was refused for want of the columns of its guessed kind, so that the guess may be wrong."""
    from sim.city.recordings.session_columns import has_sessions
    from sim.scenario.schema import ReplayColumns

    if kind == "sessions":
        return not has_sessions(table, ReplayColumns())
    return problem == table.problem(table.header_line, None, problem.message)


def _has_equipment(table: Table) -> bool:
    """Whether a table has the columns for the power and the connector of charging points."""
    from nodes.features.points_files.columns import fields_of

    return {"power", "connector"} <= fields_of(table.header)


def _kind_of(path: Path) -> _Kind:
    """Recognise the kind of a file by keys or columns."""
    from nodes.util.documents.table_json import is_json
    from nodes.util.documents.tables import read_content
    from nodes.util.documents.text import open_text
    from nodes.util.documents.workbooks import is_workbook

    content = read_content(str(path))
    if is_workbook(content):
        return _kind_of_workbook(path)
    if path.suffix.lower() not in (".yaml", ".yml") and _is_series(path):
        return "series"
    if content.lstrip(b"\xef\xbb\xbf \t\r\n").startswith(b"<?xml"):  # only series are read from XML
        return "series"
    text = open_text(content, str(path)).read()
    keys = _json_keys(text) if is_json(content) else set(re.findall(r"(?m)^['\"]?(\w+)['\"]?\s*:", text))
    if keys & _POINTS_KEYS and not keys & _SCENARIO_KEYS:
        return "points"
    if "_items" in keys:
        return "sessions"
    is_yaml = not text.strip() or path.suffix.lower() in (".yaml", ".yml")
    is_named = "name" in keys and not keys & {"data", "start_date_time"}
    if keys & _SCENARIO_KEYS or is_named or (is_yaml and not is_json(content)):
        return "scenario"
    table = _table_in(path)
    return "points" if table is None else _kind_of_rows(table.without_broken_rows())


def _is_series(path: Path, sheet: str | None = None) -> bool:
    """Whether a file is a known download of prices or power, or has rows at regular times that aren't sessions."""
    from nodes.features.series_files.series_file import SeriesFile
    from nodes.features.series_files.sources import table_of
    from nodes.util.documents import DocumentError
    from sim.cli.show.shown_series import has_series

    try:
        # Any unit will do. Without one, JSON whose rows are lists would be refused before its kind is known.
        return has_series(table_of(SeriesFile(file=str(path), sheet=sheet, unit="kW")))
    except DocumentError:
        return False


def _json_keys(text: str) -> set[str]:
    """Return the keys of a JSON object; for damaged JSON, the keys near the beginning."""
    try:
        data = loads(text)
    except ValueError, RecursionError:
        return set(re.findall(r"\"(\w+)\"\s*:", text[:10_000]))
    return set(data) if isinstance(data, dict) else set()


def _kind_of_workbook(path: Path) -> _Kind:
    """Recognise the kind of a workbook by all sheets; sessions take precedence. Raises ``DocumentError``."""
    from nodes.features.points_files.source import has_places
    from nodes.util.documents.tables import read_content
    from nodes.util.documents.workbooks import tables_in
    from sim.city.recordings.session_columns import has_sessions
    from sim.scenario.schema import ReplayColumns

    tables = tables_in(read_content(str(path)), str(path))
    if len(tables) <= 1 and _is_series(path):
        return "series"
    if any(has_sessions(table, ReplayColumns()) for table in tables):
        return "sessions"
    likely = [table for table in tables if has_places(table)] or tables
    if not any(map(has_places, tables)) and any(_is_series(path, table.name) for table in tables):
        return "series"
    return "points" if any(_kind_of_rows(table) == "points" for table in likely) else "sessions"


def _kind_of_rows(table: Table) -> _Kind:
    """Recognise the kind of a table by the columns. With unknown column names, times and energy indicate sessions."""
    from nodes.features.points_files.registers import register_of
    from nodes.features.points_files.source import has_places
    from nodes.util.documents.table_json import JsonTable
    from sim.city.recordings.session_columns import has_arrivals, has_sessions
    from sim.scenario.schema import ReplayColumns

    if has_sessions(table, ReplayColumns()):
        return "sessions"
    if register_of(table) is not None or {"evses", "AddressInfo", "addressInfo"} & set(table.header):
        return "points"
    if has_places(table) and not has_arrivals(table):
        return "points"
    rows = [row.cells for row in islice(table.rows(), _ROWS_COMPARED)]
    describes_points = has_places(table) or _has_equipment(table)
    times = (cell for cells in rows for cell in cells if _WITH_TIME.search(cell))
    has_times = has_arrivals(table) or not all(map(_OPENING_HOURS.match, times))
    of_energy = [at for at, name in enumerate(table.header) if _OF_ENERGY.match(name)]
    has_energy = any(cells[at][:1].isdigit() for cells in rows for at in of_energy)
    if has_times and (not describes_points or has_energy):
        return "sessions"
    is_of_points = describes_points or any(re.search(_OF_POINTS, name.lower()) for name in table.header)
    return "points" if is_of_points or isinstance(table, JsonTable) else "sessions"


def _show_points(path: Path, *, json: bool) -> None:
    from rich.table import Table as Grid

    from nodes.domain.tariffs.pricing import summary_line
    from nodes.features.points_files import read_points_file
    from nodes.responses.record_json import spec_json
    from sim.report.wording import count

    file = read_points_file(path, assumes=True)
    points = [{"id": entry.slug, **spec_json(entry.spec)} for entry in file.entries]
    for warning in file.warnings:
        typer.echo(f"warning: {path}: {warning}", err=True)
    if json:
        columns = {"columns": file.columns, "ignored_columns": file.ignored_columns}
        sites = [entry.slug for entry in file.sites]
        say(event="points", points=points, format=file.format, **columns, sites=sites, warnings=file.warnings)
        return
    console().print(f"{path}: {count(len(points), 'charging point')}")
    console().print(f"format: {file.format}")
    for entry in file.sites:
        site = entry.site
        amperes = "" if site.limit_a is None else f"{numeral(site.limit_a)} A per phase at {site.voltage_v} V, "
        watts = "" if site.limit_w is None else f"{numeral(site.limit_w / 1000)} kW, "
        console().print(f"site {entry.slug}: {amperes}{watts}{count(len(site.points), 'charging point')}")
    for name, tariff in file.catalog.tariffs.items():
        if tariff.tariff is not None:
            console().print(f"tariff {name}: {summary_line(tariff.tariff)}", markup=False)
    for meaning, column in file.columns.items():
        console().print(f"{meaning}: column {column}")
    if file.ignored_columns:
        console().print(f"ignored columns: {', '.join(file.ignored_columns)}")
    keys = ("id", "name", "max_power_w", "connector", "price_per_kwh_minor", "currency")
    rows = Grid(*keys, box=None)
    if tariffs := file.catalog.points:
        rows.add_column("tariff")
    for point in points[:_ROWS]:
        rows.add_row(*(str(point[key]) for key in keys), *([tariffs.get(point["id"], "")] if tariffs else ()))
    console().print(rows)
    if len(points) > _ROWS:
        console().print(f"… and {len(points) - _ROWS:,} more")


def _show_scenario(path: Path, changes: list[str], *, json: bool) -> None:
    from sim.fleet.fleet import Fleet
    from sim.runs.run_folder import write_yaml
    from sim.scenario.load import load_scenario

    loaded = load_scenario(path, changes)
    fleet = Fleet(loaded.scenario, loaded.problem, runs_code=False)  # the file may be in somebody's run folder
    whole: dict[str, Any] = loaded.scenario.model_dump(mode="json", by_alias=True, exclude_none=True)
    time = loaded.scenario.time
    whole["time"]["drain_s"] = float(fleet.drain_s)
    facts = {
        "hash": loaded.hash,
        "nodes": fleet.city.node_ids,
        "points": len(fleet.city.points),
        "vehicles": fleet.size,
        "local_run_s_at_most": round(fleet.end_s / time.scale, 1),
    }
    if json:
        say(event="scenario", scenario=whole, **facts)
        return
    write_yaml(whole, sys.stdout)
    for name, value in facts.items():
        console().print(f"# {name}: {value}")
