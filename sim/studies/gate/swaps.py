"""Finds how strong a difference chance alone brings about, by swapping blocks of time between two runs at random.

Each swap counts with its highest score over all questions, so the rate of false alarms holds for all questions
together (Westfall and Young).
"""

from array import array
from collections.abc import Iterable, Mapping
from functools import cache
from heapq import nlargest
from random import Random
from sys import byteorder

Terms = Mapping[int, float]
"""Each block's evidence on one question, with a Euclidean length of 1. The sum is the score; a swap turns a term's sign."""
_SWAPS = 2_000
_SCORE_MIN = 2.0
"""Two standard errors. A lower score counts in no case."""
_SCALE = 2**20
"""The integer that stands for a term of 1."""
_ROUNDING = 0.001
_OFFSET = 2**31
"""Keeps each swap's sum positive."""


def chance_score(questions: Iterable[Terms], false_alarm_share: float) -> float:
    """Return the score that no question exceeds, except in ``false_alarm_share`` of the swaps."""
    rank = max(1, int(false_alarm_share * _SWAPS))
    highest = [0] * _SWAPS
    score = _SCORE_MIN
    for terms in sorted(questions, key=_reach, reverse=True):
        if _reach(terms) < score:
            break  # no further question can raise the result
        highest = [max(both) for both in zip(highest, _sums(terms), strict=True)]
        score = max(score, (nlargest(rank, highest)[-1] - _OFFSET) / _SCALE)
    return score + _ROUNDING


def _reach(terms: Terms) -> float:
    """Return a question's score in the most extreme swap."""
    return sum(map(abs, terms.values()))


def _sums(terms: Terms) -> array[int]:
    """Return a question's score in each swap, scaled and with the offset.

    One big integer holds all swaps, with 32 bits for each, because a loop over the swaps takes 19 times as long.
    """
    weights = {block: round(term * _SCALE) for block, term in terms.items()}
    kept = sum(weight * _kept(block) for block, weight in weights.items())
    sums = 2 * kept + (_OFFSET - sum(weights.values())) * _ones()
    return array("I", sums.to_bytes(4 * _SWAPS, byteorder))


@cache
def _ones() -> int:
    return int.from_bytes(array("I", [1] * _SWAPS), byteorder)


@cache
def _kept(block: int) -> int:
    """Return 1 for each swap that leaves a block in its run, and 0 for the other swaps."""
    return Random(block).getrandbits(32 * _SWAPS) & _ones()  # noqa: S311 - the same pair shall get the same verdict
