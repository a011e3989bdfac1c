"""``PowerSite``: the power data of a site, shared by the nodes' points files, the model and the log."""

from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from nodes.domain.ids import point_id
from sim.records.history import Json
from sim.records.power_log import PowerLog
from sim.scenario.site_power.billing_periods import BillingPeriod
from sim.scenario.site_power.power import Power
from sim.scenario.week import Step

if TYPE_CHECKING:
    from nodes.features.site_power.limits import SiteLimits

Loads = tuple[tuple[int, float], ...]
ONE_PHASE_W_MAX = 7_400
"""Maximum power on one phase: 32 A at 230 V, as chargers and cars are labelled."""


@dataclass(slots=True)
class PowerSite:
    """Points whose power is counted together. Only with a ``definition`` do they share a limit."""

    name: str
    slug: str
    node_id: str | None
    """The node that owns the points. None: the points are on several nodes."""
    points: dict[str, int]
    """Maximum power of each point, by point id."""
    power: Power | None
    start_s: float
    """The scenario's start, in seconds since 1970."""
    definition: Json | None = None
    """The site's entry in the node's points file."""
    limits: list[tuple[float, tuple[float, ...]]] = field(default_factory=list)
    """Steps of the power that the points may take in each row of ``SiteLimits``. Times are seconds after the start."""
    loads: dict[str, Loads] = field(default_factory=dict)
    min_w: dict[str, float] = field(default_factory=dict)
    prices: Sequence[tuple[float, float]] = ()
    """Steps of the energy price. Times are seconds since 1970."""
    ends_s: dict[str, float] = field(default_factory=dict)
    """End of each data file that may end before the run does, by key, in seconds after the start.

    The file's last value holds from then on.
    """
    surcharge_per_kwh: float = 0.0
    """Amount per kWh that ``economics`` adds to the prices."""
    billing_periods: list[BillingPeriod] = field(default_factory=list)
    """The periods of the site's demand charge. The last period ends with ``time.duration_s``."""
    wiring: SiteLimits | None = None
    curves: dict[str, list[Step]] = field(default_factory=dict)
    """Steps of ``load`` and ``solar``, in watts. Times here and in the following fields are seconds after the start."""
    others: list[Step] = field(default_factory=list)
    """The building's load less the solar power."""
    connection: list[Step] = field(default_factory=list)
    """Steps of the maximum power that the grid may give, by the limit and its schedule."""
    file_hours: dict[str, Json] = field(default_factory=dict)
    """``RunSeries.hours`` of each data file, by key."""
    returns: list[tuple[float, ...]] = field(default_factory=list)
    """``Timetable.first_week`` of the site's timetable."""
    tariff_weekdays: list[tuple[int, ...]] = field(default_factory=list)
    """The sets of weekdays to which elements of the points' tariffs, and of their groups' tariffs, are restricted."""
    timetable_s: tuple[float, float] | None = None
    """Begin and end of a timetable whose dates cover only a part of the run."""

    @property
    def connection_shares(self) -> list[float]:
        """The share of a building's or a battery's power that falls on each row of the site's limits."""
        assert self.wiring is not None
        return [0.0 if row.circuit is not None else 1.0 if row.phase is None else 1 / 3 for row in self.wiring.rows]

    def fewer_phases(self, point: str, phases: int | None, vehicle_w: float) -> tuple[int | None, float]:
        """Return the number of phases that a vehicle uses with alternating current, and their share of the point's
        phases.

        The number is None if the vehicle uses all phases. ``phases`` is the number that the vehicle's class sets, if
        any.
        """
        if phases is None and vehicle_w <= ONE_PHASE_W_MAX and self.power is not None and self.power.counts_amperes:
            phases = 1
        if phases is None or self.wiring is None or phases >= (wired := len(self.wiring.points[point].phases)):
            return None, 1.0
        return phases, phases / wired

    def loads_of(self, point: str, phases: int | None) -> Loads:
        """Return the loads that a vehicle at a point puts on the limits' rows. ``phases``: the number used;
        None: all.
        """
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
                "file_hours": self.file_hours,
                "returns": self.returns,
                "tariff_weekdays": self.tariff_weekdays,
                "timetable_s": self.timetable_s,
                "curves": dict(self.curves),
                "connection": self.connection,
                "rated_w": None if self.wiring is None else self.wiring.rows[0].rated_w,
            }
        )
        for from_s, limits_w in self.limits:
            log.write(
                {"type": "limit", "site": self.name, "from_s": from_s, "limit_w": limits_w[0], "limits_w": limits_w}
            )
