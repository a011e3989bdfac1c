"""What the drivers of a load test met, one observation at a time. Two load tests are compared by these observations."""

import zlib
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field

import orjson

from sim.measure.columns import Outcome
from sim.measure.drivers.vehicle_outcomes import GOT_ONE, LOOKED, SERVED, waiting_time_s
from sim.measure.load_samples import arrivals_end_s
from sim.measure.node_record import Usage
from sim.measure.propagation.lags import Propagation
from sim.measure.recording import Recording
from sim.measure.request_table import labels_of
from sim.records.history import Json
from sim.scenario.schema import Scenario

Label = Sequence[str]
"""An observation's kind, and then its tags as a limit writes them: ``("reserve", "class.taxi", "local")``."""
_TIME_DIGITS = 4
_VALUE_DIGITS = 2
"""Further decimals would only make a sweep's files larger."""
_QUIET_REQUESTS_PER_S = 50
"""Below this rate, a node's CPU time is mostly that of idling. The CPU time per request is taken as if at this rate."""


@dataclass(slots=True)
class Series:
    """Observations of one sort, in columns. A larger value is worse."""

    at: list[float] = field(default_factory=list)
    """The share of the load's duration that had passed."""
    driver: list[int] = field(default_factory=list)
    value: list[float] = field(default_factory=list)
    label: list[int] = field(default_factory=list)
    """Indexes into ``labels``."""
    labels: list[Label] = field(default_factory=list)

    @classmethod
    def of(cls, rows: Iterable[tuple[float, int, float, tuple[str, ...]]]) -> Series:
        """Return the series of observations that are given as time, driver, value and label."""
        series = cls()
        indexes: dict[tuple[str, ...], int] = {}
        for at, driver, value, label in rows:
            series.at.append(round(at, _TIME_DIGITS))
            series.driver.append(driver)
            series.value.append(round(value, _VALUE_DIGITS))
            series.label.append(indexes.setdefault(label, len(indexes)))
        series.labels = list(indexes)
        return series


@dataclass(frozen=True, slots=True)
class Observations:
    """All observations of one run, and the figures that only a whole run has."""

    requests: Series
    """Each attempt's wait in ms since the first attempt was due. Before the kind, a label has the outcome,
    with a refusal's reason.

    A failure counts as waiting for the whole timeout, so that failing quickly is no gain.
    """
    unserved: Series
    """1 for each visit that got no charger, else 0."""
    charger_waits_s: Series
    missed_energy: Series
    """The per cent of the wanted energy that a vehicle didn't get, although the vehicle charged."""
    staleness_ms: Series
    """The lag of each change at each holder."""
    totals: dict[str, float]
    """The figures of ``sim.studies.gate.totals`` that the run has."""

    def to_bytes(self) -> bytes:
        """Return the observations as a sweep stores them."""
        return zlib.compress(orjson.dumps(self))

    @classmethod
    def from_bytes(cls, stored: bytes) -> Observations:
        """Read the result of ``to_bytes``. Raises ``zlib.error`` for a damaged file."""
        members = orjson.loads(zlib.decompress(stored))
        totals = members.pop("totals")
        if members["staleness_ms"]["labels"] == [["view"]]:  # up to 0.15.0: drivers' reads, which no lag compares with
            members["staleness_ms"] = {}
        return cls(**{name: Series(**columns) for name, columns in members.items()}, totals=totals)


def observe(
    scenario: Scenario,
    recording: Recording,
    propagation: Propagation,
    usage: Usage | None,
    fates: Iterable[Json],
) -> Observations:
    """Return the observations of a run. ``fates`` are the history's lines about the vehicles' outcomes."""

    def passed(civil_ms: int) -> float:
        return (civil_ms - recording.begin.civil_start_ms) / 1000 / scenario.time.duration_s

    unserved = []
    charger_waits = []
    missed_energy = []
    for line in fates:
        visit = line["value"]
        if visit["fate"] == LOOKED:
            continue
        at = passed(visit.get("decided_ms", line["civil_ms"]))
        vehicle = line["vehicle"]
        label = ("visit", f"class.{line['class']}")
        unserved.append((at, vehicle, float(visit["fate"] not in GOT_ONE), label))
        if visit["fate"] == SERVED:
            charger_waits.append((at, vehicle, waiting_time_s(visit), label))
            got_share = visit["energy_wh"] / visit["wanted_wh"] if visit.get("wanted_wh") else 1
            missed_energy.append((at, vehicle, 100 * max(0, 1 - got_share), label))
    load_s = scenario.time.duration_s / recording.begin.scale
    stale = (  # the lags of one commit share their luck, as the requests of one driver do
        (lag.from_s / load_s, round(lag.from_s * 1e6), lag.age_ms(), ("change",)) for lag in propagation.lags
    )
    return Observations(
        request_series(scenario, recording),
        Series.of(unserved),
        Series.of(charger_waits),
        Series.of(missed_energy),
        Series.of(stale),
        totals_of(scenario, recording, usage),
    )


def request_series(scenario: Scenario, recording: Recording) -> Series:
    """Return ``Observations.requests``."""
    operations = recording.operations
    load_ns = scenario.time.duration_s / recording.begin.scale * 1e9
    errors = list(operations.errors)
    rows = []
    for row, (outcome, *others) in enumerate(labels_of(operations)):
        is_refused = operations.outcome[row] == Outcome.REFUSED  # some refusals wait for the disk, and others don't
        label = (f"{outcome} ({errors[operations.error[row]]})" if is_refused else outcome, *others)
        due_ns = operations.first_due_ns(row)
        least_ms = scenario.client.timeout_ms if operations.outcome[row] > Outcome.REFUSED else 0
        wait_ms = max(least_ms, (operations.done_ns[row] - due_ns) / 1e6)
        rows.append((due_ns / load_ns, operations.vehicle[row], wait_ms, label))
    return Series.of(rows)


def totals_of(scenario: Scenario, recording: Recording, usage: Usage | None) -> dict[str, float]:
    """Return ``Observations.totals``."""
    operations = recording.operations
    played_s = arrivals_end_s(scenario, recording)
    real_s = max(played_s / recording.begin.scale, 1e-9)
    is_aborted = recording.end is not None and recording.end.aborted_by is not None
    totals = {"played_share": played_s / scenario.time.duration_s if is_aborted else 1.0}
    if recording.begin.users:  # in an open model, the rate is an input
        totals["decided_per_s"] = sum(outcome <= Outcome.REFUSED for outcome in operations.outcome) / real_s
    if usage is not None and (cpu_share := usage.highest("mean_cpu_share", skips_gaps=True)) is not None:
        totals["cpu_ms_per_request"] = 1000 * cpu_share / max(len(operations) / real_s, _QUIET_REQUESTS_PER_S)
    if usage is not None and (memory_mb := usage.highest("peak_memory_mb", skips_gaps=True)):
        totals["peak_memory_mb"] = memory_mb
    generator = next((used for used in recording.resources if used.name == "vehicles"), None)
    if generator is not None and operations:
        totals["generator_ms_per_request"] = 1000 * generator.cpu_s / len(operations)
        late_ns = sum(operations.sent_ns) - sum(operations.intended_ns)
        totals["generator_late_ms"] = late_ns / 1e6 / len(operations)
    return totals
