"""Adds a fault to a run's history, after everything else that has happened."""

import json
from contextlib import contextmanager

LATE_FAULTS = {
    "jump back": {"kind": "clock_jump", "by_s": -1_800},
    "jump ahead": {"kind": "clock_jump", "by_s": 200_000},
    "small jump": {"kind": "clock_jump", "by_s": 290},
    "jump to the start": {"kind": "clock_jump", "by_s": None},
    "takeover": {"kind": "takeover"},
    "restore": {"kind": "restore"},
    "partition": {"kind": "partition", "groups": [["server1"], ["server2"]], "node": None},
    "forged gossip": {"kind": "gossip_forge", "share": 1, "node": None},
    "drift": {"kind": "clock_drift", "ppm": 10**8},
    "crash": {"kind": "crash"},
    "pause": {"kind": "pause"},
    "slow disk": {"kind": "disk_slow", "factor": 1_000},
    "full disk": {"kind": "disk_full"},
    "broker's crash": {"kind": "broker_crash", "node": None},
    "loss": {"kind": "loss", "share": 0.5, "node": None},
    "lost gossip": {"kind": "gossip_loss", "share": 1, "node": None},
}


@contextmanager
def late_fault(folder, fault):
    """Let every node of a run suffer a fault just before the history's last line, and restore the history afterwards."""
    history = folder / "history.jsonl"
    original = history.read_text()
    *earlier, last = original.splitlines()
    end = json.loads(last)
    at_ns = end["time_ns"] + 10**9
    value = {"at_s": at_ns / 1e9, "for_s": 2} | fault
    if value.get("by_s", 0) is None:
        value["by_s"] = -value["at_s"] - 1
    end_ns = at_ns + value["for_s"] * 10**9
    nodes = [None] if "node" in fault else sorted(path.stem for path in (folder / "nodes").glob("*.db"))
    added = [
        {"time_ns": time_ns, "process": "nemesis", "type": "info", "f": fault["kind"], "node": node}
        | {"value": value | {"state": state, "node": node}}
        for state, time_ns in (("broken", at_ns), ("mending", end_ns), ("mended", end_ns))
        for node in nodes
    ]
    if fault["kind"] in ("takeover", "restore"):  # each node has one more process, which ends with a line of gauges
        gauges = {line["node"]: line for line in map(json.loads, earlier) if line["f"] == "gauges"}
        added += [line | {"time_ns": end_ns} for line in gauges.values()]
    passed_ms = (end_ns - end["time_ns"]) // 10**6
    end["value"]["clocks_ms"] = {node: at_ms + passed_ms for node, at_ms in end["value"]["clocks_ms"].items()}
    end["time_ns"] = end_ns
    later = [line | {"index": index} for index, line in enumerate([*added, end], end["index"])]
    history.write_text("\n".join([*earlier, *map(json.dumps, later), ""]))
    try:
        yield
    finally:
        history.write_text(original)
