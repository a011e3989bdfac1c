"""Tabs of the web client in the load, and the audit of their lists."""

import orjson
import pytest

import recarga
from sim.audit.audit import audit
from sim.records.history import read_history
from sim.runs.run_folder import RunFolder

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("through_api", [False, True])
@pytest.mark.nightly_for("False")
def test_tabs_list_their_drivers_bookings_and_the_audit_misses_a_lost_one(tmp_path, through_api):
    changes = {
        "network.nodes": 4,
        "network.points_per_node": 20,
        "time.duration_s": 60,
        "fleet.rate_per_h": 1000,
        "client.tab_share": 1,
        "virtual.limits": {"small_network_nodes": 2},
        "virtual.through_api": through_api,
    }
    recarga.run("short_visits", set=changes, out=tmp_path / "run", progress=False)
    path = RunFolder(tmp_path / "run").history
    lines = list(read_history(path))
    lists = [line["value"] for line in lines if line["type"] == "ok" and "ids" in line.get("value", ())]
    of_vehicles = (line for line in lines if line["type"] == "ok" and line.get("vehicle", -1) >= 0)
    booked = {line["value"]["id"] for line in of_vehicles if line["f"] in ("reserve", "start")}
    assert len(booked) > 10
    assert booked <= {booking_id for each in lists for booking_id in each["ids"]}

    def violations():
        path.write_bytes(b"".join(orjson.dumps(line) + b"\n" for line in lines))
        return [each.check for each in audit(tmp_path / "run").promises["P2"].violations]

    last = next(each for each in reversed(lists) if each["ids"])
    lost = last["ids"].pop()
    assert violations() == ["not-listed"]
    last["missing"].append(lost.partition(".")[0])
    assert violations() == []
