"""The tables of invitations, blocks and sign-outs."""

from sqlalchemy import Index
from sqlmodel import Field

from nodes.domain.drivers import DriverNotice, Invitation
from nodes.store.models.base import JSON_TEXT, Row


class InvitationRow(Row, table=True):
    """An invitation, and the device that has used it. After ``expires_ms`` the row can be deleted."""

    record = Invitation
    __tablename__ = "invitation"
    __table_args__ = (Index("invitation_expires", "expires_ms"), Index("invitation_holder", "holder"))

    id: str = Field(primary_key=True)
    role: str
    holder: str
    grants: str | None = None
    created_ms: int
    created_by: str | None = None
    use_by_ms: int
    expires_ms: int
    used_ms: int | None = None
    device: str | None = None
    attempt: str | None = None


class DriverNoticeRow(Row, table=True):
    """The latest block or unblock of a driver, or the sign-out of a device."""

    record = DriverNotice
    __tablename__ = "driver_notice"
    __table_args__ = (Index("driver_notice_driver", "driver_id"),)

    id: str = Field(primary_key=True)
    subject: str
    is_blocked: bool
    at_ms: int
    nodes: str = Field(sa_type=JSON_TEXT)
    text: str
    driver_id: str | None = None
