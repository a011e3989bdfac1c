"""Mosquitto and nodes as processes, and requests to them."""

import json
import os
import sys
import time
import urllib.request
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager, suppress
from pathlib import Path
from typing import Any

from bench.servers import Server, ServerError, running
from sim.worlds.process import free_port

_COMPOSE_CONFIG = Path(__file__).parents[2] / "docker/mosquitto/mosquitto.conf"
_WAIT_S = 180.0


@contextmanager
def mosquitto(program: str, folder: Path) -> Iterator[Server]:
    """Run Mosquitto with the compose files' limits of queues and packets."""
    port = free_port()
    config = folder / "mosquitto.conf"
    limits = [
        each for each in _COMPOSE_CONFIG.read_text().splitlines() if each.startswith(("max_queued", "max_packet"))
    ]
    lines = [f"listener {port} 127.0.0.1", "allow_anonymous true", "set_tcp_nodelay true", *limits]
    config.write_text("".join(f"{line}\n" for line in lines))
    with running([program, "-c", str(config)], port) as server:
        yield server


def real_node(node: str, points: Path, broker: Server) -> AbstractContextManager[Server]:
    """Run a node, with its database beside its points file."""
    port = free_port()
    argv = [sys.executable, "-m", "nodes", "node", "--id", node, "--port", str(port), "--points", str(points)]
    argv += ["--data", str(points.parent), "--broker", f"mqtt://127.0.0.1:{broker.port}"]
    return running(argv, port, ready_s=_WAIT_S)


def read(server: Server, path: str, body: object = None) -> bytes:
    """Return the response to a GET, or to a POST of ``body``. Raises ``OSError`` unless it is a success."""
    data = None if body is None else json.dumps(body).encode()
    headers = {} if body is None else {"Content-Type": "application/json", "Idempotency-Key": os.urandom(8).hex()}
    request = urllib.request.Request(f"http://127.0.0.1:{server.port}{path}", data, headers)
    with urllib.request.urlopen(request, timeout=30) as response:
        return bytes(response.read())


def known_nodes(server: Server) -> Any:
    """Return the nodes that a node knows, itself first."""
    return json.loads(read(server, "/v1/nodes"))["items"]


def wait_until(what: str, is_done: Callable[[], object]) -> None:
    """Wait until something is true; a request that fails counts as false. Raises ``ServerError``."""
    deadline_s = time.monotonic() + _WAIT_S
    while time.monotonic() < deadline_s:
        with suppress(OSError):
            if is_done():
                return
        time.sleep(0.2)
    raise ServerError(f"not within {_WAIT_S:g} s: {what}")
