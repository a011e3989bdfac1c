"""Exponential backoff."""

_DOUBLINGS_MAX = 64
"""Maximum number of doublings: enough for any pause. Endless retries would otherwise overflow a float."""


def backoff(first: float, longest: float, earlier_pauses: int) -> float:
    """Return the pause before a retry: ``first``, doubled for each earlier pause, and ``longest`` at most.

    Callers add jitter and do the waiting, because clocks and random numbers may be simulated.
    """
    return min(first * 2.0 ** min(earlier_pauses, _DOUBLINGS_MAX), longest)
