"""Contracts: the id under which a partner knows a driver, and what the driver's home has vouched for."""

import hmac
import re
from base64 import b32encode
from dataclasses import dataclass
from typing import Annotated

from nodes.domain.fields import IN_MEMORY, Layout, Millis
from nodes.domain.ids import NODE_ID_PATTERN
from nodes.domain.stations.station import CardStatus

CONTRACT_PATTERN = r"^C[A-Z2-7]{19}@" + NODE_ID_PATTERN[1:]
_CONTRACT = re.compile(CONTRACT_PATTERN)


def contract_id(random: bytes, home: str) -> str:
    """Return a contract's id from 12 random bytes. The part before ``@`` has the 20 characters of an id in OCPP 1.6."""
    return f"C{b32encode(random).decode()[:19]}@{home}"


def home_of(driver_id: str) -> str | None:
    """Return the node that has made a contract id; None for the name of a driver."""
    return driver_id[21:] if _CONTRACT.fullmatch(driver_id) else None


def parent_of(driver_id: str) -> str | None:
    """Return the parent that a contract's cards and app identifiers share, so that a card can use a reservation by app."""
    return driver_id[:20] if home_of(driver_id) else None


@dataclass(frozen=True, slots=True, kw_only=True)
class Contract:
    """A driver at one partner. The id is random, so two partners can't tell that they serve the same driver."""

    id: str
    partner: str
    driver_id: str
    secret: str
    created_ms: Millis

    def key(self, key: str) -> str:
        """Return what the partner gets in place of an idempotency key, which may contain a name."""
        return hmac.new(self.secret.encode(), key.encode(), "sha256").hexdigest()[:32]


@dataclass(frozen=True, slots=True, kw_only=True)
class Authorization:
    """What a home has vouched for: one booking at a point or, without a point, charges with the driver's cards."""

    id: str
    """Of a booking: its reservation's id, or a random one while that isn't known. Of cards: the contract's."""
    contract_id: str
    point_id: str | None = None
    until_ms: Millis
    """The end of the booking, or when a card was last checked."""
    key: str | None = None
    """The request's idempotency key, as the partner gets it."""
    is_deleted: Annotated[bool, IN_MEMORY] = False
    trip_id: Annotated[str | None, Layout(since=14)] = None
    """Of a trip's stop. The authorization counts only if the trip has got this point."""
    currency: Annotated[str | None, Layout(since=14)] = None
    """This and the following: the price that the owner has confirmed. No currency: no confirmation has arrived."""
    price_per_kwh_minor: Annotated[int | None, Layout(since=14)] = None
    tariff_id: Annotated[str | None, Layout(since=14)] = None


@dataclass(frozen=True, slots=True, kw_only=True)
class GuestCard:
    """A partner's card, as its last check has left it."""

    id: str
    contract_id: str
    status: CardStatus
    vouched_ms: Millis
    """When its home last vouched for it; 0: it has refused since."""
