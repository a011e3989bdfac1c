"""Reads the ``sites`` of a points file, and imports the sites into a node."""

import hashlib
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from pathlib import Path as FilePath
from typing import TYPE_CHECKING

import orjson

from nodes.domain.fields import without_later
from nodes.domain.ids import is_slug, point_id
from nodes.domain.sites.site import SITES_MAX, Site
from nodes.features.series_files.series_file import SeriesFile
from nodes.features.site_power.definition import scheduler_findings, site_from
from nodes.features.site_power.prices import read_prices
from nodes.util.documents import Document, DocumentError, Finding, Path, Plain, Problem, check
from nodes.util.documents.problems import found, suggestion
from nodes.util.time_zones import is_time_zone

if TYPE_CHECKING:  # whoever only reads a points file needs neither actors nor a database
    from nodes.features.site_power.registry import SiteRegistry

_ANY_NODE = "node"
"""Placeholder for the node's id in the ids of sites and points, because a file doesn't name its node."""


@dataclass(frozen=True, slots=True)
class SiteEntry:
    """A site of a points file, with its place in the file."""

    slug: str
    site: Site
    """The site, with ``file_digest`` set. Its ids have a placeholder for the node: see ``at_node``."""
    document: Document
    at: Path

    def at_node(self, node_id: str) -> Site:
        """Return the site with the node's id in its own id and in its points' ids."""
        points = (replace(point, point_id=point_id(node_id, _slug(point.point_id))) for point in self.site.points)
        return replace(self.site, id=point_id(node_id, self.slug), points=tuple(points))


def read_sites(document: Document, given: Plain, slugs: Collection[str], warnings: list[str]) -> list[SiteEntry]:
    """Return the sites in the value of ``sites``. ``slugs`` are the file's points. Raises ``DocumentError``."""
    if not isinstance(given, list) or len(given) > SITES_MAX:
        raise document.error(("sites",), f"expected a list of at most {SITES_MAX:,} sites, found {found(given)}")
    entries: dict[str, SiteEntry] = {}
    problems: list[Problem] = []
    site_of: dict[str, str] = {}
    for index, data in enumerate(given):
        at = ("sites", index)
        slug = data.get("id") if isinstance(data, dict) else None
        if not isinstance(data, dict) or not isinstance(slug, str) or not is_slug(slug) or slug in entries:
            message = f"expected a site with an id of its own, of a-z, 0-9 and '-', found {found(slug or data)}"
            problems.append(document.problem((*at, "id"), message))
            continue
        findings = list(_point_findings(data.get("points"), slug, slugs, site_of))
        site = findings or site_from(_with_prices(document, at, data, warnings), point_id(_ANY_NODE, slug))
        if isinstance(site, list):
            problems += document.problems(at, site)
        else:
            digest = hashlib.sha256(orjson.dumps(without_later(site))).hexdigest()[:16]
            entries[slug] = SiteEntry(slug, replace(site, file_digest=digest), document, at)
    if problems:
        raise DocumentError(problems)
    return list(entries.values())


def import_sites(
    entries: Sequence[SiteEntry], registry: SiteRegistry, node_id: str, own_schedulers: Collection[str]
) -> None:
    """Create new sites, and replace changed sites. If this raises ``DocumentError``, nothing has changed.

    A site that was removed from the file stays, so that its points stay limited, unless all its points now belong to
    the file's sites.
    """
    sites = [entry.at_node(node_id) for entry in entries]
    changed = {
        site.id: site
        for site in sites
        if (known := registry.get(site.id)) is None or known.file_digest != site.file_digest
    }
    taken = {point.point_id for site in changed.values() for point in site.points}
    in_file = {site.id for site in sites}
    renamed = {
        site.id: site
        for site in registry.all()
        if site.file_digest and site.id not in in_file and site.points
        if taken.issuperset(point.point_id for point in site.points)
    }
    problems: list[Problem] = []
    for entry, site in zip(entries, sites, strict=True):
        if site.id in changed:
            findings = [*scheduler_findings(site, own_schedulers), *registry.conflicts(site, {*changed, *renamed})]
            problems += entry.document.problems(entry.at, findings)
    if problems:
        raise DocumentError(problems)
    registry.define([_with_grid_limits(site, renamed.values()) for site in changed.values()], renamed)


def _with_grid_limits(site: Site, former: Iterable[Site]) -> Site:
    """Return a site with the grid limits of the former sites whose points it has, so that renaming lifts no limit."""
    points = {point.point_id for point in site.points}
    absorbed = (former_site for former_site in former if any(point.point_id in points for point in former_site.points))
    return replace(site, grid_limits=tuple(limit for former_site in absorbed for limit in former_site.grid_limits))


def _point_findings(points: Plain, site: str, slugs: Collection[str], site_of: dict[str, str]) -> Iterator[Finding]:
    """Yield a finding for each point that isn't the file's, or that is in an earlier site."""
    has_advised = False  # looking for a similar id among thousands takes long
    for index, point in enumerate(points if isinstance(points, list) else ()):
        name = point.get("point_id") if isinstance(point, dict) else point
        if not isinstance(name, str):
            continue
        if "." in name:
            advice = "a site's points are on one node, so name them without it"
            yield Finding(("points", index), f"expected the id of a point of this file, found {found(name)}; {advice}")
        elif name not in slugs:
            near = "" if has_advised else suggestion(name, slugs)
            has_advised = True
            yield Finding(("points", index), f"this file has no point {found(name)}{near}")
        elif (other := site_of.setdefault(name, site)) != site:
            yield Finding(("points", index), f"{name!r} is in the site {other!r} already; a point is in one site only")


def _with_prices(document: Document, at: Path, data: dict[str, Plain], warnings: list[str]) -> Plain:
    """Return a site's entry with the prices read from its price file, if the entry names such a file."""
    given = data.get("prices")
    zone = data.get("time_zone")
    if not isinstance(given, str | dict):
        return data
    file = check(SeriesFile, given if isinstance(given, dict) else {"file": given})
    if isinstance(file, list):
        raise DocumentError(document.problems((*at, "prices"), file))
    if not isinstance(zone, str) or not is_time_zone(zone):
        raise document.error((*at, "time_zone"), "a price file needs the site's time zone, such as America/Recife")
    prices = read_prices(file.model_copy(update={"file": str(FilePath(document.path).parent / file.file)}), zone)
    warnings += prices.notes
    return data | {"prices": [{"start_ms": round(from_s * 1000), "price": price} for from_s, price in prices.steps]}


def _slug(identifier: str) -> str:
    return identifier.partition(".")[2]
