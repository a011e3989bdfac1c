"""Lets a program be stopped from its first moment. This module must import nothing that takes time."""

import os
import signal
import sys
from collections.abc import Generator
from contextlib import contextmanager


@contextmanager
def stoppable() -> Generator[None]:
    """Context manager for a program and its imports, in which SIGTERM and Ctrl-C end the process without a traceback.

    A command that stops in order installs handlers of its own later.
    """
    if os.getpid() == 1:  # as in a container; the kernel drops the signals for which this process has no handler
        signal.signal(signal.SIGTERM, lambda *_: os._exit(128 + signal.SIGTERM))
    try:
        yield
    except KeyboardInterrupt:
        sys.exit(128 + signal.SIGINT)
