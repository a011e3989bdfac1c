"""``/v1/bills``, ``/v1/charges``, ``/v1/totals`` and ``/v1/figures``: lists, exports, corrections and totals."""

import re
from collections.abc import AsyncIterator
from dataclasses import replace
from datetime import UTC
from functools import partial
from typing import Annotated
from zoneinfo import ZoneInfo

import orjson
from fastapi import APIRouter, Path, Query
from fastapi import Request as HttpRequest
from fastapi import Response as HttpResponse
from fastapi.responses import StreamingResponse

from nodes.api.documentation import listed, success
from nodes.api.middleware.caller import caller_of, driver_of, identity_of
from nodes.api.operations import DRIVERS, OPERATORS, Operations
from nodes.api.parameters import AskedNode, invalid
from nodes.api.request_handler import RequestHandler, respond
from nodes.api.routes.driver_bookings import linked
from nodes.domain.billing.bill import BillQuery, Correction
from nodes.domain.billing.charges import ChargeQuery
from nodes.domain.ids import BILL_ID_PATTERN, owner_of
from nodes.domain.stations.station import canonical_tag
from nodes.errors import PeerUnreachable
from nodes.features.billing.cdr_export import CdrFormat
from nodes.features.billing.corrections import Assignment
from nodes.features.billing.csv_export import CsvFormat
from nodes.features.billing.figures import FiguresQuery
from nodes.features.billing.lists import NodeMissing
from nodes.features.billing.schemas import (
    AssignmentBody,
    BillPage,
    BillParameters,
    BillsParameters,
    CdrAnswer,
    CdrParameters,
    ChargePage,
    ChargesParameters,
    ComparisonAnswer,
    CorrectionBody,
    DraftAnswer,
    ExportParameters,
    FiguresParameters,
    Filters,
    IssuedAnswer,
    ReceiptAnswer,
    SubtotalList,
    TotalsParameters,
)
from nodes.features.billing.service import Billing
from nodes.features.billing.totals import read_totals
from nodes.features.stations.routes.stations import StationPath, UnassignedPath
from nodes.responses.problems import error_response
from nodes.responses.response import Response

BillPath = Annotated[str, Path(alias="id", pattern=BILL_ID_PATTERN, examples=["server1.b1"])]
_LANGUAGE = re.compile(r"[A-Za-z]{2,3}(-[A-Za-z0-9]{2,8}){0,2}")

_ISSUED = success(IssuedAnswer, 201, point=False)
_PREVIEWED = success(DraftAnswer | IssuedAnswer, description="A preview, which is always a `DraftAnswer`", point=False)
"""The response to a preview. It names both models, because a Java client reads every success by the lowest status's schema."""


def bills_router(handler: RequestHandler, billing: Billing) -> APIRouter:
    """Return the routes."""
    api = Operations("bills", "/v1")
    page = listed(BillPage | list[CdrAnswer])
    page[200]["content"] = {"text/csv": {"schema": {"type": "string"}}}

    @api.get("/bills", "listBills", "List or export bills", DRIVERS, page, cost="many")
    async def list_bills(http: HttpRequest, asked: Annotated[BillsParameters, Query()]) -> HttpResponse:
        """Lists bills.

        Without `node`, the bills of a driver or card come from all nodes, and the bills of a point, site or session
        from the owner. Other lists come from the node that is asked, unless `all_nodes` is set. Drivers get only their
        own bills.

        `format=csv` and `format=ocpi` (an array of CDRs) return all matching bills, node by node, oldest first. Such an
        export fails if any node fails.
        """
        return await _list(handler, billing, http, asked)

    @api.get("/bills/{id}", "getBill", "Get a bill", DRIVERS, ReceiptAnswer | CdrAnswer, "unknown-bill")
    async def get_bill(http: HttpRequest, bill_id: BillPath, asked: Annotated[BillParameters, Query()]) -> HttpResponse:
        """Returns a bill, or with `format=ocpi` the bill's CDR.

        A partner's bill for a driver of this node comes from this node's copy.
        """
        as_cdr = _cdr_format(asked) if asked.format == "ocpi" else None
        driver_id = driver_of(http, None)
        caller = caller_of(http)
        owner = owner_of(bill_id)
        is_owners = owner == handler.node.id or (not driver_id and (caller is None or caller.principal.is_for(owner)))
        if not is_owners and (copy := await billing.at_partners.receipt(bill_id, driver_id)):
            return await handler.respond_at(http, None, lambda: billing.receipt(*copy, as_cdr))
        return await handler.respond_at(http, owner, lambda: billing.show(bill_id, driver_id, as_cdr))

    @api.post(
        "/bills/{id}/corrections",
        "correctBill",
        "Correct or refund a bill",
        OPERATORS,
        _ISSUED | _PREVIEWED,
        "unknown-bill",
        "bill-replaced",
    )
    async def correct_bill(http: HttpRequest, bill_id: BillPath, body: CorrectionBody) -> HttpResponse:
        """Issues a credit and a new bill. A bill is replaced once: the same request gets the same response again."""
        correction = Correction(
            body.reason, body.energy_wh, body.driver_id, body.refund_minor or 0, body.refund_all, body.revokes_refunds
        )
        return await handler.respond_at(
            http,
            owner_of(bill_id),
            lambda: billing.operator.correct(bill_id, correction, _operator(http), is_preview=body.preview),
            body.model_dump(exclude_defaults=True),  # the owner may be of a version that lacks a member
        )

    @api.post(
        "/stations/{id}/unassigned/{number}/assign",
        "assignUnassigned",
        "Bill a station's energy report that fits no charge",
        OPERATORS,
        _ISSUED | _PREVIEWED,
        "unknown-station",
        "not-assignable",
    )
    async def assign(
        http: HttpRequest,
        station_id: StationPath,
        number: UnassignedPath,
        body: AssignmentBody,
        asked: AskedNode = None,
    ) -> HttpResponse:
        """Bills a station's unassigned report.

        A report is billed once: the same request gets the same response again.
        """
        wanted = Assignment(**body.model_dump(exclude={"preview"}))
        return await handler.respond_at(
            http,
            asked,
            lambda: billing.operator.assign(station_id, number, wanted, _operator(http), is_preview=body.preview),
            body.model_dump(),
        )

    _add_charges_and_figures(api, handler, billing)
    return api.router


