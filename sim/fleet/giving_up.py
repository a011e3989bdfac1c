"""Why a driver got no charger, as the key of the scenario that decided it."""

from math import degrees

from nodes.points.places import EARTH_RADIUS_M
from sim.fleet.city import City
from sim.fleet.plan import Plan


def reason_to_give_up(plan: Plan, attempts: int, city: City, look_radius_m: float) -> str:
    """Return the key that made a driver give up whom no point has refused by its terms."""
    is_walk_in = plan.walks_up and not plan.trip_stops
    if not attempts and plan.connectors is not None and not city.group(site=plan.site, connectors=plan.connectors):
        return "connectors"
    if not attempts and is_walk_in and plan.site is None and not _sees_a_point(plan, city, look_radius_m):
        return "look_radius_m"
    waits_at_site = is_walk_in and plan.queues and plan.site is not None
    if attempts >= plan.attempts_max and not waits_at_site:
        return "attempts_max"
    return "queue_share" if is_walk_in and not plan.queues else "patience_s"


def _sees_a_point(plan: Plan, city: City, radius_m: float) -> bool:
    """Whether a point that fits the vehicle is within the radius, free or not."""
    here, band = plan.place, degrees(radius_m / EARTH_RADIUS_M)
    return any(
        abs(point.place.lat - here.lat) <= band
        and (plan.connectors is None or point.connector in plan.connectors)
        and here.distance_m(point.place) <= radius_m
        for point in city.points
    )
