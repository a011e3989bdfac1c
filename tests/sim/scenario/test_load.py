"""Loading scenario files: ``extends``, relative paths, and the hash of a scenario."""

from pathlib import Path

import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from nodes.util.documents import parse_document
from sim.fleet.fleet import Fleet
from sim.runs.run_folder import RunFolder
from sim.scenario.load import load_scenario
from tests.sim.scenario.scenario_files import SMALLEST, refusal, scenario_of, write

BASE = """\
name: base
seed: 7
time: {duration_s: 600, scale: 30}
fleet:
  vehicles: 5
  classes: [{name: one, stay_s: 300}, {name: two}]
network:
  nodes: [a, b]
"""


def test_omitted_keys_have_defaults(tmp_path: Path) -> None:
    """Only the name and the duration are required."""
    scenario = scenario_of(tmp_path, SMALLEST)
    assert scenario.name == "small"
    assert scenario.network.node_ids == ["server1", "server2", "server3"]
    assert scenario.fleet.vehicles == 100


def test_extends_merges_mappings_and_replaces_other_values(tmp_path: Path) -> None:
    write(tmp_path, BASE, "base.yaml")
    scenario = scenario_of(
        tmp_path, "extends: base.yaml\nname: mine\ntime: {scale: 60}\nfleet: {classes: [{name: three}]}\n"
    )
    assert (scenario.name, scenario.seed, scenario.time.scale, scenario.time.duration_s) == ("mine", 7, 60, 600)
    assert [each.name for each in scenario.fleet.classes] == ["three"]
    assert scenario.fleet.vehicles == 5
    assert scenario.network.node_ids == ["a", "b"]


def test_an_extended_scenario_may_extend_another(tmp_path: Path) -> None:
    """The file that is nearest takes precedence."""
    (tmp_path / "below").mkdir()
    write(tmp_path / "below", BASE, "base.yaml")
    write(tmp_path, "extends: below/base.yaml\nseed: 8\ntime: {scale: 1}\n", "middle.yaml")
    scenario = scenario_of(tmp_path, "extends: middle.yaml\nseed: 9\n")
    assert (scenario.name, scenario.seed, scenario.time.scale) == ("base", 9, 1)


def test_an_error_names_the_file_that_contains_the_value(tmp_path: Path) -> None:
    write(tmp_path, BASE.replace("vehicles: 5", "vehicles: many"), "base.yaml")
    lines = refusal(write(tmp_path, "extends: base.yaml\nseed: x\n")).split("\n")
    assert lines == [
        "base.yaml:5:13: fleet.vehicles: expected a whole number, found 'many'",
        "s.yaml:2:7: seed: expected a whole number, found 'x'",
    ]


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("extends: s.yaml\n", "s.yaml:1:10: extends: the scenarios form a cycle, or a chain of more than 8 files"),
        ("extends: [a]\n", "s.yaml:1:10: extends: expected the path or name of another scenario"),
        ("extends: 1\n", "s.yaml:1:10: extends: expected the path or name of another scenario"),
        ("extends: nowhere.yaml\n", "s.yaml:1:10: extends: there is no file 'nowhere.yaml'"),
        ("extends: .\n", "s.yaml:1:10: extends: there is no file '.'"),
        ('extends: "a\\0b"\n', "s.yaml:1:10: extends: there is no file 'a\\x00b'"),
        (f"extends: {'a' * 400}\n", f"s.yaml:1:10: extends: there is no file and no scenario '{'a' * 400}'; 'recarga scenarios' lists those that come with Recarga"),
    ],
)  # fmt: skip
def test_an_invalid_extends_is_reported_at_its_key(tmp_path: Path, text: str, message: str) -> None:
    assert refusal(write(tmp_path, text)) == message


def test_a_cycle_of_two_files_is_reported(tmp_path: Path) -> None:
    write(tmp_path, "extends: s.yaml\n", "other.yaml")
    assert "cycle" in refusal(write(tmp_path, "extends: other.yaml\n"))


