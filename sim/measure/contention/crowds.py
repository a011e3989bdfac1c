"""What became of the crowds: how many were played, who won, and how long the sending and the responses took."""

from collections import Counter
from collections.abc import Collection, Iterator
from dataclasses import dataclass

from sim.measure.columns import TOO_MANY, Operations, Outcome
from sim.measure.recording import Recording
from sim.scenario.schema import Scenario
from sim.util.statistics.samples import percentile

RANDOM = "fleet.crowds_per_hour"


@dataclass(frozen=True, slots=True)
class CrowdFigures:
    """The results of one entry of ``fleet.crowds``, or of all random crowds."""

    key: str
    """The scenario's key: ``fleet.crowds[0]``, or ``fleet.crowds_per_hour``."""
    drivers: int
    """Number of drivers in one crowd."""
    asked: float
    """Number of crowds that the scenario asks for; the mean number for random crowds."""
    played: int
    """Number of crowds in which every driver has asked."""
    refused_crowds: int
    """Number of crowds in which the point's owner refused every driver."""
    sending_ms: float | None
    """Longest time from a crowd's first request to its last."""
    won: int
    lost: int
    turned_away: int
    """Number of drivers whom a node turned away as too many."""
    unanswered: int
    """Number of drivers who got no response from the point's owner for another reason, such as a timeout."""
    p50_ms: float | None
    p99_ms: float | None
    """99th percentile of the decided requests' latency, from the time at which each request was due."""


def entry_key(entry: int | None) -> str:
    """Return the scenario's key of an entry of ``fleet.crowds``, or for None that of the random crowds."""
    return RANDOM if entry is None else f"fleet.crowds[{entry}]"


def crowd_figures(scenario: Scenario, recording: Recording) -> list[CrowdFigures]:
    """Return the figures of the listed crowds, and then of the random crowds."""
    if not recording.begin.marks_crowds:
        return []
    duration_s = scenario.time.duration_s
    rows = recording.crowd_rows
    operations = recording.operations
    found = [
        _figures(entry_key(entry), crowd.drivers, crowd.count(duration_s), rows[entry].values(), operations)
        for entry, crowd in enumerate(scenario.fleet.crowds)
    ]
    if mean := scenario.crowds_per_hour * duration_s / 3600:
        found.append(_figures(RANDOM, scenario.crowd_size, mean, rows[None].values(), operations))
    return found


def _figures(
    key: str, drivers: int, asked: float, crowds: Collection[list[int]], operations: Operations
) -> CrowdFigures:
    """Return the figures of some crowds, each given as the rows of its requests."""
    rows = [row for crowd in crowds for row in crowd]
    outcomes = Counter(operations.outcome[row] for row in rows)
    too_many = {operations.errors.get(error) for error in TOO_MANY}
    turned_away = sum(operations.error[row] in too_many for row in rows)
    decided = (row for row in rows if operations.outcome[row] in (Outcome.ACCEPTED, Outcome.REFUSED))
    latencies_ms = sorted((operations.done_ns[row] - operations.intended_ns[row]) / 1e6 for row in decided)
    sending_ms = ((operations.sent_ns[crowd[-1]] - operations.sent_ns[crowd[0]]) / 1e6 for crowd in crowds)
    return CrowdFigures(
        key=key,
        drivers=drivers,
        asked=asked,
        played=sum(len(crowd) == drivers for crowd in crowds),
        refused_crowds=sum(all(operations.outcome[row] == Outcome.REFUSED for row in crowd) for crowd in crowds),
        sending_ms=max(sending_ms, default=None),
        won=outcomes[Outcome.ACCEPTED],
        lost=outcomes[Outcome.REFUSED],
        turned_away=turned_away,
        unanswered=outcomes[Outcome.UNAVAILABLE] + outcomes[Outcome.UNKNOWN] - turned_away,
        p50_ms=percentile(latencies_ms, 0.5) if latencies_ms else None,
        p99_ms=percentile(latencies_ms, 0.99) if latencies_ms else None,
    )


def unplayed_crowds(crowds: list[CrowdFigures]) -> Iterator[str]:
    """Yield a reason for the verdict ``INVALID`` for each entry of ``fleet.crowds`` that wasn't played as written."""
    for entry in crowds:
        if entry.key != RANDOM and entry.played < entry.asked:
            yield (
                f"only {entry.played:,} of the {entry.asked:,} crowds of {entry.key} were played, because unfinished "
                "crowds wanted all the time within the point's horizon_s"
            )
