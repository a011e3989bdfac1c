"""Reads what ``recarga trace`` writes, by the rules of the Trace Event Format."""

from collections import defaultdict
from typing import Any

import orjson


def slices_of(content: bytes) -> list[dict[str, Any]]:
    """Return the slices, after checking that they nest on every thread, and that flows lead forward from one start."""
    events = orjson.loads(content)["traceEvents"]
    slices = sorted((event for event in events if event["ph"] == "X"), key=lambda event: (event["ts"], -event["dur"]))
    named = {event["tid"] for event in events if event["name"] == "thread_name"}
    ends: defaultdict[int, list[int]] = defaultdict(list)
    flows: set[str] = set()
    for event in slices:
        assert event["tid"] in named
        assert event["dur"] >= 0
        around = [end for end in ends[event["tid"]] if end > event["ts"]]
        assert all(event["ts"] + event["dur"] <= end for end in around)
        ends[event["tid"]] = [*around, event["ts"] + event["dur"]]
        if event.get("flow_in"):
            flows.remove(event["bind_id"])
        if event.get("flow_out"):
            flows.add(event["bind_id"])
    assert not flows
    return slices
