"""``recarga audit`` gives each promise the verdict that the report gives."""

import csv
import json
import re

import pytest
import yaml

from tests.sim.cli.commands import recarga

_LONE = {
    "name": "lone",
    "time": {"duration_s": 600},
    "network": {"nodes": 1, "points_per_node": 20},
    "fleet": {"vehicles": 2, "classes": [{"lead_s": 60, "stay_s": 360, "wanted_wh": 1_000}]},
}


@pytest.mark.parametrize("has_report", [True, False])
def test_a_promise_that_nothing_tested_is_no_pass(tmp_path, has_report):
    (tmp_path / "lone.yaml").write_text(yaml.safe_dump(_LONE))
    folder = tmp_path / "run"
    said = recarga("run", tmp_path / "lone.yaml", "--out", folder)
    assert said.code == 0
    assert "\nNot tested: P1 “No double booking”, " in said.out
    reported = json.loads((folder / "report.json").read_text())["promises"]
    if not has_report:
        (folder / "report.json").unlink()

    text = recarga("audit", folder).out
    audited = json.loads(recarga("audit", folder, "--json").out)["promises"]

    assert re.search(r"P1 .*not tested +no two drivers raced", text)
    assert re.search(r"P9 .*PASS", text)
    with (folder / "tables/promises.csv").open(encoding="utf-8-sig", newline="") as table:
        verdicts = {row["promise"]: row["verdict"] for row in csv.DictReader(table)}
    assert (verdicts["P1"], verdicts["P9"]) == ("not tested", "PASS")
    for name, promise in reported.items():
        assert (audited[name]["verdict"], audited[name]["challenge"]) == (promise["verdict"], promise["challenge"])
