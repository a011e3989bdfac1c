"""The command ``recarga web``."""

from typing import Annotated

import typer

from nodes.api.server.options import (
    CONNECTIONS_MAX,
    MaxConnections,
    MaxConnectionsPerAddress,
    Orphan,
    RootPath,
    TlsCert,
    TlsKey,
    TrustedProxy,
    WebBroker,
    WebTiles,
    WebTilesCredit,
    announce,
    checked_tls,
    connection_limits,
    run_server,
    set_up_logging,
    survive_hangups,
)
from nodes.util.command_line import Json, errors


def web(
    node: Annotated[
        list[str],
        typer.Option(
            envvar="RECARGA_NODES",
            help="Address of a node, such as http://host:port. Repeat it for others, which are used if one doesn't respond.",
        ),
    ],
    host: Annotated[
        str,
        typer.Option(
            envvar="RECARGA_HOST",
            help="Address to listen on. Unless it is a loopback address, only nodes that run with --auth-keys "
            "are used.",
        ),
    ] = "127.0.0.1",
    port: Annotated[
        int, typer.Option(envvar="RECARGA_PORT", min=0, max=65_535, help="Port to listen on; 0: any free one.")
    ] = 8001,
    tls_cert: TlsCert = None,
    tls_key: TlsKey = None,
    web_broker: WebBroker = None,
    log_level: Annotated[
        str,
        typer.Option(envvar="RECARGA_LOG_LEVEL", help="Lowest level that is logged: debug, info, warning or error."),
    ] = "warning",
    json: Json = False,
    stop_with_parent: Orphan = False,
    root_path: RootPath = "",
    web_tiles: WebTiles = None,
    web_tiles_credit: WebTilesCredit = None,
    trusted_proxy: TrustedProxy = None,
    max_connections: MaxConnections = CONNECTIONS_MAX,
    max_connections_per_address: MaxConnectionsPerAddress = None,
    public_url: Annotated[
        str | None,
        typer.Option(
            "--url",
            envvar="RECARGA_WEB_URL",
            metavar="URL",
            help="Address to print at the start, such as a container's published port.",
        ),
    ] = None,
) -> None:
    """Serve the web client, and forward its requests to the first node that responds. (Every node also serves it at
    /ui.)
    """
    survive_hangups()
    from nodes.api.server.root_path import parse_root_path
    from nodes.web.files import parse_web_broker
    from nodes.web.libraries import require_libraries
    from nodes.web.server import serve_web
    from nodes.web.tiles import parse_tiles

    def ready(url: str) -> None:
        url = (public_url or url).rstrip("/")
        announce(json, f"the web client is ready: {url}/", event="ready", url=url)

    set_up_logging(log_level)
    with errors(json):
        require_libraries()
        broker_url = None if web_broker is None else parse_web_broker(web_broker)
        tls = checked_tls(tls_cert, tls_key)
        tiles = parse_tiles(web_tiles, web_tiles_credit)
        limits = connection_limits(trusted_proxy, max_connections, max_connections_per_address)
        serving = serve_web(node, host, port, ready, broker_url, tls, parse_root_path(root_path), tiles, limits)
        raise typer.Exit(run_server(serving, stop_with_parent=stop_with_parent))
