"""Selects and groups a run's requests by their tags. Limits, reports, exports and comparisons all do so here.

A request has one value of each tag except ``point``, so the groups of a tag add up to the whole.

``kind``, ``outcome``   as in ``sim.measure.columns``
``class``               the sender's class; the drivers of crowds are the class ``crowd``
``node``                the node that was asked
``owner``               the point's owner, a trip's coordinator, or else the node that was asked
``point``               the point that the request names. Searches and trips have no value of this tag.
``route``               ``forwarded`` if the node that was asked had to ask the owner, else ``local``

The tag ``bystanders`` depends on the run's events, and ``sim.measure.faults.bystanders`` selects its requests.
"""

from array import array
from collections import defaultdict
from collections.abc import Iterator, Sequence

from nodes.domain.ids import owner_of
from sim.measure.columns import Operations, Outcome
from sim.records.history import Json
from sim.scenario.limits.of_sites import is_named
from sim.scenario.limits.terms import NAMED_TAGS, ROUTES, Tags

CROWD = "crowd"
"""The class of the drivers of crowds."""


def owner_and_route(invoke: Json) -> tuple[str, str]:
    """Return the tags ``owner`` and ``route`` of the request that a history's line begins."""
    node_id = invoke.get("node", "")
    asked = invoke.get("value") or {}
    subject = invoke.get("point") or invoke.get("trip")
    owner = owner_of(subject) if subject else asked.get("coordinator") or node_id
    is_local = owner == node_id or asked.get("what") == "view"
    return owner, "local" if is_local else "forwarded"


def selected(operations: Operations, tags: Tags, rows: Sequence[int]) -> Sequence[int]:
    """Return the rows that have all the given tags, whose values may be spelled as in a limit."""
    for tag, written in tags:
        column, numbers = _column(operations, tag)
        wanted = {number for name, number in numbers.items() if is_named(name, written, numbers)}
        rows = array("I", (row for row in rows if column[row] in wanted))
    return rows


def grouped(operations: Operations, tag: str, rows: Sequence[int]) -> dict[str, Sequence[int]]:
    """Return the rows by their value of a tag, in the given order. Rows without a value are left out."""
    column, numbers = _column(operations, tag)
    groups: defaultdict[int, array[int]] = defaultdict(lambda: array("I"))
    for row in rows:
        groups[column[row]].append(row)
    return {name: groups[number] for name, number in numbers.items() if name and number in groups}


def labels_of(operations: Operations) -> Iterator[tuple[str, ...]]:
    """Yield each request's outcome, its kind, and then its other tags as a limit writes them.

    A tag that has one value for all requests is left out.
    """
    columns = []
    for tag in ("outcome", "kind", "class", "node", "owner", "route", "point"):
        column, numbers = _column(operations, tag)
        if tag not in ("outcome", "kind") and len(set(column)) == 1:
            continue
        has_prefix = tag in (*NAMED_TAGS, "point")
        words = {number: f"{tag}.{name}" if has_prefix and name else name for name, number in numbers.items()}
        columns.append(map(words.__getitem__, column))
    return (tuple(filter(None, label)) for label in zip(*columns, strict=True))


def last_attempts(operations: Operations, rows: Sequence[int]) -> Sequence[int]:
    """Return the rows that no retry has followed: one row for each thing that a driver waited for."""
    followed = set(operations.retry_of.values())
    return array("I", (row for row in rows if row not in followed)) if followed else rows


def _column(operations: Operations, tag: str) -> tuple[Sequence[int], dict[str, int]]:
    """Return a tag's column, and the number of each value in that column."""
    match tag:
        case "kind":
            return operations.function, operations.kinds
        case "outcome":
            return operations.outcome, {outcome.word: outcome for outcome in Outcome}
        case "class":
            return operations.vehicle_class, operations.classes
        case "node":
            return operations.node, operations.nodes
        case "owner":
            return operations.owner, operations.nodes
        case "point":
            return operations.point, operations.points
        case _:
            return operations.is_forwarded, {route: number for number, route in enumerate(ROUTES)}
