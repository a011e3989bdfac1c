"""Validates the replies of other nodes, as owners or coordinators.

The other node may be another company's, and any exception in a trip's task stops this node. So an invalid reply counts
as a lost reply.
"""

from typing import Annotated

from pydantic import BaseModel, ConfigDict, Field

from nodes.domain.amounts import CURRENCY_PATTERN
from nodes.domain.commands import PrepareStop
from nodes.domain.fields import MS_MAX, PRICE_MINOR_MAX
from nodes.domain.ids import is_reservation_id, owner_of, point_of
from nodes.domain.reservation_rules import START_TOLERANCE_MS
from nodes.domain.trips.trip import Known, TripStatus
from nodes.errors import PeerTimeout
from nodes.responses.problems import error_response
from nodes.responses.response import Response

_REPLY_BYTES_MAX = 65_536
"""Maximum size of a reply about a stop. It is limited because a refusal is stored under the trip's key."""

_Millis = Annotated[int, Field(ge=0, le=MS_MAX)]
_Count = Annotated[int, Field(ge=0, le=2**53)]


class _Reply(BaseModel):
    model_config = ConfigDict(strict=True, defer_build=True)


class Decision(_Reply):
    """A coordinator's reply to ``ReadDecision``."""

    status: TripStatus
    belongs: bool


class StopStatus(_Reply):
    """Another owner's reply to ``ReadStop``."""

    known: Known


class PresentStop(_Reply):
    """An owner's reply to ``CommitStop``: the stop as it is now."""

    start_ms: _Millis
    end_ms: _Millis
    version: _Count


class _Prepared(_Reply):
    id: str
    point_id: str
    start_ms: _Millis
    end_ms: _Millis
    price_per_kwh_minor: Annotated[int, Field(ge=0, le=PRICE_MINOR_MAX)]
    currency: Annotated[str, Field(pattern=CURRENCY_PATTERN)]
    created_ms: _Millis
    witness: tuple[_Count, _Count]


class _Refusal(_Reply):
    type: Annotated[str, Field(pattern=r"^[ -~]{1,200}$")]
    detail: str
    next_free_start_ms: _Millis | None = None


def read_reply[Reply: _Reply](response: Response, reply: type[Reply]) -> Reply | None:
    """Parse a response's body as the model ``reply``. Returns None if the body is invalid or too large."""
    try:
        return reply.model_validate_json(response.body) if len(response.body) <= _REPLY_BYTES_MAX else None
    except ValueError:
        return None


def checked_preparation(response: Response, point_id: str, asked: PrepareStop) -> Response:
    """Return the response to a prepare if it is the requested stop or a valid problem, and otherwise a timeout."""
    if response.status >= 400:
        is_sound = read_reply(response, _Refusal) is not None
    else:
        stop = read_reply(response, _Prepared) if response.status == 201 else None
        is_sound = stop is not None and _is_as_asked(stop, point_id, asked)
    return (
        response
        if is_sound
        else error_response(PeerTimeout(owner_of(point_id), "its response doesn't match the request"))
    )


def _is_as_asked(stop: _Prepared, point_id: str, asked: PrepareStop) -> bool:
    is_at_point = stop.point_id == point_id and is_reservation_id(stop.id) and point_of(stop.id) == point_id
    has_just_begun = asked.start_ms < stop.created_ms <= asked.start_ms + START_TOLERANCE_MS
    start_ms = stop.created_ms if has_just_begun else asked.start_ms  # an owner books no past time
    return is_at_point and (stop.start_ms, stop.end_ms) == (start_ms, asked.end_ms)
