"""Takes cards that may no longer charge out of the stations' authorization caches and local lists.

Some firmware deletes its stored charges on ``ClearCache``. So that command waits until the station has been connected
for 150 s without a start, a stop, or readings that catch up with the clock. A station of OCPP 2.0.1 must also report no
queue in ``GetTransactionStatus``. If the station says that its cache is enabled, the cache is cleared also during a
charge. If the station doesn't say, the cache is cleared only while no connector is in use. A disabled cache isn't
cleared.
"""

from collections import Counter, deque
from collections.abc import Awaitable, Collection, Iterable, Sequence
from dataclasses import replace
from functools import partial

from nodes.actors.node_actor import NodeActor
from nodes.domain.history.erasure import card_digest
from nodes.domain.json_object import Json
from nodes.domain.stations.station import Card, CardStatus, Registration, Withdrawal
from nodes.features.stations import queries
from nodes.features.stations.actor import StationActor
from nodes.features.stations.connections.calls import StationCalls
from nodes.features.stations.connections.setting_calls import UNSUPPORTED, Setting, SettingCalls
from nodes.features.stations.ocpp.connection import Disconnected
from nodes.features.stations.ocpp.messages import status_in
from nodes.features.stations.ocpp.schemas import CallFailed, ErrorCode
from nodes.features.stations.registry import StationRegistry
from nodes.features.stations.transactions.delivery import QUIET_S, has_delivered, has_queue, is_idle
from nodes.features.stations.warnings import CARD_REMAINS
from nodes.ports import Clock

_PAUSES_S = (1.0, 10.0, 60.0, 600.0, 3_600.0)
"""Pause before each attempt.

During the first pause, further cards are collected, and answers that still accept a card are sent.
"""
_CACHE = Setting("AuthorizationCacheEnabled", "AuthCacheCtrlr", "Enabled")
_POLL_S = 10
"""Interval at which the node checks whether a station has delivered its reports."""
_POLLS_MAX = 60
"""After this many polls, one quiet poll interval suffices at a station with a cache.

The station may be busy, or may reconnect every minute.
"""
_POLLS_WARNED = 360
"""After this many polls, an hour, the operator is warned that ClearCache still waits for the station's reports."""
_REVIEWED_AT_ONCE = 1_000
"""Number of cards reviewed in a step, which takes about 10 ms."""
_ENTRIES_MAX = 20
"""Maximum number of entries per ``SendLocalList``. A station with a lower limit gets the entries separately."""
_TOKEN_TYPES = ("Central", "eMAID", "KeyCode", "Local", "MacAddress", "ISO15693", "ISO14443")
"""The token types for which a card is removed.

OCPP 2.0.1 identifies an entry together with its type, which a card's record doesn't have.
"""


