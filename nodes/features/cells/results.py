"""The search request sent to other nodes, and the merging of the nodes' results into a page."""

import math
from collections.abc import Callable
from dataclasses import dataclass
from heapq import nsmallest
from typing import Annotated, Any, NamedTuple

from pydantic import Field, TypeAdapter

from nodes.core.point_search.index import Filters
from nodes.core.point_search.places import HALF_CIRCLE_M, Coordinates, Near, squared_chord
from nodes.domain.cells import AREA_CELLS_MAX, CELL_MAX, Area
from nodes.domain.ids import owner_of
from nodes.domain.json_object import Json

ROUNDING_M = 1.0
"""Margin in comparing the distances of a point and of a cell."""
_COMPANY_SHARE = 0.25
"""Share of a first page reserved for the points of the searching node's company, if a competitor was asked."""


@dataclass(frozen=True, slots=True)
class HeldSearch:
    """A search among the points that a node holds."""

    filters: Filters
    after: str
    limit: Annotated[int, Field(ge=1, le=1_000)]
    after_at: Coordinates | None = None
    """The location of the point ``after``."""
    cells: Annotated[
        tuple[Annotated[int, Field(ge=1, le=CELL_MAX)], ...], Field(max_length=AREA_CELLS_MAX, fail_fast=True)
    ] = ()
    """The cells for which the node is asked."""

    def __post_init__(self) -> None:
        near = self.filters.near or Near(0, 0, 1)
        lat, lon = self.after_at or (0, 0)
        is_on_earth = _is_on_earth(near.lat, near.lon) and _is_on_earth(lat, lon)
        if not (is_on_earth and 0 < near.radius_m <= 2 * HALF_CIRCLE_M):
            raise ValueError("expected places and a radius on the earth")


def _is_on_earth(lat: float, lon: float) -> bool:
    return abs(lat) <= 90 and abs(lon) <= 180


HELD_SEARCH = TypeAdapter(HeldSearch)


class _Hit(NamedTuple):
    """A point found by a search."""

    order: tuple[float, str]
    """The point's place on the page: by distance, and then by id."""
    item: Json


class Page(NamedTuple):
    """The first points of a search."""

    in_order: list[Json]
    """The nearest points, or the points with the first ids. The next page begins after the last point of this list."""
    ahead: list[Json]
    """Farther points of the searching node's company, which would otherwise be on a later page."""


class Results:
    """The points found so far, each once, in the newest version."""

    def __init__(self, search: HeldSearch, node_id: str, is_foreign: Callable[[str], bool] = lambda _: False) -> None:
        """Begin with no results. ``is_foreign`` tells whether a node belongs to another company than ``node_id``."""
        self.search = search
        self.has_more = False
        self.has_asked_foreign_node = False
        """Whether another company's node was asked as the holder of a cell."""
        self.loaded_area: Area | None = None
        """The area that this node had fully loaded when the points that it holds were added, or None."""
        self._is_foreign = is_foreign
        self._node_id = node_id
        self._found: dict[object, _Hit] = {}
        self._last: Any = None
        """The distance or id of the page's last point, once the page is full."""

    @property
    def is_full(self) -> bool:
        """Whether there are enough points for a page."""
        return self._last is not None

    def needs(self, first: Any) -> bool:
        """Whether a point at this distance, or with this id, would belong on the page."""
        return self._last is None or first <= self._last

    def add(self, items: list[Json], next_cursor: object, teller: str, *, is_owner: bool = False) -> None:
        """Add the points found by a node. Raises ``ValueError`` if an owner reports another node's point."""
        near = self.search.filters.near
        is_teller_foreign = self._is_foreign(teller)
        if is_owner:
            if any(owner_of(item["id"]) != teller for item in items):
                raise ValueError(f"{teller} was asked for its own points only")
            # A copy that is held here may be outdated.
            self._found = {key: hit for key, hit in self._found.items() if owner_of(hit.item["id"]) != teller}
        for item in items:
            point_id = item["id"]
            if teller != self._node_id and owner_of(point_id) == self._node_id:
                continue  # this node knows its own points best
            if is_teller_foreign and self._is_of_company(point_id):
                continue  # the company's own nodes are asked for these
            key = self._key_of(item)
            known = self._found.get(key)
            if known is None or known.item["witness"] < item["witness"]:
                distance = 0.0 if near is None else squared_chord(near, *place_of(item))
                self._found[key] = _Hit((distance, point_id), item)
        self.has_more |= next_cursor is not None or len(self._found) > self.search.limit
        self._last = self._end_of_page()

    def _end_of_page(self) -> float | str | None:
        """Return the distance or id of the page's last point; None: the page isn't full."""
        if len(self._found) < self.search.limit:
            return None
        last = self._first_hits()[-1].item
        near = self.search.filters.near
        if near is None:
            return str(last["id"])
        return near.distance_m(*place_of(last)) + ROUNDING_M

    def _key_of(self, item: Json) -> object:
        """Return the key that identifies a point. A moved point may be at both the former holder and the new holder."""
        return item["id"]

    def page(self) -> Page:
        """Return the first points.

        A competitor can invent any number of nearer points. So if a competitor was asked, a share of the first page
        belongs to the nearest points of this node's company.
        """
        hits = self._first_hits()
        if not self.has_asked_foreign_node or self.search.after:
            return Page([hit.item for hit in hits], [])
        of_company = (hit for hit in self._found.values() if self._is_of_company(hit.item["id"]))
        # The nearest point of all always stays, because the next page begins after the points that are in order.
        places_kept = math.ceil(_COMPANY_SHARE * (self.search.limit - 1))
        kept = nsmallest(places_kept, of_company, key=_order_of)
        while True:
            ahead = [hit for hit in kept if hit.order > hits[-1].order]
            if len(hits) + len(ahead) <= self.search.limit:
                return Page([hit.item for hit in hits], [hit.item for hit in ahead])
            hits.pop()

    def _first_hits(self) -> list[_Hit]:
        return nsmallest(self.search.limit, self._found.values(), key=_order_of)

    def _is_of_company(self, point_id: str) -> bool:
        return not self._is_foreign(owner_of(point_id))


def _order_of(hit: _Hit) -> tuple[float, str]:
    return hit.order


def place_of(item: Json) -> Coordinates:
    """Return the coordinates of a point."""
    return item["location"]["lat"], item["location"]["lon"]
