"""``python -m nodes.runtime.api_documents.asyncapi``: print the AsyncAPI document of the gossip, which is committed as ``docs/asyncapi.json``.

The schemas derive from the models in ``nodes.cluster.gossip.messages``.
"""

import re
import sys
from dataclasses import dataclass
from typing import Any

import orjson
from pydantic import BaseModel
from pydantic.json_schema import JsonSchemaValue, models_json_schema
from pydantic_core.core_schema import TupleSchema

from nodes.cluster.gossip.messages import (
    Availability,
    Birth,
    ChangedPoints,
    Charging,
    Death,
    Digest,
    Event,
    Reservations,
    Validity,
    encode_event,
)
from nodes.cluster.gossip.topics import POINT_KINDS, Kind, feed_topic, node_topic, point_topic, validity_topic
from nodes.domain.json_object import Json
from nodes.domain.point import Connector, Location, Point, PointSpec
from nodes.domain.reservation import ReservationStatus
from nodes.domain.session import SessionStatus
from nodes.responses.record_json import point_json, windows_json
from nodes.runtime.api_documents.json_schema import DescribedJsonSchema

EXAMPLE_CLUSTER = "recarga"
EXAMPLE_NODE = "server1"
EXAMPLE_POINT = "server1.centro-01"
EXAMPLE_MS = 1_793_610_000_000
_HOUR_MS = 3_600_000


@dataclass(frozen=True, slots=True)
class Channel:
    """A topic and its message, as documented."""

    kind: Kind
    event: type[Event[Any]]
    type: str
    """The CloudEvents type."""
    is_retained: bool
    title: str
    text: str
    data: Json
    """An example of the event's ``data``."""

    @property
    def name(self) -> str:
        """The channel's name in the document."""
        return self.kind.value

    @property
    def is_about_a_point(self) -> bool:
        """Whether the subject is a point, not a node."""
        return self.kind in POINT_KINDS


def _availability() -> Json:
    spec = PointSpec(
        "Centro 1", Location(-8.0631, -34.8711, "Rua da Aurora, Recife"), 22_000, Connector.IEC_62196_T2, 189
    )
    point = Point(EXAMPLE_POINT, spec, epoch=3, seq=17, updated_ms=EXAMPLE_MS)
    busy = windows_json(point, EXAMPLE_MS, None, 32)
    return point_json(point, EXAMPLE_MS) | {"busy": busy["busy"], "known_until_ms": busy["known_until_ms"]}


def _reservation() -> Json:
    window = {"start_ms": EXAMPLE_MS + _HOUR_MS, "end_ms": EXAMPLE_MS + 2 * _HOUR_MS}
    return {"id": f"{EXAMPLE_POINT}.r3-17", "status": ReservationStatus.RESERVED, "pointseq": 17, **window}


def _session() -> Json:
    return {"id": f"{EXAMPLE_POINT}.s3-17", "status": SessionStatus.ACTIVE, "pointseq": 17, "energy_wh": 4_200}


