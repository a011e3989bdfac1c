"""Decides whether a card may charge at a station, and who pays for the card's transaction."""

import hashlib
import re
from collections.abc import Callable
from dataclasses import replace

from nodes.domain.commands import BeginTransaction
from nodes.domain.history.erasure import ERASED_CARD
from nodes.domain.partners.contract import parent_of
from nodes.domain.point import Point
from nodes.domain.reservation import Reservation, ReservationStatus
from nodes.domain.session import Session
from nodes.domain.stations.station import ID_TAG_PATTERN, AppTag, CardStatus, PendingTransaction, canonical_tag
from nodes.domain.stations.transaction_rules import transaction_of
from nodes.features.stations.cards.permissions import Permissions
from nodes.features.stations.connectors import Connectors
from nodes.features.stations.ocpp.messages import (
    CardAnswer,
)
from nodes.features.stations.registry import StationRegistry, card_response
from nodes.features.stations.transactions.pending import STANDBY_WH
from nodes.ports import Clock

BACKLOG_MS = 900_000
"""Time after connecting, or after the last late report, from which a station counts as having caught up."""
_QUEUED_MS = 60_000
"""How much older than a connection's last message an undelivered report may seem."""
_CALLED_OFF_MS = 900_000
"""How long a transaction may still follow from a start by app. Stations wait a few minutes for a car."""
_SAME_CAR_MS = 10_000
"""Time after a stop by app in which a new transaction still belongs to the driver who stopped.

In that case the stop has overtaken the start. After this time, the car is somebody else's.
"""
_UNKNOWN_DRIVER = "card:"
_CLOCK_MS = 900_000
"""How far a station's clock may be behind."""
_PARENT_CHARS = 16


