"""Runs the clients' commands in the test's own process."""

import json
from collections.abc import Sequence
from typing import Any

from click.testing import Result

from sim.cli import app
from tests.nodes.clients.processes import NodeProcess
from tests.support.cli_runner import CliRunner


class CommandRunner:
    """Runs commands and checks their exit codes. ``lines`` and ``one`` return the objects printed with ``--json``."""

    def __init__(self, nodes: Sequence[NodeProcess], group: str = "client") -> None:
        """``group``: what comes after ``recarga``: ``client``, ``station`` or ``card``."""
        self._nodes = nodes
        self._group = group
        self.driver = "ana"

    def run(self, *arguments: str, code: int = 0, width: int = 80) -> Result:
        urls = [f"--node={node.url}" for node in self._nodes]
        env = {"COLUMNS": str(width), "RECARGA_DRIVER": self.driver, "NO_COLOR": "1"}
        result = CliRunner().invoke(app, [self._group, *urls, *arguments], env=env)
        assert result.exit_code == code, (result.output, result.exception)
        return result

    def lines(self, *arguments: str, code: int = 0) -> list[Any]:
        output = self.run(*arguments, "--json", code=code).stdout
        return [json.loads(line) for line in output.splitlines()]

    def one(self, *arguments: str, code: int = 0) -> Any:
        (line,) = self.lines(*arguments, code=code)
        return line
