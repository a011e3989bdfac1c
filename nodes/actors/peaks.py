"""High-water marks of a node's queues."""

from collections.abc import Callable


class Peaks:
    """The greatest length of each queue since the marks were last taken. A queue reports its length when it grows."""

    __slots__ = ("_length_of", "_marks")

    def __init__(self, length_of: Callable[[str], int]) -> None:
        """``length_of`` returns the present length of the queue with a name."""
        self._length_of = length_of
        self._marks: dict[str, int] = {}

    def note(self, name: str, length: int) -> None:
        """Raise a queue's mark to its new length."""
        if length > self._marks.get(name, 0):
            self._marks[name] = length

    def take(self) -> dict[str, int]:
        """Return the marks of the queues that were used. The next marks begin at the queues' present lengths."""
        taken = self._marks
        self._marks = {name: length for name in taken if (length := self._length_of(name))}
        return taken
