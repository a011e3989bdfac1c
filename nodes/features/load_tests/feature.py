"""How load tests plug into a node."""

from collections.abc import Iterable
from typing import TYPE_CHECKING

from nodes.features.feature import Feature

if TYPE_CHECKING:
    from fastapi import APIRouter

    from nodes.api.request_handler import RequestHandler


class LoadTestsFeature(Feature):
    """Adds the routes that a load test calls before it sends any load."""

    def routers(self, handler: "RequestHandler", /) -> "Iterable[APIRouter]":
        """Return the routes."""
        from nodes.features.load_tests.routes import load_tests_router

        return [load_tests_router(handler)]
