"""Bugs in the bills of charging stations: energy is lost, billed to somebody else, or has two sessions; and bugs
that only show with the quirks of real firmware.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from itertools import count
from typing import TYPE_CHECKING, Any

from sim.planted_bugs.planting import planted_bug

if TYPE_CHECKING:
    from nodes.domain.commands import BeginTransaction, ReportTransaction
    from nodes.domain.events import Event
    from nodes.domain.point import Point
    from nodes.domain.refusals import Refusal
    from nodes.ocpp.connection import Connection
    from nodes.ocpp.messages import TransactionReport
    from nodes.ocpp.schemas import CallFailed
    from nodes.ocpp.station import StationActor
    from nodes.ocpp.station_warnings import StationWarnings
    from nodes.records import Answer
    from nodes.store.journal import Journal, Reply

_LATE_MS = 60_000
_numbers = count(1)


@planted_bug("nodes.ocpp._matching:_new_transaction_id", "P11", budget_seeds=50, needs_stations=True)
def second_session_for_repeated_start(
    original: Callable[..., str], station_id: str, start: TransactionReport, attempt: int
) -> str:
    """A ``StartTransaction`` that a station repeats, because it got no response, begins another session. Reported as
    ``second-session``.
    """
    return str(next(_numbers))


@planted_bug("nodes.domain.transaction_rules:_report", "P11", budget_seeds=50, needs_stations=True)
def closing_reading_dropped(
    original: Callable[..., Sequence[Event] | Refusal], point: Point, command: ReportTransaction, now_ms: int
) -> Sequence[Event] | Refusal:
    """What a station reports of a session whose window is over isn't billed. Reported as ``billed-less``."""
    from nodes.domain.transaction_rules import transaction_of

    session = transaction_of(point, command.station_id, command.transaction_id)
    if session is not None and session.reason == "window-over":
        return []
    return original(point, command, now_ms)


@planted_bug("nodes.domain.transaction_rules:_begin", "P11", budget_seeds=50, needs_stations=True)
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
    "nodes.store.journal:Journal.settle",
    "P11",
    budget_seeds=50,
    scenario=("crash_at_commit_share",),
    needs_stations=True,
    settings={"virtual": {"crash_at_commit_share": 0.05, "fsync_ms": {"uniform": [5, 50]}}},
)
def station_answered_before_fsync(
    original: Callable[..., None], journal: Journal, segment: int, reply: Reply, answer: Answer
) -> None:
    """Stations get their responses before the disk has what they reported; a crash in between loses it. Reported as
    ``billed-less`` and ``not-billed``.
    """
    original(journal, 0, reply, answer)


@planted_bug("nodes.ocpp.connection:Connection._end", "P11", budget_seeds=50, needs_stations=True)
def stop_before_hang_up_dropped(original: Callable[..., None], connection: Connection, *, keeps_calls: bool) -> None:
    """Calls that still wait when their connection ends are discarded (``hangs-up``). Reported as ``billed-less``."""
    original(connection, keeps_calls=False)


@planted_bug("nodes.ocpp.forgotten_charges:_is_forgotten", "P11", budget_seeds=50, needs_stations=True)
def forgotten_charge_blocks_point(original: Callable[..., bool], doubt: Any) -> bool:
    """A session whose station never reports its end (``no-stop``, ``forgets-charge``) lasts until its window is over.
    Reported as ``point-blocked``.
    """
    return False


@planted_bug("nodes.ocpp.remote_stops:_needs_stop", "P11", budget_seeds=50, needs_stations=True)
def stop_sent_once(original: Callable[..., bool], stop: Any, status: str | None) -> bool:
    """A remote stop that fails, is rejected or has no effect is never repeated. Reported as ``stop-not-repeated``."""
    return not stop.attempts


@planted_bug("nodes.ocpp.station_warnings:StationWarnings.warn", "P11", budget_seeds=50, needs_stations=True)
def rejected_reservation_unnoticed(original: Callable[..., None], warnings: StationWarnings, text: str) -> None:
    """A ``ReserveNow`` that the station rejects leaves no trace (``rejects-reservation``). Reported as ``no-warning``."""
    if "ReserveNow" not in text:
        original(warnings, text)


@planted_bug("nodes.ocpp.station:StationActor.on_refused", "P11", budget_seeds=50, needs_stations=True)
def unreadable_message_unnoticed(original: Callable[..., None], actor: StationActor, error: CallFailed) -> None:
    """A message that is no JSON leaves no trace (``broken-json``). Reported as ``no-warning``."""
