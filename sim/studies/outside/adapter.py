"""Adapters: the few functions that know a server's routes (``docs/guides/write_an_adapter.md``)."""

import ast
import re
import runpy
import traceback
from annotationlib import Format
from collections.abc import Awaitable, Callable, Iterator
from dataclasses import dataclass
from datetime import timedelta
from functools import lru_cache, partial
from inspect import iscoroutinefunction, isfunction, signature
from pathlib import Path
from typing import Any

from sim.errors import TargetError
from sim.studies.outside.windows import DAY, FREE_WINDOWS, NIGHTS, Calendar

Function = Callable[..., Awaitable[Any]]
_signature = partial(signature, annotation_format=Format.FORWARDREF)
"""Reads a signature whose annotations may name types that the adapter imports only for a type checker."""
_PARAMETERS = {
    "create": ("http", "name"),
    "points": ("http",),
    "login": ("http", "driver"),
    "reserve": ("http", "point", "driver"),
    "taken": ("http",),
    "cancel": ("http", "point", "reservation"),
    "trip": ("http", "points", "driver"),
    "move": ("http", "point", "reservation", "start", "end"),
}
_USE_OF_END_DATE = re.compile(r"\bend(\.date\(\)|\.strftime\(.[-%Ymd/.]+.\)|:[-%Ymd/.]+})")


class Driver(str):
    """A driver's name, as passed to adapters. ``number`` is for servers that identify drivers by numbers."""

    __slots__ = ("number",)
    number: int


@dataclass(frozen=True, slots=True)
class Adapter:
    """The functions of an adapter. Every adapter has either ``create`` or ``points``."""

    file: str
    reserve: Function
    """Reserves a point. Returns None or False after a refusal; any other value is later passed to ``cancel``."""
    create: Function | None = None
    """Creates a point. Returns the point's id, a pair of id and number of places, or None if the name is the id."""
    points: Function | None = None
    """Returns the ids of the server's points, or a dict from ids to numbers of places."""
    login: Function | None = None
    taken: Function | None = None
    """Returns a dict from each listed point's id to whether the point is taken, or to the number of taken places."""
    cancel: Function | None = None
    trip: Function | None = None
    """Books several points, all or none. The result is like the result of ``reserve``."""
    move: Function | None = None
    """Gives a reservation another window. Returns False after a refusal, and else None or the reservation's new value."""
    calendar: Calendar = FREE_WINDOWS
    """The kind of period that the server books, if ``reserve`` takes a window."""
    calls_login_itself: bool = False
    """Whether the adapter's ``login`` is a private helper, which the run doesn't call."""
    is_route: Callable[[Any, Any], Any] | None = None
    """Tells from the ids of two existing points whether a trip may have these stops, in this order."""
    refusals: frozenset[int] = frozenset()
    """Statuses outside 4xx with which the server refuses, from the adapter's ``REFUSALS``."""
    has_imports: bool = False
    """Whether the adapter imports anything. Without an import, an adapter can reach a server only through ``http``."""

    @property
    def has_windows(self) -> bool:
        """Whether reservations are for a time window."""
        return takes_window(self.reserve)

    @property
    def has_lists(self) -> bool:
        """Whether the servers' lists of points can be checked.

        A list of points taken now says nothing about a time window.
        """
        return self.taken is not None and not self.has_windows


@lru_cache  # asked before each request
def takes_window(function: Function) -> bool:
    """Whether ``reserve`` or ``trip`` has the parameters ``start`` and ``end``."""
    return list(_signature(function).parameters)[3:5] == ["start", "end"]


