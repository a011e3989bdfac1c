"""What counts against the size of the journal's segments."""

import asyncio
from types import SimpleNamespace
from typing import Any

from nodes.domain.stations.readings import Reading
from nodes.domain.stations.station import Card
from nodes.ports import Batch
from nodes.store.journal import Journal
from nodes.util.supervisor import Supervisor


async def test_the_readings_of_one_report_are_one_record():
    """A stop may bring all samples of its charge, which must not take the journal beyond its bound."""
    written: list[Batch] = []

    async def append(batch: Batch) -> None:
        written.append(batch)

    store: Any = SimpleNamespace(append=append)
    session: Any = SimpleNamespace(id="server1.a.s1-2", point_id="server1.a", seq=2, started_ms=0, meter_start_wh=0)
    journal = Journal(
        store, epoch=1, ver=0, segment_records=3, on_durable=print, on_failed=print, supervisor=Supervisor()
    )
    journal.add_readings(session, [Reading(60_000 * minute, 100 * minute) for minute in range(1, 46)], is_end=True)
    for driver_id in ("ana", "bia"):
        journal.register(Card(id_tag="04A1", driver_id=driver_id, created_ms=0))
    assert (journal.depth, journal.has_room) == (2, True)
    await journal.flushed()
    assert [len(batch.readings) for batch in written] == [45]


async def test_callers_that_wait_for_room_stay_within_two_segments():
    depths = []

    async def append(_batch: Batch) -> None:
        await asyncio.sleep(0)

    async def add_card(number: int) -> None:
        await journal.wait_for_room()
        journal.register(Card(id_tag=str(number), driver_id="ana", created_ms=0))
        depths.append(journal.depth)

    store: Any = SimpleNamespace(append=append)
    journal = Journal(
        store, epoch=1, ver=0, segment_records=3, on_durable=print, on_failed=print, supervisor=Supervisor()
    )
    await asyncio.gather(*map(add_card, range(30)))
    await journal.flushed()
    assert (len(depths), max(depths) <= 6) == (30, True)
