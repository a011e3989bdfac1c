"""Makes the sites of a run from the scenario's sections ``power``, with definitions that the nodes' own rules check."""

import os
import re
from bisect import bisect_right
from collections.abc import Callable, Iterator
from dataclasses import replace
from functools import partial
from math import inf
from typing import TYPE_CHECKING

from nodes.domain.ids import point_id
from nodes.util.documents import DocumentError, Path, Problem
from nodes.util.documents.problems import dotted, suggestion
from sim.city.city import City
from sim.city.site_power.demand_meter import billing_periods_of
from sim.city.site_power.power_sites import ONE_PHASE_W_MAX, PowerSite
from sim.records.history import Json
from sim.scenario.schema import Scenario, Time
from sim.scenario.site_power.power import Power
from sim.scenario.week import Step

if TYPE_CHECKING:
    from nodes.domain.sites.site import Site

Locate = Callable[[Path, str], Problem]
"""Returns a problem with the position of a path in the scenario's file."""

_NETWORK = "network"
"""Name of the site of all points that are in no other."""
_PHASES = ("L1", "L2", "L3")


def add_power_sites(
    city: City, scenario: Scenario, end_s: float, locate: Locate | None = None, *, runs_code: bool = True
) -> None:
    """Assign every point of the city to a power site.

    Sites that have a limit, or that drivers ask for, are also added to the nodes' points files.

    ``end_s``: when the run ends at the latest. Without ``runs_code``, schedulers are not loaded. Raises ``DocumentError``.
    """
    locate = locate or (lambda path, message: Problem(scenario.name, 1, 1, dotted(path), message))
    names: dict[str, str] = {}
    for path, site in _sites_of(city, scenario, locate):
        city.power_sites.append(site)
        city.power_site_of |= dict.fromkeys(site.points, site)
        prices = {city.prices[point] for point in site.points if point in city.prices}
        site.tariff_weekdays = sorted({weekdays for of_point in prices for weekdays in of_point.weekdays()})
        is_costed = path[1] == "sites" and _check_economics(city, site, scenario, path[:-1], locate)
        if scenario.asking_classes and path[1] == "sites" and not (site.power and site.power.has_limit):
            _add_to_file(city, site, scenario, {"id": site.slug, "name": _printable(site.name), "points": _slugs(site)})
        if site.power is None:
            continue
        for key, file_name in site.power.files():
            if not os.path.isfile(file_name):  # noqa: PTH113 - unlike Path.is_file it raises nothing
                raise DocumentError([locate((*path, key), f"there is no file {file_name}")])
        if site.power.prices is not None:
            city.warnings += _read_prices(
                site, site.power, scenario, end_s, partial(locate, (*path, "prices")) if is_costed else None
            )
        if site.power.has_limit:
            assert site.node_id is not None
            site.billing_periods = billing_periods_of(scenario, site)
            city.warnings += _read_curves(site, site.power, scenario.time, end_s)
            if runs_code:
                _check_scheduler(site.power.scheduler, partial(_within, locate, path))
            _define(site, _name_of(site.power.scheduler, names), scenario.time, end_s, partial(_within, locate, path))
            _add_to_file(city, site, scenario, site.definition)


def _add_to_file(city: City, site: PowerSite, scenario: Scenario, definition: Json | None) -> None:
    assert site.node_id is not None
    if definition is not None and scenario.virtual.hoarding_per_hour:
        definition = definition | {"max_parallel_reservations": 1, "max_days_per_week": 2}
    file = city.files[site.node_id]
    file["sites"] = [*file.get("sites", ()), definition]
    city.site_ids |= dict.fromkeys(site.points, point_id(site.node_id, site.slug))


def _slugs(site: PowerSite) -> list[str]:
    return [point.partition(".")[2] for point in site.points]


def _printable(name: str) -> str:
    return "".join(char if char.isprintable() else " " for char in name)


