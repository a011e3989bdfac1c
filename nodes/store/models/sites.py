"""The tables of sites and of their power limits."""

from sqlalchemy import INTEGER
from sqlmodel import Field

from nodes.domain.sites.allotment import Allotment
from nodes.domain.sites.site import Site
from nodes.store.models.base import IN_ORDER_OF_IDS, JSON_TEXT, Row


class SiteRow(Row, table=True):
    """Points that share a grid connection."""

    record = Site
    deletes_rows = True
    __tablename__ = "site"

    id: str = Field(primary_key=True)
    name: str
    time_zone: str | None = None
    voltage_v: int = Field(sa_type=INTEGER)
    limit_w: int | None = None
    limit_a: float | None = None
    circuits: str = Field(sa_type=JSON_TEXT)
    points: str = Field(sa_type=JSON_TEXT)
    scheduler: str
    period_s: int = Field(sa_type=INTEGER)
    min_power_w: int | None = Field(default=None, sa_type=INTEGER)
    schedule: str = Field(sa_type=JSON_TEXT)
    load: str = Field(sa_type=JSON_TEXT)
    solar: str = Field(sa_type=JSON_TEXT)
    meter: str | None = Field(default=None, sa_type=JSON_TEXT)
    prices: str = Field(sa_type=JSON_TEXT)
    grid_limits: str = Field(sa_type=JSON_TEXT)
    file_digest: str | None = None
    tariff: str | None = None
    max_parallel_reservations: int | None = Field(default=None, sa_type=INTEGER)
    max_days_per_week: int | None = Field(default=None, sa_type=INTEGER)


class AllotmentRow(Row, table=True):
    """The limits that may be in force at a point of a site."""

    record = Allotment
    deletes_rows = True
    __tablename__ = "allotment"
    __table_args__ = IN_ORDER_OF_IDS

    id: str = Field(primary_key=True)
    station_id: str | None = None
    default_w: int | None = Field(default=None, sa_type=INTEGER)
    disobeys: bool
    number: int
    grants: str = Field(sa_type=JSON_TEXT)
    wiring: str | None = None
    is_cleared: bool
    traits: str | None = Field(default=None, sa_type=JSON_TEXT)
