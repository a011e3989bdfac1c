"""The calls between directory nodes and other nodes, and the tasks that make them in the background."""

import asyncio
from typing import Any

from pydantic import BaseModel, Field

from nodes.requests.actions import MARKS_MAX, AskDirectory
from nodes.requests.request import Ask, Request
from nodes.util.supervisor import Supervisor, Work


class DirectoryReply(BaseModel):
    """The response to a message about the directory. A member is null if the nodes have different rings."""

    nodes: list[str] | None = None
    """The nodes that a list must ask. Only in the reply to `find`."""
    marks: list[int] | None = Field(default=None, max_length=MARKS_MAX)
    """A sorted page of marks, only in the reply to `pull`. The last page isn't full."""
    takes_part: bool = True
    """False: the node hands nothing over, so every list must ask it."""


class Calls:
    """Sends messages, and owns the background tasks."""

    def __init__(self, ask: Ask, supervisor: Supervisor) -> None:
        self._ask = ask
        self._supervisor = supervisor

    async def send(self, node_id: str, message: AskDirectory, timeout_ms: int | None = None) -> DirectoryReply | None:
        """Send a message to a node, which may be this node. Returns the reply, or None if the call failed."""
        response = await self._ask(Request(node_id, message, timeout_ms=timeout_ms))
        try:
            return DirectoryReply.model_validate_json(response.body) if response.status == 200 else None
        except ValueError:
            return None

    def spawn(self, work: Work) -> asyncio.Task[Any]:
        """Run work that is safe to repeat as a background task until it ends or the node stops."""
        return self._supervisor.restarting("directory", work)

    async def stop(self) -> None:
        """End all tasks."""
        await self._supervisor.stop()