async def _list(handler: RequestHandler, billing: Billing, http: HttpRequest, asked: BillsParameters) -> HttpResponse:
    caller = caller_of(http)
    query = _query(handler, http, asked)
    node_ids = _chosen(asked, billing.lists.nodes_of(query, caller, of_all=asked.all_nodes))
    parts = billing.export(query, node_ids, caller, export_format(http, asked))
    first: list[bytes] = []

    async def respond() -> Response:
        if asked.format == "json":
            return await billing.lists.page(query, node_ids, caller, after=asked.cursor, has_totals=asked.totals)
        try:
            first.append(await anext(parts))  # an error here still becomes a status; later ones break the connection
        except NodeMissing as error:
            return error.response
        return Response(200, b"")

    async def file() -> AsyncIterator[bytes]:
        yield first[0]
        async for part in parts:
            yield part

    response = await handler.response_of_nodes(http, node_ids, respond)
    if not first:
        return linked(response, http)
    suffix, media_type = ("csv", "text/csv") if asked.format == "csv" else ("json", "application/json")
    name = f"bills-{node_ids[0]}.{suffix}" if len(node_ids) == 1 else f"bills.{suffix}"
    return StreamingResponse(file(), 200, {"Content-Disposition": f'attachment; filename="{name}"'}, media_type)


def _totals_file(http: HttpRequest, asked: TotalsParameters, response: HttpResponse) -> HttpResponse:
    """Return totals as CSV. Incomplete totals are an error, because a file can't tell payroll that rows are missing."""
    totals = orjson.loads(response.body)
    if totals["missing"]:
        missing = totals["missing"][0]
        return respond(error_response(PeerUnreachable(missing["node"], "the totals would lack its bills")))
    if totals["has_more"]:
        raise invalid("query", "format", "there are too many rows for one file; narrow the filters", asked.format)
    content = _csv_format(http, asked).totals(asked.by, totals["items"])
    headers = {"Content-Disposition": f'attachment; filename="totals-by-{asked.by}.csv"'}
    return HttpResponse(content, headers=headers, media_type="text/csv")


def _chosen(asked: Filters | FiguresParameters, concerned: list[str]) -> list[str]:
    """Return the node named in a request, or else the ``concerned`` nodes, narrowed by ``among``."""
    if asked.node is not None:
        return [asked.node]
    return [node_id for node_id in concerned if asked.among is None or node_id in asked.among.split(",")]


def _query(handler: RequestHandler, http: HttpRequest, asked: BillsParameters) -> BillQuery:
    query = filtered(handler, http, asked, is_by_end=asked.time == "ended")
    if asked.format != "json" and (asked.limit or asked.cursor):
        raise invalid("query", "format", "an export has all bills that fit; leave out limit and cursor", asked.format)
    return replace(query, is_current=asked.current, is_oldest_first=asked.order == "oldest")


