"""``python -m bench [name ...]``: run benchmarks and print each one's ratios and table, or everything as JSON."""

import argparse
import dataclasses
import json
import math
import os
import signal
import sys
from collections.abc import Callable, Sequence
from importlib import import_module
from pathlib import Path

from rich.console import Console
from rich.table import Table

from bench.machine import facts
from bench.result import Options, Result
from sim.engine.processes.variables import ignored_variables, variable_warnings

BENCHMARKS = {
    "node": "a node compared with an empty POST, with itself under load on one point, and with row locks (4 min)",
    "overload": "decisions per second at 0.5 to 3 times a node's capacity, beside three other servers (20 min)",
    "size": "memory and start time of a node with up to 10,000 points and 200,000 reservations (1 min)",
    "history": "start, memory and latency with a year of 100 chargers, beside an empty node; with retention (5 min)",
    "charges": "lists and totals of 1.5 million charges by each filter, and reservations meanwhile (3 min)",
    "stalls": "how long each route and message holds the event loop, with its largest input, on a full node (8 min)",
    "fairness": "p99 of reservations beside each of four greedy callers, in CPU time of the event loop (3 min)",
    "pages": "a browser's CPU time while 2,000 points change, and a first visit's size, beside the last release (5 min)",
    "stations": "OCPP messages a second, compared with a server that only answers; 1,000 stations (2 min)",
    "generator": "requests per CPU second of the load generator, beside Locust and k6 (1 min)",
    "crowds": "time to send 500 and 5,000 drivers, beside k6 and plain sockets; their cost in virtual time (7 min)",
    "station_load": "memory and CPU time of 5,000 simulated stations in one process (1 min)",
    "virtual": "speed of virtual time, compared with real time and with runs without nodes, --mode model (6 min)",
    "causes": "CPU time of five scenarios as users write them, by phase and by the callback that runs (2 min)",
    "cpu": "CPU time that a calibrated profile gives each kind of request, beside that of real nodes (3 min)",
    "prediction": "capacity that virtual time predicts after a calibration, beside that of real processes (7 min)",
    "network": "CPU time per request of 3 to 200 nodes in virtual time, and capacity of up to 50 (25 min)",
    "million": "start, memory and searches of a node among a million points, beside one in a network of three (3 min)",
    "lists": "requests and CPU time that a driver's lists cost each of 10 nodes (1 min)",
    "commands": "CPU time of run, validate and --help, compared with the first release (6 min)",
    "release": "a node's start, make run and a simulated day, compared with the last release (25 min)",
    "gate": "how often recarga compare fails unchanged real nodes, and a slowed node (7 min)",
    "worlds": "whether vehicles fare alike with and without nodes, --mode model (3 min)",
    "profiles": "energy and charging profiles of a site through OCPP, compared with the optimum (15 min)",
    "trip": "a trip of three stops on three nodes, compared with a single reservation (2 min)",
    "partners": "CPU time of a bill between two companies' nodes, after 1,000 and after 100,000 bills (3 min)",
    "rough": "bookings while the broker, nodes and links of a real network fail (3 min)",
    "cluster": "50 real nodes on a RabbitMQ cluster: start, memory, and gossip after a member fails (8 min)",
    "takeover": "time until a standby serves after kill -9, a freeze and a planned stop (6 min)",
    "gossip": "gossip traffic by size of the network and rate of requests (5 min)",
    "growth": "time and memory for ten times the vehicles, points, reservations and lines (10 min)",
    "operations": "CPU time of every operation of the API on a node with ten times the data (3 min)",
    "scale": "CPU time and memory per vehicle, by number of vehicles (7 min)",
    "simulators": "the same vehicles in Recarga, ELVIS, ACN-Sim and Ciw, also under a limit (15 min)",
}


def main(argv: Sequence[str] | None = None) -> None:
    """Run the benchmarks that the command line names; ``x`` is ``compare_x.py`` in the folder of its subject."""
    arguments = _parse(argv)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))  # so that the servers end with this process
    options = Options(
        rounds=arguments.rounds,
        duration_s=arguments.seconds,
        warmup_s=arguments.warmup,
        connections=arguments.connections,
        points=arguments.points,
        patience=arguments.patience,
        sizes=arguments.sizes,
        nodes=arguments.nodes,
        install=arguments.install,
        without_nodes=arguments.without_nodes,
        cases=arguments.cases,
        sessions=arguments.sessions,
        limits_kw=arguments.limits,
        load_s=arguments.load_seconds,
        chart=arguments.chart,
    )
    console = Console(stderr=arguments.json, width=None if sys.stdout.isatty() else 140)
    for warning in variable_warnings():
        print(f"warning: {warning}", file=sys.stderr)
    for name in ignored_variables():  # benchmarks also start the nodes of older releases, through their own commands
        del os.environ[name]
    machine = facts()
    for name, fact in machine.items():
        console.print(f"[dim]{name}: {fact}")
    results: dict[str, Result] = {}
    for name in arguments.names or BENCHMARKS:
        (file,) = Path(__file__).parent.glob(f"*/compare_{name}.py")
        run: Callable[[Options], Result] = import_module(f"bench.{file.parent.name}.{file.stem}").run
        results[name] = run(options)
        show(console, results[name])
    if arguments.json:
        found = {name: dataclasses.asdict(result) for name, result in results.items()}
        print(json.dumps({"machine": machine, "options": dataclasses.asdict(options), "results": found}, indent=2))


