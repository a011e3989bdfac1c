"""Keeps the released names of classes' members working, also where a subclass overrides them."""

import warnings
from functools import cache
from importlib import import_module
from operator import attrgetter
from typing import Any


@cache
def accept_released_methods(cls: type, port: type) -> None:
    """Let a class implement a port with methods that have their released names. ``PORTS`` says where it is called."""
    for old, member in vars(port).items():
        if isinstance(member, _ReleasedMember) and not hasattr(cls, member.successor) and hasattr(cls, old):
            setattr(cls, member.successor, _Override(old))


def warn_of_old_name(old: str, new: str) -> None:
    """Warn the program that called the function that calls this one."""
    advice = "Recarga itself doesn't use it any more" if ".deprecated." in new else f"use {new}"
    warnings.warn(f"{old} is deprecated: {advice}", DeprecationWarning, stacklevel=3)


class _ReleasedMember:
    """A renamed method or attribute under its released name."""

    def __init__(self, name: str, successor: str) -> None:
        self.successor = successor
        self._name = name

    def __get__(self, instance: object, owner: type) -> Any:
        warn_of_old_name(self._name, self.successor)
        found: Any = owner if instance is None else instance
        overriding = [base for base in owner.__mro__ if isinstance(vars(base).get(self.successor), _Override)]
        if overriding:  # its method has called ``super()``
            found = super(overriding[-1], found)
        return getattr(found, self.successor)

    def __set__(self, instance: object, value: object) -> None:
        warn_of_old_name(self._name, self.successor)
        setattr(instance, self.successor, value)

    def __delete__(self, instance: object) -> None:
        delattr(instance, self.successor)


class _ComputedMember:
    """A released attribute without a successor: a function in this package computes it from the object."""

    def __init__(self, name: str, function: str) -> None:
        self._name = name
        self._function = function

    def __get__(self, instance: object, owner: type) -> Any:
        if instance is None:
            return self
        warn_of_old_name(self._name, self._function)
        return resolve(self._function)(instance)


def resolve(address: str) -> Any:
    """Return the object at an address of the form ``module:name``."""
    module, _, name = address.partition(":")
    return getattr(import_module(module), name)


class _Override(property):
    """The present name of a method in a class that implements it under its released name."""

    def __init__(self, released_name: str) -> None:
        super().__init__(attrgetter(released_name))


def add_members(owner: Any, renamed: dict[str, str]) -> None:
    """Add the released names of a class's members. A subclass may override them under these names, too."""

    def init_subclass(cls: Any, /, **options: Any) -> None:
        super(owner, cls).__init_subclass__(**options)
        for old, new in renamed.items():
            if old in vars(cls) and new not in vars(cls):
                setattr(cls, new, _Override(old))

    for old, new in renamed.items():
        setattr(owner, old, (_ComputedMember if ":" in new else _ReleasedMember)(f"{owner.__name__}.{old}", new))
    owner.__init_subclass__ = classmethod(init_subclass)
