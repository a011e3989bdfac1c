"""The charging points of a scenario, changed by the nodes' own rules (``nodes.domain``), without a node around them."""

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import fields
from typing import cast

import orjson

from nodes.actors.responses import subject_id
from nodes.domain.apply import Subject, apply
from nodes.domain.billing.bill import Bill
from nodes.domain.commands import Cancel, ChangePoint, ClearFault, Command, MoveReservation, ReportFault, Stop, Tick
from nodes.domain.decide import decide
from nodes.domain.events import Event, PointCreated, ReservationReleased, SessionStopped
from nodes.domain.ids import point_id
from nodes.domain.point import NodeContext, Point
from nodes.domain.refusals import Refusal, ReservationOver, SessionOver
from nodes.domain.reservation import Reservation, ReservationStatus
from nodes.domain.session import Session
from nodes.domain.tariffs.rules import with_tariff_in_force
from nodes.features.points_files.native import EntryModel
from nodes.requests.request import Request
from nodes.responses.problems import type_of
from sim.fleet.client.request_outcome import RequestOutcome
from sim.fleet.client.target import PointSearch
from sim.records.history import Json
from sim.worlds.model.billing import ModelBills, catalog_of
from sim.worlds.model.places import Places
from sim.worlds.model.taken import TakenPoints

_TICK = Tick()
_NEVER = 2**63
_ENDED_KEPT = 20_000
"""Maximum number of entries in ``ModelPoints._ended``, kept because drivers may still ask about these bookings.

A driver asking about an older booking is told that the booking is unknown, and leaves all the same.
"""
OnEnd = Callable[[Reservation | Session], None]
"""Called with every reservation and session that ends, and again when a closing reading completes a session's bill."""


class ModelPoint:
    """One charging point. Timed changes take effect lazily, when the point is next accessed."""

    __slots__ = ("_on_end", "_taken", "due_ms", "is_idle", "state")

    def __init__(self, state: Point, on_end: OnEnd, taken: TakenPoints) -> None:
        self.state = state
        self.due_ms = _NEVER
        """Time of the next timed change of the point's state.

        From then on, call ``catch_up`` before reading the state.
        """
        self.is_idle = True
        """Whether the point is in service and has no reservations, and so is free at any time."""
        self._on_end = on_end
        self._taken = taken

    def execute(self, command: Command, now_ms: int) -> Subject | Refusal | None:
        """Carry out a command. Return the changed record, the refusal, or None if nothing changed."""
        if self.due_ms <= now_ms:
            self.catch_up(now_ms)
        decision = decide(self.state, command, now_ms)
        if isinstance(decision, Refusal):
            return decision
        subject = self._apply(decision, now_ms)
        due_ms = self.due_ms
        self._set_due()
        # The cache knows the later time, or the old window.
        if self.due_ms < due_ms or type(command) is MoveReservation:
            self._taken.forget(self.state.id)
        return subject

    def catch_up(self, now_ms: int) -> None:
        """Apply the timed events that are due, one at a time, because each event may make another event due."""
        while not isinstance(due := decide(self.state, _TICK, now_ms), Refusal) and due:
            self._apply(due, now_ms)
        self._set_due()

    def _apply(self, events: Sequence[Event], now_ms: int) -> Subject | None:
        state = self.state
        subject = None
        for event in events:
            kind = type(event)
            if kind is SessionStopped or kind is ReservationReleased:
                ending = state.reservations[event.reservation_id]  # type: ignore[union-attr] # both have one
                subject = apply(state, event, now_ms)
                self._taken.forget(state.id)
                self._on_end(ending)
            else:
                subject = apply(state, event, now_ms)
            if type(subject) is Session and subject.ended_ms is not None:
                self._on_end(subject)
        return subject

    def _set_due(self) -> None:
        first = self.state.first()
        if first is None:
            self.due_ms = _NEVER
            self.is_idle = not self.state.reservations and self.state.out_of_service is None
        else:
            self.due_ms = self.state.unused_until_ms(first) or first.end_ms
            self.is_idle = False


