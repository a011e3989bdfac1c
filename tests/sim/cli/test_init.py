"""``recarga init``: a scenario that runs, and no file is overwritten."""

import json
from pathlib import Path

import pytest

from sim.scenario.load import load_scenario, load_sweep
from tests.sim.cli.commands import recarga


@pytest.fixture(autouse=True)
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """An empty folder outside of the checkout."""
    monkeypatch.chdir(tmp_path)
    return tmp_path


def test_the_scenario_is_valid_and_the_next_command_is_printed(folder: Path) -> None:
    said = recarga("init")
    assert (said.code, said.err) == (0, "")
    assert "recarga run my_site.yaml" in said.out
    assert sorted(path.name for path in folder.iterdir()) == ["my_site.yaml", "scenario.schema.json"]
    checked = recarga("validate", "my_site.yaml")
    assert (checked.code, checked.err) == (0, "")
    assert "4 points on 1 node" in checked.out
    assert load_sweep(Path("my_site.yaml")).set == {"network.sites.0.chargers.count": list(range(2, 11))}


def test_editors_find_the_schema_beside_the_scenario(folder: Path) -> None:
    recarga("init")
    first = (folder / "my_site.yaml").read_text().splitlines()[0]
    schema = folder / first.removeprefix("# yaml-language-server: $schema=")
    assert json.loads(schema.read_text())["title"] == "Recarga scenario"


@pytest.mark.parametrize(
    ("given", "file", "name"),
    [
        ("car_park-2", "car_park-2.yaml", "car_park-2"),
        ("Café São João.yml", "Café São João.yml", "cafe_sao_joao"),
        ("v1.2", "v1.2.yaml", "v1_2"),
    ],
)
def test_the_scenario_is_named_after_its_file(given: str, file: str, name: str) -> None:
    assert recarga("init", given, "--json").events == [{"event": "written", "path": file, "name": name}]
    assert load_scenario(Path(file)).scenario.name == name


def test_any_shipped_scenario_can_be_copied() -> None:
    assert recarga("init", "evening", "--from", "rush_hour").code == 0
    assert load_scenario(Path("evening.yaml")).scenario == load_scenario(Path("rush_hour"), ["name=evening"]).scenario
    said = recarga("init", "other", "--from", "rush_huor")
    assert (said.code, said.out) == (2, "")
    assert "did you mean 'rush_hour'?" in said.err


@pytest.mark.parametrize(
    "mode", [pytest.param("virtual", marks=pytest.mark.slow), pytest.param("local", marks=pytest.mark.long)]
)
def test_the_contention_scenario_is_short_and_passes_with_races_and_a_crash(folder: Path, mode: str) -> None:
    assert recarga("init", "mine", "--from", "contention").code == 0
    assert len((folder / "mine.yaml").read_text().splitlines()) <= 30
    # A busy test machine may make the load generator late, which says nothing about the scenario.
    patient = ("--set", "generator={late_ms_p99_max: 10s, begun_share_max: 1}", "--set", "slo=[]")
    said = recarga("run", "mine.yaml", "--mode", mode, "--out", "run", *(patient if mode == "local" else ()))
    assert said.code == 0, said.out
    promises = json.loads((folder / "run/report.json").read_text())["promises"]
    assert promises["P1"]["challenge"]["count"] >= 10
    assert promises["P7"]["challenge"]["count"] == 1


@pytest.mark.slow
def test_a_run_that_ends_before_its_crash_says_so() -> None:
    said = recarga("run", "contention", "--set", "time.duration_s=2m")
    assert "WARNING: faults[0].at_s: a virtual run plays no fault from time.duration_s on" in said.out


def test_existing_files_stay(folder: Path) -> None:
    (folder / "my_site.yaml").write_text("mine")
    (folder / "scenario.schema.json").write_text("{}")
    said = recarga("init")
    assert (said.code, said.out) == (1, "")
    assert said.err == "recarga: my_site.yaml exists already; write another one with: recarga init NAME\n"
    assert "scenario.schema.json is of another version" in recarga("init", "other").out
    assert (folder / "my_site.yaml").read_text() == "mine"
    assert (folder / "scenario.schema.json").read_text() == "{}"


@pytest.mark.parametrize(("name", "code"), [("???", 2), ("", 2), ("nowhere/site", 1), ("..", 2)])
def test_an_impossible_name_leaves_nothing_behind(folder: Path, name: str, code: int) -> None:
    said = recarga("init", name)
    assert (said.code, said.out) == (code, "")
    assert said.err
    assert list(folder.iterdir()) == []


@pytest.mark.slow
@pytest.mark.parametrize("source", ["workplace", "bus_depot"])
def test_a_scenarios_tables_are_copied_under_its_name(folder: Path, source: str) -> None:
    assert recarga("init", "mine", "--from", source).code == 0
    tables = [each.name for each in folder.glob("*.csv")]
    assert tables
    assert all(name.startswith("mine.") and name in (folder / "mine.yaml").read_text() for name in tables)
    said = recarga("run", "mine.yaml", "--mode", "model", "--set", "time.duration_s=172800")
    assert said.code == 0
    lacks_seasons = source == "workplace"  # two days of its roof stand for no year
    assert said.out.count("WARNING") == said.out.count("has no figures per year") == lacks_seasons
    (folder / "mine.yaml").unlink()
    assert "exists already" in recarga("init", "mine", "--from", source).err
