"""Loads the catalog of tariffs and groups, which the rules of points need."""

from collections.abc import Collection, Iterable
from itertools import batched
from typing import Any

from sqlalchemy import Connection
from sqlmodel import col, func, select, tuple_

from nodes.domain.point import Point
from nodes.domain.tariffs.catalog import Catalog, GroupVersion, TariffVersion
from nodes.store.models import CompanyRow, GroupRow, TariffRow
from nodes.store.queries import records

_IDS_AT_ONCE = 500
"""Maximum number of ids per query, because databases limit the parameters of a statement."""


def load_catalog(connection: Connection, points: Iterable[Point]) -> Catalog:
    """Return the catalog: the tariffs, the last version of each group, and the company's details for bills."""
    catalog = Catalog(_load_tariffs(connection, points), records(connection, GroupVersion, _last_versions(GroupRow)))
    if company := connection.execute(select(CompanyRow.name, CompanyRow.address, CompanyRow.tax_number)).first():
        catalog.company, catalog.company_address, catalog.tax_number = company
    return catalog


def _load_tariffs(connection: Connection, points: Iterable[Point]) -> list[TariffVersion]:
    """Return each tariff's last version, the versions that points and bookings name, and their groups' versions."""
    found = {version.id: version for version in records(connection, TariffVersion, _last_versions(TariffRow))}
    if not found:
        return []
    named = {
        record.tariff_id
        for point in points
        for record in (
            point.spec,
            point.session,
            point.ended_session,
            *point.reservations.values(),
            *point.open_sessions.values(),
        )
        if record is not None and record.tariff_id is not None
    }
    found |= _by_ids(connection, named - found.keys())
    of_groups = {tariff_id for version in found.values() for _, tariff_id in version.groups}
    return list((found | _by_ids(connection, of_groups - found.keys())).values())


def _last_versions(model: type[TariffRow | GroupRow]) -> Any:
    last = select(model.name, func.max(model.version)).group_by(model.name)
    return select(model).where(tuple_(col(model.name), col(model.version)).in_(last)).order_by(model.name)


def _by_ids(connection: Connection, ids: Collection[str]) -> dict[str, TariffVersion]:
    parts = batched(sorted(ids), _IDS_AT_ONCE)
    queries = (select(TariffRow).where(col(TariffRow.id).in_(part)) for part in parts)
    return {version.id: version for query in queries for version in records(connection, TariffVersion, query)}
