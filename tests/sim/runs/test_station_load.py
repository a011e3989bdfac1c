"""Stations as load: at another central system, at nodes of the run, and at nodes that have other users."""

import asyncio
import csv
import resource
import shutil
import sqlite3
from collections import Counter
from contextlib import closing
from pathlib import Path
from typing import Any

import aiohttp
import pytest
from ocpp import exceptions, v16

from nodes.auth.key_file import write_key_file
from nodes.auth.keys import Algorithm, new_key
from nodes.util.documents import DocumentError
from sim.audit import audit
from sim.audit.verdicts import Verdict
from sim.city.charger.client import ConnectError
from sim.cli import app
from sim.errors import LaboratoryError
from sim.fleet.fleet import Fleet
from sim.report.audited import audit_and_report
from sim.report.model import Report
from sim.report.stations import storm_words
from sim.runs.ocpp_run import OcppRun
from sim.runs.real_time_run import RealTimeRun
from sim.runs.remote_run import RemoteRun
from sim.runs.run_folder import RunFolder
from sim.runs.stations import own_stations
from sim.runs.virtual_run import VirtualRun
from sim.scenario.advice.overridden import overriding
from sim.scenario.limits.parser import parse_limit
from sim.scenario.load import load_scenario
from sim.worlds.credentials import Credentials, token_issuer
from sim.worlds.local import LocalWorld
from sim.worlds.process import free_port
from tests.sim.runs.central_system import central_system, now
from tests.support.cli_runner import CliRunner

SCENARIO = Path(__file__).parents[3] / "scenarios" / "station_load.yaml"
SETTINGS_OF_POINTS = "id", "name", "maintenance", "price_per_kwh_minor", "terms"


def short(*of_stations: str, duration_s: float = 2) -> list[str]:
    """Four stations whose drivers come at once, on a machine that may be slow."""
    settings = "per_node=4", "ramp_s=0.2", "storms=[]", "pause_s={constant: 0.5}", *of_stations
    changes = [f"time.duration_s={duration_s}", "fleet.meter_every_s=1", "generator.late_ms_p99_max=60000", "slo=[]"]
    return [*changes, *(f"network.stations.{each}" for each in settings)]


def ocpp_run(folder: Path, url: str, changes: list[str], accounts: Path | None) -> OcppRun:
    loaded = load_scenario(SCENARIO, changes)
    return OcppRun(loaded, RunFolder(folder), "test", lambda _: None, changes=changes, url=url, accounts_file=accounts)


async def play(folder: Path, url: str, changes: list[str], accounts: Path | None = None) -> Report:
    await ocpp_run(folder, url, changes, accounts).play()
    return await asyncio.to_thread(audit_and_report, folder)


def reasons(report: Report) -> dict[str, set[str]]:
    assert report.stations is not None
    return {each.action: set(each.reasons) for each in report.stations.actions if each.reasons}


@pytest.mark.slow
async def test_the_energy_of_transactions_equals_the_bills_of_another_central_system(tmp_path: Path) -> None:
    changes = short("per_node=6", "ocpp201_share=0.5", "storms=[{at_s: 2}]", duration_s=3)
    async with central_system() as system:
        report = await play(tmp_path, system.url, [*changes, "slo=[ocpp.errors <= 0, ocpp.accepted_stations >= 6]"])
    rows = list(csv.DictReader((tmp_path / "tables" / "transactions.csv").read_text().splitlines()))
    assert {row["protocol"] for row in rows} == {"ocpp1.6", "ocpp2.0.1"}
    assert {row["transaction"]: int(row["energy_wh"]) for row in rows} == system.bills
    assert {row["confirmed"] for row in rows} == {"True"}
    assert sum(system.bills.values()) > 0
    assert set(system.paths) == {f"/csms/LOAD0000{number}" for number in range(1, 7)}
    assert (report.verdict, {each.verdict for each in report.promises.values()}) == ("PASS", {"NO DATA"})
    assert "transactions.csv" in (report.promises["P11"].note or "")
    assert not any("the same id" in text for text in report.warnings)
    assert report.stations is not None
    assert (report.stations.connected_max, report.stations.lost, report.stations.timeline.connected[-1]) == (6, 0, 0)
    (storm,) = report.stations.storms
    assert storm.back == storm.stations > 0
    assert "Did the central system carry the stations?" in (tmp_path / "report.html").read_text()


