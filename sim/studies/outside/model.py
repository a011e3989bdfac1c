"""The reference model of one point. The model knows only places and windows, and never demands a grant."""

from dataclasses import dataclass, field
from datetime import UTC, datetime

from sim.studies.outside.windows import Window

_ALL_TIME = datetime.min.replace(tzinfo=UTC)


@dataclass(slots=True)
class Model:
    """The drivers who hold a point's places. A window of None stands for all time."""

    places: int
    from_time: datetime = _ALL_TIME
    """The first moment that counts: a server may forget a booking that is over."""
    certain: dict[str, Window | None] = field(default_factory=dict)
    """The window of each driver who certainly holds a place. A repeated grant may be the same booking, so it counts once."""

    def grant(self, driver: str, window: Window | None) -> None:
        """Record a booking, or the new window of a moved booking."""
        self.doubt(driver)  # so that the newest grant comes last
        self.certain[driver] = window

    def doubt(self, *drivers: str) -> None:
        """Record that drivers may or may not hold a place, as after a cancellation or an undecided request.

        Such a driver is never evidence against the server.
        """
        for driver in drivers:
            self.certain.pop(driver, None)

    def excess(self) -> list[str]:
        """Return drivers who certainly hold more places at one moment than the point has; empty if there are none."""
        starts = [window.start for window in self.certain.values() if window is not None]
        moments = sorted({self.from_time, *(start for start in starts if start > self.from_time)})
        fullest = max(map(self._holders_at, moments), key=len)
        return fullest if len(fullest) > self.places else []

    def _holders_at(self, moment: datetime) -> list[str]:
        held = self.certain.items()
        return [driver for driver, window in held if window is None or window.start <= moment < window.end]
