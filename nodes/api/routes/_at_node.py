"""Operations that concern one node as a whole, such as those of its stations and sites, asked at any node."""

from collections.abc import Awaitable, Callable
from typing import Annotated, Any
from urllib.parse import urlencode

import orjson
from fastapi import Query, Response
from fastapi import Request as HttpRequest

from nodes.api.middleware.caller import caller_of, check_token_for
from nodes.api.request_handler import RequestHandler, read_headers
from nodes.api.schemas.fields import NodeId, invalid
from nodes.ocpp.gateway import CALL_TIMEOUT_S
from nodes.requests.request import CallApi, Request
from nodes.responses.answer import Answer

AskedNode = Annotated[
    NodeId | None, Query(alias="node", description="the node to ask; default: the one that receives the request")
]
OnlyThisNode = Annotated[
    NodeId | None, Query(alias="node", description="must be the node that receives the request, which isn't forwarded")
]
_FORWARDED_MS = int(2_000 * CALL_TIMEOUT_S)
"""How long another node may take: it may wait for its station's response to an earlier call, and then to this one."""


def check_is_this_node(handler: RequestHandler, asked: str | None) -> None:
    """Raise a validation error if a request that is never forwarded names another node."""
    node = handler.node
    if asked is not None and asked != node.id:
        message = (
            f"this is {node.id}, which doesn't forward this request; send it to the address of {asked} (/v1/nodes)"
        )
        raise invalid("query", "node", message, asked)


async def run_at(
    handler: RequestHandler,
    http: HttpRequest,
    operation: str,
    asked: str | None,
    answer: Callable[[], Awaitable[Answer]],
    body: dict[str, Any] | None = None,
    *,
    is_public: bool = False,
    timeout_ms: int | None = _FORWARDED_MS,
) -> Response:
    """Answer here, or have the node answer that is asked for.

    ``body`` is the request's. It must be given if that may have no query: ``DirectCalls`` has consumed it then.
    ``is_public``: a token for other nodes gets an answer, too. ``timeout_ms``: for another node; None: as for any request.
    """
    node = handler.node
    if asked is None or asked == node.id:
        if not is_public:
            check_token_for(http, node.id)
        node.check_history()
        return await handler.run(operation, answer)
    path = "/v1/" + http.scope["raw_path"].decode("ascii").partition("/v1/")[2]
    query = urlencode([each for each in http.query_params.multi_items() if each[0] != "node"])
    if body is None and http.method in ("PUT", "POST"):
        body = orjson.loads(await http.body())
    call = CallApi(http.method, f"{path}?{query}" if query else path, body)
    request = Request(asked, call, timeout_ms=timeout_ms, caller=caller_of(http))
    return await handler.run(operation, lambda: node.handle(request, forwarded_by=read_headers(http).forwarded_by))
