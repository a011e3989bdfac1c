"""Reads parties, locations, tokens, passes, and the sessions and bills of outside parties."""

from collections.abc import Sequence
from typing import Any, NamedTuple

from sqlalchemy import Connection, Select, bindparam, exists, func
from sqlmodel import select

from nodes.domain.billing.bill import Bill
from nodes.domain.ocpi import Party, PartySession, Pass, PublishedLocation, PushedToken
from nodes.domain.partners.bills import PartnerBill
from nodes.domain.session import Session
from nodes.features.partners.queries import find_bills
from nodes.ports import Start
from nodes.store.models import (
    IS_UNSETTLED,
    LocationRow,
    PartnerBillRow,
    PartyRow,
    PartySessionRow,
    PassRow,
    PushedTokenRow,
)
from nodes.store.queries import all_records, find_session, first_record, records

_TOKEN = PushedTokenRow.__table__.c
_PASS = PassRow.__table__.c
_SESSION = PartySessionRow.__table__.c
_ENTRY = PartnerBillRow.__table__.c

# Every attempt to send a session or a CDR runs these statements, so they are built only once.
_PASS_BY_ID = select(PassRow).where(_PASS.id == bindparam("id"))
_SESSION_WITH_PASS = select(PartySessionRow).where(_SESSION.id == bindparam("id"), _PASS.id == _SESSION.pass_id)
_ENTRIES_OF_PASS = select(PartnerBillRow).where(_ENTRY.contract_id == bindparam("id"))
_ENTRY_OF_BILL = select(PartnerBillRow).where(_ENTRY.bill_id == bindparam("id"))
_CDRS = select(PartnerBillRow).where(_ENTRY.is_payable.is_(False))
_CDRS_OF_PARTY = _CDRS.where(_ENTRY.partner == bindparam("partner"))
_CDRS_OF_BILLS = _CDRS_OF_PARTY.where(_ENTRY.bill_id.in_(bindparam("ids", expanding=True))).order_by(_ENTRY.sequence)
_CDR_BY_SEQUENCE = _CDRS_OF_PARTY.where(_ENTRY.sequence == bindparam("sequence"))


class Loaded(NamedTuple):
    """The OCPI records that are loaded at the node's start and kept in memory."""

    parties: list[Party]
    locations: list[PublishedLocation]
    unsettled: list[PartySession]


class PageQuery(NamedTuple):
    """A request for one page of a party's list. The times filter on ``last_updated``."""

    partner: str
    from_ms: int
    until_ms: int
    offset: int
    limit: int
    owner: str | None = None
    """If given, only the charges of this eMSP's drivers are listed."""


class StoredSession(NamedTuple):
    """The stored records from which an OCPI session is built."""

    shown: PartySession
    consent: Pass
    session: Session
    bill: Bill | None
    """The session's first bill. Corrections change only CDRs."""


class StoredCdr(NamedTuple):
    """The stored records from which a CDR is built, except for the tariff."""

    entry: PartnerBill
    bill: Bill
    consent: Pass | None
    credited: PartnerBill | None


def load(start: Start) -> Loaded:
    """Return all parties and locations, and the sessions whose last state hasn't been sent."""
    connection = start.connection
    return Loaded(
        all_records(connection, Party, PartyRow),
        all_records(connection, PublishedLocation, LocationRow),
        records(connection, PartySession, select(PartySessionRow).where(IS_UNSETTLED)),
    )


def find_token(connection: Connection, key: str) -> PushedToken | None:
    """Return a token."""
    return first_record(connection, PushedToken, select(PushedTokenRow).where(_TOKEN.id == key))


def list_tokens(connection: Connection, uid: str, types: Sequence[str], limit: int) -> list[PushedToken]:
    """Return the tokens with a given uid and any of ``types``, pushed since each party's last registration."""
    party = PartyRow.__table__.c
    is_current = party.id == _TOKEN.partner, party.registration == _TOKEN.registration
    found = select(PushedTokenRow).where(_TOKEN.uid == uid, _TOKEN.type.in_(types), *is_current)
    return records(connection, PushedToken, found.order_by(_TOKEN.id).limit(limit))


def list_tokens_after(connection: Connection, party: Party, key: str, limit: int) -> list[PushedToken]:
    """Return the next tokens of a party's present registration, in the order of their keys."""
    is_current = _TOKEN.partner == party.id, _TOKEN.registration == party.registration
    later = select(PushedTokenRow).where(_TOKEN.id > key, *is_current)
    return records(connection, PushedToken, later.order_by(_TOKEN.id).limit(limit))


def list_surplus_tokens(connection: Connection, keys: tuple[str, str], kept: int, limit: int) -> list[PushedToken]:
    """Return the rows in a range of keys whose cards have no pass, except the ``kept`` rows that were refused last."""
    has_no_pass = ~exists().where(_PASS.id_tag == _TOKEN.uid)
    rows = select(PushedTokenRow).where(_TOKEN.id.between(*keys), has_no_pass)
    latest_first = rows.order_by(_TOKEN.valid_until_ms.desc().nulls_last())
    return records(connection, PushedToken, latest_first.offset(kept).limit(limit))


def list_old_tokens(connection: Connection, partner: str, before: int, limit: int) -> list[PushedToken]:
    """Return a party's tokens from registrations whose number is lower than ``before``."""
    old = select(PushedTokenRow).where(_TOKEN.partner == partner, _TOKEN.registration < before)
    return records(connection, PushedToken, old.limit(limit))


