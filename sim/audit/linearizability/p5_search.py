"""P5, continued: is there an order of concurrent calls that explains every response?

The search is that of Wing and Gong (Testing and Verifying Concurrent Objects, 1993) with the memoization of Lowe (Testing
for Linearizability, 2017). The object is a set of reserved windows: a reservation needs that none overlaps it, a refusal
that one does.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from enum import Enum


class Kind(Enum):
    """The effect of a call, according to its response."""

    RESERVE = "reserve"
    REFUSED = "refused"
    CANCEL = "cancel"


@dataclass(frozen=True, slots=True)
class Call:
    """One call in the search. A call's number is its position in the sequence."""

    kind: Kind
    start: int
    """Time of the invocation."""
    end: int | None
    """Time of the response; None: there was none, and the call may have had no effect."""
    mask: int
    """Bit mask (``1 << number``) of related calls.

    For a cancellation, the mask has the call that made the reservation. Otherwise the mask has the calls that reserved
    an overlapping window.
    """


def search(calls: Sequence[Call], steps_max: int) -> tuple[bool | None, int]:
    """Return whether some order explains all responses (None: unknown after ``steps_max`` steps), and the number of
    steps.

    Every order keeps a call before another one if its response came before the other's invocation. A call that can
    be refused now is refused at once: it changes nothing, so no other order would do better.
    """
    timeline = _Timeline(calls)  # the calls that are not in the order yet
    stack: list[tuple[int, int]] = []  # the order so far: each call, and the windows that were reserved before it
    held = done = 0  # bits: the windows that are reserved now, and the calls in the order
    seen: set[tuple[int, int]] = set()  # every (done, held) so far: going on from it again would lead to nothing new
    steps = 0
    number = timeline.first()
    while timeline.waiting:
        if steps == steps_max:
            return None, steps
        steps += 1
        # 1. No call is left to try here: the next in time is a response, whose call must be earlier in the order. Remove
        #    the last call that was a choice, and try the one after it in its position.
        if number is None:
            while stack:
                number, held = stack.pop()
                done &= ~(1 << number)
                timeline.put_back(number)
                if calls[number].kind is not Kind.REFUSED:
                    break
            else:
                return False, steps
            number = timeline.after(number)
            continue
        # 2. Skip a call whose response contradicts the reserved windows, or that leads to a state seen before.
        after = _after(calls[number], 1 << number, held, done)
        if after is None or (done | 1 << number, after) in seen:
            number = timeline.after(number)
            continue
        # 3. Append the call to the order.
        done |= 1 << number
        seen.add((done, after))
        stack.append((number, held))
        held = after
        timeline.take_out(number)
        number = timeline.first()
    return True, steps


class _Timeline:
    """Invocations and responses in order of time, as a linked list from which calls are removed together with their
    responses.

    Position 0 is both ends of the list, position 1 + ``number`` an invocation; higher ones are responses.
    """

    def __init__(self, calls: Sequence[Call]) -> None:
        self.waiting = sum(call.end is not None for call in calls)
        """Number of calls in the list that have a response."""
        self._count = count = len(calls)
        self._responses = [0 if call.end is None else count + number + 1 for number, call in enumerate(calls)]
        """The position of each call's response; 0 for a call without a response."""
        times = [(call.start, number + 1) for number, call in enumerate(calls)]
        times += [(call.end, count + number + 1) for number, call in enumerate(calls) if call.end is not None]
        self._following = [0] * (2 * count + 1)
        self._preceding = [0] * (2 * count + 1)
        last = 0
        for _, position in sorted(times):
            self._following[last] = position
            self._preceding[position] = last
            last = position
        self._preceding[0] = last

    def first(self) -> int | None:
        """Return the first call; None if a response comes earlier, or nothing is left."""
        position = self._following[0]
        return position - 1 if 0 < position <= self._count else None

    def after(self, number: int) -> int | None:
        """Return the call after call ``number``; None if a response comes earlier, or nothing is left."""
        position = self._following[number + 1]
        return position - 1 if 0 < position <= self._count else None

    def take_out(self, number: int) -> None:
        """Remove a call and its response."""
        following = self._following
        preceding = self._preceding
        for position in (number + 1, self._responses[number]):
            if position:
                following[preceding[position]] = following[position]
                preceding[following[position]] = preceding[position]
        self.waiting -= self._responses[number] > 0

    def put_back(self, number: int) -> None:
        """Insert the call that was removed last."""
        following = self._following
        preceding = self._preceding
        for position in (self._responses[number], number + 1):
            if position:
                following[preceding[position]] = preceding[following[position]] = position
        self.waiting += self._responses[number] > 0


def _after(call: Call, bit: int, held: int, done: int) -> int | None:
    """Return the reserved windows after the call; None if it isn't possible now."""
    if call.kind is Kind.RESERVE:
        return None if held & call.mask else held | bit
    if call.kind is Kind.REFUSED:
        return held if held & call.mask else None
    return held & ~call.mask if done & call.mask else None
