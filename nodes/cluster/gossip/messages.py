"""Gossip payloads: CloudEvents 1.0 in JSON, with extension attributes such as ``node``, ``epoch`` and ``ver``.

Reading validates a message and checks that the message fits the topic. Unknown members are ignored, since newer nodes
may send more.
"""

from collections.abc import Iterable
from datetime import UTC, datetime
from enum import Enum
from functools import lru_cache
from typing import Annotated, Any, Literal
from urllib.parse import urlsplit

import orjson
from pydantic import AfterValidator, BaseModel, BeforeValidator, ConfigDict, Field

from nodes.cluster.gossip.topics import Kind, Topic, parse_topic
from nodes.domain.cells import CELL_MAX, DEPTH, SAMPLE_MAX, Sample
from nodes.domain.fields import NAME_CHARS_MAX, Member
from nodes.domain.ids import NODE_ID_PATTERN, POINT_ID_PATTERN, owner_of
from nodes.domain.point import PointSpec, PointStatus
from nodes.domain.reservation import ReservationStatus
from nodes.domain.session import SessionStatus
from nodes.responses.record_json import json_bytes
from nodes.responses.record_models import ModelOf, TypedAs, or_none

_COUNT_MAX = 2**53 - 1
Count = Annotated[int, Field(ge=0, le=_COUNT_MAX)]
Millis = Annotated[int, Field(ge=0, le=_COUNT_MAX, description="milliseconds since the Unix epoch, UTC")]
NodeId = Annotated[str, Field(pattern=NODE_ID_PATTERN)]
PointId = Annotated[str, Field(pattern=POINT_ID_PATTERN)]
_LIST = Field(max_length=1000, fail_fast=True)
"""A bounded list, validated only up to the first invalid entry: three bytes, ``{},``, make twenty errors."""
_TERMS_MAX = 20
_ENVELOPE_BYTES = 1_024
"""Upper bound on the size of a message without points, with the longest id of a node."""


class Strict(BaseModel):
    """Base of the models: no conversion between numbers and text; unknown members are ignored."""

    model_config = ConfigDict(strict=True, extra="ignore", frozen=True, defer_build=True)


def read_strictly[D: BaseModel](model: type[D], text: bytes) -> D:
    """Parse JSON into a model. Raises ``ValueError``.

    pydantic's own parser would copy an object once for each missing member.
    """
    return model.model_validate(orjson.loads(text))


class Taken(Strict):
    """The time until which a point is in use or reserved."""

    until_ms: Millis
    open_ended: bool
    no_show_ms: Millis | None


class Span(Strict):
    """A half-open window; ``end_ms`` None: open."""

    start_ms: Millis
    end_ms: Millis | None


def _windows(value: list[tuple[int, int]]) -> list[tuple[int, int]]:
    """Validator: return the windows, or raise ``ValueError`` if a window is empty or out of range."""
    for start, end in value:
        if not 0 <= start < end <= _COUNT_MAX:
            raise ValueError("expected windows that end after they start")
    return value


def _address(url: str) -> str:
    """Validator: return the URL, or raise ``ValueError`` if the URL has no host or an invalid port."""
    parts = urlsplit(url)
    if not parts.hostname or parts.port == 0:  # ``parts.port`` raises for an invalid port
        raise ValueError("expected a URL with a host")
    return url


class Place(Strict):
    """The location of a point."""

    lat: Annotated[float, Field(ge=-90, le=90)] | None = None
    lon: Annotated[float, Field(ge=-180, le=180)] | None = None
    address: Annotated[str, Field(max_length=300)] | None = None


def _few_terms(terms: object) -> object:
    """Reject too many terms before validation, because pydantic would validate all entries before counting."""
    if isinstance(terms, dict) and len(terms) > _TERMS_MAX:
        raise ValueError(f"expected at most {_TERMS_MAX} terms")
    return terms


_GossipTerms = Annotated[
    dict[Annotated[str, Field(max_length=40)], Count], Field(max_length=_TERMS_MAX), BeforeValidator(_few_terms)
]


class _OfPoint(Strict):
    id: PointId


def _gossip_field(member: Member) -> tuple[Any, Any]:
    """Return the pydantic type and default of a member of ``PointSpec`` in gossip.

    The type is laxer than the API's, because a newer node may have other connectors and wider ranges.
    """
    kind: Any = member.type
    if kind is int:
        kind = Count
    elif issubclass(kind, Enum):
        kind = Annotated[str, Field(max_length=40)]
    elif kind is str:
        limits = {"pattern": member.value.pattern} if member.value.pattern else {"max_length": NAME_CHARS_MAX}
        kind = Annotated[str, Field(**limits)]
    default = None if member.default is None else ...  # for pydantic, the ellipsis makes a member required
    return or_none(member, kind), default


