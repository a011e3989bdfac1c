"""Networks that one machine can't hold, in virtual time, with the CPU profile that comes with the package."""

from pathlib import Path
from tempfile import TemporaryDirectory

from bench.result import Options, Result, Row
from sim.records.history import read_history
from sim.runs.run_folder import RunFolder
from sim.runs.virtual_run import VirtualRun
from sim.scenario.load import load_scenario
from sim.studies.capacity import CapacityPlan, find_capacity

_SCENARIO = Path("short_visits")
_NODES = (3, 10, 50, 200)
_CAPACITY_NODES_MAX = 50
"""A step at the capacity of a larger network would take an hour."""
_POINTS_PER_NODE = 100
_VEHICLES_PER_NODE_S = 18
"""About 70 requests a second."""
_START_RATE_PER_NODE = 110


def run(options: Options) -> Result:
    """Measure each network. Its area grows with it, so that a search finds as many points."""
    rows: list[Row] = []
    for nodes in _NODES if options.nodes == Options().nodes else options.nodes:
        changes = ["virtual.cpu=default", f"network.nodes={nodes}", f"network.points_per_node={_POINTS_PER_NODE}"]
        changes += [f"network.area.radius_m={round(2_500 * nodes**0.5)}", "client.tab_share=0.1", "virtual.settle_s=1"]
        row: Row = {"nodes": nodes, "CPU per request, µs": _cpu_per_request_us(nodes, changes)}
        rows.append(row | _capacity(nodes, changes))
    return Result("Networks in virtual time", rows)


def _cpu_per_request_us(nodes: int, changes: list[str]) -> int:
    """Return the time of all nodes' event loops for a client's request, at the same load per node."""
    load = [f"fleet.rate_per_h={nodes * _VEHICLES_PER_NODE_S * 3_600}", "time.duration_s=3"]
    with TemporaryDirectory(prefix="recarga-") as path:
        loaded = load_scenario(_SCENARIO, changes + load)
        folder = RunFolder(Path(path) / "run")
        VirtualRun(loaded, folder, "bench", lambda _progress: None).play()
        requests = 0
        for line in read_history(folder.history):
            requests += line["type"] == "invoke"
            if line["f"] == "resources":
                cpu_s = sum(line["value"][node_id]["cpu_s"] for node_id in loaded.scenario.network.node_ids)
                return round(1e6 * float(cpu_s) / requests)
    raise AssertionError("a run with a CPU profile records its use")


def _capacity(nodes: int, changes: list[str]) -> Row:
    if nodes > _CAPACITY_NODES_MAX:
        return {"requests/s": "-", "per node": "-", "limit": "-"}
    with TemporaryDirectory(prefix="recarga-") as folder:
        start_rate = _START_RATE_PER_NODE * nodes
        plan = CapacityPlan(scenario=_SCENARIO, changes=changes, out=Path(folder), step_s=2, start_rate=start_rate)
        found = find_capacity(plan)
    rate = found.capacity.requests_per_s or 0
    return {"requests/s": round(rate), "per node": round(rate / nodes), "limit": found.limited_by or "-"}
