"""Agreements between two nodes. Each side decides its own terms, and keeps a copy of the other's."""

from dataclasses import dataclass
from typing import Annotated

from nodes.domain.fields import Layout

OFFLINE_CARDS_S_MAX = 30 * 86_400
"""The longest time for which a partner's card may be accepted without asking its home."""
MONTH_PATTERN = r"^2[0-9]{3}-(0[1-9]|1[0-2])$"
NOT_SENT_TEXT = "{home} doesn't send its drivers to {owner}"
NOT_ACCEPTED_TEXT = "{owner} doesn't accept the drivers of {home}"


@dataclass(frozen=True, slots=True, kw_only=True)
class Terms:
    """One side's half of an agreement."""

    accept_drivers: bool = False
    """Whether the other side's drivers may use this side's points."""
    send_drivers: bool = False
    """Whether this side's drivers may use the other's points, and this side pays for that."""
    offline_cards_s: int = 0
    """How long after its last check a card is accepted while the card's home node is down.

    The lower value of the two sides applies.
    """
    time_zone: str = "UTC"
    """The time zone that decides in which month a bill of this side counts."""
    company: str | None = None
    nodes: tuple[str, ...] = ()
    """All nodes of this side's company."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Partner:
    """Another node with which at least one side has stated terms, and the progress of exchanging bills with that
    node.
    """

    id: str
    own: Terms | None = None
    theirs: Terms | None = None
    sent: int = 0
    """How many bills and credits this node has issued to the partner."""
    sent_key: str = ""
    """The ``PartnerBill.id`` of the last bill or credit issued to the partner."""
    sent_month: str = ""
    """The month in which bills to the partner count at present. All earlier months are closed."""
    received: int = 0
    """The sequence number of the partner's last bill or credit that this node has."""
    received_key: str = ""
    """The ``PartnerBill.id`` of the last bill or credit received from the partner."""
    received_month: str = ""
    """The earliest month that is still open for the partner's bills."""
    has_keyed_groups: Annotated[bool | None, Layout(since=15)] = None
    """A column of stored agreements, which nothing reads."""
    is_outside: Annotated[bool | None, Layout(since=18)] = None
    """Whether the partner is an OCPI party (``nodes.features.ocpi``). No node may act under such a partner's name."""

    @property
    def accepts_drivers(self) -> bool:
        """Whether the partner's drivers may use this node's points."""
        return _fit(self.theirs, self.own)

    @property
    def sends_drivers(self) -> bool:
        """Whether this node's drivers may use the partner's points."""
        return _fit(self.own, self.theirs)

    @property
    def offline_cards_ms(self) -> int:
        """How long after its last check a card is accepted while the card's home node is down.

        The lower ``Terms.offline_cards_s`` of the two sides applies.
        """
        return 1000 * min((side or Terms()).offline_cards_s for side in (self.own, self.theirs))

    def is_of_company(self, other: Partner) -> bool:
        """Whether two partners belong to one company: each partner lists the other among its company's nodes."""
        return self.id == other.id or (_names_as_own_node(self, other) and _names_as_own_node(other, self))


def missing_consent(home: str, of_home: Terms | None, owner: str, of_owner: Terms | None) -> str | None:
    """Return why the drivers of ``home`` may not use the points of ``owner``, given the terms of each."""
    if of_home is None or not of_home.send_drivers:
        return NOT_SENT_TEXT.format(home=home, owner=owner)
    if not _fit(of_home, of_owner):
        return NOT_ACCEPTED_TEXT.format(home=home, owner=owner)
    return None


def _names_as_own_node(partner: Partner, other: Partner) -> bool:
    return partner.theirs is not None and other.id in partner.theirs.nodes


def _fit(of_home: Terms | None, of_owner: Terms | None) -> bool:
    return bool(of_home and of_owner and of_home.send_drivers and of_owner.accept_drivers)
