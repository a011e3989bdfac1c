"""Slow virtual machines, which a small load fills, each with its own bottleneck."""

from sim.scenario.cpu import default_profile

BOTTLENECKS = ("node", "writer", "broker", "cores")
LIMITS = ["p95 < 2s", "error_rate < 1 %"]
VISITOR = {"lead_s": 0, "stay_s": 300, "walk_up_share": 0, "cancel_share": 1, "patience_s": 60, "think_s": 0.2}
SEARCH_US = 8_000
"""The cost of a search on the slow machine. All other costs keep their proportions in the shipped profile."""


def machine(bottleneck: str, nodes: int, slowness: float = 1) -> dict:
    """Return the section ``virtual``, in which all work takes ``slowness`` times as long."""
    profile = default_profile().model_dump(exclude_none=True)
    factor = slowness * SEARCH_US / profile["loop_us"]["search"]
    if bottleneck != "node":
        factor /= 10
    for part in ("loop_us", "writer_us"):
        profile[part] = {name: cost_us * factor for name, cost_us in profile[part].items()}
    virtual = {"cpu": profile}
    if bottleneck == "writer":
        profile["writer_us"]["record"] = slowness * 8_000 * nodes
        virtual["fsync_ms"] = 20
    elif bottleneck == "broker":
        virtual["broker_us"] = slowness * 75_000 / nodes
    elif bottleneck == "cores":
        virtual["cores"] = 0.15
    return virtual


def failed_limits(report: dict) -> list[str]:
    return [limit["limit"] for limit in report["slo"] if limit["verdict"] != "PASS"]
