"""Loads contacts, and the rows of sent mails."""

from typing import NamedTuple

from nodes.domain.mail import Contact, SentMail
from nodes.ports import Start
from nodes.store.models import ContactRow, SentMailRow
from nodes.store.queries import all_records


class Loaded(NamedTuple):
    """What the node keeps in memory."""

    contacts: list[Contact]
    sent_mails: list[SentMail]


def load(start: Start) -> Loaded:
    """Return all rows."""
    connection = start.connection
    return Loaded(all_records(connection, Contact, ContactRow), all_records(connection, SentMail, SentMailRow))
