"""Streamed responses to HTTP/1.0 clients."""

import pytest
from starlette.responses import StreamingResponse

from nodes.api.errors import UnexpectedErrors
from tests.nodes.api.server.raw_response import response_of

PART = b"0123456789" * 10_000


async def parts(count, error=None):
    for _ in range(count):
        yield PART
    if error is not None:
        raise error


@pytest.mark.parametrize("count", [0, 1, 7])
async def test_an_old_client_gets_a_stream_with_its_length(count):
    head, _, body = (await response_of(StreamingResponse(parts(count)), b"1.0")).partition(b"\r\n\r\n")
    assert b"chunked" not in head
    assert b"content-length: %d" % len(body) in head
    assert body == PART * count


@pytest.mark.parametrize(("version", "media_type"), [(b"1.1", "text/csv"), (b"1.0", "text/event-stream")])
async def test_other_clients_and_event_streams_are_not_held_back(version, media_type):
    assert b"content-length" not in await response_of(StreamingResponse(parts(1), media_type=media_type), version)


async def test_a_stream_that_breaks_off_is_an_error_and_no_short_file():
    response = await response_of(UnexpectedErrors(StreamingResponse(parts(2, OSError("disk")))), b"1.0")
    assert response.startswith(b"HTTP/1.1 500")
    assert PART not in response
