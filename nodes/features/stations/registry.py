"""The registry of a node's stations and cards.

They are held in memory, and are durable before a change is confirmed.
"""

import asyncio
import hashlib
import secrets
from base64 import b32encode
from collections.abc import Callable, Iterable
from dataclasses import replace
from typing import Protocol

from nodes.domain.billing.time_doubt import TimeDoubt
from nodes.domain.history.erasure import Person, card_digest, name_digest
from nodes.domain.stations.station import Card, CardDeletion, CardStatus, Registration, Station, canonical_tag
from nodes.errors import NodeBusy
from nodes.features.stations.ocpp.messages import CardAnswer
from nodes.features.stations.ocpp.passwords import hashed, matches
from nodes.ports import Clock
from nodes.store.journal import Journal
from nodes.util.hooks import Observers

STATIONS_MAX = 5_000
"""Maximum number of stored stations per node, accepted or not."""
UNKNOWN_MAX = 200
"""Maximum number of stations that have connected and that no operator has stored.

Such stations are kept in memory only, so that strangers can't fill the database. A disconnected one makes room for the
next.
"""
CARDS_MAX = 200_000
"""Maximum number of cards per node. Each card takes about 300 bytes."""


class OtherCards(Protocol):
    """The cards of other companies' drivers, which these companies vouch for."""

    @property
    def has_partners(self) -> bool:
        """Whether a card may belong, or may have belonged, to another company."""

    def card(self, id_tag: str, station_id: str | None, /) -> Card | None:
        """Return a card as of its last ``check``, or None if no company claims the card."""

    async def check(self, id_tag: str, has_begun: bool, point_id: str | None, station_id: str | None, /) -> None:
        """Ask the companies about a card.

        ``has_begun``: the station has already let the card charge, at ``point_id`` if the point is known.
        """


class LatePayer(Protocol):
    """A company that may have consented to a charge at an earlier time."""

    async def payer(
        self, id_tag: str, station_id: str, point_id: str, began_ms: int, connected_ms: int = 0
    ) -> str | None:
        """Return the paying driver, if any, of a charge that began before its station came back at ``connected_ms``."""

    async def had_refused(self, driver_id: str, began_ms: int) -> bool:
        """Whether the company refused a driver's card at ``began_ms``, although the card is accepted now."""


