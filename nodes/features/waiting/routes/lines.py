"""``/v1/waiting``, weekly reservations, and the reservations of all points of a site."""

import asyncio
from heapq import merge
from operator import itemgetter
from typing import Annotated

from fastapi import APIRouter, Path, Query
from fastapi import Request as HttpRequest
from fastapi import Response as HttpResponse

from nodes.actors.admission import Source
from nodes.api.documentation import command_docs, listed, query_docs
from nodes.api.middleware.caller import caller_of, driver_of, driver_who
from nodes.api.operations import DRIVERS, OPERATORS, Operations
from nodes.api.parameters import AuthorQuery, ByQuery, IfVersion, MovedQuery, PreferQuery, WhoseQuery, invalid
from nodes.api.request_handler import RequestHandler, ok
from nodes.api.schemas.fields import NodeId
from nodes.api.schemas.responses import EntryAnswer
from nodes.cluster.fan_out import Question, api_get, read_tolerantly
from nodes.domain.calendar import Window
from nodes.domain.fields import MS_MAX
from nodes.domain.ids import ENTRY_ID_PATTERN, POINT_ID_PATTERN, owner_of
from nodes.domain.json_object import Json
from nodes.domain.waiting.entry import WaitingEntry
from nodes.errors import Forbidden
from nodes.features.site_power.registry import SiteRegistry
from nodes.features.waiting import queries
from nodes.features.waiting.choice import unknown_place
from nodes.features.waiting.entries import Entries
from nodes.features.waiting.schemas import EntryList, SiteReservations, WeeklyAnswer, WeeklyBody
from nodes.requests.actions import LeaveLine, ReadEntry
from nodes.responses.record_json import reservation_json
from nodes.responses.response import Response

_SPAN_MS_MAX = 7 * 86_400_000
_RESERVATIONS_MAX = 5_000
"""Maximum number of reservations in one response about a site: a day of a thousand points."""
_EntryPath = Annotated[str, Path(alias="id", pattern=ENTRY_ID_PATTERN, examples=["server1.waiting.w2-5"])]
_SitePath = Annotated[str, Path(alias="id", pattern=POINT_ID_PATTERN, examples=["server1.depot"])]
_Millis = Annotated[
    int,
    Query(
        ge=0,
        le=MS_MAX,
        description="start of the period, in milliseconds since the Unix epoch",
        examples=[1_793_602_800_000],
    ),
]
_Until = Annotated[
    int,
    Query(
        ge=0,
        le=MS_MAX,
        description="end of the period, in milliseconds since the Unix epoch",
        examples=[1_793_689_200_000],
    ),
]


def waiting_router(handler: RequestHandler, entries: Entries) -> APIRouter:
    """Return the routes of the waiting list."""
    api = Operations("waiting", "/v1/waiting")
    node = handler.node

    @api.get(
        "",
        "listWaiting",
        "List the waiting entries of a driver or a site",
        DRIVERS,
        listed(EntryList),
        "unknown-node",
        cost="limit",
    )
    async def list_waiting(
        http: HttpRequest,
        driver_id: WhoseQuery = None,
        site_id: Annotated[
            str | None, Query(pattern=POINT_ID_PATTERN, description="list the entries of this site; only for operators")
        ] = None,
        from_ms: _Millis = 0,
        until_ms: _Until = MS_MAX,
        limit: Annotated[int, Query(ge=1, le=1_000)] = 200,
        asked: Annotated[
            NodeId | None,
            Query(alias="node", description="only this node's entries; default: the entries of all nodes"),
        ] = None,
    ) -> HttpResponse:
        """Returns the entries that wait for any time between `from_ms` and `until_ms`, oldest first.

        A site's list includes the entries for the site's single points.
        """
        if site_id is not None and driver_of(http, None) is not None:
            raise Forbidden("only an operator lists the entries of a site")
        driver = driver_of(http, driver_id)
        if (driver is None) == (site_id is None):
            raise invalid("query", "driver_id", "expected either driver_id or site_id", driver)
        caller = caller_of(http)
        only_node = asked if site_id is None else owner_of(site_id)
        node_ids = node.fan_out.nodes_of(caller) if only_node is None else [only_node]

        async def own() -> Json:
            found = entries.line.of_driver(driver or "") if site_id is None else entries.at_site(site_id)
            page = await _page(entries, found, Window(from_ms, until_ms), limit, node.clock.now_ms())
            await node.actor.flushed()
            return page

        async def respond() -> Response:
            ask = api_get(
                "/v1/waiting", driver_id=driver, site_id=site_id, from_ms=from_ms, until_ms=until_ms, limit=limit
            )
            gathered = await node.fan_out.gather(node_ids, Question(caller, own, ask, _read_page, driver_id=driver))
            pages = gathered.parts.values()
            items = list(merge(*(page["items"] for page in pages), key=itemgetter("created_ms")))
            has_more = len(items) > limit or any(page["has_more"] for page in pages)
            return gathered.respond({"items": items[:limit], "has_more": has_more})

        return await handler.response_of_nodes(http, node_ids, respond)

    @api.get("/{id}", "getEntry", "Get a waiting entry", DRIVERS, EntryAnswer, "unknown-entry", docs=query_docs())
    async def get_entry(entry_id: _EntryPath, http: HttpRequest, driver_id: WhoseQuery = None) -> HttpResponse:
        """Returns an entry, even after the entry has ended.

        Drivers can only get their own entries; other entries are not found.
        """
        return await handler.send(http, entry_id, ReadEntry(entry_id, driver_of(http, driver_id)))

    @api.delete(
        "/{id}",
        "leaveLine",
        "Leave a waiting line",
        DRIVERS,
        EntryAnswer,
        "unknown-entry",
        "entry-booked",
        "record-changed",
        docs=command_docs(),
        source=Source.BOOKED,
    )
    async def leave_line(
        entry_id: _EntryPath,
        http: HttpRequest,
        driver_id: WhoseQuery = None,
        _by: ByQuery = None,
        moved: MovedQuery = False,
        if_version: IfVersion = None,
    ) -> HttpResponse:
        """Withdraws a waiting entry. Repeating the request changes nothing.

        If the entry has been booked, cancel the reservation instead.
        """
        action = LeaveLine(entry_id, driver_of(http, driver_id), is_moved=moved)
        return await handler.send(http, entry_id, action, if_version=if_version)

    return api.router