class Authorization:
    """Authorizes cards at a station, and determines the payer of each transaction."""

    def __init__(
        self,
        registry: StationRegistry,
        clock: Clock,
        is_charging: Callable[[str, str], bool],
        connectors: Connectors | None = None,
    ) -> None:
        """Create the authorization of one station.

        ``is_charging`` takes a point's id and a card. Without the station's ``connectors``, no app tag is valid.
        """
        self.connected_ms = 0
        """When the station last connected."""
        self.permissions = Permissions(clock)
        self._registry = registry
        self._clock = clock
        self._connectors = connectors
        self._station_id = None if connectors is None else connectors.id
        self._is_charging = is_charging
        self.offline_since_ms = 0
        """The earliest time from which the station may have a backlog."""
        self._contact_ms = 0
        """When the station was last heard before its present connection, also by an earlier process of the node."""
        self._backlog_ms = 0
        """When the station connected, or last sent a late report of its backlog."""
        self._named: dict[str, tuple[str, str]] = {}
        """The id of the last reservation sent to the station, and the accompanying parent id, by point."""

    def on_connected(self, heard_ms: int, stored_contact_ms: int) -> None:
        """Note a new connection.

        ``heard_ms`` is the time of the station's last message to this process, and ``stored_contact_ms`` is the last contact
        in the station's record. An unknown time is 0.
        """
        if heard_ms - self._backlog_ms >= BACKLOG_MS:  # a shorter connection may have left an older backlog
            self.offline_since_ms = heard_ms - _QUEUED_MS
        self._contact_ms = max(heard_ms, stored_contact_ms)
        self.connected_ms = self._clock.now_ms()
        self.extend_backlog()

    def extend_backlog(self) -> None:
        """Note that the station has not caught up yet."""
        self._backlog_ms = self._clock.now_ms()

    def was_offline_at(self, at_ms: int) -> bool:
        """Whether a time lies in a time offline whose backlog may still be arriving."""
        return self.offline_since_ms <= at_ms and self.may_be_backlog(at_ms)

    def may_be_backlog(self, at_ms: int) -> bool:
        """Whether a report with this time may come from the station's offline backlog.

        If not, an early time comes from a clock that is behind.
        """
        return at_ms < self.connected_ms and self._clock.now_ms() - self._backlog_ms < BACKLOG_MS

    def show(self, id_tag: str) -> None:
        """Note that a driver shows a card now."""
        if self._connectors is not None:
            station = self._connectors.record
            shown_after = tuple(
                last.id
                for point in self._connectors.points()
                if (last := point.ended_session)
                and (last.id in station.shown_after or self._has_called_off(last, id_tag))
            )
            self._registry.note(replace(station, shown_after=shown_after))

    async def ask_partners(self, id_tag: str, *, has_begun: bool, point: Point | None = None) -> None:
        """Ask partner companies about a card that isn't this node's, before ``check`` and ``payer`` decide."""
        registry = self._registry
        tag = canonical_tag(id_tag)
        is_known = tag in registry.cards or self._app_tags(tag) or tag == ERASED_CARD or registry.is_erased(tag)
        if is_known or not re.fullmatch(ID_TAG_PATTERN, tag):
            return
        for others in registry.other_cards:
            await others.check(tag, has_begun, None if point is None else point.id, self._station_id)
            if others.card(tag, self._station_id) is not None:
                return

    def check(self, id_tag: str, point: Point | None) -> CardAnswer:
        """Return whether a card may charge at a point.

        A card that is charging at another point may not, unless its driver has started here by app or the operator
        allows concurrent use.
        """
        if (
            tag := next((app_tag for app_tag in self._app_tags(id_tag) if self._is_valid(app_tag, point)), None)
        ) is not None:
            status = CardStatus.BLOCKED if self._registry.is_blocked(tag.driver_id) else CardStatus.ACCEPTED
            return CardAnswer(status, None, parent_of(tag.driver_id))
        card = self._registry.shown_card(id_tag, self._station_id)
        if card is not None and self._registry.is_blocked(card.driver_id):
            return replace(card_response(card), status=CardStatus.BLOCKED)
        response = card_response(card)
        session = None if point is None else point.session
        if card is None or card.concurrent or response.status is not CardStatus.ACCEPTED or point is None:
            return response
        if session is not None and session.station_id is None and session.driver_id == card.driver_id:
            return response
        if any(self._is_charging(other, id_tag) for other in self._registry.connectors if other != point.id):
            return replace(response, status=CardStatus.CONCURRENT_TX)
        return response

    def unless_restricted(self, response: CardAnswer, id_tag: str) -> CardAnswer:
        """Return ``response``, changed to ``Blocked`` if all points of the station are restricted to other drivers.

        Used for an authorization that names no connector.
        """
        card = self._registry.shown_card(id_tag, self._station_id)
        if card is None or response.status is not CardStatus.ACCEPTED or self._connectors is None:
            return response
        points = list(self._connectors.points())
        if not points or any(point.context.tariffs.admits(point.id, card.driver_id) for point in points):
            return response
        # A reservation or session from before the restriction stays, and so does one of a card with the same parent.
        drivers = {card.driver_id, *self._registry.group_of(card)}
        has_booked = any(held.driver_id in drivers for point in points for held in point.reservations.values())
        return response if has_booked else replace(response, status=CardStatus.BLOCKED)

    def name_parent(self, held: Reservation) -> str:
        """Choose and return the parent id to send to the station with a reservation.

        The choice holds until a parent is chosen for the point again, even if a card expires.
        """
        self._named.pop(held.point_id, None)
        parent = self.parent_for(held)
        self._named[held.point_id] = held.id, parent
        return parent

    def parent_for(self, held: Reservation) -> str:
        """Return a reservation's parent id: the one already sent, else that of the driver's card, else a derived id."""
        reservation_id, named = self._named.get(held.point_id, ("", ""))
        if reservation_id == held.id:
            return named
        card = self._registry.valid_card_of(held.driver_id)
        if card is not None and card.parent is not None:
            return card.parent
        return parent_of(held.driver_id) or hashlib.sha256(held.id.encode()).hexdigest()[:_PARENT_CHARS].upper()

    def with_reserved_parent(self, response: CardAnswer, id_tag: str) -> CardAnswer:
        """Return ``response`` with the parent id of the driver's reservation at this station, if there is a reservation.

        A station reserves a connector for one card and its parent, so this admits all cards of the driver.
        """
        card = self._registry.card(id_tag)
        if card is None or response.status is not CardStatus.ACCEPTED or self._connectors is None:
            return response
        firsts = filter(None, (point.first() for point in self._connectors.points()))
        own = [
            held for held in firsts if held.driver_id == card.driver_id and held.status is ReservationStatus.RESERVED
        ]
        if not own:
            return response
        return replace(response, parent=self.parent_for(min(own, key=lambda held: held.start_ms)))

    def payer(
        self, point: Point, first: PendingTransaction, *, is_shown: bool, is_watched: bool = False
    ) -> tuple[str, bool]:
        """Return who pays for a transaction, and whether the transaction's card still stands for that driver.

        ``is_shown``: the card was presented at the station. ``is_watched``: the node has just permitted the start.
        """
        for tag in reversed(self._app_tags(first.id_tag)):
            if tag.point_id == point.id and (paying := self._app_payer(tag, point, first)) is not None:
                return paying
        if (former_driver := self._former_driver(first, is_watched)) is not None:
            return former_driver, False
        card = None if first.id_tag is None else self._registry.shown_card(first.id_tag, self._station_id)
        since_ms = None if is_shown else self._since_called_off_ms(point, first)
        if card is None or (since_ms is not None and since_ms >= _SAME_CAR_MS):
            return _UNKNOWN_DRIVER + ("none" if first.id_tag is None else canonical_tag(first.id_tag)), False
        return card.driver_id, since_ms is None

    def late_starter(self, point: Point, first: PendingTransaction) -> str | None:
        """Return the driver who called a start off while the station was offline, if a backlog's charge has that start's tag.

        By the station's clock the charge began after the stop, but that clock may be ahead. Returns None if somebody else
        has started at the point since.
        """
        last = point.ended_session
        if last is None or point.session is not None:
            return None
        stopped_ms = last.ended_ms or 0
        was_offline_at_stop = self._contact_ms - _QUEUED_MS <= stopped_ms and self.may_be_backlog(stopped_ms)
        if not was_offline_at_stop:
            return None
        since_ms = self._since_called_off_ms(point, first)
        has_card = since_ms is not None and since_ms >= _SAME_CAR_MS
        has_app_tag = any(
            tag.reservation_id == last.reservation_id and self._app_payer(tag, point, first) is None
            for tag in self._app_tags(first.id_tag)
            if tag.transaction_id is None and last.station_id is None
        )
        return last.driver_id if has_card or has_app_tag else None

    async def was_refused(self, driver_id: str, first: PendingTransaction) -> bool:
        """Whether a charge from the station's backlog began while the driver's company refused the card."""
        companies = self._registry.late_payers if self.may_be_backlog(first.began_ms) else []
        for company in companies:
            if await company.had_refused(driver_id, first.began_ms):
                return True
        return False

    async def late_payer(self, point: Point, first: PendingTransaction) -> str | None:
        """Return who pays for a charge from the station's backlog whose card stands for nobody now."""
        if first.id_tag is None or self._station_id is None or not self.may_be_backlog(first.began_ms):
            return None
        for company in self._registry.late_payers:
            if driver_id := await company.payer(
                canonical_tag(first.id_tag), self._station_id, point.id, first.began_ms, self.connected_ms
            ):
                return driver_id
        return None

    def is_before_reservation(self, point: Point, wanted: BeginTransaction, at_ms: int) -> bool:
        """Whether a charge is from the station's backlog, and too early to consume the driver's next reservation."""
        held = point.first()
        if held is None or point.session is not None or held.driver_id not in (wanted.driver_id, *wanted.group):
            return False
        is_early = at_ms + _CLOCK_MS < held.start_ms - point.spec.terms.early_start_s * 1000
        is_there = self.permissions.of(wanted.id_tag) is not None
        return is_early and not is_there and self.may_be_backlog(at_ms + _CLOCK_MS)

    def _app_tags(self, id_tag: str | None) -> list[AppTag]:
        """Return the station's app tags with this identifier.

        Only an identifier of an earlier version can have several tags.
        """
        if id_tag is None or self._connectors is None:
            return []
        return [app_tag for app_tag in self._connectors.record.app_tags if app_tag.id_tag == canonical_tag(id_tag)]

    def _is_valid(self, tag: AppTag, at: Point | None) -> bool:
        """Whether an app tag is accepted, which is the case while its reservation or its transaction lasts.

        At its own point, a tag is also accepted for a start that is reported late. ``payer`` decides who pays for such
        a start.
        """
        assert self._connectors is not None
        point = next((point for point in self._connectors.points() if point.id == tag.point_id), None)
        if point is None or (at is not None and at is not point):
            return False
        if tag.transaction_id is not None:
            session = transaction_of(point, self._connectors.id, tag.transaction_id)
            return session is not None and session.is_open
        return tag.reservation_id in point.reservations or (at is not None and tag.started_ms is not None)

    def _app_payer(self, tag: AppTag, point: Point, first: PendingTransaction) -> tuple[str, bool] | None:
        """Return the result of ``payer`` for an app tag at its point.

        None: the tag wasn't made for this transaction.
        """
        assert self._connectors is not None
        if tag.transaction_id is not None:
            # A station may repeat a start with another time, which looks like a second transaction.
            used = transaction_of(point, self._connectors.id, tag.transaction_id)
            is_repeated = used is not None and used.is_open and used.energy_wh <= STANDBY_WH
            return (tag.driver_id, True) if tag.transaction_id == first.id or is_repeated else None
        if tag.reservation_id in point.reservations:
            return tag.driver_id, True
        if tag.started_ms is None:
            return None
        last = point.ended_session
        if last is not None and last.reservation_id == tag.reservation_id and last.reason == "driver":
            since_ms = first.began_ms - (last.ended_ms or 0)
            if since_ms >= 0:  # the driver has called the start off
                return (tag.driver_id, False) if since_ms < _SAME_CAR_MS else None
        was_offline = tag.started_ms < self.connected_ms
        is_in_time = first.began_ms < tag.started_ms + _CALLED_OFF_MS
        if last is not None and last.driver_id != tag.driver_id and last.started_ms >= tag.started_ms:
            # No station keeps a start for longer, so a later time is that of a backlog, from a clock that is ahead.
            began_online = is_in_time and not self.may_be_backlog(first.began_ms)
            if not was_offline or (began_online and last.started_ms >= self.connected_ms):
                return None  # the station has kept the start, and the car is probably that of the driver who came next
        # The node has given the start up. That was wrong if the station was offline, and only then may the charge go on.
        if was_offline and (is_in_time or self.may_be_backlog(first.began_ms)):
            return tag.driver_id, True
        may_be_ahead = was_offline and self.may_be_backlog(0)  # the station's clock
        return (tag.driver_id, False) if is_in_time or may_be_ahead else None

    def _former_driver(self, first: PendingTransaction, is_watched: bool) -> str | None:
        """Return the card's holder at a transaction's start, if the card was deleted since and isn't theirs again."""
        if first.id_tag is None:
            return None
        began_ms = min([first.began_ms, *(at_ms for at_ms, _ in first.readings)])
        driver_id = self._registry.former_driver(first.id_tag, began_ms)
        card = self._registry.shown_card(first.id_tag, self._station_id)
        # Without a backlog, an early time comes from a clock that is behind: the card's new driver is charging.
        is_live = is_watched or not self.may_be_backlog(0)
        return None if card is not None and (is_live or card.driver_id == driver_id) else driver_id

    def _since_called_off_ms(self, point: Point, first: PendingTransaction) -> int | None:
        """Return how long after a driver's stop the station began a transaction that the driver had started by app.

        This happens because OCPP has no message to cancel a start. Returns None if the transaction is no such case, or
        if the driver has shown the card since.
        """
        last = point.ended_session
        tag = first.id_tag
        if last is None or tag is None or point.session is not None or not self._has_called_off(last, tag):
            return None
        since_ms = first.began_ms - (last.ended_ms or 0)
        was_shown = self._connectors is not None and last.id in self._connectors.record.shown_after
        return since_ms if 0 <= since_ms < _CALLED_OFF_MS and not was_shown else None

    def _has_called_off(self, ended: Session, id_tag: str) -> bool:
        """Whether a card's driver stopped a session before the station began its transaction."""
        card = self._registry.shown_card(id_tag, self._station_id)
        was_called_off = ended.station_id is None and ended.reason == "driver"
        return was_called_off and card is not None and card.driver_id == ended.driver_id
