"""Puts a scenario's tariffs and groups into the nodes' points files, which nodes, the model and drivers all read."""

from collections.abc import Iterable, Iterator

from nodes.domain.amounts import NO_CURRENCY
from nodes.domain.ids import point_id
from nodes.util.documents import DocumentError, Path
from sim.city.city import City
from sim.city.prices import PointPrices, tariffs_in
from sim.city.site_power.power_setup import Locate
from sim.records.history import Json
from sim.scenario.schema import Scenario
from sim.scenario.site_power.sites import NO_TARIFF, TariffRef
from sim.scenario.tariffs.definitions import ScenarioTariffs, groups_of, tariffs_of
from sim.util.wording import count


def add_tariffs(city: City, scenario: Scenario, locate: Locate) -> None:
    """Set the tariff of each point: the point's own, else the site's, else the network's. Raises ``DocumentError``."""
    read = tariffs_of(scenario)
    network = scenario.network
    if read.problems:
        raise DocumentError(locate(problem.path, problem.message) for problem in read.problems)
    of_sites: dict[str, tuple[Path, TariffRef]] = {}
    for number, (site, described) in enumerate(zip(city.sites, network.sites, strict=True)):
        if described.tariff is not None:
            of_sites = dict.fromkeys(site.points, (("network", "sites", number, "tariff"), described.tariff)) | of_sites
    for node_id, file in city.files.items():
        if network.tariff is not None and node_id in network.points_files:
            city.warnings += _kept_tariffs(network.points_files[node_id], file, read)
        if read.definitions:
            file["tariffs"] = file.get("tariffs", {}) | read.definitions
        for entry in file["points"]:
            identifier = point_id(node_id, entry["id"])
            path, inherited = of_sites.get(identifier, (("network", "tariff"), network.tariff))
            if (tariff := entry.pop("tariff", inherited)) in (None, NO_TARIFF):
                continue
            entry["tariff"] = name = read.name_of(tariff)
            if name in read.tariffs and (problem := _adapt(entry, read, scenario)):
                raise DocumentError([locate(path if tariff is inherited else ("tariffs", name), problem)])
        if "tariffs" in file:
            city.prices |= _prices_of(node_id, file)


def _kept_tariffs(path: str, file: Json, read: ScenarioTariffs) -> Iterator[str]:
    """Yield a warning if the scenario doesn't change what some points of a file cost."""
    others = [name for name in file.get("tariffs", ()) if name not in read.tariffs]
    if kept := [entry["tariff"] for entry in file["points"] if entry.get("tariff") in others]:
        yield (
            f"{path}: network.tariff doesn't apply at {count(len(kept), 'point')} with a tariff in this file, such as "
            f"{kept[0]}; one of tariffs with the same name replaces it"
        )


def _adapt(entry: Json, read: ScenarioTariffs, scenario: Scenario) -> str | None:
    """Set a point entry's currency and time zone for its tariff. Return a problem if the tariff doesn't fit,
    else None.
    """
    currency = read.tariffs[entry["tariff"]].currency
    if (own := entry.get("currency", "BRL")) not in (currency, NO_CURRENCY):
        return f"is in {currency}, but the point {entry['id']} is in {own}; set network.currency: {own}"
    entry["currency"] = currency
    if scenario.time.time_zone is not None:
        entry.setdefault("time_zone", scenario.time.time_zone)
    return None


def _prices_of(node_id: str, file: Json) -> Iterator[tuple[str, PointPrices]]:
    tariffs = tariffs_in(file)
    shared: dict[tuple[str, str | None], PointPrices] = {}
    for entry in file["points"]:
        if (name := entry.get("tariff")) is not None:
            key = name, entry.get("time_zone")
            if key not in shared:
                groups = {group: tariffs[other] for group, other in file["tariffs"][name].get("groups", {}).items()}
                shared[key] = PointPrices(tariffs[name], groups, key[1])
            yield point_id(node_id, entry["id"]), shared[key]


def add_groups(city: City, scenario: Scenario, members: Iterable[tuple[str, str, str | None]]) -> None:
    """Enter the drivers of classes and stations into their groups, at the nodes that have tariffs. A company knows only its
    own drivers.

    Each of the ``members`` is a group, a driver's id, and the point or node that the driver comes for, if any.
    """
    groups: dict[str, list[tuple[str, str | None]]] = {group: [] for group in groups_of(scenario)}
    files = {node_id: file for node_id, file in city.files.items() if "tariffs" in file}
    if not groups or not files:
        return
    for group, driver_id, destination in members:
        groups[group].append((driver_id, destination))
    if (settings := scenario.network.stations).group is not None:
        own = (station for station in city.stations if station.ocpp is None)
        numbers = settings.driver_numbers
        groups[settings.group] += (
            (station.driver_id(number), station.node_id) for station in own for number in numbers
        )
    for node_id, file in files.items():
        known = file["groups"] = dict(file.get("groups", {}))
        for group, drivers in groups.items():
            ids = (name for name, destination in drivers if node_id in city.nodes_of(name, destination))
            known[group] = [*known.get(group, ()), *ids]
