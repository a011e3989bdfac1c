"""The AsyncAPI document, and the messages of a node compared with it.

No maintained Python package contains AsyncAPI's own JSON Schema, so its form is checked by the rules that matter here.
"""

import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import orjson
import pytest

from nodes.cluster.gossip.messages import _MODELS
from nodes.cluster.gossip.topics import Kind
from nodes.config import NodeConfig
from nodes.domain.commands import Meter, PlugIn, Reserve, Stop
from nodes.domain.point import Location, PointSpec
from nodes.node import Node
from nodes.ports import Message
from nodes.requests.request import Request
from nodes.runtime.api_documents.asyncapi import CHANNELS, asyncapi_document
from nodes.util.supervisor import Supervisor
from nodes.util.trusted_clock import TrustedClock
from tests.nodes.cluster.peers.echo import Echo
from tests.nodes.gated_store import GatedStore
from tests.nodes.manual_clock import ManualClock

COMMITTED = Path(__file__).parents[4] / "docs" / "asyncapi.json"
DOCUMENT = orjson.loads(COMMITTED.read_bytes())
MESSAGES = DOCUMENT["components"]["messages"]


def found(reference: str) -> Any:
    """Return what a reference leads to."""
    place = DOCUMENT
    for step in reference.removeprefix("#/").split("/"):
        place = place[step]
    return place


def references(part: Any) -> Iterator[str]:
    if isinstance(part, dict):
        if isinstance(part.get("$ref"), str):
            yield part["$ref"]
        for each in part.values():
            yield from references(each)
    elif isinstance(part, list):
        for each in part:
            yield from references(each)


def flaws(payload: Any, name: str) -> list[str]:
    """Return what speaks against a payload of that message."""
    jsonschema = pytest.importorskip("jsonschema_rs")
    schema = {
        "$schema": "http://json-schema.org/draft-07/schema#",
        "components": DOCUMENT["components"],
        **MESSAGES[name]["payload"],
    }
    return [error.message for error in jsonschema.validator_for(schema).iter_errors(payload)]


def test_the_committed_document_is_up_to_date() -> None:
    """``make schemas`` writes it."""
    assert asyncapi_document() == COMMITTED.read_bytes()


def test_every_topic_is_described_with_what_a_node_reads_there() -> None:
    """In the order of the kinds, and with the model that reads it."""
    assert [channel.kind for channel in CHANNELS] == list(Kind)
    assert {channel.kind: channel.event for channel in CHANNELS} == _MODELS
    assert set(DOCUMENT["channels"]) == set(MESSAGES) == set(map(str, Kind))


def test_it_has_the_form_of_asyncapi_3() -> None:
    """Tools stop at a reference that leads nowhere, or at a parameter of an address that is not described."""
    assert DOCUMENT["asyncapi"] == "3.0.0"
    assert {"title", "version"} <= set(DOCUMENT["info"])
    for reference in references(DOCUMENT):
        assert found(reference), reference
    for channel in DOCUMENT["channels"].values():
        assert re.findall(r"{(\w+)}", channel["address"]) == list(channel["parameters"])
    for operation in DOCUMENT["operations"].values():
        assert operation["action"] in ("send", "receive")
        told = {reference["$ref"] for reference in operation["messages"]}
        assert told == {
            f"{operation['channel']['$ref']}/messages/{name}"
            for name in found(operation["channel"]["$ref"])["messages"]
        }
        assert operation["bindings"]["mqtt"]["qos"] == 1


@pytest.mark.parametrize("channel", CHANNELS, ids=lambda channel: channel.name)
def test_every_example_is_what_a_node_accepts(channel: Any) -> None:
    """People copy examples."""
    (example,) = MESSAGES[channel.name]["examples"]
    assert flaws(example["payload"], channel.name) == []
    assert channel.event.model_validate_json(orjson.dumps(example["payload"]))


@pytest.mark.parametrize(
    "change", [{"epoch": -1}, {"node": "Server 1"}, {"data": {}}, {"type": "recarga.node.birth"}, {"specversion": "2"}]
)
def test_invalid_messages_do_not_match_the_schema(change: dict[str, Any]) -> None:
    """A schema that allows everything would be useless."""
    (example,) = MESSAGES["disponibilidade"]["examples"]
    assert flaws(example["payload"] | change, "disponibilidade")


class Recorder:
    """A bus that keeps what it is given."""

    def __init__(self) -> None:
        self.messages: list[Message] = []

    async def start(self, listener: object, subscriptions: object) -> None: ...

    async def set_subscriptions(self, subscriptions: object) -> None: ...

    async def publish(self, *messages: Message) -> None:
        self.messages += messages

    async def stop(self) -> None: ...


async def messages_of_a_node() -> list[Message]:
    """Return the messages of a node that starts, gets a reservation and a charging session, and stops."""
    clock = ManualClock()
    bus = Recorder()
    point = "server1.a"
    node = Node(
        NodeConfig("server1"),
        TrustedClock(clock),
        GatedStore(),
        bus,
        Echo(),
        url="http://server1.test:9000",
        supervisor=Supervisor(),
    )
    await node.import_points([("a", PointSpec("A", Location(1, 2, "Recife"), 22_000, None, 100))])
    await node.start()
    bus.messages.append(node.bus_listener.will())
    node.bus_listener.on_connected()
    now_ms = clock.now_ms()
    told = await node.handle(Request(point, Reserve("ana", now_ms + 3_600_000, now_ms + 7_200_000)))
    plugged = orjson.loads((await node.handle(Request(point, PlugIn("bia", now_ms + 1_800_000)))).body)
    assert told.status == 201
    for action in (Meter(plugged["id"], 10), Stop(plugged["id"]), Stop(plugged["id"], 20)):
        await clock.advance(60)
        assert (await node.handle(Request(point, action))).status == 200
    await clock.advance(60)
    await node.stop()
    return bus.messages


async def test_all_messages_of_a_node_match_the_document() -> None:
    """In topic, payload and retain flag."""
    seen = set()
    for message in await messages_of_a_node():
        names = [name for name, channel in DOCUMENT["channels"].items() if _fits(message.topic, channel["address"])]
        assert len(names) == 1, message.topic
        assert flaws(orjson.loads(message.payload), names[0]) == [], message
        said = DOCUMENT["operations"][f"send{names[0].title()}"]["bindings"]["mqtt"]["retain"]
        assert said is message.retain, message.topic
        seen.add(names[0])
    assert seen == set(map(str, Kind)) - {"feed"}  # only in a large network


def _fits(topic: str, address: str) -> bool:
    return re.fullmatch(re.sub(r"{\w+}", "[^/]+", address), topic) is not None
