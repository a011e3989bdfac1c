"""The tables of OCPI: outside parties, their tokens and sessions, and published locations."""

from sqlalchemy import Index, text
from sqlmodel import Field

from nodes.domain.ocpi import Party, PartySession, Pass, PublishedLocation, PushedToken
from nodes.store.models.base import JSON_TEXT, Row


class PartyRow(Row, table=True):
    """An outside platform of OCPI."""

    record = Party
    __tablename__ = "ocpi_party"

    id: str = Field(primary_key=True)
    state: str
    origins: str = Field(sa_type=JSON_TEXT)
    digests: str = Field(sa_type=JSON_TEXT)
    secret: str
    version: str
    endpoints: str = Field(sa_type=JSON_TEXT)
    roles: str = Field(sa_type=JSON_TEXT)
    registration: int
    tokens: int
    confirmed: int
    updated_ms: int
    hub_clients: str | None = Field(default=None, sa_type=JSON_TEXT)
    set_aside: str | None = Field(default=None, sa_type=JSON_TEXT)
    tariff_ids: str | None = Field(default=None, sa_type=JSON_TEXT)
    ended_ms: int | None = None
    former_hub_clients: str | None = Field(default=None, sa_type=JSON_TEXT)
    hub_clients_ms: int | None = None


class PushedTokenRow(Row, table=True):
    """A card or app of an outside party's driver."""

    record = PushedToken
    deletes_rows = True
    __tablename__ = "ocpi_token"
    __table_args__ = (Index("ocpi_token_uid", "uid"), Index("ocpi_token_registration", "partner", "registration"))

    id: str = Field(primary_key=True)
    partner: str
    registration: int
    uid: str
    type: str
    document: str = Field(sa_type=JSON_TEXT)
    valid_from_ms: int | None = None
    valid_until_ms: int | None = None
    history: str | None = Field(default=None, sa_type=JSON_TEXT)


class PassRow(Row, table=True):
    """An outside party's consent to one charge."""

    record = Pass
    deletes_rows = True
    __tablename__ = "ocpi_pass"
    __table_args__ = (Index("ocpi_pass_card", "id_tag", "is_open"),)

    id: str = Field(primary_key=True)
    partner: str
    owner: str
    uid: str
    token_type: str
    contract_id: str
    auth_method: str
    reference: str | None = None
    id_tag: str | None = None
    station_id: str | None = None
    is_open: bool
    created_ms: int
    group_id: str | None = None
    evse_uids: str | None = Field(default=None, sa_type=JSON_TEXT)
    connector: str | None = Field(default=None, sa_type=JSON_TEXT)


IS_UNSETTLED = text("not is_settled")
"""Condition for sessions whose final state the party hasn't received. Literal SQL: see ``OF_SETTINGS``."""


class PartySessionRow(Row, table=True):
    """A session of an outside party's driver."""

    record = PartySession
    __tablename__ = "ocpi_session"
    __table_args__ = (
        Index("ocpi_session_updated", "partner", "updated_ms"),
        Index("ocpi_session_pass", "pass_id"),
        Index("ocpi_session_unsettled", "partner", sqlite_where=IS_UNSETTLED),
    )

    id: str = Field(primary_key=True)
    partner: str
    session_id: str
    pass_id: str
    updated_ms: int
    is_settled: bool


class LocationRow(Row, table=True):
    """A location, with its points, that is published over OCPI."""

    record = PublishedLocation
    __tablename__ = "ocpi_location"

    id: str = Field(primary_key=True)
    number: int
    members: str = Field(sa_type=JSON_TEXT)
    evses: str = Field(sa_type=JSON_TEXT)
