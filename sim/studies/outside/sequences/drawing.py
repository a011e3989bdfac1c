"""Draws sequences. A step's time is relative to its sequence's origin, so a sequence can be replayed on another day.

A sequence fills a point, and then books, cancels, cancels again, repeats a booking, and moves a booking. Each later
window equals, overlaps, contains, touches or misses an earlier window. Windows also cross midnight or a month's end,
have already begun, or have another UTC offset.
"""

from calendar import monthrange
from collections.abc import Collection
from dataclasses import dataclass
from datetime import date, datetime, timedelta, timezone
from enum import StrEnum
from random import Random
from typing import NamedTuple

from sim.studies.outside.windows import DAY, FREE_WINDOWS, HOUR, NIGHTS, Calendar, Window

_LEAD = timedelta(seconds=1.5)
"""Longest time until a window begins that is booked just before its start."""
_OFFSETS_H = (-8, -4, 5.5, 9)
_FREE_STEPS = 4
"""Number of steps at a sequence's end that are drawn without any plan."""


class Action(StrEnum):
    """The action of a step, in the words of the report's list of missing tests."""

    BOOK = "bookings"
    CANCEL = "cancellations"
    CANCEL_AGAIN = "repeated cancellations"
    REPEAT = "repeated bookings"
    MOVE = "moves"
    WAIT = "waiting until the first window has begun"


class WindowKind(StrEnum):
    """The kinds of window in which servers have bugs. Each value continues "windows that"."""

    USUAL = "begin on a weekday"
    MIDNIGHT = "cross midnight"
    OFFSET = "are written with another UTC offset"
    HALF_HOUR = "start at half hours"
    DAYS = "last several days"
    MONTH_END = "cross a month's end"
    BEGUN = "have begun before they are booked"
    BEGINNING = "begin right after they are booked"

    @property
    def is_now(self) -> bool:
        """Whether such a window lies around the time of the run."""
        return self in (WindowKind.BEGUN, WindowKind.BEGINNING)


def kinds_for(calendar: Calendar) -> list[WindowKind]:
    """Return the kinds of window that a calendar has."""
    if calendar == FREE_WINDOWS:
        return list(WindowKind)
    if calendar.has_slots:  # the text of a slot's start is often its key, so slots keep their offset
        return [WindowKind.USUAL, WindowKind.BEGUN]
    return [WindowKind.USUAL, WindowKind.MONTH_END, WindowKind.BEGUN]


class Span(NamedTuple):
    """A window, in units after the origin."""

    start: int
    end: int
    offset_h: float | None = None
    """The UTC offset with which the window is written; None for the local offset."""

    def conflicting(self) -> list[Span]:
        """Return spans that equal this span, overlap its end or its start, contain it, and lie within it."""
        start, end, _ = self
        within = Span(min(start + 1, end - 1), min(start + 2, end))
        return [Span(start, end), Span(end - 1, end + 1), Span(start - 1, start + 1), Span(start - 1, end + 1), within]

    def after(self, gap: int) -> Span:
        """Return a later span. With a gap of 0, the two spans touch."""
        return Span(self.end + gap, self.end + gap + 1)


@dataclass(frozen=True, slots=True)
class Step:
    """A step of a sequence. A step whose booking wasn't granted is skipped, so any step can be deleted."""

    action: Action
    booking: int
    """The number of the booking that the step makes or concerns."""
    span: Span


def origin_of(kind: WindowKind, calendar: Calendar, day: date, now: datetime) -> datetime:
    """Return the local time at which a span of a kind begins if its ``start`` is 0."""
    if kind is WindowKind.BEGINNING:
        return (now + _LEAD).replace(microsecond=0)
    if kind is WindowKind.BEGUN:
        today = calendar.usual_start(now.date())
        return today - DAY if calendar == NIGHTS else now - (now - today) % calendar.unit
    if kind is WindowKind.MONTH_END:
        day = day.replace(day=monthrange(day.year, day.month)[1])
    start = calendar.usual_start(day)
    if kind in (WindowKind.MIDNIGHT, WindowKind.MONTH_END) and calendar != NIGHTS:
        return start.replace(hour=23)
    return start.replace(minute=30) if kind is WindowKind.HALF_HOUR else start


