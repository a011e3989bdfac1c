"""The benchmark of stalls, on a small node."""

import json
from pathlib import Path

import pytest

from bench.compare_stalls import stalls_ms


@pytest.mark.long
@pytest.mark.system
def test_every_operation_is_measured():
    paths = json.loads((Path(__file__).parents[2] / "docs/openapi.json").read_text())["paths"].values()
    operations = {operation["operationId"] for path in paths for operation in path.values()}
    measured = {label.replace(",", " ").split()[0] for label in stalls_ms(share=0.02)}
    assert operations - measured == set()
