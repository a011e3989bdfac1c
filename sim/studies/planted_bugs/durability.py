"""Bugs in the journal, the store and the idempotency cache: acknowledged changes are lost, or made twice."""

from collections.abc import Callable, Iterable
from contextlib import suppress
from dataclasses import replace
from typing import TYPE_CHECKING, Any

from sim.records.history import Json
from sim.studies.planted_bugs.planting import planted_bug

if TYPE_CHECKING:
    from nodes.actors.idempotency_cache import CacheEntry, IdempotencyCache
    from nodes.actors.point_actor import PointActor
    from nodes.config import Limits
    from nodes.domain.reservation import Reservation
    from nodes.domain.session import Session
    from nodes.ports import Batch, Buggify, JournalEvent, Snapshot, Store
    from nodes.responses.response import Response
    from nodes.store.database import Database
    from nodes.store.journal import Journal, Reply

CRASHES_AT_SLOW_COMMITS: dict[str, Json] = {
    "virtual": {
        "crash_at_commit_share": 0.03,
        "fsync_ms": {"uniform": [100, 600]},
        "latency_ms": 2,
        "crowds_per_hour": 30,
        "crowd_size": 6,
    }
}
"""Settings for bugs that expose changes before they are on disk: much happens during a commit, and the node often
dies during a commit.
"""
_REPEATS_IN_CROWDS: dict[str, Json] = {
    "virtual": {
        "repeat_share": 0.3,
        "crowds_per_hour": 15,
        "crowd_size": 10,
        "fsync_ms": {"uniform": [20, 100]},
        "limits": {"answers_recent": 1, "segment_records": 1},
    }
}
"""Settings with which a repeated request waits behind a crowd while slow single-record batches make the first
response durable.
"""


@planted_bug("nodes.store.journal:Journal.reply_when_durable", "P2", budget_seeds=20, scenario=("crash",))
def reply_before_fsync(
    original: Callable[..., None], journal: Journal, segment: int, reply: Reply, response: Response
) -> None:
    """A reply does not wait until the request's event is on disk, and a crash in between loses the event.

    Reported as ``reservation-lost``.
    """
    original(journal, 0, reply, response)


@planted_bug(
    "nodes.actors.idempotency_cache:IdempotencyCache.find",
    "P2",
    budget_seeds=20,
    scenario=("repeat_share", "crash_at_commit_share"),
)
def repeat_before_barrier(
    original: Callable[..., CacheEntry | None], cache: IdempotencyCache, key: str, now_ms: int
) -> CacheEntry | None:
    """A repeated request is answered from the idempotency cache while the first request's batch is still being written.

    A crash at this moment loses the acknowledged change. Reported as ``reservation-lost``.
    """
    entry = original(cache, key, now_ms)
    return None if entry is None else replace(entry, segment=0)


class _StoreWithoutErrors:
    """A store that ignores failed writes."""

    def __init__(self, store: Store) -> None:
        self._store = store

    async def append(self, batch: Batch) -> None:
        from nodes.errors import StoreError

        with suppress(StoreError):
            await self._store.append(batch)


@planted_bug(
    "nodes.store.journal:Journal.__init__",
    "P2",
    budget_seeds=20,
    scenario=("disk_full",),
    settings={"random_faults": {"disk_full": {"per_hour": 10}}},
)
def failed_batch_acknowledged(original: Callable[..., None], journal: Journal, store: Store, **options: Any) -> None:
    """A batch rejected by the store counts as written, and the batch's requests are answered with success.

    Reported as ``reservation-lost`` and ``ver-gap``.
    """
    original(journal, _StoreWithoutErrors(store), **options)


def _in_force_only(
    original: Callable[..., Reservation | Session | None], actor: PointActor, identifier: str
) -> Reservation | Session | None:
    subject = original(actor, identifier)
    return None if subject is actor.point.ended_session else subject


@planted_bug(
    "nodes.actors.point_actor:PointActor.just_ended",
    "P2",
    budget_seeds=100,
    also={"nodes.actors.point_actor:PointActor.in_force": _in_force_only},
    settings={"virtual": {"fsync_ms": {"uniform": [500, 1_500]}, "read_ms": 1, "repeat_share": 0.5}},
    terms={"late_stop_s": 0},
)
def just_ended_forgotten(
    original: Callable[..., Reservation | Session | None], actor: PointActor, identifier: str
) -> Reservation | Session | None:
    """An ended session is looked up in the store only, which lacks the end while the batch is being written.

    A stop at the window's very end is then acknowledged with a running session. Reported as ``stop-differs`` or
    ``acknowledged-nothing``.
    """
    return None


