"""Takes cards that may no longer charge out of the stations' authorization caches and local lists."""

from collections.abc import Callable, Collection, Sequence
from dataclasses import replace
from functools import partial

from nodes.actors.node_actor import NodeActor
from nodes.domain.history.erasure import card_digest
from nodes.domain.stations.station import Card, CardStatus, Registration, Withdrawal
from nodes.ocpp.connection import Disconnected
from nodes.ocpp.messages import status_in
from nodes.ocpp.schemas import CallFailed, ErrorCode, Json, Version
from nodes.ports import Clock
from nodes.stations import queries
from nodes.stations.actor import StationActor
from nodes.stations.calls import CALL_TIMEOUT_S, StationCalls
from nodes.stations.registry import StationRegistry
from nodes.stations.warnings import CARD_REMAINS

_PAUSES_S = (1.0, 10.0, 60.0, 600.0, 3_600.0)
"""Before each attempt. In the first, further cards are collected, and answers that still accept a card are sent."""
_REVIEWED_AT_ONCE = 5_000
"""Cards, in about 10 ms."""
_ENTRIES_MAX = 20
"""Of one ``SendLocalList``. A station that takes fewer gets them one by one."""
_TOKEN_TYPES = ("Central", "eMAID", "KeyCode", "Local", "MacAddress", "ISO15693", "ISO14443")
"""In OCPP 2.0.1 an entry is identified together with its type, which a card's record doesn't have."""


class CardWithdrawals:
    """Withdrawals are numbered, and each station's record has the last number that it has carried out. Both are durable, so
    a station that is offline is told when it is back.

    OCPP can only clear a cache whole. The local list is the operator's, so only these cards are removed from it.
    """

    def __init__(self, calls: StationCalls, registry: StationRegistry, node_actor: NodeActor, clock: Clock) -> None:
        self.is_driver_blocked: Callable[[str], bool] = lambda _driver_id: False
        self._calls = calls
        self._registry = registry
        self._node_actor = node_actor
        self._clock = clock
        self._numbers = {each.id: each.number for each in node_actor.recovered(queries.load).withdrawals}
        self._last = max([0, *self._numbers.values(), *(each.withdrawal for each in registry.stations.values())])
        self._plans: dict[str, object] = {}
        """By station: a token of its next attempt. A newer one replaces it."""
        self._busy: set[str] = set()
        self._is_planned = False
        self._unreviewed: list[str] = []

    def start(self) -> None:
        """Also withdraw the cards that an earlier version has blocked or deleted."""
        self.review()
        for card in self._node_actor.recovered(queries.load).cards:
            if card.is_deleted and not card.is_app and card.id_tag not in self._registry.cards:
                self.on_card(card, True)

    def review(self) -> None:
        """Look at all cards, because a driver was blocked or unblocked. A start does so too, so a crash loses nothing."""
        is_reviewing, self._unreviewed = bool(self._unreviewed), list(self._registry.cards)[::-1]
        if not is_reviewing:
            self._review_some()

    def _review_some(self) -> None:
        for _ in range(min(_REVIEWED_AT_ONCE, len(self._unreviewed))):
            card = self._registry.cards.get(self._unreviewed.pop())
            if card is not None and not card.is_app and (card.id_tag in self._numbers) == self._is_usable(card):
                self.on_card(card, True)
        if self._unreviewed:
            self._calls.later(0, self._review_more)

    async def _review_more(self) -> None:
        self._review_some()

    def on_card(self, card: Card, was_known: bool) -> None:
        """A card was saved or deleted. What this writes is in the same transaction."""
        journal = self._node_actor.journal
        if self._is_usable(card.at(self._clock.now_ms())):
            if self._numbers.pop(card.id_tag, None) is not None:
                journal.register(Withdrawal(id=card.id_tag, number=0, is_deleted=True))
        elif card.id_tag not in self._numbers:
            may_be_stored = was_known or any(each.last_seen_ms for each in self._registry.stations.values())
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
        accepted = (each for each in self._registry.stations.values() if each.registration is Registration.ACCEPTED)
        return sum(each.withdrawal < number for each in accepted)

    def stations_with(self, card_digests: Collection[str]) -> list[str]:
        """Return the accepted stations that may still have one of these erased cards."""
        last = max(map(self._numbers.__getitem__, self._erased(card_digests)), default=0)
        seen = (each for each in self._registry.stations.values() if each.last_seen_ms is not None)
        return sorted(each.id for each in seen if each.registration is Registration.ACCEPTED and each.withdrawal < last)

    def forget(self, card_digests: Collection[str]) -> None:
        """Keep these erased cards no longer."""
        for id_tag in self._erased(card_digests):
            del self._numbers[id_tag]
            self._node_actor.journal.register(Withdrawal(id=id_tag, number=0, is_deleted=True))

    def _erased(self, card_digests: Collection[str]) -> list[str]:
        return [
            each for each in self._numbers if each not in self._registry.cards and card_digest(each) in card_digests
        ]

    def on_ready(self, station_id: str) -> None:
        """Tell a station what it has missed, if it takes calls."""
        actor = self._calls.actors.get(station_id)
        if actor is not None and self._is_behind(actor):
            self._plan(actor, 0)

    async def _tell_all(self) -> None:
        self._is_planned = False
        for station_id in self._registry.stations:
            self.on_ready(station_id)

    def _is_usable(self, card: Card) -> bool:
        return card.status is CardStatus.ACCEPTED and not card.is_deleted and not self.is_driver_blocked(card.driver_id)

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
        del self._plans[actor.id]
        if not self._is_behind(actor):
            return
        last, done = self._last, actor.record.withdrawal
        self._busy.add(actor.id)
        try:
            failure = await self._tell(actor, [id_tag for id_tag, number in self._numbers.items() if number > done])
        finally:
            self._busy.discard(actor.id)
        if actor.is_deleted:
            return
        if failure is None:
            self._registry.note(replace(actor.record, withdrawal=last))
            actor.warnings.withdraw(CARD_REMAINS)
        elif actor.connection is not None:  # else its next connection repeats it
            actor.warnings.warn(f"{CARD_REMAINS}: {failure}")
            if attempt + 1 < len(_PAUSES_S) and actor.id not in self._plans:
                self._plan(actor, attempt + 1)

    async def _tell(self, actor: StationActor, id_tags: Sequence[str]) -> str | None:
        """Clear the cache, and remove cards from the list. Returns what has failed."""
        if not id_tags:
            return None
        failure = None
        for action, step in (("ClearCache", _clear_cache), ("updating its local list", partial(_remove, id_tags))):
            try:
                await step(actor)
            except (CallFailed, TimeoutError, Disconnected) as error:
                failure = f"{action} has failed ({str(error)[:200] or 'no response'})"
        return failure


