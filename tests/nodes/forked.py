"""Starts ``python -m nodes …`` by forking a process that has imported it, which saves three quarters of a node's start.

This is for servers that a test needs. Tests of the start itself, of imports or of exit handlers start an interpreter.
"""

import gc
import multiprocessing
import os
import sys
import time
from collections.abc import Mapping, Sequence
from multiprocessing.connection import Connection

_CONTEXT = multiprocessing.get_context("forkserver")
# Nothing of ``tests``: outside the project's folder, the fork server would find Ciw's package of that name.
_CONTEXT.set_forkserver_preload(
    ["nodes.cli", "nodes.runtime.process", "nodes.web.server", "nodes.cluster.gossip.embedded_broker"]
)


class Forked:
    """A process with this one's environment, folder and standard error. It ends with this process."""

    def __init__(self, *arguments: str, env: Mapping[str, str] | None = None) -> None:
        """``env`` is added to the environment."""
        stdin, self._stdin = _CONTEXT.Pipe(duplex=False)
        output, stdout = _CONTEXT.Pipe(duplex=False)
        with stdin, output, stdout, Connection(os.dup(2)) as stderr:
            given = (arguments, {**os.environ, **(env or {})}, (stdin, stdout, stderr))
            self._process = _CONTEXT.Process(target=_main, args=given, daemon=True)
            self._process.start()
            self.stdout = os.fdopen(os.dup(output.fileno()), encoding="utf-8")
        self.pid = self._process.pid

    @property
    def returncode(self) -> int | None:
        """The exit code; None while it runs."""
        return self._process.exitcode

    def stop(self, timeout_s: float = 60) -> int | None:
        """Stop it gracefully, or kill it after that time; return its exit code."""
        self._stdin.close()
        self._process.join(timeout_s)
        self.kill()
        return self.returncode

    def kill(self) -> None:
        """Kill it if it runs, and wait for its end."""
        if self._process.is_alive():
            self._process.kill()
        self._process.join()
        self._stdin.close()
        self.stdout.close()


def _main(arguments: Sequence[str], environment: Mapping[str, str], streams: Sequence[Connection]) -> None:
    from nodes.cli import app
    from nodes.command_line import run_program

    gc.freeze()  # a collection would copy all pages of the fork server
    for number, stream in enumerate(streams):
        with stream:
            os.dup2(stream.fileno(), number)
    os.environ.clear()
    os.environ.update(environment)
    time.tzset()
    sys.argv = ["recarga", *arguments, "--stop-with-parent"]
    run_program(app)