def _check_economics(city: City, site: PowerSite, scenario: Scenario, path: Path, locate: Locate) -> bool:
    """Return whether the site has ``economics``. Raises ``DocumentError`` if the section doesn't fit the
    site's points.
    """
    economics = next(site_spec.economics for site_spec in scenario.network.sites if site_spec.name == site.name)
    if economics is None or site.node_id is None:
        return False
    path = (*path, "economics")
    currency = scenario.network.currency
    for entry in city.files[site.node_id]["points"]:
        found = entry.get("currency", "BRL")
        if point_id(site.node_id, entry["id"]) in site.points and found != currency:
            raise DocumentError([locate(path, f"the point {entry['id']} bills in {found}{_not_converted(currency)}")])
    try:
        economics.check_covers(site.points.values())
    except ValueError as error:
        raise DocumentError([locate(path, str(error).removeprefix("economics."))]) from error
    return True


def _not_converted(currency: str | None) -> str:
    return f", but network.currency is {currency}; economics needs all amounts in one currency"


def _name_of(scheduler: str, names: dict[str, str]) -> str:
    """Return the name that nodes know a scheduler by: ``mine-plan`` for ``mine.py:plan``. ``names``: those given so far."""
    if ":" in scheduler and scheduler not in names:
        words = re.findall(r"[a-z][a-z0-9_]*", re.split(r"[/\\]", scheduler)[-1].replace(".py:", ":").lower())
        name = "-".join(words if len(words) > 1 else ["own", *words])[:56]
        names[scheduler] = f"{name}-{len(names) + 1}" if name in names.values() else name
    return names.get(scheduler, scheduler)


def _within(locate: Locate, section: Path, keys: Path, message: str) -> Problem:
    return locate((*section, *keys), message)


def own_schedulers(city: City, node_id: str) -> dict[str, str]:
    """Return the users' own schedulers that a node's sites need, as ``recarga node --scheduler`` takes them."""
    return {
        site.definition["scheduler"]: site.power.scheduler
        for site in city.power_sites
        if site.node_id == node_id and site.definition and site.power and ":" in site.power.scheduler
    }


def _sites_of(city: City, scenario: Scenario, locate: Locate) -> Iterator[tuple[Path, PowerSite]]:
    """Yield the sites with the paths of their sections ``power``. A point of several sites counts for the first."""
    network = scenario.network
    start_s = scenario.time.start.timestamp()
    left = {
        node_id: {point_id(node_id, entry["id"]): entry["max_power_w"] for entry in file["points"]}
        for node_id, file in city.files.items()
    }
    for number, (site, described) in enumerate(zip(city.sites, network.sites, strict=True)):
        points = {point: left[site.node_id].pop(point) for point in site.points if point in left[site.node_id]}
        path: Path = ("network", "sites", number, "power")
        surcharge = (described.economics and described.economics.energy_price_per_kwh) or 0.0
        yield (
            path,
            PowerSite(
                site.name, site.slug, site.node_id, points, described.power, start_s, surcharge_per_kwh=surcharge
            ),
        )
    left = {node_id: points for node_id, points in left.items() if points}
    path = ("network", "power")
    power = network.power
    taken = {name for site in city.sites for name in (site.slug, site.name)}
    slug = next(
        candidate for candidate in (_NETWORK + "-other" * n for n in range(len(taken) + 1)) if candidate not in taken
    )
    if power is not None and not left:
        raise DocumentError([locate(path, "all points are in sites; move this section into a site")])
    if power is not None and power.per_node and len(left) > 1:
        for node_id, points in left.items():
            yield path, PowerSite(f"{slug} {node_id}", slug, node_id, points, power, start_s)
    elif power is not None and power.has_limit and len(left) > 1:
        message = (
            f"points that share a connection are on one node, but these are on {', '.join(left)}; set network.nodes: 1, "
            "or network.power.per_node: true to give each node's points a connection with this limit"
        )
        raise DocumentError([locate(path, message)])
    elif left:
        points = {identifier: max_w for of_node in left.values() for identifier, max_w in of_node.items()}
        yield path, PowerSite(slug, slug, next(iter(left)) if len(left) == 1 else None, points, power, start_s)


