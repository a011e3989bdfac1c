"""How drivers fared."""

from datetime import UTC, date, timedelta, timezone

import pytest
from hypothesis import given
from hypothesis import strategies as st

from sim.measure.databases import NodeDatabase, PointRecord
from sim.measure.drivers.results import Drivers, all_at_once, drivers, places_of, waiting_times
from sim.measure.drivers.vehicle_outcomes import VehicleOutcomes
from sim.measure.intervals import mean_number
from sim.measure.points import PointUse
from sim.measure.timeline import Timeline
from sim.scenario.schema import Network

HOUR_MS = 3_600_000
INTERVALS = st.lists(st.tuples(st.integers(-50, 250), st.integers(0, 90)).map(lambda both: (both[0], sum(both))))


def _found(fates: VehicleOutcomes, planned: int, zone: timezone = UTC) -> Drivers:
    buckets = [0] * 48
    series = Timeline(3_600, 0, HOUR_MS, buckets, buckets, buckets, buckets, buckets)
    return drivers(fates, planned, {}, {}, series, zone)


def _fates(*vehicles: tuple[str, float, float | None]) -> VehicleOutcomes:
    """Outcome, hour of the decision, and waiting time of each vehicle; all end an hour later."""
    fates = VehicleOutcomes()
    for fate, hour, waited_s in vehicles:
        charged = {} if waited_s is None else {"waited_s": waited_s, "energy_wh": 1, "cost_minor": 1}
        fates.add("car", {"fate": fate, "decided_ms": int(hour * HOUR_MS), **charged}, int((hour + 1) * HOUR_MS))
    return fates


def test_outcomes_add_up_to_all_vehicles() -> None:
    """Those that the run cut off have one, too."""
    found = _found(_fates(("served", 1, 5.0), ("gave_up", 1, None)), planned=5)
    assert (found.vehicles, found.outcomes) == (5, {"unfinished": 3, "gave_up": 1, "served": 1})
    assert sum(found.outcomes.values()) == found.vehicles


def test_the_shortest_hour_is_that_in_which_vehicles_could_not_charge() -> None:
    """Drivers who cancelled or didn't come had a charger."""
    quiet = [("served", 9.5, 900.0), ("canceled", 9.6, None), ("no_show", 9.7, None)]
    busy = [("served", 17.5, 0.0), ("gave_up", 17.6, None), ("refused_at_start", 17.7, None)]
    slot = _found(_fates(*quiet, *busy), planned=6).shortest
    assert slot is not None
    assert (slot.from_ms, slot.until_ms) == (17 * HOUR_MS, 18 * HOUR_MS)
    assert (slot.vehicles, slot.served, slot.unserved) == (3, 1, 2)


def test_the_shortest_hour_is_chosen_by_share_among_those_with_enough_vehicles() -> None:
    """4 of 5 is worse than 5 of 10; a single vehicle without a charger at night is no shortage."""
    night = [("gave_up", 3.5, None)]
    morning = [("gave_up", 10.5, None)] * 4 + [("served", 10.5, 0.0)]
    evening = [("gave_up", 18.5, None)] * 5 + [("served", 18.5, 0.0)] * 5
    slot = _found(_fates(*night, *morning, *evening), planned=16).shortest
    assert slot is not None
    assert (slot.from_ms, slot.vehicles, slot.unserved) == (10 * HOUR_MS, 5, 4)
    alike = _found(_fates(*night, *morning * 2, *evening, *evening[:5] * 3), planned=36).shortest
    assert alike is not None
    assert alike.from_ms == 18 * HOUR_MS, "the same share of more vehicles"


def test_if_all_charge_the_shortest_hour_has_the_longest_waits() -> None:
    slot = _found(_fates(("served", 9.5, 900.0), ("served", 17.5, 60.0)), planned=2).shortest
    assert slot is not None
    assert (slot.from_ms, slot.unserved, slot.waiting_p95_s) == (9 * HOUR_MS, 0, 900.0)
    assert _found(_fates(("served", 9.5, 0.0)), planned=1).shortest is None


