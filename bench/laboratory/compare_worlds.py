"""Whether vehicles fare alike with and without nodes: the same seeds in both worlds, for several kinds of scenarios."""

from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from bench.interleave import ratio
from bench.result import Options, Result, Row
from sim.report.run_files import read_run_files
from sim.runs.model_run import ModelRun
from sim.runs.run_folder import RunFolder
from sim.runs.virtual_run import VirtualRun
from sim.scenario.load import load_scenario, scenario_from_data
from sim.studies.experiments.measuring import measure, records_of
from sim.util.statistics.estimate import Estimate, estimate

_HOUR = {"duration_s": 3600, "drain_s": 1800}
_FOUR_POINTS = {"nodes": 1, "points_per_node": 4}
SCENARIOS: dict[str, dict[str, Any]] = {
    "contention": {"network": {"nodes": 2, "points_per_node": 3}, "fleet": {"vehicles": 90}},
    "queues": {
        "network": _FOUR_POINTS,
        "fleet": {"vehicles": 40, "classes": [{"name": "waits", "walk_up_share": 1, "queue_share": 1}]},
    },
    "walk-ins": {
        "network": _FOUR_POINTS,
        "fleet": {"vehicles": 40, "classes": [{"name": "walks", "walk_up_share": 0.7}]},
    },
    "tariffs": {
        "network": {
            "nodes": 2,
            "points_per_node": 5,
            "kinds": [
                {"share": 1, "max_power_w": 11_000, "connector": "IEC_62196_T2", "price_per_kwh_minor": 99},
                {"share": 1, "max_power_w": 150_000, "connector": "IEC_62196_T2_COMBO", "price_per_kwh_minor": 249},
            ],
        },
        "fleet": {"vehicles": 60},
    },
    "sites": {
        "network": {
            "sites": [
                {"name": "Depot", "chargers": [{"count": 4}, {"connector": "CCS2"}], "vehicles_per_h": 12},
                {
                    "name": "Market",
                    "node": "market",
                    "chargers": 3,
                    "vehicles_per_day": {"Mo": 200},
                    "classes": ["car"],
                },
            ]
        },
        "fleet": {
            "classes": [
                {"name": "car", "walk_up_share": 0.8, "wanted_soc": 0.8, "elsewhere_share": 0.3},
                {"name": "van", "connectors": ["Type 2"], "ready_by": "08:30", "priority": 1},
            ]
        },
    },
    "trips": {
        "network": {"nodes": 3, "points_per_node": 3},
        "fleet": {"vehicles": 40, "classes": [{"name": "far", "trip_share": 0.5}]},
    },
}
"""Each runs for an hour."""
_SITE = Path(__file__).parents[2] / "scenarios" / "load_knee.yaml"
FIGURES = {
    "served_share": "share served",
    "waiting_mean_s": "mean wait, s",
    "refused_share": "share refused",
    "energy_kwh_per_h": "energy, kWh/h",
    "revenue": "revenue",
}
"""What is compared, and its heading. ``revenue`` is in minor units of the currency."""


def run(options: Options) -> Result:
    """Run every scenario with the seeds 1 to ``--rounds`` in both worlds."""
    site = {name: load_scenario(_SITE).resolved[name] for name in ("network", "fleet")}
    site["time"] = {"duration_s": 14_400, "drain_s": 7_200}
    rows: list[Row] = []
    apart: list[str] = []
    revenues: dict[str, list[float]] = {"with": [], "without": []}
    for name, data in (SCENARIOS | {"site": site}).items():
        found: dict[str, list[dict[str, float]]] = {"with": [], "without": []}
        for seed in range(1, options.rounds + 1):
            found["with"].append(figures(VirtualRun, data | {"seed": seed}))
            found["without"].append(figures(ModelRun, data | {"seed": seed}))
        with_nodes = {"scenario": name, "run": "with nodes"}
        without = {"scenario": name, "run": "without nodes"}
        for figure, heading in FIGURES.items():
            ours, theirs = (estimate([each[figure] for each in runs]) for runs in (found["without"], found["with"]))
            assert ours is not None and theirs is not None, "there is at least one round"
            with_nodes[heading] = _text(theirs)
            without[heading] = _text(ours)
            if not (theirs.holds(ours.value) and ours.holds(theirs.value)):
                apart.append(f"{heading} of {name}")
        rows += [with_nodes, without]
        for world, runs in found.items():
            revenues[world].append(sum(each["revenue"] for each in runs))
    note = "every mean lies in the other world's 95 % interval" if not apart else f"apart: {', '.join(apart)}"
    title = f"Means over {options.rounds} seeds, with their 95 % intervals"
    return Result(
        title, rows, [ratio("revenue: without nodes / with nodes", revenues["without"], revenues["with"])], [note]
    )


def figures(world: type[VirtualRun | ModelRun], data: dict[str, Any]) -> dict[str, float]:
    """Play a scenario in one of the worlds; return its figures. In neither does computing take time."""
    loaded = scenario_from_data({"name": "worlds", "time": _HOUR, "virtual": {"cpu": "none"}} | data, "worlds")
    with TemporaryDirectory(prefix="recarga-bench-") as path:
        world(loaded, RunFolder(Path(path)), "bench", lambda _: None).play()
        records = records_of(read_run_files(Path(path)))
    revenue = sum(session.cost_minor for database in records.databases for session in database.sessions)
    found = {name: value or 0.0 for name, value in measure(records).figures.items()}
    return found | {"revenue": revenue}


def _text(mean: Estimate) -> str:
    digits = 3 if abs(mean.value) < 1 else 1 if abs(mean.value) < 1000 else 0
    spread = "" if mean.half_width is None else f" ± {mean.half_width:,.{digits}f}"
    return f"{mean.value:,.{digits}f}{spread}"
