"""Finds the charge for a start or stop of OCPP 1.6 whose transaction id is missing, made up or mangled.

Stations send -1 or 0 if they never received the id. Such a stop is compared with all open charges of the station,
refused charges included, and the first difference in ``_Evidence`` decides. The stop ends no charge if two charges fit
equally well (``_best``), if it repeats a closed charge's stop or may do so (``_repeated``, ``_may_be_repeated``), or if
the evidence is too weak (``_suffices``). The evidence is too weak if the stop is older than the charge, if only the
card fits at a station with several connectors, or if the stop says ``DeAuthorized`` of an accepted charge.
"""

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from nodes.domain.point import Point
from nodes.domain.session import Session
from nodes.domain.stations.meter import continues
from nodes.domain.stations.station import canonical_tag
from nodes.domain.stations.transaction_rules import NOT_RESERVED
from nodes.features.stations.connectors import IN_USE, Connectors
from nodes.features.stations.ocpp.messages import TransactionReport
from nodes.features.stations.transactions.pending import STANDBY_WH

NO_IDS = ("-1", "0")
"""Placeholder transaction ids, sent by stations that never received the real id."""
_CHARGE_WH = 100_000
"""Register value that meters which count each charge from 0 seldom exceed."""
_CLOCK_MS = 60_000
"""Tolerance within which two timestamps of one station may be out of order."""
_REFUSED = "DeAuthorized"


class _Evidence(NamedTuple):
    """The evidence that a stop belongs to a charge, with the strongest field first."""

    has_its_start: bool
    """The stop's own samples begin with the charge's start."""
    register_fits: bool
    card: int
    """1: the stop has the charge's card; -1: the stop has another card; 0: the stop has no card."""
    is_latest: bool
    """No other charge began at the connector between this charge's start and the stop."""
    is_timely: bool
    """The node had not found the charge to be over before the stop's time."""
    id: int
    """1: the station uses the stop's id for the charge; -1: the station uses another id; 0: unknown."""
    register_is_equal: bool
    refusal_agrees: bool
    """A refused charge ends as ``DeAuthorized`` or without energy; others don't."""
    end_is_due: bool
    register_fits_the_time: bool


def begun_again(connectors: Connectors, start: TransactionReport) -> str | None:
    """Return the id of the running transaction that a start repeats with another time.

    A new transaction can't begin at the same register after energy has flowed, unless the meter counts each transaction
    from 0.
    """
    point = connectors.point(start.connector)
    session = None if point is None else point.session
    if session is None or session.station_id != connectors.id or not (session.meter_start_wh and session.energy_wh):
        return None
    is_same = _register_of(start) == session.meter_start_wh and session.id_tag == canonical_tag(start.id_tag or "")
    return session.transaction_id if is_same else None


def ended_by(
    connectors: Connectors,
    stop: TransactionReport,
    closed: Sequence[Session] = (),
    sample_ids: Mapping[str, str | None] | None = None,
) -> tuple[Session, Point] | tuple[None, None]:
    """Return the session that a stop ends or has already ended, and its point, if the match is beyond doubt.

    ``closed``: recent sessions that are no longer in memory. ``sample_ids``: by session, the transaction id that the
    station uses.
    """
    points = {point.id: point for point in connectors.points()}
    in_memory = (candidate for point in points.values() for candidate in (point.session, *point.open_sessions.values()))
    running = [candidate for candidate in in_memory if candidate is not None and candidate.station_id == connectors.id]
    last = (point.ended_session for point in points.values())
    over = [
        candidate
        for candidate in (*last, *closed)
        if candidate and candidate.station_id == connectors.id and not candidate.is_open
    ]
    session = _repeated(stop, over, running)
    if session is None:
        known = [*running, *over]
        weighed = [
            (candidate, _evidence(connectors, stop, candidate, sample_ids or {}, known)) for candidate in running
        ]
        doubtful = [candidate for candidate, evidence in weighed if _may_be_repeated(stop, candidate, evidence, over)]
        if not any(
            0 < (closed_session.meter_stop_wh or 0) == _register_of(stop) for closed_session in doubtful
        ):  # else it is that meter's
            others = (candidate for candidate in weighed if candidate[0] not in doubtful)
            session = _best(stop, [other for other in others if _suffices(connectors, stop, *other, over)])
    if session is None:  # the same register at another time: a repetition by a station whose clock is ahead
        session = next(
            (closed_session for closed_session in over if closed_session.meter_stop_wh == _register_of(stop)), None
        )
    return (None, None) if session is None else (session, points[session.point_id])


