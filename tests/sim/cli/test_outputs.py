"""A command replaces only an earlier output of its own kind."""

import os

import pytest

import recarga
from nodes.util.files import checked_output
from sim.cli import app
from sim.report.ci.ci_files import remove_earlier_results, write_ci_files
from tests.support.cli_runner import CliRunner


@pytest.mark.parametrize(
    ("command", "file"),
    [
        ("compare a b --out page.html", "page.html"),
        ("compare a b --out page.html", "page-results/summary.md"),
        ("compare --no-such-option --out page.html", "page-results/junit.xml"),
        ("calibrate --out city.yaml", "city.yaml"),
        ("audit a --export elle --out notes.txt", "notes.txt"),
        ("report .", "report.html"),
        ("report .", "summary.md"),
        ("dev-ca tls hill", "tls/ca/key.pem"),
        ("dev-ca tls hill", "tls/hill/key.pem"),
        ("dev-ca tls hill", "tls/hill/ca.pem"),
    ],
)
def test_a_users_file_stays(tmp_path, monkeypatch, command, file):
    monkeypatch.chdir(tmp_path)
    path = tmp_path / file
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text("virtual: {cpu: {loop_us: 9}}\n")
    result = CliRunner().invoke(app, command.split())
    assert result.exit_code in (1, 2)
    assert "--no-such-option" in command or f"{path.name}: exists and is not" in result.stderr
    assert path.read_text() == "virtual: {cpu: {loop_us: 9}}\n"


def test_only_our_own_results_are_removed_before_a_run(tmp_path):
    write_ci_files(tmp_path, "run", "PASS", [], [])
    (tmp_path / "report.json").write_text("{}")
    (tmp_path / "summary.md").write_text("# My notes")
    remove_earlier_results(tmp_path)
    assert sorted(path.name for path in tmp_path.iterdir()) == ["report.json", "summary.md"]


def test_a_pipe_is_refused_and_a_link_is_followed(tmp_path):
    os.mkfifo(tmp_path / "pipe")
    with pytest.raises(FileExistsError):
        checked_output(tmp_path / "pipe", "a trace", bool)
    (tmp_path / "empty").touch()
    (tmp_path / "link").symlink_to("empty")
    assert checked_output(tmp_path / "link", "a trace", lambda _: False) == tmp_path / "empty"


def test_a_saved_scenario_is_replaced_until_its_user_edits_it(tmp_path):
    path = recarga.scenario("smoke", seed=1).save(tmp_path / "small.yaml")
    recarga.scenario("smoke", seed=2).save(path)
    path.write_text(f"# for the board\n{path.read_text()}")
    with pytest.raises(FileExistsError):
        recarga.scenario("smoke", seed=3).save(path)
    assert "seed: 2" in path.read_text()


@pytest.mark.slow
def test_a_marked_run_folder_gets_new_results_whatever_the_old_ones_look_like(tmp_path):
    run = tmp_path / "run"
    arguments = ["run", "smoke", "--set", "fleet.vehicles=3", "--out", str(run)]
    assert CliRunner().invoke(app, arguments).exit_code == 0
    results = [run / name for name in ("junit.xml", "summary.md", "report.html")]
    for path in results:
        path.write_text("the format of an older version")
    assert CliRunner().invoke(app, ["report", str(run)]).exit_code == 0
    assert all("PASS" in path.read_text() or "<testsuites" in path.read_text() for path in results)
