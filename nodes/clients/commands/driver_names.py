"""Looks up drivers, so that another spelling of a known name doesn't make a second driver."""

from collections.abc import Sequence
from typing import TYPE_CHECKING, Annotated

import typer

from nodes.clients.commands.command import CommandContext
from nodes.clients.errors import BadInput, ClientError, MissingNode
from nodes.clients.output import plain
from nodes.util.names import driver_name, folded

if TYPE_CHECKING:
    from nodes.clients.driver_api import Driver

New = Annotated[
    bool, typer.Option("--new", help="Accept the name even if it differs from a known name only in case or accents.")
]


async def check_name(
    context: CommandContext, typed: str, *, is_new: bool = False
) -> tuple[str, list[Driver], list[ClientError]]:
    """Return the name to use, the drivers with the same or a similar name, and the errors of missing nodes.

    Raises ``BadInput`` if only different spellings are found, unless ``is_new``.
    """
    drivers, errors = await find_drivers(context, like=typed)
    return _chosen(typed, [driver.id for driver in drivers], is_new=is_new), drivers, errors


async def check_names(context: CommandContext, typed: Sequence[str], *, is_new: bool) -> list[str]:
    """Return the names to use. Raises ``BadInput`` as ``check_name`` does."""
    if not typed:
        return []
    drivers, _ = await find_drivers(context, like=typed[0] if len(typed) == 1 else None)
    spellings: dict[str, list[str]] = {}
    for driver in drivers:
        spellings.setdefault(folded(driver.id), []).append(driver.id)
    return [_chosen(name, spellings.get(folded(name), []), is_new=is_new) for name in typed]


async def settled_name(context: CommandContext, typed: str) -> str:
    """Return the name to use, whatever similar names exist. The nodes are asked only about a name that isn't normal."""
    if typed == driver_name(typed):
        return typed
    name, _, _ = await check_name(context, typed, is_new=True)
    return name


def _chosen(typed: str, similar: Sequence[str], *, is_new: bool) -> str:
    name = driver_name(typed, similar)
    if similar and not is_new and name not in similar:
        raise BadInput("bad.similar_name", typed=plain(name), known=plain(", ".join(similar)))
    return name


async def find_drivers(context: CommandContext, **query: str | None) -> tuple[list[Driver], list[ClientError]]:
    """Return the drivers of all nodes that fit a query of ``/v1/drivers``, and the errors of missing nodes."""
    from nodes.clients.driver_api import Driver

    drivers: list[Driver] = []
    errors: dict[str, ClientError] = {}
    async for page in context.network.pages("/v1/drivers", **query):
        drivers += map(Driver.read, page["items"])
        for missing in page["missing"]:
            errors[missing["node"]] = MissingNode(missing["node"], "no_response", refusal=missing.get("refusal"))
    return drivers, list(errors.values())