def show(console: Console, result: Result) -> None:
    """Print the result of a benchmark, ratios first."""
    console.print(f"\n[bold]{result.title}")
    for ratio in result.ratios:
        console.print(f"  {ratio}", highlight=False)
    table = Table(*(result.rows[0] if result.rows else ()))
    for row in result.rows:
        table.add_row(*map(str, row.values()))
    console.print(table)
    for note in result.notes:
        console.print(f"  [dim]{note}")


def _parse(argv: Sequence[str] | None) -> argparse.Namespace:
    defaults = Options()
    parser = argparse.ArgumentParser(
        prog="python -m bench",
        description="Run benchmarks, and print each one's ratios and table.",
        epilog="benchmarks, with rough durations at the default options:\n"
        + "\n".join(f"  {name:11} {what}" for name, what in BENCHMARKS.items()),
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("names", nargs="*", metavar="name", help="benchmarks to run (default: all)")
    parser.add_argument("--json", action="store_true", help="JSON on standard output, tables on standard error")

    def option(name: str, kind: Callable[[str], object], default: object, words: str) -> None:
        shown = ",".join(map(str, default)) if isinstance(default, tuple) else default
        parser.add_argument(name, type=kind, default=default, help=f"{words} (default: {shown})")

    option("--rounds", _from(int, 1), defaults.rounds, "turns of each contestant")
    option("--seconds", _from(float, 0.1), defaults.duration_s, "measured seconds per turn")
    option("--warmup", _from(float, 0), defaults.warmup_s, "seconds before the measurement")
    option("--connections", _from(int, 1), defaults.connections, "connections of the load generator")
    option(
        "--points",
        _from(int, 1),
        defaults.points,
        "charging points that share the load; million: of each node, else 5,000",
    )
    option(
        "--patience", _from(int, 0), defaults.patience, "how often a turn is repeated that other processes disturbed"
    )
    option("--sizes", _numbers, defaults.sizes, "scale: numbers of vehicles")
    parser.add_argument("--without-nodes", action="store_true", help="scale, simulators: leave out the runs with nodes")
    option("--nodes", _numbers, defaults.nodes, "gossip, network: nodes")
    option("--limits", _numbers, defaults.limits_kw, "profiles: the site's limits, in kW")
    option("--load-seconds", _from(float, 1), defaults.load_s, "overload: seconds of each load")
    parser.add_argument("--chart", help="overload, with the case baselines: an SVG file for the servers' curves")
    parser.add_argument("--sessions", help="profiles: a file of recorded sessions (default: the scenario schedulers)")
    parser.add_argument(
        "--cases",
        type=lambda text: tuple(text.split(",")),
        default=defaults.cases,
        help="node: loop, for only the CPU time of the event loop; "
        "overload: some of node,baselines,retries,proxy,keys,standby,refusal; "
        "prediction: some of mailbox,row_lock,optimistic,many_points,trips,stations; "
        "causes: names in bench/own_scenarios, or files; "
        "release: some of start,start_with_broker,run,day; "
        "fairness: some of none,stations,lists,company,quotes; "
        "takeover: some of 1000,20000; charges: some of sqlite,postgres; history: postgres instead of SQLite; "
        "growth: some of runs,site,trips,waiting,files,node,keys; profiles: some of none,1.6,2.0.1 (default: all)",
    )
    parser.add_argument(
        "--install",
        action="store_true",
        help="simulators, generator: install missing ones from PyPI, in build/simulators",
    )
    arguments = parser.parse_args(argv)
    unknown = set(arguments.names) - set(BENCHMARKS)
    if unknown:
        parser.error(f"no benchmark named {', '.join(sorted(unknown))}")
    return arguments


def _from(kind: Callable[[str], float], least: float) -> Callable[[str], float]:
    """Return a parser of numbers from ``least`` on."""

    def parse(text: str) -> float:
        try:
            number = kind(text)
        except ValueError:
            number = math.nan
        if not least <= number < math.inf:
            raise argparse.ArgumentTypeError(f"expected a {'whole ' if kind is int else ''}number from {least:g}")
        return number

    return parse


def _numbers(text: str) -> tuple[float, ...]:
    return tuple(map(_from(int, 1), text.split(",")))


if __name__ == "__main__":
    main()
