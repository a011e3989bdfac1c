"""All files of a run give each promise the same verdict."""

import csv
import json
import re
import xml.etree.ElementTree as ET

import pytest
import yaml

import recarga as api
from sim.report.verdict import PROMISES
from tests.sim.cli.commands import recarga

pytestmark = pytest.mark.slow

_VERDICT = "PASS|FAIL|not tested|NO DATA"
_JUNIT = {"system-out": "PASS", "failure": "FAIL", "skipped": "skipped"}


def play(folder, strategy):
    scenario = {
        "name": "race",
        "time": {"duration_s": 10},
        "network": {"nodes": 2, "points_per_node": 2, "strategy": strategy},
        "fleet": {"crowds": [{"drivers": 10, "at_s": 2}]},
    }
    (folder / "race.yaml").write_text(yaml.safe_dump(scenario))
    return recarga("run", folder / "race.yaml", "--out", folder / "run")


def verdicts_in(text, row):
    return dict(re.findall(row.format(r"(P\d+)", f"({_VERDICT})"), text, re.MULTILINE))


def test_kept_broken_and_untested_promises_are_the_same_in_all_files(tmp_path):
    said = play(tmp_path, "none")
    folder = tmp_path / "run"
    promises = json.loads((folder / "report.json").read_text())["promises"]
    verdicts = {name: promise["shown_verdict"] for name, promise in promises.items()}
    applicable = {name: verdict for name, verdict in verdicts.items() if promises[name]["applies"]}
    checked = {name: verdict for name, verdict in verdicts.items() if verdict != "NO DATA"}
    assert {"PASS", "FAIL", "not tested"} <= set(applicable.values())

    with (folder / "tables/promises.csv").open(encoding="utf-8-sig", newline="") as table:
        assert {row["promise"]: row["verdict"] for row in csv.DictReader(table)} == verdicts
    frame = api.open(folder).promises
    assert dict(zip(frame["promise"], frame["verdict"], strict=True)) == verdicts
    assert verdicts_in((folder / "summary.md").read_text(), r"^\| {} [^|]*\| {}") == applicable
    page = (folder / "report.html").read_text()
    assert verdicts_in(page, r'<span class="id">{}</span>.*\s*<td class="verdict-cell">.*?{}') == applicable

    cases = ET.parse(folder / "junit.xml").iterfind(".//testcase[@classname='race.promises']")
    in_junit = {case.get("name").split()[0]: _JUNIT[case[0].tag] for case in cases}
    assert in_junit == {name: re.sub("not tested|NO DATA", "skipped", verdict) for name, verdict in verdicts.items()}

    terminal_row = r"^ *{}  .*?  {}"
    assert verdicts_in(said.out, terminal_row) == {name: checked[name] for name in applicable if name in checked}
    assert verdicts_in(recarga("audit", folder).out, terminal_row) == checked


def test_the_explanation_calls_no_untested_promise_kept(tmp_path):
    play(tmp_path, "mailbox")
    run = api.open(tmp_path / "run")
    untested = run.promises.query("verdict == 'not tested'")["promise"]
    assert "P4" in list(untested)
    assert [name for name in untested if PROMISES[name].kept in run.explanation.lower()] == []
    assert "Not tested: " in run.explanation
