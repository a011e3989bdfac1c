"""The pytest plugin that records what each test costs (``--costs FILE``), and forks the tests' processes (``--fork``)."""

import json
import os
import socket
import subprocess
import sys
import tempfile
from contextlib import ExitStack
from pathlib import Path

import pytest

from tests.costs import work

_ROOM_FOR_COMMANDS = " " * 2_000


class Costs:
    """The counts of one worker, which are appended to a file after each test."""

    def __init__(self, record):
        self._record = record
        self.counts = tempfile.TemporaryFile()  # noqa: SIM115 - closed when pytest ends
        self.counts.truncate(work.COUNTS_BYTES)
        work.count_in(self.counts.fileno())

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_protocol(self, item):
        before = _totals()
        work.count("tests")
        result = yield
        costs = {kind: round(total - before[kind], 2) for kind, total in _totals().items()}
        with self._record.open("a") as file:
            file.write(json.dumps({"test": item.nodeid.rsplit("@", 1)[0], **costs}) + "\n")
        return result

    def pytest_unconfigure(self):
        self.counts.close()


class Forks:
    """The fork server of one worker. ``shared`` has the descriptor of the worker's counts, if work is counted."""

    def __init__(self, shared):
        from tests.costs.forking import Forker

        self._stack = ExitStack()
        self._environment = dict(os.environ)
        self._channel = None
        self._shared = shared
        self._forker = Forker(self._connect)
        self._forker.install()

    def _connect(self):
        if self._channel is None:
            self._channel, theirs = socket.socketpair(type=socket.SOCK_SEQPACKET)
            command = [sys.executable, "-m", "tests.costs.fork_server", _ROOM_FOR_COMMANDS, *map(str, self._shared)]
            with theirs:
                streams = {"stdin": theirs, "stdout": subprocess.DEVNULL, "pass_fds": self._shared}
                server = subprocess.Popen(command, cwd=Path(__file__).parents[2], env=self._environment, **streams)
            self._stack.enter_context(server)
            self._stack.enter_context(self._channel)
            assert self._channel.recv(32) == b"ready", "the fork server could not import Recarga"
        return self._channel

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_setup(self, item):
        self._forker.is_enabled = not item.get_closest_marker("fresh_python")
        if item.get_closest_marker("system") or item.get_closest_marker("long"):
            self._connect()  # within a test, the server's start would stall the event loop for seconds

    def pytest_unconfigure(self):
        self._stack.close()


def _totals():
    """Return the counted work so far, and the CPU time of this process and its ended children."""
    return {**work.counted(), "cpu_s": sum(os.times()[:4])}


def pytest_addoption(parser):
    parser.addoption("--costs", type=Path, metavar="FILE", help="append each test's costs to a file")
    parser.addoption("--fork", action="store_true", help="fork Recarga's processes from a preloaded one (Linux only)")


def pytest_sessionstart(session):
    config = session.config
    shared = []
    if record := config.getoption("--costs"):
        costs = Costs(record.absolute())
        config.pluginmanager.register(costs)
        shared.append(costs.counts.fileno())
    if config.getoption("--fork") and sys.platform == "linux":
        config.pluginmanager.register(Forks(shared))
