"""The benchmark of stalls, on a small node."""

import json
from pathlib import Path

import pytest

from bench.one_node.compare_stalls import judged, stalls_ms


@pytest.mark.nightly
@pytest.mark.system
def test_every_operation_is_measured():
    paths = json.loads((Path(__file__).parents[2] / "docs/openapi.json").read_text())["paths"].values()
    operations = {operation["operationId"] for path in paths for operation in path.values()}
    found_ms = stalls_ms(share=0.02)
    measured = {label.replace(",", " ").split()[0] for label in found_ms}
    assert operations - measured == set()
    senders = {row["sender"] for row in judged(dict.fromkeys(found_ms, 20.0)).rows}
    assert senders == {"driver", "station", "company", "broker", "operator"}


def test_an_input_is_judged_by_the_aim_of_its_least_trusted_sender():
    result = judged({"putSite": 200, "listPoints near": 60, "getSnapshot": 40, "putCompany": 500, "isAlive": 1})
    assert [(row["input"], row["sender"], row["share of the aim"]) for row in result.rows] == [
        ("putCompany", "operator", 2.0),
        ("listPoints near", "driver", 1.2),
        ("putSite", "operator", 0.8),
        ("getSnapshot", "company", 0.8),
    ]
    assert result.notes[0].startswith("2 of 5 inputs miss")
