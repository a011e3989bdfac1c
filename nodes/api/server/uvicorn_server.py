"""uvicorn as a server started and stopped by the caller, with security headers."""

import asyncio
import contextlib
import logging
import socket
import ssl
from collections.abc import Generator, Mapping
from functools import partial
from pathlib import Path
from typing import Any, cast, override
from urllib.parse import urlsplit

import uvicorn
from starlette.types import ASGIApp, Message, Receive, Scope, Send
from uvicorn.config import create_ssl_context

from nodes.api.server.admitting_protocol import AdmittingHttpProtocol, Reception
from nodes.api.server.cross_origin import CrossOrigin
from nodes.api.server.http_protocol import LimitedHttpProtocol, close_idle_connections
from nodes.api.server.listener import Listener
from nodes.api.server.tls_listener import TlsListener, mutual_tls_context
from nodes.api.server.unchunked import Unchunked
from nodes.api.server.websocket_protocol import MESSAGE_BYTES_MAX, LimitedWebSocket
from nodes.config import Limits
from nodes.errors import ConfigError
from nodes.util.files import versions_of
from nodes.util.hooks import ExtensionPoint
from nodes.util.process import Hangups
from nodes.util.supervisor import Supervisor
from nodes.util.tasks import end

SECURITY_HEADERS = [
    ("X-Content-Type-Options", "nosniff"),
    ("X-Frame-Options", "DENY"),
    ("Referrer-Policy", "no-referrer"),
]
"""Headers of every response: no MIME sniffing, no framing, no referrer."""
_HSTS = (b"strict-transport-security", b"max-age=31536000")
"""The HSTS header, valid for a year. Sent over TLS only."""
_NO_PASSWORD = "-"  # noqa: S105 - no secret
"""Dummy password. Without a password, OpenSSL would block the event loop to prompt for an encrypted key's password."""
_LAST_REQUESTS_S = 0.5
"""How long a stopping server waits for handshakes and requests that are under way. Browsers open connections in advance."""
_POLL_S = 0.01

_log = logging.getLogger(__name__)