# mypy takes the model for a subclass of PointSpec (``TypedAs``): a frozen dataclass, whose members have other types.
class PointState(ModelOf[_OfPoint, PointSpec, _gossip_field], TypedAs[PointSpec, None]):  # type: ignore[misc]
    """The state of a point as reported by another node, without the reserved windows."""

    location: Place  # type: ignore[assignment]
    terms: _GossipTerms  # type: ignore[assignment]
    """All terms known to the owner's version, including terms of later versions."""
    status: PointStatus = Field(strict=False)
    maintenance: bool
    fault: Annotated[str, Field(max_length=500)] | None
    station_state: Annotated[str, Field(max_length=40)] | None = None
    next_free: Span
    taken: Taken | None = None
    session_id: Annotated[str, Field(max_length=200)] | None
    updated_ms: Millis
    settings_version: Annotated[int, Field(ge=0, le=2**32)] | None = None
    as_of_ms: Millis


class Availability(PointState):  # type: ignore[misc] # as for ``PointState``
    """The state of a point (``disponibilidade``)."""

    busy: Annotated[list[Annotated[tuple[int, int], Field(strict=False)]], _LIST, AfterValidator(_windows)]
    """Windows in force from ``as_of_ms`` on."""
    known_until_ms: Millis | None
    """Until when ``busy`` is complete; None: no window follows."""


Version = Annotated[
    tuple[Annotated[Count, Field(strict=True)], Annotated[Count, Field(strict=True)]], Field(strict=False)
]
"""A point's epoch and sequence number."""


class ReplicatedPoint(Availability):  # type: ignore[misc] # as for ``PointState``
    """The state of a point, with its version."""

    witness: Version


class ReservationNews(Strict):
    """The latest change of a reservation, without the driver."""

    id: Annotated[str, Field(max_length=200)]
    status: ReservationStatus = Field(strict=False)
    start_ms: Millis | None = None
    end_ms: Millis | None = None
    """The end of the window; like ``start_ms``, set only if changed."""
    released_ms: Millis | None = None
    """The time from which the window is free, if the reservation has ended."""
    pointseq: Count


class Reservations(Strict):
    """Changes of a point's reservations since the last such message (``reserva``)."""

    reservations: Annotated[list[ReservationNews], _LIST]
    truncated: bool = False
    """Whether some changes were left out."""


class SessionNews(Strict):
    """The latest change of a session."""

    id: Annotated[str, Field(max_length=200)]
    status: SessionStatus = Field(strict=False)
    energy_wh: Count
    pointseq: Count


class Charging(Strict):
    """Changes of a point's sessions since the last such message (``carregamento``)."""

    sessions: Annotated[list[SessionNews], _LIST]
    truncated: bool = False


class SampleOfPoints(Strict):
    """A sample of the locations of a node's points, by which large networks divide the map."""

    points: Annotated[int, Field(ge=0, le=1_000_000, description="number of the node's points that have a location")]
    cells: Annotated[list[Annotated[int, Field(ge=1 << DEPTH, le=CELL_MAX)]], Field(max_length=SAMPLE_MAX)]
    """The sampled locations, each encoded as a 1 followed by 36 bits of a geohash."""

    def read(self) -> Sample:
        """Return the sample as a record."""
        return Sample(self.points, tuple(self.cells))


class Birth(Strict):
    """The message that a node has connected to the broker."""

    url: Annotated[str, Field(max_length=300, pattern=r"^https?://[!-~]+$"), AfterValidator(_address)]
    points: Count
    life: Count
    """The number of the node's connection to the broker, counted within the epoch."""
    sample: SampleOfPoints


class Death(Strict):
    """The message that a node has left, or that the node's connection has ended (last will)."""

    life: Count
    """The number of the ended connection. A will arriving after the next birth is ignored."""
    reason: Annotated[str, Field(max_length=200)] = ""


class Digest(Strict):
    """The head of a node's journal, and a hash over the versions of the node's points."""

    points_hash: Annotated[str, Field(max_length=64)]


class ChangedPoints(Strict):
    """Points of a node changed again since the last public message (``points``), or changed in a holder's area
    (``feed``).
    """

    points: Annotated[list[ReplicatedPoint], _LIST]
    points_hash: Annotated[str, Field(max_length=64)]
    """The hash over the points' versions, as in the digest, including these changes."""


class Validity(Strict):
    """The time until which the published states of a node's points are valid."""

    valid_until_ms: Millis


_Line = Annotated[str, Field(min_length=1, max_length=200, pattern=r"^[^\r\n]*$")]
"""Text of a single line. A line break would end an event in the streams that relay the text."""


class Event[D: BaseModel](Strict):
    """A CloudEvents envelope."""

    specversion: Literal["1.0"]
    id: _Line
    source: Annotated[str, Field(min_length=1, max_length=200)]
    type: _Line
    subject: Annotated[str, Field(max_length=200)]
    """The point or node of the topic."""
    time: Annotated[str, Field(max_length=40)]
    node: NodeId
    """The sender: the point's owner."""
    epoch: Count
    """The epoch of the point's version, or of the node."""
    ver: Count
    """The head of the node's journal."""
    pointseq: Count = 0
    """The point's sequence number, which together with ``epoch`` is the point's version."""
    pointshash: Annotated[str, Field(max_length=64)] | None = None
    """In a point's state: the hash over the versions that the owner has published, up to and including this state."""
    cluster: Annotated[str, Field(max_length=200)] | None = None
    """The sender's cluster, in the public feed, whose topics name no cluster. Nodes of 0.16.0 name none."""
    data: D


