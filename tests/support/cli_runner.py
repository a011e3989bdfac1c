"""Runs a command line in the process of the tests."""

from functools import cache

import typer.testing
from typer.main import get_command

_command_of = cache(get_command)


class CliRunner(typer.testing.CliRunner):
    """Typer's runner converts all subcommands and their options for each call, in 0.1 s. This one does it once."""

    def invoke(self, app, args, *more, **options):
        command = _command_of(app)
        caller = typer.Typer(add_completion=False)

        @caller.command()
        def call():
            command.main(args, prog_name=self.get_default_prog_name(command))

        return super().invoke(caller, [], *more, **options)
