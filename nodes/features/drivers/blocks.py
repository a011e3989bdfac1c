"""Tracks which drivers and devices are blocked at this node, and spreads the notices to other nodes.

The node that an operator asks sends the notice to all nodes that the notice applies to. Each of these nodes passes the
notice on to the next two nodes that are up, in a ring ordered by id. So a notice reaches a node that was down, or that
the first node missed, without every node sending to all others. Without notices nothing is sent, and no timer runs.
"""

import asyncio
from collections import Counter
from collections.abc import Iterable
from dataclasses import replace
from itertools import batched
from typing import Protocol

from nodes.actors.node_actor import NodeActor
from nodes.cluster.gossip.view import NodeView, View
from nodes.domain.cluster import NodeState
from nodes.domain.commands import (
    MoveReservation,
    PlugIn,
    PrepareStop,
    Reserve,
    ReserveAny,
    ReserveNow,
    StartReservation,
)
from nodes.domain.drivers import LEEWAY_MS, NOTICES_AT_ONCE, DriverNotice, Invitation
from nodes.domain.history.erasure import name_digest
from nodes.domain.stations.station import Card
from nodes.errors import DriverBlocked, NodeBusy, NoMailServer, Unauthenticated
from nodes.features.drivers import queries
from nodes.ports import Clock
from nodes.requests.actions import CallApi, PlanTrip, ReserveWeekly
from nodes.requests.principal import Principal, Role
from nodes.requests.request import Ask, Request
from nodes.util.hooks import Hook, Observers

NOTICES_PATH = "/v1/driver-notices"
_NOTICES_MAX = 50_000
"""Maximum number of notices per node. A notice takes about 1 kB.

Notices about cards neither count nor are refused, so that no number of cards stops a block.
"""
_RETRY_S = 2.0
_SUCCESSORS = 2
"""How many nodes each node passes a notice on to."""
_BEGINNINGS = (Reserve, ReserveNow, ReserveAny, ReserveWeekly, PlugIn, PrepareStop, PlanTrip)
_USES = (StartReservation, MoveReservation)
GUARDED = (*_BEGINNINGS, *_USES)
"""The requests that a blocked driver may not make.

A station's transaction isn't among them, because energy that a station has delivered is billed.
"""


def driver_subject(driver_id: str) -> str:
    """Return the subject under which notices refer to a driver."""
    return f"driver:{name_digest(driver_id)}"


def erasure_subject(driver_id: str) -> str:
    """Return the subject under which notices refer to a driver's erasure."""
    return f"erasure:{name_digest(driver_id)}"


def device_subject(invitation_id: str) -> str:
    """Return the subject under which notices refer to an invitation and its device."""
    return f"device:{invitation_id}"


class InvitationMailer(Protocol):
    """Mails an invitation to one driver."""

    page_url: str
    """The web client's public address."""

    async def send(self, invitation: Invitation, url: str) -> None:
        """Send the link. Raises ``MailFailed``."""


def _without_mail_server(_driver_id: str) -> InvitationMailer:
    raise NoMailServer("this node sends no mail; start it with --mail-url, or pass the link on yourself")


