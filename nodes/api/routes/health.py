"""``/healthz``, ``/readyz``, ``/metrics``: for monitoring."""

import orjson
from fastapi import APIRouter
from fastapi import Request as HttpRequest
from fastapi import Response as HttpResponse

from nodes.actors.admission import Source
from nodes.api.documentation import success
from nodes.api.middleware.caller import check_token_for
from nodes.api.operations import EVERYBODY, NODES, OPERATORS, Operations
from nodes.api.parameters import OnlyThisNode
from nodes.api.request_handler import RequestHandler
from nodes.api.schemas.responses import HealthAnswer
from nodes.requests.principal import Role

_POINTS_AT_ONCE = 1_000
"""A node with more points than this writes its metrics in steps."""
_METRICS_TYPE = "text/plain; version=0.0.4; charset=utf-8"


def health_router(handler: RequestHandler) -> APIRouter:
    """Return the routes."""
    api = Operations("operation")
    node = handler.node

    def health(status: str, code: int) -> HttpResponse:
        body = {
            "status": status,
            "node": node.id,
            "epoch": node.actor.epoch,
            "broker_connected": node.view.is_connected,
        }
        if node.is_area_loaded() is not None:
            body["is_large"] = True
        return HttpResponse(orjson.dumps(body), code, media_type="application/json")

    @api.get(
        "/healthz",
        "isAlive",
        "Check that the node runs",
        EVERYBODY,
        HealthAnswer,
        has_problems=False,
        source=Source.PROBE,
    )
    async def is_alive() -> HttpResponse:
        """Returns 200 while the process responds, even without a connection to the broker, which reservations don't
        need.
        """
        return health("alive", 200)

    @api.get(
        "/readyz",
        "isReady",
        "Check that the node accepts requests",
        EVERYBODY,
        success(HealthAnswer, point=False)
        | success(
            HealthAnswer,
            503,
            "The node is stopping, its database has failed or is locked, or it must not serve",
            point=False,
        ),
        has_problems=False,
        source=Source.PROBE,
    )
    async def is_ready() -> HttpResponse:
        """Returns 503 if the node is stopping, has a failed or locked database, or must not serve (the log says why)."""
        if node.forked is not None:
            return health("forked", 503)
        if node.fencing.refusal is not None:
            return health("refusing", 503)
        if node.actor.journal.failure is not None:
            return health("failed", 503)
        if node.actor.journal.is_locked:
            return health("locked", 503)
        return health("draining", 503) if node.actor.draining else health("ready", 200)

    @api.get(
        "/metrics",
        "getMetrics",
        "Metrics for Prometheus",
        OPERATORS | NODES | {Role.READER},
        {200: {"content": {"text/plain": {"schema": {"type": "string"}}}, "description": "Metrics"}},
        is_forwarded=False,
        response_class=HttpResponse,
        cost="points",
        source=Source.PROBE,
    )
    async def get_metrics(http: HttpRequest, asked: OnlyThisNode = None) -> HttpResponse:
        """All metrics of the node in Prometheus' text format."""
        check_token_for(http, node.id)
        handler.check_is_this_node(asked)
        is_large = len(node.actor.actors) > _POINTS_AT_ONCE
        text = await node.metrics.text_in_steps() if is_large else node.metrics.text()
        return HttpResponse(text, media_type=_METRICS_TYPE)

    return api.router
