"""The stores of 0.3.0 and earlier: a method for each query, and ``open`` without loaders.

A program calls such a method, which runs its query. Or it has its own, in its class or patched on an instance: then that
instance gets a ``read`` that calls the method in place of the query.
"""

import warnings
from collections.abc import Callable, Iterable, Iterator
from functools import cache, partial, partialmethod
from inspect import Parameter, currentframe, getattr_static, iscoroutinefunction, signature
from itertools import takewhile
from pkgutil import resolve_name
from traceback import walk_stack
from types import MethodType
from typing import Any

_QUICK = {
    "find_answer": "nodes.store.queries:find_answer",
    "find_reservation": "nodes.store.queries:find_reservation",
    "find_in_force": "nodes.store.queries:in_force",
    "find_session": "nodes.store.queries:find_session",
    "find_price": "nodes.store.queries:price_at",
    "find_readings": "nodes.store.queries:find_readings",
    "find_signed_values": "nodes.store.queries:find_signed_values",
    "find_settings": "nodes.store.queries:settings_at",
    "list_bookings": "nodes.store.queries:list_bookings",
    "read_journal": "nodes.store.queries:journal_after",
    "find_transaction": "nodes.stations.queries:find_transaction",
    "list_tariff_versions": "nodes.tariffs.queries:list_tariff_versions",
    "find_group": "nodes.tariffs.queries:find_group",
    "find_trip": "nodes.trips.queries:find_trip",
    "find_stops": "nodes.trips.queries:find_stops",
    "find_retention": "nodes.history.queries:find_retention",
    "find_archived_readings": "nodes.stations.queries:find_archived_readings",
}
QUERIES = _QUICK | {
    "size_bytes": "nodes.store.queries:size_bytes",
    "list_bills": "nodes.billing.queries:list_bills",
    "sum_bills": "nodes.billing.queries:sum_bills",
    "list_charges": "nodes.billing.queries:list_charges",
    "read_figures": "nodes.billing.queries:read_figures",
    "list_station_events": "nodes.stations.queries:list_station_events",
    "find_online_times": "nodes.stations.queries:find_online_times",
    "list_drivers": "nodes.drivers.queries:list_drivers",
    "find_old_period": "nodes.history.queries:find_old_period",
    "read_piece": "nodes.history.queries:read_piece",
    "list_old_station_events": "nodes.history.queries:list_old_station_events",
    "export_driver": "nodes.history.personal_data:export_driver",
    "find_person": "nodes.history.personal_data:find_person",
    "next_rewrite": "nodes.history.personal_data:next_rewrite",
}
"""The query of each released method. It has the method's arguments, after the connection."""
_METHODS = {query: method for method, query in QUERIES.items()}


def add_released_methods(store_class: Any) -> None:
    """Give a store or database of this version its released methods."""
    for name in QUERIES:
        setattr(store_class, name, _ReleasedRead(name, is_async=iscoroutinefunction(store_class.read)))
    for name in {"open", "open_ahead"} & vars(store_class).keys():
        add_default_loaders(getattr(store_class, name))


def add_default_loaders(function: Any) -> None:
    """Let a function load all features if it is given no ``loaders``, which is its last or a keyword-only argument.

    The function gets a default value and no wrapper, so a node's tracebacks show nothing of this package.
    """
    default = _DefaultLoaders(function.__qualname__)
    if signature(function).parameters["loaders"].kind is Parameter.KEYWORD_ONLY:
        function.__kwdefaults__ = {"loaders": default} | (function.__kwdefaults__ or {})
    else:
        function.__defaults__ = (default,)


class _DefaultLoaders:
    """Stands for ``nodes.node.LOADERS``, which can't be imported yet when a store's module is. Warns when it is used."""

    def __init__(self, function_name: str) -> None:
        self._function_name = function_name

    def __iter__(self) -> Iterator[Any]:
        message = f"{self._function_name}() without loaders is deprecated: pass nodes.node.LOADERS"
        warnings.warn(message, DeprecationWarning, stacklevel=_level_of_program())
        loaders: Iterable[Any] = resolve_name("nodes.node:LOADERS")
        return iter(loaders)


