"""Responses to commands and queries about a point."""

from collections.abc import Iterable
from itertools import islice

import orjson

from nodes.domain import refusals
from nodes.domain.apply import Subject
from nodes.domain.commands import (
    BeginTransaction,
    Cancel,
    ChangePoint,
    ClearFault,
    Command,
    CommitStop,
    CreatePoint,
    Meter,
    MoveReservation,
    NoteClock,
    PlugIn,
    PrepareStop,
    Relocate,
    ReportChargeState,
    ReportFault,
    ReportStationState,
    ReportTransaction,
    Reserve,
    ReserveAny,
    ReserveNow,
    StartReservation,
    StateNeeds,
    Stop,
)
from nodes.domain.frozen import replaced
from nodes.domain.point import Point
from nodes.domain.refusals import Refusal, ReservationOver, SessionOver, UnknownReservation, UnknownSession
from nodes.domain.reservation import Reservation, ReservationStatus
from nodes.domain.reservation_rules import may_cancel
from nodes.domain.session import Session
from nodes.domain.tariffs.catalog import name_in
from nodes.domain.tariffs.rules import gap_warnings
from nodes.requests.actions import Action, Query, ReadCalendar, ReadReservation, ReadSession
from nodes.responses.problems import KEY_REUSED, problem, refusal_answer
from nodes.responses.record_json import affected_json, encode, json_bytes, point_json, reservation_json, windows_json
from nodes.responses.response import CachedResponse, PointVersion, Response

_BY_TIME = (
    *(refusals.WindowInPast, refusals.WindowBeyondHorizon, refusals.WindowTaken, refusals.PointOccupied),
    *(refusals.TooEarlyToStart, refusals.TooLateToCancel, refusals.TooLateToMove, refusals.DepartureTooEarly),
    *(refusals.TooMuchReserved, refusals.TooManyDays, refusals.TooManyAtOnce, refusals.OthersWaiting),
)
"""The refusals that depend on the time."""
POINT_COMMANDS = (CreatePoint, ChangePoint, ReportFault, ClearFault, ReportStationState, ReportChargeState, NoteClock)
"""Commands whose response is the point itself."""

_AFFECTED_MAX = 100
"""Maximum number of reservations in the response to a change that takes a point out of service.

``GET /v1/reservations`` lists all of them.
"""
_PATHS = {Point: "/v1/points/", Reservation: "/v1/reservations/", Session: "/v1/sessions/"}
_CREATING = (Reserve, CreatePoint, ReserveNow, ReserveAny, PrepareStop, StartReservation, PlugIn)


def subject_id(action: Action) -> str | None:
    """Return the id of the reservation or session that a request refers to, or None if it refers to neither."""
    if isinstance(action, Reserve):  # the most frequent; each class that doesn't match takes time
        return None
    if isinstance(action, (Cancel, CommitStop, StartReservation, ReadReservation, MoveReservation, Relocate)):
        return action.reservation_id
    if isinstance(action, (Meter, Stop, StateNeeds, ReadSession)):
        return action.session_id
    return None


def success_response(
    command: Command, subject: Subject, version: PointVersion, now_ms: int, *, changed: bool, point: Point | None = None
) -> Response:
    """Return the response to an accepted command: the subject's present state, with 201 if the command created it.

    ``point`` is the point that the subject belongs to. A point that was taken out of service is returned with the
    affected reservations.
    """
    if isinstance(command, ReportTransaction):  # the node's own, for each meter value: nobody reads the session
        return Response(200, b"{}", version)
    created = changed and isinstance(command, _CREATING)
    if isinstance(subject, Point) and (isinstance(command, ReportFault) or getattr(command, "maintenance", None)):
        affected = {"affected_reservations": affected_json(subject, _AFFECTED_MAX)}
        return Response(200, json_bytes(point_json(subject, now_ms) | affected), version)
    shows_cost = not isinstance(command, BeginTransaction)  # nobody reads the cost of a start, which may be weeks ago
    body = encode(subject, now_ms, point if shows_cost else None)
    if isinstance(subject, Point) and (warnings := _gaps_after(command, subject, now_ms)):
        body = json_bytes(point_json(subject, now_ms) | {"warnings": warnings})
    return Response(201, body, version, path_of(subject)) if created else Response(200, body, version)


