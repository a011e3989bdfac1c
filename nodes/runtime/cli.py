"""The command line of ``python -m nodes``: the commands that don't need the simulator."""

import typer

from nodes.auth import commands as auth_commands
from nodes.runtime.broker_commands import broker_app
from nodes.runtime.commands import node
from nodes.store import commands as store_commands
from nodes.util.command_line import HELP_OPTIONS
from nodes.web.commands import web

app = typer.Typer(
    context_settings=HELP_OPTIONS, no_args_is_help=True, add_completion=False, pretty_exceptions_enable=False
)
app.add_typer(auth_commands.keys, name="keys")
app.command()(auth_commands.token)
app.command()(store_commands.backup)
app.command()(store_commands.restore)
app.command()(store_commands.check)
app.command()(node)
app.command()(web)
app.add_typer(broker_app, name="broker")
