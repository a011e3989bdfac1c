"""What a point of a site may be drawing: the limits that were sent to it and may still be in force."""

from dataclasses import dataclass
from typing import Annotated

from nodes.domain.fields import IN_MEMORY, PointId


@dataclass(frozen=True, slots=True, kw_only=True)
class Grant:
    """A limit for one session, which only falls over time: ``power_w`` now, and ``tail_w`` from ``until_ms`` on."""

    number: int
    """Counts the point's grants."""
    session_id: str
    power_w: int
    until_ms: int | None = None
    """None: it doesn't fall, and the tail equals the power."""
    tail_w: int


@dataclass(frozen=True, slots=True, kw_only=True)
class Allotment:
    """The limits that may be in force at a point. Each is on disk before it is sent."""

    id: PointId
    station_id: str | None = None
    """The station that they were sent to; None: the point has none, and its clients ask over HTTP."""
    default_w: int | None = None
    """The most that the station offers without a grant; None: it has accepted no default profile."""
    disobeys: bool = False
    """Whether it has refused a limit or drawn more, and hasn't obeyed since."""
    number: int = 0
    """That of the last grant."""
    grants: tuple[Grant, ...] = ()
    """Oldest first."""
    wiring: str | None = None
    """Station, connector, phases and voltage, on which the meaning of the limits depends. None: it has left its site."""
    is_cleared: bool = False
    """Whether the node's default has replaced the station's foreign profiles. Clearing again would give full power for a moment."""
    is_deleted: Annotated[bool, IN_MEMORY] = False
    """Makes the store delete the row."""