async def _clear_cache(actor: StationActor) -> None:
    if status_in(await _call(actor, "ClearCache", {})) == "Rejected":  # also if it has none (2.0.1, C11.FR.04)
        actor.warnings.warn_of_harmless(f"ClearCache was rejected. Unless its cache is disabled, {CARD_REMAINS}")


async def _remove(id_tags: Sequence[str], actor: StationActor) -> None:
    """Remove cards from the local list by differential updates, whose entries have no status."""
    is_16 = actor.dialect.version is Version.V1_6
    member = "listVersion" if is_16 else "versionNumber"
    version = (await _call(actor, "GetLocalListVersion", {})).get(member)
    if not isinstance(version, int) or version <= 0:  # the list is empty, or the station has none
        return
    entries: list[Json] = (
        [{"idTag": each} for each in id_tags if len(each) <= 20]
        if is_16
        else [{"idToken": {"idToken": each, "type": kind}} for each in id_tags for kind in _TOKEN_TYPES]
    )
    step = _ENTRIES_MAX
    while entries:
        update = {member: version + 1, "updateType": "Differential", "localAuthorizationList": entries[:step]}
        try:
            status = status_in(await _call(actor, "SendLocalList", update)) or "NotSupported"
        except CallFailed as error:
            status = str(error.code)
        if status == "Accepted":
            entries, version = entries[step:], version + 1
        elif min(step, len(entries)) > 1 and status != "VersionMismatch":
            step = 1
        else:
            raise CallFailed(ErrorCode.GENERIC_ERROR, status[:60])


async def _call(actor: StationActor, action: str, payload: Json) -> Json:
    """Return a station's response; empty if it doesn't support the call, and so has nothing to remove."""
    if actor.connection is None:
        raise Disconnected
    try:
        return await actor.connection.call(action, payload, CALL_TIMEOUT_S, is_lenient=actor.record.lenient)
    except CallFailed as error:
        if error.code in (ErrorCode.NOT_IMPLEMENTED, ErrorCode.NOT_SUPPORTED):
            return {}
        raise
