"""Runs on nodes that are already running, and that have other clients."""

import asyncio
import sqlite3
import sys
import time
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, closing
from pathlib import Path
from typing import Any

import aiohttp
import orjson
import pytest
import pytest_asyncio

from nodes.auth.key_file import write_key_file
from nodes.auth.keys import Algorithm, new_key
from nodes.requests.principal import Role
from nodes.util.documents import DocumentError
from sim.audit import audit
from sim.audit.verdicts import Verdict
from sim.fleet.fleet import Fleet
from sim.report.build import build_report
from sim.runs.remote_run import RemoteRun, read_token
from sim.runs.run_folder import RunFolder
from sim.scenario.load import load_scenario
from sim.studies.capacity import CapacityPlan, live_steps
from sim.worlds.credentials import Credentials, token_issuer
from sim.worlds.local import LocalWorld
from sim.worlds.pseudonyms import Pseudonyms
from sim.worlds.remote import RemoteError, save_export
from tests.support import refusing

pytestmark = pytest.mark.system
SCENARIO = Path(__file__).parents[3] / "scenarios" / "remote_rush.yaml"
SHORT = ["time.duration_s=8", "time.drain_s=2", "fleet.vehicles=40", "network.nodes=[server1, server2]"]
AT_ONCE = [f"fleet.classes.{at}.{name}={{uniform: [0, 1]}}" for at in (0, 1) for name in ("lead_s", "lateness_s")]
"""Drivers arrive within seconds."""
MINUTE_MS = 60_000


@pytest.fixture
async def network(tmp_path: Path) -> AsyncIterator[LocalWorld]:
    async with own_network(tmp_path) as world:
        await world.wait_until_ready()
        yield world


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def unused_network(tmp_path_factory: pytest.TempPathFactory) -> AsyncIterator[LocalWorld]:
    """One network for the tests that only read."""
    async with own_network(tmp_path_factory.mktemp("unused")) as world:
        await world.wait_until_ready()
        yield world


@asynccontextmanager
async def own_network(tmp_path: Path, keys: Path | None = None) -> AsyncIterator[LocalWorld]:
    """Two nodes and a broker, in the machine's own time."""
    made = load_scenario(SCENARIO, [*SHORT, "network.points_per_node=3"]).scenario
    world = LocalWorld(Fleet(made).city, tmp_path / "network", variables=keys and {"RECARGA_AUTH_KEYS": str(keys)})
    await world.start()
    try:
        yield world
    finally:
        await world.stop()


def remote_run(
    folder: Path, urls: list[str], *changes: str, credentials: Credentials | None = None, live_nodes: bool = False
) -> RemoteRun:
    shown: list[Any] = []
    changes = (*SHORT, *changes)
    return RemoteRun(
        load_scenario(SCENARIO, changes),
        RunFolder(folder),
        "test",
        shown.append,
        changes=changes,
        targets=urls,
        credentials=credentials,
        live_nodes=live_nodes,
    )


async def book(session: aiohttp.ClientSession, url: str, driver: str, minute: int) -> str:
    """Reserve at the node's first point, as somebody else; return the reservation's id."""
    start_ms = int(time.time() * 1000) + minute * MINUTE_MS
    body = {"point_id": "server1.p1", "driver_id": driver, "start_ms": start_ms, "end_ms": start_ms + 10 * MINUTE_MS}
    headers = {"Idempotency-Key": f"{driver}-{minute}"}
    async with session.post(f"{url}/v1/reservations", json=body, headers=headers) as response:
        told = await response.json()
        assert response.status == 201, told
        return str(told["id"])


def lose_a_reservation(folder: Path) -> None:
    """Delete one of the run's own reservations from the exported database."""
    lines = map(orjson.loads, (folder / "history.jsonl").read_bytes().splitlines())
    made = next(line["value"]["id"] for line in lines if line["f"] == "reserve" and line["type"] == "ok")
    with closing(sqlite3.connect(folder / "nodes" / f"{made.partition('.')[0]}.db")) as connection:
        connection.execute("DELETE FROM reservation WHERE id = ?", (made,))
        connection.commit()


