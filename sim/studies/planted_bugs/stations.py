"""Bugs in the bills of charging stations: energy is lost, billed to somebody else, or has two sessions; and bugs
that only show with the quirks of real firmware.
"""

from collections.abc import Awaitable, Callable, Sequence
from dataclasses import replace
from itertools import count
from typing import TYPE_CHECKING, Any

from sim.studies.planted_bugs.planting import planted_bug

if TYPE_CHECKING:
    from nodes.domain.commands import BeginTransaction, ReportTransaction
    from nodes.domain.events import Event
    from nodes.domain.point import Point
    from nodes.domain.refusals import Refusal
    from nodes.domain.session import Session
    from nodes.features.stations.actor import StationActor
    from nodes.features.stations.connectors import Connectors
    from nodes.features.stations.ocpp.connection import Connection
    from nodes.features.stations.ocpp.messages import TransactionReport
    from nodes.features.stations.ocpp.schemas import CallFailed
    from nodes.features.stations.transactions.matching import Match, Matcher
    from nodes.features.stations.warnings import StationWarnings
    from nodes.responses.response import Response
    from nodes.store.journal import Journal, Reply

_LATE_MS = 60_000
_FEW_IDS = 16
"""Size of a range of transaction ids so small that ids collide within a run."""
_numbers = count(1)


@planted_bug(
    "nodes.features.stations.transactions.matching:_new_transaction_id", "P11", budget_seeds=50, needs_stations=True
)
def second_session_for_repeated_start(
    original: Callable[..., str], station_id: str, report: TransactionReport, attempt: int = 0
) -> str:
    """A ``StartTransaction`` repeated after a lost response begins another session. Reported as ``second-session``."""
    return str(next(_numbers))


@planted_bug("nodes.domain.stations.transaction_rules:_report", "P11", budget_seeds=50, needs_stations=True)
def closing_reading_dropped(
    original: Callable[..., Sequence[Event] | Refusal], point: Point, command: ReportTransaction, now_ms: int
) -> Sequence[Event] | Refusal:
    """Energy that a station reports after the session's window is over isn't billed. Reported as ``billed-less``."""
    from nodes.domain.stations.transaction_rules import transaction_of

    session = transaction_of(point, command.station_id, command.transaction_id)
    if session is not None and session.reason == "window-over":
        return []
    return original(point, command, now_ms)


@planted_bug("nodes.domain.stations.transaction_rules:_begin", "P11", budget_seeds=50, needs_stations=True)
def offline_session_billed_to_another(
    original: Callable[..., Sequence[Event]], point: Point, command: BeginTransaction, now_ms: int
) -> Sequence[Event]:
    """A session that a station reports late is billed to whoever charges at the point now, or did so last. Reported as
    ``wrong-driver``.
    """
    present = point.session or point.ended_session
    if present is not None and now_ms - command.began_ms > _LATE_MS:
        command = replace(command, driver_id=present.driver_id)
    return original(point, command, now_ms)


@planted_bug(
    "nodes.store.journal:Journal.reply_when_durable",
    "P11",
    budget_seeds=50,
    scenario=("crash_at_commit_share",),
    needs_stations=True,
    settings={"virtual": {"crash_at_commit_share": 0.05, "fsync_ms": {"uniform": [5, 50]}}},
)
def station_answered_before_fsync(
    original: Callable[..., None], journal: Journal, segment: int, reply: Reply, response: Response
) -> None:
    """Stations get responses before their reports are on disk, and a crash in between loses the reports.

    Reported as ``billed-less`` and ``not-billed``.
    """
    original(journal, 0, reply, response)


def _idle_time_counts(original: Callable[..., Session], session: Session, at_ms: int, register_wh: int) -> Session:
    return session if register_wh == session.meter_stop_wh else original(session, at_ms, register_wh)


@planted_bug(
    "nodes.domain.stations.meter:with_stop",
    "P11",
    budget_seeds=100,
    needs_stations=True,
    also={"nodes.domain.stations.meter:with_register": _idle_time_counts},
    stations={"quirks": ["samples-from-zero"], "quirk_share": 1, "idle_share": 0.8},
)
def samples_from_zero_override_stop(
    original: Callable[..., Session], session: Session, at_ms: int, stop_wh: int
) -> Session:
    """A stop with the total register is treated as a further sample after samples that count from 0
    (``samples-from-zero``).

    The jump accepted as plausible grows while a full car stands idle. Reported as ``billed-more`` and ``billed-less``.
    """
    from nodes.domain.stations.meter import with_register

    return (with_register if session.meter_start_wh else original)(session, at_ms, stop_wh)


