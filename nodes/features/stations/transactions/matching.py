"""Decides which charge a station's report belongs to, from its id, connector, card, time and register.

Nothing is written here. A *report* is a start, a sample or a stop, and *names* the charge that has its transaction id. A charge
is *open* until its station has reported the end, and *closed* afterwards. In each list the first rule that applies decides. A
report that no rule fits is unassigned.

A start of OCPP 1.6:

1. It equals an earlier one in connector, card, register and time: it repeats that start.
2. A charge with energy runs at the connector, with the same card and start register, which isn't 0: it is that charge's.
3. It begins a new charge, with an id that no other charge of the station has.

An event of OCPP 2.0.1 begins a new charge if its id is unknown. Some stations use an id again, so ``Started`` also does if it
is later than the named charge and has a higher register or counts from 0 again, or if that charge is closed and the event
begins at its last register or above. The earlier charge then ends at its last reading.

A sample or stop that names an open charge:

1. In 1.6, a sample comes from another connector, and its register fits the charge there: it is that charge's.
2. In 1.6, a stop has the card of another connector's charge, and its register doesn't fit the named one: its id is unusable.
3. The named charge gets the energy up to the start of the connector's next one. The rest is a sample without a usable id.

A sample or stop that names a closed charge:

1. It is from before the charge's end, or has the same register: it is a repetition.
2. In 1.6, a stop ends the running charge that it fits (``_ended_under_old_id``).
3. A stop is ignored if the running charge has another id or start, because that charge reports the energy itself.
4. It is a sample without a usable id.

A report without a usable id:

1. A sample belongs to the charge that runs at its connector, if the time or a cumulative register shows that the charge
   began before the sample. In the first 15 minutes of a connection the station may be sending its backlog; then samples without
   any id don't count for charges from before the connection.
2. In 1.6, a stop belongs to the one charge that fits it best (``missing_ids``).
3. In 1.6, the id may be one that the node gave, and the report comes after the connector's last bill. Then the start was lost,
   and the charge is billed from its first sample.
"""

import hashlib
from collections.abc import Iterable
from dataclasses import replace

from nodes.actors.node_actor import NodeActor
from nodes.domain.frozen import statically_frozen
from nodes.domain.point import Point
from nodes.domain.session import Session
from nodes.domain.stations.meter import CHARGE_WH, continues
from nodes.domain.stations.station import UnassignedCause, canonical_tag
from nodes.domain.stations.transaction_rules import NOT_RESERVED, transaction_of
from nodes.features.stations import queries
from nodes.features.stations.cards.authorization import Authorization
from nodes.features.stations.connectors import IN_USE, Connectors
from nodes.features.stations.ocpp.messages import Phase, TransactionReport, number_for
from nodes.features.stations.transactions.missing_ids import NO_IDS, begun_again, ended_by
from nodes.features.stations.transactions.pending import STANDBY_WH
from nodes.ports import Clock, Store
from nodes.requests.actions import BookingKind, ReadBookings
from nodes.store.queries import list_bookings

_CLOCK_MS = 60_000
"""Tolerance within which two timestamps of one station may be out of order."""
_Readings = tuple[tuple[int, int], ...]
_RECENT = 20
"""Number of a point's recent sessions that a late stop is compared with."""


@statically_frozen
class Match:
    """A report, or a part of a report, and the charge that it belongs to.

    A match with neither ``session`` nor ``cause`` is a new charge.
    """

    name: str
    """The id under which the node knows the transaction."""
    report: TransactionReport
    session: Session | None = None
    cause: UnassignedCause | None = None
    """The reason why the report belongs to no charge."""
    former: Session | None = None
    """The charge that had the same id before, or whose end the report follows."""