def _repeated(stop: TransactionReport, closed: Sequence[Session], running: Sequence[Session]) -> Session | None:
    """Return the closed session whose stop is being repeated, judging by the start or the register.

    Low registers may be equal by chance, and the connector's next charge begins at the same register. In these cases
    the time has to be equal, too.
    """
    register_wh = _register_of(stop)
    begun = _begun_as(stop, [*running, *closed])
    has_running_start = any(candidate in begun for candidate in running)
    for session in closed:
        has_its_start = session in begun
        if has_its_start and not has_running_start:
            return session
        if has_running_start and not has_its_start:
            continue
        if register_wh is None or register_wh != session.meter_stop_wh:
            continue
        is_followed = any(
            candidate.meter_start_wh == register_wh and _card(stop, candidate) >= 0 for candidate in running
        )
        if stop.at_ms in (session.ended_ms, session.metered_ms) or (register_wh > _CHARGE_WH and not is_followed):
            return session
    return None


def _evidence(
    connectors: Connectors,
    stop: TransactionReport,
    session: Session,
    sample_ids: Mapping[str, str | None],
    known: Sequence[Session],
) -> _Evidence:
    register_wh = _register_of(stop)
    start_wh = session.meter_start_wh or 0
    took_nothing = register_wh is not None and 0 <= register_wh - start_wh <= STANDBY_WH
    is_timely = session.reason != "station" or stop.at_ms <= (session.ended_ms or 0) + _CLOCK_MS
    used_id = sample_ids.get(session.id)
    starts_ms = (other.started_ms for other in known if other.point_id == session.point_id)
    return _Evidence(
        has_its_start=session in _begun_as(stop, known),
        register_fits=register_wh is not None and continues(session, stop.at_ms, register_wh, by_the_clock=False),
        card=_card(stop, session),
        is_latest=not any(session.started_ms < start_ms < stop.at_ms for start_ms in starts_ms),
        is_timely=is_timely,
        id=0 if used_id is None else 1 if used_id == stop.transaction_id else -1,
        register_is_equal=register_wh == session.meter_stop_wh,
        refusal_agrees=(session.reason == NOT_RESERVED) == (stop.reason == _REFUSED or took_nothing),
        end_is_due=is_timely and _is_due(connectors, session),
        register_fits_the_time=register_wh is not None
        and continues(session, stop.at_ms, register_wh, by_the_clock=True),
    )


def _begun_as(stop: TransactionReport, sessions: Sequence[Session]) -> list[Session]:
    """Return the charges whose start may be a stop's first sample.

    A charge without energy has the same start register as the next charge. So the nearest time decides, unless the
    station's clock is too wrong for that.
    """

    def distance_ms(session: Session) -> int:
        return min(abs(session.started_ms - stop.readings[0][0]), _CLOCK_MS)

    fitting = [session for session in sessions if _has_start_of(stop, session)]
    least_ms = min(map(distance_ms, fitting), default=0)
    return [session for session in fitting if distance_ms(session) == least_ms]


def _has_start_of(stop: TransactionReport, session: Session) -> bool:
    """Whether a stop's own samples begin with a charge's start.

    Many charges begin at register 0. In that case the time has to be equal too, or the samples must include the
    charge's last sample.
    """
    if len(stop.readings) < 2:
        return False
    at_ms, register_wh = stop.readings[0]
    has_last_sample = session.energy_wh > 0 and (session.metered_ms, session.meter_stop_wh) in stop.readings
    return register_wh == session.meter_start_wh and (register_wh > 0 or at_ms == session.started_ms or has_last_sample)


