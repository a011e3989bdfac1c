"""Programs for 0.3.0 and earlier call, override and patch a store's methods, and open it without loaders."""

import inspect
from contextlib import asynccontextmanager
from dataclasses import replace
from threading import current_thread
from unittest.mock import patch

import pytest

from nodes.actors.node_actor import NodeActor
from nodes.config import NodeConfig
from nodes.deprecated.store.reads import QUERIES
from nodes.domain.billing.bill import BillQuery
from nodes.domain.commands import Cancel, CreatePoint, Reserve
from nodes.domain.sites.allotment import Allotment
from nodes.domain.stations.station import Card, Station
from nodes.domain.tariffs.catalog import Company, GroupVersion
from nodes.node import LOADERS, Node
from nodes.ports import Batch, Recovered, Store
from nodes.requests.request import Request
from nodes.store.database import Database, SqliteDatabase
from nodes.store.queries import find_reservation, find_session, list_bookings
from nodes.store.sql_store import SqlStore
from sim.worlds.virtual.store import VirtualStore
from tests.nodes.contracts.author import NOW, SPEC, Author
from tests.nodes.manual_clock import ManualClock

pytestmark = [pytest.mark.slow, pytest.mark.filterwarnings("ignore:.* is deprecated. .*:DeprecationWarning")]

HOUR = 3_600_000
STATION = Station(id="CP1", created_ms=1)
CARD = Card(id_tag="TAG", driver_id="ana", created_ms=1)
COMPANY = Company("server1", "Volt")
GROUP = GroupVersion(id="server1.staff.v1", name="staff", version=1, drivers=("ana",), created_ms=1)


def store_in(folder, kind=SqlStore):
    return kind(folder, "server1", answer_retention_s=60)


@pytest.fixture
async def canceled(tmp_path):
    """A reservation that only the database in ``tmp_path`` has, beside a station, a card, a group and a company."""
    store = store_in(tmp_path)
    author = Author(store, store.open(NOW, LOADERS))
    await author.write(CreatePoint(SPEC), NOW)
    reservation = await author.write(Reserve("ana", NOW + 20 * HOUR, NOW + 21 * HOUR), NOW)
    await author.write(Cancel(reservation.id), NOW)
    batch = Batch()
    for record in (STATION, CARD, COMPANY, GROUP):
        batch.register(record)
    await store.append(batch)
    await store.close()
    return reservation


class _NoPeers:
    async def close(self):
        pass


@asynccontextmanager
async def node_on(store):
    node = Node(NodeConfig("server1"), ManualClock(NOW), store, None, _NoPeers(), url="http://server1")
    try:
        yield node
    finally:
        await node.stop()


async def cancel_again(node, reservation):
    """Return the status of a request that makes the node read the reservation."""
    return (await node.handle(Request(reservation.point_id, Cancel(reservation.id)))).status


async def test_the_released_methods_run_their_queries(tmp_path, canceled):
    store = store_in(tmp_path)
    store.open(NOW, LOADERS)
    with pytest.warns(DeprecationWarning, match="pass nodes.store.queries.find_reservation to read") as caught:
        assert await store.find_reservation(canceled.id) == canceled
    assert caught[0].filename == __file__
    assert await store.find_price(at_ms=NOW, point_id="server1.a") == (SPEC.price_per_kwh_minor, SPEC.currency)
    assert await store.find_group("staff", NOW) == GROUP
    assert await store.size_bytes() > 0
    await store.close()
    database = SqliteDatabase(tmp_path, "server1", answer_retention_s=60)
    database.open(NOW)
    assert (database.find_reservation(canceled.id), database.list_bills(BillQuery())) == (canceled, [])
    database.close()


@pytest.mark.parametrize("owner", [Store, Database, SqlStore, VirtualStore])
def test_every_released_method_has_a_query_and_is_a_coroutine_function_in_stores(owner):
    assert {inspect.iscoroutinefunction(getattr(owner, name)) for name in QUERIES} == {owner is not Database}


async def test_a_list_of_bills_takes_the_slow_readers_unless_it_is_a_lookup(tmp_path):
    store = store_in(tmp_path)
    threads = []
    store.open(NOW, LOADERS)
    with patch.object(Database, "read", lambda *_: threads.append(current_thread().name)):
        for query in (BillQuery(), BillQuery(number=1), BillQuery(session_id="s")):
            await store.list_bills(query)
    await store.close()
    assert threads == ["server1-lists_0", "server1-reader_0", "server1-reader_0"]


@pytest.mark.usefixtures("canceled")
async def test_a_store_that_is_opened_without_loaders_loads_everything(tmp_path):
    store = store_in(tmp_path)
    with pytest.warns(DeprecationWarning, match=r"SqlStore.open\(\) without loaders") as warned:
        recovered = store.open(now_ms=NOW)
    assert warned[0].filename == __file__
    await store.close()
    assert (recovered.stations, recovered.cards, recovered.company) == ([STATION], [CARD], COMPANY)
    assert (recovered.groups, recovered.tariffs, recovered.trips, recovered.bill_number) == ([GROUP], [], [], 0)


