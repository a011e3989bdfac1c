"""The headroom in the summary, on the page and in limits, in virtual time and on real nodes."""

import json
import re
from types import SimpleNamespace

import pytest

from sim.measure.headroom.estimate import LimitRoom
from sim.measure.headroom.of_run import first_limit
from sim.measure.run_metadata import Gauges
from tests.sim.cli.commands import recarga
from tests.sim.report.load_tests import plain, play

pytestmark = pytest.mark.slow
LIMIT = ["headroom >= 3"]


def test_summary_page_and_limit_have_one_figure_that_a_fault_does_not_lower(tmp_path):
    fleet = {"rate_per_s": 8}
    text, report = play(tmp_path / "calm", 30, fleet=fleet, slo=LIMIT)
    factor = report["headroom"]["factor"]
    assert (report["slo"][0]["figure"], report["verdict"]) == (factor, "PASS")
    (line,) = (line for line in text.splitlines() if line.startswith("Headroom"))
    (said,) = re.findall(r"about ([\d.]+) times this load; server1's CPU runs out first", line)
    assert 0.9 * factor <= float(said) <= factor
    assert line in (tmp_path / "calm/summary.md").read_text().replace("\\", "")
    assert "server1's writer" in plain((tmp_path / "calm/report.html").read_text())

    faults = [{"kind": "cpu_slow", "node": "server1", "factor": 20, "at_s": 15, "for_s": 4}]
    _, rough = play(tmp_path / "rough", 30, fleet=fleet, faults=faults)
    assert rough["headroom"]["factor"] == pytest.approx(factor, rel=0.3)


def test_a_crowd_is_load_and_the_rest_gets_a_second_figure(tmp_path):
    _, calm = play(tmp_path / "calm", 30, fleet={"rate_per_s": 8})
    text, report = play(tmp_path / "crowded", 30, fleet={"rate_per_s": 8, "crowds": [{"drivers": 500, "at_s": 5}]})
    headroom = report["headroom"]
    assert headroom["factor"] < calm["headroom"]["factor"] / 4
    assert headroom["without_crowd"] == pytest.approx(calm["headroom"]["factor"], rel=0.2)
    assert "in the 1 s from 5 s, with 5" in text
    assert "That peak is a crowd. Without the crowd: about " in text


@pytest.mark.parametrize(
    ("sections", "words", "factor"),
    [
        ({"network": {"points_per_node": 2_000}}, "10 times this load, because a node has at most 20,000 points.", 10),
        (
            {"network": {"nodes": 2, "points_per_node": 40}, "virtual": {"limits": {"view_points_max": 120}}},
            "120 points in its view.",
            3,
        ),
    ],
)
def test_a_stated_limit_that_comes_first_is_the_figure(tmp_path, sections, words, factor):
    text, report = play(tmp_path / "run", 25, fleet={"rate_per_s": 5}, slo=["headroom >= 11"], **sections)
    assert (report["headroom"]["factor"], report["verdict"]) == (factor, "FAIL")
    assert words in text


def test_the_set_up_of_stations_shows_no_cpu_time(tmp_path, monkeypatch):
    monkeypatch.setattr("sim.runs.virtual_run._WARM_UP_S", 5.0)
    network = {"points_per_node": 40, "stations": {"per_node": 20, "cards_only": True}}
    _, report = play(
        tmp_path / "run", 10, network=network, fleet={"vehicles": None, "rate_per_h": None}, virtual={"fsync_ms": 100}
    )
    assert report["usage"]["nodes"]["server1"]["cpu_share"][:2] == [None, None]


def test_the_stations_of_a_node_are_a_stated_limit():
    recording = SimpleNamespace(gauges=Gauges())
    assert first_limit(recording, [], stations_per_node=1_000) == LimitRoom("stations", 5_000, 5)


def test_a_limit_without_a_figure_fails_and_says_why(tmp_path):
    text, report = play(tmp_path / "run", 3, fleet={"rate_per_s": 1}, slo=LIMIT)
    assert (report["slo"][0]["verdict"], report["verdict"]) == ("NO DATA", "FAIL")
    assert "needs 300 requests" in report["slo"][0]["note"]
    assert "Headroom: no figure, because an estimate needs 300 requests" in text


