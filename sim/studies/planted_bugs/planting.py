"""Planted bugs: their declaration, and the replacement of functions of ``nodes`` in this process.

A bug is declared with a decorator that names the function to replace::

    @planted_bug("nodes.domain.amounts:cost_minor", "P9", budget_seeds=20)
    def cost_off_by_one(original: Callable[..., int], energy_wh: int, price_per_kwh_minor: int) -> int:
        \"\"\"Every session costs one cent too much. Reported as ``cost``.\"\"\"
        return original(energy_wh, price_per_kwh_minor) + 1

The replacement is called with the original function first, then with the arguments of the call. The function's name and
docstring are the bug's. Modules with bugs import ``nodes`` for type checking or inside functions only: an
address that no longer exists breaks one bug, not the import of all.
"""

import sys
from annotationlib import Format
from collections.abc import Callable
from dataclasses import dataclass, field
from functools import wraps
from importlib import import_module
from inspect import Parameter, getattr_static, isfunction, signature
from typing import Any

from sim.errors import LaboratoryError
from sim.records.history import Json

BUDGET_SEEDS_MAX = 1000
"""Upper bound of every bug's budget."""
SLO = "slo"
"""Stands for the promise of a bug that only fails a limit of a scenario. ``recarga run`` checks limits; explorations don't."""

Replacement = Callable[..., Any]
"""Called in place of a function: with the original function, then with the arguments of the call."""


class PlantingError(LaboratoryError):
    """A bug cannot be planted: the function to replace does not exist, or takes other arguments."""


class UnknownBug(PlantingError):
    """The catalogue has no bug with the given name."""


@dataclass(frozen=True, slots=True)
class Change:
    """The replacement of one function."""

    address: str
    """The place of the function's definition, not of an import: ``package.module:Class.method`` or
    ``package.module:function``.
    """
    replacement: Replacement


@dataclass(frozen=True, slots=True)
class PlantedBug:
    """A realistic mistake in the nodes' code, which the exploration must find."""

    name: str
    promise: str
    """The promise that the bug breaks, ``P1`` to ``P16`` (docs/explanation/promises.md), ``SLO``, or ``mailbox``."""
    budget_seeds: int
    """Number of seeds within which the exploration must find the bug."""
    description: str
    """Description of the mistake, with the audit's checks that report the bug."""
    changes: tuple[Change, ...]
    scenario: tuple[str, ...] = ()
    """The features a run needs to trigger the bug: kinds of faults, settings of ``virtual``, node limits, a
    ``line``, a ``party`` or a ``flood``.
    """
    needs_trips: bool = False
    """Whether only vehicles that make trips trigger the bug."""
    settings: dict[str, Json] = field(default_factory=dict, hash=False)
    """Members of the scenario's ``virtual`` and ``random_faults``, for a bug that the settings drawn by a seed hardly ever
    trigger."""
    needs_stations: bool = False
    """Whether only charging stations that speak OCPP trigger the bug."""
    needs_tariffs: bool = False
    """Whether only tariffs, or an operator who reads and corrects bills, trigger the bug."""

    stations: Json = field(default_factory=dict, hash=False)
    """Members that override the scenario's ``network.stations``, for a bug that a mix of stations hides."""
    needs_companies: bool = False
    """Whether only partner companies trigger the bug."""
    lies: tuple[str, ...] = ()
    """The ``lies`` of the companies that have none in the scenario, for a bug that only a lying company reveals."""
    party_faults: Json = field(default_factory=dict, hash=False)
    """The ``faults_per_hour`` of the outside parties that have none in the scenario, for a bug that needs a rare fault."""
    faults: tuple[Json, ...] = field(default=(), hash=False)
    """The ``faults`` of a scenario that has none, for a bug that needs a fault that few seeds draw."""
    parties: Json = field(default_factory=dict, hash=False)
    """Members that override those of each outside party, for a bug that some kinds of party hide."""
    terms: Json = field(default_factory=dict, hash=False)
    """Members that override the scenario's ``network.terms``, for a bug that lenient terms hide."""

    @property
    def needs_load(self) -> bool:
        """Whether only ``recarga run`` with a heavy load finds the bug, and no exploration."""
        return self.promise == SLO or "flood" in self.scenario

    def provoked_in(self, data: Json) -> Json:
        """Return the scenario with the bug's terms and stations. Its other settings apply where the scenario has none."""
        if self.terms and (terms := (data.get("network") or {}).get("terms")):
            data = data | {"network": data["network"] | {"terms": terms | self.terms}}
        if self.stations and (stations := (data.get("network") or {}).get("stations")):
            data = data | {"network": data["network"] | {"stations": stations | self.stations}}
        if self.lies and (companies := (data.get("network") or {}).get("companies")):
            liars = [{"lies": list(self.lies)} | company for company in companies]
            data = data | {"network": data["network"] | {"companies": liars}}
        if parties := (data.get("network") or {}).get("parties"):
            faults = {"faults_per_hour": self.party_faults} if self.party_faults else {}
            data = data | {
                "network": data["network"] | {"parties": [faults | party | self.parties for party in parties]}
            }
        if self.faults:
            data = {"faults": list(self.faults)} | data
        return data | {name: {**members, **(data.get(name) or {})} for name, members in self.settings.items()}


