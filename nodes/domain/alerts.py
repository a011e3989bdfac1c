"""Alerts, and the webhook messages that are queued for delivery."""

from collections.abc import Callable, Iterable
from dataclasses import dataclass
from enum import StrEnum
from typing import Annotated, NamedTuple

from nodes.domain.fields import IN_MEMORY, Millis, Value


class AlertKind(StrEnum):
    """The kind of problem that an alert reports.

    The subject of `station_offline` and `unbilled_energy` is a station. The subject of `fault` and
    `power_limit_ignored` is a point. Unless a kind says otherwise, the subject is a node. For an archive on a separate
    disk, the subject is `NODE/archive`.
    """

    STATION_OFFLINE = "station_offline"
    FAULT = "fault"
    UNBILLED_ENERGY = "unbilled_energy"
    POWER_LIMIT_IGNORED = "power_limit_ignored"
    DISK_FILLING = "disk_filling"
    NO_STANDBY = "no_standby"
    ARCHIVE_UNWRITABLE = "archive_unwritable"
    CLOCK_JUMPED = "clock_jumped"
    CLOCK_IN_DOUBT = "clock_in_doubt"
    """The machine's clock has leapt, or points are in the future after such a leap. `fault` gives the times."""
    BILLS_MISDATED = "bills_misdated"
    """Bills have the dates of a wrong clock. The subject is the first bill. `fault` names the bills."""
    DATABASE_RESTORED = "database_restored"
    """The node's database may have lost changes, as after a restore. `fault` is the time since which they may be lost."""
    UNPRICED_ENERGY = "unpriced_energy"
    """Energy has no price. The subject is the version of a tariff."""
    BILLING_FAILED = "billing_failed"
    """Billing has failed. The subject is a session or a reservation."""
    DOUBTFUL_BILL = "doubtful_bill"
    """A bill is in doubt. The subject is a session, a bill or a station. `fault` says what is wrong."""
    STOP_MISSING = "stop_missing"
    """A station hasn't carried out or reported a stop. The subject is a session, or a station that has many such sessions."""
    SITE_PROBLEM = "site_problem"
    """A point of a site doesn't charge, or its limit can't be set or verified.

    The subject is the point. `fault` names the remedy.
    """
    DRIVER_DISPLACED = "driver_displaced"
    """A driver can't use a reserved point of a site, and has no other. The subject is the point."""
    MAIL_FAILING = "mail_failing"
    """The mail server has accepted no mail. `fault` says why."""
    FOREIGN_CLAIM = "rival_claim"
    """Another company's node says that this process must not serve.

    That node is the subject of this kind and of the next four kinds.
    """
    BILL_DISPUTED = "bill_disputed"
    CARD_CLAIMED_TWICE = "card_claimed_twice"
    MONTH_AHEAD = "month_ahead"
    TOTALS_DIFFER = "totals_differ"
    PARTY_FAILING = "party_failing"
    """The calls of one module at an outside party have failed for an hour.

    The subject is the party. `fault` says why.
    """
    TASK_FAILING = "task_failing"
    """A background task keeps failing. The subject is `NODE/TASK`."""
    BROKER_FAILING = "broker_failing"
    """The MQTT broker refuses something, or has been unreachable for minutes. `fault` names the cause and the remedy."""
    DATABASE_LOCKED = "database_locked"
    """Another program holds the write lock of the node's SQLite file."""
    STATION_CLOCK_WRONG = "station_clock_wrong"
    """A station's clock differs from the node's. The subject is the station. `fault` gives the lag."""
    NODE_CUT_OFF = "node_cut_off"
    """A peer refuses the node, because the peer has met a later process of the node. `fault` names the remedy."""
    BLOCKS_MISSING = "blocks_missing"
    """The node may lack blocks, because no other node of its company has responded since the node's start."""
    STATION_UNPROTECTED = "station_unprotected"
    """An accepted station has no credentials, and no operator has chosen that. The subject is the station."""
    STATION_LOCKED_OUT = "station_locked_out"
    """An accepted station was refused for its password, and hasn't connected since. The subject is the station."""


DOUBTS = (AlertKind.DOUBTFUL_BILL, AlertKind.STOP_MISSING, AlertKind.BILLS_MISDATED, AlertKind.DATABASE_RESTORED)
"""The kinds of alert that stay open until an operator has dealt with them."""


@dataclass(frozen=True, slots=True, kw_only=True)
class AlertDetails:
    """The details of an alert. Members that don't apply to the alert's kind are null."""

    station_id: str | None = None
    point_name: str | None = None
    site_id: str | None = None
    last_seen_ms: Annotated[
        int | None, Value("when the offline station was last seen; null: the station has never connected")
    ] = None
    fault: Annotated[str | None, Value("what is wrong, without the station's own words, which may quote a card")] = None
    reports: Annotated[int | None, Value("number of the station's reports that fit no charge")] = None
    energy_wh: Annotated[
        int | None,
        Value(
            "the known energy of the reports that fit no charge, or the energy without a price in the "
            "bill `bill_id`, in Wh"
        ),
    ] = None
    free_bytes: int | None = None
    total_bytes: int | None = None
    bill_id: Annotated[str | None, Value("the last bill that is disputed, or has energy without a price")] = None


@dataclass(frozen=True, slots=True, kw_only=True)
class Alert:
    """A problem of one subject, from the time when the problem is noticed until it is over."""

    id: str
    kind: AlertKind
    subject: str
    since_ms: Millis
    details: AlertDetails
    told: tuple[str, ...] = ()
    """The receivers for which a message about the alert's opening was queued."""
    closed_ms: Millis | None = None
    """Time at which the problem disappeared. If the problem returns soon, the same alert continues."""
    is_deleted: Annotated[bool, IN_MEMORY] = False
    """Makes the store delete the row."""


@dataclass(frozen=True, slots=True, kw_only=True)
class WebhookMessage:
    """A webhook message that its receiver hasn't confirmed yet. Every attempt sends the same id and body."""

    id: str
    number: int
    """Sequence number that orders the queued messages."""
    receiver: str
    """A digest of the receiver's address, because the address may contain a secret."""
    created_ms: Millis
    body: str
    is_deleted: Annotated[bool, IN_MEMORY] = False
    """Makes the store delete the row."""


class Condition(NamedTuple):
    """A problem that currently exists, as a feature reports it."""

    kind: AlertKind
    subject: str
    since_ms: int
    details: AlertDetails


ConditionSource = Callable[[int], Iterable[Condition]]
"""Returns a feature's problems at the given time."""
