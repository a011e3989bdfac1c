"""Reasons for a node's state: a stable code for programs, and an English sentence for logs."""

from dataclasses import dataclass
from enum import StrEnum


class ReasonCode(StrEnum):
    """Stable codes for the reason of a node's state. Clients translate the codes; newer nodes may send more."""

    SELF = "SELF"
    """The node is the responding node itself."""
    NEVER_MET = "NEVER_MET"
    MET = "MET"
    """The node was in direct contact."""
    TOLD = "TOLD"
    """Another node reported the state."""
    FAREWELL = "FAREWELL"
    """The node sent a farewell."""
    UNANSWERED = "UNANSWERED"
    """The node did not respond to a ping, or refused it, and other nodes couldn't reach the node either."""
    UNREACHED = "UNREACHED"
    """Other nodes couldn't reach the node."""
    BROKER_LOST = "BROKER_LOST"
    """The node's connection to the broker ended."""
    REMOVED = "REMOVED"
    """An operator removed the node."""
    OLD_HISTORY = "OLD_HISTORY"
    """The node runs on an old copy of its history."""


@dataclass(frozen=True, slots=True)
class Reason:
    """The reason for a node's state: a code with values. ``str`` gives a sentence in English."""

    code: ReasonCode
    by: str | None = None
    """The node that reported the state."""
    probes: int | None = None
    """Number of failed pings."""
    indirect: int | None = None
    """Number of failed pings by other nodes on this node's behalf."""
    detail: str = ""
    """Details for an operator."""
    refusal: str | None = None
    """Why the process at the node's address refused the last ping."""

    def __str__(self) -> str:
        match self.code:
            case ReasonCode.SELF:
                return "it is this node"
            case ReasonCode.NEVER_MET:
                return "no contact so far"
            case ReasonCode.MET:
                return "it responds"
            case ReasonCode.TOLD:
                return f"reported by {self.by}"
            case ReasonCode.FAREWELL:
                return "it has shut down"
            case ReasonCode.UNANSWERED:
                probes = "a probe" if self.probes == 1 else f"{self.probes} probes"
                return self.refusal or f"no answer to {probes}, {self.indirect} indirect"
            case ReasonCode.UNREACHED:
                return "other nodes cannot reach it"
            case ReasonCode.BROKER_LOST:
                return "its connection to the broker ended"
            case ReasonCode.REMOVED:
                return "an operator removed it"
            case ReasonCode.OLD_HISTORY:
                return self.detail

    def json(self) -> dict[str, str | dict[str, str | int | None]]:
        """Return the members of the API's JSON."""
        values = {"by": self.by, "probes": self.probes, "indirect": self.indirect, "refusal": self.refusal}
        return {"reason": str(self), "reason_code": self.code, "reason_values": values}