class InsistsOnTls:
    """ASGI middleware that adds the HSTS header, except for ``localhost``.

    HSTS applies to all ports of a name (RFC 6797), so on ``localhost`` the header would lock the browser out of every
    program without TLS. Browsers ignore the header for IP addresses.
    """

    def __init__(self, app: ASGIApp) -> None:
        self._app = app

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Run the application, and add the HSTS header to an HTTP response unless the host is ``localhost``."""

        async def send_with_hsts(message: Message) -> None:
            if message["type"] == "http.response.start":
                message = {**message, "headers": [*message.get("headers", ()), _HSTS]}
            await send(message)

        applies = scope["type"] == "http" and not _is_localhost(scope)
        await self._app(scope, receive, send_with_hsts if applies else send)


def _is_localhost(scope: Scope) -> bool:
    host = next((value for name, value in scope["headers"] if name == b"host"), b"").decode("latin-1")
    try:
        name = urlsplit(f"//{host}").hostname or ""
    except ValueError:  # malformed
        return False
    return name.rstrip(".") == "localhost" or name.rstrip(".").endswith(".localhost")


def uvicorn_config(
    app: ASGIApp,
    host: str,
    port: int,
    limits: Limits,
    tls: tuple[Path, Path] | None = None,
    *,
    has_websockets: bool = False,
    reception: ExtensionPoint[Reception | None] | None = None,
    root_path: str = "",
) -> uvicorn.Config:
    """Return uvicorn's configuration.

    ``has_websockets`` says that the application also serves WebSockets. ``reception`` gets the reception of the
    server's node, which a standby builds long after it has begun to listen.
    """
    cert, key = tls or (None, None)
    protocol = AdmittingHttpProtocol.with_limits(limits, root_path)
    if reception is not None:
        protocol.reception = reception
    if limits.allowed_origins:
        app = CrossOrigin(app, limits.allowed_origins)
    return uvicorn.Config(
        Unchunked(app if tls is None else InsistsOnTls(app)),
        interface="asgi3",
        host=host,
        port=port,
        loop="none",
        http=protocol,
        headers=list(SECURITY_HEADERS),
        proxy_headers=False,  # it would trust 127.0.0.1; see ``nodes.api.server.forwarded``
        ws=LimitedWebSocket if has_websockets else "none",
        ws_max_size=MESSAGE_BYTES_MAX,
        ws_ping_interval=None,  # ``LimitedWebSocket`` pings
        ws_ping_timeout=None,
        ws_per_message_deflate=False,  # it would take more memory than all the rest of a station
        lifespan="off",
        access_log=False,
        log_config=None,  # uvicorn's own handlers would wait for the reader of the log
        log_level="warning",
        server_header=False,
        timeout_keep_alive=60,  # a proxy must give up its idle connections sooner
        backlog=max(limits.connections_max, socket.SOMAXCONN),  # a full backlog drops a proxy's health checks too
        ssl_certfile=cert,
        ssl_keyfile=key,
    )


class HttpServer(uvicorn.Server):
    """uvicorn without signal handlers: the caller decides when the server stops."""

    def __init__(
        self,
        config: uvicorn.Config,
        contexts: Mapping[socket.socket, ssl.SSLContext] | None = None,
        authorities: Path | None = None,
        *,
        supervisor: Supervisor,
    ) -> None:
        """Create the server.

        ``contexts`` has the TLS contexts of sockets whose TLS differs from the configuration's. These contexts are
        renewed only if the ``authorities`` of the client certificates are named.
        """
        super().__init__(config)
        self._contexts = contexts or {}
        self._supervisor = supervisor
        self.listening = asyncio.Event()
        self._stop_requested = asyncio.Event()
        self._authorities = authorities
        self._listeners: dict[socket.socket, TlsListener] = {}
        self._files: list[Any] = [path for path in (config.ssl_certfile, config.ssl_keyfile, authorities) if path]
        self._loaded = Hangups.count, versions_of(self._files)

    def stop(self) -> None:
        """Begin the shutdown now. uvicorn looks at ``should_exit`` only ten times a second."""
        self.should_exit = True
        self._stop_requested.set()

    @contextlib.contextmanager
    @override
    def capture_signals(self) -> Generator[None]:
        """Install no signal handlers."""
        yield

    @override
    async def startup(self, sockets: list[socket.socket] | None = None) -> None:
        """Listen on the given sockets, and set ``listening``.

        With TLS, ``TlsListener`` accepts the connections and counts each before the handshake. uvicorn's own listener
        would count only after the handshake, and allows the handshake a minute.
        """
        config = self.config
        http = cast("type[LimitedHttpProtocol]", config.http_protocol_class)
        make = partial(http, config=config, server_state=self.server_state, app_state={})
        servers: list[Any] = []
        for sock in sockets or ():
            if (context := self._contexts.get(sock, config.ssl)) is None:
                servers.append(Listener(sock, make, config.backlog))
            else:
                self._listeners[sock] = TlsListener(sock, context, make, config.backlog)
                servers.append(self._listeners[sock])
        self.servers = servers
        self.started = True
        self.listening.set()

    @override
    async def main_loop(self) -> None:
        """Run uvicorn's main loop until the server is to stop, and check the timeouts of connections meanwhile."""
        self._supervisor.restarting("idle_connections", partial(close_idle_connections, self.server_state.connections))
        # unsupervised: this function awaits the result
        ticking = asyncio.create_task(super().main_loop())
        ticking.add_done_callback(lambda _: self.stop())
        try:
            await self._stop_requested.wait()
        finally:
            for listener in self.servers:  # after an error, uvicorn skips its shutdown
                listener.close()
            await end(ticking)
            await self._supervisor.stop()
        if not ticking.cancelled():
            ticking.result()  # raises its error

    @override
    async def shutdown(self, sockets: list[socket.socket] | None = None) -> None:
        """Close the listeners, give the accepted connections a moment to send their requests, and run uvicorn's shutdown.

        uvicorn would close a connection whose request is still unread, and miss a connection that is being set up.
        """
        listeners = cast("list[Listener]", self.servers)
        for listener in listeners:
            listener.close()
        for _ in range(round(_LAST_REQUESTS_S / _POLL_S)):
            if not (any(listener.is_setting_up for listener in listeners) or self._awaits_request()):
                break
            await asyncio.sleep(_POLL_S)
        for listener in listeners:
            await listener.wait_closed()
        await super().shutdown(sockets)

    def _awaits_request(self) -> bool:
        connections = self.server_state.connections
        return any(isinstance(http, LimitedHttpProtocol) and http.awaits_request for http in connections)

    @override
    async def on_tick(self, counter: int) -> bool:
        """Renew the certificate after a change or SIGHUP, and run uvicorn's tick. Called ten times a second."""
        if self._listeners and counter % 5 == 0 and (now := (Hangups.count, versions_of(self._files))) != self._loaded:
            self._loaded = now
            try:
                for sock, listener in self._listeners.items():
                    listener.context = self._renewed(sock)
                _log.info("the TLS certificate %s is loaded again", self._files[0])
            except OSError as error:  # which ssl.SSLError is
                _log.warning(
                    "the former TLS certificate stays in use until %s and its key fit: %s", self._files[0], error
                )
        return await super().on_tick(counter)

    def _renewed(self, listener: socket.socket) -> ssl.SSLContext:
        """Return a new TLS context for a socket. Raises ``OSError``.

        Loading into the old context would break that context if the key doesn't fit.
        """
        config = self.config
        cert, key, *_ = self._files
        if listener not in self._contexts:
            return create_ssl_context(
                cert, key, _NO_PASSWORD, config.ssl_version, config.ssl_cert_reqs, None, config.ssl_ciphers
            )
        if self._authorities is None:
            return self._contexts[listener]
        return mutual_tls_context((cert, key), self._authorities, _NO_PASSWORD)


def listen(host: str, port: int) -> socket.socket:
    """Return a listening socket. Raises ``ConfigError``.

    Port 0 means any free port. The host ``::`` means all addresses of IPv4, and of IPv6 if available.
    """
    if host == "::" and not socket.has_dualstack_ipv6():
        host = "0.0.0.0"  # noqa: S104 - as asked
    family = socket.AF_INET6 if ":" in host else socket.AF_INET
    # asyncio sets TCP_NODELAY only if the protocol is given explicitly. Without it, responses on persistent connections
    # are delayed by 40 ms (Nagle's algorithm and delayed ACK).
    listener = socket.socket(family, socket.SOCK_STREAM, socket.IPPROTO_TCP)
    listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    if host == "::":
        listener.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 0)
    try:
        listener.bind((host, port))
    except OSError as error:
        listener.close()
        raise ConfigError(f"cannot listen on {host}:{port}: {error.strerror}") from error
    return listener


def url_of(host: str, port: int, *, is_tls: bool = False) -> str:
    """Return the URL of a server at the given address."""
    return f"{'https' if is_tls else 'http'}://{f'[{host}]' if ':' in host else host}:{port}"
