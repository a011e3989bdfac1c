"""Output and exit codes of the commands."""

import atexit
import gc
import os
import sys
from collections.abc import Callable, Generator
from contextlib import contextmanager
from math import inf
from typing import Annotated, Any

import orjson
import typer

from nodes.domain.ids import is_node_id
from nodes.errors import ConfigError, RecargaError
from nodes.util.redaction import redacted

Json = Annotated[bool, typer.Option("--json", help="Print JSON, one object per line.")]

_GC_THRESHOLD = 500_000
"""Number of new objects that triggers a garbage collection.

The number exceeds the objects of the modules and of a usual run's report, which stay alive until the end. Long-running
code sets a lower threshold while it runs.
"""


HELP_OPTIONS: dict[str, Any] = {"help_option_names": ["--help", "-h"]}
"""Settings of a program's context, which all subcommands inherit."""


def run_program(app: typer.Typer) -> None:
    """Run the program ``recarga`` with the arguments of this process."""
    gc.set_threshold(_GC_THRESHOLD, 50, 100)
    atexit.register(gc.freeze)  # Python would search all memory for garbage at its exit: another 5 % of the time
    command = typer.main.get_command(app)
    _hide_types_of_flags(command)
    *names, last = sys.argv[1:] or [""]
    if last in HELP_OPTIONS["help_option_names"] and (context := _context_of(command, names)) is not None:
        try:
            typer.echo(context.get_help())
        except BrokenPipeError:  # as after ``| head``
            os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())  # Python flushes it again at its exit
        sys.exit()
    for step in ("make_context", "invoke"):
        setattr(command, step, _redacting_usage_errors()(getattr(command, step)))
    command(prog_name="recarga")


@contextmanager
def _redacting_usage_errors() -> Generator[None]:
    """Remove credentials from usage errors.

    Typer quotes refused arguments, such as a URL whose option was forgotten.
    """
    try:
        yield
    except Exception as error:
        if isinstance(message := getattr(error, "message", None), str):  # its class depends on typer's version
            vars(error)["message"] = redacted(message)
        raise


def _context_of(command: Any, names: list[str]) -> typer.Context | None:
    """Return the context in which a subcommand prints its help, or None if ``names`` is not the path of a subcommand.

    Building the context here saves a third of the time: typer 0.29 would import pydantic first, to parse the options
    that were not given.
    """
    context = typer.Context(command, info_name="recarga", **HELP_OPTIONS)
    for name in names:
        command = getattr(command, "commands", {}).get(name)
        if command is None:
            return None
        context = typer.Context(command, info_name=name, parent=context)
    return context


def _hide_types_of_flags(command: Any) -> None:
    """Keep the help from showing ``--json <bool>``, as typer 0.29 does: a flag takes no value."""
    for option in [*command.params, command.get_help_option(typer.Context(command, **HELP_OPTIONS))]:
        if getattr(option, "is_flag", False):
            option.metavar = ""
    for subcommand in getattr(command, "commands", {}).values():
        _hide_types_of_flags(subcommand)


@contextmanager
def errors(json: bool) -> Generator[None]:
    """Print a ``RecargaError`` in one line and exit: with code 2 for invalid input, 1 for other errors."""
    try:
        yield
    except RecargaError as error:
        from nodes.util.documents import DocumentError

        message = redacted(str(error))
        if json:
            say(True, "", event="error", error=type(error).__name__, message=message)
        typer.echo(f"recarga: {message}", err=True)
        raise typer.Exit(2 if isinstance(error, (ConfigError, DocumentError)) else 1) from None


def say(json: bool, text: str, **members: Any) -> None:
    """Print a line and flush it: ``text``, or the members as JSON."""
    sys.stdout.write(orjson.dumps(members).decode() + "\n" if json else f"{text}\n")
    sys.stdout.flush()


def checked_node_id(text: str, option: str) -> str:
    """Return the text if it is a valid node id. Raises ``ConfigError``, with a message that names ``option``."""
    if not is_node_id(text):
        raise ConfigError(f"{option}: expected 1 to 32 of a-z, 0-9 and - (not at an end), got {redacted(text)[:60]!r}")
    return text


def seconds_parser(least: float = -inf, most: float = inf, *, is_whole: bool = False) -> Callable[[str], float]:
    """Return the parser of an option that takes a number of seconds or a duration, such as ``1h30m``."""

    def seconds(text: str) -> float:
        from nodes.util.durations import typed_seconds

        value = typed_seconds(str(text))
        if value is None or (is_whole and not value.is_integer()):
            expected = "whole seconds" if is_whole else "seconds"
            raise typer.BadParameter(f"expected {expected} or a duration such as 1h30m, got {text!r:.60}")
        if not least <= value <= most:
            bound = f"at least {least:,}" if value < least else f"at most {most:,}"
            raise typer.BadParameter(f"expected {bound} s, got {text!r:.60}")
        return int(value) if is_whole else value

    return seconds