def test_the_busiest_window_may_come_long_after_the_last_arrival(tmp_path):
    """The drivers book during 100 s, and all send a reading each second while they charge ten minutes later."""
    late = {"lead_s": 600, "stay_s": 300, "lateness_s": 0, "walk_up_share": 0, "cancel_share": 0, "no_show_share": 0}
    fleet = {"vehicles": 5, "rate_per_h": None, "meter_every_s": 1, "classes": [late]}
    _, report = play(tmp_path / "run", 100, fleet=fleet, time={"duration_s": 100, "drain_s": 3_600}, report="load")
    first = report["headroom"]["resources"][0]
    assert first["at_s"] > 600
    assert first["requests_per_s"] == pytest.approx(5, rel=0.2)


def test_a_folder_of_an_older_version_gets_a_report_without_a_figure(tmp_path):
    play(tmp_path / "run", 3, fleet={"rate_per_s": 1})
    steps = json.loads((tmp_path / "run/steps.json").read_text())
    del steps["busy"]
    (tmp_path / "run/steps.json").write_text(json.dumps(steps))
    assert "Headroom: no figure, because the run has no record" in recarga("report", tmp_path / "run").out


@pytest.mark.system
def test_real_nodes_measure_all_resources_and_a_comparison_leads_with_the_prediction(tmp_path):
    sections = {
        "network": {"nodes": 2, "points": 200},
        "fleet": {"rate_per_s": 40},
        "generator": {"late_ms_p99_max": 5_000},
        "slo": [],
    }
    _, predicted = play(tmp_path / "virtual", 5, **sections)
    _, measured = play(tmp_path / "real", 5, "--mode", "local", **sections)
    assert measured["headroom"]["unmeasured"] == []
    assert {"server1", "server2 writer", "shared cores"} <= {room["name"] for room in measured["headroom"]["resources"]}

    said = recarga("compare", tmp_path / "real", tmp_path / "virtual", "--out", tmp_path / "compared.html")
    header, of_cpu, of_headroom, *of_latency = said.out.splitlines()[:5]
    assert header.split()[:3] == ["Figure", "Predicted", "Measured"]
    assert "CPU time for a request" in of_cpu
    factors = [report["headroom"]["factor"] for report in (predicted, measured)]
    assert list(map(float, of_headroom.split()[1:3])) == pytest.approx(factors, rel=0.01)
    assert all(" ms " in line for line in of_latency)
    predicted_ms, measured_ms = (report["headroom"]["cpu_per_request_ms"] for report in (predicted, measured))
    assert ("recarga calibrate" in said.out) == (abs(predicted_ms / measured_ms - 1) > 0.25)
    assert "Does the prediction hold?" in (tmp_path / "compared.html").read_text()


@pytest.mark.system
def test_real_nodes_on_a_faster_clock_find_a_peak_that_a_crash_hides(tmp_path):
    """Eight seconds of the scenario pass each second. The crowd of 200 comes while its point's owner is down."""
    sections = {
        "network": {"nodes": 2, "points_per_node": 100},
        "fleet": {"rate_per_s": 3, "crowds": [{"drivers": 200, "at_s": 72, "point": "server2.p001"}]},
        "faults": [{"kind": "crash", "node": "server2", "at_s": 64, "for_s": 16}],
        "time": {"duration_s": 88, "scale": 8},
        "generator": {"late_ms_p99_max": 5_000},
        "slo": [],
    }
    text, report = play(tmp_path / "run", 88, "--mode", "local", **sections)
    headroom = report["headroom"]
    rooms = {room["name"]: room for room in headroom["resources"]}
    room = rooms["server2"]
    assert room["is_estimated"], text
    assert room["at_s"] - 0.01 <= 72 / 8 < room["until_s"]
    assert (room["until_s"] - room["at_s"]) * 8 == pytest.approx(1)
    assert 200 <= room["requests_per_s"] <= 260
    assert room["factor"] < rooms["server1"]["factor"]
    assert headroom["without_crowd"] > 2 * headroom["factor"]
