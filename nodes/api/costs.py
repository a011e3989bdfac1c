"""Estimates what a request costs the event loop, from the route's declared cost and the request's size, before any work is done.

The estimates are in milliseconds on a slow core, and have to be right only within a factor of about three. They read no
clock, so a virtual run stays deterministic. ``python -m bench stalls`` shows the real costs.
"""

from collections.abc import Iterable
from contextlib import suppress
from typing import Literal
from urllib.parse import parse_qsl

from nodes.config import Limits

BODY_BYTE_MS = 0.000_2
"""Cost of parsing and checking a byte of JSON, in a request's body or in a station's message."""
_ROW_MS = 0.025
"""Cost of one item of a list."""
_SCANNED_POINT_MS = 0.002
"""Cost of testing a point against a search's filters."""
_SORTED_POINT_MS = 0.000_25
"""Cost of ordering a point by its distance."""
_NETWORK_RADIUS_M = 20_000.0
"""Radius within which a search is assumed to meet all points."""
_RADIUS_M_MAX = 1e8
"""A bound above every radius that a search accepts."""
_PLAIN_SEARCH = frozenset({"limit", "cursor", "near", "radius_m"})
"""Parameters of a search that the index answers without testing points."""
_MANY_ROWS = 200

Cost = Literal["few", "limit", "many", "points", "search"]
"""The size class that a GET route declares for its response. A route without a declaration is cheap.

- ``few``: a list that is always short.
- ``limit``: as many rows as the parameter ``limit`` says.
- ``many``: 200 rows, or more if the route has a ``limit`` that says so.
- ``points``: something about each point that the node knows.
- ``search``: a search among these points.
"""


def read_cost_ms(cost: Cost, default_rows: int, query: str, points: int, limits: Limits) -> float:
    """Return the cost of a GET request to a route at a node that knows ``points`` points.

    ``default_rows`` is the default of the route's parameter ``limit``.
    """
    if cost == "points":
        return points * _SCANNED_POINT_MS
    parameters = dict(parse_qsl(query))
    rows = _number(parameters, "limit", default_rows, limits.page_size_max)
    if cost == "search":
        radius_m = _number(parameters, "radius_m", 5_000, _RADIUS_M_MAX) if "near" in parameters else None
        return search_cost_ms(points, rows, radius_m, is_filtered=not parameters.keys() <= _PLAIN_SEARCH)
    return max(rows, _MANY_ROWS if cost == "many" else 0) * _ROW_MS


def search_cost_ms(points: int, limit: float, radius_m: float | None, *, is_filtered: bool) -> float:
    """Return the cost of a search for up to ``limit`` of ``points`` points, within a radius or everywhere."""
    scanned = _points_within(points, radius_m) if is_filtered else 0
    return min(limit, points) * _ROW_MS + scanned * _SCANNED_POINT_MS


def trip_cost_ms(points: int, radii_m: Iterable[float]) -> float:
    """Return the cost of finding the nearest of ``points`` points for each stop that names a circle of that radius."""
    return sum(_points_within(points, radius_m) for radius_m in radii_m) * _SORTED_POINT_MS


def _points_within(points: int, radius_m: float | None) -> float:
    return points if radius_m is None else points * min(1.0, radius_m / _NETWORK_RADIUS_M) ** 2


def _number(parameters: dict[str, str], name: str, default: float, maximum: float) -> float:
    """Return a parameter as a number. The default stands for a missing or invalid value, which the route refuses."""
    with suppress(KeyError, ValueError):
        if 0 <= (number := float(parameters[name])) <= maximum:
            return number
    return default
