"""Fewer garbage collections, for programs that create little garbage."""

import gc
from collections.abc import Iterator
from contextlib import contextmanager

GC_THRESHOLDS = (200_000, 50, 100)
"""Thresholds of the garbage collector.

Reference counting frees nearly everything. With Python's own thresholds, a command spends 5 % of the time on searching
imported modules and loaded history, and a node a fifth of the start.
"""


@contextmanager
def infrequent_gc(thresholds: tuple[int, ...] = GC_THRESHOLDS) -> Iterator[None]:
    """Context manager that lowers the frequency of garbage collections. The thresholds ``(0,)`` allow none."""
    before = gc.get_threshold()
    gc.set_threshold(*thresholds)
    try:
        yield
    finally:
        gc.set_threshold(*before)
