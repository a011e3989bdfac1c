"""A database after a power loss during a commit."""

from collections import Counter
from pathlib import Path
from random import Random

import pytest

from nodes.domain.point import Location, PointSpec, Terms
from nodes.domain.stations.station import Card
from nodes.features.stations.queries import load as load_stations
from nodes.node import LOADERS
from nodes.ports import Batch
from nodes.responses.response import CachedResponse, Response
from nodes.store.database import SqliteDatabase
from nodes.store.sqlite.file import FLEETING
from sim.worlds.virtual.disk import tear
from tests.nodes.contracts.author import created

pytestmark = pytest.mark.long

NOW_MS = 1_800_000_000_000
SPEC = PointSpec("Centro", Location(None, None, None), 22_000, None, 139, "BRL", Terms())


class InTwo(SqliteDatabase):
    """A store with a bug: it writes a batch in two transactions."""

    def append(self, batch: Batch) -> None:
        super().append(Batch(batch.events, []))
        super().append(Batch([], batch.responses))


def test_a_torn_batch_is_there_whole_or_not_at_all(tmp_path: Path) -> None:
    """Earlier batches stay."""
    fates: Counter[str] = Counter()
    for attempt in range(60):
        fate, events, responses = torn(SqliteDatabase, tmp_path / str(attempt), attempt)
        fates[fate] += 1
        assert (events, responses) == ((4, 4) if fate == "unacknowledged" else (1, 1)), fate
    assert set(fates) == {"lost", "torn", "unacknowledged"}


def test_a_batch_in_two_transactions_may_be_half_there(tmp_path: Path) -> None:
    """Shows that the simulated power loss reveals a missing transaction."""
    halves = {torn(InTwo, tmp_path / str(attempt), attempt)[1:] for attempt in range(60)}
    assert (4, 1) in halves


def test_the_result_does_not_depend_on_the_size_of_the_log(tmp_path: Path) -> None:
    """Another version of SQLite may write a longer log. The same seed must give the same result."""
    for attempt in range(20):
        small = torn(SqliteDatabase, tmp_path / f"small{attempt}", attempt)
        large = torn(SqliteDatabase, tmp_path / f"large{attempt}", attempt, body=b'"%s"' % (b"x" * 50_000))
        assert small == large


def torn(kind: type[SqliteDatabase], folder: Path, seed: int, body: bytes = b"{}") -> tuple[str, int, int]:
    """Commit one point and one answer, then tear a batch of three each. Returns the result of ``tear``, and the numbers
    of points and answers found afterwards.
    """
    database = kind(folder, "server1", answer_retention_s=86_400, settings=FLEETING)
    database.open(NOW_MS, LOADERS)
    database.append(batch_of(1, 1, body))
    fate = tear(database, batch_of(2, 3, body), Random(seed))
    again = SqliteDatabase(folder, "server1", answer_retention_s=86_400, settings=FLEETING)
    recovered = again.open(NOW_MS, LOADERS)
    again.close()
    assert recovered.ver == len(recovered.points)
    assert recovered.epoch == 2
    return fate, recovered.ver, len(recovered.keys)


def batch_of(first: int, count: int, body: bytes) -> Batch:
    """Return a batch that creates points, with the cached responses to these requests."""
    numbers = range(first, first + count)
    events = [created(number, f"server1.p{number}", spec=SPEC) for number in numbers]
    return Batch(events, [CachedResponse(f"key-{number}", "print", Response(201, body), NOW_MS) for number in numbers])


def test_a_batch_that_changes_no_page_leaves_nothing_to_tear(tmp_path: Path) -> None:
    batch = Batch()
    batch.register(Card(id_tag="TAG1", driver_id="ana", created_ms=NOW_MS))
    for seed in range(10):
        database = SqliteDatabase(tmp_path, "server1", answer_retention_s=86_400, settings=FLEETING)
        assert len(database.open(NOW_MS, LOADERS).loaded[load_stations].cards) == (seed > 0)
        database.append(batch)
        tear(database, batch, Random(seed))
