"""Chooses the two stops of a trip. Many servers take only some pairs, such as flights whose legs join.

Without ``is_route``, the run tries up to 200 further pairs of points if the server refuses the first trip.
"""

import random
import re
from collections.abc import Iterator, Sequence
from functools import cache
from itertools import product
from typing import Any, NamedTuple

from sim.studies.outside.adapter import Adapter, adapter_error
from sim.studies.outside.record import Point


class Route(NamedTuple):
    """The two stops of a trip, in order."""

    first: Point
    second: Point

    @property
    def key(self) -> tuple[Any, ...]:
        """The owners and ids of the stops, which are the same on every day."""
        return self.first.owner, self.first.id, self.second.owner, self.second.id

    @property
    def is_possible(self) -> bool:
        """Whether the stops are two different points on the same day."""
        return self.first is not self.second and self.first.day == self.second.day

    @property
    def looks_joined(self) -> bool:
        """Whether a later part of the first id is an earlier part of the second, as in ``Rio-Lima`` and ``Lima-Quito``."""
        ends = _parts_of(self.first.id)
        starts = _parts_of(self.second.id)
        return any(part in starts[:place] for place, part in enumerate(ends))


@cache
def _parts_of(point_id: Any) -> tuple[Any, ...]:
    if isinstance(point_id, tuple):
        return point_id
    return tuple(part.strip() for part in re.split(r"[^\w ]+|_", str(point_id)))


class Routes:
    """Knows which routes the servers take: from the adapter's ``is_route``, or else from trips over free points.

    A trip refused for an invalid route would look like a trip refused for a full stop, and would test nothing. So all
    trips but the first tries use a route that is known to be valid.
    """

    def __init__(self, adapter: Adapter) -> None:
        self._adapter = adapter
        self._granted: set[tuple[Any, ...]] = set()
        self._refused: set[tuple[Any, ...]] = set()
        self._takes_any_pair = True
        self._takes_joined_ids = False

    def learn(self, granted: Route, refused: Sequence[Route]) -> None:
        """Record a route that a server has granted, and the routes that the server refused before."""
        self._granted.add(granted.key)
        self._refused.update(route.key for route in refused)
        self._takes_any_pair &= not refused
        self._takes_joined_ids |= granted.looks_joined

    def is_valid(self, route: Route) -> bool:
        """Whether a server should grant a route whose stops are free."""
        if not route.is_possible:
            return False
        if self._adapter.is_route is not None:
            try:
                return bool(self._adapter.is_route(route.first.id, route.second.id))
            except Exception as error:
                raise adapter_error(self._adapter.file, error) from error
        if route.key in self._granted or self._takes_any_pair:
            return True
        return self._takes_joined_ids and route.looks_joined and route.key not in self._refused

    def choose(self, firsts: Sequence[Point], seconds: Sequence[Point]) -> Route | None:
        """Return a valid route among these stops, preferably a route that was granted before."""
        routes = _possible_routes(firsts, seconds)
        proven = [route for route in routes if route.key in self._granted]
        return next(filter(self.is_valid, [*proven, *routes]), None)

    def likely(self, firsts: Sequence[Point], seconds: Sequence[Point]) -> Iterator[Route]:
        """Yield the routes that the adapter's ``is_route`` accepts, or else the routes whose ids look joined."""
        for route in _possible_routes(firsts, seconds):
            if route.looks_joined if self._adapter.is_route is None else self.is_valid(route):
                yield route

    def guesses(self, firsts: Sequence[Point], seconds: Sequence[Point]) -> list[Route]:
        """Return routes to try until the first grant, the most likely route first."""
        if self._adapter.is_route is not None:
            return list(self.likely(firsts, seconds))
        routes = _possible_routes(firsts, seconds)
        random.Random(0).shuffle(routes)  # noqa: S311 - no secret
        routes.sort(key=lambda route: not route.looks_joined)
        if routes and self._takes_any_pair:  # only the grant of an unlikely pair shows that the server takes any
            routes.insert(0, routes.pop())
        return routes


def _possible_routes(firsts: Sequence[Point], seconds: Sequence[Point]) -> list[Route]:
    routes = (Route(first, second) for first, second in product(firsts, seconds))
    return [route for route in routes if route.is_possible]
