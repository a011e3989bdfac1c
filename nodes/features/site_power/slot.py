"""The controller's state for each point of a site, and the controller's interface to charging stations."""

from collections.abc import Callable
from dataclasses import dataclass, replace
from enum import Enum, auto
from typing import Any, NamedTuple, Protocol

from nodes.domain.point import Connector, Point
from nodes.domain.session import Session
from nodes.domain.sites.allotment import Allotment, Grant, Traits
from nodes.features.site_power import safety
from nodes.features.site_power.limits import Loads
from nodes.features.site_power.link_states import DISCONNECTED, FAILING, REACHABLE, State
from nodes.features.site_power.safety import Outcome
from nodes.features.site_power.usage import Usage

ENDS_AT_ZERO = 2
"""The value of ``Traits.ends_at_zero`` from which the operator is told."""
_AC = (None, Connector.IEC_62196_T1, Connector.IEC_62196_T2, Connector.GBT_AC)
_AC_OR_DC = (None, Connector.SAE_J3400)
_AC_MAX_W = 44_000
"""Highest power of an AC point: 63 A on three phases."""


class Hindrance(Enum):
    """A problem at a connector whose station has accepted the limits."""

    NO_READINGS = auto()
    NO_START = auto()
    """A card was accepted, and no transaction has begun under the limit of 0."""
    STAYS_SUSPENDED = auto()


class Wiring(NamedTuple):
    """A point's station, connector, voltage and phases, which determine what a limit in watts means there.

    If the wiring changes, nothing is known of the limits in force.
    """

    station_id: str | None
    """The station's id. None: the point has no station, and its clients ask for their limits over HTTP."""
    connector: int
    voltage_v: int
    phases: int

    @property
    def text(self) -> str:
        """The wiring as the text that is stored in the allotment."""
        return f"{self.station_id or ''}/{self.connector}/{self.phases}x{self.voltage_v}V"


class Share(NamedTuple):
    """A session's share of the power: ``power_w`` now, and ``tail_w`` from ``until_ms`` on."""

    power_w: int
    until_ms: int | None
    tail_w: int

    @classmethod
    def of(cls, power_w: int, until_ms: int | None = None, tail_w: int = 0) -> Share:
        """Return a share, which has an ``until_ms`` only if its power falls."""
        return cls(power_w, None, power_w) if until_ms is None or tail_w >= power_w else cls(power_w, until_ms, tail_w)

    def lower(self, other: Share) -> Share:
        """Return a share that is at no time higher than either."""
        until_ms = min((share.until_ms for share in (self, other) if share.until_ms is not None), default=None)
        return Share.of(min(self.power_w, other.power_w), until_ms, min(self.tail_w, other.tail_w))


