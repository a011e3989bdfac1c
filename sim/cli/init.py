"""The command ``recarga init``."""

import re
import shlex
import unicodedata
from importlib.resources import files
from pathlib import Path
from typing import Annotated

import typer

from sim.cli.terminal import BadOption, CommandError, JsonOption, console, foreseen, say, warn

_SUFFIX = re.compile(r"\.ya?ml$", re.IGNORECASE)
_NAME_CHARS = 64
_ADAPTER_SCENARIO = """\
# yaml-language-server: $schema=scenario.schema.json
# Finds double bookings in your own reservation server, which Recarga calls through the adapter.
name: {name}
time:
  duration_s: 40
race:
  adapter: {name}_adapter.py
  crowd: 8  # the number of drivers who try to reserve the same free point at once
  # To test crashes, let Recarga start the servers:
  # servers:
  #   - {{url: "http://127.0.0.1:8000", start: "uvicorn server:app --port 8000"}}
"""


def init(
    name: Annotated[str, typer.Argument(help="The scenario's name, or the file to write.")] = "my_site",
    source: Annotated[
        str,
        typer.Option(
            "--from",
            metavar="NAME",
            help="The scenario to copy, such as `ramp` or `contention`; `recarga scenarios` lists the names. `adapter`: write a "
            "Python adapter for testing your own reservation server. `own_code`: write a strategy, a behaviour and a check.",
        ),
    ] = "supermarket",
    json: JsonOption = False,
    target: Annotated[
        str | None,
        typer.Option(
            metavar="URL",
            help="With `--from adapter`: URL of your server. The routes in its /openapi.json are listed in the "
            "adapter.",
        ),
    ] = None,
) -> None:
    """Write a small scenario of your own, with comments: a test of contention, or a site to plan.

    Existing files are never overwritten. The JSON Schema is written beside the scenario, for completion in editors.
    """
    from sim.scenario.shipped import not_found, shipped_scenarios, summary_of

    with foreseen(json=json):
        file = Path(name if _SUFFIX.search(name) else f"{name}.yaml")
        scenario_name = _scenario_name(_SUFFIX.sub("", file.name))
        if source == "adapter":
            _write_adapter(file, scenario_name, target, json=json)
            return
        if target is not None:
            raise BadOption("--target is for --from adapter")
        if source == "own_code":
            _write_own_code(file, scenario_name, json=json)
            return
        copied = shipped_scenarios().get(source)
        if copied is None:
            raise BadOption(f"--from {source}: {not_found(source)}")
        text = re.sub(r"(?m)^name: .*", f"name: {scenario_name}", copied.read_text(encoding="utf-8"), count=1)
        # Its tables get the new name too, so that two scenarios in a folder don't share them.
        tables = {
            table: file.with_name(table.name.replace(source, scenario_name, 1))
            for table in copied.parent.glob(f"{source}.*.csv")
        }
        if taken := next((path for path in (file, *tables.values()) if path.exists()), None):
            raise CommandError(f"{taken} exists already; write another one with: recarga init NAME")
        for table, renamed in tables.items():
            text = text.replace(table.name, renamed.name)
            _write(renamed, table.read_text(encoding="utf-8"))
        _write(file, text)
        outdated = _write_schema(file.parent)
        if json:
            say(event="written", path=str(file), name=scenario_name)
            return
        quoted = shlex.quote(str(file))
        mode = " --mode model" if re.search(r"(?m)^ +power:", text) else ""  # with nodes, sharing power takes a minute
        mode += " --target URL" if re.search(r"(?m)^race:", text) else ""
        commands = {f"recarga run {quoted}{mode}": "simulate it, and write a report"}
        has_crowds = re.search(r"(?m)^ +crowds", text) is not None
        is_load_test = has_crowds or re.search(r"(?m)^ +(ramp|users|rate_per_s):", text) is not None
        if has_crowds:
            commands[f"recarga run {quoted} --control"] = "also run it without the mailbox, to see double bookings"
        if is_load_test:
            commands[f"recarga run {quoted} --mode local"] = "run it on real processes"
        if re.search(r"(?m)^sweep:", text):
            sweep_mode = "" if is_load_test else " --mode model"
            commands[f"recarga sweep {quoted}{sweep_mode}"] = "compare the settings listed at its end"
        commands["recarga show --keys WORD"] = "search the keys that a scenario can have"
        width = max(map(len, commands))
        console().print(f"{file}: {summary_of(copied)}")
        for renamed in tables.values():
            console().print(f"{renamed}: an example; replace it by your own file")
        console().print("Edit it, then:")
        for command, effect in commands.items():
            console().print(f"  {command:{width}}  {effect}")
        if outdated is not None:
            console().print(
                f"{outdated} is of another version of Recarga: delete it, and the next init writes a new one."
            )


