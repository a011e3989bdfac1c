"""Accepts TLS connections, and counts each connection before the handshake.

asyncio calls a protocol only after the handshake, so a client that never completes the handshake would not be counted.
"""

import logging
import socket
import ssl
from collections.abc import Callable
from pathlib import Path
from typing import Any

from nodes.api.server.http_protocol import SPARE_TIMEOUT_S, LimitedHttpProtocol
from nodes.api.server.listener import Listener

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


class TlsListener(Listener):
    """Accepts connections, performs the handshake within ``head_timeout_s`` and then starts the HTTP protocol.

    Connections over the limit are closed before the handshake, unless they get a spare place for probes.
    """

    def __init__(
        self,
        listener: socket.socket,
        context: ssl.SSLContext,
        make_http: Callable[[], LimitedHttpProtocol],
        backlog: int,
    ) -> None:
        """Begin to accept."""
        super().__init__(listener, make_http, backlog)
        self.context = context
        """The TLS context for new connections, which may be replaced."""

    async def _connect(self, connection: socket.socket, peer: tuple[Any, ...], /) -> None:
        http = self._make_http()
        fits = http.count(peer)
        timeout_s = SPARE_TIMEOUT_S if http.is_spare else http.limits.head_timeout_s
        try:
            if fits:
                await self._loop.connect_accepted_socket(
                    lambda: http, connection, ssl=self.context, ssl_handshake_timeout=timeout_s
                )
        except ssl.SSLCertVerificationError as error:
            _log.info("the client certificate of %s is refused: %s", http.address, error.verify_message)
        finally:
            if http.transport is None and http.address is not None:  # ``connection_lost`` won't be called
                http.connection_counter.remove(http.address)
                connection.close()
