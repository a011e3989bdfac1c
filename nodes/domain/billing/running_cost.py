"""Rules for sessions under a tariff: which readings and states are kept, and which cost the events carry.

The other rules decide the energy, and price it per kWh. ``with_usage`` then completes their events. A session without a
tariff keeps only the states of its vehicle, so that the driver can be told when the car is full.
"""

from collections.abc import Sequence
from dataclasses import replace
from typing import Any

from nodes.domain.billing.usage import cost_of, idle_times, is_running
from nodes.domain.commands import (
    BeginTransaction,
    ChangePoint,
    Command,
    Meter,
    ReportChargeState,
    ReportTransaction,
    Stop,
)
from nodes.domain.events import (
    Event,
    SessionAttached,
    SessionMetered,
    SessionSettled,
    SessionStateChanged,
    SessionStopped,
)
from nodes.domain.point import Point
from nodes.domain.session import OF_BAY, OF_LINK, OF_SITE, OF_VEHICLE, ChargeState, Session
from nodes.domain.stations.meter import with_register
from nodes.domain.stations.transaction_rules import transaction_of

_Points = tuple[tuple[int, int], ...]

_SPACING_MS = 55_000
_POINTS_PER_SPACING = 240
"""Number of points after which a curve's spacing grows by another ``_SPACING_MS``.

A curve keeps a reading a minute at first, and fewer as it grows, because the session's row is written whole. A day has
up to 750 points.
"""
_STATES_MAX = 1_000
"""Maximum number of states of one session.

A station that reports more is flapping, and its car no longer counts as idle.
"""


def priced_session(point: Point, command: Command) -> Session | None:
    """Return the session that a command may change, if it has a tariff or the command reports its vehicle's state."""
    session = point.session
    if isinstance(command, ChangePoint) and not command.retired:
        return None
    if isinstance(command, (BeginTransaction, ReportTransaction)):
        is_by_app = isinstance(command, BeginTransaction) and session is not None and session.station_id is None
        session = transaction_of(point, command.station_id, command.transaction_id) or (session if is_by_app else None)
    elif isinstance(command, (Meter, Stop, ReportChargeState)) and not (session and session.id == command.session_id):
        session = point.open_sessions.get(command.session_id, point.ended_session)
        if session is not None and session.id != command.session_id:
            return None
    if session is None or session.tariff_id is not None:
        return session
    has_state = isinstance(command, (Meter, ReportChargeState)) and command.state in OF_VEHICLE
    return session if has_state else None


def with_usage(point: Point, session: Session, command: Command, events: Sequence[Event], now_ms: int) -> list[Event]:
    """Return the events of an accepted command about ``session``, with its new readings and states, and the tariff's cost."""
    if session.tariff_id is None:
        return _with_vehicle_state(session, command, events, now_ms)
    points = _new_points(session, command, events, now_ms)
    if not events and points and session is point.session:  # the meter stands still, but time may cost money
        events = [SessionMetered(**_reading(session))]
    elif events and isinstance(events[-1], SessionAttached) and events[-1].tariff_id and session is not point.session:
        end: dict[str, Any] = {
            "status": session.status,
            "stop_reason": session.stop_reason,
            "ended_ms": session.ended_ms,
        }
        events = [*events, SessionSettled(**end, **_reading(session))]  # its driver has another tariff
    done: list[Event] = []
    for event in events:
        if isinstance(event, SessionAttached):
            tariff_id = event.tariff_id or session.tariff_id
            session = replace(session, started_ms=event.started_ms, tariff_id=tariff_id)
        if isinstance(event, (SessionMetered, SessionStopped, SessionSettled)):
            session = _after(session, event, points)
            cost = cost_of(session, point, now_ms)
            idle = _idle(point, session, event, now_ms)
            done.append(replace(event, curve=points, cost_minor=cost, tariff_id=session.tariff_id, **idle))
        else:
            done.append(event)
    for report in _reported_states(session, command, events):
        if (entry := new_state(session, report, now_ms)) is not None:
            session = replace(session, states=(*session.states, entry))
            cost = cost_of(session, point, now_ms)
            times = idle_times(session, point, now_ms)
            done.append(SessionStateChanged(session.id, entry[1], entry[0], cost, *times, session.tariff_id))
    return done


def _with_vehicle_state(session: Session, command: Command, events: Sequence[Event], now_ms: int) -> list[Event]:
    """Return the events of a session without a tariff, plus its vehicle's new state, which doesn't affect the cost."""
    done = list(events)
    cost_minor = next((event.cost_minor for event in events if isinstance(event, SessionMetered)), session.cost_minor)
    for report in _reported_states(session, command, events):
        if (entry := new_state(session, report, now_ms)) is not None:
            at_ms, state = entry
            done.append(SessionStateChanged(session.id, state, at_ms, cost_minor))
    return done


def _reported_states(session: Session, command: Command, events: Sequence[Event]) -> list[ReportChargeState]:
    match command, events:
        case ReportChargeState() as report, _:
            return [report]
        case Meter(state=str(state)), _ if session.station_id is None:
            return [ReportChargeState(session.id, ChargeState(state))]
        case BeginTransaction(began_ms=began_ms), [SessionAttached()] if session.station_id is None:
            # Started by app: nothing was offered until the car was plugged in
            waited = (ChargeState.PAUSED, session.started_ms), (ChargeState.CHARGING, began_ms)
            return [
                ReportChargeState(session.id, *timed_state) for timed_state in waited if began_ms > session.started_ms
            ]
    return []