@planted_bug(
    "nodes.store.batch:_last_states",
    "P2",
    budget_seeds=20,
    settings={
        "virtual": {"crash_at_commit_share": 0, "crowds_per_hour": 15, "fsync_ms": {"uniform": [100, 600]}},
        "random_faults": {kind: {"per_hour": 0} for kind in ("crash", "move", "disk_full")},
    },
)
def first_change_of_a_row_wins(
    original: Callable[..., list[Snapshot]], events: Iterable[JournalEvent]
) -> list[Snapshot]:
    """When a batch changes a row several times, the first change is written instead of the last, so tables and journal
    differ.

    Reported as ``row-differs``. A node refuses to start from such tables, so no node may crash in the test. Sessions are
    spared, because billing would stumble over a wrong row before the audit does.
    """
    from nodes.domain.session import Session

    in_order = list(events)
    first = [(kind, values) for kind, values in original(reversed(in_order)) if kind is not Session]
    return first + [(kind, values) for kind, values in original(in_order) if kind is Session]


@planted_bug(
    "nodes.store.database:Database.append",
    "P4",
    budget_seeds=50,
    scenario=("crash_at_commit_share",),
    settings={"virtual": {"crash_at_commit_share": 0.03}},
)
def batch_in_two_transactions(original: Callable[..., int], database: Database, batch: Batch) -> int:
    """The store writes a batch's events and idempotency keys in two transactions.

    After a crash between the transactions, the retry is refused although the first attempt took effect. Reported as
    ``refused-and-done``.
    """
    original(database, replace(batch, responses=[]))
    return original(database, type(batch)(responses=batch.responses))


@planted_bug("nodes.store.database:Database.append", "P4", budget_seeds=20)
def batch_keeps_one_key(original: Callable[..., int], database: Database, batch: Batch) -> int:
    """The store writes only the last idempotency key of each batch. Reported as ``answer-lost``."""
    return original(database, replace(batch, responses=batch.responses[-1:]))


def _never_stored(original: Callable[..., bool], cache: IdempotencyCache, key: str, now_ms: int) -> bool:
    return False


@planted_bug(
    "nodes.actors.idempotency_cache:IdempotencyCache.find",
    "P4",
    budget_seeds=20,
    also={"nodes.actors.idempotency_cache:IdempotencyCache.may_be_stored": _never_stored},
)
def retry_forgotten(
    original: Callable[..., CacheEntry | None], cache: IdempotencyCache, key: str, now_ms: int
) -> CacheEntry | None:
    """Idempotency keys are found neither in memory nor in the store, so a retry is refused the window that the first
    attempt got.

    Reported as ``refused-and-done`` and ``two-answers``.
    """
    return None


@planted_bug("nodes.actors.idempotency_cache:IdempotencyCache.recover", "P4", budget_seeds=20, scenario=("crash",))
def keys_not_recovered(
    original: Callable[..., None], cache: IdempotencyCache, keys: Iterable[str], now_ms: int
) -> None:
    """After a restart no idempotency key counts as used, so a retry across a crash is executed as a new request.

    Reported as ``refused-and-done`` and ``two-answers``.
    """
    original(cache, (), now_ms)


@planted_bug(
    "nodes.actors.idempotency_cache:IdempotencyCache.__init__",
    "P4",
    budget_seeds=100,
    scenario=("repeat_share", "answers_recent"),
    settings=_REPEATS_IN_CROWDS,
)
def evicted_before_durable(
    original: Callable[..., None],
    cache: IdempotencyCache,
    limits: Limits,
    is_durable: Callable[[int], bool],
    buggify: Buggify | None = None,
) -> None:
    """Cached responses are evicted before being stored, so the key of a repeated request is found nowhere.

    Reported as ``two-answers`` and ``refused-and-done``.
    """
    original(cache, limits, lambda _segment: True, buggify)


@planted_bug(
    "nodes.actors.idempotency_cache:IdempotencyCache.may_be_evicted",
    "P4",
    budget_seeds=20,
    scenario=("repeat_share", "answers_recent"),
    settings=_REPEATS_IN_CROWDS,
)
def evicted_while_it_waited(original: Callable[..., bool], cache: IdempotencyCache, key: str, since: int) -> bool:
    """A repeated request whose key was evicted while the request waited in the mailbox is executed as a new request.

    Reported as ``two-answers`` and ``refused-and-done``.
    """
    return False


@planted_bug(
    "nodes.store.journal:Journal.reply_when_durable",
    "P5",
    budget_seeds=100,
    scenario=("crash_at_commit_share",),
    settings=CRASHES_AT_SLOW_COMMITS,
)
def refusal_from_memory(
    original: Callable[..., None], journal: Journal, segment: int, reply: Reply, response: Response
) -> None:
    """A refusal does not wait for the disk, although the refusal may depend on events that are not durable yet.

    After a crash the refusal names a state that never existed. Reported as ``no-such-state``.
    """
    original(journal, segment if response.status < 400 else 0, reply, response)


@planted_bug(
    "nodes.store.journal:Journal.when_room", "P8", budget_seeds=50, scenario=("segment_records", "crowds_per_hour")
)
def one_of_the_waiting_woken(original: Callable[..., None], journal: Journal, callback: Callable[[], None]) -> None:
    """When a full journal has room again, only the first waiting mailbox is resumed.

    The points of the other mailboxes never answer again. Reported as ``never-answered``.
    """
    if not journal._waiting_for_room:
        original(journal, callback)
