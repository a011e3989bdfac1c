"""The layout of a run's view. Large networks are grouped, so that the size of a replay is bounded."""

from collections import defaultdict
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from math import ceil, isqrt
from statistics import fmean
from typing import Any

from nodes.domain.ids import owner_of

PLACES_MAX = 400
"""Number of marks on the map. More points are grouped by the cells of a grid."""
ROWS_MAX = 10
"""Number of rows of nodes. In a larger network, the last row stands for all remaining nodes."""
_FRAMES_MAX = 900
_REPLAY_BYTES_MAX = 2_000_000
"""Size of all frames if every place changed in every frame. Real runs need about a quarter."""
_PLACE_BYTES = 16
_ROW_BYTES = 200
_OTHER_FRAME_BYTES = 1_000
_FRAME_STEPS_S = (1, 2, 5, 10, 20, 30, 60, 120, 300, 600, 1_800)

Location = tuple[float, float]
"""Latitude and longitude."""


@dataclass(frozen=True, slots=True)
class Place:
    """A mark on the map: a point, or all points in a cell."""

    name: str
    lat: float
    lon: float
    points: int
    rows: list[int]
    """The rows of the points' owners."""


class Layout:
    """Assigns each node to a row, and each point to a place."""

    def __init__(
        self, node_ids: Sequence[str], locations: Mapping[str, Location], faulty_nodes: Collection[str | None]
    ) -> None:
        """Lay out a network. In a large one, the ``faulty_nodes`` are the first to get a row of their own."""
        shown = list(node_ids)
        if len(shown) > ROWS_MAX:
            shown = sorted(shown, key=lambda node_id: node_id not in faulty_nodes)[: ROWS_MAX // 2]
        others = len(node_ids) - len(shown)
        self.rows = [*shown, f"{others:,} others"] if others else shown
        self.row_of = dict.fromkeys(node_ids, len(shown)) | {node_id: row for row, node_id in enumerate(shown)}
        groups = _grouped(locations)
        self.places = [self._place(group, locations) for group in groups]
        self.place_of = {point_id: place for place, group in enumerate(groups) for point_id in group}

    def replay_frame_s(self, duration_s: float) -> int:
        """Return the shortest round length of a frame that keeps a replay within its size."""
        frame_bytes = _PLACE_BYTES * len(self.places) + _ROW_BYTES * len(self.rows) + _OTHER_FRAME_BYTES
        return round_frame_s(duration_s, min(_FRAMES_MAX, _REPLAY_BYTES_MAX // frame_bytes))

    def to_json(self) -> dict[str, Any]:
        """Return the layout for the page."""
        return {"rows": self.rows, "places": self.places}

    def _place(self, point_ids: list[str], locations: Mapping[str, Location]) -> Place:
        return Place(
            name=point_ids[0] if len(point_ids) == 1 else f"{len(point_ids):,} points",
            lat=round(fmean(locations[point_id][0] for point_id in point_ids), 5),
            lon=round(fmean(locations[point_id][1] for point_id in point_ids), 5),
            points=len(point_ids),
            rows=sorted({self.row_of[owner_of(point_id)] for point_id in point_ids}),
        )


def round_frame_s(duration_s: float, frames_max: int = _FRAMES_MAX) -> int:
    """Return the shortest round length of a frame that divides a duration into at most ``frames_max`` frames."""
    shortest_s = duration_s / frames_max
    return next((step_s for step_s in _FRAME_STEPS_S if step_s >= shortest_s), 3_600 * ceil(shortest_s / 3_600))


def _grouped(locations: Mapping[str, Location]) -> list[list[str]]:
    """Return the point ids of each place."""
    if len(locations) <= PLACES_MAX:
        return [[point_id] for point_id in locations]
    grid_rows = _grid_positions([lat for lat, _ in locations.values()])
    grid_columns = _grid_positions([lon for _, lon in locations.values()])
    cells = defaultdict(list)
    for point_id, row, column in zip(locations, grid_rows, grid_columns, strict=True):
        cells[row, column].append(point_id)
    return list(cells.values())


def _grid_positions(degrees: list[float]) -> list[int]:
    lowest = min(degrees)
    extent = (max(degrees) - lowest) or 1.0
    return [round((value - lowest) / extent * (isqrt(PLACES_MAX) - 1)) for value in degrees]