def verdicts(folder: Path) -> dict[str, Verdict]:
    promises = audit(folder).promises
    assert not [each.message for one in promises.values() for each in one.violations]
    return {name: result.verdict for name, result in promises.items()}


@pytest.mark.long
async def test_reservations_of_others_are_no_violations_but_a_lost_one_is(network: LocalWorld, tmp_path: Path) -> None:
    """Neither earlier ones nor those made during the run. They explain refusals. A network can be used for several
    runs.
    """
    urls = list(network.urls.values())
    folders = [tmp_path / "first", tmp_path / "second"]
    async with aiohttp.ClientSession() as session:
        before = await book(session, urls[0], "before", 200)
        async with session.post(f"{urls[0]}/v1/points/server1.p2/start", json={"driver_id": "at-it"}) as response:
            assert response.status == 201
        for number, folder in enumerate(folders):
            playing = asyncio.create_task(remote_run(folder, urls, live_nodes=True).play())
            while not (folder / "history.jsonl").exists():
                await asyncio.wait([playing], timeout=0.05)
                assert not playing.done() or playing.result()
            meanwhile = await book(session, urls[0], "meanwhile", 300 + 20 * number)
            await playing
            found = verdicts(folder)
            assert {found[name] for name in ("P1", "P2", "P4", "P5", "P6")} == {Verdict.PASS}
            with closing(sqlite3.connect(folder / "nodes" / "server1.db")) as connection:
                kept = {row[0] for row in connection.execute("SELECT id FROM reservation")}
            assert {before, meanwhile} < kept
    report = build_report(folders[1], audit(folders[1]).to_json())
    assert (report.run.mode, report.verdict) == ("remote", "PASS")
    begun = orjson.loads((folders[1] / "history.jsonl").read_bytes().splitlines()[0])["value"]
    assert abs(begun["civil_start_ms"] - begun["started_ms"]) < 30_000
    lose_a_reservation(folders[0])
    assert audit(folders[0]).promises["P2"].verdict is Verdict.FAIL


@pytest.mark.long
async def test_a_run_after_an_interrupted_one_measures_only_itself(network: LocalWorld, tmp_path: Path) -> None:
    """With drivers who plug in without a reservation, and with crowds."""
    urls = list(network.urls.values())
    first = tmp_path / "first"
    second = tmp_path / "second"
    changes = ["time.duration_s=3", "fleet.classes.0.walk_up_share=0.5", "virtual.crowds_per_hour=36000"]
    playing = asyncio.create_task(remote_run(first, urls, *changes).play())
    while (
        not (first / "history.jsonl").exists()
        or b'"started_ms"' not in (first / "history.jsonl").read_bytes().partition(b"\n")[2]
    ):
        await asyncio.wait([playing], timeout=0.05)
        assert not playing.done()
    playing.cancel()
    await asyncio.wait([playing])
    await remote_run(second, urls, *changes).play()
    assert verdicts(second)["P5"] is Verdict.PASS
    report = build_report(second, audit(second).to_json())
    lines = [orjson.loads(line) for line in (second / "history.jsonl").read_bytes().splitlines()]
    assert sum(node.sessions for node in report.nodes) == report.operations["start"].total.accepted > 0
    assert any(line.get("class") == "crowd" for line in lines)
    earlier = "SELECT status FROM reservation WHERE driver_id NOT LIKE ?"
    statuses: set[str] = set()
    for path in (second / "nodes").glob("*.db"):
        with closing(sqlite3.connect(path)) as connection:
            statuses |= {row[0] for row in connection.execute(earlier, (f"%-{report.run.run_id}",))}
    assert "FULFILLED" in statuses, "the first run has stopped its sessions"
    async with aiohttp.ClientSession() as session:
        await save_export(session, urls[0], tmp_path / "after.db", Pseudonyms(""))
    held = "SELECT count(*) FROM reservation WHERE status IN ('RESERVED', 'ACTIVE') AND driver_id LIKE ?"
    for path, is_held in ((second / "nodes" / "server1.db", True), (tmp_path / "after.db", False)):
        with closing(sqlite3.connect(path)) as connection:
            assert bool(connection.execute(held, (f"%-{report.run.run_id}",)).fetchone()[0]) == is_held


