"""Drivers' invitations and signed-in devices, and the notices that block a driver or a device, erase a driver or change a card."""

from dataclasses import dataclass
from typing import Annotated

from nodes.domain.fields import IN_MEMORY, Millis
from nodes.domain.stations.station import CardStatus

LEEWAY_MS = 60_000
"""How far the clock of a token's or a notice's signer may be ahead."""
NOTICES_AT_ONCE = 20
"""Maximum number of notices in one request. A notice has up to 3,200 characters, and a body up to 64 KiB."""
LINK_S = 7 * 86_400
"""How long a driver's invitation can be used: messages are read late."""
DEVICE_S = 180 * 86_400
"""How long an invited device is signed in, from the invitation."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Invitation:
    """An invitation and, once it is used, the invited device. The record holds no secret with which to sign in."""

    id: str
    """A hash of the link's secret."""
    role: str
    holder: str
    """The invited driver or operator."""
    grants: str | None
    """The grants that authorise the invitation, with signatures (``nodes.auth.grants``). None: the node has no keys."""
    created_ms: Millis
    created_by: str | None
    use_by_ms: Millis
    expires_ms: Millis
    """The end of the device's access."""
    used_ms: Millis | None = None
    device: str | None = None
    """The name that the device gives itself."""
    attempt: str | None = None
    """A hash of the key with which the device may repeat its request."""

    def is_over(self, now_ms: int) -> bool:
        """Whether the invitation has expired unused, or the device's access has ended."""
        return now_ms >= (self.use_by_ms if self.used_ms is None else self.expires_ms)


@dataclass(frozen=True, slots=True, kw_only=True)
class CardState:
    """A card as a notice describes it, without the card's identifier and without names."""

    status: CardStatus
    expires_ms: Millis | None = None
    concurrent: bool
    driver: str
    """A hash of the card's identifier and driver."""
    parent: str | None = None
    """A hash of the card's identifier and group."""


@dataclass(frozen=True, slots=True, kw_only=True)
class DriverNotice:
    """An operator's decision to block or unblock a driver or a device, to erase a driver, or to change a card.

    At each node, the latest notice counts.
    """

    id: str
    """Identifies the subject and the nodes. A later notice replaces the notice with the same id."""
    subject: str
    """``driver:`` or ``erasure:`` and a hash of the name, ``card:`` and a hash, or ``device:`` and an invitation's id."""
    is_blocked: bool
    at_ms: Millis
    nodes: tuple[str, ...]
    """The nodes for which the operator's token is valid. Empty: all nodes."""
    text: str
    """The notice in the form in which nodes pass it on: signed by the operator, where there are keys."""
    driver_id: str | None = None
    """The driver's name. Known only to the node that the operator asked."""
    cards: Annotated[tuple[str, ...], IN_MEMORY] = ()
    """Hashes of the erased driver's cards that the operator's nodes knew. Only erasures have cards."""
    card: Annotated[CardState | None, IN_MEMORY] = None
    """The new state of the card that the notice is about. None: the card is deleted, or the subject is no card."""

    @property
    def is_about_card(self) -> bool:
        """Whether the notice changes or deletes a card."""
        return self.subject.startswith("card:")

    @property
    def is_erasure(self) -> bool:
        """Whether the notice erases a driver."""
        return self.subject.startswith("erasure:")

    def is_for(self, node_id: str) -> bool:
        """Whether the notice applies at the given node."""
        return not self.nodes or node_id in self.nodes


@dataclass(frozen=True, slots=True)
class DriverQuery:
    """A query for a page of drivers' names. Names are sorted and compared without case and accents."""

    limit: int
    part: str | None = None
    like: str | None = None
    """If given, only names equal to this name are returned."""
    after: str | None = None