def _write_adapter(file: Path, name: str, target: str | None, *, json: bool) -> None:
    """Write an adapter, and a scenario that uses the adapter."""
    adapter = file.with_name(f"{name}_adapter.py")
    for path in (file, adapter):
        if path.exists():
            raise CommandError(f"{path} exists already; write another one with: recarga init NAME --from adapter")
    template = (files("sim.studies.outside") / "assets" / "adapter.py.txt").read_text(encoding="utf-8")
    _write(adapter, template + ("" if target is None else _routes_as_comments(target, json=json)))
    _write(file, _ADAPTER_SCENARIO.format(name=name))
    _write_schema(file.parent)
    if json:
        say(event="written", path=str(file), name=name, adapter=str(adapter))
    else:
        command = f"recarga run {shlex.quote(str(file))} --target {shlex.quote(target or 'http://127.0.0.1:8000')}"
        console().print(f"Wrote {file} and {adapter}. Put your server's routes into {adapter}, then:\n  {command}")


def _write_own_code(file: Path, name: str, *, json: bool) -> None:
    """Write a Python file with a strategy, a behaviour and a check, and a scenario that uses all three."""
    code = file.with_name(f"{name}.py")
    if taken := next((path for path in (file, code) if path.exists()), None):
        raise CommandError(f"{taken} exists already; write another one with: recarga init NAME --from own_code")
    examples = files("sim.own_code") / "assets"
    _write(code, (examples / "example.py.txt").read_text(encoding="utf-8"))
    _write(file, (examples / "example.yaml.txt").read_text(encoding="utf-8").replace("NAME", name))
    _write_schema(file.parent)
    if json:
        say(event="written", path=str(file), name=name, code=str(code))
    else:
        console().print(f"Wrote {file} and {code}. Edit them, then:\n  recarga run {shlex.quote(str(file))}")


def _routes_as_comments(target: str, *, json: bool) -> str:
    """Return a server's routes as Python comments. If the server has no OpenAPI document, warn and return nothing."""
    import asyncio

    from nodes.util.redaction import is_http_url
    from sim.studies.outside.http import open_session
    from sim.studies.outside.openapi import routes_of

    async def read() -> dict[str, list[str]]:
        async with open_session() as session:
            return await routes_of(session, target)

    if not is_http_url(target) or "@" in target:
        raise BadOption("--target: expected http://host:port or https://host:port")
    routes = asyncio.run(read())
    if not routes:
        warn([f"{target} doesn't answer with an /openapi.json, so the adapter lists no routes"], json=json)
        return ""
    lines = [f"#   {method:6} {path}" for path, methods in routes.items() for method in methods]
    return "\n".join(["", "", "# The server's routes, from its /openapi.json:", *lines, ""])


def _scenario_name(stem: str) -> str:
    """Return a valid name for the scenario of a file: ``Café 2`` is ``cafe_2``."""
    plain = unicodedata.normalize("NFKD", stem).encode("ascii", "ignore").decode().lower()
    name = re.sub(r"[^a-z0-9-]+", "_", plain).strip("_-")[:_NAME_CHARS]
    if not name:
        raise BadOption(f"{stem!r}: expected a name with letters from a to z or digits")
    return name


def _write_schema(folder: Path) -> Path | None:
    """Write the schema beside a scenario. If another version is already there, keep that file and return its path."""
    from sim.scenario.shipped import SCHEMA_FILE, shipped_folder

    file = folder / SCHEMA_FILE
    text = (shipped_folder() / SCHEMA_FILE).read_text(encoding="utf-8")
    return None if _write(file, text) or file.read_text(encoding="utf-8") == text else file


def _write(file: Path, text: str) -> bool:
    """Write a new file. Return False if the file exists already."""
    try:
        with file.open("x", encoding="utf-8") as new:
            new.write(text)
    except FileExistsError:
        return False
    return True
