"""Makes command-line commands of async functions: shared options, output as text or JSON, error messages, exit codes."""

import inspect
import os
import sys
from collections.abc import Awaitable, Callable, Iterable, Sequence
from dataclasses import dataclass, field, replace
from enum import IntEnum
from functools import cached_property
from pathlib import Path
from typing import TYPE_CHECKING, Annotated, Any, Concatenate, NoReturn, get_type_hints

import typer

from nodes.clients.errors import (
    OUTCOME_UNKNOWN,
    PROBLEM_PREFIX,
    BadInput,
    ClientError,
    InvalidRequest,
    InvalidResponse,
    MissingNode,
    NotAllowed,
    NotFound,
    Problem,
    Refused,
    TemporaryFailure,
    Undecided,
    Unreachable,
)
from nodes.clients.input import parse_thousandths, resolve_driver
from nodes.clients.output import LANGUAGES, Localizer, json_line, language_of_user, plain
from nodes.clients.times import now_ms
from nodes.util.durations import seconds_of
from nodes.util.files import read_secret
from nodes.util.names import driver_name
from nodes.util.redaction import redacted

if TYPE_CHECKING:
    from nodes.clients.api import Network
    from nodes.clients.company import Visit
    from nodes.clients.objects import ApiObject, Point, Reservation


class ExitCode(IntEnum):
    """Exit codes of all commands. ``recarga client --help`` documents the codes, too."""

    DONE = 0
    ERROR = 1
    """A node failed, or the response is not a node's."""
    BAD_INPUT = 2
    """An option or argument is invalid."""
    NOT_ALLOWED = 3
    """The token is missing, invalid or expired, or its role lacks the permission."""
    REFUSED = 4
    """The resource's state does not allow the request: taken, in use, too late."""
    NOT_FOUND = 5
    """The resource does not exist, or belongs to another driver."""
    UNREACHABLE = 6
    """No node decided before the deadline."""
    INTERRUPTED = 130
    """The user pressed Ctrl-C."""


_EXIT_CODES: tuple[tuple[type[ClientError], ExitCode], ...] = (
    (BadInput, ExitCode.BAD_INPUT),
    (InvalidRequest, ExitCode.BAD_INPUT),
    (NotAllowed, ExitCode.NOT_ALLOWED),
    (Refused, ExitCode.REFUSED),
    (NotFound, ExitCode.NOT_FOUND),
    (TemporaryFailure, ExitCode.UNREACHABLE),
    (Unreachable, ExitCode.UNREACHABLE),
)


def _has_spent_key(error: ClientError) -> bool:
    """Whether the request was given up, so that each repetition with its key gets the same error."""
    return isinstance(error, Problem) and error.kind in ("request-abandoned", "outcome-lost")


def exit_code_of(error: ClientError) -> ExitCode:
    """Return the exit code of a command that fails with this error."""
    if isinstance(error, MissingNode) and error.reason == "token_refused":
        return ExitCode.NOT_ALLOWED
    if _has_spent_key(error):
        return ExitCode.UNREACHABLE
    return next((code for kind, code in _EXIT_CODES if isinstance(error, kind)), ExitCode.ERROR)


# Options that several commands share

DEFAULT_NODES = ("http://127.0.0.1:9001", "http://127.0.0.1:9000")
"""Default addresses for ``--node``: the first node of ``make network``, or a single node on the default port."""

NodesOption = Annotated[
    list[str] | None,
    typer.Option(
        "--node",
        metavar="URL",
        envvar="RECARGA_NODES",
        help="Address of a node. Repeat it to name others, which are tried in turn if one does not answer.",
    ),
]
TokenFileOption = Annotated[
    Path | None,
    typer.Option(
        envvar="RECARGA_TOKEN_FILE",
        help="File with the bearer token. Without it, the token is read from the variable RECARGA_TOKEN.",
    ),
]
DriverOption = Annotated[
    str | None,
    typer.Option(envvar="RECARGA_DRIVER", help="Driver's id. Default: the token's driver, else your login name."),
]
JsonOption = Annotated[bool, typer.Option("--json", help="Print the API's JSON objects, one per line.")]


def _parse_deadline(text: str) -> float:
    try:
        seconds = float(seconds_of(text) or parse_thousandths(text) / 1000)
    except BadInput as error:
        raise typer.BadParameter(str(error)) from None
    if not 1 <= seconds <= 600:
        raise typer.BadParameter("the deadline must be from 1 to 600 seconds")
    return seconds


