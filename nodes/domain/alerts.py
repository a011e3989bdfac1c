"""Alerts, and the webhook messages that wait for their receivers."""

from collections.abc import Callable, Iterable
from dataclasses import dataclass
from enum import StrEnum
from typing import Annotated, NamedTuple

from nodes.domain.fields import IN_MEMORY, Millis, Value


class AlertKind(StrEnum):
    """What is wrong. The subject is a station, a point, a station and a point, in this order, and else a node. That of an
    archive on a disk of its own is `NODE/archive`.
    """

    STATION_OFFLINE = "station_offline"
    FAULT = "fault"
    UNBILLED_ENERGY = "unbilled_energy"
    POWER_LIMIT_IGNORED = "power_limit_ignored"
    DISK_FILLING = "disk_filling"
    NO_STANDBY = "no_standby"
    ARCHIVE_UNWRITABLE = "archive_unwritable"
    CLOCK_JUMPED = "clock_jumped"
    UNPRICED_ENERGY = "unpriced_energy"
    """Its subject is the version of a tariff."""
    BILLING_FAILED = "billing_failed"
    """Its subject is a session or a reservation."""
    DOUBTFUL_BILL = "doubtful_bill"
    """Its subject is a session, a bill or a station. `fault` says what is wrong."""
    STOP_MISSING = "stop_missing"
    """Its subject is a session, or a station that has many."""
    SITE_PROBLEM = "site_problem"
    """Its subject is a point of a site that doesn't charge, or whose limit can't be set or verified. `fault` names the cure."""
    MAIL_FAILING = "mail_failing"
    """`fault` says why the mail server has accepted nothing."""
    RIVAL_CLAIM = "rival_claim"
    """Another company's node says that this process must not serve. Of this kind and the following, that node is the subject."""
    BILL_DISPUTED = "bill_disputed"
    CARD_CLAIMED_TWICE = "card_claimed_twice"
    MONTH_AHEAD = "month_ahead"
    TOTALS_DIFFER = "totals_differ"
    PARTY_FAILING = "party_failing"
    """Its subject is an outside party at which the calls of one module have failed for an hour. `fault` says why."""
    BROKER_FAILING = "broker_failing"
    """The MQTT broker refuses something, or has been unreachable for minutes. `fault` names the cause and the remedy."""


DOUBTS = (AlertKind.DOUBTFUL_BILL, AlertKind.STOP_MISSING)
"""The kinds that last until an operator has dealt with them."""


@dataclass(frozen=True, slots=True, kw_only=True)
class AlertDetails:
    """What is known about an alert. Members that don't apply to its kind are null."""

    station_id: str | None = None
    point_name: str | None = None
    site_id: str | None = None
    last_seen_ms: Annotated[int | None, Value("of a station that is offline; null: it has never connected")] = None
    fault: Annotated[str | None, Value("without the station's own words, which may quote a card")] = None
    reports: Annotated[int | None, Value("the station's reports that fit no charge")] = None
    energy_wh: Annotated[
        int | None, Value("of those reports, as far as it is known; or without a price in that bill")
    ] = None
    free_bytes: int | None = None
    total_bytes: int | None = None
    bill_id: Annotated[str | None, Value("the last bill that is disputed, or has energy without a price")] = None


@dataclass(frozen=True, slots=True, kw_only=True)
class Alert:
    """A problem of one subject, from when it is noticed until it is over."""

    id: str
    kind: AlertKind
    subject: str
    since_ms: Millis
    details: AlertDetails
    told: tuple[str, ...] = ()
    """The receivers for which its opening was queued."""
    closed_ms: Millis | None = None
    """Since when the problem is gone. If it is back soon, it is the same alert."""
    is_deleted: Annotated[bool, IN_MEMORY] = False
    """Makes the store delete the row."""


@dataclass(frozen=True, slots=True, kw_only=True)
class WebhookMessage:
    """A message that its receiver hasn't confirmed. Every attempt sends the same id and body."""

    id: str
    number: int
    """Orders the waiting messages."""
    receiver: str
    """A digest of its address, because that may contain a secret."""
    created_ms: Millis
    body: str
    is_deleted: Annotated[bool, IN_MEMORY] = False
    """Makes the store delete the row."""


class Condition(NamedTuple):
    """A problem that exists."""

    kind: AlertKind
    subject: str
    since_ms: int
    details: AlertDetails


ConditionSource = Callable[[int], Iterable[Condition]]
"""Returns a feature's problems at the given time."""
