"""What 0.3.0 and earlier loaded for all features: fields of ``Recovered``, attributes of ``NodeActor``, and functions."""

import warnings
from collections.abc import Callable
from functools import wraps
from inspect import Parameter, Signature
from pkgutil import resolve_name
from typing import Any

from nodes.deprecated.renamed_members import accept_released_methods
from nodes.deprecated.store.reads import accept_released_store, add_default_loaders

_FIELDS: dict[str, tuple[str, Callable[[], object]]] = {
    "trips": ("trips", list),
    "stations": ("stations", list),
    "cards": ("stations", list),
    "sites": ("sites", list),
    "allotments": ("sites", list),
    "bill_number": ("billing", int),
    "due_bills": ("billing", list),
    "tariffs": ("", list),
    "groups": ("", list),
    "invitations": ("drivers", dict),
    "notices": ("drivers", list),
    "withdrawals": ("stations", list),
    "alerts": ("alerts", list),
    "messages": ("alerts", list),
    "company": ("tariffs", lambda: None),
    "erasures": ("history", list),
}
"""In their released order: the feature that loads each, and its default. Those without a feature are in the catalog."""
_LOADED = [name for name, (feature, _) in _FIELDS.items() if feature]


def _queries(name: str) -> Any:
    return resolve_name(f"nodes.{_FIELDS[name][0]}.queries")


def _part(result: Any, name: str) -> Any:
    """Return a field from the result of its loader."""
    return getattr(result, name) if hasattr(_queries(name), "Loaded") else result


def _put(loaded: dict[Any, Any], name: str, value: object) -> None:
    queries = _queries(name)
    if hasattr(queries, "Loaded"):
        empty = queries.Loaded(*(_FIELDS[field][1]() for field in queries.Loaded._fields))
        value = loaded.get(queries.load, empty)._replace(**{name: value})
    loaded[queries.load] = value


def _warn(owner: object, attribute: str, name: str) -> None:
    feature = _FIELDS[name][0]
    advice = f"the result of nodes.{feature}.queries.load" if feature else "catalog"
    warnings.warn(f"{type(owner).__name__}.{attribute} is deprecated: use {advice}", DeprecationWarning, stacklevel=3)


def _get_field(recovered: Any, name: str) -> Any:
    if name in _LOADED:
        return _part(recovered.loaded[_queries(name).load], name)
    return list((recovered.catalog.versions if name == "tariffs" else recovered.catalog.groups).values())


def _set_field(recovered: Any, name: str, value: Any) -> None:
    if name in _LOADED:
        _put(recovered.loaded, name, value)
        if name == "company":
            recovered.catalog.company = value and value.name
        return
    former = recovered.catalog
    parts = {"tariffs": former.versions.values(), "groups": former.groups.values(), name: value}
    recovered.catalog = type(former)(parts["tariffs"], parts["groups"])
    recovered.catalog.company = former.company


def _property(attribute: str, name: str, get: Callable[..., Any], put: Callable[..., None]) -> property:
    def read(owner: object) -> Any:
        _warn(owner, attribute, name)
        return get(owner, name)

    def write(owner: object, value: object) -> None:
        _warn(owner, attribute, name)
        put(owner, name, value)

    return property(read, write)


def add_released_fields(ports: Any) -> None:
    """Let ``Recovered`` have its released fields, and take them as arguments."""
    present = ports.Recovered.__init__
    kind = Parameter.POSITIONAL_OR_KEYWORD
    released = Signature(
        [
            *(Parameter(name, kind) for name in ("self", "epoch", "ver", "points", "keys")),
            *(Parameter(name, kind, default=None) for name in _FIELDS),
            *(Parameter(name, Parameter.KEYWORD_ONLY, default=None) for name in ("catalog", "loaded", "start_time")),
        ]
    )

    @wraps(present)
    def init(*positional: Any, **named: Any) -> None:
        if len(positional) > 5 and isinstance(positional[5], ports.Catalog):
            present(*positional, **named)
            return
        given = released.bind(*positional, **named).arguments
        recovered = given.pop("self")
        fields = {name: given.pop(name) for name in _FIELDS if name in given}
        if "loaded" not in given:
            given["loaded"] = resolve_name("nodes.store.empty:load_empty")(resolve_name("nodes.node:LOADERS"))
        elif fields:  # from ``dataclasses.replace``, which must leave the original as it is
            given["loaded"] = dict(given["loaded"])
            fields = {"groups": given["catalog"].groups.values()} | fields
        present(recovered, **{"catalog": ports.Catalog()} | given)
        for name, value in fields.items():
            _set_field(recovered, name, value)

    init.__signature__ = released  # type: ignore[attr-defined]
    ports.Recovered.__init__ = init
    for name in _FIELDS:
        setattr(ports.Recovered, name, _property(name, name, _get_field, _set_field))


def add_released_attributes(module: Any) -> None:
    """Let ``NodeActor`` take no loaders and a store with released methods, and have its attributes ``recovered_*``."""

    def accept_store(store: Any) -> None:
        accept_released_methods(store.__class__, module.Store)
        accept_released_store(store)

    def get(actor: Any, name: str) -> Any:
        return _part(actor.recovered(_queries(name).load), name)

    def put(actor: Any, name: str, value: object) -> None:
        _put(actor._loaded, name, value)  # noqa: SLF001 - completes that class

    module.before_opening_store.add(accept_store)
    add_default_loaders(module.NodeActor.__init__)
    for name in _LOADED:
        setattr(module.NodeActor, f"recovered_{name}", _property(f"recovered_{name}", name, get, put))


def _load(connection: Any, name: str) -> Any:
    return _part(_queries(name).load(resolve_name("nodes.ports:Start")(connection, 0, {})), name)


def load_trips(connection: Any) -> Any:
    """Return the trips that are under way, sorted by id."""
    return _load(connection, "trips")


def load_stations(connection: Any) -> Any:
    """Return all stations, sorted by id."""
    return _load(connection, "stations")


def load_cards(connection: Any) -> Any:
    """Return all cards, sorted by identifier."""
    return _load(connection, "cards")


def load_withdrawals(connection: Any) -> Any:
    """Return all withdrawals of cards, sorted by card."""
    return _load(connection, "withdrawals")


def load_alerts(connection: Any) -> Any:
    """Return the alerts, and the webhook messages that wait, oldest first."""
    return _load(connection, "alerts"), _load(connection, "messages")


def load_sites(connection: Any) -> Any:
    """Return all sites, sorted by id."""
    return _load(connection, "sites")


def load_allotments(connection: Any) -> Any:
    """Return all allotments, sorted by point."""
    return _load(connection, "allotments")


def trip_from(row: Any) -> Any:
    """Return a trip from its row."""
    return resolve_name("nodes.store.row_conversion:row_reader")(resolve_name("nodes.domain.trips.trip:Trip"))(row)
