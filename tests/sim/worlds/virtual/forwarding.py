"""A reservation that one node of a small world forwards to another."""

from nodes.domain.commands import Reserve
from nodes.requests.request import Request
from nodes.responses.response import Response
from sim.worlds.virtual.host import Host
from tests.sim.worlds.virtual.small_world import SmallWorld

HOUR_MS = 3_600_000


def two(small: SmallWorld) -> tuple[Host, Host, str]:
    """Return a node that forwards, the owner of a point, and the point's id."""
    asked, owner = list(small.world.hosts.values())[:2]
    return asked, owner, f"{owner.id}.{owner.entries[0][0]}"


async def reserve(small: SmallWorld, number: int, timeout_ms: int = 5_000) -> Response:
    asked, _, point_id = two(small)
    start_ms = (asked.clock.now_ms() // HOUR_MS + number) * HOUR_MS
    request = Request(point_id, Reserve("ana", start_ms, start_ms + HOUR_MS), key=f"k{number}")
    return await small.world.target.ask(asked.id, request, timeout_ms)
