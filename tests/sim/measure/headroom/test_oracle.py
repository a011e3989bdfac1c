"""The nodes take the load that the headroom promises, and not 2.5 times that load.

Each seed draws a network and a bottleneck. The machines are slow, so that a small load fills them. A busy node joins several
changes in one message, so the broker's work grows more slowly than the load. The slow broker is therefore full at a few
changes a second.
"""

import json
import os
from dataclasses import dataclass
from pathlib import Path
from random import Random

import pytest

from tests.sim.cli.commands import recarga
from tests.sim.measure.headroom.machines import BOTTLENECKS, LIMITS, VISITOR, failed_limits, machine

NIGHTLY_SEEDS = range(*map(int, os.environ.get("HEADROOM_SEEDS", "200:220").split(":")))
SEEDS = [
    *(pytest.param(seed, marks=pytest.mark.slow) for seed in range(len(BOTTLENECKS))),
    *(pytest.param(seed, marks=pytest.mark.nightly) for seed in NIGHTLY_SEEDS),
]


@dataclass(frozen=True)
class Drawn:
    seed: int
    bottleneck: str
    nodes: int
    companies: int
    points: int

    @classmethod
    def of(cls, seed: int) -> Drawn:
        rng = Random(seed)
        bottleneck = BOTTLENECKS[seed % len(BOTTLENECKS)]
        nodes = rng.randint(2 if bottleneck == "broker" else 1, 6)
        companies = rng.choice([0, min(nodes, rng.randint(2, 3))]) if nodes > 1 else 0
        return cls(seed, bottleneck, nodes, companies, rng.randint(200, 400))

    def play(self, folder: Path, rate: float, duration_s: float, slowness: float = 1) -> dict:
        """Return the report of short visits at a steady rate."""
        companies = [{"name": f"c{number}", "share": number + 1} for number in range(self.companies)]
        scenario = {
            "name": "drawn",
            "seed": self.seed,
            "time": {"duration_s": f"{duration_s}s"},
            "network": {"nodes": self.nodes, "points": self.points, "companies": companies},
            "fleet": {"rate_per_s": rate, "popularity_zipf_s": 0, "look_radius_m": 3_000, "classes": [VISITOR]},
            "virtual": machine(self.bottleneck, self.nodes, slowness),
            # No response waits for the broker, but the nodes' views do.
            "slo": [*LIMITS, "p95(staleness_ms) < 5s"] if self.nodes > 1 else LIMITS,
        }
        folder.with_suffix(".json").write_text(json.dumps(scenario))
        recarga("run", folder.with_suffix(".json"), "--out", folder)
        return json.loads((folder / "report.json").read_text())

    def kind_of(self, resource: str) -> str:
        return next((kind for kind in BOTTLENECKS if resource.endswith(kind)), "node")


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.nightly_except("2")
def test_the_nodes_take_the_promised_load_and_not_far_more(seed: int, tmp_path: Path) -> None:
    drawn = Drawn.of(seed)
    rate = 0.5 if drawn.bottleneck == "broker" else 3
    quiet_s = 300 / rate
    headroom = drawn.play(tmp_path / "quiet", rate, quiet_s)["headroom"]
    first = headroom["resources"][0]
    assert drawn.kind_of(first["name"]) == drawn.bottleneck

    promised = drawn.play(tmp_path / "promised", rate * headroom["factor"], 0.3 * quiet_s)
    shares = {room["name"]: room["busy_share"] for room in promised["headroom"]["resources"]}
    mean_shares = {resource["name"]: resource["busy_share"] for resource in promised["resources"]}
    print(
        drawn,
        f"factor {headroom['factor']:.2f}, {first['name']} then {shares[first['name']]:.2f} busy",
        mean_shares[first["name"]],
    )
    assert 0.55 <= shares[first["name"]] <= 0.95
    # The history's totals don't depend on the record of steps. Equal nodes take turns at being the busiest.
    assert mean_shares[first["name"]] == pytest.approx(shares[first["name"]], rel=0.35)
    assert mean_shares[first["name"]] >= 0.8 * max(mean_shares.values())
    assert failed_limits(promised) == []

    beyond = drawn.play(tmp_path / "beyond", 2.5 * rate * headroom["factor"], 0.2 * quiet_s)
    # A full broker makes the nodes join more changes, so views stay fairly fresh. As in recarga capacity, that is a failure too.
    is_broker_full = next(used["busy_share"] for used in beyond["resources"] if used["name"] == "broker") >= 0.85
    assert failed_limits(beyond) or is_broker_full

    # The idle share doubles too, so that a little less than half remains.
    halved = drawn.play(tmp_path / "halved", rate, quiet_s, slowness=2)["headroom"]
    assert 0.4 <= halved["factor"] / headroom["factor"] <= 0.6
