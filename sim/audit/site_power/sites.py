"""Reads ``power.jsonl``, and works out from a site's definition what each of its circuits may carry at a time."""

from collections.abc import Iterator
from dataclasses import dataclass, field
from datetime import UTC, datetime, time, timedelta
from math import inf
from pathlib import Path
from typing import NamedTuple
from zoneinfo import ZoneInfo

import orjson

from sim.errors import AuditError
from sim.records.history import Json

FILE = "power.jsonl"
NOTICE_S = 300.0
"""Time in which a node has to react to a disobeying station, and to a newly announced limit."""
_PHASES = ("L1", "L2", "L3")
_DAYS = ("mon", "tue", "wed", "thu", "fri", "sat", "sun")


class Fuse(NamedTuple):
    """A limit of the grid connection or of a circuit."""

    circuit: str | None
    phase: str | None
    """The phase that the limit applies to. None: all phases together."""
    rated_w: float


class Draw(NamedTuple):
    """A time in which a vehicle's power was constant, or fell exponentially."""

    from_s: float
    until_s: float
    first_w: float
    last_w: float
    point: str
    conduct: str
    """``obeys``, ``disobeys``, or ``unmanaged`` until a profile is in force."""
    shares: dict[int, float]
    """Watts on each fuse per watt of the vehicle, by fuse number."""
    reserved_w: float
    """Power that the vehicle may take without a grant."""
    ampere_w: float
    """The vehicle's power at one ampere."""
    own_limit_a: float = inf
    """Current that an installer's profile allowed before the station joined the site."""
    takes_profiles: bool = False
    """Whether the vehicle's station is known to take some form of charging profile."""

    def power_w(self, at_s: float) -> float:
        """Return the power at a time within the draw."""
        if self.first_w == self.last_w:
            return self.first_w
        return float(
            self.first_w * (self.last_w / self.first_w) ** ((at_s - self.from_s) / (self.until_s - self.from_s))
        )


