"""What every ``Store`` guarantees, whatever it is made of: memory, SQLite, PostgreSQL, or SQLite behind a simulated disk."""

import asyncio
from dataclasses import replace
from pathlib import Path

import pytest

from nodes.domain.billing.bill import Bill, BillKind, BillQuery, BillTotals, DueBill, Place
from nodes.domain.commands import (
    BeginTransaction,
    Cancel,
    ChangePoint,
    CreatePoint,
    Meter,
    PlugIn,
    Reserve,
    StartReservation,
    Stop,
)
from nodes.domain.reservation import Reservation
from nodes.domain.session import Session
from nodes.domain.sites.allotment import Allotment, Grant
from nodes.domain.sites.site import CurveStep, GridLimit, Phase, Price, Site, SitePoint, Weekday
from nodes.domain.sites.site import Meter as SiteMeter
from nodes.domain.stations.station import Card, CardDeletion, ConnectorPoint, Registration, Station
from nodes.errors import StoreError, StoreFull, StoreHeld
from nodes.features.billing.queries import list_bills, read_figures, sum_bills
from nodes.features.billing.queries import load as load_billing
from nodes.features.site_power.queries import load as load_sites
from nodes.features.stations.queries import load as load_stations
from nodes.node import LOADERS
from nodes.ports import Batch
from nodes.responses.response import CachedResponse, Redating, Response
from nodes.store.queries import find_reservation, find_response, find_session, in_force, journal_after, price_at
from tests.nodes.contracts.author import NOW, SPEC, Author, numbered_batch
from tests.nodes.contracts.playing import played
from tests.nodes.contracts.store_worlds import StoreWorld, VirtualStoreWorld, store_world

pytestmark = pytest.mark.slow

HOUR = 3_600_000


@pytest.fixture(params=["memory", "sqlite", "postgres", "virtual"])
def world(request: pytest.FixtureRequest, tmp_path: Path) -> StoreWorld:
    return store_world(request.param, request, tmp_path)


on_disk = pytest.mark.parametrize("world", ["sqlite", "postgres", "virtual"], indirect=True)
"""Memory dies with its process, and knows no other."""
fillable = pytest.mark.parametrize("world", ["memory", "sqlite", "virtual"], indirect=True)
"""A server's disk is a file system of its own, which ``test_postgres_server.py`` fills."""


@played
async def test_the_epoch_rises_at_every_opening(world: StoreWorld) -> None:
    """A fence that two lives of a node shared would be none."""
    epochs = []
    for _ in range(3):
        store = world.new()
        epochs.append(store.open(NOW, LOADERS).epoch)
        await store.close()
    assert epochs == [1, 2, 3]