DeadlineOption = Annotated[
    float | None,
    typer.Option(
        metavar="SECONDS", parser=_parse_deadline, help="Time limit for a request with all its retries. Default: 20."
    ),
]
KeyOption = Annotated[
    str | None,
    typer.Option(
        help="Idempotency key: repeating a command with the same key has no second effect. Default: a new one."
    ),
]
LanguageOption = Annotated[
    str | None,
    typer.Option(envvar="RECARGA_LANGUAGE", help="Language of the output. Default: from LANG.", metavar="en|pt"),
]

_SHARED_OPTIONS: dict[str, tuple[Any, Any]] = {
    "node": (NodesOption, None),
    "token_file": (TokenFileOption, None),
    "driver": (DriverOption, None),
    "deadline": (DeadlineOption, None),
    "language": (LanguageOption, None),
    "json": (JsonOption, False),
}
"""Annotation and default of the options that every command has, by parameter name."""
_TOKEN_CHARS_MAX = 8_192


@dataclass(slots=True)
class Settings:
    """Values of the shared options, which may be given before the subcommand, after the subcommand, or both."""

    nodes: list[str] = field(default_factory=list)
    token_file: Path | None = None
    driver: str | None = None
    deadline_s: float | None = None
    language: str | None = None
    json: bool = False
    is_driver_from_environment: bool = False
    has_key: bool = False
    """Whether the user has chosen the idempotency key, and so may repeat the command later."""

    def with_defaults(self, defaults: Settings | None) -> Settings:
        """Return the settings with missing values taken from ``defaults``, the options before the subcommand."""
        if defaults is None:
            return self
        return Settings(
            self.nodes or defaults.nodes,
            self.token_file or defaults.token_file,
            self.driver or defaults.driver,
            self.deadline_s or defaults.deadline_s,
            self.language or defaults.language,
            self.json or defaults.json,
            not self.driver and defaults.is_driver_from_environment,
        )

    def token(self) -> str | None:
        """Read the token. Raises ``BadInput``, whose text never includes the token."""
        if self.token_file is not None:
            try:
                text = read_secret(self.token_file)
            except OSError as error:
                raise BadInput("bad.token_file", file=redacted(str(self.token_file)), reason=error.strerror) from error
            source = f"--token-file {self.token_file}"
        else:
            text = os.environ.get("RECARGA_TOKEN", "").strip()
            source = "RECARGA_TOKEN"
        if not text:
            if self.token_file is not None:
                raise BadInput("bad.token_empty", source=source)
            return None
        if len(text) > _TOKEN_CHARS_MAX or not text.isascii() or not text.isprintable() or " " in text:
            raise BadInput("bad.token", source=source)
        return text


def settings_from(options: dict[str, Any]) -> Settings:
    """Remove the shared options from ``options`` and return them as settings."""
    shared = {name: options.pop(name) for name in _SHARED_OPTIONS}
    return Settings(
        shared["node"] or [],
        shared["token_file"],
        shared["driver"] and driver_name(shared["driver"]),
        shared["deadline"],
        shared["language"],
        shared["json"],
    )


def _unset_environment(ctx: typer.Context, options: dict[str, Any]) -> None:
    """Unset the subcommand's options that come from environment variables.

    The options before the subcommand include the environment's values already, and take precedence over the
    environment.
    """
    if ctx.obj is None:
        return
    for name, (_, default) in _SHARED_OPTIONS.items():
        if is_from_environment(ctx, name):
            options[name] = default


def is_from_environment(ctx: typer.Context, name: str) -> bool:
    """Whether an option has its value from an environment variable."""
    source = ctx.get_parameter_source(name)
    return source is not None and source.name == "ENVIRONMENT"


def localizer_from(settings: Settings) -> Localizer:
    """Return the localizer for the chosen language. Raises ``BadInput``."""
    language = settings.language or language_of_user()
    if language not in LANGUAGES:
        raise BadInput("bad.language", typed=language[:20], known=", ".join(LANGUAGES))
    return Localizer(language)


def open_network(settings: Settings) -> Network:
    """Return an API client for the nodes in the settings. Raises ``BadInput``."""
    from nodes.clients.api import Network
    from nodes.clients.http_client import HttpClient, RetryPolicy, Token

    retry_policy = RetryPolicy() if settings.deadline_s is None else RetryPolicy(deadline_s=settings.deadline_s)
    if settings.has_key:
        retry_policy = replace(retry_policy, settle_s=0)
    token = Token(settings.token(), settings.token)
    return Network(HttpClient(settings.nodes or DEFAULT_NODES, token=token, retry_policy=retry_policy))


Yes = Annotated[bool, typer.Option("--yes", help="Don't ask for confirmation.")]


def is_asked(yes: bool) -> bool:
    """Whether there is a person to ask before a change. Scripts go on without a question."""
    return not yes and sys.stdin.isatty()


