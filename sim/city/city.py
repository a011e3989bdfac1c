"""The city: locations, owners and popularity of all charging points."""

import re
from collections.abc import Hashable, Iterator, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from itertools import accumulate
from pathlib import Path
from random import Random
from typing import TYPE_CHECKING

from nodes.domain.amounts import minor_digits
from nodes.domain.ids import owner_of, point_id, slug_from
from nodes.domain.point import Terms
from nodes.util.documents import DocumentError
from sim.city.companies import Companies
from sim.city.generated_points import (
    CitySite,
    Place,
    add_sites,
    numbered_slugs,
    place_in,
    place_of,
    point_stream,
    scattered_kind,
    scattered_points,
)
from sim.city.popularity import PointGroup, choose
from sim.city.prices import PointPrices
from sim.city.site_power.power_sites import PowerSite
from sim.engine.randomness import Randomness
from sim.records.history import Json
from sim.scenario.schema import Area, Network
from sim.scenario.site_power.sites import ChargerKind

if TYPE_CHECKING:
    from nodes.features.points_files import PointsFile

_USUAL_TERMS = Terms()


@dataclass(frozen=True, slots=True)
class CityPoint:
    """A charging point, with the facts that vehicles know in advance."""

    id: str
    place: Place
    max_power_w: int
    connector: str | None = None
    terms: Json = field(default_factory=dict, compare=False)
    """The terms in the point's entry in the points file."""
    price_per_kwh: float = field(default=0.0, compare=False)
    """Energy price in the currency's main unit. Meaningless if ``City.prices`` has the point."""

    def term_ms(self, name: str) -> int:
        """Return a term of the point, such as ``late_stop_s``, in milliseconds."""
        return 1000 * int(self.terms.get(name, getattr(_USUAL_TERMS, name)))


@dataclass(frozen=True, slots=True)
class CityStation:
    """A charging station with one point for each connector, from connector 1 on."""

    id: str
    node_id: str
    points: tuple[CityPoint, ...]
    ocpp: str | None = None
    """OCPP version of a charger that the fleet's vehicles use. None: a station of ``network.stations``."""

    def driver_id(self, number: int) -> str:
        """Return the id of the station's own driver with this number."""
        return f"{self.id}-driver{number}"


