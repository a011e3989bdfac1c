"""A run says what put its promises to the test, and its control run shows that they could have been broken."""

import asyncio
import json
import re
from pathlib import Path

import pytest

from sim.engine.processes.child import Child
from sim.runs.virtual_run import VirtualRun
from sim.worlds.virtual.strategies.unserialised import Unserialised
from tests.sim.cli.commands import recarga
from tests.support.manual import blocks, missing

pytestmark = pytest.mark.slow

CALM = """\
name: race
time: {start: 2026-05-04 17:00, time_zone: America/Recife, duration_s: 120}
network: {nodes: 2, points_per_node: 2}
fleet: {vehicles: 4, classes: [{stay_s: 300, lead_s: 60}]}
"""
CROWDS = "virtual: {crowds_per_hour: 120, crowd_size: 8, fsync_ms: 100}\n"
WATCHERS = """\
name: race
time: {duration_s: 60}
network: {nodes: 1, points_per_node: 1}
fleet:
  vehicles: 4
  classes:
    - {watch_share: 1, walk_up_share: 0, no_show_share: 0, cancel_share: 0, overstay_share: 0, lateness_s: 0,
       lead_s: 0, stay_s: 600, wanted_wh: 1000, patience_s: 1200}
"""


@pytest.fixture(autouse=True)
def _elsewhere(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.fixture(autouse=True)
def _one_core(monkeypatch):
    """Play control runs in this process, because starting a worker takes longer than most of them."""
    monkeypatch.setattr("sim.cli.run.control.usable_cores", lambda: 1)


@pytest.fixture
def workers(_one_core, monkeypatch):
    """Give the command a second core, and return the list of the worker processes that it starts."""
    started = []

    def start(module):
        started.append(Child(module))
        return started[-1]

    monkeypatch.setattr("sim.cli.run.control.usable_cores", lambda: 2)
    monkeypatch.setattr("sim.cli.run.control.Child", start)
    return started


def run(scenario, *options, out="r"):
    if "\n" in scenario:
        Path("race.yaml").write_text(scenario)
        scenario = "race.yaml"
    said = recarga("run", scenario, "--out", out, *options)
    return said, json.loads(Path(out, "report.json").read_bytes())


def summary_lines(printed):
    """Without the lines of progress, which a terminal replaces by a bar."""
    return [line for line in printed.splitlines() if not line.startswith(("starting", "driving", "control run"))]


def test_a_run_without_a_race_says_so_and_its_control_warns():
    said, report = run(CALM, "--control", "--details")
    assert (said.code, report["races"]["count"], report["control"]["double_bookings"]) == (0, 0, 0)
    assert re.findall(r"(P\d+) .* not tested +no two drivers raced for a point: set fleet.crowds", said.out) == [
        "P1",
        "P5",
    ]
    assert "WARNING: The control run has no double booking" in said.out
    assert re.search("P4 .* not tested +no request was repeated", said.out)
    page = Path("r/report.html").read_text()
    assert "no two drivers raced for a point: set fleet.crowds" in page
    assert "no charger was booked twice" not in page
    assert report["promises"]["P1"]["verdict"] == "PASS", "programs read the same verdict as before"
    kept = set(re.findall(r"(P\d+) .*  PASS  ", said.out.rpartition(" P1 ")[2]))
    assert f"kept the {len(kept)} promises that this run tested" in said.out.splitlines()[-1]


@pytest.mark.parametrize(
    ("more", "promises"),
    [
        (CROWDS, ["P1", "P5"]),
        ("faults: [{at_s: 30, kind: crash, node: server1, for_s: 5}]", ["P7"]),
        ("virtual: {repeat_share: 1}", ["P4"]),
        ("virtual: {crowds_per_hour: 120, limits: {requests_max: 1}}", ["P10"]),
    ],
    ids=["races", "crash", "repeats", "overload"],
)
def test_the_key_that_is_named_puts_the_promise_to_the_test(more, promises):
    before = run(CALM, out="before")[1]
    after = run(CALM + more, out="after")[1]
    for name in promises:
        challenge = before["promises"][name]["challenge"]
        assert challenge["count"] == 0
        assert challenge["key"].rpartition(".")[2].replace("=", ": ") in more
        assert after["promises"][name]["challenge"]["count"] > 0


def test_the_control_run_has_the_double_bookings_of_the_run_without_locking():
    said, report = run(CALM + CROWDS, "--control")
    races = report["races"]
    control = report["control"]
    # A commit takes longer than any crowd, so without the mailbox all eight get a free window.
    assert control["double_bookings"] == 7 * races["won"] > 0
    assert f"Without the mailbox, the same run has {control['double_bookings']} double bookings." in said.out
    assert (said.code, said.out.splitlines()[-1][:11], "WARNING" in said.out) == (0, "PASS: race:", False)

    failed, alone = run(*control["command"].split()[2:], out="alone")
    assert (failed.code, alone["promises"]["P1"]["double_bookings"]) == (99, control["double_bookings"])
    first, *_, last = summary_lines(failed.out)
    assert (first[:8], last[:11]) == ("FAIL  P1", "FAIL: race:")
    page = Path("alone/report.html").read_text()
    assert page.index("Requests by kind") < page.index("Were the drivers served?")

    recarga("report", "r")
    page = Path("r/report.html").read_text()
    assert (
        page.index(" at once</h3>")
        < page.index("first double booking of the control run")
        < page.index("Were the drivers served?")
    )


def test_a_control_run_that_ends_early_says_so_and_keeps_the_verdict(monkeypatch):
    take = Unserialised.take

    async def take_or_fail(self, actor, envelope):
        if len(actor.point.reservations) > 1:
            asyncio.get_running_loop().call_soon(int, "no number")
        await take(self, actor, envelope)

    monkeypatch.setattr(Unserialised, "take", take_or_fail)
    said, report = run(CALM + CROWDS.replace("fsync_ms: 100", "fsync_ms: 1"), "--control")
    assert (said.code, report["control"]["error"]) == (0, "UnhandledError")
    assert "until it ends early with UnhandledError" in said.out


def test_a_second_core_plays_the_same_control_run(request):
    after = run(CALM + CROWDS, "--control", out="after")[1]["control"]
    workers = request.getfixturevalue("workers")
    beside = run(CALM + CROWDS, "--control", out="beside")[1]["control"]
    assert (beside, after["double_bookings"] > 0) == (after, True)
    assert [worker.process.poll() is not None for worker in workers] == [True]


def test_a_killed_worker_is_reported_and_the_main_run_is_kept(workers, monkeypatch):
    play = VirtualRun.play

    def kill_worker_and_play(self):
        workers[0].process.kill()
        return play(self)

    monkeypatch.setattr(VirtualRun, "play", kill_worker_and_play)
    Path("race.yaml").write_text(CALM)
    said = recarga("run", "race.yaml", "--control", "--out", "r")
    assert (said.code, "killed by signal 9; for the run itself: recarga report r" in said.err) == (1, True)
    assert recarga("report", "r").code == 0


def test_an_interrupted_run_ends_the_worker_and_removes_its_files(workers, monkeypatch, tmp_path):
    def interrupt(_self):
        raise KeyboardInterrupt

    monkeypatch.setattr(VirtualRun, "play", interrupt)
    monkeypatch.setattr("tempfile.tempdir", str(tmp_path))
    said = recarga("run", "city_evening", "--control", "--out", "r")
    assert (said.code, "interrupted" in said.err, workers[0].process.poll()) == (1, True, -9)
    assert list(tmp_path.glob("recarga-control-*")) == []


def test_a_locked_row_is_a_lost_race_and_no_overload():
    promises = run(CALM + CROWDS, "--set", "network.strategy=row_lock")[1]["promises"]
    assert (promises["P1"]["challenge"]["count"] > 0, promises["P10"]["challenge"]["count"]) == (True, 0)


def test_a_diagram_has_only_local_times():
    diagram = run(CALM + CROWDS, "--control")[1]["control"]["diagram"]
    text = " ".join([diagram["summary"], *(step["text"] for step in diagram["steps"])])
    assert (
        set(re.findall(r"(\d\d):\d\d:\d\d", diagram["summary"])) == set(re.findall(r"(\d\d):\d\d:\d\d", text)) == {"17"}
    )


@pytest.mark.parametrize("options", [["--mode", "model"], ["--mode", "local"], ["--set", "network.strategy=none"]])
def test_a_run_that_can_have_no_control_is_refused_before_it_begins(options):
    said = recarga("run", "smoke", "--control", "--out", "r", *options)
    assert (said.code, "--control" in said.err, Path("r").exists()) == (2, True, False)


def test_drivers_who_watch_a_point_race_when_it_is_freed():
    """Three ask when the first vehicle leaves, and the two losers when the second does."""
    report = run(WATCHERS)[1]
    assert report["races"] == {"count": 2, "requests": 5, "won": 2}
    assert report["service"]["served"] == 4


def test_a_driver_stops_watching_when_patience_ends():
    report = run(WATCHERS.replace("patience_s: 1200", "patience_s: 5").replace("wanted_wh: 1000", "wanted_wh: 9000"))[1]
    assert report["drivers"]["outcomes"] == {"served": 1, "gave_up": 3}


def test_a_crash_during_a_commit_cuts_off_a_request():
    said, report = run(
        WATCHERS + "faults: [{at_s: 0, kind: crash, node: server1, for_s: 2, during_commit: true}]",
        "--set",
        "time.duration_s=9",
        "--set",
        "report=site",
    )
    assert report["faults"][0]["interrupted"] == 1
    assert report["promises"]["P4"]["challenge"]["count"] > 0
    assert "1 request cut off; for 2" in said.out


def test_smoke_fails_without_locking():
    assert run("smoke", "--set", "network.strategy=none")[1]["promises"]["P1"]["verdict"] == "FAIL"


@pytest.mark.long
@pytest.mark.nightly_except("1")
@pytest.mark.parametrize("seed", range(1, 21))
def test_the_first_run_could_have_failed(seed):
    said, report = run("match_night", "--control", "--seed", str(seed))
    assert said.code == 0
    assert report["run"]["vehicles"] >= 1000
    assert report["service"]["served"] > 0.7 * report["run"]["vehicles"]
    assert report["races"]["won"] >= 50
    assert report["control"]["double_bookings"] >= 10
    assert report["faults"][0]["meanwhile"]["unavailable"] > 0
    assert report["promises"]["P10"]["challenge"]["count"] > 0
    if seed == 1:
        assert (report["staleness"]["behind"] > 0, "WARNING" in said.out) == (True, False)
    [shown] = [text for kind, text in blocks("../../README.md") if kind == "text"]
    assert missing(shown, said.out) == []