CHANNELS: tuple[Channel, ...] = (
    Channel(
        Kind.AVAILABILITY,
        Event[Availability],
        "recarga.point.availability",
        True,
        "State of a point",
        "The point's present state and its reserved windows. The node that owns the point sends this message "
        "after changes, at most once a second, and for all its points after every connection to the broker. "
        "Of two messages about a point, the message with the higher (epoch, pointseq) is newer. Ignore older "
        "messages, which may arrive late or repeatedly. `pointshash` is the digest's `points_hash`, so a node "
        "that computes another value has missed a message. A node that shuts down sends the status `UNKNOWN`. A "
        "node that crashes can't do so; the topic `validade` covers that case.",
        _availability(),
    ),
    Channel(
        Kind.RESERVATION,
        Event[Reservations],
        "recarga.point.reservations",
        False,
        "Changed reservations of a point",
        "The latest state of each reservation that has changed since the previous message. Drivers are not named.",
        {"reservations": [_reservation()], "truncated": False},
    ),
    Channel(
        Kind.CHARGING,
        Event[Charging],
        "recarga.point.charging",
        False,
        "Changed charging sessions of a point",
        "The latest state of each charging session that has changed since the previous message. Drivers are not named.",
        {"sessions": [_session()], "truncated": False},
    ),
    Channel(
        Kind.BIRTH,
        Event[Birth],
        "recarga.node.birth",
        True,
        "A node has connected",
        "Sent after every connection to the broker, and again when the node has a new `sample` of its points' "
        "locations. `life` numbers the node's connections within an epoch, which is one run of the node's "
        "process.",
        {"url": "http://127.0.0.1:9001", "points": 20, "life": 1, "sample": {"points": 1, "cells": [83_500_000_000]}},
    ),
    Channel(
        Kind.DEATH,
        Event[Death],
        "recarga.node.death",
        True,
        "A node has left or lost its connection",
        "Sent by a node that shuts down, and by the broker as the node's last will. Ignore the message if its "
        "(epoch, life) is lower than that of the latest `birth` message. The message is only a hint: the node "
        "may still be running, and the broker notices a hung node only after many seconds.",
        {"life": 1, "reason": "left"},
    ),
    Channel(
        Kind.DIGEST,
        Event[Digest],
        "recarga.node.digest",
        True,
        "Journal position of a node, and a hash over its points",
        "Sent after changes, at most once a second. `ver` is the number of the last event in the node's journal. `points_hash` "
        "covers the versions of all its points: a subscriber that computes another value has missed a message.",
        {"points_hash": "5f2c1a9b7e3d4c60"},
    ),
    Channel(
        Kind.POINTS,
        Event[ChangedPoints],
        "recarga.node.points",
        False,
        "Points of a node that change often (only in a small network)",
        "For other nodes: the state of points that have changed again within a second of their last "
        "`disponibilidade` message. Sent at most four times a second. Other subscribers don't need this "
        "topic, because the next `disponibilidade` message follows. "
        "`points_hash` is as in `digest`.",
        {"points": [_availability()], "points_hash": "5f2c1a9b7e3d4c60"},
    ),
    Channel(
        Kind.FEED,
        Event[ChangedPoints],
        "recarga.node.feed",
        False,
        "Changed points of a node in the area that another node holds",
        "Sent only in a large network, where each node holds the points of one area of the map. The message "
        "is only for the node `holder`, and has the sender's changed points in the holder's area. A listed "
        "point that lies outside the area has moved out of it. `points_hash` covers the sender's points in "
        "the area.",
        {"points": [_availability()], "points_hash": "5f2c1a9b7e3d4c60"},
    ),
    Channel(
        Kind.VALIDITY,
        Event[Validity],
        "recarga.node.validity",
        True,
        "How long the states of a node's points are valid",
        "After `valid_until_ms`, treat the states of the node's points as unknown: the node has stopped, "
        "crashed or lost the broker. A running node sends a new time every 20 s, which is a minute ahead; "
        "allow for differences between clocks.",
        {"valid_until_ms": EXAMPLE_MS + 60_000},
    ),
)
"""All documented channels, in the order of the document."""


_MQTT_BINDING = "0.2.0"
_DESCRIPTION = """\
Messages that nodes publish about themselves and their charging points. Other nodes and any other client may subscribe:
`pontos/+/disponibilidade` has the state of all points, and `pontos/+/validade` says until when these states are valid.

RabbitMQ treats the dot in a point's id as a slash, and sends no retained messages to a subscription with a wildcard.
With RabbitMQ, subscribe to `pontos/+/+/disponibilidade`, take the id from the payload's `subject`, and read the present
states from `GET /v1/points`.

The messages are only informational. A lost, late, repeated or forged message can make a subscriber's data outdated,
but never makes a booking wrong. To reserve a point, use the HTTP API (`openapi.json`).

Payloads are CloudEvents 1.0 in JSON. Ignore members that are not described here: newer nodes may add some.
"""


def asyncapi_document() -> bytes:
    """Return the document as indented JSON, the same for every run of a version."""
    document = {
        "asyncapi": "3.0.0",
        "info": {
            "title": "Recarga gossip",
            "version": "see the distribution",
            "description": _DESCRIPTION,
            "license": {"name": "MIT"},
        },
        "defaultContentType": "application/cloudevents+json",
        "servers": {"broker": _broker()},
        "channels": {channel.name: _channel(channel) for channel in CHANNELS},
        "operations": {
            f"{action}{channel.name.title()}": _operation(channel, action)
            for channel in CHANNELS
            for action in ("send", "receive")
        },
        "components": {"messages": {channel.name: _message(channel) for channel in CHANNELS}, "schemas": _schemas()},
    }
    return orjson.dumps(document, option=orjson.OPT_INDENT_2 | orjson.OPT_APPEND_NEWLINE)


