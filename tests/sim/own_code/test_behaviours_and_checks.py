"""A user's own behaviours and checks, through the commands and the Python API."""

import json
import subprocess
import sys
import textwrap
from collections import Counter

import pytest

import recarga as api
from tests.sim.cli.commands import command, recarga

pytestmark = pytest.mark.slow

HEDGER = """
def mine(car):
    asked = [car.reserve(point, in_s=60, for_s=300) for point in car.rng.sample(car.points, 2)]
    yield car.env.all_of(asked)
    granted = [request.value for request in asked if request.value.ok]
    for spare in granted[1:]:
        yield car.cancel(spare)
    if granted:
        yield car.move(granted[0], in_s=90, for_s=300)
        yield car.search()
        yield car.charge(granted[0], wh=500)
"""
FEW = """
def mine(run):
    if len(set(run.table("reservations", "plain")["vehicle"]) - {None}) > 1:
        yield "more than <one> reservation"
"""
BEHAVIOUR = {"fleet": {"vehicles": 6, "classes": [{"behaviour": "mine.py:mine"}]}}
CHECK = {"checks": ["mine.py:mine"]}


@pytest.fixture(autouse=True)
def _folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def write(folder, code, sections):
    (folder / "mine.py").write_text(textwrap.dedent(code).lstrip("\n"))
    scenario = {
        "name": "mine",
        "time": {"duration_s": 300, "drain_s": 600},
        "network": {"nodes": 1, "points_per_node": 12},
        "fleet": {"vehicles": 4, "classes": [{"lead_s": 60, "stay_s": 300, "wanted_wh": 1000}]},
        "generator": {"late_ms_p99_max": 60_000},
    }
    (folder / "mine.yaml").write_text(json.dumps(scenario | sections))


@pytest.mark.parametrize("mode", ["virtual", "model"])
def test_a_behaviours_requests_are_recorded_and_its_vehicles_served(tmp_path, mode):
    write(tmp_path, HEDGER, BEHAVIOUR)
    run = api.run("mine.yaml", mode=mode, progress=False)
    vehicles = run.table("vehicles", "plain")
    served = Counter(vehicles["outcome"])["served"]
    assert (run.verdict, len(vehicles)) == ("PASS", 6)
    assert served >= 4
    assert sum(filter(None, vehicles["energy_wh"])) == 500 * served
    assert Counter(run.table("requests", "plain")["kind"])["reserve"] == 12
    assert "CANCELED" in run.table("reservations", "plain")["status"]


@pytest.mark.long
def test_a_run_replays_after_its_file_has_changed(tmp_path):
    write(tmp_path, HEDGER, BEHAVIOUR)
    assert recarga("run", "mine.yaml", "--out", "run").code == 0
    (tmp_path / "mine.py").write_text("raise SystemExit")
    assert recarga("replay", "run").code == 0


