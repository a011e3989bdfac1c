"""``/v1/journal``, ``/v1/snapshot``, ``/v1/attested``: anti-entropy between nodes."""

from typing import Annotated

from fastapi import APIRouter, Query
from fastapi import Request as HttpRequest
from fastapi import Response as HttpResponse

from nodes.api.documentation import query_docs
from nodes.api.operations import NODES, Operations
from nodes.api.parameters import AskedNode
from nodes.api.request_handler import RequestHandler
from nodes.api.schemas.fields import NodeId, PointId
from nodes.api.schemas.responses import AttestedAnswer, JournalAnswer, SnapshotAnswer
from nodes.domain.cells import AREA_CELLS_MAX, Area
from nodes.requests.actions import ReadConfirmedPosition, ReadJournal, ReadSnapshot

_VER_MAX = 2**53 - 1
_Cells = Annotated[
    str | None,
    Query(
        pattern=rf"^([1-9][0-9]{{0,11}}(,[1-9][0-9]{{0,11}}){{0,{AREA_CELLS_MAX - 1}}})?$",
        description="the map cells that the asking node holds, separated by commas. From now on, that node is "
        "sent the changes in these cells",
    ),
]


def replication_router(handler: RequestHandler) -> APIRouter:
    """Return the routes."""
    api = Operations("network", "/v1")
    node = handler.node
    limits = node.config.limits
    counted = Annotated[int, Query(ge=1, le=limits.page_size_max)]

    @api.get(
        "/journal",
        "getJournal",
        "Get the events of a node's points (between nodes)",
        NODES,
        JournalAnswer,
        "journal-trimmed",
        docs=query_docs(),
        cost="limit",
    )
    async def get_journal(
        http: HttpRequest,
        node_id: AskedNode = None,
        after: Annotated[int, Query(ge=0, le=_VER_MAX, description="only events after this `ver`")] = 0,
        limit: counted = limits.page_size,
        cells: _Cells = None,
    ) -> HttpResponse:
        """Returns events without drivers, sorted by `ver`, which has no gaps.

        `points` has the present state of the points concerned.
        """
        return await handler.send(http, node_id or node.id, ReadJournal(after, limit, _area(cells)))

    @api.get(
        "/snapshot",
        "getSnapshot",
        "Get all points of a node (between nodes)",
        NODES,
        SnapshotAnswer,
        docs=query_docs(),
        cost="limit",
    )
    async def get_snapshot(
        http: HttpRequest,
        node_id: AskedNode = None,
        after: Annotated[PointId | None, Query(description="`next_after` of the previous page")] = None,
        limit: counted = limits.page_size,
        cells: _Cells = None,
    ) -> HttpResponse:
        """Returns the points sorted by id, in the present state at the owner.

        All pages together are complete up to the `head_ver` of the first page.
        """
        return await handler.send(http, node_id or node.id, ReadSnapshot(after or "", limit, _area(cells)))

    @api.get(
        "/attested",
        "getAttested",
        "Get the last journal position that a node has confirmed (between nodes)",
        NODES,
        AttestedAnswer,
        docs=query_docs(),
    )
    async def get_attested(http: HttpRequest, of: NodeId, node_id: AskedNode = None) -> HttpResponse:
        """Returns the highest journal position that the node `of` itself has confirmed; gossip doesn't count.

        Before serving, a node asks the other nodes for its own position. A position higher than in the node's database
        means that the database is an outdated copy.
        """
        return await handler.send(http, node_id or node.id, ReadConfirmedPosition(of))

    return api.router


def _area(cells: str | None) -> Area | None:
    return None if cells is None else Area.of(int(cell) for cell in cells.split(",") if cell)
