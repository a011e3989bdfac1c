"""Charges as they are listed for users: each bill in force, and each session without a bill."""

from enum import StrEnum
from typing import Annotated

from nodes.domain.billing.bill import Bill, BillId, BillQuery
from nodes.domain.fields import Currency, Millis, PointId, SessionId, Value
from nodes.domain.frozen import statically_frozen

RUNNING_MS = 10**15
"""Sort offset for running charges.

Lists are ordered by end time. A running charge sorts at its start plus this offset, which is later than any end.
"""


class ChargeStatus(StrEnum):
    """Whether a charge has a bill, or why not."""

    RUNNING = "running"
    WAITING = "waiting"
    """The charge waits for its meter's last reading."""
    BILLED = "billed"
    INVALID = "invalid"
    """The point failed, so the charge costs nothing."""
    UNBILLED = "unbilled"
    """The charge ended before nodes issued bills, and shows its session's cost."""


@statically_frozen
class Charge:
    """An entry in a list of charges.

    If the charge has a bill, the driver, energy and cost come from the bill, and so include corrections.
    """

    id: Annotated[
        str, Value("the session's id; without a session, such as for a no-show, the bill's id", "server1.a.s2-18")
    ]
    session_id: SessionId | None
    bill_id: BillId | None
    status: ChargeStatus
    cause: Annotated[str | None, Value("why the bill was issued", "session")]
    point_id: PointId
    point_name: str | None
    driver_id: str
    id_tag: str | None
    started_ms: Millis
    ended_ms: Millis | None
    energy_wh: int
    cost_minor: Annotated[int, Value("the cost including taxes; while charging, the cost so far")]
    currency: Currency


def charge_of(bill: Bill) -> Charge:
    """Return the charge of a bill in force."""
    return Charge(
        id=bill.session_id or bill.id,
        session_id=bill.session_id,
        bill_id=bill.id,
        status=ChargeStatus.BILLED,
        cause=bill.cause.value,
        point_id=bill.point_id,
        point_name=bill.place.name,
        driver_id=bill.driver_id,
        id_tag=bill.id_tag,
        started_ms=bill.started_ms,
        ended_ms=bill.ended_ms,
        energy_wh=bill.energy_wh,
        cost_minor=bill.incl_minor,
        currency=bill.currency,
    )


@statically_frozen
class ChargeTotals:
    """The number of charges in a currency, and their sums."""

    currency: str
    charges: int
    energy_wh: int
    cost_minor: int
    unbilled: Annotated[int, Value("how many of the charges have no bill")]
    unbilled_minor: Annotated[int, Value("the part of `cost_minor` that comes from charges without a bill")]


@statically_frozen
class ChargeQuery:
    """A query for a node's charges."""

    bills: BillQuery
    """The filters (by end time), the limit, and the last bill of the previous page."""
    now_ms: int
    """The time that stands in for the end of a running charge."""
    is_running: bool = False
    """Whether to return only running charges."""
    has_totals: bool = True
    site_points: tuple[str, ...] = ()
    """The points of ``bills.site_id``: only bills name their site."""
    after_session: tuple[int, str] | None = None
    """Time and id of the last session of the previous page."""
