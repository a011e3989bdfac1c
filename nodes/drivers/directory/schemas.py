"""The bodies of ``/v1/home-messages``, which was released when directory nodes were called homes.

The classes exist only to keep the released names in the OpenAPI document.
"""

from nodes.domain.frozen import statically_frozen
from nodes.drivers.directory.calls import DirectoryReply
from nodes.requests.request import AskDirectory


@statically_frozen
class AskHome(AskDirectory):
    """A message between a driver's directory node (home) and another node. The request's ``point_id`` is the receiver.

    A node that lists bookings asks a directory node to ``find`` the owners of ``marks``. An owner may ``register`` its
    ``marks``, or ``revoke`` its handover. A directory node may ``pull`` an owner's marks above ``after``.
    """


class HomeReply(DirectoryReply):
    """The response to a message of the booking directory. A member is null if the nodes have different rings."""
