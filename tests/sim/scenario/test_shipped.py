"""Shipped scenarios: found by name, after files, and part of the wheel."""

import re
import subprocess
import sys
import zipfile
from pathlib import Path

import pytest

from nodes.store.schema_version import MIGRATIONS
from sim.scenario.load import load_scenario, load_sweep
from sim.scenario.shipped import SCHEMA_FILE, shipped_folder, shipped_scenarios, summary_of
from sim.worlds.containers.image import image_tag
from tests.sim.scenario.scenario_files import SMALLEST, refusal, write

ROOT = Path(__file__).parents[3]


@pytest.fixture
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.chdir(tmp_path)
    return tmp_path


@pytest.mark.usefixtures("folder")
def test_a_name_without_a_file_is_the_shipped_scenario() -> None:
    loaded = load_scenario(Path("smoke"))
    assert (loaded.scenario.name, list(loaded.warnings())) == ("smoke", [])
    assert load_sweep(Path("load_knee")).set


@pytest.mark.parametrize("file", ["smoke", "smoke.yaml", "smoke.yml"])
def test_a_file_takes_precedence_and_is_named_in_a_warning(folder: Path, file: str) -> None:
    write(folder, SMALLEST, file)
    loaded = load_scenario(Path("smoke"))
    assert loaded.scenario.name == "small"
    assert list(loaded.warnings()) == [
        f"smoke is the file {file} here, not the scenario of that name that comes with Recarga"
    ]


def test_a_path_means_no_other_file(folder: Path) -> None:
    write(folder, SMALLEST, "mine.yaml")
    loaded = load_scenario(Path("mine.yaml"))
    assert (loaded.path, list(loaded.warnings())) == (Path("mine.yaml"), [])
    assert load_scenario(Path("mine")).scenario == loaded.scenario


def test_a_folder_is_no_scenario(folder: Path) -> None:
    """``recarga run smoke --out smoke``, twice: the second time the run's folder is there."""
    (folder / "smoke").mkdir()
    assert load_scenario(Path("smoke")).scenario.name == "smoke"
    assert "cannot be read: Is a directory" in refusal(folder)


def test_extends_takes_a_name(folder: Path) -> None:
    """Also the scenario's own."""
    loaded = load_scenario(write(folder, "extends: smoke\nname: mine\n", "smoke.yaml"))
    assert (loaded.scenario.name, loaded.scenario.fleet.vehicles) == ("mine", 60)
    assert list(loaded.warnings()) == []


def test_an_extended_file_takes_precedence(folder: Path) -> None:
    write(folder, SMALLEST, "smoke.yaml")
    loaded = load_scenario(write(folder, "extends: smoke\n"))
    assert loaded.scenario.name == "small"
    (warning,) = loaded.warnings()
    assert warning.startswith(f"{folder}/s.yaml:1:10: extends: smoke is the file {folder}/smoke.yaml here")


@pytest.mark.parametrize(
    ("name", "message"),
    [
        ("rush_huor", "there is no file and no scenario 'rush_huor'; did you mean 'rush_hour'?"),
        ("smoke.yaml", "there is no file 'smoke.yaml'; the scenario that comes with Recarga is called 'smoke'"),
        ("scenarios/smoke.yaml", "the scenario that comes with Recarga is called 'smoke'"),
        ("mine.yaml", "there is no file 'mine.yaml'"),
        ("mine", "there is no file and no scenario 'mine'; 'recarga scenarios' lists those"),
    ],
)
def test_a_missing_scenario_is_reported_with_what_may_be_meant(folder: Path, name: str, message: str) -> None:
    assert message in refusal(Path(name))
    assert message in refusal(write(folder, f"extends: {name}\n"))


def test_every_shipped_scenario_has_a_summary() -> None:
    for path in shipped_scenarios().values():
        assert summary_of(path).endswith((".", "?", "=FILE"))


@pytest.mark.slow
def test_the_wheel_has_the_scenarios_the_migrations_the_texts_and_the_images_files(tmp_path: Path) -> None:
    """An installed package finds them, and takes none from the current folder."""
    subprocess.run([sys.executable, "-m", "hatchling", "build", "-t", "wheel", "-d", tmp_path], cwd=ROOT, check=True)
    (wheel,) = tmp_path.glob("*.whl")
    with zipfile.ZipFile(wheel) as archive:
        names = [name for name in archive.namelist() if name.startswith("sim/shipped_scenarios/")]
        assert sorted(Path(name).name for name in names) == sorted(
            [
                *(f"{name}.yaml" for name in shipped_scenarios()),
                SCHEMA_FILE,
                "README.md",
                *(each.name for each in (ROOT / "scenarios").glob("*.csv")),
            ]
        )
        assert {f"{module.replace('.', '/')}.py" for module in MIGRATIONS.values()} <= set(archive.namelist())
        assert {"nodes/web/static/texts/en.json", "nodes/web/static/texts/pt.json"} <= set(archive.namelist())
        archive.extractall(tmp_path / "installed")
    program = "from sim.scenario.shipped import shipped_folder; print(shipped_folder())"
    environment = {"PYTHONPATH": str(tmp_path / "installed")}
    found = subprocess.run([sys.executable, "-P", "-c", program], env=environment, capture_output=True, text=True)
    assert found.stdout.strip() == str(tmp_path / "installed/sim/shipped_scenarios")
    assert shipped_folder() == ROOT / "scenarios"

    program = "import sys, pathlib, sim.worlds.containers.image as image\n"
    program += "image.build_context(pathlib.Path(sys.argv[1])); print(image.checkout(), image.image_tag())"
    context = tmp_path / "context"
    found = subprocess.run(
        [sys.executable, "-P", "-c", program, context], env=environment, capture_output=True, text=True
    )
    assert found.stdout.split() == ["None", image_tag()], found.stderr
    copied = re.findall(r"^COPY (?!--)(.*) \S+$", (context / "docker/Dockerfile").read_text(), re.MULTILINE)
    assert [name for name in " ".join(copied).split() if not (context / name).exists()] == []
