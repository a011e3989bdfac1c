"""Keeps released import paths, names, members and arguments working after they have changed.

``import nodes.catalogue``, ``from nodes.actors.server import Server``, ``node.greet()`` and ``Mailbox(..., gate=journal)``
go on working: an import hook finds the present names in the tables beside this module and in ``sim.deprecated``, and a
``DeprecationWarning`` says what to write instead. ``docs/reference/compatibility.md`` states the guarantee;
``tests/repository/test_released_names.py`` walks everything released.

Modules are changed when they are loaded, so that a program pays only for those that it uses. Present names cost nothing,
except that a function with renamed arguments is wrapped; ``REQUEST_ARGUMENTS`` avoids that for those that every request calls.
"""

import sys
from collections.abc import Callable, Sequence
from functools import cache, partial, wraps
from importlib import import_module
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from importlib.util import find_spec, spec_from_file_location
from types import ModuleType
from typing import Any

from nodes.deprecated._adapters import ADAPTERS
from nodes.deprecated._arguments import ARGUMENTS, POSITIONS, REQUEST_ARGUMENTS
from nodes.deprecated._members import MEMBERS
from nodes.deprecated._modules import MODULES
from nodes.deprecated._names import NAMES
from nodes.deprecated._ports import PORTS
from nodes.deprecated.renamed_members import accept_released_methods, add_members, resolve, warn_of_old_name

REMOVED: dict[str, str] = {}
"""Released names that no longer work, with the reason. Only the laboratory has any."""

_PROGRAMS = {"nodes.problems": "nodes.api_documents.problems_page"}
"""What ``python -m`` runs for a released module, if that isn't its present module."""

_FORMER_PARENTS: set[str] = set()


def install(**tables: Any) -> None:
    """Let this process import released paths. Called by the packages ``nodes`` and ``sim``.

    ``tables`` has further entries for the tables of this module, by the table's name.
    """
    for name, entries in tables.items():
        globals()[name].update(entries)
    _FORMER_PARENTS.update(module.rpartition(".")[0] for module in MODULES)
    if not any(isinstance(finder, _ReleasedPaths) for finder in sys.meta_path):
        sys.meta_path.insert(0, _ReleasedPaths())
    for package in {"nodes", "sim"} & sys.modules.keys():
        _add_names(sys.modules[package])


def find_released(module: str, name: str) -> tuple[str, str] | None:
    """Return the present module and name of a released one; None when it was not released, or is in ``REMOVED``."""
    if f"{module}:{name}" in REMOVED:
        return None
    moved = NAMES.get(module, {}).get(name)
    if moved is not None:
        target, _, new_name = moved.rpartition(":")
        return target or MODULES.get(module, module), new_name or name
    return (MODULES[module], name) if module in MODULES else None


# Modules and their names