def window_of(span: Span, kind: WindowKind, calendar: Calendar, origin: datetime) -> Window:
    """Return a span as a window."""
    unit = {WindowKind.HALF_HOUR: HOUR / 2, WindowKind.DAYS: DAY}.get(kind, calendar.unit)
    window = calendar.window(origin + span.start * unit, origin + span.end * unit)
    if span.offset_h is None:
        return window
    offset = span.offset_h * HOUR
    zone = timezone(-offset if offset == window.start.utcoffset() else offset)  # never this machine's own offset
    return Window(window.start.astimezone(zone), window.end.astimezone(zone))


class Drawer:
    """Draws the sequences of one kind of window, for points with a number of places.

    Only a full point can grant too much, and purely random steps rarely fill a point. So each sequence fills a window
    first, and goes on with shuffled challenges to that window, and then with free steps.
    """

    def __init__(self, rng: Random, kind: WindowKind, places: int, actions: Collection[Action]) -> None:
        self._rng = rng
        self._kind = kind
        self._places = places
        self._actions = sorted(actions)
        self._steps: list[Step] = []

    def draw(self, *, is_reversed: bool) -> list[Step]:
        """Return a sequence. If ``is_reversed``, the kind's window is the challenger, and an overlapping one is held."""
        self._steps = []
        typical = Span(0, 3 if self._kind is WindowKind.DAYS else 2)
        held = Span(1, 4) if is_reversed else self._with_offset(typical)
        holder = self._fill(held)
        if self._kind is WindowKind.BEGINNING:
            self._add(Action.WAIT, holder)
        challengers = held.conflicting()
        self._rng.shuffle(challengers)
        for span in challengers:
            self._book(self._with_offset(span) if is_reversed else span)
        if self._kind.is_now:  # further steps could reach the days of the races
            return self._steps
        if self._kind is WindowKind.USUAL:
            self._change_bookings(holder)
        for _ in range(_FREE_STEPS):
            self._add_free_step()
        self._book(held)
        return self._steps

    def _change_bookings(self, holder: Step) -> None:
        """Add each change of a booking, followed by bookings that would get a place which the change has lost."""
        held = holder.span
        self._add(Action.REPEAT, holder)
        self._book(held)
        neighbour = self._book(held.after(0))
        if Action.MOVE in self._actions:
            for span in (held, self._rng.choice(held.conflicting())):
                self._add(Action.MOVE, neighbour, span)
            self._fill(neighbour.span)
            self._add(Action.MOVE, neighbour, held.after(2))
            self._fill(held.after(2))
        self._add(Action.CANCEL, holder)
        for _ in range(2):  # before and after the next booking, which may get the same id
            self._add(Action.CANCEL_AGAIN, holder)
            self._book(held)
        self._book(neighbour.span)

    def _add_free_step(self) -> None:
        bookings = [step for step in self._steps if step.action is Action.BOOK]
        earlier = self._rng.choice([bookings[0], bookings[-1]])
        spans = [*earlier.span.conflicting(), earlier.span.after(0), earlier.span.after(1)]
        span = self._with_offset(self._rng.choice(spans))
        action = self._rng.choice([Action.BOOK, *self._actions])
        if action is Action.BOOK:
            self._book(span)
        else:
            self._add(action, earlier, span)

    def _with_offset(self, span: Span) -> Span:
        return span._replace(offset_h=self._rng.choice(_OFFSETS_H)) if self._kind is WindowKind.OFFSET else span

    def _fill(self, span: Span) -> Step:
        """Book all places of a span, and return one of the bookings."""
        return self._rng.choice([self._book(span) for _ in range(self._places)])

    def _book(self, span: Span) -> Step:
        self._steps.append(Step(Action.BOOK, len(self._steps), span))
        return self._steps[-1]

    def _add(self, action: Action, booking: Step, span: Span | None = None) -> None:
        if action is Action.WAIT or action in self._actions:
            self._steps.append(Step(action, booking.booking, span or booking.span))
