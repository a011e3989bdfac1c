"""State of the terminal application: the network's data as last read, the driver's bookings, and the draft of a trip."""

import re
import unicodedata
from dataclasses import dataclass, field

from nodes.clients.api import new_key
from nodes.clients.errors import Problem
from nodes.clients.objects import Calendar, Entry, Identity, KnownNode, Point, Reservation, Session, Station
from nodes.requests.actions import StopWish

POINTS_MAX = 5_000
"""Maximum number of points that are read. Filters search only the points read."""
STOPS_MAX = 20
"""Maximum number of stops in a trip, as enforced by the nodes."""

_POWER = re.compile(r"(?:>=?|≥) ?(\d{1,4}(?:[.,]\d{1,3})?)(?: ?kw)?(?!\S)", re.ASCII)
_FREE = ("available", "disponivel", "free", "livre")
_NODE = ("node:", "servidor:")


@dataclass(frozen=True, slots=True)
class PointFilter:
    """Filter for the lists of points. Every word must occur in the point's id, name, address, connector or company."""

    words: tuple[str, ...] = ()
    is_free: bool = False
    min_power_w: int = 0
    node: str = ""

    def matches(self, point: Point) -> bool:
        """Whether to show the point."""
        if self.is_free and point.status != "AVAILABLE":
            return False
        if point.max_power_w < self.min_power_w or not point.node.startswith(self.node):
            return False
        texts = (point.id, point.name, point.location.address, point.connector, point.connector_label, point.company)
        text = _normalized(" ".join(part for part in texts if part))
        return all(word in text for word in self.words)


def parse_filter(text: str, *, free_only: bool = False) -> PointFilter:
    """Parse the filter line: words, ``available``, ``>50kW``, ``node:server1``."""
    words: list[str] = []
    is_free = free_only
    min_power_w = 0
    node = ""
    typed = _normalized(text)
    for amount in _POWER.findall(typed):
        min_power_w = round(1000 * float(amount.replace(",", ".")))
    for word in _POWER.sub(" ", typed).split():
        if word in _FREE:
            is_free = True
        elif word.startswith(_NODE):
            node = word.partition(":")[2]
        else:
            words.append(word)
    return PointFilter(tuple(words), is_free, min_power_w, node)


def _normalized(text: str) -> str:
    """Return the text in lower case and without accents."""
    return "".join(char for char in unicodedata.normalize("NFKD", text.casefold()) if not unicodedata.combining(char))


@dataclass(slots=True)
class TripDraft:
    """A trip before it is reserved: stops in order of time, and the result of the last attempt."""

    stops: tuple[StopWish, ...] = ()
    key: str = ""
    """Idempotency key of the last attempt, while the outcome is unknown. Any change of the stops needs a new key."""
    failed: int | None = None
    """Index of the stop that the last attempt failed on."""
    offer: tuple[int, int] | None = None
    """The next free window for the failed stop."""

    def add(self, stop: StopWish) -> int:
        """Insert a stop in order of time, and return the stop's index."""
        self._set_stops(tuple(sorted((*self.stops, stop), key=lambda planned_stop: planned_stop.start_ms)))
        return self.stops.index(stop)

    def remove(self, number: int) -> None:
        """Remove the stop at an index."""
        self._set_stops(self.stops[:number] + self.stops[number + 1 :])

    def clear(self) -> None:
        """Remove all stops."""
        self._set_stops(())

    def request_key(self) -> str:
        """Return the idempotency key for the next attempt. The last key is reused if the last outcome is unknown."""
        self.key = self.key or new_key()
        return self.key

    def refused(self, problem: Problem) -> None:
        """Store a refusal. The next attempt is another request, with another key."""
        self.key = ""
        self.failed = problem.stop
        self.offer = problem.alternative

    def accept_offer(self) -> bool:
        """Move the failed stop to the offered window, and later stops only as far as they would overlap."""
        if self.offer is None or self.failed is None or self.failed >= len(self.stops):
            return False
        stops = list(self.stops)
        stops[self.failed] = stops[self.failed].moved(*self.offer)
        for number in range(self.failed + 1, len(stops)):
            overlap_ms = stops[number - 1].end_ms - stops[number].start_ms
            if overlap_ms > 0:
                stops[number] = stops[number].moved(
                    stops[number].start_ms + overlap_ms, stops[number].end_ms + overlap_ms
                )
        self._set_stops(tuple(stops))
        return True

    def _set_stops(self, stops: tuple[StopWish, ...]) -> None:
        self.stops = stops
        self.key = ""
        self.failed = None
        self.offer = None