@pytest.mark.slow
async def test_one_id_for_transactions_at_the_same_time_gets_a_warning(tmp_path: Path) -> None:
    async def same_id(_station: Any, action: str) -> Any:
        return v16.call_result.StartTransaction(1, {"status": "Accepted"}) if action == "StartTransaction" else None

    async with central_system(hook=same_id) as system:
        report = await play(tmp_path, system.url, short("ocpp201_share=0"))
    assert any("the same id as one that was still running, such as 1." in text for text in report.warnings)


@pytest.mark.long
async def test_whatever_a_central_system_does_is_counted_and_the_run_ends(tmp_path: Path) -> None:
    seen: Counter[tuple[str, str]] = Counter()

    async def misbehave(station: Any, action: str) -> Any:
        seen[station.id, action] += 1
        match int(station.id[-2:]), action, seen[station.id, action]:
            case 1, "BootNotification", 1:
                return v16.call_result.BootNotification(now(), 1, "Pending")
            case 2, "BootNotification", _:
                return v16.call_result.BootNotification(now(), 0, "Rejected")
            case 3, "Authorize", _:
                return v16.call_result.Authorize({"status": "Invalid"})
            case 4, "MeterValues", 1:
                raise exceptions.InternalError("card 00000000000401 is on fire")
            case 5, "StatusNotification", 1:
                await station.socket.close()
            case 6, "StopTransaction", _:
                await asyncio.Event().wait()
            case 7, "Authorize", 1:
                return v16.call_result.Authorize({"status": "Accepted", "expiry_date": "soon"})
            case 8, "Authorize", 1:
                return v16.call_result.Authorize({"status": "Fine"})
            case 9, "Heartbeat", 1:
                for text in (
                    '[2,"a","GetConfiguration",{}]',
                    '[2,"b","Dance",{}]',
                    "{",
                    '[2,"c","Reset",{"type":"Hard"}]',
                ):
                    await station.socket.send(text)
        return None

    changes = [*short("per_node=9", "delivery_s=2", duration_s=5), "slo=[ocpp.MeterValues.errors < 1]"]
    async with central_system(hook=misbehave) as system:
        report = await play(tmp_path, system.url, changes)
    found = reasons(report)
    load = report.stations
    assert found["BootNotification"] == {"Pending", "Rejected"}
    assert found["Authorize"] >= {"Invalid", "invalid response"}
    assert "CALLERROR InternalError" in found["MeterValues"]
    assert "connection lost" in found["StatusNotification"]
    assert "unanswered at the end" in found["StopTransaction"]
    assert [each.calls for each in load.actions if each.action == "StopTransaction"] == [
        1
    ]  # the others were tidying up
    assert load is not None
    assert (load.accepted, load.lost) == (8, 1)
    assert {each.action: each.errors for each in load.commands} == {
        "GetConfiguration": 0,
        "Dance": 1,
        "(unreadable)": 1,
        "Reset": 0,
    }
    assert {each.confirmed for each in load.transactions if each.station == "LOAD00006"} == {False}
    assert report.verdict == "FAIL"
    assert [note.key for note in report.notes] == ["network.stations", "network.stations.delivery_s"]
    assert "on fire" not in (tmp_path / "ocpp.jsonl").read_text()


@pytest.mark.slow
async def test_a_run_in_which_no_station_is_accepted_proves_nothing(tmp_path: Path) -> None:
    async def never_answer(_station: Any, _action: str) -> None:
        await asyncio.Event().wait()

    async with central_system(hook=never_answer) as system:
        report = await play(tmp_path, system.url, short("delivery_s=0.2", duration_s=0.5))
    assert (report.verdict, "accepted no station" in report.explanation) == ("INVALID", True)