@pytest.mark.parametrize(
    ("body", "message"),
    [
        ("yield car.wait(1)\n    car.search().ok", "yield the call first (mine.py, line 4)"),
        ("yield car.wait(1)\n    car.search().interrupt()", "that waits for the call (mine.py, line 4)"),
        ("yield car.env.process(random.random() for _ in 'a')", "attempt.rng (mine.py, line 3)"),
        ("def f():\n        yield 1 / 0\n    yield car.env.process(f()) | car.wait(1)", "by zero (mine.py, line 4)"),
        ("car.wait(60)", "yields what it waits for: def mine(car) (mine.py, line 2)"),
        ("car.env.event().fail(KeyError('x'))\n    yield car.wait(1)", "an event's failure: KeyError"),
        ("yield 60", "can only yield an event"),
        ("yield car.wiat(60)", "no attribute 'wiat' (mine.py, line 3)"),
        ("yield car.wait(random.choice([1, 2]))", "use car.rng or attempt.rng (mine.py, line 3)"),
        ("time.sleep(60)\n    yield car.wait(1)", "(mine.py, line 3)"),
        ("while True:\n        yield car.wait(0)", "probably without end (mine.py, line 4)"),
        ("yield car.env.process(car.wait(0) for _ in iter(int, 1))", "probably without end (mine.py, line 3)"),
        ("yield car.cancel(car.reserve(car.points[0], in_s=1, for_s=600))", "reservation = yield car.reserve"),
        ("yield car.cancel((yield car.reserve(car.points[0], in_s=1, for_s=1)))", "was not granted"),
        ("yield car.reserve('p1', in_s=1, for_s=600)", "expected the id of a point"),
        ("yield car.env.process(car.wait(1 / 0) for _ in 'a')", "division by zero (mine.py, line 3)"),
        ("car.env.process(1 / 0 for _ in 'a')\n    yield car.wait(5)", "division by zero (mine.py, line 3)"),
        pytest.param(
            "import threading; lock = threading.Lock(); lock.acquire()\n    with lock: yield car.wait(1)",
            "not those of threading (mine.py, line 4)",
            marks=pytest.mark.long,
        ),
        pytest.param(
            "yield car.wait(1)\n    while True: pass", "endless loop (mine.py, line 4)", marks=pytest.mark.long
        ),
    ],
)
def test_a_behaviours_mistake_gets_the_users_line(tmp_path, monkeypatch, body, message):
    monkeypatch.setattr("sim.own_code.processes._STEPS_PER_INSTANT_MAX", 1_000)
    if body.endswith("while True: pass"):
        monkeypatch.setattr("sim.own_code.mistakes._STEP_CPU_S_MAX", 0.5)
    write(tmp_path, f"import random, time\ndef mine(car):\n    {body}\n", BEHAVIOUR)
    said = recarga("run", "mine.yaml", "--out", "run")
    assert said.code in (1, 2)
    assert message in " ".join(said.err.split())
    assert "nodes' code" not in said.err


def test_finally_blocks_are_quiet_after_another_vehicles_mistake(tmp_path):
    code = """
    def mine(car):
        try:
            yield car.wait(400)
        finally:
            yield car.search()
        car.oops
    """
    write(tmp_path, code, BEHAVIOUR)
    with command(tmp_path, "run", "mine.yaml", "--out", "run") as running:
        said = running.end()
    assert "(mine.py, line 6)" in said.err
    assert "GeneratorExit" not in said.err


def test_a_patient_poller_and_a_late_reader_are_no_mistakes(tmp_path):
    code = """
    def mine(car):
        found = car.search()
        for _ in range(1_100):
            yield car.wait(1)
        assert found.value
    """
    write(tmp_path, code, BEHAVIOUR | {"time": {"duration_s": 60, "drain_s": 2_000}})
    assert set(api.run("mine.yaml", progress=False).table("vehicles", "plain")["outcome"]) == {"gave_up"}


@pytest.mark.long
@pytest.mark.parametrize("workers", [(), ("--workers", "2")])
@pytest.mark.nightly_for("workers0")
def test_a_mistake_on_real_processes_is_the_users_too(tmp_path, workers):
    write(
        tmp_path,
        "import random\ndef mine(car):\n    yield car.wait(1)\n    yield car.wait(random.random())\n",
        BEHAVIOUR,
    )
    with command(tmp_path, "run", "mine.yaml", "--mode", "local", "--out", "run", *workers) as running:
        said = running.end()
    assert said.code == 1, said.out + said.err
    assert "(mine.py, line 4)" in said.err


