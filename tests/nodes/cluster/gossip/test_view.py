"""The view accepts only newer data, and only from the node that it is about."""

import orjson
import pytest
from hypothesis import given
from hypothesis import strategies as st

from nodes.cluster.gossip.replication_responses import PointsHash
from nodes.domain.cluster import NodeState
from nodes.ports import Message
from tests.nodes.cluster.gossip.views import NOW, OWN, availability, birth, death, event, hear, met, view


def points(*messages: Message, node: str = "server2", points_hash: str = "", ver: int = 1) -> Message:
    """Return a node's message with the points of these messages."""
    events = [orjson.loads(message.payload) for message in messages]
    states = [each["data"] | {"witness": [each["epoch"], each["pointseq"]]} for each in events]
    data = {"points": states, "points_hash": points_hash}
    return event(f"recarga/recarga/{node}/points", data, subject=node, ver=ver)


def test_only_newer_versions_are_accepted() -> None:
    """P7: repeated and reordered messages don't take the view back."""
    seen = view()
    assert hear(seen, availability(seq=5)) == "news"
    assert hear(seen, availability(seq=4)) == "stale"
    assert hear(seen, availability(seq=5)) == "repeated"
    assert hear(seen, availability(epoch=2, seq=5)) == "news"
    assert hear(seen, availability(epoch=1, seq=9)) == "stale"
    assert seen.points["server2.a"].version == (2, 5)


def test_the_same_version_at_a_later_time_is_accepted() -> None:
    """A status may change by time alone: a window begins without an event."""
    seen = view()
    hear(seen, availability(seq=5, as_of_ms=NOW))
    assert hear(seen, availability(seq=5, as_of_ms=NOW + 1, status="RESERVED")) == "news"
    assert hear(seen, availability(seq=5, as_of_ms=NOW)) == "stale"
    assert seen.points["server2.a"].data.status == "RESERVED"


def test_a_nodes_points_are_counted() -> None:
    """The list of nodes shows the number, so it is known without going through all points."""
    seen = view()
    for point_id in ("server2.a", "server2.b", "server3.a", "server2.a"):
        hear(seen, availability(point_id))
    assert [seen.count_points(f"server{number}") for number in (2, 3, 4)] == [2, 1, 0]
    seen.forget("server2.a")
    assert seen.count_points("server2") == 1


