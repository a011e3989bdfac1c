"""The routes of the OpenAPI documents: the complete ``/openapi.json``, and the parts that ``/docs`` shows."""

import asyncio
from collections.abc import Callable
from functools import lru_cache
from typing import Any

import orjson
from fastapi import FastAPI, HTTPException, Request, Response

from nodes.api.audiences import AUDIENCES, NO_METER, NO_POINT, document_for, with_notice
from nodes.api.examples import ExampleContext, with_context, with_new_keys
from nodes.api.middleware.caller import identity_of
from nodes.api.openapi_30 import as_openapi_30
from nodes.api.operations import CostlyRoute, Operation
from nodes.config import Metering
from nodes.core.core import Core
from nodes.core.point_search.index import Filters
from nodes.domain.calendar import Window
from nodes.domain.stations.station import Station
from nodes.requests.principal import Principal, Role
from nodes.util.long_work import in_thread, paced

_HOUR_MS = 3_600_000
_CANDIDATES_MAX = 50
"""Number of points among which the examples' points are chosen. The search runs for each request."""
_StationAt = Callable[[str], Station | None]
"""Returns the station of a point, by the point's id."""


def document_routes(app: FastAPI, node: Core, station_at: _StationAt) -> list[CostlyRoute]:
    """Return the routes of the documents. Each document is built once an hour, because its examples have times."""
    building = asyncio.Lock()

    @lru_cache(maxsize=len(AUDIENCES) + 1)
    def encoded(audience: str | None, _hour: int) -> bytes:
        document = app.openapi()
        return orjson.dumps(document if audience is None else as_openapi_30(document_for(audience, document)))

    async def serve(request: Request) -> Response:
        audience = request.path_params.get("audience")
        if audience is not None and audience not in AUDIENCES:
            raise HTTPException(404, "there is no such file")
        async with building:  # the first time takes half a second
            if app.openapi_schema is None:
                await _analyse_operations(app)
            document = await in_thread(encoded, audience, node.clock.now_ms() // _HOUR_MS)
        if audience is not None:
            document = await in_thread(with_new_keys, document, node.clock.now_ms())
        identity = identity_of(request)
        context, notice = _context(node, station_at, None if identity is None else identity.principal, audience)
        document = await in_thread(with_context, document, context)
        if notice is not None:
            document = await in_thread(with_notice, document, notice)
        return Response(document, media_type="application/json", headers={"Cache-Control": "private, no-cache"})

    return [CostlyRoute(path, serve, include_in_schema=False) for path in ("/openapi.json", "/docs/{audience}.json")]


async def _analyse_operations(app: FastAPI) -> None:
    """Analyse all operations on the event loop, before a thread builds the document.

    FastAPI finds a parameter's schema by the parameter's identity. If the thread analysed an operation while the
    operation's first request does so too, the thread could go on with the other's parameters, and find no schema.
    """
    async for route in paced(app.router.routes, at_once=2):
        if isinstance(route, Operation):
            route.analyse()


def _context(
    node: Core, station_at: _StationAt, principal: Principal | None, audience: str | None
) -> tuple[ExampleContext, str | None]:
    """Return the context of a caller's examples, and a notice if the first steps can't end with a bill.

    ``principal`` is None at a node without keys. A guest learns nothing about the node's points, and only an operator
    learns a station's id.
    """
    role = None if principal is None else principal.role
    own_driver = principal.sub if principal is not None and role is Role.DRIVER else None
    points = [] if role is Role.GUEST else _example_points(node)
    has_station = bool(points) and _has_station(node, points[0])
    may_report_energy = role is not Role.DRIVER or node.config.metering is Metering.DRIVERS
    notice = None
    if not points and role is not Role.GUEST:
        notice = NO_POINT
    elif not has_station and not may_report_energy:
        notice = NO_METER
    reports_energy = may_report_energy and not has_station
    is_operator = principal is None or (role is Role.OPERATOR and principal.is_for(node.id))
    station = station_at(points[0]["id"]) if has_station and is_operator else None
    return ExampleContext(node.id, points, own_driver, audience == "drivers", reports_energy, station), notice


def _example_points(node: Core) -> list[dict[str, Any]]:
    """Return some of the node's points that are free for the next hour, or else any points; the most suitable first."""

    def drawbacks(point: dict[str, Any]) -> tuple[bool, ...]:
        is_unusable = bool(point.get("is_restricted") or point.get("station_state"))
        return is_unusable, not _has_station(node, point), not point.get("time_zone"), bool(point.get("site_id"))

    now_ms = node.clock.now_ms()
    free = Filters(node=node.id, available=True, free=Window(now_ms, now_ms + _HOUR_MS))
    points, _ = node.point_index.page(free, "", _CANDIDATES_MAX)
    if not points:
        points, _ = node.point_index.page(Filters(node=node.id), "", _CANDIDATES_MAX)
    return sorted(points, key=drawbacks)


def _has_station(node: Core, point: dict[str, Any]) -> bool:
    own_point = node.actor.point(point["id"])
    return own_point is not None and own_point.has_station
