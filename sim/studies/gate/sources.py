"""The sorts of observation that the gate judges, and the blocks of time in which they fall."""

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, replace

from sim.measure.columns import Outcome
from sim.measure.observations import Observations, Series

BLOCKS = 40
"""Number of blocks of time in a run. Fewer couldn't show a harm to a part of the load; more wouldn't be independent."""
BLOCKS_OF_A_TENTH = BLOCKS // 10
ERRORS = (Outcome.UNAVAILABLE.word, Outcome.UNKNOWN.word)


@dataclass(frozen=True, slots=True)
class Source:
    """One sort of observation."""

    name: str
    words: str
    """What is measured; for a source without a unit, what happened."""
    unit: str = ""
    """Empty if an observation is 1 for yes and 0 for no."""
    margin: float = 0.0
    """The largest lasting difference that nobody would notice."""
    met: str = ""
    """What the victims of a short harm met, with the fields ``values`` and ``subject``."""
    is_of_whole_run: bool = False
    """Whether a run is a single block, because a queue or a shared feeder keeps its luck for the whole run."""


FAILED = Source("failed", "failed")
NOT_ACCEPTED = Source("not_accepted", "were not accepted")
UNSERVED = Source("unserved", "got no charger")
WAIT = Source("wait_ms", "wait", "ms", 0.5, "drivers waited {values} for {subject}")
STALENESS = Source("staleness_ms", "staleness", "ms", 10, "changes were missing from other nodes' views for {values}")
CHARGER_WAIT = Source("charger_wait_s", "wait for a charger", "s", 5, "drivers waited {values} for a charger", True)
MISSED_ENERGY = Source("missed_energy", "missed energy", "%", 0.5, "drivers missed {values} of their energy", True)
WAVE = Source("wave", "wave of refusals", "drivers", 0.1, "drivers were turned away", True)
OF_GRANTS = (NOT_ACCEPTED, UNSERVED, WAVE)
"""The sources in which a node that books a point twice looks good."""

Run = dict[Source, Series]
Pairs = Sequence[tuple[Run, Run]]
"""The replications of one setting, each before and after."""


def sources_of(observed: Observations) -> Run:
    """Return a run's series, in the order in which findings are named."""
    requests = observed.requests
    outcomes = [requests.labels[label][0] for label in requests.label]
    by_kind = replace(requests, labels=[label[1:] for label in requests.labels])
    not_accepted = replace(by_kind, value=[outcome != Outcome.ACCEPTED.word for outcome in outcomes])
    return {
        FAILED: replace(by_kind, value=[outcome in ERRORS for outcome in outcomes]),
        NOT_ACCEPTED: not_accepted,
        UNSERVED: observed.unserved,
        # Refusals are often quick, and would make a refusing node look fast. So each outcome is a kind of its own.
        WAIT: replace(requests, labels=[(f"{outcome} {kind}", *tags) for outcome, kind, *tags in requests.labels]),
        STALENESS: observed.staleness_ms,
        CHARGER_WAIT: observed.charger_waits_s,
        MISSED_ENERGY: observed.missed_energy,
        WAVE: _waves(not_accepted, observed.unserved),
    }


def _waves(*setbacks: Series) -> Series:
    """Return, for each driver in each tenth of the load, the number of drivers who were turned away then.

    The value is 0 for a driver who was not turned away.
    """
    times: dict[tuple[int, int], float] = {}
    victims: set[tuple[int, int]] = set()
    for series in setbacks:
        for at, driver, is_setback in zip(series.at, series.driver, series.value, strict=True):
            key = block_of(at) // BLOCKS_OF_A_TENTH, driver
            if is_setback:
                victims.add(key)
            if is_setback or key not in times:
                times[key] = at
    sizes = Counter(tenth for tenth, _ in victims)
    return Series.of((at, key[1], sizes[key[0]] * (key in victims), ("all",)) for key, at in times.items())


def block_of(at: float) -> int:
    """Return the block of a share of the load's duration. The last block also has what came after the load."""
    return min(BLOCKS - 1, max(0, int(at * BLOCKS)))


@dataclass(frozen=True, slots=True)
class Leeway:
    """The differences that the rules let pass."""

    tolerance: float
    """The share by which a value, or the odds of exceeding a value, may rise."""
    wait_margin_ms: float = WAIT.margin

    def margin(self, source: Source) -> float:
        """Return the margin of a lasting difference."""
        return self.wait_margin_ms if source is WAIT else source.margin
