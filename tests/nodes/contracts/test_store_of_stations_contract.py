"""What every ``Store`` guarantees of the history of stations."""

from dataclasses import replace
from pathlib import Path

import pytest

from nodes.domain.stations.history import EVENTS_KEPT, EventKind, EventQuery, NodeRun, OnlineSpan, StationEvent
from nodes.domain.stations.station import Station
from nodes.features.stations.queries import find_online_times, list_station_events
from nodes.node import LOADERS
from nodes.ports import Batch, Registered
from tests.nodes.contracts.author import NOW
from tests.nodes.contracts.playing import played
from tests.nodes.contracts.store_worlds import StoreWorld, store_world


@pytest.fixture(params=["sqlite", "postgres", "virtual"])
def world(request: pytest.FixtureRequest, tmp_path: Path) -> StoreWorld:
    return store_world(request.param, request, tmp_path)


def batch_of(*records: Registered) -> Batch:
    batch = Batch()
    for record in records:
        batch.register(record)
    return batch


@played
async def test_a_history_is_bounded_by_kind_and_deleted_with_its_station(world: StoreWorld) -> None:
    store = world.new()
    store.open(NOW, LOADERS)
    fault = StationEvent(id=2**40, station_id="A", kind=EventKind.FAULT, code="Faulted", at_ms=NOW, last_ms=NOW)
    other = replace(fault, id=fault.id + 1, station_id="B", connector=1, detail="ä")
    cards = [replace(fault, id=fault.id + n, kind=EventKind.CARD) for n in range(2, EVENTS_KEPT + 7)]
    span = OnlineSpan(id=1, station_id="A", epoch=1, from_ms=NOW, resumed_ms=NOW)
    run = NodeRun(id=1, started_ms=NOW, alive_ms=NOW)
    await store.append(batch_of(fault, other, span, run, *cards[:-1]))
    await store.append(batch_of(cards[-1]))
    assert await store.read_long(list_station_events, EventQuery(station_id="A", limit=999)) == [*cards[:4:-1], fault]
    assert await store.read_long(list_station_events, EventQuery(kinds=(EventKind.FAULT,), before=other.id)) == [fault]
    assert await store.read_long(find_online_times, "A") == ([span], [run])
    await store.append(batch_of(Station(id="A", created_ms=NOW, is_deleted=True)))
    assert await store.read_long(list_station_events, EventQuery()) == [other]
    assert await store.read_long(find_online_times, "A") == ([], [run])
    await store.close()
