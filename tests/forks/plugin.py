"""The pytest plugin that forks the tests' processes (``--fork``)."""

import os
import socket
import subprocess
import sys
from contextlib import ExitStack
from pathlib import Path

import pytest

_ROOM_FOR_COMMANDS = " " * 2_000


class Forks:
    """The fork server of one worker."""

    def __init__(self):
        from tests.forks.client import Forker

        self._stack = ExitStack()
        self._environment = dict(os.environ)
        self._channel = None
        self._forker = Forker(self._connect)
        self._forker.install()

    def _connect(self):
        if self._channel is None:
            self._channel, theirs = socket.socketpair(type=socket.SOCK_SEQPACKET)
            command = [sys.executable, "-m", "tests.forks.server", _ROOM_FOR_COMMANDS]
            with theirs:
                streams = {"stdin": theirs, "stdout": subprocess.DEVNULL}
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


def pytest_addoption(parser):
    parser.addoption("--fork", action="store_true", help="fork Recarga's processes from a preloaded one (Linux only)")


def pytest_sessionstart(session):
    config = session.config
    if config.getoption("--fork") and sys.platform == "linux":
        config.pluginmanager.register(Forks())