class CommandContext:
    """First argument of every command's function: the settings, the API client, and methods for printing results."""

    def __init__(self, settings: Settings, network: Network) -> None:
        self.settings = settings
        self.network = network
        self.localizer = localizer_from(settings)
        self.now_ms = now_ms()
        network.client.on_unchecked = lambda: self.warn(self.localizer("unchecked"))

    @property
    def json(self) -> bool:
        """Whether to print JSON."""
        return self.settings.json

    async def driver(self) -> str:
        """Return the driver's id: the option, else the token's driver, else the login name."""
        return await resolve_driver(self.settings.driver, self.network)

    async def learn_tariff(self, item: Point | Reservation) -> None:
        """Read the tariff of an item that is about to be printed as text."""
        from nodes.clients.tariff_api import learn_tariffs

        if not self.json:
            await learn_tariffs(self.network, self.localizer.tariffs, [item])

    def print_object(self, item: ApiObject, text: str) -> None:
        """Print an object as JSON, or else print ``text``. Then print the warnings in the object."""
        self.print_line(json_line(item.raw) if self.json else text)
        self.print_warnings(item)

    def print_warnings(self, item: ApiObject) -> None:
        """Print the warnings that a node has included in an object."""
        for warning in item.raw.get("warnings") or ():
            self.warn(plain(warning))

    def print_list[T: ApiObject](
        self,
        items: Sequence[T],
        errors: Iterable[ClientError],
        table: Callable[[Sequence[T], Localizer, int], Any],
        empty_key: str,
    ) -> None:
        """Print a list as JSON, one object per line, or as a table. ``empty_key``: key of the text for an empty list.

        ``errors`` of nodes that did not answer are printed to standard error.
        """
        self.warn_unavailable(errors)
        if self.json:
            for item in items:
                self.print_line(json_line(item.raw))
        else:
            self.print_tables(table(items, self.localizer, self.now_ms) if items else self.localizer(empty_key))

    def print_line(self, text: str) -> None:
        """Print a line to standard output and flush, so that a pipe's reader gets the line at once."""
        sys.stdout.write(f"{text}\n")
        sys.stdout.flush()

    def print_tables(self, *renderables: Any) -> None:
        """Print ``rich`` tables or texts."""
        for renderable in renderables:
            self._console.print(renderable)

    def confirm(self, question: str) -> None:
        """Ask for confirmation at the terminal. Raises ``BadInput`` unless the user agrees."""
        if typer.prompt(question, "", show_default=False, err=True).lower() not in ("y", "yes", "s", "sim"):
            raise BadInput("bad.not_confirmed")

    def warn(self, text: str) -> None:
        """Print a line to standard error."""
        typer.echo(f"recarga: {text}", err=True)

    def warn_unavailable(self, errors: Iterable[ClientError]) -> None:
        """Print which nodes are missing from a list, to standard error."""
        for error in errors:
            if isinstance(error, MissingNode):
                self.warn(self.localizer("list_lacks", why=self.localizer.explain(error, self.now_ms)))
            else:
                self.warn(self.localizer("away_list", url=plain(error)))

    def fail_if_missing(self, errors: Sequence[ClientError]) -> None:
        """Name every node that is missing, and raise if there is one."""
        for error in errors[:-1]:
            self.warn(self.localizer.explain(error, self.now_ms))
        if errors:
            raise errors[-1]

    def end_change(self, visit: Visit[Any], *, arrives_by_itself: bool = False) -> None:
        """Say where a change of several nodes was made, and what becomes of the change at each other node.

        Raises unless the change is made at all nodes, or ``arrives_by_itself`` at the nodes that are away.
        """
        if visit.responses and (len(visit.responses) > 1 or visit.missing or visit.refusals):
            self.warn(self.localizer("change.made", nodes=plain(", ".join(visit.responses))))
        for node_id in visit.refusals if visit.responses else ():
            self.warn(self.localizer("change.refused", node=plain(node_id)))
        to_repeat = []
        for missing in visit.missing:
            why = self.localizer.explain(missing, self.now_ms)
            if arrives_by_itself and visit.responses and missing.reason != "token_refused":
                self.warn(self.localizer("change.arrives", why=why))
            else:
                self.warn(self.localizer("change.repeat", why=why))
                to_repeat.append(missing)
        visit.unrefused()
        if to_repeat:
            if self.json:
                self.print_line(json_line(_problem_object(to_repeat[0])))
            raise typer.Exit(exit_code_of(to_repeat[0]))

    @cached_property
    def _console(self) -> Any:
        from rich.console import Console

        return Console(highlight=False, markup=False, emoji=False)


type CommandFunction[**P] = Callable[Concatenate[CommandContext, P], Awaitable[None]]


