"""Finds what a run was asked to test, but has not decided. A run with such a gap doesn't pass."""

from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from enum import StrEnum, auto
from math import inf

from sim.measure.columns import Outcome
from sim.outside.checks import Check, is_decided, tested_by
from sim.outside.record import Kind, Race
from sim.outside.trial import Bench


class Phase(StrEnum):
    """The phases that follow the crowds, if the scenario and the adapter ask for them."""

    CHURN = auto()
    TRIPS = auto()
    CRASHES = auto()


def gaps_of(bench: Bench, races: Sequence[Race], phases: Collection[Phase]) -> Iterator[str]:
    """Yield each gap of a run that has played its crowds, and what would help."""
    tested = {check for race in races for check in tested_by(race)}
    yield from _of_unknown_outcomes(races)
    if Check.ONE_WINNER not in tested and any(map(is_decided, races)):
        yield (
            "No two bookings of a point were under way together. If reserve signs in, move that into login. If reserve waits "
            "in a blocking call, use asyncio.open_connection or asyncio.to_thread."
        )
    if Phase.CHURN in phases and not any(race.kind is Kind.CHURN and is_decided(race) for race in races):
        yield f"No cancellation met a reservation. {_more_points(bench)}To leave that test out, set race.churn_s to 0."
    if Phase.TRIPS in phases and Check.WHOLE_TRIPS not in tested:
        yield f"No trip was refused for a full stop and then checked. {_for_trips(bench)}"
    if Phase.CRASHES in phases:
        yield from _of_crashes(bench, tested)


def _of_unknown_outcomes(races: Sequence[Race]) -> Iterator[str]:
    bookings = [call for race in races if race.kind is Kind.CROWD for call in race.attempts]
    unknown = [call for call in bookings if call.outcome is Outcome.UNKNOWN and call.exchanges]
    if 2 * len(unknown) <= len(bookings):
        return
    status, _ = Counter(call.last.status for call in unknown).most_common(1)[0]
    if status:
        advice = f"Most had status {status}. If the server refuses with that status, write REFUSALS = [{status}] in an adapter."
    else:
        advice = "Most got no response. Raise race.timeout_ms, or lower race.crowd."
    yield f"{len(unknown):,} of {len(bookings):,} bookings got no decision. {advice}"


def _of_crashes(bench: Bench, tested: Collection[Check]) -> Iterator[str]:
    if not bench.processes:
        yield "No server was killed, although race.kills is set. Add race.servers, with the commands that start the servers."
    elif Check.DURABLE not in tested:
        yield f"No booking was checked after a kill. {_more_points(bench)}To leave kills out, set race.kills to 0."
    elif Check.WHOLE_TRIPS in tested and Check.WHOLE_AFTER_CRASH not in tested:
        yield f"No kill interrupted a trip. {_more_points(bench)}More kills would help, too: raise race.kills."


def _for_trips(bench: Bench) -> str:
    adapter = bench.servers.adapter
    advice = _more_points(bench)
    if adapter.create is None and adapter.is_route is None:
        advice += "If the server takes only some pairs of points, write is_route(first, second) in the adapter. "
    if not adapter.has_lists and not adapter.has_windows:
        advice += "If some places were taken before the run, write taken(http) in the adapter. "
    return f"{advice}To leave trips out, remove trip from the adapter."


def _more_points(bench: Bench) -> str:
    """Return the advice for servers whose points can run out, with a space after it; for other servers, nothing."""
    if all(bench.supply.free_count(owner) == inf for owner in bench.owners):
        return ""
    return "Start the server with more free points, or write cancel or create in the adapter. "