def find_pass(connection: Connection, pass_id: str) -> Pass | None:
    """Return a pass."""
    return first_record(connection, Pass, _PASS_BY_ID, id=pass_id)


def list_open_passes(connection: Connection, id_tag: str) -> list[Pass]:
    """Return the passes with which a card could still start."""
    return records(connection, Pass, select(PassRow).where(_PASS.id_tag == id_tag, _PASS.is_open.is_(True)))


def list_passes_without_session(connection: Connection, id_tag: str, from_ms: int, until_ms: int) -> list[Pass]:
    """Return a card's passes that were created in the time span and that no session has used, newest first."""
    is_used = exists().where(_SESSION.pass_id == _PASS.id)
    unused = select(PassRow).where(_PASS.id_tag == id_tag, _PASS.created_ms.between(from_ms, until_ms), ~is_used)
    return records(connection, Pass, unused.order_by(_PASS.created_ms.desc(), _PASS.id))


def has_pass(connection: Connection, id_tag: str) -> bool:
    """Whether a card has been accepted at any station."""
    return connection.execute(select(_PASS.id).where(_PASS.id_tag == id_tag).limit(1)).first() is not None


def list_unused_passes(connection: Connection, before_ms: int, limit: int) -> list[Pass]:
    """Return old passes that have neither a session nor a bill."""
    is_used = exists().where(_SESSION.pass_id == _PASS.id) | exists().where(_ENTRY.contract_id == _PASS.id)
    return records(connection, Pass, select(PassRow).where(_PASS.created_ms < before_ms, ~is_used).limit(limit))


def find_party_session(connection: Connection, key: str) -> StoredSession | None:
    """Return a session by its id in OCPI.

    Returns None if an operator has moved the session's bill to a contract without a pass.
    """
    shown = first_record(connection, PartySession, _SESSION_WITH_PASS, id=key)
    return None if shown is None else _stored_session(connection, shown)


def list_sessions(connection: Connection, asked: PageQuery) -> tuple[int, list[StoredSession]]:
    """Return the number of matching sessions, and a page of them in the order of their passes."""
    fitting = select(PartySessionRow).where(_PASS.id == _SESSION.pass_id, *_fits(_SESSION, asked))
    if asked.owner is not None:
        fitting = fitting.where(_PASS.owner == asked.owner)
    page = fitting.order_by(_PASS.created_ms, _SESSION.id).offset(asked.offset).limit(asked.limit)
    found = [_stored_session(connection, shown) for shown in records(connection, PartySession, page)]
    return _count(connection, fitting), found


def list_cdrs(connection: Connection, asked: PageQuery) -> tuple[int, list[StoredCdr]]:
    """Return the number of matching CDRs, and a page of them in the order of their issue."""
    fitting = _CDRS.where(*_fits(_ENTRY, asked))
    if asked.owner is not None:
        fitting = fitting.where(_PASS.id == _ENTRY.contract_id, _PASS.owner == asked.owner)
    page = fitting.order_by(_ENTRY.sequence).offset(asked.offset).limit(asked.limit)
    return _count(connection, fitting), _stored_cdrs(connection, page)


def list_cdrs_of_bills(connection: Connection, partner: str, bill_ids: Sequence[str]) -> list[StoredCdr]:
    """Return the CDRs of these bills."""
    return _stored_cdrs(connection, _CDRS_OF_BILLS, partner=partner, ids=bill_ids)


def find_cdr_after(connection: Connection, partner: str, sequence: int) -> StoredCdr | None:
    """Return a party's next CDR after the sequence number ``sequence``, if any."""
    return next(iter(_stored_cdrs(connection, _CDR_BY_SEQUENCE, partner=partner, sequence=sequence + 1)), None)


def _fits(table: Any, asked: PageQuery) -> tuple[Any, ...]:
    return table.partner == asked.partner, table.updated_ms >= asked.from_ms, table.updated_ms < asked.until_ms


def _count(connection: Connection, query: Select[Any]) -> int:
    return connection.scalar(select(func.count()).select_from(query.subquery())) or 0


def _stored_session(connection: Connection, shown: PartySession) -> StoredSession:
    consent = find_pass(connection, shown.pass_id)
    session = find_session(connection, shown.session_id)
    assert consent is not None and session is not None, f"{shown.session_id} has no pass, or no row"
    of_pass = records(connection, PartnerBill, _ENTRIES_OF_PASS, id=shown.pass_id)
    entries = [entry for entry in of_pass if entry.booking_id == shown.session_id]
    first = min(entries, key=lambda entry: entry.sequence, default=None)
    bill = None if first is None else find_bills(connection, [first])[first.bill_id]
    return StoredSession(shown, consent, session, bill)


def _stored_cdrs(connection: Connection, query: Select[Any], **parameters: object) -> list[StoredCdr]:
    entries = records(connection, PartnerBill, query, **parameters)
    bills = find_bills(connection, entries)
    found = []
    for entry in entries:
        credited = first_record(connection, PartnerBill, _ENTRY_OF_BILL, id=entry.credits) if entry.credits else None
        found.append(StoredCdr(entry, bills[entry.bill_id], find_pass(connection, entry.contract_id), credited))
    return found
