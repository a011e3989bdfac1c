"""Responses about drivers and their invitations, as far as clients read them."""

from nodes.clients.objects import ApiObject


class Device(ApiObject):
    """An invitation and, once it is used, its device."""

    id: str
    name: str | None
    signed_in_ms: int | None
    expires_ms: int


class Driver(ApiObject):
    """A driver of the network."""

    id: str
    blocked: bool
    cards: int
    devices: list[Device]


class Invitation(Device):
    """A new invitation."""

    url: str


class Notice(ApiObject):
    """The result of a block or a sign-out."""

    pending: list[str]


class NodeErasure(ApiObject):
    """How far one node is with an erasure."""

    node: str
    state: str
    waits_for: list[str]
    stations: list[str]


class Erasure(ApiObject):
    """How far an erasure is."""

    is_done: bool
    nodes: list[NodeErasure]