@planted_bug("nodes.domain.stations.meter:with_stop", "P11", budget_seeds=50, needs_stations=True)
def total_samples_override_stop(
    original: Callable[..., Session], session: Session, at_ms: int, stop_wh: int
) -> Session:
    """A stop that counts from 0 is treated as a further sample after samples of the total register
    (``start-from-zero``).

    Reported as ``billed-more``.
    """
    from nodes.domain.stations.meter import with_register

    return (original if session.meter_start_wh else with_register)(session, at_ms, stop_wh)


@planted_bug(
    "nodes.features.stations.transactions.matching:Matcher._of_unknown_id", "P11", budget_seeds=50, needs_stations=True
)
async def made_up_id_is_another_charge(
    original: Callable[..., Awaitable[list[Match]]], matcher: Matcher, report: TransactionReport, named: Session | None
) -> list[Match]:
    """A positive transaction id that the node didn't issue begins a separate charge (``id-max``, ``id-counter``,
    ``id-truncated``).

    Reported as ``billed-less``, ``second-session`` and ``never-charged``.
    """
    from nodes.features.stations.transactions.matching import Match

    name = report.transaction_id or "0"
    return [Match(name, report, named)] if int(name) > 0 else await original(matcher, report, named)


@planted_bug("nodes.features.stations.transactions.missing_ids:ended_by", "P11", budget_seeds=100, needs_stations=True)
def refused_stop_ends_other_plug(
    original: Callable[..., tuple[Session, Point] | tuple[None, None]],
    connectors: Connectors,
    stop: TransactionReport,
    *others: Any,
) -> tuple[Session, Point] | tuple[None, None]:
    """A stop without an id ends the card's active session, even if the stop belongs to a refused start at another
    connector (``refused-without-id``).

    Reported as ``billed-more`` and ``billed-less``.
    """
    for point in connectors.points():
        if point.session is not None and stop.id_tag is not None and point.session.id_tag == stop.id_tag:
            return point.session, point
    return original(connectors, stop, *others)


def _closed_bill_takes_all(
    original: Callable[..., ReportTransaction], closed: Session, command: ReportTransaction
) -> ReportTransaction:
    return command


async def _named_charge_takes(
    is_taken: bool,
    original: Callable[..., Awaitable[list[Match]]],
    matcher: Matcher,
    session: Session,
    report: TransactionReport,
) -> list[Match]:
    from nodes.features.stations.transactions.matching import Match

    if is_taken and not session.is_open:
        return [Match(session.transaction_id or "", report, session)]
    return await original(matcher, session, report)


_CLOSED_BILL_OPEN = {"nodes.domain.stations.transaction_rules:_before_end": _closed_bill_takes_all}


@planted_bug(
    "nodes.features.stations.transactions.matching:Matcher._up_to_end",
    "P11",
    budget_seeds=50,
    needs_stations=True,
    also=_CLOSED_BILL_OPEN,
)
async def late_reading_grows_closed_bill(
    original: Callable[..., Awaitable[list[Match]]], matcher: Matcher, session: Session, report: TransactionReport
) -> list[Match]:
    """A reading of the next charge with the ended charge's id (``stale-id``) is added to the closed bill.

    Reported as ``closed-bill-changed`` and ``billed-more``.
    """
    return await _named_charge_takes(report.reason is None, original, matcher, session, report)


@planted_bug(
    "nodes.features.stations.transactions.matching:Matcher._up_to_end",
    "P11",
    budget_seeds=50,
    needs_stations=True,
    also=_CLOSED_BILL_OPEN,
)
async def second_stop_grows_closed_bill(
    original: Callable[..., Awaitable[list[Match]]], matcher: Matcher, session: Session, report: TransactionReport
) -> list[Match]:
    """A second stop with a later register (``second-stop``) is added to the closed bill. Reported as
    ``closed-bill-changed`` and ``billed-more``.
    """
    return await _named_charge_takes(report.reason is not None, original, matcher, session, report)


