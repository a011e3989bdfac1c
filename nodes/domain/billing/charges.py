"""Charges as people list them: each bill in force, and each session that has none."""

from enum import StrEnum
from typing import Annotated

from nodes.domain.billing.bill import Bill, BillId, BillQuery
from nodes.domain.fields import Currency, Millis, PointId, SessionId, Value
from nodes.domain.frozen import statically_frozen

RUNNING_MS = 10**15
"""Lists are ordered by the end. A running charge has its start plus this, which is later than any end."""


class ChargeStatus(StrEnum):
    """Whether a charge has a bill, or why not."""

    RUNNING = "running"
    WAITING = "waiting"
    """For its meter's last reading."""
    BILLED = "billed"
    INVALID = "invalid"
    """Its point failed. It costs nothing."""
    UNBILLED = "unbilled"
    """It was over before nodes issued bills, and has its session's cost."""


@statically_frozen
class Charge:
    """With a bill, its driver, energy and cost are the bill's, and so include corrections."""

    id: Annotated[str, Value("of the session; without one, such as for a no-show, of the bill", "server1.a.s2-18")]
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
    cost_minor: Annotated[int, Value("with taxes; while charging, so far")]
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
    unbilled_minor: Annotated[int, Value("their part of `cost_minor`")]


@statically_frozen
class ChargeQuery:
    """Which of a node's charges to read."""

    bills: BillQuery
    """The filters and the limit, by the end; and the last bill of the page before."""
    now_ms: int
    """The time that a running charge counts as."""
    is_running: bool = False
    """Only running charges."""
    has_totals: bool = True
    site_points: tuple[str, ...] = ()
    """The points of ``bills.site_id``: only bills name their site."""
    after_session: tuple[int, str] | None = None
    """Time and id of the last session of the page before."""
