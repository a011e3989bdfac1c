"""Helpers for processes: stop signals, the limit of open files, CPU time, and a check of an address's exposure."""

import asyncio
import contextlib
import ipaddress
import logging
import os
import resource
import signal
import time
from collections.abc import Generator
from pathlib import Path
from typing import NamedTuple

from nodes.errors import ConfigError

_STARTED_S = time.monotonic()
_MACOS_FILES_MAX = 10_240
"""The limit of open files that macOS always grants (``OPEN_MAX``). It may refuse more, whatever the hard limit says."""
_OTHER_FILES = 1_024
"""Allowance for open files beside clients' connections: connections to other nodes, the broker and the database."""


class CpuTimes(NamedTuple):
    """The times of a process since the start, in seconds. Two readings tell how busy the process was in between."""

    cpu_s: float
    waiting_s: float
    """Time in which the main thread was ready to run, but had no core. 0 where the system doesn't tell."""
    uptime_s: float


def cpu_times() -> CpuTimes:
    """Return the CPU times of this process."""
    try:
        waiting_s = int(Path("/proc/self/schedstat").read_bytes().split()[1]) / 1e9
    except OSError, IndexError, ValueError:
        waiting_s = 0.0
    return CpuTimes(time.process_time(), waiting_s, time.monotonic() - _STARTED_S)


def is_loopback(host: str) -> bool:
    """Whether only this machine can reach an address. Raises ``ConfigError`` for an invalid address."""
    if host == "localhost":
        return True
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError as error:
        raise ConfigError(f"host: expected an IP address, got {host!r}") from error


def is_this_machine(host: str) -> bool:
    """Whether a host is a loopback address or ``localhost``. Unlike ``is_loopback``, accepts any name."""
    try:
        return is_loopback(host)
    except ConfigError:
        return False


def check_exposure(host: str, advice: str, *, is_guarded: bool = False) -> None:
    """Raise ``ConfigError`` for an invalid address, and for any but a loopback address unless ``is_guarded``.

    A server without authentication is for this machine only; ``advice`` tells the user the alternative.
    """
    if not is_loopback(host) and not is_guarded:
        raise ConfigError(
            f"host: {host} can be reached from other machines, and without authentication they could do everything: {advice}"
        )


def allow_open_files(wanted: int) -> int:
    """Raise the process's limit of open files to ``wanted``, or as far as the system allows.

    Returns how many of the wanted files may be open.
    """
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    if soft == resource.RLIM_INFINITY or soft >= wanted:
        return wanted
    highest = wanted if hard == resource.RLIM_INFINITY else min(wanted, hard)
    for allowed in (highest, max(soft, min(highest, _MACOS_FILES_MAX))):
        with contextlib.suppress(ValueError, OSError):
            resource.setrlimit(resource.RLIMIT_NOFILE, (allowed, hard))
            return allowed
    return soft


def allow_connections(connections: int, files_each: int = 1) -> None:
    """Raise the limit of open files for a server, and warn if the system allows too few."""
    wanted = connections * files_each + _OTHER_FILES
    allowed = allow_open_files(wanted)
    if allowed < wanted:
        logging.getLogger(__name__).warning(
            "this process may open %s files, but %s connections need %s: raise the limit (ulimit -Hn, LimitNOFILE of "
            "systemd, --ulimit nofile of Docker), or lower --max-connections",
            *(f"{number:,}" for number in (allowed, connections, wanted)),
        )


class Hangups:
    """Counts SIGHUP signals, which tell a server to reload the certificate. By default SIGHUP would end the process."""

    count = 0

    @classmethod
    def catch(cls) -> None:
        """Count SIGHUP signals from now on."""
        with contextlib.suppress(ValueError):  # only the main thread may
            signal.signal(signal.SIGHUP, lambda *_: setattr(cls, "count", cls.count + 1))


@contextlib.contextmanager
def stop_signals() -> Generator[asyncio.Event]:
    """Return an event that SIGTERM and SIGINT set. A second signal ends the process at once."""
    loop = asyncio.get_running_loop()
    stop_requested = asyncio.Event()

    def on_signal() -> None:
        if stop_requested.is_set():
            logging.getLogger(__name__).warning("second stop signal: exiting at once")
            logging.shutdown()
            os._exit(130)
        stop_requested.set()

    for number in (signal.SIGTERM, signal.SIGINT):
        loop.add_signal_handler(number, on_signal)
    try:
        yield stop_requested
    finally:
        for number in (signal.SIGTERM, signal.SIGINT):
            loop.remove_signal_handler(number)