def test_recovered_takes_and_changes_its_released_fields():
    recovered = Recovered(1, 0, {}, [], [], [STATION], groups=[GROUP], company=COMPANY)
    assert recovered.loaded.keys() == set(LOADERS)
    assert (recovered.stations, recovered.cards, recovered.invitations) == ([STATION], [], {})
    assert (recovered.catalog.groups, recovered.catalog.company) == ({"staff": GROUP}, "Volt")
    recovered.cards = [CARD]
    other = replace(recovered, stations=[], company=None)
    assert (other.stations, other.cards, other.groups, other.catalog.company) == ([], [CARD], [GROUP], None)
    assert (recovered.stations, recovered.catalog.company) == ([STATION], "Volt")


@pytest.mark.usefixtures("canceled")
async def test_an_actor_without_loaders_has_its_released_attributes(tmp_path):
    store = store_in(tmp_path)
    with pytest.warns(DeprecationWarning, match="without loaders"):
        actor = NodeActor(NodeConfig("server1"), ManualClock(NOW), store, on_durable=id, on_time=id, on_failed=id)
    await store.close()
    assert (actor.recovered_stations, actor.recovered_company, actor.recovered_trips) == ([STATION], COMPANY, [])
    assert actor.tariffs.company == "Volt"
    actor.recovered_allotments = [Allotment]
    assert (actor.recovered_sites, actor.recovered_allotments) == ([], [Allotment])


@pytest.mark.usefixtures("canceled")
def test_the_released_functions_load_their_records(tmp_path):
    from nodes.store import load, queries

    database = SqliteDatabase(tmp_path, "server1", answer_retention_s=60)
    database.open(NOW, ())
    found = [database.read(query) for query in (queries.load_stations, queries.load_cards, queries.load_alerts)]
    assert found == [[STATION], [CARD], ([], [])]
    for query in (load.load_trips, queries.load_sites, queries.load_allotments, queries.load_withdrawals):
        assert database.read(query) == []
    database.close()


class _OwnStore:
    """A program's store as 0.1.0 defined it."""

    __slots__ = ("database", "reads")

    def __init__(self, folder, node_id, **options):
        self.database = SqliteDatabase(folder, node_id, **options)
        self.reads = []

    def open(self, now_ms):
        found = self.database.open(now_ms)
        return Recovered(found.epoch, found.ver, found.points, found.keys, found.trips, found.stations)

    async def append(self, batch):
        self.database.append(batch)

    async def find_reservation(self, reservation_id):
        self.reads.append(reservation_id)
        return self.database.find_reservation(reservation_id)

    async def list_held(self, query):
        return [query]

    async def close(self):
        self.database.close()


def _own_store_class(kind):
    """Return a new class each time, because the node may complete it."""
    members = {name: member for name, member in vars(_OwnStore).items() if callable(member)}
    if kind == "slots":
        return type("Slotted", (), members | {"__slots__": _OwnStore.__slots__})
    return type("Own", (Store,) if kind == "derived from the port" else (), members)


@pytest.mark.parametrize("kind", ["plain", "slots", "derived from the port"])
async def test_a_node_reads_through_a_store_that_has_only_released_methods(tmp_path, canceled, kind):
    own_class = _own_store_class(kind)
    for _ in range(2):
        store = store_in(tmp_path, own_class)
        async with node_on(store) as node:
            assert await cancel_again(node, canceled) == 200
            assert store.reads == [canceled.id]
            assert await node.store.read(list_bookings, "page") == ["page"]
            assert (list(node.stations.registry.stations), node.stations.registry.cards) == (["CP1"], {})


async def test_a_node_reads_through_a_subclass_that_overrides_released_methods(tmp_path, canceled):
    calls = []

    class Counting(SqlStore):
        def open(self, now_ms):
            recovered = super().open(now_ms)
            recovered.cards = []
            return recovered

        async def find_reservation(self, reservation_id):
            calls.append(reservation_id)
            return await super().find_reservation(reservation_id)

    async with node_on(store_in(tmp_path, Counting)) as node:
        assert (await cancel_again(node, canceled), calls) == (200, [canceled.id])
        assert await node.store.read(find_session, "none") is None
        assert await node.store.read_long(lambda connection: connection.dialect.name) == "sqlite"
        assert (list(node.stations.registry.stations), node.stations.registry.cards) == (["CP1"], {})


async def test_a_node_reads_through_a_method_that_is_patched_while_it_runs(tmp_path, canceled):
    async with node_on(store_in(tmp_path)) as node:
        assert "read" not in vars(node.store)
        with patch.object(node.store, "find_reservation", return_value=None) as patched:
            assert await cancel_again(node, canceled) == 404
        patched.assert_awaited_once_with(canceled.id)
        assert await cancel_again(node, canceled) == 200
        with patch.object(node.store, "find_reservation", wraps=node.store.find_reservation) as patched:
            assert (await cancel_again(node, canceled), patched.await_count) == (200, 1)


async def test_a_node_reads_through_a_wrapper_that_passes_unknown_names_on(tmp_path, canceled):
    class Forgetful:
        def __init__(self, store):
            self.store = store

        def __getattr__(self, name):
            return getattr(self.store, name)

        async def find_reservation(self, _reservation_id):
            return None

    async with node_on(Forgetful(store_in(tmp_path))) as node:
        assert await cancel_again(node, canceled) == 404
        assert await node.store.read(find_session, "none") is None


def test_a_subclass_of_a_database_answers_the_query_of_the_method_that_it_overrides(tmp_path):
    class Own(SqliteDatabase):
        def find_reservation(self, reservation_id):
            return reservation_id

    assert store_in(tmp_path, Own).read(find_reservation, "r1") == "r1"