def _read_prices(
    site: PowerSite, power: Power, scenario: Scenario, end_s: float, refusal: Callable[[str], Problem] | None
) -> list[str]:
    """Give the site the prices of the run; return warnings about their file. With ``refusal``, another currency is an error."""
    from sim.city.site_power.site_series import run_prices  # runs without such files don't wait for it

    currency = scenario.network.currency or "BRL"
    prices = run_prices(power, scenario.time, end_s, currency)
    site.prices = [(site.start_s + from_s, price) for from_s, price in prices.steps]
    if prices.hours:
        site.file_hours["prices"] = prices.hours
    if prices.until_s < end_s:
        site.ends_s["prices"] = prices.until_s
    if prices.currency in (None, currency):
        return list(prices.warnings)
    if refusal is not None:
        raise DocumentError([refusal(f"its prices are in {prices.currency}{_not_converted(currency)}")])
    return [
        *prices.warnings,
        f"{dict(power.files())['prices']}: its prices are in {prices.currency}, but network.currency is {currency}",
    ]


def _read_curves(site: PowerSite, power: Power, time: Time, end_s: float) -> Iterator[str]:
    """Read the building's load and the solar power into ``site.curves``; yield warnings about the files."""
    for key in ("load", "solar"):
        if getattr(power, key) is not None:
            from sim.city.site_power.site_series import run_curve

            curve = run_curve(power, key, time, end_s)
            site.curves[key] = curve.steps
            if curve.hours:
                site.file_hours[key] = curve.hours
            if curve.until_s < end_s:
                site.ends_s[key] = curve.until_s
            yield from curve.warnings
    if any(watts < 0 for _, watts in site.curves.get("load", ())):
        site.curves |= _with_feed_in_as_solar(site.curves["load"], site.curves.get("solar", [(0.0, 0.0)]))


def _with_feed_in_as_solar(signed_load: list[Step], solar: list[Step]) -> dict[str, list[Step]]:
    """Return the curves of a site whose meter goes below 0. What the meter feeds in counts as solar power."""
    from nodes.sites.optimum import value_at  # runs without a limit don't wait for that module

    times_s = sorted({at_s for at_s, _ in (*signed_load, *solar)})
    fed_in = [(at_s, max(0.0, -watts)) for at_s, watts in signed_load]
    return {
        "load": [(at_s, max(0.0, watts)) for at_s, watts in signed_load],
        "solar": [(at_s, value_at(fed_in, at_s) + value_at(solar, at_s)) for at_s in times_s],
    }


def _check_scheduler(scheduler: str, locate: Locate) -> None:
    from nodes.sites.own_schedulers import SchedulerError, load_scheduler  # runs without a limit don't wait for it

    try:
        load_scheduler(scheduler)
    except SchedulerError as error:
        raise DocumentError([locate(("scheduler",), str(error))]) from error