def filtered(handler: RequestHandler, http: HttpRequest, asked: Filters, *, is_by_end: bool) -> BillQuery:
    """Return the query for the given filters. A driver's query is limited to the driver's own bills."""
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


def export_format(http: HttpRequest, asked: ExportParameters) -> CsvFormat | CdrFormat:
    """Return the requested format of an export."""
    if asked.format != "csv":
        return _cdr_format(asked)
    return _csv_format(http, asked)


def _csv_format(http: HttpRequest, asked: ExportParameters | TotalsParameters) -> CsvFormat:
    accepted = _LANGUAGE.match(http.headers.get("accept-language", ""))
    language = asked.language or ("en" if accepted is None else accepted[0])
    return CsvFormat(language, UTC if asked.time_zone == "UTC" else ZoneInfo(asked.time_zone))


def _cdr_format(asked: CdrParameters) -> CdrFormat:
    return CdrFormat(asked.version, asked.party, asked.country)


def _operator(http: HttpRequest) -> str:
    identity = identity_of(http)
    return "operator" if identity is None else identity.principal.sub


def _add_charges_and_figures(api: Operations, handler: RequestHandler, billing: Billing) -> None:
    node = handler.node

    @api.get("/charges", "listCharges", "List charges", DRIVERS, listed(ChargePage), cost="many")
    async def list_charges(http: HttpRequest, asked: Annotated[ChargesParameters, Query()]) -> HttpResponse:
        """Lists charges from all nodes for which the token is valid: running charges first, then by the end, newest
        first. `from_ms` and `until_ms` concern the end; a running charge counts as ending now. Drivers get only their
        own charges.

        A charge without a bill is `running`, `waiting` for the last reading, `invalid`, or `unbilled` (ended before
        nodes issued bills). Such a charge belongs to the site in which the point is at present.
        """
        bills = filtered(handler, http, asked, is_by_end=True)
        caller = caller_of(http)
        query = ChargeQuery(bills, node.clock.now_ms(), asked.running, asked.totals)
        node_ids = _chosen(asked, billing.lists.nodes_of(bills, caller, of_all=True))
        page = partial(billing.charges.page, query, node_ids, caller, asked.cursor)
        return linked(await handler.response_of_nodes(http, node_ids, page), http)

    totals = success(SubtotalList, point=False)
    totals[200]["content"] = {"text/csv": {"schema": {"type": "string"}}}

    @api.get("/totals", "listTotals", "Add up bills per driver or point", OPERATORS, totals, cost="many")
    async def list_totals(http: HttpRequest, asked: Annotated[TotalsParameters, Query()]) -> HttpResponse:
        """Adds up the bills of all nodes for which the token is valid, selected by the end of the charges. Each
        currency has a separate row. Charges without a bill don't count. At most 2,000 rows are returned: narrow the
        filters if `has_more` is true.

        `format=csv` returns the same rows as a file, and fails if a node doesn't respond, or if there are more rows.
        """
        bills = filtered(handler, http, asked, is_by_end=True)
        caller = caller_of(http)
        node_ids = _chosen(asked, billing.lists.nodes_of(bills, caller, of_all=True))
        read = partial(
            read_totals,
            node.actor,
            node.store,
            node.fan_out,
            asked.by,
            bills,
            node_ids,
            caller,
            billing.at_partners,
        )
        response = await handler.response_of_nodes(http, node_ids, read)
        return (
            _totals_file(http, asked, response) if asked.format == "csv" and response.status_code == 200 else response
        )

    @api.get("/figures", "getFigures", "Get revenue, energy and utilisation", OPERATORS, ComparisonAnswer, cost="many")
    async def get_figures(http: HttpRequest, asked: Annotated[FiguresParameters, Query()]) -> HttpResponse:
        """Adds up the figures of all nodes for which the token is valid.

        Days on which clocks change have 23 or 25 hours. A correction or refund changes the figures of the charge's own
        day.
        """
        caller = caller_of(http)
        query = FiguresQuery(asked.period, asked.date, asked.time_zone, asked.now_ms or node.clock.now_ms())
        try:
            query.periods()
        except ValueError as error:
            raise invalid("query", "date", str(error), str(asked.date)) from None
        node_ids = _chosen(asked, node.fan_out.nodes_of(caller))
        return await handler.response_of_nodes(http, node_ids, partial(billing.figures.read, query, node_ids, caller))
