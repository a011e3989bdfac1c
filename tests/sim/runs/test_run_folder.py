"""The folder of a run: a new one each time."""

import re
from pathlib import Path

import pytest

from sim.runs.run_folder import RunFolder


def test_the_default_folder_is_named_by_scenario_and_time(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    folder = RunFolder.create(None, "smoke")
    assert re.fullmatch(r"runs/smoke-\d{8}T\d{6}Z", str(folder.path))
    assert folder.nodes.is_dir()
    assert folder.report_html.parent == folder.report_json.parent == folder.history.parent == folder.path


@pytest.mark.parametrize("name", ["history.jsonl", "nodes/server1.db"])
def test_a_folder_that_contains_a_run_is_rejected(tmp_path: Path, name: str) -> None:
    """The nodes would continue with the databases of that run."""
    folder = RunFolder.create(tmp_path / "run", "smoke")
    (folder.path / name).touch()
    with pytest.raises(FileExistsError, match="already contains a run"):
        RunFolder.create(tmp_path / "run", "smoke")


def test_a_folder_is_created_with_its_first_file(tmp_path: Path) -> None:
    """So an invalid scenario leaves no empty folder."""
    folder = RunFolder.unused(tmp_path / "a" / "run", "smoke")
    assert list(tmp_path.iterdir()) == []
    folder.write_scenario({"name": "smoke", "description": "é: 22:00\n\u2028"})
    assert folder.nodes.is_dir()
    assert "smoke" in folder.scenario.read_text(encoding="utf-8")


def test_files_of_somebody_else_are_not_overwritten(tmp_path: Path) -> None:
    """Such as a user's own scenario, where ``--out .`` was meant well."""
    (tmp_path / "scenario.yaml").write_text("name: mine\n")
    with pytest.raises(FileExistsError, match="is not empty: a run needs a new or empty folder"):
        RunFolder.unused(tmp_path, "smoke")


def test_a_run_that_did_not_begin_may_be_repeated_in_its_folder(tmp_path: Path) -> None:
    """Until its scenario has been edited there, or something else has been put into the folder."""
    folder = RunFolder.create(tmp_path / "run", "smoke")
    folder.write_scenario({"name": "smoke"})
    assert RunFolder.unused(folder.path, "smoke") == folder
    (folder.path / "notes.txt").touch()
    with pytest.raises(FileExistsError, match="is not empty"):
        RunFolder.unused(folder.path, "smoke")
    (folder.path / "notes.txt").unlink()
    folder.scenario.write_text("name: edited\n")
    with pytest.raises(FileExistsError, match="is not empty"):
        RunFolder.unused(folder.path, "smoke")


def test_an_existing_folder_without_a_run_can_be_used(tmp_path: Path) -> None:
    """Such as one that ``mktemp -d`` has created."""
    assert RunFolder.create(tmp_path, "smoke").nodes.is_dir()


def test_runs_that_begin_in_the_same_second_get_a_folder_each(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    assert len({RunFolder.unused(None, "smoke") for _ in range(3)}) == 3