@dataclass(slots=True)
class AuditedSite:
    """A site with a limit. Times are seconds since the scenario's start."""

    name: str
    node: str
    definition: Json
    start_s: float
    """The scenario's start, in seconds since 1970."""
    lines: dict[str, list[Json]]
    """The site's lines of ``power.jsonl``, by type."""
    fuses: list[Fuse] = field(init=False)
    points: dict[str, Json] = field(init=False)
    """Entries of the definition, by the id without the node."""
    draws: list[Draw] = field(init=False)
    reachable: list[tuple[float, float]] = field(init=False)
    """Times in which the node could talk to all stations."""
    limit_changes_s: list[float] = field(init=False)
    _grid_limits: list[tuple[float, float, float]] = field(init=False)
    """The grid operator's limits: the time from which the stations are bound, the end, and the limit."""
    _meter_values: list[tuple[float, float, float]] = field(init=False)
    """The site meter's values: start and end of the time in which grants may rest on a value, and the value."""

    def __post_init__(self) -> None:
        definition = self.definition
        self.fuses = [Fuse(None, None, self._rating_w(definition, None))]
        circuits: list[Json] = [definition | {"name": None}, *definition.get("circuits", ())]
        for circuit in circuits:
            if circuit["name"] is not None and circuit.get("limit_w") is not None:
                self.fuses.append(Fuse(circuit["name"], None, float(circuit["limit_w"])))
            if circuit.get("limit_a") is not None:
                self.fuses += [Fuse(circuit["name"], phase, self._rating_w(circuit, phase)) for phase in _PHASES]
        entries = [{"point_id": point} if isinstance(point, str) else point for point in definition["points"]]
        self.points = {_slug(entry["point_id"]): entry for entry in entries}
        self.reachable = sorted((line["from_s"], line["until_s"]) for line in self.of("reachable"))
        self.draws = [draw for charge in self.of("charge") if charge["segments"] for draw in self._draws(charge)]
        self._grid_limits = [
            (max(line["from_s"], self._noticed_s(line["taken_s"])), line["until_s"], line["limit_w"])
            for line in self.of("grid_limit")
        ]
        self._meter_values = list(self._lives_of_meter_values())
        edges = {edge for span in (*self._grid_limits, *self._meter_values) for edge in span[:2]}
        self.limit_changes_s = sorted(edges.union(self._weekly_changes_s()) - {inf})

    def of(self, kind: str) -> list[Json]:
        """Return the lines of a type."""
        return self.lines.get(kind, [])

    @property
    def voltage_v(self) -> float:
        """Voltage between a phase and neutral."""
        return float(self.definition.get("voltage_v", 230))

    @property
    def depends_on_clocks(self) -> bool:
        """Whether the site's limit changes, so that grants have to end in time."""
        changing = ("schedule", "load", "solar", "meter")
        return any(self.definition.get(key) for key in changing) or bool(self.of("grid_limit"))

    def phases_of(self, point: str) -> list[str]:
        """Return the grid's phase at each pin of a point."""
        return list(self.points[_slug(point)].get("phases", _PHASES))

    def shares_of(self, point: str, pins: int | None = None) -> dict[int, float]:
        """Return the watts on each fuse per watt of a vehicle that draws on ``pins`` pins, by fuse number."""
        parents = {circuit["name"]: circuit.get("parent") for circuit in self.definition.get("circuits", ())}
        path = [self.points[_slug(point)].get("circuit")]
        phases = self.phases_of(point)[:pins]
        while path[-1] is not None:
            path.append(parents[path[-1]])
        return {
            number: 1.0 if fuse.phase is None else 1 / len(phases)
            for number, fuse in enumerate(self.fuses)
            if fuse.circuit in path and fuse.phase in (None, *phases)
        }

    def limits_w(self, at_s: float) -> list[float]:
        """Return the power that the points may take through each fuse."""
        return [fuse.rated_w if fuse.circuit is not None else self._left_w(fuse, at_s) for fuse in self.fuses]

    def _draws(self, charge: Json) -> Iterator[Draw]:
        point = charge["point"]
        wired = len(self.phases_of(charge["point"]))
        pins = min(charge.get("phases") or wired, wired)
        shares = self.shares_of(point, pins)
        reserved_w = self.points[_slug(point)].get("reserved_w", 0) * pins / wired
        usual = "obeys" if charge.get("obeys", True) else "disobeys"
        conducts = charge.get("conduct") or [usual] * len(charge["segments"])
        is_late = charge.get("has_wrong_clock") and self.depends_on_clocks
        for (from_s, until_s, first_w, last_w, _), stated in zip(charge["segments"], conducts, strict=True):
            conduct = "disobeys" if is_late and stated == "obeys" else stated
            if until_s > from_s and first_w > 0:
                yield Draw(
                    float(from_s),
                    float(until_s),
                    first_w,
                    last_w,
                    point,
                    conduct,
                    shares,
                    reserved_w,
                    pins * self.voltage_v,
                    charge.get("own_limit_a", inf),
                    charge.get("takes_profiles", False),
                )

    def _rating_w(self, entry: Json, phase: str | None, prefix: str = "") -> float:
        """Return the limit of an entry with ``limit_w`` or ``limit_a``, on one phase or on all."""
        limit_w = entry.get(f"{prefix}limit_w")
        limit_a = entry.get(f"{prefix}limit_a")
        phase_w = inf if limit_a is None else float(limit_a) * self.voltage_v
        return phase_w if phase is not None else min(inf if limit_w is None else float(limit_w), 3 * phase_w)

    def _left_w(self, fuse: Fuse, at_s: float) -> float:
        """Return the grid connection's power that is left for the points, after lower limits and the building."""
        local = datetime.fromtimestamp(self.start_s + at_s, self._zone)
        minute = local.weekday() * 1_440 + local.hour * 60 + local.minute
        lower = [scheduled for scheduled in self.definition.get("schedule", ()) if _is_in_force(scheduled, minute)]
        lower += [{"limit_w": limit_w} for from_s, until_s, limit_w in self._grid_limits if from_s <= at_s < until_s]
        limit_w = min([fuse.rated_w, *(self._rating_w(scheduled, fuse.phase) for scheduled in lower)])
        share = 1 if fuse.phase is None else 1 / 3
        load_w, solar_w = (_curve_w(self.definition.get(key, ()), minute) for key in ("load", "solar"))
        if (meter := self.definition.get("meter")) is None:
            return max(0.0, limit_w - share * (load_w - solar_w))
        firm_w = min(limit_w - share * load_w, self._rating_w(meter, fuse.phase, "firm_"))
        lent_w = [
            limit_w - share * value_w for from_s, until_s, value_w in self._meter_values if from_s <= at_s < until_s
        ]
        return max(0.0, firm_w, *lent_w)

    def _noticed_s(self, told_s: float | None) -> float:
        """Return when the node has had the time to pass on what it was told, to all stations."""
        if told_s is None:
            return inf
        spans = ((max(from_s, told_s) + NOTICE_S, until_s) for from_s, until_s in self.reachable)
        return next((due_s for due_s, until_s in spans if due_s <= until_s), inf)

    def _lives_of_meter_values(self) -> Iterator[tuple[float, float, float]]:
        """Yield each meter value with its period of validity.

        A value counts until its maximum age, or until the node has had the time to act on a later value.
        """
        replaced_s = inf
        for line in reversed(self.of("meter")):
            stale_s = line["at_s"] + self.definition["meter"].get("max_age_s", 600)
            yield line["at_s"], min(stale_s, replaced_s), line["power_w"]
            replaced_s = min(replaced_s, self._noticed_s(line["at_s"]))

    @property
    def _zone(self) -> ZoneInfo:
        return ZoneInfo(self.definition.get("time_zone") or "UTC")

    def _weekly_changes_s(self) -> Iterator[float]:
        """Yield the times at which schedule and curves may change while vehicles charge, also because the clocks do."""
        entries = [entry for key in ("schedule", "load", "solar") for entry in self.definition.get(key, ())]
        minutes = {_minute(entry[key]) % 1_440 for entry in entries for key in ("start", "end") if key in entry}
        if not minutes or not self.draws:
            return
        last_s = max(draw.until_s for draw in self.draws)
        day = datetime.fromtimestamp(self.start_s, UTC).date() - timedelta(days=1)
        for _ in range(int(last_s // 86_400) + 4):
            for minute in minutes.union(range(0, 1_440, 60)):
                for fold in (0, 1):
                    local = datetime.combine(day, time(*divmod(minute, 60), fold=fold), self._zone)
                    yield local.timestamp() - self.start_s
            day += timedelta(days=1)


def _slug(point: str) -> str:
    return point.rpartition(".")[2]


def _minute(text: str) -> int:
    hours, minutes = text.split(":")
    return int(hours) * 60 + int(minutes)


def _minutes_since(entry: Json, minute: int) -> int:
    """Return how long before a minute of the week an entry last started."""
    starts = (_DAYS.index(day) * 1_440 + _minute(entry["start"]) for day in entry.get("days", _DAYS))
    return min((minute - start) % 10_080 for start in starts)


def _is_in_force(limit: Json, minute: int) -> bool:
    return _minutes_since(limit, minute) < ((_minute(limit["end"]) - _minute(limit["start"])) % 1_440 or 1_440)


def _curve_w(steps: list[Json], minute: int) -> float:
    return float(min(steps, key=lambda step: _minutes_since(step, minute))["power_w"]) if steps else 0.0


def read_sites(folder: Path, civil_start_ms: int | None) -> list[AuditedSite]:
    """Return the sites with a limit; none if the run has no such file. Raises ``AuditError``."""
    path = folder / FILE
    if civil_start_ms is None or not path.exists():
        return []
    by_site: dict[str, dict[str, list[Json]]] = {}
    place = str(path)
    try:
        with path.open("rb") as file:
            for number, text in enumerate(file, 1):
                if text.endswith(b"\n"):  # a killed run leaves half a line
                    place = f"{path}:{number}"
                    line = orjson.loads(text)
                    lines = by_site.setdefault(line["site"], {})
                    if "site" not in lines or lines["site"][0]["definition"] is not None:  # only limits are audited
                        lines.setdefault(line["type"], []).append(line)
        sites = []
        for name, lines in by_site.items():
            place = f"{path}: site {name}"
            if (first := lines["site"][0])["definition"] is not None:
                sites.append(AuditedSite(name, first["node"], first["definition"], civil_start_ms / 1000, lines))
    except (OSError, ValueError, TypeError, LookupError, AttributeError) as error:
        raise AuditError(f"{place}: {type(error).__name__}: {error}") from error
    return sites