async def _page(entries: Entries, found: list[WaitingEntry], span: Window, limit: int, now_ms: int) -> Json:
    """Return a page of the first entries that overlap a span.

    Other tasks run between entries, because computing each position takes a pass over the line.
    """
    wanted = [entry for entry in found if entry.window(now_ms).overlaps(span)]
    items = []
    for entry in wanted[:limit]:
        if entry.id in entries.line.entries:
            items.append(entries.shown(entry))
        await asyncio.sleep(0)
    return {"items": items, "has_more": len(wanted) > limit}


def _read_page(node_id: str, page: Json) -> Json | None:
    """Return the page in another node's response, or None if an entry belongs to a different node."""
    items = [read_tolerantly(EntryAnswer, item) for item in page["items"]]
    is_own = all(owner_of(item["id"]) == node_id for item in items)
    return {"items": items, "has_more": bool(page["has_more"])} if is_own else None


def reservations_router(handler: RequestHandler, sites: SiteRegistry) -> APIRouter:
    """Return the routes of reservations on several days, and at several points."""
    api = Operations("reservations", "/v1")
    node = handler.node

    @api.post(
        "/reservations/weekly",
        "reserveWeekly",
        "Reserve the same time on some days of each week",
        DRIVERS,
        WeeklyAnswer,
        "unknown-site",
        "unknown-point",
        "idempotency-key-missing",
        docs=command_docs(needs_key=True),
    )
    async def reserve_weekly(
        body: WeeklyBody, http: HttpRequest, prefer: PreferQuery = None, _by: AuthorQuery = None
    ) -> HttpResponse:
        """Makes a reservation for each matching day, and returns each day's result.

        Each day is answered like a single request, so a conflict on a day doesn't affect other days. After a 5xx or
        429, a repetition with the same key continues the series. A repetition with a new key fills the gaps.
        """
        action = body.action(driver_who(http, body.driver_id), prefer)
        return await handler.send(http, body.place, action, needs_key=True)

    @api.get(
        "/sites/{id}/reservations",
        "listSiteReservations",
        "List the reservations of a site's points",
        OPERATORS,
        SiteReservations,
        "unknown-site",
        cost="many",
    )
    async def list_site_reservations(
        site_id: _SitePath, http: HttpRequest, from_ms: _Millis, until_ms: _Until
    ) -> HttpResponse:
        """Returns the reservations that hold or have held any time between `from_ms` and `until_ms`.

        The span may be at most 7 days.
        """
        if not 0 < until_ms - from_ms <= _SPAN_MS_MAX:
            raise invalid("query", "until_ms", "expected a time within 7 days after from_ms", until_ms)

        async def respond() -> Response:
            if (site := sites.get(site_id)) is None:
                return unknown_place(site_id, None)
            point_ids = [wired.point_id for wired in site.points]
            await node.actor.flushed()
            span = Window(from_ms, until_ms)
            found = await node.store.read_long(queries.reservations_at, point_ids, span, _RESERVATIONS_MAX + 1)
            items = [reservation_json(held, node.actor.point(held.point_id)) for held in found[:_RESERVATIONS_MAX]]
            return ok({"items": items, "has_more": len(found) > _RESERVATIONS_MAX})

        return await handler.respond_at(http, owner_of(site_id), respond)

    return api.router
