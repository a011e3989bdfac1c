"""A site of a run as far as power goes: what the nodes' points files, the model and the log have in common."""

from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from nodes.domain.ids import point_id
from sim.history import Json
from sim.power_log import PowerLog
from sim.scenario.billing_periods import BillingPeriod
from sim.scenario.power import Power
from sim.scenario.week import Step

if TYPE_CHECKING:
    from nodes.sites.limits import SiteLimits

Loads = tuple[tuple[int, float], ...]
ONE_PHASE_W_MAX = 7_400
"""32 A at 230 V, as chargers and cars are labelled."""


@dataclass(slots=True)
class PowerSite:
    """Points whose power is counted together. Only with a ``definition`` do they share a limit."""

    name: str
    slug: str
    node_id: str | None
    """None: the points are on several nodes."""
    points: dict[str, int]
    """Highest power by id."""
    power: Power | None
    start_s: float
    """The scenario's start, in seconds since 1970."""
    definition: Json | None = None
    """Its entry in the node's points file."""
    limits: list[tuple[float, tuple[float, ...]]] = field(default_factory=list)
    """What the points may take in each row of ``SiteLimits``, from seconds after the start on."""
    loads: dict[str, Loads] = field(default_factory=dict)
    min_w: dict[str, float] = field(default_factory=dict)
    prices: Sequence[tuple[float, float]] = ()
    """From seconds since 1970 on."""
    ends_s: dict[str, float] = field(default_factory=dict)
    """Where its files end before the run may, by key, in seconds after the start. The last value holds from then on."""
    surcharge_per_kwh: float = 0.0
    """What ``economics`` adds to the prices."""
    billing_periods: list[BillingPeriod] = field(default_factory=list)
    """The periods of its demand charge. The last ends with ``time.duration_s``."""
    wiring: "SiteLimits | None" = None
    curves: dict[str, list[Step]] = field(default_factory=dict)
    """The watts of ``load`` and ``solar``. This and the following: from seconds after the start on."""
    others: list[Step] = field(default_factory=list)
    """The building's load less the solar power."""
    connection: list[Step] = field(default_factory=list)
    """The most that the grid may give, by the limit and its schedule."""

    @property
    def connection_shares(self) -> list[float]:
        """For each row of its limits: the watts there per watt of a building or a battery."""
        assert self.wiring is not None
        return [0.0 if row.circuit is not None else 1.0 if row.phase is None else 1 / 3 for row in self.wiring.rows]

    def fewer_phases(self, point: str, phases: int | None, vehicle_w: float) -> tuple[int | None, float]:
        """Return the phases of a vehicle that charges with alternating current, and their share of the point's.

        None: it uses all. ``phases``: those of its class, if that names them.
        """
        if phases is None and vehicle_w <= ONE_PHASE_W_MAX and self.power is not None and self.power.counts_amperes:
            phases = 1
        if phases is None or self.wiring is None or phases >= (wired := len(self.wiring.points[point].phases)):
            return None, 1.0
        return phases, phases / wired

    def loads_of(self, point: str, phases: int | None) -> Loads:
        """Return what a vehicle on so many phases loads; None: on all."""
        return self.loads[point] if phases is None or self.wiring is None else self.wiring.loads(point, phases)

    def log(self, log: PowerLog) -> None:
        """Record the site and its limits."""
        log.write(
            {
                "type": "site",
                "site": self.name,
                "id": self.slug if self.node_id is None else point_id(self.node_id, self.slug),
                "node": self.node_id,
                "definition": self.definition,
                "points": self.points,
                "loads": self.loads,
                "prices": [(from_s - self.start_s, price) for from_s, price in self.prices],
                "demand_charge_per_kw": None if self.power is None else self.power.demand_charge_per_kw,
                "ends_s": self.ends_s,
                "curves": dict(self.curves),
                "connection": self.connection,
                "rated_w": None if self.wiring is None else self.wiring.rows[0].rated_w,
            }
        )
        for from_s, limits_w in self.limits:
            log.write(
                {"type": "limit", "site": self.name, "from_s": from_s, "limit_w": limits_w[0], "limits_w": limits_w}
            )
