"""The commands ``recarga validate`` and ``recarga version``."""

import platform
from pathlib import Path
from typing import Annotated

import typer

from sim.cli.terminal import JsonOption, foreseen, say, warn


def validate(
    scenarios: Annotated[list[Path], typer.Argument(help="Scenario files or names.")],
    change: Annotated[
        list[str] | None,
        typer.Option(
            "--set",
            metavar="PATH=VALUE",
            help="Override a key of the scenario, such as time.duration_s=600; may be repeated.",
        ),
    ] = None,
    json: JsonOption = False,
) -> None:
    """Check scenario files and the files that they name. Exit code 2 if there are problems; all are listed with position."""
    codes = []
    for path in scenarios:
        try:
            with foreseen(json=json):
                _validate(path, change or [], json=json)
        except typer.Exit as wrong:
            codes.append(wrong.exit_code)
    if codes:
        raise typer.Exit(max(codes))


def _validate(path: Path, changes: list[str], *, json: bool) -> None:
    from sim.fleet.fleet import Fleet
    from sim.report.wording import count
    from sim.scenario.load import load_scenario

    loaded = load_scenario(path, changes)
    warn(loaded.warnings(), json=json)
    scenario = loaded.scenario
    fleet = Fleet(loaded.scenario, loaded.problem)
    warn(fleet.city.warnings, json=json)
    left_out = sum(fault.at_s >= scenario.time.duration_s for fault in scenario.faults)
    if json:
        more = {"faults_left_out": left_out} if left_out else {}
        say(event="valid", path=str(path), name=scenario.name, hash=loaded.hash, **more)
        return
    points = f"{count(len(fleet.city.points), 'point')} on {count(len(fleet.city.node_ids), 'node')}"
    stations = f", {count(len(fleet.city.stations), 'station')}" if fleet.city.stations else ""
    users = scenario.fleet.peak_users
    drivers = count(users, "user") if users else count(fleet.size, "vehicle")
    typer.echo(f"{path}: valid ({drivers}, {points}{stations})")


def version(json: JsonOption = False) -> None:
    """Print the version."""
    from nodes.util.version import VERSION

    if json:
        say(event="version", recarga=VERSION, python=platform.python_version())
    else:
        typer.echo(f"recarga {VERSION} (Python {platform.python_version()})")
