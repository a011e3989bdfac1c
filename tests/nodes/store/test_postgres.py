"""A node's schema in PostgreSQL: who may open it, what it takes to be durable, and what a lost session does."""

from collections.abc import Callable

import pytest
from sqlalchemy import URL, make_url

from bench.postgres import Postgres
from nodes.domain.stations.station import Card, Station
from nodes.errors import (
    StoreCorrupt,
    StoreError,
    StoreFailed,
    StoreForeign,
    StoreHeld,
    StoreReadOnly,
    StoreTooNew,
)
from nodes.features.stations.queries import load as load_stations
from nodes.node import LOADERS
from nodes.ports import Batch
from nodes.responses.response import CachedResponse, Response
from nodes.store.postgres.schema import PostgresSchema
from nodes.store.queries import find_response, journal_after
from nodes.util.supervisor import Supervisor
from tests.nodes.contracts.author import NOW, numbered_batch
from tests.nodes.store.older_databases import write_older
from tests.nodes.store.postgres_stores import store_at
from tests.support.waiting import until

SECRET = "s3cret-pass/word"


@pytest.fixture
def url(new_database: Callable[[], str]) -> URL:
    return make_url(new_database())


async def filled(url: URL) -> None:
    """Make a database with a few points, closed in order."""
    store = store_at(url)
    store.open(NOW, LOADERS)
    for number in range(1, 5):
        await store.append(numbered_batch(number, 3 * (number - 1)))
    await store.close()


def sql(server: Postgres, url: URL, statements: str) -> str:
    return server.sql(f"set search_path to recarga_server1; {statements}", url.database or "")


@pytest.mark.slow
async def test_a_second_opening_is_refused_and_says_who_holds_it(url: URL) -> None:
    """Two processes on one database would both be right and both be wrong."""
    first = store_at(url, holder="pid 4711, node server1 at http://127.0.0.1:9000")
    first.open(NOW, LOADERS)
    with pytest.raises(StoreHeld, match=r"pid 4711, node server1 at http://127\.0\.0\.1:9000 \(from the same machine"):
        store_at(url).open(NOW, LOADERS)
    await first.append(numbered_batch(1, 0))
    await first.close()
    again = store_at(url)
    assert again.open(NOW, LOADERS).ver == 3
    await again.close()


@pytest.mark.slow
async def test_nodes_share_a_database_and_nothing_else(postgres_server: Postgres, url: URL) -> None:
    """Each has a schema of its own, and a lock of its own."""
    first = store_at(url)
    second = store_at(url, "server2")
    first.open(NOW, LOADERS)
    await first.append(numbered_batch(1, 0))
    assert second.open(NOW, LOADERS).ver == 0
    assert await second.read(journal_after, 0, 9) == []
    await first.close()
    await second.close()
    assert postgres_server.sql(
        "select nspname from pg_namespace where nspname like 'recarga%' order by 1", url.database or ""
    ) == ("recarga_server1\nrecarga_server2")


@pytest.mark.slow
async def test_who_loses_its_session_hears_of_it_at_once_and_writes_nothing_more(
    postgres_server: Postgres, url: URL
) -> None:
    """Its lock is gone with it, and another process may have the database already."""
    lost: list[StoreError] = []
    first = store_at(url)
    first.open(NOW, LOADERS)
    first.watch(lost.append, Supervisor())
    await first.append(numbered_batch(1, 0))
    assert lost == []
    _end_sessions(postgres_server, url)
    await until(lambda: lost)
    second = store_at(url)
    assert second.open(NOW, LOADERS).epoch == 2
    with pytest.raises(StoreError):
        await first.append(numbered_batch(2, 3))
    await first.close()
    assert len(await second.read(journal_after, 0, 99)) == 3
    await second.close()
    assert len(lost) == 1


