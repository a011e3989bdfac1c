"""Counts the work of tests in units that don't depend on the host."""

import mmap
import os
import re
import sys
from functools import wraps

POINTS = {
    "tests": 0.02,
    "interpreters": 1.5,
    "forks": 0.3,
    "programs": 0.05,
    "nodes": 0.07,
    "callbacks": 0.000025,
}
"""The price of each kind of work. A point is roughly a CPU second of a fast core.

The work within a fork is counted. The work within a fresh interpreter can't be seen, and is included in its price.
"""
COUNTS_BYTES = 8 * len(POINTS)

_counts = memoryview(bytearray(COUNTS_BYTES)).cast("q")


def count(kind, amount=1):
    _counts[list(POINTS).index(kind)] += amount


def kind_of_process(words):
    """Return the kind of work that starting a command is. Python's ``-I`` marks a node's small writer."""
    is_python = any(re.search(r"(^|[/\s])(python[\d.]*|recarga)(\s|$)", word) for word in words)
    return "interpreters" if is_python and "-I" not in words else "programs"


def _count_process(event, arguments):
    if event == "subprocess.Popen":
        count(kind_of_process([os.fsdecode(word) for word in arguments[1]]))


def counted():
    """Return the work of this process and its forks so far, by kind."""
    return dict(zip(POINTS, _counts, strict=True))


def count_in(descriptor):
    """Keep the counts in a file that a worker shares with its forks, and begin to count processes, nodes and callbacks."""
    from nodes.core import Core
    from sim.engine.loop import VirtualLoop

    global _counts  # noqa: PLW0603 - the counts belong to the whole process
    _counts = memoryview(mmap.mmap(descriptor, COUNTS_BYTES)).cast("q")
    sys.addaudithook(_count_process)
    build_node = Core.__init__
    run_loop = VirtualLoop.run_until_complete

    @wraps(build_node)
    def count_node(*arguments, **options):
        count("nodes")
        build_node(*arguments, **options)

    @wraps(run_loop)
    def count_callbacks(loop, future):
        before = loop.callbacks
        try:
            return run_loop(loop, future)
        finally:
            count("callbacks", loop.callbacks - before)

    Core.__init__ = count_node
    VirtualLoop.run_until_complete = count_callbacks
