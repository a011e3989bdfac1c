"""Outages of chargers, from the operator's requests."""

from sim.measure.databases import NodeDatabase, PointRecord
from sim.measure.faults.outages import OutageLog, Outages

TWO_POINTS = [NodeDatabase("n", 1, 0, [PointRecord(name, name, 1, None, "EUR") for name in "ab"], [], [], {})]


def test_overlapping_outages_take_their_time_once_and_an_open_one_lasts_to_the_end() -> None:
    log = OutageLog()
    log.add("a", {"maintenance": True}, None, 10)
    log.add("a", {"fault": "failed"}, None, 20)
    log.add("a", {"price_per_kwh_minor": 5}, None, 25)
    log.add("a", {"maintenance": False}, None, 30)
    log.add("a", {"fault": ""}, None, 40)
    log.add("b", {"fault": "failed"}, None, 80)
    assert log.figures(TWO_POINTS, (0, 100)) == Outages(count=3, failures=2, time_share=(30 + 20) / 200)


def test_a_late_duplicate_begins_no_outage() -> None:
    log = OutageLog()
    for key, fault, at_ms in (("1", "failed", 10), ("2", "", 20), ("1", "failed", 30), ("3", "", 90)):
        log.add("a", {"fault": fault}, key, at_ms)
    assert log.figures(TWO_POINTS, (0, 100)) == Outages(count=1, failures=1, time_share=10 / 200)
