"""Finds violations in the record of a race, and the promises that the race has tested."""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from enum import StrEnum
from http import HTTPStatus

from sim.measure.columns import Outcome
from sim.studies.outside.mqtt import METHOD
from sim.studies.outside.record import CANCELLED_TWICE, Call, Kind, Point, Race, Reading
from sim.studies.outside.sequences.booking_ids import plain_reservations, sharing_an_id
from sim.util.wording import count

SAME_ID = (
    "Same id: two drivers held bookings at the same time, and the server had given both the same id. "
    "The server doesn't tell their cancellations apart, so one driver can cancel the other's booking."
)


class Check(StrEnum):
    """The promises that can be checked from responses alone, the gravest first."""

    CHECKED = "a taken point is refused when nobody else is asking"
    ONE_WINNER = "at most one driver wins a point"
    RELEASED_ONCE = "a cancellation doesn't free the next driver's place"
    REPEATED = "a repeated booking or cancellation frees no further place"
    KEPT = "bookings of different points don't overwrite each other"
    NO_HANG = "the server keeps answering"
    DURABLE = "an acknowledged booking survives a crash"
    WHOLE_TRIPS = "a trip gets all of its points or none"
    WHOLE_AFTER_CRASH = "no trip stays half booked after a crash"
    FAIR_REFUSAL = "a free point is not refused to everybody"
    LISTED = "a point that was won is listed as taken at once"
    SYNCED = "the other lists follow within race.sync_s"
    FREED = "a cancelled point is free again"
    NO_CRASH = "a conflict is not answered with 500"

    @property
    def unit(self) -> str:
        """The kind of attempt that tests this promise, as counted in reports."""
        if self in (Check.CHECKED, Check.RELEASED_ONCE, Check.REPEATED):
            return "probe"
        return "kill" if self in _OF_CRASHES else "race"


_NO_RACE = "Nothing else was under way, so this is no race."
_OF_CRASHES = (Check.DURABLE, Check.WHOLE_AFTER_CRASH)


@dataclass(frozen=True, slots=True)
class Violation:
    """A broken promise."""

    check: Check
    summary: str
    race: Race
    calls: list[Call]
    """The smallest set of calls that shows the violation."""

    @property
    def points(self) -> list[Point]:
        """The points of the calls."""
        return list(dict.fromkeys(point for call in self.calls for point in call.points))


def violations_of(races: Sequence[Race]) -> list[Violation]:
    """Return the violations, sorted by gravity and then by the number of bookings, fewest first."""
    found: list[Violation] = []
    for race in races:
        found += _of_grants(race)
        if race.kind in _FINDERS:
            found += _FINDERS[race.kind](race)
    found += _of_shared_ids(races)

    # If a server has no check at all, its crowds show nothing more.
    unchecked = {violation.calls[-1].function for violation in found if violation.check is Check.CHECKED}

    def is_implied(violation: Violation) -> bool:
        return violation.check in (Check.ONE_WINNER, Check.KEPT) and violation.calls[-1].function in unchecked

    def rank(violation: Violation) -> tuple[int, int]:
        gravity = list(Check).index(violation.check)
        return gravity, len(violation.race.attempts)

    return sorted((violation for violation in found if not is_implied(violation)), key=rank)


