"""The base class of a node's features. ``docs/contributing/recipes.md`` shows how to add a feature.

The store has the tables of all features. A ``CoreNode`` alone refuses a database with features' records, because it
would ignore a blocked driver.

Observers must not depend on their order, and must not raise: an error in an observer of the journal stops the node. A
kind of request without a handler, or with two, stops the start. Hooks and extension points refuse access by default, so
a node is safe without the feature. A node can serve without ``alerts``, ``mail``, ``ocpi`` and ``partners``.

The layers in ``.importlinter`` forbid the core to import features. The features' pure rules and records are in
``nodes/domain``, because a point's decision includes its tariff, its site's waiting list and leaps of the clock.
"""

from collections.abc import Callable, Iterable, Mapping
from typing import TYPE_CHECKING, ClassVar

from nodes.ports import Loader

if TYPE_CHECKING:
    from fastapi import APIRouter
    from prometheus_client import Metric
    from starlette.types import ASGIApp

    from nodes.api.request_handler import RequestHandler


class Feature:
    """Base class of a node's features, with hooks that do nothing by default.

    A feature's constructor takes the ``Core`` and the earlier features that the feature uses, and registers with them.

    The node calls the features in the order of their construction for step 1, and in reverse for the others:

    1. ``on_start``, after the points file is imported.
    2. ``on_halt`` and ``on_hang_up``, when the node is to stop, or is fenced or forked. Both may be called more than once.
    3. ``on_stop``, while requests in flight may still write.
    4. ``on_drained``, when no request is in flight, and the journal is on disk.

    Steps 2 to 4 come without step 1 if the node's start fails, or the node is forked.

    A feature starts its background tasks through ``core.supervisor.child()``, and calls that supervisor's ``halt`` in
    ``on_halt`` and ``stop`` in ``on_stop``. The node ends any task that is left after step 4.

    A node in virtual time mostly has no HTTP API. So ``routers`` and ``metrics`` import their modules only when called.
    """

    loaders: ClassVar[Iterable[Loader]] = ()
    """The queries that read the feature's state when the store is opened. ``NodeActor.recovered`` has their results."""

    def routers(self, _handler: RequestHandler, /) -> Iterable[APIRouter]:
        """Return the feature's routes."""
        return ()

    def applications(self) -> Mapping[str, Callable[[], ASGIApp]]:
        """Return factories of ASGI applications, by path prefix.

        Requests to these paths bypass the API and its authentication.
        """
        return {}

    def metrics(self) -> Iterable[Metric]:
        """Return the feature's current metrics.

        ``gauge`` and ``counter`` of ``nodes.core.metrics`` create simple metrics.
        """
        return ()

    async def on_start(self) -> None:
        """Resume the work that the previous process left unfinished, and start the background tasks."""

    def on_halt(self) -> None:
        """Stop beginning new changes."""

    def on_hang_up(self) -> None:
        """Close the connections of the feature's own clients."""

    async def on_stop(self) -> None:
        """Wait until the work in the background has ended."""

    async def on_drained(self) -> None:
        """Release the resources that requests in flight needed."""
