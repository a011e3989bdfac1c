"""Decides whether a command that makes or changes a booking is an operator's or the driver's.

The author decides whether the driver gets a mail, and whether a cancellation is free.
"""

from nodes.domain.commands import Cancel, MoveReservation, PrepareStop, Reserve, ReserveAny, ReserveNow, Stop
from nodes.domain.frozen import replaced
from nodes.requests.actions import CancelTrip, LeaveLine, PlanTrip, ReserveWeekly, reports_energy
from nodes.requests.principal import Role
from nodes.requests.request import Request

NewBooking = Reserve | ReserveNow | ReserveAny | ReserveWeekly | PlanTrip | PrepareStop
Authored = NewBooking | Cancel | MoveReservation | Stop | LeaveLine | CancelTrip
"""The commands that have the field ``by_operator``."""


def with_author(request: Request, action: Authored, *, is_from_foreign_node: bool) -> Request:
    """Return a request whose command names its true author. The command's own ``by_operator`` is only a claim.

    Without a caller the claim holds, unless another company's node makes it: the request is then a node's own, such as
    the cancellation of a trip's stop, or the network has no keys.
    """
    if request.caller is None:
        by_operator = bool(action.by_operator) and not is_from_foreign_node
    else:
        by_operator = request.caller.principal.role is Role.OPERATOR and _is_in_own_name(action)
    if by_operator == bool(action.by_operator):
        return request
    return replaced(request, action=replaced(action, by_operator=by_operator))


def _is_in_own_name(action: Authored) -> bool:
    """Whether a command with an operator's token is that operator's own.

    A company's backend uses such a token to pass on a named driver's change, and a charger to report a reading.
    """
    if action.by_operator or isinstance(action, NewBooking):
        return True
    return action.driver_id is None and not reports_energy(action)
