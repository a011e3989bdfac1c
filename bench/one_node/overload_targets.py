"""The servers of the benchmark ``overload``, each with the requests of a crowd and of drivers at another point."""

import os
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import cast

from bench.empty_post import empty_post
from bench.load import MakeRequest, encode_request
from bench.networks.real_network import read, wait_until
from bench.node import node
from bench.postgres import Postgres
from bench.proxies import haproxy
from bench.release import ROOT
from bench.row_lock_server import row_lock_server
from bench.servers import Server, running
from nodes.auth.algorithm import Algorithm
from nodes.auth.key_file import signing_key, write_key_file
from nodes.auth.keys import new_key
from nodes.auth.tokens import Grant, sign
from nodes.config import Limits
from nodes.requests.principal import Role
from sim.worlds.process import free_port

_NODE = "server1"
_POINTS = 2
_WINDOW_MS = 600_000
_DRIVERS = 5_000
"""Number of drivers who take turns in a crowd. Their rate limits add up to 100,000 requests a second."""
_OTHER_DRIVERS = 500

_HeadersOf = Callable[[str], Mapping[str, str]]
"""Returns the further headers of a driver's requests."""


@dataclass(frozen=True, slots=True)
class Target:
    """A running server, with the requests that are sent to it."""

    server: Server
    crowd: MakeRequest
    """Requests for one window of one point."""
    other_point: MakeRequest
    """Requests for free windows of a second point."""
    standby: Server | None = None
    proxy: Server | None = None


@contextmanager
def plain_node(
    *,
    tree: Path = ROOT,
    database: Postgres | None = None,
    arguments: Sequence[str] = (),
    headers_of: _HeadersOf = lambda _: {},
) -> Iterator[Target]:
    """Start a node with default limits, except that all connections may come from one address."""
    one_address = f"--max-connections-per-address={Limits().connections_max}"
    with node("node", _POINTS, server=database, tree=tree, arguments=[one_address, *arguments]) as started:
        wait_until("the node is ready", lambda: read(started.server, "/readyz"))
        crowd = _reservations("p0", _DRIVERS, headers_of, step_ms=0)
        other_point = _reservations("p1", _OTHER_DRIVERS, headers_of, step_ms=_WINDOW_MS)
        yield Target(started.server, crowd, other_point)


@contextmanager
def node_behind_haproxy() -> Iterator[Target]:
    """Start a node, and HAProxy with the shipped configuration."""
    with plain_node(arguments=["--trusted-proxy", "127.0.0.1"]) as target, haproxy(target.server.port) as proxy:
        yield replace(target, proxy=proxy)


@contextmanager
def node_with_keys() -> Iterator[Target]:
    """Start a node at which every driver needs a token."""
    for_users = new_key(Algorithm.HS256, (Role.DRIVER, Role.OPERATOR), nodes=[_NODE])
    for_node = new_key(Algorithm.HS256, (Role.NODE,), _NODE)
    with TemporaryDirectory(prefix="recarga-overload-") as folder:
        keys = Path(folder, "keys.json")
        write_key_file(keys, [for_users, for_node], is_new=True)
        key = signing_key(keys, (Role.DRIVER, "driver"), frozenset({_NODE}))

        def authorization(driver: str) -> dict[str, str]:
            token = sign(key, Grant("recarga", Role.DRIVER, driver, _NODE), time.time_ns() // 1_000_000, 3_600)
            return {"Authorization": f"Bearer {token}"}

        with plain_node(arguments=["--auth-keys", str(keys)], headers_of=authorization) as target:
            yield target


@contextmanager
def node_with_standby(database: Postgres) -> Iterator[Target]:
    """Start a node on PostgreSQL, and a second process that is able to take over."""
    with plain_node(database=database, arguments=["--standby"]) as target:
        port = free_port()
        argv = list(cast("Sequence[str]", target.server.process.args))
        argv[argv.index("--port") + 1] = str(port)
        with running(argv, port, {"PYTHONPATH": str(ROOT)}) as standby:
            wait_until("the standby is able to take over", lambda: read(standby, "/availablez"))
            yield replace(target, standby=standby)


def has_taken_over(standby: Server) -> bool:
    """Return whether a standby has stopped waiting."""
    return b"recarga_standby 1" not in read(standby, "/metrics")


@contextmanager
def row_locks(database: Postgres | None) -> Iterator[Target]:
    """Start the server with row locks, on SQLite if ``database`` is None."""

    def requests_for(posto: str) -> MakeRequest:
        body = f'{{"server_id":"{_NODE}","nome_posto":"{posto}","nome_cliente":"cliente"}}'
        request = encode_request("/reservar", body.encode())
        return lambda _: request

    with row_lock_server(_POINTS, server=database) as started:
        yield Target(started.server, requests_for("posto-0"), requests_for("posto-1"))


@contextmanager
def empty_server() -> Iterator[Target]:
    """Start the server of the empty POST."""
    with empty_post() as started:
        yield Target(started.server, started.new_requests(), started.new_requests())


def _reservations(point: str, drivers: int, headers_of: _HeadersOf, *, step_ms: int) -> MakeRequest:
    """Return requests with new keys, each for a window that starts ``step_ms`` after the previous window."""
    first_ms = (int(time.time()) + 3_600) * 1_000
    run = os.urandom(8).hex()
    names = [f"driver-{point}-{number}" for number in range(drivers)]
    headers = {name: headers_of(name) for name in names}

    def make_request(index: int) -> bytes:
        driver = names[index % drivers]
        start_ms = first_ms + index * step_ms
        body = (
            f'{{"point_id":"{_NODE}.{point}","driver_id":"{driver}",'
            f'"start_ms":{start_ms},"end_ms":{start_ms + _WINDOW_MS}}}'
        )
        key = f"{run}-{index}"
        return encode_request("/v1/reservations", body.encode(), {"Idempotency-Key": key, **headers[driver]})

    return make_request
