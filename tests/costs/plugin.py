"""The pytest plugin that forks the tests' processes, and with ``--costs FILE`` records what each test costs."""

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
from tests.costs.forking import ROOT, Forker

_ROOM_FOR_COMMANDS = " " * 2_000


class Costs:
    """The fork server and the counts of one worker."""

    def __init__(self, record):
        self._record = record
        self._stack = ExitStack()
        self._environment = dict(os.environ)
        self._channel = None
        self._shared = []
        if record:
            counts = self._stack.enter_context(tempfile.TemporaryFile())  # noqa: SIM115 - closed with the stack
            counts.truncate(work.COUNTS_BYTES)
            work.count_in(counts.fileno())
            self._shared.append(counts.fileno())
        self._forker = Forker(self._connect)
        self._forker.install()

    def _connect(self):
        if self._channel is None:
            self._channel, theirs = socket.socketpair(type=socket.SOCK_SEQPACKET)
            command = [sys.executable, "-m", "tests.costs.fork_server", _ROOM_FOR_COMMANDS, *map(str, self._shared)]
            with theirs:
                streams = {"stdin": theirs, "stdout": subprocess.DEVNULL, "pass_fds": self._shared}
                server = subprocess.Popen(command, cwd=ROOT, env=self._environment, **streams)
            self._stack.enter_context(server)
            self._stack.enter_context(self._channel)
            assert self._channel.recv(32) == b"ready", "the fork server could not import Recarga"
        return self._channel

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_setup(self, item):
        self._forker.is_enabled = not item.get_closest_marker("fresh_python")
        if item.get_closest_marker("system") or item.get_closest_marker("long"):
            self._connect()  # within a test, the server's start would stall the event loop for seconds

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_protocol(self, item):
        before = _totals()
        work.count("tests")
        result = yield
        if self._record:
            costs = {kind: round(total - before[kind], 2) for kind, total in _totals().items()}
            with self._record.open("a") as file:
                file.write(json.dumps({"test": item.nodeid.rsplit("@", 1)[0], **costs}) + "\n")
        return result

    def pytest_unconfigure(self):
        self._stack.close()


def _totals():
    """Return the counted work so far, and the CPU time of this process and its ended children."""
    return {**work.counted(), "cpu_s": sum(os.times()[:4])}


def pytest_addoption(parser):
    parser.addoption("--costs", type=Path, metavar="FILE", help="append each test's costs to a file (Linux only)")


def pytest_sessionstart(session):
    record = session.config.getoption("--costs")
    if sys.platform == "linux":
        session.config.pluginmanager.register(Costs(record and record.absolute()))
