"""Claims about the states of nodes, and the payload in which pings carry the claims."""

from typing import Annotated, ClassVar

from pydantic import ConfigDict, Field, TypeAdapter

from nodes.domain.cluster import NodeState
from nodes.domain.frozen import statically_frozen
from nodes.domain.ids import NODE_ID_PATTERN

CLAIMS_MAX = 64
"""Maximum number of claims read from a message."""
ValidCount = Annotated[int, Field(ge=0, le=2**53 - 1, strict=True)]
ValidNodeId = Annotated[str, Field(pattern=NODE_ID_PATTERN)]
_Url = Annotated[str, Field(max_length=300, pattern=r"^https?://[!-~]+$")]


_RANKS = {state: rank for rank, state in enumerate(NodeState)}


@statically_frozen
class Claim:
    """A claim about a node: the node's state at an epoch and incarnation.

    Of two claims, the claim with the higher ``order`` is accepted, in any order of arrival. A node refutes a claim
    about itself with a higher incarnation, which no other node may raise (SWIM, Das, Gupta and Motivala 2002, section
    4.2).
    """

    __pydantic_config__: ClassVar[ConfigDict] = ConfigDict(extra="ignore")

    node: ValidNodeId
    state: NodeState
    epoch: ValidCount
    incarnation: ValidCount
    url: _Url | None = None
    """The node's URL."""

    @property
    def order(self) -> tuple[int, int, int]:
        """The precedence of this claim among all claims about the same node."""
        return claim_order(self.state, self.epoch, self.incarnation)


def claim_order(state: NodeState, epoch: int, incarnation: int) -> tuple[int, int, int]:
    """Return the precedence of a claim: epoch, incarnation, then the worse state."""
    return epoch, incarnation, _RANKS[state]


@statically_frozen
class PingPayload:
    """The payload of a ping or of a ping's response.

    Holds the sender's claim about itself, and claims about other nodes if sender and receiver disagree.
    """

    __pydantic_config__: ClassVar[ConfigDict] = ConfigDict(extra="ignore", defer_build=True)  # for HTTP only

    sender: Claim
    points: ValidCount
    """Number of the sender's points."""
    ver: ValidCount
    """The durable head of the sender's journal."""
    points_hash: Annotated[str, Field(max_length=64)]
    """The hash of the versions of the sender's points."""
    members_hash: Annotated[str, Field(max_length=64)]
    """The hash of the sender's claims about all nodes. If the receiver has the same hash, no claims need to be sent."""
    met: ValidCount
    """The receiver's highest epoch with which the sender was in direct contact; 0: never."""
    news: Annotated[tuple[Claim, ...], Field(max_length=CLAIMS_MAX, fail_fast=True)] = ()
    reached: bool | None = None
    """Whether the node named in ``Ping.reach`` could be reached. Set only in a response."""
    vouched: bool = False
    """Whether the contact in ``met`` was at the receiver's configured address."""
    sample_hash: ValidCount | None = None
    """The hash of the sample of the locations of the sender's points, by which large networks divide the map."""
    doubts_clock: bool = False
    """Whether the sender doubts its machine's clock, and so asks for the receiver's time."""
    time_ms: ValidCount | None = None
    """The sender's time, for a receiver that doubts its own clock. A sender that doubts its clock gives no time."""


PING_PAYLOAD: TypeAdapter[PingPayload] = TypeAdapter(PingPayload)
"""Converts a ping payload to and from JSON."""
