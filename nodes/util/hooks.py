"""Three ways for a component to call higher components without importing them.

``Observers`` report an event, a ``Hook`` asks a single question, and an ``ExtensionPoint`` asks the questions of a Protocol.
"""

from collections.abc import Callable
from typing import Generic, ParamSpec, TypeVar

P = ParamSpec("P")
R = TypeVar("R")
T = TypeVar("T")


class Observers(list[Callable[P, object]]):
    """The callbacks for one kind of event. Calling it calls them, in the order in which they were added."""

    __slots__ = ()

    def add(self, callback: Callable[P, object]) -> None:
        """Call this from now on."""
        self.append(callback)

    def __call__(self, *args: P.args, **kwargs: P.kwargs) -> None:
        """Report an event."""
        for callback in self:
            callback(*args, **kwargs)


class Hook(Generic[P, R]):
    """A question that one feature may answer. Calling it returns the answer.

    The default must be the right answer in a node without that feature. A hook that decides about access therefore
    refuses by default.
    """

    __slots__ = ("_answer", "_is_registered")

    def __init__(self, default: Callable[P, R]) -> None:
        self._answer = default
        self._is_registered = False

    def register(self, answer: Callable[P, R]) -> None:
        """Let this function answer in place of the default. Raises ``RuntimeError`` if another does so already."""
        if self._is_registered:
            raise RuntimeError(f"{answer!r} would replace {self._answer!r}")
        self._answer = answer
        self._is_registered = True

    def __call__(self, *args: P.args, **kwargs: P.kwargs) -> R:
        """Ask."""
        return self._answer(*args, **kwargs)


class ExtensionPoint(Generic[T]):
    """Holds the implementation of a Protocol: a null implementation, until one feature registers the real one.

    Components keep the extension point and read ``current`` for every call, because features are built after the core.
    """

    __slots__ = ("_is_registered", "current")

    def __init__(self, null_implementation: T) -> None:
        self.current = null_implementation
        self._is_registered = False

    def register(self, implementation: T) -> None:
        """Replace the null implementation. Raises ``RuntimeError`` if another feature has already replaced it."""
        if self._is_registered:
            raise RuntimeError(f"{implementation!r} would replace {self.current!r}")
        self.current = implementation
        self._is_registered = True