def load_adapter(file: str) -> Adapter:
    """Run an adapter's file, and return the adapter's functions. Raises ``TargetError``."""
    try:
        found = runpy.run_path(file)
    except Exception as error:
        raise adapter_error(file, error) from error
    functions = {name: found[name] for name in _PARAMETERS if found.get(name) is not None}
    # An adapter may have these names for its own helpers and data.
    if "create" in functions:
        functions.pop("points", None)
    has_own_login = isfunction(functions.get("login")) and _is_called(file, "login")
    if has_own_login or not isfunction(functions.get("login")):
        functions.pop("login", None)
    if not isfunction(functions.get("move")) or _is_called(file, "move"):
        functions.pop("move", None)
    if "create" not in functions and "points" not in functions:
        raise TargetError(f"{file}: expected {_heading('create')}, or {_heading('points')} for existing points")
    for name in {*functions, "reserve"}:
        if not _fits(name, functions.get(name)):
            raise TargetError(f"{file}: expected a function {_heading(name)}")
    if "move" in functions and not takes_window(functions["reserve"]):
        raise TargetError(f"{file}: move changes a booking's window, so reserve needs the parameters start and end")
    return Adapter(
        file,
        **functions,
        calendar=_calendar(file, found.get("BOOKS")),
        calls_login_itself=has_own_login,
        is_route=None if "create" in functions else _route_test(file, found.get("is_route")),
        refusals=_refusals(file, found.get("REFUSALS")),
        has_imports=any(isinstance(node, ast.Import | ast.ImportFrom) for node in _syntax_nodes(file)),
    )


def _syntax_nodes(file: str) -> Iterator[ast.AST]:
    return ast.walk(ast.parse(Path(file).read_bytes()))


def _is_called(file: str, name: str) -> bool:
    """Whether the adapter's own code reads a name."""
    names = (node for node in _syntax_nodes(file) if isinstance(node, ast.Name))
    return any(node.id == name and isinstance(node.ctx, ast.Load) for node in names)


def _route_test(file: str, function: Any) -> Callable[[Any, Any], Any] | None:
    """Return the adapter's ``is_route``. A private helper with the same name is ignored."""
    if isfunction(function) and not iscoroutinefunction(function) and len(_signature(function).parameters) == 2:
        return function
    if function is None or _is_called(file, "is_route"):
        return None
    raise TargetError(f"{file}: expected a function 'def is_route(first, second)', without async")


def _refusals(file: str, statuses: Any) -> frozenset[int]:
    """Return the adapter's ``REFUSALS``. Unrelated data with the same name is ignored."""
    if isinstance(statuses, list | tuple | set | frozenset) and all(type(status) is int for status in statuses):
        return frozenset(statuses)
    if statuses is None or _is_called(file, "REFUSALS"):
        return frozenset()
    raise TargetError(f"{file}: expected REFUSALS to be a list of statuses, such as [503]")


def _calendar(file: str, books: Any) -> Calendar:
    """Return the calendar that the adapter's ``BOOKS`` declares. Unrelated data with the same name is ignored."""
    if isinstance(books, timedelta) and timedelta(minutes=1) <= books <= DAY:
        return Calendar(books, has_slots=True)
    if books in ("windows", "nights"):
        return NIGHTS if books == "nights" else FREE_WINDOWS
    if books is None or _is_called(file, "BOOKS"):
        return _implied_calendar(file)
    slot = "a slot's length from a minute to a day, such as timedelta(minutes=30)"
    raise TargetError(f'{file}: expected BOOKS to be "windows", "nights", or {slot}')


def _implied_calendar(file: str) -> Calendar:
    """Return hourly slots if ``reserve`` never reads ``end``, nights if it reads only the date, and else free windows."""
    for function in _syntax_nodes(file):
        if isinstance(function, ast.AsyncFunctionDef) and function.name == "reserve":
            uses = sum(isinstance(node, ast.Name) and node.id == "end" for node in ast.walk(function))
            if uses == len(_USE_OF_END_DATE.findall(ast.unparse(function))):
                return NIGHTS if uses else Calendar(has_slots=True)
    return FREE_WINDOWS


def _fits(name: str, function: Any) -> bool:
    if not iscoroutinefunction(function):
        return False
    window = ("start", "end") if takes_window(function) and name != "move" else ()
    try:
        _signature(function).bind(*_PARAMETERS[name], *window)
    except TypeError:
        return False
    return True


def _heading(name: str) -> str:
    window = ", perhaps with start and end" if name in ("reserve", "trip") else ""
    return f"'async def {name}({', '.join(_PARAMETERS[name])})'{window}"


def adapter_error(file: str, error: Exception, more: str = "") -> TargetError:
    """Return an adapter's exception as an error with file and line.

    A ``SyntaxError`` has the line in its text already.
    """
    lines = [f":{frame.lineno}" for frame in traceback.extract_tb(error.__traceback__) if frame.filename == file]
    return TargetError(f"{file}{lines[-1] if lines else ''}: {type(error).__name__}: {error}{more}")
