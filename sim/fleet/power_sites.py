"""A site of a run as far as power goes: what the nodes' points files, the model and the log have in common."""

from collections.abc import Sequence
from dataclasses import dataclass, field

from nodes.domain.ids import point_id
from sim.history import Json
from sim.power_log import PowerLog
from sim.scenario.power import Power

Loads = tuple[tuple[int, float], ...]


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
            }
        )
        for from_s, limits_w in self.limits:
            log.write(
                {"type": "limit", "site": self.name, "from_s": from_s, "limit_w": limits_w[0], "limits_w": limits_w}
            )
