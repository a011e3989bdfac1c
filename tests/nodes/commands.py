"""``python -m nodes`` in this process: most of what such a command costs is its start."""

from dataclasses import dataclass
from pathlib import Path

from nodes.runtime.cli import app
from tests.support.cli_runner import CliRunner


@dataclass
class Result:
    """How a command ended, and what it printed."""

    code: int
    stdout: str
    stderr: str


def run_command(*arguments: str | Path, stdin: bytes | None = None) -> Result:
    """Run a command. What it doesn't report as an error of its own is raised."""
    done = CliRunner().invoke(app, [str(each) for each in arguments], input=stdin)
    if done.exception is not None and not isinstance(done.exception, SystemExit):
        raise done.exception
    return Result(done.exit_code, done.stdout, done.stderr)
