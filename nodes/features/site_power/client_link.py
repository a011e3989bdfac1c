"""The link to a point without a station, whose clients ask for their limits over HTTP."""

from nodes.domain.session import Session
from nodes.features.site_power import safety
from nodes.features.site_power.link import Link, LinkedSite
from nodes.features.site_power.link_states import CLIENT_TRANSITIONS, REACHABLE, Event, State
from nodes.features.site_power.safety import Count
from nodes.features.site_power.slot import Slot

_ASK_MS = 60_000
"""A client must ask for its limit within this time of the session's start, and then at least this often."""
_ACKNOWLEDGE_MS = _ASK_MS + safety.REACTION_MS


class ClientLink(Link):
    """The link to a point whose client polls over HTTP. A grant waits in the allotment until the client asks for it."""

    transitions = CLIENT_TRANSITIONS

    def __init__(self, slot: Slot, site: LinkedSite) -> None:
        super().__init__(slot, site)
        slot.state = State.READY
        self._forget_later()

    def refresh(self, now_ms: int) -> None:
        """Note an arrival, a departure, or a client's missed deadline."""
        super().refresh(now_ms)
        if self.due_ms is not None and self.due_ms <= now_ms:
            self._step(Event.FAILED)
            self.due_ms = None
            self._site.must_decide = True
            if self.slot.state is State.SILENT:
                self.slot.change(default_w=None)

    def send(self, counts: dict[str, Count], now_ms: int) -> None:
        """Put the point's pending default or grant into the allotment, if it fits within the site's limits."""
        slot = self.slot
        if slot.state not in REACHABLE:
            return
        self._raise_default(counts, now_ms)
        if slot.session is None:
            if slot.change(default_w=slot.next_default_w, disobeys=False):
                self._site.wake_again()
        elif self._grant(slot.wanted or slot.share(now_ms), counts, now_ms, is_doubtful=slot.grant is None):
            self._step(Event.SENT)
            self.due_ms = self.due_ms or now_ms + _ACKNOWLEDGE_MS

    def on_asked(self, applied: int | None) -> None:
        """Handle a client's request for its limit. ``applied`` is the number of the grant that the client follows."""
        slot = self.slot
        self.refresh(self._clock.now_ms())
        if slot.state in (State.UNASKED, State.SILENT):
            self._step(Event.ASKED)
            self.due_ms = None
            self._site.wake()
        grant = slot.grant
        if grant is None or applied is None or all(grant.number != applied for grant in slot.allotment.grants):
            return
        was_fixed = not slot.is_adjustable
        has_changed = slot.keep(safety.with_default(safety.followed(slot.allotment, applied), slot.next_default_w))
        if applied == grant.number:
            self._step(Event.ACCEPTED)
            self.due_ms = None
        if has_changed or was_fixed == slot.is_adjustable:
            self._site.wake(decides=was_fixed)

    def _on_session(self, gone: Session | None, now_ms: int) -> None:
        slot = self.slot
        if gone is not None:  # the next client is another one
            slot.change(disobeys=False, default_w=slot.allotment.default_w or 0)
            if gone.has_closing_reading:
                slot.keep(safety.after_end(slot.allotment, lambda name: name == gone.id))
            self._forget_later()
        if slot.session is not None and slot.grant is None:
            self._step(Event.STARTED)
            self.due_ms = now_ms + _ASK_MS
        elif slot.session is not None and len(slot.allotment.grants) > 1:
            self._step(Event.SENT)
            self.due_ms = now_ms + _ACKNOWLEDGE_MS

    def _forget_later(self) -> None:
        """Free the power of ended sessions, after their clients have had time to learn of the end."""
        slot = self.slot
        active = self.slot.point.session
        ended = {grant.session_id for grant in slot.allotment.grants if active is None or grant.session_id != active.id}

        async def forget() -> None:
            await self._clock.sleep_s(_ACKNOWLEDGE_MS / 1000)
            slot.keep(safety.after_end(slot.allotment, ended.__contains__))
            self._site.wake()

        if ended:
            self._site.spawn(forget, slot)
