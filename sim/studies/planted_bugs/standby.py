"""Bugs in the lease, which let a frozen process wake up and go on answering beside its successor."""

from collections.abc import Awaitable, Callable
from math import inf
from typing import TYPE_CHECKING

from sim.studies.planted_bugs.planting import planted_bug

if TYPE_CHECKING:
    from nodes.cluster.lease import Lease

_RENEW = "nodes.cluster.lease:Lease._renew"


@planted_bug(_RENEW, "P6", budget_seeds=10, scenario=("takeover",))
async def lease_never_expires(original: Callable[..., Awaitable[None]], lease: Lease) -> None:
    """A process serves until a renewal of the lease fails, however old the last renewal is.

    Reported as ``superseded-acted``.
    """
    await original(lease)
    lease._until_s = inf


@planted_bug(
    _RENEW, "P6", budget_seeds=20, scenario=("takeover",), settings={"virtual": {"read_ms": {"uniform": [200, 900]}}}
)
async def lease_counted_from_reply(original: Callable[..., Awaitable[None]], lease: Lease) -> None:
    """The lease begins when the confirmation is read, which a freeze may delay. Reported as ``superseded-acted``."""
    await original(lease)
    lease._until_s = lease._now_s() + lease._limits.lease_s
