"""A node's company, named tariffs and groups of drivers.

Each change of a tariff or a group makes a new version, and a version never changes.
"""

import json
from bisect import bisect_left
from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass
from functools import lru_cache
from typing import Annotated

from nodes.domain.fields import MS_MAX, PRICE_MINOR_MAX, Layout, Millis
from nodes.domain.partners.contract import home_of
from nodes.domain.tariffs.pricing import Tariff, next_price_change_ms, price_now_minor, read_tariff, write_tariff


@dataclass(frozen=True, slots=True)
class Company:
    """A node's company. Each of the node's points has a copy of the name, which thereby reaches every other node."""

    id: str
    """The node's id."""
    name: str | None = None
    file_name: str | None = None
    """The name that the points file gave last, so that reading an unchanged file changes nothing."""
    address: Annotated[str | None, Layout(since=13)] = None
    tax_number: Annotated[str | None, Layout(since=13)] = None
    """The company's tax number. Like the address, it is shown on bills only, so points have no copy."""
    party: Annotated[str | None, Layout(since=18)] = None
    """The company's party id in OCPI, such as ``NL-REC``."""


TAX_NUMBER_CHARS_MAX = 60
"""Maximum length of a tax number: room for a label and two numbers, such as Brazil's CNPJ and state registration."""
TARIFFS_MAX = 5_000
"""Maximum number of tariffs per node, and also of groups. A public register has about a thousand prices."""
GROUP_DRIVERS_MAX = 20_000
"""Maximum number of drivers in a group. Each change of a group stores all its drivers."""


@dataclass(frozen=True, slots=True, kw_only=True)
class TariffVersion:
    """A tariff as it was from ``created_ms`` until its next version."""

    id: str
    """The version's id, such as ``server1.standard.v3``."""
    name: str
    version: int
    definition: str | None
    """The tariff as JSON text. None: the tariff was deleted."""
    groups: tuple[tuple[str, str], ...] = ()
    """Pairs of a group and the id of the version that the group's drivers pay by instead.

    A driver's first group counts.
    """
    short_form: str | None = None
    """The source JSON text, if the tariff was written in the short form.

    People edit this text; pricing doesn't use it.
    """
    created_ms: Millis
    created_by: str | None = None
    file_digest: str | None = None
    """Digest of the points file's entry from which the tariff was last imported."""

    @property
    def tariff(self) -> Tariff:
        """The tariff of a version that isn't a deletion."""
        assert self.definition is not None, f"{self.id} is a deletion"
        return _parsed(self.definition)


def definition_of(tariff: Tariff) -> str:
    """Return a tariff as it is stored: in the form of OCPI 2.3.0."""
    return json.dumps(write_tariff(tariff), separators=(",", ":"))


@lru_cache(maxsize=2 * TARIFFS_MAX)
def _parsed(definition: str) -> Tariff:
    reading = read_tariff(json.loads(definition))
    assert reading.tariff is not None, f"a stored tariff can't be read: {reading.problems}"
    return reading.tariff


def name_in(tariff_id: str) -> str:
    """Return the tariff's name in the id of a version."""
    return tariff_id.split(".")[1]


@dataclass(frozen=True, slots=True, kw_only=True)
class GroupVersion:
    """The drivers of a group from ``created_ms`` until its next version."""

    id: str
    name: str
    version: int
    drivers: tuple[str, ...] | None
    """The group's drivers, sorted. None: the group was deleted."""
    created_ms: Millis
    created_by: str | None = None
    file_digest: str | None = None
    points: Annotated[tuple[str, ...], Layout(is_nullable=True, since=16)] = ()
    """The points that are kept for the group, sorted.

    Only drivers of the groups that list a point may use the point.
    """

    def __contains__(self, driver_id: str) -> bool:
        """Whether a driver is in the group. An entry such as ``@server2`` stands for all drivers of that partner."""
        drivers = self.drivers or ()
        home = home_of(driver_id)
        names = (driver_id, f"@{home}") if home else (driver_id,)
        return any(name in drivers[(index := bisect_left(drivers, name)) : index + 1] for name in names)


