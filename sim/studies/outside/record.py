"""The record of a run: points, calls and races. Times are from ``time.perf_counter``.

A driver *certainly* holds a place from the acknowledgement until the driver sends a cancellation that isn't refused. A
driver *may* hold a place from sending the request until the request is refused, or the cancellation is acknowledged. A
violation contradicts these bounds, so a call without a decision never causes a violation.
"""

from collections.abc import Iterator
from dataclasses import dataclass, field
from datetime import date, datetime
from enum import StrEnum, auto
from itertools import pairwise
from math import inf
from operator import attrgetter, itemgetter
from typing import Any
from urllib.parse import unquote_plus

from sim.measure.columns import Outcome
from sim.studies.outside.http import Exchange
from sim.studies.outside.model import Model
from sim.studies.outside.windows import Window

CANCELLED_TWICE = "one cancellation sent twice"


@dataclass(slots=True, eq=False)
class Point:
    """A point of a server. With time windows, each day of a point counts as a separate point."""

    name: str
    owner: str
    id: Any
    creation: Call | None = None
    """The call that created the point; None if the point existed before the run."""
    places: int = 1
    day: date | None = None
    taken_before: int = 0
    """Number of places that the list showed as taken before the run used the point."""
    is_doubtful: bool = False
    """Whether a place may be held by somebody who isn't in ``bookings``."""
    is_reused: bool = False
    """Whether a created point has served an earlier race, perhaps on another day."""
    bookings: list[Call] = field(default_factory=list)
    """The reservations and trips that asked for the point, or were granted the point."""

    @property
    def room(self) -> int:
        """The number of places available to this run."""
        return self.places - self.taken_before

    @property
    def has_unique_id(self) -> bool:
        """Whether the point's id is the name that the run has made up, so that no older point can have the id."""
        return self.creation is not None and self.id == self.name

    @property
    def is_fresh(self) -> bool:
        """Whether the run has created the point for the point's present race."""
        return self.creation is not None and not self.is_reused

    def holders(self, from_s: float = inf, to_s: float = inf) -> list[Call]:
        """Return the bookings that certainly held a place throughout a period, at most one per driver.

        The default period is from now on.
        """
        held = (call for call in self.bookings if call.is_accepted and call.done_s <= from_s)
        return list({call.name: call for call in held if call.given_up_s >= to_s}.values())

    def most_holders(self, from_s: float = inf, to_s: float = inf) -> int:
        """Return how many places may have been taken at some time of a period."""
        if self.is_doubtful:
            return self.room
        possible = (call for call in self.bookings if call.outcome is not Outcome.REFUSED and call.sent_s <= to_s)
        return sum(not call.was_cancelled(self, from_s) for call in possible)

    @property
    def is_certain(self) -> bool:
        """Whether the record tells exactly how many of the point's places are taken."""
        return not self.is_doubtful and self.most_holders() == len(self.holders())

    @property
    def was_filled(self) -> bool:
        """Whether this run has ever held all of the point's places at once."""
        grants = (call for call in self.bookings if call.is_accepted)
        return any(len(self.holders(grant.done_s, grant.done_s)) >= self.room for grant in grants)

    @property
    def was_contested(self) -> bool:
        """Whether two bookings of the point were ever under way together."""
        bookings = sorted(self.bookings, key=attrgetter("sent_s"))
        return any(later.sent_s < earlier.done_s for earlier, later in pairwise(bookings))

    def overbookings(self) -> Iterator[list[Call]]:
        """Yield the certain holders, the newest last, after each grant that exceeded the available places.

        The model gets the point's history in the order that favours the server most: each grant as late as possible,
        and each cancellation as early as possible.
        """
        grants = [call for call in self.bookings if call.is_accepted]
        history = [(call.given_up_s, "cancel", call) for call in grants]
        history += [(call.done_s, "grant", call) for call in grants]
        model = Model(self.room)
        grant_of: dict[str, Call] = {}
        for _, event, call in sorted(history, key=itemgetter(0)):
            if event == "cancel":
                model.doubt(call.name)
                continue
            model.grant(call.name, None)  # all windows of a point's day conflict
            grant_of[call.name] = call
            if excess := model.excess():
                yield [grant_of[name] for name in excess]


