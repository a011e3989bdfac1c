"""Power control for all sites of a node: keeps a controller per site, and routes events and requests to it."""

from collections.abc import Sequence
from dataclasses import replace
from functools import partial

import orjson

from nodes.actors.node_actor import NodeActor
from nodes.domain.commands import Meter
from nodes.domain.events import SessionMetered, SessionStateChanged, StationStateChanged
from nodes.domain.frozen import replaced
from nodes.domain.json_object import Json
from nodes.domain.sites.allotment import Allotment, Reason, Traits
from nodes.domain.sites.site import Site, SitePoint
from nodes.features.site_power import queries, safety
from nodes.features.site_power.check import findings_of
from nodes.features.site_power.client_link import ClientLink
from nodes.features.site_power.controller import SiteController
from nodes.features.site_power.link import Link
from nodes.features.site_power.registry import SiteRegistry
from nodes.features.site_power.safety import Outcome
from nodes.features.site_power.slot import Slot, Stations, Wiring
from nodes.features.site_power.station_link import StationLink
from nodes.features.site_power.station_watch import StationWatch
from nodes.features.site_power.status import SiteState
from nodes.features.site_power.usage import Reading, Usage
from nodes.ports import Clock, JournalEvent
from nodes.requests.actions import FollowPower, ReadSession
from nodes.requests.request import Request
from nodes.responses.response import Response
from nodes.sites.decision import Decider
from nodes.sites.own_schedulers import load_schedulers
from nodes.sites.schedulers import fair

_RELEASE_PAUSES_S = (5, 60, 300)
"""Pauses between attempts to remove a station's limits. After the last attempt, the next is made on a reconnect."""
_ENDED = {"version": 0, "limit_w": 0, "until_ms": None, "then_w": 0, "reason": Reason.ENDED}


