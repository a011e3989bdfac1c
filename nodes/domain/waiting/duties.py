"""The changes that a point owes to its site and to the waiting line after each of the point's own changes."""

from collections.abc import Callable, Iterator, Sequence

from nodes.domain.events import (
    Event,
    PointChanged,
    ReservationConfirmed,
    ReservationMoved,
    ReservationReleased,
    ReservationReserved,
    SessionStopped,
    StationStateChanged,
)
from nodes.domain.point import Point
from nodes.domain.reservation import Reservation, ReservationStatus
from nodes.domain.waiting import relocation, site_limits
from nodes.domain.waiting.rules import LookAgain, bookings

_FREEING = (ReservationReleased, ReservationMoved, SessionStopped, PointChanged, StationStateChanged)
"""Events after which an entry of the waiting line may fit into the point's calendar."""
_BOOKING = (ReservationReserved, ReservationConfirmed, ReservationMoved)


class SiteDuties:
    """Keeps a site's rules and the order of the waiting line true at one point.

    The point's actor passes every change to ``note``. While ``are_pending``, the actor applies ``changes`` before it takes
    a request, and again in the request's own transaction. So no request sees the point with a duty undone.
    """

    __slots__ = (
        "_last_used",
        "_on_booked",
        "_on_relocating",
        "_point",
        "_retry_ms",
        "_tolerated",
        "are_pending",
        "successors",
    )

    def __init__(
        self,
        point: Point,
        on_booked: Callable[[Point, Reservation], None],
        on_relocating: Callable[[Reservation, ReservationReleased], None],
    ) -> None:
        self.are_pending = False
        self.successors: tuple[Reservation, ...] = ()
        """Reservations of other points that have replaced a reservation which is still in force at this point."""
        self._point = point
        self._on_booked = on_booked
        self._on_relocating = on_relocating
        self._retry_ms: int | None = None
        """When an entry may come to fit although the point doesn't change."""
        self._last_used: Reservation | None = None
        """The reservation of the last charge, which a failure may turn out to have interrupted."""
        self._tolerated: frozenset[str] | None = None if point.is_working else frozenset()
        """The reservations that were beyond the site's limits before the point failed. None while the point works."""

    def note(self, events: Sequence[Event], ended: Sequence[object], now_ms: int) -> None:
        """Tell the point's site and the waiting line of a change that has been applied.

        ``ended`` has the records that the change has ended.
        """
        point = self._point
        has_site = point.spec.site_id is not None
        ended_reservations = {record.id: record for record in ended if isinstance(record, Reservation)}
        if has_site:
            self._tell_site(events, ended_reservations, now_ms)
        elif isinstance(first := events[0], ReservationReleased) and first.to_site_id is not None:
            # Without a site, a driver only gets in line because an operator relocates the reservation.
            self._on_relocating(ended_reservations[first.reservation_id], first)
        if has_site or point.context.line.entries:
            self._tell_line(events)

    def changes(self, now_ms: int) -> Iterator[Event]:
        """Yield the events that are owed. The caller applies each event before taking the next."""
        point = self._point
        while relocated := relocation.due_relocation(point, now_ms):
            yield from relocated
        yield from self._restore_limits(now_ms)
        yield from self._serve_line(now_ms)
        # A retried entry may fit after a change at another point, so each request has to serve the line first.
        self.are_pending = self._retry_ms is not None

    def releases_of_replaced(self, now_ms: int) -> Iterator[Event]:
        """Yield the release of each reservation that one of the ``successors`` has replaced."""
        successors = self.successors
        self.successors = ()
        for successor in successors:
            if (replaced := self._point.reservations.get(successor.replaces or "")) is not None:
                cancelled = ReservationStatus.CANCELED
                yield ReservationReleased(
                    replaced.id, cancelled, now_ms, relocation.RELOCATED, None, successor.point_id
                )

    def next_timer_ms(self, now_ms: int) -> int | None:
        """Return when the point next changes without a request, by its own rules or by a duty. None: never."""
        own_ms = self._point.next_timer_ms(now_ms)
        if self._retry_ms is None and self._point.spec.site_id is None:
            return own_ms
        due = relocation.next_due(self._point, now_ms)
        relocation_ms = None if due is None else max(due.at_ms, now_ms)
        return min((at_ms for at_ms in (own_ms, self._retry_ms, relocation_ms) if at_ms is not None), default=None)

    def _tell_site(self, events: Sequence[Event], ended: dict[str, Reservation], now_ms: int) -> None:
        """Count the days that ended reservations have used, and put the drivers who have lost the point in line."""
        point = self._point
        site = point.context.site_of(point.id)
        if site is not None and site.max_days_per_week:
            for reservation in ended.values():
                point.context.used_days.add(site.id, reservation)
        for event in events:
            if isinstance(event, ReservationReleased) and event.to_site_id is not None:
                self._on_relocating(ended[event.reservation_id], event)
            elif isinstance(event, SessionStopped):
                self._last_used = ended[event.reservation_id]
        if self._last_used is not None and (rest := relocation.rest_of_charge(point, self._last_used, now_ms)):
            self._on_relocating(self._last_used, rest)
            self._last_used = None

    def _tell_line(self, events: Sequence[Event]) -> None:
        """End the bookings that the events have made needless, and note whether the events have freed time."""
        for event in events:
            if isinstance(event, _FREEING):
                self.are_pending = True
            if isinstance(event, _BOOKING) and (held := self._point.reservations.get(event.reservation_id)):
                self._on_booked(self._point, held)

    def _restore_limits(self, now_ms: int) -> Iterator[Event]:
        """After a repair, cancel the reservations for which their drivers have got other ones during the failure."""
        point = self._point
        if not point.is_working and self._tolerated is None:
            self._tolerated = frozenset(held.id for held in site_limits.beyond_limits(point))
        elif point.is_working and self._tolerated is not None:
            for held in site_limits.beyond_limits(point):
                if held.id not in self._tolerated:
                    released_ms = min(now_ms, held.end_ms)  # a held reservation may be overdue
                    yield ReservationReleased(held.id, ReservationStatus.CANCELED, released_ms, site_limits.OVER_LIMIT)
            self._tolerated = None

    def _serve_line(self, now_ms: int) -> Iterator[Event]:
        """Book the oldest entries of the waiting line that fit into the point's calendar."""
        retries_ms = []
        for booking in bookings(self._point, now_ms) if self._point.context.line.entries else ():
            if isinstance(booking, LookAgain):
                retries_ms.append(booking.at_ms)
            else:
                yield booking
        self._retry_ms = min(retries_ms, default=None)
