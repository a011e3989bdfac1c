"""Contracts, the ids under which a partner knows a driver, and the authorizations given by the driver's home node."""

import hmac
import re
from base64 import b32encode
from dataclasses import dataclass, replace
from typing import Annotated

from nodes.domain.fields import IN_MEMORY, Layout, Millis
from nodes.domain.ids import NODE_ID_PATTERN
from nodes.domain.stations.station import CardStatus

CONTRACT_PATTERN = r"^C[A-Z2-7]{19}@" + NODE_ID_PATTERN[1:]
_CONTRACT = re.compile(CONTRACT_PATTERN)
CLOCK_ERROR_MS = 3_600_000
"""Tolerance for the clocks of a point's owner and the owner's stations.

A charge that is shifted or lengthened by at most this time raises no objection.
"""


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
    """The pseudonym of a driver at one partner.

    The id is random, so two partners can't tell that they serve the same driver.
    """

    is_observed = True  # by ``Journal.on_records``

    id: str
    partner: str
    driver_id: str
    secret: str
    created_ms: Millis

    def key(self, key: str) -> str:
        """Return the keyed hash that the partner gets in place of an idempotency key, which may contain a name."""
        return hmac.new(self.secret.encode(), key.encode(), "sha256").hexdigest()[:32]


@dataclass(frozen=True, slots=True, kw_only=True)
class PublishedPoint:
    """The power and price that an owner publishes for a point."""

    max_power_w: int
    currency: str
    price_per_kwh_minor: int
    tariff_id: str | None


@dataclass(frozen=True, slots=True, kw_only=True)
class Authorization:
    """A home node's record that it has vouched for one booking, or for one charge with a card."""

    id: str
    """The authorization's id. For a booking, the reservation's id, or a random id while the reservation is unknown.

    An authorization with the contract's id covers any number of charges by card: charges that an agreement allows
    without a check, and charges of checks before schema 15.
    """
    contract_id: str
    point_id: str | None = None
    """The authorized point. None: a card was checked, but its charge isn't known to have begun."""
    until_ms: Millis
    """The latest time at which the charge may begin."""
    key: str | None = None
    """The request's idempotency key, as the partner gets it."""
    is_deleted: Annotated[bool, IN_MEMORY] = False
    trip_id: Annotated[str | None, Layout(since=14)] = None
    """The trip, if the booking is one of its stops. The authorization counts only if the trip has got this point."""
    currency: Annotated[str | None, Layout(since=14)] = None
    """The currency of the price that the owner has confirmed or published. None: no price is known.

    The next two fields complete the price.
    """
    price_per_kwh_minor: Annotated[int | None, Layout(since=14)] = None
    tariff_id: Annotated[str | None, Layout(since=14)] = None
    from_ms: Annotated[Millis | None, Layout(since=15)] = None
    """The earliest time at which the charge may have begun."""
    is_for_card: Annotated[bool | None, Layout(since=15)] = None
    max_power_w: Annotated[int | None, Layout(since=15)] = None
    """The point's power, as it was published."""
    is_price_published: Annotated[bool | None, Layout(since=15)] = None
    """Whether the price is only the point's public price, because no price was confirmed."""
    tariff_digest: Annotated[str | None, Layout(since=15)] = None
    """The digest of the confirmed tariff, as it was published."""

    def at(self, point: PublishedPoint | None) -> Authorization:
        """Return the authorization with the power and the price that its point has now."""
        if point is None:
            return self
        return replace(
            self,
            max_power_w=point.max_power_w,
            currency=point.currency,
            price_per_kwh_minor=point.price_per_kwh_minor,
            tariff_id=point.tariff_id,
            is_price_published=True,
        )

    def joined(self, earlier: Authorization) -> Authorization:
        """Return the authorization, extended to the times of an earlier authorization for the same booking."""
        from_ms = None if earlier.from_ms is None or self.from_ms is None else min(earlier.from_ms, self.from_ms)
        return replace(self, from_ms=from_ms, until_ms=max(earlier.until_ms, self.until_ms))

    def covers(self, started_ms: int) -> bool:
        """Whether a charge has begun in time.

        A charge that seems too early is only disputed, because its station's clock may be behind.
        """
        if self.is_for_card:
            return started_ms <= self.until_ms  # exactly, because it may be when the card was deleted
        has_unknown_end = self.from_ms is None and self.point_id is not None
        return has_unknown_end or started_ms <= self.until_ms + CLOCK_ERROR_MS


@dataclass(frozen=True, slots=True, kw_only=True)
class PartnerCard:
    """A partner's card, with the result of its last check."""

    id: str
    contract_id: str
    status: CardStatus
    vouched_ms: Millis
    """When the card's home node last vouched for the card. 0: the home has refused the card since."""
    charge: Annotated[str | None, Layout(since=15)] = None
    """A random id for the single charge that this check covers, or None once the charge has begun."""
