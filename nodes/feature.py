"""What a node needs of each of its features. ``CONTRIBUTING.md`` shows how one is added."""

from collections.abc import Callable, Iterable, Mapping
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from fastapi import APIRouter
    from prometheus_client import Metric
    from starlette.types import ASGIApp

    from nodes.api.request_handler import RequestHandler


class Feature:
    """A feature overrides what it needs. Its constructor takes the ``Core`` and the features below it, and registers with them.

    The node calls the features in the order of their construction for step 1, and in reverse for the others:

    1. ``on_start``, after the points file is imported.
    2. ``on_halt`` and ``on_hang_up``, when the node is to stop, or is fenced or forked. So they may be called more than once.
    3. ``on_stop``, while requests in flight may still write.
    4. ``on_drained``, when no request is in flight, and the journal is on disk.

    Steps 2 to 4 come without step 1 if the node's start fails, or it is forked. ``nodes.util.tasks.end`` ends a task, if any.

    A node in virtual time mostly has no HTTP API. So ``routers`` and ``metrics`` import their modules when they are called.
    """

    def routers(self, _handler: "RequestHandler", /) -> "Iterable[APIRouter]":
        """Return the feature's routes."""
        return ()

    def applications(self) -> "Mapping[str, Callable[[], ASGIApp]]":
        """Return paths whose requests bypass the API and its authentication, each with what creates their application."""
        return {}

    def metrics(self) -> "Iterable[Metric]":
        """Return the feature's metrics as they are now. ``gauge`` and ``counter`` of ``nodes.metrics`` make simple ones."""
        return ()

    async def on_start(self) -> None:
        """Resume what the last process has left, and begin the work in the background."""

    def on_halt(self) -> None:
        """Begin no further change."""

    def on_hang_up(self) -> None:
        """Close the connections of the feature's own clients."""

    async def on_stop(self) -> None:
        """Wait until the work in the background has ended."""

    async def on_drained(self) -> None:
        """End what requests have needed until now."""
