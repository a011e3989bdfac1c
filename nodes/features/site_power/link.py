"""Base class of the links to stations and to HTTP clients. Tracks sessions, readings, and the next grant."""

import asyncio
from abc import ABC, abstractmethod
from math import inf
from typing import ClassVar, Protocol

from nodes.domain.session import Session
from nodes.domain.sites.allotment import Allotment, Grant
from nodes.features.site_power import safety
from nodes.features.site_power.link_states import Event, State
from nodes.features.site_power.planning import LEAD_MS
from nodes.features.site_power.safety import Count
from nodes.features.site_power.slot import Share, Slot, Stations
from nodes.features.site_power.usage import Reading, Usage, Verdict
from nodes.ports import Clock
from nodes.store.journal import Journal
from nodes.util.supervisor import Work


class LinkedSite(Protocol):
    """The part of ``SiteController`` that links use."""

    clock: Clock
    journal: Journal
    stations: Stations
    must_decide: bool
    """Whether the controller's next pass begins with a decision."""

    def wake(self, *, decides: bool = True) -> None:
        """Start a pass that sends the limits that can be sent. ``decides``: make a new decision first."""

    def wake_again(self) -> None:
        """Decide again, after the pass that is under way."""

    def fits(self, slot: Slot, allotment: Allotment, counts: dict[str, Count], now_ms: int) -> bool:
        """Whether a point may get this allotment, given the counts of the other points."""

    def on_session(self, gone: Session | None, now_ms: int) -> None:
        """Note that a point's session has changed. ``gone`` is the previous session, if there was one."""

    def spawn(self, do: Work, slot: Slot | None, *, restarts: bool = False) -> asyncio.Task[None]:
        """Run ``do`` in a task until it ends, the controller stops, or ``slot`` leaves the site."""


RENEW_MS = safety.CLOCK_ERROR_MS + LEAD_MS
"""How long before its end lent power is renewed."""
_STOPPED_MS = 900_000
"""How long a car that has stopped is assumed to have its requested energy, unless a reading shows more energy."""


class Link(ABC):
    """Sends the decisions of a site to one point. The link's state is ``slot.state``."""

    transitions: ClassVar[dict[State, dict[Event, State]]]

    def __init__(self, slot: Slot, site: LinkedSite) -> None:
        self.slot = slot
        self.due_ms: int | None = None
        """The time at which a call to a station is repeated, or an HTTP client's deadline to ask or to acknowledge."""
        self._site = site
        self._clock = site.clock

    @abstractmethod
    def send(self, counts: dict[str, Count], now_ms: int) -> None:
        """Send the point's pending limit, if the limit fits within the site's limits."""

    def refresh(self, now_ms: int) -> None:
        """Note an arrival or a departure."""
        slot = self.slot
        gone = slot.session
        session = slot.point.session
        if session is not None and session.station_id != slot.wiring.station_id:
            session = None  # started by app, and the station hasn't begun
        slot.session = session
        if (session and session.id) != (gone and gone.id):
            slot.wanted = None
            slot.usage = Usage(slot.ampere_w, slot.wiring.phases, slot.max_w)
            slot.began_ms = now_ms
            slot.since_ms = now_ms
            slot.changed_ms = 0
            self.due_ms = None
            slot.stopped = slot.supply_w = None
            self._step(Event.RESET)
            self._site.on_session(gone, now_ms)
            self._on_session(gone, now_ms)
        if slot.stopped is not None:
            stopped_ms, energy_wh = slot.stopped
            if session is None or session.energy_wh != energy_wh or now_ms - stopped_ms >= _STOPPED_MS:
                slot.stopped = None

    def on_reading(self, reading: Reading) -> None:
        """Process a reading of the point's meter, and judge whether the point keeps its limit."""
        slot = self.slot
        now_ms = self._clock.now_ms()
        allotment = slot.allotment
        usage = slot.usage
        slot.read_ms = now_ms
        allowed_w = slot.allowed_w(now_ms)
        offered_w = slot.share(now_ms).power_w
        is_settled = slot.state in (State.READY, State.UNACKNOWLEDGED) and len(allotment.grants) <= 1
        before = usage.summary(now_ms / 1000)
        is_certain = is_settled and allotment.default_w is not None
        verdict = usage.read(now_ms / 1000, reading, allowed_w, offered_w if is_certain else None)
        if verdict is Verdict.EXCEEDS and allowed_w < slot.max_w:
            self._on_excess()
        elif verdict is Verdict.FOLLOWS and offered_w < 0.8 * slot.max_w:
            self._on_obedience()
        if before != usage.summary(now_ms / 1000) or allotment.disobeys != slot.allotment.disobeys:
            self._site.wake()

    @abstractmethod
    def _on_session(self, gone: Session | None, now_ms: int) -> None:
        """Called when the slot's session has changed. ``gone`` is the previous session, if there was one."""

    def _on_excess(self) -> None:
        self.slot.change(disobeys=True)

    def _on_obedience(self) -> None:
        self.slot.change(disobeys=False)

    def _step(self, event: Event) -> None:
        """Move the link to the state that ``transitions`` names for an event. Any other event leaves the state."""
        self.slot.state = self.transitions[self.slot.state].get(event, self.slot.state)

    def _raise_default(self, counts: dict[str, Count], now_ms: int) -> bool:
        """Raise the power that the point may draw without a grant to the share that the site reserves for the point.

        Returns False if that power is as high already, or if the site's limits leave no room for it yet.
        """
        slot = self.slot
        default_w = slot.allotment.default_w
        if default_w is None or default_w >= slot.reserved_w:
            return False
        raised = safety.with_default(slot.allotment, slot.reserved_w)
        return self._site.fits(slot, raised, counts, now_ms) and slot.keep(raised)

    def _grant(self, wanted: Share, counts: dict[str, Count], now_ms: int, *, is_doubtful: bool) -> Grant | None:
        """Add the session's next grant to the allotment, and return the grant; None if there is nothing to send.

        If ``wanted`` doesn't fit yet, only its reductions are granted. ``is_doubtful``: the point may not have its last
        grant, so even an equal grant is sent.
        """
        slot = self.slot
        told = self.slot.share(now_ms)
        assert slot.session is not None
        for share in (wanted, wanted.lower(told)):
            if not is_doubtful and not _replaces(share, told, now_ms):
                break
            grant = Grant(number=slot.allotment.number + 1, session_id=slot.session.id, **share._asdict())
            allotment = safety.with_grant(slot.allotment, grant)
            if self._site.fits(slot, allotment, counts, now_ms):
                slot.keep(allotment)
                slot.usage.on_grant(grant.power_w)
                if grant.power_w != told.power_w:
                    slot.changed_ms = now_ms
                return grant
        return None


def _replaces(share: Share, told: Share, now_ms: int) -> bool:
    """Whether a share has to be sent to a session. A higher tail or a later end can wait until the end is near."""
    if share.power_w != told.power_w or share.tail_w < told.tail_w:
        return True
    if told.until_ms is None:
        return False
    until_ms = inf if share.until_ms is None else share.until_ms
    return until_ms < told.until_ms or (told.until_ms - now_ms <= RENEW_MS and until_ms >= told.until_ms + LEAD_MS)
