"""Finds a request's route before the application has seen the request."""

from collections import defaultdict
from collections.abc import Iterable
from re import Pattern
from typing import Any, NamedTuple

from nodes.actors.admission import Source

AVAILABLE_PATH = "/availablez"
"""Path for the readiness probe of a rollout: 200 in a process that serves, or could take over.

The path has no route, because a standby answers it too.
"""


class RouteFacts(NamedTuple):
    """What a route declares for admission control and metrics."""

    operation: str
    source: Source = Source.CLIENT
    is_about_points: bool = False
    """Whether the id in the path names a point, or a point's reservation or session."""


OTHER = RouteFacts("other")
"""The facts of a request that matches no operation."""


class RouteTable:
    """The operations among an application's routes, by method and path."""

    def __init__(self, routes: Iterable[Any], root_path: str = "") -> None:
        self._root_path = root_path
        self._routes: defaultdict[tuple[str, int], list[tuple[Pattern[str], RouteFacts]]] = defaultdict(list)
        """The routes by their method and their path's number of segments, so that few patterns are tried."""
        for route in routes:
            if hasattr(route, "facts"):
                (method,) = route.methods
                self._routes[method, route.path.count("/")].append((route.path_regex, route.facts))

    def find(self, method: str, path: str) -> tuple[RouteFacts, str]:
        """Return the facts of a request's route, and the id in the path, which may be empty."""
        if path.startswith(f"{self._root_path}/"):
            path = path.removeprefix(self._root_path)
        if path == AVAILABLE_PATH:
            return RouteFacts(OTHER.operation, Source.PROBE), ""
        for pattern, facts in self._routes.get(("GET" if method == "HEAD" else method, path.count("/")), ()):
            if match := pattern.match(path):
                return facts, match.groupdict().get("id", "")
        return OTHER, ""
