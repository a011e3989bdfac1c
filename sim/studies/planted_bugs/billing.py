"""Bugs in prices and bills."""

from collections.abc import Callable, Sequence
from dataclasses import replace
from fractions import Fraction
from typing import TYPE_CHECKING, Any

from sim.studies.planted_bugs.planting import planted_bug

if TYPE_CHECKING:
    from nodes.domain.billing.bill import Bill
    from nodes.domain.point import Point
    from nodes.domain.reservation import Reservation
    from nodes.domain.session import Session
    from nodes.domain.tariffs.pricing import Period, Priced, Tariff, Usage
    from nodes.domain.tariffs.pricing.calculator import Amount, Item
    from nodes.domain.tariffs.rules import Offer
    from nodes.features.billing.issuer import BillIssuer

_CALCULATOR = "nodes.domain.tariffs.pricing.calculator"


@planted_bug(f"{_CALCULATOR}:_items", "P9", budget_seeds=5, needs_tariffs=True)
def fee_twice(
    original: Callable[..., list[Item]], tariff: Tariff, periods: Sequence[Period], zone: str | None
) -> list[Item]:
    """The start fee is billed again when the energy price changes during a charge. Reported as ``bill-differs``."""
    items = original(tariff, periods, zone)
    has_changed = sum(item.kind == "energy" for item in items) > 1
    return items + [item for item in items if item.kind == "start" and has_changed]


@planted_bug(f"{_CALCULATOR}:_amount", "P9", budget_seeds=5, needs_tariffs=True)
def rounding_per_period(original: Callable[..., Amount], item: Item) -> Amount:
    """The amount of each price item is rounded to cents before being added to the total.

    Reported as ``bill-differs``.
    """
    amount = original(item)
    return type(amount)(*(Fraction(round(value * 100), 100) for value in amount))


@planted_bug(f"{_CALCULATOR}:price_usage", "P9", budget_seeds=5, needs_tariffs=True)
def utc_instead_of_local_time(
    original: Callable[..., Priced], tariff: Tariff, usage: Usage, zone: str | None
) -> Priced:
    """Times of day and weekdays of a tariff are taken as UTC. Reported as ``bill-differs``."""
    return original(tariff, usage, zone and "UTC")


@planted_bug("nodes.domain.billing.usage:usage_of", "P9", budget_seeds=5, needs_tariffs=True)
def pause_billed_as_parking(original: Callable[..., Usage], session: Session, until_ms: int | None = None) -> Usage:
    """A car that load management has paused pays the idle fee. Reported as ``idle-untrue``."""
    usage = original(session, until_ms)
    return usage._replace(idle=sorted([*usage.idle, *usage.paused]), paused=())


def _no_shift(_original: Any, _dating: Any) -> bool:
    """Keep the node from measuring a station's clock, which would hide the clock's step."""
    return False


@planted_bug(
    "nodes.features.stations.transactions.clock:StationClock.adjusted",
    "P9",
    also={"nodes.features.stations.connections.dating:Dating._trusts_node": _no_shift},
    budget_seeds=20,
    needs_tariffs=True,
    settings={
        "virtual": {"clock_skew_ms": 0},
        "random_faults": {"clock_jump": {"per_hour": 0}, "clock_drift": {"per_hour": 0}},
    },
    stations={"quirks": ["clock-set-late"], "quirk_share": 1, "connectors": 1, "offline_per_hour": 0},
)
async def clock_step_billed(_original: Any, _clock: Any, session: Session, report: Any) -> Any:
    """When a station's clock is corrected during a charge, the clock's jump is billed as time. Reported as
    ``time-untrue``.

    The bug needs stations with the quirk ``clock-set-late``, no fault of the node's own clock, and a car that isn't
    paused for others.
    """
    del session
    return report


@planted_bug(
    "nodes.actors.point_actor:PointActor.note_leap",
    "P9",
    budget_seeds=10,
    needs_tariffs=True,
    faults=({"kind": "clock_jump", "node": "server1", "at_s": 0, "for_s": 900, "by_s": -223_200, "from_boot": True},),
)
def skipped_weekend_billed(original: Callable[..., None], actor: Any, by_ms: int, to_ms: int) -> None:
    """A running charge isn't told of a leap of the node's clock, and its driver pays for the skipped time.

    Reported as ``time-untrue``.
    """
    del by_ms
    original(actor, 0, to_ms)


@planted_bug(
    "nodes.features.alerts.monitor:AlertMonitor.name_misdated",
    "P9",
    budget_seeds=10,
    needs_tariffs=True,
    faults=({"kind": "clock_jump", "node": "server1", "at_s": 600, "for_s": 1_800, "by_s": 172_800},),
)
def misdated_bills_unnamed(_original: Any, _monitor: Any, bill_ids: Sequence[str]) -> None:
    """No alert names the bills that a wrong clock has dated. Reported as ``date-untrue``."""
    del bill_ids


@planted_bug(
    "nodes.domain.point:Point.is_excused",
    "P9",
    budget_seeds=10,
    needs_tariffs=True,
    stations={"reserve_share": 1, "offline_per_hour": 6},
)
def fee_at_offline_station(_original: Any, point: Point, reservation: Reservation) -> bool:
    """A driver pays the no-show fee although the station was offline or occupied. Reported as ``fee-undue``."""
    return point.out_of_service is not None or point.restored_ms > reservation.start_ms


@planted_bug("nodes.domain.tariffs.rules:offer", "P9", budget_seeds=5, needs_tariffs=True)
def group_ignored(original: Callable[..., Offer], catalog: Any, spec: Any, _driver_id: str | None, *more: Any) -> Offer:
    """The drivers of a group pay by the general tariff instead of the group's tariff.

    Reported as ``tariff-differs``.
    """
    return original(catalog, spec, None, *more)


@planted_bug(
    "nodes.features.billing.issuer:BillIssuer.__init__", "P9", budget_seeds=10, needs_tariffs=True, scenario=("crash",)
)
def gap_after_crash(original: Callable[..., None], issuer: BillIssuer, *args: Any, **kwargs: Any) -> None:
    """After a restart a bill number is skipped, in case the number was already used. Reported as ``bill-gap``."""
    original(issuer, *args, **kwargs)
    issuer._number += issuer._number > 0


@planted_bug("nodes.domain.billing.rules:differs", "P9", budget_seeds=20, needs_tariffs=True)
def late_energy_not_billed(original: Callable[..., bool], draft: Bill, bill: Bill) -> bool:
    """Energy that a station reports after the bill was issued causes no new bill. Reported as ``bill-energy``."""
    return draft.corrections != bill.corrections and original(draft, bill)


@planted_bug("nodes.features.billing.lists:bill_json", "P9", budget_seeds=5, needs_tariffs=True)
def final_bill_changes(original: Callable[..., Any], bill: Bill, replaced_by: str | None = None) -> Any:
    """A replaced bill is shown with totals of 0, although a credit already cancels the bill.

    Reported as ``bill-changed``.
    """
    return original(bill if replaced_by is None else replace(bill, excl_minor=0, incl_minor=0), replaced_by)
