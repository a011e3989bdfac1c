"""Finds the sessions of stations of OCPP 1.6 that never heard the id of their transaction."""

from collections.abc import Callable

from nodes.domain.point import Point
from nodes.domain.session import Session
from nodes.domain.station import canonical_tag
from nodes.ocpp.connectors import IN_USE, Connectors
from nodes.ocpp.messages import TransactionReport

NO_IDS = ("-1", "0")
"""What such stations send in its place."""
_CHARGE_WH = 100_000
"""More than a car takes between two readings. Meters that count each charge from 0 seldom show more."""


def begun_again(connectors: Connectors, start: TransactionReport) -> str | None:
    """Return the id of the running transaction that a start repeats with another time. A new one can't begin at the same
    register after energy has flowed, unless the meter counts each from 0.
    """
    point = connectors.point(start.connector)
    session = None if point is None else point.session
    if session is None or session.station_id != connectors.id or not (session.meter_start_wh and session.energy_wh):
        return None
    is_same = _register_of(start) == session.meter_start_wh and session.id_tag == canonical_tag(start.id_tag or "")
    return session.transaction_id if is_same else None


def ended_by(connectors: Connectors, stop: TransactionReport) -> tuple[Session, Point] | tuple[None, None]:
    """Return the session that a stop ends, or has ended before, if there is no doubt which it is.

    It has the stop's card; without one, its connector is no longer in use; or the station has no other connector. Among
    several, the connectors' states and then the registers decide.
    """
    running: list[tuple[Session, Point, bool]] = []
    for each in connectors.record.connectors:
        if (point := connectors.point(each.connector)) is None:
            continue
        if point.session is not None and point.session.is_open:
            is_idle = connectors.status.get(each.connector, IN_USE[0]) not in IN_USE
            fits = is_idle if stop.id_tag is None else canonical_tag(stop.id_tag) == point.session.id_tag
            if fits or point is connectors.point(None):
                running.append((point.session, point, is_idle))
        elif (last := point.ended_session) is not None and last.station_id == connectors.id and _repeats(stop, last):
            return last, point
    tests: tuple[Callable[[Session, bool], bool], ...] = (
        lambda _, is_idle: is_idle,
        lambda session, _: 0 <= (_register_of(stop) or 0) - (session.meter_stop_wh or 0) <= _CHARGE_WH,
    )
    for test in tests:
        running = [each for each in running if test(each[0], each[2])] or running
    return running[0][:2] if len(running) == 1 else (None, None)


def _repeats(stop: TransactionReport, session: Session) -> bool:
    """Whether a stop has closed that session. Low registers may be equal by chance, so the time has to be, too."""
    register_wh = _register_of(stop)
    if session.is_open or register_wh is None or register_wh != session.meter_stop_wh:
        return False
    return register_wh > _CHARGE_WH or stop.at_ms == session.ended_ms


def _register_of(report: TransactionReport) -> int | None:
    """Return ``meterStart`` or ``meterStop``."""
    return report.readings[-1][1] if report.readings else None