@dataclass(slots=True)
class City:
    """All points, sorted by popularity, and each node's points file as JSON data."""

    node_ids: list[str]
    area: Area
    points: list[CityPoint]
    files: dict[str, Json]
    zipf_s: float
    warnings: list[str] = field(default_factory=list)
    """Warnings about probable mistakes in the points files."""
    stations: list[CityStation] = field(default_factory=list)
    """Stations that speak OCPP. Points of ``network.stations`` aren't in ``points``: only their own drivers use them."""
    sites: list[CitySite] = field(default_factory=list)
    """The sites of the scenario, in its order. Their points are in ``points``, too."""
    power_sites: list[PowerSite] = field(default_factory=list)
    """The sites by which power is shared and counted: those of the scenario, and one for all other points."""
    power_site_of: dict[str, PowerSite] = field(default_factory=dict)
    """The power site of each point, including the points of stations."""
    prices: dict[str, PointPrices] = field(default_factory=dict)
    """The tariffs of each point that has a tariff, by point id."""
    companies: Companies | None = None
    """The companies of the run. None: all nodes serve all drivers."""
    site_ids: dict[str, str] = field(default_factory=dict)
    """Site id by point id, for the points that belong to a site at their node."""
    near_points_m: float | None = None
    """Distance from a random point within which drivers appear. None: drivers appear anywhere in ``area``."""
    by_id: dict[str, CityPoint] = field(init=False)
    by_owner: dict[str, list[str]] = field(init=False)
    """Ids of each node's points."""
    first_alike: dict[str, str] = field(init=False)
    """Map from each point's id to the id of the first point with the same power and connector."""
    weights: dict[str, float] = field(init=False)
    _cumulative: list[float] = field(init=False)
    _groups: dict[Hashable, PointGroup] = field(init=False, default_factory=dict, compare=False, repr=False)

    def __post_init__(self) -> None:
        self.by_id = {point.id: point for point in self.points}
        self.by_owner = {}
        for identifier in self.by_id:
            self.by_owner.setdefault(owner_of(identifier), []).append(identifier)
        first: dict[tuple[int, str | None], str] = {}
        self.first_alike = {
            point.id: first.setdefault((point.max_power_w, point.connector), point.id) for point in self.points
        }
        self.weights = {point.id: (rank + 1) ** -self.zipf_s for rank, point in enumerate(self.points)}
        self._cumulative = list(accumulate(self.weights.values()))

    def point_named(self, name: str) -> CityPoint | None:
        """Return the point with this id, whose number may have any leading zeros. None unless exactly one point fits."""
        if name in self.by_id:
            return self.by_id[name]
        fitting = [point for point in self.points if _without_zeros(point.id) == _without_zeros(name)]
        return fitting[0] if len(fitting) == 1 else None

    @property
    def station_points(self) -> list[CityPoint]:
        """The points of the stations that simulate their own drivers, apart from the fleet."""
        return [point for station in self.stations if station.ocpp is None for point in station.points]

    @property
    def owners(self) -> list[str]:
        """Ids of the nodes that have points."""
        return [node_id for node_id in self.node_ids if node_id in self.by_owner]

    def nodes_of(self, driver_id: str, destination: str | None) -> list[str]:
        """Return the nodes that may know a driver by name. ``destination``: see ``Companies.home_of``."""
        return self.node_ids if self.companies is None else self.companies.home_of(driver_id, destination).nodes

    def favourite(self, rng: Random) -> CityPoint:
        """Draw a point, weighted by popularity (Zipf)."""
        return rng.choices(self.points, cum_weights=self._cumulative)[0]

    def choose(self, ids: Sequence[str], count: int, rng: Random) -> list[str]:
        """Draw up to ``count`` different points of ``ids``, weighted by popularity, the first choice first."""
        return choose(self.weights, ids, count, rng)

    def drivers_place(self, rng: Random) -> Place:
        """Return a random place at which a driver looks for a point."""
        if self.near_points_m is None or not self.points:
            return place_in(self.area, rng)
        centre = rng.choice(self.points).place
        return place_in(Area.model_construct(lat=centre.lat, lon=centre.lon, radius_m=self.near_points_m), rng)

    def group(
        self, *, owner: str | None = None, site: CitySite | None = None, connectors: frozenset[str] | None = None
    ) -> PointGroup:
        """Return a group of points to draw from: all points, a node's points or a site's points.

        With ``connectors``, the group holds only points that have a listed connector.
        """
        key = owner, None if site is None else site.slug, connectors
        if (group := self._groups.get(key)) is None:
            ids = site.points if site is not None else self.by_id if owner is None else self.by_owner[owner]
            fitting = [
                candidate_id
                for candidate_id in ids
                if connectors is None or self.by_id[candidate_id].connector in connectors
            ]
            group = self._groups[key] = PointGroup(self.weights, fitting)
        return group


def build_city(
    network: Network,
    zipf_s: float,
    randomness: Randomness,
    stations: Sequence[str] = (),
    at: datetime | None = None,
) -> City:
    """Create the points that a scenario describes.

    ``stations`` of recorded sessions become one point each, distributed round-robin over the nodes without a points
    file. ``at``: the time whose prices are taken from points files. Raises ``DocumentError`` for invalid points files.
    """
    files: dict[str, Json] = {}
    warnings: list[str] = []
    without_file = network.nodes_without_file
    for node_id in network.node_ids:
        if node_id in network.points_files:
            file = network.points_files[node_id]
            from nodes.features.points_files import read_points_file  # the readers of all formats take long to import

            read = read_points_file(Path(file), at=at, assumes=True)
            warnings += (f"{file}: {warning}" for warning in read.warnings)
            if read.sites:
                warnings.append(f"{file}: its sites and their limits are not played; set power in the scenario instead")
            files[node_id] = _without_sites(read)
        elif stations:
            mine = stations[without_file.index(node_id) :: len(without_file)]
            slugs = [slug_from(station) for station in mine]
            files[node_id] = {"points": scattered_points(network, randomness, node_id, slugs, mine)}
        else:
            slugs = numbered_slugs(network, node_id)
            names = [f"{node_id} {slug}" for slug in slugs]
            files[node_id] = {"points": scattered_points(network, randomness, node_id, slugs, names)}
    sites = add_sites(network, randomness, files)
    points = [_city_point(node_id, item, network.area) for node_id, file in files.items() for item in file["points"]]
    if not points:
        file = next(iter(network.points_files.values()))
        raise DocumentError.of(file, 1, 1, ("points",), "expected a point on one of the nodes at least")
    randomness.stream("popularity").shuffle(points)
    speaking_ocpp = _add_stations(network, randomness, files)
    city = City(network.node_ids, network.area, points, files, zipf_s, warnings, speaking_ocpp, sites)
    if network.companies:
        city.companies = Companies(network.companies, randomness)
    if any(kind.ocpp is not None for _, kind in network.charger_kinds()):
        chargers = [
            (city.by_id[identifier], kind.ocpp) for identifier, kind in kinds_of(network, city, randomness) if kind.ocpp
        ]
        city.stations += (
            CityStation(f"{owner_of(point.id)}-charger{number}", owner_of(point.id), (point,), ocpp)
            for number, (point, ocpp) in enumerate(chargers, 1)
        )
    return city


