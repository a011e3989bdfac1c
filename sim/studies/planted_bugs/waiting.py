"""Planted bugs in the waiting list, and in asking a site for any point."""

import asyncio
from collections.abc import Awaitable, Callable, Iterable, Sequence
from typing import TYPE_CHECKING, Any

from sim.studies.planted_bugs.planting import planted_bug

if TYPE_CHECKING:
    from nodes.actors.node_actor import NodeActor
    from nodes.actors.point_actor import PointActor
    from nodes.domain.events import Event
    from nodes.domain.waiting.duties import SiteDuties
    from nodes.domain.waiting.entry import WaitingEntry
    from nodes.domain.waiting.line import Line
    from nodes.features.waiting.entries import Entries
    from nodes.requests.request import Request
    from nodes.responses.response import Response
    from nodes.store.journal import Journal

_LINE = ("line",)


def _after_commit(journal: Journal, act: Callable[[], object]) -> None:
    """Call ``act`` when the journal's present contents are on disk."""
    from nodes.responses.response import Response

    def on_done(committed: asyncio.Future[Response]) -> None:
        if committed.exception() is None:
            act()

    committed = asyncio.get_running_loop().create_future()
    committed.add_done_callback(on_done)
    journal.reply_when_durable(journal.head, committed, Response(204, b""))


@planted_bug(
    "nodes.actors.point_actor:PointActor._change_each",
    "P15",
    budget_seeds=30,
    scenario=_LINE,
    settings={"virtual": {"fsync_ms": {"uniform": [100, 1_000]}}},
)
def line_served_later(original: Callable[..., None], actor: PointActor, events: Iterable[Event], now_ms: int) -> None:
    """A freed point serves the waiting list in a later turn, after the commit.

    A newcomer can take the point in between. Reported as ``passed-over``.
    """
    journal = actor._context.journal
    if journal.is_durable(actor.segment) or not actor.point.context.line.entries:
        return original(actor, events, now_ms)
    original(actor, (event for event in events if event.type != "reservation.reserved"), now_ms)
    return _after_commit(journal, actor.reprice)


@planted_bug("nodes.domain.waiting.line:Line.waiting_for", "P15", budget_seeds=10, scenario=_LINE)
def newest_served_first(
    original: Callable[..., list[WaitingEntry]], line: Line, site_id: str | None, point_ids: Iterable[str] = ()
) -> list[WaitingEntry]:
    """The waiting list is served from the end, newest entry first. Reported as ``passed-over``."""
    return original(line, site_id, point_ids)[::-1]


@planted_bug(
    "nodes.store.journal:Journal.register",
    "P15",
    budget_seeds=30,
    scenario=(*_LINE, "crash_at_commit_share"),
    settings={"virtual": {"crash_at_commit_share": 0.02}},
)
def entry_written_later(original: Callable[..., int], journal: Journal, record: Any) -> int:
    """A booked waiting entry is written after the reservation's commit, so after a crash in between the entry waits
    again.

    Reported as ``entry-differs``.
    """
    if getattr(record, "last_ver", None) is None or record.reservation_id is None:
        return original(journal, record)
    _after_commit(journal, lambda: original(journal, record))
    return journal.head


@planted_bug("nodes.actors.node_actor:NodeActor.handle", "P4", budget_seeds=10, scenario=_LINE)
async def key_per_point(
    original: Callable[..., Awaitable[Response]], node_actor: NodeActor, request: Request
) -> Response:
    """A request for any point uses a separate idempotency key for each point tried, so a repetition doesn't find the
    first response.

    Reported as ``not-one-effect`` and ``two-answers``.
    """
    from nodes.domain.frozen import replaced

    is_attempt = request.part_of is not None
    return await original(
        node_actor, replaced(request, key=f"{request.key}/{request.point_id}") if is_attempt else request
    )


@planted_bug(
    "nodes.domain.waiting.duties:SiteDuties._tell_line",
    "P15",
    budget_seeds=20,
    scenario=(*_LINE, "operator_acts_per_hour"),
    settings={"virtual": {"operator_acts_per_hour": 60}},
)
def cleared_fault_serves_nobody(original: Callable[..., None], duties: SiteDuties, events: Sequence[Event]) -> None:
    """A point serves the waiting list only at the end of a booking, and not on returning into service.

    Reported as ``left-waiting``.
    """
    original(duties, [event for event in events if event.type != "point.changed"])


@planted_bug(
    "nodes.domain.waiting.relocation:next_due",
    "P15",
    budget_seeds=20,
    scenario=(*_LINE, "operator_acts_per_hour"),
    settings={"virtual": {"operator_acts_per_hour": 60}},
)
def failed_point_keeps_reservations(_original: Callable[..., object], *_arguments: object) -> None:
    """A reservation for any point stays at a failed point instead of being relocated. Reported as ``stranded``."""


@planted_bug(
    "nodes.features.waiting.entries:Entries.on_relocating",
    "P15",
    budget_seeds=30,
    scenario=(*_LINE, "operator_acts_per_hour", "crash_at_commit_share"),
    settings={"virtual": {"operator_acts_per_hour": 60, "crash_at_commit_share": 0.02}},
)
def relocation_in_two_commits(original: Callable[..., None], entries: Entries, *arguments: object) -> None:
    """A relocated driver gets the waiting entry after the cancellation's commit, so a crash in between leaves the
    driver with nothing.

    Reported as ``relocation-differs``.
    """
    _after_commit(entries._node_actor.journal, lambda: original(entries, *arguments))


@planted_bug(
    "nodes.domain.waiting.duties:SiteDuties._restore_limits",
    "P15",
    budget_seeds=10,
    scenario=(*_LINE, "operator_acts_per_hour"),
    settings={"virtual": {"operator_acts_per_hour": 60, "hoarding_per_hour": 240}},
)
def repair_ignores_limits(_original: Callable[..., object], _duties: SiteDuties, now_ms: int) -> Iterable[Event]:
    """A driver who has replaced a broken point keeps both reservations after the repair. Reported as ``over-site-limit``."""
    return ()


@planted_bug(
    "nodes.features.waiting.entries:Entries._wake_other_points",
    "P15",
    budget_seeds=20,
    scenario=(*_LINE, "operator_acts_per_hour"),
    settings={"virtual": {"operator_acts_per_hour": 60}},
)
def relocation_wakes_nobody(_original: Callable[..., None], _entries: Entries, *_arguments: object) -> None:
    """The driver of a failed point waits until another point happens to change. Reported as ``left-waiting``."""