def _level_of_program() -> int:
    """Return the ``stacklevel`` at which the caller's warning names the first frame outside of Recarga."""
    modules = (frame.f_globals.get("__name__", "") for frame, _line in walk_stack(currentframe()))
    return sum(1 for _ in takewhile(lambda module: module.startswith(("nodes.", "sim.")), modules))


def accept_released_store(store: Any) -> None:
    """Let the node use a store or database that has methods of its own in their released form."""
    is_present = hasattr(type(store), "read") and not hasattr(store, "__dict__")  # released classes have no slots
    if not is_present and any(_has_own(store, name) for name in QUERIES):
        _read_through_methods(store)
    released_open = store.open
    try:
        signature(released_open).bind("now_ms", "loaders")
    except TypeError:
        _install(store, "open", _open_without_loaders, released_open)


def _has_own(store: Any, name: str) -> bool:
    """Whether a store answers a released method's query otherwise than by ``read``."""
    found = getattr_static(store, name, None)
    if isinstance(found, _ReleasedRead):
        return name in getattr(store, "__dict__", ())
    return found is not None or (not hasattr(type(store), "read") and hasattr(store, name))  # by ``__getattr__``


def _read_through_methods(store: Any) -> None:
    """Install ``read`` and ``read_long``, which call the store's own method for a query if it has one."""
    for name in ("read", "read_long"):
        if getattr(getattr_static(store, name, None), "func", None) is not _dispatch:
            _install(store, name, _dispatch, getattr(store, name, None))


def _dispatch(store: Any, present: Any, query: Any, *arguments: Any) -> Any:
    name = _METHODS.get(f"{getattr(query, '__module__', '')}:{getattr(query, '__name__', '')}")
    if name is not None and (present is None or _has_own(store, name)):
        return getattr(store, name)(*arguments)
    if present is None:
        raise AttributeError(f"{type(store).__name__} needs the method read, to run {query}")
    return present(query, *arguments)


def _open_without_loaders(store: Any, released_open: Any, now_ms: int, loaders: object = None) -> Any:
    del loaders
    return released_open(now_ms) if hasattr(store, "__dict__") else released_open.__func__(store, now_ms)


def _install(store: Any, name: str, method: Callable[..., Any], replaced: object) -> None:
    """Give a store a method, whose first argument is what it replaces. With ``__slots__``, only its class can take it."""
    if hasattr(store, "__dict__"):
        vars(store)[name] = partial(method, store, replaced)
    else:
        setattr(type(store), name, partialmethod(method, replaced))


class _ReleasedRead:
    """A released method that runs a query. Setting it on an instance makes the node read through the new value."""

    def __init__(self, name: str, *, is_async: bool) -> None:
        self._name = name
        self._is_async = is_async

    def __get__(self, store: Any, owner: type) -> Any:
        name = self._name
        if store is None:
            return _method(name, self._is_async)
        # ``super()`` finds this descriptor also when the instance's class overrides it.
        if name in getattr(store, "__dict__", ()) and getattr_static(store, name) is self:
            return vars(store)[name]
        message = f"{owner.__name__}.{name} is deprecated: pass {QUERIES[name].replace(':', '.')} to read"
        warnings.warn(message, DeprecationWarning, stacklevel=2)
        return MethodType(_method(name, self._is_async), store)

    def __set__(self, store: Any, method: object) -> None:
        vars(store)[self._name] = method
        _read_through_methods(store)

    def __delete__(self, store: Any) -> None:
        del vars(store)[self._name]


@cache
def _method(name: str, is_async: bool) -> Any:
    query = resolve_name(QUERIES[name])
    connection, *others = signature(query).parameters.values()
    parameters = signature(query).replace(parameters=[connection.replace(name="self"), *others])

    def run(*positional: Any, **named: Any) -> Any:
        store, *arguments = parameters.bind(*positional, **named).args
        is_lookup = name == "list_bills" and (arguments[0].number, arguments[0].session_id) != (None, None)
        is_long = is_async and name not in _QUICK and not is_lookup
        # The class's, because that of the instance may lead back to the method that has called this one.
        return getattr(type(store), "read_long" if is_long else "read")(store, query, *arguments)

    async def run_async(*positional: Any, **named: Any) -> Any:
        return await run(*positional, **named)

    method: Any = run_async if is_async else run
    method.__name__ = name
    method.__doc__ = query.__doc__
    method.__signature__ = parameters
    return method
