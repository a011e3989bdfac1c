"""A journal whose store has failed confirms nothing, and an unwritten reading belongs to one running session."""

import asyncio
from types import SimpleNamespace

import pytest

from nodes.domain.stations.readings import Reading
from nodes.domain.stations.station import Card
from nodes.errors import StoreFailed, StoreLocked
from nodes.store.journal import Journal
from nodes.util.supervisor import Supervisor
from tests.nodes.gated_store import GatedStore
from tests.support.waiting import until

CARD = Card(id_tag="04A1", driver_id="ana", created_ms=0)


def journal_on(store, on_failed=print):
    return Journal(
        store, epoch=1, ver=0, segment_records=3, on_durable=print, on_failed=on_failed, supervisor=Supervisor()
    )


async def test_a_failed_journal_keeps_its_first_error_and_refuses_everything():
    errors = []
    journal = journal_on(GatedStore(), errors.append)
    for detail in ("first", "second"):
        journal.fail(StoreFailed("memory", detail))
    assert [error.detail for error in errors] == ["first"]
    assert not journal.has_room
    with pytest.raises(StoreFailed, match="first"):
        await journal.flushed()


async def test_a_commit_that_ends_after_a_failure_is_not_confirmed():
    store = GatedStore()
    journal = journal_on(store)
    segment = journal.register(CARD)
    journal.fail(StoreFailed("memory", "a read has failed"))
    await until(lambda: store.batches)
    assert not journal.is_durable(segment)


async def test_a_lock_fails_the_journal_of_a_stopping_node():
    store = GatedStore()
    store.fail(StoreLocked("memory", "locked"))
    journal = journal_on(store)
    journal.waits_for_lock = False
    with pytest.raises(StoreLocked):
        async with asyncio.timeout(5):
            await journal.flushed(journal.register(CARD))


def test_a_repeated_reading_is_shown_only_for_its_running_session():
    def session(name="s1-2", ended_ms=None):
        return SimpleNamespace(
            id=f"server1.a.{name}", point_id="server1.a", seq=2, started_ms=0, meter_start_wh=0, ended_ms=ended_ms
        )

    journal = journal_on(GatedStore())
    assert journal.repeated_reading(session()) is None
    journal.add_readings(session(), [Reading(60_000, 100), Reading(120_000, 100)])
    assert journal.repeated_reading(session()) == Reading(120_000, 100)
    assert journal.repeated_reading(session("s1-9")) is None
    assert journal.repeated_reading(session(ended_ms=130_000)) is None