class CardWithdrawals:
    """Withdraws cards from the stations' authorization caches and local lists.

    Withdrawals are numbered, and each station's record has the last number that the station has carried out. Both are
    durable, so an offline station is told when it reconnects.

    OCPP can only clear a cache as a whole. The local list is the operator's, so only withdrawn cards are removed from
    the list.

    Firmware without a cache may take ``ClearCache`` for an order to delete its stored transactions, also running ones
    (MicroOcpp 1.2, ``Operations/ClearCache.cpp``). So that call waits until nothing can be lost.
    """

    def __init__(self, calls: StationCalls, registry: StationRegistry, node_actor: NodeActor, clock: Clock) -> None:
        self._calls = calls
        self._registry = registry
        self._node_actor = node_actor
        self._clock = clock
        self._numbers = {
            withdrawal.id: withdrawal.number for withdrawal in node_actor.recovered(queries.load).withdrawals
        }
        self._last = max([0, *self._numbers.values(), *(station.withdrawal for station in registry.stations.values())])
        self._plans: dict[str, object] = {}
        """A token that identifies the latest planned attempt, by station. A newer plan replaces the token."""
        self._busy: set[str] = set()
        self._polls: Counter[str] = Counter()
        """How often ``ClearCache`` was postponed, by station."""
        self._is_planned = False
        self._unreviewed: deque[str] = deque()

    def start(self) -> None:
        """Review all cards at the node's start, and withdraw those that an earlier version blocked or deleted."""
        self._review_cards(self._registry.cards)
        for card in self._node_actor.recovered(queries.load).cards:
            if card.is_deleted and not card.is_app and card.id_tag not in self._registry.cards:
                self.on_card(card, True)

    def review(self, digests: Collection[str]) -> None:
        """Review the cards of drivers who were blocked or unblocked, given the hashes of the drivers' names.

        The node's start reviews all cards, so a crash loses nothing.
        """
        self._review_cards(id_tag for digest in sorted(digests) for id_tag in self._registry.id_tags_of(digest))

    def _review_cards(self, id_tags: Iterable[str]) -> None:
        is_reviewing = bool(self._unreviewed)
        self._unreviewed.extend(id_tags)
        if not is_reviewing:
            self._review_some()

    def _review_some(self) -> None:
        for _ in range(min(_REVIEWED_AT_ONCE, len(self._unreviewed))):
            card = self._registry.cards.get(self._unreviewed.popleft())
            if card is not None and not card.is_app and (card.id_tag in self._numbers) == self._is_usable(card):
                self.on_card(card, True)
        if self._unreviewed:
            self._calls.later(0, self._review_more)

    async def _review_more(self) -> None:
        self._review_some()

    def on_card(self, card: Card, was_known: bool) -> None:
        """Add or drop the withdrawal of a card that was saved or deleted, in the same store transaction as the card."""
        journal = self._node_actor.journal
        if self._is_usable(card.at(self._clock.now_ms())):
            if self._numbers.pop(card.id_tag, None) is not None:
                journal.register(Withdrawal(id=card.id_tag, number=0, is_deleted=True))
        elif card.id_tag not in self._numbers:
            may_be_stored = was_known or any(station.last_seen_ms for station in self._registry.stations.values())
            self._last += may_be_stored
            number = self._numbers[card.id_tag] = self._last if may_be_stored else 0
            journal.register(Withdrawal(id=card.id_tag, number=number))
            if may_be_stored and not self._is_planned:
                self._is_planned = True
                self._calls.later(0, self._tell_all)

    def stations_behind(self, id_tag: str) -> int:
        """Return how many accepted stations may still accept a withdrawn card offline."""
        if not (number := self._numbers.get(id_tag)):
            return 0
        accepted = (
            station for station in self._registry.stations.values() if station.registration is Registration.ACCEPTED
        )
        return sum(station.withdrawal < number for station in accepted)

    def stations_with(self, card_digests: Collection[str]) -> list[str]:
        """Return the accepted stations that may still have any of the given erased cards."""
        last = max(map(self._numbers.__getitem__, self._erased(card_digests)), default=0)
        seen = (station for station in self._registry.stations.values() if station.last_seen_ms is not None)
        return sorted(
            station.id
            for station in seen
            if station.registration is Registration.ACCEPTED and station.withdrawal < last
        )

    def forget(self, card_digests: Collection[str]) -> None:
        """Delete the withdrawals of these erased cards."""
        for id_tag in self._erased(card_digests):
            del self._numbers[id_tag]
            self._node_actor.journal.register(Withdrawal(id=id_tag, number=0, is_deleted=True))

    def _erased(self, card_digests: Collection[str]) -> list[str]:
        return [
            id_tag
            for id_tag in self._numbers
            if id_tag not in self._registry.cards and card_digest(id_tag) in card_digests
        ]

    def on_ready(self, station_id: str) -> None:
        """Send a station the missed withdrawals, if the station takes calls."""
        actor = self._calls.actors.get(station_id)
        if actor is not None and self._is_behind(actor):
            self._plan(actor, 0)

    async def _tell_all(self) -> None:
        self._is_planned = False
        for station_id in self._registry.stations:
            self.on_ready(station_id)

    def _is_usable(self, card: Card) -> bool:
        return (
            card.status is CardStatus.ACCEPTED and not card.is_deleted and not self._registry.is_blocked(card.driver_id)
        )

    def _is_behind(self, actor: StationActor) -> bool:
        is_there = actor.connection is not None and actor.is_ready and not actor.is_deleted
        return is_there and actor.id in self._registry.stations and actor.record.withdrawal < self._last

    def _plan(self, actor: StationActor, attempt: int) -> None:
        plan = self._plans[actor.id] = object()
        self._calls.later(_PAUSES_S[attempt], partial(self._attempt, actor, attempt, plan))

    async def _attempt(self, actor: StationActor, attempt: int, plan: object) -> None:
        if self._plans.get(actor.id) is not plan:
            return
        if actor.id in self._busy:  # both would give the list the same version
            self._plan(actor, attempt)
            return
        if actor.connection is None or not self._is_behind(actor):
            return
        link = SettingCalls(actor, actor.connection)
        last = self._last
        done = actor.record.withdrawal
        id_tags = [id_tag for id_tag, number in self._numbers.items() if number > done]
        is_last = attempt + 1 == len(_PAUSES_S)
        is_told = not id_tags or await self._tell(link, id_tags, plan, is_last=is_last)
        if actor.is_deleted:
            return
        if is_told:
            self._registry.note(replace(actor.record, withdrawal=max(last, actor.record.withdrawal)))
            actor.warnings.withdraw(CARD_REMAINS)
        elif self._is_current(link, plan) and not is_last:  # else the next plan repeats it
            self._plan(actor, attempt + 1)

    def _is_current(self, link: SettingCalls, plan: object) -> bool:
        return self._plans.get(link.actor.id) is plan and link.actor.connection is link.connection

    async def _tell(self, link: SettingCalls, id_tags: Sequence[str], plan: object, *, is_last: bool) -> bool:
        """Remove cards from the list, and clear the cache. Returns whether both are done."""
        self._busy.add(link.actor.id)
        try:
            is_removed = await _succeeds(link, "updating its local list", _remove(link, id_tags))
        finally:
            self._busy.discard(link.actor.id)
        clearing = self._clear_cache(link, plan, is_patient=is_removed or is_last)
        is_cleared = await _succeeds(link, "ClearCache", clearing)
        return is_removed and is_cleared

    async def _clear_cache(self, link: SettingCalls, plan: object, *, is_patient: bool) -> bool:
        """Clear the station's cache as soon as that is safe.

        Returns False if a newer plan or connection has taken over, or if the clearing is overdue and the local list
        needs its next attempt.
        """
        actor = link.actor
        enabled = (await link.value(_CACHE)).lower()
        if enabled == "false":
            return True
        while not await self._may_clear(link, has_cache=enabled == "true"):
            self._polls[actor.id] += 1
            if self._polls[actor.id] > _POLLS_MAX and not is_patient:
                return False
            if self._polls[actor.id] == _POLLS_WARNED:
                actor.warnings.warn(f"{CARD_REMAINS}: ClearCache waits until it has reported the end of all charges")
            await self._clock.sleep_s(_POLL_S)
            if not self._is_current(link, plan):
                return False
        if status_in(await _call(link, "ClearCache", {})) == "Rejected":  # also if it has none (2.0.1, C11.FR.04)
            actor.warnings.warn_of_harmless(f"ClearCache was rejected. Unless its cache is disabled, {CARD_REMAINS}")
        del self._polls[actor.id]
        return True

    async def _may_clear(self, link: SettingCalls, *, has_cache: bool) -> bool:
        """Whether ``ClearCache`` is safe, because the station has delivered all reports.

        A station that doesn't confirm having a cache must also be idle.
        """
        actor = link.actor
        is_overdue = has_cache and self._polls[actor.id] >= _POLLS_MAX
        quiet_s = _POLL_S if is_overdue else QUIET_S

        def seems_safe() -> bool:
            return has_delivered(actor, self._clock.now_ms(), quiet_s) and (has_cache or is_idle(actor))

        if seems_safe() and not is_overdue and await has_queue(link):
            return False
        return seems_safe()  # a charge may have begun during that call


