"""The command ``recarga``: in this process where it only reads and prints, as a process where it starts others."""

import json
import os
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from threading import Timer
from typing import Any

import pytest

from sim.cli import app
from sim.worlds.process import free_port, reserve_port
from tests.forks import SERVER_NAME
from tests.support.cli_runner import CliRunner

PATIENCE_S = 240.0
"""After this a process counts as hanging; a busy machine stays far below."""
QUICK = """\
name: quick
time: {duration_s: 60, drain_s: 600, scale: 300}
network: {nodes: 1, points_per_node: 2, terms: {min_window_s: 30}}
fleet: {vehicles: 4, classes: [{lead_s: 0, stay_s: {uniform: [60, 120]}}]}
"""
LONG = QUICK.replace("duration_s: 60", "duration_s: 36000").replace("vehicles: 4", "vehicles: 400")


@dataclass
class Said:
    """What a command said, and how it ended."""

    code: int
    out: str
    err: str

    @property
    def events(self) -> list[dict[str, Any]]:
        """The output of ``--json``: one object a line, and nothing else."""
        return events_of(self.out)


def events_of(text: str) -> list[dict[str, Any]]:
    """Return the JSON objects of a text that holds nothing else, one a line."""
    found = [json.loads(line) for line in text.splitlines()]
    assert all(isinstance(each, dict) and each["event"] for each in found), text
    return found


def recarga(*arguments: str | Path) -> Said:
    """Run a command in this process."""
    assert "run" not in arguments or "--planted" not in arguments, "the bug would stay for later tests: use command"
    result = CliRunner().invoke(app, [str(argument) for argument in arguments])
    if result.exception is not None and not isinstance(result.exception, SystemExit):
        raise result.exception
    return Said(result.exit_code, result.stdout, result.stderr)


class Command:
    """A command as a process of its own."""

    def __init__(self, process: subprocess.Popen[str], errors: Path) -> None:
        self.process = process
        self._errors = errors
        self._read = ""

    def wait_for_line(self, holds: str) -> str:
        """Read its output up to a line that holds this; return the line."""
        assert self.process.stdout is not None
        for line in self.process.stdout:
            self._read += line
            if holds in line:
                return line
        raise AssertionError(f"it ended without {holds!r}: {self._read}\n{self._errors.read_text()}")

    def end(self) -> Said:
        """Wait until it ends by itself."""
        assert self.process.stdout is not None
        out = self.process.stdout.read()  # ``communicate`` would skip what ``wait_for_line`` has left in the buffer
        return Said(self.process.wait(PATIENCE_S), self._read + out, self._errors.read_text())

    def children(self) -> list[int]:
        """Return the ids of the processes that it has started and that still run."""
        if not Path("/proc/self/stat").exists():
            pytest.skip("the processes are looked up in /proc")
        return [pid for pid, (parent, state) in processes().items() if parent == self.process.pid and state != "Z"]


@contextmanager
def command(folder: Path, *arguments: str | Path) -> Iterator[Command]:
    """Start a command in a folder; it is killed when it hangs or when the test is over.

    The folder has a file named like a module of the standard library, which none of its processes may import.
    """
    errors = folder / "stderr.txt"
    (folder / "types.py").write_text("raise ImportError('a file of the current folder was imported')\n")
    environment = {name: value for name, value in os.environ.items() if name not in ("FORCE_COLOR", "COLUMNS")}
    environment |= {"PYTHONPATH": str(Path(__file__).parents[3]), "PYTHONUNBUFFERED": "1"}
    words = [sys.executable, "-P", "-m", "sim", *(str(argument) for argument in arguments)]
    with errors.open("w") as file:
        process = subprocess.Popen(words, cwd=folder, env=environment, stdout=subprocess.PIPE, stderr=file, text=True)
    watchdog = Timer(PATIENCE_S, process.kill)
    watchdog.start()
    try:
        yield Command(process, errors)
    finally:
        watchdog.cancel()
        with suppress(ProcessLookupError):
            process.kill()
        process.communicate()


def processes() -> dict[int, tuple[int, str]]:
    """Return the parent and the state of every process but the tests' fork servers."""
    found: dict[int, tuple[int, str]] = {}
    for path in Path("/proc").glob("[0-9]*/stat"):
        with suppress(OSError):
            name, _, fields = path.read_text().rpartition(") ")
            state, parent = fields.split()[:2]
            if not name.endswith(SERVER_NAME):
                found[int(path.parent.name)] = (int(parent), state)
    return found


def running(pids: list[int]) -> list[int]:
    """Return those of the processes that still run."""
    states = processes()
    return [pid for pid in pids if pid in states and states[pid][1] != "Z"]


def words_of(pid: int) -> list[str]:
    """Return a process's command line."""
    return Path(f"/proc/{pid}/cmdline").read_bytes().decode().split("\0")


def free_ports(count: int) -> int:
    """Return the first of so many free ports in a row."""
    while True:
        first = free_port()
        if all(reserve_port(port) for port in range(first + 1, first + count)):
            return first