def _of_grants(race: Race) -> Iterator[Violation]:
    """Yield a violation if more drivers held a point than the point has places."""
    overbookings = race.overbookings()
    if not overbookings:
        return
    holders = overbookings[0]
    last = holders[-1]
    point = next(point for point in last.points if all(point in call.points for call in holders))
    taken = "that was already taken" if point.places == 1 else f"whose {_places(point)} were all taken"
    if race.kind is Kind.SEQUENCE:
        yield _of_sequence(race, taken)
    elif race.kind is Kind.PAIR:
        yield _of_pair(race)
    elif race.kind is Kind.SPREAD:
        yield _of_lost_booking(race, holders, taken)
    elif race.kind is Kind.PROBE and point.was_contested:
        summary = f"Double booking: after drivers had raced for a point {taken}, a further driver was granted it."
        yield Violation(Check.ONE_WINNER, summary, race, holders)
    elif race.kind is Kind.PROBE:
        what = "a trip with a stop" if last.function == "trip" else "a point"
        summary = f"No check: a driver was granted {what} {taken}. {_NO_RACE}"
        yield Violation(Check.CHECKED, summary, race, holders)
    elif race.kind is Kind.HANDOVER and (handover := _handover_before(race, last)):
        won, cancellation = handover
        summary = (
            f"Released twice: a driver got a place that another had cancelled. {_since(holders[-2], last)} later that place "
            "was free again, and a third driver was granted it."
        )
        yield Violation(Check.RELEASED_ONCE, summary, race, [*holders[:-2], won, cancellation, *holders[-2:]])
    elif race.kind is Kind.CRASH and race.killed_s is not None and last.sent_s > race.killed_s:
        summary = f"Lost in a crash: after its restart, {race.owner} granted a point {taken} before."
        yield Violation(Check.DURABLE, summary, race, holders)
    else:
        most = max(len(calls) for calls in overbookings if calls[0].points == holders[0].points)
        has_only_racers = race.kind is Kind.CROWD and holders[0] in race.attempts
        drivers = f"{most} of {len(race.attempts)}" if has_only_racers else str(most)
        same = "the same point" if point.places == 1 else f"a point with {_places(point)}"
        when = "" if point.day is None else " for the same time"
        summary = f"Double booking: {drivers} drivers were granted {same}{when}."
        refused = [call for won in holders[:-1] for call in won.cancellations.values() if call.sent_s < last.done_s]
        if refused:
            summary += " A cancellation in between was refused, so no place had become free."
        yield Violation(Check.ONE_WINNER, summary, race, [*holders[:-1], *refused, last])


def _of_pair(race: Race) -> Violation:
    """Return the violation of two simultaneous steps whose result fits neither of their orders."""
    point = race.points[0]
    room = "one place" if point.places == 1 else _places(point)
    summary = (
        f"Race of {race.pair_words}: {len(race.excess)} drivers then held a point with {room}. "
        "Neither order of the two requests explains that."
    )
    check = Check.REPEATED if race.pair_words == CANCELLED_TWICE else Check.ONE_WINNER
    return Violation(check, summary, race, race.steps)


def _of_lost_place(race: Race) -> Iterator[Violation]:
    for call in race.rebookings:
        if call.is_refused:
            summary = f"Race of {race.pair_words}: a place stayed taken after all bookings had been cancelled."
            summary += " The cancellations, and the bookings of the other places, are not shown."
            yield Violation(Check.FREED, summary, race, [*race.steps[: race.steps.index(race.pair[-1]) + 1], call])


def _of_sequence(race: Race, taken: str) -> Violation:
    """Return the violation of a sequence, named after the last request that was no ordinary booking."""
    last = race.steps[-1]
    held = next(call.window for call in race.excess if call is not last)
    granted = f"a driver was granted a point {taken}"
    if held is not None and last.window is not None:
        begun = ", which had begun" if race.began_at else ""
        granted += f", for {last.window.words} beside a booking for {held.words}{begun}"
    change = next((call for call in reversed(race.steps) if call.booking is not None), last)
    if change.is_repeated:
        check = Check.REPEATED
        cause = f"After a repeated {'cancellation' if change.function == 'cancel' else 'booking'},"
    elif change.function == "cancel":
        check = Check.RELEASED_ONCE
        cause = "After the cancellation of another booking,"
    else:
        check = Check.CHECKED
        cause = "When a booking was moved," if change.function == "move" else "No check:"
    return Violation(check, f"{cause} {granted}. {_NO_RACE}", race, race.steps)