def planted_bug(
    address: str,
    promise: str,
    *,
    budget_seeds: int,
    scenario: tuple[str, ...] = (),
    needs_trips: bool = False,
    needs_stations: bool = False,
    needs_tariffs: bool = False,
    settings: dict[str, Json] | None = None,
    also: dict[str, Replacement] | None = None,
    stations: Json | None = None,
    needs_companies: bool = False,
    lies: tuple[str, ...] = (),
    party_faults: Json | None = None,
    faults: tuple[Json, ...] = (),
    parties: Json | None = None,
    terms: Json | None = None,
) -> Callable[[Replacement], PlantedBug]:
    """Declare the decorated function as a bug that replaces the function at ``address``.

    ``also`` are further replacements by address, for a bug that is in several functions.
    """

    def declare(function: Replacement) -> PlantedBug:
        changes = {address: function, **(also or {})}
        return PlantedBug(
            name=function.__name__.replace("_", "-"),
            promise=promise,
            budget_seeds=budget_seeds,
            description=" ".join((function.__doc__ or "").split()),
            changes=tuple(Change(target, replacement) for target, replacement in changes.items()),
            scenario=scenario,
            needs_trips=needs_trips,
            needs_stations=needs_stations,
            needs_tariffs=needs_tariffs,
            settings=settings or {},
            stations=stations or {},
            needs_companies=needs_companies,
            lies=lies,
            party_faults=party_faults or {},
            faults=faults,
            parties=parties or {},
            terms=terms or {},
        )

    return declare


def plant(bug: PlantedBug) -> None:
    """Plant the bug in this process, permanently. Raises ``PlantingError``; then nothing is changed.

    Only for processes started for this purpose: workers of an exploration, ``recarga run --planted``, and nodes
    started by a test.
    """
    for change, target in [(change, find_target(change)) for change in bug.changes]:
        target.replace_by(change.replacement)


@dataclass(frozen=True, slots=True)
class Target:
    """A function or method of ``nodes`` that can be replaced."""

    owner: Any
    """The class or module that defines the function."""
    name: str
    function: Callable[..., Any]
    is_classmethod: bool

    def replace_by(self, replacement: Replacement) -> None:
        """Replace the function, also in modules that have imported it by name."""
        original = self.function

        @wraps(original)
        def replaced(*args: Any, **kwargs: Any) -> Any:
            return replacement(original, *args, **kwargs)

        if isinstance(self.owner, type):
            setattr(self.owner, self.name, classmethod(replaced) if self.is_classmethod else replaced)
            return
        for module in list(sys.modules.values()):
            names = [name for name, value in list(getattr(module, "__dict__", {}).items()) if value is original]
            for name in names:
                setattr(module, name, replaced)


def find_target(change: Change) -> Target:
    """Return the function that a change replaces.

    Raises ``PlantingError`` if the function is missing or takes other arguments.
    """
    module, _, qualified_name = change.address.partition(":")
    *classes, name = qualified_name.split(".")
    try:
        owner: Any = import_module(module)
        for cls in classes:
            owner = getattr(owner, cls)
        found = getattr_static(owner, name) if classes else getattr(owner, name)
    except (ImportError, AttributeError) as error:
        raise PlantingError(f"{change.address} does not exist; adapt the planted bug that replaces it") from error
    function = found.__func__ if isinstance(found, classmethod) else found
    if not isfunction(function):
        raise PlantingError(f"{change.address} is not a function or method")
    expected = _parameters(function)
    accepted = _parameters(change.replacement)[1:]
    if classes:  # the replacement may use another name for ``self``
        expected = expected[1:]
        accepted = accepted[1:]
    if accepted != expected and "*" not in accepted:
        detail = f"takes ({', '.join(expected)}) and its replacement ({', '.join(accepted)})"
        raise PlantingError(f"{change.address} {detail}; adapt the planted bug that replaces it")
    return Target(owner, name, function, isinstance(found, classmethod))


def _parameters(function: Callable[..., Any]) -> list[str]:
    """Return the parameters' names; ``*`` for ``*args`` and ``**kwargs``."""
    variadic = (Parameter.VAR_POSITIONAL, Parameter.VAR_KEYWORD)
    return [
        "*" if parameter.kind in variadic else parameter.name
        for parameter in signature(function, annotation_format=Format.FORWARDREF).parameters.values()
    ]
