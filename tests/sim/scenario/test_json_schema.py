"""The JSON Schema that editors use, and the scenarios that come with the project."""

import json
import subprocess
import sys
from pathlib import Path
from typing import Any

import jsonschema_rs
import pytest

from nodes.util.documents import DocumentError, parse_document
from sim.fleet.fleet import Fleet
from sim.scenario.keys.json_schema import scenario_json_schema
from sim.scenario.load import load_scenario
from sim.scenario.schema import Scenario
from tests.sim.scenario.scenario_files import SMALLEST

pytestmark = pytest.mark.slow

SCENARIOS = Path(__file__).parents[3] / "scenarios"
COMMITTED = sorted(SCENARIOS.glob("*.yaml"))
DAY = "arrival,departure,delivered_energy (kWh),station_id\n{0}T08:00:00-07:00,{0}T09:00:00-07:00,7.5,CA-1\n"


@pytest.mark.parametrize("path", COMMITTED, ids=lambda path: path.stem)
def test_every_scenario_of_the_project_is_valid_and_names_its_schema(path: Path, tmp_path: Path) -> None:
    """Users start from them. A scenario that replays sessions gets a made-up file here."""
    assert path.read_text().startswith("# yaml-language-server: $schema=scenario.schema.json\n")
    document = parse_document(path.read_bytes(), str(path))
    assert isinstance(document.data, dict)
    changes = []
    if "replay" in path.read_text():
        recorded = tmp_path / "day.csv"
        start: Any = document.data["time"]
        recorded.write_text(DAY.format(start["start"][:10]))
        changes = [f"fleet.replay.path={recorded}"]
    loaded = load_scenario(path, changes)
    assert loaded.scenario.name == path.stem
    assert loaded.scenario.description
    fleet = Fleet(loaded.scenario)
    assert fleet.size + len(fleet.city.stations) >= 1 or loaded.scenario.fleet.crowds or loaded.scenario.fleet.users


@pytest.mark.parametrize("path", COMMITTED, ids=lambda path: path.stem)
def test_editors_find_nothing_wrong_with_the_scenarios_of_the_project(path: Path) -> None:
    """They check formats, too."""
    data: Any = parse_document(path.read_bytes(), str(path)).data
    if "replay" in data.get("fleet", ()):
        data["fleet"]["replay"]["path"] = "day.csv"  # given on the command line
    validator = jsonschema_rs.validator_for(scenario_json_schema(), validate_formats=True)
    assert [error.message for error in validator.iter_errors(data)] == []


def test_there_are_scenarios() -> None:
    """A pattern that finds nothing would leave the test above with nothing to do."""
    assert {"smoke", "rush_hour"} <= {path.stem for path in COMMITTED}


def test_the_committed_schema_is_up_to_date() -> None:
    """``make schemas`` updates it."""
    committed = (SCENARIOS / "scenario.schema.json").read_text()
    command = [sys.executable, "-m", "sim.scenario.keys.json_schema"]
    made = subprocess.run(command, capture_output=True, text=True, timeout=60, check=True, cwd=SCENARIOS.parent)
    assert made.stdout == committed
    assert json.loads(committed) == scenario_json_schema()


def keys(schema: Any, path: str = "") -> dict[str, Any]:
    """Return the schema of each key in ``properties`` by path, at any depth."""
    if not isinstance(schema, (dict, list)):
        return {}
    found = {}
    items = schema.items() if isinstance(schema, dict) else enumerate(schema)
    for name, below in items:
        if name == "properties":
            found |= {f"{path}/{key}": described for key, described in below.items()}
        found |= keys(below, f"{path}/{name}")
    return found


def test_every_key_has_a_description() -> None:
    """Editors show them."""
    found = keys(scenario_json_schema())
    assert len(found) > 200
    assert [path for path, key in found.items() if not key.get("description")] == []
    assert "SIGKILL" in found["/$defs/Crash/kind"]["description"]
    assert "SIGKILL" in found["/$defs/RandomFaults/crash"]["description"]


def test_descriptions_come_from_the_fields() -> None:
    """Also where a model derives from a record of the nodes."""
    schema = scenario_json_schema()
    time = schema["$defs"]["Time"]["properties"]
    assert "civil time" in time["duration_s"]["description"].lower()
    terms = schema["$defs"]["TermsModel"]["properties"]
    assert all(term["description"] for term in terms.values())
    assert schema["properties"]["extends"]["type"] == "string"
    assert "required" not in schema


@pytest.mark.parametrize(
    ("line", "is_valid"),
    [
        ("seed: 3", True),
        ("fleet: {vehicles: 10, classes: [{name: a, stay_s: {uniform: [1, 2]}}]}", True),
        ("network: {nodes: [a, b], points_files: {a: x.json}}", True),
        ("faults: [{at_s: 5, kind: broker_pause, for_s: 2}]", True),
        ("network: {nodes: 4}", True),
        ("seed: -1", False),
        ("seed: x", False),
        ("nope: 1", False),
        ("fleet: {vehicles: -1}", False),
        ("fleet: {meter_every: 3}", False),
        ("fleet: {classes: []}", False),
        ("fleet: {classes: [{no_show_share: 2}]}", False),
        ("fleet: {replay: {format: csv, path: a}}", False),
        ("network: {kinds: [{connector: CCS}]}", False),
        ("network: {nodes: [A b]}", False),
        ("faults: [{at_s: 5, kind: explode}]", False),
        ("fleet: {classes: [{stay_s: {lognormal: [1, 99]}}]}", False),
        ("client: {timeout_ms: 1.5}", False),
    ],
)
def test_the_schema_and_the_loader_agree(line: str, is_valid: bool) -> None:
    """Editors mark what the loader rejects."""
    jsonschema = pytest.importorskip("jsonschema_rs")
    document = parse_document(SMALLEST + line + "\n", "s.yaml")
    assert jsonschema.is_valid(scenario_json_schema(), document.data) is is_valid
    try:
        document.validate(Scenario)
    except DocumentError:
        assert not is_valid
    else:
        assert is_valid


def test_a_plain_number_is_a_distribution_for_the_schema_too() -> None:
    """``stay_s: 900`` is the shortest way to write one; the loader takes it."""
    jsonschema = pytest.importorskip("jsonschema_rs")
    document = parse_document(SMALLEST + "fleet: {classes: [{stay_s: 900}]}\n", "s.yaml")
    assert document.validate(Scenario).fleet.classes[0].stay_s.constant == 900
    assert jsonschema.is_valid(scenario_json_schema(), document.data)
