"""Reserves the same local time on some days of each week, as one request for each day."""

from collections.abc import Iterator
from datetime import date, datetime, time, timedelta
from zoneinfo import ZoneInfo

from nodes.actors.node_actor import NodeActor
from nodes.domain.calendar import Window
from nodes.domain.commands import Reserve, ReserveAny
from nodes.domain.frozen import replaced
from nodes.domain.sites.site import Weekday
from nodes.domain.tariffs.rules import zone_of
from nodes.features.site_power.registry import SiteRegistry
from nodes.features.waiting.choice import Chooser, unknown_place
from nodes.requests.actions import ReserveWeekly
from nodes.requests.request import Request
from nodes.responses.problems import INVALID_REQUEST, KEY_REUSED, is_problem, problem
from nodes.responses.record_json import json_bytes
from nodes.responses.response import Response

DAYS_MAX = 100
"""Maximum number of days from the first to the last, both included: a little more than a quarter of a year."""
_WEEKDAYS = tuple(Weekday)


class Weekly:
    """Executes ``ReserveWeekly``. Nothing is stored of the series itself."""

    def __init__(self, node_actor: NodeActor, sites: SiteRegistry, chooser: Chooser) -> None:
        self._node_actor = node_actor
        self._sites = sites
        self._chooser = chooser

    async def respond(self, request: Request) -> Response:
        """Reserve each day, and return the days' responses.

        An exception ends the request, and repeating the request continues the series.
        """
        weekly = request.action
        assert isinstance(weekly, ReserveWeekly)
        zones = self._time_zones(weekly)
        if zones is None:
            return unknown_place(weekly.site_id, weekly.point_id)
        if len(zones) != 1:
            return problem(INVALID_REQUEST, f"{request.point_id} needs one time_zone, which its operator can set")
        fingerprint = request.fingerprint
        items = []
        for number, (day, window) in enumerate(windows(weekly, ZoneInfo(zones.pop()))):
            # No client's key has a newline. The caller's name stays at the end, where an erasure looks for it.
            key = None if request.key is None else f"day {number}\n{request.key}"
            response = await self._reserve(replaced(request, key=key, part_of=fingerprint), weekly, window)
            if is_problem(response, KEY_REUSED):
                return response
            items.append({"day": day, "status": response.status, "body": response.json()})
        return Response(200, json_bytes({"items": items}))

    async def _reserve(self, request: Request, weekly: ReserveWeekly, window: Window) -> Response:
        if weekly.site_id is None and not weekly.wait:
            reserve = Reserve(weekly.driver_id, *window, wanted_wh=weekly.wanted_wh, by_operator=weekly.by_operator)
            return await self._node_actor.handle(replaced(request, action=reserve))
        place = weekly.site_id, weekly.point_id
        wish = ReserveAny(
            weekly.driver_id,
            *place,
            *window,
            connector=weekly.connector,
            wait=weekly.wait,
            wanted_wh=weekly.wanted_wh,
            by_operator=weekly.by_operator,
            preferred_point_id=weekly.preferred_point_id,
        )
        return await self._chooser.respond(replaced(request, action=wish))

    def _time_zones(self, weekly: ReserveWeekly) -> set[str] | None:
        """Return the time zones of the place to reserve; None if there is no such place.

        A point without a zone has its site's zone. A site without a zone has the zones of its points.
        """
        if weekly.point_id is not None:
            point = self._node_actor.point(weekly.point_id)
            return None if point is None else set(filter(None, [zone_of(point.spec, self._sites.site_of(point.id))]))
        site = self._sites.get(weekly.site_id or "")
        if site is None:
            return None
        if site.time_zone is not None:
            return {site.time_zone}
        points = filter(None, (self._node_actor.point(wired.point_id) for wired in site.points))
        return {point.spec.time_zone for point in points if point.spec.time_zone is not None}


def windows(weekly: ReserveWeekly, zone: ZoneInfo) -> Iterator[tuple[date, Window]]:
    """Yield each day with its window. An end that isn't after the start is on the next day."""
    first_day = date.fromisoformat(weekly.first_day)
    days = (date.fromisoformat(weekly.last_day) - first_day).days + 1
    for day in (first_day + timedelta(number) for number in range(days)):
        if _WEEKDAYS[day.weekday()] in weekly.days:
            end_day = day if weekly.end > weekly.start else day + timedelta(1)
            yield day, Window(_instant_ms(day, weekly.start, zone), _instant_ms(end_day, weekly.end, zone))


def _instant_ms(day: date, time_of_day: str, zone: ZoneInfo) -> int:
    """Return a local date and time in milliseconds since the Unix epoch.

    With ``fold`` 0 (PEP 495), a time that the clock skips moves forward, and a time that the clock repeats means its
    first occurrence.
    """
    return int(datetime.combine(day, time.fromisoformat(time_of_day), zone).timestamp()) * 1000
