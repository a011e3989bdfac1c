"""The MQTT topics. The topics below ``pontos/`` are the public feed."""

from enum import StrEnum
from functools import lru_cache

from nodes.domain.frozen import statically_frozen
from nodes.domain.ids import is_node_id, is_point_id


class Kind(StrEnum):
    """The last level of a topic."""

    AVAILABILITY = "disponibilidade"
    RESERVATION = "reserva"
    CHARGING = "carregamento"
    BIRTH = "birth"
    DEATH = "death"
    DIGEST = "digest"
    POINTS = "points"
    FEED = "feed"
    VALIDITY = "validade"


WATCHED_KINDS = (Kind.RESERVATION, Kind.CHARGING)
"""Topics of the public feed whose messages the view doesn't use."""
POINT_KINDS = (Kind.AVAILABILITY, Kind.RESERVATION, Kind.CHARGING)
NODE_KINDS = (Kind.BIRTH, Kind.DEATH, Kind.DIGEST, Kind.POINTS)
"""The topics about a node.

Nodes subscribe to these and to ``POINT_KINDS``. ``VALIDITY`` is for other subscribers, since nodes have the membership.
"""


@statically_frozen
class Topic:
    """A parsed topic. ``subject`` is the id of a point or node."""

    kind: Kind
    subject: str


def point_topic(point_id: str, kind: Kind) -> str:
    """Return ``pontos/{id}/{kind}``."""
    assert kind in POINT_KINDS
    return f"pontos/{point_id}/{kind}"


@lru_cache(maxsize=64)
def node_topic(cluster: str, node_id: str, kind: Kind) -> str:
    """Return ``recarga/{cluster}/{node}/{kind}``."""
    assert kind in NODE_KINDS
    return f"recarga/{cluster}/{node_id}/{kind}"


def feed_topic(cluster: str, owner: str, holder: str) -> str:
    """Return ``recarga/{cluster}/{owner}/{holder}/feed``."""
    return f"recarga/{cluster}/{owner}/{holder}/{Kind.FEED}"


def validity_topic(node_id: str) -> str:
    """Return ``pontos/{node}/validade``."""
    return f"pontos/{node_id}/{Kind.VALIDITY}"


def check_topics(cluster: str, node_id: str) -> tuple[str, str]:
    """Return the two topics on which a node tests the broker: without a dot, and with a dot as in a point's id."""
    plain = f"recarga/{cluster}/{node_id}/check"
    return plain, f"{plain}.dot"


def with_split_ids(topic_filter: str) -> str:
    """Return a topic filter for a broker that takes the dot in a point's id for a slash, as RabbitMQ does."""
    match topic_filter.split("/"):
        case ["pontos", "+", kind] if kind in POINT_KINDS:
            return f"pontos/+/+/{kind}"
    return topic_filter


def with_joined_id(topic: str) -> str:
    """Return the topic under which a message was published, if the broker has split the point's id at the dot."""
    match topic.split("/"):
        case ["pontos", node_id, slug, kind]:
            return f"pontos/{node_id}.{slug}/{kind}"
    return topic


def for_all_points(topic_filter: str) -> str:
    """Widen the filter of a single point's topic to the same topic of all points. Other filters stay unchanged."""
    match topic_filter.split("/"):
        case ["pontos", _, kind]:
            return f"pontos/+/{kind}"
    return topic_filter


def subscriptions(cluster: str, *, has_watchers: bool = True) -> list[str]:
    """Return the topic filters that a node of a small network subscribes to."""
    of_points = (point_topic("+", kind) for kind in POINT_KINDS if has_watchers or kind not in WATCHED_KINDS)
    return [*of_points, *(node_topic(cluster, "+", kind) for kind in NODE_KINDS)]


def is_watched(topic: str) -> bool:
    """Whether a topic is in ``WATCHED_KINDS``, whose messages a node needs only while the event stream has readers."""
    return topic.endswith(_WATCHED_ENDS)


def parse_topic(text: str, cluster: str) -> Topic | None:
    """Parse a topic; None if the topic doesn't belong to this cluster."""
    return _parse(text, cluster) if len(text) <= _REST_CHARS_MAX + len(cluster) else None


_REST_CHARS_MAX = 200
"""Upper bound on the length of a topic without the cluster's name.

Keeps foreign topics, which may have 64 kB, out of the cache.
"""


@lru_cache(maxsize=4_096)
def _parse(text: str, cluster: str) -> Topic | None:
    """Parse a topic. Cached, because most topics come again and again."""
    match text.split("/"):
        case ["pontos", point_id, kind] if kind in POINT_KINDS and is_point_id(point_id):
            return Topic(Kind(kind), point_id)
        case ["recarga", other, node_id, kind] if other == cluster and kind in NODE_KINDS and is_node_id(node_id):
            return Topic(Kind(kind), node_id)
        case ["recarga", other, node_id, _, Kind.FEED] if other == cluster and is_node_id(node_id):
            return Topic(Kind.FEED, node_id)
    return None


_WATCHED_ENDS = tuple(f"/{kind}" for kind in WATCHED_KINDS)
