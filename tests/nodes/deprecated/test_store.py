"""Programs for 0.1.0 and 0.2.0 append events without their records, and use the tables by their old paths."""

from dataclasses import replace

import pytest
from sqlmodel import SQLModel

from nodes.domain.commands import BeginTransaction, Cancel, ChangePoint, CreatePoint, Reserve, Stop
from nodes.node import LOADERS
from nodes.ports import Batch
from nodes.store.queries import find_reservation, find_session
from tests.nodes.contracts.author import NOW, SPEC, Author
from tests.nodes.contracts.playing import played
from tests.nodes.contracts.store_worlds import store_world

HOUR = 3_600_000


@pytest.fixture(params=["sqlite", "postgres"])
def world(request, tmp_path):
    return store_world(request.param, request, tmp_path)


@pytest.mark.slow
@played
async def test_events_without_their_records_change_the_tables(world):
    store = world.new()
    author = Author(store, store.open(NOW, LOADERS))

    async def write(command, now_ms):
        events, subject = author.act(command, now_ms)
        await store.append(Batch([replace(each, changed=None) for each in events]))
        return subject

    await write(CreatePoint(SPEC), NOW)
    await write(ChangePoint(name="Another"), NOW)
    kept = await author.write(Reserve("ana", NOW + 20 * HOUR, NOW + 21 * HOUR), NOW)
    canceled = await write(Reserve("bia", NOW + 22 * HOUR, NOW + 23 * HOUR), NOW)
    await write(Cancel(canceled.id), NOW)
    session = await write(BeginTransaction("CP1", "t1", "ana", "TAG", NOW + 5, 1_000, is_permitted=True), NOW + 5)
    await write(Stop(session.id), NOW + 60_000)
    assert await store.read(find_reservation, canceled.id) == canceled
    assert await store.read(find_session, session.id) == session
    await store.close()
    again = world.new()
    (point,) = again.open(NOW, LOADERS).points.values()
    assert (point.spec.name, point.seq, point.reservations) == ("Another", author.point.seq, {kept.id: kept})
    await again.close()


def test_the_old_paths_of_the_models_make_their_tables_known_to_sqlmodel():
    from nodes.store import models

    with pytest.warns(DeprecationWarning, match="is deprecated"):
        from nodes.store.tables import SESSIONS, SessionRow, table
    assert (SessionRow, table(SessionRow)) == (models.SessionRow, SESSIONS)
    assert "session" in SQLModel.metadata.tables
