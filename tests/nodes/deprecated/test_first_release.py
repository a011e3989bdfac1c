"""Code that only programs for version 0.1.0 use, by the paths and with the results of that version."""

import asyncio
from unittest.mock import Mock

import orjson
import pytest
from pydantic import BaseModel, Field, ValidationError

from nodes.actors.node_actor import NodeActor
from nodes.cluster.gossip.publisher import GossipPublisher
from nodes.config import Limits, NodeConfig
from nodes.documents import DocumentError
from nodes.domain.point import Connector, Location, PointSpec
from nodes.domain.trips.trip import HeldStop, WantedStop
from nodes.ports import Message
from tests.nodes.gated_store import GatedStore
from tests.nodes.manual_clock import ManualClock

pytestmark = pytest.mark.filterwarnings("ignore:.* is deprecated. .*:DeprecationWarning")


def test_examples_and_columns():
    from nodes.api.fields import POINT_EXAMPLE, RESERVATION_EXAMPLE, SESSION_EXAMPLE, TRIP_EXAMPLE
    from nodes.store.changes import SPEC_COLUMNS

    assert (POINT_EXAMPLE, TRIP_EXAMPLE) == ("server1.centro-01", "server1.trip.t2-5")
    assert (RESERVATION_EXAMPLE, SESSION_EXAMPLE) == ("server1.centro-01.r2-17", "server1.centro-01.s2-18")
    assert (len(SPEC_COLUMNS), SPEC_COLUMNS[0], SPEC_COLUMNS[-1]) == (11, "name", "file_digest")


def test_problem_words():
    from nodes.clients.problem_words import PROBLEM_WORDS, UNREACHABLE

    assert PROBLEM_WORDS["window-too-short"][1].format(span="5 min") == "curto demais: no mínimo 5 min"
    assert UNREACHABLE[0] == "no server answers"


def test_code_without_a_successor_recommends_none():
    with pytest.warns(DeprecationWarning, match="UNREACHABLE is deprecated: Recarga itself doesn't use it any more"):
        from nodes.clients.problem_words import UNREACHABLE  # noqa: F401


def test_json_is_read_with_positions():
    from nodes.documents.json_text import NotJsonError, read_json

    data, positions = read_json('{"points":\n  [1, 2.5]}', "a.json")
    assert (data, positions().find(("points", 1))) == ({"points": [1, 2.5]}, (2, 7))
    with pytest.raises(NotJsonError, match="unexpected ',' before") as caught:
        read_json("[1,]", "a.json")
    assert caught.value.mark == (1, 3)
    with pytest.raises(DocumentError, match="duplicate key 'a', also at line 1"):
        read_json('{"a": 1, "a": 2}', "a.json")


def test_yaml_is_read_with_positions():
    from nodes.documents.yaml_scalars import check_characters, plain_value
    from nodes.documents.yaml_text import read_yaml

    data, positions = read_yaml("opens: &at 22:00\ncloses: *at\n", "a.yaml")
    assert (data, positions.find_key(("closes",))) == ({"opens": "22:00", "closes": "22:00"}, (2, 1))
    assert [plain_value(each) for each in ("010", "yes", "~")] == [10, "yes", None]
    with pytest.raises(DocumentError, match=r"a\.yaml:1:2: \(document\): unexpected character U\+0000"):
        check_characters("a\0", "a.yaml")


def test_a_tree_is_built_value_by_value():
    from nodes.documents.positions import Mark
    from nodes.documents.tree import Subtree, Tree

    tree = Tree("a.yaml")
    tree.open({}, Mark(1, 1))
    tree.key("kw", Mark(1, 1))
    assert tree.scalar(22, Mark(1, 5)) == Subtree(22, Mark(1, 5), 1)
    tree.close()
    assert tree.finish()[0] == {"kw": 22}


def test_a_validation_error_gets_its_place_and_words():
    from nodes.documents.expectations import Limits, expected, is_mismatch, message_of
    from nodes.documents.model_paths import Fork, Location, field_at, place_of

    class Site(BaseModel):
        power: int | list[int] = Field(alias="kw")

    with pytest.raises(ValidationError) as caught:
        Site(kw="22 kW")
    error = caught.value.errors()[0]
    place = place_of(Site, error["loc"])
    assert (place.path, place.forks) == (("kw",), (Fork(1, "int"),))
    assert field_at(Site, "kw") is Site.model_fields["power"]
    assert (is_mismatch(error["type"]), expected(error)) == (True, "a whole number")
    assert message_of(error, "22 kW", ()).endswith("; write the number alone, in the unit that the key names")
    assert (Limits, Location) == (dict[str, object], tuple[str | int, ...])


def test_parts_of_journal_events_are_decoded():
    from nodes.store.codec import decode_held, decode_spec, decode_wanted

    terms = {"cancel_until_s": 60}
    location = {"lat": -12.2, "lon": -38.9, "address": "Rua A"}
    data = {"name": "A", "location": location, "max_power_w": 22_000, "connector": "IEC_62196_T2", "terms": terms}
    spec = decode_spec(data | {"connector_label": "", "price_per_kwh_minor": 189, "currency": "BRL"})
    assert isinstance(spec, PointSpec)
    assert (spec.location, spec.connector) == (Location(-12.2, -38.9, "Rua A"), Connector("IEC_62196_T2"))
    assert spec.terms.cancel_until_s == 60
    wanted = (WantedStop(1_000, 2_000, ("server1.a",)),)
    assert decode_wanted(orjson.loads(orjson.dumps(wanted))) == wanted
    held = (HeldStop("server1.a.r1-2", "server1.a", 1_000, 2_000, 189, "BRL", 900, (1, 2)),)
    assert decode_held(orjson.loads(orjson.dumps(held))) == held


def test_writes_pass_the_rows_of_a_batch_to_its_runner():
    from nodes.records import Answer, Batch, Kept
    from nodes.store.writes import Writes

    runner = Mock()
    kept = Kept("key", "fingerprint", Answer(201, b"{}"), 5_000)
    Writes(runner, "server1", answer_retention_ms=1_000).run(Batch(events=[], answers=[kept]))
    [rows] = runner.run.call_args.args
    assert [(row["key"], row["status"], row["body"]) for row in rows["answers"]] == [("key", 201, "{}")]
    assert rows["expired"] == [{"limit": 2, "expired_ms": 4_000}]


async def test_a_gossiper_gets_its_server_when_it_starts():
    from nodes.gossip.gossiper import Gossiper

    sent: asyncio.Queue[Message] = asyncio.Queue()

    class Bus:
        async def publish(self, *messages: Message) -> None:
            for message in messages:
                sent.put_nowait(message)

    clock = ManualClock()
    gossiper = Gossiper("server1", "recarga", "http://server1", clock, Bus(), Limits())
    server = NodeActor(
        NodeConfig("server1"),
        clock,
        GatedStore(),
        loaders=(),
        on_durable=gossiper.on_durable,
        on_time=print,
        on_failed=print,
    )
    gossiper.start(server=server)
    gossiper.will()
    gossiper.on_connected()
    birth = await sent.get()
    await gossiper.stop()
    assert birth.topic == "recarga/recarga/server1/birth"
    assert orjson.loads(birth.payload)["data"] == {
        "url": "http://server1",
        "points": 0,
        "life": 1,
        "sample": {"points": 0, "cells": []},
    }
    assert isinstance(GossipPublisher(server, "recarga", "http://server1", clock, Bus(), Limits()), Gossiper)
