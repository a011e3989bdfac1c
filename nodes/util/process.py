"""Helpers for processes: stop signals, the limit of open files, and a check of who can reach an address."""

import asyncio
import contextlib
import ipaddress
import logging
import os
import resource
import signal
from collections.abc import Generator

from nodes.errors import ConfigError


def is_loopback(host: str) -> bool:
    """Whether only this machine can reach that address. Raises ``ConfigError`` if it is invalid."""
    if host == "localhost":
        return True
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError as error:
        raise ConfigError(f"host: expected an IP address, got {host!r}") from error


def check_exposure(host: str, advice: str, *, is_guarded: bool = False) -> None:
    """Raise ``ConfigError`` for an invalid address, and for any but a loopback one unless ``is_guarded``.

    A server without authentication is for this machine only; ``advice`` says what to do instead.
    """
    if not is_loopback(host) and not is_guarded:
        raise ConfigError(
            f"host: {host} can be reached from other machines, and without authentication they could do everything: {advice}"
        )


def allow_open_files(wanted: int) -> None:
    """Raise the process's limit of open files to ``wanted``, or as far as the system allows."""
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    if soft != resource.RLIM_INFINITY and soft < wanted:
        allowed = wanted if hard == resource.RLIM_INFINITY else min(wanted, hard)
        resource.setrlimit(resource.RLIMIT_NOFILE, (allowed, hard))


@contextlib.contextmanager
def stop_signals() -> Generator[asyncio.Event, None, None]:
    """Return an event that SIGTERM and SIGINT set. A second signal ends the process at once."""
    loop, stop_requested = asyncio.get_running_loop(), asyncio.Event()

    def on_signal() -> None:
        if stop_requested.is_set():
            logging.getLogger(__name__).warning("second stop signal: exiting at once")
            os._exit(130)
        stop_requested.set()

    for number in (signal.SIGTERM, signal.SIGINT):
        loop.add_signal_handler(number, on_signal)
    try:
        yield stop_requested
    finally:
        for number in (signal.SIGTERM, signal.SIGINT):
            loop.remove_signal_handler(number)