def _is_due(connectors: Connectors, session: Session) -> bool:
    """Whether a charge's end is expected: the connector is no longer in use, or the node has ended the charge."""
    if session.reason not in (None, NOT_RESERVED):
        return True
    return connectors.status_of(session.point_id) not in (None, *IN_USE)


def _may_be_repeated(stop: TransactionReport, session: Session, evidence: _Evidence, closed: Sequence[Session]) -> bool:
    """Whether a stop in a charge's first minute may equally be the repeated stop of a closed charge.

    Closing the new charge in error would lose its energy; leaving the charge open loses none.
    """
    has_just_begun = session.reason is None and stop.at_ms < session.started_ms + _CLOCK_MS
    is_known = any(
        closed_session.meter_stop_wh == (_register_of(stop) or 0) and _card(stop, closed_session) >= 0
        for closed_session in closed
    )
    return is_known and has_just_begun and not evidence.end_is_due


def _suffices(
    connectors: Connectors, stop: TransactionReport, session: Session, evidence: _Evidence, closed: Sequence[Session]
) -> bool:
    """Whether the evidence suffices to match a stop to a charge, provided that no other charge fits better."""
    register_wh = _register_of(stop) or 0
    start_wh = session.meter_start_wh or 0
    is_unread = register_wh in (0, start_wh)
    if stop.at_ms < session.started_ms - _CLOCK_MS and (register_wh <= start_wh or start_wh == 0):
        return False  # it is older than the charge
    if not (evidence.is_latest or evidence.has_its_start or evidence.register_is_equal):
        return False
    is_only = session.reason is None and connectors.point(None) is not None
    is_of_refused_card = stop.reason == _REFUSED and session.reason != NOT_RESERVED
    if is_of_refused_card and not (is_only or evidence.has_its_start or evidence.end_is_due):
        return False  # the same card may have been refused at another connector
    if evidence.card < 0:  # a card of the same group may stop a charge
        is_of_other = stop.reason == _REFUSED or any(_card(stop, closed_session) > 0 for closed_session in closed)
        if is_of_other and not (evidence.end_is_due and evidence.register_fits and stop.reason != _REFUSED):
            return False
        return is_only or (evidence.register_fits and (evidence.end_is_due or evidence.id > 0))
    if is_only or evidence.has_its_start or evidence.register_fits_the_time:
        return True
    if evidence.register_fits:
        return evidence.card > 0 or evidence.end_is_due or evidence.id > 0
    return evidence.end_is_due and (is_unread or evidence.card > 0)


def _best(stop: TransactionReport, fitting: Sequence[tuple[Session, _Evidence]]) -> Session | None:
    """Return the charge with the strongest evidence.

    In a tie between charges that all have energy, the charge whose last sample is by far the nearest wins.
    """
    strongest = max((evidence for _, evidence in fitting), default=None)
    best = [session for session, evidence in fitting if evidence == strongest]
    if len(best) < 2:
        return next(iter(best), None)
    if not all(candidate.energy_wh for candidate in best):
        return None

    def distance_wh(session: Session) -> int:
        return abs((_register_of(stop) or 0) - (session.meter_stop_wh or 0))

    nearest, second, *_ = sorted(best, key=distance_wh)
    return nearest if 4 * distance_wh(nearest) < distance_wh(second) else None


def _card(stop: TransactionReport, session: Session) -> int:
    if not stop.id_tag:
        return 0
    return 1 if canonical_tag(stop.id_tag) == session.id_tag else -1


def _register_of(report: TransactionReport) -> int | None:
    """Return ``meterStart`` or ``meterStop``."""
    return report.readings[-1][1] if report.readings else None
