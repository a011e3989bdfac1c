"""``recarga --help`` imports no command, so it has their summaries itself."""

from importlib import import_module

import pytest
import typer

from sim import cli


@pytest.mark.parametrize("name", cli._COMMANDS)
def test_the_overview_has_the_first_paragraph_of_each_commands_help(name):
    target, summary = cli._COMMANDS[name]
    module, _, attribute = target.partition(":")
    command = getattr(import_module(module), attribute)
    whole = command.info.help if isinstance(command, typer.Typer) else command.__doc__
    assert " ".join(whole.split("\n\n")[0].split()) == summary


def test_every_command_is_in_one_group():
    assert sorted(name for names in cli._GROUPS.values() for name in names.split()) == sorted(cli._COMMANDS)
