"""Rules for the transactions of charging stations.

A station reports past facts, perhaps hours late, so its reports are not refused: all delivered energy is billed,
exactly once.
"""

from collections.abc import Sequence
from dataclasses import replace

from nodes.domain import ids
from nodes.domain.charging_rules import plug_in, stopped
from nodes.domain.commands import BeginTransaction, DropSession, PlugIn, ReportTransaction
from nodes.domain.events import (
    Event,
    PointChanged,
    ReservationReserved,
    SessionAttached,
    SessionMetered,
    SessionRecorded,
    SessionSettled,
    SessionStarted,
)
from nodes.domain.point import Point
from nodes.domain.refusals import Refusal, UnknownSession
from nodes.domain.session import Session
from nodes.domain.stations.meter import with_energy, with_register, with_stop, within_power
from nodes.domain.tariffs.rules import Offer, offer

NOT_RESERVED = "not-reserved"
"""Reason of a session that a station ran although the point wasn't free for its driver."""
BY_DRIVER = frozenset({"Local", "Remote", "EVDisconnected", "StoppedByEV", "SOCLimitReached", "EnergyLimitReached"})
"""OCPP's reasons for a stop that the driver or the car wanted."""


def transaction_of(point: Point, station_id: str, transaction_id: str) -> Session | None:
    """Return the session of a station's transaction, if it is in memory.

    If the id was reused, return the open session.
    """
    for session in (point.session, *point.open_sessions.values(), point.ended_session):
        if session is not None and (session.station_id, session.transaction_id) == (station_id, transaction_id):
            return session
    return None


def decide_transaction(
    point: Point, command: BeginTransaction | ReportTransaction | DropSession, now_ms: int
) -> Sequence[Event] | Refusal:
    """Return the events of a station's report, or the refusal if its transaction is unknown."""
    match command:
        case BeginTransaction():
            return _begin(point, command, now_ms)
        case ReportTransaction():
            return _report(point, command, now_ms)
        case DropSession():
            return _drop(point, command, now_ms)


def gets_window(point: Point, command: BeginTransaction, now_ms: int) -> bool:
    """Whether the point is free for a new transaction."""
    return not any(isinstance(event, SessionRecorded) for event in _begin(point, command, now_ms))


def _begin(point: Point, command: BeginTransaction, now_ms: int) -> Sequence[Event]:
    """Start the session of a transaction.

    1. It is known: nothing, unless this is the real beginning, which comes after what followed it.
    2. The session was started through the API: the transaction is attached to it.
    3. The driver has a reservation that can start, or nobody has one: as if the driver had plugged in here.
    4. Otherwise the session is recorded without a window.
    """
    began_ms = min(command.began_ms, now_ms)
    session = transaction_of(point, command.station_id, command.transaction_id)
    if session is not None and (session.is_open or not command.reuses_id):
        return _with_beginning(point, session, command, began_ms)
    active = point.session
    drivers = (command.driver_id, *command.group)
    if active is not None and active.station_id is None and active.driver_id in drivers:
        return [_attached(active, command, min(active.started_ms, began_ms))]  # the station's clock may differ
    if active is None and command.is_permitted:
        first = point.first()
        holder = first.driver_id if first is not None and first.driver_id in drivers else command.driver_id
        started = plug_in(point, PlugIn(holder), now_ms)
        if not isinstance(started, Refusal):
            return _at_station(started, command, began_ms)
    price = _offer(command) or offer(point.context.tariffs, point.spec, command.driver_id, began_ms)
    price_minor, currency, tariff_id, zone, _ = price
    return [
        SessionRecorded(
            session_id=ids.session_id(point.id, point.id_epoch, point.seq + 1),
            reservation_id=ids.reservation_id(point.id, point.id_epoch, point.seq + 1),
            driver_id=command.driver_id,
            start_ms=now_ms,
            began_ms=began_ms,
            max_power_w=point.spec.max_power_w,
            price_per_kwh_minor=price_minor,
            currency=currency,
            station_id=command.station_id,
            transaction_id=command.transaction_id,
            id_tag=command.id_tag,
            meter_start_wh=command.meter_start_wh,
            reason=NOT_RESERVED,
            start_key=command.start_key,
            tariff_id=tariff_id,
            time_zone=zone,
            watched_ms=command.watched_ms,
        )
    ]


def _end(point: Point, session: Session, command: ReportTransaction, ended_ms: int, now_ms: int) -> list[Event]:
    """End a running session. A pending fault begins in the same change, so that nobody is given the broken point."""
    reason = "driver" if command.reason in BY_DRIVER else "station"
    over = replace(stopped(session, session.energy_wh, now_ms, reason), stop_reason=command.reason, stopped_ms=ended_ms)
    if command.fault is None:
        return [over]
    return [replace(over, reason="fault"), PointChanged(point.spec, point.maintenance, command.fault)]


