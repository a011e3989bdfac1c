"""The reference of scenario keys: complete, with values that the loader takes."""

import subprocess
import sys
from pathlib import Path

import pytest

from nodes.util.documents import read_document
from sim.scenario.keys import listing as keys
from sim.scenario.keys.listing import Key, sections, yaml_flow
from sim.scenario.schema import Scenario
from tests.sim.cli.commands import recarga

ROOT = Path(__file__).parents[3]


@pytest.fixture(scope="module")
def by_path() -> dict[str, Key]:
    return {key.path: key for section in sections() for key in section.keys}


def test_keys_have_type_unit_range_default_and_example(by_path: dict[str, Key]) -> None:
    patience = by_path["fleet.classes[].patience_s"]
    assert (patience.type_and_range, patience.default) == ("quantity (s), from 0", "{uniform: [0, 1800]}")
    assert patience.example
    assert by_path["time.duration_s"].is_required
    assert by_path["time"].is_required
    assert by_path["fleet.popularity_zipf_s"].unit == ""
    assert by_path["network.terms.no_show_s"].type_and_range == "whole number (s), 0 to 604,800"
    assert by_path["QUANTITY.uniform"].value == "list of 2 numbers"


def test_every_key_has_an_example(by_path: dict[str, Key]) -> None:
    """Of a new key, add one to sim/scenario/keys/key_examples.yaml. Mappings are described by their own keys."""
    assert [key.path for key in by_path.values() if not key.example and "mapping" not in key.value] == []


def test_a_key_of_several_faults_is_listed_once_with_what_it_means_in_each(by_path: dict[str, Key]) -> None:
    assert "`crash`: A node is killed" in by_path["faults[].kind"].description
    assert by_path["faults[].share"].description.splitlines()[:2] == [
        "`loss`: Share of the messages that are lost, 0 to 1.",
        "`duplicate`: Share of the messages that are delivered twice, 0 to 1.",
    ]
    assert by_path["random_faults.KIND.per_hour"].is_required


def test_the_examples_are_valid_scenarios() -> None:
    document = read_document(keys._EXAMPLES)
    assert isinstance(document.data, list)
    for example in document.data:
        assert isinstance(example, dict)
        data = {"name": "x", "time": {"duration_s": 60}} | {key: example[key] for key in example if key != "extends"}
        document.with_data(data).validate(Scenario)


@pytest.mark.slow
def test_the_committed_page_is_up_to_date() -> None:
    """``make schemas`` updates it."""
    command = [sys.executable, "-P", "-m", "sim.scenario.keys.reference_page"]
    made = subprocess.run(command, capture_output=True, text=True, check=True, cwd=ROOT)
    assert made.stdout == (ROOT / "docs/reference/scenario_keys.md").read_text()


@pytest.mark.parametrize(
    ("value", "text"),
    [
        ({"uniform": [0.0, 60.0]}, "{uniform: [0, 60]}"),
        ("2026-05-04T07:00:00Z", "2026-05-04T07:00:00Z"),
        ("1", "'1'"),
        (None, ""),
        (0.5, "0.5"),
    ],
)
def test_values_are_written_as_in_a_scenario(value: object, text: str) -> None:
    assert yaml_flow(value) == text  # type: ignore[arg-type]


@pytest.mark.slow
def test_show_searches_the_keys() -> None:
    said = recarga("show", "--keys", "look_radius searches")
    assert (said.code, said.out.splitlines()) == (
        0,
        [
            "fleet.look_radius_m: number (m), above 0 to 200,000; default 2500",
            "    Radius in which a driver searches for points. Example: 1000",
        ],
    )
    assert len(recarga("show", "--keys", "--json").events) > 150
    assert recarga("show", "--keys", "zork").code == 2
    assert recarga("show").code == 2
