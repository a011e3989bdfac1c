"""Walk-ins: charges without a reservation. A walk-in makes the driver's unused reservation at a nearby point free."""

from nodes.domain.session import Session

_KEPT_MS = 8 * 86_400_000
"""The longest time from a reservation's earliest start to its release as a no-show, by the ranges of ``Terms``."""


class WalkIns:
    """The walk-ins at the sites of a node, while their drivers hold any reservation. The sessions are the points' own records."""

    __slots__ = ("_by_driver",)

    def __init__(self) -> None:
        self._by_driver: dict[str, list[tuple[str, Session]]] = {}

    def add(self, site_id: str, session: Session) -> None:
        """Add a session, and drop the driver's sessions that can no longer count."""
        since_ms = session.started_ms - _KEPT_MS
        known = self._by_driver.get(session.driver_id, ())
        kept = [(site, other) for site, other in known if other.ended_ms is None or _counts(other, since_ms)]
        self._by_driver[session.driver_id] = [*kept, (site_id, session)]

    def forget(self, driver_id: str) -> None:
        """Drop the sessions of a driver who holds no reservation any more."""
        self._by_driver.pop(driver_id, None)

    def has_charged(self, driver_id: str, site_id: str | None, except_at: str, since_ms: int) -> bool:
        """Whether a driver has taken energy at a point of a site, other than ``except_at``, since a time."""
        at_site = (session for site, session in self._by_driver.get(driver_id, ()) if site == site_id)
        return any(session.point_id != except_at and _counts(session, since_ms) for session in at_site)


def _counts(session: Session, since_ms: int) -> bool:
    return session.energy_wh > 0 and (session.ended_ms is None or session.ended_ms >= since_ms)
