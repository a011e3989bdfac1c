"""Draws load tests of every shape that the manual offers, with a fault over the peak."""

import json
from dataclasses import dataclass
from math import sqrt
from pathlib import Path
from random import Random

from tests.sim.cli.commands import recarga
from tests.sim.measure.headroom.machines import BOTTLENECKS, LIMITS, VISITOR, machine

SHAPES = ("spike", "large crowd", "ramp", "users", "steps", "small crowds", "stations")
LOAD_S = 60
NODE = {"node": "server1"}
FAULTS = {
    "crash": NODE,
    "pause": NODE,
    "takeover": NODE,
    "failover": {},
    "broker_crash": {},
    "broker_pause": {},
    "partition": {"groups": [["vehicles"], ["server1"]]},
    "one_way": {"from": ["server1"], "to": ["vehicles"]},
    "loss": {"share": 0.3},
    "delay": {"delay_ms": 800},
    "duplicate": {"share": 0.5},
    "reorder": {"share": 0.5, "delay_ms": 300},
    "disk_slow": NODE | {"factor": 100},
    "cpu_slow": NODE | {"factor": 10},
    "disk_full": NODE,
    "store_lock": NODE,
    "restore": NODE | {"old_s": 3},
    "move": NODE | {"old_s": 3},
    "clock_jump": NODE | {"by_s": 30},
    "clock_drift": NODE | {"ppm": 50_000},
    "gossip_loss": {"share": 0.8},
    "gossip_repeat": {"share": 0.8},
    "gossip_forge": {"per_s": 20},
}
SLOWNESS = {"node": 0.4, "writer": 0.2, "broker": 0.08, "cores": 0.35}
"""Makes the machines so slow that they take a few times the drawn loads."""
STATION_LIMITS = ["p95(ocpp.latency_ms) < 2000", "ocpp.errors <= 1 % * ocpp.calls"]
STATIONS = {"cards_only": True, "pause_s": {"exponential": 15}, "energy_wh": {"uniform": [1000, 2000]}}


@dataclass(frozen=True)
class Drawn:
    seed: int
    shape: str
    bottleneck: str
    fault: str
    nodes: int
    rate: float
    """Vehicles a second outside the peak."""
    height: float
    """How many times that rate the peak has."""
    peak_at_s: float
    peak_s: float
    crowd: int
    quiet_s: int

    @classmethod
    def of(cls, seed):
        rng = Random(seed)
        shape = SHAPES[seed % len(SHAPES)]
        bottleneck = BOTTLENECKS[seed % len(BOTTLENECKS)]
        return cls(
            seed=seed,
            shape=shape,
            bottleneck=bottleneck,
            fault=list(FAULTS)[seed % len(FAULTS)],
            nodes=rng.randint(2 if bottleneck == "broker" else 1, 4),
            rate=rng.uniform(3, 5),
            height=rng.uniform(2, 8),
            peak_at_s=round(rng.uniform(30, 45), 1),
            peak_s=1 if shape == "large crowd" else rng.randint(2, 10),
            crowd=rng.randint(60, 400) if shape == "large crowd" else rng.randint(2, 5),
            quiet_s=rng.choice([600, 1_800, 7_200]),
        )

    def ramp(self, times):
        """Return the ramp's corners, as pairs of a time and a multiple of the usual load."""
        begin_s = self.peak_at_s
        end_s = begin_s + self.peak_s
        peak = [(begin_s, self.height), (end_s, self.height)]
        corners = {
            "ramp": [(0, 1), *peak],
            "steps": [(20, 1), (20, self.height / 2), (begin_s, self.height / 2), *peak, (end_s, 1)],
            "large crowd": [(0, 1)],
        }.get(self.shape, [(begin_s, 1), *peak, (end_s, 1)])
        level = times * self.rate
        corners += [(LOAD_S, 1), (LOAD_S, 0)]
        if self.shape == "users":
            return [{"at_s": at_s, "users": round(2 * level * multiple)} for at_s, multiple in corners]
        return [{"at_s": at_s, "rate_per_s": level * multiple} for at_s, multiple in corners]

    def crowds(self, times):
        drivers = round(times * self.crowd)
        if self.shape == "large crowd":
            return [{"drivers": drivers, "at_s": self.peak_at_s, "point": "server1.p001"}]
        return [{"drivers": drivers, "every_s": 1, "until_s": LOAD_S}] if self.shape == "small crowds" else []

    def play(self, folder: Path, *, times=1.0, has_fault=False, has_quiet_time=False, more_crowds=()):
        """Return the summary and the report. With ``times``, drivers, crowds, stations and points grow together."""
        network = {
            "nodes": self.nodes,
            "points_per_node": max(100, round(100 * times)),
            "area": {"radius_m": 3_000 * sqrt(max(1, times))},
        }
        fleet = {
            "ramp": self.ramp(times),
            "crowds": [*self.crowds(times), *more_crowds],
            "popularity_zipf_s": 0,
            "look_radius_m": 1_500,
            "meter_every_s": 10,
            "classes": [VISITOR],
        }
        if self.shape == "stations":
            storm = {"at_s": self.peak_at_s, "for_s": 1}
            network["stations"] = STATIONS | {
                "per_node": round(24 / self.nodes * times),
                "ramp_s": 20,
                "storms": [storm],
            }
            fleet = {"vehicles": None, "meter_every_s": 3, "crowds": list(more_crowds)}
        fault = {"kind": self.fault, "at_s": self.peak_at_s - 1, "for_s": self.peak_s + 2} | FAULTS[self.fault]
        scenario = {
            "name": "drawn",
            "seed": self.seed,
            "time": {"duration_s": f"{LOAD_S + (self.quiet_s if has_quiet_time else 0)}s", "drain_s": "5s"},
            "network": network,
            "fleet": fleet | ({"pause_s": {"uniform": [1, 2]}} if self.shape == "users" else {}),
            "virtual": machine(
                self.bottleneck, self.nodes, SLOWNESS[self.bottleneck] * (2 if self.shape == "stations" else 1)
            ),
            "faults": [fault] if has_fault else [],
            "slo": STATION_LIMITS if self.shape == "stations" else LIMITS,
        }
        folder.with_suffix(".json").write_text(json.dumps(scenario))
        said = recarga("run", folder.with_suffix(".json"), "--out", folder)
        assert (folder / "report.json").exists(), said.out + said.err
        return said.out, json.loads((folder / "report.json").read_text())
