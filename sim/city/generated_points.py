"""The charging points that a scenario describes itself, as entries of points files: scattered over an area, and at sites."""

import math
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from random import Random

from nodes.core.point_search.places import Near
from nodes.domain.ids import point_id, slug_from
from nodes.util.documents import DocumentError
from nodes.util.documents.problems import suggestion
from sim.engine.randomness import Randomness
from sim.records.history import Json
from sim.scenario.schema import Area, Network, PointKind
from sim.scenario.site_power.sites import ChargerKind, Site

_METRES_PER_DEGREE = 111_320.0
"""Metres per degree of latitude, and per degree of longitude at the equator."""
_SITE_RADIUS_M = 10.0
"""Margin on a site's radius, which covers the rounding of coordinates."""
_SITE_SLUG_CHARS = 56
"""Maximum length of a site's slug, which leaves room for the number of a charger in a point's id."""
_NUMBERED_SLUG = re.compile(r"p\d+")


@dataclass(frozen=True, slots=True)
class Place:
    """Coordinates in WGS 84 degrees."""

    lat: float
    lon: float

    def distance_m(self, other: Place) -> float:
        """Return the distance in metres."""
        return Near(self.lat, self.lon, 0).distance_m(other.lat, other.lon)


@dataclass(frozen=True)
class CitySite:
    """A place with its own chargers."""

    slug: str
    """Identifier that distinguishes the site from all other sites."""
    node_id: str
    """The owner of the chargers."""
    place: Place
    radius_m: float
    """Distance from ``place`` within which all chargers lie."""
    points: tuple[str, ...]
    """Ids of the chargers."""
    name: str = ""
    """The site's name in the scenario."""

    @cached_property
    def point_set(self) -> frozenset[str]:
        """Ids of the chargers, to look them up."""
        return frozenset(self.points)


def place_in(area: Area, rng: Random) -> Place:
    """Return random coordinates, uniformly distributed over the area's disc."""
    angle = rng.uniform(0, 2 * math.pi)
    distance_m = area.radius_m * math.sqrt(rng.random())
    north = distance_m * math.cos(angle)
    east = distance_m * math.sin(angle)
    lon_scale = _METRES_PER_DEGREE * math.cos(math.radians(area.lat))
    lon = (area.lon + east / lon_scale + 180) % 360 - 180
    return Place(round(area.lat + north / _METRES_PER_DEGREE, 6), round(lon, 6))


def place_of(entry: Json, area: Area) -> Place:
    """Return the place of an entry of a points file. Without coordinates it is the middle of the area."""
    location = entry.get("location", {})
    return Place(location.get("lat", area.lat), location.get("lon", area.lon))


