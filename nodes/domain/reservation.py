"""A reservation of a charging point."""

from dataclasses import dataclass, field
from enum import StrEnum
from typing import Annotated

from nodes.domain.fields import (
    INTERNAL,
    Counter,
    Currency,
    Layout,
    Millis,
    PointId,
    PriceMinor,
    ReservationId,
    TariffId,
    TimeZone,
)

MADE_BY_OPERATOR = 0
"""Value of ``Reservation.operator_seq`` that no change has, because a point's versions begin at 1."""
MOVED = "moved"
"""The reason of a reservation or a waiting entry that an operator has cancelled after booking its replacement."""


class ReservationStatus(StrEnum):
    """The status of a reservation: ``PENDING -> RESERVED | REJECTED``, ``RESERVED -> ACTIVE -> FULFILLED``, or
    ``CANCELED | NO_SHOW``.
    """

    PENDING = "PENDING"
    REJECTED = "REJECTED"
    RESERVED = "RESERVED"
    ACTIVE = "ACTIVE"
    FULFILLED = "FULFILLED"
    CANCELED = "CANCELED"
    NO_SHOW = "NO_SHOW"


IN_FORCE = frozenset({ReservationStatus.PENDING, ReservationStatus.RESERVED, ReservationStatus.ACTIVE})
"""Statuses in which a reservation blocks its window."""


@dataclass(slots=True, kw_only=True)
class Reservation:
    """A driver's reservation of ``[start_ms, end_ms)``. It blocks ``[start_ms, released_ms or end_ms)``."""

    id: ReservationId
    point_id: PointId
    driver_id: str
    status: ReservationStatus
    start_ms: Millis
    end_ms: Millis
    released_ms: Millis | None = None
    trip_id: str | None = None
    trip_stop: Annotated[int | None, Layout(is_public=False, since=2)] = None
    """Index of the reservation's stop in its trip, from 0."""
    trip_points: Annotated[tuple[str, ...], Layout(is_public=False, is_nullable=True, since=2)] = ()
    """Points of the trip's other stops, as known when this stop was prepared."""
    price_per_kwh_minor: PriceMinor
    currency: Currency
    extended: Annotated[bool, INTERNAL] = False
    """Whether the window was extended for an overrunning session (at most once)."""
    reason: str | None = None
    """Why the reservation ended: ``driver``, ``no-show``, ``window-over``, ``fault``, ``point-unavailable``,
    ``trip-aborted``, ``stop-replaced``, ``point-retired``, ``declined``, ``not-taken``, ``charged-nearby``,
    ``operator``, ``moved``, ``relocated``, ``over-limit``, ``coordinator-removed``.
    """
    created_ms: Millis
    epoch: Counter
    """``(epoch, seq)`` is the version of the point at the last change of this reservation."""
    seq: Counter
    open_ended: Annotated[bool, Layout(after="extended", since=3)] = False
    """Whether the driver named no end. The window is then extended repeatedly while the car charges."""
    idempotency_key: Annotated[str | None, INTERNAL] = field(default=None, compare=False)
    """The idempotency key of the request that made the reservation."""
    departure_ms: Annotated[int | None, Layout(is_public=False, since=8)] = None
    """The driver's planned departure. JSON shows this field and ``wanted_wh`` only if the driver stated them."""
    wanted_wh: Annotated[int | None, Layout(is_public=False, since=8)] = None
    """The energy that the driver wants of the whole session."""
    tariff_id: Annotated[TariffId | None, Layout(since=9)] = None
    """The tariff version that prices the reservation. None: only ``price_per_kwh_minor`` applies."""
    time_zone: Annotated[TimeZone | None, Layout(since=9)] = None
    """The time zone of the tariff's local times."""
    entry_id: Annotated[str | None, Layout(is_sparse=True, since=16)] = None
    """The waiting entry for which the reservation was booked. Such a reservation costs nothing unless it is used."""
    is_any_point: Annotated[bool | None, Layout(is_sparse=True, since=19)] = None
    """True if the driver asked for any point of a site. Such a reservation is relocated when its point fails."""
    asked_connector: Annotated[str | None, Layout(is_public=False, since=19)] = None
    """The connector that the driver asked the site for."""
    replaces: Annotated[str | None, Layout(is_sparse=True, since=19)] = None
    """The id of the relocated reservation whose place this reservation takes."""
    operator_seq: Annotated[Counter | None, Layout(is_public=False, since=22)] = None
    """The point's version at the last move, or at the stop of the charge, if an operator has made that change.

    ``MADE_BY_OPERATOR`` if an operator has made the reservation, and nobody has changed it since.
    """
    is_for_now: Annotated[bool | None, Layout(is_public=False, since=25)] = None
    """True if the driver asked for a duration from now on, and named no time."""

    @property
    def is_dated_by_node(self) -> bool:
        """Whether the window has its times from the node's clock, and hasn't been moved to a later time."""
        return bool(self.is_for_now) and self.start_ms <= self.created_ms
