"""Protects the last steps of a run from a repeated Ctrl-C."""

import signal
import threading
from collections.abc import Iterator
from contextlib import contextmanager


@contextmanager
def ignoring_interrupts() -> Iterator[None]:
    """Context manager within which Ctrl-C has no effect. No signal arrives outside the main thread anyway."""
    if threading.current_thread() is not threading.main_thread():
        yield
        return
    before = signal.signal(signal.SIGINT, lambda *_: None)  # child processes would inherit ``SIG_IGN``
    try:
        yield
    finally:
        signal.signal(signal.SIGINT, before)
