"""Draws small load tests with faults of every kind, crowds, companies and short timeouts."""

from random import Random
from typing import Any, get_args

from sim.scenario.faults import Fault

Json = dict[str, Any]
_MODELS = get_args(get_args(Fault)[0])
KINDS = [*(get_args(model.model_fields["kind"].annotation)[0] for model in _MODELS), "graceful"]
LIMITS = ["p95 < 200ms", "error_rate < 2 %", "mean(waited_s) < 1s"]
_SMALL_BATTERY = {"capacity_wh": 1000, "soc_at_arrival": 0.99, "max_power_w": 50_000, "taper_from": 1}
_VISIT = {"stay_s": 300, "patience_s": 60, "think_s": 0.2, "attempts_max": 2, "no_show_share": 0, "overstay_share": 0}
_REFUSING_STRATEGIES = ("row_lock", "optimistic")


def drawn_scenario(seed: int, *, is_local: bool = False) -> Json:
    """Return a seed's scenario. Consecutive seeds go through all kinds of fault, and each adds up to two further faults."""
    rng = Random(seed)
    nodes = [f"server{number}" for number in range(1, rng.randint(2, 4) + 1)]
    duration_s = rng.randint(12, 18)
    kinds = ["pause", "crash"] if is_local else [KINDS[seed % len(KINDS)], *rng.sample(KINDS, rng.randint(0, 2))]
    network: Json = {"nodes": len(nodes), "points_per_node": rng.randint(4, 20)}
    if rng.random() < 0.4 and not is_local:  # companies and strategies exist only in virtual time
        network["companies"] = [{"name": name, "share": share} for share, name in enumerate(("Aurora", "Brisa"), 1)]
    if rng.random() < 0.3 and not is_local:
        network["strategy"] = rng.choice(_REFUSING_STRATEGIES)
    crowds = [{"drivers": rng.randint(5, 40), "at_s": rng.randint(1, duration_s - 2)} for _ in range(rng.randint(0, 2))]
    charger = {"battery": _SMALL_BATTERY, "cancel_share": 0, "lateness_s": 0} | _VISIT
    classes = [
        {"name": "early", "lead_s": 2, "walk_up_share": 0} | charger | {"lateness_s": {"uniform": [-2, 1]}},
        {"name": "walker", "lead_s": 0, "walk_up_share": 1} | charger,
        {"name": "canceller", "lead_s": 1, "walk_up_share": 0} | charger | {"cancel_share": 1},
    ]
    return {
        "name": "drawn",
        "seed": seed,
        "time": {"duration_s": duration_s, "drain_s": rng.choice([0, 5]), "scale": 1},
        "network": network,
        "fleet": {
            "rate_per_s": rng.randint(2, 3) * len(nodes),
            "look_radius_m": 20_000,
            "meter_every_s": 1,
            "classes": classes,
            "crowds": crowds,
        },
        "client": {"timeout_ms": rng.choice([300, 1_000, 5_000]), "retries_max": rng.choice([0, 2, 10])},
        "faults": [_fault(rng, kind, nodes, duration_s) for kind in kinds],
        "slo": LIMITS,
    }


def _fault(rng: Random, kind: str, nodes: list[str], duration_s: int) -> Json:
    node, other = rng.sample(nodes, 2)
    share = rng.uniform(0.1, 0.6)
    delay_ms = rng.randint(30, 400)
    parameters: dict[str, Json] = {
        "graceful": {"kind": "crash", "node": node, "graceful": True},
        "takeover": {"node": node, "after": rng.choice(["kill", "stop", "freeze"])},
        "failover": {},
        "broker_crash": {},
        "broker_pause": {},
        "partition": {"groups": [[name for name in nodes if name != node], [node]]},
        "one_way": {"from": [node], "to": [other]},
        "loss": {"hosts": [node], "share": share},
        "delay": {"hosts": [node], "delay_ms": delay_ms},
        "duplicate": {"share": share},
        "reorder": {"share": share, "delay_ms": delay_ms},
        "disk_slow": {"node": node, "factor": rng.randint(20, 300)},
        "cpu_slow": {"node": node, "factor": rng.randint(40, 200)},
        "restore": {"node": node, "old_s": 3},
        "move": {"node": node, "old_s": 3},
        "clock_jump": {"node": node, "by_s": rng.choice([-40, -3, 3, 40])},
        "clock_drift": {"node": node, "ppm": rng.randint(-50_000, 50_000)},
        "gossip_loss": {"share": share},
        "gossip_repeat": {"share": share},
        "gossip_forge": {"per_s": 5},
    }
    timing = {"at_s": round(rng.uniform(1, duration_s - 6), 1), "for_s": round(rng.uniform(2, 6), 1)}
    return {"kind": kind} | timing | parameters.get(kind, {"node": node})