def _gaps_after(command: Command, point: Point, now_ms: int) -> list[str]:
    """Return warnings about gaps in a point's tariff, if the command has set the point's tariff or power."""
    is_changed = isinstance(command, ChangePoint) and (command.tariff, command.max_power_w) != (None, None)
    if point.spec.tariff_id is None or not (is_changed or isinstance(command, CreatePoint)):
        return []
    return gap_warnings(point.context.tariffs, name_in(point.spec.tariff_id), point.spec.max_power_w, now_ms)


def retired_response(point: Point, cancelled: Iterable[Reservation], version: PointVersion, now_ms: int) -> Response:
    """Return the response to the retirement of a point, with up to ``_AFFECTED_MAX`` of the cancelled reservations."""
    affected = [reservation_json(reservation) for reservation in islice(cancelled, _AFFECTED_MAX)]
    return Response(200, json_bytes(point_json(point, now_ms) | {"affected_reservations": affected}), version)


def refused_response(
    command: Command, refusal: Refusal, ended: Reservation | Session | None, version: PointVersion, now_ms: int
) -> Response:
    """Return the response to a refused command.

    ``ended`` is the command's reservation or session, if it has ended. Cancelling a cancelled reservation and stopping
    a stopped session succeed, because the state that the caller wanted has been reached.
    """
    if ended is None or not may_touch(command, ended):
        return refusal_answer(refusal, version)
    if isinstance(ended, Session):
        if isinstance(command, Stop):
            return Response(200, encode(ended, now_ms), version)
        return refusal_answer(SessionOver(ended.id, ended.status), version)
    if (
        isinstance(command, CommitStop)
        and ended.trip_id == command.trip_id
        and ended.status is not ReservationStatus.REJECTED
    ):
        return Response(200, encode(ended, now_ms), version)
    if isinstance(command, Cancel) and ended.status is ReservationStatus.CANCELED:
        return Response(200, encode(ended, now_ms), version)
    return refusal_answer(ReservationOver(ended.id, ended.status), version)


def naming_clock(response: Response, refusal: Refusal, point: Point) -> Response:
    """Add a sentence about the clock to a refusal that depends on the time, if the point's time may be wrong."""
    doubt = point.context.unreliable.doubt
    if not doubt or not isinstance(refusal, _BY_TIME):
        return response
    body = response.json()
    body["detail"] += f". The node's time may be wrong: {doubt}"
    return replaced(response, body=json_bytes(body))


def may_touch(command: Action, subject: Reservation | Session) -> bool:
    """Whether the command's driver may read the subject."""
    if isinstance(command, Cancel):
        return isinstance(subject, Reservation) and may_cancel(command, subject)
    of_drivers = (StartReservation, MoveReservation, Meter, Stop, StateNeeds)
    driver_id = command.driver_id if isinstance(command, of_drivers) else None
    return driver_id in (None, subject.driver_id)


def query_response(
    query: Query, point: Point, subject: Reservation | Session | None, version: PointVersion, now_ms: int
) -> Response:
    """Return the response to a query. ``subject`` is the reservation or session that the query reads."""
    if isinstance(query, ReadCalendar):
        return Response(200, orjson.dumps(windows_json(point, query.from_ms, query.until_ms, query.limit)), version)
    driver_id = query.driver_id if isinstance(query, (ReadReservation, ReadSession)) else None
    if subject is not None and driver_id in (None, subject.driver_id):
        return Response(200, encode(subject, now_ms, point), version)
    if isinstance(query, ReadReservation):
        return refusal_answer(UnknownReservation(query.reservation_id), version)
    if isinstance(query, ReadSession):
        return refusal_answer(UnknownSession(query.session_id), version)
    return Response(200, encode(point, now_ms), version)


def repeated_response(cached: CachedResponse, fingerprint: str) -> Response:
    """Return the cached response to a repeated idempotency key, or an error if the key was used for another request."""
    if cached.fingerprint == fingerprint:
        return cached.response
    return key_reused_response()


def key_reused_response() -> Response:
    """Return the error response for an idempotency key that was used for another request."""
    return problem(KEY_REUSED, "this key was used for another request; a new request needs a new key")


def path_of(subject: Subject) -> str:
    """Return the API path of a point, reservation or session."""
    return _PATHS[type(subject)] + subject.id