def new_state(session: Session, command: ReportChargeState, now_ms: int) -> tuple[int, str] | None:
    """Return the entry that a report adds to a session's states, or None if the report says nothing new.

    Within a track, times never decrease.
    """
    state = command.state
    at_ms = now_ms if command.at_ms is None else min(command.at_ms, now_ms)
    if state in OF_BAY:
        last_ms, last = session.last_of(OF_BAY)
        # The clock may have been set since the stop, after which no report shows that.
        # Without a time of the station, the least lag counts even if it isn't steady: the doubt is not the driver's.
        at_ms = min(at_ms, now_ms - (session.lag_ms or 0 if at_ms == now_ms else session.clock_error_ms))
        return None if last == state else (max(last_ms, at_ms) if session.is_parked else at_ms, state.value)
    if not (is_running(session) or (session.is_parked and state in OF_LINK)):
        return None
    if state in OF_LINK:  # its time is the node's
        at_ms -= session.clock_error_ms
    vehicle, site, link = map(session.last_of, (OF_VEHICLE, OF_SITE, OF_LINK))
    if len(session.states) >= _STATES_MAX:
        if session.is_parked:
            return session.last_of(OF_BAY)[0], ChargeState.CLEARED.value
        return (max(vehicle[0], at_ms), ChargeState.PAUSED.value) if vehicle[1] == ChargeState.IDLE else None
    if state is ChargeState.UNUSED and session.idle_since_ms is None:
        state = ChargeState.LIMITED
    last_ms, last = vehicle if state in OF_VEHICLE else site if state in OF_SITE else link
    is_known = (last == state and state is not ChargeState.LOWERED) or (at_ms, state) in session.states
    # A site takes back what a full car doesn't use. It reports that only to a session under a tariff.
    is_taken_back = site[1] == ChargeState.UNUSED or (session.tariff_id is None and vehicle[1] == ChargeState.IDLE)
    if is_known or (command.is_by_limit and is_taken_back):
        return None
    if state is ChargeState.IDLE:
        if at_ms < session.started_ms:  # the status has another clock than the transaction, or is from before it
            at_ms = now_ms
        elif at_ms < last_ms:  # overtaken
            return None
        at_ms = max(at_ms, site[0])  # it may be the effect of the site's last limit, whatever the station's clock says
    if command.is_silent:
        heard_ms = session.last_of(OF_BAY)[0] if session.is_parked else vehicle[0]
        at_ms = max(at_ms, heard_ms, link[0], session.curve[-1][0] if session.curve else 0)
    if state is ChargeState.OFFLINE:  # a vehicle's state may have the time of a site's limit, which is the node's
        at_ms = min(at_ms, now_ms - (session.lag_ms or 0))
    return max(at_ms, last_ms), state.value


def _new_points(session: Session, command: Command, events: Sequence[Event], now_ms: int) -> _Points:
    """Return new points for the session's curve. They replace the curve from the time of the first point on."""
    read = next(
        (event for event in events if isinstance(event, (SessionMetered, SessionStopped, SessionSettled))), None
    )
    energy_wh = session.energy_wh if read is None else read.energy_wh
    if isinstance(command, Meter) and session.station_id is None and is_running(session):
        return ((now_ms, energy_wh),) if _is_due(session, (), now_ms) else ()
    if isinstance(command, BeginTransaction) and (missing_wh := energy_wh - session.energy_wh):  # it was overtaken
        return tuple((at_ms, wh + missing_wh) for at_ms, wh in ((session.started_ms, 0), *session.curve))
    if not isinstance(command, ReportTransaction) or not session.is_open:
        return ()
    points: list[tuple[int, int]] = []
    sampled = session
    until_ms = min(command.ended_ms or now_ms, now_ms)
    for at_ms, register_wh in sorted(command.readings):
        sampled = with_register(sampled, min(at_ms, until_ms), register_wh)
        if sampled.meter_stop_wh == register_wh and _is_due(session, points, min(at_ms, until_ms)):
            points.append((min(at_ms, until_ms), sampled.energy_wh))
    if command.ended_ms is not None and command.reason is not None:
        stop_ms = max(until_ms, session.curve[-1][0] if session.curve else session.started_ms)
        points = [*(point for point in points if point[0] < stop_ms), (stop_ms, energy_wh)]
    return tuple(points)


def _is_due(session: Session, new: Sequence[tuple[int, int]], at_ms: int) -> bool:
    last_ms = (new or session.curve or [(session.started_ms, 0)])[-1][0]
    return at_ms - last_ms >= _SPACING_MS * (1 + (len(session.curve) + len(new)) // _POINTS_PER_SPACING)


def _reading(session: Session) -> dict[str, Any]:
    """Return the members of an event that repeats a session's last reading."""
    names = ("energy_wh", "cost_minor", "implausible_wh", "meter_stop_wh", "meter_peak_wh")
    same = {name: getattr(session, name) for name in names}
    return same | {"session_id": session.id, "metered_ms": session.metered_ms or session.started_ms}


def _after(session: Session, event: SessionMetered | SessionStopped | SessionSettled, points: _Points) -> Session:
    """Return a copy of the session with the event's changes to its usage."""
    read = replace(session, energy_wh=event.energy_wh, metered_ms=event.metered_ms, curve=session.curve_with(points))
    if isinstance(event, SessionStopped):
        read.status = event.status
        read.reason = event.reason
        read.stop_reason = event.stop_reason
        read.ended_ms = event.end_ms if event.stopped_ms is None else event.stopped_ms
    elif isinstance(event, SessionSettled) and event.ended_ms is not None:
        read.ended_ms = event.ended_ms
        read.stop_reason = event.stop_reason
    return read


def _idle(point: Point, session: Session, event: Event, now_ms: int) -> dict[str, Any]:
    if not isinstance(event, SessionMetered):
        return {}
    since_ms, fee_from_ms = idle_times(session, point, now_ms)
    return {"idle_since_ms": since_ms, "idle_fee_from_ms": fee_from_ms}
