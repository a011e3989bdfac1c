"""Starts ``python -m nodes …`` for a test that needs a server. With ``pytest --fork``, the process is a fork."""

import os
import subprocess
import sys
from collections.abc import Mapping
from contextlib import suppress


class Forked:
    """A process with this one's environment, folder and standard error. It ends with this process."""

    def __init__(self, *arguments: str, env: Mapping[str, str] | None = None) -> None:
        """``env`` is added to the environment."""
        self._process = subprocess.Popen(
            [sys.executable, "-m", "nodes", *arguments, "--stop-with-parent"],
            env={**os.environ, **(env or {})},
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            encoding="utf-8",
        )
        self.stdout = self._process.stdout
        self.pid = self._process.pid

    @property
    def returncode(self) -> int | None:
        """The exit code; None while it runs."""
        return self._process.poll()

    def stop(self, timeout_s: float = 60) -> int | None:
        """Stop it gracefully, or kill it after that time; return its exit code."""
        self._process.stdin.close()
        with suppress(subprocess.TimeoutExpired):
            self._process.wait(timeout_s)
        self.kill()
        return self.returncode

    def kill(self) -> None:
        """Kill it if it runs, and wait for its end."""
        with self._process:
            self._process.kill()
