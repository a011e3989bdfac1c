"""Three ways for a component to call higher components without importing them.

``Observers`` report an event, a ``Hook`` asks a single question, and an ``ExtensionPoint`` asks the questions of a Protocol.
"""

from collections.abc import Callable


class Observers[**P](list[Callable[P, object]]):
    """The callbacks for a kind of event. Calling the list calls every callback, in the order of registration."""

    __slots__ = ()

    def add(self, callback: Callable[P, object]) -> None:
        """Register a callback."""
        self.append(callback)

    def __call__(self, *args: P.args, **kwargs: P.kwargs) -> None:
        """Call every callback with the event's arguments."""
        for callback in self[:]:  # a callback may remove itself
            callback(*args, **kwargs)


class Hook[**P, R]:
    """A function with a default implementation, which a single feature may replace.

    The default must be the right answer in a node without the feature. A hook that decides about access therefore
    refuses by default.
    """

    __slots__ = ("_answer", "_is_registered")

    def __init__(self, default: Callable[P, R]) -> None:
        self._answer = default
        self._is_registered = False

    def register(self, answer: Callable[P, R]) -> None:
        """Replace the default by ``answer``. Raises ``RuntimeError`` if a function is registered already."""
        if self._is_registered:
            raise RuntimeError(f"{answer!r} would replace {self._answer!r}")
        self._answer = answer
        self._is_registered = True

    def __call__(self, *args: P.args, **kwargs: P.kwargs) -> R:
        """Call the registered function, or else the default."""
        return self._answer(*args, **kwargs)


class ExtensionPoint[T]:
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
