"""Rules for tariffs: which tariff is in force at a point, and which tariff a driver pays by."""

from collections.abc import Mapping
from dataclasses import replace
from typing import NamedTuple

from nodes.domain.point import OWN_PRICE_IN_FORCE, Point, PointSpec
from nodes.domain.sites.site import Site
from nodes.domain.tariffs.catalog import Catalog, GroupVersion, TariffVersion, name_in
from nodes.domain.tariffs.pricing import Tariff, gap

NO_TARIFF = "none"
"""Value of a point's ``tariff``: the point's own price per kWh applies, even if its site has a tariff."""


class Offer(NamedTuple):
    """The price and tariff that would apply to a driver."""

    price_per_kwh_minor: int
    currency: str
    tariff_id: str | None = None
    time_zone: str | None = None
    group: str | None = None


def offer(
    catalog: Catalog,
    spec: PointSpec,
    driver_id: str | None,
    at_ms: int,
    groups: Mapping[str, GroupVersion] | None = None,
) -> Offer:
    """Return the price and tariff for a driver at a point with these settings. The price per kWh is as of ``at_ms``.

    ``groups`` are the groups as they were at an earlier time. None: the present groups.
    """
    if spec.tariff_id is None:
        return Offer(spec.price_per_kwh_minor, spec.currency)
    groups = catalog.groups if groups is None else groups
    group, tariff_id = choice_for(catalog.versions[spec.tariff_id], driver_id, groups)
    price_minor = catalog.price_minor(tariff_id, at_ms, spec.time_zone, spec.max_power_w)
    return Offer(price_minor, spec.currency, tariff_id, spec.time_zone, group)


def choice_for(
    version: TariffVersion, driver_id: str | None, groups: Mapping[str, GroupVersion]
) -> tuple[str | None, str]:
    """Return a driver's group under a tariff, if any, and the id of the version that the driver pays by."""
    fitting = (group for group in version.groups if driver_id and driver_id in groups.get(group[0], ()))
    return next(fitting, (None, version.id))


def assigned(spec: PointSpec, site: Site | None) -> str | None:
    """Return the name of a point's tariff. A point without a price of its own keeps the tariff that its site had."""
    name = spec.tariff or (None if site is None else site.tariff)
    if name is None and not spec.has_own_price and spec.tariff_id is not None:
        return name_in(spec.tariff_id)
    return None if name == NO_TARIFF else name


def zone_of(spec: PointSpec, site: Site | None) -> str | None:
    """Return a point's time zone, or else its site's."""
    return spec.time_zone or (None if site is None else site.time_zone)


def misfit(name: str, tariff: Tariff, point_id: str, currency: str, zone: str | None) -> str | None:
    """Return the reason why a tariff doesn't fit a point's currency or time zone, or None if the tariff fits."""
    if tariff.currency != currency:
        return f"the tariff {name} is in {tariff.currency}, but {point_id} has the currency {currency}"
    if zone is None and tariff.needs_time_zone:
        return f"the tariff {name} has local times, so {point_id} needs a time_zone, such as America/Recife"
    return None


def why_not_in_force(catalog: Catalog, point_id: str, spec: PointSpec, site: Site | None) -> str | None:
    """Return the reason why a point's assigned tariff, or any of its group tariffs, can't be in force there, or
    None.
    """
    name = assigned(spec, site)
    if name is None:
        return None
    version = catalog.current(name)
    if version is None:
        return f"there is no tariff {name}"
    for checked_version in (version, *(catalog.versions[tariff_id] for _, tariff_id in version.groups)):
        if reason := misfit(checked_version.name, checked_version.tariff, point_id, spec.currency, zone_of(spec, site)):
            return reason
    return None


def gap_warnings(catalog: Catalog, name: str | None, max_power_w: int, now_ms: int) -> list[str]:
    """Return warnings if a tariff, or any of its group tariffs, gives energy away at a point with ``max_power_w``."""
    version = catalog.current(name or "")
    versions = () if version is None else (version, *(catalog.versions[tariff_id] for _, tariff_id in version.groups))
    return [
        f"tariff {version.name}: {text}" for version in versions if (text := gap(version.tariff, now_ms, max_power_w))
    ]


def with_tariff_in_force(point: Point, spec: PointSpec, now_ms: int) -> PointSpec:
    """Return settings with the version that is in force and its present price, or else with the point's own price.

    A tariff that doesn't fit changes nothing. That happens while a points file is imported, tariffs before points.
    """
    catalog = point.context.tariffs
    site = point.context.site_of(point.id)
    name = assigned(spec, site)
    own_minor = spec.price_per_kwh_minor if spec.own_price_minor is OWN_PRICE_IN_FORCE else spec.own_price_minor
    if name is None:
        if spec.own_price_minor is OWN_PRICE_IN_FORCE or not spec.has_own_price:
            return spec
        return replace(spec, price_per_kwh_minor=own_minor, own_price_minor=OWN_PRICE_IN_FORCE, tariff_id=None)
    if why_not_in_force(catalog, point.id, spec, site) is not None:
        return spec
    tariff_id = catalog.last[name].id
    zone = zone_of(spec, site)
    price_minor, _ = catalog.present_price(tariff_id, now_ms, zone, spec.max_power_w)
    return replace(
        spec, price_per_kwh_minor=price_minor, own_price_minor=own_minor, tariff_id=tariff_id, time_zone=zone
    )


def with_choice(point: Point, spec: PointSpec, tariff: str | None, price_minor: int | None) -> PointSpec:
    """Return settings with an operator's new tariff or price per kWh. A price alone replaces any tariff.

    Raises ``ValueError`` naming the field if the tariff can't be in force.
    """
    site = point.context.site_of(point.id)
    if price_minor is not None:
        spec = replace(spec, price_per_kwh_minor=price_minor, own_price_minor=OWN_PRICE_IN_FORCE, tariff_id=None)
        if tariff is None and spec.tariff != NO_TARIFF:
            tariff = "" if site is None or site.tariff is None else NO_TARIFF
    if tariff is None:
        return spec
    spec = replace(spec, tariff=tariff or None)
    if not spec.has_own_price and assigned(replace(spec, tariff_id=None), site) is None:
        raise ValueError("tariff: the point has no price of its own; give price_per_kwh_minor instead")
    if reason := why_not_in_force(point.context.tariffs, point.id, spec, site):
        raise ValueError(f"tariff: {reason}")
    return spec
