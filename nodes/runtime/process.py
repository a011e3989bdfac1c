"""Runs a node as a process: start, serving until a signal or a failure, and an orderly stop."""

import asyncio
import contextlib
import gc
import logging
import shutil
import socket
import ssl
from collections.abc import AsyncGenerator, Callable, Generator, Sequence
from functools import partial
from pathlib import Path

from starlette.types import ASGIApp

from nodes.alerts._webhooks import Receiver
from nodes.api.app import create_app
from nodes.api.middleware.request_log import RequestLog
from nodes.auth.authenticator import Authenticator
from nodes.cluster.peers.http_peers import without_login
from nodes.drivers._notices import Notices
from nodes.errors import ConfigError
from nodes.http_server.root_path import RootPath
from nodes.http_server.tls_listener import mutual_tls_context
from nodes.http_server.uvicorn_server import HttpServer, listen, uvicorn_config
from nodes.node import Node
from nodes.ocpp.endpoint import StationEndpoint
from nodes.points import PointsFile, read_points_file
from nodes.runtime.assembly import Settings, assemble, broker_address, traces_of
from nodes.util.process import allow_open_files, check_exposure, stop_signals
from nodes.util.tasks import end

_log = logging.getLogger(__name__)

REPUBLISH_PAUSE_S = 2.0
"""Longer than an update of the broker's access list takes (``nodes.broker_acl.sync``, about 1.5 s). Nodes that miss the
second message too ask the owner after five seconds (``anti_entropy_ms``)."""


async def republish_new_points(node: Node) -> None:
    """Publish every new point a second time. Never returns.

    A broker whose access list doesn't contain the point yet drops its first messages without an error.
    """
    assert node.publisher is not None
    known: set[str] = set()
    while True:
        points = node.actor.points()
        recent = []
        if len(points) != len(known):
            recent = [point.id for point in points if point.id not in known and point.epoch == node.actor.epoch]
            known = {point.id for point in points}
        await node.clock.sleep_s(REPUBLISH_PAUSE_S)
        for point_id in recent:
            node.publisher.on_time(point_id)


_GC_THRESHOLDS = (3_000, 400, 100)
"""The young generation is collected often, so that each pause is under a millisecond, but not for the objects of the requests
in flight alone; the older ones seldom, because the many cached responses are never garbage."""
_OTHER_FILES = 1_024
"""Open files beside clients' connections: those to other nodes, to the broker and to the database."""


async def serve(settings: Settings, ready: Callable[[Node], None]) -> int:
    """Run a node until SIGTERM or SIGINT (returns 0) or until its store fails (returns 1).

    Raises ``RecargaError`` if it cannot start; then nothing is left open.
    """
    allow_open_files(settings.config.limits.connections_max + _OTHER_FILES)
    async with running(settings) as node:
        _freeze_gc()
        with stop_signals() as stop_requested:
            ready(node)
            waiting = asyncio.ensure_future(stop_requested.wait())
            await asyncio.wait((waiting, node.failed), return_when=asyncio.FIRST_COMPLETED)
            waiting.cancel()
    return 1 if node.failed.done() else 0


@contextlib.asynccontextmanager
async def running(settings: Settings) -> AsyncGenerator[Node, None]:
    """Run a node within the context. Raises ``RecargaError`` if it cannot start."""
    advice = "make keys ('recarga keys new FILE') and name them (--auth-keys FILE)"
    check_exposure(settings.host, advice, is_guarded=settings.has_keys)
    address = broker_address(settings)
    receivers = _webhook_receivers(settings)
    file = PointsFile([], "") if settings.points is None else read_points_file(settings.points)
    for warning in file.warnings:
        _log.warning("%s: %s", settings.points, warning)
    listener = listen(settings.host, settings.port)
    sockets = [listener]
    try:
        for_stations = _listen_for_stations(settings)
        sockets += for_stations
        with _no_collections():
            traces = traces_of(settings)
            node, authenticator = assemble(settings, address, listener.getsockname()[1], traces)
    except BaseException:
        for each in sockets:
            each.close()
        raise
    app: ASGIApp = create_app(node, authenticator, settings.seed_contract, settings.web_broker, settings.web_tiles)
    app = StationEndpoint(app, node.stations, node.clock, node.metrics.refused)
    if settings.root_path:
        app = RootPath(app, settings.root_path)
    if traces is not None:
        app = traces.app(app)
    if settings.logs_requests:
        app = RequestLog(app)
    server = HttpServer(
        uvicorn_config(app, settings.host, settings.port, settings.config.limits, settings.tls, has_websockets=True),
        for_stations,
    )
    serving: asyncio.Task[None] | None = None
    republishing: asyncio.Task[None] | None = None
    try:
        await _ask_peers(node, settings, authenticator)
        await _import(node, file)
        await node.start()
        serving = asyncio.create_task(server.serve(sockets=sockets))
        await server.listening.wait()
        node.start_probing()
        node.alerts.start(receivers, partial(_disk_space, settings.data) if settings.database is None else None)
        if address is not None and address.password is not None:
            republishing = asyncio.create_task(republish_new_points(node))
        yield node
    finally:
        if republishing is not None:
            await end(republishing)
        await _stop(node, server, serving)
        for each in sockets:
            each.close()
        if traces is not None:
            await asyncio.to_thread(traces.close)


