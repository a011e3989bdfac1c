"""Bounds on how long drivers stay and how far ahead they reserve, and the defaults derived from these bounds.

``time.drain_s`` and ``network.terms`` cut no visit short unless the scenario sets these keys.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from math import ceil, floor, inf

from nodes.domain.point import TERMS_RANGES, Terms
from sim.scenario.distribution import TRIP_STOPS_MAX
from sim.scenario.quantities import YEAR_S
from sim.scenario.schema import Network, Scenario, Time
from sim.scenario.vehicle_class import VehicleClass
from sim.scenario.week import most_days_between

TERMS_BY_ERROR = {
    "window-too-long": "max_window_s",
    "window-too-short": "min_window_s",
    "window-beyond-horizon": "horizon_s",
    "too-many-reservations": "max_reservations",
    "too-much-reserved": "max_reserved_s",
}
"""Error codes of the refusals that a free point would give too, each with the reservation term that causes the
refusal.
"""
_DAY_S = 86_400
_SUMMER_TIME_S = 3_600
"""Extra length of a stay during which summer time ends."""
_MARGIN_S = 600
"""Margin between the drivers' requests and a derived limit, as requests take time and clocks differ."""
_SHORT_MARGIN_S = 60
"""Margin between the shortest stay and the derived ``min_window_s``."""


@dataclass(frozen=True, slots=True)
class VisitBounds:
    """Bounds of the visits of a scenario's drivers, in seconds."""

    shortest_stay_s: float
    longest_stay_s: float
    ahead_s: float
    """Longest time from a request to the start of the requested window."""
    after_arrivals_s: float
    """Longest time from the end of ``time.duration_s`` until the last vehicle has left."""

    @classmethod
    def of(cls, classes: Sequence[VehicleClass]) -> VisitBounds:
        """Return the bounds of generated drivers."""
        of_classes = [_of_class(kind) for kind in classes]
        return cls(
            min(bounds.shortest_stay_s for bounds in of_classes),
            max(bounds.longest_stay_s for bounds in of_classes),
            max(bounds.ahead_s for bounds in of_classes),
            max(bounds.after_arrivals_s for bounds in of_classes),
        )

    def drain_s(self, time: Time) -> float:
        """Return how long the run may go on after the last arrival.

        The run ends earlier once all vehicles have left.
        """
        if "drain_s" in time.model_fields_set:
            return time.drain_s
        return min(YEAR_S, max(time.drain_s, ceil(self.after_arrivals_s + _MARGIN_S)))

    def admitted_by(self, network: Network) -> Network:
        """Return the network with reservation terms widened to admit these visits.

        Terms that the scenario sets are kept, and derived terms stay within the ranges that nodes allow.
        """
        usual = Terms()
        needed = {
            "min_window_s": floor(min(usual.min_window_s, self.shortest_stay_s - _SHORT_MARGIN_S)),
            "max_window_s": max(usual.max_window_s, ceil(self.longest_stay_s + _MARGIN_S)),
            "horizon_s": max(usual.horizon_s, ceil(self.ahead_s + _MARGIN_S)),
        }
        derived = {
            name: max(TERMS_RANGES[name][0], min(TERMS_RANGES[name][1], value))
            for name, value in needed.items()
            if value != getattr(usual, name) and getattr(network.terms, name) is None
        }
        return network.model_copy(update={"terms": network.terms.model_copy(update=derived)})


def follows_the_clock(scenario: Scenario) -> bool:
    """Whether arrivals, departures or outages have weekdays or times of the day, even if the run is within one such period."""
    fleet = scenario.fleet
    sites = scenario.network.sites
    by_time = [
        fleet.arrivals,
        *(demand for site in sites for demand in (site.arrivals, site.vehicles_per_h, site.vehicles_per_day)),
    ]
    return (
        any(isinstance(demand, dict) for demand in by_time)
        or any(site.own_vehicles is not None for site in sites)
        or any(kind.ready_by is not None for kind in fleet.classes)
        or any(kind.out_of_service is not None for site in sites for kind in site.charger_kinds)
    )


def _of_class(kind: VehicleClass) -> VisitBounds:
    shortest_s, stay_s = kind.stay_s.drawn_range()
    if kind.ready_by is not None:
        shortest_s = inf
        stay_s = most_days_between(kind.ready_by) * _DAY_S + _SUMMER_TIME_S
    elif kind.stay_s.parameter_range()[1] < Terms().min_window_s:
        shortest_s = (
            inf  # probably minutes or hours: ``sim.scenario.advice.plausibility`` warns, and points refuse them
        )
    lead_s, patience_s, think_s, late_s, drive_s, stops = (
        max(0.0, duration.drawn_range()[1])
        for duration in (
            kind.lead_s,
            kind.patience_s,
            kind.think_s,
            kind.lateness_s,
            kind.trip_drive_s,
            kind.trip_stops,
        )
    )
    ahead_s = lead_s + patience_s
    if kind.trip_share:  # each refusal may postpone a stop
        ahead_s += min(TRIP_STOPS_MAX, stops) * (stay_s + drive_s) + kind.attempts_max * patience_s
    # An overstay is at most as long as the stay. Only the window of a driver who names no end includes it.
    window_s = 2 * stay_s if kind.open_ended_share and kind.overstay_share else stay_s
    return VisitBounds(shortest_s, window_s, ahead_s, ahead_s + kind.attempts_max * think_s + late_s + 2 * stay_s)