def encode_event(
    *,
    type_: str,
    node: str,
    subject: str,
    epoch: int,
    ver: int,
    pointseq: int,
    now_ms: int,
    data: dict[str, Any],
    **extensions: str,
) -> bytes:
    """Return the JSON text of a CloudEvent."""
    return json_bytes(
        {
            "specversion": "1.0",
            "id": f"{node}-{epoch}-{ver}-{type_}-{subject}-{now_ms}",  # one change causes several types of events
            "source": f"/nodes/{node}",
            "type": f"recarga.{type_}",
            "subject": subject,
            "time": _rfc_3339(now_ms),
            "datacontenttype": "application/json",
            "node": node,
            "epoch": epoch,
            "ver": ver,
            "pointseq": pointseq,
            **extensions,
            "data": data,
        }
    )


def split_by_size(states: Iterable[dict[str, Any]], message_bytes: int) -> list[list[dict[str, Any]]]:
    """Divide the states of points among messages of at most ``message_bytes``.

    No states give a single empty message.
    """
    parts: list[list[dict[str, Any]]] = [[]]
    used_bytes = _ENVELOPE_BYTES
    for state in states:
        state_bytes = len(orjson.dumps(state)) + len(",")
        if parts[-1] and used_bytes + state_bytes > message_bytes:
            parts.append([])
            used_bytes = _ENVELOPE_BYTES
        parts[-1].append(state)
        used_bytes += state_bytes
    return parts


@lru_cache(maxsize=1)
def _rfc_3339(ms: int) -> str:
    """Return a time as RFC 3339 text. Cached, because the messages of a flush share a time."""
    return f"{_minute(ms // 60_000)}:{ms // 1000 % 60:02}.{ms % 1000:03}+00:00"


@lru_cache(maxsize=4)
def _minute(minutes: int) -> str:
    return datetime.fromtimestamp(60 * minutes, UTC).isoformat(timespec="minutes").removesuffix("+00:00")


_MODELS: dict[Kind, type[Event[Any]]] = {
    Kind.AVAILABILITY: Event[Availability],
    Kind.RESERVATION: Event[Reservations],
    Kind.CHARGING: Event[Charging],
    Kind.BIRTH: Event[Birth],
    Kind.DEATH: Event[Death],
    Kind.DIGEST: Event[Digest],
    Kind.POINTS: Event[ChangedPoints],
    Kind.FEED: Event[ChangedPoints],
    Kind.VALIDITY: Event[Validity],
}


@lru_cache(maxsize=64)
def read_message(topic_text: str, cluster: str, payload: bytes) -> tuple[Topic, Event[Any]] | str:
    """Return the topic and the event of a message, or the reason for dropping the message.

    Cached, because brokers repeat messages, and in simulations many nodes of a process receive the same message.
    """
    topic = parse_topic(topic_text, cluster)
    if topic is None:
        return "unknown-topic"
    if not payload:
        return "cleared"
    try:
        event = read_strictly(_MODELS[topic.kind], payload)
    except ValueError:
        return "malformed"
    if event.cluster not in (None, cluster):
        return "other-cluster"
    return (topic, event) if _is_consistent(topic, event) else "forged"


@lru_cache(maxsize=64)
def relayed_payload(topic_text: str, cluster: str, payload: bytes) -> bytes:
    """Return a valid message as relayed by the event stream: with only the members known to this node.

    Cached like ``read_message``.
    """
    message = read_message(topic_text, cluster, payload)
    assert not isinstance(message, str), f"a message is {message}"
    topic, event = message
    known = event.model_dump(exclude_unset=True)
    known["datacontenttype"] = "application/json"
    if topic.kind is Kind.AVAILABILITY:
        known["data"] |= {"node": event.node, "witness": (event.epoch, event.pointseq), "stale": False}
    return json_bytes(known)


def _is_consistent(topic: Topic, event: Event[Any]) -> bool:
    """Whether the event is about the topic's subject, and names the subject's owner as sender."""
    data = event.data
    if topic.kind is Kind.AVAILABILITY and data.id != topic.subject:
        return False
    if topic.kind in (Kind.POINTS, Kind.FEED) and any(owner_of(point.id) != event.node for point in data.points):
        return False
    return (
        event.subject == topic.subject
        and event.node == owner_of(topic.subject)
        and event.source == f"/nodes/{event.node}"
    )


def lasting(data: Availability) -> tuple[object, ...]:
    """Return the part of a point's state that depends only on the version, and not on the time."""
    return (
        data.name,
        data.max_power_w,
        data.price_per_kwh_minor,
        data.maintenance,
        data.fault,
        data.station_state,
        data.session_id,
        data.updated_ms,
        data.terms,
        data.retired_ms,
        data.company,
    )
