"""Answers a move of a reservation. If the new time is taken, a reservation for any point goes to another point."""

from nodes.actors.node_actor import NodeActor
from nodes.domain.commands import MoveReservation
from nodes.domain.decide import decide, point_time_ms
from nodes.domain.frozen import replaced
from nodes.domain.point import Point
from nodes.domain.refusals import Refusal
from nodes.domain.reservation import Reservation
from nodes.ports import Clock
from nodes.requests.request import Request
from nodes.responses.response import Response


class Moves:
    """Executes ``MoveReservation``.

    A move to another point has two steps. First the new point books a reservation that ``replaces`` the old one, and answers.
    Then the old point releases the old reservation, before its next request. So the driver is never without a reservation.
    """

    def __init__(self, node_actor: NodeActor, clock: Clock) -> None:
        self._node_actor = node_actor
        self._clock = clock

    def resume(self) -> None:
        """Complete the moves that the node's last stop has interrupted."""
        for point in self._node_actor.points():
            for reservation in point.reservations.values():
                self.on_booked(point, reservation)

    def on_booked(self, point: Point, reservation: Reservation) -> None:
        """Have the old point release the reservation that a new reservation replaces, if that is still in force."""
        if (old := point.context.holdings[reservation.driver_id].get(reservation.replaces or "")) is not None:
            actor = self._node_actor.actors[old.point_id]
            actor.duties.successors += (reservation,)
            actor.reprice()

    async def respond(self, request: Request) -> Response:
        """Respond to a request, when the response is durable. Raises ``RequestError`` or ``StoreError``."""
        for point in self._other_points(request):
            assert isinstance(request.action, MoveReservation)
            if not isinstance(decide(point, request.action, point_time_ms(point, self._clock.now_ms())), Refusal):
                response = await self._node_actor.handle(
                    replaced(request, point_id=point.id, part_of=request.fingerprint)
                )
                if response.status < 400:
                    return response
        return await self._node_actor.handle(request)

    def _other_points(self, request: Request) -> list[Point]:
        """Return the other points of the site. A request that demands a version of its point means only that point."""
        site = self._node_actor.site_of(request.point_id)
        if site is None or request.point_condition is not None:
            return []
        other_ids = (wired.point_id for wired in site.points if wired.point_id != request.point_id)
        return list(filter(None, map(self._node_actor.point, other_ids)))
