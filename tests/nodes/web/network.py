"""A test network of real processes: a broker, two nodes, and a web server in front of each."""

import json
import os
import signal
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any
from urllib.error import HTTPError
from urllib.request import ProxyHandler, Request, build_opener

from sim.worlds.process import free_port
from tests.nodes.forked import Forked

HOUR_MS = 3_600_000
_OPENER = build_opener(ProxyHandler({}))  # ignores the environment's proxies


class Process:
    """``python -m nodes …``, started and ready."""

    def __init__(self, *arguments: str) -> None:
        self._arguments = arguments
        self.start()

    def start(self) -> None:
        """Start or restart the process and wait until it is ready."""
        self._process = Forked(*self._arguments, "--json")
        first_line = json.loads(self._process.stdout.readline() or '{"event": "ended"}')
        assert first_line["event"] == "ready", first_line
        self.url = str(first_line["url"])

    def kill(self) -> None:
        """Kill the process."""
        self._process.kill()

    @contextmanager
    def frozen(self) -> Iterator[None]:
        """Suspend the process, so that its connections stay open without responses."""
        os.kill(self._process.pid, signal.SIGSTOP)
        try:
            yield
        finally:
            os.kill(self._process.pid, signal.SIGCONT)

    def stop(self) -> int | None:
        """Stop the process gracefully; return its exit code."""
        return self._process.stop()


@dataclass
class Reply:
    """An HTTP response."""

    status: int
    headers: Any
    body: bytes

    @property
    def json(self) -> Any:
        return json.loads(self.body)


def ask(url: str, method: str = "GET", body: Any = None, **headers: str) -> Reply:
    """Send a request. Names of ``headers`` have ``_`` for ``-``."""
    named = {name.replace("_", "-"): value for name, value in headers.items()}
    data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
    if data is not None:
        named.setdefault("Content-Type", "application/json")
    try:
        with _OPENER.open(Request(url, data, named, method=method), timeout=120) as response:
            return Reply(response.status, response.headers, response.read())
    except HTTPError as error:
        with error:
            return Reply(error.code, error.headers, error.read())


def point(slug: str, name: str, **more: Any) -> dict[str, Any]:
    """Return a point in the format of points files."""
    place = {"lat": -12.97 - len(slug) % 7 / 100, "lon": -38.51 + sum(map(ord, slug)) % 40 / 1000}
    return {
        "id": slug,
        "name": name,
        "location": {**place, "address": f"Rua {slug} 1, Salvador"},
        "max_power_w": 99_000 if slug == "arena" else 22_000,
        "connector": "IEC_62196_T2",
        "price_per_kwh_minor": 189,
        **more,
    }


def node(folder: Path, node_id: str, names: dict[str, str], *more: str, port: int = 0) -> Process:
    """Start a node with points of these names."""
    file = folder / f"{node_id}.json"
    file.write_text(json.dumps({"points": [point(slug, name) for slug, name in names.items()]}))
    arguments = ["node", "--id", node_id, "--port", str(port), "--data", str(folder), "--points", str(file)]
    return Process(*arguments, *more)


SLUGS = ("farol", "porto", "largo", "praca", "arena", "campus", "mercado", "lagoa")


@dataclass
class WebNetwork:
    """Two nodes with eight points each. ``client_1`` is a web server that prefers ``server1``, ``client_2`` ``server2``."""

    folder: Path
    processes: list[Process] = field(default_factory=list)

    def start(self) -> None:
        """Start all processes."""
        broker = f"mqtt://127.0.0.1:{free_port()}"
        self._add(Process("broker", "--port", broker.rpartition(":")[2]))
        titles = {slug: f"{slug.capitalize()} um" for slug in SLUGS}
        self.server1 = self._add(node(self.folder, "server1", titles, "--broker", broker, port=free_port()))
        titles = {slug: f"{slug.capitalize()} dois" for slug in SLUGS}
        self.server2 = self._add(node(self.folder, "server2", titles, "--broker", broker, port=free_port()))
        first = self.server1.url
        second = self.server2.url
        self.client_1 = self._add(Process("web", "--port", "0", "--node", first, "--node", second))
        self.client_2 = self._add(Process("web", "--port", "0", "--node", second, "--node", first))

    def stop(self) -> list[int | None]:
        """Stop all processes in reverse order; return their exit codes."""
        return [process.stop() for process in reversed(self.processes)]

    def _add(self, process: Process) -> Process:
        self.processes.append(process)
        return process


def done(url: str, method: str = "GET", body: Any = None) -> Any:
    reply = ask(url, method, body)
    assert reply.status < 300, reply.body
    return reply.json
