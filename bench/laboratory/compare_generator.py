"""The load generators of Recarga, Locust and k6: the same requests at the same rate, against the same node."""

import os
import shutil
import subprocess
import sys
import time
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory, TemporaryFile
from urllib.request import ProxyHandler, build_opener

from prometheus_client.parser import text_string_to_metric_families

from bench.interleave import interleave, ratio
from bench.laboratory.compare_simulators import NotInstalled, Simulator, environment
from bench.node import node
from bench.result import Options, Result, Row
from bench.servers import ServerError, process_cpu_s

_SCRIPTS = Path(__file__).parents[1] / "generators"
_LOCUST = Simulator("Locust", "locust", ("locust==2.48.0",), "")
_VEHICLES_PER_S = 500
"""Two requests each: about half of what a node can take, so that it is not the limit."""
_KEPT_UP_PER_S = 0.8 * 2 * _VEHICLES_PER_S
_POINTS = 2_000
_ROUNDS_MAX = 3
"""A turn starts a new process, which takes several seconds."""
_START_S = 60.0
_SPARE_S = 3.0
"""How long a generator would go on after the measurement, if it weren't killed."""


@dataclass(frozen=True, slots=True)
class _Load:
    """What all generators send."""

    url: str
    connections: int
    seconds: int
    folder: str
    """Empty, for their files."""


@dataclass(frozen=True, slots=True)
class _Turn:
    """What the node counted during a measurement, and the generator's CPU time."""

    requests: float
    good: float
    cpu_s: float
    wall_s: float


def run(options: Options) -> Result:
    """Let every generator send in turns, each in one process."""
    commands: dict[str, Callable[[_Load], list[str]]] = {"Recarga": _recarga}
    notes = [
        f"{_VEHICLES_PER_S} drivers a second reserve a window and cancel it; the node counts the requests",
        "CPU time while the load is sent, without start and report; Recarga also writes every request to its history",
    ]
    try:
        locust = shutil.which("locust") or environment(_LOCUST, install=options.install).with_name("locust")
        commands["Locust"] = partial(_locust, str(locust))
    except NotInstalled as reason:
        notes.append(f"Locust is left out: {reason}")
    if k6 := shutil.which("k6"):
        commands["k6"] = lambda _: [k6, "run", "--quiet", "--no-usage-report", "--address=", str(_SCRIPTS / "k6.js")]
    else:
        notes.append("k6 is left out: it is not on the PATH (micromamba install -c conda-forge k6)")
    with node("node", _POINTS) as target:
        url = f"http://127.0.0.1:{target.server.port}"
        measures = {name: partial(_take_turn, command, url, options) for name, command in commands.items()}
        turns = interleave(measures, min(options.rounds, _ROUNDS_MAX))
    if any(turn.requests / turn.wall_s < _KEPT_UP_PER_S for rounds in turns.values() for turn in rounds):
        notes.append("the node did not keep up in some turns, so the ratios are unreliable: repeat on an idle machine")
    rates = {name: [turn.requests / turn.cpu_s for turn in rounds] for name, rounds in turns.items()}
    ratios = [
        ratio(f"requests per CPU second: Recarga / {name}", rates["Recarga"], rates[name])
        for name in commands
        if name != "Recarga"
    ]
    return Result("Load generators", [_row(name, rounds) for name, rounds in turns.items()], ratios, notes)


def _recarga(load: _Load) -> list[str]:
    command = [sys.executable, "-m", "sim", "run", str(_SCRIPTS / "vehicles.yaml"), "--target", load.url]
    command += ["--set", f"time.duration_s={load.seconds}", "--set", f"fleet.vehicles={_VEHICLES_PER_S * load.seconds}"]
    command += [
        "--live-nodes"
    ]  # the other generators' reservations make the benchmark's own node look like one in real use
    return [*command, "--set", f"client.connections_max={load.connections}", "--out", load.folder]


def _locust(program: str, load: _Load) -> list[str]:
    command = [program, "--locustfile", str(_SCRIPTS / "locustfile.py"), "--headless", "--only-summary"]
    users = ["--users", str(load.connections), "--spawn-rate", str(load.connections)]
    return [*command, *users, "--host", load.url, "--run-time", str(load.seconds)]


def _take_turn(command: Callable[[_Load], list[str]], url: str, options: Options) -> _Turn:
    """Start a generator, wait for its first requests, measure, and kill it. Raises ``ServerError``."""
    with TemporaryDirectory(prefix="recarga-bench-") as folder, TemporaryFile() as log:
        measured_s = 2 * options.duration_s  # the kernel counts CPU time in steps of 10 ms
        load = _Load(url, options.connections, round(options.warmup_s + measured_s + _SPARE_S), folder)
        settings = {"URL": url, "RUN": os.urandom(4).hex(), "POINTS": _POINTS, "VEHICLES_PER_S": _VEHICLES_PER_S}
        settings |= {"CONNECTIONS": load.connections, "SECONDS": load.seconds}
        variables = os.environ | {name: str(value) for name, value in settings.items()}
        earlier = _responses(url)[0] + load.connections
        deadline_s = time.monotonic() + _START_S
        with subprocess.Popen(command(load), stdout=log, stderr=log, env=variables) as process:
            try:
                while _responses(url)[0] <= earlier:
                    if process.poll() is not None or time.monotonic() > deadline_s:
                        log.seek(0)
                        raise ServerError(f"{process.args!r} sent no requests:\n{log.read()[-2000:].decode()}")
                    time.sleep(0.2)
                edges = []
                for pause_s in (options.warmup_s, measured_s):
                    time.sleep(pause_s)
                    edges.append((*_responses(url), process_cpu_s(process.pid), time.monotonic()))
            finally:
                process.kill()
    return _Turn(*(after - before for before, after in zip(*edges, strict=True)))


def _responses(url: str) -> tuple[float, float]:
    """Return how many reservations and cancellations the node has answered: all, and those with 2xx."""
    with build_opener(ProxyHandler({})).open(f"{url}/metrics") as response:
        lines = [
            line for line in response.read().decode().splitlines(keepends=True) if "recarga_answers_total{" in line
        ]
    samples = [sample for family in text_string_to_metric_families("".join(lines)) for sample in family.samples]
    changes = [sample for sample in samples if sample.labels["operation"].lower().startswith(("reserve", "cancel"))]
    good = sum(sample.value for sample in changes if sample.labels["status"].startswith("2"))
    return sum(sample.value for sample in changes), good


def _row(name: str, rounds: list[_Turn]) -> Row:
    return {
        "generator": name,
        "requests / CPU s": round(median(turn.requests / turn.cpu_s for turn in rounds)),
        "requests/s": round(median(turn.requests / turn.wall_s for turn in rounds)),
        "2xx %": round(100 * sum(turn.good for turn in rounds) / sum(turn.requests for turn in rounds), 1),
        "cores": round(median(turn.cpu_s / turn.wall_s for turn in rounds), 2),
    }