@played
async def test_what_was_appended_comes_back(world: StoreWorld) -> None:
    """Recovery must give exactly what was in force: the point, its reservations, its session."""
    store = world.new()
    author = Author(store, store.open(NOW, LOADERS))
    await author.write(CreatePoint(SPEC), NOW)
    await author.write(Reserve("ana", NOW + HOUR, NOW + 2 * HOUR), NOW, key="k1")
    canceled = await author.write(Reserve("rui", NOW + 3 * HOUR, NOW + 4 * HOUR), NOW)
    assert isinstance(canceled, Reservation)
    await author.write(Cancel(canceled.id), NOW + 1)
    for _ in range(2):  # the last one that ended is recovered, for its closing reading
        ended = await author.write(PlugIn("ivo", NOW + HOUR // 2), NOW + 1)
        assert isinstance(ended, Session)
        await author.write(Stop(ended.id), NOW + 1)
    session = await author.write(PlugIn("eva", NOW + HOUR // 2, 90_000), NOW + 2)
    assert isinstance(session, Session)
    await author.write(Meter(session.id, 1_000), NOW + 10 * 60_000)
    await author.write(Meter(ended.id, 5), NOW + 10 * 60_000)
    await author.write(ChangePoint(name="New", terms=(("horizon_s", 999_999),), maintenance=True), NOW + 11 * 60_000)
    await store.close()

    again = world.new()
    recovered = again.open(NOW, LOADERS)
    point = recovered.points["server1.a"]
    assert recovered.ver == author.ver
    assert point.epoch == 2
    assert list(point.calendar) == list(author.point.calendar)
    author.point.epoch = 2
    expected = author.point
    assert replace(point, calendar=expected.calendar) == expected
    await again.close()


@played
async def test_the_session_of_a_station_comes_back(world: StoreWorld) -> None:
    """The driver has started it by app, so the station's register at the beginning comes later."""
    store = world.new()
    author = Author(store, store.open(NOW, LOADERS))
    await author.write(CreatePoint(SPEC), NOW)
    await author.write(PlugIn("ana"), NOW)
    begun = BeginTransaction("CP1", "t1", "ana", "TAG", NOW + 5, 1_204_300, is_permitted=True)
    session = await author.write(begun, NOW + 5)
    assert isinstance(session, Session)
    assert (session.meter_start_wh, session.meter_stop_wh) == (1_204_300, 1_204_300)
    await store.close()
    again = world.new()
    (point,) = again.open(NOW, LOADERS).points.values()
    assert point.session == session
    await again.close()


@played
async def test_a_former_price_is_found(world: StoreWorld) -> None:
    """Charges that a station reports late have the price of their beginning."""
    store = world.new()
    author = Author(store, store.open(NOW, LOADERS))
    await author.write(CreatePoint(SPEC), NOW)
    await author.write(PlugIn("ana"), NOW + 5)
    await author.write(ChangePoint(price_per_kwh_minor=250), NOW + 10)
    prices = [await store.read(price_at, author.point.id, at_ms) for at_ms in (NOW - 1, NOW, NOW + 9, NOW + 10)]
    assert prices == [None, (189, "EUR"), (189, "EUR"), (250, "EUR")]
    assert await store.read(price_at, "server1.other", NOW) is None
    await store.close()


@played
async def test_stations_and_cards_come_back(world: StoreWorld) -> None:
    """In their last state."""
    store = world.new()
    store.open(NOW, LOADERS)
    station = Station(id="CP1", connectors=(ConnectorPoint(1, "server1.p1"),), created_ms=NOW)
    card = Card(id_tag="TAG", driver_id="ana", created_ms=NOW)
    accepted = replace(station, registration=Registration.ACCEPTED)
    batch = Batch()
    for record in (station, card, accepted):
        batch.register(record)
    assert len(batch) == 2
    await store.append(batch)
    await store.close()
    again = world.new()
    recovered = again.open(NOW, LOADERS)
    assert (recovered.loaded[load_stations].stations, recovered.loaded[load_stations].cards) == ([accepted], [card])
    await again.close()


@played
async def test_a_deleted_station_is_gone_and_a_deleted_card_keeps_its_driver(world: StoreWorld) -> None:
    store = world.new()
    store.open(NOW, LOADERS)
    first, second = (Station(id=name, created_ms=NOW, certificate_name=f"SN-{name}") for name in ("CP1", "CP2"))
    card = Card(id_tag="TAG", driver_id="ana", created_ms=NOW, concurrent=True)
    deleted = replace(card, is_deleted=True, deletions=(CardDeletion(NOW, "ana"),))
    for records in ((first, second, card), (replace(first, is_deleted=True), deleted)):
        batch = Batch()
        for record in records:
            batch.register(record)
        await store.append(batch)
    await store.close()
    again = world.new()
    recovered = again.open(NOW, LOADERS)
    assert (recovered.loaded[load_stations].stations, recovered.loaded[load_stations].cards) == ([second], [deleted])
    await again.close()


@played
async def test_sites_and_allotments_are_recovered_unless_deleted(world: StoreWorld) -> None:
    store = world.new()
    store.open(NOW, LOADERS)
    plain = Site(id="server1.a", name="A", limit_w=1_000_000_000)
    site = Site(
        id="server1.b",
        name="Pátio",
        limit_a=15.1,
        points=(SitePoint(point_id="server1.p1", phases=(Phase.L2,)),),
        load=(CurveStep(days=(Weekday.SUN,), start="07:00", power_w=5_000),),
        meter=SiteMeter(firm_limit_a=6.5),
        prices=(Price(start_ms=NOW, price=-0.1),),
        grid_limits=(GridLimit(name="peak", start_ms=NOW, end_ms=NOW + HOUR, limit_w=0),),
    )
    idle = Allotment(id="server1.p2")
    granted = Allotment(id="server1.p1", default_w=0, grants=(Grant(number=1, session_id="s", power_w=9, tail_w=9),))
    for records in ((plain, site, idle, granted), (replace(plain, is_deleted=True), replace(idle, is_deleted=True))):
        batch = Batch()
        for record in records:
            batch.register(record)
        await store.append(batch)
    await store.close()
    again = world.new()
    recovered = again.open(NOW, LOADERS)
    assert (recovered.loaded[load_sites].sites, recovered.loaded[load_sites].allotments) == ([site], [granted])
    await again.close()


@played
async def test_what_is_over_is_found_and_not_recovered(world: StoreWorld) -> None:
    """Memory is bounded by what is in force; history stays on disk."""
    store = world.new()
    author = Author(store, store.open(NOW, LOADERS))
    await author.write(CreatePoint(SPEC), NOW)
    reserved = await author.write(Reserve("ana", NOW, NOW + HOUR), NOW, key="k1")
    assert isinstance(reserved, Reservation)
    session = await author.write(StartReservation(reserved.id, max_energy_wh=40_000), NOW + 1_000)
    assert isinstance(session, Session)
    await author.write(Stop(session.id, 20_000), NOW + HOUR // 2)
    assert await store.read(find_reservation, reserved.id) == reserved
    assert await store.read(find_session, session.id) == session
    assert await store.read(find_reservation, "server1.a.r9-9") is None
    assert await store.read(find_session, "server1.a.s9-9") is None
    await store.close()
    again = world.new()
    assert again.open(NOW, LOADERS).points["server1.a"].reservations == {}
    assert await again.read(find_reservation, reserved.id) == reserved
    await again.close()


@played
async def test_a_points_version_and_what_is_in_force_are_read_as_they_are_on_disk(world: StoreWorld) -> None:
    """Who decides on what was read must know whether it was overtaken."""
    store = world.new()
    author = Author(store, store.open(NOW, LOADERS))
    assert await store.read(in_force, "server1.a") == (0, [])
    await author.write(CreatePoint(SPEC), NOW)
    later = await author.write(Reserve("ana", NOW + 2 * HOUR, NOW + 3 * HOUR), NOW)
    first = await author.write(Reserve("rui", NOW, NOW + HOUR), NOW)
    over = await author.write(Reserve("eva", NOW + HOUR, NOW + 2 * HOUR), NOW)
    assert isinstance(over, Reservation)
    await author.write(Cancel(over.id), NOW + 1)
    unwritten, _ = author.act(Reserve("ivo", NOW + 4 * HOUR, NOW + 5 * HOUR), NOW + 2)
    assert unwritten and await store.read(in_force, "server1.a") == (5, [first, later])
    await store.close()


@played
async def test_a_whole_life_in_one_batch_is_stored_like_one_in_many(world: StoreWorld) -> None:
    """Group commit decides what shares a transaction; nothing may depend on it."""
    store = world.new()
    author = Author(store, store.open(NOW, LOADERS))
    batch = Batch()
    subject: object = None
    for command, at_ms in ((CreatePoint(SPEC), NOW), (Reserve("ana", NOW, NOW + HOUR), NOW)):
        events, subject = author.act(command, at_ms)
        batch.events += events
    assert isinstance(subject, Reservation)
    reservation = subject
    events, subject = author.act(StartReservation(reservation.id), NOW + 1_000)
    batch.events += events
    assert isinstance(subject, Session)
    session = subject
    for energy_wh in (1_000, 2_000, 3_000):
        batch.events += author.act(Meter(session.id, energy_wh), NOW + energy_wh * 500)[0]
    batch.events += author.act(Stop(session.id), NOW + HOUR // 2)[0]
    await store.append(batch)
    assert await store.read(find_reservation, reservation.id) == reservation
    assert await store.read(find_session, session.id) == session
    await store.close()


@played
async def test_an_early_start_moves_the_window_on_disk(world: StoreWorld) -> None:
    """P1 is read off the tables: the window in force begins when the vehicle plugged in."""
    store = world.new()
    author = Author(store, store.open(NOW, LOADERS))
    await author.write(CreatePoint(SPEC), NOW)
    reserved = await author.write(Reserve("ana", NOW + 600_000, NOW + HOUR), NOW)
    assert isinstance(reserved, Reservation)
    await author.write(StartReservation(reserved.id), NOW + 60_000)
    found = await store.read(find_reservation, reserved.id)
    assert found is not None
    assert (found.start_ms, found.status) == (NOW + 60_000, "ACTIVE")
    await store.close()


@played
async def test_an_answer_is_kept_with_its_batch(world: StoreWorld) -> None:
    """Key, fingerprint and answer stand in the same transaction as the effect."""
    store = world.new()
    author = Author(store, store.open(NOW, LOADERS))
    events, _ = author.act(CreatePoint(SPEC), NOW)
    kept = CachedResponse("k", "Create ü", Response(201, '{"ü":1}'.encode(), (1, 1), "/v1/points/server1.a"), NOW)
    await store.append(Batch(events, [kept]))
    assert await store.read(find_response, "k") == kept
    assert await store.read(find_response, "K") is None
    await store.append(Batch([], [CachedResponse("refused", "r", Response(409, b"{}", (1, 1)), NOW)]))
    await store.close()
    again = world.new()
    assert sorted(again.open(NOW, LOADERS).keys) == ["k", "refused"]
    await again.close()


@played
async def test_a_key_used_again_after_it_expired_replaces_the_old_answer(world: StoreWorld) -> None:
    """The table has one row per key, whenever the old one is pruned."""
    store = world.new()
    store.open(NOW, LOADERS)
    for at_ms, status in ((NOW, 201), (NOW + 90_000_000, 409)):
        await store.append(Batch([], [CachedResponse("k", "f", Response(status, b"x"), at_ms)]))
    found = await store.read(find_response, "k")
    assert found is not None
    assert found.response.status == 409
    await store.close()


@pytest.mark.parametrize("world", ["sqlite", "postgres", "virtual"], indirect=True)
@played
async def test_responses_are_redated_before_the_expired_ones_are_removed(world: StoreWorld) -> None:
    month_ms = 30 * 86_400_000
    store = world.new()
    store.open(NOW, LOADERS)
    dates_ms = {"before": NOW - 1, "during": NOW, "after": NOW + month_ms}
    batch = Batch([], [CachedResponse(key, "f", Response(201, b"{}"), at_ms) for key, at_ms in dates_ms.items()])
    batch.register(Redating(NOW, NOW + 5, month_ms))
    await store.append(batch)
    await store.close()
    store = world.new()
    store.open(NOW + month_ms, LOADERS)
    found = [await store.read(find_response, key) for key in dates_ms]
    assert [cached and cached.created_ms for cached in found] == [None, NOW + month_ms, NOW + month_ms]
    await store.close()


@played
async def test_the_journal_is_read_in_order_from_any_place(world: StoreWorld) -> None:
    """Peers and watchers go on from the last event they saw."""
    store = world.new()
    author = Author(store, store.open(NOW, LOADERS))
    await author.write(CreatePoint(SPEC), NOW)
    for hour in range(5):
        await author.write(Reserve("ana", NOW + hour * HOUR, NOW + (hour + 1) * HOUR), NOW)
    told = await store.read(journal_after, 0, 100)
    assert [stamped.ver for stamped in told] == [1, 2, 3, 4, 5, 6]
    assert [stamped.ver for stamped in await store.read(journal_after, 2, 2)] == [3, 4]
    assert await store.read(journal_after, 6, 10) == []
    assert told[0].event.type == "point.created"
    await store.close()


@played
async def test_an_append_whose_caller_gave_up_is_whole_or_not_there(world: StoreWorld) -> None:
    """Cancelling the wait does not stop the writer's thread; nothing may be half there."""
    store = world.new()
    author = Author(store, store.open(NOW, LOADERS))
    await author.write(CreatePoint(SPEC), NOW)
    events, _ = author.act(Reserve("ana", NOW, NOW + HOUR), NOW)
    waiting = asyncio.create_task(store.append(Batch(events, [CachedResponse("k", "f", Response(201, b""), NOW)])))
    await asyncio.sleep(0)
    waiting.cancel()
    await asyncio.wait([waiting])
    await store.close()
    again = world.new()
    recovered = again.open(NOW, LOADERS)
    assert (recovered.ver, recovered.keys) in ((1, []), (2, ["k"]))
    assert len(recovered.points["server1.a"].reservations) == recovered.ver - 1
    await again.close()


@played
async def test_what_was_just_appended_is_found(world: StoreWorld) -> None:
    """Whoever got the answer may ask at once."""
    store = world.new()
    author = Author(store, store.open(NOW, LOADERS))
    await author.write(CreatePoint(SPEC), NOW)
    for hour in range(10):
        events, reserved = author.act(Reserve("ana", NOW + hour * HOUR, NOW + (hour + 1) * HOUR), NOW)
        kept = CachedResponse(f"k{hour}", "f", Response(201, b"{}"), NOW)
        await store.append(Batch(events, [kept]))
        assert isinstance(reserved, Reservation)
        found, response, told = await asyncio.gather(
            store.read(find_reservation, reserved.id),
            store.read(find_response, kept.key),
            store.read(journal_after, author.ver - 1, 10),
        )
        assert found == reserved
        assert response == kept
        assert [stamped.ver for stamped in told] == [author.ver]
    await store.close()


@on_disk
@played
async def test_the_epoch_rises_though_nothing_else_happens(world: StoreWorld) -> None:
    """It is durable before the store says so: a process that dies at once has used its epoch up."""
    for _ in range(2):
        await world.crash_while_writing(0)
    store = world.new()
    assert store.open(NOW, LOADERS).epoch == 3
    await store.close()


@pytest.mark.nightly_except("0")
@on_disk
@pytest.mark.parametrize("seed", range(3))
@played
async def test_a_crash_leaves_whole_batches_and_all_that_were_acknowledged(world: StoreWorld, seed: int) -> None:
    """P2: what was acknowledged is there; what was under way is there whole, or not at all."""
    acknowledged = await world.crash_while_writing(seed)
    store = world.new()
    recovered = store.open(NOW, LOADERS)
    batches = recovered.ver // 3
    assert acknowledged >= 1
    assert acknowledged <= batches <= acknowledged + 1
    assert recovered.ver == 3 * batches
    assert len(recovered.points) == 3 * batches
    assert sorted(recovered.keys) == sorted(f"k{number}" for number in range(1, batches + 1))
    assert [stamped.ver for stamped in await store.read(journal_after, 0, 10_000)] == list(range(1, recovered.ver + 1))
    await store.close()


@fillable
@played
async def test_a_full_disk_takes_nothing_and_keeps_what_it_has(world: StoreWorld) -> None:
    """The node stops; when there is room, it finds everything that it acknowledged, and nothing else."""
    store = world.new()
    store.open(NOW, LOADERS)
    await store.append(numbered_batch(1, 0))
    world.fill(store)
    written = 1
    with pytest.raises(StoreFull):
        for number in range(2, 1_000):
            await store.append(numbered_batch(number, 3 * written))
            written = number
    await store.close()
    if isinstance(world, VirtualStoreWorld):
        world.disk.is_full = False
    again = world.new()
    recovered = again.open(NOW, LOADERS)
    assert (recovered.ver, len(recovered.keys)) == (3 * written, written)
    await again.close()


@played
async def test_closing_finishes_what_is_under_way(world: StoreWorld) -> None:
    """Its acknowledgement may still go out; and the next to open the store finds it."""
    store = world.new()
    store.open(NOW, LOADERS)
    appending = asyncio.ensure_future(store.append(numbered_batch(1, 0)))
    await asyncio.sleep(0)
    await store.close()
    await appending
    again = world.new()
    assert again.open(NOW, LOADERS).ver == 3
    await again.append(numbered_batch(2, 3))
    await again.close()


@played
async def test_a_closed_store_takes_nothing_and_tells_nothing(world: StoreWorld) -> None:
    """A success would be a lie, a crash somebody else's problem: it is a ``StoreError``. Closing again is no mistake."""
    store = world.new()
    store.open(NOW, LOADERS)
    await store.close()
    with pytest.raises(StoreError):
        await store.append(numbered_batch(1, 0))
    for reading in (
        store.read(find_response, "k1"),
        store.read(find_reservation, "r"),
        store.read(find_session, "s"),
        store.read(journal_after, 0, 1),
    ):
        with pytest.raises(StoreError):
            await reading
    await store.close()
    again = world.new()
    recovered = again.open(NOW, LOADERS)
    assert (recovered.ver, recovered.keys) == (0, [])
    await again.close()


@on_disk
@played
async def test_a_store_that_is_open_is_not_opened_again(world: StoreWorld) -> None:
    """Two who write would both be right and both be wrong; the first goes on as if nothing had been."""
    first = world.new()
    second = world.new()
    first.open(NOW, LOADERS)
    with pytest.raises(StoreHeld):
        second.open(NOW, LOADERS)
    await first.append(numbered_batch(1, 0))
    await first.close()
    recovered = second.open(NOW, LOADERS)
    assert (recovered.epoch, recovered.ver) == (2, 3)
    await second.close()


@on_disk
@played
async def test_bills_come_back_by_their_filters(world: StoreWorld) -> None:
    first = Bill(
        id="server1.b1", number=1, session_id="server1.a.s1-2", point_id="server1.a", site_id="server1.depot",
        driver_id="joão\\", tariff_id=None, price_per_kwh_minor=189, time_zone=None, currency="BRL", started_ms=NOW,
        ended_ms=NOW, issued_ms=NOW, energy_wh=5, incl_minor=2**40, place=Place("A", None, None, None, None, 22_000, None),
    )  # fmt: skip
    credit = replace(first, id="server1.b2", number=2, kind=BillKind.CREDIT, energy_wh=-5, incl_minor=-(2**40))
    again = replace(first, id="server1.b3", number=3, replaces=first.id, incl_minor=7)
    other = replace(first, id="server1.b4", number=4, point_id="server1.b", currency="EUR", issued_ms=NOW + 1)
    due = DueBill("server1.a.s1-5", NOW, True)
    store = world.new()
    batch = Batch()
    store.open(NOW, LOADERS)
    for record in (first, credit, again, other, due):
        batch.register(record)
    await store.append(batch)
    await store.close()

    store = world.new()
    recovered = store.open(NOW, LOADERS)
    assert (recovered.loaded[load_billing].bill_number, recovered.loaded[load_billing].due_bills) == (4, [due])
    query = BillQuery(driver_id=first.driver_id, point_id="server1.a", site_id="server1.depot", limit=9)
    assert await store.read(list_bills, query) == [(again, None), (credit, None), (first, again.id)]
    assert await store.read(list_bills, replace(query, after=(NOW, 2))) == [(first, again.id)]
    assert await store.read(list_bills, replace(query, is_current=True)) == [(again, None)]
    assert await store.read(list_bills, BillQuery(from_ms=NOW + 1, limit=9)) == [(other, None)]
    assert await store.read_long(sum_bills, BillQuery()) == [
        BillTotals("BRL", 2, 1, 5, 0, 7),
        BillTotals("EUR", 1, 0, 5, 0, 2**40),
    ]
    before, figures = await store.read_long(read_figures, [NOW - 1, NOW, NOW + 1])
    assert (before.revenue, figures.charges, figures.energy_wh, figures.occupied_ms) == ([], 2, 10, 0)
    assert {each.currency: each.incl_minor for each in figures.revenue} == {"BRL": 7, "EUR": 2**40}
    await store.close()
