"""The options of a search for the capacity, and the overrides that turn the scenario into a step."""

import shlex
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING

from nodes.util.documents import DocumentError
from sim.errors import BadSweep
from sim.scenario.limits.parser import Limit
from sim.scenario.limits.terms import COUNTS, OF_REQUESTS, RATE, Figure
from sim.scenario.load import LoadedScenario
from sim.scenario.schema import Scenario
from sim.util.wording import listed, numeral
from sim.worlds.credentials import Credentials

if TYPE_CHECKING:
    from sim.runs.workers import Worker

STEP_S = 5.0
PRECISION = 0.1
WARM_UP_S = 1.0
"""Duration of the load before a step's measured time, in which connections open and the first vehicles get to their
last requests.
"""
COOL_DOWN_S = 0.5
"""Duration of the load after a step's measured time.

Then all vehicles cancel and unplug at once, which must not delay measured requests.
"""
LOWEST_RATE = 1.0
"""Lowest arrival rate, in vehicles a second. At lower rates a step has too few requests to judge."""
_HIGHEST_RATE = 1e6
"""Highest arrival rate that an option may name, in vehicles a second."""
_DEFAULT_LATENCY = Limit(limit="p99(latency_ms) < 250")
_DEFAULT_ERRORS = Limit(limit="goodput >= 99 % * offered")
_OF_ERRORS = frozenset({"goodput", "unavailable", "unknown", "timed_out"})


def _check_range(option: str, value: float | None, *, low: float, high: float) -> None:
    """Raise ``BadSweep`` if an option is given, and its value is outside the range."""
    if value is not None and not low <= value <= high:
        raise BadSweep(f"{option}: expected {numeral(low)} to {numeral(high)}, found {numeral(value)}")


@dataclass(frozen=True, slots=True, kw_only=True)
class CapacityPlan:
    """All options of a search. Rates are vehicles a second. Raises ``BadSweep`` for invalid options."""

    scenario: Path
    changes: Sequence[str] = ()
    mode: str = "virtual"
    """Mode of the steps: ``virtual``, ``local``, or ``remote`` with ``targets``."""
    targets: Sequence[str] = ()
    credentials: Credentials = field(default_factory=Credentials)
    live_nodes: bool = False
    """Whether targets that are in real use are tested too."""
    where_words: Sequence[str] = ()
    """The options that name targets, credentials and workers, for ``command``."""
    workers: Sequence[Worker] | None = None
    """Workers that play the vehicles of every step (``load_workers``), or None to use this process."""
    out: Path | None = None
    step_s: float = STEP_S
    """Measured time of each step."""
    start_rate: float | None = None
    max_rate: float | None = None
    precision: float | None = None
    """Precision of the search, which ends when the lowest failed rate is at most this share above the highest rate that
    held.

    None means ``PRECISION``, as far as three minutes allow.
    """

    def __post_init__(self) -> None:
        _check_range("--step-s", self.step_s, low=0.5, high=3_600)
        _check_range("--max-rate", self.max_rate, low=LOWEST_RATE, high=_HIGHEST_RATE)
        _check_range("--start-rate", self.start_rate, low=LOWEST_RATE, high=self.max_rate or _HIGHEST_RATE)
        _check_range("--precision", self.precision, low=0.02, high=1)

    @property
    def command(self) -> str:
        """The command that repeats the search."""
        words = ["recarga", "capacity", str(self.scenario), *self.where_words]
        words += ["--mode", "local"] if self.mode == "local" else []
        for change in self.changes:
            words += ["--set", change]
        for option, value in self._numbers.items():
            if value is not None and (option, value) != ("--step-s", STEP_S):
                words += [option, numeral(value, grouped=False)]
        return shlex.join(words)

    @property
    def _numbers(self) -> dict[str, float | None]:
        return {
            "--step-s": self.step_s,
            "--max-rate": self.max_rate,
            "--start-rate": self.start_rate,
            "--precision": self.precision,
        }

    @property
    def load_s(self) -> float:
        """Time during which vehicles arrive in a step."""
        return WARM_UP_S + self.step_s + COOL_DOWN_S

    def changes_at(self, scenario: Scenario, rate: float, scale: float = 1.0) -> list[str]:
        """Return the overrides that turn the scenario into a step at ``rate``.

        ``scale`` is the speed of the nodes' clocks.
        """
        has_cpu = self.mode != "virtual" or "cpu" in scenario.virtual.model_fields_set
        given = [key for key in ("users", "rate_per_s") if getattr(scenario.fleet, key)]
        return [
            *self.changes,
            *([] if has_cpu else ["virtual.cpu=default"]),
            f"fleet.rate_per_h={rate * 3_600 / scale:f}",
            "fleet.arrivals=[{from_s: 0, weight: 1}]",
            *(f"fleet.{key}=null" for key in ("ramp", "only", *given)),
            f"time.duration_s={self.load_s * scale:f}",
            "time.drain_s=0",
            f"time.scale={scale:f}",
            "fleet.crowds=[]",
            "faults=[]",
            "random_faults={}",
            "slo=[]",  # they are judged over the measured time only
        ]


def check_has_rate(loaded: LoadedScenario) -> None:
    """Raise ``DocumentError`` if the scenario's vehicles don't come at a single rate that could be raised."""
    scenario = loaded.scenario
    instead = "capacity raises fleet.rate_per_h, so it can't use"
    if scenario.fleet.replay is not None:
        raise DocumentError([loaded.problem(("fleet", "replay"), f"{instead} recorded sessions", on_key=True)])
    if scenario.visited_sites:
        place = ("network", "sites", scenario.network.sites.index(scenario.visited_sites[0]))
        message = f"{instead} sites with a demand of their own; for the number of chargers, use recarga sweep"
        raise DocumentError([loaded.problem(place, message)])
    if not scenario.fleet.mean_vehicles(scenario.time.duration_s):
        message = f"{instead} a scenario without vehicles; for the number of stations, use recarga sweep"
        raise DocumentError([loaded.problem(("fleet", "vehicles"), message)])


def limits_of(scenario: Scenario) -> list[Limit]:
    """Return the limits that a step must keep: the scenario's strict limits about requests, or else the defaults.

    A limit on errors is added if there is none, because a node that turns requests away answers quickly.
    """
    own = [limit for limit in scenario.slo if _is_used(limit)]
    has_errors = any(figure.name in _OF_ERRORS for limit in own for figure in limit.comparison.figures)
    return [*(own or [_DEFAULT_LATENCY]), *([] if has_errors else [_DEFAULT_ERRORS])]


def _is_used(limit: Limit) -> bool:
    # The search sets the rate and the times itself, and plays no faults.
    return limit.strict and all(map(_is_plain, limit.comparison.figures))


def _is_plain(figure: Figure) -> bool:
    is_of_requests = figure.name in (*COUNTS, *OF_REQUESTS) and not figure.is_of_bystanders
    return is_of_requests and figure.function != RATE and figure.window_s is None


def left_out(scenario: Scenario) -> Iterator[str]:
    """Yield warnings about the scenario's limits and faults that steps leave out."""
    if unused := [limit.limit for limit in scenario.slo if not _is_used(limit)]:
        used = (
            "only strict limits about vehicles' requests, without a rate, a window or bystanders, decide the capacity"
        )
        yield f"{used}, so these are left out: {listed(unused)}"
    if scenario.faults or any(rate.per_hour for _, rate in scenario.random_faults.rates()):
        yield "the scenario's faults are left out: capacity is measured on a network without faults"
