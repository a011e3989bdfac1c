"""Responses about drivers, their invitations and contacts, as far as clients read them."""

from urllib.parse import quote

from nodes.clients.objects import ApiObject
from nodes.drivers import schemas
from nodes.history import schemas as history
from nodes.mail import schemas as mail
from nodes.responses.record_models import ClientModelOf


class Device(ApiObject, ClientModelOf[schemas.DeviceAnswer, "invited_ms", "invited_by"]):
    """An invitation and, once it is used, its device."""


class Driver(ApiObject, ClientModelOf[schemas.DriverAnswer, None]):
    """A driver of the network."""

    devices: list[Device]  # type: ignore[assignment] # the client's model


class Invitation(Device):
    """A new invitation."""

    url: str


class Contact(ApiObject, ClientModelOf[mail.ContactAnswer, None]):
    """Where and how a driver gets mail from one node."""


def contact_path(driver_id: str, node_id: str) -> str:
    """Return the path of a driver's contact at a node."""
    return f"/v1/contacts/{quote(driver_id, safe='')}?node={node_id}"


class Notice(ApiObject):
    """The result of a block or a sign-out."""

    pending: list[str]


class NodeErasure(ApiObject, ClientModelOf[history.NodeErasure, "asked_ms", "asked_of", "done_ms"]):
    """How far one node is with an erasure."""


class Erasure(ApiObject):
    """How far an erasure is."""

    is_done: bool
    nodes: list[NodeErasure]
