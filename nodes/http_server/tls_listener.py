"""Accepts TLS connections, and counts each connection before the handshake.

asyncio calls a protocol only after the handshake, so a client that never completes the handshake would not be counted.
"""

import asyncio
import logging
import socket
import ssl
from collections.abc import Callable, Coroutine
from pathlib import Path

from nodes.http_server.http_protocol import LimitedHttpProtocol

_ACCEPT_RETRY_S = 1.0
"""Pause after ``accept`` has failed for lack of resources, as in asyncio."""

_log = logging.getLogger(__name__)


def mutual_tls_context(tls: tuple[Path, Path], authorities: Path, password: str | None = None) -> ssl.SSLContext:
    """Return a server's context that demands a client certificate signed by the ``authorities``. Raises ``OSError``."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.minimum_version = ssl.TLSVersion.TLSv1_2
    context.load_cert_chain(*tls, password=password)
    context.load_verify_locations(authorities)
    context.verify_mode = ssl.CERT_REQUIRED
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN  # an intermediate authority can be trusted without its root
    return context


class TlsListener:
    """Accepts connections, performs the handshake within ``head_timeout_s`` and then starts the HTTP protocol.

    Connections over the limit are closed before the handshake.
    """

    def __init__(
        self,
        listener: socket.socket,
        context: ssl.SSLContext,
        make_http: Callable[[], LimitedHttpProtocol],
        backlog: int,
    ) -> None:
        """Begin to accept. The caller keeps the socket."""
        self._listener = listener
        self.context = context
        """The TLS context for new connections, which may be replaced."""
        self._make_http = make_http
        self._loop = asyncio.get_running_loop()
        self._tasks: set[asyncio.Task[None]] = set()
        listener.listen(backlog)
        listener.setblocking(False)
        self._begin(self._accept())

    def close(self) -> None:
        """Stop accepting, and abort handshakes in progress."""
        for task in self._tasks:
            task.cancel()

    async def wait_closed(self) -> None:
        """Wait until all handshakes have ended."""
        while self._tasks:
            await asyncio.wait(self._tasks)

    def _begin(self, work: Coroutine[None, None, None]) -> None:
        task = self._loop.create_task(work)
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)

    async def _accept(self) -> None:
        while True:
            try:
                connection, peer = await self._loop.sock_accept(self._listener)
            except OSError as error:
                _log.error("cannot accept connections: %s", error)
                await asyncio.sleep(_ACCEPT_RETRY_S)
                continue
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            http = self._make_http()
            http.address, fits = http.connection_counter.add(peer)
            if fits:
                self._begin(self._shake_hands(connection, http))
            else:
                connection.close()
                http.connection_counter.remove(http.address)

    async def _shake_hands(self, connection: socket.socket, http: LimitedHttpProtocol) -> None:
        try:
            await self._loop.connect_accepted_socket(
                lambda: http, connection, ssl=self.context, ssl_handshake_timeout=http.limits.head_timeout_s
            )
        except ssl.SSLCertVerificationError as error:
            _log.info("the client certificate of %s is refused: %s", http.address, error.verify_message)
        except (OSError, TimeoutError) as error:
            _log.debug("TLS handshake with %s failed: %s", http.address, error)
        finally:
            if http.transport is None and http.address is not None:  # ``connection_lost`` won't be called
                http.connection_counter.remove(http.address)
                connection.close()
