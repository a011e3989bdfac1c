"""The periods in which drivers wait for a certain point, as far as a history shows them."""

from dataclasses import dataclass
from math import inf

from sim.records.history import Json

_TAKEN = ("window-taken", "point-occupied")


@dataclass(slots=True)
class PointPeriod:
    """A period at a point, in the scenario's time. The end is infinite until it is known."""

    point_id: str
    from_ms: float
    until_ms: float = inf


class PointWaits:
    """Collects waits. A driver who finds a point taken waits until the next attempt is decided, or until giving up."""

    def __init__(self) -> None:
        self.periods: list[PointPeriod] = []
        self._open: dict[int, PointPeriod] = {}

    def take(self, line: Json, civil_ms: int) -> None:
        """Process the decision on a reservation or a start, or a vehicle's ``fate``."""
        vehicle = line.get("vehicle", -1)
        if vehicle in self._open:
            self._open.pop(vehicle).until_ms = civil_ms
        is_of_fleet = vehicle >= 0  # the drivers of a crowd ask only once
        if is_of_fleet and line.get("error") in _TAKEN and "point" in line:
            self._open[vehicle] = PointPeriod(line["point"], civil_ms)
            self.periods.append(self._open[vehicle])
