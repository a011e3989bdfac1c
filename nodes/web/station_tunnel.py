"""Passes the WebSockets of stations through ``recarga web`` to the stations' nodes.

``/ocpp/NODE/STATION`` goes to the named node, ``/ocpp/STATION`` to the first node. There is no failover, because other
nodes don't know the station. After the handshake, bytes are copied unread, so that the node's own limits, pings and
tolerance apply.
"""

import asyncio
import re
from collections.abc import Callable
from contextlib import suppress
from http import HTTPStatus
from typing import Any, override
from urllib.parse import urlsplit
from weakref import WeakValueDictionary

from nodes.api.server.forwarded import FORWARDED_FOR
from nodes.api.server.locality import forwarded_for
from nodes.util.tasks import end
from nodes.util.tls import https_context
from nodes.web.proxy import CONNECT_TIMEOUT_S, Upstream

_HEAD_END = b"\r\n\r\n"
_HANDSHAKE_S = 30.0
"""Timeout for the handshake, before which a node may read the station's earlier connection to the end."""
_NODE_SILENT_S = 120.0
"""Silence of the node after which a tunnel is closed. Nodes ping every 30 s."""
_LINGER_S = 5.0
_PIECE_BYTES = 65_536
_ACCEPTED = re.compile(rb"\r\nrecarga-station: *(\S+)", re.IGNORECASE)
"""Pattern of the header by which a node's response names an accepted station."""
_SETTLED_S = 90.0
"""Age at which a tunnel becomes exempt from the limit per address.

The station may have been accepted since the handshake, and a node keeps only 200 stations that aren't accepted.
"""


class _Refused(Exception):
    def __init__(self, status: HTTPStatus, reason: str) -> None:
        body = reason.encode()
        head = f"HTTP/1.1 {status.value} {status.phrase}\r\nContent-Type: text/plain\r\nContent-Length: {len(body)}"
        self.response = head.encode() + b"\r\nConnection: close" + _HEAD_END + body


