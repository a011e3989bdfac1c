"""Typed client for any point of a site, waiting lists, and weekly reservations."""

from collections.abc import Sequence
from contextlib import suppress
from datetime import date
from functools import cached_property
from itertools import batched
from typing import Any

from nodes.clients.api import ListResult, Network, PointFilters, new_key, read_items
from nodes.clients.errors import OUTCOME_UNKNOWN, ClientError, Problem, Refused, problem_from
from nodes.clients.http_client import Reply
from nodes.clients.objects import ApiObject, Entry, Point, Reservation
from nodes.clients.times import day_of, parse_day
from nodes.domain.ids import owner_of
from nodes.domain.json_object import Json
from nodes.requests.actions import CANCELLATIONS_MAX


class DayResult(ApiObject):
    """The response for one day of a weekly request."""

    day: str
    status: int
    body: Json

    @cached_property
    def outcome(self) -> Reservation | Entry | Problem:
        """The day's result, as a single request for the day would have returned or raised it."""
        if self.status >= 400:
            return problem_from(self.status, self.body, None)
        return _read_booking(self.status, self.body)


def any_point_like(point: Point) -> Json:
    """Return the place that stands for any point with the same site and connector.

    A point without a site stands for itself.
    """
    if point.site_id is None:
        return {"point_id": point.id}
    return {"site_id": point.site_id, "connector": point.connector}


class Waiting:
    """Client for drivers' requests that may end in a waiting list.

    A ``place`` is ``{"point_id": …}``, or ``{"site_id": …}`` with an optional ``connector``. Idempotency keys work as
    in ``Network``.
    """

    def __init__(self, network: Network) -> None:
        self._network = network
        self._client = network.client

    async def reserve(
        self, place: Json, driver_id: str, *, wait: bool = False, key: str | None = None, **members: Any
    ) -> Reservation | Entry:
        """Reserve a point. If no point is free, returns a waiting entry if ``wait`` is true, and otherwise raises
        ``Refused``.

        ``members`` are the window and the needs as in ``Network.reserve``, and ``wait_until_ms``.
        """
        body = {**place, "driver_id": driver_id, "wait": wait, **members}
        try:
            reply = await self._client.ask("POST", "/v1/reservations", body=body, key=key or new_key())
        except Refused as refusal:
            await self._mark_own_bookings([refusal], place, driver_id)
            raise
        return _read_booking(reply.status, reply.data)

    async def _mark_own_bookings(self, outcomes: Sequence[object], place: Json, driver_id: str) -> None:
        """Set ``is_own_booking`` of each refusal whose taken window is the driver's own reservation."""
        refusals = [outcome for outcome in outcomes if isinstance(outcome, Refused) and outcome.kind == "window-taken"]
        if not refusals or "point_id" not in place:
            return
        filters: dict[str, str | bool] = {"driver_id": driver_id, "point_id": place["point_id"], "active": True}
        with suppress(ClientError):  # the refusals matter more than a failure to explain them
            held = await self._network.collect(Reservation, "/v1/reservations", filters)
            own_ends_ms = {reservation.end_ms for reservation in held.items}
            for refusal in refusals:
                refusal.is_own_booking = refusal.body.get("taken_end_ms") in own_ends_ms

    async def weekly(
        self,
        place: Json,
        driver_id: str,
        *,
        days: Sequence[str],
        start: str,
        end: str,
        first_day: date,
        last_day: date,
        wait: bool = False,
        key: str | None = None,
    ) -> list[DayResult]:
        """Reserve from ``start`` to ``end`` (``08:00``, in the place's time zone) on weekdays such as ``mon``."""
        body = {**place, "driver_id": driver_id, "days": days, "start": start, "end": end}
        body |= {"first_day": first_day, "last_day": last_day, "wait": wait}
        reply = await self._client.ask("POST", "/v1/reservations/weekly", body=body, key=key or new_key())
        results = read_items(DayResult, reply.data)
        await self._mark_own_bookings([result.outcome for result in results], place, driver_id)
        return results

    async def entries(self, driver_id: str) -> ListResult:
        """Return a driver's waiting entries on all nodes, oldest first."""
        return await self._network.collect(Entry, "/v1/waiting", {"driver_id": driver_id})

    async def leave(self, entry_id: str, if_version: int | None = None, *, key: str | None = None) -> Entry:
        """Leave the line. Raises ``Refused`` if the entry has been booked, or no longer has the version ``if_version``."""
        query = {"if_version": if_version}
        reply = await self._client.ask("DELETE", f"/v1/waiting/{entry_id}", query=query, key=key or new_key())
        return Entry.read(reply.data)

    async def between(self, driver_id: str, first_day: str, last_day: str) -> ListResult:
        """Return the entries and unused reservations that begin on these days, without the stops of trips.

        The days are texts for ``parse_day``, and count in the time zone of each booking's place. Raises ``BadInput``.
        """
        for day in (first_day, last_day):
            parse_day(day)  # a mistake is reported also to a driver without bookings
        entries = await self.entries(driver_id)
        held = await self._network.reservations(driver_id, active=True)
        unused = [item for item in held.items if item.status == "RESERVED" and item.trip_id is None]
        bookings = sorted(entries.items + unused, key=_start_ms)
        zones: dict[str, str | None] = {}
        chosen = []
        for booking in bookings:
            place = booking.point_id or f"site {booking.site_id}"
            if place not in zones:
                zones[place] = await self._zone_of(booking)
            zone = zones[place]
            if parse_day(first_day, zone) <= day_of(_start_ms(booking), zone) <= parse_day(last_day, zone):
                chosen.append(booking)
        return ListResult(chosen, held.errors or entries.errors)

    async def _zone_of(self, booking: Reservation | Entry) -> str | None:
        """Return the time zone of a booking's point, or of the site that an entry waits for."""
        if booking.point_id is not None:
            return (await self._network.point(booking.point_id)).local_zone
        points = self._network.points(PointFilters(node=owner_of(booking.id)))
        zones = [point.site_time_zone or point.time_zone async for point in points if point.site_id == booking.site_id]
        return next(filter(None, zones), None)

    async def cancel(
        self, bookings: Sequence[Reservation | Entry], driver_id: str
    ) -> list[Reservation | Entry | Problem]:
        """Cancel reservations and leave lines, unless they have changed since they were read. Returns each outcome."""
        outcomes: list[Reservation | Entry | Problem] = []
        for batch in batched(bookings, CANCELLATIONS_MAX, strict=False):
            body = {"items": [{"id": booking.id, "version": booking.version} for booking in batch]}
            reply = await self._client.ask(
                "POST", "/v1/cancellations", query={"driver_id": driver_id}, body=body, key=new_key(), is_open=_is_open
            )
            for booking, item in zip(batch, reply.data["items"], strict=True):
                is_done = item["status"] < 400
                outcomes.append(
                    booking.read(item["body"]) if is_done else problem_from(item["status"], item["body"], None)
                )
        return outcomes


def _is_open(reply: Reply) -> bool:
    """Whether a response about several bookings leaves the outcome of one unknown. A node of 0.16.0 settles nothing."""
    problems = (
        problem_from(item["status"], item["body"], None) for item in reply.data["items"] if item["status"] >= 400
    )
    return any(problem.outcome == OUTCOME_UNKNOWN or problem.kind == "precondition-invalid" for problem in problems)


def _read_booking(status: int, body: object) -> Reservation | Entry:
    return Entry.read(body) if status == 202 else Reservation.read(body)


def _start_ms(booking: Reservation | Entry) -> int:
    return booking.start_ms or booking.created_ms
