"""The power that a point of a site may be drawing: the limits that were sent to the point and may still be in force."""

from dataclasses import dataclass
from enum import StrEnum
from typing import Annotated

from nodes.domain.fields import IN_MEMORY, Layout, PointId


@dataclass(frozen=True, slots=True, kw_only=True)
class Grant:
    """A limit for one session, which only falls over time: ``power_w`` now, and ``tail_w`` from ``until_ms`` on."""

    number: int
    """The grant's serial number at its point."""
    session_id: str
    power_w: int
    until_ms: int | None = None
    """Time at which the limit falls to ``tail_w``. None: the limit doesn't fall, and ``tail_w`` equals ``power_w``."""
    tail_w: int


@dataclass(frozen=True, slots=True, kw_only=True)
class ProfileForm:
    """The format in which a charging profile is sent to a station."""

    unit: str
    """``A`` or ``W``."""
    is_relative: bool
    stack_level: int


@dataclass(frozen=True, slots=True, kw_only=True)
class Traits:
    """The behaviour that has been observed of a point's station. None in a field means unknown."""

    form: ProfileForm | None = None
    """The form of the last profile that the station has accepted."""
    takes_tx_profile: bool = True
    """Whether the station accepts a profile for one transaction.

    If not, a grant is sent as the default profile, and so stays in force after its transaction.
    """
    has_taken_grant: bool = False
    replaces_profiles: bool = True
    """Whether a new profile replaces the previous profile. If not, the previous profile has to be cleared first."""
    keeps_profiles: bool | None = None
    """Whether the station keeps its profiles over a lost connection or a restart."""
    readings: tuple[str, ...] = ()
    """The quantities that the station reports, out of ``energy``, ``power`` and ``current``."""
    sample_s: int | None = None
    """The station's interval between readings. 0: the station sends no readings by itself."""
    answers_trigger: bool | None = None
    has_obeyed: bool = False
    """Whether a car was seen to keep a limit since the station last exceeded a limit."""
    followed_s: int | None = None
    """Seconds until the station's meter showed the last cut."""
    ends_at_zero: int = 0
    """Number of signs that the station ends a charge whose limit is 0."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Allotment:
    """The limits that may be in force at a point. Each limit is on disk before it is sent."""

    id: PointId
    station_id: str | None = None
    """The station that the limits were sent to. None: the point has no station, and its clients ask over HTTP."""
    default_w: int | None = None
    """Maximum power that the station offers without a grant. None: the station has accepted no default profile."""
    disobeys: bool = False
    """Whether the station has refused or exceeded a limit, and hasn't obeyed since."""
    number: int = 0
    """The number of the last grant."""
    grants: tuple[Grant, ...] = ()
    """The grants that may still be in force, oldest first."""
    wiring: str | None = None
    """The station, connector, phases and voltage, on which the meaning of the limits depends.

    None: the point has left its site, or the database was restored.
    """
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