class _Draft7(DescribedJsonSchema):
    """Generates JSON Schema draft 07, which AsyncAPI uses. In this draft, ``items`` may be a list."""

    def tuple_schema(self, schema: TupleSchema) -> JsonSchemaValue:
        made = super().tuple_schema(schema)
        made["items"] = made.pop("prefixItems")
        return made


def _broker() -> Json:
    will = {"topic": node_topic("{cluster}", "{node}", Kind.DEATH), "qos": 1, "retain": True}
    return {
        "host": "127.0.0.1:1883",
        "protocol": "mqtt",
        "protocolVersion": "3.1.1",
        "description": "Any MQTT 3.1.1 broker, also the embedded one (`recarga broker`).",
        "bindings": {"mqtt": {"cleanSession": True, "lastWill": will, "bindingVersion": _MQTT_BINDING}},
    }


def _channel(channel: Channel) -> Json:
    if channel.is_about_a_point:
        address = point_topic("{point}", channel.kind)
        parameters = {"point": _parameter("The point's id", "subject", EXAMPLE_POINT)}
    elif channel.kind is Kind.VALIDITY:
        address = validity_topic("{node}")
        parameters = {
            "node": _parameter("The node's id: the part of its points' ids before the dot", "node", EXAMPLE_NODE)
        }
    else:
        parameters = {
            "cluster": {"description": "Name of the nodes' cluster", "examples": [EXAMPLE_CLUSTER]},
            "node": _parameter("The node's id", "node", EXAMPLE_NODE),
        }
        if channel.kind is Kind.FEED:
            address = feed_topic("{cluster}", "{node}", "{holder}")
            parameters["holder"] = {"description": "Id of the node that holds the area", "examples": ["server2"]}
        else:
            address = node_topic("{cluster}", "{node}", channel.kind)
    return {
        "address": address,
        "title": channel.title,
        "description": channel.text,
        "messages": {channel.name: {"$ref": f"#/components/messages/{channel.name}"}},
        "parameters": parameters,
    }


def _parameter(text: str, member: str, example: str) -> Json:
    return {"description": text, "location": f"$message.payload#/{member}", "examples": [example]}


def _operation(channel: Channel, action: str) -> Json:
    mqtt: Json = {"qos": 1, "bindingVersion": _MQTT_BINDING}
    if action == "send":
        mqtt["retain"] = channel.is_retained
    return {
        "action": action,
        "channel": {"$ref": f"#/channels/{channel.name}"},
        "title": f"{channel.title} ({'published' if action == 'send' else 'received'} by a node)",
        "messages": [{"$ref": f"#/channels/{channel.name}/messages/{channel.name}"}],
        "bindings": {"mqtt": mqtt},
    }


def _message(channel: Channel) -> Json:
    return {
        "name": channel.type,
        "title": channel.title,
        "payload": {
            "allOf": [{"$ref": f"#/components/schemas/{_schema_name(channel.event)}"}],
            "properties": {"type": {"const": channel.type}},
        },
        "examples": [{"name": "example", "payload": _example(channel)}],
    }


def _example(channel: Channel) -> Any:
    subject, pointseq = (EXAMPLE_POINT, 17) if channel.is_about_a_point else (EXAMPLE_NODE, 0)
    payload = encode_event(
        type_=channel.type.removeprefix("recarga."),
        node=EXAMPLE_NODE,
        subject=subject,
        epoch=3,
        ver=240,
        pointseq=pointseq,
        now_ms=EXAMPLE_MS,
        data=channel.data,
    )
    return orjson.loads(payload)


def _schemas() -> Json:
    """Return the schemas of all events and their parts."""
    events: list[tuple[type[BaseModel], Any]] = [(channel.event, "validation") for channel in CHANNELS]
    template = "#/components/schemas/{model}"
    _, made = models_json_schema(events, ref_template=template, schema_generator=_Draft7)
    named: Json = orjson.loads(_named(orjson.dumps(made["$defs"]).decode()))
    return dict(sorted(named.items()))


def _schema_name(model: type[BaseModel]) -> str:
    return _named(model.__name__)


def _named(text: str) -> str:
    """Rename pydantic's ``Event[Birth]`` and ``Event_Birth_`` to ``BirthEvent``."""
    return re.sub(r"\bEvent(?:_(\w+?)_|\[(\w+)\])(?=\W|$)", lambda found: f"{found[1] or found[2]}Event", text)


if __name__ == "__main__":
    sys.stdout.buffer.write(asyncapi_document())
