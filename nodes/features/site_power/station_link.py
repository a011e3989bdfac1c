"""The link to a point with a station. Sends the calls that set limits, and waits until the car has followed."""

from collections.abc import Callable, Coroutine
from functools import partial
from typing import Any

from nodes.domain.session import Session
from nodes.domain.sites.allotment import Grant
from nodes.features.site_power import safety
from nodes.features.site_power.link import Link, LinkedSite
from nodes.features.site_power.link_states import STATION_TRANSITIONS, Event, State
from nodes.features.site_power.safety import Count, Outcome
from nodes.features.site_power.slot import Share, Slot
from nodes.features.site_power.station_watch import BLIND_MS, StationWatch
from nodes.features.site_power.usage import Reading

RETRY_MS = (5_000, 20_000, 60_000, 300_000, 900_000)
"""Pauses after successive unaccepted calls. The last pause is repeated."""
_REFUSALS_MAX = 3
"""Number of refused grants after which a station gets its grants as defaults.

A station may refuse a grant for a good reason: it hasn't begun the transaction yet, or has ended it. A station that
refuses the defaults too is distrusted.
"""
_CLEARS_AT = 4
"""Number of excesses after which a station's foreign profiles are cleared again.

If a station still exceeds its limit after getting its profiles again, a foreign profile may be overriding them.
"""
_REACTION_S = safety.REACTION_MS / 1000
_SAMPLE_S = 5
"""The pause between two requests for a station's measured power, after the node has lowered the station's limit."""
_CHECK_SAMPLES = 40
_BACKLOG_MS = 10_000
"""Time after a connection in which readings may be old, as may the readings that follow them at once.

Their timestamps don't show the age if the station's clock is ahead.
"""
_BURST_GAP_MS = 2_000
_BURST_MAX_MS = 60_000


