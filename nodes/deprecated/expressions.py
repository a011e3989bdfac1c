"""Functions that are generated from expressions in strings, of ``nodes.representation``."""

from collections.abc import Callable, Mapping
from dataclasses import is_dataclass
from typing import Any

from nodes.domain.fields import Member, members


def compiled(parameters: str, expression: str, **names: Any) -> Callable[..., Any]:
    """Return a function of that expression, which is generated from the records' fields and compiled once.

    ``dataclasses`` creates ``__init__`` in the same way. A dictionary display is three times as fast as a loop over
    fields.
    """
    function: Callable[..., Any] = eval(f"lambda {parameters}: {expression}", names)  # noqa: S307 - no input of anybody
    return function


def dict_display(items: Mapping[str, str]) -> str:
    """Return the expression of a dictionary with these keys and value expressions."""
    return f"{{{', '.join(f'{key!r}: {value}' for key, value in items.items())}}}"


def json_items(record: Any, variable: str) -> dict[str, str]:
    """Return the JSON members of a record, and the expressions of their values."""
    return {
        member.name: _json_expression(member, f"{variable}.{member.name}")
        for member in members(record)
        if member.layout.is_public and not member.layout.is_sparse
    }


def _json_expression(member: Member, value: str) -> str:
    return dict_display(json_items(member.type, value)) if is_dataclass(member.type) else value