@pytest.mark.slow
async def test_an_older_life_gets_nothing_in_though_the_lock_failed(url: URL, monkeypatch: pytest.MonkeyPatch) -> None:
    """As behind a pooler that gives every transaction another session: the epoch is a fence of its own."""
    first = store_at(url)
    second = store_at(url)
    lost = []
    first.open(NOW, LOADERS)
    await first.append(numbered_batch(1, 0))
    medium = second._database.medium
    assert isinstance(medium, PostgresSchema)
    monkeypatch.setattr(medium, "_key", 1)
    assert second.open(NOW, LOADERS).epoch == 2
    for batch in (numbered_batch(2, 3), Batch([], [CachedResponse("only", "f", Response(201, b""), NOW)])):
        with pytest.raises(StoreHeld, match="at a higher epoch"):
            await first.append(batch)
    first.watch(lost.append, Supervisor())
    first._watch._on_readable()  # type: ignore[union-attr]
    await until(lambda: lost)
    assert "at epoch 2" in str(lost[0])
    await first.close()
    assert len(await second.read(journal_after, 0, 99)) == 3
    assert await second.read(find_response, "only") is None
    await second.close()


@pytest.mark.slow
async def test_a_read_finds_the_server_again_after_its_session_ended(postgres_server: Postgres, url: URL) -> None:
    """Reads have a session of their own, which may be replaced: it holds no lock."""
    store = store_at(url)
    store.open(NOW, LOADERS)
    await store.append(numbered_batch(1, 0))
    assert await store.read(find_response, "k1") is not None
    _end_sessions(postgres_server, url, "and query not like '%write_batch%'")
    assert await store.read(find_response, "k1") is not None
    await store.append(numbered_batch(2, 3))
    await store.close()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("setting", "kind", "words"),
    [
        ("synchronous_commit = off", StoreFailed, "synchronous_commit is off"),
        ("default_transaction_read_only = on", StoreReadOnly, "default_transaction_read_only is on"),
    ],
)
async def test_a_database_that_would_not_keep_what_it_is_given_is_refused(
    postgres_server: Postgres, url: URL, setting: str, kind: type[StoreError], words: str
) -> None:
    """Found when the node starts, not at the first reservation, or after the first power loss."""
    postgres_server.sql(f"alter database {url.database} set {setting}")
    with pytest.raises(kind, match=words):
        store_at(url).open(NOW, LOADERS)
    name = setting.partition(" ")[0]
    postgres_server.sql(f"alter database {url.database} reset {name}")
    store = store_at(url)
    assert store.open(NOW, LOADERS).epoch == 1
    await store.close()


@pytest.mark.slow
async def test_what_was_found_at_the_start_stays(url: URL) -> None:
    """Who turns durability off under a node that runs would make a liar of it."""
    store = store_at(url)
    store.open(NOW, LOADERS)
    medium = store._database.medium
    assert isinstance(medium, PostgresSchema)
    row = medium._own().execute("select setting, source from pg_settings where name = 'synchronous_commit'").fetchone()
    assert row == ("on", "session")
    await store.close()


@pytest.mark.slow
async def test_time_limits_for_peoples_queries_do_not_apply(postgres_server: Postgres, url: URL) -> None:
    """A statement that is cancelled would stop the node, also one that only reads."""
    for name in ("statement_timeout", "lock_timeout"):
        postgres_server.sql(f"alter database {url.database} set {name} = 10000")
    store = store_at(url)
    store.open(NOW, LOADERS)
    medium = store._database.medium
    assert isinstance(medium, PostgresSchema)
    query = "select name from pg_settings where name like '%\\_timeout' and source = 'database'"
    assert medium._own().execute(query).fetchall() == []
    with medium.reading() as reading:
        assert reading.exec_driver_sql(query.replace("%", "%%")).all() == []
    await store.close()


async def test_a_database_of_another_encoding_is_refused(postgres_server: Postgres) -> None:
    """It would take some names and not others."""
    url = make_url(postgres_server.new_database("latin", "encoding 'LATIN1' template template0 locale 'C'"))
    with pytest.raises(StoreForeign, match="LATIN1"):
        store_at(url).open(NOW, LOADERS)
    postgres_server.sql("drop database latin with (force)")


@pytest.mark.slow
@pytest.mark.parametrize(
    "statement",
    [
        "update charging_point set terms = '{'",
        "update charging_point set connector = 'PLUG'",
        "delete from journal where ver > 3",
        "delete from node",
    ],
)
async def test_a_database_whose_rows_make_no_sense_is_refused(
    postgres_server: Postgres, url: URL, statement: str
) -> None:
    """Somebody wrote into it by hand."""
    await filled(url)
    sql(postgres_server, url, statement)
    with pytest.raises(StoreCorrupt):
        store_at(url).open(NOW, LOADERS)


