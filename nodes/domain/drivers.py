"""Invitations, the devices that they sign in, and the notices that block a driver or a device, or erase a driver."""

from dataclasses import dataclass
from typing import Annotated

from nodes.domain.fields import IN_MEMORY, Millis

LEEWAY_MS = 60_000
"""How far the clock of whoever signs a token or a notice may be ahead."""
NOTICES_AT_ONCE = 20
"""Of up to 3,200 characters, in a body of 64 KiB."""
LINK_S = 7 * 86_400
"""How long a driver's invitation can be used: messages are read late."""
DEVICE_S = 180 * 86_400
"""How long an invited device is signed in, from the invitation."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Invitation:
    """An invitation and, once it is used, its device. Nothing in it signs anybody in."""

    id: str
    """A hash of the link's secret."""
    role: str
    holder: str
    """The driver or operator."""
    grants: str | None
    """Who has allowed it, with their signatures (``nodes.auth.grants``). None: the node has no keys."""
    created_ms: Millis
    created_by: str | None
    use_by_ms: Millis
    expires_ms: Millis
    """The end of the device's access."""
    used_ms: Millis | None = None
    device: str | None = None
    """What the device calls itself."""
    attempt: str | None = None
    """A hash of the key with which that device may repeat its request."""

    def is_over(self, now_ms: int) -> bool:
        """Whether it has expired, used or unused."""
        return now_ms >= (self.use_by_ms if self.used_ms is None else self.expires_ms)


@dataclass(frozen=True, slots=True, kw_only=True)
class DriverNotice:
    """An operator's decision that a driver or a device is blocked, or no longer, or erased. At each node the latest counts."""

    id: str
    """The subject and the nodes. A later notice replaces the one that has its id."""
    subject: str
    """``driver:`` or ``erasure:`` and a hash of the name, or ``device:`` and an invitation's id."""
    is_blocked: bool
    at_ms: Millis
    nodes: tuple[str, ...]
    """Those that the operator's token is for; none: all."""
    text: str
    """As nodes pass it on: signed by the operator, where there are keys."""
    driver_id: str | None = None
    """The name, which only the node knows that the operator has asked."""
    cards: Annotated[tuple[str, ...], IN_MEMORY] = ()
    """Of an erasure: hashes of the cards that the operator's nodes knew."""

    @property
    def is_erasure(self) -> bool:
        """Whether it erases a driver."""
        return self.subject.startswith("erasure:")

    def is_for(self, node_id: str) -> bool:
        """Whether it counts at that node."""
        return not self.nodes or node_id in self.nodes


@dataclass(frozen=True, slots=True)
class DriverQuery:
    """A page of drivers' names, which are sorted and compared without case and accents."""

    limit: int
    part: str | None = None
    like: str | None = None
    """Only names that equal this one."""
    after: str | None = None
