"""Draws pairs of steps that race, each with the bookings that the two steps need in order to contend for a place.

Two changes race for different bookings and for the same booking, so one cancellation is also sent twice. Bookings and
moves race for windows that only overlap, in each kind of window that the server has granted, such as across midnight.
Both requests go to the point's owner.
"""

from collections.abc import Collection, Iterator, Sequence
from enum import Enum, auto
from itertools import combinations_with_replacement
from typing import NamedTuple

from sim.studies.outside.sequences.drawing import Action, Drawer, Span, Step, WindowKind

_CONTESTED = Span(0, 2)
_ASIDES = (_CONTESTED.after(2), _CONTESTED.after(4))
"""The windows from which or to which the steps of a pair move a booking, one for each step."""


class Role(Enum):
    """The effect of a step on the contested window."""

    BOOK = auto()
    MOVE_IN = auto()
    MOVE_OUT = auto()
    CANCEL = auto()
    REPEAT = auto()


_ACTIONS = {
    Role.BOOK: Action.BOOK,
    Role.MOVE_IN: Action.MOVE,
    Role.MOVE_OUT: Action.MOVE,
    Role.CANCEL: Action.CANCEL,
    Role.REPEAT: Action.REPEAT,
}
_ENTERING = (Role.BOOK, Role.MOVE_IN)


class Pairing(NamedTuple):
    """A kind of race between two steps."""

    roles: tuple[Role, Role]
    shares_booking: bool = False
    """Whether both steps change the same booking."""
    kind: WindowKind = WindowKind.USUAL
    is_reversed: bool = False
    """Whether the steps are sent in the other order. A fault shows if the other step falls into the faulty step."""

    @property
    def words(self) -> str:
        """The two steps, in the words of the report's list of missing tests."""
        first, second = (_ACTIONS[role] for role in self.roles)
        return f"{first} against {second}"

    @property
    def holders(self) -> int:
        """The number of bookings in the contested window that the steps change."""
        roles = self.roles[:1] if self.shares_booking else self.roles
        return sum(role not in _ENTERING for role in roles)


class Plan(NamedTuple):
    """The steps of a pair's race."""

    kind: WindowKind
    setup: list[Step]
    pair: list[Step]
    probed: list[Span]
    """The windows that are filled afterwards, to see how many places the pair has left."""


def pairings(actions: Collection[Action], kinds: Sequence[WindowKind], places: int) -> list[Pairing]:
    """Return every two steps that can race at a point. Time may run out, so variations come last.

    Steps that enter a window also race in the unusual ``kinds`` of window.
    """
    usual = list(_usual_pairings(actions, places))
    reverses = [pairing._replace(is_reversed=True) for pairing in usual if len(set(pairing.roles)) > 1]
    entering = [pairing for pairing in usual if not pairing.holders and not pairing.shares_booking]
    unusual = [pairing._replace(kind=kind) for pairing in entering for kind in kinds if kind is not WindowKind.USUAL]
    return [*usual, *unusual, *reverses]


def _usual_pairings(actions: Collection[Action], places: int) -> Iterator[Pairing]:
    roles = [role for role in Role if _ACTIONS[role] in actions]
    for first, second in combinations_with_replacement(roles, 2):
        pairing = Pairing((first, second))
        if pairing.holders <= places:
            yield pairing
        is_ambiguous = first is second is Role.CANCEL and Action.CANCEL_AGAIN not in actions
        if first is not Role.BOOK and not is_ambiguous:
            yield pairing._replace(shares_booking=True)


class PairDrawer(Drawer):
    """Draws the race of a pairing. One place stays free unless the steps need it, so that both steps write."""

    def draw_race(self, pairing: Pairing, *, has_overlaps: bool, is_first: bool) -> Plan:
        """Return a plan. ``has_overlaps`` says whether windows can conflict without being equal.

        The first race of a pairing has the hardest case: a later start, and a move whose destination is full.
        """
        rivals = _CONTESTED.conflicting() if has_overlaps else [_CONTESTED]
        later = max(rivals, key=lambda span: (span.start, span.end))
        rival = self._with_offset(later if is_first else self._rng.choice(rivals))
        # A place that a refused move has let go for a moment shows only if no other place is free.
        taken = self._places if Role.MOVE_OUT in pairing.roles else max(self._places - 1, pairing.holders)
        holders = [self._book(_CONTESTED) for _ in range(taken)]
        pair: list[Step] = []
        probed = [_CONTESTED, rival]
        for role, span, aside in zip(pairing.roles, (_CONTESTED, rival), _ASIDES, strict=True):
            if role is Role.BOOK:
                pair.append(Step(Action.BOOK, -1, span))
                continue
            if pair and pairing.shares_booking:
                booking = pair[0].booking
            else:
                booking = (self._book(aside) if role is Role.MOVE_IN else holders.pop()).booking
            if role is Role.MOVE_OUT and (is_first or self._rng.getrandbits(1)):
                self._fill(aside)
            if _ACTIONS[role] is Action.MOVE:
                probed.append(aside)
            pair.append(Step(_ACTIONS[role], booking, aside if role is Role.MOVE_OUT else span))
        if pairing.is_reversed:
            pair.reverse()
        return Plan(self._kind, self._steps, pair, list(dict.fromkeys(probed)))