@pytest.mark.long
async def test_a_failed_export_is_named_and_the_other_node_is_released(
    network: LocalWorld, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def failing(session: aiohttp.ClientSession, url: str, path: Path, pseudonyms: Pseudonyms) -> Any:
        if path.stem == "server1":
            raise RemoteError("the export ended early")
        return await save_export(session, url, path, pseudonyms)

    phases: list[str] = []

    def interrupt(progress: Any) -> None:
        phases.append(progress.phase)
        if progress.reserved >= 10 and not playing.cancelling():
            playing.cancel()

    monkeypatch.setattr("sim.worlds.remote.save_export", failing)
    said: list[str] = []
    urls = list(network.urls.values())
    folder = RunFolder(tmp_path / "run")
    changes = [*SHORT, "time.duration_s=60", "fleet.vehicles=1200", "fleet.popularity_zipf_s=0"]
    changes += [f"fleet.classes.{at}.lead_s={{uniform: [3600, 864000]}}" for at in (0, 1)]
    loaded = load_scenario(SCENARIO, changes)
    run = RemoteRun(loaded, folder, "", interrupt, changes=changes, targets=urls, warn=said.extend, head_start_s=1)
    playing = asyncio.create_task(run.play())
    with pytest.raises(RemoteError, match="ended early"):
        await playing
    assert "sessions at server1 could not be released" in "".join(said)
    assert (phases[0], phases[-1]) == ("connecting to the nodes", "exporting the nodes' data")
    async with aiohttp.ClientSession() as session:
        await save_export(session, urls[1], tmp_path / "after.db", Pseudonyms(""))
    with closing(sqlite3.connect(tmp_path / "after.db")) as connection:
        statuses = {status for (status,) in connection.execute("SELECT status FROM reservation")}
    assert "CANCELED" in statuses
    assert not statuses & {"RESERVED", "ACTIVE"}


@pytest.mark.long
async def test_a_search_on_a_large_database_says_before_any_load_that_it_takes_long(
    unused_network: LocalWorld, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(live_steps, "_MANY_EVENTS", 6)
    said: list[str] = []
    plan = CapacityPlan(scenario=Path("short_visits"), mode="remote", targets=list(unused_network.urls.values()))
    live_steps.LivePlayer(plan, load_scenario(plan.scenario).scenario, said.extend)
    assert "each step exports and audits all 6 events" in "".join(said)


_SAVE = """
import asyncio, sys
from pathlib import Path
import aiohttp
from sim.worlds.pseudonyms import Pseudonyms
from sim.worlds.remote import save_export

async def main():
    async with aiohttp.ClientSession() as session:
        await save_export(session, sys.argv[1], Path(sys.argv[2]), Pseudonyms(""))

asyncio.run(main())
"""


async def test_a_database_is_saved_by_a_process_that_has_imported_nothing_else(
    unused_network: LocalWorld, tmp_path: Path
) -> None:
    """The tables are known although no other module of the store is loaded."""
    url = next(iter(unused_network.urls.values()))
    saving = await asyncio.create_subprocess_exec(sys.executable, "-c", _SAVE, url, str(tmp_path / "copy.db"))
    assert await saving.wait() == 0
    with closing(sqlite3.connect(tmp_path / "copy.db")) as copy:
        assert copy.execute("select count(*) from charging_point").fetchone() > (0,)


async def test_targets_that_do_not_match_the_scenario_are_rejected(unused_network: LocalWorld, tmp_path: Path) -> None:
    """Before the run sends any request that changes them."""
    one, other = unused_network.urls.values()
    points = tmp_path / "points.json"
    entry = {"name": "X", "location": {"lat": 1, "lon": 2}, "max_power_w": 1, "connector": "CHADEMO"}
    entries = [{"id": slug, "price_per_kwh_minor": 1, **entry} for slug in ("p1", "elsewhere")]
    points.write_bytes(orjson.dumps({"points": entries}))
    for urls, changes, words in (
        ([one], (), f"there is no server2 among the targets, which are server1 at {one}"),
        ([one, other], ("network.nodes=[server1]",), "the scenario names server1 only"),
        (
            [one, other],
            ("time.scale=60",),
            "the nodes' time runs as fast as the clock, the scenario's 60 times as fast",
        ),
        ([one, other], (f"network.points_files.server1={points}",), "server1 has no elsewhere"),
    ):
        with pytest.raises(DocumentError, match=words):
            await remote_run(tmp_path / "run", urls, *changes).play()
    for urls, words in (
        ([one, one], f"{one} is given twice"),
        ([one, one.replace("127.0.0.1", "localhost")], "are the same node, server1"),
        ([one, refusing.URL], f"{refusing.URL}: cannot be reached"),
    ):
        with pytest.raises(RemoteError, match=words):
            await remote_run(tmp_path / "run", urls).play()
    assert not (tmp_path / "run" / "history.jsonl").exists()


def test_faults_are_rejected(tmp_path: Path) -> None:
    """A remote run has no control over the nodes."""
    faults = "faults=[{at_s: 1, kind: crash, node: server1, for_s: 1}]"
    with pytest.raises(DocumentError, match=r"faults\[0\]\.kind: crash: a remote run injects no faults"):
        remote_run(tmp_path, [refusing.URL], faults)


@pytest.fixture
def keys(tmp_path: Path) -> Path:
    """A file with keys for all nodes."""
    file = tmp_path / "keys.json"
    write_key_file(file, [new_key(Algorithm.EDDSA)], is_new=True)
    return file


@pytest.mark.nightly_for("True")
@pytest.mark.parametrize("minted", [False, True])
@pytest.mark.long
async def test_a_run_on_nodes_that_require_tokens(keys: Path, minted: bool, tmp_path: Path) -> None:
    """With an operator's token for all requests, or one for each driver. No file of the run contains a token."""
    mint = token_issuer(keys, "recarga")
    token = mint(Role.OPERATOR, "op")
    async with own_network(tmp_path, keys) as network:
        urls = list(network.urls.values())
        if not minted:
            for wrong, words in (
                (None, "an operator's token is required"),
                (mint(Role.DRIVER, "ana"), "not an operator's"),
            ):
                with pytest.raises(RemoteError, match=words):
                    await remote_run(tmp_path / "none", urls, credentials=Credentials(wrong)).play()
        credentials = Credentials(None, mint) if minted else Credentials(token)
        await remote_run(tmp_path / "run", urls, *AT_ONCE, credentials=credentials).play()
    found = verdicts(tmp_path / "run")
    assert {found[name] for name in ("P1", "P2", "P4", "P5", "P6")} == {Verdict.PASS}
    lines = [orjson.loads(line) for line in (tmp_path / "run" / "history.jsonl").read_bytes().splitlines()]
    assert {"reserve", "stop"} <= {line["f"] for line in lines if line["type"] == "ok"}
    assert not [line for line in lines if line.get("status") in (401, 403)]
    tokens = [each.removeprefix("Bearer ").encode() for each in credentials.operator.values()]
    for file in (tmp_path / "run").rglob("*"):
        assert file.is_dir() or not any(each in file.read_bytes() for each in tokens)


def test_a_token_is_read_from_a_file_or_the_environment(tmp_path: Path) -> None:
    """An empty file is an error."""
    file = tmp_path / "token"
    file.write_text(" abc\n")
    assert read_token(file, "other") == "abc"
    assert read_token(None, "other") == "other"
    assert read_token(None, None) is None
    file.write_text("\n")
    with pytest.raises(RemoteError, match="contains no token"):
        read_token(file, None)
