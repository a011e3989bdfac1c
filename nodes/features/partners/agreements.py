"""A node's agreements with partners. Agreements are kept in memory, and a change is committed before being reported."""

from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace
from datetime import datetime
from typing import Any
from zoneinfo import ZoneInfo

from nodes.actors.node_actor import NodeActor
from nodes.domain.partners.agreement import Partner, Terms, missing_consent
from nodes.errors import NoAgreement, NodeBusy
from nodes.features.partners.notes import Note, NoteCode
from nodes.responses.response import Response
from nodes.util.hooks import Observers
from nodes.util.trusted_clock import TrustedClock

PARTNERS_MAX = 2_000
"""Maximum number of partners per node, including unanswered offers."""
_DAY_MS = 86_400_000


class Agreements:
    """Holds both sides' terms for each partner, and the outcome of the last exchange."""

    def __init__(
        self, node_actor: NodeActor, clock: TrustedClock, partners: Iterable[Partner], on_end: Callable[[str], None]
    ) -> None:
        """``on_end`` is called with a partner's id when this node stops sending its drivers to that partner."""
        self.partners = {partner.id: partner for partner in partners}
        self.problems: dict[str, Response | None] = {}
        """Why the last exchange failed, by partner. None: the exchange succeeded."""
        self.doubled_cards: dict[str, Note] = {}
        """The operator's note, by partner, about the last card that both this partner and another company claimed."""
        self.on_terms: Observers[[str]] = Observers()
        """Called with a partner for which this node has new terms."""
        self.on_ended: Observers[[str]] = Observers()
        """Called with a partner whose agreement an operator has ended."""
        self._node_actor = node_actor
        self._node_id = node_actor.config.node_id
        self._clock = clock
        self._on_end = on_end

    def put(self, node_id: str, **changes: Any) -> Partner:
        """Change fields of this node's ``Terms`` for a partner. New terms take the first time zone among the points."""
        zones = (point.spec.time_zone for point in self._node_actor.points())
        zone = next(filter(None, zones), "UTC")
        terms = self.get(node_id).own or Terms(time_zone=zone)
        partner = self.change(node_id, own=replace(terms, **changes))
        if terms.send_drivers and not changes.get("send_drivers", True):
            self._on_end(node_id)
        self.on_terms(node_id)
        return partner

    def end(self, node_id: str) -> None:
        """End an agreement in both directions."""
        self.put(node_id, accept_drivers=False, send_drivers=False)
        self.on_ended(node_id)

    def has_terms(self, node_id: str) -> bool:
        """Whether this node has ever stated terms for another node. False for an outside party."""
        partner = self.get(node_id)
        return partner.own is not None and not partner.is_outside

    def check_is_node(self, name: str) -> None:
        """Raise ``NoAgreement`` if a name belongs to an outside party.

        A node with the same id must not get the party's drivers or bills.
        """
        if self.get(name).is_outside:
            raise NoAgreement(f"at {self._node_id}, {name} is the name of an outside party")

    def get(self, node_id: str) -> Partner:
        """Return a partner. For an unknown node, return a ``Partner`` without terms."""
        return self.partners.get(node_id) or Partner(id=node_id)

    def change(self, node_id: str, **changes: Any) -> Partner:
        """Change fields of a partner, in the journal's open transaction. Raises ``NodeBusy``."""
        former = self.get(node_id)
        partner = replace(former, **changes)
        if partner != former:
            if node_id not in self.partners and len(self.partners) >= PARTNERS_MAX:
                raise NodeBusy(f"this node has {PARTNERS_MAX} partners, which is its limit")
            self.partners[node_id] = partner
            self._node_actor.journal.register(partner)
        return partner

    def running_month(self, node_id: str) -> str:
        """Return the month in which new bills for a partner count, and thereby close all earlier months.

        This node's clock alone never moves the month back, because that clock may be wrong.
        """
        partner = self.get(node_id)
        month = max(partner.sent_month, _month_at(self._clock.counted_ms(), partner))
        if partner.own is not None:
            self.change(node_id, sent_month=month)
        return month

    def hear_month(self, node_id: str, their_month: str) -> None:
        """Reset months that a wrong clock has advanced, once both sides' clocks place these months in the future."""
        partner = self.get(node_id)
        latest = self._latest_month(partner)
        if their_month > latest:
            return
        if partner.sent_month > latest:
            self.change(node_id, sent_month=_month_at(self._clock.counted_ms(), partner))
        if partner.received_month > latest:
            self.change(node_id, received_month=their_month)

    def month_of_copy(self, node_id: str, their_month: str) -> str:
        """Return the month in which a partner's bill counts here, which is never a closed or a future month.

        Otherwise a partner could have a charge paid twice, by putting the credit between its bills into a far month.
        """
        partner = self.get(node_id)
        return max(partner.received_month, min(their_month, self._latest_month(partner)))

    def close_received(self, node_id: str, their_month: str) -> None:
        """Close the months before a partner's running month, once all of the partner's bills have arrived.

        A month that is still running at this node stays open.
        """
        self.change(node_id, received_month=self.month_of_copy(node_id, their_month))

    def month_ahead(self, node_id: str) -> Note | None:
        """Return a note if new bills for a partner count in a month that hasn't begun."""
        partner = self.get(node_id)
        if partner.sent_month <= self._latest_month(partner):
            return None
        return Note(NoteCode.MONTH_AHEAD, {"partner": node_id, "month": partner.sent_month})

    def check_sends(self, owner: str) -> None:
        """Raise ``NoAgreement`` unless this node's drivers may use the points of the node ``owner``."""
        partner = self.get(owner)
        if reason := missing_consent(self._node_id, partner.own, owner, partner.theirs):
            raise NoAgreement(reason)

    def check_accepts(self, home: str) -> None:
        """Raise ``NoAgreement`` unless this node accepts the drivers of the node ``home``."""
        partner = self.get(home)
        if reason := missing_consent(home, partner.theirs, self._node_id, partner.own):
            raise NoAgreement(reason)

    def note_doubled_card(self, id_tag: str, claimants: list[str]) -> None:
        """Tell the operators that several partners claim a card."""
        note = Note(NoteCode.CARD_CLAIMED_TWICE, {"partners": claimants, "card_ending": id_tag[-4:]})
        self.doubled_cards |= dict.fromkeys(claimants, note)

    def notes(self, node_id: str) -> list[Note]:
        """Return what an operator should know about a partner."""
        notes = []
        if (problem := self.problems.get(node_id)) is not None:
            detail = str(problem.json().get("detail"))
            notes.append(Note(NoteCode.EXCHANGE_FAILED, {"partner": node_id, "detail": detail}))
        notes.extend(self._one_sided_notes(self.get(node_id)))
        if node_id in self.doubled_cards:
            notes.append(self.doubled_cards[node_id])
        if (month_note := self.month_ahead(node_id)) is not None:
            notes.append(month_note)
        return notes

    def _one_sided_notes(self, partner: Partner) -> Iterator[Note]:
        """Yield a note for each direction that only one side allows. Skips ended agreements and outside parties."""
        has_ended = partner.own is not None and not (partner.own.accept_drivers or partner.own.send_drivers)
        if has_ended or partner.is_outside:
            return
        ours = self._node_id, partner.own or Terms()
        theirs = partner.id, partner.theirs or Terms()
        for (home, of_home), (owner, of_owner) in ((ours, theirs), (theirs, ours)):
            if of_home.send_drivers != of_owner.accept_drivers:
                code = NoteCode.DRIVERS_NOT_ACCEPTED if of_home.send_drivers else NoteCode.DRIVERS_NOT_SENT
                yield Note(code, {"home": home, "owner": owner})

    def _latest_month(self, partner: Partner) -> str:
        """Return the latest month that can be running: the partner's time zone may be a day ahead."""
        return _month_at(self._clock.now_ms() + _DAY_MS, partner)


def _month_at(at_ms: int, partner: Partner) -> str:
    terms = partner.own or Terms()
    local_time = datetime.fromtimestamp(at_ms // 1000, ZoneInfo(terms.time_zone))
    return f"{local_time:%Y-%m}"