@pytest.mark.slow
async def test_passwords_and_cards_are_used_and_never_shown(tmp_path: Path) -> None:
    accounts = tmp_path / "accounts.csv"
    accounts.write_text("\ufeffID;Password;Cards\r\nCP 1;secret-one;TAGONE\r\nCP2;secret-two;TAGTWO\r\n")
    async with central_system(passwords={"CP 1": "secret-one", "CP2": "secret-two"}) as system:
        await play(tmp_path / "run", system.url, short("per_node=2"), accounts)
    assert (set(system.paths), system.cards) == ({"/csms/CP%201", "/csms/CP2"}, {"TAGONE", "TAGTWO"})
    written = b"".join(path.read_bytes() for path in (tmp_path / "run").rglob("*") if path.is_file())
    assert not [secret for secret in (b"secret-", b"TAGONE", b"TAGTWO") if secret in written]


@pytest.mark.parametrize(
    ("content", "message"),
    [
        ("id,password\nA,secret\n", "has 1 station, the scenario 2"),
        ("id,password\nA,secret\nA,secret\n", "line 2 has the same station"),
        ("id,password\nA,secret\n,secret\n", "expected the id of a station"),
        (f"id,cards\nA,{'secret' * 4}\nB,C\n", "up to 20 characters"),
        ("A,secret\nB,secret\n", "expected a header"),
    ],
)
def test_errors_in_the_file_of_stations_quote_no_secret(tmp_path: Path, content: str, message: str) -> None:
    accounts = tmp_path / "accounts.csv"
    accounts.write_text(content)
    with pytest.raises(DocumentError, match=message) as error:
        ocpp_run(tmp_path, "ws://127.0.0.1", short("per_node=2"), accounts)
    assert "secret" not in str(error.value).replace(str(tmp_path), "")


@pytest.mark.parametrize(
    ("settings", "message"),
    [
        ({"passwords": {"other": "x"}}, r"refused \(401\); --stations FILE"),
        ({"protocols": ("ocpp2.0.1",)}, "ocpp201_share=1"),
        ({"redirect": "/elsewhere"}, "HTTP 307"),
    ],
)
async def test_a_target_that_refuses_stations_gets_no_load(tmp_path: Path, settings: Any, message: str) -> None:
    async with central_system(**settings) as system:
        with pytest.raises(ConnectError, match=message):
            await play(tmp_path / "run", system.url, short())
    assert (system.paths, (tmp_path / "run").exists()) == (["/csms/LOAD00001"], False)


