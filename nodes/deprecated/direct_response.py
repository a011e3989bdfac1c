"""``write_response`` of ``nodes.http_server.http_protocol``."""

from collections.abc import Iterable

from starlette.types import Send


def write_response(send: Send, status: int, headers: Iterable[tuple[bytes, bytes]], body: bytes) -> bool:  # noqa: ARG001 - the released signature
    """Return False, which tells the caller to send the response as ASGI messages.

    Callers have always had to handle that result. Writing it directly would depend on private state of uvicorn.
    """
    return False
