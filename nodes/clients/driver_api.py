"""Client-side models of the responses about drivers, invitations and contacts."""

from urllib.parse import quote

from nodes.clients.objects import ApiObject
from nodes.features.drivers import schemas
from nodes.features.history import schemas as history
from nodes.features.mail import schemas as mail
from nodes.responses.record_models import ClientModelOf


class Device(ApiObject, ClientModelOf[schemas.DeviceAnswer, "invited_ms", "invited_by"]):
    """An invitation, or the device that has signed in with the invitation."""


class Driver(ApiObject, ClientModelOf[schemas.DriverAnswer, None]):
    """A driver of the network."""

    devices: list[Device]  # type: ignore[assignment] # the client's model


class Invitation(Device):
    """A new invitation."""

    url: str


class Contact(ApiObject, ClientModelOf[mail.ContactAnswer, None]):
    """A driver's mail address and mail settings at a node."""


def contact_path(driver_id: str, node_id: str) -> str:
    """Return the path of a driver's contact at a node."""
    return f"/v1/contacts/{quote(driver_id, safe='')}?node={node_id}"


class Notice(ApiObject):
    """The result of a block or a sign-out."""

    pending: list[str]


class NodeErasure(ApiObject, ClientModelOf[history.NodeErasure, "asked_ms", "asked_of", "done_ms"]):
    """The progress of an erasure at a single node."""


class Erasure(ApiObject):
    """The progress of an erasure at all nodes."""

    is_done: bool
    nodes: list[NodeErasure]