class Matcher:
    """Matches the reports of one station to charges."""

    def __init__(
        self, connectors: Connectors, cards: Authorization, node_actor: NodeActor, store: Store, clock: Clock
    ) -> None:
        self._id = connectors.id
        self._connectors = connectors
        self._cards = cards
        self._node_actor = node_actor
        self._store = store
        self._clock = clock
        self._sample_ids: dict[str, tuple[str, str]] = {}
        """The last sampled session, and the transaction id in the sample, by point."""
        self._knows_ids = False
        """Whether the station has used a transaction id issued by the node."""

    async def match(self, report: TransactionReport) -> list[Match]:
        """Return the matches of a report.

        There is a second match if the report goes on beyond the end of the charge that it names.
        """
        if report.transaction_id is None and report.phase is Phase.STARTED:
            return [await self._of_start(report)]
        if report.transaction_id is None:
            return [self._of_samples(report, self._connectors.point(report.connector))]
        name = report.transaction_id
        named = await self._session_named(name)
        if report.seq_no is not None:
            if named is None or self._uses_id_again(named, report):
                return [Match(name, report, former=named)]
        elif named is None or self._names_other_connector(named, report):
            return await self._of_unknown_id(report, named)
        elif named.is_open:
            self._knows_ids = True
            if report.phase is Phase.UPDATED:
                self._sample_ids[named.point_id] = named.id, name
        return await self._up_to_end(named, report)

    async def with_connector(self, report: TransactionReport) -> TransactionReport:
        """Return a report, adding the charge's connector to a sample that names only a closed charge.

        Such a sample may be from the next car at that connector. The sample's charging state belongs to the closed
        charge, and is dropped.
        """
        if report.phase is not Phase.UPDATED or report.connector is not None or report.transaction_id is None:
            return report
        named = await self._session_named(report.transaction_id)
        if named is None or named.is_open or self._uses_id_again(named, report):
            return report
        connector = self._connectors.number_of(named.point_id)
        return replace(report, connector=connector, charging_state=None, is_suspended_by_car=False)

    def id_at_station(self, session: Session) -> str | None:
        """Return the id that the station itself uses for a session's transaction.

        Returns the id that the node gave if the station's id is unknown, or may also mean another running charge: some
        stations use one id for all charges.
        """
        name = self.sample_id(session)

        def may_have_it(point: Point) -> bool:
            if (other := self._running(point)) is None:  # a charge may still be in the backlog
                return self._connectors.status_of(point.id) in IN_USE
            return self.sample_id(other) in (None, name, *NO_IDS)

        is_ambiguous = any(may_have_it(point) for point in self._connectors.points() if point.id != session.point_id)
        return session.transaction_id if name is None or is_ambiguous else name

    def sample_id(self, session: Session) -> str | None:
        """Return the transaction id in a session's last sample, if known."""
        session_id, name = self._sample_ids.get(session.point_id, (None, None))
        return name if session_id == session.id else None

    async def last_if_open(self, point: Point) -> Session | None:
        """Return the station's last charge at a point, if the station hasn't reported that charge's end."""
        known = [
            session
            for session in (point.session, *point.open_sessions.values())
            if session and session.station_id == self._id
        ]
        last = max([*known, *await self._closed_at([point])], key=_order) if known else None
        return last if last and last.is_open else None

    def _used_ids(self) -> dict[str, str | None]:
        """Return the transaction id that the station uses, by session.

        Some stations that use the node's ids forget the ids of refused charges.
        """
        used: dict[str, str | None] = {}
        if self._knows_ids:
            for point in self._connectors.points():
                for session in filter(None, (point.session, *point.open_sessions.values())):
                    used[session.id] = None if session.reason == NOT_RESERVED else session.transaction_id
        return used | dict(self._sample_ids.values())

    async def _of_start(self, start: TransactionReport) -> Match:
        """Match a start of OCPP 1.6, and give it a transaction id, a positive 32-bit integer.

        The id is derived from the start's content, so a start that is repeated after a lost response gets the same id. If
        another charge of the station has that id, the next id of the sequence is tried.
        """
        if (name := begun_again(self._connectors, start)) is not None:
            return Match(name, start, await self._session_named(name))
        attempt = 0
        while True:
            name = _new_transaction_id(self._id, start, attempt)
            session = await self._session_named(name)
            if session is None or _is_start_of(session, start):
                return Match(name, start, session)
            attempt += 1

    def _uses_id_again(self, named: Session, event: TransactionReport) -> bool:
        """Whether an event of OCPP 2.0.1 belongs to a later transaction with the same id.

        Some stations restart their ids at each boot.
        """
        last_ms = max(named.started_ms, named.metered_ms or 0, 0 if named.is_open else named.ended_ms or 0)
        pending = next(
            (transaction for transaction in self._connectors.record.pending if transaction.id == named.transaction_id),
            None,
        )
        if pending is not None and not named.is_open and pending.began_ms > named.started_ms:
            return True
        if event.phase is not Phase.STARTED:
            return False
        register_wh = event.readings[0][1] if event.readings else 0
        start_wh = named.meter_start_wh or 0
        if event.at_ms < last_ms or event.at_ms <= named.started_ms:  # the clock may stand still, or was set back
            return not named.is_open and register_wh >= (named.meter_stop_wh or 0) > start_wh
        point = None if event.connector is None else self._connectors.point(event.connector)
        if point is not None and point.id != named.point_id:
            return True
        if register_wh:  # a start that is repeated, or comes late, has the register of the beginning
            return register_wh > start_wh
        return named.energy_wh > 0 and (not named.is_open or (start_wh == 0 and bool(event.readings)))

    def _names_other_connector(self, named: Session, report: TransactionReport) -> bool:
        """Whether a report of OCPP 1.6 has the id of one connector's charge, but belongs to another connector's charge.

        Some stations remember only one id.
        """
        if not named.is_open or not report.readings:
            return False
        at_ms, register_wh = report.readings[-1]
        if report.phase is Phase.ENDED:
            is_other_card = report.id_tag is not None and canonical_tag(report.id_tag) != named.id_tag
            others = [self._running(point) for point in self._connectors.points() if point.id != named.point_id]
            is_theirs = is_other_card and canonical_tag(report.id_tag or "") in {
                other.id_tag for other in others if other
            }
            return is_theirs and not continues(named, at_ms, register_wh, by_the_clock=True)
        point = self._connectors.point(report.connector)
        other = None if point is None or point.id == named.point_id else self._running(point)
        return other is not None and continues(other, at_ms, register_wh, by_the_clock=False)

    async def _of_unknown_id(self, report: TransactionReport, named: Session | None) -> list[Match]:
        """Match a report of OCPP 1.6 whose id the node didn't give to that charge."""
        name = report.transaction_id or ""
        is_pending = any(transaction.id == name for transaction in self._connectors.record.pending)
        if is_pending:
            return [Match(name, report)]
        if report.phase is Phase.UPDATED:
            point = self._connectors.point(report.connector)
            found = self._of_samples(report, point)
        else:
            point = self._connectors.point(None)
            closed = await self._closed_at(self._connectors.points())
            session, _ = ended_by(self._connectors, report, closed, self._used_ids())
            if session is not None and (refused := self._refused_before(session, report, closed)) is not None:
                if report.stop_wh == session.meter_stop_wh:  # that much is billed already
                    return await self._up_to_end(refused, report)
                return [Match(name, report, cause=UnassignedCause.NO_CHARGE, former=refused)]
            if (pending := self._pending_ended_by(report, session)) is not None:
                return [Match(pending, report)]
            if (session := session or named) is not None:
                return await self._up_to_end(session, report)
            found = Match(name, report, cause=UnassignedCause.NO_CHARGE, former=_last_at(point))
        if found.cause is not None and named is None and _has_lost_its_start(report, point):
            return [Match(name, report)]
        return [found]

    def _refused_before(self, session: Session, stop: TransactionReport, closed: list[Session]) -> Session | None:
        """Return the refused charge before a running charge, if a stop without an id may end the refused one again.

        That is possible if the station knows the ids of accepted charges, and the connector is still charging.
        Registers can't tell the charges apart if both begin at the same value.
        """
        is_charging = session.reason is None and self._connectors.status_of(session.point_id) in IN_USE
        if not (self._knows_ids and is_charging and stop.transaction_id in NO_IDS):
            return None
        last = max(
            (closed_session for closed_session in closed if closed_session.point_id == session.point_id),
            key=_order,
            default=None,
        )
        has_own_card = stop.id_tag is not None and canonical_tag(stop.id_tag) == session.id_tag
        may_be_refused = stop.reason == "DeAuthorized" or (session.meter_start_wh == 0 and not has_own_card)
        return last if last is not None and last.reason == NOT_RESERVED and may_be_refused else None

    def _pending_ended_by(self, stop: TransactionReport, session: Session | None) -> str | None:
        """Return the id of the pending transaction that a stop ends, unless ``session`` fits the stop better."""
        for transaction in reversed(self._connectors.record.pending):
            has_card = stop.id_tag is None or canonical_tag(stop.id_tag) == canonical_tag(
                transaction.id_tag or stop.id_tag
            )
            if not has_card or transaction.ended_ms is not None or not transaction.readings or stop.stop_wh is None:
                continue
            rise_wh = stop.stop_wh - transaction.readings[-1][1]
            if rise_wh >= 0 and (session is None or rise_wh < abs(stop.stop_wh - (session.meter_stop_wh or 0))):
                return transaction.id
        return None

    def _of_samples(self, report: TransactionReport, point: Point | None, former: Session | None = None) -> Match:
        """Match samples that name no running charge to the charge running at the samples' connector."""
        session = None if point is None else self._running(point)
        if session is not None and session is not former:
            if report.transaction_id is not None:
                # No reading is dated after the node's time, which may have been set back to before the start.
                began_ms = min(session.started_ms, self._clock.now_ms())
                is_in_time = all(
                    at_ms >= began_ms - _CLOCK_MS or _register_shows_order(session, at_ms, register_wh)
                    for at_ms, register_wh in report.readings
                )
                if is_in_time and report.phase is Phase.UPDATED:
                    self._sample_ids[session.point_id] = session.id, report.transaction_id
                if is_in_time:
                    return _as_samples(report, session)
            elif session.reason is None:
                # Samples without an id overtake a backlog, in which the charge may have ended
                is_early = self._cards.may_be_backlog(session.metered_ms or session.started_ms)
                return _as_samples(replace(report, readings=(), samples=()) if is_early else report, session)
        cause = UnassignedCause.NO_CHARGE if former is None else UnassignedCause.AFTER_END
        if point is None and report.connector is not None:
            cause = UnassignedCause.NO_POINT
        return Match(report.transaction_id or "", report, cause=cause, former=former or _last_at(point))

    async def _up_to_end(self, session: Session, report: TransactionReport) -> list[Match]:
        """Match a report to a charge, up to the charge's end.

        What the meter counted afterwards belongs to another charge, or to none.
        """
        name = session.transaction_id or ""
        point = self._node_actor.point(session.point_id)
        if point is None or session is point.session or report.phase is Phase.STARTED:
            return [Match(name, report, session)]
        if session.is_open:
            stored = await self._closed_at([point]) if report.phase is Phase.ENDED else []
            known = (point.session, point.ended_session, *point.open_sessions.values(), *stored)
            own, later = _before_next(session, _next_after(session, known), report)
        else:
            own, later = _before_end(session, report)
            if report.phase is Phase.UPDATED:  # its end here may be later than at the station
                known = (point.session, point.ended_session, *point.open_sessions.values())
                own, of_next = _before_next(session, _next_after(session, known), own)
                later = (*of_next, *later)
        if not later:
            return [Match(name, own, session)]
        rest = replace(report, readings=later)
        if report.phase is Phase.UPDATED:
            point = point if report.connector is None else self._connectors.point(report.connector) or point
        elif not session.is_open:
            if (other := self._ended_under_old_id(session, report, later)) is not None:
                return [Match(other.transaction_id or "", rest, other)]
            running = self._running(point)
            if running is not None and self._is_second_stop(report, session, running):
                return [
                    Match(name, own, session)
                ]  # the running charge reports that energy itself, maybe on another scale
        return [Match(name, own, session), self._of_samples(replace(rest, signed=()), point, session)]

    def _ended_under_old_id(self, closed: Session, whole: TransactionReport, later: _Readings) -> Session | None:
        """Return the running charge that is ended by a stop with the id of a closed charge.

        The stop's card or the connector's state must support the match, because otherwise the stop may be a second stop
        of the closed charge. ``later``: the stop's readings that the closed bill doesn't have.
        """
        stop = replace(whole, readings=later)
        session, _ = ended_by(self._connectors, stop) if stop.seq_no is None else (None, None)
        if session is None or not session.is_open or self._is_second_stop(whole, closed, session):
            return None
        card = None if not stop.id_tag else canonical_tag(stop.id_tag)
        if card is not None and session.id_tag != closed.id_tag:
            return session if card == session.id_tag else None
        is_idle = self._connectors.status_of(session.point_id) in ("Available", "Finishing")
        if is_idle and not self._cards.may_be_backlog(stop.at_ms):  # states overtake a backlog
            return session
        closed_at = self._node_actor.point(closed.point_id)
        return session if closed_at is None or self._running(closed_at) is None else None

    def _is_second_stop(self, stop: TransactionReport, closed: Session, running: Session) -> bool:
        """Whether a stop certainly belongs to the closed charge, because the running charge has another id or start."""
        if stop.seq_no is not None or self.sample_id(running) not in (None, stop.transaction_id):
            return True
        first_ms, first_wh = stop.readings[0]
        has_old_start = len(stop.readings) > 1 and first_wh == closed.meter_start_wh
        return has_old_start and (first_wh != running.meter_start_wh or first_ms < running.started_ms)

    def _running(self, point: Point) -> Session | None:
        """Return the charge that the station is running at a point, as far as the node knows.

        The point may have ended the session already.
        """
        if point.session is not None and point.session.station_id == self._id:
            return point.session
        known = (point.ended_session, *point.open_sessions.values())
        for session in reversed(point.open_sessions.values()):
            if session.station_id == self._id and session.reason != "station" and _next_after(session, known) is None:
                return session
        return None

    async def _session_named(self, name: str) -> Session | None:
        """Return a transaction's session: from memory while its end is awaited, or else from the store."""
        for point in self._connectors.points():
            if (session := transaction_of(point, self._id, name)) is not None:
                return session
        stored = await self._store.read(queries.find_transaction, self._id, name)
        former_point = None if stored is None else self._node_actor.point(stored.point_id)
        return stored if former_point is None else transaction_of(former_point, self._id, name) or stored

    async def _closed_at(self, points: Iterable[Point]) -> list[Session]:
        """Return the station's recent sessions at those points whose bills are closed."""
        found: list[Session] = []
        for point in points:
            recent = await self._store.read(
                list_bookings, ReadBookings(BookingKind.SESSIONS, _RECENT, point_id=point.id)
            )
            found += (record for record in recent if isinstance(record, Session) and record.station_id == self._id)
        return [session for session in found if not session.is_open]