async def _ask_peers(node: Node, settings: Settings, authenticator: Authenticator | None) -> None:
    """Learn whether the database is an outdated copy, and who has been blocked meanwhile."""
    for peer_id, url in settings.peers.items():
        node.view.configure(peer_id, without_login(url))
    await node.rollback_detector.check()
    if node.forked is None:
        timeout_ms = settings.config.limits.fork_check_ms
        await Notices(node.drivers, authenticator).catch_up(node.view, node.membership.peers, node.id, timeout_ms)


async def _import(node: Node, file: PointsFile) -> None:
    former = {entry.slug: entry.former for entry in file.entries if entry.former is not None}
    await node.import_tariffs(file.catalog)
    if node.forked is None:
        node.tariffs.import_company(file.company)
    await node.import_points(((entry.slug, entry.spec) for entry in file.entries), former)
    await node.import_sites(file.sites)


def _webhook_receivers(settings: Settings) -> Sequence[Receiver]:
    if not settings.webhooks:
        return ()
    from nodes.runtime._webhook_receivers import read_receivers

    timeout_s = settings.config.limits.webhook_timeout_s
    return read_receivers(settings.webhooks, settings.webhook_secret_file, settings.webhook_secret, timeout_s)


def _disk_space(folder: Path) -> tuple[int, int]:
    usage = shutil.disk_usage(folder)
    return usage.free, usage.total


def _listen_for_stations(settings: Settings) -> dict[socket.socket, ssl.SSLContext]:
    """Return the socket for stations with client certificates, if one is wanted. Raises ``ConfigError``.

    They get a port of their own, because TLS asks for a certificate before the path is known. On the main port, browsers would
    offer their users' certificates, and the handshake would fail with them.
    """
    if settings.station_ca is None and settings.station_port is None:
        return {}
    if settings.station_ca is None or settings.station_port is None:
        raise ConfigError("--station-ca and --station-port: expected both or neither")
    if settings.tls is None:
        raise ConfigError("--station-ca needs --tls-cert and --tls-key")
    if settings.station_port == settings.port:
        raise ConfigError("--station-port: expected another port than --port")
    try:
        context = mutual_tls_context(settings.tls, settings.station_ca)
    except OSError as error:
        raise ConfigError(f"--station-ca {settings.station_ca}: {error.strerror or error}") from error
    return {listen(settings.host, settings.station_port): context}


async def _stop(node: Node, server: HttpServer, serving: asyncio.Task[None] | None) -> None:
    """Refuse new requests, finish those in flight, flush the journal, and close all connections."""
    await node.stop()
    server.should_exit = True
    if serving is not None:
        await asyncio.wait([serving], timeout=node.config.limits.drain_s)


@contextlib.contextmanager
def _no_collections() -> Generator[None, None, None]:
    """Disable garbage collection while the database is read: none of that is garbage."""
    was_enabled = gc.isenabled()
    gc.disable()
    try:
        yield
    finally:
        if was_enabled:
            gc.enable()


def _freeze_gc() -> None:
    """Exclude present objects from garbage collection."""
    gc.collect()
    gc.freeze()
    gc.set_threshold(*_GC_THRESHOLDS)