def test_files_are_relative_to_the_scenario_that_names_them(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Resolved scenarios have absolute paths, so that the copy in a run's folder can be played from anywhere."""
    (tmp_path / "below").mkdir()
    named = "fleet: {replay: {format: acn, path: day.csv}}\nnetwork: {nodes: 1, points_files: {server1: p.json}}\n"
    write(tmp_path / "below", SMALLEST + named, "base.yaml")
    write(tmp_path, "extends: below/base.yaml\n")
    monkeypatch.chdir(tmp_path)
    loaded = load_scenario(Path("s.yaml"))
    assert loaded.scenario.network.points_files == {"server1": str(tmp_path / "below" / "p.json")}
    assert loaded.scenario.fleet.replay is not None
    assert loaded.scenario.fleet.replay.path == str(tmp_path / "below" / "day.csv")
    (tmp_path / "elsewhere").mkdir()
    monkeypatch.chdir(tmp_path / "elsewhere")
    changed = load_scenario(Path("../s.yaml"), ["fleet.replay.path=mine.csv"]).scenario
    assert changed.fleet.replay is not None
    assert changed.fleet.replay.path == str(tmp_path / "elsewhere" / "mine.csv")


def test_the_hash_depends_on_the_values_only(tmp_path: Path) -> None:
    """Not on comments, order or ``extends``."""
    plain = load_scenario(write(tmp_path, BASE))
    reordered = "# a comment\nseed: 7\n" + BASE.replace("seed: 7\n", "")
    other = load_scenario(write(tmp_path, reordered, "t.yaml"))
    extending = load_scenario(write(tmp_path, "extends: s.yaml\n", "u.yaml"))
    assert plain.hash == other.hash == extending.hash
    assert load_scenario(tmp_path / "s.yaml", ["seed=8"]).hash != plain.hash
    assert len(plain.hash) == 16


def test_a_power_in_kilowatts_is_valid_with_a_warning(tmp_path: Path) -> None:
    points = "{id: a, name: A, location: {lat: 1, lon: 2}, max_power_w: 22, connector: CHADEMO, price_per_kwh_minor: 1}"
    write(tmp_path, f"defaults: {{currency: EUR}}\npoints: [{points}]\n", "points.yaml")
    text = (
        SMALLEST
        + "network: {kinds: [{}, {max_power_w: 50}], nodes: 1, area: {lat: 1, lon: 2}, points_files: {server1: points.yaml}}\n"
    )
    loaded = load_scenario(write(tmp_path, text))
    (kind,) = loaded.warnings()
    (file,) = Fleet(loaded.scenario).city.warnings
    assert kind.startswith(f"{tmp_path}/s.yaml:3:37: network.kinds[1].max_power_w: 50 W is below 1 kW")
    assert file.startswith(f"{tmp_path}/points.yaml: max_power_w is below 1 kW (a: 22 W)")


def test_a_resolved_scenario_can_be_read_again(tmp_path: Path) -> None:
    """``recarga replay`` reads it from the run's folder."""
    write(tmp_path, BASE, "base.yaml")
    loaded = load_scenario(write(tmp_path, "extends: base.yaml\nname: mine\n"), ["description=22:00 no 1e3"])
    folder = RunFolder.create(tmp_path / "run", "mine")
    folder.write_scenario(loaded.resolved)
    again = load_scenario(folder.scenario)
    assert (again.scenario, again.hash) == (loaded.scenario, loaded.hash)


PLAIN = st.recursive(
    st.none() | st.booleans() | st.integers(-(2**63), 2**64 - 1) | st.floats(allow_nan=False, allow_infinity=False)
    | st.text(max_size=30) | st.sampled_from(["22:00", "no", "1e3", "0x1F", "~", "<<", "=", "1_000", "2026-01-01", " x ", "\xa0x", "a #b\u2028c"]),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(st.text(min_size=1, max_size=5), inner, max_size=3),
    max_leaves=8,
)  # fmt: skip


@pytest.mark.slow
@settings(max_examples=150, suppress_health_check=[HealthCheck.function_scoped_fixture])
@given(st.dictionaries(st.text(min_size=1, max_size=8), PLAIN, min_size=1, max_size=3))
def test_every_value_is_written_so_that_it_is_read_back_unchanged(tmp_path: Path, data: dict[str, object]) -> None:
    """One library writes YAML, and another one reads it."""
    folder = RunFolder(tmp_path)
    folder.write_scenario(data)  # type: ignore[arg-type]  # hypothesis makes plain data
    assert parse_document(folder.scenario.read_bytes(), "scenario.yaml").data == data


def test_a_section_whose_lines_are_comments_is_absent(tmp_path: Path) -> None:
    file = tmp_path / "mine.yaml"
    file.write_text(
        "name: mine\ntime: {duration_s: 60}\nfleet:\n  # vehicles: 5\nslo:\n  # - goodput >= 95 % * offered\n"
    )
    scenario = load_scenario(file).scenario
    assert (scenario.slo, scenario.fleet.vehicles) == ([], 100)