class Catalog:
    """The tariff and group versions that a node's rules can read.

    The catalog holds the last version of each name, and older versions that bookings in memory refer to.
    """

    __slots__ = (
        "_prices",
        "company",
        "company_address",
        "groups",
        "kept_for",
        "last",
        "memberships",
        "tax_number",
        "versions",
    )

    def __init__(self, versions: Iterable[TariffVersion] = (), groups: Iterable[GroupVersion] = ()) -> None:
        self.versions: dict[str, TariffVersion] = {}
        """Tariff versions by id."""
        self.last: dict[str, TariffVersion] = {}
        """The last version of each tariff by name, deletions included."""
        self.groups: dict[str, GroupVersion] = {}
        """The last version of each group by name, deletions included."""
        self.kept_for: dict[str, set[str]] = {}
        """The names of the groups that list a point, by point id. Points that no group lists are absent."""
        self.memberships: Counter[str] = Counter()
        """The number of groups that list a driver, by name. Drivers that no group lists are absent."""
        self.company: str | None = None
        """The name of the node's company."""
        self.company_address: str | None = None
        self.tax_number: str | None = None
        self._prices: dict[tuple[str, str | None, int], tuple[int, int, int]] = {}
        for version in versions:
            self.add(version)
        for group in groups:
            self.add_group(group)

    def add_group(self, group: GroupVersion) -> None:
        """Make a group's newest version known."""
        former = self.groups.get(group.name)
        for point_id in () if former is None else former.points:
            self.kept_for[point_id].remove(group.name)
            if not self.kept_for[point_id]:
                del self.kept_for[point_id]
        before = set(() if former is None else former.drivers or ())
        after = set(group.drivers or ())
        self.memberships.update(after - before)
        for name in before - after:
            self.memberships[name] -= 1
            if not self.memberships[name]:
                del self.memberships[name]
        self.groups[group.name] = group
        for point_id in group.points:
            self.kept_for.setdefault(point_id, set()).add(group.name)

    def admits(self, point_id: str, driver_id: str) -> bool:
        """Whether a driver may book a point: the point is kept for no group, or for a group that includes the
        driver.
        """
        names = self.kept_for.get(point_id)
        return names is None or any(driver_id in self.groups[name] for name in names)

    def add(self, version: TariffVersion) -> None:
        """Make a version known, new or old."""
        self.versions[version.id] = version
        if version.name not in self.last or self.last[version.name].version < version.version:
            self.last[version.name] = version
            self._prices.clear()

    def tariff(self, tariff_id: str) -> Tariff:
        """Return the tariff of a version that is in memory."""
        return self.versions[tariff_id].tariff

    def current(self, name: str) -> TariffVersion | None:
        """Return the version in force of a tariff, if it exists."""
        version = self.last.get(name)
        return None if version is None or version.definition is None else version

    def all_current(self) -> list[TariffVersion]:
        """Return the versions in force, sorted by name."""
        return [version for _, version in sorted(self.last.items()) if version.definition is not None]

    def group(self, name: str) -> GroupVersion | None:
        """Return a group as it is now, if it exists."""
        group = self.groups.get(name)
        return None if group is None or group.drivers is None else group

    def price_minor(self, tariff_id: str, at_ms: int, zone: str | None, power_w: int) -> int:
        """Return the gross price of a kWh at a time."""
        return min(PRICE_MINOR_MAX, price_now_minor(self.tariff(tariff_id), at_ms, zone, power_w))

    def present_price(self, tariff_id: str, now_ms: int, zone: str | None, power_w: int) -> tuple[int, int]:
        """Return ``price_minor`` and the time until which the price holds.

        The result is cached, because a point asks after each of its messages.
        """
        key = tariff_id, zone, power_w
        from_ms, price_minor, until_ms = self._prices.get(key, (0, 0, 0))
        if not from_ms <= now_ms < until_ms:
            price_minor = self.price_minor(tariff_id, now_ms, zone, power_w)
            until_ms = next_price_change_ms(self.tariff(tariff_id), now_ms, zone, power_w) or MS_MAX
            self._prices[key] = now_ms, price_minor, until_ms
        return price_minor, until_ms