def _of_lost_booking(race: Race, holders: list[Call], taken: str) -> Violation:
    """Return the violation of a crowd over different points, with the other booking that was nearest in time."""
    others = [call for call in race.overlapping() if call.is_accepted and call not in holders]
    cancelled = [call for call in others if call.given_up_s < holders[-1].sent_s]
    calls = sorted(cancelled or others, key=lambda call: abs(call.done_s - holders[0].done_s))[:1]
    before = "drivers had booked different points together"
    if cancelled:
        before += ", and some had cancelled"
        calls += calls[0].cancellations.values()
    summary = f"Lost booking: after {before}, a point {taken} was granted again."
    return Violation(Check.KEPT, summary, race, [*calls, *holders])


def _of_shared_ids(races: Sequence[Race]) -> Iterator[Violation]:
    """Yield a violation for each two live bookings with one id."""
    race_of = plain_reservations(races)
    pairs = sharing_an_id(race_of, ignores_accounts=any(race.ignores_accounts for race in races))
    # Each race letters its drivers anew, so a pair with two letters makes the clearer example.
    for first, second in sorted(pairs, key=lambda pair: pair[0].driver == pair[1].driver):
        yield Violation(Check.KEPT, SAME_ID, race_of[second], [first, second])


def _of_spread(race: Race) -> Iterator[Violation]:
    """Yield the bookings that only the owner's list has lost."""
    for reading in race.in_the_end:
        if reading.shows_too_few and not race.overbookings():
            summary = f"A point was granted together with other points, and then listed {_too_free(reading.point)}."
            yield Violation(Check.LISTED, summary, race, [*reading.holders, reading.call])


def _handover_before(race: Race, grant: Call) -> tuple[Call, Call] | None:
    """Return a race's reservation that was cancelled before a grant, and the cancellation."""
    cancelled = (won for won in race.winners if won.given_up_s < grant.sent_s)
    return next(((won, won.cancellations[won.points[0]]) for won in cancelled if won.cancellations), None)


def _places(point: Point) -> str:
    before = f" ({point.taken_before} of them before the run)" if point.taken_before else ""
    return f"{point.places} places{before}"


def _of_crowd(race: Race) -> Iterator[Violation]:
    crashed = [call for call in race.attempts if call.is_crashed]
    if crashed and len(race.winners) >= race.points[0].room:
        summary = "A driver who lost the race got status 500 instead of 409."
        yield Violation(Check.NO_CRASH, summary, race, [race.winners[0], crashed[0]])
    if _must_have_a_winner(race) and all(call.is_refused for call in race.attempts):
        summary = f"All {len(race.attempts)} drivers were refused a point that nobody had reserved."
        yield Violation(Check.FAIR_REFUSAL, summary, race, race.attempts)
    yield from _of_lists(race)


def _must_have_a_winner(race: Race) -> bool:
    """Whether some driver of the race must win.

    Trips may all give way to each other, and a server may not know another server's point yet.
    """
    return bool(race.attempts) and race.was_free and not race.has_trips and race.owner in race.through


def _of_lists(race: Race) -> Iterator[Violation]:
    for point in dict.fromkeys(reading.point for reading in race.at_once):
        readings = [reading for reading in race.at_once if reading.point is point]
        has_lists = all(reading.call.is_accepted for reading in readings)
        listed = [reading for reading in readings if reading.shown is not None]
        if has_lists and listed and all(reading.shows_too_few for reading in listed):
            calls = [*listed[0].holders, *(reading.call for reading in readings)]
            check = Check.WHOLE_TRIPS if race.has_trips else Check.LISTED
            yield Violation(check, f"A point was granted, and then listed {_too_free(point)}.", race, calls)
            return
    for reading in race.in_the_end:
        yield from _of_last_list(race, reading)
    for reading in race.recounts:
        yield from _of_kept_stop(race, reading)
    yield from _of_cancellations(race)


