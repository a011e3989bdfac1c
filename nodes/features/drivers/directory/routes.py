"""``/v1/home-messages``: the messages of the booking directory."""

from fastapi import APIRouter, Response
from fastapi import Request as HttpRequest

from nodes.api.middleware.caller import check_node
from nodes.api.operations import NODES, Operations
from nodes.api.request_handler import RequestHandler
from nodes.features.drivers.directory.calls import DirectoryReply
from nodes.requests.actions import AskDirectory


def directory_router(handler: RequestHandler) -> APIRouter:
    """Return the routes."""
    api = Operations("network", "/v1")
    node = handler.node

    @api.post(
        "/home-messages",
        "takeHomeMessage",
        "Look up or report the nodes at which drivers have bookings (between nodes)",
        NODES,
        DirectoryReply,
    )
    async def take_directory_message(http: HttpRequest, body: AskDirectory) -> Response:
        """Handles a message of the directory that records at which nodes drivers have booked.

        Drivers appear only as marks, which are short hashes of the drivers' ids. A node may send only in its own name.
        """
        check_node(http, body.sender)
        return await handler.send(http, node.id, body)

    return api.router