def _without_sites(read: PointsFile) -> Json:
    """Return a points file as data, without its sites. Points keep their sites' tariffs and the tariffs' time zones."""
    from nodes.responses.record_json import spec_json

    zones = {
        point.point_id.rpartition(".")[2]: entry.site.time_zone for entry in read.sites for point in entry.site.points
    }
    points = []
    for entry in read.entries:
        item = {"id": entry.slug, **spec_json(entry.spec)}
        if (tariff := read.catalog.points.get(entry.slug)) is not None:
            item |= {"tariff": tariff, "time_zone": entry.spec.time_zone or zones.get(entry.slug)}
        points.append(_without_none(item))
    return {"points": points} | (read.catalog.plain() if read.catalog.tariffs else {})


def kinds_of(network: Network, city: City, randomness: Randomness) -> Iterator[tuple[str, ChargerKind]]:
    """Yield the chargers that the scenario describes itself, with their kind."""
    at_sites = set[str]()
    for spec, site in zip(network.sites, city.sites, strict=True):
        kinds = [kind for kind in spec.charger_kinds for _ in range(kind.count)]
        yield from zip(site.points, kinds, strict=False)  # a site of points from a file has no kinds
        at_sites.update(site.points)
    for node_id, file in city.files.items():
        if node_id not in network.points_files:
            for entry in file["points"]:
                identifier = point_id(node_id, entry["id"])
                if identifier in city.by_id and identifier not in at_sites:
                    yield identifier, scattered_kind(network, point_stream(network, randomness, node_id, entry["id"]))


def _add_stations(network: Network, randomness: Randomness, files: dict[str, Json]) -> list[CityStation]:
    """Add the points of all stations to the nodes' files, and return the stations."""
    stations = []
    for node_id in network.node_ids:
        for number in range(1, network.stations.per_node + 1):
            slugs = [f"cp{number}-{connector}" for connector in range(1, network.stations.connectors + 1)]
            items = scattered_points(network, randomness, node_id, slugs, [f"{node_id} {slug}" for slug in slugs])
            # A site counts on what each point can give: the station gives its first one's.
            if network.power is not None:
                items = [item | {key: items[0][key] for key in ("max_power_w", "connector")} for item in items]
            files[node_id] |= {"points": [*files[node_id]["points"], *items]}
            points = tuple(_city_point(node_id, item, network.area) for item in items)
            stations.append(CityStation(f"{node_id}-cp{number}", node_id, points))
    return stations


def _city_point(node_id: str, item: Json, area: Area) -> CityPoint:
    """Build a ``CityPoint`` from an entry of a points file."""
    identifier = point_id(node_id, item["id"])
    place = place_of(item, area)
    price = item.get("price_per_kwh_minor", 0) / 10 ** minor_digits(item.get("currency", "BRL"))
    return CityPoint(identifier, place, item["max_power_w"], item.get("connector"), item.get("terms", {}), price)


def _without_none(data: Json) -> Json:
    """Return the data without members that are None: a points file omits them."""
    return {
        key: _without_none(value) if isinstance(value, dict) else value
        for key, value in data.items()
        if value is not None
    }


def _without_zeros(point: str) -> str:
    return re.sub(r"(?<!\d)0+(?=\d+$)", "", point)
