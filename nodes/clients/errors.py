"""Exceptions of the API client.

::

    ClientError
      BadInput                 an argument, an option or typed text cannot be parsed; no request was sent
      Unreachable              no node answered in time; ``outcome`` says whether the request may have taken effect
        MissingNode            one of the company's nodes could not be asked
        Undecided              a node has accepted a trip, but not decided about it in time
      InvalidResponse          the response is not one that a node sends
      Problem                  a node answered with an error (RFC 9457)
        Refused                409, 410, 412: the resource's state does not allow it (taken, in use, too late)
          ReservationChanged   412: the reservation isn't as the caller has seen it (in ``objects``)
        NotFound               404
        NotAllowed             401, 403
        InvalidRequest         other 4xx
        TemporaryFailure       429, 502, 503, 504: raised once the client has stopped retrying
        ServerError            other 5xx
"""

from typing import Any

from nodes.clients.texts import TEXTS, find_text
from nodes.errors import RecargaError

PROBLEM_PREFIX = "urn:recarga:problem:"
OUTCOME_NONE = "none"
OUTCOME_UNKNOWN = "unknown"
TEMPORARY_STATUSES = frozenset({429, 502, 503, 504})
"""Statuses after which the client retries. Nodes do not send 502, but proxies do."""


class ClientError(RecargaError):
    """Base class of all exceptions of the API client.

    ``outcome`` is ``none`` if the request had no effect, or ``unknown`` if the request may have had an effect. In the
    second case, repeat the request with the same ``key``.
    """

    outcome: str = OUTCOME_NONE
    key: str | None = None
    refusal: str | None = None
    """Why a node refuses the answering node, in English, if that is the cause."""


class BadInput(ClientError):
    """An argument, an option or typed text cannot be parsed.

    ``text`` is the message, or a key in ``texts.TEXTS`` with ``values`` for the placeholders. A key lets clients show
    the message in the user's language.
    """

    def __init__(self, text: str, **values: object) -> None:
        texts = find_text(text)
        super().__init__(text if texts is None else texts[0].format(**values))
        self.text = text
        self.values = values


class Unreachable(ClientError):
    """No node answered in time."""

    def __init__(self, detail: str, *, outcome: str = OUTCOME_NONE, key: str | None = None) -> None:
        super().__init__(detail)
        self.outcome = outcome
        self.key = key


class MissingNode(Unreachable):
    """One of the company's nodes gave no decision. ``reason``: down, shut_down, no_response or token_refused."""

    def __init__(self, node: str, reason: str, outcome: str = OUTCOME_NONE, refusal: str | None = None) -> None:
        message = f"{node} cannot be reached: {refusal}" if refusal else TEXTS[f"missing.{reason}"][0].format(node=node)
        super().__init__(message, outcome=outcome)
        self.refusal = refusal
        self.node = node
        self.reason = reason


class Undecided(Unreachable):
    """A node has accepted a trip, but has not decided the trip in time."""


class InvalidResponse(ClientError):
    """The response doesn't have the form that nodes of known versions send."""


class Problem(ClientError):
    """A node answered with problem details (RFC 9457). ``kind``: the type URI without its prefix; ``body``: the object."""

    def __init__(self, status: int, body: dict[str, Any], retry_after_s: int | None = None) -> None:
        self.status = status
        self.body = body
        self.retry_after_s = retry_after_s
        self.refusal = body.get("refusal")
        self.kind = str(body.get("type", "")).removeprefix(PROBLEM_PREFIX)
        self.outcome = str(body.get("outcome", OUTCOME_UNKNOWN if status >= 500 else OUTCOME_NONE))
        super().__init__(str(body.get("detail") or body.get("title") or f"status {status}"))

    @property
    def alternative(self) -> tuple[int, int] | None:
        """The next free window that the node suggests, as ``(start_ms, end_ms)``, or None without a suggestion."""
        start_ms = self.body.get("next_free_start_ms")
        end_ms = self.body.get("next_free_end_ms")
        return (start_ms, end_ms) if isinstance(start_ms, int) and isinstance(end_ms, int) else None

    @property
    def stop(self) -> int | None:
        """Index of the trip's stop that caused the problem."""
        stop = self.body.get("stop")
        return stop if isinstance(stop, int) else None


class Refused(Problem):
    """409, 410, 412: the resource's state does not allow the request."""

    is_own_booking = False
    """Whether the driver's own reservation is known to be in the way. The response itself names no driver."""


class NotFound(Problem):
    """404: the resource does not exist, or belongs to another driver."""


class NotAllowed(Problem):
    """401, 403: the token is missing, invalid or expired, or its role lacks the permission."""


class InvalidRequest(Problem):
    """Other 4xx: the request is malformed, or a value is out of range."""


class TemporaryFailure(Problem):
    """429, 502, 503, 504: the same request may succeed later."""


class ServerError(Problem):
    """Other 5xx: a defect of the node."""


def problem_from(status: int, body: dict[str, Any], retry_after_s: int | None) -> Problem:
    """Return the exception for a response with a status of 400 or above."""
    return _class_of(status)(status, body, retry_after_s)


def _class_of(status: int) -> type[Problem]:
    if status in (401, 403):
        return NotAllowed
    if status == 404:
        return NotFound
    if status in (409, 410, 412):
        return Refused
    if status in TEMPORARY_STATUSES:
        return TemporaryFailure
    return InvalidRequest if status < 500 else ServerError
