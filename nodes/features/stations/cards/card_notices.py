"""Brings the block, deletion or other change of a card to the nodes that have missed it (``nodes.features.drivers.blocks``).

Each node has its own copy of a card, and a client writes to the nodes that are up. A node that takes something away from
a card also writes a notice, which the other nodes follow. From then on every change of that card has a notice, so that
the latest notice is never an outdated block.

A notice has hashes in place of the card's number, driver and group. A short number can be found from its hash, so the
notice goes only to the nodes that the operator's token is for, to which clients write the card itself.
"""

from dataclasses import replace
from functools import cached_property, partial
from math import inf

from nodes.domain.drivers import CardState, DriverNotice
from nodes.domain.history.erasure import card_digest, name_digest
from nodes.domain.stations.station import Card, CardStatus
from nodes.features.drivers.blocks import Blocks
from nodes.features.stations.gateway import StationGateway

_OWN_REQUEST_S = 60.0
"""How long after a notice the client's own request for the same deletion may arrive."""


def card_subject(id_tag: str) -> str:
    """Return the subject under which notices refer to a card."""
    return f"card:{name_digest(f'card {id_tag}')}"


def state_of(card: Card) -> CardState:
    """Return what a notice says about a card."""
    return CardState(
        status=card.status,
        expires_ms=card.expires_ms,
        concurrent=card.concurrent,
        driver=card_digest(f"{card.id_tag} driver {card.driver_id}"),
        parent=card.parent and card_digest(f"{card.id_tag} parent {card.parent}"),
    )


class CardNotices:
    """Decides which changes of cards need a notice, and applies notices to this node's cards."""

    def __init__(self, gateway: StationGateway, blocks: Blocks) -> None:
        self.just_deleted: dict[str, Card] = {}
        """The cards that a notice has just deleted, with which the client's own deletion is answered."""
        self._gateway = gateway
        self._registry = gateway.registry
        self._blocks = blocks
        blocks.on_card_notice.add(self._follow)

    def needs_notice(self, card: Card, *, if_new: bool) -> bool:
        """Whether the other nodes must learn of a card that is about to be saved.

        A card that is only added, as by an import, overrides no notice but that of a deletion. So adding a lost card
        at a new node doesn't unblock the card at the others.
        """
        latest = self._blocks.latest(card_subject(card.id_tag))
        if if_new:
            return latest is not None and latest.card is None
        former = self._registry.cards.get(card.id_tag)
        is_reduced = former is not None and _takes_away(former, card)
        return latest is not None or card.status is not CardStatus.ACCEPTED or is_reduced

    def to_save(self, card: Card, *, if_new: bool) -> Card:
        """Return the card to save for a request. A card that is only added gets its holder's latest block or expiry."""
        if not if_new or card.id_tag in self._registry.cards or card.status is not CardStatus.ACCEPTED:
            return card
        latest = self._blocks.latest(card_subject(card.id_tag))
        if latest is None or latest.card is None:  # a deleted card is registered anew
            return card
        return _as_announced(card, latest.card) if _is_about_holder(latest.card, card) else card

    def is_announced(self, card: Card) -> bool:
        """Whether a notice has brought this very change ahead of the client, which writes to all nodes at once."""
        latest = self._blocks.latest(card_subject(card.id_tag))
        return latest is not None and latest.card == state_of(card) and self._affected_copy(latest) is not None

    def _follow(self, notice: DriverNotice) -> None:
        """Change this node's copy of a card as a notice says. A card that is charging is blocked instead of deleted."""
        if (copy := self._affected_copy(notice)) is None:
            return
        if notice.card is None and self._gateway.point_charging_with(copy) is None:
            self._registry.drop_card(copy, notice.at_ms)
            self.just_deleted[copy.id_tag] = copy
            self._gateway.later(_OWN_REQUEST_S, partial(self._forget, copy.id_tag))
        elif (changed := _as_announced(copy, notice.card)) != copy:
            self._registry.note_card(changed)
        else:
            return
        self._gateway.on_cards_changed(copy.driver_id)

    async def _forget(self, id_tag: str) -> None:
        self.just_deleted.pop(id_tag, None)

    def _affected_copy(self, notice: DriverNotice) -> Card | None:
        """Return this node's copy of a notice's card, unless a client has written the copy after the notice.

        A block also applies to the same holder's later copy. Had that copy's writer seen the block, a later notice would exist.
        """
        if (copy := self._registry.cards.get(self._id_tags.get(notice.subject, ""))) is None:
            return None
        state = notice.card
        blocks_holder = state is not None and state.status is CardStatus.BLOCKED and _is_about_holder(state, copy)
        return copy if blocks_holder or copy.created_ms <= notice.at_ms else None

    @cached_property
    def _id_tags(self) -> dict[str, str]:
        """The identifiers of this node's cards, by subject. The index is built for the first notice, not at the start."""
        self._registry.on_changed.add(self._index)
        return {card_subject(id_tag): id_tag for id_tag in self._registry.cards}

    def _index(self, former: Card | None, card: Card | None) -> None:
        if card is not None:
            self._id_tags[card_subject(card.id_tag)] = card.id_tag
        elif former is not None:
            del self._id_tags[card_subject(former.id_tag)]


def _is_about_holder(state: CardState, card: Card) -> bool:
    """Whether a notice is about the driver who has ``card``. A block stays with the driver who had the card at that time."""
    return state.driver == state_of(card).driver


def _takes_away(former: Card, card: Card) -> bool:
    """Whether a changed card no longer allows something that the former card allowed."""
    former_end_ms = inf if former.expires_ms is None else former.expires_ms
    expires_earlier = card.expires_ms is not None and card.expires_ms < former_end_ms
    leaves_group = former.parent not in (None, card.parent)
    charges_less = former.concurrent and not card.concurrent
    return card.driver_id != former.driver_id or expires_earlier or leaves_group or charges_less


def _as_announced(copy: Card, state: CardState | None) -> Card:
    """Return a copy in the state that a notice announces, as far as the notice's hashes allow.

    The notice doesn't name a new driver, so the copy is then blocked. For a new group, the copy leaves the old group.
    A block changes only the status, because its writer may not have seen this copy.
    """
    own = state_of(copy)
    if state is None or state.driver != own.driver:
        return replace(copy, status=CardStatus.BLOCKED)
    if state.status is CardStatus.BLOCKED:
        return replace(copy, status=state.status)
    parent = copy.parent if state.parent == own.parent else None
    return replace(copy, status=state.status, expires_ms=state.expires_ms, concurrent=state.concurrent, parent=parent)
