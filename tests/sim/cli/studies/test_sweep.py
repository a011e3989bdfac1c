"""``recarga sweep`` and ``recarga compare`` from the outside: exit codes, resuming, workers and clusters that die."""

import json
import os
import signal
import time
from pathlib import Path

import pytest

from tests.sim.cli.commands import PATIENCE_S, Said, command, recarga, running
from tests.sim.studies.experiments.made import QUICK, scenario_file
from tests.support.waiting import wait_until

pytestmark = pytest.mark.slow

BUSY = QUICK.replace("duration_s: 600", "duration_s: 1200").replace("rate_per_h: 60", "rate_per_h: 200")
"""About a second of CPU per replication."""
ARGUMENTS = ("--replications", "2", "--workers", "2", "--out", "out", "--json")
RATES = ("--set", "fleet.rate_per_h=60,120")


@pytest.fixture(autouse=True)
def elsewhere(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Commands write to the folder ``runs`` of the current one."""
    monkeypatch.chdir(tmp_path)


@pytest.mark.long
def test_a_sweep_leaves_its_report_and_is_not_played_twice(tmp_path: Path) -> None:
    """Every run is audited; the second time nothing is left to do, and the report is the same."""
    path = scenario_file(tmp_path)
    with command(tmp_path, "sweep", path, *RATES, *ARGUMENTS) as sweeping:
        said = sweeping.end()
    assert said.code == 0, said.err
    *steps, result = said.events
    assert [step["event"] for step in steps] == ["replication"] * 4
    assert sorted((step["cell"], step["seed"]) for step in steps) == [(0, 1), (0, 2), (1, 1), (1, 2)]
    assert steps[-1]["left_s"] == 0
    assert (result["verdict"], result["runs"], result["reused"]) == ("PASS", 4, 0)
    folder = tmp_path / "out"
    report = json.loads((folder / "sweep.json").read_bytes())
    first = report["cells"][0]["runs"][0]
    assert (folder / first["report"]).read_text().startswith("<!doctype html>")
    assert first["command"] == f"recarga run {path} --set fleet.rate_per_h=60 --seed 1"
    again = recarga("sweep", path, *RATES, *ARGUMENTS).events
    assert [event["event"] for event in again] == ["result"]
    assert again[0]["reused"] == 4
    after = json.loads((folder / "sweep.json").read_bytes())
    assert after["cells"] == report["cells"]
    assert recarga(*first["command"].split()[1:], "--out", "rebuilt").code == 0
    rebuilt = json.loads((tmp_path / "rebuilt" / "report.json").read_bytes())
    assert rebuilt["run"]["trace_hash"] == first["trace_hash"], "the printed command plays the same run"


@pytest.mark.long
@pytest.mark.usefixtures("sweeps_in_process")
def test_a_killed_sweep_goes_on_where_it_was(tmp_path: Path) -> None:
    """What is on disk counts; its workers do not outlive it; and the end is that of one which was never killed."""
    path = scenario_file(tmp_path, BUSY)
    words = ("sweep", path, "--set", "fleet.rate_per_h=100,200", "--replications", "3", "--workers", "2", "--json")
    with command(tmp_path, *words, "--out", "killed") as sweeping:
        sweeping.wait_for_line('"replication"')
        workers = sweeping.children()
        assert workers
        sweeping.process.kill()
        sweeping.process.wait(PATIENCE_S)
    wait_until(lambda: not running(workers))
    kept = len(list((tmp_path / "killed" / "results").glob("*.json")))
    assert 1 <= kept < 6
    *steps, result = recarga(*words, "--out", "killed").events
    assert (len(steps), result["reused"], result["runs"]) == (6 - kept, kept, 6)
    assert recarga(*words, "--out", "whole").code == 0
    one, other = (json.loads((tmp_path / name / "sweep.json").read_bytes())["cells"] for name in ("killed", "whole"))
    assert one == other


@pytest.mark.long
@pytest.mark.nightly
def test_a_worker_that_is_killed_does_not_end_the_sweep(tmp_path: Path) -> None:
    """Its replication is played again by another."""
    path = scenario_file(tmp_path, BUSY)
    with command(
        tmp_path, "sweep", path, "--replications", "4", "--workers", "2", "--json", "--out", "out"
    ) as sweeping:
        sweeping.wait_for_line('"replication"')
        victim = sweeping.children()[0]
        os.kill(victim, signal.SIGKILL)
        said = sweeping.end()
    assert said.code == 0, said.err
    assert said.events[-1]["runs"] == 4
    assert {event["verdict"] for event in said.events[:-1]} == {"PASS"}


@pytest.mark.long
@pytest.mark.fresh_python
def test_ctrl_c_ends_a_sweep_and_says_how_to_go_on(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """At once, with all its workers and their temporary folders, and without a traceback."""
    scratch = tmp_path / "scratch"
    scratch.mkdir()
    monkeypatch.setenv("TMPDIR", str(scratch))
    path = scenario_file(tmp_path, BUSY)
    with (
        command(tmp_path, "sweep", path, "--replications", "50", "--json", "--out", "out") as sweeping,
    ):
        sweeping.wait_for_line('"replication"')
        workers = sweeping.children()
        begun_s = time.monotonic()
        sweeping.process.send_signal(signal.SIGINT)
        said = sweeping.end()
    assert said.code == 1
    assert "the same command goes on" in said.err
    assert "Traceback" not in said.err
    assert time.monotonic() - begun_s < PATIENCE_S / 4
    wait_until(lambda: not running(workers))
    assert not list(scratch.iterdir())


@pytest.mark.parametrize(
    ("words", "expected"),
    [
        (("--set", "fleet.rate_per_h=5..1"), "a range that rises"),
        (("--set", "fleet.rate_per_h=1,-1"), "fleet.rate_per_h"),
        (("--set", "fleet.speed=1,2"), "fleet.speed"),
        (("--set", "fleet.rate_per_h"), "expected path.to.key"),
        (("--measure", "luck"), "there is no such figure"),
        (("--warm-up", "soon"), "expected mser5, none, seconds from 0, or a duration"),
        (("--warm-up", "600"), "expected less than time.duration_s, which is 600 s"),
        (("--mode", "model", "--set", "virtual.latency_ms=1,100"), "virtual.latency_ms: has no effect without nodes"),
        (("--mode", "model", "--set", "client.retries_max=1,2"), "client.retries_max: has no effect without nodes"),
        (("--engine", "cloud"), "expected local, or dask://host:port"),
    ],
)
def test_what_cannot_be_meant_ends_before_anything_is_played(
    tmp_path: Path, words: tuple[str, ...], expected: str
) -> None:
    """Exit code 2, one line, no folder."""
    out = tmp_path / "out"
    said = recarga("sweep", scenario_file(tmp_path), *words, "--out", out)
    assert said.code == 2
    assert expected in said.err
    assert not (out / "sweep.json").exists()


def test_a_folder_that_holds_a_run_is_not_made_a_sweep(tmp_path: Path) -> None:
    """Nobody's run is mixed with something else."""
    (tmp_path / "run").mkdir()
    (tmp_path / "run" / "history.jsonl").write_text("")
    said = recarga("sweep", scenario_file(tmp_path), "--out", tmp_path / "run")
    assert said.code == 1
    assert "holds a run, not a sweep" in said.err


@pytest.mark.parametrize("file", ["sweep.csv", "results/notes.json", "reports/2025.html"])
def test_files_of_somebody_else_are_not_overwritten(tmp_path: Path, file: str) -> None:
    """Exit code 1, and nothing is added either."""
    out = tmp_path / "out"
    (out / file).parent.mkdir(parents=True)
    (out / file).write_text("mine")
    before = sorted(out.rglob("*"))
    said = recarga("sweep", scenario_file(tmp_path), "--out", out)
    assert (said.code, said.err) == (
        1,
        f"recarga: {out}: is not empty; a sweep needs a new or empty folder, or its own\n",
    )
    assert sorted(out.rglob("*")) == before


@pytest.mark.usefixtures("sweeps_in_process")
def test_the_folder_of_another_sweep_is_not_overwritten(tmp_path: Path) -> None:
    """Neither by another scenario nor by another mode; but the sweep itself may go on, with more values and replications."""
    path = scenario_file(tmp_path)
    out = tmp_path / "out"
    options = ("--workers", "1", "--keep-reports", "none", "--out", out)

    def swept(points: str, replications: int, *words: str) -> Said:
        setting = f"network.points_per_node={points}"
        return recarga("sweep", path, "--set", setting, "--replications", str(replications), *options, *words)

    assert swept("2,3", 1, "--mode", "model").code == 0
    report = (out / "sweep.json").read_bytes()
    for said in (swept("2,3", 1), swept("2,3", 1, "--mode", "model", "--set", "fleet.rate_per_h=30")):
        assert said.code == 1
        assert "holds the sweep of another scenario or mode" in said.err
    assert (out / "sweep.json").read_bytes() == report
    assert "2 of the results are from earlier sweeps" in swept("1..3", 2, "--mode", "model").out


@pytest.mark.usefixtures("sweeps_in_process")
def test_a_sweep_of_the_scenarios_own_section(tmp_path: Path) -> None:
    """Without an option."""
    text = QUICK + "sweep: {set: {fleet.rate_per_h: 30..60:30}, replications: 1}\n"
    said = recarga("sweep", scenario_file(tmp_path, text), "--json")
    assert said.code == 0, said.err
    (folder,) = (tmp_path / "runs").iterdir()
    assert folder.name.startswith("quick-sweep-")
    report = json.loads((folder / "sweep.json").read_bytes())
    assert [cell["settings"] for cell in report["cells"]] == [{"fleet.rate_per_h": rate} for rate in (30, 60)]


def test_two_runs_are_compared_and_a_regression_has_its_exit_code(tmp_path: Path) -> None:
    """For the CI of who uses it: 99 only where it is asked for."""
    path = scenario_file(tmp_path, QUICK.replace("points_per_node: 2", "points_per_node: 6"))
    for name, points in (("good", 30), ("bad", 1)):
        made = recarga(
            "run",
            path,
            "--set",
            f"network.points_per_node={points}",
            "--set",
            "fleet.rate_per_h=3000",
            "--set",
            "fleet.classes.0.patience_s=0",
            "--out",
            tmp_path / name,
        )
        assert made.code == 0, made.err
    good = tmp_path / "good"
    bad = tmp_path / "bad"
    assert recarga("compare", good, bad).code == 0
    said = recarga("compare", good, bad, "--fail-on-regression", "--json")
    assert said.code == 99
    result = said.events[-1]
    assert result["regressed"]
    assert ["quick", "unserved:visit:class.car"] in result["regressions"]
    back = recarga("compare", bad, good, "--json").events[-1]
    assert back["regressions"] == [], "better is no regression"
    same = recarga("compare", good, good, "--fail-on-regression")
    assert (same.code, same.out.splitlines()[-1][:5]) == (0, "SAME:")
    page = tmp_path / "comparison.html"
    written = recarga("compare", good, bad, "--out", page)
    results = page.with_name("comparison-results")
    assert (written.code, written.err) == (0, f"junit.xml and summary.md: {results}\npage: {page}\n")
    assert 'href="good/report.html"' in page.read_text()
    nothing = recarga("compare", good, tmp_path / "nowhere")
    assert nothing.code == 1
    assert "holds neither a run" in nothing.err


def test_two_runs_of_different_scenarios_are_said_to_differ(tmp_path: Path) -> None:
    """A change of figures may come from there; and a limit that no longer holds is a regression."""
    path = scenario_file(tmp_path)
    assert recarga("run", path, "--out", tmp_path / "one").code == 0
    limit = ("--set", "slo=[offered < 1]")
    assert recarga("run", path, "--set", "network.points_per_node=3", *limit, "--out", tmp_path / "other").code == 99
    found = recarga("compare", tmp_path / "one", tmp_path / "other", "--tolerance", "10", "--fail-on-regression")
    assert found.code == 99
    assert "they differ at network.points_per_node" in " ".join(found.out.split())
    assert "fails, and did not before: The limit offered < 1 does not hold" in " ".join(found.out.split())
    assert recarga("compare", tmp_path / "other", tmp_path / "other", "--fail-on-regression").code == 0


@pytest.mark.usefixtures("sweeps_in_process")
def test_a_comparison_says_which_side_ran_without_nodes(tmp_path: Path) -> None:
    """Its latencies and faults are missing for that reason, not by a change."""
    path = scenario_file(tmp_path)
    for name, mode in (("virtual", "virtual"), ("model", "model")):
        assert recarga("run", path, "--mode", mode, "--out", tmp_path / name).code == 0
        words = ("--mode", mode, "--replications", "1", "--workers", "1", "--keep-reports", "none")
        assert recarga("sweep", path, *words, "--out", tmp_path / f"{name}-sweep").code == 0
    for kind in ("", "-sweep"):
        virtual = tmp_path / f"virtual{kind}"
        model = tmp_path / f"model{kind}"
        assert "after: a run without nodes" in recarga("compare", virtual, model).out
        assert "without nodes" not in recarga("compare", model, model).out
        assert recarga("compare", model, virtual, "--json").events[-1]["without_nodes"] == ["before"]


@pytest.mark.usefixtures("sweeps_in_process")
def test_what_has_no_effect_without_nodes_is_said(tmp_path: Path) -> None:
    """Faults of the scenario do not happen then, which is no reason to leave them out of it."""
    faults = QUICK + "faults: [{kind: crash, node: server1, at_s: 60, for_s: 60}]\nvirtual: {latency_ms: 100}\n"
    path = scenario_file(tmp_path, faults)
    sweep = ("sweep", path, "--mode", "model", "--replications", "1", "--workers", "1", "--keep-reports", "none")
    for words in (("run", path, "--mode", "model", "--out", tmp_path / "run"), (*sweep, "--out", tmp_path / "sweep")):
        said = recarga(*words)
        assert said.code == 0
        assert "these parts of the scenario have no effect: faults, virtual" in said.err
    page = (tmp_path / "run" / "report.html").read_text()
    assert "Faults of the scenario (no nodes)" in page
    assert json.loads((tmp_path / "run" / "report.json").read_bytes())["run"]["ignored"] == ["faults", "virtual"]
    assert "no effect" not in recarga("run", path, "--out", tmp_path / "virtual").err


@pytest.mark.usefixtures("sweeps_in_process")
def test_a_setting_that_is_given_twice_is_a_warning(tmp_path: Path) -> None:
    """The last value counts, as ever."""
    words = ("--set", "network.points_per_node=3", "--set", "network.points_per_node=4", "--mode", "model")
    said = recarga("run", scenario_file(tmp_path), *words, "--out", tmp_path / "run")
    assert (said.code, said.err) == (
        0,
        "warning: network.points_per_node is set more than once; the last value counts\n",
    )
    said = recarga(
        "sweep", scenario_file(tmp_path), *words, "--replications", "1", "--workers", "1", "--out", tmp_path / "s"
    )
    assert said.code == 0
    assert "for several values write --set network.points_per_node=3,4" in " ".join(said.err.split())


def _replay(folder: Path, file_format: str) -> Path:
    (folder / "acn.csv").write_text(
        "arrival,departure,delivered_energy (kWh),station_id\n2026-05-04 07:01:00+00:00,2026-05-04 07:11:00+00:00,1,A\n"
    )
    fleet = f"fleet: {{replay: {{path: acn.csv, format: {file_format}}}}}"
    return scenario_file(folder, f"name: x\ntime: {{duration_s: 600}}\n{fleet}\nslo: [served_share >= 95 %]\n")


ONCE = ("--replications", "1", "--workers", "1", "--keep-reports", "none", "--out", "out")


@pytest.mark.parametrize(("file_format", "mode"), [("auto", "model"), ("auto", "virtual"), ("acn", "virtual")])
def test_a_sweep_over_points_that_a_replay_ignores_is_an_error(tmp_path: Path, file_format: str, mode: str) -> None:
    said = recarga(
        "sweep", _replay(tmp_path, file_format), "--mode", mode, "--set", "network.points_per_node=4,8", *ONCE
    )
    assert said.code == 2
    assert "one point per recorded station" in said.err
    assert "vary network.sites.0.chargers.count" in said.err
    assert not (tmp_path / "out").exists()


@pytest.mark.usefixtures("sweeps_in_process")
def test_a_setting_with_an_effect_in_some_cells_is_swept(tmp_path: Path) -> None:
    grid = ("--set", "fleet.rate_per_h=60,null", "--set", "fleet.vehicles=2,4")
    assert recarga("sweep", scenario_file(tmp_path), "--mode", "model", *grid, *ONCE).code == 0


@pytest.mark.parametrize("mode", ["model", "virtual"])
def test_only_a_report_with_nodes_cites_their_databases(tmp_path: Path, mode: str) -> None:
    assert recarga("run", scenario_file(tmp_path), "--mode", mode, "--out", "run").code == 0
    assert ("database" in (tmp_path / "run" / "report.html").read_text().lower()) == (mode == "virtual")


@pytest.mark.long
@pytest.mark.usefixtures("sweeps_in_process")
def test_the_table_of_strategies_leads_with_double_bookings_goodput_and_p99() -> None:
    """By p99 alone, ``row_lock`` would look best. The double bookings are those of a single run's audit."""
    changes = ("virtual.crowd_size=16", "time.duration_s=120")
    words = [word for change in changes for word in ("--set", change)]
    options = ("--set", "network.strategy=mailbox,row_lock,none", "--replications", "2", "--workers", "1")
    said = recarga("sweep", "strategies", *words, *options, "--out", "out")
    (header,) = (line for line in said.out.splitlines() if "reserve p99 with errors" in line)
    titles = "strategy runs double bookings decided reservations reserve p99 with errors"
    assert header.split() == titles.split()
    assert "BRL" not in said.out
    assert "of the requests to reserve got no decision with strategy row_lock" in said.out
    assert "Only “none” booked a point twice" in said.out
    assert "all with the strategy “none”. That is expected" in said.out
    assert said.code == 99
    recarga("run", "strategies", *words, "--set", "network.strategy=none", "--out", "run")
    single = json.loads(Path("run/report.json").read_text())
    figures = json.loads(Path("out/sweep.json").read_text())["cells"][2]["runs"][0]["figures"]
    assert figures["double_bookings"] == single["promises"]["P1"]["double_bookings"] > 0
