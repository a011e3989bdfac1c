"""Response bodies, for the OpenAPI document. The responses themselves are encoded from the same records in
``nodes.responses.record_json``.
"""

from typing import Annotated

from pydantic import BaseModel, ConfigDict, Field

from nodes.api.schemas.fields import (
    Millis,
    NodeId,
    PointId,
    SessionId,
    Witness,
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


class AnswerModel(BaseModel):
    """Base of response bodies. Later versions may add members."""

    model_config = ConfigDict(extra="allow", defer_build=True)  # clients read only the declarations


class TermsAnswer(ModelOf[AnswerModel, Terms, response_field_without_range]):
    """Terms of reserving and using a point, in seconds."""


class LocationAnswer(ModelOf[AnswerModel, Location, response_field_without_range]):
    """The location of a point in WGS 84 degrees."""


class NextFree(AnswerModel):
    """The next free window; ``end_ms`` is null if no reservation follows."""

    start_ms: Millis
    end_ms: Millis | None


class Taken(AnswerModel):
    """The time until which a point is in use or reserved."""

    until_ms: Millis
    open_ended: bool = Field(
        description="whether the car may charge for longer, as long as nobody reserves the time after that"
    )
    no_show_ms: Millis | None = Field(description="when it becomes free if no car is plugged in; null: one is")


class _OfPoint(AnswerModel):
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
        description="why the point's charging station is not ready for a car; null: it is, or there is none. Reservations are taken all the same",
    )
    next_free: NextFree
    taken: Taken | None = Field(default=None, description="null: neither in use nor reserved now")
    session_id: SessionId | None
    updated_ms: Millis
    witness: Witness
    as_of_ms: Millis = Field(description="time of this state, by the owner's clock")
    stale: bool = Field(description="whether the responding node's data about this point may be outdated")
    distance_m: int | None = Field(default=None, description="distance from `near`, if the request has it")


class MissingPointsAnswer(AnswerModel):
    """Points that may be missing from a page, and the problem behind the gap."""

    node: NodeId = Field(description="the holder of the area, or else the owner of the points")
    area: dict[str, float] | None = Field(description="`south`, `west`, `north` and `east`; null: that node's points")
    type: str = Field(examples=["urn:recarga:problem:owner-unreachable"])
    detail: str


class PointPage(AnswerModel):
    """Points, sorted by id."""

    items: list[PointAnswer]
    next_cursor: str | None = Field(description="pass it as `cursor` for the next page; null: this was the last")
    missing: list[MissingPointsAnswer] = Field(default=[], description="only in a large network")


class CalendarAnswer(AnswerModel):
    """Reserved windows of a point, sorted by time."""

    point_id: PointId
    from_ms: Millis
    busy: list[Annotated[list[int], Field(min_length=2, max_length=2)]] = Field(
        description="`[start_ms, end_ms]`, half-open, disjoint"
    )
    known_until_ms: Millis | None = Field(description="until when the list is complete")


class ReservationAnswer(ModelOf[AnswerModel, Reservation, response_field]):
    """A reservation, which blocks the window `[start_ms, released_ms or end_ms)`."""

    no_show_ms: Millis | None = Field(
        default=None,
        description="when it is released if no car is plugged in. This and the following members are null unless it is `RESERVED`",
    )
    cancel_until_ms: Millis | None = Field(default=None, description="until when it can be cancelled")
    point_status: PointStatus | None = Field(
        default=None, description="`OUTOFORDER` or `INOPERATIVE` while the point is out of service; else null"
    )
    departure_ms: Millis | None = Field(default=None, description="when the driver means to leave; only if stated")
    wanted_wh: int | None = Field(default=None, description="the energy that the driver wants in all; only if stated")
    witness: Witness


class EntryAnswer(ModelOf[AnswerModel, WaitingEntry, response_field]):
    """A place in the line of a site or a point."""

    position: int | None = Field(description="while it waits: 1 plus the older entries there for an overlapping time")


class ChangedPointAnswer(PointAnswer):
    """A new or changed point."""

    warnings: list[str] | None = Field(default=None, description="when its tariff has no price, if so")
    affected_reservations: list[ReservationAnswer] | None = Field(
        default=None,
        description="after a change that takes the point out of service: the next 100 reservations, which can't be used meanwhile, or which its retirement has cancelled",
    )


class MissingAnswer(AnswerModel):
    """A node that did not respond, and the problem."""

    node: NodeId
    type: str = Field(examples=["urn:recarga:problem:owner-unreachable"])
    detail: str


class HeldPageAnswer(AnswerModel):
    """A page of reservations, sessions or trips, newest first. `missing` names the nodes that did not respond."""

    next_cursor: str | None = Field(description="pass it as `cursor` for the next page; null: this was the last")
    missing: list[MissingAnswer] = Field(
        description="nodes that did not respond, so that their items are missing; retry later"
    )


class ReservationPage(HeldPageAnswer):
    """A page of reservations."""

    items: list[ReservationAnswer]


class SessionPower(AnswerModel):
    """A session's share of its site's power."""

    version: int = Field(description="grows with each new limit; 0: none was granted")
    limit_w: int = Field(description="the most that it may draw, in watts")
    until_ms: Millis | None = Field(description="when the limit falls to `then_w`, unless it is renewed")
    then_w: int
    reason: Reason | None = Field(description="why it is less than the point's maximum")


class SessionAnswer(ModelOf[AnswerModel, Session, response_field]):
    """A charging session."""

    stop_pending: bool = Field(
        default=False,
        description="it has ended, but its station hasn't confirmed the stop: energy may still flow, and is billed",
    )
    power: SessionPower | None = Field(default=None, description="only when one active session in a site is read")
    departure_ms: Millis | None = Field(default=None, description="when the driver means to leave; only if stated")
    wanted_wh: int | None = Field(default=None, description="the energy that the driver wants in all; only if stated")
    witness: Witness


