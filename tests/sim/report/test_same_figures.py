"""A figure has one name and one value in a report, a comparison and a sweep, and an interruption adds no error."""

import json
import re
import shutil

import pytest

from sim.audit import audit
from sim.measure.recording import SharedReading, read_recording
from tests.sim.cli.commands import recarga
from tests.sim.report.load_tests import history, plain, play
from tests.sim.report.page import read_page

SCALE = 60
PAUSE = {"kind": "pause", "node": "server1", "at_s": 1, "for_s": 2}


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    """A load test in which requests time out."""
    folder = tmp_path_factory.mktemp("figures") / "run"
    fleet = {"ramp": [{"at_s": 0, "rate_per_s": 15}]}
    _, report = play(folder, 4, fleet=fleet, faults=[PAUSE], client={"timeout_ms": 500})
    assert report["requests"]["total"]["p99_ms"] >= 500
    return folder


def write_history(folder, lines):
    (folder / "history.jsonl").write_text("".join(json.dumps(line) + "\n" for line in lines))


def tiles(path):
    (found,) = (part for part in read_page(path.read_text()).all("dl") if "tiles" in part.attributes.get("class", ""))
    return {tile.all("dt")[0].text: plain(tile.all("dd")[0].text) for tile in found.children}


def compared(folder):
    """Compare a run with itself, and return the page's main figures and the terminal's text."""
    page = folder.with_suffix(".html")
    said = recarga("compare", folder, folder, "--out", page)
    rows = read_page(page.read_text()).all("tbody")[0].all("tr")
    return {row.all("th")[0].text: plain(row.all("td")[1].text) for row in rows}, plain(said.out)


def test_a_comparison_has_the_p99_latency_of_the_report(folder):
    of_report = tiles(folder / "report.html")["p99 latency"]
    of_comparison, text = compared(folder)
    assert of_comparison["p99 latency"] == of_report
    assert re.search(rf"p99 latency\D+{of_report}", text)


def test_a_comparison_has_the_rate_of_the_report_and_names_the_clock(folder, tmp_path):
    fast = shutil.copytree(folder, tmp_path / "fast")
    begin, *lines = history(fast)
    begin["value"]["scale"] = SCALE
    write_history(fast, [begin, *lines])
    scenario = fast / "scenario.yaml"
    scenario.write_text(re.sub(r"duration_s: 4\S*", f"duration_s: {4 * SCALE}", scenario.read_text(), count=1))
    per_s = json.loads((folder / "report.json").read_text())["throughput"]["decided"]["per_s"]
    value, unit = compared(fast)[0]["all decided requests"].split(" ", 1)
    assert (float(value), unit) == (pytest.approx(per_s, rel=0.005), "per real s")


def test_requests_under_way_at_an_interruption_are_left_out(folder, tmp_path):
    interrupted = shutil.copytree(folder, tmp_path / "interrupted")
    lines = [line for line in history(folder) if line["time_ns"] < 1.4e9]
    write_history(interrupted, lines)
    types = [line["type"] for line in lines if line.get("vehicle", -1) >= 0 and line["process"] != "run"]
    answered = len(types) - types.count("invoke")
    assert types.count("invoke") > answered
    shared = SharedReading()
    audit(interrupted, shared.take)
    operations = (shared.recording or read_recording(interrupted / "history.jsonl")).operations
    assert len(operations) == len(operations.completed) == answered
