"""Rules for other nodes' requests about this node's points: under a contract, or as the coordinator of a trip."""

from collections.abc import Awaitable

from nodes.cluster.foreign_nodes import ForeignNodes
from nodes.cluster.roaming import Roaming
from nodes.domain.commands import MoveReservation, PlugIn, PrepareStop, Reserve, ReserveAny, ReserveNow
from nodes.domain.ids import is_trip_id, owner_of
from nodes.domain.partners.contract import home_of
from nodes.errors import Forbidden, NoAgreement
from nodes.requests.actions import PlanTrip, ReserveWeekly
from nodes.requests.request import Request
from nodes.util.hooks import ExtensionPoint

Booking = Reserve | ReserveNow | PlugIn | PrepareStop | MoveReservation
"""The commands that need an agreement in force. All other requests about a booking work after the agreement's end, too."""
Choosing = ReserveAny | ReserveWeekly
"""Requests that a partner's driver can't make, because the driver's home node authorizes a single named point and
time.
"""
ONLY_NAMED_POINTS = "a partner's driver reserves one named point at a time, and can't wait in line"


class SenderGuard:
    """Guards all requests against misuse by other nodes.

    Part of the core, so a node without agreements is guarded too.
    """

    def __init__(self, foreign_nodes: ForeignNodes, roaming: ExtensionPoint[Roaming]) -> None:
        self._foreign_nodes = foreign_nodes
        self._roaming = roaming

    def check(self, request: Request, sender: str | None) -> Awaitable[None] | None:
        """Refuse a request that the sender may not send, and a booking under a contract without an agreement.

        See ``Guard``.
        """
        home = self.home_of_booking(request, sender)
        return None if home is None else self._roaming.current.check_agreement(home, request.key)

    def home_of_booking(self, request: Request, sender: str | None) -> str | None:
        """Return the node under whose contract a request books, if any.

        Raises ``Forbidden`` if the sender has no right.
        """
        action = request.action
        if sender is not None and request.caller is None:
            _check_key(request.key, sender)
        if isinstance(action, PlanTrip) and home_of(action.driver_id):
            raise Forbidden("a partner coordinates its drivers' trips itself")
        if isinstance(action, Choosing) and home_of(action.driver_id):
            raise NoAgreement(ONLY_NAMED_POINTS)
        if not isinstance(action, Booking):
            return None
        home = home_of(action.driver_id or "")
        if home not in (None, sender):
            raise Forbidden(f"the driver is a contract of {home}, and only that node books under it")
        # A stop comes without its driver's token, so nothing else shows that the name is the sender's to use.
        is_stop_by_name = isinstance(action, PrepareStop) and home is None
        if is_stop_by_name and sender is not None and not self._foreign_nodes.shares_drivers(sender):
            raise Forbidden(f"{sender} is another company's node, which books only under its own contracts")
        return home


def _check_key(key: str | None, sender: str) -> None:
    """Raise ``Forbidden`` if a key begins with the id of another node's trip.

    All nodes share a space of idempotency keys.
    """
    trip_id = (key or "").partition("/")[0]
    if is_trip_id(trip_id) and owner_of(trip_id) != sender:
        raise Forbidden(f"the idempotency key is one of {owner_of(trip_id)}")