def start_key(report: TransactionReport) -> str | None:
    """Return the ``Session.start_key`` of a report, or None if the report is not a start of OCPP 1.6."""
    return hashlib.sha256(report.wording.encode()).hexdigest()[:16] if report.wording else None


def follows(session: Session, began_ms: int, start_wh: int | None) -> bool:
    """Whether a charge of the same connector began after a session.

    The times may not show the order, because a clock stands still or was set back. A cumulative register does show it.
    """
    before_wh = session.meter_start_wh
    if before_wh and start_wh is not None and start_wh > before_wh:
        return True
    if began_ms == session.started_ms:
        return not start_wh or start_wh >= (before_wh or 0)
    return began_ms > session.started_ms


def _register_shows_order(session: Session, at_ms: int, register_wh: int) -> bool:
    """Whether a cumulative register shows that a reading came after a session's start, whatever the clock has said."""
    start_wh = session.meter_start_wh or 0
    return CHARGE_WH < start_wh < register_wh and continues(session, at_ms, register_wh, by_the_clock=False)


def _new_transaction_id(station_id: str, report: TransactionReport, attempt: int = 0) -> str:
    return str(number_for(f"{station_id} {report.wording}" + (f" {attempt}" if attempt else "")))


def _is_start_of(session: Session, start: TransactionReport) -> bool:
    """Whether ``start`` is the report that began a session. For older sessions, only card and register are known."""
    if session.start_key is not None:
        return session.start_key == start_key(start)
    register_wh = start.readings[0][1] if start.readings else 0
    is_in_time = session.is_open or start.at_ms <= (session.ended_ms or 0) + _CLOCK_MS
    has_register = register_wh == session.meter_start_wh if register_wh else is_in_time
    return has_register and session.id_tag == canonical_tag(start.id_tag or "")