@dataclass(slots=True, eq=False)
class Call:
    """A call of an adapter's function."""

    function: str
    target: str
    points: list[Point] = field(default_factory=list)
    driver: str = ""
    """The driver's letter in the report."""
    variant: int = 0
    """Which of the day's conflicting windows a booking asks for, unless ``window`` is given."""
    window: Window | None = None
    name: str = ""
    """The driver's name at the server."""
    exchanges: list[Exchange] = field(default_factory=list)
    sent_s: float = inf
    done_s: float = inf
    outcome: Outcome = Outcome.UNKNOWN
    is_unanswered: bool = False
    """Whether the call ended without a response, or the adapter treated the response as a timeout."""
    result: Any = None
    given_up_s: float = inf
    """The time at which the driver first sent any cancellation that wasn't refused: some servers then cancel all of the
    driver's bookings.
    """
    cancellations: dict[Point, Call] = field(default_factory=dict)
    booking: Call | None = None
    """The booking that this call cancels, moves or repeats."""
    grant: Call | None = None
    """The booking or move whose id this cancellation or move sends; by default the booking's newest."""
    is_repeated: bool = False
    sent_hash: int | None = None
    """A hash of the call's requests before their secrets were hidden. Equal hashes mean requests that a server can't tell apart."""
    anonymous_hash: int | None = None
    """The same hash without the cookies and headers that the driver sends with every request."""

    def follow_up(self, function: str, window: Window | None = None, *, is_repeated: bool = False) -> Call:
        """Return a call with which this booking's driver cancels, moves or repeats the booking."""
        call = Call(function, self.target, self.points, self.driver, window=window, name=self.name, booking=self)
        call.is_repeated = is_repeated
        return call

    @property
    def step_name(self) -> str:
        """The name of a booking, a move or a cancellation in reports."""
        if self.function == "reserve":
            return "repeated booking" if self.is_repeated else "booking"
        return "cancellation" if self.function == "cancel" else self.function

    @property
    def sent_text(self) -> str:
        """The paths and bodies of the call's requests, without URL encoding."""
        parts = []
        for exchange in self.exchanges:
            is_form = "urlencoded" in exchange.sent_headers.get("Content-Type", "")
            body = exchange.body or ""
            parts += [unquote_plus(exchange.path), unquote_plus(body) if is_form else body]
        return " ".join(parts)

    @property
    def last(self) -> Exchange:
        """The exchange that decides the outcome."""
        return self.exchanges[-1]

    @property
    def write(self) -> Exchange:
        """The last exchange that may change something.

        A sign-in may come before this exchange, and a redirect after.
        """
        return next((exchange for exchange in reversed(self.exchanges) if exchange.method != "GET"), self.last)

    @property
    def is_accepted(self) -> bool:
        """Whether the server carried out the request."""
        return self.outcome is Outcome.ACCEPTED

    @property
    def is_refused(self) -> bool:
        """Whether the server refused the request."""
        return self.outcome is Outcome.REFUSED

    @property
    def is_decided(self) -> bool:
        """Whether the server accepted or refused the request."""
        return self.outcome is not Outcome.UNKNOWN

    @property
    def has_issued_id(self) -> bool:
        """Whether the adapter has returned a value by which a granted booking or move can be cancelled."""
        return self.is_accepted and self.function != "cancel" and not isinstance(self.result, bool | None)

    @property
    def is_crashed(self) -> bool:
        """Whether the booking itself got status 500."""
        return bool(self.exchanges) and self.write.status == 500

    @property
    def found_no_server(self) -> bool:
        """Whether the call's connection was refused."""
        return bool(self.exchanges) and self.last.is_connection_refused

    def was_cancelled(self, point: Point, at_s: float = inf) -> bool:
        """Whether the booking's cancellation at ``point`` was acknowledged by ``at_s``."""
        cancellation = self.cancellations.get(point)
        return cancellation is not None and cancellation.is_accepted and cancellation.done_s <= at_s

    def shown(self, point: Point) -> range | None:
        """Return the possible numbers of a point's taken places, according to this call of ``taken``.

        Return None if the point isn't listed, or no list came.
        """
        value = self.result.get(point.id) if self.is_accepted else None
        if value is None:
            return None
        if point.places == 1:
            return range(1, 2) if value else range(1)
        if isinstance(value, bool) or not isinstance(value, int):  # "taken" may mean one place or all
            return range(1, point.places + 1) if value else range(point.places)
        return range(value, value + 1)


@dataclass(frozen=True, slots=True)
class Reading:
    """A point's taken places as shown by a list or a recount, with the record's bounds at the time.

    All counts are without ``taken_before``.
    """

    call: Call
    point: Point
    shown: range | None
    holders: list[Call]
    most: int

    @classmethod
    def of(cls, call: Call, point: Point) -> Reading:
        """Compare a list that has just arrived with the record."""
        shown = call.shown(point)
        if shown is not None:
            shown = range(shown.start - point.taken_before, shown.stop - point.taken_before)
        period = call.sent_s, call.done_s
        return cls(call, point, shown, point.holders(*period), point.most_holders(*period))

    @property
    def shows_too_few(self) -> bool:
        """Whether the reading lacks a place that somebody certainly holds."""
        if self.shown is None or not self.holders:
            return False
        certainly_taken = min(len(self.holders), self.point.room)
        return self.shown[-1] < certainly_taken

    @property
    def shows_too_many(self) -> bool:
        """Whether the reading shows more taken places than can be held."""
        return self.shown is not None and self.most < self.point.room and self.shown[0] > self.most

    @property
    def is_right(self) -> bool:
        """Whether the reading shows the point, with a count within the bounds."""
        return self.shown is not None and not self.shows_too_few and not self.shows_too_many

    @property
    def is_taken(self) -> bool | None:
        """Whether this run holds a place according to the reading; None if the reading doesn't tell."""
        if self.shown is None or self.shown[0] <= 0 < self.shown[-1]:
            return None
        return self.shown[0] > 0


