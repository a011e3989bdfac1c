"""The process of ``recarga web``: runs the reverse proxy until SIGTERM or SIGINT."""

import asyncio
from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path
from urllib.parse import urlsplit
from weakref import WeakValueDictionary

from starlette.types import ASGIApp

from nodes.api.server.root_path import RootPath
from nodes.api.server.uvicorn_server import HttpServer, listen, url_of, uvicorn_config
from nodes.config import Limits
from nodes.errors import ConfigError
from nodes.util.process import allow_connections, is_loopback, stop_signals
from nodes.util.redaction import is_http_url, redacted_url
from nodes.util.supervisor import Supervisor
from nodes.web.proxy import Proxy, Upstream, create_proxy
from nodes.web.station_tunnel import StationTunnel
from nodes.web.tiles import OPENSTREETMAP, Tiles

_SHUTDOWN_S = 5
"""Time for running requests to finish: a node's own timeout, unless the client asked for more."""


async def serve_web(
    nodes: Sequence[str],
    host: str,
    port: int,
    ready: Callable[[str], None],
    broker: str | None = None,
    tls: tuple[Path, Path] | None = None,
    root_path: str = "",
    tiles: Tiles | None = OPENSTREETMAP,
    limits: Limits | None = None,
) -> int:
    """Serve the web client and proxy the API until SIGTERM or SIGINT. Return the exit code. Raises ``ConfigError``.

    ``port`` 0 means any free port; ``ready`` is called with the URL. ``broker`` is the WebSocket URL of the broker for
    browsers. ``tls`` names the files with the certificate chain and the key (PEM). For ``root_path`` and ``tiles``, see
    ``Settings``. Of ``limits``, only the limits on connections apply.
    """
    for url in nodes:
        _check_url(url)
    limits = limits or Limits()
    allow_connections(limits.connections_max, files_each=2)  # the other one leads to the node
    listener = listen(host, port)
    upstream = Upstream(nodes, only_guarded=not is_loopback(host))
    proxy = Proxy(upstream)
    app: ASGIApp = create_proxy(proxy, broker, tiles)
    if root_path:
        app = RootPath(app, root_path)
    config = uvicorn_config(app, host, port, limits, tls, root_path=root_path)
    config.ws = partial(StationTunnel, upstream, root_path, WeakValueDictionary())  # type: ignore[assignment] # uvicorn calls it like a class
    config.timeout_graceful_shutdown = _SHUTDOWN_S
    server = HttpServer(config, supervisor=Supervisor())
    await upstream.start()
    serving = asyncio.create_task(server.serve(sockets=[listener]))
    try:
        await server.listening.wait()
        with stop_signals() as stop_requested:
            ready(url_of(host, listener.getsockname()[1], is_tls=tls is not None))
            waiting = asyncio.ensure_future(stop_requested.wait())
            await asyncio.wait((waiting, serving), return_when=asyncio.FIRST_COMPLETED)
            waiting.cancel()
    finally:
        proxy.close()  # first, because uvicorn waits for event streams, which never end by themselves
        server.stop()
        await asyncio.wait([serving])
        await upstream.stop()
        listener.close()
    return 0


def _check_url(url: str) -> None:
    if not is_http_url(url) or urlsplit(url).path.strip("/"):
        raise ConfigError(f"--node: expected http://host:port, got {redacted_url(url)[:100]!r}")
