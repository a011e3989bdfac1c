"""P11: what stations have counted, against what is billed."""

import shutil
import sqlite3
from collections.abc import Callable
from contextlib import closing
from pathlib import Path
from types import SimpleNamespace as Record
from typing import Any

import orjson
import pytest

from sim.audit import Verdict, audit
from sim.audit.stations.p11_energy import _is_for_a_car_that_stayed
from sim.runs.run_folder import RunFolder
from sim.runs.virtual_run import VirtualRun
from sim.scenario.load import load_scenario

_PLAIN = ["network.stations.reserve_share=0", "network.stations.quirks=[]", "network.stations.idle_share=0"]
_SMALL = ["time.duration_s=3600", "network.nodes=1", "fleet.vehicles=1", *_PLAIN]


@pytest.fixture(scope="module")
def played(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A run with one station, in which nothing breaks."""
    folder = RunFolder(tmp_path_factory.mktemp("stations") / "run")
    VirtualRun(load_scenario(Path("scenarios/stations.yaml"), _SMALL), folder, "test", lambda _: None).play()
    return folder.path


@pytest.fixture
def folder(played: Path, tmp_path: Path) -> Path:
    return Path(shutil.copytree(played, tmp_path / "run"))


def change(folder: Path, how: Callable[[dict[str, Any]], object]) -> None:
    """Change what the stations have recorded."""
    path = folder / "stations.json"
    content = orjson.loads(path.read_bytes())
    how(content)
    path.write_bytes(orjson.dumps(content))


def longest(content: dict[str, Any]) -> dict[str, Any]:
    """Return the transaction with the most energy."""
    found: dict[str, Any] = max(
        content["stations"][0]["transactions"], key=lambda each: each["end_wh"] - each["start_wh"]
    )
    return found


def checks(folder: Path) -> set[str]:
    return {violation.check for violation in audit(folder).promises["P11"].violations}


def test_a_correct_run_passes(folder: Path) -> None:
    found = audit(folder)
    assert found.verdict is Verdict.PASS, found.to_json()
    assert found.promises["P11"].verdict is Verdict.PASS
    assert found.promises["P11"].checked > 3


def test_without_stations_there_is_no_data(folder: Path) -> None:
    (folder / "stations.json").unlink()
    promise = audit(folder).promises["P11"]
    assert (promise.verdict, promise.note) == (Verdict.NO_DATA, "there were no charging stations")


@pytest.mark.parametrize(
    ("how", "expected"),
    [
        (lambda content: longest(content).update(end_wh=longest(content)["end_wh"] + 1), "billed-less"),
        (lambda content: longest(content).update(end_wh=longest(content)["end_wh"] - 1), "billed-more"),
        (lambda content: content["stations"][0]["transactions"].remove(longest(content)), "never-charged"),
        (lambda content: content["cards"].update({longest(content)["card"]: "somebody"}), "wrong-driver"),
        (lambda content: content["stations"][0].update(undelivered=2), "undelivered"),
        (lambda content: content["stations"][0].update(unwarned=["[2,"]), "no-warning"),
    ],
)
def test_a_difference_is_reported(folder: Path, how: Callable[[dict[str, Any]], object], expected: str) -> None:
    """To the watt-hour."""
    change(folder, how)
    assert checks(folder) == {expected}


def test_a_transaction_without_a_session_is_reported(folder: Path) -> None:
    """Its energy is nobody's."""
    more = {"id": "another", "start_wh": 1, "end_wh": 2}
    change(folder, lambda content: content["stations"][0]["transactions"].append(longest(content) | more))
    assert checks(folder) == {"not-billed"}


def test_a_second_session_is_reported_even_if_it_bills_nothing(folder: Path) -> None:
    with closing(sqlite3.connect(folder / "nodes" / "server1.db")) as database, database:
        columns = [row[1] for row in database.execute("pragma table_info(session)")]
        values = ", ".join(
            {"id": "id || '0'", "energy_wh": "0", "cost_minor": "0", "transaction_id": "'0'"}.get(name, name)
            for name in columns
        )
        longest_first = "where station_id is not null order by energy_wh desc limit 1"
        database.execute(f"insert into session ({', '.join(columns)}) select {values} from session {longest_first}")
    assert checks(folder) == {"second-session"}


def test_what_a_station_has_forgotten_needs_no_bill(folder: Path) -> None:
    """But nothing more than it has counted may be billed."""
    change(folder, lambda content: longest(content).update(end_wh=longest(content)["end_wh"] + 500, is_forgotten=True))
    assert checks(folder) == set()
    change(folder, lambda content: longest(content).update(end_wh=longest(content)["end_wh"] - 501))
    assert checks(folder) == {"billed-more"}


@pytest.mark.parametrize(
    ("stop", "sampled_more_wh", "counted_more_wh", "expected"),
    [
        ("withheld", 0, 500, set()),
        ("withheld", 1, 500, {"billed-less"}),
        ("withheld", -1, 0, {"billed-more"}),
        ("uncertain", 0, 500, set()),
        ("uncertain", -500, 0, set()),
        ("uncertain", -1, 1, {"billed-less"}),
    ],
)
def test_without_a_stop_what_the_station_reported_is_due(
    folder: Path, stop: str, sampled_more_wh: int, counted_more_wh: int, expected: set[str]
) -> None:
    """To the watt-hour. The amounts are relative to the bill."""

    def withhold(content: dict[str, Any]) -> None:
        found = longest(content)
        sampled_wh = found["end_wh"] - found["start_wh"] + sampled_more_wh
        found.update(stop=stop, sampled_wh=sampled_wh, end_wh=found["end_wh"] + counted_more_wh)

    change(folder, withhold)
    assert checks(folder) == expected


def test_a_remote_stop_of_an_active_session_is_reported(folder: Path) -> None:
    """The station's report is what ends the session, so nothing at the node had asked for the stop."""
    change(folder, lambda content: [each.update(reason="Remote") for each in content["stations"][0]["transactions"]])
    with closing(sqlite3.connect(folder / "nodes" / "server1.db")) as database, database:
        remote = "json_set(data, '$.stop_reason', 'Remote')"
        database.execute(f"update journal set data = {remote} where data ->> 'stop_reason' is not null")
    assert checks(folder) == {"stopped-unasked"}


@pytest.mark.parametrize(
    ("noted", "expected"),
    [
        ({"free_at": [1, 1]}, {"point-blocked"}),
        ({"unasked_from": [1, 10_000]}, {"stop-not-repeated"}),
        ({"unasked_from": [1, 1], "stops_before": 1}, {"stop-not-repeated"}),
        ({"unasked_from": [1, 1], "stops_before": 0}, set()),
    ],
)
def test_a_session_ends_with_its_charge(folder: Path, noted: dict[str, Any], expected: set[str]) -> None:
    """The point has version 1 before the session, and less than 10,000 after it."""
    change(folder, lambda content: longest(content).update(noted))
    assert checks(folder) == expected


@pytest.mark.parametrize(
    ("reason", "starts", "is_excused"),
    [
        ("DeAuthorized", [("ana", 60_000, 0), ("bia", 30_000, 0)], True),
        ("Local", [("ana", 60_000, 0), ("bia", 30_000, 0)], False),
        ("DeAuthorized", [("ana", 60_000, 0), ("ana", 30_000, 0)], False),
        ("DeAuthorized", [("ana", 900_001, 0), ("bia", 30_000, 0)], False),
        ("DeAuthorized", [("ana", 60_000, 500), ("bia", 30_000, 0)], False),
    ],
    ids=["two failed starts", "charge not refused", "one driver", "one start long ago", "one start has charged"],
)
def test_nobody_pays_only_for_a_refused_charge_after_the_failed_starts_of_two_drivers(
    folder: Path, reason: str, starts: list[tuple[str, int, int]], is_excused: bool
) -> None:
    change(folder, lambda content: longest(content).update(reason=reason))
    with closing(sqlite3.connect(folder / "nodes" / "server1.db")) as database, database:
        (charge,) = database.execute(
            "select id from session where station_id is not null order by energy_wh desc limit 1"
        ).fetchone()
        database.execute("update session set driver_id = 'card:A1', id_tag = 'A1' where id = ?", [charge])
        columns = [row[1] for row in database.execute("pragma table_info(session)")]
        for number, (driver, earlier_ms, energy_wh) in enumerate(starts):
            changed = {
                "id": f"id || '{number}'",
                "driver_id": f"'{driver}'",
                "started_ms": f"started_ms - {earlier_ms}",
                "energy_wh": str(energy_wh),
                "station_id": "null",
                "transaction_id": "null",
            }
            values = ", ".join(changed.get(name, name) for name in columns)
            database.execute(f"insert into session select {values} from session where id = ?", [charge])
    assert ("wrong-driver" not in checks(folder)) == is_excused


@pytest.mark.parametrize(
    ("changed", "is_excused"),
    [
        ({}, True),
        ({"station_id": "cp1"}, False),
        ({"card": "A1"}, False),
        ({"ended_ms": 999}, False),
        ({"reason": "Local"}, False),
        ({"left_ms": 900}, False),
        ({"visitor": "bia"}, False),
    ],
)
def test_only_a_running_start_by_app_pays_for_a_car_that_stayed_through_a_restart(changed, is_excused) -> None:
    facts = {
        "station_id": None,
        "card": "APP1",
        "ended_ms": 2_000,
        "reason": "Reboot",
        "left_ms": None,
        "visitor": "ana",
    }
    facts = Record(**facts | changed)
    earlier = Record(point="p", visitor=facts.visitor, reason=facts.reason, left_ms=facts.left_ms)
    charge = Record(point="p", visitor="ana", card=facts.card, start_ms=1_000, clock_skew_ms=0)
    stations = Record(cards={"A1": "rui"}, transactions=[earlier])
    run = Record(stations=stations, events_of=lambda _: [Record(data={"station_id": facts.station_id})])
    assert _is_for_a_car_that_stayed(run, charge, Record(ended_ms=facts.ended_ms)) == is_excused