def _report(point: Point, command: ReportTransaction, now_ms: int) -> Sequence[Event] | Refusal:
    """Record readings, and the end. A session that is over for the point, because its window ended or it never had one, goes
    on being billed until the station has reported the end.
    """
    session = transaction_of(point, command.station_id, command.transaction_id)
    if session is None:
        return UnknownSession(command.transaction_id)
    if not session.is_open:
        command = _before_end(session, command)
    read = _with_readings(session, command, now_ms)
    ended_ms = None if command.ended_ms is None else max(session.started_ms, min(command.ended_ms, now_ms))
    if session is point.session:
        if ended_ms is not None:
            return [*_new_start(session, read), *_end(point, read, command, ended_ms, now_ms)]
        if read is session:
            return []
        return [*_new_start(session, read), _metered(read, now_ms)]
    closes = ended_ms is not None and command.reason is not None
    if read is session and not closes:
        return []
    settled = _settled(read, now_ms, command.reason if closes else session.stop_reason, ended_ms)
    return [*_new_start(session, read), settled]


def _before_end(closed: Session, command: ReportTransaction) -> ReportTransaction:
    """Reduce a report to the part that may still change a closed bill: samples from before an end without a reading."""
    since_ms = closed.metered_ms or closed.started_ms
    ended_ms = closed.ended_ms or 0
    samples = command.readings if command.ended_ms is None else ()
    in_time = tuple(sample for sample in samples if since_ms < sample[0] <= ended_ms)
    return ReportTransaction(command.station_id, command.transaction_id, in_time)


def _with_readings(session: Session, command: ReportTransaction, now_ms: int) -> Session:
    """Return the session after a report's samples, and after the register of its stop."""
    for at_ms, register_wh in _new_readings(session, command.readings):
        if register_wh != command.stop_wh:
            session = with_register(session, min(at_ms, now_ms), register_wh)
    has_late_samples = not session.is_open and bool(command.readings)
    if command.ended_ms is None and not has_late_samples:
        return session
    if command.ended_ms is None or command.stop_wh is None:
        return within_power(session)
    closed = with_stop(session, min(command.ended_ms, now_ms), command.stop_wh)
    is_stop_minus_start = closed.energy_wh == command.stop_wh - (closed.meter_start_wh or 0)
    if not is_stop_minus_start:
        closed = within_power(closed)
    # It may have ended here later than at the station. No sample from between may follow the stop.
    return replace(closed, metered_ms=max(closed.metered_ms or 0, session.ended_ms or 0))


def _new_readings(session: Session, readings: Sequence[tuple[int, int]]) -> list[tuple[int, int]]:
    """Return the readings in order, without readings from before the last known reading.

    Stations repeat readings at the end of a transaction. The times don't always reveal a repetition, because a clock
    may be ahead. But a register that is as high as before at the end of the report wasn't reset within the report.
    """
    ordered = sorted(readings)
    known_wh = session.meter_stop_wh
    if known_wh is None or not ordered or ordered[-1][1] < known_wh:
        return ordered
    return [(at_ms, register_wh) for at_ms, register_wh in ordered if register_wh >= known_wh]


def _drop(point: Point, command: DropSession, now_ms: int) -> Sequence[Event] | Refusal:
    """End a session that the station never began."""
    session = point.session
    if session is None or session.id != command.session_id:
        return UnknownSession(command.session_id)
    return [] if session.station_id is not None else [stopped(session, session.energy_wh, now_ms, "station")]


def _with_beginning(point: Point, session: Session, command: BeginTransaction, began_ms: int) -> Sequence[Event]:
    """Return the events for a transaction's start that is reported after the transaction's later messages.

    The events add the facts that only the start has: the card, and the energy delivered before the first known reading.
    """
    whole = session
    start_wh = session.meter_start_wh
    started_ms = session.started_ms
    if (session.id_tag is None or command.replaces_card) and command.id_tag is not None:
        whole = replace(session, driver_id=command.driver_id, id_tag=command.id_tag)
    first_wh = command.meter_start_wh
    if start_wh is not None and first_wh is not None and (began_ms < started_ms or first_wh < start_wh):
        began_ms = min(began_ms, started_ms)
        beginning = replace(session, started_ms=began_ms, metered_ms=None, meter_stop_wh=first_wh, energy_wh=0)
        missing_wh = with_register(beginning, started_ms, start_wh).energy_wh
        if missing_wh:
            whole = with_energy(whole, session.energy_wh + missing_wh)
            start_wh = first_wh
            started_ms = began_ms
    if whole is session:
        return []
    began = command.station_id, command.transaction_id, whole.id_tag, start_wh, started_ms
    attached = SessionAttached(session.id, *began, whole.driver_id, session.start_key)
    if whole.driver_id != session.driver_id and (price := _of_new_driver(point, session, command)) is not None:
        attached = replace(attached, tariff_id=price.tariff_id, price_per_kwh_minor=price.price_per_kwh_minor)
    if whole.energy_wh == session.energy_wh:
        return [attached]
    if session is point.session:
        return [attached, _metered(whole, session.started_ms)]
    return [attached, _settled(whole, session.started_ms, session.stop_reason, None)]


