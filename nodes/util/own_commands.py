"""Sends the requests that a node makes by itself. No client would repeat them, so the node does."""

from collections.abc import Callable
from math import inf

from nodes.errors import RequestError
from nodes.ports import Clock
from nodes.requests.request import Ask, Request
from nodes.responses.problem_types import PROBLEM_TYPES
from nodes.responses.problems import error_response, is_problem
from nodes.responses.response import Response
from nodes.util.backoff import backoff

_PAUSE_S = (0.2, 3.2)
"""The first and the longest pause between two attempts."""
_BUSY = (429, 503, 504)
_LASTING = ("draining", "superseded", "forked", "owner-unreachable", "owner-timeout", "too-many-requests")
"""The problems with such a status that no quick repetition helps."""


async def ask_until_decided(
    ask: Ask, clock: Clock, request: Request, *, retries_max: float = inf, is_wanted: Callable[[], bool] = lambda: True
) -> Response:
    """Send a request again and again while the receiver is busy, and return the last response.

    A repetition of the request must be harmless. ``is_wanted`` is asked before each repetition, and ``retries_max`` is for
    a caller for whom somebody else waits.
    """
    retries = 0
    while True:
        try:
            response = await ask(request)
        except RequestError as error:
            response = error_response(error)
        is_busy = response.status in _BUSY and not any(is_problem(response, PROBLEM_TYPES[name]) for name in _LASTING)
        if not is_busy or retries >= retries_max:
            return response
        await clock.sleep_s(backoff(*_PAUSE_S, retries))
        retries += 1
        if not is_wanted():
            return response
