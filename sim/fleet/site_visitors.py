"""The vehicles that come to a site in particular: how many, when, and of which classes."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from sim.city.city import City
from sim.city.generated_points import CitySite
from sim.engine.randomness import Randomness
from sim.fleet.arrivals import Arrival, draw_poisson, times_by_rate
from sim.scenario.schema import Scenario
from sim.scenario.vehicle_class import VehicleClass
from sim.scenario.week import Step, mean_arrivals
from sim.util.wording import duration


@dataclass(frozen=True, slots=True)
class SiteVisitors:
    """The visitors of one site."""

    site: CitySite
    vehicles: range
    """The visitors' vehicle numbers in the fleet."""
    rates: Sequence[Step]
    """Arrivals per second over the run."""
    classes: Sequence[VehicleClass]

    def stream_of(self, vehicle: int) -> str:
        """Return the identity of a visitor's random streams. It doesn't depend on how many vehicles other sites have."""
        return f"{self.site.slug}/{vehicle - self.vehicles.start}"

    def arrivals(self, duration_s: float, randomness: Randomness) -> Iterator[Arrival]:
        """Yield the arrival of every visitor, sorted by time."""
        return times_by_rate(
            self.rates,
            duration_s,
            self.vehicles,
            lambda vehicle: randomness.stream("arrival", self.stream_of(vehicle)),
        )


def visitors_of(
    scenario: Scenario, sites: Sequence[CitySite], randomness: Randomness, first: int
) -> list[SiteVisitors]:
    """Return the visitors of all sites that have a demand. ``first``: the number of the first vehicle.

    Their number is drawn from a Poisson process. Under the same seed a higher demand adds vehicles and keeps all others.
    """
    found: list[SiteVisitors] = []
    time = scenario.time
    classes = scenario.fleet.classes
    for spec, site in zip(scenario.network.sites, sites, strict=True):
        if spec.has_visitors:
            rates = spec.arrival_rates(time.start, time.duration_s, time.zone)
            count = draw_poisson(mean_arrivals(rates, time.duration_s), randomness.stream("vehicles", site.slug))
            coming = [
                vehicle_class for vehicle_class in classes if spec.classes is None or vehicle_class.name in spec.classes
            ]
            found.append(SiteVisitors(site, range(first, first + count), rates, coming))
            first += count
    return found


def warnings_of(scenario: Scenario, city: City) -> Iterator[str]:
    """Yield warnings about valid but probably mistaken demand, such as vehicles that fit no charger or come
    at night.
    """
    fleet = scenario.fleet
    places = [
        (spec.name, site.points, [kind for kind in fleet.classes if spec.is_visited_by(kind.name)])
        for spec, site in zip(scenario.network.sites, city.sites, strict=True)
        if spec.has_demand
    ]
    if fleet.replay is None and fleet.mean_vehicles(scenario.time.duration_s):
        places.append(("the network", tuple(city.by_id), fleet.classes))
    for name, points, classes in places:
        connectors = {city.by_id[point].connector for point in points}
        for kind in classes:
            if kind.connectors and not connectors & set(kind.connectors):
                yield f"{name} has no charger that fits the class {kind.name} ({', '.join(kind.connectors)})"
    time = scenario.time
    hours = time.duration_s / 3_600
    for site in scenario.visited_sites:
        periods = () if site.own_vehicles is None else site.own_vehicles.periods(time.start, time.duration_s, time.zone)
        if cut := [str(day) for day, begin_s, end_s in periods if begin_s < 0 or end_s > time.duration_s]:
            yield (
                f"{site.name}: the run has only a part of own_vehicles.returns on {' and '.join(cut)}, so fewer vehicles come; "
                "change time.start or time.duration_s"
            )
        if site.vehicles_per_day is not None and site.arrivals is None and hours % 24:
            yield (
                f"{site.name}: vehicles_per_day are spread evenly over 24 hours, and the run has {duration(hours * 3_600)}; "
                "say with arrivals when they come, such as arrivals: {08:00-22:00: 1}"
            )
