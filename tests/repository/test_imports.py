"""What commands leave out: importing a large library takes longer than much of their work."""

import subprocess
import sys
from pathlib import Path

import pytest

pytestmark = pytest.mark.slow

ROOT = Path(__file__).parents[2]

_HELP_OF_ALL = """
import sys
from contextlib import suppress
import sim.cli
from nodes.runtime.cli import app as node_app
from nodes.util.command_line import run_program
from typer.main import get_command

def print_help(program, command, *names):
    sys.argv = ["recarga", *names, "--help"]
    with suppress(SystemExit):
        program()
    for name, subcommand in getattr(command, "commands", {}).items():
        print_help(program, subcommand, *names, name)

print_help(sim.cli.main, get_command(sim.cli.app))
print_help(lambda: run_program(node_app), get_command(node_app))
"""


def _imported(program: str, *libraries: str) -> set[str]:
    """Return those of the libraries that a program has imported at its end."""
    program += f"\nprint('imported:', *({set(libraries)} & set(sys.modules)))"
    done = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, check=True)
    *output, last = done.stdout.splitlines()
    assert output
    return set(last.removeprefix("imported:").split())


def test_help_imports_nothing_that_only_the_commands_work_needs():
    needless = "aiohttp", "aiomqtt", "fastapi", "jwt", "pydantic", "sqlalchemy", "uvicorn", "yaml"
    assert _imported(_HELP_OF_ALL, *needless) == set()


@pytest.mark.parametrize(
    ("mode", "needless"),
    [
        ("virtual", ["aiohttp", "aiomqtt", "alembic", "fastapi", "jwt", "starlette", "uvicorn"]),
        ("model", ["aiohttp", "aiomqtt", "fastapi", "jwt", "sqlalchemy", "starlette", "uvicorn"]),
    ],
)
def test_a_run_in_this_process_imports_no_library_for_servers(mode: str, needless: list[str], tmp_path: Path):
    program = f"""
import sys
from contextlib import suppress
from sim.cli import main
sys.argv = ["recarga", "run", "{ROOT}/scenarios/smoke.yaml", "--mode", "{mode}", "--out", "{tmp_path}/run"]
with suppress(SystemExit):
    main()
"""
    assert _imported(program, *needless) == set()


def test_checking_a_scenario_imports_neither_requests_nor_readers_of_points():
    program = f"""
import sys
from contextlib import suppress
from sim.cli import main
sys.argv = ["recarga", "validate", "{ROOT}/scenarios/rush_hour.yaml"]
with suppress(SystemExit):
    main()
"""
    assert (
        _imported(
            program, "nodes.requests.request", "nodes.features.points_files.points_file", "rich.console", "sqlalchemy"
        )
        == set()
    )
