"""How load tests plug into a node."""

from collections.abc import Iterable
from typing import TYPE_CHECKING

from nodes.core.core import Core
from nodes.features.feature import Feature
from nodes.features.load_tests.activity import ActivityLog

if TYPE_CHECKING:
    from fastapi import APIRouter

    from nodes.api.request_handler import RequestHandler


class LoadTestsFeature(Feature):
    """Adds the routes that a load test calls, and keeps the log of activity that a load test reads."""

    def __init__(self, core: Core) -> None:
        self.activity = ActivityLog(core)

    def routers(self, handler: RequestHandler, /) -> Iterable[APIRouter]:
        """Return the routes."""
        from nodes.features.load_tests.routes import load_tests_router

        return [load_tests_router(handler, self.activity)]
