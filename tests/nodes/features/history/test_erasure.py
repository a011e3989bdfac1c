"""One node erases a driver: nothing of them is left, and nothing else changes."""

import re
import sqlite3
from base64 import b64encode
from collections.abc import Callable
from contextlib import closing
from pathlib import Path
from typing import Any
from urllib.parse import quote

import orjson
import pytest
from ocpp.v16 import call as call16
from sqlalchemy import String
from sqlalchemy.engine import make_url

from nodes.config import Limits
from nodes.store.models import Row
from nodes.store.models.history_writes import REWRITTEN
from nodes.store.sqlite.writer_program import Checkpoints
from tests.nodes.features.history.erasures import columns_with, erased, files_with
from tests.nodes.features.stations.stations import POINTS, Site, ago, connected, site
from tests.nodes.running import MINUTE, running_node
from tests.nodes.store.older_databases import DUMPS, Place, all_rows

NAME = 'Zuléika "Zu" 100%'
CARD = "04A1B2C3D4"
LOST = "04FFEE0011"
NEW = "04C0FFEE22"
OCMF = f'OCMF|{{"ID":"{CARD}","RD":[]}}|{{}}'.encode()
TRACES = ("zuléika", "zuleika", CARD, LOST, NEW, OCMF.hex(), b64encode(OCMF).decode())
QUICK = Limits(history_step_rows=2, history_pause_ms=1)

IN_MEMORY = """
alert.details charging_point.fault driver_notice.driver_id station.pending station.unassigned station.app_tags
card_withdrawal.id webhook_message.body erasure.name erasure.cards erasure.secret contract.driver_id contract.secret
partner_bill.dispute partner_bill.ended_dispute
"""
"""Erased by changing the record that is written there."""
DELETED = ("card", "invitation", "signed_value", "contact", "sent_mail")
IMPERSONAL = """
alert: id kind subject told
allotment: id station_id grants wiring traits
archived_readings: id file curve
bill: id kind cause session_id reservation_id point_id site_id tariff_id time_zone currency credits replaces issued_by
bill: periods lines taxes place company_address tax_number
bill_due: id
charging_point: id name address connector connector_label currency terms file_digest time_zone station_state tariff
charging_point: tariff_id company site_id site_name site_time_zone
company: id name file_name address tax_number party
driver_group: name created_by points
driver_notice: id subject nodes text
erasure: id card_digests
idempotency_key: location
journal: node point_id type
node: id open_at
ocpi_location: id members evses
ocpi_party: id state origins digests secret version endpoints roles hub_clients set_aside tariff_ids former_hub_clients
ocpi_pass: id partner owner uid token_type contract_id auth_method reference id_tag station_id group_id evse_uids connector
ocpi_session: id partner session_id pass_id
ocpi_token: id partner uid type document history
old_charge: point_id currency
contract: id partner
guest_card: id contract_id status charge
partner: id own theirs sent_key sent_month received_key received_month
partner_authorization: id contract_id point_id key trip_id currency tariff_id tariff_digest
partner_bill: id partner month bill_id contract_id point_id booking_id credits currency document tariff spent cancels
partner_bill: cdr_location
reading: session_id
reservation: point_id status trip_id trip_points currency reason tariff_id time_zone entry_id asked_connector replaces
restore: digest discarded_digest
retention: id file
clock_mark: id point_lags
known_node: id
load_test: id
session: point_id reservation_id status currency reason station_id transaction_id stop_reason tariff_id time_zone curve states
site: id name time_zone circuits points scheduler schedule load solar meter prices grid_limits file_digest tariff
station: id registration connectors protocol vendor model serial firmware password_hash next_password_hash
station: certificate_name inoperative meter_keys shown_after
station_event: station_id kind code
station_online: station_id
tariff: id name definition groups short_form created_by file_digest
trip: status wanted stops reason outcomes seen_versions
waiting_entry: site_id point_id connector status reason reservation_id replaces
webhook_message: id receiver
"""
"""Columns of text that hold no name and no card of this node's drivers."""