class ModelPoints:
    """All points by id. Answers requests about the points as a node would, but at once."""

    def __init__(
        self, files: Mapping[str, Json], now_ms: int, on_end: OnEnd, on_bill: Callable[[Bill], None] = lambda _: None
    ) -> None:
        """Create the points. ``files`` are the nodes' points files as JSON data, by node."""
        self._bills = ModelBills(on_bill)
        self._on_end = on_end
        self._ended: dict[str, Reservation | Session] = {}
        """Reservations and sessions not ended by the driver, oldest first."""
        self._by_id: dict[str, ModelPoint] = {}
        self._taken = TakenPoints()
        for node_id, file in files.items():
            context = NodeContext(tariffs=catalog_of(node_id, file, now_ms))
            for entry in file["points"]:
                model = EntryModel.model_validate_json(orjson.dumps(entry))
                state = Point(point_id(node_id, model.id), model.spec(), epoch=1, context=context)
                state.spec = with_tariff_in_force(state, state.spec, now_ms)
                apply(state, PointCreated(state.spec), now_ms)
                self._by_id[state.id] = ModelPoint(state, self._end, self._taken)
        self._places = Places(self)

    def __iter__(self) -> Iterator[Point]:
        """Yield the points' states."""
        return (point.state for point in self._by_id.values())

    def __getitem__(self, identifier: str) -> ModelPoint:
        return self._by_id[identifier]

    def ask(self, request: Request, now_ms: int) -> RequestOutcome:
        """Carry out a request about a point."""
        point = self._by_id[request.point_id]
        command = cast("Command", request.action)
        found = point.execute(command, now_ms)
        if (type(found) is Reservation or type(found) is Session) and type(command) is not ReportFault:
            return _accepted(found)
        if isinstance(found, Refusal):
            return self._refused(command, found)
        if isinstance(command, (ChangePoint, ReportFault, ClearFault)):
            return _accepted_change(point.state, now_ms)
        if isinstance(command, MoveReservation):  # to the window that it has
            return _accepted(point.state.reservations[command.reservation_id])
        assert point.state.session is not None  # nothing changed: a repeated start, or the same reading again
        return _accepted(point.state.session)

    def search(self, search: PointSearch, now_ms: int) -> list[str]:
        """Return nearby points, nearest first.

        A search with a window returns only points that are free in the window.
        """
        start_ms = search.free_from_ms
        end_ms = search.free_until_ms
        if start_ms is None or end_ms is None:
            return self._near(search)[: search.limit]
        taken = self._taken.during(start_ms, end_ms, now_ms)
        free: list[str] = []
        for identifier in self._near(search, taken.values()):
            point = self._by_id[identifier]
            if not point.is_idle:
                if point.due_ms <= now_ms:
                    point.catch_up(now_ms)
                if (held := point.state.calendar.conflict(start_ms, end_ms)) is not None:
                    self._taken.add(taken, identifier, held.start_ms, held.end_ms, point.due_ms)
                    continue
                if point.state.out_of_service is not None:
                    continue
            free.append(identifier)
            if len(free) == search.limit:
                break
        return free

    def _near(self, search: PointSearch, without: Collection[set[str]] = ()) -> list[str]:
        near = self._places.within(search.lat, search.lon, search.radius_m, without)
        if search.connector is None:
            return near
        return [near_id for near_id in near if self._by_id[near_id].state.spec.connector is search.connector]

    def catch_up(self, now_ms: int) -> None:
        """Apply the timed events that are due at every point."""
        for point in self._by_id.values():
            point.catch_up(now_ms)

    def _refused(self, command: Command, refusal: Refusal) -> RequestOutcome:
        ended = self._ended.get(subject_id(command) or "")
        if ended is not None:
            if isinstance(command, Stop) or (
                isinstance(command, Cancel) and ended.status is ReservationStatus.CANCELED
            ):
                return _accepted(ended)  # the driver has what it wanted
            refusal = (SessionOver if isinstance(ended, Session) else ReservationOver)(ended.id, ended.status)
        kind = type_of(type(refusal))
        body = {field.name: getattr(refusal, field.name) for field in fields(refusal)}
        return RequestOutcome("fail", kind.status, body, kind.slug)

    def _end(self, ended: Reservation | Session) -> None:
        if ended.reason != "driver":
            self._ended[ended.id] = ended
            if len(self._ended) > _ENDED_KEPT:
                del self._ended[next(iter(self._ended))]
        self._on_end(ended)
        if ended.tariff_id is not None:
            self._bills.end(self._by_id[ended.point_id].state, ended, ended.tariff_id)


def _accepted_change(point: Point, now_ms: int) -> RequestOutcome:
    """Return the outcome of an operator's request."""
    body: Json = {"id": point.id, "status": point.status(now_ms), "price_per_kwh_minor": point.spec.price_per_kwh_minor}
    return RequestOutcome("ok", 200, body | {"maintenance": point.maintenance, "fault": point.fault})


def _accepted(subject: Reservation | Session) -> RequestOutcome:
    """Return a successful outcome whose body has only the members that vehicles and the history use."""
    body: Json
    if isinstance(subject, Session):
        body = {
            "id": subject.id,
            "point_id": subject.point_id,
            "status": subject.status,
            "reservation_id": subject.reservation_id,
            "started_ms": subject.started_ms,
            "ended_ms": subject.ended_ms,
            "energy_wh": subject.energy_wh,
            "cost_minor": subject.cost_minor,
        }
    else:
        body = {
            "id": subject.id,
            "point_id": subject.point_id,
            "status": subject.status,
            "driver_id": subject.driver_id,
            "price_per_kwh_minor": subject.price_per_kwh_minor,
            "start_ms": subject.start_ms,
            "end_ms": subject.end_ms,
            "released_ms": subject.released_ms,
        }
    return RequestOutcome("ok", 200, body)