class StationLink(Link):
    """The link to a point with a station.

    It makes one call at a time, and only when the allotment that counts the call's limit is on disk.
    """

    transitions = STATION_TRANSITIONS

    def __init__(self, slot: Slot, site: LinkedSite) -> None:
        super().__init__(slot, site)
        self.watch = StationWatch(slot, site, self.repeat)
        self.is_checking = False
        self._stations = site.stations
        self._needs_default = self._needs_grant = True
        """Whether the station's limit may differ from the last limit sent, and so has to be sent again."""
        self._failures = self._excesses = self._backlog_until_ms = 0
        self._check_w: int | None = None
        """The limit to which a check cuts the car."""
        self.on_link()

    @property
    def is_patient(self) -> bool:
        """Whether the next repetition can wait until a car is at the site."""
        return self._failures > _REFUSALS_MAX

    def on_link(self) -> None:
        """Handle the station becoming ready or disconnecting. The station may have lost its profiles."""
        slot = self.slot
        self._step(Event.CONNECTED if self._stations.is_ready(slot.wiring.station_id or "") else Event.DISCONNECTED)
        self._needs_default = self._needs_grant = True
        self._failures = 0
        self.due_ms = None
        slot.usage.interrupt()
        slot.linked_ms = self._clock.now_ms()
        self._backlog_until_ms = slot.linked_ms + _BACKLOG_MS
        self.watch.start()
        self._site.wake()

    def repeat(self) -> None:
        """Send the session's limit again, even if the limit hasn't changed."""
        self.due_ms = self._clock.now_ms()
        self._site.wake()

    def on_reading(self, reading: Reading) -> None:
        """Process a reading, unless it may be an old reading from the station's backlog."""
        slot = self.slot
        now_ms = self._clock.now_ms()
        if slot.linked_ms <= now_ms < min(self._backlog_until_ms, slot.linked_ms + _BURST_MAX_MS):
            slot.read_ms = now_ms
            self._backlog_until_ms = max(self._backlog_until_ms, now_ms + _BURST_GAP_MS)
            return
        super().on_reading(reading)
        self.watch.on_reading(reading)

    def refresh(self, now_ms: int) -> None:
        """Note an arrival or a departure, and free the grants of ended transactions.

        A grant that was sent as a default outlasts its transaction.
        """
        super().refresh(now_ms)
        slot = self.slot
        point = self.slot.point
        if slot.allotment.grants and slot.traits.takes_tx_profile:
            running = {*point.open_sessions, *([point.session.id] if point.session else [])}
            self._site.must_decide |= slot.keep(safety.after_end(slot.allotment, lambda name: name not in running))

    def send(self, counts: dict[str, Count], now_ms: int) -> None:
        """Start the next call that the station needs: set the default, set the session's limit, or clear a grant."""
        slot = self.slot
        is_due = self.due_ms is not None and self.due_ms <= now_ms
        if slot.state is not State.READY and not (slot.state is State.FAILED and is_due):
            return
        self._needs_default |= self._raise_default(counts, now_ms)
        has_grant_as_default = slot.grant is not None and not slot.traits.takes_tx_profile
        if slot.allotment.default_w != slot.next_default_w or (self._needs_default and not has_grant_as_default):
            self._call(partial(self._send_default, slot.next_default_w))
        elif slot.session is not None:
            is_doubtful = is_due or ((self._needs_grant or self._needs_default) and bool(slot.allotment.grants))
            self._send_share(slot.session, counts, now_ms, is_doubtful=is_doubtful)
        elif slot.allotment.grants:  # as a default, or of a session whose station hasn't reported its end
            self._call(self._clear_grant)
        if slot.state is State.FAILED:  # what was refused doesn't fit any more
            self._step(Event.RESET)
            self._failures = 0
            self.due_ms = None
            self._site.wake_again()

    async def check(self) -> None:
        """Check the station: learn again what it accepts and reports, and test whether its car follows a cut.

        The car is cut to its minimum until the meter shows the cut. A cut always fits, and other cars don't get the
        freed power, so the car gets its power back at once.
        """
        slot = self.slot
        self._stations.forget(slot)
        self._needs_default = True
        self.due_ms = self.due_ms and self._clock.now_ms()
        self._site.wake(decides=False)
        for _ in range(_CHECK_SAMPLES):  # the form of its grants is still being found, or its car is starting
            if slot.session is None or slot.allotment.disobeys or (slot.is_managed and not slot.is_failing):
                break
            await self._clock.sleep_s(_SAMPLE_S / 2)
        for _ in range(2):  # a register shows power only with its second reading
            await self.watch.ask()
            await self._clock.sleep_s(_SAMPLE_S)
        least_w = max(slot.min_w, slot.usage.least_w)
        if slot.is_adjustable and slot.usage.shows_more(least_w):
            slot.learn(followed_s=None)
            self._check_w = least_w
            self._site.wake(decides=False)
            for _ in range(_CHECK_SAMPLES):
                await self.watch.ask(if_it_responds=True)
                if slot.traits.followed_s is not None or not slot.is_adjustable:
                    break
                await self._clock.sleep_s(_SAMPLE_S / 2)
        self._check_w = None
        self.is_checking = False
        self._site.wake()

    def _on_session(self, gone: Session | None, now_ms: int) -> None:
        del gone, now_ms
        self._needs_grant = True
        self._check_w = None
        self._failures = self._excesses = self.slot.refusals = self.slot.unanswered = 0
        self.watch.on_session()

    def _on_excess(self) -> None:
        self._excesses += 1
        if self._excesses == _CLEARS_AT:
            self.slot.change(is_cleared=False)
        if not self.slot.allotment.disobeys or self._excesses == _CLEARS_AT:
            self._distrust()

    def _on_obedience(self) -> None:
        self.slot.learn(has_obeyed=True)
        if self.slot.change(disobeys=False):
            self.due_ms = None
            self._excesses = 0

    def _distrust(self) -> None:
        """Count the point at full power, and resend the profiles, because the station may only have lost the
        profiles.
        """
        self.slot.change(disobeys=True)
        self.slot.learn(has_obeyed=False, followed_s=None)
        self._needs_default = True
        self._site.wake()

    def _send_share(self, session: Session, counts: dict[str, Count], now_ms: int, *, is_doubtful: bool) -> None:
        slot = self.slot
        told = self.slot.share(now_ms)
        form = self.slot.traits.form
        wanted = slot.wanted or told
        if not slot.traits.takes_tx_profile and form is not None and form.is_relative:
            wanted = Share.of(wanted.tail_w)  # the next transaction would begin with the lent power again
        if self._check_w is not None:
            wanted = wanted.lower(Share.of(self._check_w))
        # Its power shows that it has followed only if it was steady, and isn't low because the car uses fewer phases.
        was_steady = len(slot.allotment.grants) == 1 and now_ms - slot.changed_ms > safety.REACTION_MS
        if (grant := self._grant(wanted, counts, now_ms, is_doubtful=is_doubtful)) is None:
            return
        uses_all = not grant.power_w or slot.wiring.phases == 1 or (slot.usage.measured_w or 0) >= 0.9 * told.power_w
        is_visible = was_steady and not is_doubtful and uses_all and grant.power_w < told.power_w
        self._needs_default = self._needs_grant = False
        self._call(partial(self._send_grant, session, grant, is_visible=is_visible))

    def _call(self, send: Callable[[], Coroutine[Any, Any, Outcome]]) -> None:
        """Make a call to the station as soon as the slot's allotment is durable."""
        slot = self.slot

        async def call() -> None:
            await self._site.journal.flushed()
            try:
                outcome = await send()
            except Exception as error:  # noqa: BLE001 - the link would wait for this call for ever
                self._site.journal.supervisor.report("site_call", error)
                outcome = Outcome.UNKNOWN
            was_failing = slot.is_failing
            now_ms = self._clock.now_ms()
            if outcome is Outcome.ACCEPTED:
                self._step(Event.ACCEPTED)
                self._failures = slot.refusals = slot.unanswered = 0
                self.due_ms = now_ms + RETRY_MS[-1] if slot.allotment.disobeys and slot.session is not None else None
            else:
                self._step(Event.FAILED)
                self.due_ms = now_ms + RETRY_MS[min(self._failures, len(RETRY_MS) - 1)]
                self._failures += 1
                if outcome is Outcome.REFUSED:
                    self._on_refusal()
                elif outcome is Outcome.UNKNOWN:
                    slot.unanswered += 1
            self._site.wake(decides=was_failing != slot.is_failing)

        self._step(Event.SENT)
        self._site.spawn(call, slot)

    def _on_refusal(self) -> None:
        slot = self.slot
        slot.refusals += 1
        if slot.refusals == _REFUSALS_MAX and slot.is_managed and slot.session is not None and slot.grant is None:
            slot.learn(takes_tx_profile=False)  # only without a TxProfile of ours, which would override the default
            self.due_ms = self._clock.now_ms()
        elif slot.refusals > _REFUSALS_MAX and slot.is_managed:
            self._distrust()

    async def _send_default(self, power_w: int) -> Outcome:
        slot = self.slot
        self._needs_default = False
        self._needs_grant = True
        outcome = await self._stations.set_default(slot, power_w)
        slot.accepted_w = power_w if outcome is Outcome.ACCEPTED else 0
        if outcome is not Outcome.ACCEPTED:
            self._needs_default = True
        if outcome is Outcome.REFUSED:
            self._site.must_decide |= slot.change(default_w=None, is_cleared=False)
        elif outcome is Outcome.ACCEPTED and slot.allotment.default_w != power_w:
            await self._follow(partial(safety.with_default, default_w=power_w))
            slot.wanted = None
            self._site.must_decide = True
        return outcome

    async def _send_grant(self, session: Session, grant: Grant, *, is_visible: bool) -> Outcome:
        slot = self.slot
        outcome = await self._stations.set_grant(slot, session, grant)
        slot.keep(safety.after_call(slot.allotment, grant, outcome))
        if outcome is not Outcome.ACCEPTED:
            self._needs_grant = True
            return outcome
        slot.learn(has_taken_grant=True)
        if len(slot.allotment.grants) > 1:
            self.watch.on_limit(grant.power_w)
            followed = partial(safety.followed, number=grant.number)
            self._site.spawn(partial(self._follow, followed, grant.power_w if is_visible else None), slot)
        return outcome

    async def _clear_grant(self) -> Outcome:
        slot = self.slot
        outcome = await self._stations.clear_grant(slot)
        if outcome is Outcome.ACCEPTED:
            followed = partial(safety.followed, number=slot.allotment.number + 1)
            self._site.spawn(partial(self._follow, followed), slot)
            await self._clock.sleep_s(_REACTION_S)
        return outcome

    async def _follow(self, lowered: safety.Lowering, cut_w: int | None = None) -> None:
        """Lower the allotment once the car has had time to follow an accepted limit, and the meter shows no excess.

        With ``cut_w``, the allotment is lowered earlier: as soon as the station, when asked, reports at most ``cut_w``.
        """
        slot = self.slot
        until_s = self._clock.monotonic_s() + _REACTION_S
        while cut_w is not None and self._clock.monotonic_s() < until_s - _SAMPLE_S and await self.watch.ask():
            if self.watch.asked_w is not None and self.watch.asked_w <= cut_w + 1:
                break
            await self._clock.sleep_s(_SAMPLE_S)
        else:
            await self._clock.sleep_s(max(0.0, until_s - self._clock.monotonic_s()))
            await self._wait_for_meter(lowered)
        if slot.keep(lowered(slot.allotment)):
            self._site.wake(decides=not slot.is_adjustable)

    async def _wait_for_meter(self, lowered: safety.Lowering) -> None:
        """Wait while the meter shows more than the lower limit.

        The wait also ends when readings prove that the limit isn't kept, or when no readings come.
        """
        slot = self.slot
        due_ms = self._clock.now_ms()
        earlier = slot.usage.shown  # it has a later time if the node's clock was set back
        if slot.session is not None and earlier is None:
            await self.watch.ask(if_it_responds=True)
        while not slot.allotment.disobeys and self._clock.now_ms() - max(slot.read_ms, due_ms) < BLIND_MS:
            shown = slot.usage.shown
            if shown is None or not slot.usage.shows_more(slot.allowed_w(self._clock.now_ms(), lowered)):
                return
            if shown != earlier and shown.since_s * 1000 >= due_ms:
                self._distrust()
            elif not await self.watch.ask(if_it_responds=True) or slot.usage.shows_more(
                slot.allowed_w(due_ms, lowered)
            ):
                await self._clock.sleep_s(_SAMPLE_S)