def _has_lost_its_start(report: TransactionReport, point: Point | None) -> bool:
    """Whether a report belongs to a charge whose start the node doesn't have.

    That is the case if the report's id may be one that the node gave, and its readings come after the point's last
    bill.
    """
    name = report.transaction_id or ""
    if name in NO_IDS or not 0 < int(name) < 2**31 or point is None or not report.readings:
        return False
    if report.phase is Phase.ENDED and len({register_wh for _, register_wh in report.readings}) < 2:
        return False
    at_ms, register_wh = min(report.readings)
    last = _last_at(point)
    if last is None:
        return True
    is_billed = (last.meter_start_wh or 0) <= register_wh < (last.meter_stop_wh or 0) and bool(last.meter_start_wh)
    is_idle = report.phase is Phase.UPDATED and abs(register_wh - (last.meter_stop_wh or 0)) <= STANDBY_WH
    return at_ms >= (last.metered_ms or last.started_ms) and not is_billed and not is_idle


def _last_at(point: Point | None) -> Session | None:
    return None if point is None else point.session or point.ended_session


def _as_samples(report: TransactionReport, session: Session) -> Match:
    samples = TransactionReport(
        Phase.UPDATED,
        report.transaction_id,
        report.connector,
        None,
        report.at_ms,
        report.readings,
        samples=report.samples,
        signed=report.signed,
    )
    return Match(session.transaction_id or "", samples, session)


