"""Rows of the tables of tariffs and bills, and ``bills.jsonl``: what the operator of a virtual run asked and was shown.

A line of that file has a ``type``:

``bill``        ``bill``, as a response had it
``correction``  ``reason``, which no other has; ``asked``, the other members of the request. Written before it is sent
``tariff``      ``id`` of a version that was acknowledged; ``ver``, the head of its node's journal by then
"""

from collections.abc import Sequence
from pathlib import Path
from typing import Any, NamedTuple

import orjson

from sim.errors import AuditError
from sim.records.history import Json

FILE = "bills.jsonl"


class TariffRow(NamedTuple):
    """A version of a tariff."""

    id: str
    name: str
    version: int
    definition: str | None
    """The tariff as JSON. None: the tariff was deleted."""
    groups: str
    """JSON pairs of a group and the tariff version that the group's drivers pay by."""


class GroupRow(NamedTuple):
    """A version of a group of drivers."""

    version: int
    name: str
    drivers: str | None
    """The group's drivers as JSON. None: the group was deleted."""
    created_ms: int


class BillRow(NamedTuple):
    """A bill or a credit. Periods, lines, taxes and corrections are JSON."""

    number: int
    id: str
    kind: str
    session_id: str | None
    reservation_id: str | None
    point_id: str
    driver_id: str
    tariff_id: str | None
    price_per_kwh_minor: int
    time_zone: str | None
    currency: str
    started_ms: int
    ended_ms: int
    issued_ms: int
    energy_wh: int
    excl_minor: int
    incl_minor: int
    credits: str | None
    replaces: str | None
    issued_by: str | None
    reason: str | None
    periods: str
    lines: str
    taxes: str
    corrections: str | None


class DueRow(NamedTuple):
    """A session whose next bill is pending."""

    id: str
    due_ms: int
    awaits_station: bool


class PartnerBillRow(NamedTuple):
    """A bill or credit for a partner's driver: the owner's entry in its feed, or, ``is_payable``, the home's copy."""

    id: str
    partner: str
    is_payable: bool
    sequence: int
    month: str
    bill_id: str
    contract_id: str
    point_id: str
    credits: str | None
    currency: str
    incl_minor: int
    is_refused: bool
    dispute: str | None
    booking_id: str | None = None
    document: str | None = None
    """The bill as JSON. Set only in a home's copy."""
    spent: str | None = None
    """The id of the authorization that a home's copy has used up. For a booking, ``charge`` or ``fee`` follows."""
    cancels: str | None = None
    """The ``id`` of the copy that this credit cancels. Set only in the copy of a credit."""


class AuthorizationRow(NamedTuple):
    """An authorization that a driver's home company has given: for a booking, or for a card check, which may have no
    point.
    """

    id: str
    contract_id: str
    point_id: str | None
    until_ms: int


class Books(NamedTuple):
    """The tariffs and bills in a node's database."""

    tariffs: dict[str, TariffRow]
    groups: list[GroupRow]
    """The versions of driver groups, older versions first."""
    bills: list[BillRow] | None
    """Bills and credits, in order of number. None: the node's version issues no bills."""
    due: dict[str, DueRow]
    partner_bills: Sequence[PartnerBillRow] = ()
    authorizations: Sequence[AuthorizationRow] = ()


def parsed(name: str, text: str | None) -> Any:
    """Parse a JSON column. ``name`` identifies the row in the ``AuditError`` that invalid JSON raises."""
    try:
        return None if text is None else orjson.loads(text)
    except orjson.JSONDecodeError as error:
        raise AuditError(f"{name}: a column of its row is no JSON ({error})") from error


def read_operator_log(path: Path) -> dict[str, list[Json]] | None:
    """Return the lines of ``bills.jsonl`` by type, or None if there is no file.

    A truncated last line is left out. Raises ``AuditError``.
    """
    found: dict[str, list[Json]] = {"bill": [], "correction": [], "tariff": [], "group": []}
    try:
        for line in map(orjson.loads, path.read_bytes().split(b"\n")[:-1]):
            found[line["type"]].append(line)
    except FileNotFoundError:
        return None
    except (OSError, ValueError, TypeError, KeyError) as error:
        raise AuditError(f"{path}: {type(error).__name__}: {error}") from error
    return found
