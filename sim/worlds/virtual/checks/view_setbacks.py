"""Notices each time that a node's view of a point returns to an older version.

A setback may be repaired within milliseconds, so a client's reads would hardly ever show one.
"""

from collections.abc import Callable

from nodes.node import Node
from nodes.responses.response import PointVersion

OnSetback = Callable[[str, str, PointVersion, PointVersion], None]
"""Called with the viewing node's id, the point's id, the former version and the older version that has replaced it."""


def watch_view(node: Node, on_setback: OnSetback) -> None:
    """Observe the view of a new process."""
    versions: dict[str, PointVersion] = {}
    points = node.view.points

    def on_point(point_id: str) -> None:
        former = versions.pop(point_id, None)
        if (known := points.get(point_id)) is None:
            return
        versions[point_id] = known.version
        if former is not None and known.version < former:
            on_setback(node.config.node_id, point_id, former, known.version)

    node.view.on_point.add(on_point)
