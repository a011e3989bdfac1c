"""The command ``recarga compose``: a scenario's network as a Compose project to keep."""

import shlex
from pathlib import Path
from typing import Annotated

import typer

from sim.cli.terminal import BadOption, JsonOption, console, foreseen, say, warn
from sim.util.wording import count


def compose(
    scenario: Annotated[
        Path, typer.Argument(help="A scenario file, or the name of one that `recarga scenarios` lists.")
    ],
    out: Annotated[Path, typer.Option(help="Folder for the project's files, new or empty.")],
    port: Annotated[
        int,
        typer.Option(
            min=1_024,
            max=65_000,
            help="Port of the first node. The other nodes, and then the broker's public feed, use the following ports.",
        ),
    ] = 9101,
    change: Annotated[
        list[str] | None,
        typer.Option(
            "--set",
            metavar="PATH=VALUE",
            help="Override a key of the scenario, such as network.nodes=5; may be repeated.",
        ),
    ] = None,
    json: JsonOption = False,
) -> None:
    """Write a scenario's nodes, points and broker as a Docker Compose project, to keep and to edit."""
    from sim.fleet.fleet import Fleet
    from sim.scenario.advice.modes import check_deployable
    from sim.scenario.load import load_scenario
    from sim.worlds.containers.image import image_tag
    from sim.worlds.containers.project_files import ProjectPlan, write_project

    with foreseen(json=json):
        loaded = load_scenario(scenario, change or [])
        check_deployable(loaded)
        if out.exists() and (not out.is_dir() or any(out.iterdir())):
            raise BadOption(f"--out {out}: expected a new or empty folder, so that none of your files is replaced")
        if ":" in str(out.resolve()):
            raise BadOption(f"--out {out}: Docker can't mount a folder with a colon in its path; choose another")
        city = Fleet(loaded.scenario, loaded.problem).city
        *node_ports, feed_port = range(port, port + len(city.node_ids) + 1)
        tag = image_tag()
        write_project(city, loaded.scenario.network, ProjectPlan(tag, node_ports, feed_port), out)
        warn([*loaded.warnings("compose"), *city.warnings], json=json)
        urls = {node_id: f"http://localhost:{port}" for node_id, port in zip(city.node_ids, node_ports, strict=True)}
        if json:
            say(event="result", folder=str(out), image=f"recarga:{tag}", nodes=urls)
            return
        first = next(iter(urls.values()))
        lines = [f"Wrote {out / 'compose.yaml'}: {count(len(urls), 'node')} with {count(len(city.points), 'point')}."]
        lines.append(f"Start it: cd {shlex.quote(str(out))} && {_compose_command()} up -d")
        lines.append(f"Then open {first}/docs or {first}/ui/. The first lines of compose.yaml say how to sign in.")
        lines.append("Test it under load, in that folder: recarga run remote_rush --compose compose.yaml")
        console().print("\n".join(lines), soft_wrap=True)


def _compose_command() -> str:
    """Return the command of Docker Compose on this machine. Without Docker, return the command of Compose 2."""
    import asyncio

    from sim.worlds.containers.docker import DockerError, find_compose

    try:
        return shlex.join(asyncio.run(find_compose()))
    except DockerError:
        return "docker compose"
