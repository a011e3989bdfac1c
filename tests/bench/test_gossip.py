"""What the benchmark of gossip counts is what nodes really say."""

import pytest

from bench.networks.gossip_run import POINTS_PER_NODE, Figures, _size, measure
from nodes.ports import Message


@pytest.fixture(scope="module")
def busy() -> Figures:
    return measure(2, 20.0, 2.0, seed=1)


def test_each_point_changes_as_often_as_asked(busy: Figures) -> None:
    """A cost per request means nothing if the requests were not made."""
    assert busy.each(busy.traffic.changes) / POINTS_PER_NODE == pytest.approx(20, rel=0.1)


def test_messages_depend_on_points_and_not_on_requests(busy: Figures) -> None:
    """A second costs two for each point; and for the whole node a digest, and up to four with all busy points."""
    assert 2 * POINTS_PER_NODE <= busy.each(busy.traffic.sent) <= 2 * POINTS_PER_NODE + 5


def test_everybody_hears_what_is_said(busy: Figures) -> None:
    """The broker delivers each message to each node, except the third that is about reservations, which nobody watches."""
    assert busy.traffic.received == pytest.approx(2 * busy.traffic.sent * 2 / 3, rel=0.05)
    assert busy.traffic.sent_bytes < busy.traffic.received_bytes < 2 * busy.traffic.sent_bytes


def test_the_same_seed_counts_the_same(busy: Figures) -> None:
    """Counts of virtual time are no measurements: nothing of the machine is in them."""
    assert measure(2, 20.0, 2.0, seed=1) == busy


@pytest.mark.parametrize(("payload", "expected"), [(2, 11), (120, 129), (121, 131), (16_376, 16_386), (16_377, 16_388)])
def test_bytes_are_those_of_a_publish_packet(payload: int, expected: int) -> None:
    """Fixed header with its length, topic with its length, packet id, payload (MQTT 3.1.1, section 3.3)."""
    assert _size(Message("abc", b"x" * payload)) == expected
