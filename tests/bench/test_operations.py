"""The benchmark of every operation at ten times the data."""

import json
from pathlib import Path

import pytest

from bench.one_node.compare_operations import Cost, compared, costs


@pytest.mark.nightly
@pytest.mark.system
def test_every_operation_has_a_cost():
    paths = json.loads((Path(__file__).parents[2] / "docs/openapi.json").read_text())["paths"].values()
    operations = {operation["operationId"] for path in paths for operation in path.values()}
    measured = {label.replace(",", " ").split()[0] for label in costs(1, seed=1)}
    assert operations - measured == set()


def test_a_time_that_outgrows_its_response_comes_first():
    small = {"listSites": Cost(1, 100), "deleteCard": Cost(2, 0)}
    large = {"listSites": Cost(9, 1_000), "deleteCard": Cost(8, 0)}
    rows = compared(small, large).rows
    assert [(row["request"], row["time factor"], row["response factor"]) for row in rows] == [
        ("deleteCard", 4, 1),
        ("listSites", 9, 10),
    ]
