"""Response bodies, for the OpenAPI document. The responses themselves are encoded from the same records in
``nodes.responses.record_json``.
"""

from typing import Annotated

from pydantic import BaseModel, ConfigDict, Field

from nodes.api.schemas.fields import (
    Millis,
    NodeId,
    PointId,
    PointVersion,
    SessionId,
    Version,
    response_field,
    response_field_without_range,
)
from nodes.cluster.membership.reason import ReasonCode
from nodes.domain.cluster import NodeState, Refused
from nodes.domain.point import Location, PointSpec, PointStatus, StationState, Terms
from nodes.domain.reservation import Reservation
from nodes.domain.session import Session
from nodes.domain.sites.allotment import Reason
from nodes.domain.waiting.entry import WaitingEntry
from nodes.responses.record_models import ModelOf


class ResponseModel(BaseModel):
    """Base of response bodies. Later versions may add members."""

    model_config = ConfigDict(extra="allow", defer_build=True)  # clients read only the declarations


class TermsAnswer(ModelOf[ResponseModel, Terms, response_field_without_range]):
    """Terms of reserving and using a point, in seconds."""


class LocationAnswer(ModelOf[ResponseModel, Location, response_field_without_range]):
    """The location of a point in WGS 84 degrees."""


class NextFree(ResponseModel):
    """The next free window; ``end_ms`` is null if no reservation follows."""

    start_ms: Millis
    end_ms: Millis | None


class Taken(ResponseModel):
    """The time until which a point is in use or reserved."""

    until_ms: Millis
    open_ended: bool = Field(
        description="whether the car may charge beyond `until_ms`, as long as nobody reserves that time"
    )
    no_show_ms: Millis | None = Field(
        description="when the point becomes free if no car is plugged in; null: a car is plugged in"
    )


class _OfPoint(ResponseModel):
    id: PointId
    node: NodeId


class PointAnswer(ModelOf[_OfPoint, PointSpec, response_field]):
    """A charging point."""

    location: LocationAnswer
    terms: TermsAnswer
    status: PointStatus
    maintenance: bool
    fault: str | None
    station_state: StationState | None = Field(
        default=None,
        description="why the point's charging station is not ready for a car; null: the station is ready, or the "
        "point has none. Reservations are accepted in any case",
    )
    next_free: NextFree
    taken: Taken | None = Field(
        default=None, description="until when the point is in use or reserved; null: neither in use nor reserved now"
    )
    session_id: SessionId | None
    updated_ms: Millis
    settings_version: Version = None
    witness: PointVersion
    as_of_ms: Millis = Field(description="time of this state, by the owner's clock")
    stale: bool = Field(description="whether the responding node's data about this point may be outdated")
    distance_m: int | None = Field(
        default=None, description="distance in metres from the request's `near`, if that was given"
    )


Refusal = Annotated[
    str | None,
    Field(
        description="why the process at the node's address refuses requests, such as another `--cluster`; in English"
    ),
]


class MissingPointsAnswer(ResponseModel):
    """Points that may be missing from a page, and the problem behind the gap."""

    node: NodeId = Field(
        description="the node that holds the missing area, or else the node that owns the missing points"
    )
    area: dict[str, float] | None = Field(
        description="bounds of the missing area: `south`, `west`, `north` and `east`; null: the points of `node` "
        "are missing"
    )
    type: str = Field(examples=["urn:recarga:problem:owner-unreachable"])
    detail: str
    refusal: Refusal = None


class PointPage(ResponseModel):
    """Points, sorted by id."""

    items: list[PointAnswer]
    next_cursor: str | None = Field(
        description="pass this as `cursor` to get the next page; null: this is the last page"
    )
    missing: list[MissingPointsAnswer] = Field(
        default=[], description="areas or nodes whose points may be missing from this page"
    )


class CalendarAnswer(ResponseModel):
    """Reserved windows of a point, sorted by time."""

    point_id: PointId
    from_ms: Millis
    busy: list[Annotated[list[int], Field(min_length=2, max_length=2)]] = Field(
        description="the reserved windows, each as `[start_ms, end_ms]`; they are half-open and don't overlap"
    )
    known_until_ms: Millis | None = Field(description="the time up to which `busy` is complete")