class Kind(StrEnum):
    """The kinds of race."""

    PROBE = auto()
    """Requests are sent one at a time."""
    SEQUENCE = auto()
    """Drawn requests are sent one at a time, and compared with a model."""
    PAIR = auto()
    """Two drawn requests are sent at the same moment, and further bookings show the state that both have left."""
    CROWD = auto()
    SPREAD = auto()
    """Each driver of a crowd books another point."""
    HANDOVER = auto()
    """A driver gets a point while a cancellation is under way, and a third driver then asks for the same point."""
    CHURN = auto()
    CRASH = auto()
    ALONE = auto()
    """A single booking, after the server was left alone."""


@dataclass(slots=True, eq=False)
class Race:
    """The plan of some bookings, and the record that is filled while the bookings are played."""

    kind: Kind
    owner: str
    through: list[str] = field(default_factory=list)
    """The server that each driver of a crowd asks."""
    points: list[Point] = field(default_factory=list)
    """The race's points, with the contested point first."""
    attempts: list[Call] = field(default_factory=list)
    was_free: bool = False
    """Whether the contested point certainly had a place that could be booked."""
    at_once: list[Reading] = field(default_factory=list)
    """Readings from the lists of the owner and of the winner's server, right after the race."""
    in_the_end: list[Reading] = field(default_factory=list)
    """The last reading of each list: the first correct reading, or else the reading after ``sync_s``."""
    recounts: list[Reading] = field(default_factory=list)
    """Counts of the stops of trips that were not granted. Without lists, a stop is counted by booking its places."""
    after_cancelling: list[Reading] = field(default_factory=list)
    rebookings: list[Call] = field(default_factory=list)
    """The last attempt to book, within ``sync_s``, each point that was certainly free after a cancellation."""
    steps: list[Call] = field(default_factory=list)
    """All calls of a sequence or a pair's race, in their order."""
    pair: list[Call] = field(default_factory=list)
    """The two steps that were sent at the same moment."""
    excess: list[Call] = field(default_factory=list)
    """The grants of a sequence that, by the model, hold more places than the point has."""
    began_at: datetime | None = None
    """The time at which a sequence began, if its windows lie around that time."""
    held_before: list[Call] = field(default_factory=list)
    """The bookings of earlier races that are checked after a kill."""
    killed_s: float | None = None
    """The time at which the owner was killed."""
    restart_error: str = ""
    """The reason why the owner didn't start again; empty if the restart worked."""
    is_finished: bool = False
    ignores_accounts: bool = False
    """Whether this probe has shown that a driver can cancel another driver's booking by its id."""

    @property
    def winners(self) -> list[Call]:
        """The attempts that were accepted."""
        return [call for call in self.attempts if call.is_accepted]

    @property
    def has_trips(self) -> bool:
        """Whether a trip was asked for."""
        return any(call.function == "trip" for call in self.attempts)

    @property
    def pair_words(self) -> str:
        """The kind of a pair's race, such as ``a booking and a move``."""
        first, second = sorted(call.step_name for call in self.pair)
        if first != second:
            return f"a {first} and a {second}"
        is_sent_twice = first == "cancellation" and self.pair[0].booking is self.pair[1].booking
        return CANCELLED_TWICE if is_sent_twice else f"two {first}s"

    def overbookings(self) -> list[list[Call]]:
        """Return the holders after each of the race's grants that exceeded a point's places."""
        if self.kind in (Kind.SEQUENCE, Kind.PAIR):
            return [self.excess] if self.excess else []
        winners = set(self.winners)
        points = dict.fromkeys(point for call in self.winners for point in call.points)
        return [holders for point in points for holders in point.overbookings() if holders[-1] in winners]

    def overlapping(self) -> set[Call]:
        """Return the attempts that overlapped in time with another attempt of their crowd, or for the same point."""
        by_point: dict[Point, list[Call]] = {}
        for call in self.attempts:
            if not call.exchanges:
                continue
            points = self.points[:1] if self.kind in (Kind.CROWD, Kind.SPREAD) else call.points
            for point in points:
                by_point.setdefault(point, []).append(call)

        # In the order of sending, a call overlaps with an earlier one exactly if it does with the one that ends last.
        found: set[Call] = set()
        for calls in by_point.values():
            longest: Call | None = None
            for call in sorted(calls, key=lambda call: call.write.sent_s):
                if longest is not None and call.write.sent_s < longest.write.done_s:
                    found |= {longest, call}
                if longest is None or call.write.done_s > longest.write.done_s:
                    longest = call
        return found


def letter(number: int) -> str:
    """Return a driver's name in reports: A to Z, then A1 and so on."""
    return chr(ord("A") + number % 26) + str(number // 26 or "")
