"""Trace hash: a running hash of every time step, callback, scheduling choice and history line of a run.

Two runs with the same hash executed the same callbacks at the same times in the same order. Callbacks are identified
by their qualified names in the source, which are the same in every process and Python version. At its first
appearance the name is hashed and gets a number; afterwards only the number is hashed.

Numbers are hashed in batches, and apart from texts. A mark among the numbers keeps the place of each text.
"""

from collections.abc import Callable
from hashlib import blake2b
from struct import pack
from types import FunctionType, MethodType
from typing import Any

_BATCH = 256
"""How many numbers are buffered and hashed in one call. A batch this small stays in the processor's fastest cache."""
_TEXT = -1e12
"""Marks the place of a text among the numbers. No virtual time is as low."""
_CALLBACK_BASE = 1e12
"""Offset added to callbacks' numbers. No virtual time is as high, so a callback can't be confused with a time."""
_CHOICE_FACTOR = 1e6
"""Factor by which a scheduling choice is multiplied. It is above the highest number of a callback's name."""
_FUNCTIONS = frozenset({FunctionType, MethodType})


class Trace:
    """The running hash. ``digest`` can be read at any time."""

    def __init__(self) -> None:
        self._numbers_hash = blake2b(digest_size=16)
        self._texts_hash = blake2b(digest_size=16)
        self._numbers: list[float] = []
        """Numbers that are not hashed yet."""
        self._labels: dict[str, float] = {}
        """Number of each callback's name."""

    def step(self, now_s: float) -> None:
        """Record that virtual time is ``now_s``."""
        numbers = self._numbers
        numbers.append(now_s)
        if len(numbers) >= _BATCH:
            self._flush_numbers()

    def callback(self, callback: Callable[..., object], choice: int) -> None:
        """Record that a callback runs. ``choice`` is the index at which it was chosen from the ready callbacks."""
        called: Any = callback
        try:
            name = called.__qualname__ if type(called) in _FUNCTIONS else called.__self__.get_coro().__qualname__
        except AttributeError:  # neither a Python function nor a step of a task
            name = getattr(called, "__qualname__", type(called).__qualname__)
        try:
            label = self._labels[name]
        except KeyError:
            label = self._add_label(name)
        self._numbers.append(label + choice * _CHOICE_FACTOR if choice else label)

    def note(self, entry: bytes) -> None:
        """Record other data, such as a line of the history."""
        self._numbers.append(_TEXT)
        self._texts_hash.update(entry)

    def digest(self) -> str:
        """Return the hash of everything recorded so far, as 32 hexadecimal digits."""
        self._flush_numbers()
        return blake2b(self._numbers_hash.digest() + self._texts_hash.digest(), digest_size=16).hexdigest()

    def _add_label(self, name: str) -> float:
        self.note(f"{name}\n".encode())
        label = self._labels[name] = _CALLBACK_BASE + len(self._labels)
        return label

    def _flush_numbers(self) -> None:
        self._numbers_hash.update(pack(f"{len(self._numbers)}d", *self._numbers))  # a third of the time of ``array``
        self._numbers.clear()
