"""Path and query parameters shared by the operations of several features, and errors for invalid parameters."""

from collections.abc import Iterable
from typing import Annotated, Literal

from fastapi import Path, Query
from fastapi.exceptions import RequestValidationError

from nodes.api.schemas.fields import DriverId, NodeId
from nodes.domain.ids import POINT_ID_PATTERN, RESERVATION_ID_PATTERN, SESSION_ID_PATTERN, TRIP_ID_PATTERN
from nodes.util.documents import Finding

AskedNode = Annotated[
    NodeId | None, Query(alias="node", description="the node to ask; default: the node that receives the request")
]
OnlyThisNode = Annotated[
    NodeId | None,
    Query(
        alias="node",
        description="if given, must be the id of the node that receives the request, because this request isn't "
        "forwarded",
    ),
]
IfVersion = Annotated[
    int | None,
    Query(
        ge=0,
        description="make the change only if the record still has this `version`; 0: only if the record doesn't "
        "exist yet",
    ),
]
"""Query parameter against lost updates: the version of the record that the sender has seen and wants to replace."""
WhoseQuery = Annotated[
    DriverId | None,
    Query(
        description="limits the request to this driver. With a driver's token, it is always limited to the token's driver"
    ),
]
ByQuery = Annotated[
    Literal["operator"] | None,
    Query(
        alias="by",
        description="`operator`: cancel as an operator, which is possible at any time and free of charge. The "
        "driver is notified by mail",
    ),
]
MovedQuery = Annotated[
    bool,
    Query(
        description="whether the operator has already made the booking that replaces this one. The reason is then `moved`"
    ),
]
PreferQuery = Annotated[
    str | None, Query(pattern=POINT_ID_PATTERN, description="with `site_id`: the point to try first")
]
AuthorQuery = Annotated[
    Literal["operator"] | None,
    Query(alias="by", description="`operator`: act as an operator. The driver is notified by mail"),
]
"""Documents and validates ``by``. ``RequestHandler.send`` reads the value, so an endpoint needn't."""
PointPath = Annotated[str, Path(alias="id", pattern=POINT_ID_PATTERN, examples=["server1.centro-01"])]
ReservationPath = Annotated[str, Path(alias="id", pattern=RESERVATION_ID_PATTERN, examples=["server1.centro-01.r2-17"])]
TripPath = Annotated[str, Path(alias="id", pattern=TRIP_ID_PATTERN, examples=["server1.trip.t2-5"])]
SessionPath = Annotated[str, Path(alias="id", pattern=SESSION_ID_PATTERN, examples=["server1.centro-01.s2-18"])]


def invalid(place: str, field: str, message: str, value: object) -> RequestValidationError:
    """Return the validation error of a field. ``place`` is ``body``, ``query``, ``path`` or ``header``."""
    return RequestValidationError([{"type": "value_error", "loc": (place, field), "msg": message, "input": value}])


def invalid_body(findings: Iterable[Finding]) -> RequestValidationError:
    """Return the validation error for the findings in a request's body."""
    return RequestValidationError(
        [{"type": "value_error", "loc": ("body", *finding.path), "msg": finding.message} for finding in findings]
    )