@dataclass(slots=True)
class AppState:
    """The data that the application shows.

    Workers (``live``, actions) write and widgets read, all on the same event loop.
    """

    points: dict[str, Point] = field(default_factory=dict)
    nodes: list[KnownNode] = field(default_factory=list)
    nodes_ms: int = 0
    """When ``nodes`` was read, by this machine's clock."""
    reservations: dict[str, Reservation] = field(default_factory=dict)
    sessions: dict[str, Session] = field(default_factory=dict)
    calendar: Calendar | None = None
    """Calendar of the selected point."""
    draft: TripDraft = field(default_factory=TripDraft)
    driver_id: str = ""
    """The driver's id. Empty while unknown, and for an operator who is not a driver."""
    identity: Identity | None = None
    """The token's identity; None until a node has answered."""
    stations: dict[str, Station] = field(default_factory=dict)
    """The stations by node and id, in display order. Stations are read only while their pane is shown."""
    has_more_points: bool = False
    """Whether the network has more than ``POINTS_MAX`` points."""
    missing_nodes: list[str] = field(default_factory=list)
    """The nodes whose points could not be read."""
    nodes_without_bookings: list[str] = field(default_factory=list, kw_only=True)
    """The nodes whose bookings could not be read."""
    entries: dict[str, Entry] = field(default_factory=dict)
    """The driver's entries that are waiting."""

    @property
    def is_operator(self) -> bool:
        """Whether the user is known to have an operator's permissions."""
        return self.identity is not None and self.identity.is_operator

    @property
    def user(self) -> str:
        """Return the name for the status bar: the driver, else the token's subject, else nothing."""
        subject = "" if self.identity is None or self.identity.sub is None else self.identity.sub
        return self.driver_id or subject

    def is_at_home(self, point: Point) -> bool:
        """Whether the driver's token is valid at a point's node.

        Only then may the driver ask for any point of a site, or wait in line. A partner's driver can only reserve a
        named point.
        """
        return self.identity is None or self.identity.nodes is None or point.node in self.identity.nodes

    def matching(self, wanted: PointFilter) -> list[Point]:
        """Return the points that match a filter, in order of id."""
        return [self.points[point_id] for point_id in sorted(self.points) if wanted.matches(self.points[point_id])]

    def is_mine(self, point_id: str) -> bool:
        """Whether the driver has an open reservation or session at a point."""
        bookings: list[Reservation | Session] = [*self.reservations.values(), *self.sessions.values()]
        return any(booking.point_id == point_id and booking.is_open for booking in bookings)

    def my_windows(self, point_id: str) -> list[tuple[int, int]]:
        """Return the windows that the driver has reserved on a point."""
        reservations = self.reservations.values()
        return [
            (reservation.start_ms, reservation.end_ms)
            for reservation in reservations
            if reservation.point_id == point_id and reservation.is_open
        ]

    def startable(self, point: Point, now_ms: int) -> Reservation | None:
        """Return the driver's reservation at a point that can start now, if there is one."""
        early_ms = 1000 * point.terms.get("early_start_s", 0)
        held = (item for item in self.reservations.values() if item.point_id == point.id and item.is_open)
        due = (item for item in held if item.start_ms - early_ms <= now_ms < item.end_ms)
        return min(due, key=lambda item: item.start_ms, default=None)

    def session_of(self, reservation_id: str) -> Session | None:
        """Return the charging session of a reservation."""
        found = (session for session in self.sessions.values() if session.reservation_id == reservation_id)
        return next(found, None)
