"""The sites of one node: kept in memory, written through the journal, and reported to observers when they change."""

from collections.abc import Awaitable, Callable, Collection, Iterator, Mapping
from dataclasses import replace

from nodes.actors.node_actor import NodeActor
from nodes.domain.fields import MS_MAX
from nodes.domain.sites.site import SITES_MAX, MeterValue, Site
from nodes.domain.tariffs.rules import why_not_in_force
from nodes.features.site_power import queries
from nodes.features.site_power.limits import SiteLimits
from nodes.util.documents import Finding
from nodes.util.documents.problems import suggestion
from nodes.util.hooks import Hook


class SiteRegistry:
    """A node's sites. A change is in memory at once, and on disk with the journal's next batch."""

    def __init__(self, node_actor: NodeActor) -> None:
        self.settled: Hook[[], Awaitable[None]] = Hook(node_actor.flushed)
        """Waits until the changes of sites so far have had their effect on the points, and are on disk."""
        self._node_actor = node_actor
        self._limits: dict[str, SiteLimits] = {}
        self._site_ids: dict[str, str] = {}
        """The site's id, by point."""
        self._meters: dict[str, MeterValue] = {}
        self._observers: list[Callable[[str], None]] = []
        for site in node_actor.recovered(queries.load).sites:
            self._remember(site)

    def all(self) -> list[Site]:
        """Return the sites, sorted by id."""
        return [self._limits[site_id].site for site_id in sorted(self._limits)]

    def get(self, site_id: str) -> Site | None:
        """Return a site, if it exists."""
        limits = self._limits.get(site_id)
        return None if limits is None else limits.site

    def site_of(self, point_id: str) -> Site | None:
        """Return the site that a point is in, if any."""
        site_id = self._site_ids.get(point_id)
        return None if site_id is None else self._limits[site_id].site

    def limits(self, site_id: str) -> SiteLimits:
        """Return the limits of an existing site. Each change of the site creates a new ``SiteLimits``."""
        return self._limits[site_id]

    def meter(self, site_id: str) -> MeterValue | None:
        """Return the last value of a site's meter since the node's start, of any age."""
        return self._meters.get(site_id)

    def watch(self, observer: Callable[[str], None]) -> None:
        """Call back with a site's id after it was created, changed or deleted, and after each meter value."""
        self._observers.append(observer)

    def conflicts(self, site: Site, replaced: Collection[str] = ()) -> Iterator[Finding]:
        """Yield the reasons why this node can't take a site whose definition is valid.

        The sites in ``replaced`` give up their points.
        """
        if site.id not in self._limits and len(self._limits) >= SITES_MAX:
            yield Finding((), f"a node has at most {SITES_MAX:,} sites; delete one first")
        has_advised = False  # looking for a similar id among thousands takes long
        for index, wired in enumerate(site.points):
            point = self._node_actor.point(wired.point_id)
            other = self._site_ids.get(wired.point_id, site.id)
            if point is None:
                near = "" if has_advised else suggestion(wired.point_id, self._node_actor.actors)
                has_advised = True
                yield Finding(("points", index), f"there is no point {wired.point_id}{near}")
            elif other != site.id and other not in replaced:
                message = f"{wired.point_id} is in the site {other} already; take it out of that one first"
                yield Finding(("points", index), message)
        yield from self._tariff_conflicts(site)

    def _tariff_conflicts(self, site: Site) -> Iterator[Finding]:
        catalog = self._node_actor.tariffs
        if site.tariff is None:
            return
        if catalog.current(site.tariff) is None:
            near = suggestion(site.tariff, [version.name for version in catalog.all_current()])
            yield Finding(("tariff",), f"there is no tariff {site.tariff}{near}")
            return
        for point in filter(None, (self._node_actor.point(member.point_id) for member in site.points)):
            if reason := why_not_in_force(catalog, point.id, point.spec, site):
                yield Finding(("tariff",), reason)
                return

    def define(self, sites: Collection[Site], deleted: Collection[str] = ()) -> None:
        """Create or replace sites without ``conflicts``, and delete others, in one transaction.

        Grid limits stay while the site has a limit.
        """
        changes = {site_id: replace(self._limits[site_id].site, is_deleted=True) for site_id in deleted}
        for site in sites:
            if (known := self.get(site.id)) is None:
                changes[site.id] = site
            else:
                digest = site.file_digest or known.file_digest
                grid_limits = known.grid_limits + site.grid_limits if site.has_limit else ()
                changes[site.id] = replace(site, grid_limits=grid_limits, file_digest=digest)
        self._save(changes)

    def change(self, site: Site) -> None:
        """Replace a site by one with the same definition and other grid limits."""
        self._save({site.id: site})

    def push(self, site_id: str, value: MeterValue, now_ms: int = MS_MAX) -> MeterValue:
        """Store a value of a site's meter, unless a later value is known. Returns the value that counts.

        A known value from after ``now_ms`` doesn't count as later, because the node's clock was set back.
        """
        known = self._meters.get(site_id)
        if known is not None and value.at_ms < known.at_ms <= now_ms:
            return known
        self._meters[site_id] = value
        self._notify(site_id)
        return value

    def _save(self, changes: Mapping[str, Site]) -> None:
        for site_id in changes.keys() & self._limits.keys():
            for point in self._limits.pop(site_id).site.points:
                del self._site_ids[point.point_id]
        for site in changes.values():
            self._node_actor.journal.register(site)
            if site.is_deleted or site.meter is None:
                self._meters.pop(site.id, None)
            if not site.is_deleted:
                self._remember(site)
        for site_id in changes:
            self._notify(site_id)

    def _remember(self, site: Site) -> None:
        self._limits[site.id] = SiteLimits(site)
        self._site_ids.update((point.point_id, site.id) for point in site.points)

    def _notify(self, site_id: str) -> None:
        for observer in self._observers:
            observer(site_id)