@pytest.fixture(autouse=True)
def _clear_caches_at_once(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("nodes.features.stations.cards.withdrawals.QUIET_S", 0)


def test_every_column_of_text_is_erased_or_known_to_be_impersonal() -> None:
    """If this fails for a new column, add it to ``REWRITTEN`` and to the story below, or else to ``IMPERSONAL``."""
    lines = (line.split(": ") for line in IMPERSONAL.strip().splitlines())
    decided = {f"{table}.{column}" for table, columns in lines for column in columns.split()} | set(IN_MEMORY.split())
    decided |= {f"{table}.{column}" for table, columns in REWRITTEN.items() for column in columns}
    tables = (table for table in Row.metadata.tables.values() if table.name not in DELETED)
    texts = {f"{table.name}.{each.name}" for table in tables for each in table.c if isinstance(each.type, String)}
    assert texts - decided == set()


async def charge(station: Any, card: str, start_wh: int, *signed: str) -> None:
    started = await station.call(call16.StartTransaction(1, card, start_wh, ago(minutes=50 - start_wh // 1000)))
    data = [
        {
            "timestamp": (at := ago(minutes=49 - start_wh // 1000)),
            "sampled_value": [{"value": each, "format": "SignedData"} for each in signed],
        }
    ]
    stop = call16.StopTransaction(start_wh + 300, at, started.transaction_id, transaction_data=data if signed else None)
    await station.call(stop)


async def live(place: Site, station: Any) -> None:
    """Leave the driver's traces wherever they can be."""
    for tag, holder, parent in ((CARD, NAME, None), (LOST, NAME, None), ("RUI1", "rui", CARD.lower())):
        await place.ask("PUT", f"/v1/cards/{tag}", driver_id=holder, parent=parent)
    await place.ask("PUT", "/v1/groups/staff", drivers=[NAME, "rui"])
    await place.ask("PUT", "/v1/groups/staff", drivers=[NAME, "rui", "eva"])
    await place.ask("POST", "/v1/invitations", driver_id=NAME)
    await place.ask("PATCH", f"/v1/contacts/{quote(NAME)}", email="zuleika@example.com")
    await station.boot()
    await charge(station, CARD, 1_000, OCMF.hex(), b64encode(OCMF).decode())
    await charge(station, "RUI1", 3_000)
    await place.ask("DELETE", f"/v1/cards/{LOST}")
    await station.may_charge(LOST)
    await charge(station, LOST, 5_000)
    await station.call(call16.StopTransaction(90_000, ago(seconds=-2), 77, id_tag=CARD))
    await station.call(call16.StatusNotification(2, "ReaderFailure", "Faulted", info=f"card {CARD} stuck"))
    await place.ask("POST", "/v1/bills/server1.b1/corrections", 201, reason=f"{NAME} says {CARD} stuck", refund_minor=1)
    await place.ask("POST", "/v1/bills/server1.b2/corrections", 201, reason=f"as for {NAME.upper()}", refund_minor=1)
    await place.ask("POST", "/v1/bills/server1.b7/corrections", 201, reason="her charge", driver_id=NAME)
    await charge(station, NEW, 7_000)  # before anybody knows whose it is
    await place.ask("PUT", f"/v1/cards/{NEW}", driver_id=NAME)
    start_ms = place.node.clock.now_ms() + 600 * MINUTE
    window = {"point_id": POINTS[0], "start_ms": start_ms, "end_ms": start_ms + 30 * MINUTE}
    await place.ask("POST", "/v1/trips", 201, driver_id=NAME, stops=[window])
    await place.ask("POST", "/v1/reservations", 409, driver_id=NAME, **window)
    assert (await place._client.reserve(driver_id=NAME, key=f"kiosk-{CARD}")).status == 201
    await place.ask("PATCH", f"/v1/points/{POINTS[1]}", fault=f"cable cut by {NAME}")
    await place.ask("GET", "/v1/alerts")
    await place.ask("POST", "/v1/blocks", driver_id=NAME, blocked=True)


@pytest.fixture(params=["sqlite", "postgres"])
def database(request: pytest.FixtureRequest) -> Any:
    if request.param == "sqlite":
        return None
    new: Callable[[], str] = request.getfixturevalue("new_database")
    return make_url(new()).set(drivername="postgresql+psycopg")


@pytest.mark.slow
@pytest.mark.long_for("postgres")
async def test_all_is_exported_and_then_nothing_is_left_but_the_amounts(tmp_path: Path, database: Any) -> None:
    stored: Place = database or tmp_path
    async with site(tmp_path, database=database, limits=QUICK) as place:
        await place.accept()
        async with connected(place.url) as station:
            await live(place, station)
            assert columns_with(stored, *TRACES) >= {
                *(
                    "alert.details",
                    "bill.corrections",
                    "bill.folded_driver",
                    "bill.reason",
                    "card.deletions",
                    "card.parent",
                ),
                *("card_withdrawal.id", "charging_point.fault", "driver_group.drivers", "driver_notice.driver_id"),
                *("idempotency_key.body", "idempotency_key.fingerprint", "idempotency_key.key", "invitation.holder"),
                *(
                    "journal.data",
                    "reservation.idempotency_key",
                    "session.id_tag",
                    "signed_value.data",
                    "trip.driver_id",
                ),
                *("station.unassigned", "station_event.detail", "station_event.id_tag"),
            }
            export = (await place._client.get("/v1/driver-data", params={"driver_id": NAME})).body
            tables = export["nodes"]["server1"]
            assert {table: len(rows) for table, rows in tables.items()} == {
                "reservation": 4,
                "session": 2,
                "trip": 1,
                "bill": 5,
                "waiting_entry": 0,
                "contact": 1,
                "sent_mail": 0,
                "card": 3,
                "invitation": 1,
                "driver_group": 2,
                "driver_notice": 1,
                "contract": 0,
                "partner_bill": 0,
                "station_event": 0,
                "idempotency_key": 3,
                "station": 1,
                "journal": 6,
            }
            assert sorted((len(each["readings"]), len(each["signed_values"])) for each in tables["session"]) == [
                (1, 0),
                (1, 2),
            ]
            assert not re.search(rb"\b(rui|eva)\b|RUI1", orjson.dumps(export))

            before = await place.ask("GET", "/v1/bills")
            await erased(place, NAME)
            assert "ClearCache" in [action for action, _ in station.calls]
            assert columns_with(stored, *TRACES) == set()
            assert database or files_with(tmp_path, *TRACES) == []
            shown = [
                await place.ask("GET", f"/v1/{each}")
                for each in (
                    "drivers",
                    "cards",
                    "groups",
                    "points",
                    "alerts",
                    "stations",
                    "stations/CP1/messages",
                    "stations/CP1/events",
                    f"sessions/{tables['session'][0]['id']}",
                )
            ]
            assert not [each for each in TRACES if each.lower() in orjson.dumps(shown).decode().lower()]
            assert (await station.may_charge(CARD))["status"] == "Invalid"
        after = await place.ask("GET", "/v1/bills")
        personal = dict.fromkeys(("driver_id", "id_tag", "reason", "corrections", "signed_values"))
        assert [each | personal for each in after["items"]] == [each | personal for each in before["items"]]
        assert after["totals"] == before["totals"]
        assert {"erased says erased stuck", "as for erased", "her charge"} <= {
            bill["reason"] for bill in after["items"]
        }
        payers = {
            each["driver_id"]
            for old, each in zip(before["items"], after["items"], strict=True)
            if old["driver_id"] == NAME
        }
        assert [bool(re.fullmatch("erased-[0-9a-f]{12}", each)) for each in payers] == [True]
        assert (await place.ask("GET", "/v1/groups/staff"))["drivers"] == ["eva", "rui"]
        assert (await place._client.reserve(driver_id=NAME, minute=610)).status == 201, "a new driver, in her window"
    async with site(tmp_path, database=database) as place:
        assert columns_with(stored, CARD, LOST) == set()
        assert len((await place._client.get("/v1/reservations", params={"driver_id": NAME})).body["items"]) == 1


@pytest.mark.slow
@pytest.mark.parametrize("name", ["ana", "1"])
@pytest.mark.long_for("1")
async def test_a_short_name_damages_nothing_else(tmp_path: Path, name: str) -> None:
    async with site(tmp_path, limits=QUICK) as place:
        await place.ask(
            "POST", "/v1/points", 201, id=name, name=f"Santana {name}", max_power_w=22_000, price_per_kwh_minor=1
        )
        await place.ask("PUT", "/v1/cards/1", driver_id="Mariana", parent="Santana")
        await place.ask("PATCH", f"/v1/points/{POINTS[1]}", fault="1 banana in server1.ana")
        for number, driver_id in enumerate(("Mariana", "Ana", "ana paula", "11"), 1):
            session = await place.ask("POST", f"/v1/points/server1.{name}/start", 201, driver_id=driver_id)
            await place.ask("POST", f"/v1/sessions/{session['id']}/stop", energy_wh=1)
            reason = f"1 kWh for {driver_id}"
            await place.ask(
                "POST", f"/v1/bills/server1.b{3 * number - 2}/corrections", 201, reason=reason, energy_wh=1_000
            )
        await place.ask("PUT", "/v1/groups/staff", drivers=["Mariana", "11"])
        await place.ask("GET", "/v1/alerts")
        others = all_rows(tmp_path)
        assert (await place._client.reserve(driver_id=name)).status == 201
        await erased(place, name)
        now = all_rows(tmp_path)
    changed = {table: [row for row in rows if row not in now[table]] for table, rows in others.items()}
    assert {table: [row["id"] for row in rows] for table, rows in changed.items() if rows} == {
        "charging_point": [POINTS[0]],  # its version
        "node": ["server1"],
    }
    assert [row["status"] for row in now["reservation"] if row["driver_id"].startswith("erased-")] == ["CANCELED"]


@pytest.mark.long
async def test_the_file_of_a_released_version_keeps_no_old_copies(tmp_path: Path) -> None:
    with closing(sqlite3.connect(tmp_path / "server1.db", isolation_level=None)) as old:
        old.execute("PRAGMA secure_delete = OFF")
        old.executescript(
            DUMPS[6]
            .read_text(encoding="utf-8")
            .replace("'ana'", "'zuleika'")
            .replace('"ana"', '"zuleika"')
            .replace("TAG1", CARD)
        )
        old.execute("CREATE TABLE gone AS SELECT j.data FROM journal j, journal, journal")
        old.execute("DROP TABLE gone")
    async with running_node(tmp_path, limits=QUICK) as client:
        place = Site(client)
        assert "old_charge.folded_driver" in columns_with(tmp_path, *TRACES)
        async with connected(place.url) as station:
            cache = {"key": "AuthorizationCacheEnabled", "readonly": False, "value": "true"}
            station.responses["GetConfiguration"] = {"configuration_key": [cache]}  # somebody else is charging
            await station.boot()
            await erased(place, "zuleika")
        assert files_with(tmp_path, *TRACES) == []


def test_wiping_removes_stale_copies_and_nothing_else_once_no_reader_is_in_the_way(tmp_path: Path) -> None:
    path = tmp_path / "server1.db"
    with (
        closing(sqlite3.connect(path, isolation_level=None)) as writer,
        closing(sqlite3.connect(path, isolation_level=None)) as reader,
    ):
        writer.executescript("""
            PRAGMA page_size = 512; PRAGMA journal_mode = WAL; PRAGMA synchronous = OFF; PRAGMA secure_delete = OFF;
            CREATE TABLE t (name, rest); CREATE INDEX t_name ON t (name, rest);
            WITH RECURSIVE n(i) AS (SELECT 1 UNION SELECT i + 1 FROM n WHERE i < 3000)
            INSERT INTO t SELECT CASE i % 3 WHEN 0 THEN 'zuleika' ELSE 'rui' || i * 7919 % 1000 END, printf('%.*c', i * 31 % 700, 'x') FROM n;
            PRAGMA secure_delete = ON; UPDATE t SET name = 'erased' WHERE name = 'zuleika' AND rowid <= 1500;
            PRAGMA secure_delete = OFF; DELETE FROM t WHERE name = 'zuleika';
            PRAGMA wal_checkpoint(TRUNCATE); PRAGMA secure_delete = ON;
        """)
        assert files_with(tmp_path, "zuleika")
        rows = writer.execute("SELECT * FROM t").fetchall()
        reader.execute("BEGIN").execute("SELECT count(*) FROM t").fetchall()
        rows.append(("new", "y"))
        writer.execute("INSERT INTO t VALUES (?, ?)", rows[-1])
        with closing(Checkpoints(writer, str(path), ())) as checkpoints:
            assert not checkpoints.wipe()
            reader.execute("ROLLBACK")
            assert checkpoints.wipe()
            assert files_with(tmp_path, "zuleika") == []
        assert reader.execute("PRAGMA integrity_check").fetchall() == [("ok",)]
        assert reader.execute("SELECT * FROM t").fetchall() == rows