class _ReleasedPaths:
    """Finds released modules that have moved, and those of which something was renamed: a ``MetaPathFinder``.

    It does not derive from that class, whose module ``importlib.abc`` takes longer to import than this one.
    """

    def find_spec(
        self, fullname: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        """See ``MetaPathFinder.find_spec``."""
        if fullname in MODULES:
            return ModuleSpec(fullname, _MovedModule(), is_package=True)  # type: ignore[arg-type] # no base class, as above
        if (module := fullname.removesuffix(".__main__")) in MODULES:  # python -m: moved modules pass for packages
            program = find_spec(_PROGRAMS.get(module, MODULES[module]))
            return program and spec_from_file_location(fullname, program.origin, submodule_search_locations=None)
        tables = (NAMES, MEMBERS, ARGUMENTS, POSITIONS, PORTS, ADAPTERS, _FORMER_PARENTS)
        if "." not in fullname or not any(fullname in table for table in tables):
            return None
        found = PathFinder.find_spec(fullname, path, target)
        if found is not None and found.origin is not None:
            found.loader = PresentModule(fullname, found.origin)
        return found


class _MovedModule:
    """Loads a module that exists no more: every attribute is looked up in the tables."""

    def create_module(self, spec: ModuleSpec) -> None:
        """Let the import system create an empty module."""

    def exec_module(self, module: ModuleType) -> None:
        """Give the module its released names."""
        _add_names(module)


class PresentModule(SourceFileLoader):
    """Loads a present module, and adds what was renamed in it."""

    def exec_module(self, module: ModuleType) -> None:
        """Run the module; then add members, arguments and names."""
        super().exec_module(module)
        name = module.__name__
        for class_names, renamed in MEMBERS.get(name, {}).items():
            for class_name in class_names.split():
                add_members(getattr(module, class_name), renamed)
        for class_name, order in POSITIONS.get(name, {}).items():
            _add_positions(getattr(module, class_name), order.split())
        if name in ADAPTERS:
            ADAPTERS[name](module)
        _wrap(module, PORTS.get(name, {}), _with_released_ports)
        _wrap(module, ARGUMENTS.get(name, {}), _with_released_arguments)
        _add_names(module)


class _Patchable(ModuleType):
    """A module whose released names are set where they are today, so that ``mock.patch`` has its effect.

    Such tools undo a patch by deleting the name, because it isn't in the module's ``__dict__``. That restores the value.
    """

    def __setattr__(self, name: str, value: object) -> None:
        is_own = name.startswith("__") or name in vars(self) or f"{self.__name__}.{name}" in sys.modules
        found = None if is_own else find_released(self.__name__, name)
        if found is None or not hasattr(present := import_module(found[0]), found[1]):
            super().__setattr__(name, value)
            return
        undo = partial(setattr, present, found[1], getattr(present, found[1]))
        _UNDO.setdefault((self.__name__, name), []).append(undo)
        setattr(present, found[1], value)

    def __delattr__(self, name: str) -> None:
        if undos := _UNDO.get((self.__name__, name)):
            undos.pop()()
        else:
            super().__delattr__(name)


_UNDO: dict[tuple[str, str], list[Callable[[], None]]] = {}


def _add_names(module: ModuleType) -> None:
    name = module.__name__
    if name in MODULES or name in NAMES or name in _FORMER_PARENTS:
        module.__dict__.setdefault("__getattr__", partial(_released_attribute, name))
    if name in MODULES or name in NAMES:
        module.__class__ = _Patchable


def _released_attribute(module: str, name: str) -> object:
    """Module ``__getattr__``: return what a released name of a module stands for today."""
    if f"{module}.{name}" in MODULES:
        return import_module(f"{module}.{name}")
    if name == "__all__" and (module in MODULES or module in NAMES):
        return _star_names(module)
    found = None if name.startswith("__") else find_released(module, name)
    if found is None:
        raise AttributeError(f"module {module!r} has no attribute {name!r}")
    target, new_name = found
    _add_request_arguments(target)
    try:
        value = getattr(import_module(target), new_name)
    except AttributeError:
        raise AttributeError(f"module {module!r} has no attribute {name!r}") from None
    for base in getattr(value, "__mro__", ()):
        _add_request_arguments(base.__module__)
    warn_of_old_name(f"{module}.{name}", f"{target}.{new_name}")
    return value


def _star_names(module: str) -> list[str]:
    """Return what ``import *`` takes from a module: the names of its present module, and the renamed ones."""
    present = vars(import_module(MODULES.get(module, module))) | NAMES.get(MODULES.get(module, ""), {})
    names = [name for name in [*present, *present.get("__all__", ())] if not name.startswith("_")]
    return [name for name in dict.fromkeys([*names, *NAMES.get(module, ())]) if f"{module}:{name}" not in REMOVED]


# Arguments


def _wrap(module: ModuleType, functions: dict[str, dict[str, str]], wrapper: Callable[..., Any]) -> None:
    """Wrap the functions of a module that a table names."""
    for names, entry in functions.items():
        for name in names.split():
            class_name, _, function_name = name.rpartition(".")
            owner = getattr(module, class_name) if class_name else module
            setattr(owner, function_name, wrapper(name, getattr(owner, function_name), entry))


@cache
def _add_request_arguments(module: str) -> None:
    """Wrap the functions of ``REQUEST_ARGUMENTS``, when a program uses a released name that leads to the module."""
    if module in REQUEST_ARGUMENTS:
        _wrap(import_module(module), REQUEST_ARGUMENTS[module], _with_released_arguments)


def _with_released_arguments(name: str, function: Callable[..., Any], renamed: dict[str, str]) -> Callable[..., Any]:
    """Return the function, which also takes its renamed arguments under their old names."""

    @wraps(function)
    def call(*positional: Any, **named: Any) -> Any:
        if not named:
            return function(*positional)
        for old, new in renamed.items():
            if old in named:
                warn_of_old_name(f"{name}({old}=)", f"{new}=")
                named |= dict.fromkeys(new.split(), named.pop(old))
        return function(*positional, **named)

    vars(call)["released_arguments"] = renamed  # for planted bugs, which repeat the names of a function's arguments
    return call


def _with_released_ports(_name: str, function: Callable[..., Any], ports: dict[str, str]) -> Callable[..., Any]:
    """Return the function, which also takes implementations of ports whose methods have their released names."""
    from inspect import signature

    parameters = signature(function)

    @wraps(function)
    def call(*positional: Any, **named: Any) -> Any:
        bound = parameters.bind(*positional, **named)
        for argument, port in ports.items():
            name = argument.rstrip("[]()")
            bound.arguments[name] = _accepted(bound.arguments[name], resolve(port), argument.removeprefix(name))
        return function(*bound.args, **bound.kwargs)

    return call


def _accepted(value: Any, port: type, kind: str = "") -> Any:
    if kind == "()":
        return lambda *arguments: _accepted(value(*arguments), port)
    for item in value.values() if kind == "[]" else [value]:
        accept_released_methods(item.__class__, port)
    return value


def _add_positions(record: Any, order: list[str]) -> None:
    """Let the arguments of a dataclass be given by position, in their released order."""
    from dataclasses import field, fields, make_dataclass

    present = {field.name: field for field in fields(record)}
    ordered = [
        (name, object, field(default=present[name].default, default_factory=present[name].default_factory))
        for name in dict.fromkeys([*order, *present])
    ]
    in_order: Any = make_dataclass(record.__name__, ordered, repr=False, eq=False)
    record.__init__ = in_order.__init__
