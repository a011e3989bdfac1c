"""``recarga client``: the terminal application, and commands for scripts."""

import signal
import sys
from importlib.util import find_spec
from typing import TYPE_CHECKING, Annotated

import typer

from nodes.clients.commands.command import (
    DeadlineOption,
    DriverOption,
    ExitCode,
    LanguageOption,
    NodesOption,
    Settings,
    TokenFileOption,
    add_command,
    is_from_environment,
    localizer_from,
    open_network,
    print_error,
)
from nodes.clients.commands.driver import (
    _needs,
    cancel,
    events,
    meter,
    move,
    reservations,
    reserve,
    sessions,
    start,
    stop,
    trip,
    trips,
    watch,
)
from nodes.clients.commands.meter_readings import readings
from nodes.clients.commands.network import calendar, nodes, points
from nodes.clients.commands.operator import _company, change, create, fault, maintenance, retire, show
from nodes.clients.commands.revenue import figures
from nodes.clients.commands.waiting import cancel_days, repeat, waiting
from nodes.clients.errors import BadInput
from nodes.util.extras import install_command

if TYPE_CHECKING:
    from nodes.clients.terminal.app import ClientApp

_HELP = """Use a network from the terminal: interactively, or with subcommands for scripts.

With --json, every command prints the API's JSON objects, one per line,
and an error as a problem object (RFC 9457).

Times are 18:00 (its next occurrence, local time), +20m, now, or RFC 3339;
durations are 30m, 1h30m, or minutes.

Exit codes: 0 done; 1 a node failed; 2 invalid input; 3 not signed in, or not
allowed; 4 refused: taken, in use, too late; 5 not found; 6 no decision in
time (repeat with the --key that is printed); 130 Ctrl-C.
"""

app = typer.Typer(help=_HELP, add_completion=False, pretty_exceptions_enable=False, invoke_without_command=True)


@app.callback()
def client(
    ctx: typer.Context,
    node: NodesOption = None,
    token_file: TokenFileOption = None,
    driver: DriverOption = None,
    deadline: DeadlineOption = None,
    language: LanguageOption = None,
    json: Annotated[bool, typer.Option("--json", hidden=True)] = False,
) -> None:
    """Keep the options for the subcommand, or run the terminal application. The help text comes from ``_HELP``."""
    ctx.obj = Settings(node or [], token_file, driver, deadline, language, json, is_from_environment(ctx, "driver"))
    if ctx.invoked_subcommand is None:
        open_application(ctx.obj)


# in the order of the help
for _function in (
    points,
    calendar,
    reserve,
    repeat,
    move,
    cancel,
    cancel_days,
    reservations,
    waiting,
    start,
    _needs,
    meter,
    stop,
    sessions,
    readings,
    watch,
    trip,
    trips,
    figures,
    nodes,
    events,
    _company,
):
    add_command(app, _function, _function.__name__.lstrip("_").replace("_", "-"))

_point = typer.Typer(help="Show a point; create and change points as an operator.", no_args_is_help=True)
for _point_function in (show, create, change, maintenance, fault, retire):
    add_command(_point, _point_function, _point_function.__name__.lstrip("_"))
app.add_typer(_point, name="point")


def open_application(settings: Settings) -> None:
    """Run the terminal application until the user quits. Requires the extra ``client``."""
    if find_spec("textual") is None:
        typer.echo(
            f"recarga: commands work without Textual, but the terminal application needs it: {install_command('client')}",
            err=True,
        )
        raise typer.Exit(int(ExitCode.ERROR))
    if not sys.stdout.isatty():
        typer.echo("recarga: the application needs a terminal; for scripts, use a command (see --help)", err=True)
        raise typer.Exit(int(ExitCode.BAD_INPUT))
    from nodes.clients.terminal.app import ClientApp

    try:
        application = ClientApp(open_network(settings), settings.driver, localizer_from(settings))
    except BadInput as error:
        print_error(settings, error)
        raise typer.Exit(int(ExitCode.BAD_INPUT)) from None
    _run(application)
    raise typer.Exit(application.return_code or 0)


def _run(application: ClientApp) -> None:
    import asyncio  # imported here, so that --help starts faster

    async def main() -> None:
        # In a container, this is process 1: the kernel drops SIGTERM for it unless there is a handler.
        asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, application.exit)
        await application.run_async()

    asyncio.run(main())