def _few_ids(original: Callable[..., str], station_id: str, report: TransactionReport, attempt: int) -> str:
    return str(int(original(station_id, report, attempt)) % _FEW_IDS + 1)


@planted_bug(
    "nodes.features.stations.transactions.matching:_is_start_of",
    "P11",
    budget_seeds=50,
    needs_stations=True,
    also={"nodes.features.stations.transactions.matching:_new_transaction_id": _few_ids},
)
def colliding_start_taken_for_repetition(
    original: Callable[..., bool], session: Session, start: TransactionReport
) -> bool:
    """A start of OCPP 1.6 with the same hash as an earlier start counts as a repetition.

    The bug also shrinks the hash, to cause collisions. Reported as ``not-billed`` and ``billed-less``.
    """
    return True


@planted_bug("nodes.features.stations.ocpp.connection:Connection._end", "P11", budget_seeds=50, needs_stations=True)
def stop_before_hang_up_dropped(original: Callable[..., None], connection: Connection, *, keeps_calls: bool) -> None:
    """Calls still waiting when the connection ends are discarded (``hangs-up``). Reported as ``billed-less``."""
    original(connection, keeps_calls=False)


@planted_bug(
    "nodes.features.stations.transactions.forgotten_charges:_is_forgotten", "P11", budget_seeds=50, needs_stations=True
)
def forgotten_charge_blocks_point(original: Callable[..., bool], doubt: Any) -> bool:
    """A session whose end the station never reports (``no-stop``, ``forgets-charge``) lasts until the window is over.

    Reported as ``point-blocked``.
    """
    return False


@planted_bug(
    "nodes.features.stations.transactions.remote_stops:_needs_stop", "P11", budget_seeds=50, needs_stations=True
)
def stop_sent_once(original: Callable[..., bool], stop: Any, actor: Any, connector: int) -> bool:
    """A remote stop that fails, is rejected or has no effect is never repeated. Reported as ``stop-not-repeated``."""
    return not stop.attempts


@planted_bug(
    "nodes.features.stations.transactions.matching:Matcher.id_at_station", "P11", budget_seeds=200, needs_stations=True
)
def stop_by_shared_id(original: Callable[..., str | None], matcher: Matcher, session: Session) -> str | None:
    """A remote stop uses the station's own transaction id although the charge at the other connector has the same id
    (``id-max``, ``id-zero``).

    Reported as ``stopped-unasked`` and ``stop-not-repeated``.
    """
    return matcher.sample_id(session)


@planted_bug("nodes.features.stations.warnings:StationWarnings.warn", "P11", budget_seeds=50, needs_stations=True)
def rejected_reservation_unnoticed(original: Callable[..., None], warnings: StationWarnings, text: str) -> None:
    """A ``ReserveNow`` rejected by the station causes no warning (``rejects-reservation``).

    Reported as ``no-warning``.
    """
    if "ReserveNow" not in text:
        original(warnings, text)


@planted_bug("nodes.features.stations.actor:StationActor.on_refused", "P11", budget_seeds=50, needs_stations=True)
def unreadable_message_unnoticed(original: Callable[..., None], actor: StationActor, error: CallFailed) -> None:
    """A message with invalid JSON causes no warning (``broken-json``). Reported as ``no-warning``."""


@planted_bug(
    "nodes.features.stations.cards.withdrawals:CardWithdrawals._may_clear",
    "P11",
    budget_seeds=50,
    needs_stations=True,
    stations={"quirks": ["wipes-queue"], "quirk_share": 1, "offline_per_hour": 1},
)
async def cache_cleared_before_delivery(original: Any, withdrawals: Any, link: Any, *, has_cache: bool) -> bool:
    """``ClearCache`` is sent as soon as a station is back online, and deletes the station's stored reports
    (``wipes-queue``).

    Reported as ``billed-less`` and ``not-billed``.
    """
    del original, withdrawals, link, has_cache
    return True


@planted_bug(
    "nodes.features.stations.transactions.doubts:PowerTotal.add",
    "P11",
    budget_seeds=50,
    needs_stations=True,
    stations={"quirks": ["kwh-as-wh"], "quirk_share": 1},
)
def power_not_compared(original: Any, total: Any, readings: Any) -> None:
    """A register in kWh but labelled Wh is believed without an alert (``kwh-as-wh``). Reported as ``not-alerted``."""
