"""``/v1/statements``: the monthly amounts, bills and disputes between partners, and a driver's monthly totals."""

from dataclasses import replace
from datetime import datetime, timedelta
from functools import partial
from typing import Annotated
from zoneinfo import ZoneInfo

import orjson
from fastapi import APIRouter, Query
from fastapi import Request as HttpRequest
from fastapi import Response as HttpResponse

from nodes.api.documentation import listed
from nodes.api.middleware.caller import caller_of, driver_of
from nodes.api.operations import DRIVERS, OPERATORS, Operations
from nodes.api.parameters import AskedNode, IfVersion, invalid
from nodes.api.request_handler import RequestHandler, ok
from nodes.api.routes.driver_bookings import linked
from nodes.cluster.fan_out import Question, api_get
from nodes.core.core import Core
from nodes.domain.billing.bill import BillQuery
from nodes.domain.fields import MS_MAX
from nodes.domain.json_object import Json
from nodes.domain.tariffs.pricing import money_text
from nodes.errors import Forbidden
from nodes.features.billing.csv_export import CsvFormat
from nodes.features.billing.lists import BillLists
from nodes.features.billing.routes import BillPath, export_format
from nodes.features.billing.schemas import CdrAnswer
from nodes.features.partners.notes import Note, NoteCode, notes_json
from nodes.features.partners.publications import tariff_from
from nodes.features.partners.queries import Side
from nodes.features.partners.routes.partners import unknown_partner
from nodes.features.partners.schemas import (
    DisputeBody,
    StatementAnswer,
    StatementBill,
    StatementBillPage,
    StatementBillsParameters,
    StatementParameters,
)
from nodes.features.partners.service import Partners
from nodes.features.tariffs.routes.tariffs import at_owner
from nodes.requests.principal import Caller
from nodes.responses.problem_types import PROBLEM_TYPES
from nodes.responses.problems import problem
from nodes.responses.response import Response

_IssuedMs = Annotated[
    int | None,
    Query(
        ge=0,
        le=MS_MAX,
        description="the bill's time of issue; needed only if the partner has reused the bill's id after "
        "restoring a backup",
    ),
]
_NAMED_MAX = 10


def statements_router(handler: RequestHandler, partners: Partners, bills: BillLists) -> APIRouter:
    """Return the routes."""
    api = Operations("partners", "/v1/statements")
    node = handler.node
    page = listed(StatementBillPage | list[CdrAnswer])
    page[200]["content"] = {"text/csv": {"schema": {"type": "string"}}}

    @api.get(
        "",
        "getStatement",
        "Get a month's statement of the amounts owed",
        DRIVERS,
        StatementAnswer,
        "unknown-partner",
        cost="many",
    )
    async def get_statement(http: HttpRequest, asked: Annotated[StatementParameters, Query()]) -> HttpResponse:
        """Returns the amounts that this node and a partner owe each other for a month.

        A bill counts in the month of issue, in the issuer's time zone, so a closed month never changes. The running
        month shows the amounts so far. A driver instead gets the totals of the driver's own bills, from all companies;
        `/v1/bills` has the bills.
        """
        if (driver_id := driver_of(http, None)) is not None:
            return await handler.respond(partial(_of_driver, node, bills, driver_id, caller_of(http), asked))
        if (partner := asked.partner) is None:
            raise invalid("query", "partner", "name a partner's node; only a driver's statement has none", None)

        async def respond(_: str) -> Response:
            if partner not in partners.agreements.partners:
                return unknown_partner(node, partners, partner)
            return ok(await partners.statements.read(partner, asked.month))

        return await at_owner(handler, http, f"{asked.node or node.id}.", respond)

    @api.get(
        "/bills",
        "listStatementBills",
        "List or export a statement's bills",
        OPERATORS,
        page,
        "unknown-partner",
        cost="many",
    )
    async def list_bills(http: HttpRequest, asked: Annotated[StatementBillsParameters, Query()]) -> HttpResponse:
        """Returns a page of a statement's bills, or a file.

        `format=csv` and `format=ocpi` (an array of CDRs) return all bills that are owed. CDRs never name a driver.
        """
        node_ids = [asked.node or node.id]
        if asked.format == "json":
            response = await handler.response_of_nodes(
                http, node_ids, partial(_page, node, partners, caller_of(http), asked)
            )
            return linked(response, http)
        response = await handler.response_of_nodes(http, node_ids, partial(_file, node, partners, http, asked))
        if response.status_code != 200:
            return response
        suffix, media_type = ("csv", "text/csv") if asked.format == "csv" else ("json", "application/json")
        name = f"{asked.side}-{asked.partner}-{asked.month}.{suffix}"
        return HttpResponse(response.body, 200, {"Content-Disposition": f'attachment; filename="{name}"'}, media_type)

    async def set_dispute(
        bill_id: str, reason: str | None, issued_ms: int | None, seen_version: int | None, _: str
    ) -> Response:
        copy = await partners.books.dispute(bill_id, reason, issued_ms, seen_version)
        if copy is None and reason is None:
            given_up = await partners.outside_parties.current.give_up_cdr(bill_id)
            copy = await partners.books.end_refusal(bill_id, seen_version) or given_up
        if copy is None:
            return await _not_disputable(node, partners, bill_id, issued_ms)
        await partners.exchange.catch_up(copy.partner)
        return ok((await partners.statements.shown([copy]))[0][0])

    @api.put(
        "/disputes/{id}",
        "disputeBill",
        "Dispute a partner's bill",
        OPERATORS,
        StatementBill,
        "bill-replaced",
        "record-changed",
    )
    async def dispute(
        http: HttpRequest,
        bill_id: BillPath,
        body: DisputeBody,
        asked: AskedNode = None,
        issued_ms: _IssuedMs = None,
        if_version: IfVersion = None,
    ) -> HttpResponse:
        """Opens a dispute, which appears in the statements of both sides. The bill stays owed.

        If the partner corrects the bill, the dispute passes on to the new bill.
        """
        respond = partial(set_dispute, bill_id, body.reason, issued_ms, if_version)
        return await at_owner(handler, http, f"{asked or node.id}.", respond, body.model_dump())

    @api.delete(
        "/disputes/{id}",
        "withdrawDispute",
        "Withdraw a dispute",
        OPERATORS,
        StatementBill,
        "bill-replaced",
        "record-changed",
    )
    async def withdraw(
        http: HttpRequest,
        bill_id: BillPath,
        asked: AskedNode = None,
        issued_ms: _IssuedMs = None,
        if_version: IfVersion = None,
    ) -> HttpResponse:
        """Ends the dispute of a bill. A bill that this node has refused is owed from then on, in the running month."""
        return await at_owner(
            handler, http, f"{asked or node.id}.", partial(set_dispute, bill_id, None, issued_ms, if_version)
        )

    return api.router