@pytest.mark.slow
async def test_other_tables_in_its_schema_are_refused_and_elsewhere_ignored(
    postgres_server: Postgres, url: URL
) -> None:
    """Our tables must not be put beside somebody else's; other schemas are none of our business."""
    database = url.database or ""
    postgres_server.sql("create table customers (name text); create schema recarga_server1", database)
    store = store_at(url)
    store.open(NOW, LOADERS)
    await store.close()
    postgres_server.sql("create schema recarga_server2; create table recarga_server2.customers (name text)", database)
    with pytest.raises(StoreForeign, match="customers"):
        store_at(url, "server2").open(NOW, LOADERS)


@pytest.mark.slow
async def test_another_nodes_schema_is_refused(postgres_server: Postgres, url: URL) -> None:
    """Two nodes with one history would be a fork."""
    await filled(url)
    postgres_server.sql("alter schema recarga_server1 rename to recarga_server2", url.database or "")
    with pytest.raises(StoreForeign, match="belongs to node server1"):
        store_at(url, "server2").open(NOW, LOADERS)


AS_SCHEMA_15 = """
    drop index card_driver, driver_notice_driver, invitation_holder, journal_driver;
    drop index idempotency_key_driver, idempotency_key_caller;
    drop table clock_mark, clock_step, restore, known_node, load_test, restore_mark;
    alter table node drop is_sample, drop id_epoch, drop commits, drop open_at;
    alter table station drop clock_shift_ms;
    alter table station drop suspected_lag_ms;
    alter table station drop without_credentials;
    alter table trip drop by_operator, drop seen_versions;
    drop table contact, sent_mail, waiting_entry, ocpi_party, ocpi_token, ocpi_pass, ocpi_session, ocpi_location;
    alter table company drop party;
    alter table partner drop is_outside;
    alter table partner_bill drop cdr_location, drop updated_ms;
    alter table charging_point drop site_id, drop site_name, drop site_time_zone, drop is_restricted;
    alter table reservation drop entry_id, drop is_any_point, drop asked_connector, drop replaces, drop operator_seq;
    alter table reservation drop is_for_now;
    alter table site drop max_parallel_reservations, drop max_days_per_week;
    alter table driver_group drop points;
    update node set schema_version = 15;"""
AS_SCHEMA_12 = f"""{AS_SCHEMA_15}
    drop table partner, contract, partner_authorization, guest_card, partner_bill;
    alter table company drop address, drop tax_number;
    alter table bill drop company_address, drop tax_number;
    update node set schema_version = 12;"""
AS_SCHEMA_11 = f"""{AS_SCHEMA_12}
    alter table session drop lag_ms, drop is_lag_steady, drop is_untimed;
    alter table allotment drop traits;
    alter table station drop shown_after;
    update node set schema_version = 11;"""
AS_SCHEMA_10 = f"""{AS_SCHEMA_11}
    drop index reservation_in_force, session_ended, session_point;
    drop table retention, archived_readings, erasure;
    update node set schema_version = 10;"""
AS_SCHEMA_9 = f"""{AS_SCHEMA_10}
    drop table invitation, driver_notice;
    drop table alert, webhook_message, card_withdrawal;
    alter table station drop withdrawal;
    drop table old_charge;
    drop index session_not_completed;
    alter table bill drop folded_driver;
    create index bill_ended on bill (ended_ms, number, currency, kind, energy_wh, excl_minor, incl_minor);
    drop table station_event, station_online, node_run;
    drop table company;
    alter table charging_point drop retired_ms, drop company;
    update node set schema_version = 9;"""
AS_SCHEMA_8 = f"""{AS_SCHEMA_9}
    drop table tariff, driver_group;
    drop table reading, signed_value;
    drop table bill, bill_due;
    alter table station drop meter_keys;
    alter table charging_point drop tariff, drop tariff_id, drop own_price_minor;
    alter table site drop tariff;
    alter table reservation drop tariff_id, drop time_zone;
    alter table session drop tariff_id, drop time_zone;
    alter table session drop idle_since_ms, drop idle_fee_from_ms, drop reserved_ms, drop curve, drop states;
    update node set schema_version = 8;"""