class PowerControl:
    """Keeps a ``SiteController`` for each site with a limit, and a ``Slot`` for each point of such a site.

    Without sites it does nothing.
    """

    def __init__(
        self, sites: SiteRegistry, node_actor: NodeActor, clock: Clock, stations: Stations, *, has_threads: bool
    ) -> None:
        """Create the power control. Raises ``SchedulerError``.

        ``has_threads``: whether slow schedulers may run in a thread.
        """
        self.controllers: dict[str, SiteController] = {}
        self.by_point: dict[str, SiteController] = {}
        self._sites = sites
        self._node_actor = node_actor
        self._clock = clock
        self._stations = stations
        self._has_threads = has_threads
        self._schedulers = load_schedulers(node_actor.config.schedulers)
        self._left = {allotment.id: allotment for allotment in node_actor.recovered(queries.load).allotments}
        """Allotments of points without a slot.

        A point removed from a site stays here until the limits at the station are removed.
        """
        self._releasing = node_actor.supervisor.child()
        self._is_running = False
        sites.watch(self._on_site)
        node_actor.clock.steps.on_step.add(self._on_clock_step)

    def _on_clock_step(self, _step: object) -> None:
        """Discard the windows of readings that span a step of the node's clock, in which a car would seem to exceed its limit."""
        for controller in self.controllers.values():
            for slot in controller.slots.values():
                slot.usage.discard_window()

    def start(self) -> None:
        """Start the controllers, continuing with what the previous process has granted."""
        self._is_running = True
        for site in self._sites.all():
            self._on_site(site.id)
        for point_id in list(self._left):
            self._leave(point_id)

    def stop(self) -> None:
        """Stop sending and writing. Stations keep their limits."""
        self._is_running = False
        for controller in self.controllers.values():
            controller.stop()
        self._releasing.halt()

    def slot(self, point_id: str | None) -> Slot | None:
        """Return the slot of a point that is in a site."""
        controller = None if point_id is None else self.by_point.get(point_id)
        return None if controller is None or point_id is None else controller.slots[point_id]

    def state(self, site_id: str) -> Json:
        """Return the power state of an existing site, as JSON data."""
        controller = self.controllers[site_id]
        problem = controller.problem
        name = controller.limits.site.scheduler
        if name not in self._schedulers:
            problem = f"This node was started without --scheduler {name}=...; fair is used instead."
        slots = [controller.slots[point_id] for point_id in controller.limits.points if point_id in controller.slots]
        now_ms = self._clock.now_ms()
        counts = controller.counts()
        left_w = safety.left(controller.limits.at(now_ms / 1000, controller.meter), counts.values(), now_ms)
        return SiteState(controller.limits, controller.meter, left_w, now_ms).site(slots, counts, problem)

    def findings(self, site_id: str) -> Json:
        """Return the findings on the stations of an existing site, and whether a check is running."""
        controller = self.controllers[site_id]
        is_running = any(isinstance(link, StationLink) and link.is_checking for link in controller.links.values())
        points = findings_of(controller.slots.values(), controller.limits.rows)
        return {"site": site_id, "is_running": is_running, "points": points}

    async def respond(self, request: Request) -> Response:
        """Respond to ``FollowPower``, or ``ReadSession`` with the session's limit; or ``Meter``."""
        action = request.action
        point_id = request.point_id
        if isinstance(action, Meter):
            self._note_standstill(point_id, action)
            return await self._node_actor.handle(request)
        assert isinstance(action, (FollowPower, ReadSession))
        if isinstance(action, ReadSession) and point_id not in self.by_point:
            return await self._node_actor.handle(request)
        response = await self._node_actor.handle(
            replaced(request, action=ReadSession(action.session_id, action.driver_id))
        )
        if response.status != 200:
            return response
        slot = self._slot_in_use(point_id, action.session_id)
        if (
            isinstance(action, FollowPower)
            and slot is not None
            and isinstance(link := self._link(point_id), ClientLink)
        ):
            link.on_asked(action.applied)
            await self.by_point[point_id].settled()
        power = None
        if (slot := self._slot_in_use(point_id, action.session_id)) is not None:
            controller = self.by_point[point_id]
            now_ms = self._clock.now_ms()
            power = SiteState(controller.limits, controller.meter, controller.left_w(now_ms), now_ms).session(slot)
            await self._node_actor.flushed()  # the grant, before anybody learns of it
        if isinstance(action, FollowPower):
            return Response(200, orjson.dumps({"power": power or (_ENDED if point_id in self.by_point else None)}))
        return response if power is None else replaced(response, body=orjson.dumps(response.json() | {"power": power}))

    def _note_standstill(self, point_id: str, meter: Meter) -> None:
        """Pass on an HTTP client's reading that equals the previous reading.

        Such a reading causes no event, but shows that the car is full.
        """
        slot = self._slot_in_use(point_id, meter.session_id) if self.by_point else None
        if slot is None or slot.has_station or (session := slot.point.session) is None:
            return
        if meter.energy_wh == session.reading_wh and meter.driver_id in (None, session.driver_id):
            self.on_reading(point_id, Reading(self._clock.now_ms(), meter.energy_wh))

    def on_durable(self, events: Sequence[JournalEvent]) -> None:
        """Pass the committed events of the sites' points to their controllers."""
        if not self.by_point:
            return
        for journal_event in events:
            controller = self.by_point.get(journal_event.point_id)
            event = journal_event.event
            is_state = isinstance(event, (StationStateChanged, SessionStateChanged))
            if controller is None or is_state or event.type.startswith("reservation."):
                continue
            slot = controller.slots[journal_event.point_id]
            if isinstance(event, SessionMetered) and not slot.has_station and event.metered_ms == journal_event.at_ms:
                self.on_reading(slot.id, Reading(event.metered_ms, event.energy_wh + (event.implausible_wh or 0)))
            if not isinstance(event, SessionMetered) or slot.has_just_enough():
                controller.wake()

    def on_reading(self, point_id: str, reading: Reading) -> None:
        """Pass a meter reading to the point's link.

        Events don't suffice, because a register that stands still causes no event.
        """
        if (link := self._link(point_id)) is not None:
            link.on_reading(reading)

    def watch(self, point_id: str) -> StationWatch | None:
        """Return the ``StationWatch`` of a point that has a station and is in a site."""
        return link.watch if isinstance(link := self._link(point_id), StationLink) else None

    def on_car_stopped(self, point_id: str) -> None:
        """Handle a station's report that the car draws no power although allowed to."""
        if (controller := self.by_point.get(point_id)) is not None:
            controller.on_car_stopped(controller.slots[point_id])

    def on_link(self, point_id: str) -> None:
        """Handle a point's station becoming ready, booting, or disconnecting."""
        if isinstance(link := self._link(point_id), StationLink):
            link.on_link()
        elif point_id in self._left:
            self._leave(point_id)

    def on_wired(self, point_id: str) -> None:
        """Update a point's slot after an operator has given the point another station, or none."""
        if (controller := self.by_point.get(point_id)) is not None and self._is_running:
            self._place(controller, controller.limits.points[point_id])
            controller.wake()

    def repeat(self, point_id: str) -> None:
        """Send a session's limit again, even if the limit hasn't changed."""
        if isinstance(link := self._link(point_id), StationLink):
            link.repeat()

    def _link(self, point_id: str) -> Link | None:
        controller = self.by_point.get(point_id)
        return None if controller is None else controller.links.get(point_id)

    def _slot_in_use(self, point_id: str, session_id: str) -> Slot | None:
        slot = self.slot(point_id)
        return slot if slot is not None and slot.point.session and slot.point.session.id == session_id else None

    def _on_site(self, site_id: str) -> None:
        """Update a site's controller to match the site's definition, grid limits and meter."""
        if not self._is_running:
            return
        site = _if_limited(self._sites.get(site_id))
        controller = self.controllers.get(site_id)
        wired = {} if site is None else self._sites.limits(site_id).points
        if controller:
            for point_id in [slot for slot in controller.slots if slot not in wired]:
                self._remove(point_id)
                if _if_limited(self._sites.site_of(point_id)) is None:  # otherwise its new site is next
                    self._leave(point_id)
        if site is None:
            if controller is not None:
                self.controllers.pop(site_id).stop()
            return
        limits = self._sites.limits(site_id)
        scheduler = self._schedulers.get(site.scheduler, fair)
        decider = Decider(scheduler, self._has_threads)
        if controller is None:
            controller = SiteController(
                limits, decider, self._node_actor.journal, self._clock, self._stations, self._node_actor.handle
            )
            self.controllers[site_id] = controller
        elif controller.decider.scheduler is not scheduler:
            controller.decider = decider
            controller.problem = None
        controller.limits = limits
        controller.meter = self._sites.meter(site_id)
        for point in site.points:
            self._place(controller, point)
        controller.wake()

    def _place(self, controller: SiteController, wired: SitePoint) -> None:
        """Give a point its slot in a site.

        A point that is new or wired differently is unmanaged at first, unless it has neither a station nor a session.
        """
        point_id = wired.point_id
        site = controller.limits.site
        if (point := self._node_actor.point(point_id)) is None:
            return
        station_id, connector = self._stations.place_of(point_id) or (None, 0)
        wiring = Wiring(station_id, connector, site.voltage_v, len(wired.phases))
        slot = self.slot(point_id)
        if slot is None or slot.wiring != wiring or self.by_point[point_id] is not controller:
            if slot is not None:
                self._remove(point_id)
            self._releasing.cancel(point_id)
            stored = self._left.pop(point_id, None)
            allotment = stored or Allotment(id=point_id)
            if allotment.wiring != wiring.text:
                is_idle = station_id is None and point.session is None
                default_w = wired.reserved_w if is_idle else None
                allotment = replace(
                    allotment,
                    station_id=station_id,
                    wiring=wiring.text,
                    default_w=default_w,
                    disobeys=False,
                    is_cleared=False,
                    traits=allotment.traits if allotment.station_id == station_id else Traits(),
                )
                self._node_actor.journal.register(allotment)
            slot = Slot(
                point, wiring, allotment, Usage(wiring.voltage_v * wiring.phases, wiring.phases, point.spec.max_power_w)
            )
            self.by_point[point_id] = controller
            controller.add(slot)
        slot.loads = controller.limits.loads(point_id)
        slot.reserved_w = wired.reserved_w
        slot.least_w = site.min_power_of(wired)

    def _remove(self, point_id: str) -> None:
        controller = self.by_point.pop(point_id)
        self._left[point_id] = controller.slots[point_id].allotment
        controller.remove(controller.slots[point_id])

    def _leave(self, point_id: str) -> None:
        """Remove the limits of a point that has left its site, and then delete the point's allotment."""
        if not self._is_running:
            return
        allotment = self._left[point_id]
        place = self._stations.place_of(point_id)
        self._releasing.cancel(point_id)
        if place is None or place[0] != allotment.station_id:
            self._node_actor.journal.register(replace(self._left.pop(point_id), is_deleted=True))
            return
        if allotment.wiring is not None:  # so that it isn't managed if it joins a site meanwhile
            self._left[point_id] = replace(allotment, wiring=None, default_w=None, grants=())
            self._node_actor.journal.register(self._left[point_id])
        if self._stations.is_ready(place[0]):
            self._releasing.restarting("site_release", partial(self._release, point_id, *place), key=point_id)

    async def _release(self, point_id: str, station_id: str, connector: int) -> None:
        await self._node_actor.flushed()
        for pause_s in (0, *_RELEASE_PAUSES_S):
            await self._clock.sleep_s(pause_s)
            if await self._stations.release(station_id, connector) in (Outcome.ACCEPTED, Outcome.REFUSED):
                self._node_actor.journal.register(replace(self._left.pop(point_id), is_deleted=True))
                break


def _if_limited(site: Site | None) -> Site | None:
    return site if site is not None and site.has_limit else None
