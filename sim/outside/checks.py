"""Finds violations in the record of a race. A call without a decision may have won, and is never a violation."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from enum import StrEnum

from sim.measure.columns import Outcome
from sim.outside.races import Race
from sim.outside.servers import Call
from sim.wording import count


class Check(StrEnum):
    """The promises that responses can show, the gravest first."""

    ONE_WINNER = "at most one driver wins a point"
    WHOLE_TRIPS = "a trip gets all of its points or none"
    FAIR_REFUSAL = "a free point is not refused to everybody"
    LISTED = "a point that was won is listed as taken at once"
    SYNCED = "the other lists follow within race.sync_s"
    FREED = "a cancelled point is free again"
    NO_CRASH = "a conflict is not answered with 500"


@dataclass(frozen=True, slots=True)
class Violation:
    """A broken promise."""

    check: Check
    summary: str
    race: Race
    calls: list[Call]
    """The fewest calls that show it."""


def violations_of(races: Sequence[Race]) -> list[Violation]:
    """Return the violations, the gravest first, and among those the one with the smallest crowd."""
    found = [each for race in races for each in (*_of_attempts(race), *_of_lists(race))]
    return sorted(found, key=lambda each: (list(Check).index(each.check), len(each.race.through)))


def _of_attempts(race: Race) -> Iterator[Violation]:
    winners = race.winners
    if len(winners) > 1:
        summary = f"Double booking: {len(winners)} of {len(race.attempts)} drivers were granted the same point."
        yield Violation(Check.ONE_WINNER, summary, race, winners[:2])
    crashed = [call for call in race.attempts if call.exchanges and call.last.status == 500]
    if winners and crashed:
        summary = "A driver who lost the race got status 500 instead of 409."
        yield Violation(Check.NO_CRASH, summary, race, [winners[0], crashed[0]])
    # Trips may all give way to each other, and a server may not know another's point yet.
    is_owner_asked = race.function == "reserve" and race.owner in race.through
    if is_owner_asked and {call.outcome for call in race.attempts} == {Outcome.REFUSED}:
        summary = f"All {len(race.attempts)} drivers were refused a point that nobody had reserved."
        yield Violation(Check.FAIR_REFUSAL, summary, race, race.attempts)


def _of_lists(race: Race) -> Iterator[Violation]:
    for point in race.points:
        readings = [each for each in race.at_once if each.point is point]
        shown = [each.call.shows_taken(point) for each in readings]
        if False in shown and True not in shown and all(each.call.is_accepted for each in readings):
            check = Check.WHOLE_TRIPS if race.function == "trip" else Check.LISTED
            calls = [readings[0].after, *(each.call for each in readings)]
            yield Violation(check, "A point was granted, and then listed as free.", race, calls)
            return
    is_open = any(call.outcome is Outcome.UNKNOWN for call in race.attempts)
    for reading in race.in_the_end:
        after, is_taken = reading.after, reading.call.shows_taken(reading.point)
        late = f"{reading.call.sent_s - after.done_s:.1f} s"
        calls = [*dict.fromkeys([*race.winners, after]), reading.call]
        if after.function == "cancel":
            if is_taken and not is_open:
                yield Violation(Check.FREED, f"A point was listed as taken {late} after its cancellation.", race, calls)
        elif after.is_accepted and is_taken is False:
            summary = f"{reading.call.target} listed a point as free {late} after it was granted."
            yield Violation(Check.SYNCED, summary, race, calls)
        elif after.outcome is Outcome.REFUSED and is_taken:
            yield Violation(
                Check.WHOLE_TRIPS, f"A refused trip still held one of its points after {late}.", race, calls
            )


def warnings_of(races: Sequence[Race]) -> Iterator[str]:
    """Yield what is no violation, but should be known."""
    attempts = [call for race in races for call in race.attempts if call.exchanges]
    odd = [call for call in attempts if call.outcome is Outcome.REFUSED and call.last.status != 409]
    if odd:
        yield f"{count(len(odd), 'refusal')} had another status than 409, such as {odd[0].last}"
    if unknown := [call for call in attempts if call.outcome is Outcome.UNKNOWN]:
        yield f"{count(len(unknown), 'request')} got no decision and may have won, such as {unknown[0].last}"
    readings = [each for race in races for each in (*race.at_once[:1], *race.in_the_end)]
    if blind := sum(each.call.shows_taken(each.point) is None for each in readings):
        yield f"{count(blind, 'check')} of lists had no result, because no list came or the point was not in it"
