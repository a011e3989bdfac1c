"""Settings that are valid, but probably mistakes, such as a number in another unit than the key names."""

from collections.abc import Iterator
from itertools import product

from nodes.features.points_files.draft import USUAL_POWER_W_MIN
from nodes.util.documents import Path
from sim.scenario.fleet import CROWD_KEYS
from sim.scenario.limits.mistakes import limit_warnings
from sim.scenario.schema import Scenario
from sim.scenario.tariffs.definitions import tariff_mistakes, tariffs_of
from sim.util.wording import count, numeral

_SHORT_S = 60
"""Threshold below which a duration in seconds was probably meant in minutes or hours."""
_FEW_POINTS = 2
"""Minimum number of points in a driver's search radius. A driver who sees fewer points rarely finds a free point."""
_NEED_DEPARTURES = ("earliest_deadline", "least_laxity", "cheapest")
_LEAST_AMOUNTS = {"investment": {"fixed": 1000, "per_charger": 200}, "yearly_costs": {"fixed": 100, "per_charger": 20}}
"""Least plausible amounts of ``economics``. Lower amounts are mostly thousands, written as ``120.000``."""
_PRICE_RATIO = 20
"""Ratio between the buying and the selling price of a kWh from which the higher price is probably in cents."""

Finding = tuple[Path, str]
"""The path of a value, and a message about the probable mistake."""


def probable_mistakes(scenario: Scenario) -> Iterator[Finding]:
    """Yield a finding for each setting that is valid, but probably a mistake."""
    yield from _powers(scenario)
    yield from _schedulers(scenario)
    yield from _stays(scenario)
    yield from _crowds(scenario)
    yield from _greedy_caller(scenario)
    yield from _places(scenario)
    yield from _beside_replay(scenario)
    yield from tariff_mistakes(scenario)
    yield from _amounts(scenario)
    yield from _energy_prices(scenario)
    yield from _links(scenario)
    for number, limit in enumerate(scenario.slo):
        yield from ((("slo", number), warning) for warning in limit_warnings(limit, scenario))


def _powers(scenario: Scenario) -> Iterator[Finding]:
    for keys, kind in scenario.network.charger_kinds():
        if kind.max_power_w < USUAL_POWER_W_MIN:
            message = f"{kind.max_power_w} W is below 1 kW; the unit is watts, not kilowatts"
            yield ("network", *keys, "max_power_w"), message


def _links(scenario: Scenario) -> Iterator[Finding]:
    """Yield a finding for each entry of ``virtual.links`` all of whose messages an earlier entry takes."""
    first_entries: dict[tuple[str, str], int] = {}
    for number, link in enumerate(scenario.virtual.links):
        deciding = {first_entries.setdefault(pair, number) for pair in product(link.from_, link.to)}
        if number not in deciding:
            message = (
                f"has no effect, because only the first entry for a link applies, here links[{min(deciding)}]; "
                "write all settings of a link in one entry"
            )
            yield ("virtual", "links", number), message


def _amounts(scenario: Scenario) -> Iterator[Finding]:
    for number, site in enumerate(scenario.network.sites):
        for section, bounds in _LEAST_AMOUNTS.items() if site.economics else ():
            for key, least in bounds.items():
                given = getattr(getattr(site.economics, section), key)
                for amount in given.values() if isinstance(given, dict) else [given]:
                    if amount and amount < least:
                        message = f"is read as {numeral(amount)}; write thousands without a point, such as 120000"
                        yield ("network", "sites", number, "economics", section, key), message


def _energy_prices(scenario: Scenario) -> Iterator[Finding]:
    """Yield the sites that buy and sell a kWh at prices too far apart."""
    network = scenario.network
    for number, site in enumerate(network.sites):
        bought = site.economics and site.economics.energy_price_per_kwh
        if not bought or (site.power and site.power.prices):
            continue
        read = tariffs_of(scenario)
        used = (network.tariff_at(("sites", number), kind) for kind in site.charger_kinds)
        for name in dict.fromkeys(read.name_of(tariff) for tariff in used if tariff is not None):
            parts = read.tariffs[name].components if name in read.tariffs else ()
            sold = float(max((part.price for part in parts if part.dimension == "ENERGY"), default=0))
            if sold > 0 and not 1 / _PRICE_RATIO < sold / bought < _PRICE_RATIO:
                message = (
                    f"the site buys a kWh for {numeral(bought)}, and sells it for {numeral(sold)} under the tariff {name}; "
                    f"both are in {network.currency or 'BRL'}, not in cents"
                )
                yield ("network", "sites", number, "economics", "energy_price_per_kwh"), message


def _schedulers(scenario: Scenario) -> Iterator[Finding]:
    for keys, power in scenario.network.power_sections():
        if power.has_limit and power.scheduler in _NEED_DEPARTURES and not power.knows_departures:
            message = (
                f"{power.scheduler} plans by departures, but is told none; set knows_departures: true if the site will "
                "know when each vehicle leaves and what it needs"
            )
            yield ("network", *keys, "scheduler"), message


