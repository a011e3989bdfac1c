"""How long each request and message holds a node's event loop, with the largest legal input, on a node at its limits."""

import http.client
import json
import sys
import tempfile
import time
import uuid
from abc import ABC, abstractmethod
from collections.abc import Callable, Generator
from contextlib import contextmanager
from functools import cache
from operator import itemgetter
from pathlib import Path
from typing import Any

from bench.result import Options, Result
from bench.servers import Server, running
from bench.stalls import full_node, largest_inputs
from bench.stalls.watched_node import shared_number
from sim.worlds.process import free_port

AIM_MS = 50
OPERATOR_AIM_MS = 250
_SENDERS = {"OCPP": "station", "gossip": "broker", "OCPI:": "company", "OpenAPI": "driver"}
"""The senders of the inputs that are no operation of the API, by the first word of the label."""
_SHOWN_MS = 15
_SETTLE_S = 0.05
"""For the work that follows a response, such as gossip and a site's next plan."""
_EVENTS_BYTES = 50_000
"""What is read of an event stream, which has no end."""


class HttpClient(ABC):
    """Sends the requests of a ``largest_inputs.Client``. A subclass says what is measured."""

    def __init__(self, port: int, broker_port: int, share: float) -> None:
        self.port = port
        self.broker_port = broker_port
        self.share = share
        self.response_bytes = 0
        """Size of the last response's body."""

    def send(self, method: str, path: str, body: Any = None, status: int | None = None) -> Any:
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=1_800)
        try:
            headers = {
                "Content-Type": "application/json",
                "Idempotency-Key": uuid.uuid4().hex,
                "Recarga-Timeout-Ms": "60000",
            }
            if path.startswith("/v1/partner-messages"):
                headers["Recarga-Forwarded-By"] = "server2"
            is_json = body is not None and not isinstance(body, bytes)
            connection.request(method, path, json.dumps(body, separators=(",", ":")) if is_json else body, headers)
            response = connection.getresponse()
            data = response.read(_EVENTS_BYTES if path.startswith("/v1/events") else None)
        finally:
            connection.close()
        self.response_bytes = len(data)
        assert response.status < 300 or response.status == status, (method, path, response.status, data[:500])
        return json.loads(data) if response.getheader("Content-Type") == "application/json" else data

    def ask(self, label: str, method: str, path: str, body: Any = None, *, status: int | None = None) -> Any:
        return self.measure(label, lambda: self.send(method, path, body, status))

    @abstractmethod
    def measure(self, label: str, work: Callable[[], Any]) -> Any:
        """Do the work, note its cost under the label, and return its result."""


class _Client(HttpClient):
    """Notes how long each input holds the event loop."""

    def __init__(self, port: int, broker_port: int, share: float, longest_s: memoryview[float]) -> None:
        super().__init__(port, broker_port, share)
        self.stalls_ms: dict[str, float] = {}
        self._longest_s = longest_s

    def measure(self, label: str, work: Callable[[], Any]) -> Any:
        self._longest_s[0] = 0
        result = work()
        time.sleep(_SETTLE_S * self.share)
        self.send("GET", "/healthz")
        self.stalls_ms[label] = 1000 * self._longest_s[0]
        return result

    def wait_until_idle(self) -> None:
        """Wait for the end of what follows a start, such as publishing all points."""
        for _ in range(60):
            self.measure("idle", lambda: time.sleep(self.share))
            if self.stalls_ms.pop("idle") < _SHOWN_MS:
                return


@contextmanager
def running_full_node(program: list[str], folder: Path, share: float) -> Generator[tuple[Server, int]]:
    """Run a broker, and a node with that share of the most that it may hold. Yields the node and the broker's port."""
    port = free_port()
    broker_port = free_port()
    argv = [sys.executable, "-m", *program, "node", "--id", "server1"]
    argv += ["--port", str(port), "--data", str(folder), "--points", str(full_node.write(folder, share))]
    argv += ["--broker", f"mqtt://127.0.0.1:{broker_port}"]
    broker = [sys.executable, "-m", "nodes", "broker", "--port", str(broker_port)]
    with running(broker, broker_port), running(argv, port, ready_s=300) as node:
        yield node, broker_port


def stalls_ms(share: float = 1.0) -> dict[str, float]:
    """Return the longest stall of each input, on a node with that share of the most that it may hold."""
    with tempfile.TemporaryDirectory(prefix="recarga-stalls-") as name:
        folder = Path(name)
        (shared := folder / "longest").write_bytes(bytes(8))
        with running_full_node(["bench.stalls.watched_node", str(shared)], folder, share) as (node, broker_port):
            client = _Client(node.port, broker_port, share, shared_number(shared))
            client.wait_until_idle()
            largest_inputs.play(client)
            return client.stalls_ms


def sender_of(label: str) -> str:
    """Return the least trusted sender who can send an input. A caller without a token counts as a driver."""
    name = label.replace(",", " ").split()[0]
    if name in _SENDERS:
        return _SENDERS[name]
    roles = _roles_by_operation()[name]
    if not roles or "driver" in roles:
        return "driver"
    return "company" if "node" in roles else "operator"


@cache
def _roles_by_operation() -> dict[str, list[str]]:
    paths = json.loads((Path(__file__).parents[2] / "docs/openapi.json").read_text())["paths"].values()
    return {operation["operationId"]: operation["x-roles"] for path in paths for operation in path.values()}


def judged(found_ms: dict[str, float]) -> Result:
    """Return the stalls beside their senders' aims, the worst share of an aim first."""
    senders = {label: sender_of(label) for label in found_ms}
    aims_ms = {label: OPERATOR_AIM_MS if sender == "operator" else AIM_MS for label, sender in senders.items()}
    shares = {label: ms / aims_ms[label] for label, ms in found_ms.items()}
    rows = [
        {"input": label, "sender": senders[label], "ms": round(found_ms[label]), "share of the aim": round(share, 2)}
        for label, share in sorted(shares.items(), key=itemgetter(1), reverse=True)
        if found_ms[label] >= _SHOWN_MS
    ]
    over = sum(share > 1 for share in shares.values())
    aims = f"{OPERATOR_AIM_MS} ms for an operator, and {AIM_MS} ms for all other senders"
    note = f"{over} of {len(shares)} inputs miss their aim: {aims}. Those under {_SHOWN_MS} ms aren't listed"
    return Result("Longest stall of the event loop", rows, notes=[note])


def run(options: Options) -> Result:
    """Measure every input on up to three nodes. The shortest stall counts, because other processes can only add to it."""
    rounds = [stalls_ms() for _ in range(min(3, options.rounds))]
    return judged({label: min(each[label] for each in rounds) for label in rounds[0]})
