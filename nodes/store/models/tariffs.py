"""The tables of the node's company, its tariffs, and its groups of drivers."""

from sqlalchemy import INTEGER, Index
from sqlmodel import Field

from nodes.domain.tariffs.catalog import Company, GroupVersion, TariffVersion
from nodes.store.models.base import JSON_TEXT, Row


class CompanyRow(Row, table=True):
    """The node's company; at most one row."""

    record = Company
    __tablename__ = "company"

    id: str = Field(primary_key=True)
    name: str | None = None
    file_name: str | None = None
    address: str | None = None
    tax_number: str | None = None
    party: str | None = None


class TariffRow(Row, table=True):
    """A version of a tariff. It is never changed or deleted."""

    record = TariffVersion
    __tablename__ = "tariff"
    __table_args__ = (Index("tariff_version", "name", "version"),)

    id: str = Field(primary_key=True)
    name: str
    version: int = Field(sa_type=INTEGER)
    definition: str | None = Field(default=None, sa_type=JSON_TEXT)
    groups: str = Field(sa_type=JSON_TEXT)
    short_form: str | None = Field(default=None, sa_type=JSON_TEXT)
    created_ms: int
    created_by: str | None = None
    file_digest: str | None = None


class GroupRow(Row, table=True):
    """A version of a group of drivers. It is never deleted, and only an erasure changes it."""

    record = GroupVersion
    __tablename__ = "driver_group"
    __table_args__ = (Index("driver_group_version", "name", "version"),)

    id: str = Field(primary_key=True)
    name: str
    version: int = Field(sa_type=INTEGER)
    drivers: str | None = Field(default=None, sa_type=JSON_TEXT)
    created_ms: int
    created_by: str | None = None
    file_digest: str | None = None
    points: str | None = Field(default=None, sa_type=JSON_TEXT)