def _of_new_driver(point: Point, session: Session, command: BeginTransaction) -> Offer | None:
    """Return the tariff of a driver whose card came after the plug, if it differs from the session's tariff.

    A tariff that was reserved stays.
    """
    price = _offer(command)
    held = point.reservations.get(session.reservation_id)
    if price is None or session.tariff_id is None or price.tariff_id in (None, session.tariff_id):
        return None
    is_comparable = (price.currency, price.time_zone) == (session.currency, session.time_zone)
    return price if is_comparable and (held is None or held.open_ended) else None


def _new_start(session: Session, read: Session) -> list[Event]:
    """Return the event for a start that a reading has corrected (``with_stop``)."""
    if read.meter_start_wh == session.meter_start_wh:
        return []
    assert session.station_id is not None and session.transaction_id is not None
    began = session.station_id, session.transaction_id, session.id_tag, read.meter_start_wh, session.started_ms
    return [SessionAttached(session.id, *began, session.driver_id, session.start_key)]


def _metered_ms(read: Session, now_ms: int) -> int:
    """Return the time of the last reading.

    Without a reading, return now, or the session's start if the station's clock may be far behind.
    """
    return read.metered_ms or (now_ms if read.lag_ms is None else read.started_ms)


def _metered(read: Session, now_ms: int) -> SessionMetered:
    return SessionMetered(
        session_id=read.id,
        energy_wh=read.energy_wh,
        metered_ms=_metered_ms(read, now_ms),
        cost_minor=read.cost_minor,
        implausible_wh=read.implausible_wh,
        meter_stop_wh=read.meter_stop_wh,
        meter_peak_wh=read.meter_peak_wh,
    )


def _attached(session: Session, command: BeginTransaction, started_ms: int) -> SessionAttached:
    return SessionAttached(
        session_id=session.id,
        station_id=command.station_id,
        transaction_id=command.transaction_id,
        id_tag=command.id_tag,
        meter_start_wh=command.meter_start_wh,
        started_ms=started_ms,
        driver_id=command.driver_id,
        start_key=command.start_key,
    )


def _at_station(started: Sequence[Event], command: BeginTransaction, began_ms: int) -> list[Event]:
    """Add a station's transaction to the events of a plug-in.

    A charge without a reservation gets the price that was in force when the charge began.
    """
    is_new = any(isinstance(event, ReservationReserved) for event in started)
    price = _offer(command) if is_new else None
    return [_priced(_of_station(event, command, began_ms), price) for event in started]


def _of_station(event: Event, command: BeginTransaction, began_ms: int) -> Event:
    if not isinstance(event, SessionStarted):
        return event
    return replace(
        event,
        driver_id=command.driver_id,
        station_id=command.station_id,
        transaction_id=command.transaction_id,
        id_tag=command.id_tag,
        meter_start_wh=command.meter_start_wh,
        began_ms=began_ms,
        start_key=command.start_key,
        awaits_car=False,
        watched_ms=command.watched_ms,
    )


def _offer(command: BeginTransaction) -> Offer | None:
    return None if command.price is None else Offer(*command.price, command.tariff_id, command.time_zone)


def _priced(event: Event, price: Offer | None) -> Event:
    if price is None or not isinstance(event, (ReservationReserved, SessionStarted)):
        return event
    price_minor, currency, tariff_id, zone, _ = price
    return replace(event, price_per_kwh_minor=price_minor, currency=currency, tariff_id=tariff_id, time_zone=zone)


def _settled(read: Session, now_ms: int, stop_reason: str | None, ended_ms: int | None) -> SessionSettled:
    """Return the event that updates the bill of a session that has ended at its point.

    ``ended_ms`` counts only for a session without a window. Other sessions ended when their window did.
    """
    return SessionSettled(
        session_id=read.id,
        status=read.status,
        energy_wh=read.energy_wh,
        cost_minor=read.cost_minor,
        implausible_wh=read.implausible_wh,
        metered_ms=_metered_ms(read, now_ms),
        meter_stop_wh=read.meter_stop_wh,
        meter_peak_wh=read.meter_peak_wh,
        stop_reason=stop_reason,
        ended_ms=ended_ms if ended_ms is not None and read.reason == NOT_RESERVED else read.ended_ms,
    )