def test_a_check_decides_the_verdict_and_looking_executes_nothing(tmp_path):
    scheduler = "\ndef evenly(situation):\n    return {}\nopen('loaded', 'w').close()\n"
    network = {"nodes": 1, "points_per_node": 12, "power": {"limit_w": 90_000, "scheduler": "mine.py:evenly"}}
    write(tmp_path, FEW + scheduler, CHECK | {"network": network})
    assert recarga("run", "mine.yaml", "--out", "quiet", "--vehicles", "1").code == 0
    busy = recarga("run", "mine.yaml", "--out", "busy")
    assert busy.code == 99
    assert "mine: more than <one> reservation" in busy.out
    assert "<li>more than &lt;one&gt; reservation</li>" in (tmp_path / "busy/report.html").read_text()
    (tmp_path / "loaded").unlink()
    assert [recarga(name, "busy").code for name in ("report", "audit")] == [99, 99]
    recarga("show", "busy")
    assert recarga("show", "busy/scenario.yaml").code == 0
    recarga("compare", "quiet", "busy")
    (tmp_path / "busy/report.json").unlink()
    assert api.open("busy").verdict == "FAIL"
    assert not (tmp_path / "loaded").exists()


@pytest.mark.parametrize(
    ("body", "message"),
    [
        ("return False", "yields a sentence for each violation: def mine(run) (mine.py, line 1)"),
        ("yield False", "yields False; yield a sentence for each violation (mine.py, line 2)"),
        ("yield from ()\n    return False", "returns False"),
        ("yield run.vehicels", "(mine.py, line 2)"),
    ],
)
def test_a_checks_mistake_is_never_a_pass(tmp_path, body, message):
    write(tmp_path, f"def mine(run):\n    {body}\n", CHECK)
    said = recarga("run", "mine.yaml", "--out", "run")
    assert said.code in (1, 2)
    assert message in " ".join(said.err.split())
    assert recarga("report", "run").code != 0
    assert recarga("audit", "run").code != 0


POOLED = """
import multiprocessing

def double(number):
    return 2 * number

def mine(run):
    with multiprocessing.Pool(1) as pool:
        yield f"the worker says {pool.map(double, [21])}"
"""


@pytest.mark.system
def test_a_check_may_use_a_process_pool(tmp_path):
    write(tmp_path, POOLED, CHECK)
    done = subprocess.run(
        [sys.executable, "-m", "sim", "run", "mine.yaml"], capture_output=True, text=True, timeout=120
    )
    assert done.returncode == 99, done.stderr
    assert "the worker says [42]" in done.stdout


def test_a_check_that_waits_for_ever_is_named(tmp_path, monkeypatch):
    monkeypatch.setattr("sim.report.own_checks.check_runner._CHECK_S_MAX", 0.1)
    write(tmp_path, "import threading\ndef mine(run):\n    yield threading.Event().wait()\n", CHECK)
    said = recarga("run", "mine.yaml", "--out", "run")
    assert said.code in (1, 2)
    assert "mine.py, line 3" in " ".join(said.err.split())


def test_a_function_may_stand_in_place_of_its_name(tmp_path):
    def never(run):
        yield f"the audit says {run.verdict}"

    write(tmp_path, "", {})
    run = api.run("mine.yaml", set={"checks": [never]}, progress=False)
    assert run.verdict == "FAIL"
    assert "the audit says PASS" in run.explanation


@pytest.mark.long
def test_a_sweep_and_an_exploration_stop_at_a_check(tmp_path):
    write(tmp_path, FEW, CHECK)
    swept = recarga("sweep", "mine.yaml", "--replications", "2", "--workers", "1", "--mode", "model")
    assert swept.code == 99, swept.out + swept.err
    explored = recarga("explore", "mine.yaml", "--seeds", "1..3", "--workers", "1", "--out", "found")
    assert explored.code == 99, explored.out + explored.err
    assert "more than <one> reservation" in next(tmp_path.glob("found/**/story.txt")).read_text()


def test_the_example_is_short_and_passes(tmp_path):
    assert recarga("init", "mine", "--from", "own_code").code == 0
    assert sum(len(file.read_text().splitlines()) for file in tmp_path.glob("mine.*")) <= 50
    said = recarga("run", "mine.yaml", "--out", "run")
    assert said.code == 0, said.out + said.err
