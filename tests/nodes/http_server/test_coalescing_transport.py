"""Successive writes are joined, and delayed by one turn of the event loop at most."""

import asyncio

from nodes.http_server.http_protocol import CoalescingTransport


class Wire(asyncio.Transport):
    """A transport that stores each write, which would be a system call."""

    def __init__(self) -> None:
        super().__init__()
        self.sent: list[bytes] = []
        self.closed = False

    def write(self, data: bytes | bytearray | memoryview) -> None:
        assert not self.closed
        self.sent.append(bytes(data))

    def get_write_buffer_size(self) -> int:
        return 100

    def close(self) -> None:
        self.closed = True

    abort = close

    def is_closing(self) -> bool:
        return self.closed


def both() -> tuple[Wire, CoalescingTransport]:
    wire = Wire()
    return wire, CoalescingTransport(wire, asyncio.get_running_loop())


async def test_head_and_body_are_sent_together() -> None:
    """Also those of the next response in the same turn."""
    wire, joined = both()
    joined.write(b"head ")
    assert joined.get_write_buffer_size() == 105
    joined.write(b"body")
    joined.write(b"more")
    assert wire.sent == [b"head body", b"more"]
    await asyncio.sleep(0)
    joined.write(b"head ")
    joined.write(b"body")
    assert wire.sent[2:] == [b"head body"]


async def test_a_single_write_is_sent_in_the_next_turn() -> None:
    """The head of an event stream comes long before the first event."""
    wire, joined = both()
    joined.write(b"head")
    assert wire.sent == []
    await asyncio.sleep(0)
    assert wire.sent == [b"head"]


async def test_a_head_that_states_a_length_waits_for_its_body() -> None:
    wire, joined = both()
    head = b"HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\n"
    joined.write(head)
    await asyncio.sleep(0)
    joined.write(b"{}")
    assert wire.sent == [head + b"{}"]


async def test_closing_sends_the_rest_and_aborting_drops_it() -> None:
    for end, sent in (("close", [b"head"]), ("abort", [])):
        wire, joined = both()
        joined.write(b"head")
        getattr(joined, end)()
        await asyncio.sleep(0)
        assert (wire.sent, joined.is_closing()) == (sent, True)
