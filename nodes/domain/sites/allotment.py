"""What a point of a site may be drawing: the limits that were sent to it and may still be in force."""

from dataclasses import dataclass
from enum import StrEnum
from typing import Annotated

from nodes.domain.fields import IN_MEMORY, Layout, PointId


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
class ProfileForm:
    """How a charging profile is written."""

    unit: str
    """``A`` or ``W``."""
    is_relative: bool
    stack_level: int


@dataclass(frozen=True, slots=True, kw_only=True)
class Traits:
    """What a point's station has shown of itself. None: that isn't known."""

    form: ProfileForm | None = None
    """Of the last profile that it has accepted."""
    takes_tx_profile: bool = True
    """If not, a grant is sent as the default, and so stays in force after its transaction."""
    has_taken_grant: bool = False
    replaces_profiles: bool = True
    """If not, a profile has to be cleared before the next one."""
    keeps_profiles: bool | None = None
    """Over a lost connection or a restart."""
    readings: tuple[str, ...] = ()
    """Of ``energy``, ``power`` and ``current``."""
    sample_s: int | None = None
    """Its interval between readings; 0: it sends none by itself."""
    answers_trigger: bool | None = None
    has_obeyed: bool = False
    """Whether a car was seen to keep a limit, since the station last exceeded one."""
    followed_s: int | None = None
    """How soon its meter showed the last cut."""
    ends_at_zero: int = 0
    """Counts the signs that it ends charges which are limited to 0."""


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
    """Whether no foreign profile overrides the node's default any more."""
    traits: Annotated[Traits, Layout(since=12)] = Traits()
    is_deleted: Annotated[bool, IN_MEMORY] = False
    """Makes the store delete the row."""


class Reason(StrEnum):
    """Why a session gets less than its point's maximum, or a site less than its connection's rating."""

    STARTING = "starting"
    SHARED = "shared"
    SCHEDULE = "schedule"
    BUILDING = "building"
    GRID = "grid"
    PRICE = "price"
    CAR = "car"
    BLOCKED = "blocked"
    ENDED = "ended"