class StationTunnel(asyncio.StreamReaderProtocol):
    """Tunnels a WebSocket connection to a node. uvicorn hands the connection over with the head of the request."""

    def __init__(
        self,
        upstream: Upstream,
        root_path: str,
        accepted: WeakValueDictionary[tuple[str, bytes], StationTunnel],
        *,
        server_state: Any,
        leave: Callable[[], None],
        exempt: Callable[[bool], None],
        caller: tuple[str, int] | None,
        stalled_timeout_s: float,
        **_: object,
    ) -> None:
        """Set up the tunnel.

        ``accepted`` is shared by all tunnels, and holds the latest tunnel of each accepted station, by the node's URL
        and the station's id.
        """
        super().__init__(asyncio.StreamReader(), self._serve)
        self._upstream = upstream
        self._root = root_path.encode()
        self._connections = server_state.connections
        self._accepted = accepted
        self._leave = leave
        self._exempt = exempt
        self._caller = b"unknown" if caller is None else caller[0].encode()
        self._settled_s = asyncio.get_running_loop().time() + _SETTLED_S
        self._stalled_timeout_s = stalled_timeout_s

    @override
    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        """Register the station's connection, and start the stream that tunnels its data."""
        self._station = transport
        self._connections.add(self)
        super().connection_made(transport)

    @override
    def connection_lost(self, exc: Exception | None) -> None:
        """Unregister the station's connection, and end the stream normally.

        The error is withheld, or the reader would drop received data such as a last stop.
        """
        del exc
        self._connections.discard(self)
        self._leave()
        super().connection_lost(None)

    def shutdown(self) -> None:
        """Close the tunnel when the server stops. The station connects again, and repeats unanswered messages."""
        self._station.close()

    def check_timeouts(self, now_s: float) -> None:
        """Exempt a long-lived tunnel from the limit per address.

        Called like ``LimitedHttpProtocol.check_timeouts``, but here each wait has a separate timeout.
        """
        if now_s >= self._settled_s:
            self._exempt(True)

    async def _serve(self, station: asyncio.StreamReader, to_station: asyncio.StreamWriter) -> None:
        to_node = None
        try:
            async with asyncio.timeout(_HANDSHAKE_S):
                head = await station.readuntil(_HEAD_END)
                url, node, to_node = await self._connect(head)
                response = await node.readuntil(_HEAD_END)
                to_station.write(response)
                if response.split(b" ")[1:2] != [b"101"]:  # it is still HTTP: nothing more may reach the node
                    to_station.write(await node.read(_PIECE_BYTES))
                    return
            if found := _ACCEPTED.search(response):
                self._replace((url, found[1]))
            await self._copy_both(station, to_station, node, to_node)
        except _Refused as refusal:
            to_station.write(refusal.response)
        except OSError, EOFError, asyncio.LimitOverrunError:
            to_station.write(_Refused(HTTPStatus.BAD_GATEWAY, "the station's node doesn't respond").response)
        finally:
            for writer in filter(None, (to_node, to_station)):
                writer.close()
                if writer.transport.get_write_buffer_size():
                    asyncio.get_running_loop().call_later(_LINGER_S, writer.transport.abort)

    def _replace(self, station: tuple[str, bytes]) -> None:
        """Become the station's only tunnel exempt from the limit per address, in place of any earlier tunnel."""
        if (earlier := self._accepted.get(station)) is not None:
            earlier._exempt(False)  # noqa: SLF001 - this class's own
        self._accepted[station] = self
        self._exempt(True)

    async def _connect(self, head: bytes) -> tuple[str, asyncio.StreamReader, asyncio.StreamWriter]:
        """Send the request to the node named in the path. Returns the node's URL and the connection's streams."""
        method, target, rest = head.split(b" ", 2)
        if target.startswith(self._root + b"/ocpp/"):
            target = target.removeprefix(self._root)
        segments = [segment.decode("latin-1") for segment in target.partition(b"?")[0].split(b"/") if segment]
        if method != b"GET" or not target.startswith(b"/ocpp/") or len(segments) < 2:
            raise _Refused(HTTPStatus.NOT_FOUND, "expected /ocpp/{node id}/{station id}")
        node_id = segments[1] if len(segments) > 2 else None
        if (url := await self._upstream.url_for_station(node_id)) is None:
            raise _Refused(HTTPStatus.BAD_GATEWAY, "the path names no node that responds behind this server")
        parts = urlsplit(url)
        tls = https_context() if parts.scheme == "https" else None
        async with asyncio.timeout(CONNECT_TIMEOUT_S):
            node, to_node = await asyncio.open_connection(parts.hostname, parts.port or (443 if tls else 80), ssl=tls)
        # The node may trust this server, so the station's own header must not reach it.
        lines = [
            header_line
            for header_line in rest.split(b"\r\n")
            if header_line and not header_line.lower().startswith(FORWARDED_FOR + b":")
        ]
        fields = (header_line.partition(b":") for header_line in rest.split(b"\r\n"))
        callers = forwarded_for(((name.lower(), value) for name, _, value in fields), self._caller.decode())
        lines.append(FORWARDED_FOR + b": " + callers.encode())
        to_node.write(b" ".join((method, target, b"\r\n".join(lines))) + _HEAD_END)
        return url, node, to_node

    async def _copy_both(
        self,
        station: asyncio.StreamReader,
        to_station: asyncio.StreamWriter,
        node: asyncio.StreamReader,
        to_node: asyncio.StreamWriter,
    ) -> None:
        """Copy until either side has closed. The node decides when a station has been silent or waited for too long."""
        up = asyncio.ensure_future(_copy(station, to_node, None, None))
        down = asyncio.ensure_future(_copy(node, to_station, _NODE_SILENT_S, self._stalled_timeout_s))
        try:
            await asyncio.wait((up, down), return_when=asyncio.FIRST_COMPLETED)
            if not down.done() and to_node.can_write_eof():  # closing with unread data would reset the connection
                to_node.write_eof()
                await asyncio.wait([down], timeout=_LINGER_S)
        finally:
            await end(up)
            await end(down)


async def _copy(
    source: asyncio.StreamReader, target: asyncio.StreamWriter, silent_s: float | None, stalled_s: float | None
) -> None:
    with suppress(OSError):  # also a timeout
        while True:
            async with asyncio.timeout(silent_s):
                data = await source.read(_PIECE_BYTES)
            if not data:
                return
            if not target.is_closing():
                target.write(data)
                with suppress(ConnectionError):  # the other direction may still have data
                    async with asyncio.timeout(stalled_s):
                        await target.drain()
