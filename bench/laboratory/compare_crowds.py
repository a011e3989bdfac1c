"""A crowd at one real node, sent by Recarga, by k6 and by plain sockets; and the cost of a crowd in virtual time."""

import itertools
import json
import shutil
import socket
import subprocess
import sys
import time
from collections.abc import Callable
from contextlib import ExitStack
from functools import partial
from http.client import HTTPResponse
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory

from bench.interleave import interleave, ratio
from bench.load import DRAIN_S, LoadError, encode_request
from bench.node import new_requests, node
from bench.result import Options, Result, Row
from nodes.util.process import allow_open_files

SIZES = (500, 5_000)
_SCRIPTS = Path(__file__).parents[1] / "generators"
_ROUNDS_MAX = 5
"""A round starts six nodes, and takes over a minute."""
_CONNECTIONS_MAX = 12_000
_NODE_OPTIONS = (f"--max-connections={_CONNECTIONS_MAX}", f"--max-connections-per-address={_CONNECTIONS_MAX}")

_Sender = Callable[[int, int], float]
"""Takes a node's port and a number of drivers. Returns the milliseconds from the first request to the last."""


def run(options: Options) -> Result:
    """Send crowds of both sizes with every sender in turns, and then play the crowds in virtual time."""
    allow_open_files(_CONNECTIONS_MAX)
    rounds = min(options.rounds, _ROUNDS_MAX)
    notes = ["sending: from the first request to the last, by the sender's clock, over connections that are open"]
    rivals: dict[str, _Sender] = {"plain sockets": _plain_sockets}
    if k6 := shutil.which("k6"):
        rivals["k6"] = partial(_k6, k6)
    else:
        notes.append("k6 is left out: it is not on the PATH (micromamba install -c conda-forge k6)")
    senders = {"Recarga": _recarga, **rivals}

    columns = {f"{drivers:,} drivers": drivers for drivers in SIZES}
    figures: dict[str, dict[str, list[float]]] = {}
    ratios = []
    for column, drivers in columns.items():
        turns = interleave({name: partial(_take_turn, send, drivers) for name, send in senders.items()}, rounds)
        ratios += [ratio(f"sending {column}: Recarga / {name}", turns["Recarga"], turns[name]) for name in rivals]
        for name, times_ms in turns.items():
            figures.setdefault(f"sending with {name}, ms", {})[column] = times_ms

    costs = interleave({column: partial(_virtual_cost, drivers) for column, drivers in columns.items()}, rounds)
    small, large = columns
    for figure in costs[small][0]:
        figures[figure] = {column: [cost[figure] for cost in costs[column]] for column in columns}
        ratios.append(ratio(f"{figure}: {large} / {small}", figures[figure][large], figures[figure][small]))
    return Result("Crowds", [_row(figure, by_column) for figure, by_column in figures.items()], ratios, notes)


def _row(figure: str, by_column: dict[str, list[float]]) -> Row:
    medians = {column: round(median(values), 1) for column, values in by_column.items()}
    return {"figure": figure, **medians}


def _take_turn(send: _Sender, drivers: int) -> float:
    """Send a crowd to a new node, which has no connections or reservations from an earlier turn."""
    with node("node", 1, arguments=_NODE_OPTIONS) as target:
        return send(target.server.port, drivers)


def _run_command(drivers: int, folder: str) -> list[str]:
    command = [sys.executable, "-m", "sim", "run", str(_SCRIPTS / "crowd.yaml")]
    return [*command, "--set", f"fleet.crowds.0.drivers={drivers}", "--out", folder]


def _recarga(port: int, drivers: int) -> float:
    with TemporaryDirectory(prefix="recarga-bench-") as folder:
        _output_of([*_run_command(drivers, folder), "--target", f"http://127.0.0.1:{port}"])
        report = json.loads(Path(folder, "report.json").read_bytes())
    return float(report["crowds"][0]["sending_ms"])


def _k6(program: str, port: int, drivers: int) -> float:
    command = [program, "run", "--quiet", "--no-usage-report", "--address=", str(_SCRIPTS / "k6_crowd.js")]
    summary = json.loads(_output_of([*command, f"--env=URL=http://127.0.0.1:{port}", f"--env=DRIVERS={drivers}"]))
    if summary["prepared"] < drivers:
        raise LoadError(f"only {summary['prepared']} of k6's {drivers} drivers were connected in time, and answered")
    return float(summary["sending_ms"])


def _plain_sockets(port: int, drivers: int) -> float:
    for_same_window = new_requests(itertools.repeat(0), 1)
    requests = [for_same_window(driver) for driver in range(drivers)]
    with ExitStack() as stack:
        connections = []
        for _ in range(drivers):
            connection = stack.enter_context(socket.create_connection(("127.0.0.1", port), DRAIN_S))
            connection.sendall(encode_request("/healthz", b"", method="GET"))
            _read_status(connection)  # the node has accepted the connection
            connection.setblocking(False)  # with a timeout, Python would poll before each write
            connections.append(connection)
        first_s = time.perf_counter()
        for connection, request in zip(connections, requests, strict=True):
            connection.sendall(request)
        sending_s = time.perf_counter() - first_s
        winners = sum(_read_status(connection) == 201 for connection in connections)
    if winners != 1:
        raise LoadError(f"the crowd on plain sockets had {winners} winners")
    return sending_s * 1000


def _read_status(connection: socket.socket) -> int:
    connection.settimeout(DRAIN_S)
    with HTTPResponse(connection) as response:
        response.begin()
        response.read()
        return response.status


def _virtual_cost(drivers: int) -> dict[str, float]:
    """Return the CPU time and peak memory of a whole virtual run, with its start, audit and report."""
    with TemporaryDirectory(prefix="recarga-bench-") as folder:
        printed = _output_of([sys.executable, "-m", "bench.command_cost", *_run_command(drivers, folder)])
    cpu_s, peak_mb = map(float, printed.split())
    return {"CPU time of a virtual run, s": cpu_s, "peak memory of a virtual run, MB": peak_mb}


def _output_of(command: list[str]) -> str:
    """Run a command, and return its standard output. Raises ``LoadError`` if the command fails."""
    ended = subprocess.run(command, capture_output=True, text=True, check=False)
    if ended.returncode:
        raise LoadError(f"{command!r} ended with {ended.returncode}:\n{ended.stdout[-2000:]}{ended.stderr[-2000:]}")
    return ended.stdout