class StationRegistry:
    """Stations by id, the stations' connectors by point, and cards by identifier."""

    def __init__(
        self,
        journal: Journal,
        clock: Clock,
        stations: Iterable[Station],
        cards: Iterable[Card],
        random_bytes: Callable[[int], bytes] = secrets.token_bytes,
        *,
        is_blocked: Callable[[str], bool],
    ) -> None:
        """Create the registry. ``random_bytes`` returns the given number of unpredictable bytes."""
        self.stations = {station.id: station for station in stations}
        self.unknown: dict[str, Station] = {}
        """Stations that no operator has stored, in the order of first connection."""
        self.cards: dict[str, Card] = {}
        self._deletions: dict[str, tuple[CardDeletion, ...]] = {}
        self.time_doubts: dict[str, TimeDoubt] = {}
        """The doubts about the times of the sessions that have no bill yet, by the session's id."""
        self.on_late_time_doubt: Observers[[str]] = Observers()
        """Called with a session's id when a doubt is added to ``time_doubts`` although the bill may have been issued."""
        self.unseen_departures: set[str] = set()
        """The sessions without a bill whose connector went from the parked car to the next charge without being free."""
        self.erased_cards: set[str] = set()
        """Hashes of the cards of erased drivers."""
        self.connectors: dict[str, tuple[str, int]] = {}
        """Station and connector of each point with a station."""
        self.closed: set[str] = set()
        """Points whose station may not charge."""
        self.on_point: Observers[[str]] = Observers()
        """Called with the id of a point whose station was changed or deleted by its operator."""
        self.on_card: Observers[[Card, bool]] = Observers()
        """Called with a card that is being saved or deleted, before the change is written."""
        self.is_blocked = is_blocked
        """Whether an operator has blocked a driver."""
        self.on_changed: Observers[[Card | None, Card | None]] = Observers()
        """Called with a card before and after it is saved or deleted."""
        self.other_cards: list[OtherCards] = []
        """Sources of other companies' cards, to which features add themselves. The first that knows a card decides."""
        self.late_payers: list[LatePayer] = []
        """The companies to ask about a charge that is reported late, and whose card is by now unknown or refused."""
        self._journal = journal
        self._clock = clock
        self._random_bytes = random_bytes
        self._by_driver: dict[str, dict[str, None]] = {}
        """The identifiers of each driver's cards, oldest first, by the hash of the name. A notice has only that hash."""
        self._verified: dict[str, bytes] = {}
        """The digest of each station's last verified password.

        This cache matters after a restart, when a thousand stations connect at once.
        """
        for station in self.stations.values():
            self._index(station)
        for card in cards:
            if card.deletions:
                self._deletions[card.id_tag] = card.deletions
            if not card.is_deleted:
                self.cards[card.id_tag] = card
                self._give_to_driver(card)

    def find(self, station_id: str) -> Station | None:
        """Return a station, even if nobody has accepted the station."""
        return self.stations.get(station_id) or self.unknown.get(station_id)

    def station_at(self, point_id: str) -> Station | None:
        """Return the station of which a point is a connector."""
        place = self.connectors.get(point_id)
        return None if place is None else self.find(place[0])

    def welcome(self, station_id: str, connected: Iterable[str], forget: Callable[[str], object]) -> Station:
        """Return the record of a connecting station, creating a ``PENDING`` record for a new station.

        Raises ``NodeBusy`` if too many unknown stations are connected. ``forget`` is called with the id of an unknown
        station that is dropped to make room.
        """
        known = self.find(station_id)
        if known is not None:
            return known
        if len(self.unknown) >= UNKNOWN_MAX:
            present = set(connected)
            away = next((station_id for station_id in self.unknown if station_id not in present), None)
            if away is None:
                raise NodeBusy(f"{UNKNOWN_MAX} unknown stations are connected")
            del self.unknown[away]
            forget(away)
        station = self.unknown[station_id] = Station(id=station_id, created_ms=self._clock.now_ms())
        return station

    def note(self, station: Station) -> None:
        """Update a station's record, for example with what the station reports of itself. Doesn't wait for the disk."""
        station = _without_outdated_choice(station)
        if station.id in self.unknown:
            self.unknown[station.id] = station
        elif station != self.stations[station.id]:
            self.stations[station.id] = station
            self._journal.register(station)

    async def save(self, station: Station) -> Station:
        """Store a station with its operator's changes. Returns when the record is durable."""
        if station.id not in self.stations and len(self.stations) >= STATIONS_MAX:
            raise NodeBusy(f"this node has {STATIONS_MAX} stations, which is its limit")
        station = _without_outdated_choice(station)
        self.unknown.pop(station.id, None)
        before = self.stations.get(station.id)
        self.stations[station.id] = station
        self.connectors = {point: place for point, place in self.connectors.items() if place[0] != station.id}
        former = () if before is None else before.connectors
        self.closed -= {connector.point_id for connector in former}
        self._index(station)
        for connector in (*former, *station.connectors):
            self.on_point(connector.point_id)
        await self._journal.flushed(self._journal.register(station))
        return station

    async def delete(self, station_id: str) -> None:
        """Forget a station at once. Returns when that is durable."""
        if self.unknown.pop(station_id, None) is not None:
            return
        station = self.stations.pop(station_id)
        self._verified.pop(station_id, None)
        # A station that isn't accepted may share its points with another.
        self.connectors = {}
        self.closed = set()
        for other in self.stations.values():
            self._index(other)
        for connector in station.connectors:
            self.on_point(connector.point_id)
        await self._journal.flushed(self._journal.register(replace(station, is_deleted=True)))

    def drop_card(self, card: Card, at_ms: int) -> None:
        """Delete a card as of ``at_ms``, keeping only the record of who held it. Doesn't wait for the disk."""
        del self.cards[card.id_tag]
        self._take_from_driver(card)
        deletions = (*card.deletions, CardDeletion(at_ms, card.driver_id))
        self._deletions[card.id_tag] = deletions
        self.on_card(replace(card, is_deleted=True), True)
        self.on_changed(card, None)
        self._journal.register(replace(card, is_deleted=True, deletions=deletions))

    def follow_leap(self, leap_ms: int) -> None:
        """Bring back the deletions of cards that a leap back of the node's clock leaves in the future.

        Otherwise the former holder would pay for every backlog until the wrong date.
        """
        if leap_ms >= 0:
            return
        now_ms = self._clock.now_ms()
        for id_tag, deletions in self._deletions.items():
            moved = tuple(replace(deletion, at_ms=min(deletion.at_ms, now_ms)) for deletion in deletions)
            self._deletions[id_tag] = moved
            if moved != deletions and id_tag in self.cards:
                self.cards[id_tag] = replace(self.cards[id_tag], deletions=moved)
                self._journal.register(self.cards[id_tag])

    def delete_app_cards(self) -> None:
        """Delete the cards that earlier versions made for apps, without keeping a record of the holders."""
        for card in [card for card in self.cards.values() if card.is_app]:
            del self.cards[card.id_tag]
            self._take_from_driver(card)
            self._journal.register(replace(card, is_deleted=True))

    def erase(self, person: Person) -> None:
        """Forget a person's cards, and that the person held them. The erasure itself changes the stored rows."""
        self.erased_cards.update(map(card_digest, person.cards))
        for id_tag in sorted(person.cards):
            erased = self.cards.pop(id_tag, None)
            if erased is not None:
                self._take_from_driver(erased)
            self._deletions.pop(id_tag, None)
            self.on_card(Card(id_tag=id_tag, driver_id="", created_ms=0, is_deleted=True), True)
        for id_tag, deletions in self._deletions.items():
            self._deletions[id_tag] = tuple(
                CardDeletion(
                    deletion.at_ms, person.driver(deletion.driver_id, is_early=deletion.at_ms < person.until_ms) or ""
                )
                for deletion in deletions
            )
        for card in self.cards.values():
            if card.deletions or person.parent(card.parent) != card.parent:
                deletions = self._deletions.get(card.id_tag, ())
                self.cards[card.id_tag] = replace(card, parent=person.parent(card.parent), deletions=deletions)

    def is_erased(self, id_tag: str | None) -> bool:
        """Whether a card was an erased driver's, and hasn't been registered again. Such a card must not be stored."""
        if id_tag is None or not self.erased_cards:
            return False
        return canonical_tag(id_tag) not in self.cards and card_digest(canonical_tag(id_tag)) in self.erased_cards

    def former_driver(self, id_tag: str, at_ms: int) -> str | None:
        """Return the driver who held a card at ``at_ms``, if the card has been deleted since."""
        deletions = self._deletions.get(canonical_tag(id_tag), ())
        return next((deletion.driver_id for deletion in deletions if at_ms < deletion.at_ms), None)

    def note_card(self, card: Card) -> None:
        """Store a new or changed card. Doesn't wait for the disk."""
        if card.id_tag not in self.cards and len(self.cards) >= CARDS_MAX:
            raise NodeBusy(f"this node has {CARDS_MAX} cards, which is its limit")
        former = self.cards.get(card.id_tag)
        card = self.cards[card.id_tag] = replace(card, deletions=self._deletions.get(card.id_tag, ()))
        if former is not None and former.driver_id != card.driver_id:
            self._take_from_driver(former)
        self._give_to_driver(card)
        self.on_card(card, former is not None)
        self.on_changed(former, card)
        self._journal.register(card)

    def _give_to_driver(self, card: Card) -> None:
        self._by_driver.setdefault(name_digest(card.driver_id), {})[card.id_tag] = None

    def _take_from_driver(self, card: Card) -> None:
        digest = name_digest(card.driver_id)
        del self._by_driver[digest][card.id_tag]
        if not self._by_driver[digest]:
            del self._by_driver[digest]

    def id_tags_of(self, digest: str) -> list[str]:
        """Return the identifiers of the cards of the driver whose name has the given hash, oldest first."""
        return list(self._by_driver.get(digest, ()))

    async def card_of(self, driver_id: str, chars_max: int = 36) -> Card:
        """Return a card with which the driver may charge, and whose identifier has at most ``chars_max`` characters.

        A driver without such a card gets a new, random card, which isn't stored here: see ``nodes.features.stations.cards.app_tags``.
        """
        if (card := self.valid_card_of(driver_id, chars_max)) is not None:
            return card
        # 65 bits. Some stations garble an identifier of OCPP's full 20 characters.
        id_tag = f"APP{b32encode(self._random_bytes(10)).decode()[:13]}"
        return Card(id_tag=id_tag, driver_id=driver_id, is_app=True, created_ms=self._clock.now_ms())

    def valid_card_of(self, driver_id: str, chars_max: int = 36) -> Card | None:
        """Return the driver's first valid card whose identifier has at most ``chars_max`` characters."""
        now_ms = self._clock.now_ms()
        for id_tag in self.id_tags_of(name_digest(driver_id)):
            card = self.cards[id_tag]
            if len(card.id_tag) <= chars_max and card.at(now_ms).status is CardStatus.ACCEPTED:
                return card
        return None

    def card(self, id_tag: str) -> Card | None:
        """Return a card as it is now."""
        card = self.cards.get(canonical_tag(id_tag))
        return None if card is None else card.at(self._clock.now_ms())

    def shown_card(self, id_tag: str, station_id: str | None = None) -> Card | None:
        """Return a card that was presented at a station: this node's card, or else a partner's as last checked."""
        if (own := self.card(id_tag)) is not None:
            return own
        for others in self.other_cards:
            if (card := others.card(canonical_tag(id_tag), station_id)) is not None:
                return card
        return None

    def group_of(self, card: Card) -> tuple[str, ...]:
        """Return the other drivers with cards of the same parent."""
        if card.parent is None:
            return ()
        parent = canonical_tag(card.parent)
        of_group = (
            other_card.driver_id
            for other_card in self.cards.values()
            if other_card.parent and canonical_tag(other_card.parent) == parent
        )
        return tuple(sorted({driver_id for driver_id in of_group if driver_id != card.driver_id}))

    def certificate_fits(self, station_id: str, name: str | None) -> bool:
        """Whether a station may connect with a valid certificate of that common name; None: without a certificate.

        OCPP puts the serial number there (A00.FR.405). The one in ``BootNotification`` is only the station's claim, so the
        operator confirms the name, unless it is the station's id.
        """
        station = self.find(station_id)
        if station is not None and station.certificate_name is not None:
            return name == station.certificate_name
        if name is None:
            return True
        if name != station_id and (station_id in self.stations or name in self.stations):
            return False
        return self.certificate_holder(name) is None

    def certificate_holder(self, name: str) -> str | None:
        """Return the id of the stored station whose certificate has that common name."""
        return next((station.id for station in self.stations.values() if station.certificate_name == name), None)

    async def is_authentic(self, station: Station, password: bytes) -> bool:
        """Whether a password is the station's."""
        stored = [
            password_hash
            for password_hash in (station.password_hash, station.next_password_hash)
            if password_hash is not None
        ]
        digest = hashlib.sha256(password + "".join(stored).encode()).digest()
        if self._verified.get(station.id) == digest:
            return True
        for password_hash in stored:
            if await asyncio.to_thread(matches, password, password_hash):
                self._verified[station.id] = digest
                present = self.find(station.id)  # it may have changed during the check
                if present is not None and password_hash == present.next_password_hash:
                    await self.save(replace(present, password_hash=password_hash, next_password_hash=None))
                return True
        return False

    async def hash_of(self, password: str) -> str:
        """Return the hash of a new password."""
        return await asyncio.to_thread(hashed, password)

    def _index(self, station: Station) -> None:
        for connector in station.connectors:
            if station.registration is Registration.ACCEPTED:
                self.connectors[connector.point_id] = station.id, connector.connector
            else:
                self.closed.add(connector.point_id)


def _without_outdated_choice(station: Station) -> Station:
    """Clear the choice to go without credentials once a station has any, however the station got them."""
    is_outdated = station.without_credentials and station.has_credentials
    return replace(station, without_credentials=False) if is_outdated else station


def card_response(card: Card | None) -> CardAnswer:
    """Return the response to a station about a card. ``card`` is None if the card is unknown."""
    return CardAnswer(CardStatus.INVALID) if card is None else CardAnswer(card.status, card.expires_ms, card.parent)