def numbered_slugs(network: Network, node_id: str) -> list[str]:
    """Return the slugs of a node's part of ``points``, or of its ``points_per_node``.

    Each node gets consecutive numbers, so that the points' order and popularity don't depend on the number of nodes.
    """
    highest = network.points or network.points_per_node or 0
    numbers = range(1, highest + 1)
    if network.points is not None:
        nodes = network.nodes_without_file
        turn = nodes.index(node_id)
        numbers = numbers[turn * highest // len(nodes) : (turn + 1) * highest // len(nodes)]
    return [f"p{number:0{len(str(highest))}d}" for number in numbers]


def point_stream(network: Network, randomness: Randomness, node_id: str, slug: str) -> Random:
    """Return the random stream of a scattered point. A point of ``network.points`` has the same stream at any node."""
    is_dealt_out = network.points is not None and _NUMBERED_SLUG.fullmatch(slug)
    return randomness.stream("point", slug if is_dealt_out else point_id(node_id, slug))


def scattered_kind(network: Network, rng: Random) -> PointKind:
    """Draw the kind of a scattered point: the first number of its stream."""
    return rng.choices(network.kinds, [kind.share for kind in network.kinds])[0]


def scattered_points(
    network: Network, randomness: Randomness, node_id: str, slugs: Sequence[str], names: Sequence[str]
) -> list[Json]:
    """Return points at random places in the network's area, of random kinds."""
    made: list[Json] = []
    for slug, name in zip(slugs, names, strict=True):
        rng = point_stream(network, randomness, node_id, slug)
        kind = scattered_kind(network, rng)
        place = place_in(network.area, rng)
        made.append(_entry(network, kind, slug, name, {"lat": place.lat, "lon": place.lon}))
    return made


def add_sites(network: Network, randomness: Randomness, files: dict[str, Json]) -> list[CitySite]:
    """Add the chargers of all sites to the nodes' files, and return the sites.

    Raises ``DocumentError`` if a site names a point that its node's points file doesn't have.
    """
    taken = {node_id: {entry["id"] for entry in file["points"]} for node_id, file in files.items()}
    sites: list[CitySite] = []
    for site in network.sites:
        node_id = site.node or network.node_ids[0]
        slug = _unused_slug(site, taken[node_id], {other.slug for other in sites})
        if site.points is not None:
            entries = _listed_points(site, site.points, network.points_files[node_id], files[node_id]["points"])
        else:
            entries = _site_points(network, randomness, site, slug)
            taken[node_id].update(entry["id"] for entry in entries)
            files[node_id] |= {"points": [*files[node_id]["points"], *entries]}
        place, *others = (place_of(entry, network.area) for entry in entries)
        radius_m = _SITE_RADIUS_M + max((place.distance_m(other) for other in others), default=0.0)
        points = tuple(point_id(node_id, entry["id"]) for entry in entries)
        sites.append(CitySite(slug, node_id, place, radius_m, points, site.name))
    return sites


def _unused_slug(site: Site, taken: set[str], sites: set[str]) -> str:
    """Return a slug that no other site has, nor any point that the site's chargers would share an id with."""
    slug = slug_from(site.name)[:_SITE_SLUG_CHARS].rstrip("-")
    number = 1
    wanted = slug
    while wanted in sites or any(entry.startswith(f"{wanted}-") for entry in taken):
        number += 1
        wanted = f"{slug[: _SITE_SLUG_CHARS - 6]}-{number}"
    return wanted


def _site_points(network: Network, randomness: Randomness, site: Site, slug: str) -> list[Json]:
    """Return the chargers of a site, all at one place."""
    if site.location.lat is None:
        place = place_in(network.area, randomness.stream("site", slug))
        location: Json = {"lat": place.lat, "lon": place.lon}
    else:
        location = {"lat": site.location.lat, "lon": site.location.lon}
    if site.location.address is not None:
        location["address"] = site.location.address
    kinds = [kind for kind in site.charger_kinds for _ in range(kind.count)]
    digits = len(str(len(kinds)))
    return [
        _entry(network, kind, f"{slug}-{number:0{digits}d}", f"{site.name} {number}", location)
        for number, kind in enumerate(kinds, 1)
    ]


def _listed_points(site: Site, wanted: Sequence[str], file: str, entries: Sequence[Json]) -> list[Json]:
    """Return the entries of a points file that a site names."""
    by_id: Mapping[str, Json] = {entry["id"]: entry for entry in entries}
    missing = [identifier for identifier in wanted if identifier not in by_id]
    if missing:
        message = f"there is no point {missing[0]!r}, which the site {site.name!r} names{suggestion(missing[0], by_id)}"
        raise DocumentError.of(file, 1, 1, ("points",), message)
    return [by_id[identifier] for identifier in wanted]


def _entry(network: Network, kind: ChargerKind, slug: str, name: str, location: Json) -> Json:
    entry: Json = {
        "id": slug,
        "name": name,
        "location": location,
        "max_power_w": kind.max_power_w,
        "connector": kind.connector.value,
        "price_per_kwh_minor": kind.price_per_kwh_minor,
        "terms": network.terms.model_dump(exclude_none=True),
    }
    if kind.tariff is not None:
        entry["tariff"] = kind.tariff
    return entry | {"currency": network.currency or "BRL"}
