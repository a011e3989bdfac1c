"""How 0.3.0 and earlier connected a node's components: callbacks that were assigned, and a dispatcher that made trips and lists.

This module is imported while those that it completes are, so it imports them only in its functions.
"""

# ruff: noqa: SLF001 - they complete the classes whose private members they use

import warnings
from collections.abc import Callable
from functools import wraps
from inspect import Parameter, Signature, getclosurevars, signature
from pkgutil import resolve_name
from typing import Any

_ACTOR_CALLBACKS = {
    "on_point": "point_changed",
    "is_offline": "is_station_offline",
    "why_not_ready": "why_station_not_ready",
    "on_start_repeated": "start_repeated",
    "on_over": "booking_over",
}
"""Each is a field of ``ActorContext``, too."""
_DISPATCHER_ARGUMENTS = (
    "self",
    "config",
    "clock",
    "store",
    "node_actor",
    "view",
    "point_index",
    "replication",
    "rollback_detector",
    "membership",
    "fencing",
    "peers",
    "buggify",
)


def _warn(old: str, advice: str) -> None:
    warnings.warn(f"{old} is deprecated: {advice}", DeprecationWarning, stacklevel=3)


def _property(name: str, advice: str, get: Callable[[Any], Any], put: Callable[[Any, Any], None]) -> property:
    """Return a released attribute. Deleting it undoes the last assignment, which is how ``mock.patch`` ends."""
    former = f"_before {name}"

    def read(owner: object) -> Any:
        _warn(name, advice)
        return get(owner)

    def write(owner: object, value: object) -> None:
        _warn(name, advice)
        vars(owner).setdefault(former, []).append(get(owner))
        put(owner, value)

    def undo(owner: object) -> None:
        put(owner, vars(owner)[former].pop())

    return property(read, write, undo)


def _with_default(function: Callable[..., Any], argument: str, default: Callable[[dict[str, Any]], object]) -> Any:
    """Return the function, which computes an argument from the others if it is missing."""
    present = signature(function)
    parameters = [
        parameter.replace(default=None) if parameter.name == argument else parameter
        for parameter in present.parameters.values()
    ]
    released = present.replace(parameters=parameters)

    @wraps(function)
    def call(*positional: Any, **named: Any) -> Any:
        given = released.bind(*positional, **named).arguments
        if argument not in given:
            _warn(f"{function.__qualname__}() without {argument}", "pass it")
            named[argument] = default(given)
        return function(*positional, **named)

    call.__signature__ = released  # type: ignore[attr-defined] # read by inspect.signature
    return call


def find_feature(module: Any, router: str, feature: str) -> None:
    """Let a function that makes routes take its feature, which is its last argument, from the handler's node."""
    function = getattr(module, router)
    *_, argument = signature(function).parameters
    setattr(module, router, _with_default(function, argument, lambda given: getattr(given["handler"].node, feature)))


def block_nobody(cls: Any) -> None:
    """Let a class of stations be constructed without ``is_blocked``."""
    cls.__init__ = _with_default(cls.__init__, "is_blocked", lambda _given: lambda _driver_id: False)


def archiver_of(node: Any) -> Any:
    """``Node.retention``."""
    return node.history.archiver


def eraser_of(node: Any) -> Any:
    """``Node.eraser``."""
    return node.history.eraser


def add_actor_callbacks(actor_class: Any) -> None:
    """Let the callbacks of a ``NodeActor`` be read and assigned."""
    for name, successor in _ACTOR_CALLBACKS.items():
        setattr(actor_class, name, _actor_callback(name, successor))


def _actor_callback(name: str, successor: str) -> property:
    return _property(
        f"NodeActor.{name}",
        f"use {successor}",
        lambda actor: getattr(actor._context, name),
        lambda actor, callback: object.__setattr__(actor._context, name, callback),  # the context is frozen
    )


def _route(dispatcher: Any, kind: str) -> Any:
    return dispatcher.routes[resolve_name(f"nodes.requests.request:{kind}")]


def trips_of(dispatcher: Any) -> Any:
    """``Dispatcher.trips``."""
    return getclosurevars(_route(dispatcher, "PlanTrip").handler).nonlocals["trips"]


def bookings_of(dispatcher: Any) -> Any:
    """``Dispatcher.driver_bookings``."""
    return _route(dispatcher, "ReadBookings").node_query.__self__


def complete_dispatcher(cls: Any) -> None:
    """Let a dispatcher take its released arguments, and have its released callbacks."""
    present = cls.__init__
    released = Signature([Parameter(name, Parameter.POSITIONAL_OR_KEYWORD) for name in _DISPATCHER_ARGUMENTS])

    @wraps(present)
    def init(*positional: Any, **named: Any) -> None:
        if len(positional) <= 3 and "store" not in named:
            present(*positional, **named)
            return
        _warn("Dispatcher(store=, point_index=)", "register handlers with route")
        given = released.bind(*positional, **named).arguments
        store = given.pop("store")
        point_index = given.pop("point_index")
        present(**given)
        _route_all(given["self"], store, point_index)

    init.__signature__ = released  # type: ignore[attr-defined] # read by inspect.signature
    cls.__init__ = init
    cls.answer_with_power = _property(
        "Dispatcher.answer_with_power", "use routes", lambda self: _route(self, "Meter").handler, _set_power
    )
    cls.check_driver = _property("Dispatcher.check_driver", "use guard", _get_driver_check, _set_driver_check)


def _route_all(dispatcher: Any, store: Any, point_index: Any) -> None:
    """Let a dispatcher without a node answer what it did."""
    from nodes.core import route_core_requests
    from nodes.driver_bookings import DriverBookings
    from nodes.trips.feature import route_trips
    from nodes.trips.service import Trips

    actor = dispatcher._node_actor
    clock = dispatcher._clock
    bookings = DriverBookings(actor, store, dispatcher._view, clock, dispatcher._limits, dispatcher.ask)
    route_core_requests(dispatcher, actor, dispatcher._replication, bookings)
    route_trips(dispatcher, Trips(actor, store, clock, point_index, dispatcher.ask), actor, dispatcher._membership)
    _set_power(dispatcher, actor.handle)


def _set_power(dispatcher: Any, handler: Any) -> None:
    for kind in ("ReadSession", "FollowPower", "Meter"):
        _route(dispatcher, kind).handler = handler


class _DriverCheck:
    """A program's ``check_driver`` as a guard."""

    def __init__(self, check: Callable[[Any], None]) -> None:
        self.check = check

    def check_request(self, request: Any, _sender: str | None = None) -> None:
        """See ``Blocks.check_request``."""
        self.check(request)


def _is_driver_check(guard: Any) -> bool:
    return getattr(guard, "__name__", None) == "check_request"


def _get_driver_check(dispatcher: Any) -> Any:
    guard = next(filter(_is_driver_check, _route(dispatcher, "PlanTrip").guards), None)
    if guard is None:
        return lambda _request: None
    return guard.__self__.check if isinstance(guard.__self__, _DriverCheck) else guard


def _set_driver_check(dispatcher: Any, check: Callable[[Any], None]) -> None:
    guard = _DriverCheck(check).check_request
    for route in dispatcher.routes.values():
        route.guards = [*(other for other in route.guards if not _is_driver_check(other)), guard]
