"""Says how rare a fault must be to have escaped the races of a run."""

from collections import Counter
from collections.abc import Collection, Sequence
from dataclasses import dataclass
from math import floor

from sim.studies.outside.checks import is_contest
from sim.studies.outside.record import Kind, Race
from sim.util.wording import count

CROWD = "a crowd for one point"
_ESCAPE = 0.05
"""The chance with which a fault that is said to be ruled out may still have escaped."""


@dataclass(frozen=True, slots=True)
class RaceCount:
    """The races of one kind in which requests were decided while they were under way together."""

    kind: str
    played: int
    rules_out_once_in: int
    """If no race has failed, a fault that strikes once in this many races is ruled out with 95 % confidence."""


def ruled_out(races: int) -> int:
    """Return the largest N for which a fault that strikes once in N races escapes all races in at most 5 % of runs."""
    chance_per_race: float = 1 - _ESCAPE ** (1 / races)
    return floor(1 / chance_per_race)


def race_counts(races: Sequence[Race], failed_steps: Collection[str]) -> list[RaceCount]:
    """Return the number of contests of each kind, crowds first. A pair with a step that never succeeded is no contest."""
    contests = (race for race in races if race.kind in (Kind.CROWD, Kind.PAIR) and is_contest(race))
    tested = (race for race in contests if not any(call.function in failed_steps for call in race.pair))
    kinds = Counter(map(_kind_words, tested))
    ordered = sorted(kinds, key=lambda kind: kind != CROWD)
    return [RaceCount(kind, kinds[kind], ruled_out(kinds[kind])) for kind in ordered]


def _kind_words(race: Race) -> str:
    if race.kind is Kind.PAIR:
        return race.pair_words
    return "a crowd with trips" if race.has_trips else CROWD


def confidence_words(counts: Sequence[RaceCount]) -> str:
    """Return the sentences about what a run without a violation rules out, each after a space."""
    if not counts:
        return ""
    first, *others = counts
    rate = count(first.rules_out_once_in, "race")
    words = f" With 95 % confidence, this rules out a fault that strikes once in {rate} of {first.kind}."
    if others:
        listed = ", ".join(f"{other.kind} ({count(other.played, 'race')})" for other in others)
        words += f" Besides, these kinds were played, whose bounds are in report.html: {listed}."
    return words