def test_days_are_those_of_the_scenarios_time_zone() -> None:
    """23:30 in Greenwich is the next day in Berlin."""
    fates = _fates(("served", 12, -30.0), ("served", 23.5, 60.0), ("gave_up", 30, None))
    first, second = _found(fates, 3, timezone(timedelta(hours=2))).days
    assert (first.day, first.vehicles, first.served, first.waiting_p95_s) == (date(1970, 1, 1), 1, 1, 0.0)
    assert (second.day, second.vehicles, second.served) == (date(1970, 1, 2), 2, 1)
    assert _found(_fates(("served", 12, 1.0)), 1).days == [], "a single day needs no table"


def test_vehicles_are_active_from_decision_to_end() -> None:
    found = _found(_fates(("served", 1, 0.0), ("gave_up", 1.5, None)), planned=2)
    assert found.under_way[:4] == [0, 1.5, 0.5, 0]


@given(INTERVALS)
def test_the_mean_number_times_its_width_is_the_time_covered(intervals: list[tuple[int, int]]) -> None:
    means = mean_number(intervals, 0, 10, 20)
    covered = sum(max(0, min(end, 200) - max(begin, 0)) for begin, end in intervals)
    assert sum(means) * 10 == pytest.approx(covered, abs=0.2)
    assert all(0 <= mean <= len(intervals) for mean in means)


@given(st.lists(st.floats(0, 1e6), min_size=1))
def test_the_histogram_has_every_vehicle(waited_s: list[float]) -> None:
    found = waiting_times(sorted(waited_s))
    assert found is not None
    assert sum(found.counts) == len(waited_s)
    assert found.counts[-1] > 0
    assert 0 <= found.p50_s <= found.p95_s <= found.max_s


def test_nobody_charged_so_nobody_waited() -> None:
    assert waiting_times([]) is None


def test_all_points_are_taken_only_where_each_has_a_vehicle() -> None:
    assert all_at_once([[(0, 10), (20, 30)], [(5, 25)]]) == [(5, 10), (20, 25)]
    assert all_at_once([[(0, 10)], [(10, 20)]]) == []
    assert all_at_once([[(0, 10), (10, 20)]]) == [(0, 20)], "one vehicle after another"
    assert all_at_once([[(0, 10)], []]) == []


def test_sites_have_their_vehicles_and_chargers() -> None:
    """Those at which most vehicles could not charge come first."""
    fates = VehicleOutcomes()
    for site, fate in (("North", "served"), ("South", "gave_up"), ("South", "served"), ("North", "no_show")):
        charged = {"waited_s": -5.0, "energy_wh": 1, "cost_minor": 1} if fate == "served" else {}
        fates.add("car", {"fate": fate, "decided_ms": HOUR_MS, "site": site, **charged}, 2 * HOUR_MS)
    series = Timeline(3_600, 0, HOUR_MS, *[[0] * 3] * 5)
    busy = PointUse(sessions=[(0, HOUR_MS), (HOUR_MS + 1_000, 2 * HOUR_MS)])
    found = drivers(
        fates, 4, {"North": ["a", "b"], "South": ["c"]}, {"a": busy, "b": PointUse(), "c": busy}, series, UTC
    )
    south, north = found.sites
    assert (south.site, south.chargers, south.vehicles, south.served, south.unserved) == ("South", 1, 2, 1, 1)
    assert (north.site, north.chargers, north.vehicles, north.unserved, north.waiting_p95_s) == ("North", 2, 2, 0, 0)
    (full,) = found.full
    assert (full.place, full.longest_until_ms) == ("South", 2 * HOUR_MS), "a second between two vehicles is no gap"


def test_places_are_sites_or_else_nodes() -> None:
    points = [PointRecord(f"server1.{name}", name, 1, None, "EUR") for name in ("Market 1", "Market 2", "other")]
    databases = [NodeDatabase("server1", 1, 0, points, [], [], {})]
    assert places_of(Network(nodes=1), databases) == {"server1": [point.id for point in points]}
    sites = [{"name": "Market", "chargers": 2}]
    assert places_of(Network.model_validate({"sites": sites}), databases) == {
        "Market": ["server1.Market 1", "server1.Market 2"]
    }
