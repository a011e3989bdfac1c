"""One real node among a million points, beside the same node in a network of three. A script stands in for the others."""

import gc
import json
import time
from bisect import bisect_left
from collections.abc import Sequence
from pathlib import Path
from random import Random
from statistics import median, quantiles
from tempfile import TemporaryDirectory

from bench.machine import peak_memory_mb
from bench.networks.continent import REAL, Continent, Spot, anywhere, scatter, write_points
from bench.networks.real_network import known_nodes, mosquitto, read, real_node, wait_until
from bench.result import Options, Result, Row
from bench.servers import Server
from nodes.core.point_search.places import Near
from sim.worlds.process import find_mosquitto, free_port

_TITLE = "One node among a million points"
_NODES = (3, 200)
_POINTS = 5_000
_SEARCHES = 200
_RADIUS_M = 50_000
_LIMIT = 20


def run(options: Options) -> Result:
    """Measure the node in both networks, a column for each."""
    if (program := find_mosquitto()) is None:
        return Result(_TITLE, [], notes=["left out: Mosquitto is not installed"])
    points = _POINTS if options.points == Options().points else options.points
    columns = {f"{nodes} nodes": measure(program, nodes, points) for nodes in _NODES}
    names = next(iter(columns.values()))
    rows = [{"figure": name, **{title: column[name] for title, column in columns.items()}} for name in names]
    notes = [
        "aims: below 500 MB, ready as soon as in the small network, all searches right",
        f"searches: the nearest {_LIMIT} within {_RADIUS_M // 1000} km; half of them anywhere, half at a point",
        "a script answers for the other nodes, and no point changes; memory is without the writer process",
    ]
    return Result(_TITLE, rows, notes=notes)


def measure(program: str, nodes: int, points: int) -> Row:
    """Start a new node in a network whose other nodes are up and have published their points."""
    owned = scatter(nodes, points)
    continent = Continent(owned)
    port = free_port()
    searches = _searches(sorted((spot for spots in owned.values() for spot in spots), key=lambda spot: spot.lat))
    with TemporaryDirectory(prefix="recarga-million-") as folder, mosquitto(program, Path(folder)) as broker:
        continent.publish(broker.port, port)
        file = write_points(Path(folder, "points.json"), owned[REAL])
        gc.collect()  # now, or it would stall the script's responses
        started_s = time.perf_counter()
        with continent.serving(port), real_node(REAL, file, broker) as node:
            wait_until("the node is ready", lambda: read(node, "/readyz"))
            ready_s = time.perf_counter() - started_s
            wait_until("the node has loaded its cells", lambda: _is_loaded(node, nodes))
            loaded_s = time.perf_counter() - started_s
            return {
                "points": nodes * points,
                "ready s": round(ready_s, 1),
                "loaded s": round(loaded_s, 1),
                "CPU s until then": round(node.cpu_s(), 1),
                "points held, with its own": sum(each["points_seen"] for each in known_nodes(node)),
                **_search(node, continent, searches),
                "peak memory MB": round(peak_memory_mb(node.process.pid)),
                "broker's memory MB": round(peak_memory_mb(broker.process.pid)),
            }


def brute_force(by_lat: Sequence[Spot], near: Near, limit: int) -> list[str]:
    """Return the nearest points, without the product's index."""
    degrees = near.radius_m / 111_000
    first, end = (bisect_left(by_lat, near.lat + each, key=lambda spot: spot.lat) for each in (-degrees, degrees))
    found = ((near.distance_m(spot.lat, spot.lon), spot.id) for spot in by_lat[first:end])
    return [point_id for _, point_id in sorted(each for each in found if each[0] <= near.radius_m)[:limit]]


def _searches(by_lat: Sequence[Spot]) -> list[tuple[Near, list[str]]]:
    """Return circles, each with the right response."""
    rng = Random(2)
    places = (anywhere(rng) if turn % 2 else rng.choice(by_lat)[1:3] for turn in range(_SEARCHES))
    circles = (Near(round(lat, 4), round(lon, 4), _RADIUS_M) for lat, lon in places)
    return [(near, brute_force(by_lat, near, _LIMIT)) for near in circles]


def _search(node: Server, continent: Continent, searches: Sequence[tuple[Near, list[str]]]) -> Row:
    right = 0
    durations_ms = []
    for near, expected in searches:
        started_s = time.perf_counter()
        body = read(node, f"/v1/points?near={near.lat:.4f},{near.lon:.4f}&radius_m={_RADIUS_M}&limit={_LIMIT}")
        durations_ms.append((time.perf_counter() - started_s) * 1e3)
        page = json.loads(body)
        right += [item["id"] for item in page["items"]] == expected and not page.get("missing")
    return {
        "searches right and whole": f"{right} of {len(searches)}",
        "searches that have points": sum(bool(expected) for _, expected in searches),
        "median ms": round(median(durations_ms), 1),
        "95th percentile ms": round(quantiles(durations_ms, n=20)[-1], 1),
        "requests to others per search": round(continent.requests["held-points"] / len(searches), 2),
    }


def _is_loaded(node: Server, nodes: int) -> bool:
    """In a small network ``loaded`` stays false, and the node gets all points."""
    known = known_nodes(node)
    has_all = all(each["points_seen"] == each["points"] for each in known)
    return len(known) == nodes and (has_all or all(each["loaded"] for each in known))