def _of_last_list(race: Race, reading: Reading) -> Iterator[Violation]:
    target = reading.call.target
    point = reading.point
    if reading.shows_too_few:
        won = reading.holders[-1]
        late = f"{_since(won, reading.call)} after it was granted"
        if won.function == "trip" and target == point.owner:
            yield Violation(
                Check.WHOLE_TRIPS,
                f"{target} listed a trip's stop {_too_free(point)} {late}.",
                race,
                [won, reading.call],
            )
        else:
            summary = f"{target} listed a point {_too_free(point)} {late}."
            yield Violation(Check.SYNCED, summary, race, [*reading.holders, reading.call])
    yield from _of_kept_stop(race, reading)


def _of_kept_stop(race: Race, reading: Reading) -> Iterator[Violation]:
    point = reading.point
    refused = [call for call in race.attempts if call.function == "trip" and call.is_refused and point in call.points]
    if reading.shows_too_many and refused and reading.call.target == point.owner:
        summary = f"A refused trip still held one of its points after {_since(refused[0], reading.call)}."
        yield Violation(Check.WHOLE_TRIPS, summary, race, [*race.winners[:1], refused[0], reading.call])


def _of_cancellations(race: Race) -> Iterator[Violation]:
    still_taken = [(reading.point, reading.call) for reading in race.after_cancelling if reading.shows_too_many]
    still_taken += [(call.points[0], call) for call in race.rebookings if call.is_refused]
    for point, call in still_taken:
        cancelled = [won for won in race.winners if won.was_cancelled(point)]
        if cancelled:
            won = cancelled[-1]
            cancellation = won.cancellations[point]
            how = "refused" if call.is_refused else "listed as taken"
            summary = f"A point was {how} {_since(cancellation, call)} after its cancellation."
            yield Violation(Check.FREED, summary, race, [won, cancellation, call])


def _of_crash(race: Race) -> Iterator[Violation]:
    if race.restart_error:
        summary = f"No restart: after kill -9 during bookings, {race.restart_error}."
        yield Violation(Check.DURABLE, summary, race, (race.winners or race.held_before or race.attempts)[:1])
    for reading in race.in_the_end:
        is_missing = reading.call.is_accepted and reading.shown is None and reading.holders
        if is_missing or reading.shows_too_few:
            what = "no longer listed its point" if is_missing else f"listed it {_too_free(reading.point)}"
            summary = f"Lost in a crash: a booking was acknowledged, but then {reading.call.target} {what}."
            yield Violation(Check.DURABLE, summary, race, [*reading.holders, reading.call])
    for trip, readings in half_trips(race):
        taken = next(reading.point for reading in readings if reading.is_taken)
        summary = (
            f"Half a trip: after the crash of {race.owner}, only its stop {taken.name} at {taken.owner} stayed booked."
        )
        lists = dict.fromkeys(reading.call for reading in readings)
        yield Violation(Check.WHOLE_AFTER_CRASH, summary, race, [trip, *lists])


def half_trips(race: Race) -> Iterator[tuple[Call, list[Reading]]]:
    """Yield the trips of a crash that weren't granted, and have one stop taken and another stop free."""
    for trip in race.attempts:
        readings = [reading for reading in (*race.in_the_end, *race.recounts) if reading.point in trip.points]
        # A taken stop proves something only if nobody else can hold it.
        is_alone = all(map(_has_no_other_holder, readings))
        is_half_taken = {True, False} <= {reading.is_taken for reading in readings}
        if not trip.is_accepted and is_alone and is_half_taken:
            yield trip, readings


def _has_no_other_holder(reading: Reading) -> bool:
    """Whether only one unconfirmed booking could hold a place of a point when the point was read."""
    was_doubtful = reading.point.is_doubtful and reading.most == reading.point.room
    return reading.most <= 1 and not reading.holders and not was_doubtful