def unit_doubts(scenario: Scenario) -> Iterator[Finding]:
    """Yield the durations that are so short that a plain number may have been meant in minutes or hours."""
    time = scenario.time
    fleet = scenario.fleet
    if scenario.race is not None:
        return  # races take seconds
    if not scenario.has_vehicles:
        return  # a load test of stations or crowds may be short
    if time.duration_s < _SHORT_S:
        yield ("time", "duration_s"), f"vehicles arrive for {count(time.duration_s, 'second')} only; an hour is 3600"
    if 0 < time.drain_s < _SHORT_S:
        yield ("time", "drain_s"), f"all vehicles have to unplug {count(time.drain_s, 'second')} after the last arrival"
    steps = fleet.arrivals
    if isinstance(steps, list) and len(steps) > 1 and steps[-1].from_s < _SHORT_S < time.duration_s:
        yield (
            ("fleet", "arrivals"),
            f"the last step begins {count(steps[-1].from_s, 'second')} after the start; an hour is 3600",
        )
    if fleet.replay is not None:
        return
    for number, kind in enumerate(fleet.classes):
        _, patience_s = kind.patience_s.parameter_range()
        if 0 < patience_s < _SHORT_S:
            yield ("fleet", "classes", number, "patience_s"), f"drivers wait for {count(patience_s, 'second')} at most"


def _stays(scenario: Scenario) -> Iterator[Finding]:
    if scenario.race is not None or not scenario.has_vehicles or scenario.fleet.replay is not None:
        return
    shortest_s = scenario.network.terms.terms().min_window_s
    for number, kind in enumerate(scenario.fleet.classes):
        _, longest_s = kind.stay_s.parameter_range()
        if longest_s < shortest_s and kind.open_ended_share < 1 and kind.ready_by is None:
            message = f"points refuse stays below {shortest_s} seconds (network.terms.min_window_s)"
            yield ("fleet", "classes", number, "stay_s"), f"{count(longest_s, 'second')} at most, but {message}"


def _crowds(scenario: Scenario) -> Iterator[Finding]:
    in_fleet = scenario.fleet.model_fields_set
    in_virtual = scenario.virtual.model_fields_set
    for key in CROWD_KEYS:
        if key in in_fleet and key in in_virtual:
            yield ("fleet", key), f"has no effect, because virtual.{key} is the same setting; remove one of the two"
    if "crowd_size" in in_fleet and "crowds_per_hour" not in in_fleet | in_virtual:
        yield ("fleet", "crowd_size"), "no random crowd comes; set fleet.crowds_per_hour"
    if "classes" in in_fleet and scenario.fleet.crowds and not scenario.has_vehicles:
        yield (
            ("fleet", "classes"),
            "has no effect, because only crowds come; for vehicles, give fleet.vehicles a number",
        )


def _greedy_caller(scenario: Scenario) -> Iterator[Finding]:
    given = scenario.fleet.model_fields_set
    if "greedy_burst_size" in given and "greedy_bursts_per_hour" not in given:
        yield ("fleet", "greedy_burst_size"), "no burst comes; set fleet.greedy_bursts_per_hour"


def _places(scenario: Scenario) -> Iterator[Finding]:
    """Yield findings for settings that send vehicles to places without chargers, or generate unexpected chargers."""
    network = scenario.network
    fleet = scenario.fleet
    if fleet.replay is not None:
        return
    anywhere = fleet.mean_vehicles(scenario.time.duration_s)
    is_given = "points_per_node" in network.model_fields_set
    without_file = network.nodes_without_file
    if network.points_files and without_file and network.points_per_node and not is_given:
        message = (
            f"{', '.join(without_file)} {'has' if len(without_file) == 1 else 'have'} no points file, so "
            f"{network.points_per_node} points {'' if len(without_file) == 1 else 'each '}are generated"
        )
        yield (
            ("network", "points_files"),
            f"{message}; network.nodes: [{', '.join(network.points_files)}] leaves them out",
        )
    if network.sites and not network.scattered_count and not network.points_files and anywhere:
        if scenario.visited_sites:
            message = f"{count(round(anywhere, 1), 'more vehicle comes', 'more vehicles come')} anywhere in network.area, besides those that come to sites"
            yield ("fleet",), message
        elif len(network.sites) == 1:
            message = (
                "the vehicles come anywhere in network.area; with vehicles_per_day or vehicles_per_h they come here"
            )
            yield ("network", "sites", 0), message
    if not network.sites and not network.points_files:
        points = network.scattered_count
        seen = points * min(1, fleet.look_radius_m / network.area.radius_m) ** 2
        if seen < min(points, _FEW_POINTS) and any(kind.walk_up_share >= 0.5 for kind in fleet.classes):
            message = f"a driver sees {numeral(seen, 1)} of {count(points, 'point')} on average, as they are scattered over network.area"
            yield ("network",), f"{message}; for chargers at one place, use network.sites"


def _beside_replay(scenario: Scenario) -> Iterator[Finding]:
    """Yield findings for chargers that a replay doesn't use."""
    network = scenario.network
    if scenario.fleet.replay is None or scenario.fleet.replay.site is not None:
        return
    if any(site.chargers is not None for site in network.sites):
        message = "replayed vehicles use only their recorded stations, so the chargers of sites stay unused"
        yield (
            ("network", "sites"),
            f"{message} and lower the occupancy; remove the sites, or name one in fleet.replay.site",
        )
    key = "points" if network.points else "points_per_node"
    if key in network.model_fields_set and network.scattered_count:
        yield ("network", key), "has no effect, because fleet.replay makes one point per recorded station"