AS_SCHEMA_7 = f"""{AS_SCHEMA_8}
    drop table site, allotment;
    alter table reservation drop departure_ms, drop wanted_wh;
    alter table session drop departure_ms, drop wanted_wh;
    update node set schema_version = 7;"""
AS_SCHEMA_6 = f"""{AS_SCHEMA_7}
    alter table station drop unassigned, drop app_tags;
    alter table session drop start_key;
    alter table charging_point drop station_state;
    update node set schema_version = 6;"""
AS_SCHEMA_5 = f"""{AS_SCHEMA_6}
    alter table station drop lenient;
    alter table card drop concurrent;
    update node set schema_version = 5;"""
AS_SCHEMA_4 = f"""{AS_SCHEMA_5}
    alter table station drop certificate_name, drop pending, drop inoperative;
    alter table card drop is_deleted, drop deletions;
    update node set schema_version = 4;"""


@pytest.mark.slow
@pytest.mark.parametrize(
    "as_older",
    [AS_SCHEMA_4, AS_SCHEMA_5, AS_SCHEMA_6, AS_SCHEMA_7, AS_SCHEMA_8, AS_SCHEMA_9, AS_SCHEMA_10],
    ids=[str(version) for version in range(4, 11)],
)
async def test_stations_and_cards_of_older_schemas_stay_as_they_are(
    postgres_server: Postgres, url: URL, as_older: str
) -> None:
    await filled(url)
    with_rows = f"""{as_older}
        insert into station (id, registration, connectors, created_ms) values ('CP1', 'PENDING', '[]', 1);
        insert into card (id, driver_id, status, is_app, created_ms) values ('TAG', 'ana', 'ACCEPTED', false, 1)"""
    sql(postgres_server, url, with_rows)
    store = store_at(url)
    recovered = store.open(NOW, LOADERS)
    await store.close()
    assert recovered.loaded[load_stations].stations == [Station(id="CP1", created_ms=1)]
    assert recovered.loaded[load_stations].cards == [Card(id_tag="TAG", driver_id="ana", created_ms=1)]


@pytest.mark.slow
async def test_a_newer_schema_is_refused_and_left_alone(postgres_server: Postgres, url: URL) -> None:
    """A downgrade must not destroy what the newer version wrote."""
    await filled(url)
    sql(postgres_server, url, "update node set schema_version = 99")
    with pytest.raises(StoreTooNew, match="99"):
        store_at(url).open(NOW, LOADERS)
    assert sql(postgres_server, url, "select epoch, schema_version from node") == "1|99"


@pytest.mark.slow
async def test_a_role_needs_no_more_than_a_schema_of_its_own(postgres_server: Postgres, url: URL) -> None:
    """Without one it must be allowed to make it, and says so if it is not."""
    database = url.database or ""
    postgres_server.sql(
        f"create role driver login password '{SECRET}'; revoke temporary on database {database} from public"
    )
    as_driver = url.set(username="driver", password=SECRET, host="127.0.0.1", query={})
    with pytest.raises(StoreReadOnly, match="permission denied"):
        store_at(as_driver).open(NOW, LOADERS)
    postgres_server.sql("create schema recarga_server1 authorization driver", database)
    store = store_at(as_driver)
    store.open(NOW, LOADERS)
    await store.append(numbered_batch(1, 0))
    await store.close()
    postgres_server.sql(f"drop database {database} with (force)")
    postgres_server.new_database(database)
    postgres_server.sql("drop role driver")


@pytest.mark.parametrize(
    ("changed", "words"),
    [
        ({"password": f"wrong-{SECRET}"}, "password authentication failed"),
        ({"password": SECRET, "database": "nowhere"}, "password authentication failed"),
        ({"port": 1}, "refused"),
        ({"host": "no.such.host.invalid"}, "no.such.host.invalid"),
    ],
)
async def test_what_cannot_be_reached_is_said_without_the_password(
    url: URL, changed: dict[str, str | int], words: str
) -> None:
    """Errors go into logs, and logs go anywhere."""
    there = url.set(username="bench", password=SECRET, host="127.0.0.1", query={}).set(**changed)  # type: ignore[arg-type]
    with pytest.raises(StoreFailed, match=words) as refused:
        store_at(there).open(NOW, LOADERS)
    assert SECRET not in str(refused.value)
    assert "postgresql://bench@" in refused.value.path


