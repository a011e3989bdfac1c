"""Reads and imports a points file's ``tariffs`` and ``groups``, and the tariffs that are written inline."""

import hashlib
import json
import logging
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path as FilePath
from typing import TYPE_CHECKING

from nodes.domain.fields import PRICE_MINOR_MAX
from nodes.domain.ids import is_slug, slug_from
from nodes.domain.point import NO_OWN_PRICE, PointSpec
from nodes.domain.tariffs.catalog import GROUP_DRIVERS_MAX, TARIFFS_MAX, Catalog, definition_of
from nodes.domain.tariffs.pricing import Tariff, gap, price_now_minor, write_tariff
from nodes.domain.tariffs.pricing.tariff_output import NO_PARTY, party_members
from nodes.domain.tariffs.rules import NO_TARIFF, misfit
from nodes.features.points_files.context import Context
from nodes.features.points_files.draft import DEFAULTS_KEY, Draft
from nodes.features.tariffs.entries import TariffEntry, group_findings, has_groups_itself, read_entry, untaxed_groups
from nodes.util.documents import Document, DocumentError, Finding, Path, Plain, Problem, read_document
from nodes.util.documents.problems import found, suggestion
from nodes.util.time_zones import is_time_zone

if TYPE_CHECKING:  # whoever only reads a points file needs neither actors nor a database
    from nodes.features.tariffs.catalog import TariffCatalog

TARIFFS_KEY = "tariffs"
GROUPS_KEY = "groups"
_PRICE = "price_per_kwh_minor"
_FILE_SUFFIXES = (".json", ".yaml", ".yml")
_DRIVER_CHARS_MAX = 100
_Place = tuple[Document, Path]

_log = logging.getLogger(__name__)


@dataclass(slots=True)
class CatalogEntries:
    """The tariffs and groups of a points file, by name."""

    tariffs: dict[str, TariffEntry] = field(default_factory=dict)
    groups: dict[str, tuple[str, ...]] = field(default_factory=dict)
    places: dict[str, _Place] = field(default_factory=dict)
    """The place in the file at which each tariff is defined."""
    points: dict[str, str] = field(default_factory=dict)
    """The name of the tariff in force, by point: the point's own tariff or its site's."""

    def plain(self) -> dict[str, Plain]:
        """Return the entries as the ``tariffs`` and ``groups`` of another points file, as OCPI imports."""
        return {
            TARIFFS_KEY: {
                name: write_tariff(_tariff(entry)) | party_members(NO_PARTY) | {GROUPS_KEY: dict(entry.groups)}
                for name, entry in self.tariffs.items()
            },
            GROUPS_KEY: {name: list(drivers) for name, drivers in self.groups.items()},
        }

    def refuse_new_slips(self, catalog: Catalog) -> None:
        """Raise ``DocumentError`` if a tariff that is new to a node, or whose entry has changed, has a slip."""
        problems: list[Problem] = []
        for name, entry in self.tariffs.items():
            present = catalog.current(name)
            if present is None or present.file_digest != entry.file_digest:
                problems += _problems(self.places[name], entry.new_slips(present))
        if problems:
            raise DocumentError(problems)

    def import_into(self, tariffs: TariffCatalog, node_id: str, was_erased: Callable[[str], object]) -> None:
        """Make new versions of the tariffs and groups whose entry has changed.

        If this raises ``DocumentError``, nothing has changed. A change made through the API stays for as long as the
        entry is unchanged. Tariffs and groups that were removed from the file stay too.
        """
        changed = {
            name: entry
            for name, entry in self.tariffs.items()
            if (known := tariffs.catalog.current(name)) is None or known.file_digest != entry.file_digest
        }
        checked = {f"{node_id}.{slug}" for slug in self.points}  # these get the file's currency and zone next
        by_tariff = tariffs.points_by_tariff()
        problems: list[Problem] = []
        for name, entry in changed.items():
            used = {tariff_name: _tariff(self.tariffs[tariff_name]) for tariff_name in (name, *entry.groups.values())}
            problems += _problems(self.places[name], tariffs.misfits(name, used, by_tariff, checked))
        if problems:
            raise DocumentError(problems)
        for name, drivers in self.groups.items():
            digest = _digest(drivers)
            group = tariffs.catalog.group(name)
            # A new driver with the name of an erased one is added through the API, and then stays.
            erased = {driver for driver in drivers if was_erased(driver) and (group is None or driver not in group)}
            if erased:
                advice = "delete that from the file; add a new driver of such a name with 'recarga group add'"
                _log.warning(
                    "groups.%s: %s has been erased, and is left out; %s", name, ", ".join(sorted(erased)), advice
                )
            if group is None or group.file_digest != digest:
                tariffs.put_group(name, set(drivers) - erased, file_digest=digest)
        tariffs.put(changed.values())