def add_command(app: typer.Typer, function: CommandFunction[...], name: str | None = None) -> None:
    """Add an async function to ``app`` as a command; its docstring is the help text.

    typer reads a command's options from its signature. The command gets the function's own parameters, except the first
    one (the context), and the shared options.
    """
    hints = get_type_hints(function, include_extras=True)
    own = list(inspect.signature(function).parameters.values())[1:]

    def command(ctx: typer.Context, **options: Any) -> None:
        _unset_environment(ctx, options)
        settings = settings_from(options).with_defaults(ctx.obj)
        settings.has_key = options.get("key") is not None
        # typer passes the parameters of the signature below; without the shared options, these are the function's own.
        run(settings, lambda context: function(context, **options))

    kind = inspect.Parameter.KEYWORD_ONLY
    parameters = [inspect.Parameter("ctx", kind, annotation=typer.Context)]
    parameters += [
        inspect.Parameter(parameter.name, kind, default=parameter.default, annotation=hints[parameter.name])
        for parameter in own
    ]
    parameters += [
        inspect.Parameter(option, kind, default=default, annotation=annotation)
        for option, (annotation, default) in _SHARED_OPTIONS.items()
    ]
    command.__signature__ = inspect.Signature(parameters)  # type: ignore[attr-defined] # a function may have one (PEP 362)
    command.__annotations__ = {parameter.name: parameter.annotation for parameter in parameters}
    command.__doc__ = function.__doc__
    app.command(name or function.__name__)(command)


def run(settings: Settings, function: Callable[[CommandContext], Awaitable[None]]) -> NoReturn:
    """Run a command's function, print any error, and end the process with the matching exit code."""
    import asyncio  # imported here, so that --help starts faster

    async def main() -> None:
        network = open_network(settings)
        async with network.client:
            await function(CommandContext(settings, network))

    code = ExitCode.DONE
    try:
        asyncio.run(main())
    except ClientError as error:
        code = ExitCode.REFUSED if settings.has_key and _has_spent_key(error) else exit_code_of(error)
        print_error(settings, error)
    except KeyboardInterrupt:
        code = ExitCode.INTERRUPTED
    except BrokenPipeError:
        # The reader, such as ``head``, has closed the pipe. Python flushes stdout at exit, which would fail once more:
        # https://docs.python.org/3/library/signal.html#note-on-sigpipe
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
    raise typer.Exit(int(code))


def print_error(settings: Settings, error: ClientError) -> None:
    """Print an error to standard error, and with ``--json`` as an object to standard output."""
    if settings.json:
        sys.stdout.write(json_line(_problem_object(error)) + "\n")
        sys.stdout.flush()
    now = now_ms()
    try:
        localizer = localizer_from(settings)
    except BadInput:  # the language itself is the error
        localizer = Localizer("en")
    lines = [localizer.explain(error, now)]
    if isinstance(error, Problem) and error.stop is not None:
        lines = [localizer("stop_refused", n=error.stop + 1, why=lines[0])]
    if isinstance(error, Problem) and error.alternative is not None:
        lines.append(localizer.offer(error.alternative, now))
    if _has_spent_key(error):
        lines += [localizer("spent_key")] if settings.has_key else []
    elif error.outcome == OUTCOME_UNKNOWN and error.key is not None:
        lines.append(localizer("retry_key", key=error.key))
    for line in lines:
        typer.echo(f"recarga: {line}", err=True)


_CLIENT_TYPES: dict[type[ClientError], tuple[str, str]] = {
    BadInput: ("bad-input", "The input is not valid"),
    Unreachable: ("unreachable", "No node answered in time"),
    MissingNode: ("unreachable", "One of the company's nodes is missing"),
    Undecided: ("unreachable", "No node decided in time"),
    InvalidResponse: ("strange-answer", "The response is not one that a node sends"),
}
"""Problem type and title of the client's own errors.

Scripts compare the types, so a type stays when a class is renamed.
"""


def _problem_object(error: ClientError) -> dict[str, Any]:
    """Return a node's problem object (RFC 9457), or an object of the same form for an error of the client itself."""
    if isinstance(error, Problem):
        body = error.body if "type" in error.body else {"type": "about:blank", "status": error.status} | error.body
        return body | ({"outcome": error.outcome, "key": error.key} if error.outcome == OUTCOME_UNKNOWN else {})
    kind, title = _CLIENT_TYPES[type(error)]
    members = {"outcome": error.outcome} | ({} if isinstance(error, BadInput) else {"key": error.key})
    return {"type": f"{PROBLEM_PREFIX}client:{kind}", "title": title, "detail": str(error)} | members
