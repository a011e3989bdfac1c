"""Output, errors and exit codes of all commands."""

import json
import signal
import sys
import threading
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from enum import IntEnum
from typing import TYPE_CHECKING, Annotated, Any

import orjson
import typer

from nodes.errors import RecargaError
from nodes.util.redaction import redacted
from sim.errors import LaboratoryError, TargetError

if TYPE_CHECKING:
    from rich.console import Console

JsonOption = Annotated[bool, typer.Option("--json", help="Print only JSON, one object per line.")]
DetailsOption = Annotated[
    bool, typer.Option("--details", help="Also print the tables, the assumptions and the evidence of violations.")
]


class ExitCode(IntEnum):
    """Exit codes of commands."""

    PASS = 0
    ERROR = 1
    BAD_SCENARIO = 2
    INVALID = 3
    """The run proves nothing, for instance because the load generator fell behind."""
    VIOLATION = 99
    """The audit found a broken promise, or a limit failed."""


def say(**members: Any) -> None:
    """Print one JSON object on a line."""
    line = orjson.dumps(members, default=str).decode()
    try:
        sys.stdout.write(line + "\n")
    except UnicodeEncodeError:  # the locale isn't UTF-8
        sys.stdout.write(json.dumps(json.loads(line)) + "\n")
    sys.stdout.flush()


def warn(messages: Iterable[str], *, json: bool) -> None:
    """Print warnings: to stderr, or as JSON."""
    for message in messages:
        if json:
            say(event="warning", message=message)
        else:
            typer.echo(f"warning: {message}", err=True)


def warn_of_variables(*, json: bool) -> None:
    """Say which settings in the shell don't reach the nodes that a command starts."""
    from sim.engine.processes.variables import variable_warnings

    warn(variable_warnings(), json=json)


_PLAIN_WIDTH = 1_000
"""Width of output that doesn't go to a terminal. Rich would assume 80 columns, and cut the cells of tables."""


def console() -> Console:
    """Return the console for people: plain text without line breaks if the output is no terminal. Markup and emoji codes
    are off, because paths and names contain brackets and colons.
    """
    from rich.console import Console

    is_terminal = sys.stdout.isatty()
    return Console(
        highlight=False,
        markup=False,
        emoji=False,
        soft_wrap=not is_terminal,
        width=None if is_terminal else _PLAIN_WIDTH,
    )


class CommandError(LaboratoryError):
    """A command cannot continue. The text says why."""


class BadOption(CommandError):
    """An invalid option: exit code 2, like an invalid scenario."""


@contextmanager
def stopping_in_order() -> Iterator[None]:
    """Treat SIGTERM and a closed terminal like Ctrl-C (``KeyboardInterrupt``), so that processes are stopped and files
    completed.

    The context manager has no effect outside the main thread, where no signal arrives.
    """
    if threading.current_thread() is not threading.main_thread():
        yield
        return
    numbers = [signal.SIGTERM]
    if hasattr(signal, "SIGHUP") and signal.getsignal(signal.SIGHUP) is signal.SIG_DFL:  # nohup ignores it
        numbers.append(signal.SIGHUP)
    before = {number: signal.signal(number, _interrupt) for number in numbers}
    try:
        yield
    finally:
        for number, handler in before.items():
            signal.signal(number, handler)


def _interrupt(*_: object) -> None:
    if signal.getsignal(signal.SIGINT) is signal.SIG_IGN:  # as in a script's background job
        raise KeyboardInterrupt
    signal.raise_signal(signal.SIGINT)


@contextmanager
def foreseen(*, json: bool) -> Iterator[None]:
    """Context manager that reports expected errors as a message on stderr, and exits with the matching code."""
    try:
        yield
    except (LaboratoryError, RecargaError) as error:
        from nodes.util.documents import DocumentError

        is_input = isinstance(error, (DocumentError, BadOption, TargetError))
        _fail(error, ExitCode.BAD_SCENARIO if is_input else ExitCode.ERROR, json=json)
    except OSError as error:
        _fail(error, ExitCode.ERROR, json=json, message=_of_the_system(error))


def _of_the_system(error: OSError) -> str:
    """Return an ``OSError`` in the form of our own errors: the file, then the reason."""
    return str(error) if error.filename is None else f"{error.filename}: {error.strerror}"


def _fail(error: Exception, code: ExitCode, *, json: bool, message: str | None = None) -> None:
    message = redacted(message or str(error))
    if json:
        say(event="error", error=type(error).__name__, message=message, exit_code=int(code))
    typer.echo(message if code is ExitCode.BAD_SCENARIO else f"recarga: {message}", err=True)
    raise typer.Exit(int(code))
