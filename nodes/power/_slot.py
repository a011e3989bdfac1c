"""A point of a site as its controller sees it, and what the controller needs of charging stations."""

from dataclasses import dataclass
from typing import NamedTuple, Protocol

from nodes.domain.allotment import Allotment, Grant
from nodes.domain.point import Point
from nodes.domain.session import Session
from nodes.power import _safety
from nodes.power._limits import Loads
from nodes.power._safety import Outcome
from nodes.power._usage import Usage


class Wiring(NamedTuple):
    """What a limit in watts means at a station. If it changes, nothing is known of the limits in force."""

    station_id: str | None
    """None: the point has no station, and its clients ask for their limits over HTTP."""
    connector: int
    voltage_v: int
    phases: int

    @property
    def text(self) -> str:
        """As it is stored."""
        return f"{self.station_id or ''}/{self.connector}/{self.phases}x{self.voltage_v}V"


class Share(NamedTuple):
    """What a session gets: ``power_w`` now, and ``tail_w`` from ``until_ms`` on."""

    power_w: int
    until_ms: int | None
    tail_w: int

    @classmethod
    def of(cls, power_w: int, until_ms: int | None = None, tail_w: int = 0) -> "Share":
        """Return a share, which has a time only if it falls."""
        return cls(power_w, None, power_w) if until_ms is None or tail_w >= power_w else cls(power_w, until_ms, tail_w)


@dataclass(slots=True, eq=False)
class Slot:
    """The state of one point. Only ``allotment`` outlasts the process."""

    point: Point
    wiring: Wiring
    allotment: Allotment
    usage: Usage
    loads: Loads = ()
    least_w: int = 0
    reserved_w: int = 0
    is_online: bool = False
    session: Session | None = None
    """The one that can draw power."""
    wanted: Share | None = None
    """By the last decision. It is sent when it fits."""
    since_ms: int = 0
    """When the session last started to charge or was paused."""
    changed_ms: int = 0
    """When its power was last changed."""
    linked_ms: int = 0
    backlog_until_ms: int = 0
    """Until when readings are taken for those of a backlog."""
    read_ms: int = 0
    """When its meter was last read."""
    stopped: tuple[int, int] | None = None
    """When the car stopped by itself, probably with the energy that was asked for; and the session's last energy then."""
    needs_default: bool = True
    needs_grant: bool = True
    """These two: whether the station may have another limit than the last one, so that it has to be sent again."""
    accepted_w: int = 0
    """The default that its station has last accepted. It is shown at once, and counted only after the time to react."""
    needs_clearing: bool = False
    """Whether other profiles have to be cleared first. Until its default follows, the station then offers full power."""
    excesses: int = 0
    """Readings that have shown more than the session's limit."""
    is_busy: bool = False
    """Whether a call is under way."""
    failures: int = 0
    """Calls in a row that were not accepted."""
    refusals: int = 0
    due_ms: int | None = None
    """Of a station: when a call is repeated. Of an HTTP client: until when it has to ask, or to acknowledge."""
    has_asked: bool = False
    """Whether the session's HTTP client has asked for its limit."""
    sampled_w: float | None = None
    """The power that its station has reported since it was last asked for it."""
    had_enough: bool = False
    """Whether the session had the energy that its driver wants, at its last reading."""
    supply_w: int | None = None
    """The power that a session under a tariff was last told of (``_supply``)."""
    problem: str | None = None
    """The last one that was reported."""

    @property
    def id(self) -> str:
        """The point's id."""
        return self.allotment.id

    @property
    def max_w(self) -> int:
        """The most that the point can deliver. A session that began before its power was lowered may take the former."""
        point = self.point
        return max(point.spec.max_power_w, 0 if point.session is None else point.session.max_power_w)

    @property
    def min_w(self) -> int:
        """The least with which a car charges there."""
        return min(self.least_w, self.max_w)

    @property
    def ampere_w(self) -> int:
        """The power of one ampere on each of its phases."""
        return self.wiring.voltage_v * self.wiring.phases

    @property
    def has_station(self) -> bool:
        """Whether limits are sent by OCPP."""
        return self.wiring.station_id is not None

    @property
    def is_managed(self) -> bool:
        """Whether it is trusted to keep its limits."""
        return _safety.is_managed(self.allotment)

    @property
    def floor_w(self) -> int:
        """What it has without a grant, or is about to have."""
        return max(_safety.floor_w(self.allotment, self.max_w), self.reserved_w)

    @property
    def grant(self) -> Grant | None:
        """The last grant, if it is the session's."""
        grants = self.allotment.grants
        return grants[-1] if grants and self.session is not None and grants[-1].session_id == self.session.id else None

    def share(self, now_ms: int) -> Share:
        """Return what the session was last told, from now on."""
        if (grant := self.grant) is None:
            return Share.of(self.allotment.default_w or 0)
        if grant.until_ms is not None and grant.until_ms <= now_ms:
            return Share.of(grant.tail_w)
        return Share(grant.power_w, grant.until_ms, grant.tail_w)

    @property
    def needed_wh(self) -> int | None:
        """What is missing of the energy that the driver has asked for."""
        session = self.session
        if session is None or session.wanted_wh is None:
            return None
        return 0 if self.stopped is not None else max(0, session.wanted_wh - session.energy_wh)

    def has_just_enough(self) -> bool:
        """Whether the last reading is the one that completes the energy that the driver wants."""
        had_enough, self.had_enough = self.had_enough, self.needed_wh == 0
        return self.had_enough and not had_enough


class Stations(Protocol):
    """The charging stations of a node."""

    def place_of(self, point_id: str) -> tuple[str, int] | None:
        """Return the station and connector of a point, if it has one."""

    def is_ready(self, station_id: str) -> bool:
        """Whether a station takes calls."""

    async def set_default(self, slot: Slot, power_w: int) -> Outcome:
        """Set what a connector offers without a grant. Other profiles are cleared first if the slot needs that."""

    async def set_grant(self, slot: Slot, session: Session, grant: Grant) -> Outcome:
        """Set the limit of a session's transaction."""

    async def clear_grant(self, slot: Slot) -> Outcome:
        """Let a connector return to its default."""

    async def ask_power(self, slot: Slot) -> bool:
        """Have a station report a connector's power now. Returns whether it will."""

    async def release(self, station_id: str, connector: int) -> Outcome:
        """Remove all limits of a connector that has left its site."""

    def warn(self, station_id: str, text: str | None, former: str | None) -> None:
        """Replace a warning about a station."""