def _of_hang(race: Race) -> Iterator[Violation]:
    last = race.attempts[-1]
    first_s = min(call.sent_s for call in race.attempts)
    has_cancellation = any(call.function == "cancel" for call in race.attempts)
    cause = " when reservations met cancellations" if has_cancellation else ""
    summary = (
        f"Hang: {last.target} stopped answering bookings{cause}. {last.done_s - first_s:.0f} s later, and left alone, "
        "it still didn't answer."
    )
    if last.found_no_server:
        summary = f"Ended: {last.target} stopped during bookings{cause}, and refuses connections."
    yield Violation(Check.NO_HANG, summary, race, race.attempts)


_FINDERS = {
    Kind.PROBE: _of_lists,
    Kind.PAIR: _of_lost_place,
    Kind.CROWD: _of_crowd,
    Kind.SPREAD: _of_spread,
    Kind.HANDOVER: _of_cancellations,
    Kind.CHURN: _of_cancellations,
    Kind.CRASH: _of_crash,
    Kind.ALONE: _of_hang,
}


def _too_free(point: Point) -> str:
    return "as free" if point.places == 1 else "with too few places taken"


def _since(earlier: Call, later: Call) -> str:
    return f"{later.sent_s - earlier.done_s:.1f} s"


def is_decided(race: Race) -> bool:
    """Whether a race had a real conflict: two decisions, or a winner and a loser's 500."""
    decisions = sum(call.outcome is not Outcome.UNKNOWN for call in race.attempts)
    has_crashed_loser = bool(race.winners) and any(call.is_crashed for call in race.attempts)
    return race.kind in (Kind.CROWD, Kind.CHURN) and (decisions > 1 or has_crashed_loser)


def is_contest(race: Race) -> bool:
    """Whether a crowd or a pair could have overbooked its point: decided requests were under way together."""
    if race.kind is not Kind.PAIR:
        return is_decided(race) and bool(race.overlapping()) and (bool(race.winners) or race.was_free)
    if not race.pair or not all(call.is_decided for call in race.pair):
        return False
    first, second = (call.write for call in race.pair)
    have_overlapped = first.sent_s < second.done_s and second.sent_s < first.done_s
    return have_overlapped and any(call.is_accepted for call in race.pair)


def tested_by(race: Race) -> list[Check]:
    """Return the promises that a race could have broken."""
    if race.kind is Kind.CRASH:
        return _tested_by_crash(race)
    if race.kind is Kind.PAIR:
        return []  # pairs are counted by their kind
    if race.kind is Kind.SPREAD:
        return [Check.KEPT] if sum(call.is_accepted for call in race.overlapping()) > 1 else []
    is_race = is_decided(race) and bool(race.overlapping())
    listed = [reading for reading in race.in_the_end if reading.shown is not None]
    freed = [
        reading for reading in race.after_cancelling if reading.shown is not None and reading.most < reading.point.room
    ]
    is_listed_elsewhere = any(
        reading.holders and reading.call.target != reading.holders[-1].target for reading in listed
    )
    tested = {
        Check.REPEATED: any(call.is_repeated and call.outcome is not Outcome.UNKNOWN for call in race.steps),
        Check.CHECKED: race.kind in (Kind.PROBE, Kind.SEQUENCE) and any(map(_is_turned_away, race.attempts)),
        Check.ONE_WINNER: is_contest(race),
        Check.RELEASED_ONCE: race.kind is Kind.HANDOVER and _is_kept_after_handover(race),
        Check.NO_HANG: is_race and not any(call.is_unanswered for call in race.attempts),
        Check.WHOLE_TRIPS: _could_keep_a_stop(race),
        Check.FAIR_REFUSAL: is_decided(race) and _must_have_a_winner(race),
        Check.LISTED: any(reading.shown is not None for reading in race.at_once),
        Check.SYNCED: is_listed_elsewhere,
        Check.FREED: freed or any(call.is_accepted for call in race.rebookings),
        Check.NO_CRASH: race.kind is Kind.CROWD and is_decided(race) and race.winners,
    }
    return [check for check, is_tested in tested.items() if is_tested]


