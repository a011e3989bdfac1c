"""``respond`` doesn't validate its headers, so the server has to."""

from nodes.api.request_handler import respond
from nodes.responses.response import Response
from tests.nodes.api.server.raw_response import response_of


async def test_a_header_with_a_line_break_is_refused() -> None:
    """It would let whoever chose its value add headers to the response."""
    assert b"\r\nlocation: /v1\r\n" in await response_of(respond(Response(201, b"{}", location="/v1")))
    assert await response_of(respond(Response(201, b"{}", location="/v1\r\nset-cookie: a=b"))) == b""
