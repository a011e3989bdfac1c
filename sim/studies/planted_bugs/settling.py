"""Bugs in settling a request that its client has given up."""

from collections.abc import Awaitable, Callable
from typing import TYPE_CHECKING

from sim.studies.planted_bugs.planting import planted_bug

if TYPE_CHECKING:
    from nodes.actors.node_actor import NodeActor
    from nodes.requests.request import Request
    from nodes.responses.response import Response


@planted_bug("nodes.actors.node_actor:NodeActor.abandon", "P4", budget_seeds=20)
async def abandoned_acts_later(
    original: Callable[..., Awaitable[Response]], actor: NodeActor, request: Request
) -> Response:
    """A node doesn't store that a request is abandoned, so a late attempt is executed. Reported as ``two-answers``."""
    from dataclasses import replace

    return await original(actor, replace(request, key=None))


@planted_bug("nodes.actors.node_actor:NodeActor.stored_response", "P4", budget_seeds=20)
async def settled_without_looking(
    original: Callable[..., Awaitable[Response | None]], actor: NodeActor, request: Request
) -> Response | None:
    """A node abandons a request that has already taken effect. Reported as ``abandoned-acted``."""
    return None if request.is_given_up else await original(actor, request)
