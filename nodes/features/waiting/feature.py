"""The feature that adds reserving any point of a site, the waiting list and weekly reservations to a node."""

from collections.abc import Iterable
from functools import partial
from typing import TYPE_CHECKING

from nodes.core.core import Core
from nodes.domain.commands import MoveReservation, ReserveAny
from nodes.domain.history.erasure import Person
from nodes.domain.session import Session
from nodes.features.drivers.blocks import Blocks
from nodes.features.feature import Feature
from nodes.features.site_power.registry import SiteRegistry
from nodes.features.waiting import queries
from nodes.features.waiting.choice import Chooser
from nodes.features.waiting.displaced import displaced_drivers
from nodes.features.waiting.entries import Entries
from nodes.features.waiting.moves import Moves
from nodes.features.waiting.weekly import Weekly
from nodes.requests.actions import LeaveLine, ReadEntry, ReserveWeekly

if TYPE_CHECKING:
    from fastapi import APIRouter
    from prometheus_client import Metric

    from nodes.api.request_handler import RequestHandler


class WaitingFeature(Entries, Feature):
    """A node's waiting entries, and the requests that may create an entry."""

    loaders = (queries.load,)

    def __init__(self, core: Core, sites: SiteRegistry, blocks: Blocks) -> None:
        actor = core.actor
        super().__init__(actor, core.store, core.clock, sites)
        self._blocks = blocks
        chooser = Chooser(actor, core.clock, sites, self, blocks.check_driver)
        with_deadline = core.dispatcher.with_deadline
        core.dispatcher.route([ReserveAny], with_deadline(chooser.respond))
        core.dispatcher.route([ReserveWeekly], Weekly(actor, sites, chooser).respond)
        core.dispatcher.route([ReadEntry, LeaveLine], with_deadline(self.respond))
        moves = Moves(actor, core.clock)
        core.dispatcher.route([MoveReservation], with_deadline(moves.respond))
        core.condition_sources.append(partial(displaced_drivers, actor))
        actor.booked.add(moves.on_booked)
        actor.booked.add(self.on_booked)
        actor.relocating.add(self.on_relocating)
        actor.point_changed.add(self.on_point_changed)
        sites.watch(self.on_site_changed)
        blocks.on_change.add(self._on_blocks)
        moves.resume()
        self._recover_walk_ins()
        for site_id, ended in actor.recovered(queries.load).used_days:
            actor.context.used_days.add(site_id, ended)

    def forget(self, person: Person) -> None:
        """Forget the days that a driver has used, because the driver is being erased."""
        self._node_actor.context.used_days.forget(person.name or "")

    def routers(self, handler: RequestHandler) -> Iterable[APIRouter]:
        """Return the routes for the waiting list, and for reservations on several days or at several points."""
        from nodes.features.waiting.routes.cancellations import cancellations_router
        from nodes.features.waiting.routes.lines import reservations_router, waiting_router

        return [reservations_router(handler, self._sites), cancellations_router(handler), waiting_router(handler, self)]

    def metrics(self) -> Iterable[Metric]:
        """Return the number of waiting entries as a gauge."""
        from nodes.core.metrics import gauge

        return [gauge("recarga_waiting_entries", "Entries that wait for a point", len(self.line.entries))]

    async def on_start(self) -> None:
        """Cancel the entries of blocked drivers, start the expiry timers, and serve the entries that fit by now."""
        self._on_blocks()
        self.start()

    def on_halt(self) -> None:
        """Stop expiring and cancelling entries."""
        self.halt()

    def _on_blocks(self) -> None:
        self.cancel_blocked(self._blocks.is_blocked)

    def _recover_walk_ins(self) -> None:
        """Restore the walk-ins from the store.

        A session that is still in memory is taken from there, because its energy may grow.
        """
        actor = self._node_actor
        for stored in actor.recovered(queries.load).walk_ins:
            point_actor = actor.actors[stored.point_id]
            in_memory = point_actor.in_force(stored.id)
            site_id = point_actor.point.spec.site_id
            if site_id is not None and actor.reservations_of(stored.driver_id):
                actor.context.walk_ins.add(site_id, in_memory if isinstance(in_memory, Session) else stored)
