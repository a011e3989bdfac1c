"""The tables of drivers' mail addresses and of sent mails."""

from sqlalchemy import Index
from sqlmodel import Field

from nodes.domain.mail import Contact, SentMail
from nodes.store.models.base import JSON_TEXT, Row


class ContactRow(Row, table=True):
    """A driver's address for mail."""

    record = Contact
    deletes_rows = True
    __tablename__ = "contact"

    id: str = Field(primary_key=True)
    email: str
    language: str
    muted: str = Field(sa_type=JSON_TEXT)
    last_error: str | None = None
    created_ms: int
    staff_number: str | None = None


class SentMailRow(Row, table=True):
    """A sent mail that is recent, or that is about a booking that isn't over."""

    record = SentMail
    deletes_rows = True
    __tablename__ = "sent_mail"
    __table_args__ = (Index("sent_mail_driver", "driver_id"),)

    id: str = Field(primary_key=True)
    driver_id: str
    booking_id: str
    sent_ms: int
    is_refused: bool
