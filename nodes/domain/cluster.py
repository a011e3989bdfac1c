"""States of a node and of its connection to the broker, and the record of another node."""

from dataclasses import dataclass
from enum import StrEnum
from typing import Annotated

from nodes.domain.fields import IN_MEMORY, Millis


class NodeState(StrEnum):
    """The state of a node in the membership."""

    UNKNOWN = "UNKNOWN"
    """The node is known from the configuration or from gossip, but there has been no contact yet."""
    ALIVE = "ALIVE"
    FORKED = "FORKED"
    """The node's database is an outdated copy, such as a restored backup, so the node's data is not used.

    Every node determines this state itself, by comparing versions. A claim by another node is ignored.
    """
    SUSPECT = "SUSPECT"
    """The node did not respond, or the broker lost its connection. The node has some time to refute the suspicion."""
    DEAD = "DEAD"
    """The node did not refute the suspicion in time. The node is still pinged now and then."""
    LEFT = "LEFT"
    """The node left the cluster in an orderly shutdown."""
    REMOVED = "REMOVED"
    """An operator removed the node after it had died or left. The node is not listed until it comes back."""


class Refused(StrEnum):
    """The kind of operation that a broker refuses."""

    LOGIN = "login"
    SUBSCRIPTION = "subscription"
    MESSAGES = "messages"
    """The broker acknowledges the node's messages, but doesn't deliver them."""
    TOPICS = "topics"
    """The broker doesn't deliver topics with a dot, which every point's topic has."""
    SIZE = "size"
    """The broker doesn't deliver messages of a size that nodes send."""
    CONNECTION = "connection"
    """The broker accepts the login, and then closes the connection, again and again."""


@dataclass(frozen=True, slots=True)
class KnownNode:
    """Another node of the network."""

    id: str
    met_ms: Millis
    """When this node first learned the other node's state."""
    is_deleted: Annotated[bool, IN_MEMORY] = False
    """Makes the store delete the row."""