def _before_end(closed: Session, report: TransactionReport) -> tuple[TransactionReport, _Readings]:
    """Split a report into the part from before a closed charge's end, and the readings missing from the charge's
    bill.
    """
    ended_ms = max(closed.ended_ms or 0, closed.metered_ms or 0)
    stop_wh = closed.meter_stop_wh or 0
    if report.stop_wh is not None:
        is_known = report.stop_wh in (stop_wh, stop_wh + (closed.implausible_wh or 0), closed.implausible_wh)
        later: _Readings = () if is_known else ((report.at_ms, report.stop_wh),)
    else:
        later = tuple(reading for reading in report.readings if reading[0] >= ended_ms and reading[1] != stop_wh)
    own = replace(report, readings=tuple(reading for reading in report.readings if reading not in later))
    return (replace(own, card_use=None) if report.at_ms > ended_ms else own), later


def _next_after(session: Session, known: Iterable[Session | None]) -> Session | None:
    """Return the point's first charge after ``session``, both at the station and in the order of reports."""
    later = [
        other
        for other in known
        if other is not None
        and other.station_id == session.station_id
        and (other.is_open or other.energy_wh)
        and follows(session, other.started_ms, other.meter_start_wh)
        and _order(other) > _order(session)
    ]
    return min(later, key=_order, default=None)


def _order(session: Session) -> int:
    """Return the sequence number of the point's event that created a session."""
    return int(session.id.rpartition("-")[2])


def _before_next(
    session: Session, following: Session | None, report: TransactionReport
) -> tuple[TransactionReport, _Readings]:
    """Split a report into what a charge can have taken before the following one began, and later readings."""
    if following is None:
        return report, ()
    limit_wh = following.meter_start_wh
    if not limit_wh or limit_wh < (session.meter_start_wh or 0):  # each charge counts from 0
        limit_wh = None

    def is_later(at_ms: int, register_wh: int) -> bool:
        if register_wh == report.stop_wh:
            return limit_wh is not None and register_wh > limit_wh
        if limit_wh is not None and (session.meter_start_wh or 0) <= register_wh:
            return register_wh > limit_wh
        return at_ms > following.started_ms

    later = tuple(reading for reading in report.readings if is_later(*reading))
    own = replace(report, readings=tuple(reading for reading in report.readings if reading not in later))
    if limit_wh is not None and report.stop_wh is not None and report.stop_wh > limit_wh:
        own = replace(own, stop_wh=limit_wh)
    return own, later