def _could_keep_a_stop(race: Race) -> bool:
    """Whether the first stop of a refused trip was counted, and had to have a free place.

    If the first stop is the full stop, most servers have nothing to undo.
    """
    stops = {call.points[0] for call in race.attempts if call.function == "trip" and call.is_refused}
    counted = (reading for reading in (*race.in_the_end, *race.recounts) if reading.shown is not None)
    return any(reading.point in stops and reading.most < reading.point.room for reading in counted)


def _is_kept_after_handover(race: Race) -> bool:
    """Whether the last driver was turned away from a point that had been cancelled and taken again."""
    return any(_is_turned_away(call) and _handover_before(race, call) for call in race.attempts[-1:])


def _is_turned_away(call: Call) -> bool:
    """Whether a booking failed while one of the requested points was certainly full."""
    is_full = any(len(point.holders(call.sent_s, call.done_s)) >= point.room for point in call.points)
    return is_full and (call.is_refused or call.is_crashed) and call.last.status != HTTPStatus.UNAUTHORIZED


def _tested_by_crash(race: Race) -> list[Check]:
    if race.killed_s is None or not race.is_finished:
        return []
    killed_s = race.killed_s
    interrupted = [call for call in race.attempts if call.sent_s < killed_s < call.done_s]
    has_counts = any(reading.shown is not None for reading in (*race.in_the_end, *race.recounts))
    tested = {
        Check.DURABLE: any(call.done_s <= killed_s for call in (*race.winners, *race.held_before)),
        Check.WHOLE_AFTER_CRASH: has_counts and any(call.function == "trip" for call in interrupted),
    }
    return [check for check, is_tested in tested.items() if is_tested]


def warnings_of(races: Sequence[Race], refusals: Collection[int] = ()) -> Iterator[str]:
    """Yield warnings about findings that are no violations. ``refusals`` are the adapter's statuses for a refusal."""
    crowds = [race for race in races if race.kind is Kind.CROWD]
    attempts = [call for race in crowds for call in race.attempts if call.exchanges]
    odd = [
        call
        for call in attempts
        if call.is_refused and call.last.status not in (409, *refusals) and call.last.method != METHOD
    ]
    if odd:
        yield f"{count(len(odd), 'refusal')} had another status than 409, such as {odd[0].last}"
    unknown = [call for call in attempts if call.outcome is Outcome.UNKNOWN]
    if unknown:
        yield f"{count(len(unknown), 'request')} got no decision and may have won, such as {unknown[0].last}"
    churned = [call for race in races if race.kind is Kind.CHURN for call in race.attempts]
    cancellations = [cancellation for call in (*attempts, *churned) for cancellation in call.cancellations.values()]
    unknown = [call for call in (*churned, *cancellations) if call.exchanges and call.outcome is Outcome.UNKNOWN]
    if unknown:
        what = count(len(unknown), "request")
        yield f"where bookings and cancellations met, {what} got no decision, such as {unknown[0].last}"
    if spread := sum(is_decided(race) and not race.overlapping() for race in crowds):
        yield f"in {count(spread, 'race')} the bookings came one after the other, so these test no locking"
    without_kill = [race for race in races if race.kind is not Kind.CRASH]
    readings = [reading for race in without_kill for reading in (*race.at_once[:1], *race.in_the_end)]
    if blind := sum(reading.shown is None for reading in readings):
        yield f"{count(blind, 'check')} of lists had no result, because no list came or the point was not in it"
    if unread := sum(race.kind is Kind.CRASH and not (race.is_finished or race.restart_error) for race in races):
        yield f"{count(unread, 'kill')} had no result: afterwards the server didn't show which places were taken"
