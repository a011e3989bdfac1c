"""The capacity of networks that one machine can't hold, in virtual time, with the CPU profile that comes with the package."""

from __future__ import annotations

from pathlib import Path
from tempfile import TemporaryDirectory

from bench.result import Options, Result, Row
from sim.capacity import CapacityPlan, find_capacity

_NODES = (3, 10, 50)
_POINTS_PER_NODE = 100
_START_RATE = 300


def run(options: Options) -> Result:
    """Search for the capacity of each network. Its area grows with it, so that a search finds as many points."""
    rows: list[Row] = []
    for nodes in _NODES if options.nodes == Options().nodes else options.nodes:
        changes = ["virtual.cpu=default", f"network.nodes={nodes}", f"network.points_per_node={_POINTS_PER_NODE}"]
        changes.append(f"network.area.radius_m={round(2_500 * nodes**0.5)}")
        with TemporaryDirectory(prefix="recarga-") as folder:
            plan = CapacityPlan(
                scenario=Path("short_visits"),
                changes=changes,
                out=Path(folder),
                step_s=2,
                start_rate=_START_RATE,
                precision=0.2,
            )
            found = find_capacity(plan)
        rate = found.capacity.requests_per_s or 0
        rows.append(
            {
                "nodes": nodes,
                "requests/s": round(rate),
                "per node": round(rate / nodes),
                "limit": found.limited_by or "-",
            }
        )
    return Result("Capacity of a network in virtual time", rows)
