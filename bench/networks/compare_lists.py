"""What a driver's list costs each kind of node, in a network of real processes."""

import json
import time
from collections.abc import Mapping
from contextlib import ExitStack
from pathlib import Path
from statistics import mean
from tempfile import TemporaryDirectory

from prometheus_client.parser import text_string_to_metric_families

from bench.networks.continent import scatter, write_points
from bench.networks.real_network import known_nodes, mosquitto, read, real_node, wait_until
from bench.result import Options, Result, Row
from bench.servers import Server, ServerError
from nodes.domain.cluster import NodeState
from nodes.features.drivers.directory.ring import Ring, mark_of
from sim.worlds.process import find_mosquitto

_TITLE = "Cost of a driver's lists"
_NODES = 10
_DRIVER = "driver-1"
_LISTS = 500
_SETTLE_S = 10.0
"""For the directory nodes' handovers."""
_BACKGROUND = ("ping", "metrics", "journal", "snapshot")
"""Parts of the names of operations that no list causes."""


def run(options: Options) -> Result:
    """Book at two nodes, and read the driver's list at a third. None of them is a directory node of the driver."""
    if (program := find_mosquitto()) is None:
        return Result(_TITLE, [], notes=["left out: Mosquitto is not installed"])
    owned = scatter(_NODES, options.points)
    directory_nodes = Ring("", tuple(owned)).directory_nodes(mark_of(_DRIVER))
    asked, *others = (each for each in owned if each not in directory_nodes)
    kinds = {"asked": [asked], "directory": list(directory_nodes), "owner": others[:2], "uninvolved": others[2:]}
    with ExitStack() as stack:
        folder = Path(stack.enter_context(TemporaryDirectory(prefix="recarga-lists-")))
        broker = stack.enter_context(mosquitto(program, folder))
        files = {each: write_points(folder / f"{each}.json", spots) for each, spots in owned.items()}
        nodes = {each: stack.enter_context(real_node(each, file, broker)) for each, file in files.items()}
        wait_until("all nodes know each other", lambda: all(map(_knows_all, nodes.values())))
        start_ms = (int(time.time()) + 3_600) * 1_000
        for owner in kinds["owner"]:
            booking = {"point_id": owned[owner][0].id, "driver_id": _DRIVER, "start_ms": start_ms}
            read(nodes[owner], "/v1/reservations", booking | {"end_ms": start_ms + 1_800_000})
        _list(nodes[asked])
        time.sleep(_SETTLE_S)
        before = {name: _requests(node) for name, node in nodes.items()}
        cpu_before = _cpu_ms(nodes)
        started_s = time.perf_counter()
        for _ in range(_LISTS):
            _list(nodes[asked])
        duration_s = time.perf_counter() - started_s
        cpu_after = _cpu_ms(nodes)
        time.sleep(duration_s)
        cpu_idle = _cpu_ms(nodes)
        after = {name: _requests(node) for name, node in nodes.items()}
    rows: list[Row] = [
        {
            "node": kind,
            "nodes": len(names),
            "requests each": round(mean(after[each] - before[each] for each in names), 1),
            "CPU ms each": round(mean(cpu_after[each] - cpu_before[each] for each in names)),
            "CPU ms when idle as long": round(mean(cpu_idle[each] - cpu_after[each] for each in names)),
        }
        for kind, names in kinds.items()
    ]
    note = f"{_LISTS} lists in {duration_s:.1f} s; requests are without pings and anti-entropy; CPU time has steps of 10 ms"
    return Result(_TITLE, rows, notes=[note])


def _knows_all(node: Server) -> bool:
    return [each["state"] for each in known_nodes(node)] == [NodeState.ALIVE] * _NODES


def _list(node: Server) -> None:
    page = json.loads(read(node, f"/v1/reservations?driver_id={_DRIVER}"))
    if len(page["items"]) != 2 or page["missing"]:
        raise ServerError(f"the list is not whole: {page}")


def _cpu_ms(nodes: Mapping[str, Server]) -> dict[str, float]:
    return {name: node.cpu_s() * 1e3 for name, node in nodes.items()}


def _requests(node: Server) -> float:
    families = text_string_to_metric_families(read(node, "/metrics").decode())
    responses = (sample for family in families if family.name == "recarga_answers" for sample in family.samples)
    return sum(each.value for each in responses if not any(x in each.labels["operation"].lower() for x in _BACKGROUND))
