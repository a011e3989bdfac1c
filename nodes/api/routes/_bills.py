"""``/v1/bills``: lists and exports of bills, corrections, and bills for energy that fitted no charge."""

import re
from collections.abc import AsyncIterator
from dataclasses import replace
from datetime import UTC
from typing import Annotated
from zoneinfo import ZoneInfo

from fastapi import APIRouter, Path, Query, Response
from fastapi import Request as HttpRequest
from fastapi.responses import StreamingResponse

from nodes.api.documentation import listed, problems, success
from nodes.api.middleware.caller import caller_of, driver_of, identity_of
from nodes.api.request_handler import RequestHandler, read_headers
from nodes.api.routes._at_node import AskedNode, run_at
from nodes.api.routes.driver_bookings import _linked
from nodes.api.routes.stations import _StationPath
from nodes.api.schemas._bills import (
    AssignmentBody,
    BillPage,
    BillParameters,
    BillsParameters,
    CdrAnswer,
    CdrParameters,
    CorrectionBody,
    Filters,
    IssuedAnswer,
    ReceiptAnswer,
)
from nodes.api.schemas.fields import invalid
from nodes.billing._cdr import CdrFormat
from nodes.billing._csv import CsvFormat
from nodes.billing._lists import NodeMissing, position_of
from nodes.billing._operator import Assignment
from nodes.domain.bill import BILL_ID_PATTERN, BillQuery, Correction
from nodes.domain.ids import owner_of
from nodes.domain.station import canonical_tag
from nodes.responses.answer import Answer
from nodes.responses.problems import MISDIRECTED, problem

_BillPath = Annotated[str, Path(alias="id", pattern=BILL_ID_PATTERN, examples=["server1.b1"])]
_LANGUAGE = re.compile(r"[A-Za-z]{2,3}(-[A-Za-z0-9]{2,8}){0,2}")


def bills_router(handler: RequestHandler) -> APIRouter:
    """Return the routes."""
    router = APIRouter(prefix="/v1", tags=["bills"])
    billing = handler.node.billing
    page = listed(BillPage | list[CdrAnswer])
    page[200]["content"] = {"text/csv": {"schema": {"type": "string"}}}

    @router.get("/bills", operation_id="listBills", summary="List or export bills", responses=page | problems())
    async def list_bills(http: HttpRequest, asked: Annotated[BillsParameters, Query()]) -> Response:
        """Without `node`, the bills of a driver or card come from all nodes; those of a point, site or session from its
        owner; others from the node that is asked, unless `all_nodes`. Drivers get only their own.

        `format=csv` and `format=ocpi` (an array of CDRs) return all bills that fit, node by node, oldest first. They fail if
        one of the nodes does.
        """
        return await _list(handler, http, asked)

    @router.get(
        "/bills/{id}",
        operation_id="getBill",
        summary="Get a bill",
        responses=success(ReceiptAnswer | CdrAnswer, point=False) | problems("unknown-bill"),
    )
    async def get_bill(http: HttpRequest, bill_id: _BillPath, asked: Annotated[BillParameters, Query()]) -> Response:
        """With `format=ocpi`, its CDR."""
        as_cdr, driver_id = _cdr_format(asked) if asked.format == "ocpi" else None, driver_of(http, None)
        return await run_at(
            handler, http, "getBill", owner_of(bill_id), lambda: billing.show(bill_id, driver_id, as_cdr)
        )

    @router.post(
        "/bills/{id}/corrections",
        operation_id="correctBill",
        summary="Correct or refund a bill",
        responses=success(IssuedAnswer, 201, point=False) | problems("unknown-bill", "bill-replaced"),
    )
    async def correct_bill(http: HttpRequest, bill_id: _BillPath, body: CorrectionBody) -> Response:
        """Issues a credit and a new bill. A bill is replaced once: the same request gets the same response again."""
        correction = Correction(body.reason, body.energy_wh, body.driver_id, body.refund_minor or 0, body.refund_all)
        return await run_at(
            handler,
            http,
            "correctBill",
            owner_of(bill_id),
            lambda: billing.operator.correct(bill_id, correction, _operator(http)),
            body.model_dump(),
        )

    @router.post(
        "/stations/{id}/unassigned/{number}/assign",
        operation_id="assignUnassigned",
        summary="Bill a report that fits no charge",
        responses=success(IssuedAnswer, 201, point=False) | problems("unknown-station", "not-assignable"),
    )
    async def assign(
        http: HttpRequest,
        station_id: _StationPath,
        number: Annotated[int, Path(ge=1, examples=[1])],
        body: AssignmentBody,
        asked: AskedNode = None,
    ) -> Response:
        """A report is billed once: the same request gets the same response again."""
        wanted = Assignment(**body.model_dump())
        return await run_at(
            handler,
            http,
            "assignUnassigned",
            asked,
            lambda: billing.operator.assign(station_id, number, wanted, _operator(http)),
            body.model_dump(),
        )

    return router


