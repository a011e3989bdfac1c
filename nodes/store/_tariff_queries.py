"""Reads a node's catalog: versions of tariffs and groups, and its company."""

from collections.abc import Collection, Iterable
from typing import Any

from sqlalchemy import Connection
from sqlmodel import col, func, select, tuple_

from nodes.domain._company import Company
from nodes.domain.catalog import GroupVersion, TariffVersion
from nodes.domain.point import Point
from nodes.store._rows import row_reader
from nodes.store.models import CompanyRow, GroupRow, TariffRow

_tariff_from = row_reader(TariffVersion)
_group_from = row_reader(GroupVersion)
_IDS_AT_ONCE = 500
"""Databases limit the parameters of a statement."""


def load_tariffs(connection: Connection, points: Iterable[Point]) -> list[TariffVersion]:
    """Return the last version of each tariff, those that the points and their bookings name, and those of their groups."""
    found = {row.id: _tariff_from(row) for row in connection.execute(_last_versions(TariffRow))}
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


def load_company(connection: Connection) -> Company | None:
    """Return the node's company, if it ever had a name."""
    return next(map(row_reader(Company), connection.execute(select(CompanyRow))), None)


def load_groups(connection: Connection) -> list[GroupVersion]:
    """Return the last version of each group."""
    return [_group_from(row) for row in connection.execute(_last_versions(GroupRow))]


def tariff_versions(connection: Connection, name: str, up_to: int, limit: int) -> list[TariffVersion]:
    """See ``Store.list_tariff_versions``."""
    query = select(TariffRow).where(TariffRow.name == name, TariffRow.version <= up_to)
    return [_tariff_from(row) for row in connection.execute(query.order_by(col(TariffRow.version).desc()).limit(limit))]


def group_at(connection: Connection, name: str, at_ms: int) -> GroupVersion | None:
    """See ``Store.find_group``."""
    query = select(GroupRow).where(GroupRow.name == name, GroupRow.created_ms <= at_ms)
    row = connection.execute(query.order_by(col(GroupRow.version).desc()).limit(1)).one_or_none()
    return None if row is None else _group_from(row)


def _last_versions(model: type[TariffRow | GroupRow]) -> Any:
    last = select(model.name, func.max(model.version)).group_by(model.name)
    return select(model).where(tuple_(col(model.name), col(model.version)).in_(last)).order_by(model.name)


def _by_ids(connection: Connection, ids: Collection[str]) -> dict[str, TariffVersion]:
    ordered = sorted(ids)
    parts = (ordered[start : start + _IDS_AT_ONCE] for start in range(0, len(ordered), _IDS_AT_ONCE))
    queries = (select(TariffRow).where(col(TariffRow.id).in_(part)) for part in parts)
    return {row.id: _tariff_from(row) for query in queries for row in connection.execute(query)}
