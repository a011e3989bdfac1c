"""The reference of commands, from their ``--help``."""

import inspect
from collections import Counter
from collections.abc import Iterator
from enum import Enum
from typing import Any

import typer

from docs._tools._markdown import prose, table
from sim import cli

_COLUMNS = ("argument or option", "default", "meaning")
_CLIENT_OPTIONS = "[options of all clients](#options-of-all-clients)"

Row = tuple[str, str, str]

_CLIENT_JSON: Row = ("`--json`", "", "Print the API's JSON objects, one per line.")


def page() -> Iterator[str]:
    """Yield the page's paragraphs."""
    recarga: Any = typer.main.get_command(cli.app)
    groups: dict[str, list[tuple[str, Any]]] = {}
    for name, title in cli.GROUP_OF.items():
        groups.setdefault(title, []).extend(_with_subcommands(f"recarga {name}", recarga.commands[name]))
    # Every command that asks a node has the options of ``recarga client``. They are described once.
    uses = Counter(row for group in groups.values() for _, command in group for row in _rows(command))
    shared = [row for row in _rows(recarga.commands["client"]) if uses[row] > len(recarga.commands)]

    yield "# Commands"
    yield "`recarga COMMAND --help` prints the same in a terminal."
    for title, group in groups.items():
        yield f"## {title}"
        for path, command in group:
            yield from _section(path, command, shared)
    yield "## Options of all clients"
    yield "The commands that send requests to a node take these options, before or after the subcommand."
    yield table(_COLUMNS, shared)
    yield "After the subcommand, `--json` prints the API's JSON objects, one per line."


def _with_subcommands(path: str, command: Any) -> Iterator[tuple[str, Any]]:
    if not command.hidden:
        yield path, command
        for name, subcommand in getattr(command, "commands", {}).items():
            yield from _with_subcommands(f"{path} {name}", subcommand)


def _paragraph(text: str) -> str:
    """Return a paragraph of a help text. A backspace marks lines that are shown as they are."""
    return f"```{text[1:]}\n```" if text.startswith("\b") else prose(text)


def _section(path: str, command: Any, shared: list[Row]) -> Iterator[str]:
    yield f"{'###' if path.count(' ') == 1 else '####'} `{path}`"
    for text in (command.help, command.epilog):
        yield from map(_paragraph, filter(None, inspect.cleandoc(text or "").split("\n\n")))
    rows = _rows(command)
    is_client = set(shared) <= set(rows)
    own = [row for row in rows if not (is_client and row in (*shared, _CLIENT_JSON))]
    if own:
        yield table(_COLUMNS, own)
    if is_client and hasattr(command, "commands"):
        yield f"The subcommands take `--json` and the {_CLIENT_OPTIONS}."


def _rows(command: Any) -> list[Row]:
    return [_row(parameter) for parameter in command.params if not parameter.hidden]


def _row(parameter: Any) -> Row:
    if parameter.param_type_name == "argument":
        name = f"`{parameter.metavar or parameter.name.upper()}`"
    else:
        value = "" if parameter.is_flag else f" {(parameter.metavar or 'VALUE').replace('|', '/')}"
        name = ", ".join(f"`{option}{value}`" for option in (*parameter.opts, *parameter.secondary_opts))
    meaning = (parameter.help or "").replace("\\[", "[")
    if isinstance(parameter.default, Enum):
        meaning += f" One of: {', '.join(f'`{choice.value}`' for choice in type(parameter.default))}."
    if parameter.envvar:
        meaning += f" Variable: `{parameter.envvar}`."
    return name, _default(parameter), meaning


def _default(parameter: Any) -> str:
    if parameter.required:
        return "required"
    if isinstance(parameter.show_default, str):
        return parameter.show_default
    default = parameter.default
    is_shown = parameter.show_default and default not in (None, "", (), []) and default is not False
    return f"`{getattr(default, 'value', default)}`" if is_shown and not callable(default) else ""
