"""Connects a station to a central system over WebSocket (OCPP-J), and reconnects after failures."""

import asyncio
import os
import ssl
import time
from base64 import b64encode
from collections.abc import Callable
from contextlib import suppress
from random import uniform
from urllib.parse import quote, urlsplit
from urllib.request import getproxies, proxy_bypass

from websockets.asyncio.client import ClientConnection, connect
from websockets.exceptions import (
    ConnectionClosed,
    InvalidHandshake,
    InvalidMessage,
    InvalidProxy,
    InvalidStatus,
    InvalidURI,
    NegotiationError,
    ProxyError,
)
from websockets.typing import Subprotocol

from nodes.util.backoff import backoff
from nodes.util.process import is_this_machine
from nodes.util.redaction import redacted_url
from nodes.util.tls import handshake_failure, https_context
from sim.city.charger.station import ABNORMAL_CLOSURE, Station
from sim.errors import LaboratoryError

_WAIT_MAX_S = 60.0
"""Longest pause between two attempts to connect."""
_STABLE_S = 10.0
"""Lifetime from which a connection counts as stable, so that the station reconnects quickly."""
_HANDSHAKE_MAX_S = 10.0
_CLOSE_MAX_S = 2.0


class ConnectError(LaboratoryError):
    """The central system can't be reached, or refuses the station."""

    @property
    def reason(self) -> str:
        """The kind of failure in a few words, for counting."""
        cause = self.__cause__
        if isinstance(cause, InvalidStatus):
            return f"HTTP {cause.response.status_code}"
        if isinstance(cause, TimeoutError):
            return "timeout"
        if isinstance(cause, ssl.SSLError):
            return "TLS failed"
        if isinstance(cause, OSError):
            return os.strerror(cause.errno) if cause.errno and cause.errno > 0 else "unreachable"
        return "handshake failed"


class PasswordRefused(ConnectError):
    """The central system refuses the station's name or password."""


class ProxyFailed(ConnectError):
    """The proxy between the station and the central system can't be used."""

    @property
    def reason(self) -> str:
        """The kind of failure in a few words, for counting."""
        return "proxy failed"


class _SocketLink:
    """The ``Link`` of a WebSocket. Sending never blocks: the messages wait in a queue."""

    def __init__(self, socket: ClientConnection) -> None:
        self._socket = socket
        self._waiting: asyncio.Queue[str | tuple[int, str]] = asyncio.Queue()

    def send(self, text: str) -> None:
        self._waiting.put_nowait(text)

    def close(self, code: int, reason: str) -> None:
        if code == ABNORMAL_CLOSURE:
            self._socket.transport.abort()
        self._waiting.put_nowait((code, reason))

    async def write(self) -> None:
        """Send the queued messages until the connection is closed."""
        with suppress(ConnectionClosed):
            while isinstance(item := await self._waiting.get(), str):
                await self._socket.send(item)
            if item[0] != ABNORMAL_CLOSURE:
                await self._socket.close(*item)


class _ConnectWithoutRedirects(connect):
    def process_redirect(self, exc: Exception) -> Exception:
        return exc


