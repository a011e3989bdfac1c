"""The routes of the OpenAPI documents: the complete ``/openapi.json``, and the parts that ``/docs`` shows."""

import asyncio
from functools import lru_cache
from typing import Any

import orjson
from fastapi import FastAPI, HTTPException, Request, Response

from nodes.api.audiences import AUDIENCES, document_for
from nodes.api.examples import with_driver, with_new_keys, with_own_points
from nodes.api.middleware.caller import identity_of
from nodes.api.openapi_30 import as_openapi_30
from nodes.api.operations import CostlyRoute
from nodes.core import Core
from nodes.domain.calendar import Window
from nodes.point_search.index import Filters
from nodes.requests.principal import Role
from nodes.util.long_work import in_thread

_HOUR_MS = 3_600_000


def document_routes(app: FastAPI, node: Core) -> list[CostlyRoute]:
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
            document = await in_thread(encoded, audience, node.clock.now_ms() // _HOUR_MS)
        if audience is not None:
            document = await in_thread(with_new_keys, document, node.clock.now_ms())
        identity = identity_of(request)
        if identity is not None and identity.principal.role is Role.DRIVER:
            document = await in_thread(with_driver, document, identity.principal.sub)
        may_read_points = identity is None or identity.principal.role is not Role.GUEST
        points = _example_points(node) if may_read_points else []
        document = await in_thread(with_own_points, document, node.id, points)
        return Response(document, media_type="application/json", headers={"Cache-Control": "private, no-cache"})

    return [CostlyRoute(path, serve, include_in_schema=False) for path in ("/openapi.json", "/docs/{audience}.json")]


def _example_points(node: Core) -> list[dict[str, Any]]:
    """Return the node's first two points that are free for the next hour, or else its first two points."""
    now_ms = node.clock.now_ms()
    free = Filters(node=node.id, available=True, free=Window(now_ms, now_ms + _HOUR_MS))
    return node.point_index.page(free, "", 2)[0] or node.point_index.page(Filters(node=node.id), "", 2)[0]
