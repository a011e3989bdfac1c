"""Finds gaps: tests that a run was asked for, but has not decided. A run with a gap doesn't pass."""

from collections import Counter, defaultdict
from collections.abc import Collection, Iterator, Sequence
from enum import StrEnum, auto
from http import HTTPStatus
from math import inf

from sim.measure.columns import Outcome
from sim.studies.outside.checks import Check, is_decided, tested_by
from sim.studies.outside.record import Call, Kind, Race
from sim.studies.outside.trial import Bench

_REBOOKING = "booking of a cancelled place"


class Phase(StrEnum):
    """The optional phases after the crowds. The scenario and the adapter determine which phases are played."""

    CHURN = auto()
    TRIPS = auto()
    CRASHES = auto()


def gaps_of(bench: Bench, races: Sequence[Race], phases: Collection[Phase]) -> Iterator[str]:
    """Yield a description of each gap, with advice, for a run that has played the crowds."""
    tested = {check for race in races for check in tested_by(race)}
    yield from _of_unknown_outcomes(races)
    if Check.ONE_WINNER not in tested and any(map(is_decided, races)):
        yield f"No two bookings of a point were under way together. {_for_overlap(bench)}"
    if any(call.is_accepted for point in bench.supply.held_by_others() for call in point.bookings):
        # Such a point could be overbooked, or lose a booking, and still seem to be within its places.
        yield f"A point refused a driver while it seemed to have a free place. {_for_other_holders(bench)}"
        return
    for step, call in failed_steps(bench, races).items():
        yield f"No {step} succeeded, for example: {call.last}. Check the adapter's request, and the server's log."
    if Phase.CHURN in phases and not any(race.kind is Kind.CHURN and is_decided(race) for race in races):
        yield f"No cancellation met a reservation. {_for_points(bench)}To leave that test out, set race.churn_s to 0."
    if Phase.TRIPS in phases and Check.WHOLE_TRIPS not in tested:
        for_routes = "" if bench.supply.held_by_others() else _for_routes(bench, races)
        advice = for_routes or _for_points(bench)
        yield f"No trip with a full stop was checked. {advice}To leave trips out, remove trip from the adapter."
    if Phase.CRASHES in phases:
        yield from _of_crashes(bench, tested)


def failed_steps(bench: Bench, races: Sequence[Race]) -> dict[str, Call]:
    """Return each kind of step that the run has asked for without any success, with a call that shows the response."""
    tries: dict[str, list[Call]] = defaultdict(list)
    for call in bench.servers.history:
        if call.function in ("move", "trip"):  # any other function has succeeded in the trial
            tries[call.function].append(call)
    for race in races:
        tries["list after a booking"] += [reading.call for reading in race.at_once]
        if all(call.function != "move" for call in race.pair):  # a move frees a place without a cancellation
            tries[_REBOOKING] += race.rebookings

    failed = {}
    for step, calls in tries.items():
        sent = [call for call in calls if call.exchanges]
        if sent and not any(call.is_accepted for call in sent):
            # Some steps are meant to conflict, so any other response says more.
            failed[step] = min(sent, key=lambda call: call.last.status == HTTPStatus.CONFLICT)
    return failed


def unjudged_checks(bench: Bench, races: Sequence[Race]) -> Iterator[Check]:
    """Yield the promises of which the run has tested at most a part, and which therefore can't pass."""
    if _REBOOKING in failed_steps(bench, races):
        yield Check.FREED
    repeated = {call.function for call in bench.servers.history if call.is_repeated and call.is_decided}
    if bench.servers.adapter.cancel is not None and "cancel" not in repeated:
        yield Check.REPEATED


def _of_unknown_outcomes(races: Sequence[Race]) -> Iterator[str]:
    bookings = [call for race in races if race.kind is Kind.CROWD for call in race.attempts]
    unknown = [call for call in bookings if call.outcome is Outcome.UNKNOWN and call.exchanges]
    if 2 * len(unknown) <= len(bookings):
        return
    status, _ = Counter(call.last.status for call in unknown).most_common(1)[0]
    if status == HTTPStatus.TOO_MANY_REQUESTS:
        advice = "Most had status 429. Raise the server's rate limit for the test."
    elif status:
        advice = f"Most had status {status}. If the server refuses with that status, write REFUSALS = [{status}] in an adapter."
    else:
        advice = "Most got no response. Raise race.timeout_ms, or lower race.crowd."
    yield f"{len(unknown):,} of {len(bookings):,} bookings got no decision. {advice}"


def _of_crashes(bench: Bench, tested: Collection[Check]) -> Iterator[str]:
    if not bench.processes:
        yield "No server was killed, although race.kills is set. Add race.servers, with the commands that start the servers, or --compose FILE."
    elif Check.DURABLE not in tested:
        yield f"No booking was checked after a kill. {_for_points(bench)}To leave kills out, set race.kills to 0."
    elif Check.WHOLE_TRIPS in tested and Check.WHOLE_AFTER_CRASH not in tested:
        yield f"No kill interrupted a trip. {_for_points(bench) or 'Raise race.kills.'}".strip()


def _for_overlap(bench: Bench) -> str:
    if bench.servers.speaks_http:
        return "If reserve signs in, move that into login."
    return "If reserve waits on a blocking socket, use asyncio.open_connection or asyncio.to_thread."


def _for_other_holders(bench: Bench) -> str:
    by_list = "" if bench.servers.adapter.has_windows else ", or write taken(http) in the adapter"
    return f"Start the server without bookings, also without those of earlier runs{by_list}."


def _for_routes(bench: Bench, races: Sequence[Race]) -> str:
    """Return advice, with a trailing space, if a server has refused a trip over free points; else an empty string."""
    adapter = bench.servers.adapter
    in_races = {call for race in races for call in race.attempts}
    tries = (call for call in bench.servers.history if call.function == "trip" and call not in in_races)
    refused = next((call for call in tries if not call.is_accepted), None)
    if refused is None or adapter.create is not None or adapter.is_route is not None:
        return ""
    return (
        f"A trip over two points that seemed free got {refused.last.outcome_text}. If the server takes only some pairs, write "
        "is_route(first, second) in the adapter. "
    )


def _for_points(bench: Bench) -> str:
    """Return advice, with a trailing space, if the servers' points were taken or can run out; else an empty string."""
    if bench.supply.held_by_others():
        return f"{_for_other_holders(bench)} "
    if all(bench.supply.free_count(owner) == inf for owner in bench.owners):
        return ""
    return "Start each server with more free points, or write cancel or create in the adapter. "