async def test_too_few_open_files_are_named_before_any_load(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    async with central_system() as system:
        monkeypatch.setattr(resource, "getrlimit", lambda _: (64, 64))
        monkeypatch.setattr(resource, "setrlimit", lambda *_: None)
        with pytest.raises(LaboratoryError, match="may open 64 files, too few for 60 stations"):
            await play(tmp_path, system.url, short("per_node=60"))
    assert system.paths == []


@pytest.mark.parametrize(
    ("arguments", "code", "message"),
    [
        ("station_load --target ws://HOST/ocpp", 1, "is unreachable: Connection refused"),
        ("station_load --target ws://cp:secret@HOST", 2, "passwords go into --stations"),
        ("station_load --target ws://HOST/?key=secret", 2, "stations append their id"),
        ("station_load --target ws://HOST --target http://HOST", 2, "only one"),
        ("station_load --target ws://HOST --cluster x", 2, "are for nodes"),
        ("station_load --target ws://HOST --set time.scale=2", 2, "--set time.scale=1"),
        ("station_load --target ws://HOST --set slo=[offered>1]", 2, "only figures such as ocpp.errors"),
        ("smoke --target ws://HOST", 2, "there are none"),
        ("station_load --stations stations.csv", 2, "--stations is for --target ws://"),
        ("station_load --set time.duration_s=62", 2, "to end before time.duration_s"),
    ],
)
def test_bad_options_are_refused_before_any_load(tmp_path: Path, arguments: str, code: int, message: str) -> None:
    words = arguments.replace("HOST", f"127.0.0.1:{free_port()}").split()
    result = CliRunner().invoke(app, ["run", *words, "--out", str(tmp_path / "run")])
    assert (result.exit_code, message in result.output, "secret" in result.output) == (code, True, False), result.output
    assert not (tmp_path / "run").exists()


@pytest.mark.parametrize(
    ("limit", "message"),
    [
        ("ocpp.Authorise.errors < 1", "there is no action 'Authorise'"),
        ("ocpp.latency_ms < 1", "is a distribution"),
        ("p99(ocpp.errors) < 1", "single value"),
        ("ocpp.Heartbeat.recovery_s < 1", "not by action"),
        ("ocpp.speed < 1", "there is no figure 'ocpp.speed'"),
    ],
)
def test_limits_on_stations_say_what_is_wrong(limit: str, message: str) -> None:
    with pytest.raises(ValueError, match=message):
        parse_limit(limit)


@pytest.mark.slow
def test_stations_connect_along_the_ramp_and_come_back_after_a_storm_in_virtual_time(tmp_path: Path) -> None:
    storms = "network.stations.storms=[{at_s: 50, for_s: 10, share: 0.5, restart: true}]"
    loaded = load_scenario(SCENARIO, ["network.stations.per_node=10", storms])
    VirtualRun(loaded, RunFolder(tmp_path), "test", lambda _: None).play()
    report = audit_and_report(tmp_path)
    assert (report.verdict, report.promises["P11"].verdict) == ("PASS", "PASS")
    assert report.stations is not None
    series = report.stations.timeline
    (storm,) = report.stations.storms
    assert [series.accepted[int(at_s / series.bucket_s)] for at_s in (13, 40, 55, 80)] == [5, 10, 5, 10]
    assert (report.stations.lost, report.stations.errors) == (0, 0)
    assert (storm.from_s, storm.to_s, storm.stations, storm.back) == (50, 60, 5, 5)
    assert next(each.calls for each in report.stations.actions if each.action == "BootNotification") == 15
    page = (tmp_path / "report.html").read_text()
    assert ("1 node, 10 stations" in page, 'id="drivers"' in page, 'id="latency"' in page) == (True, False, False)


@pytest.mark.parametrize(
    ("storms", "expected"),
    [
        ("{at_s: 5, share: 0.1}, {at_s: 20}", "hit no station that had been accepted"),
        ("{at_s: 5, for_s: 5}, {at_s: 6, for_s: 20}", "2 stations came back within 0 s"),
    ],
)
@pytest.mark.slow
def test_recovery_is_right_after_storms_that_hit_nobody_or_overlap(tmp_path: Path, storms: str, expected: str) -> None:
    changes = short("per_node=2", f"storms=[{storms}]", "pause_s={constant: 100}", duration_s=30)
    loaded = load_scenario(SCENARIO, [*changes, "slo=[ocpp.recovery_s < 10]"])
    VirtualRun(loaded, RunFolder(tmp_path), "test", lambda _: None).play()
    report = audit_and_report(tmp_path)
    assert report.stations is not None
    assert report.slo[0].verdict == "PASS"
    assert expected in " ".join(map(storm_words, report.stations.storms))


def test_a_sweep_may_vary_the_number_of_stations_without_vehicles() -> None:
    assert overriding(load_scenario(SCENARIO).scenario, "network.stations.per_node", has_nodes=True) is None


@pytest.mark.long
@pytest.mark.system
async def test_a_local_run_audits_the_bills_of_stations_whose_drivers_use_cards_and_apps(tmp_path: Path) -> None:
    changes = short("ocpp201_share=0.5", "cards_only=false", "storms=[{at_s: 700, for_s: 60}]", duration_s=1_200)
    changes += ["time.scale=200", "fleet.meter_every_s=120", "network.stations.energy_wh={constant: 1000}"]
    await RealTimeRun(load_scenario(SCENARIO, changes), RunFolder(tmp_path / "run"), "test", lambda _: None).play()
    report = await asyncio.to_thread(audit_and_report, tmp_path / "run")
    assert (report.verdict, report.promises["P11"].verdict) == ("PASS", "PASS"), report.explanation
    assert report.stations is not None
    assert report.stations.energy_wh == sum(node.energy_wh for node in report.nodes) > 0
    assert report.operations["start"].total.offered > 0
    shutil.copytree(tmp_path / "run", tmp_path / "wrong")
    with closing(sqlite3.connect(tmp_path / "wrong" / "nodes" / "server1.db")) as database, database:
        database.execute("UPDATE session SET energy_wh = energy_wh + 1")
    assert audit(tmp_path / "wrong").promises["P11"].verdict is Verdict.FAIL


@pytest.mark.long
@pytest.mark.system
async def test_remote_runs_leave_what_others_have_and_use_their_own_points_again(tmp_path: Path) -> None:
    """The node wants tokens, so the stations get passwords."""
    write_key_file(tmp_path / "keys.json", [new_key(Algorithm.EDDSA)], is_new=True)
    tokens = Credentials(None, token_issuer(tmp_path / "keys.json", "recarga"))
    world = LocalWorld(
        Fleet(load_scenario(SCENARIO, ["network.stations.per_node=0", "fleet.vehicles=1"]).scenario).city,
        tmp_path,
        variables={"RECARGA_AUTH_KEYS": str(tmp_path / "keys.json")},
    )
    await world.start()
    url = world.urls["server1"]
    try:
        async with aiohttp.ClientSession(url, headers=tokens.operator, raise_for_status=True) as session:

            async def listed(what: str) -> Any:
                items = (await (await session.get(f"/v1/{what}")).json())["items"]
                if what == "points":  # their status changes by itself, as the other station never connects
                    return [{name: each[name] for name in SETTINGS_OF_POINTS} for each in items]
                return items

            point = {
                "id": "loadtest-2",
                "name": "Theirs",
                "max_power_w": 11_000,
                "price_per_kwh_minor": 1,
                "currency": "BRL",
            }
            await session.post("/v1/points", json=point, headers={"Idempotency-Key": "theirs"})
            await session.put(
                "/v1/stations/server1-cp1", json={"connectors": {"1": "server1.p1"}, "without_credentials": True}
            )
            await session.put("/v1/cards/SERVER1-CP1-1", json={"driver_id": "somebody"})
            before = [await listed(what) for what in ("stations", "cards", "points")]
            for name in ("first", "second"):
                changes = short("per_node=2", "ocpp201_share=0.5")
                folder = RunFolder(tmp_path / name)
                run = RemoteRun(
                    load_scenario(SCENARIO, changes),
                    folder,
                    "test",
                    lambda _: None,
                    changes=changes,
                    targets=[url],
                    credentials=tokens,
                    head_start_s=1,
                    live_nodes=True,
                )
                await run.play()
                report = await asyncio.to_thread(audit_and_report, tmp_path / name)
                assert (report.verdict, report.promises["P11"].verdict) == ("PASS", "PASS"), report.explanation
                assert report.stations is not None
                assert report.stations.energy_wh == report.nodes[0].energy_wh > 0
            stations, cards, points = [await listed(what) for what in ("stations", "cards", "points")]
    finally:
        await world.stop()
    assert [stations, cards, [each for each in points if not each["maintenance"]]] == before
    assert [each["id"] for each in points if each["maintenance"]] == [f"server1.loadtest-{n}" for n in (1, 3, 4, 5)]


@pytest.mark.long
@pytest.mark.system
async def test_stations_get_passwords_at_a_runs_own_nodes_with_keys(tmp_path: Path) -> None:
    write_key_file(tmp_path / "keys.json", [new_key(Algorithm.EDDSA)], is_new=True)
    tokens = Credentials(None, token_issuer(tmp_path / "keys.json", "recarga"))
    scenario = load_scenario(SCENARIO, ["network.stations.per_node=2"]).scenario
    fleet = Fleet(scenario)
    world = LocalWorld(fleet.city, tmp_path, variables={"RECARGA_AUTH_KEYS": str(tmp_path / "keys.json")})
    await world.start()
    try:
        stations = await own_stations(scenario, fleet.city, world.urls, tokens.operator)
        await stations.probe()
        async with aiohttp.ClientSession(world.urls["server1"], headers=tokens.operator) as session:
            listed = await (await session.get("/v1/stations")).json()
        assert [station["has_password"] for station in listed["items"]] == [True, True]
    finally:
        await world.stop()