async def _not_disputable(node: Core, partners: Partners, bill_id: str, issued_ms: int | None) -> Response:
    """Return or raise the error for a dispute that doesn't name exactly one bill in force."""
    if copies := await partners.books.in_force(bill_id):
        choices = " or ".join(
            f"{copy.issued_ms} ({money_text(copy.incl_minor, copy.currency)} {copy.currency})"
            for copy in copies[:_NAMED_MAX]
        )
        raise invalid("query", "issued_ms", f"say which {bill_id} is meant, by its time of issue: {choices}", issued_ms)
    if await partners.statements.find(bill_id):
        return problem(PROBLEM_TYPES["bill-replaced"], f"{bill_id} is a credit, or has been credited")
    raise invalid("path", "id", f"expected a bill that {node.id} has received from a partner", bill_id)


async def _page(node: Core, partners: Partners, caller: Caller | None, asked: StatementBillsParameters) -> Response:
    """Return a page of a statement's bills from the requested node."""

    async def own() -> Json | Response:
        if asked.partner not in partners.agreements.partners:
            return unknown_partner(node, partners, asked.partner)
        side = Side(asked.partner, asked.side == "payable", asked.month)
        found = await partners.statements.page(side, asked.cursor, asked.limit + 1)
        items = [bill for bill, _ in found[: asked.limit]]
        cdrs = partners.outside_parties.current.cdrs_of_bills(asked.partner, [bill["id"] for bill in items])
        return {
            "items": items,
            **({} if cdrs is None else {"cdrs": await cdrs}),
            "tariffs": {bill["tariff_id"]: tariff for bill, tariff in found if tariff and bill["tariff_id"]},
            "next_cursor": str(asked.cursor + asked.limit) if len(found) > asked.limit else None,
        }

    call = api_get("/v1/statements/bills", **asked.model_dump(include={"partner", "month", "side", "cursor", "limit"}))
    page = await node.fan_out.ask(asked.node or node.id, Question(caller, own, call, lambda _, body: body, True))
    return page if isinstance(page, Response) else ok(page)


async def _file(node: Core, partners: Partners, http: HttpRequest, asked: StatementBillsParameters) -> Response:
    form = export_format(http, asked)
    parts = []
    cursor = "0"
    if not isinstance(form, CsvFormat):
        form = replace(form, driver_party=asked.driver_party)
    while cursor:
        response = await _page(node, partners, caller_of(http), asked.model_copy(update={"cursor": int(cursor)}))
        if response.status != 200:
            return response
        page = response.json()
        cursor = page["next_cursor"]
        owed = [bill for bill in page["items"] if not bill["is_refused"]]
        if isinstance(form, CsvFormat):
            parts.append(form.rows(owed))
        elif "cdrs" in page:
            parts += map(orjson.dumps, page["cdrs"])
        else:
            tariffs = {name: tariff_from(tariff) for name, tariff in page["tariffs"].items()}
            nameless = (bill | {"driver_id": bill["contract_id"]} for bill in owed)
            parts += (orjson.dumps(form.cdr(bill, tariffs.get(bill["tariff_id"]))) for bill in nameless)
    if isinstance(form, CsvFormat):
        return Response(200, form.header() + b"".join(parts))
    return Response(200, b"[\n%b\n]\n" % b",\n".join(parts))


async def _of_driver(
    node: Core, bills: BillLists, driver_id: str, caller: Caller | None, asked: StatementParameters
) -> Response:
    if asked.partner is not None:
        raise Forbidden("partner: only an operator reads the statement of a partner")
    zone = ZoneInfo(asked.time_zone)
    month = asked.month or f"{datetime.fromtimestamp(node.clock.now_ms() // 1000, zone):%Y-%m}"
    first = datetime(int(month[:4]), int(month[5:]), 1, tzinfo=zone)
    first_of_next = (first + timedelta(days=31)).replace(day=1)
    from_ms = 1000 * int(first.timestamp())
    until_ms = 1000 * int(first_of_next.timestamp())
    node.check_history()
    query = BillQuery(from_ms, until_ms, driver_id=driver_id)
    response = await bills.page(query, node.fan_out.nodes_of(caller), caller)
    if response.status != 200:
        return response
    page = response.json()
    payable = [
        {"currency": total["currency"], "incl_minor": total["incl_minor"], "bills": total["bills"] + total["credits"]}
        for total in page["totals"]
    ]
    notes = [
        Note(NoteCode.BILLS_MISSING, {"node": missing["node"], "detail": missing["detail"]})
        for missing in page["missing"]
    ]
    times = {"month": month, "from_ms": from_ms, "until_ms": until_ms}
    return ok(times | {"receivable": [], "payable": payable} | notes_json(notes))
