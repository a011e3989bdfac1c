"""Reads the company, and past versions of tariffs and groups."""

from sqlalchemy import Connection
from sqlmodel import col, select

from nodes.domain.tariffs.catalog import Company, GroupVersion, TariffVersion
from nodes.ports import Start
from nodes.store.models import CompanyRow, GroupRow, TariffRow
from nodes.store.queries import first_record, records


def load(start: Start) -> Company | None:
    """Return the node's company, if it ever had a name. Tariffs and groups are loaded with the points."""
    return first_record(start.connection, Company, select(CompanyRow))


def list_tariff_versions(connection: Connection, name: str, up_to: int, limit: int) -> list[TariffVersion]:
    """Return up to ``limit`` versions of a tariff with numbers up to ``up_to``, newest first."""
    query = select(TariffRow).where(TariffRow.name == name, TariffRow.version <= up_to)
    return records(connection, TariffVersion, query.order_by(col(TariffRow.version).desc()).limit(limit))


def find_group(connection: Connection, name: str, at_ms: int) -> GroupVersion | None:
    """Return the version of a group that was in force at a time."""
    query = select(GroupRow).where(GroupRow.name == name, GroupRow.created_ms <= at_ms)
    return first_record(connection, GroupVersion, query.order_by(col(GroupRow.version).desc()).limit(1))
