"""A peer in memory that responds to every request."""

from nodes.requests.request import Request
from nodes.responses.response import Response


class Echo:
    """A peer that acts, and counts how often."""

    def __init__(self) -> None:
        self.acted = 0

    async def ask(self, node_id: str, url: str, request: Request, timeout_ms: int) -> Response:
        self.acted += 1
        return Response(200, b"{}")

    async def close(self) -> None: ...
