"""Lets equal texts share one object. A run repeats each id, kind and status many times, in its history and its databases."""

from sys import intern
from typing import Any


def shared(value: Any) -> Any:
    """Return the shared object of a text, and any other value unchanged."""
    return intern(value) if type(value) is str else value


def share_members(members: dict[str, Any]) -> None:
    """Replace the texts among the members of a JSON object by their shared objects."""
    for name, value in members.items():
        if type(value) is str:
            members[name] = intern(value)
