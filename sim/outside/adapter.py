"""Adapters: the few functions that know a server's routes (``docs/guides/write_an_adapter.md``)."""

import runpy
import traceback
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from inspect import iscoroutinefunction
from typing import Any

from sim.errors import TargetError

Function = Callable[..., Awaitable[Any]]
_REQUIRED = ("create", "reserve", "taken")


@dataclass(frozen=True, slots=True)
class Adapter:
    """The functions of an adapter. Each gets an ``Http`` first."""

    file: str
    create: Function
    """``(http, name)``: returns the point's id; None: the name is the id."""
    reserve: Function
    """``(http, point, driver)``: returns None or False if it was refused, or else anything, which ``cancel`` gets."""
    taken: Function
    """``(http)``: returns for the id of each listed point whether it is taken."""
    cancel: Function | None = None
    """``(http, point, reservation)``."""
    trip: Function | None = None
    """``(http, points, driver)``: like ``reserve``, for all points or none."""


def load_adapter(file: str) -> Adapter:
    """Run an adapter's file, and return its functions. Raises ``TargetError``."""
    try:
        found = runpy.run_path(file)
    except Exception as error:
        raise adapter_error(file, error) from error
    functions: dict[str, Any] = {name: found.get(name) for name in (*_REQUIRED, "cancel", "trip")}
    for name, function in functions.items():
        if (function is not None or name in _REQUIRED) and not iscoroutinefunction(function):
            raise TargetError(f"{file}: expected a function 'async def {name}(http, …)'")
    return Adapter(file, **functions)


def adapter_error(file: str, error: Exception, more: str = "") -> TargetError:
    """Return an adapter's exception as an error that names its file and line. A ``SyntaxError`` has the line in its text."""
    lines = [f":{frame.lineno}" for frame in traceback.extract_tb(error.__traceback__) if frame.filename == file]
    return TargetError(f"{file}{lines[-1] if lines else ''}: {type(error).__name__}: {error}{more}")
