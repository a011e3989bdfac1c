"""``recarga show`` for files of recorded sessions: how the file was read, and a scenario that replays the busiest
day.
"""

import sys
from collections import Counter
from collections.abc import Sequence
from datetime import datetime, timedelta
from pathlib import Path
from typing import Any

import typer
from rich.table import Table

from nodes.util.documents import DocumentError, Plain, parse_document
from nodes.util.documents.problems import SHOWN_PROBLEMS_MAX
from sim.city.recordings.session_file import SessionFile, read_session_file
from sim.cli.terminal import BadOption, console, say
from sim.fleet.recorded_sessions import RecordedSession
from sim.report.wording import count
from sim.runs.run_folder import write_yaml
from sim.scenario.load import scenario_from_data
from sim.scenario.schema import Replay

_ROWS = 5
_PREFIX = "fleet.replay."


def show_sessions(path: Path, changes: Sequence[str], *, json: bool) -> None:
    """Print the sessions of a file. Problems of invalid rows are printed to standard error.

    Raises ``DocumentError`` if no row is a session.
    """
    settings = _settings(path, changes)
    file = read_session_file(_replay(settings))
    if file.problems and not file.sessions:
        raise DocumentError(file.problems)
    if not file.sessions and not file.outside:
        raise file.table.error(file.table.header_line, None, "expected a row for each session, found only a header")
    for problem in file.problems[:SHOWN_PROBLEMS_MAX]:
        typer.echo(str(problem), err=True)
    if file.invalid > SHOWN_PROBLEMS_MAX:
        typer.echo(f"… and {file.invalid - SHOWN_PROBLEMS_MAX:,} more", err=True)
    for warning in file.warnings:
        typer.echo(f"warning: {path}: {warning}", err=True)
    if json:
        say(
            event="sessions",
            sessions=[_session_json(session) for session in file.sessions],
            format=file.taken.format.name,
            columns=_columns(file),
            ignored_columns=_ignored_columns(file),
            invalid_rows=file.invalid,
            repeated_rows=file.repeated,
            other_rows=file.others,
            outside_rows=file.outside,
            problems=[str(problem) for problem in file.problems],
            warnings=file.warnings,
        )
    else:
        _print(file, settings)


def _settings(path: Path, changes: Sequence[str]) -> dict[str, Plain]:
    """Return ``fleet.replay`` for the file, with the changes of ``--set``.

    Raises ``DocumentError`` and ``BadOption``.
    """
    settings: dict[str, Plain] = {"path": str(path)}
    for change in changes:
        name, equals, value = change.partition("=")
        keys = name.removeprefix(_PREFIX).split(".")
        if not name.startswith(_PREFIX) or not equals or len(keys) > 2:
            raise BadOption(f"--set {change}: expected {_PREFIX}KEY=VALUE, such as {_PREFIX}time_zone=Europe/Lisbon")
        section = settings
        if len(keys) == 2:
            below = settings.setdefault(keys[0], {})
            if not isinstance(below, dict):
                raise BadOption(f"--set {change}: {keys[0]} has a plain value, not a mapping")
            section = below
        section[keys[-1]] = parse_document(value, f"--set {name}").data if value.strip() else ""
    return settings


def _replay(settings: dict[str, Plain]) -> Replay:
    """Validate the settings. Raises ``DocumentError``."""
    data = {
        "name": "sessions",
        "time": {"duration_s": 1},
        "network": _network(settings, 1),
        "fleet": {"replay": settings},
    }
    replay = scenario_from_data(data, "--set").scenario.fleet.replay
    assert replay is not None
    return replay


def _network(settings: dict[str, Plain], chargers: int) -> dict[str, Any]:
    """Return a network for the sessions, with the site that the settings name, if any."""
    if "site" not in settings:
        return {"nodes": 1}
    return {"sites": [{"name": settings["site"], "chargers": {"count": chargers, "max_power_w": 22_000}}]}


def _session_json(session: RecordedSession) -> dict[str, Any]:
    return {
        "arrival": session.arrival.isoformat(),
        "departure": session.departure.isoformat(),
        "energy_wh": round(session.energy_wh, 3),
        "station": session.station,
    } | ({"connector": session.connector} if session.connector else {})


def _columns(file: SessionFile) -> dict[str, str]:
    """Return the names of the columns in use, by meaning."""
    return {
        meaning: " and ".join(file.table.header[index] for index in indices)
        for meaning, indices in file.taken.indices.items()
    }


def _ignored_columns(file: SessionFile) -> list[str]:
    taken = {index for indices in file.taken.indices.values() for index in indices}
    return [name for index, name in enumerate(file.table.header) if name and index not in taken]


def _print(file: SessionFile, settings: dict[str, Plain]) -> None:
    sessions = sorted(file.sessions, key=lambda session: session.arrival)
    if not sessions:
        console().print(f"{file.table.path}: no session ({file.taken.format.name})")
        return
    stations = count(len({session.station for session in sessions}), "station" if sessions[0].station else "site")
    left_out = f"; {count(file.invalid, 'row')} can't be replayed" if file.invalid else ""
    console().print(f"{file.table.path}: {count(len(sessions), 'session')} at {stations}{left_out}")
    if file.outside:
        console().print(f"ignored: {count(file.outside, 'row')} outside of fleet.replay.from and to")
    if file.repeated:
        console().print(f"ignored: {count(file.repeated, 'row')} that repeat a session")
    if file.others:
        console().print(f"ignored: {count(file.others, 'row')} with totals, or without a time and a station")
    console().print(f"format: {file.taken.format.name}")
    console().print(f"arrivals: {sessions[0].arrival} to {sessions[-1].arrival}")
    for meaning, column in _columns(file).items():
        console().print(f"{meaning}: column {column}")
    if ignored := _ignored_columns(file):
        console().print(f"ignored columns: {', '.join(ignored)}")
    rows = Table("arrival", "departure", "kWh", "station", "connector", box=None)
    for session in file.sessions[:_ROWS]:
        energy = f"{session.energy_wh / 1000:.3f}"
        rows.add_row(str(session.arrival), str(session.departure), energy, session.station, session.connector)
    console().print("", rows, sep="\n")
    console().print(
        "\nPrices aren't read from sessions: for revenue, set network.kinds with a price, and network.currency."
    )
    console().print("\nA scenario that replays the busiest day:\n")
    without_invalid: dict[str, Plain] = {"invalid_rows": "skip"} if file.invalid else {}
    write_yaml(_busiest_day(sessions, settings | without_invalid), sys.stdout)


def _busiest_day(sessions: Sequence[RecordedSession], settings: dict[str, Plain]) -> dict[str, Any]:
    """Return a scenario of the day with the most arrivals."""
    days = Counter(session.arrival.date() for session in sessions)
    day = max(days, key=lambda day: (day.year > 1970, days[day]))  # scenarios can't begin earlier
    of_day = [session for session in sessions if session.arrival.date() == day]
    start = datetime.combine(day, datetime.min.time(), of_day[0].arrival.tzinfo)
    end = start + timedelta(days=1)
    period = {"from": start.isoformat(), "to": end.isoformat()}
    return {
        "name": "busiest_day",
        "time": {"start": start.isoformat(), "duration_s": 86_400},
        "network": _network(settings, len(of_day)),
        "fleet": {"replay": settings | period},
    }
