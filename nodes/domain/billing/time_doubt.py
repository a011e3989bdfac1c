"""Decides whether a doubt about a clock matters for a bill."""

from dataclasses import replace
from typing import NamedTuple

from nodes.domain.billing.usage import priced
from nodes.domain.session import Session
from nodes.domain.tariffs.pricing import Tariff

_STRETCH_MS_MAX = 86_400_000
"""The most by which a charge is lengthened for the comparison. Pricing years would block the node."""
MOVE_MS_MAX = 366 * 86_400_000
"""The most by which a charge is moved for a comparison, so that its dates stay within the calendar."""


class TimeDoubt(NamedTuple):
    """A doubt about the times of a charge."""

    by_ms: int
    """How much later the charge may have been; negative for earlier."""
    is_of_duration: bool = False
    """Whether the error may apply to a part of the charge only, because nobody saw the clock meanwhile."""


def could_differ(session: Session, tariff: Tariff, doubt: TimeDoubt) -> bool:
    """Whether an ended session has another price at the other end of a doubt."""
    by_ms = max(-MOVE_MS_MAX, min(doubt.by_ms, MOVE_MS_MAX))
    others = [_moved(session, by_ms, by_ms)]
    if doubt.is_of_duration:
        stretch_ms = min(abs(by_ms), _STRETCH_MS_MAX)
        # The node may have ended the session before its last reading, by a time that a wrong clock doesn't share.
        whole = replace(session, ended_ms=max(session.ended_ms or 0, session.metered_ms or 0))
        others += [_moved(whole, 0, stretch_ms), _moved(whole, -stretch_ms, 0)]
    amount_minor = priced(session, tariff).incl_minor
    return any(priced(other, tariff).incl_minor != amount_minor for other in others)


def _moved(session: Session, start_by_ms: int, end_by_ms: int) -> Session:
    """Return a session whose last times are moved by ``end_by_ms``, and whose earlier times by ``start_by_ms``."""
    end_ms = session.metered_ms or session.ended_ms or 0

    def move(at_ms: int) -> int:
        return at_ms + (start_by_ms if at_ms < end_ms else end_by_ms)

    return replace(
        session,
        started_ms=session.started_ms + start_by_ms,
        reserved_ms=session.reserved_ms and session.reserved_ms + start_by_ms,
        ended_ms=session.ended_ms and move(session.ended_ms),
        metered_ms=session.metered_ms and move(session.metered_ms),
        curve=tuple((move(at_ms), energy_wh) for at_ms, energy_wh in session.curve),
        states=tuple((move(at_ms), state) for at_ms, state in session.states),
    )