class Client:
    """A station's WebSocket client, which opens connections to the central system."""

    follows_redirects = True

    def __init__(
        self, station: Station, url: str, tell: Callable[[str], None], tls: ssl.SSLContext | None = None
    ) -> None:
        """``tls``: for ``wss://``, a context with the station's client certificate."""
        self._station = station
        self._tls = tls
        self._url = f"{url.rstrip('/')}/{quote(station.model.id, safe='')}"
        self._proxy_variable = _proxy_variable(self._url)
        self._shown = redacted_url(self._url)
        self._tell = tell
        self._socket: ClientConnection | None = None

    @property
    def is_open(self) -> bool:
        """Whether the client has an open socket."""
        return self._socket is not None

    async def run(self, *, gives_up: bool = True) -> None:
        """Keep the station connected.

        With ``gives_up``, raises ``ConnectError`` if the first attempt fails: the URL or the password is probably
        wrong. All other failures are retried after growing pauses.
        """
        socket: ClientConnection | None = None
        try:
            socket = await self._open(self._station.password)
        except ConnectError:
            if gives_up:
                raise
        failures = 0
        while True:
            connected_s = time.monotonic()
            if socket is not None:
                await self._serve(socket)
            # a connection that the central system closes at once is a failure, too
            failures = 0 if socket is not None and time.monotonic() - connected_s > _STABLE_S else failures + 1
            socket = await self._wait_and_connect(backoff(1.0, _WAIT_MAX_S, failures))

    async def _wait_and_connect(self, pause_s: float) -> ClientConnection | None:
        """Wait until the station wants a connection, pause, and connect. Return None if the attempt fails."""
        await self._station.until(lambda: self._station.wants_connection)
        await asyncio.sleep(uniform(0.5, 1) * pause_s)  # noqa: S311 - jitter
        if not self._station.wants_connection:
            return None
        try:
            return await self._open_again()
        except ConnectError as error:
            self._tell(str(error))
            return None

    async def close(self) -> None:
        """Close the connection, if any, with a closing handshake."""
        if self._socket is not None:
            await self._socket.close()

    async def _open_again(self) -> ClientConnection:
        """Reconnect. If a new password is refused, try the previous password."""
        station = self._station
        try:
            return await self._open(station.password)
        except PasswordRefused:
            if station.previous_password == station.password:
                raise
            return await self._open(station.previous_password)

    async def _open(self, password: str) -> ClientConnection:
        protocol = Subprotocol(self._station.dialect.version.value)
        station_id = self._station.model.id
        credentials = b64encode(f"{station_id}:{password}".encode()).decode()
        try:
            socket = await (connect if self.follows_redirects else _ConnectWithoutRedirects)(
                self._url,
                subprotocols=[protocol],
                additional_headers={"Authorization": f"Basic {credentials}"} if password else None,
                compression=None,
                proxy=True if self._proxy_variable else None,
                ssl=self._tls or (https_context() if self._url.startswith("wss:") else None),
                open_timeout=_HANDSHAKE_MAX_S,
                close_timeout=_CLOSE_MAX_S,
                ping_interval=self._station.configuration.number("WebSocketPingInterval") or None,
            )
        except InvalidProxy, ImportError:  # the first quotes the password; SOCKS needs a further package
            raise self._proxy_failed("expected http://[user:password@]host:port") from None
        except ProxyError as error:
            raise self._proxy_failed(str(error)) from error
        except InvalidStatus as error:
            raise _refused(self._shown, error.response.status_code, station_id, protocol) from error
        except NegotiationError as error:
            raise ConnectError(f"{self._shown} doesn't speak {protocol}") from error
        except InvalidMessage as error:
            if self._url.startswith("wss:"):
                raise self._closed_after_tls() from error
            message = f"{self._shown}: no HTTP response; the server is down behind its proxy, or expects wss://"
            raise ConnectError(message) from error
        except InvalidHandshake as error:
            raise ConnectError(f"{self._shown} is no WebSocket: {error}") from error
        except TimeoutError as error:
            way = f" through the proxy of {self._proxy_variable}" if self._proxy_variable else ""
            raise ConnectError(f"{self._shown}: no response{way} within {_HANDSHAKE_MAX_S:.0f} s") from error
        except ssl.SSLCertVerificationError as error:
            raise ConnectError(f"{self._shown}: {handshake_failure(error)}") from error
        except OSError as error:
            raise self._unreachable(error) from error
        except InvalidURI, ValueError:  # their texts quote the URL
            raise ConnectError(f"{self._shown}: expected ws://host:port/path or wss://host:port/path") from None
        if socket.subprotocol != protocol:
            await socket.close(1002, "no common subprotocol")
            raise ConnectError(f"{self._shown} doesn't speak {protocol}")
        return socket

    def _unreachable(self, error: OSError) -> ConnectError:
        if isinstance(error, ConnectionResetError) and self._tls is not None:
            return self._closed_after_tls()
        reason = os.strerror(error.errno) if error.errno and error.errno > 0 else error.strerror or str(error)
        reason = reason or "the server has closed the connection"
        if self._proxy_variable and not isinstance(error, ssl.SSLError):  # TLS is spoken with the central system
            return self._proxy_failed(reason)
        return ConnectError(f"{self._shown} is unreachable: {reason}")

    def _proxy_failed(self, reason: str) -> ProxyFailed:
        advice = "NO_PROXY lists the hosts that are reached directly"
        return ProxyFailed(f"{self._shown}: the proxy of {self._proxy_variable} has failed ({reason}); {advice}")

    def _closed_after_tls(self) -> ConnectError:
        """Return the error for a connection that the server closed right after the TLS handshake.

        In TLS 1.3 a client's handshake is complete before the server checks the client's certificate.
        """
        guess = "wants a client certificate" if self._tls is None else "refuses the client certificate"
        return ConnectError(f"{self._shown}: the server has closed the connection; probably it {guess}")

    async def _serve(self, socket: ClientConnection) -> None:
        """Pass on messages until the connection ends."""
        if not self._station.wants_connection:  # it has lost its power or its network meanwhile
            return await socket.close()
        self._socket = socket
        link = _SocketLink(socket)
        connection = self._station.connect(link)
        writing = asyncio.create_task(link.write())
        try:
            with suppress(ConnectionClosed):
                async for message in socket:
                    connection.receive(message)
        finally:
            self._socket = None
            connection.end()
            writing.cancel()
            socket.transport.abort()
        if socket.close_reason:
            self._tell(f"the central system has closed the connection: {socket.close_reason}")
        return None


def _refused(url: str, status: int, station_id: str, protocol: str) -> ConnectError:
    if status == 401:
        return PasswordRefused(f"{url}: the password of {station_id} is refused (401)")
    hints = {
        400: f": probably it doesn't speak {protocol}",
        403: ": the station isn't allowed, or needs its own certificate",
        404: ": wrong path or id",
    }
    return ConnectError(f"{url} refuses the connection with HTTP {status}{hints.get(status, '')}")


def _proxy_variable(url: str) -> str | None:
    """Return the variable whose proxy websockets takes for a URL. None: no proxy applies, or the host is this machine."""
    try:
        parts = urlsplit(url)
    except ValueError:  # connecting reports the URL
        return None
    if is_this_machine(parts.hostname or "") or proxy_bypass(parts.netloc.rpartition("@")[2]):
        return None
    schemes = ("wss", "socks", "https") if parts.scheme == "wss" else ("ws", "socks", "https", "http")
    proxies = getproxies()
    return next((f"{scheme.upper()}_PROXY" for scheme in schemes if scheme in proxies), None)
