"""Divides a load's requests into the groups by which two load tests are compared.

A group is named like the requests in a limit. Each kind of request is a group, with crowds apart: ``cancel``,
``crowd.reserve``. A *slice* is the part of a kind that has one tag: ``node.server2.cancel``.
"""

from collections.abc import Iterator, Sequence

from sim.measure.columns import Operations
from sim.measure.request_table import CROWD, grouped
from sim.scenario.limit_terms import NAMED_TAGS


def groups_of(operations: Operations, rows: Sequence[int]) -> Iterator[tuple[str, Sequence[int]]]:
    """Yield the name and the rows of each group. A slice that equals its kind is left out."""
    crowd = operations.classes.get(CROWD)
    for kind, of_kind in grouped(operations, "kind", rows).items():
        of_crowds = [row for row in of_kind if operations.vehicle_class[row] == crowd]
        others = [row for row in of_kind if operations.vehicle_class[row] != crowd]
        yield f"{CROWD}.{kind}", of_crowds
        yield kind, others
        for tag in NAMED_TAGS:
            if len(slices := grouped(operations, tag, others)) > 1:
                yield from ((f"{tag}.{value}.{kind}", members) for value, members in slices.items())


def is_slice(group: str) -> bool:
    """Whether a group is only a part of a kind's requests."""
    return group.partition(".")[0] in NAMED_TAGS


def has_rate(group: str) -> bool:
    """Whether a group's rate follows from the load.

    Luck decides which nodes a driver meets, and whether a few long charges bring many readings.
    """
    return not group.startswith(("node.", "owner.", f"{CROWD}.")) and not group.endswith("meter")
