"""Replaying a run from its folder: identical, or the first line that differs; and errors for unusable folders."""

import inspect
import shutil
from collections.abc import Callable
from pathlib import Path

import orjson
import pytest

from sim.errors import ReplayError, WorkerDied
from sim.studies.explore.failing_run import keep_run
from sim.studies.explore.replay import first_difference, read_recorded, replay
from sim.studies.explore.task import SEED_CPU_S_MAX, SEED_WALL_S_MAX, Task
from sim.studies.explore.workers import Workers
from tests.sim.studies.explore.scenarios import FAULTS, TINY

pytestmark = pytest.mark.system


@pytest.fixture(scope="module")
def played(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The folder of a virtual run."""
    folder = tmp_path_factory.mktemp("played") / "run"
    with Workers(1) as workers:
        keep_run(workers, 4, TINY | {"seed": 4, "faults": FAULTS}, folder, "some command")
    return folder


@pytest.fixture
def copy(played: Path, tmp_path: Path) -> Path:
    """A copy of it that tests can damage."""
    return shutil.copytree(played, tmp_path / "copy")


def test_a_run_can_be_played_again_from_its_folder(played: Path) -> None:
    """In another process: the same trace hash and the same history."""
    recorded = read_recorded(played)
    assert (recorded.seed, recorded.planted, len(recorded.trace_hash or "")) == (4, None, 32)
    replayed = replay(recorded)
    assert (replayed.same, replayed.difference) == (True, None)


def test_a_long_run_can_be_played_again(played: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """The time limits of an exploration don't apply to a replay."""
    create = inspect.unwrap(Task.__init__)
    defaults = create.__defaults__ or ()
    assert {SEED_CPU_S_MAX, SEED_WALL_S_MAX} <= set(defaults)
    shorter = tuple(0.001 if each in (SEED_CPU_S_MAX, SEED_WALL_S_MAX) else each for each in defaults)
    monkeypatch.setattr(create, "__defaults__", shorter)
    with Workers(1) as workers, pytest.raises(WorkerDied, match="seed 4: its worker process reached the limit"):
        list(workers.play([Task(4, TINY | {"seed": 4}, swarm=False)]))
    assert replay(read_recorded(played)).same


def test_a_changed_line_is_shown(copy: Path) -> None:
    """With its recorded and its replayed text."""
    history = copy / "history.jsonl"
    lines = history.read_bytes().splitlines(keepends=True)
    number = next(at for at, line in enumerate(lines) if b'"type":"ok"' in line)
    lines[number] = lines[number].replace(b'"type":"ok"', b'"type":"fail"')
    history.write_bytes(b"".join(lines))
    replayed = replay(read_recorded(copy))
    assert not replayed.same
    assert replayed.difference is not None
    assert replayed.difference.number == number + 1
    assert '"type":"fail"' in (replayed.difference.recorded or "")
    assert '"type":"ok"' in (replayed.difference.replayed or "")


def test_when_and_how_it_was_played_makes_no_difference(copy: Path, played: Path) -> None:
    """These members of the first record may differ, all others must not."""
    history = copy / "history.jsonl"
    first, rest = history.read_bytes().split(b"\n", 1)
    begin = orjson.loads(first)
    begin["value"] |= {"command": "another", "started_ms": 1, "versions": {}}
    history.write_bytes(orjson.dumps(begin) + b"\n" + rest)
    assert first_difference(history, played / "history.jsonl") is None
    begin["value"]["vehicles"] += 1
    history.write_bytes(orjson.dumps(begin) + b"\n" + rest)
    difference = first_difference(history, played / "history.jsonl")
    assert difference is not None
    assert difference.number == 1


def test_an_additional_line_is_a_difference(played: Path, copy: Path) -> None:
    """The shorter history has None in its place."""
    with (copy / "history.jsonl").open("ab") as file:
        file.write(b"{}\n")
    difference = first_difference(copy / "history.jsonl", played / "history.jsonl")
    assert difference is not None
    assert (difference.recorded, difference.replayed) == ("{}", None)


def _cut_last_line(folder: Path) -> None:
    history = folder / "history.jsonl"
    history.write_bytes(b"".join(history.read_bytes().splitlines(keepends=True)[:-1]))


def _cut_within_a_line(folder: Path) -> None:
    history = folder / "history.jsonl"
    history.write_bytes(history.read_bytes()[:-30])


def _cut_last_byte(folder: Path) -> None:
    history = folder / "history.jsonl"
    history.write_bytes(history.read_bytes()[:-1])


def _a_bug_of_another_version(folder: Path) -> None:
    history = folder / "history.jsonl"
    history.write_bytes(history.read_bytes().replace(b'"planted":null', b'"planted":"no-such-bug"', 1))


def _local(folder: Path) -> None:
    history = folder / "history.jsonl"
    history.write_bytes(history.read_bytes().replace(b'"mode":"virtual"', b'"mode":"local"', 1))


def _another_scenario(folder: Path) -> None:
    scenario = folder / "scenario.yaml"
    scenario.write_text(scenario.read_text().replace("vehicles: 12", "vehicles: 13"))


def _broken_scenario(folder: Path) -> None:
    (folder / "scenario.yaml").write_text("name: x\n")


def _cut_database(folder: Path) -> None:
    database = next((folder / "nodes").glob("*.db"))
    database.write_bytes(database.read_bytes()[:5_000])


def _a_file_in_its_place(folder: Path) -> None:
    shutil.rmtree(folder)
    folder.write_text("")


@pytest.mark.parametrize(
    ("damage", "words"),
    [
        (_a_file_in_its_place, "is no folder"),
        (lambda folder: next((folder / "nodes").glob("*.db")).unlink(), ".db: missing; the database of "),
        (_cut_database, ".db: cannot be read as a node's database: "),
        (lambda folder: shutil.rmtree(folder / "nodes"), ".db: missing; the database of "),
        (shutil.rmtree, "there is no such folder"),
        (lambda folder: (folder / "history.jsonl").unlink(), "history.jsonl: cannot be read"),
        (lambda folder: (folder / "history.jsonl").write_bytes(b""), "history.jsonl:1: expected the 'begin' record"),
        (_cut_last_line, "the history has no 'end' record"),
        (_cut_last_byte, "the last line is incomplete: the history was truncated"),
        (_a_bug_of_another_version, "history.jsonl:1: planted: this version has no such bug: 'no-such-bug'"),
        (_cut_within_a_line, "the history was truncated"),
        (_local, "history.jsonl:1: a local run has no trace hash; only virtual runs can be replayed"),
        (lambda folder: (folder / "scenario.yaml").unlink(), "scenario.yaml:1:1: (document): there is no file"),
        (_broken_scenario, "scenario.yaml:1:1: time: "),
        (_another_scenario, "scenario.yaml: has the hash"),
    ],
)
def test_a_folder_that_cannot_be_replayed_is_an_error_with_its_place(
    copy: Path, damage: Callable[[Path], object], words: str
) -> None:
    """Missing and truncated files, a local run, a scenario that was changed."""
    damage(copy)
    with pytest.raises(ReplayError) as raised:
        read_recorded(copy)
    assert words in str(raised.value)
    assert str(raised.value).startswith(str(copy))
    assert "\n" not in str(raised.value)