class ReservationAnswer(ModelOf[ResponseModel, Reservation, response_field]):
    """A reservation, which blocks the window `[start_ms, released_ms or end_ms)`."""

    no_show_ms: Millis | None = Field(
        default=None,
        description="when the reservation is released if no car is plugged in. This and the following members are "
        "null unless the status is `RESERVED`",
    )
    cancel_until_ms: Millis | None = Field(default=None, description="until when the reservation can be cancelled")
    point_status: PointStatus | None = Field(
        default=None, description="`OUTOFORDER` or `INOPERATIVE` while the point is out of service; else null"
    )
    departure_ms: Millis | None = Field(default=None, description="the driver's planned departure time, if stated")
    wanted_wh: int | None = Field(default=None, description="the total energy that the driver wants, in Wh, if stated")
    version: Version = None
    witness: PointVersion


class EntryAnswer(ModelOf[ResponseModel, WaitingEntry, response_field]):
    """A place in the line of a site or a point."""

    position: int | None = Field(
        description="position in the line while the entry waits: 1 plus the number of older entries at the same "
        "place for an overlapping time"
    )
    version: Version = None


class ChangedPointAnswer(PointAnswer):
    """A new or changed point."""

    warnings: list[str] | None = Field(
        default=None, description="warnings about situations in which the point's tariff has no price, if there are any"
    )
    affected_reservations: list[ReservationAnswer] | None = Field(
        default=None,
        description="after a change that takes the point out of service: the next 100 reservations, which can't "
        "be used meanwhile, or which were cancelled because the point was retired",
    )


class MissingAnswer(ResponseModel):
    """A node that did not respond, and the problem."""

    node: NodeId
    type: str = Field(examples=["urn:recarga:problem:owner-unreachable"])
    detail: str
    refusal: Refusal = None


class HeldPageAnswer(ResponseModel):
    """A page of reservations, sessions or trips, newest first. `missing` names the nodes that did not respond."""

    next_cursor: str | None = Field(
        description="pass this as `cursor` to get the next page; null: this is the last page"
    )
    missing: list[MissingAnswer] = Field(
        description="nodes that did not respond, so that their items are missing; retry later"
    )


class ReservationPage(HeldPageAnswer):
    """A page of reservations."""

    items: list[ReservationAnswer]


class SessionPower(ResponseModel):
    """A session's share of its site's power."""

    version: int = Field(
        description="version of the limit, which grows with each new limit; 0: no limit has been granted"
    )
    limit_w: int = Field(description="the most power that the session may draw, in watts")
    until_ms: Millis | None = Field(description="when the limit falls to `then_w`, unless it is renewed")
    then_w: int
    reason: Reason | None = Field(description="why the limit is below the point's maximum power")


class SessionAnswer(ModelOf[ResponseModel, Session, response_field]):
    """A charging session."""

    stop_pending: bool = Field(
        default=False,
        description="whether the session has ended without its station confirming the stop yet. Energy may still "
        "flow, and is billed",
    )
    power: SessionPower | None = Field(
        default=None, description="the session's power limit; only when a single active session at a site is read"
    )
    departure_ms: Millis | None = Field(default=None, description="the driver's planned departure time, if stated")
    wanted_wh: int | None = Field(default=None, description="the total energy that the driver wants, in Wh, if stated")
    needs_version: Version = None
    witness: PointVersion


class SessionPage(HeldPageAnswer):
    """A page of sessions."""

    items: list[SessionAnswer]


class HistoryAnswer(ResponseModel):
    """The position that a node's journal has reached, with a summary of the node's points."""

    node: NodeId
    epoch: int
    life: int | None = Field(
        description="sequence number of the node's connection to the broker, counted within the epoch; null: not "
        "connected"
    )
    head_ver: int = Field(description="`ver` of the last event in the node's journal")
    points_hash: str = Field(description="hash over the versions of the node's points")
    count: int = Field(description="number of the node's points")
    sample: dict[str, int | list[int]] | None = Field(
        default=None,
        description="a sample of the locations of the node's points, as in the node's MQTT `birth` message",
    )


class ToldPointAnswer(PointAnswer):
    """A point in a replication response."""

    busy: list[Annotated[list[int], Field(min_length=2, max_length=2)]] = Field(
        description="the next reserved windows, `[start_ms, end_ms]`"
    )
    known_until_ms: Millis | None = Field(
        description="the time up to which `busy` is complete; null: no further window follows"
    )


class JournalItem(ResponseModel):
    """An event of the journal."""

    ver: int
    epoch: int
    type: str = Field(examples=["reservation.reserved"])
    point_id: str = Field(
        description="id of the point or the trip that the event is about", examples=["server1.centro-01"]
    )
    point_seq: int
    at_ms: Millis