class SessionPage(HeldPageAnswer):
    """A page of sessions."""

    items: list[SessionAnswer]


class HistoryAnswer(AnswerModel):
    """The position that a node's journal has reached, with a summary of the node's points."""

    node: NodeId
    epoch: int
    life: int | None = Field(
        description="number of its connection to the broker, counted within the epoch; null: not connected"
    )
    head_ver: int = Field(description="`ver` of the last event in its journal")
    points_hash: str = Field(description="hash over the versions of its points")
    count: int = Field(description="number of its points")
    sample: dict[str, int | list[int]] | None = Field(default=None, description="as in its birth message")


class ToldPointAnswer(PointAnswer):
    """A point in a replication response."""

    busy: list[Annotated[list[int], Field(min_length=2, max_length=2)]] = Field(
        description="the next reserved windows, `[start_ms, end_ms]`"
    )
    known_until_ms: Millis | None = Field(description="until when that list is complete; null: no window follows")


class JournalItem(AnswerModel):
    """An event of the journal."""

    ver: int
    epoch: int
    type: str = Field(examples=["reservation.reserved"])
    point_id: str = Field(description="the point, or the trip", examples=["server1.centro-01"])
    point_seq: int
    at_ms: Millis


class JournalAnswer(HistoryAnswer):
    """A range of a node's journal."""

    first_ver: int = Field(description="`ver` of the first event in the journal")
    items: list[JournalItem]
    points: list[ToldPointAnswer] = Field(description="the points of these events, in their present state")
    next_after: int | None = Field(description="pass it as `after` for the next page; null: this was the last")


class SnapshotAnswer(HistoryAnswer):
    """A page of a node's points."""

    items: list[ToldPointAnswer]
    next_after: PointId | None = Field(description="pass it as `after` for the next page; null: this was the last")


class AttestedAnswer(AnswerModel):
    """The journal position that the node `of` has confirmed to the responding node; `0` if there is none."""

    of: NodeId
    epoch: int
    ver: int
    vouched: bool = Field(description="whether the node confirmed it at an address from the configuration")


class FieldError(AnswerModel):
    """A validation error of one field."""

    field: str
    message: str


class ProblemAnswer(AnswerModel):
    """Problem details (RFC 9457)."""

    type: str = Field(examples=["urn:recarga:problem:window-taken"])
    title: str
    status: int
    detail: str
    outcome: str = Field(
        description="`none`: the request has no effect; `unknown`: it may take effect, or may have; retry with the same key"
    )
    witness: Witness | None = None
    errors: list[FieldError] | None = None
    retry_after_s: int | None = None


class HealthAnswer(AnswerModel):
    """The health or readiness of the node."""

    status: str
    node: NodeId
    epoch: int
    broker_connected: bool
    is_large: bool = Field(default=False, description="whether the network is large: a client then reads only its area")


class LagAnswer(AnswerModel):
    """How far the view of a node's points is behind the node's journal."""

    events: int = Field(description="number of events that the view lacks")
    since_ms: Millis | None = Field(description="since when the view is known to be outdated")


class ReasonValues(AnswerModel):
    """Values that detail the reason for a node's state; null where the reason has no such value."""

    by: NodeId | None = Field(description="the node that reported it")
    probes: int | None = Field(description="number of failed pings")
    indirect: int | None = Field(description="number of failed pings by other nodes on the responding node's behalf")


class BrokerAnswer(AnswerModel):
    """A node's connection to the MQTT broker."""

    connected: bool
    refused: Refused | None = Field(description="what the broker refuses at present; null: nothing")
    detail: str | None = Field(description="the reason or the topics of the refusal", examples=["not authorized"])


class NodeAnswer(AnswerModel):
    """A node as seen by the responding node."""

    id: NodeId
    self: bool = Field(description="whether it is the responding node")
    state: NodeState
    epoch: int
    incarnation: int = Field(description="how often it has refuted, within the epoch, that it is down")
    url: str | None
    points: int = Field(description="number of its points")
    points_seen: int = Field(description="how many of them the responding node holds")
    loaded: bool | None = Field(
        default=None, description="whether these are all that it is to hold; null in a small network"
    )
    ver: int = Field(description="`ver` of the last event in its journal that the responding node knows of")
    since_ms: Millis = Field(
        description="since when it is in that state, by the responding node's clock; 0: from the start"
    )
    heard_ms: Millis
    stale: bool
    lag: LagAnswer
    broker: BrokerAnswer | None = Field(
        default=None, description="of the responding node; null for the others, and if it has no broker"
    )
    reason: str = Field(description="reason for the state, in English", examples=["no answer to 3 probes, 2 indirect"])
    reason_code: ReasonCode = Field(description="the reason as a stable code", examples=["UNANSWERED"])
    reason_values: ReasonValues


class RemovedAnswer(AnswerModel):
    """A node that was removed."""

    id: NodeId
    state: NodeState
    points: int = Field(description="number of its points that the responding node knew")
    cleared: bool = Field(
        description=(
            "whether the broker has confirmed, within 2 s, that it deleted the node's retained messages. False if the broker"
            " cannot be reached, or if its access list allows only the removed node itself to delete them"
        )
    )


class NodeList(AnswerModel):
    """All known nodes, the responding node first."""

    items: list[NodeAnswer]


class FollowAnswer(AnswerModel):
    """A session's power limit."""

    power: SessionPower | None = Field(description="null: its point is in no site")
