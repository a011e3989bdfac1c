"""Changes a node's tariffs, groups and company: makes versions, writes them through the journal, and tells the points."""

import logging
from collections.abc import Collection, Iterable, Mapping
from dataclasses import replace
from typing import NamedTuple

from nodes.actors.node_actor import NodeActor
from nodes.domain.point import Point
from nodes.domain.point_rules import with_affiliation
from nodes.domain.sites.site import Site, SitePoint
from nodes.domain.tariffs.catalog import TARIFFS_MAX, Company, GroupVersion, TariffVersion, definition_of, name_in
from nodes.domain.tariffs.pricing import Tariff
from nodes.domain.tariffs.rules import Offer, assigned, misfit, offer, why_not_in_force, zone_of
from nodes.features.site_power.registry import SiteRegistry
from nodes.features.tariffs import queries
from nodes.features.tariffs.entries import TariffEntry, group_findings, has_groups_itself
from nodes.ports import Store
from nodes.store.queries import price_at, settings_at
from nodes.util.documents import Finding
from nodes.util.hooks import Observers
from nodes.util.trusted_clock import TrustedClock

_log = logging.getLogger(__name__)
_POLL_S = 0.005


class TariffCatalog:
    """A node's tariffs and groups. A change is in force at once, and on disk with the journal's next batch."""

    def __init__(self, node_actor: NodeActor, store: Store, clock: TrustedClock, sites: SiteRegistry) -> None:
        self.catalog = node_actor.tariffs
        self.on_group: Observers[[]] = Observers()
        """Called when a group has changed."""
        self._node_actor = node_actor
        self._company = node_actor.recovered(queries.load) or Company(node_actor.config.node_id)
        self._store = store
        self._clock = clock
        self._sites = sites
        self._of_sites = {site.id: _shown_by_points(site) for site in sites.all()}
        sites.watch(self._on_site)
        self._clock.on_changed.add(self._follow_leap)
        self._follow_leap(self._clock.leapt_ms)

    @property
    def party(self) -> str | None:
        """The company's id in OCPI."""
        return self._company.party

    async def start(self) -> None:
        """Give the points the current tariff versions and prices at the node's start.

        Time has passed, and a crash may have followed a new version.
        """
        is_current = all(with_affiliation(point, point.spec) is point.spec for point in self._node_actor.points())
        if is_current and not self.catalog.last:
            return
        for point in self._node_actor.points():
            if reason := why_not_in_force(self.catalog, point.id, point.spec, self._sites.site_of(point.id)):
                _log.warning("%s keeps its former price: %s", point.id, reason)
            self._node_actor.actors[point.id].reprice()
        await self.settled()

    async def settled(self) -> None:
        """Wait until all points have applied the settings in force, and the changes are on disk.

        The wait for the points is limited. A late point applies the settings before its next request.
        """
        until_s = self._clock.monotonic_s() + self._node_actor.config.limits.wait_ms(None) / 2000
        waiting = list(self._node_actor.actors.values())
        while (waiting := [actor for actor in waiting if actor.is_repricing]) and self._clock.monotonic_s() < until_s:
            await self._clock.sleep_s(_POLL_S)
        await self._node_actor.flushed()

    def name_company(self, name: str | None) -> None:
        """Set or remove the company's name. The points have the new name once ``settled`` returns."""
        is_renamed = name != self._company.name
        self._save_company(replace(self._company, name=name))
        for point in self._node_actor.points() if is_renamed else ():
            self._node_actor.actors[point.id].reprice()

    def describe_company(self, **details: str | None) -> None:
        """Change the company's ``party``, ``address`` or ``tax_number``.

        The last two appear on the bills of later charges.
        """
        self._save_company(replace(self._company, **details))  # type: ignore[arg-type] # ``id`` is never given

    def import_company(self, name: str | None) -> None:
        """Adopt the company name from the points file, unless the file had the same name before.

        The points get the name in ``start``.
        """
        if name is not None and name != self._company.file_name:
            self._save_company(replace(self._company, name=name, file_name=name))

    def _save_company(self, company: Company) -> None:
        self._company = company
        self.catalog.company = company.name
        self.catalog.company_address = company.address
        self.catalog.tax_number = company.tax_number
        self._node_actor.journal.register(company)

    async def find(self, tariff_id: str) -> Tariff:
        """Return the tariff of any version that a booking names."""
        return (await _version(self._node_actor, self._store, tariff_id)).tariff

    def points_by_tariff(self) -> dict[str, list[Point]]:
        """Return the points that each tariff is assigned to, directly or through a site."""
        points: dict[str, list[Point]] = {}
        for point in self._node_actor.points():
            if (name := assigned(point.spec, self._sites.site_of(point.id))) is not None:
                points.setdefault(name, []).append(point)
        return points

    def groups_of(self, name: str) -> dict[str, str]:
        """Return a tariff's groups, each with the name of its tariff."""
        version = self.catalog.current(name)
        return {} if version is None else {group: name_in(tariff_id) for group, tariff_id in version.groups}

    def naming(self, name: str) -> list[TariffVersion]:
        """Return the tariffs that assign the tariff ``name`` to a group."""
        with_groups = (version for version in self.catalog.last.values() if version.groups)
        return [
            version for version in with_groups if any(name_in(tariff_id) == name for _, tariff_id in version.groups)
        ]

    def uses(self, name: str) -> list[str]:
        """Return the points, sites and tariffs that name a tariff."""
        return [
            *(point.id for point in self.points_by_tariff().get(name, ())),
            *(f"the site {site.id}" for site in self._sites.all() if site.tariff == name),
            *(f"the tariff {version.name}" for version in self.naming(name)),
        ]

    def conflicts(self, name: str, tariff: Tariff, groups: Mapping[str, str]) -> list[Finding]:
        """Return why a valid tariff can't become the next version of that name."""
        tariffs = {version.name: version.tariff for version in self.catalog.all_current()}
        if name not in tariffs and len(tariffs) >= TARIFFS_MAX:
            return [Finding((), f"a node has at most {TARIFFS_MAX:,} tariffs; delete one first")]
        known = [group for group in self.catalog.groups if self.catalog.group(group)]
        findings = list(group_findings(name, tariff, groups, tariffs, known))
        findings += (
            has_groups_itself(*group) for group in groups.items() if group[1] != name and self.groups_of(group[1])
        )
        for parent in self.naming(name)[:1]:
            if groups:
                findings.append(
                    Finding(("groups",), f"{parent.name} gives this tariff to a group, so it can't have any")
                )
            elif parent.tariff.currency != tariff.currency:
                message = (
                    f"expected {parent.tariff.currency}, as in {parent.name}, which gives this tariff to a group; to change "
                    f"the currency of both, first save {parent.name} with groups: {{}}"
                )
                findings.append(Finding(("currency",), message))
        if findings:
            return findings
        used = {name: tariff} | {other: tariffs[other] for other in groups.values()}
        return self.misfits(name, used, self.points_by_tariff())

    def misfits(
        self,
        name: str,
        tariffs: Mapping[str, Tariff],
        by_tariff: Mapping[str, list[Point]],
        without: Collection[str] = (),
    ) -> list[Finding]:
        """Return the first reason why a point at which ``name`` applies can't have one of ``tariffs``.

        The points in ``without`` are skipped.
        """
        names = (name, *(parent.name for parent in self.naming(name)))
        for point in (
            point for tariff_name in names for point in by_tariff.get(tariff_name, ()) if point.id not in without
        ):
            zone = zone_of(point.spec, self._sites.site_of(point.id))
            for other, tariff in tariffs.items():
                if reason := misfit(other, tariff, point.id, point.spec.currency, zone):
                    return [Finding((), reason)]
        return []

    def put(self, entries: Iterable[TariffEntry], by: str | None = None) -> None:
        """Create the next version of each changed tariff. The entries must have no ``conflicts``.

        A version refers to the versions of its groups' tariffs. So a new version of a group's tariff also creates a new
        version of each tariff that refers to it.
        """
        changed = {
            entry.name for entry in sorted(entries, key=lambda entry: bool(entry.groups)) if self._add(entry, by)
        }
        for parent in self.catalog.all_current():
            if any(name_in(tariff_id) in changed for _, tariff_id in parent.groups):
                self._add(TariffEntry(parent.name, parent.tariff, self.groups_of(parent.name), parent.short_form), by)
                changed.add(parent.name)
        for name, points in self.points_by_tariff().items():
            for point in points if name in changed else ():
                self._node_actor.actors[point.id].reprice()

    def put_group(
        self,
        name: str,
        drivers: Iterable[str] | None,
        by: str | None = None,
        file_digest: str | None = None,
        points: Iterable[str] | None = None,
    ) -> GroupVersion:
        """Create the next version of a group, unless nothing changes.

        ``drivers=None`` deletes the group. ``points=None`` keeps the group's points.
        """
        last = self.catalog.groups.get(name)
        members = None if drivers is None else tuple(sorted(set(drivers)))
        digest = file_digest or (None if last is None else last.file_digest)
        former_points = () if last is None else last.points
        kept_points = former_points if points is None else tuple(sorted(set(points)))
        if last is not None and (last.drivers, last.file_digest, last.points) == (members, digest, kept_points):
            return last
        number, created_ms = self._next(last)
        group = GroupVersion(
            id=self._id(name, number),
            name=name,
            version=number,
            drivers=members,
            created_ms=created_ms,
            created_by=by,
            file_digest=digest,
            points=kept_points,
        )
        self.catalog.add_group(group)
        self._node_actor.journal.register(group)
        for point_id in (*former_points, *kept_points):
            self._node_actor.actors[point_id].reprice()
        self.on_group()
        return group

    def _add(self, entry: TariffEntry, by: str | None) -> bool:
        name = entry.name
        last = self.catalog.last.get(entry.name)
        definition = None if entry.tariff is None else definition_of(entry.tariff)
        ids = tuple((group, self.catalog.last[other].id) for group, other in entry.groups.items())
        digest = entry.file_digest or (None if last is None else last.file_digest)
        if last is not None and (last.definition, last.groups, last.file_digest) == (definition, ids, digest):
            return False
        number, created_ms = self._next(last)
        version = TariffVersion(
            id=self._id(name, number),
            name=name,
            version=number,
            definition=definition,
            groups=ids,
            short_form=entry.short_form,
            created_ms=created_ms,
            created_by=by,
            file_digest=digest,
        )
        self.catalog.add(version)
        self._node_actor.journal.register(version)
        return True

    def _next(self, last: TariffVersion | GroupVersion | None) -> tuple[int, int]:
        """Return the next version's number, and its time, which doesn't go back with the clock."""
        now_ms = self._clock.counted_ms()  # a version that a wrong clock has dated ahead would not apply until then
        return (1, now_ms) if last is None else (last.version + 1, max(now_ms, last.created_ms))

    def _follow_leap(self, leap_ms: int) -> None:
        """Bring back the groups' changes that a leap back leaves in the future.

        A station's charge gets the groups of its beginning, so such a change wouldn't apply until its wrong date.
        """
        if leap_ms >= 0:
            return
        now_ms = self._clock.now_ms()
        for group in list(self.catalog.groups.values()):
            if group.created_ms > now_ms:
                moved = replace(group, created_ms=now_ms)
                self.catalog.add_group(moved)
                self._node_actor.journal.register(moved)

    def _id(self, name: str, number: int) -> str:
        return f"{self._node_actor.config.node_id}.{name}.v{number}"

    def _on_site(self, site_id: str) -> None:
        """Update a site's former and present points, if a part of the site that they depend on has changed."""
        before = self._of_sites.get(site_id, _shown_by_points(None))
        after = self._of_sites[site_id] = _shown_by_points(self._sites.get(site_id))
        if after != before:
            for wired in (*before.points, *after.points):
                self._node_actor.actors[wired.point_id].reprice()


