"""The concurrency strategies in virtual time: three keep all promises, and the audit detects that ``none`` does not."""

from pathlib import Path
from textwrap import indent

import pytest

from sim.audit import AuditResult, Verdict, audit
from sim.errors import OwnCodeError
from sim.runs.run_folder import RunFolder
from sim.runs.virtual_run import VirtualRun
from sim.scenario.load import load_scenario
from tests.sim.cli.commands import recarga

pytestmark = pytest.mark.slow

SCENARIO = Path("scenarios/strategies.yaml").absolute()
SHORT = ["time.duration_s=150", "time.drain_s=60", "fleet.vehicles=6"]
BROKEN = ["random_faults.crash.per_hour=60", "virtual.crash_at_commit_share=0.01", "virtual.repeat_share=0.2"]


def play(folder: Path, strategy: str, *changes: str) -> AuditResult:
    loaded = load_scenario(SCENARIO, [*SHORT, f"network.strategy={strategy}", *changes])
    VirtualRun(loaded, RunFolder(folder), "test", lambda _: None).play()
    return audit(folder)


@pytest.mark.parametrize("strategy", ["mailbox", "row_lock", "optimistic"])
def test_strategies_with_concurrency_control_keep_every_promise(tmp_path: Path, strategy: str) -> None:
    """Also with crashes, torn writes and repeated requests."""
    found = play(tmp_path / "run", strategy, *BROKEN)
    assert found.verdict is Verdict.PASS, found.to_json()


def test_without_concurrency_control_the_audit_finds_double_bookings(tmp_path: Path) -> None:
    """Also across restarts, with double bookings in the database."""
    found = play(tmp_path / "run", "none", *BROKEN)
    assert found.promises["P1"].verdict is Verdict.FAIL
    assert found.promises["P1"].violation_count > 1


def own(folder: Path, body: str) -> str:
    """Write a strategy whose body begins in line 5, and return its address."""
    path = folder / "mine.py"
    path.write_text("import asyncio, random, time\n\n\nasync def mine(attempt):\n" + indent(body, "    ") + "\n")
    return f"{path}:mine"


COMMIT = "await attempt.commit(await attempt.read())"
LOCK = "attempt.shared.setdefault(attempt.point_id, asyncio.Lock())"
FAILING = "async def fail():\n    attempt.comit\n"
CORRECT = {
    "skips locked": f"lock = {LOCK}\nif lock.locked():\n    return attempt.refuse()\nasync with lock:\n    {COMMIT}",
    "locked": f"async with {LOCK}:\n    {COMMIT}",
    "in a task": f"async def work():\n    async with {LOCK}:\n        {COMMIT}\nawait asyncio.create_task(work())",
    "handles a task's error": f"{FAILING}await asyncio.gather(fail(), return_exceptions=True)\n"
    f"async with {LOCK}:\n    {COMMIT}",
    "versioned": "while not await attempt.commit(await attempt.read(), if_unchanged=True):\n"
    "    await asyncio.sleep(attempt.rng.uniform(0, 0.002))",
}
UNSAFE = {
    "released early": f"async with {LOCK}:\n    row = await attempt.read()\nawait attempt.commit(row)",
    "read before the lock": f"row = await attempt.read()\nasync with {LOCK}:\n    await attempt.commit(row)",
}
MISTAKES = {
    "exception": ("await attempt.commit(rwo)", "rwo", 5),
    "read not awaited": ("row = attempt.read()\nawait attempt.commit(row)", "await attempt.read", 6),
    "commit not awaited": ("row = await attempt.read()\nattempt.commit(row)\npass", "without 'await'", 6),
    "no answer": ("await attempt.read()", "without an answer", 4),
    "two commits": (f"{COMMIT}\n{COMMIT}", "only once", 6),
    "refusal after a commit": (f"{COMMIT}\nattempt.refuse()", "only once", 6),
    "retry with the old row": (
        "row = await attempt.read()\nwhile not await attempt.commit(row, if_unchanged=True):\n    pass",
        "read the row again",
        6,
    ),
    "endless reads": ("while True:\n    await attempt.read()", "never ends", 6),
    "spinning": ("while True:\n    await asyncio.sleep(0)", "lets no time pass", 6),
    "lock never released": (f"await {LOCK}.acquire()\n{COMMIT}", "never released", 5),
    "flag never cleared": (
        f"if attempt.point_id in attempt.shared:\n    return attempt.refuse()\nattempt.shared[attempt.point_id] = 1\n{COMMIT}",
        "never released",
        6,
    ),
    "error in a task": (f"{FAILING}asyncio.create_task(fail())\nawait asyncio.Event().wait()", "comit", 6),
    "error in a forgotten task": (f"{FAILING}asyncio.create_task(fail())\n{COMMIT}", "comit", 6),
    "error in a group": (
        f"{FAILING}async with asyncio.TaskGroup() as group:\n    group.create_task(fail())",
        "comit",
        6,
    ),
    "spinning task": (
        f"async def spin():\n    while True: await asyncio.sleep(0)\nasyncio.create_task(spin())\n{COMMIT}",
        "lets no time pass",
        6,
    ),
    "real sleep": ("time.sleep(0.001)", "sleep", 5),
    "unseeded chance": ("random.random()", "attempt.rng", 4),
}


@pytest.mark.parametrize("name", CORRECT)
def test_a_correct_own_strategy_keeps_every_promise(tmp_path: Path, name: str) -> None:
    found = play(tmp_path / "run", own(tmp_path, CORRECT[name]), *BROKEN)
    assert found.verdict is Verdict.PASS, found.to_json()


@pytest.mark.parametrize("fault", ["kind: pause", "kind: disk_slow, factor: 10000"])
def test_waiting_for_a_lock_during_a_fault_is_no_mistake(tmp_path: Path, fault: str) -> None:
    faults = (
        f"faults=[{{{fault}, node: server1, at_s: 30, for_s: 90}}, {{{fault}, node: server2, at_s: 130, for_s: 90}}]"
    )
    found = play(tmp_path / "run", own(tmp_path, CORRECT["locked"]), faults)
    assert found.verdict is Verdict.PASS, found.to_json()


@pytest.mark.parametrize("name", UNSAFE)
def test_an_own_strategy_that_locks_too_little_books_twice(tmp_path: Path, name: str) -> None:
    found = play(tmp_path / "run", own(tmp_path, UNSAFE[name]))
    assert found.promises["P1"].verdict is Verdict.FAIL


@pytest.mark.parametrize("name", MISTAKES)
def test_a_mistake_ends_the_run_with_the_users_line(tmp_path: Path, monkeypatch, name: str) -> None:
    monkeypatch.setattr("sim.own_code.tasks._STEPS_PER_INSTANT_MAX", 500)
    body, words, line = MISTAKES[name]
    with pytest.raises(OwnCodeError, match=rf"{words}.*\(mine\.py, line {line}\)"):
        play(tmp_path / "run", own(tmp_path, body))


def test_a_sweep_shows_the_line_of_a_mistake(tmp_path: Path) -> None:
    strategies = "network.strategy=" + own(tmp_path, "await attempt.commit(rwo)")
    options = ("--set", strategies, "--set", "virtual.crowd_size=4,8", "--replications", "1", "--workers", "1")
    said = recarga("sweep", str(SCENARIO), *options, "--out", str(tmp_path / "sweep"))
    assert said.code == 1
    assert "(mine.py, line 5)" in " ".join((said.out + said.err).split())