class JournalAnswer(HistoryAnswer):
    """A range of a node's journal."""

    first_ver: int = Field(description="`ver` of the first event in the journal")
    items: list[JournalItem]
    points: list[ToldPointAnswer] = Field(description="the points of these events, in their present state")
    next_after: int | None = Field(description="pass this as `after` to get the next page; null: this is the last page")


class SnapshotAnswer(HistoryAnswer):
    """A page of a node's points."""

    items: list[ToldPointAnswer]
    next_after: PointId | None = Field(
        description="pass this as `after` to get the next page; null: this is the last page"
    )


class AttestedAnswer(ResponseModel):
    """The journal position that the node `of` has confirmed to the responding node; `0` if there is none."""

    of: NodeId
    epoch: int
    ver: int
    vouched: bool = Field(
        description="whether the node `of` confirmed the position at an address from the responding node's "
        "configuration"
    )


class FieldError(ResponseModel):
    """A validation error of one field."""

    field: str
    message: str


class ProblemAnswer(ResponseModel):
    """Problem details (RFC 9457)."""

    type: str = Field(examples=["urn:recarga:problem:window-taken"])
    title: str
    status: int
    detail: str
    outcome: str = Field(
        description="`none`: the request has no effect; `unknown`: the request may have taken effect, or still "
        "may, so retry with the same idempotency key"
    )
    witness: PointVersion | None = None
    errors: list[FieldError] | None = None
    retry_after_s: int | None = None
    refusal: Refusal = None


class HealthAnswer(ResponseModel):
    """The health or readiness of the node."""

    status: str
    node: NodeId
    epoch: int
    broker_connected: bool
    is_large: bool = Field(
        default=False, description="whether the network is large; clients then read only the points of their area"
    )


class LagAnswer(ResponseModel):
    """How far the view of a node's points is behind the node's journal."""

    events: int = Field(description="number of events that the view lacks")
    since_ms: Millis | None = Field(description="since when the view is known to be outdated")


class ReasonValues(ResponseModel):
    """Values that detail the reason for a node's state; null where the reason has no such value."""

    by: NodeId | None = Field(description="the node that reported the state")
    probes: int | None = Field(description="number of failed pings")
    indirect: int | None = Field(description="number of failed pings by other nodes on the responding node's behalf")
    refusal: Refusal = None


class BrokerAnswer(ResponseModel):
    """A node's connection to the MQTT broker."""

    connected: bool
    refused: Refused | None = Field(
        description="the kind of access that the broker refuses at present; null: nothing is refused"
    )
    detail: str | None = Field(description="the reason or the topics of the refusal", examples=["not authorized"])


class NodeAnswer(ResponseModel):
    """A node as seen by the responding node."""

    id: NodeId
    self: bool = Field(description="whether this is the responding node")
    is_other_company: bool = Field(
        default=False, description="whether the node is a present or former partner, or another company's by the keys"
    )
    state: NodeState
    epoch: int
    incarnation: int = Field(description="how often, within the epoch, the node has refuted a report that it is down")
    url: str | None
    points: int = Field(description="number of the node's points")
    points_seen: int = Field(description="number of the node's points that the responding node has in its view")
    loaded: bool | None = Field(
        default=None,
        description="whether the responding node has loaded all of this node's points in the area that it holds; "
        "null in a small network",
    )
    ver: int = Field(description="`ver` of the last event of this node's journal that the responding node knows of")
    since_ms: Millis = Field(
        description="since when the node is in this state, by the responding node's clock; 0: from the start"
    )
    heard_ms: Millis
    stale: bool
    lag: LagAnswer
    broker: BrokerAnswer | None = Field(
        default=None,
        description="the responding node's connection to the broker; null for other nodes, and if the node has no "
        "broker",
    )
    reason: str = Field(description="reason for the state, in English", examples=["no answer to 3 probes, 2 indirect"])
    reason_code: ReasonCode = Field(description="the reason as a stable code", examples=["UNANSWERED"])
    reason_values: ReasonValues


class RemovedAnswer(ResponseModel):
    """A node that was removed."""

    id: NodeId
    state: NodeState
    points: int = Field(description="number of the removed node's points that the responding node knew")
    cleared: bool = Field(
        description=(
            "whether the broker has confirmed, within 2 s, that it deleted the node's retained messages. False if the broker"
            " cannot be reached, or if its access list allows only the removed node itself to delete them"
        )
    )


class NodeList(ResponseModel):
    """All known nodes, the responding node first."""

    items: list[NodeAnswer]


class FollowAnswer(ResponseModel):
    """A session's power limit."""

    power: SessionPower | None = Field(
        description="the session's power limit; null: the session's point belongs to no site"
    )