class _ShownByPoints(NamedTuple):
    """The parts of a site that the points' settings depend on."""

    name: str | None = None
    tariff: str | None = None
    time_zone: str | None = None
    points: tuple[SitePoint, ...] = ()


def _shown_by_points(site: Site | None) -> _ShownByPoints:
    return _ShownByPoints() if site is None else _ShownByPoints(site.name, site.tariff, site.time_zone, site.points)


async def offer_at(node_actor: NodeActor, store: Store, point: Point, driver_id: str, at_ms: int) -> Offer:
    """Return the offer for a driver who plugged in at the earlier time ``at_ms``.

    If the point didn't exist then, its present settings apply.
    """
    catalog = node_actor.tariffs
    spec = point.spec
    if not catalog.last:  # a program's own store needn't know of tariffs
        price = None if at_ms >= point.changed_ms else await store.read(price_at, point.id, at_ms)
        return Offer(*(price or (spec.price_per_kwh_minor, spec.currency)))
    if at_ms < point.changed_ms:
        await node_actor.flushed()
        former = await store.read(settings_at, point.id, at_ms)
        spec = former or spec
    groups = {}
    for name, tariff_id in () if spec.tariff_id is None else (await _version(node_actor, store, spec.tariff_id)).groups:
        await _version(node_actor, store, tariff_id)
        group = catalog.groups.get(name)
        if group is not None and at_ms < group.created_ms:
            await node_actor.flushed()
            group = await store.read(queries.find_group, name, at_ms)
        if group is not None:
            groups[name] = group
    return offer(catalog, spec, driver_id, at_ms, groups)


async def _version(node_actor: NodeActor, store: Store, tariff_id: str) -> TariffVersion:
    """Return an existing tariff version, and keep it in memory for the domain's rules."""
    if tariff_id not in node_actor.tariffs.versions:
        (version,) = await store.read(
            queries.list_tariff_versions, name_in(tariff_id), int(tariff_id.rpartition(".v")[2]), 1
        )
        node_actor.tariffs.add(version)
    return node_actor.tariffs.versions[tariff_id]
