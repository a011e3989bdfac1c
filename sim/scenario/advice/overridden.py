"""Settings that have no effect because of other parts of the same scenario, such as a replay or sites.

Settings that have no effect because of the run's mode are handled in ``sim.scenario.advice.modes``.
"""

from collections.abc import Iterator
from dataclasses import dataclass

from sim.scenario.fleet import LOAD_KEYS, Fleet
from sim.scenario.schema import Scenario

_POINT_COUNTS = ("network.points", "network.points_per_node")
_GENERATED_VEHICLES = (*LOAD_KEYS, "pause_s", "arrivals", "classes", "candidates", "look_radius_m")
"""Keys of ``fleet`` that only generated vehicles use."""
_RESERVING = (
    "lead_s",
    "insists_share",
    "watch_share",
    "no_show_share",
    "cancel_share",
    "move_share",
    "lateness_s",
    "overstay_share",
)
"""Keys of a vehicle class that matter at a site only for drivers with a reservation."""
_SITE_INSTEAD = "replace fleet.replay by a site with chargers and vehicles_per_day (recarga init writes one)"


@dataclass(frozen=True, slots=True)
class Overridden:
    """A group of settings, including their nested keys, that have no effect on the vehicles' results, with the
    reason.
    """

    paths: tuple[str, ...]
    reason: str
    advice: str
    """Advice to the user on which setting to change instead."""


def overriding(scenario: Scenario, path: str, *, has_nodes: bool) -> Overridden | None:
    """Return why the setting at ``path`` (as written for ``--set``) has no effect, or None if it may have an effect."""
    found = _overridden(scenario, has_nodes=has_nodes)
    return next(
        (override for override in found if any(f"{path}.".startswith(f"{own}.") for own in override.paths)), None
    )


def _overridden(scenario: Scenario, *, has_nodes: bool) -> Iterator[Overridden]:
    network = scenario.network
    fleet = scenario.fleet
    virtual = scenario.virtual
    # these clients choose among all points by popularity, also those that no vehicle comes to
    has_others = has_nodes and bool(
        scenario.has_crowds
        or virtual.operator_acts_per_hour
        or virtual.retirements_per_hour
        or virtual.nuisance_per_hour
    )
    has_stations = has_nodes and network.stations.per_node > 0
    kinds = () if has_stations else ("network.kinds",)  # the points of stations are of these kinds, too
    has_only_files = all(node in network.points_files for node in network.node_ids)
    if has_only_files:
        yield Overridden(
            (*_POINT_COUNTS, *kinds),
            "every node has a points file, so no points are generated",
            "vary network.points_files over several files",
        )
    if fleet.replay is not None:
        yield from _by_replay(scenario, has_others=has_others, has_only_files=has_only_files)
        return
    yield from _by_load_key(fleet)
    if not network.scattered_count and kinds:
        yield Overridden(kinds, "sites have their own chargers", "vary those, such as network.sites.0.chargers")
    if not fleet.mean_vehicles(scenario.time.duration_s) and scenario.visited_sites:
        yield from _by_sites(scenario, () if has_others else (*_POINT_COUNTS, *kinds))


def _by_load_key(fleet: Fleet) -> Iterator[Overridden]:
    key = fleet.load_key
    replaced = [*LOAD_KEYS[LOAD_KEYS.index(key) + 1 :], *(["arrivals"] if key in ("ramp", "users") else [])]
    advice = "vary that, or remove it"
    if key == "ramp":
        advice = "vary its points, such as fleet.ramp.1." + ("users" if fleet.user_ramp else "rate_per_s")
    yield Overridden(tuple(f"fleet.{other}" for other in replaced), f"fleet.{key} takes precedence", advice)
    if not fleet.user_ramp:
        yield Overridden(("fleet.pause_s",), "only users pause between visits", "set fleet.users")


def _by_replay(scenario: Scenario, *, has_others: bool, has_only_files: bool) -> Iterator[Overridden]:
    assert scenario.fleet.replay is not None
    if (name := scenario.fleet.replay.site) is not None:
        number = [site.name for site in scenario.network.sites].index(name)
        scattered = () if has_others else (*_POINT_COUNTS, "network.kinds")
        yield Overridden(
            (*scattered, "fleet.replay.reserve_ahead_s"),
            f"replayed vehicles come to {name} without a reservation, and use only the chargers there",
            f"vary network.sites.{number}.chargers.count",
        )
    else:
        chargers = (
            "to try numbers of chargers, name a site with chargers in fleet.replay.site, "
            "and vary network.sites.0.chargers.count"
        )
        yield Overridden(_POINT_COUNTS, "fleet.replay makes one point per recorded station", chargers)
        if not has_others and not has_only_files:  # with files only, a site may supply a point that a station lacks
            yield Overridden(("network.sites",), "replayed vehicles use only their recorded stations", chargers)
    connectors = (f"network.kinds.{number}.connector" for number in range(len(scenario.network.kinds)))
    yield Overridden(
        (
            *(f"fleet.{key}" for key in _GENERATED_VEHICLES),
            *(() if has_others else ("fleet.popularity_zipf_s",)),
            "network.area",
            *connectors,
        ),
        "fleet.replay makes one vehicle per recorded session, with its station, times and energy",
        f"vary fleet.replay.from and to, or {_SITE_INSTEAD}",
    )


def _by_sites(scenario: Scenario, scattered: tuple[str, ...]) -> Iterator[Overridden]:
    """Yield the settings without effect if all vehicles come to sites.

    ``scattered`` lists the settings of points outside sites.
    """
    network = scenario.network
    classes = scenario.fleet.classes
    sites = scenario.visited_sites
    first = f"network.sites.{network.sites.index(sites[0])}"
    yield Overridden(
        ("fleet.arrivals",), "all vehicles come to sites, which have their own times", f"vary {first}.arrivals"
    )
    coming = [
        vehicle_class for vehicle_class in classes if any(site.is_visited_by(vehicle_class.name) for site in sites)
    ]
    if not any(vehicle_class.elsewhere_share for vehicle_class in coming):
        yield Overridden(
            (*scattered, "network.area", "fleet.look_radius_m"),
            "all vehicles come to sites, and use only the chargers there",
            f"vary {first}.chargers.count, or let drivers go to other places with elsewhere_share",
        )
    walk_up = "all these drivers come without a reservation"
    if all(vehicle_class.walk_up_share == 1 for vehicle_class in coming):
        yield Overridden(("fleet.candidates",), walk_up, "set walk_up_share of their class below 1")
    is_only_place = len(network.sites) == 1 and not network.scattered_count and not network.points_files
    for number, vehicle_class in enumerate(classes):
        own = f"fleet.classes.{number}"
        if vehicle_class not in coming:
            yield Overridden((own,), f"the class {vehicle_class.name} comes to no site", f"add it to {first}.classes")
        if vehicle_class.walk_up_share == 1:
            yield Overridden(tuple(f"{own}.{key}" for key in _RESERVING), walk_up, f"set {own}.walk_up_share below 1")
        if is_only_place:
            yield Overridden((f"{own}.elsewhere_share",), "there are no chargers elsewhere", "add a second site")
