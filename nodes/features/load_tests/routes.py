"""``/v1/load-tests``: what a load test asks and tells a node."""

from typing import Annotated

from fastapi import APIRouter, Path, Query
from fastapi import Request as HttpRequest
from fastapi import Response as HttpResponse
from pydantic import BaseModel, Field

from nodes.actors.admission import Source
from nodes.api.operations import EVERYBODY, OPERATORS, Operations
from nodes.api.request_handler import RequestHandler, ok
from nodes.features.load_tests.activity import Activity, ActivityLog
from nodes.features.load_tests.queries import find_real_use
from nodes.responses.response import Response
from nodes.store.models import LoadTest


class RealUseAnswer(BaseModel):
    """The signs that a node is in real use."""

    real_use: list[str] = Field(description="the kinds of data that no load test has made, such as `cards`")


class LoadTestAnswer(BaseModel):
    """A registered load test."""

    id: str


def load_tests_router(handler: RequestHandler, activity: ActivityLog) -> APIRouter:
    """Return the routes."""
    api = Operations("operation", "/v1")
    node = handler.node

    @api.get(
        "/load-tests",
        "getRealUse",
        "Check whether the node is in real use",
        OPERATORS,
        RealUseAnswer,
        is_forwarded=False,
        legacy_roles=EVERYBODY,  # whoever can send load by the legacy API must be able to ask first
    )
    async def get_real_use(http: HttpRequest) -> HttpResponse:
        """The list is empty at a sample node, and at a node that only registered load tests have used."""

        async def respond() -> Response:
            await node.actor.journal.flushed()
            return ok({"real_use": await node.store.read_long(find_real_use)})

        return await handler.respond_at(http, None, respond)

    @api.get(
        "/load-tests/activity",
        "getActivity",
        "Read how long the queues got, what became of peers, and how changes spread",
        OPERATORS,
        Activity,
        is_forwarded=False,
        source=Source.PROBE,
    )
    async def get_activity(
        http: HttpRequest,
        after: Annotated[int, Query(ge=0, description="the number of the last period that the caller has read")] = 0,
        versions_after: Annotated[
            int | None,
            Query(ge=0, description="the `cursor` of the last versions that the caller has read; 0 to begin"),
        ] = None,
    ) -> HttpResponse:
        """Each request ends a period. A load test calls this operation about once a second."""

        async def respond() -> Response:
            return ok(activity.read(after, versions_after))

        return await handler.respond_at(http, None, respond, ignores_lock=True)

    @api.put(
        "/load-tests/{id}",
        "registerLoadTest",
        "Register a load test",
        OPERATORS,
        LoadTestAnswer,
        is_forwarded=False,
        legacy_roles=EVERYBODY,
    )
    async def register(
        http: HttpRequest,
        test_id: Annotated[
            str,
            Path(alias="id", pattern=r"^[a-z0-9-]{8,32}$", description="the test's random id", examples=["1f3a9c02"]),
        ],
    ) -> HttpResponse:
        """Drivers and stations whose names contain the test's random id don't count as real use."""

        async def respond() -> Response:
            node.actor.journal.register(LoadTest(test_id, node.clock.now_ms()))
            await node.actor.journal.flushed()
            return ok({"id": test_id})

        return await handler.respond_at(http, None, respond)

    return api.router