@dataclass(slots=True, eq=False)
class Slot:
    """The state of a point in the site's controller. Only ``allotment`` survives a restart."""

    point: Point
    wiring: Wiring
    allotment: Allotment
    usage: Usage
    loads: Loads = ()
    least_w: int = 0
    reserved_w: int = 0
    save: Callable[[Slot], None] = lambda _: None
    """Writes the allotment."""
    state: State = State.OFFLINE
    session: Session | None = None
    """The session that can draw power."""
    wanted: Share | None = None
    """The share from the last decision, which is sent as soon as there is room."""
    began_ms: int = 0
    """When the controller learned of the session."""
    since_ms: int = 0
    """When the session last started to charge or was paused."""
    changed_ms: int = 0
    """When the session's power was last changed."""
    linked_ms: int = 0
    read_ms: int = 0
    """When the point's meter was last read."""
    stopped: tuple[int, int] | None = None
    """When the car stopped by itself, probably with the requested energy, and the session's energy at that time."""
    accepted_w: int = 0
    """The default that the station last accepted. It is shown at once, but counted only after the reaction time."""
    refusals: int = 0
    """Number of refused calls since the station last accepted a call."""
    unanswered: int = 0
    """Number of calls without a response since the station last accepted a call."""
    hindrance: Hindrance | None = None
    had_enough: bool = False
    """Whether the session had reached the driver's wanted energy at the last reading."""
    supply_w: int | None = None
    """The power that a session under a tariff was last told of (``supply_change``)."""
    problem: str | None = None
    """The last problem that was reported for the point."""

    def keep(self, allotment: Allotment) -> bool:
        """Replace and store the allotment. Returns whether the allotment has changed."""
        if allotment == self.allotment:
            return False
        self.allotment = allotment
        self.save(self)
        return True

    def change(self, **members: Any) -> bool:
        """Change fields of the allotment, and write it. Returns whether anything has changed."""
        return _differs(self.allotment, members) and self.keep(replace(self.allotment, **members))

    def learn(self, **traits: Any) -> None:
        """Store traits that the station has shown."""
        if _differs(self.traits, traits):
            self.change(traits=replace(self.traits, **traits))

    @property
    def traits(self) -> Traits:
        """The behaviour that has been observed of the point's station, such as the form of profile that it accepts."""
        return self.allotment.traits

    @property
    def is_online(self) -> bool:
        """Whether the point's station is connected. Always true for a point without a station."""
        return self.state not in DISCONNECTED

    @property
    def is_failing(self) -> bool:
        """Whether the last attempt to send the point a limit has failed."""
        return self.state in FAILING

    @property
    def is_adjustable(self) -> bool:
        """Whether the point's session can be expected to follow a new limit now."""
        return self.session is not None and self.state in REACHABLE and self.is_managed

    @property
    def is_ac(self) -> bool:
        """Whether the point's amperes are certainly those of the grid. At other points they may be direct current."""
        return self.point.spec.connector in _AC

    @property
    def is_dc(self) -> bool:
        """Whether the point gives direct current. If the connector type doesn't tell, the maximum power decides."""
        spec = self.point.spec
        return spec.max_power_w > _AC_MAX_W if spec.connector in _AC_OR_DC else not self.is_ac

    @property
    def next_default_w(self) -> int:
        """The default to send next: the point's reserved share, as far as that share is already counted."""
        default_w = self.allotment.default_w
        return self.reserved_w if default_w is None else min(default_w, self.reserved_w)

    def allowed_w(self, now_ms: int, lowered: safety.Lowering = lambda same: same) -> float:
        """Return the highest limit that may be in force."""
        return safety.count(replace(lowered(self.allotment), disobeys=False), self.max_w, ()).at(now_ms)

    @property
    def id(self) -> str:
        """The point's id."""
        return self.allotment.id

    @property
    def max_w(self) -> int:
        """The most power that the point can deliver.

        A session that began before the point's power was lowered may still take the former maximum.
        """
        point = self.point
        return (
            point.spec.max_power_w if point.session is None else max(point.spec.max_power_w, point.session.max_power_w)
        )

    @property
    def min_w(self) -> int:
        """The least power with which a car charges at the point."""
        return min(self.least_w, self.max_w)

    @property
    def ampere_w(self) -> int:
        """The power of one ampere on each of the point's phases."""
        return self.wiring.voltage_v * self.wiring.phases

    @property
    def has_station(self) -> bool:
        """Whether limits are sent by OCPP."""
        return self.wiring.station_id is not None

    @property
    def is_managed(self) -> bool:
        """Whether the point is trusted to keep its limits."""
        return safety.is_managed(self.allotment)

    @property
    def floor_w(self) -> int:
        """The power that the point has without a grant, or is about to have."""
        return max(safety.floor_w(self.allotment, self.max_w), self.reserved_w)

    @property
    def grant(self) -> Grant | None:
        """The last grant, if it is the session's."""
        grants = self.allotment.grants
        return grants[-1] if grants and self.session is not None and grants[-1].session_id == self.session.id else None

    def share(self, now_ms: int) -> Share:
        """Return the share last granted to the session, as applicable from ``now_ms`` on."""
        if (grant := self.grant) is None:
            return Share.of(self.allotment.default_w or 0)
        if grant.until_ms is not None and grant.until_ms <= now_ms:
            return Share.of(grant.tail_w)
        return Share(grant.power_w, grant.until_ms, grant.tail_w)

    @property
    def needed_wh(self) -> int | None:
        """The part of the driver's requested energy that is still missing; None if no energy was requested."""
        session = self.session
        if session is None or session.wanted_wh is None:
            return None
        return 0 if self.stopped is not None else max(0, session.wanted_wh - session.energy_wh)

    def has_just_enough(self) -> bool:
        """Whether the last reading has just completed the driver's wanted energy."""
        had_enough = self.had_enough
        self.had_enough = self.needed_wh == 0
        return self.had_enough and not had_enough


def _differs(record: object, members: dict[str, Any]) -> bool:
    return any(getattr(record, name) != value for name, value in members.items())


class Stations(Protocol):
    """The charging stations of a node."""

    def place_of(self, point_id: str) -> tuple[str, int] | None:
        """Return the station and connector of a point, or None for a point without a station."""

    def is_ready(self, station_id: str) -> bool:
        """Whether a station takes calls."""

    async def set_default(self, slot: Slot, power_w: int) -> Outcome:
        """Set the power that a connector offers without a grant.

        Unless the allotment ``is_cleared``, also make sure that no foreign profile overrides this default.
        """

    async def set_grant(self, slot: Slot, session: Session, grant: Grant) -> Outcome:
        """Set the limit of a session's transaction."""

    async def clear_grant(self, slot: Slot) -> Outcome:
        """Let a connector return to its default."""

    async def ask_power(self, slot: Slot) -> bool:
        """Have a station report a connector's power now. Returns whether it will."""

    def authorized_ms(self, slot: Slot) -> int:
        """Return when the station was last told that a card may charge, if no transaction has followed; else 0."""

    def forget(self, slot: Slot) -> None:
        """Have the station's settings read again before the next default, and the failed settings tried again."""

    async def release(self, station_id: str, connector: int) -> Outcome:
        """Remove all limits of a connector that no longer belongs to a site."""

    def warn(self, station_id: str, text: str | None, former: str | None) -> None:
        """Replace a warning about a station."""