async def _list(handler: RequestHandler, http: HttpRequest, asked: BillsParameters) -> Response:
    node, caller, query = handler.node, caller_of(http), _query(handler, http, asked)
    node_ids = (
        node.billing.lists.nodes_of(query, caller, of_all=asked.all_nodes) if asked.node is None else [asked.node]
    )
    parts = node.billing.export(query, node_ids, caller, _form(http, asked))
    first: list[bytes] = []

    async def answer() -> Answer:
        node.check_history()
        if read_headers(http).forwarded_by is not None and node_ids != [node.id]:
            return problem(MISDIRECTED, f"{node.id} was asked for the bills of another node")
        if asked.format == "json":
            after = None if asked.cursor is None else position_of(asked.cursor)
            return await node.billing.lists.page(query, node_ids, caller, after=after, has_totals=asked.totals)
        try:
            first.append(await anext(parts))  # an error here still becomes a status; later ones break the connection
        except NodeMissing as error:
            return error.answer
        return Answer(200, b"")

    async def file() -> AsyncIterator[bytes]:
        yield first[0]
        async for part in parts:
            yield part

    response = await handler.run("listBills", answer)
    if not first:
        return _linked(response, http)
    suffix, media_type = ("csv", "text/csv") if asked.format == "csv" else ("json", "application/json")
    name = f"bills-{node_ids[0]}.{suffix}" if len(node_ids) == 1 else f"bills.{suffix}"
    return StreamingResponse(file(), 200, {"Content-Disposition": f'attachment; filename="{name}"'}, media_type)


def _query(handler: RequestHandler, http: HttpRequest, asked: BillsParameters) -> BillQuery:
    query = filtered(handler, http, asked, is_by_end=asked.time == "ended")
    if asked.format != "json" and (asked.limit or asked.cursor):
        raise invalid("query", "format", "an export has all bills that fit; leave out limit and cursor", asked.format)
    return replace(query, is_current=asked.current, is_oldest_first=asked.order == "oldest")


def filtered(handler: RequestHandler, http: HttpRequest, asked: Filters, *, is_by_end: bool) -> BillQuery:
    """Return the query of these filters; a driver's is limited to their own."""
    limits = handler.node.config.limits
    if asked.limit is not None and asked.limit > limits.page_size_max:
        raise invalid("query", "limit", f"expected at most {limits.page_size_max}", asked.limit)
    if asked.from_ms is not None and asked.until_ms is not None and asked.until_ms < asked.from_ms:
        raise invalid("query", "until_ms", "expected a time after from_ms", asked.until_ms)
    return BillQuery(
        from_ms=asked.from_ms,
        until_ms=asked.until_ms,
        is_by_end=is_by_end,
        driver_id=driver_of(http, asked.driver_id),
        driver_contains=asked.driver_contains,
        id_tag=None if asked.id_tag is None else canonical_tag(asked.id_tag),
        point_id=asked.point_id,
        site_id=asked.site_id,
        session_id=asked.session_id,
        limit=asked.limit or limits.page_size,
    )


def _form(http: HttpRequest, asked: BillsParameters) -> CsvFormat | CdrFormat:
    if asked.format != "csv":
        return _cdr_format(asked)
    accepted = _LANGUAGE.match(http.headers.get("accept-language", ""))
    language = asked.language or ("en" if accepted is None else accepted[0])
    return CsvFormat(language, UTC if asked.time_zone == "UTC" else ZoneInfo(asked.time_zone))


def _cdr_format(asked: CdrParameters) -> CdrFormat:
    return CdrFormat(asked.version, asked.party, asked.country)


def _operator(http: HttpRequest) -> str:
    identity = identity_of(http)
    return "operator" if identity is None else identity.principal.sub