@pytest.mark.slow
async def test_a_text_that_postgresql_cannot_hold_is_kept_all_the_same(url: URL) -> None:
    """The API takes none; if one got here nevertheless, it must not be what stops the node."""
    strange = "\x00a\x1a0\x1a1\\u0000"
    kept = CachedResponse(f"k{strange}", strange, Response(201, strange.encode(), None, strange), NOW)
    store = store_at(url)
    store.open(NOW, LOADERS)
    await store.append(Batch([], [kept]))
    assert await store.read(find_response, kept.key) == kept
    await store.close()
    again = store_at(url)
    assert again.open(NOW, LOADERS).keys == [kept.key]
    await again.close()


@pytest.mark.slow
async def test_a_backup_is_restored_with_the_servers_own_tools(postgres_server: Postgres, url: URL) -> None:
    """As docs/guides/use_postgresql.md says: a dump of the schema. The epoch rises, and the restore is noticed once."""
    await filled(url)
    dump = _as_bench(postgres_server, "pg_dump", "-n", "recarga_server1", url.database or "")
    sql(postgres_server, url, "drop schema recarga_server1 cascade")
    file = postgres_server.directory / "dump.sql"
    file.write_text(dump)
    file.chmod(0o644)
    _as_bench(postgres_server, "psql", "-q", "-v", "ON_ERROR_STOP=1", "-f", str(file), url.database or "")
    store = store_at(url)
    recovered = store.open(NOW, LOADERS)
    assert (recovered.epoch, recovered.ver, len(recovered.points)) == (2, 12, 12)
    await store.append(numbered_batch(5, 12))
    await store.close()
    store = store_at(url)
    store.open(NOW, LOADERS)
    await store.close()
    recorded = "select last_issued_bill, kind from recarga_server1.restore, recarga_server1.alert"
    assert sql(postgres_server, url, recorded).split() == ["10000|database_restored"]


_REWRITE_WITH_A_MARKS_ID = """
    update recarga_server1.restore_mark set transaction_id = case transaction_id
    when (select min(transaction_id) from recarga_server1.restore_mark) then txid_current() else transaction_id end
"""
"""Imitates a restore whose transaction has the id that a mark holds, as can happen on a new server."""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("change", "restores"),
    [("vacuum (full, freeze) recarga_server1.restore_mark", 0), (_REWRITE_WITH_A_MARKS_ID, 1)],
    ids=["vacuum", "same transaction id"],
)
async def test_only_rewritten_rows_count_as_a_restore(
    postgres_server: Postgres, url: URL, change: str, restores: int
) -> None:
    await filled(url)
    postgres_server.sql(change, url.database or "")
    assert await _restores_after_a_start(postgres_server, url) == restores


@pytest.mark.slow
@pytest.mark.parametrize("restores", [0, 1])
async def test_an_upgrade_judges_by_the_former_comment_once(postgres_server: Postgres, url: URL, restores: int) -> None:
    write_older(url, 31)
    oid = int(sql(postgres_server, url, "select 'recarga_server1.node'::regclass::oid"))
    comment = f"Recarga recognises a restore by this comment. OID {oid + restores}"
    sql(postgres_server, url, f"comment on table recarga_server1.node is '{comment}'")
    for _ in range(2):
        assert await _restores_after_a_start(postgres_server, url) == restores


async def _restores_after_a_start(server: Postgres, url: URL) -> int:
    store = store_at(url)
    store.open(NOW, LOADERS)
    await store.close()
    return int(sql(server, url, "select count(*) from recarga_server1.restore"))


def _end_sessions(server: Postgres, url: URL, more: str = "") -> None:
    ours = f"datname = '{url.database}' and pid <> pg_backend_pid() {more}"
    assert "t" in server.sql(f"select pg_terminate_backend(pid, 10000) from pg_stat_activity where {ours}")


def _as_bench(server: Postgres, program: str, *arguments: str) -> str:
    return server.run(program, "-h", str(server.directory), "-p", str(server.port), "-U", "bench", *arguments)
