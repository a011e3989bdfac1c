"""A test network of real processes: a broker and two nodes with three points each."""

import json
import time
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from sim.worlds.process import free_port
from tests.nodes.forked import Forked
from tests.nodes.web.network import done
from tests.support.waiting import wait_until

START_S = 120
"""Time limit for starting: processes start slowly on a machine with busy cores."""


class Process:
    """``python -m nodes …``. It is ready when it has printed its first line, a JSON object. It ends with the test process."""

    def __init__(self, *arguments: str) -> None:
        self._arguments = arguments
        self._process: Forked | None = None

    def start(self) -> dict[str, Any]:
        self._process = Forked(*self._arguments, "--json", env={"TZ": "UTC"})
        line = self._process.stdout.readline()
        assert line, "the process has ended without output"
        ready: dict[str, Any] = json.loads(line)
        return ready

    @property
    def pid(self) -> int:
        return self._process.pid

    def kill(self) -> None:
        if self._process is not None:
            self._process.kill()
            self._process = None


class NodeProcess(Process):
    """A node process; restarted, it has the same port and data."""

    def __init__(self, folder: Path, node_id: str, port: int, *more: str) -> None:
        self.id = node_id
        self.url = f"http://127.0.0.1:{port}"
        super().__init__("node", "--id", node_id, "--port", str(port), "--data", str(folder), *more)


def write_points(path: Path, node_id: str, **more: Any) -> Path:
    names = {"a": "Centro", "b": "Praça da Sé", "c": "[bold red]Cais[/] 3"}
    spec = {"location": {"lat": -8.06, "lon": -34.87}, "connector": "IEC_62196_T2", "price_per_kwh_minor": 189}
    points = [
        {"id": slug, "name": f"{name} {node_id[-1]}", "max_power_w": 22_000 if slug == "a" else 50_000, **spec, **more}
        for slug, name in names.items()
    ]
    path.write_text(json.dumps({"points": points}))
    return path


@contextmanager
def two_nodes(folder: Path) -> Iterator[tuple[NodeProcess, NodeProcess]]:
    """Run a broker and two nodes, and wait until each has replicated the other's points."""
    broker_port = free_port()
    ports = (free_port(), free_port())
    broker = Process("broker", "--port", str(broker_port))
    urls = {f"server{number}": f"http://127.0.0.1:{port}" for number, port in enumerate(ports, 1)}
    nodes = []
    for (node_id, _), port in zip(urls.items(), ports, strict=True):
        points = write_points(folder / f"{node_id}.json", node_id)
        peers = [f"--peer={other}={url}" for other, url in urls.items() if other != node_id]
        more = ("--broker", f"mqtt://127.0.0.1:{broker_port}", "--points", str(points), *peers)
        nodes.append(NodeProcess(folder, node_id, port, *more))
    try:
        for process in (broker, *nodes):
            process.start()
        for node in nodes:
            wait_for_points(node, 6)
        yield nodes[0], nodes[1]
    finally:
        for process in (*nodes, broker):
            process.kill()


def wait_for_points(node: NodeProcess, count: int) -> None:
    until_s = time.monotonic() + START_S
    while len(get(node, "/v1/points")["items"]) < count:
        assert time.monotonic() < until_s, "the points were not replicated in time"
        time.sleep(0.05)


def get(node: NodeProcess, path: str) -> Any:
    with urllib.request.urlopen(node.url + path, timeout=30) as response:
        return json.load(response)


def open_yard(nodes: tuple[NodeProcess, NodeProcess]) -> None:
    """Make ``server2.a`` and ``server2.b`` a site without a limit, and wait until the first node knows that."""
    site = {"name": "[b]Yard", "time_zone": "UTC", "points": ["a", "b"]}
    done(f"{nodes[1].url}/v1/sites/server2.yard", "PUT", site)
    wait_until(lambda: get(nodes[0], "/v1/points/server2.a").get("site_id"))
