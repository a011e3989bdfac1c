"""``/v1/export``: the whole database of a node, for operators and audits."""

from collections.abc import AsyncGenerator, AsyncIterator, Iterable
from contextlib import aclosing
from typing import Annotated

from fastapi import APIRouter, Path, Query, Response
from fastapi import Request as HttpRequest
from fastapi.responses import StreamingResponse

from nodes.api.documentation import FILE_CONTENT, Responses
from nodes.api.middleware.caller import check_token_for
from nodes.api.operations import OPERATORS, Operations
from nodes.api.parameters import OnlyThisNode, invalid
from nodes.api.request_handler import RequestHandler
from nodes.errors import StoreFailed
from nodes.store.export import ExportedTable, position_of
from nodes.store.sql_store import SqlStore

_LINES_TYPE = "application/x-ndjson"
_EXAMPLE = (
    '{"export":"node","schema_version":2,"node":"server1","epoch":3,"ver":4711,"at_ms":1793602800000}\n'
    '{"table":"node","row":{"id":"server1","schema_version":2,"epoch":3,"ver":4711,"created_ms":1793602800000,'
    '"started_ms":1793602800000}}\n{"end":"node","rows":1}\n'
)
_CONTENT = {_LINES_TYPE: {"schema": {"type": "string"}, "example": _EXAMPLE}}
_LINES: Responses = {
    200: {"description": f"Lines of JSON, always as `{_LINES_TYPE}`", "content": _CONTENT | FILE_CONTENT}
}


def export_router(handler: RequestHandler) -> APIRouter:
    """Return the routes."""
    api = Operations("operation", "/v1")
    node = handler.node

    @api.get(
        "/export/{table}",
        "exportTable",
        "Export a snapshot of the node's database",
        OPERATORS,
        _LINES,
        is_forwarded=False,
        response_class=Response,
    )
    async def export_table(
        http: HttpRequest,
        table: Annotated[
            ExportedTable, Path(description="the table to export, or `all` for all tables from the same snapshot")
        ],
        asked: OnlyThisNode = None,
        cursor: Annotated[
            str | None, Query(max_length=4096, pattern=r"^[!-~]+$", description="`next_cursor` of the previous part")
        ] = None,
    ) -> Response:
        """Returns JSON lines: the moment of the snapshot (`ver`: the last event included; `at_ms`: the time by this
        node's clock), then one line per row, and at the end the number of rows. Without the last line, the export is
        incomplete.

        A snapshot is held for 10 minutes at most. If rows remain, the last line has `next_cursor` instead, with which
        the next request resumes, from a new snapshot. No row comes twice, and no row that existed all the time is left
        out. The journal comes last, and ends at the `ver` of the first part. The last part counts the rows of all
        parts, and has `consistent`: false if later events may show in some tables, or old events were removed before
        being exported.

        Only one export runs at a time. An export contains drivers' ids and stored responses.
        """
        check_token_for(http, node.id)
        handler.check_is_this_node(asked)
        if not isinstance(node.store, SqlStore):
            raise StoreFailed("store", "a node without a database has nothing to export")
        try:
            position = None if cursor is None else position_of(cursor, table, node.id, node.actor.journal.ver)
        except ValueError as error:
            raise invalid("query", "cursor", str(error), cursor) from None
        lines = node.store.export(table, node.clock.now_ms(), node.config.limits.export_s, position)
        first = await anext(lines)  # an error here still becomes a status; later ones can only end the stream
        return StreamingResponse(_all((first,), lines), media_type=_LINES_TYPE)

    return api.router


async def _all(first: Iterable[bytes], rest: AsyncGenerator[bytes]) -> AsyncIterator[bytes]:
    for some in first:
        yield some
    async with aclosing(rest):
        async for some in rest:
            yield some
