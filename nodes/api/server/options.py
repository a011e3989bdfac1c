"""The options that ``recarga node``, ``recarga broker`` and ``recarga web`` share, and functions to apply the
options.
"""

import asyncio
import logging
import os
import select
import signal
import ssl
from collections.abc import Coroutine
from contextlib import suppress
from pathlib import Path
from typing import Annotated, Any

import typer

from nodes.config import Limits
from nodes.errors import ConfigError
from nodes.util.command_line import say
from nodes.util.log_buffer import PATIENCE_S
from nodes.util.logs import LogFormat, set_up

WebBroker = Annotated[
    str | None,
    typer.Option(
        envvar="RECARGA_WEB_BROKER",
        help="WebSocket address of the broker for browsers, such as wss://host:port. The web client then shows changes even "
        "while its server is down.",
    ),
]
WebTiles = Annotated[
    str | None,
    typer.Option(
        envvar="RECARGA_WEB_TILES",
        help="Tile server for the map's streets, such as https://host/{z}/{x}/{y}.png, or off. By default OpenStreetMap's.",
    ),
]
WebTilesCredit = Annotated[
    str | None,
    typer.Option(
        envvar="RECARGA_WEB_TILES_CREDIT", help="Attribution that the map shows for the tiles of --web-tiles."
    ),
]
BrokerPasswordFile = Annotated[
    Path | None,
    typer.Option(envvar="RECARGA_BROKER_PASSWORD_FILE", help="File with the password of the user in the broker's URL."),
]
BrokerCert = Annotated[
    Path | None,
    typer.Option(envvar="RECARGA_BROKER_CERT", help="File with a client certificate (PEM) for the broker."),
]
BrokerKey = Annotated[
    Path | None,
    typer.Option(
        envvar="RECARGA_BROKER_KEY",
        help="File with the client certificate's private key, unless --broker-cert contains the key.",
    ),
]
BrokerClientId = Annotated[
    str | None,
    typer.Option(
        envvar="RECARGA_BROKER_CLIENT_ID",
        help="MQTT client id, for a broker that demands a certain one. No two nodes may share it. By default it is random.",
    ),
]
TlsCert = Annotated[
    Path | None, typer.Option(envvar="RECARGA_TLS_CERT", help="File with the certificate chain (PEM), to serve HTTPS.")
]
TlsKey = Annotated[
    Path | None, typer.Option(envvar="RECARGA_TLS_KEY", help="File with the certificate's private key (PEM).")
]
RootPath = Annotated[
    str,
    typer.Option(
        envvar="RECARGA_ROOT_PATH",
        help="Path below which a proxy publishes this server, such as /charging, if the proxy doesn't remove it from requests.",
    ),
]
TrustedProxy = Annotated[
    list[str] | None,
    typer.Option(
        envvar="RECARGA_TRUSTED_PROXIES",
        metavar="ADDRESS_OR_NETWORK",
        help="A proxy whose X-Forwarded-For names the caller, such as 10.0.0.5 or 10.0.0.0/24. May be repeated.",
    ),
]
CONNECTIONS_MAX = Limits().connections_max
MaxConnections = Annotated[
    int,
    typer.Option(
        envvar="RECARGA_MAX_CONNECTIONS", min=1, help="Maximum number of open connections, including those of stations."
    ),
]
MaxConnectionsPerAddress = Annotated[
    int | None,
    typer.Option(
        envvar="RECARGA_MAX_CONNECTIONS_PER_ADDRESS",
        min=1,
        help="Maximum number of open connections from one address, not counting accepted stations. By "
        f"default {Limits().connections_per_address_max}, or half of --max-connections if that is "
        "less.",
    ),
]
Orphan = Annotated[bool, typer.Option("--stop-with-parent", hidden=True, help="Stop when standard input closes.")]


def run_server(serving: Coroutine[Any, Any, int], *, stop_with_parent: bool) -> int:
    """Run a server on the fastest event loop that is installed, and return its exit code."""

    async def main() -> int:
        if stop_with_parent:
            _watch_parent()
        return await serving

    try:
        import uvloop
    except ImportError:
        return asyncio.run(main())
    return uvloop.run(main())


def _watch_parent() -> None:
    """Stop when standard input closes, which happens when the parent process ends."""

    def stop_at_eof() -> None:
        with suppress(OSError):
            if os.read(0, 1024):
                return
        loop.remove_reader(0)
        os.kill(os.getpid(), signal.SIGTERM)

    loop = asyncio.get_running_loop()
    loop.add_reader(0, stop_at_eof)


def set_up_logging(level: str, log_format: LogFormat = LogFormat.TEXT, **members: str) -> None:
    """Apply ``--log-level`` and ``--log-format``. Each line of JSON gets the ``members``."""
    names = logging.getLevelNamesMapping()
    if level.upper() not in names:
        raise typer.BadParameter(
            f"expected one of {', '.join(name.lower() for name in names)}", param_hint="--log-level"
        )
    set_up(names[level.upper()], log_format, **members)


def announce(json: bool, text: str, **members: Any) -> None:
    """Print a line about a server's state, as ``say`` does, unless nobody reads the output."""
    if select.select([], [1], [], PATIENCE_S)[1]:
        say(json, text, **members)


def connection_limits(proxies: list[str] | None, total: int, per_address: int | None) -> Limits:
    """Return the default limits, overridden by the options about connections."""
    from nodes.api.server.forwarded import parse_proxies

    per_address = per_address or min(Limits().connections_per_address_max, max(1, total // 2))
    return Limits(
        connections_max=total, connections_per_address_max=per_address, trusted_proxies=parse_proxies(proxies or ())
    )


def survive_hangups() -> None:
    """Keep SIGHUP from ending the process. Call this before the slow imports of a server."""
    from nodes.util.process import Hangups

    Hangups.catch()


def checked_tls(cert: Path | None, key: Path | None) -> tuple[Path, Path] | None:
    """Return ``--tls-cert`` and ``--tls-key``, after checking that the files load. Raises ``ConfigError``."""
    if (cert is None) != (key is None):
        raise ConfigError("--tls-cert and --tls-key: expected both or neither")
    if cert is None or key is None:
        return None
    try:
        ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER).load_cert_chain(cert, key)
    except OSError as error:  # which ssl.SSLError is
        raise ConfigError(f"--tls-cert {cert}, --tls-key {key}: {error.strerror or error}") from error
    return cert, key
