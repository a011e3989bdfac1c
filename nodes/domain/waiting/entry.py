"""A driver's place in the line of a site or a point."""

from dataclasses import dataclass
from enum import StrEnum
from typing import Annotated

from nodes.domain.calendar import Window
from nodes.domain.fields import INTERNAL, Counter, Layout, Millis, PointId
from nodes.domain.sites.site import SiteId


class EntryStatus(StrEnum):
    """The status of a waiting entry: ``WAITING -> BOOKED | EXPIRED | CANCELED``."""

    WAITING = "WAITING"
    BOOKED = "BOOKED"
    EXPIRED = "EXPIRED"
    CANCELED = "CANCELED"


def asked_window(start_ms: int | None, end_ms: int | None, duration_s: int | None, now_ms: int) -> Window:
    """Return the window that was asked for, or the duration from now on."""
    if start_ms is None or end_ms is None:
        return Window(now_ms, now_ms + (duration_s or 0) * 1000)
    return Window(start_ms, end_ms)


@dataclass(frozen=True, slots=True, kw_only=True)
class WaitingEntry:
    """A request that waits for a free point, at a site or at one point.

    The request is for a window, or for ``duration_s`` from the time at which it is booked.
    """

    is_observed = True  # by ``Journal.on_records``

    id: str
    driver_id: str
    site_id: SiteId | None = None
    point_id: PointId | None = None
    connector: str | None = None
    start_ms: Millis | None = None
    end_ms: Millis | None = None
    duration_s: int | None = None
    departure_ms: Millis | None = None
    wanted_wh: int | None = None
    wait_until_ms: Millis
    status: EntryStatus = EntryStatus.WAITING
    reason: str | None = None
    """Why the entry was cancelled: ``driver``, ``operator``, ``moved``, ``driver-blocked``, ``booked-otherwise``,
    ``site-deleted``, ``point-retired``.
    """
    reservation_id: str | None = None
    created_ms: Millis
    ended_ms: Millis | None = None
    epoch: Annotated[Counter, INTERNAL]
    number: Annotated[Counter, INTERNAL]
    """``(epoch, number)`` orders entries by age, independently of the clock."""
    first_ver: Annotated[Counter, INTERNAL]
    """The journal's last ``ver`` when the entry began."""
    last_ver: Annotated[Counter | None, INTERNAL] = None
    """The journal's last ``ver`` when the entry ended. For a booked entry, this is the event of its reservation."""
    replaces: Annotated[str | None, Layout(since=19)] = None
    """The id of the relocated reservation for which this entry seeks another point."""
    reserved_ms: Annotated[Millis | None, Layout(is_public=False, since=19)] = None
    """When the relocated reservation was made."""

    @property
    def version(self) -> int:
        """The version that clients see. An entry changes only once, when it ends."""
        return 1 if self.status is EntryStatus.WAITING else 2

    @property
    def rank(self) -> tuple[bool, int, int, int]:
        """The key by which entries are served. Relocated reservations come first, in the order in which they were made."""
        return self.replaces is None, self.reserved_ms or 0, self.epoch, self.number

    @property
    def order(self) -> tuple[int, int]:
        """Sort key by age: older entries have a lower key."""
        return self.epoch, self.number

    def window(self, now_ms: int) -> Window:
        """Return the window that the entry would get now: the rest of the requested window, or the duration from
        now.
        """
        start_ms, end_ms = asked_window(self.start_ms, self.end_ms, self.duration_s, now_ms)
        return Window(max(start_ms, now_ms), end_ms)
