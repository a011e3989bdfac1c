"""``/v1/driver-imports``: the preview of importing a table of drivers."""

from collections.abc import Iterable, Sequence
from dataclasses import asdict

from fastapi import APIRouter
from fastapi import Request as HttpRequest
from fastapi import Response as HttpResponse

from nodes.api.documentation import FILE_CONTENT
from nodes.api.middleware.caller import caller_of
from nodes.api.operations import OPERATORS, Operations
from nodes.api.request_handler import RequestHandler, ok
from nodes.domain.drivers import DriverQuery
from nodes.domain.mail import Contact
from nodes.features.driver_files.plan import KnownDrivers, PlannedDriver, plan_import
from nodes.features.driver_files.schemas import ImportPreviewAnswer
from nodes.features.driver_files.table import parse_drivers
from nodes.features.drivers import queries
from nodes.features.drivers.blocks import Blocks
from nodes.features.drivers.invitations import Invitations
from nodes.features.drivers.routes.accounts import drivers_of_other_nodes
from nodes.responses.response import Response
from nodes.util.documents import DocumentError, Problem
from nodes.util.documents.problems import WHOLE_DOCUMENT
from nodes.util.documents.workbooks import is_workbook
from nodes.util.long_work import in_thread, paced

_FILE_BODY = {"requestBody": {"required": True, "content": FILE_CONTENT}}


def import_router(handler: RequestHandler, blocks: Blocks, contacts: Iterable[Contact]) -> APIRouter:
    """Return the route. ``contacts`` is a live view of the node's contacts."""
    api = Operations("drivers", "/v1/driver-imports")
    node = handler.node
    invitations = Invitations(node.actor, node.clock, blocks, handler.authenticator)

    async def read_known(http: HttpRequest) -> tuple[KnownDrivers, set[str]]:
        """Return the known drivers to compare the table with, and the nodes that did not respond."""
        names = {
            *node.actor.tariffs.memberships,
            *(notice.driver_id for notice in blocks.notices.values() if notice.driver_id),
        }
        names.update([invitation.holder async for invitation in invitations.of_drivers()])
        with node.actor.count_request():
            known = KnownDrivers(await node.store.read_long(queries.known_names, names))
        missing_nodes = set()
        cursor = None
        while True:
            query = DriverQuery(node.config.limits.page_size_max, after=cursor)
            page = await drivers_of_other_nodes(node, query, caller_of(http))
            known.names.update(driver["id"] for driver in page["items"])
            missing_nodes |= {missing["node"] for missing in page["missing"]}
            cursor = page["next_cursor"]
            if cursor is None:
                break
        async for contact in paced(contacts):
            known.add_contact(contact.id, contact.email, contact.staff_number)
        async for card in paced(blocks.cards(), 5_000):
            known.names.add(card.driver_id)
            known.card_holders[card.id_tag].add(card.driver_id)
        return known, missing_nodes

    @api.post(
        "/preview",
        "previewDriverImport",
        "Check a table of drivers before importing it",
        OPERATORS,
        ImportPreviewAnswer,
        docs=_FILE_BODY,
        is_forwarded=False,
    )
    async def preview_import(http: HttpRequest) -> HttpResponse:
        """Checks a table of drivers and returns the planned import, without writing anything.

        The body is a CSV or .xlsx file of at most 64 kB, which holds about 1,000 rows. The table is compared with the
        names at all nodes, and with the contacts and cards of the node that is asked.
        """
        content = await http.body()

        async def respond() -> Response:
            # Only an .xlsx file has its size checked before it is parsed. A huge sheet would abort the node's process.
            if is_workbook(content) and b"xl/workbook.xml" not in content:
                return _preview(problems=[Problem("", 1, 1, WHOLE_DOCUMENT, "save the workbook as .xlsx or as CSV")])
            try:
                table = await in_thread(parse_drivers, content, "file")
            except DocumentError as error:
                return _preview(problems=error.problems)
            known, missing_nodes = await read_known(http)
            for node_id in sorted(missing_nodes):
                table.note(f"{node_id} did not respond, so its drivers were not compared")
            drivers = await in_thread(plan_import, table, known)
            return _preview(drivers, table.problems, table.notes)

        return await handler.respond_at(http, None, respond)

    return api.router


def _preview(
    drivers: Iterable[PlannedDriver] = (), problems: Iterable[Problem] = (), notes: Sequence[str] = ()
) -> Response:
    """Return an ``ImportPreviewAnswer``."""
    row_problems = []
    for problem in sorted(set(problems)):
        column = "" if problem.path == WHOLE_DOCUMENT else f"{problem.path}: "
        row_problems.append({"line": problem.line, "message": column + problem.message})
    return ok({"drivers": list(map(asdict, drivers)), "problems": row_problems, "notes": notes})
