"""``recarga capacity``, from its options to its page."""

import asyncio
import json
import signal
import sqlite3
from contextlib import closing
from functools import partialmethod
from pathlib import Path
from typing import Any
from urllib.request import ProxyHandler, Request, build_opener

import pytest

import recarga as package
from nodes.auth.key_file import write_key_file
from nodes.auth.keys import Algorithm, new_key
from nodes.domain import amounts
from sim.runs.run_folder import RunRecord
from sim.studies.outside.seed import is_seed_server
from sim.worlds.process import free_port
from tests.sim.cli.commands import command, free_ports, recarga
from tests.sim.report.chromium import Window, visit
from tests.support.waiting import wait_until

SMALL = ("--step-s", "1", "--set", "network.points_per_node=20", "--start-rate", "10")
ROW_LOCK = ("--set", "network.strategy=row_lock", "--set", "fleet.popularity_zipf_s=10", "--set", "virtual.fsync_ms=5")


@pytest.fixture(scope="module")
def hot(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The folder of a search in which requests meet a locked row."""
    folder = tmp_path_factory.mktemp("capacity") / "out"
    said = recarga("capacity", "short_visits", *SMALL, *ROW_LOCK, "--precision", "1", "--out", folder, "--json")
    assert said.code == 0, said.err
    (folder / "said.json").write_text(json.dumps(said.events))
    return folder


@pytest.mark.slow
def test_json_ends_with_the_capacity_and_its_audited_steps(hot: Path) -> None:
    *events, result = json.loads((hot / "said.json").read_text())
    best = max((step for step in result["steps"] if step["held"]), key=lambda step: step["vehicles_per_s"])
    assert result["capacity"] == {"requests_per_s": best["goodput_per_s"], "vehicles_per_s": best["vehicles_per_s"]}
    assert (result["limited_by"], result["is_lower_bound"]) == ("hot_point", False)
    assert {step["audit"] for step in result["steps"]} == {"PASS"}
    assert [each["folder"] for each in events if each["event"] == "step"] == [
        step["folder"] for step in result["steps"]
    ]
    assert json.loads((hot / "capacity.json").read_text()).items() <= result.items()
    assert recarga("audit", hot / best["folder"]).code == 0


@pytest.mark.long
@pytest.mark.system
def test_the_page_fits_a_phone(hot: Path) -> None:
    for seen in visit(hot / "capacity.html", Window(360), Window(1280, "dark")):
        assert (seen.console, seen.requests, seen.overflow_px) == ([], [], 0)
        assert "a hot point is the limit" in seen.text
        assert "offered" in seen.tip


@pytest.mark.slow
def test_a_broken_promise_is_no_capacity(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def too_much(energy_wh: int, price_per_kwh_minor: int) -> int:
        return amounts.cost_minor(energy_wh, price_per_kwh_minor) + 1

    monkeypatch.setattr("nodes.domain.charging_rules.cost_minor", too_much)
    said = recarga("capacity", *SMALL, "--out", tmp_path / "out")
    assert said.code == 99
    assert said.out.splitlines()[-1] == "No capacity: a promise was broken at 10 vehicles a second."
    assert "P9" in said.out
    result = json.loads((tmp_path / "out" / "capacity.json").read_text())
    assert (result["capacity"], len(result["steps"])) == ({"requests_per_s": None, "vehicles_per_s": None}, 1)
    assert (tmp_path / "out" / "step-01" / "report.html").exists()


@pytest.mark.long
def test_a_program_gets_a_lower_bound_and_what_was_left_out() -> None:
    with pytest.warns(UserWarning) as caught:  # noqa: PT030 - several, compared below
        found = package.capacity("rush_hour", set={"virtual.cpu": "none"}, step_s=1, start_rate=5, max_rate=20)
    assert (found.vehicles_per_s, found.limited_by, found.is_lower_bound) == (20, "none", True)
    assert list(found.steps["vehicles_per_s"]) == [5, 20]
    assert found.report().is_file()
    said = "\n".join(str(each.message) for each in caught)
    for words in ("computing takes no virtual time", "faults are left out", "of the visits outlast a step"):
        assert words in said


@pytest.mark.parametrize(
    ("arguments", "words"),
    [
        (["--step-s", "0"], "--step-s: expected 0.5 to 3,600, found 0"),
        (["--max-rate", "nan"], "--max-rate: expected 1 to 1,000,000, found NaN"),
        (["--start-rate", "50", "--max-rate", "20"], "--start-rate: expected 1 to 20, found 50"),
        (["--mode", "remote"], "expected a --target URL"),
        (["--target", "127.0.0.1:1"], "--target: expected http://"),
        (["--target", "ws://127.0.0.1:1"], "capacity needs nodes"),
        (["station_load"], "can't use a scenario without vehicles"),
        (["supermarket"], "can't use sites with a demand of their own"),
        (["--mode", "local", "--set", "network.strategy=none"], "none happens in virtual runs only"),
    ],
)
def test_bad_options_are_refused_before_any_load(tmp_path: Path, arguments: list[str], words: str) -> None:
    said = recarga("capacity", *arguments, "--out", tmp_path / "out")
    assert (said.code, said.out) == (2, "")
    assert words in said.err
    assert not (tmp_path / "out").exists()


def test_an_unreachable_target_is_an_error_before_any_load(tmp_path: Path) -> None:
    url = f"http://127.0.0.1:{free_port()}"
    said = recarga("capacity", "--target", url, "--out", tmp_path / "out")
    assert (said.code, said.out) == (1, "")
    assert f"{url}: cannot be reached: nothing listens there" in said.err
    assert not (tmp_path / "out").exists()


@pytest.mark.parametrize(
    ("arguments", "words"),
    [
        ({"mode": "model"}, "mode: expected virtual, local or remote"),
        ({"mode": "remote"}, "target: expected a URL"),
        ({"workers": 2}, "workers and engine are for real nodes"),
        ({"mode": "local", "workers": 257}, "workers: expected 1 to 256"),
        ({"precision": 5}, "precision: expected 0.02 to 1"),
    ],
)
def test_bad_arguments_of_a_program_are_refused(arguments: dict[str, Any], words: str) -> None:
    with pytest.raises(package.ScenarioError, match=words):
        package.capacity(**arguments)


def test_a_step_with_a_lost_worker_proves_nothing(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(RunRecord, "end", partialmethod(RunRecord.end, lost_workers=["worker 2"]))
    said = recarga("capacity", *SMALL, "--out", tmp_path / "out")
    assert said.code == 1
    assert "lost worker 2, so this step proves nothing" in said.err


@pytest.mark.slow
def test_a_search_that_runs_out_of_time_names_the_range_that_is_left(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("sim.studies.capacity.search._is_hurried", lambda _: True)
    monkeypatch.setattr("sim.studies.capacity.search._NARROWING_UNTIL_S", 0)
    few = ("--set", "slo=[offered < 80]")
    result = recarga("capacity", *SMALL, *few, "--out", tmp_path / "out", "--json").events[-1]
    assert [(step["vehicles_per_s"], step["held"]) for step in result["steps"]] == [(10, True), (40, False)]
    assert "between 10 and 40 vehicles a second; --start-rate 10 --precision 0.1" in "".join(result["warnings"])


@pytest.mark.slow
def test_a_limit_on_refusals_fails_when_the_points_are_taken(tmp_path: Path) -> None:
    few = ("--set", "network.points_per_node=2", "--set", "slo=[refused < 10]", "--precision", "1")
    result = recarga("capacity", *SMALL, *few, "--out", tmp_path / "out", "--json").events[-1]
    assert result["limited_by"] == "points_taken"


@pytest.mark.slow
def test_a_busy_broker_is_the_limit_although_all_responses_are_quick(tmp_path: Path) -> None:
    slow = ("--set", "network.nodes=3", "--set", "virtual.broker_us=4000", "--precision", "1", "--max-rate", "100")
    result = recarga("capacity", *SMALL, *slow, "--out", tmp_path / "out", "--json").events[-1]
    assert result["limited_by"] == "broker"
    failed = next(step for step in result["steps"] if not step["held"])
    assert failed["failed"] == ["the broker didn't keep up with the gossip"]
    assert failed["busy"]["broker"] >= 0.85 > failed["busy"]["node"]


@pytest.mark.system
def test_a_node_without_usable_points_is_no_seed_server_and_gets_no_points(tmp_path: Path) -> None:
    port = free_ports(1)
    url = f"http://127.0.0.1:{port}"
    point = {"nome": "p1", "localizacao": "Centro", "potencia_maxima": 22, "tipo_conector": "CCS2", "preco_kwh": 2}
    http = build_opener(ProxyHandler({}))
    creation = Request(url, json.dumps(point).encode(), {"Content-Type": "application/json"})
    with command(tmp_path, "node", "--id", "shop", "--port", str(port), "--data", tmp_path) as node:
        node.wait_for_line(str(port))
        http.open(creation, timeout=30).close()  # this route takes no coordinates
        assert not asyncio.run(is_seed_server(url))
        said = recarga("capacity", "--target", url, "--out", tmp_path / "out")
        with http.open(f"{url}/v1/points", timeout=30) as response:
            assert len(json.load(response)["items"]) == 1
    assert said.code == 1
    assert "shop has no points with coordinates" in said.err


LAX = "slo=[p99(latency_ms) < 60000]"


@pytest.mark.long
@pytest.mark.system
def test_a_notebook_measures_local_nodes() -> None:
    async def cell() -> package.Capacity:
        return package.capacity(mode="local", set={"slo": ["p99(latency_ms) < 60000"]}, step_s=2, max_rate=2, workers=2)

    found = asyncio.run(cell())
    assert (found.vehicles_per_s, found.limited_by) == (2, "none")
    assert 0 < found.steps["generator_busy_share"][0] <= 1
    assert "--workers 2" in json.loads((found.folder / "capacity.json").read_text())["command"]


@pytest.mark.long
@pytest.mark.system
@pytest.mark.parametrize("moment", ["history.jsonl", "nodes/shop.db"], ids=["during the load", "during the export"])
@pytest.mark.nightly_for("during the load")
def test_a_node_with_tokens_is_left_without_bookings_after_ctrl_c(tmp_path: Path, moment: str) -> None:
    """The second step is interrupted, so it meets the data of the first."""
    keys = tmp_path / "keys.json"
    port = free_ports(1)
    out = tmp_path / "out"
    write_key_file(keys, [new_key(Algorithm.EDDSA)], is_new=True)
    points = Path(__file__).parents[3] / "data" / "server1.yaml"
    serving = ("node", "--id", "shop", "--port", str(port), "--data", tmp_path, "--points", points, "--auth-keys", keys)
    asking = ("--target", f"http://127.0.0.1:{port}", "--auth-keys", keys, "--set", LAX, "--out", out, "--json")
    with command(tmp_path, *serving) as node:
        node.wait_for_line(str(port))
        with command(tmp_path, "capacity", *asking, "--step-s", "1", "--start-rate", "5") as search:
            first = json.loads(search.wait_for_line('"event":"step"'))
            file = out / "step-02" / moment
            wait_until(lambda: file.exists() and (moment.endswith(".db") or file.stat().st_size > 20_000))
            search.process.send_signal(signal.SIGINT)
            said = search.end()
        with closing(sqlite3.connect(tmp_path / "shop.db")) as database:
            query = "SELECT status FROM reservation UNION SELECT status FROM session"
            statuses = {status for (status,) in database.execute(query)}
    assert (said.code, said.events[-1]["message"]) == (1, "interrupted before the capacity was found")
    assert (first["audit"], first["busy"]["node_id"]) == ("PASS", "shop")
    assert "CANCELED" in statuses
    assert not statuses & {"RESERVED", "ACTIVE"}