@given(st.permutations(range(12)))
def test_any_order_of_messages_leads_to_the_same_view(order: list[int]) -> None:
    """P7, for one point."""
    messages = [availability(epoch=1 + n // 6, seq=1 + n % 7) for n in range(12)]
    seen = view()
    for index in order:
        seen.hear(messages[index], OWN, NOW)
    assert seen.points["server2.a"].version == max((1 + n // 6, 1 + n % 7) for n in range(12))


@pytest.mark.parametrize(
    "message",
    [
        Message("pontos/server2.a/disponibilidade", b"\xff\x00"),
        Message("pontos/server2.a/disponibilidade", b"[]"),
        Message("pontos/server2.a/disponibilidade", b"{}"),
        Message("pontos/server2.a/disponibilidade", b"[" * 50_000),
        availability(status="PERHAPS"),
        availability(max_power_w=-1),
        availability(max_power_w="22000"),
        availability(busy=[[5, 4]]),
        availability(busy=[[1, 2, 3]]),
        availability(busy="all"),
        availability(name="x" * 1_000),
        availability(location={"lat": 1e9, "lon": 0}),
        availability(as_of_ms=-1),
        availability(as_of_ms=2**62),
        points(availability(as_of_ms=2**62)),
        event(
            "recarga/recarga/server2/birth",
            {"url": "file:///etc", "points": 1, "life": 1, "sample": {"points": 0, "cells": []}},
            subject="server2",
        ),
        event("recarga/recarga/server2/digest", {"points_hash": "x" * 100}, subject="server2"),
        event("recarga/recarga/server2/digest", {"points_hash": "x"}, subject="server2", epoch=-1),
    ],
    ids=lambda message: message.payload[:30].decode(errors="replace"),
)
def test_malformed_messages_are_counted_and_ignored(message: Message) -> None:
    seen = view()
    assert hear(seen, message) == "malformed"
    assert not seen.points


@pytest.mark.parametrize(
    ("message", "outcome"),
    [
        (event("pontos/server2.a/disponibilidade", orjson.loads(availability("server2.b").payload)["data"], subject="server2.a"), "forged"),
        (event("pontos/server2.a/reserva", {"reservations": []}, subject="server2.a", node="server3"), "forged"),
        (event("recarga/recarga/server2/birth", {"url": "http://evil", "points": 1, "life": 9, "sample": {"points": 0, "cells": []}}, subject="server2", node="server3"), "forged"),
        (event("recarga/recarga/server2/death", {"life": 9}, subject="server3"), "forged"),
        (availability("server1.a", epoch=9, seq=9), "forged"),
        (points(availability("server2.a"), availability("server3.a")), "forged"),
        (points(availability("server1.a", epoch=9, seq=9), node="server1", ver=999), "own"),
        (event("recarga/recarga/server1/birth", {"url": "http://evil", "points": 1, "life": 9, "sample": {"points": 0, "cells": []}}, subject="server1", epoch=4), "forged"),
        (availability("server1.a", epoch=1, seq=9), "own"),
    ],
)  # fmt: skip
def test_forged_messages_are_counted_and_ignored(message: Message, outcome: str) -> None:
    """P6: data of another node, or a later position of this one."""
    seen = view()
    assert hear(seen, message) == outcome
    assert not seen.points
    assert not seen.nodes


@pytest.mark.parametrize(
    "topic",
    [
        "",
        "pontos",
        "pontos/server2.a",
        "pontos/server2.a/preco",
        "pontos/+/disponibilidade",
        "pontos/server2/disponibilidade",
        "pontos/../disponibilidade",
        "pontos/server2.a/disponibilidade/x",
        "recarga/other/server2/birth",
        "recarga/recarga/SERVER2/birth",
        "recarga/recarga/server2/disponibilidade",
        "$SYS/broker",
    ],
)
def test_unknown_topics_are_counted_and_ignored(topic: str) -> None:
    """Such as those of another cluster on the same broker."""
    seen = view()
    assert hear(seen, Message(topic, availability().payload)) == "unknown-topic"


def test_oversized_messages_are_not_parsed() -> None:
    """P10."""
    assert hear(view(), Message("pontos/server2.a/disponibilidade", b"x" * 70_000)) == "oversized"


def test_the_view_is_bounded() -> None:
    """P10: a flood of invented points or nodes doesn't fill the memory."""
    seen = view(view_points_max=3, peers_max=2)
    outcomes = [hear(seen, availability(f"server2.p{n}")) for n in range(5)]
    assert outcomes == ["news"] * 3 + ["over-limit"] * 2
    assert [hear(seen, birth(f"node{n}")) for n in range(3)] == ["news", "over-limit", "over-limit"]


def test_births_and_deaths_are_accepted_in_the_order_of_connections() -> None:
    """In whatever order the retained messages arrive."""
    seen = view()
    assert hear(seen, birth(epoch=2)) == "news"
    assert hear(seen, birth(epoch=2)) == "repeated"
    assert hear(seen, death(epoch=1, life=7)) == "stale"
    assert hear(seen, death(epoch=2)) == "news"
    assert hear(seen, death(epoch=2)) == "repeated"
    assert hear(seen, birth(epoch=2)) == "stale"
    assert hear(seen, birth(epoch=2, life=2)) == "news"
    assert hear(seen, death(epoch=2, life=1)) == "stale"
    assert not seen.nodes["server2"].is_over


def test_gossip_alone_makes_no_node_alive() -> None:
    """P6: a birth message can be forged. The node is only alive once it has responded at that address."""
    seen = view()
    hear(seen, birth(epoch=2))
    assert (seen.nodes["server2"].state, seen.nodes["server2"].url) == (NodeState.UNKNOWN, "http://server2:9000")


def test_gossip_of_a_superseded_process_is_stale() -> None:
    """A node has moved, and its old process still publishes, or the broker has retained its messages."""
    seen = view()
    seen.hear(birth(epoch=1), OWN, NOW)
    node = seen.nodes["server2"]
    node.met_epoch = 2
    node.url = "http://moved:9000"
    past = [
        availability(epoch=1, seq=9),
        birth(epoch=1, life=7),
        event("recarga/recarga/server2/digest", {"points_hash": "0" * 16}, subject="server2", epoch=1, ver=99),
        event("recarga/recarga/server2/death", {"life": 9, "reason": "left"}, subject="server2", epoch=1),
    ]
    assert [seen.hear(message, OWN, NOW) for message in past] == [None] * 4
    assert seen.counts["stale"] == 4
    assert (seen.points, node.url, node.digest, node.is_over) == ({}, "http://moved:9000", None, False)
    seen.note_digest("server2", (1, 99), "0" * 16, NOW)
    assert node.digest is None
    assert seen.hear(availability(epoch=2, seq=1), OWN, NOW) is not None


def test_a_configured_address_is_not_changed_by_gossip() -> None:
    """P6: a forged birth message must not redirect requests."""
    seen = view()
    seen.configure("server2", "http://10.0.0.2:9000")
    assert hear(seen, birth(epoch=2)) == "news"
    assert seen.nodes["server2"].url == "http://10.0.0.2:9000"


def test_an_empty_retained_message_changes_nothing() -> None:
    """It deletes a topic, and subscribers receive it, too."""
    seen = view()
    hear(seen, availability())
    assert hear(seen, Message("pontos/server2.a/disponibilidade", b"", retain=True)) == "cleared"
    assert "server2.a" in seen.points


def test_points_of_a_removed_node_come_back_only_with_the_node() -> None:
    """Delayed and retained messages don't restore them."""
    seen = view()
    hear(seen, availability("server2.a", epoch=2))
    met(seen, epoch=2)
    seen.forget_node("server2")
    assert seen.points == {}
    seen.nodes["server2"].state = NodeState.REMOVED
    assert hear(seen, availability("server2.a", epoch=2, seq=9)) == "stale"
    assert hear(seen, availability("server2.a", epoch=3, seq=9)) == "news"


def test_a_digest_reveals_missing_points() -> None:
    seen = view()
    met(seen)
    hear(seen, availability("server2.a", seq=1))
    assert not seen.may_be_outdated("server2")
    truth = PointsHash()
    truth.set("server2.a", (1, 1))
    truth.set("server2.b", (1, 4))
    digest = {"points_hash": truth.text}
    hear(seen, event("recarga/recarga/server2/digest", digest, subject="server2", ver=9))
    assert seen.may_be_outdated("server2")
    assert seen.nodes["server2"].behind_ms == NOW
    hear(seen, availability("server2.b", seq=4))
    assert not seen.may_be_outdated("server2")
    assert seen.nodes["server2"].behind_ms == 0


def test_one_message_updates_many_points() -> None:
    """Each by its own version, as with a message per point; the node's hash comes with them."""
    seen = view()
    met(seen)
    hear(seen, availability("server2.a", seq=5))
    truth = PointsHash()
    for point_id, seq in (("server2.a", 5), ("server2.b", 3), ("server2.c", 1)):
        truth.set(point_id, (1, seq))
    late_a = availability("server2.a", seq=4)
    b = availability("server2.b", seq=3)
    c = availability("server2.c")
    assert hear(seen, points(late_a, b, c, points_hash=truth.text, ver=7)) == "news"
    assert {point_id: known.version for point_id, known in seen.points.items()} == {
        "server2.a": (1, 5),
        "server2.b": (1, 3),
        "server2.c": (1, 1),
    }
    assert not seen.may_be_outdated("server2")
    assert seen.nodes["server2"].ver == 7
    assert hear(seen, points(late_a, b, c, points_hash=truth.text, ver=7)) == "repeated"
    assert hear(seen, availability("server2.b", seq=3, as_of_ms=NOW + 9)) == "news", "the public message that follows"
    assert (
        hear(seen, points(availability("server2.b", seq=3, name="B"), points_hash=truth.text, ver=7)) == "contradicted"
    )


def test_points_of_an_unknown_node_are_stale() -> None:
    seen = view()
    hear(seen, availability())
    assert seen.may_be_outdated("server2")


@given(st.lists(st.tuples(st.sampled_from("abcd"), st.integers(1, 5)), max_size=20))
def test_the_points_hash_depends_on_the_versions_only(changes: list[tuple[str, int]]) -> None:
    """Not on the order in which they were reached."""
    one = PointsHash()
    other = PointsHash()
    for point, seq in changes:
        one.set(point, (1, seq))
    for point, seq in sorted(dict(changes).items(), reverse=True):
        other.set(point, (1, seq))
    assert one.text == other.text


def test_a_date_of_a_clock_that_had_leapt_ahead_does_not_freeze_a_status() -> None:
    seen = view()
    hear(seen, availability(seq=5, as_of_ms=NOW + 3_000_000))
    assert hear(seen, availability(seq=4, as_of_ms=NOW)) == "stale"
    assert hear(seen, availability(seq=5, as_of_ms=NOW, status="RESERVED")) == "news"


@given(st.lists(st.tuples(st.sampled_from("abc"), st.booleans()), min_size=1, max_size=8), st.booleans())
def test_a_view_is_stale_exactly_if_a_later_state_shows_a_loss(changes, has_hashes: bool) -> None:
    """An owner of version 0.12.0 sends no hashes with its states, so any state beyond its digest is doubted."""
    seen = view()
    met(seen)
    published = PointsHash()
    hear(seen, event("recarga/recarga/server2/digest", {"points_hash": published.text}, subject="server2"))
    lacking = set()
    for seq, (slug, is_lost) in enumerate(changes, 1):
        published.set(f"server2.{slug}", (1, seq))
        if is_lost:
            lacking.add(slug)
            continue
        lacking.discard(slug)
        message = availability(f"server2.{slug}", seq=seq)
        members = orjson.loads(message.payload) | ({"pointshash": published.text} if has_hashes else {})
        hear(seen, Message(message.topic, orjson.dumps(members)))
        assert seen.may_be_outdated("server2") == (bool(lacking) or not has_hashes)


@pytest.mark.parametrize(
    ("ver", "is_doubted", "is_stale"), [(6, False, False), (5, False, True), (4, False, True), (6, True, True)]
)
def test_a_state_with_a_hash_overrides_no_later_ping_and_no_doubt(ver: int, is_doubted: bool, is_stale: bool) -> None:
    seen = view()
    met(seen)
    seen.note_digest("server2", (1, 5), "ahead", NOW)
    if is_doubted:
        seen.doubt_points("server2")
    published = PointsHash()
    published.set("server2.a", (1, 1))
    members = orjson.loads(availability().payload) | {"pointshash": published.text, "ver": ver}
    hear(seen, Message(availability().topic, orjson.dumps(members)))
    assert seen.may_be_outdated("server2") == is_stale


def test_the_hash_of_an_empty_feed_to_a_former_process_does_not_complete_the_view() -> None:
    seen = view(small_network_nodes=1)
    met(seen)
    seen.compare_sample(seen.nodes["server2"], 17)
    seen.note_digest("server2", (1, 5), PointsHash().text, NOW)
    assert seen.lacking([1]) == ["server2"]


def test_a_point_of_another_cluster_is_dropped_even_with_this_nodes_id() -> None:
    seen = view()
    for point_id in ("server2.a", "server1.a"):
        message = availability(point_id, epoch=9)
        foreign = message.payload.replace(b'"cluster":"recarga"', b'"cluster":"other"')
        assert hear(seen, Message(message.topic, foreign)) == "other-cluster"
    assert (seen.nodes, seen.points) == ({}, {})


def test_a_point_without_a_cluster_counts_only_if_its_node_is_known() -> None:
    seen = view()
    message = availability()
    unnamed = Message(message.topic, message.payload.replace(b'"cluster":"recarga",', b""))
    assert hear(seen, unnamed) == "other-cluster"
    hear(seen, birth())
    assert hear(seen, unnamed) == "news"