def _define(site: PowerSite, scheduler: str, time: Time, end_s: float, locate: Locate) -> None:
    """Set a site's definition, validated by the nodes' rules, and the site's limits over the run.

    ``scheduler`` is the name by which nodes know the site's scheduler.
    """
    from nodes.features.site_power.definition import site_from  # runs without a limit don't wait for these
    from sim.city.site_power.power_curves import weekly_curve, weekly_limits, zone_for_nodes

    power = site.power
    assert power is not None
    assert site.node_id is not None
    definition: Json = {
        "id": site.slug,
        "name": _printable(site.name),
        "time_zone": zone_for_nodes(time),
        "scheduler": scheduler,
        **power.model_dump(include={"limit_w", "limit_a", "voltage_v", "period_s", "min_power_w"}, exclude_none=True),
        "circuits": [circuit.model_dump(exclude={"chargers"}, exclude_none=True) for circuit in power.circuits],
        "points": list(_wiring(site, power, locate)),
    }
    if power.schedule:
        key = "limit_w" if power.limit_a is None else "limit_a"
        definition["schedule"] = weekly_limits(power.schedule, key, getattr(power, key), time)
    for key, steps in site.curves.items():
        definition[key] = weekly_curve(steps, time, end_s, is_load=key == "load")
    record = site_from(definition, point_id(site.node_id, site.slug))
    if isinstance(record, list):
        problems = (
            locate(("reserved_w",) if finding.path[:1] == ("points",) else finding.path, finding.message)
            for finding in record
        )
        raise DocumentError(dict.fromkeys(problems))
    if site.prices:
        definition["prices"] = [{"start_ms": round(from_s * 1000), "price": price} for from_s, price in site.prices]
    site.definition = definition
    site.min_w = {
        point.point_id: float(min(record.min_power_of(point), site.points[point.point_id])) for point in record.points
    }
    _take_limits(site, record, end_s)


def _wiring(site: PowerSite, power: Power, locate: Locate) -> Iterator[Json]:
    """Yield the entries of ``points`` in a site's definition."""
    slugs = _slugs(site)
    circuits: dict[str, str] = {}
    for number, circuit in enumerate(power.circuits):
        for place, charger in enumerate(circuit.chargers):
            slug = slugs[charger - 1] if isinstance(charger, int) and charger <= len(slugs) else str(charger)
            if slug in circuits:
                message = f"it is on the circuit {circuits[slug]} already; to nest circuits, use parent"
            elif slug not in slugs:
                message = f"expected a number up to {len(slugs)} or the id of a point here{suggestion(slug, slugs)}"
            else:
                circuits[slug] = circuit.name
                continue
            raise DocumentError([locate(("circuits", number, "chargers", place), message)])
    for number, (slug, max_w) in enumerate(zip(slugs, site.points.values(), strict=True)):
        turn = number % len(_PHASES) if power.rotates_phases else 0
        phases = [*_PHASES[turn:], *_PHASES[:turn]][: power.phases or (1 if max_w <= ONE_PHASE_W_MAX else 3)]
        entry: Json = {"point_id": slug, "phases": phases, "reserved_w": min(power.reserved_w, max_w)}
        yield entry | {"circuit": circuits[slug]} if slug in circuits else entry


def _take_limits(site: PowerSite, record: Site, end_s: float) -> None:
    """Set the site's true limits, from the curves in the files and not from the weekly curves that nodes get."""
    from nodes.features.site_power.limits import SiteLimits

    limits = site.wiring = SiteLimits(replace(record, load=(), solar=()))
    start_s = site.start_s
    curves = site.curves
    shares = site.connection_shares
    site.loads = {point: limits.loads(point) for point in site.points}
    times_s = {from_s - start_s for from_s, _ in limits.ahead(start_s, start_s + end_s)}
    times_s |= {from_s for steps in curves.values() for from_s, _ in steps if 0 < from_s < end_s}
    for at_s in sorted({0.0, *times_s}):
        watts = {key: steps[bisect_right(steps, (at_s, inf)) - 1][1] for key, steps in curves.items()}
        others_w = watts.get("load", 0.0) - watts.get("solar", 0.0)
        rows_w = limits.at(start_s + at_s)
        left_w = tuple(max(0.0, limit_w - share * others_w) for limit_w, share in zip(rows_w, shares, strict=True))
        is_new = not site.connection or site.connection[-1][1] != rows_w[0]
        if is_new or (site.limits[-1][1], site.others[-1][1]) != (left_w, others_w):
            site.limits.append((at_s, left_w))
            site.others.append((at_s, others_w))
        if is_new:
            site.connection.append((at_s, rows_w[0]))