async def _succeeds(link: SettingCalls, name: str, step: Awaitable[bool]) -> bool:
    """Return the result of a step, or False if it fails.

    A failure causes a warning if the station is still connected.
    """
    try:
        return await step
    except (CallFailed, TimeoutError, Disconnected) as error:
        if not link.connection.ended.done():
            link.actor.warnings.warn(f"{CARD_REMAINS}: {name} has failed ({str(error)[:200] or 'no response'})")
        return False


async def _remove(link: SettingCalls, id_tags: Sequence[str]) -> bool:
    """Remove cards from the local list by differential updates, whose entries have no status."""
    member = "listVersion" if link.is_16 else "versionNumber"
    version = (await _call(link, "GetLocalListVersion", {})).get(member)
    if not isinstance(version, int) or version <= 0:  # the list is empty, or the station has none
        return True
    entries: list[Json] = (
        [{"idTag": id_tag} for id_tag in id_tags if len(id_tag) <= 20]
        if link.is_16
        else [{"idToken": {"idToken": id_tag, "type": kind}} for id_tag in id_tags for kind in _TOKEN_TYPES]
    )
    step = _ENTRIES_MAX
    while entries:
        update = {member: version + 1, "updateType": "Differential", "localAuthorizationList": entries[:step]}
        try:
            status = status_in(await _call(link, "SendLocalList", update)) or "NotSupported"
        except CallFailed as error:
            status = str(error.code)
        if status == "Accepted":
            entries = entries[step:]
            version = version + 1
        elif min(step, len(entries)) > 1 and status != "VersionMismatch":
            step = 1
        else:
            raise CallFailed(ErrorCode.GENERIC_ERROR, status[:60])
    return True


async def _call(link: SettingCalls, action: str, payload: Json) -> Json:
    """Return a station's response; empty if it doesn't support the call, and so has nothing to remove."""
    try:
        return await link.send(action, payload)
    except CallFailed as error:
        if error.code in UNSUPPORTED:
            return {}
        raise