class TariffsReader:
    """Reads the tariffs of one file, and assigns each point its tariff. Errors are added to ``problems``."""

    def __init__(
        self,
        document: Document,
        own: Document | None,
        defaults: dict[str, Plain],
        problems: list[Problem],
        context: Context,
    ) -> None:
        """``own``: the document that has Recarga's keys, if any. Takes ``tariff`` out of the ``defaults``."""
        self.entries = CatalogEntries()
        self._problems = problems
        self._context = context
        self._now_ms = round(context.at.timestamp() * 1000)
        self._faulty = set[str]()
        self._in_place: dict[str, str] = {}
        """The names of tariffs that are written inline, by digest."""
        self._of_sites: dict[str, tuple[str | None, Plain]] = {}
        """The tariff and time zone of each point's site, by point."""
        self._currency = context.currency if context.is_currency_given else None
        self.sites: Plain = None
        """The file's sites, each with the name of its tariff."""
        if own is not None and isinstance(own.data, dict):
            self._read_groups(own, own.data.get(GROUPS_KEY))
            self._read_tariffs(own, own.data.get(TARIFFS_KEY))
            sites = own.data.get("sites")
            self.sites = (
                [self._site(own, *numbered_site) for numbered_site in enumerate(sites)]
                if isinstance(sites, list)
                else sites
            )
        place = own or document, (DEFAULTS_KEY, "tariff")
        self._default = self._named(defaults.pop("tariff", None), place, "default", self._currency)

    def give(self, draft: Draft, defaults: Mapping[str, Plain]) -> None:
        """Give a point its tariff's name, and the fields that follow from it. Call this before filling in defaults.

        The order of precedence is: the point's tariff, its site's tariff, the point's price, the defaults' tariff.
        """
        slug = str(draft.fields.get("id"))
        given = draft.fields.pop("tariff", None)
        place = draft.document, draft.origin(("tariff",))
        currency = draft.fields.get("currency", defaults.get("currency"))
        currency = currency.upper() if isinstance(currency, str) else None
        of_site, _ = self._of_sites.get(slug, (None, None))
        name = self._named(given, place, f"point-{slug}", currency) or self._of_other_format(draft, slug)
        if name is None and of_site is None:
            name = self._of_price(draft, slug, currency)
        if name is not None:
            draft.fields["tariff"] = name
        in_force = None if name == NO_TARIFF else name or of_site
        if in_force is None and given in (None, NO_TARIFF):
            return
        if in_force not in self.entries.tariffs:
            draft.faulty.add(_PRICE)  # the tariff has a problem already
            return
        self.entries.points[slug] = in_force
        if currency is None and (name is None or draft.tariff is None):  # else it is assumed, with a note
            draft.fields["currency"] = _tariff(self.entries.tariffs[in_force]).currency
        if _PRICE not in draft.fields and _PRICE not in defaults:
            draft.fields[_PRICE] = 0
            draft.has_own_price = False

    def _of_other_format(self, draft: Draft, slug: str) -> str | None:
        if draft.tariff_name is None or self._is_name(draft.tariff_name):
            return draft.tariff_name
        if self.entries.tariffs:
            self._context.notes.add("a tariff that the file doesn't have is ignored", f"{slug}: {draft.tariff_name}")
        return None

    def _of_price(self, draft: Draft, slug: str, currency: str | None) -> str | None:
        """Return the tariff that represents a point's price, or the default tariff if the point has no price."""
        if draft.tariff is None:
            return None if _PRICE in draft.fields else self._default
        if draft.fields.get(_PRICE) == 0:
            self._context.notes.add_about_value(
                "a kWh costs less than the currency's minor unit; is the currency right?", slug
            )
        wanted, data, at = draft.tariff
        draft.former["tariff"] = None
        return self._add_in_place(wanted, data, (draft.document, at), currency, is_foreign=True)

    def checked(self, draft: Draft, spec: PointSpec) -> PointSpec:
        """Check a point against its tariff, and return its settings. Raises ``ValueError`` if the tariff doesn't fit.

        A point without a price of its own gets the tariff's present price.
        """
        slug = str(draft.fields["id"])
        entry = self.entries.tariffs.get(self.entries.points.get(slug, ""))
        if entry is None:
            return spec
        _, of_site = self._of_sites.get(slug, (None, None))
        zone = spec.time_zone or (of_site if isinstance(of_site, str) and is_time_zone(of_site) else None)
        for needed_entry in filter(None, map(self.entries.tariffs.get, (entry.name, *entry.groups.values()))):
            if reason := misfit(needed_entry.name, _tariff(needed_entry), slug, spec.currency, zone):
                raise ValueError(f"tariff: {reason}")
            if warning := gap(_tariff(needed_entry), self._now_ms, spec.max_power_w):
                self._context.notes.add(f"under its tariff, {warning}", slug)
        if draft.has_own_price:
            return spec
        price_minor = min(PRICE_MINOR_MAX, price_now_minor(_tariff(entry), self._now_ms, zone, spec.max_power_w))
        return replace(spec, price_per_kwh_minor=price_minor, own_price_minor=NO_OWN_PRICE)

    def finish(self) -> CatalogEntries:
        """Check the tariffs' groups, and return all that was read."""
        entries = self.entries
        tariffs = {name: _tariff(entry) for name, entry in entries.tariffs.items()}
        for name, entry in entries.tariffs.items():
            groups = {group: other for group, other in entry.groups.items() if not self._faulty & {group, other}}
            findings = list(group_findings(name, tariffs[name], groups, tariffs, entries.groups))
            nested = (group for group in groups.items() if group[1] in tariffs and entries.tariffs[group[1]].groups)
            findings = findings or [has_groups_itself(*nesting) for nesting in nested]
            self._problems += _problems(entries.places[name], findings)
            for warning in untaxed_groups(tariffs[name], groups, tariffs):
                self._context.notes.add(warning, f"tariff {name}")
        if len(tariffs) > TARIFFS_MAX:
            too_many = Finding((), f"expected at most {TARIFFS_MAX:,} different tariffs, found {len(tariffs):,}")
            self._problems += _problems(entries.places[list(tariffs)[TARIFFS_MAX]], [too_many])
        return entries

    def _read_groups(self, document: Document, given: Plain) -> None:
        for name, drivers in self._mapping(document, GROUPS_KEY, given, "{staff: [ana, bob]}").items():
            at = (GROUPS_KEY, name)
            listed = [] if drivers is None else drivers
            if not is_slug(name):
                self._refuse(name, (document, at), f"expected a name of a-z, 0-9 and '-', found {found(name)}")
            elif not isinstance(listed, list) or len(listed) > GROUP_DRIVERS_MAX:
                message = f"expected a list of at most {GROUP_DRIVERS_MAX:,} drivers, found {found(listed)}"
                self._refuse(name, (document, at), message)
            elif (
                index := next((index for index, driver in enumerate(listed) if not _is_driver(driver)), None)
            ) is not None:
                message = f"expected a driver's id as text, a number in quotes, found {found(listed[index])}"
                self._refuse(name, (document, (*at, index)), message)
            else:
                self.entries.groups[name] = tuple(sorted(set(map(str, listed))))

    def _read_tariffs(self, document: Document, given: Plain) -> None:
        for name, data in self._mapping(document, TARIFFS_KEY, given, "{standard: {energy: 0.289}}").items():
            place: _Place = document, (TARIFFS_KEY, name)
            entry = self._read(name, data, place, self._currency)
            if entry is None:
                self._faulty.add(name)
            else:
                self.entries.tariffs[name] = entry
                self.entries.places[name] = place

    def _mapping(self, document: Document, key: str, given: Plain, example: str) -> dict[str, Plain]:
        if given is not None and not isinstance(given, dict):
            self._problems.append(
                document.problem((key,), f"expected a mapping such as {example}, found {found(given)}")
            )
        return given if isinstance(given, dict) else {}

    def _site(self, document: Document, index: int, site: Plain) -> Plain:
        if not isinstance(site, dict):
            return site
        place = document, ("sites", index, "tariff")
        given = None if site.get("tariff") == NO_TARIFF else site.get("tariff")
        name = self._named(given, place, f"site-{site.get('id')}", self._currency)
        points = site.get("points")
        for point in points if isinstance(points, list) else ():
            slug = point.get("point_id") if isinstance(point, dict) else point
            self._of_sites[str(slug)] = name, site.get("time_zone")
        return site | {"tariff": name}

    def _is_name(self, name: str) -> bool:
        return name in self.entries.tariffs or name in self._faulty or name == NO_TARIFF

    def _named(self, given: Plain, place: _Place, wanted: str, currency: str | None) -> str | None:
        """Return the name of the tariff that a value of ``tariff`` names or defines inline.

        If the tariff has a problem, the returned name isn't in ``entries``.
        """
        if given is None or (isinstance(given, str) and self._is_name(given)):
            return given
        if isinstance(given, str) and not given.endswith(_FILE_SUFFIXES):
            near = suggestion(given, self.entries.tariffs) or "; add it to tariffs, or write it here: {energy: 0.289}"
            self._refuse(slug_from(given), place, f"this file has no tariff {found(given)}{near}")
            return slug_from(given)
        return self._add_in_place(wanted, given, place, currency)

    def _add_in_place(
        self, wanted: str, data: Plain, place: _Place, currency: str | None, *, is_foreign: bool = False
    ) -> str:
        """Add an inline tariff under a name like ``wanted``, unless an equal tariff was added. Returns the name."""
        digest = _digest([data, currency])
        if digest not in self._in_place:
            name = slug_from(wanted)
            if self._is_name(name) or name == "preview":
                name = f"{name[:50].rstrip('-')}-{digest[:8]}"
            self._in_place[digest] = name
            if (entry := self._read(name, data, place, currency, is_foreign=is_foreign)) is None:
                self._faulty.add(name)
            else:
                self.entries.tariffs[name] = entry
                self.entries.places[name] = place
        return self._in_place[digest]

    def _read(
        self, name: str, data: Plain, place: _Place, currency: str | None, *, is_foreign: bool = False
    ) -> TariffEntry | None:
        if isinstance(data, str) and data.endswith(_FILE_SUFFIXES):
            document = read_document(FilePath(place[0].path).parent / data)
            data = document.data
            place = (document, ())
        entry, findings = read_entry(name, data, currency, self._now_ms, is_foreign=is_foreign)
        if entry is None:
            self._problems += _problems(place, findings)
            return None
        for finding in () if is_foreign else findings:
            self._context.notes.add(
                f"{'.'.join(map(str, finding.path)) or 'tariff'}: {finding.message}", f"tariff {name}"
            )
        is_imported = is_foreign or (isinstance(data, dict) and "party_id" in data)  # as an OCPI system has written it
        slips = () if is_imported else entry.slips
        return replace(
            entry, slips=slips, file_digest=_digest([definition_of(_tariff(entry)), list(entry.groups.items())])
        )

    def _refuse(self, name: str, place: _Place, message: str) -> None:
        self._faulty.add(name)
        self._problems += _problems(place, [Finding((), message)])


def _tariff(entry: TariffEntry) -> Tariff:
    assert entry.tariff is not None, "a file deletes nothing"
    return entry.tariff


def _is_driver(given: Plain) -> bool:
    return isinstance(given, str) and 0 < len(given) <= _DRIVER_CHARS_MAX and given.isprintable()


def _digest(data: object) -> str:
    return hashlib.sha256(json.dumps(data, sort_keys=True).encode()).hexdigest()[:16]


def _problems(place: _Place, findings: Iterable[Finding]) -> list[Problem]:
    document, at = place
    return document.problems(at, findings)