class Blocks:
    """Holds the notices that apply at this node in memory. A notice is committed before it is acknowledged."""

    def __init__(self, node_actor: NodeActor, view: View, clock: Clock, ask: Ask) -> None:
        self.notices: dict[str, DriverNotice] = {}
        self.texts: set[str] = set()
        """The texts of all notices in ``notices``."""
        self.on_change: Observers[[]] = Observers()
        """Called after new notices about drivers or devices."""
        self.on_drivers: Observers[[set[str]]] = Observers()
        """Called with the hashes of the names of the drivers who may have been blocked or unblocked."""
        self.on_card_notice: Observers[[DriverNotice]] = Observers()
        """Called with each new notice that is the latest about its card, in the transaction that stores the notice."""
        self.cards: Hook[[], Iterable[Card]] = Hook(tuple)
        """Hook that returns the cards at this node. The cards' holders count as the node's drivers."""
        self.invitation_mailer: Hook[[str], InvitationMailer] = Hook(_without_mail_server)
        """Returns the mailer for a driver. Raises ``NoMailServer`` or ``NoMailAddress``."""
        self.erasing: set[str] = set()
        """Hashes of the names that this node is erasing. These drivers are blocked during the erasure."""
        self._node_actor = node_actor
        self._view = view
        self._clock = clock
        self._ask = ask
        self._latest: dict[str, DriverNotice] = {}
        """The latest notice for each subject."""
        self._delivered: dict[str, tuple[int, set[str]]] = {}
        """The block notices that each node has accepted, with that node's epoch: a restart begins a new set."""
        self._counted = 0
        """Number of the notices that count towards ``_NOTICES_MAX``."""
        self._supervisor = node_actor.supervisor.child()
        self._is_due = False
        self._is_running = False
        last_change_ms = max((point.updated_ms for point in node_actor.points()), default=0)
        self._down_ms = last_change_ms - LEEWAY_MS, clock.now_ms() + LEEWAY_MS
        """The time span in which this node may have been down before this process started, with leeway for clocks."""
        for notice in node_actor.recovered(queries.load).notices:
            self._index(notice)

    def is_blocked(self, driver_id: str) -> bool:
        """Whether a driver is blocked."""
        if not self._latest:
            return False
        digest = name_digest(driver_id)
        block = self._latest.get(f"driver:{digest}")
        erasure = self._past(f"erasure:{digest}")
        is_blocked = block is not None and block.is_blocked and (erasure is None or erasure.at_ms < block.at_ms)
        return is_blocked or digest in self.erasing

    def latest(self, subject: str) -> DriverNotice | None:
        """Return the latest notice about a subject."""
        return self._latest.get(subject)

    def erasure_of(self, driver_id: str) -> DriverNotice | None:
        """Return the last notice that erases a driver of this name."""
        return self._past(erasure_subject(driver_id)) if self._latest else None

    def is_erased(self, driver_id: str, issued_ms: int) -> bool:
        """Whether a token or invitation issued at ``issued_ms`` belongs to a driver who has been erased since."""
        erasure = self.erasure_of(driver_id)
        return erasure is not None and issued_ms <= erasure.at_ms

    def forget_name(self, driver_id: str | None, until_ms: int) -> None:
        """Remove an erased driver's name from the notices dated before ``until_ms``."""
        for notice in list(self.notices.values()):
            if driver_id is not None and notice.driver_id == driver_id and notice.at_ms < until_ms:
                self._save(replace(notice, driver_id=None))

    def is_signed_out(self, invitation_id: str) -> bool:
        """Whether an invitation is withdrawn, or its device signed out."""
        return self._blocks(device_subject(invitation_id))

    def check_driver(self, driver_id: str) -> None:
        """Raise ``DriverBlocked`` if the driver is blocked."""
        if not self.is_blocked(driver_id):
            return
        block = self._latest.get(driver_subject(driver_id))
        if block is not None and block.driver_id is None and name_digest(driver_id) not in self.erasing:
            self._save(replace(block, driver_id=driver_id))  # so that operators see every block that has an effect
        raise DriverBlocked("an operator has blocked this driver")

    def check_principal(self, principal: Principal) -> None:
        """Raise ``DriverBlocked`` or ``Unauthenticated`` for the token of a blocked, erased or signed-out caller."""
        if not self._latest:
            return
        if principal.role is Role.DRIVER:
            if self.is_erased(principal.sub, principal.issued_ms):
                raise Unauthenticated("this token is no longer valid; ask the operator for a new invitation")
            self.check_driver(principal.sub)
        if principal.device is not None and self.is_signed_out(principal.device):
            raise Unauthenticated("this device has been signed out")

    def check_request(self, request: Request, _sender: str | None = None) -> None:
        """Raise ``DriverBlocked`` if a request books or starts for a blocked driver, whoever sends it."""
        if not self._latest or request.is_given_up:
            return
        action = request.action
        if isinstance(action, _BEGINNINGS):
            self.check_driver(action.driver_id)
        elif isinstance(action, _USES) and (point := self._node_actor.point(request.point_id)) is not None:
            held = point.reservations.get(action.reservation_id)
            if held is not None and action.driver_id in (None, held.driver_id):  # others don't learn that it exists
                self.check_driver(held.driver_id)

    def next_ms(self, subject: str) -> int:
        """Return the time for a new notice: after the last related notice, even if another node's clock is ahead."""
        kinds = "driver", "device", "erasure", "card"
        related = (self._past(f"{kind}:{subject.partition(':')[2]}") for kind in kinds)
        return max(
            [
                self._clock.now_ms(),
                *(related_notice.at_ms + 1 for related_notice in related if related_notice is not None),
            ]
        )

    def is_ahead(self, at_ms: int) -> bool:
        """Whether a date is further in the future than another node's clock can explain."""
        return at_ms > self._clock.now_ms() + LEEWAY_MS

    def ended_ms(self, grant_id: str, expires_ms: int) -> int | None:
        """Return when a grant expired or was signed out; None: it is valid."""
        if self.is_signed_out(grant_id):
            return min(expires_ms, self._latest[device_subject(grant_id)].at_ms)
        return expires_ms if expires_ms <= self._clock.now_ms() else None

    def may_be_late(self, at_ms: int, ended_ms: int) -> bool:
        """Whether a notice may be late for a good reason: this node was down at its date, or its grant just ended."""
        return self._down_ms[0] <= at_ms <= self._down_ms[1] or self._clock.now_ms() < ended_ms + LEEWAY_MS

    async def take(self, notices: Iterable[DriverNotice]) -> None:
        """Store the new notices among verified ``notices``, and wait for the commit."""
        self.note(notices)
        await self._node_actor.journal.flushed()

    def note(self, notices: Iterable[DriverNotice]) -> None:
        """Store the new notices among verified ``notices``. Doesn't wait for the disk."""
        is_changed = False
        digests: set[str] = set()
        try:
            for notice in notices:
                if not notice.is_for(self._node_actor.config.node_id):
                    continue
                self._supersede_future(notice)
                known = self.notices.get(notice.id)
                if known is not None and _order(known) >= _order(notice):
                    continue
                if notice.is_about_card:
                    self._note_about_card(notice)
                    continue
                lifts = self._blocks(notice.subject) and not notice.is_blocked
                if known is None and self._counted >= _NOTICES_MAX and not lifts:
                    raise NodeBusy(f"this node has {_NOTICES_MAX} blocks, sign-outs and erasures, which is its limit")
                driver_id = notice.driver_id or (known.driver_id if known else None)
                self._save(replace(notice, driver_id=driver_id))
                is_changed = True
                if not notice.subject.startswith(device_subject("")):
                    digests.add(notice.subject.partition(":")[2])
        finally:
            if is_changed:
                self.wake()
                self.on_drivers(digests)
                self.on_change()

    def _note_about_card(self, notice: DriverNotice) -> None:
        self._save(notice)
        self.wake()
        if self._latest[notice.subject] is notice:
            self.on_card_notice(notice)

    async def deliver(self, notice: DriverNotice) -> list[str]:
        """Store a notice, and send the notice to the running nodes.

        Returns the nodes that don't have the notice yet.
        """
        await self.take([notice])
        peers = [peer for peer in self._peers() if notice.is_for(peer.node_id)]
        await asyncio.gather(*(self._send(peer, [notice.text]) for peer in peers if not peer.is_gone))
        return sorted(peer.node_id for peer in peers if notice.text not in self._has(peer))

    def start(self) -> None:
        """Begin to pass notices on."""
        self._is_running = True
        self.wake()

    def wake(self, _changed: NodeView | None = None) -> None:
        """Start passing notices on, because there is a new notice or a node's state has changed."""
        self._is_due = True
        if self._is_running and self.notices:
            self._supervisor.restarting("driver_notices", self._spread, key="spread")

    async def stop(self) -> None:
        """Stop passing notices on."""
        self._is_running = False
        await self._supervisor.stop()

    async def _spread(self) -> None:
        self._is_due = True  # also after a restart
        while self._is_due:
            self._is_due = False
            if not await self._pass_on():
                self._is_due = True
                await self._clock.sleep_s(_RETRY_S)

    async def _pass_on(self) -> bool:
        """Send along the ring until enough nodes have each notice.

        Returns whether every node that was asked replied.
        """
        own_id = self._node_actor.config.node_id
        ring = [peer for peer in self._peers() if peer.state is NodeState.ALIVE]
        ring.sort(key=lambda peer: (peer.node_id < own_id, peer.node_id))
        left = list(self.notices.values())
        holders = Counter[str]()
        is_done = True
        for peers in batched(ring, _SUCCESSORS):
            is_done &= all(await asyncio.gather(*(self._send_missing(peer, left) for peer in peers)))
            for has in map(self._has, peers):
                holders.update(notice.text for notice in left if notice.text in has)
            if not (left := [notice for notice in left if holders[notice.text] < _SUCCESSORS]):
                break
        return is_done

    async def _send_missing(self, peer: NodeView, notices: Iterable[DriverNotice]) -> bool:
        has = self._has(peer)
        missing = (notice.text for notice in notices if notice.text not in has and notice.is_for(peer.node_id))
        for texts in batched(missing, NOTICES_AT_ONCE):
            if not await self._send(peer, list(texts)):
                return False
        return True

    async def _send(self, peer: NodeView, texts: list[str]) -> bool:
        """Send notices to a node, and return whether the node has responded.

        Notices that the node can't verify are sent again at the next occasion.
        """
        has = self._has(peer)
        call = CallApi("POST", NOTICES_PATH, {"items": texts})
        response = await self._ask(Request(peer.node_id, call, timeout_ms=self._node_actor.config.limits.list_ms))
        receipt = response.json() if response.status == 200 else {}
        refused = receipt.get("refused")
        if isinstance(refused, list):
            has.update(text for place, text in enumerate(texts) if place not in refused)
        return isinstance(refused, list)

    def _has(self, peer: NodeView) -> set[str]:
        known = self._delivered.get(peer.node_id)
        if known is None or known[0] != peer.epoch:
            known = self._delivered[peer.node_id] = peer.epoch, set()
        return known[1]

    def _peers(self) -> list[NodeView]:
        return [node for node in self._view.nodes.values() if node.state is not NodeState.REMOVED]

    def _blocks(self, subject: str) -> bool:
        latest = self._latest.get(subject)
        return latest is not None and latest.is_blocked

    def _past(self, subject: str) -> DriverNotice | None:
        latest = self._latest.get(subject)
        return None if latest is None or self.is_ahead(latest.at_ms) else latest

    def _supersede_future(self, new: DriverNotice) -> None:
        """Backdate stored notices about the same subject to before a new notice, if they are dated in the future.

        Version 0.3.0 has stored such dates. Such a notice stays in force until an operator decides again.
        """
        if new.subject in self._latest and self._past(new.subject) is None:
            del self._latest[new.subject]
            for stored in [notice for notice in self.notices.values() if notice.subject == new.subject]:
                self._save(replace(stored, at_ms=min(stored.at_ms, new.at_ms - 1)))

    def _save(self, notice: DriverNotice) -> None:
        self._index(notice)
        self._node_actor.journal.register(notice)

    def _index(self, notice: DriverNotice) -> None:
        if notice.id in self.notices:
            self.texts.discard(self.notices[notice.id].text)
        elif not notice.is_about_card:
            self._counted += 1
        self.texts.add(notice.text)
        self.notices[notice.id] = notice
        self._latest[notice.subject] = max(notice, self._latest.get(notice.subject, notice), key=_order)


def _order(notice: DriverNotice) -> tuple[int, bool]:
    """Sort key of notices. Of two notices with the same time, the block wins."""
    return notice.at_ms, notice.is_blocked
