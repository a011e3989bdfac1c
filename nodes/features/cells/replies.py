"""Reads another node's reply to a search. The sender may be a competitor, so nothing is passed on unchecked.

If one point in a reply is invalid, the reply counts as a failure, and the other holder is asked.
"""

from typing import Annotated, NamedTuple

from pydantic import Field

from nodes.cluster.gossip.messages import NodeId, PointId, PointState, Strict, Version, read_strictly
from nodes.core.point_search.index import Filters, Near
from nodes.domain.ids import owner_of
from nodes.domain.json_object import Json
from nodes.features.cells.results import ROUNDING_M, HeldSearch, place_of


class _FoundPoint(PointState):  # type: ignore[misc] # as for ``PointState``
    witness: Version
    stale: bool


class _Reply(Strict):
    items: Annotated[list[_FoundPoint], Field(fail_fast=True)]
    next_cursor: PointId | None
    lacks: Annotated[list[NodeId], Field(fail_fast=True)] | None


class HeldPoints(NamedTuple):
    """A valid reply to a search."""

    items: list[Json]
    next_cursor: str | None
    lacks: list[str] | None
    """The owners whose points the node lacks; None: the node doesn't hold the cells."""


def read_reply(body: bytes, search: HeldSearch) -> HeldPoints:
    """Parse a reply, dropping points outside the requested places and owners.

    Raises ``ValueError`` or ``TypeError`` if any part of the reply is invalid.
    """
    reply = read_strictly(_Reply, body)
    items = [_item_of(point, search.filters.near) for point in reply.items[: search.limit]]
    return HeldPoints([item for item in items if _is_wanted(item, search.filters)], reply.next_cursor, reply.lacks)


def _item_of(point: _FoundPoint, near: Near | None) -> Json:
    """Return the members of a point known to this version. The owner and the distance are computed here."""
    item = point.model_dump(exclude_unset=True)
    item["node"] = owner_of(point.id)
    if near is not None:
        item["distance_m"] = round(near.distance_m(*place_of(item)))
    return item


def _is_wanted(item: Json, filters: Filters) -> bool:
    has_wanted_owner = filters.node in (None, item["node"]) and (filters.nodes is None or item["node"] in filters.nodes)
    is_in_circle = filters.near is None or item["distance_m"] <= filters.near.radius_m + ROUNDING_M
    return has_wanted_owner and is_in_circle
