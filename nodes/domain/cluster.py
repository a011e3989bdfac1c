"""States of a node and of its connection to the broker."""

from enum import StrEnum


class NodeState(StrEnum):
    """The state of a node in the membership."""

    UNKNOWN = "UNKNOWN"
    """No contact yet: it is known from the configuration or from gossip."""
    ALIVE = "ALIVE"
    FORKED = "FORKED"
    """Its database is an outdated copy, such as a restored backup, so its data is not used. Every node determines this
    itself, by comparing versions; a claim by another node is ignored."""
    SUSPECT = "SUSPECT"
    """It did not respond, or the broker lost its connection. It has some time to refute this."""
    DEAD = "DEAD"
    """That time has passed. It is still pinged now and then."""
    LEFT = "LEFT"
    """It left in order."""
    REMOVED = "REMOVED"
    """An operator removed it after it had died or left: it is listed no more, until it comes back."""


class Refused(StrEnum):
    """What a broker refuses."""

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
